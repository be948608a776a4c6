"""Runs the last release's manual and examples against today's build.  See README.md.

check.py COMMIT [PART]...
"""

import os
import re
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import common
import docs
from databases import Postgres
from kafka import CLUSTER, Broker, Helper
from names import names_in
from pages import BUILD, mirror_orders, with_pkg_config
from scene import Scene
from steps import Steps

EXAMPLES = Path("tests/upgrade/examples.md")
WITH_CLUSTERS = (
    "docs/consume/kcat.md",
    "docs/consume/service-c.md#run-a-consumer-inside-a-daemon",
    "docs/migrate/cutover.md",
    "docs/consume/c.md",
    "docs/consume/service.md#process-records-in-worker-threads",
)
WITH_DATABASE = (
    "docs/consume/service.md#save-each-record-once-in-your-database",
    "docs/consume/recipes.md",
    "docs/consume/service-c.md#save-each-record-once-in-a-group",
)
OFFLINE_SECTION = "docs/consume/service-c.md#keep-offsets-in-your-sqlite-database"
BACKUP, LAKEHOUSE = "docs/archive/backup.md", "docs/archive/lakehouse.md"


class Release:
    def __init__(self, commit, folder):
        self.folder, self.tree = folder, folder / "release"
        self.tree.mkdir()
        paths = "README.md", "CHANGELOG.md", "docs", "examples", "tests/data"
        archive = subprocess.run(["git", "archive", commit, *paths], stdout=subprocess.PIPE)
        if archive.returncode != 0:
            sys.exit(f"check-upgrade: this checkout does not have {commit}: git fetch --unshallow")
        subprocess.run(["tar", "-x", "-C", self.tree], input=archive.stdout, check=True)
        self.steps = Steps(Path("CHANGELOG.md").read_text(), self.text("CHANGELOG.md"))
        self.variables = os.environ | with_pkg_config(folder) | {"PYTHONPATH": f"{BUILD}/python"}
        self.variables |= {"AWS_EC2_METADATA_DISABLED": "true"}

    def text(self, page):
        return docs.text_of(f"{self.tree}/{page}")

    def pages(self, language):
        pages = (str(path.relative_to(self.tree)) for path in self.tree.glob("docs/**/*.md"))
        return sorted(page for page in pages if f"```{language}\n" in self.text(page))

    def environment(self, programs, variables):
        path = f"{os.path.abspath(f'build/{programs}/bin')}:{os.environ['PATH']}"
        return self.variables | {"PATH": path} | variables

    def judge(self, page, command, report):
        is_fine = report is None or self.steps.cover_command(page.partition("#")[0], command)
        common.check(f"{page}: $ {command}", None if is_fine else f"no upgrade step\n{report}")

    def run_page(self, page, programs="judges", text=None, **variables):
        """A message must still appear where the page shows one, but its wording may change."""
        text = re.sub("(?m)^krc: .*", "krc: ...", text or self.text(page))
        environment = self.environment(programs, variables)
        results = docs.results(text, common.KRC, self.tree, environment, checks_status=True)
        for command, report in results:
            self.judge(page, command, report)

    def run_program(self, page, name, *command, cwd):
        environment = self.environment("judges", {})
        output = {"stdout": subprocess.PIPE, "stderr": subprocess.STDOUT, "text": True}
        done = subprocess.run(command, cwd=cwd, env=environment, timeout=300, **output)
        self.judge(page, name, done.stdout if done.returncode != 0 else None)


@contextmanager
def two_clusters(folder):
    with Broker(f"{folder}/old") as old:
        new = Broker(f"{folder}/new")
        new.node.format[new.node.format.index(CLUSTER)] = "YW5vdGhlciBjbHVzdGVyIQ"
        with new:
            yield old.bootstrap, new.bootstrap


def names(release, _):
    today, earlier = names_in(Path()), names_in(release.tree)
    gone = earlier - today
    for name in sorted(earlier):
        has_gone_with_type = name[:1] in gone and len(name) > 1
        is_fine = name in today or has_gone_with_type or release.steps.cover_name(*name)
        common.check(" ".join(name), None if is_fine else "it is gone, without an upgrade step")


def offline(release, folder):
    elsewhere = {it.partition("#")[0] for it in (*WITH_CLUSTERS, *WITH_DATABASE, BACKUP, LAKEHOUSE)}
    for page in OFFLINE_SECTION, *release.pages("console"):
        if page not in elsewhere:
            release.run_page(page)
    for i, page in enumerate(release.pages("pycon")):
        (work := folder / str(i)).mkdir()
        (work / "tests").symlink_to(release.tree / "tests")
        doctest = "python", "-m", "doctest", "-o", "ELLIPSIS", release.tree / page
        release.run_program(page, ">>>", *doctest, cwd=work)
    (release.tree / "python").symlink_to(os.path.abspath("python"))
    typed = sys.executable, "-B", os.path.abspath("tests/tooling/typed_manual.py"), folder
    release.run_program("docs", "mypy", *typed, cwd=release.tree)


def backup(release, folder):
    with Scene(folder) as s:
        s.cluster.create("orders", 2)
        s.produce_everywhere("klm")
        s.cluster.commit(("orders", 0), 1)
        text = release.text(BACKUP).replace("kafka:9092", s.source.address)
        release.run_page(BACKUP, text=text.replace("new:9092", s.target.address))


def clusters(release, folder):
    with two_clusters(folder) as (old, new), Helper(old, folder) as helper:
        mirror_orders(folder, old, new, helper)
        logins = {"OLD_LOGIN": os.devnull, "NEW_LOGIN": os.devnull}
        for page in WITH_CLUSTERS:
            release.run_page(page, KAFKA=old, OLD=old, NEW=new, **logins)


def database(release, folder):
    text = EXAMPLES.read_text()
    for example in sorted(release.tree.glob("examples/*")):
        if example.suffix in (".c", ".cc", ".py"):
            is_run = example.stem in text
            common.check(example.name, None if is_run else f"{EXAMPLES} does not run it")
    with two_clusters(folder) as (old, new), Postgres("--fsync=off") as postgres:
        for page in *WITH_DATABASE, "examples":
            postgres.query(f'CREATE DATABASE "{(name := Path(page).stem)}"', autocommit=True)
            url = postgres.url.removesuffix("postgres") + name
            variables = {"KAFKA": old, "NEW": new, "DATABASE": url, "PORT": "0"}
            release.run_page(page, "sql", text if page == "examples" else None, **variables)


def lakehouse(release, _):
    release.run_page(LAKEHOUSE, "engines")


def main(commit, *chosen):
    common.suite = "check-upgrade"
    usual = database, clusters, offline, backup, names
    parts = {part.__name__: part for part in (*usual, lakehouse)}
    with tempfile.TemporaryDirectory() as folder:
        release = Release(commit, Path(folder))

        def run(part):
            (own := release.folder / part.__name__).mkdir()
            common.attempt(part.__name__, part, release, own)

        with ThreadPoolExecutor(2) as pool:
            list(pool.map(run, [parts[name] for name in chosen] or usual))
    return common.summary()


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
