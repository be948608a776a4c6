"""Each consuming example on a busy topic, ended by SIGTERM and by SIGKILL, and run again."""
import contextlib
import os
import re
import runpy
import signal
import sqlite3
import subprocess
import sys
import threading
import time
from concurrent.futures import Future
from pathlib import Path

import pytest
from brokers import Cluster, committed, until
from krc.testing import write_log
from logs import BUILD, KRC, krc
from pages import with_pkg_config

MEMBER = ("bootstrap.servers={address} group.id=g group.protocol=classic group.instance.id=one "
          "auto.commit.interval.ms=100")
PRINTING = {"follow": "{address} t {db}", "member": f"t {MEMBER}", "worker_pool": f"t {MEMBER}",
            "worker_service.py": f"t {{db}}.dead {MEMBER}"}
COUNTING = {"own_database": "{address} t {db}", "member_database": f"t {{db}} {MEMBER}"}
SAVING = {"daemon": "{db} {db}.properties t"}
STATELESS = {"embedded": "{address} t", "raii": "{address} t", "read.py": "{address} t"}
WITHOUT_A_LIVE_TOPIC = {"checksum", "to_csv", "move_group", "move_group.py"}
IN_TESTS_OF_SQL = {"member_postgres"}
IN_TESTS_OF_DECODING = {"json_database"}
signals = pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL], ids=["TERM", "KILL"])


def command_of(name):
    is_python = name.endswith(".py")
    return [sys.executable, f"examples/{name}"] if is_python else [BUILD / "examples" / name]


class Site(Cluster):
    def __init__(self, folder):
        super().__init__()
        self.db, self.out = folder / "db", folder / "out"

    @contextlib.contextmanager
    def running(self, name):
        program = command_of(name)
        arguments = (PRINTING | COUNTING | SAVING | STATELESS)[name].format(**vars(self)).split()
        with self.out.open("w") as out, subprocess.Popen(program + arguments, stdout=out) as it:
            try:
                yield it
            finally:
                it.kill()

    def stay_busy(self):
        self.produce(size=3, commits=[None, True, False][self.end % 7 % 3])
        time.sleep(0.02)

    def printed(self):
        return [int(offset) for offset in re.findall(r"(\d+)\n", self.out.read_text())]

    def query(self, sql):
        with contextlib.closing(sqlite3.connect(self.db, timeout=60)) as db, db:
            return db.execute(sql).fetchall()

    def counted(self):
        has_table = self.query("SELECT 1 FROM sqlite_schema WHERE name = 'totals'")
        return has_table and self.query("SELECT sum(records) FROM totals")[0][0]


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path) as started:
        yield started


def test_no_example_is_left_out():
    names = {path.name if path.suffix == ".py" else path.stem for path in Path("examples").iterdir()
             if path.suffix in (".c", ".cc", ".py")}
    assert names == {*PRINTING, *COUNTING, *SAVING, *STATELESS, *WITHOUT_A_LIVE_TOPIC,
                     *IN_TESTS_OF_SQL, *IN_TESTS_OF_DECODING}


@signals
@pytest.mark.parametrize("name", PRINTING)
def test_each_record_is_printed(site, name, number):
    store = {"offset.store.file": site.db, "group.id": "default"}
    offsets = store if name == "follow" else site.properties
    with site.running(name) as process:
        until(lambda: committed(offsets), site.stay_busy)
        site.produce(20)
        process.send_signal(number)
        assert process.wait(60) == (0 if number == signal.SIGTERM else -number)
    first = site.printed()
    site.produce()
    with site.running(name) as process:
        until(lambda: committed(offsets) == site.end)
    assert sorted({*first, *site.printed()}) == site.records and 0 not in site.printed()
    assert number == signal.SIGKILL or not {*first} & {*site.printed()}


def test_a_stop_keeps_the_job_that_a_newer_one_has_overtaken():
    service = runpy.run_path("examples/worker_service.py")
    waking, finished, queued = Future(), Future(), Future()
    finished.set_result(None)
    service["jobs"].update(dict.fromkeys([waking, finished, queued]))
    service["collect"](0)
    threading.Timer(0.1, lambda: waking.cancelled() or waking.set_result(None)).start()
    service["give_up"]([*service["jobs"]])
    assert queued.cancelled() and not waking.cancelled()


@signals
@pytest.mark.parametrize("name", COUNTING)
def test_each_record_is_counted_once(site, name, number):
    site.produce(100, commits=True)
    with site.running(name) as process:
        until(site.counted, site.produce)
        process.send_signal(number)
        assert process.wait(60) in (0, -number)
    site.produce()
    with site.running(name):
        until(lambda: site.counted() >= len(site.records))
    assert site.counted() == len(site.records)


@signals
@pytest.mark.parametrize("name", SAVING)
def test_each_record_is_saved_once(site, name, number):
    def saved():
        return [offset for (offset,) in site.query("SELECT offset FROM records")]

    site.query("CREATE TABLE records (topic, partition, offset, value)")
    Path(f"{site.db}.properties").write_text(f"bootstrap.servers={site.address}")
    with site.running(name) as process:
        until(saved, site.stay_busy)
        site.produce(20)
        process.send_signal(number)
        assert process.wait(60) == (0 if number == signal.SIGTERM else -number)
    site.produce()
    with site.running(name):
        until(lambda: site.records[-1] in saved())
    assert saved() == site.records


@signals
@pytest.mark.parametrize("name", STATELESS)
def test_a_reader_without_offsets_ends(site, name, number):
    site.produce(50)
    site.tell("lead t 0 -1")  # it cannot end by itself
    with site.running(name) as process:
        until(lambda: int(site.tell("count").split()[0]) > 1, site.stay_busy)
        process.send_signal(number)
        assert process.wait(60) == -number
    site.tell("lead t 0 1")
    with site.running(name) as process:
        until(lambda: process.poll() is not None, site.stay_busy)
    text = site.out.read_text()
    count = int(text.split()[0]) if name == "embedded" else text.count("\n")
    assert process.returncode == 0 and 500 <= count <= len(site.records)


@pytest.mark.parametrize("mode", ["delete", "wal"])
def test_the_command_moves_the_offsets_in_an_own_database(site, mode):
    def count():
        with site.running("own_database") as process:
            assert process.wait(60) == 0
        return site.counted()

    def its_own():
        return [site.query(sql) for sql in (
            "SELECT * FROM sqlite_schema", "SELECT * FROM totals", "SELECT * FROM offsets",
            "PRAGMA user_version", "PRAGMA application_id", "PRAGMA journal_mode")]

    store = "--store", site.db, "-g", "default"
    for sql in (f"PRAGMA journal_mode = {mode}", "PRAGMA user_version = 77",
                "CREATE TABLE offsets AS SELECT '{}' AS x", "CREATE VIEW v AS SELECT 1",
                "CREATE INDEX i ON offsets (json_extract(x, '$.a'))",
                "CREATE VIRTUAL TABLE words USING fts5 (x)"):
        site.query(sql)
    untouched = site.db.read_bytes()
    reset = "offsets", "reset", *store, "-t", "t:0", "--to-offset", 70, "--execute"
    assert b"of another program" in krc(*reset, status=1).stderr
    assert site.db.read_bytes() == untouched
    site.produce(10)
    assert count() == 100
    before = its_own()
    assert b" 100 " in krc("offsets", "list", *store).stdout
    site.out.write_bytes(krc("offsets", "export", *store).stdout)
    krc("offsets", "delete", *store, "--execute")
    krc("offsets", "import", site.out, *store)
    assert site.query("SELECT offset FROM krc_offsets") == [(100,)]
    krc(*reset)
    assert its_own() == before and count() == 130


@pytest.mark.parametrize(("name", "has_file", "lines"), [
    ("member", False, 2), ("worker_pool", False, 2), ("worker_service.py", True, 1),
    ("member_database", True, 0)])
def test_a_member_reads_a_directory_to_its_end(tmp_path, monkeypatch, name, has_file, lines):
    write_log(tmp_path / "logs", "t", ["fail 2", "7"])  # the pool retries its last batch
    monkeypatch.setenv("DEAD_LETTERS", str(tmp_path / "dead"))
    arguments = ["t", *[tmp_path / "file"] * has_file, f"log.dirs={tmp_path}/logs", "group.id=g"]
    printed = subprocess.check_output(command_of(name) + arguments, timeout=60)
    assert len(printed.splitlines()) == lines


def test_the_page_on_epoll(brokers, tmp_path):
    variables = os.environ | with_pkg_config(tmp_path) | {"KAFKA": brokers.address}
    command = sys.executable, "-B", "tests/tooling/docs.py", KRC, "docs/consume/epoll.md"
    subprocess.run(command, env=variables, check=True)
