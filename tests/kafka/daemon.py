"""Runs examples/daemon.c on a real broker, with bad records, locks, a full disk, a wrong clock,
kills, reloads and deleted records.  Java's consumer says which records the database must have.
SEED repeats a run.
"""

import base64
import contextlib
import os
import random
import resource
import signal
import sqlite3
import subprocess
import tempfile
import time
from pathlib import Path

from certificates import Certificates
from common import KRC, check, differ, java_read, same
from kafka import Broker, Helper
from processes import PATIENCE, start, wait_until

TOPIC, GROUP, PARTITIONS = "events", "saver", range(3)
ROUNDS = int(os.environ.get("ROUNDS", "1"))

# Most bad records fail only their statement, and a few the whole transaction.
IS_BAD = "partition > 0 AND offset % 7 = 3"
TABLE = f"""
    CREATE TABLE records (topic, partition, offset, value, CHECK (NOT ({IS_BAD})));
    CREATE TRIGGER fatal BEFORE INSERT ON records WHEN new.partition > 0 AND new.offset IN (3, 38)
    BEGIN SELECT raise(ROLLBACK, 'unacceptable'); END"""


class Daemon:
    def __init__(self, folder, bootstrap, java):
        self.java, self.database = java, Path(folder, "app.db")
        self.file, self.log = Path(folder, "daemon.properties"), Path(folder, "daemon.log")
        self.properties = (
            f"bootstrap.servers={bootstrap}\ngroup.id={GROUP}\n"
            "commit.to.group=true\nauto.offset.reset=latest\n"
        )
        self.file.write_text(self.properties)
        self.log.touch()
        self.other = sqlite3.connect(self.database, PATIENCE, isolation_level=None)
        self.other.executescript(TABLE)

    @contextlib.contextmanager
    def saying(self, words):
        """Waits, after the block, until the daemon has logged these words once more."""
        before = self.log.read_text().count(words)
        yield
        try:
            wait_until(f"{words!r} in the log", lambda: self.log.read_text().count(words) > before)
        except SystemExit as late:
            raise SystemExit(f"{late}; it ends with: {self.log.read_text()[-600:]}") from None

    def begin(self, **environment):
        """The log passes through a pipe, because the test limits the size of the daemon's files."""
        program = Path(KRC).parent / "examples/daemon"
        command = program, self.database, self.file, TOPIC
        self.process = start(*command, stderr=subprocess.PIPE, env=os.environ | environment)
        with open(self.log, "ab") as log, self.process.stderr:
            start("cat", stdin=self.process.stderr, stdout=log)

    def end(self, how):
        same("the daemon is still running", None, self.process.poll())
        self.process.send_signal(how)
        return self.process.wait(PATIENCE)

    def rows(self, query):
        return self.other.execute(query).fetchall()

    def offsets(self):
        return [offset for (offset,) in self.rows("SELECT offset FROM krc_offsets")]

    def group(self):
        return [int(self.java("committed", TOPIC, p, GROUP)) for p in PARTITIONS]

    def catch_up(self):
        ends = [int(self.java("end", TOPIC, p)) for p in PARTITIONS]
        wait_until("the end of the topic", lambda: self.offsets() == ends)

    # ---- Faults

    def hold(self, lock, words):
        with self.saying(words):
            self.other.executescript(lock)
        time.sleep(1)
        ahead = [(g, o) for g, o in zip(self.group(), self.offsets(), strict=True) if g > o]
        check("the group is not ahead of the database", ahead or None)
        self.other.execute("COMMIT")

    def exclusive_lock(self):
        self.hold("BEGIN EXCLUSIVE", "BEGIN IMMEDIATE has failed")

    def long_report(self):
        self.hold("BEGIN; SELECT count(*) FROM records", "COMMIT has failed")

    def full_disk(self):
        with self.saying("disk"):
            limit = 1, resource.getrlimit(resource.RLIMIT_FSIZE)[1]
            former = resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, limit)
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, former)

    def kill(self):
        self.end(signal.SIGKILL)
        with self.saying("reading events"):
            self.begin()

    def start_while_locked(self):
        same("the status after SIGTERM", 0, self.end(signal.SIGTERM))
        self.other.execute("BEGIN EXCLUSIVE")
        with self.saying("cannot start"):
            self.begin()
        self.other.execute("COMMIT")

    def reload(self):
        for more in "fetch.max.bytes=many", "security.protocol=SSL", "":
            self.file.write_text(self.properties + more)
            with self.saying("cannot reload:" if more else "reading events"):
                self.process.send_signal(signal.SIGHUP)


def set_aside_while_locked(d):
    """A record that rolls the transaction back is set aside outside of it, so the lock of a report
    fails that INSERT, and no COMMIT.  Afterwards, no such record is left for the other faults."""
    d.other.executescript("BEGIN; SELECT count(*) FROM records")
    with d.saying("INSERT has failed: database is locked"):
        for partition in PARTITIONS[1:]:
            d.java("send", TOPIC, partition, 0, 40, 10)
    d.other.execute("COMMIT")
    d.catch_up()
    same("the fatal records", [(4,)], d.rows("SELECT sum(why = 'unacceptable') FROM bad_records"))


def outlive_faults(d, chance):
    faults = [d.exclusive_lock, d.long_report, d.full_disk, d.kill, d.start_while_locked, d.reload]
    for fault in chance.sample(faults * ROUNDS, len(faults) * ROUNDS):
        fault()
        before = d.offsets()
        wait_until(f"progress after {fault.__name__}", lambda old=before: d.offsets() != old)


def judge_records(d, folder):
    d.java("read", "read_committed", f"{folder}/java.jsonl", TOPIC)
    wanted = [
        (partition, record["offset"], base64.b64decode(record["value"]))
        for (_, partition), records in sorted(java_read(f"{folder}/java.jsonl")[0].items())
        for record in records
    ]
    saved = d.rows("SELECT partition, offset, value FROM records")
    bad = d.rows("SELECT partition, offset, value FROM bad_records")
    check("each committed record is saved or set aside once", differ(wanted, sorted(saved + bad)))
    same("only bad records are set aside", [(1,)], d.rows(f"SELECT min({IS_BAD}) FROM bad_records"))
    same("the account", [(len(wanted),)], d.rows("SELECT sum(delivered) FROM krc_histories"))
    print(f"daemon: {len(saved)} records saved, {len(bad)} set aside")


def wait_for_the_disk(d):
    """Each rollback costs a download, so there must be only one."""
    logged = len(d.log.read_text())
    limit = d.database.stat().st_size + 50_000, resource.getrlimit(resource.RLIMIT_FSIZE)[1]
    former = resource.prlimit(d.process.pid, resource.RLIMIT_FSIZE, limit)
    d.java("send", TOPIC, 0, 0, 1, 500_000)
    for _ in range(2):
        with d.saying("waiting for the disk"):
            pass
    same("failed transactions", 1, d.log.read_text()[logged:].count("has failed: disk"))
    resource.prlimit(d.process.pid, resource.RLIMIT_FSIZE, former)
    d.catch_up()


def wait_for_the_clock(d, port, certificates):
    d.end(signal.SIGKILL)
    clock = d.file.with_name("clock")
    clock.write_text("-50y")
    d.file.write_text(
        f"{d.properties}bootstrap.servers=127.0.0.1:{port}\nsecurity.protocol=SSL\n"
        f"ssl.ca.location={certificates.path('authority.crt')}"
    )
    d.java("send", TOPIC, 0, 0, 10, 10)
    with d.saying("not valid yet"):
        d.begin(
            LD_PRELOAD="/usr/$LIB/faketime/libfaketimeMT.so.1",
            FAKETIME_TIMESTAMP_FILE=str(clock),
            FAKETIME_NO_CACHE="1",
            FAKETIME_DONT_FAKE_MONOTONIC="1",
        )
    clock.with_name("set").write_text("+0")
    clock.with_name("set").replace(clock)
    d.catch_up()


def with_tls(folder, certificates):
    settings = (
        "listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT,"
        f"SSL:SSL\nssl.keystore.type=PEM\nssl.keystore.location={certificates.path('server.pem')}\n"
    )
    return Broker(folder, more=settings, listeners=["SSL"])


def lose_records(d):
    """The first transaction with the loss is rolled back."""
    d.end(signal.SIGKILL)
    d.file.write_text(d.properties + "auto.offset.reset=earliest")
    first = d.offsets()[0]
    d.java("send", TOPIC, 0, 0, 100, 10)
    d.java("trim", TOPIC, 0, first + 60)
    d.other.executescript("BEGIN; SELECT count(*) FROM records")
    with d.saying("are lost"), d.saying("COMMIT has failed"):
        d.begin()
    d.other.execute("COMMIT")
    d.catch_up()
    same("the loss", [(first, first + 60)], d.rows("SELECT lost_from, lost_to FROM krc_resets"))
    rest = d.rows(f"SELECT offset - {first} FROM records WHERE partition = 0 AND offset >= {first}")
    same("the records after the loss", [(i,) for i in range(60, 100)], rest)
    same("the status after a loss", 3, d.end(signal.SIGTERM))
    same("the group's last offsets", d.offsets(), d.group())


def check_daemon():
    seed = int(os.environ.get("SEED") or random.randrange(1 << 31))
    print(f"daemon: SEED={seed}")
    with (
        tempfile.TemporaryDirectory() as folder,
        with_tls(folder, certificates := Certificates(f"{folder}/certificates")) as broker,
        Helper(broker.bootstrap, folder) as java,
    ):
        java("create", TOPIC, len(PARTITIONS))
        d = Daemon(folder, broker.bootstrap, java)
        with d.saying("reading events"):
            d.begin()
        d.catch_up()
        set_aside_while_locked(d)
        before = d.offsets()
        java("load", "load", TOPIC, len(PARTITIONS), 1 << 40, 20, 1, seed, f"{folder}/load.log")
        wait_until("the first transactions", lambda: d.offsets() != before)
        outlive_faults(d, random.Random(seed))
        java("unload", "load")
        java("await-markers")
        d.catch_up()
        wait_for_the_disk(d)
        wait_for_the_clock(d, broker.ports["SSL"], certificates)
        judge_records(d, folder)
        lose_records(d)
