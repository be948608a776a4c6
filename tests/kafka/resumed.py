"""Moves the groups of Flink and Parallel Consumer to a copy, as the manual and the warnings say."""

import json
import re
import subprocess
import tempfile
from pathlib import Path

from common import attempt, krc, run, same
from kafka import Broker, Helper
from processes import PATIENCE, java, start, wait_until

APPLICATIONS = Path("tests/kafka/applications")


class Move:
    """Topics are copied by a restore under another name, which leaves out their markers."""

    def __init__(self, folder, servers, helper):
        self.folder, self.servers, self.helper = folder, servers, helper

    def transactions(self, topic, numbers):
        for number in numbers:
            self.helper("attempt", topic, 1, number, 1, "once")
        self.helper("await-markers")

    def values(self, topic):
        lines = krc("read", "-b", self.servers, "-t", topic, "-e", "-f", "%s\n")
        return set(lines.decode().splitlines())

    def committed(self, group, topic):
        done = run("offsets", "export", "-b", self.servers, "-g", group, "-t", topic, "-J")
        return json.loads(done.out)[0]["offset"] if done.status == 0 else -1

    def restore(self, topic, *more):
        backup = self.folder / f"{topic}-backup"
        krc("backup", "-b", self.servers, "-t", topic, "--to", backup)
        target = "-b", self.servers, "--topic-prefix", "new."
        return run("restore", "-d", backup, *target, "--execute", *more).expect(0)

    def migrate(self, group, topic, *more):
        source = "-g", group, "-t", topic, "-b", self.servers
        target = "--to-bootstrap-server", self.servers, "--topic-prefix", "new."
        return run("offsets", "migrate", *source, *target, "--execute", *more).expect(0)

    def job(self, libraries, program, *words, until):
        """Runs a program until its lines satisfy the condition, and returns them."""
        out, err = self.folder / "out", self.folder / "err"
        command = java("500m", program, self.servers, *words, version=libraries)
        with out.open("w") as stdout, err.open("w") as stderr:
            process = start(*command, stdin=subprocess.PIPE, stdout=stdout, stderr=stderr)
        wait_until(
            program.name, lambda: process.poll() is not None or until(out.read_text().splitlines())
        )
        process.communicate(timeout=PATIENCE)
        if process.returncode != 0:
            raise SystemExit(err.read_text()[-2000:])
        return out.read_text().splitlines()


def check_flink(m):
    """Partition 1 is empty while the first job runs, so it gets no committed offset."""
    program, moved = APPLICATIONS / "FlinkJob.java", m.folder / "FlinkJob.java"
    recipe = re.search("`(OffsetsInitializer.*?)`", Path("docs/migrate/translate.md").read_text())
    moved.write_text(program.read_text().replace("OffsetsInitializer.earliest()", recipe[1]))
    m.helper("create", "f", 2)
    m.transactions("f", range(4))
    lines = m.job("flink", program, "f", m.folder, until=lambda _: m.committed("flink", "f") >= 7)
    m.transactions("f", range(4, 6))
    m.helper("send", "f", 1, 0, 3, 4)
    m.restore("f", "--no-groups")
    m.migrate("flink", "f")
    (savepoint,) = m.folder.glob("savepoint-*")
    lines += m.job("flink", moved, "new.f", m.folder, savepoint, until=lambda new: len(new) >= 5)
    same("Flink gets each record once", sorted(m.values("f")), sorted(lines))


def check_parallel_consumer(m):
    program = APPLICATIONS / "ParallelJob.java"
    m.helper("create", "p", 1)
    m.transactions("p", range(30))
    finished = m.job("parallel", program, "p", "restored", "10", until=lambda out: len(out) >= 24)
    m.restore("p").expect_word("without Parallel Consumer's map")
    m.migrate("restored", "p", "--to-group", "moved").expect_word("without Parallel Consumer's map")
    last = int(m.helper("send", "new.p", 0, 0, 50, 4))  # beyond the end of the map

    def skips_work(group):
        lines = m.job(
            "parallel", program, "new.p", group, until=lambda _: m.committed(group, "new.p") > last
        )
        return bool(m.values("p") - {*finished, *lines})

    for group in "moved", "restored":
        same(f"whether group {group} skips work", False, skips_work(group))


def check_resumed():
    with (
        tempfile.TemporaryDirectory() as folder,
        Broker(folder) as broker,
        Helper(broker.bootstrap, folder) as helper,
    ):
        move = Move(Path(folder), broker.bootstrap, helper)
        attempt("Flink", check_flink, move)
        attempt("Parallel Consumer", check_parallel_consumer, move)
