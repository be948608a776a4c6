"""The examples and the manual's programs report missing records, and a restart gets past a loss."""

import contextlib
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
from pathlib import Path

import pytest
from brokers import Cluster, committed, until
from logs import BUILD, TIME

from krc.testing import write_log

MEMBER = "bootstrap.servers={address} group.id=g group.protocol=classic auto.commit.interval.ms=50"
GROUP, STORE, ROWS = (
    "group",
    "SELECT offset FROM krc_offsets",
    "SELECT next_offset FROM krc_checkpoints",
)
# An example, PAGE#FILE, or PAGE#WORD for the block with that word; its arguments; and its offsets.
RESUMING = {
    "follow": ("{address} t db", "store"),
    "own_database": ("{address} t db --follow", STORE),
    "daemon": ("db properties t", STORE),
    "member": (f"t {MEMBER}", GROUP),
    "worker_pool": (f"t {MEMBER}", GROUP),
    "worker_service.py": (f"t dead {MEMBER}", GROUP),
    "json_database": (f"t db decode.value=json {MEMBER}", GROUP),
    "member_database": (f"t db {MEMBER}", ROWS),
    "c.md#consumer.c": ("{address}", GROUP),
    "librdkafka.md#port.c": (MEMBER.replace("=", " "), GROUP),
    "service-c.md#service.c": ("db properties t", ROWS),
    "service.md#workers.py": ("{address}", GROUP),
    "python.md#commit_async": ("", GROUP),
    "decode.md#decoded_values": ("", GROUP),
}
# Those that read a cluster to its end, and what they print for ten records.
ENDING = {
    "own_database": ("{address} t db", "10 records"),
    "embedded": ("{address} t", "10 records"),
    "raii": ("{address} t", "9 k"),
    "read.py": ("{address} t", "9 b'k'"),
    "c.md#cache.c": ("{address}", "set k\n" * 10),
}
ASYNCHRONOUS = (
    "import asyncio, krc\nasync def save(values): pass\nasync def main():\n{}\nasyncio.run(main())"
)
TABLES = "CREATE TABLE events (at, value); CREATE TABLE bad_events (a, b, c, d, e, f)"


def text_of(name):
    page, _, word = name.partition("#")
    text = Path("docs/consume", page).read_text()
    blocks = re.findall(r"(?ms)^(\*\*`[\w.]+`\*\*\n\n)?```(?:c|python)\n(.*?)^```$", text)
    found = next(code for title, code in blocks if word in (title if "." in word else code))
    found = re.sub(r'"(greetings|orders|payments|txns)"', '"t"', found)
    found = re.sub(r'("group\.id"[,:] *)"\w+"', r'\1"g"', found).replace('"avro"', '"json"')
    return ASYNCHRONOUS.format(re.sub("(?m)^", "    ", found)) if "async with" in found else found


@pytest.fixture(scope="module")
def command_of(tmp_path_factory):
    folder, build = tmp_path_factory.mktemp("programs"), BUILD.resolve()

    def compiled(name):
        if not (path := folder / re.sub(r"\W", "-", name)).exists():
            saver = ["-DSAVER_SQLITE", "examples/saver/saver.c"] * name.endswith("#service.c")
            flags = "-w", "-Iinclude", "-Iexamples/saver", f"-L{build}", f"-Wl,-rpath,{build}"
            command = "cc", *flags, "-xc", "-", *saver, "-o", path, "-lkrc", "-lsqlite3"
            subprocess.run(command, input=text_of(name).encode(), check=True)
        return path

    def command(name, address):
        if "#" in name and name.endswith(".c"):
            return [compiled(name)]
        if "#" in name:
            return [sys.executable, "-c", text_of(name).replace("kafka1:9092", address)]
        if name.endswith(".py"):
            return [sys.executable, Path("examples", name).resolve()]
        return [build / "examples" / name]

    return command


class Site(Cluster):
    def __init__(self, folder, command_of):
        super().__init__()
        self.folder, self.command_of = folder, command_of
        settings = MEMBER.format(address=self.address).split()
        (folder / "properties").write_text("\n".join([*settings, "decode.value=json"]))

    @contextlib.contextmanager
    def running(self, name, arguments):
        command = self.command_of(name, self.address) + arguments.format(**vars(self)).split()
        command = ["env", "--default-signal=INT", *command]  # a background job ignores it
        paths = map(os.path.abspath, os.environ["PYTHONPATH"].split(":"))
        environment = os.environ | {"PYTHONPATH": ":".join(paths)}
        with (self.folder / "out").open("w") as out, (self.folder / "err").open("w") as err:
            with subprocess.Popen(
                command, cwd=self.folder, env=environment, stdout=out, stderr=err
            ) as process:
                try:
                    yield process
                finally:
                    process.kill()

    def said(self, stream="err"):
        return (self.folder / stream).read_text()

    def offset(self, where):
        if where == GROUP:
            return committed(self.properties)
        if where == "store":
            path = self.folder / "db"
            return path.exists() and committed({"offset.store.file": path, "group.id": "default"})
        with contextlib.closing(sqlite3.connect(self.folder / "db", timeout=60)) as db:
            with contextlib.suppress(sqlite3.OperationalError):  # there is no such table yet
                return (db.execute(where).fetchone() or [None])[0]

    def run(self, name, is_done):
        """Stops the program when it is done, unless it exits.  Returns its status."""
        with self.running(name, RESUMING[name][0]) as process:
            until(lambda: process.poll() is not None or is_done())
            if name.endswith(("#commit_async", "#decoded_values", "#consumer.c")):
                with contextlib.suppress(subprocess.TimeoutExpired):  # a loss ends these
                    process.wait(0.5)
            process.send_signal(signal.SIGINT if sys.executable in process.args else signal.SIGTERM)
            return process.wait(60)


@pytest.fixture
def site(tmp_path, command_of):
    with Site(tmp_path, command_of) as started:
        yield started


@pytest.mark.parametrize("start", [20, 30], ids=["trimmed", "emptied"])
@pytest.mark.parametrize("name", RESUMING)
def test_a_loss_is_reported_once(site, name, start):
    def has_reached_the_end():
        return site.offset(RESUMING[name][1]) == site.end

    if name.endswith("#service.c"):
        with contextlib.closing(sqlite3.connect(site.folder / "db")) as db:
            db.executescript(TABLES)
    site.produce()
    sound = site.run(name, has_reached_the_end)
    assert sound in (0, -signal.SIGINT, -signal.SIGTERM), site.said()
    site.produce(2)
    site.tell("trim t 0", start)
    status = site.run(name, has_reached_the_end)
    assert "offsets 10 to" in site.said(), site.said()
    # own_database --follow only ends when it is killed.
    assert status == 3 or "LostError" in site.said() or name == "own_database", site.said()
    site.produce()
    assert site.run(name, has_reached_the_end) == sound, site.said()
    assert has_reached_the_end() and "lost" not in site.said()


@pytest.mark.parametrize("start", [20, 30], ids=["trimmed", "emptied"])
def test_a_job_with_its_own_database_fails_once_for_a_loss(site, start):
    def run():
        with site.running("own_database", ENDING["own_database"][0]) as process:
            return process.wait(60)

    site.produce()
    assert run() == 0
    site.produce(2)
    site.tell("trim t 0", start)
    assert (run(), run()) == (3, 0) and f" {40 - start} records" in site.said("out")


@pytest.mark.parametrize("name", ENDING)
def test_the_work_before_a_stuck_transaction_is_saved(site, name):
    arguments, result = ENDING[name]
    site.produce()
    site.tell("produce t 0 7 0 k v")
    site.tell("produce t 0 0 0 k v")
    site.tell("stamp t 0", TIME)
    for _ in range(2):
        with site.running(name, arguments) as process:
            assert process.wait(30) == 3 and "transaction" in site.said()
        assert result in site.said("out")


def test_the_tutorial_saves_its_rows_before_a_stuck_transaction(site):
    shutil.copytree("tests/data/fixtures/kafka-4.3.1/txns-open-0", site.folder / "logs/t-0")
    with site.running("service-c.md#sizes.c", "") as process:
        assert process.wait(60) == 3 and "transaction" in site.said()
    with contextlib.closing(sqlite3.connect(site.folder / "app.db")) as db:
        assert db.execute(STORE).fetchall() == [(136,)]


@pytest.mark.parametrize("name", RESUMING)
def test_a_service_saves_its_work_while_a_transaction_is_stuck(site, name):
    if name.endswith("#service.c"):
        with contextlib.closing(sqlite3.connect(site.folder / "db")) as db:
            db.executescript(TABLES)
    site.produce()
    site.tell("produce t 0 7 0 k v")
    site.run(name, lambda: site.offset(RESUMING[name][1]) == 10)
    assert site.offset(RESUMING[name][1]) == 10


IN_DIRECTORIES = {
    "checksum": "logs t",
    "to_csv": "logs t",
    "raii": "logs t",
    "read.py": "logs t",
    "own_database": "./logs t db",
    "member": "t log.dirs=logs group.id=g",
    "worker_pool": "t log.dirs=logs group.id=g",
    "worker_service.py": "t dead log.dirs=logs",
    "json_database": "t db log.dirs=logs group.id=g decode.value=json",
    "member_database": "t db log.dirs=logs",
    "librdkafka.md#port.c": "log.dirs logs group.id g",
}


@pytest.mark.parametrize("name", IN_DIRECTORIES)
def test_a_log_directory_has_lost_a_partition(site, name):
    write_log(site.folder / "logs", "t", ["1", "2"])
    (site.folder / "logs/.kafka_cleanshutdown").touch()
    (site.folder / "logs/recovery-point-offset-checkpoint").write_text("0\n2\nt 0 2\nt 1 5\n")
    with site.running(name, IN_DIRECTORIES[name]) as process:
        assert process.wait(60) == 3 and "t-1" in site.said(), site.said()
    if name in ("own_database", "member_database"):
        assert site.offset("SELECT sum(records) FROM totals") == 2
