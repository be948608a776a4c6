"""Groups on a real broker.  Each database has three members with a protocol of their own, and two
copies of the C example count beside them.  Java's consumer says what they must have saved."""

import base64
import itertools
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from common import java_read
from kafka import CLUSTER, Broker
from logs import BUILD, KRC, krc
from processes import PATIENCE, start, wait_until

from krc import PRESENT_END, errors, sql

CLASSIC = {"group.protocol": "classic", "session.timeout.ms": 6000, "heartbeat.interval.ms": 500}
PROTOCOLS = {
    "postgresql": {"group.protocol": "consumer"},
    "mariadb": CLASSIC | {"partition.assignment.strategy": "range"},
    "sqlite": CLASSIC | {"partition.assignment.strategy": "cooperative-sticky"},
}


class Story:
    def __init__(self, broker, databases):
        self.broker, self.java, self.databases = broker, broker.helper, databases
        self.partitions, self.numbers = 4, itertools.count()
        self.truth, self.losses, self.members = set(), [], []
        self.java("create", "t", self.partitions)
        for database in databases.values():
            database.query("CREATE TABLE saved (part INTEGER, at BIGINT, value TEXT)")

    def start_members(self):
        common = {"bootstrap.servers": self.broker.bootstrap, "metadata.max.age.ms": 2000}
        for name, database in self.databases.items():
            own = common | PROTOCOLS[name] | {"group.id": name, "auto.offset.reset": "latest"}
            arguments = name, str(database.address), database.folder, json.dumps(own)
            self.members += [
                start(sys.executable, "tests/sql/member.py", *arguments) for _ in "123"
            ]
        own = [f"{name}={value}" for name, value in (common | CLASSIC | {"group.id": "c"}).items()]
        example = BUILD / "examples/member_postgres", "t", self.databases["postgresql"].url
        self.members += [start(*example, *own) for _ in "12"]

    def send(self, number):
        for member in self.members:
            member.send_signal(number)

    def kill_members(self):
        self.send(signal.SIGKILL)
        while self.members:
            assert self.members.pop().wait() == -signal.SIGKILL

    def produce(self):
        """An aborted transaction, and a committed one."""
        self.java("attempt", "t", self.partitions, next(self.numbers), 12, "same")

    def order(self, fault, names=PROTOCOLS):
        files = [Path(self.databases[name].folder, fault) for name in names]
        for file in files:
            file.touch()
        self.produce()
        wait_until(fault, lambda: not any(file.exists() for file in files))

    def judge(self, what):
        print("judging:", what, file=sys.stderr)
        self.java("await-markers")
        self.java("read", "read_committed", path := f"{self.broker.folder}/read", "t")
        records, offsets = java_read(path)
        for r in itertools.chain(*records.values()):
            self.truth.add((r["partition"], r["offset"], base64.b64decode(r["value"]).decode()))
        self.ends = [offsets["t", number]["end"] for number in range(self.partitions)]
        for name in self.databases:
            self.judge_group(what, name)
        query = self.databases["postgresql"].query
        totals = "SELECT sum(records), (SELECT count(*) FROM losses) FROM totals"
        expected = [(len(self.truth), len(self.losses))]
        wait_until(f"the C example after {what}", lambda: query(totals) == expected)
        assert all(member.poll() in (None, -signal.SIGKILL) for member in self.members)

    def judge_group(self, what, name):
        def has_no_lag():
            offsets = [self.java("committed", "t", n, name) for n in range(self.partitions)]
            rows = f"SELECT next_offset FROM krc_checkpoints {ours} ORDER BY partition_id"
            is_copied = [text.split()[0] for text in offsets] == [*map(str, self.ends)]
            return is_copied and query(rows) == [(end,) for end in self.ends]

        query, ours = self.databases[name].query, f"WHERE group_id = '{name}'"
        wait_until(f"no lag of {name} after {what}", has_no_lag, 2 * PATIENCE)
        assert sorted(query("SELECT * FROM saved")) == sorted(self.truth), (what, name)
        losses = query(f"SELECT reason,partition_id,from_offset,to_offset FROM krc_losses {ours}")
        assert sorted(losses) == sorted(self.losses), (what, name)

    # ---- The chapters

    def restart_under_latest_and_deleted_records(self):
        self.start_members()
        query = self.databases["postgresql"].query
        wait_until("the example's tables", lambda: query("SELECT to_regclass('losses')")[0][0])
        wait_until("its rows", lambda: len(query("SELECT * FROM totals")) == self.partitions)
        self.judge("the first start")
        self.kill_members()
        self.partitions += 1
        self.java("partitions", "t", self.partitions)
        self.produce()
        self.java("trim", "t", 1, 20)
        self.losses.append(("deleted", 1, 0, 20))
        self.start_members()

    def kills_and_a_lost_response(self):
        for fault in "lose the response to COMMIT", "kill before COMMIT", "kill after COMMIT":
            self.order(fault)
        self.members[-1].kill()
        self.judge("kills")
        self.members = [m if m.poll() is None else start(*m.args) for m in self.members]
        self.produce()

    def frozen_members(self):
        self.members[-2].send_signal(signal.SIGSTOP)
        self.order("freeze in the handler")
        self.order("freeze before COMMIT", ["postgresql", "mariadb"])  # SQLite has only one lock
        self.judge("the successors")
        self.send(signal.SIGCONT)
        self.produce()

    def a_crash_and_an_older_state(self):
        for database in self.databases.values():
            self.produce()
            database.crash_and_copy()
        self.produce()
        self.judge("a crash")
        for database in self.databases.values():
            database.return_to_copy()
        self.produce()

    def a_truncated_log(self):
        segment = Path(self.broker.logs, "t-0", f"{0:020}.log")
        size, end = segment.stat().st_size, self.ends[0]
        self.java("send", "t", 0, 1000, 5, 8)
        self.judge("records that will be truncated")
        self.send(signal.SIGSTOP)
        self.broker.node.kill()
        os.truncate(segment, size)
        self.broker.start()
        self.java("send", "t", 0, 2000, 9, 8)
        self.losses.append(("truncated", 0, end, None))
        self.send(signal.SIGCONT)

    def a_recreated_topic(self):
        self.java("delete", "t")
        self.java("create", "t", self.partitions)
        for number, end in enumerate(self.ends):
            self.java("send", "t", number, 3000, 700, 8)
            self.losses.append(("recreated", number, end, None))


def test_each_record_is_saved_once_or_lost_once(broker, databases):
    story = Story(broker, databases)
    try:
        for chapter in (
            story.restart_under_latest_and_deleted_records,
            story.kills_and_a_lost_response,
            story.frozen_members,
            story.a_crash_and_an_older_state,
            story.a_truncated_log,
            story.a_recreated_topic,
        ):
            chapter()
            story.judge(chapter.__name__)
        story.send(signal.SIGTERM)
        statuses = [member.wait(PATIENCE) for member in story.members]
        assert statuses[:9] == [0] * 9 and 3 in statuses[9:]
    finally:
        story.send(signal.SIGKILL)


def test_the_page(broker, databases, tmp_path):
    new = Broker(tmp_path)
    new.node.format[new.node.format.index(CLUSTER)] = "YW5vdGhlciBjbHVzdGVyIQ"
    with new:
        variables = {"KAFKA": broker.bootstrap, "NEW": new.bootstrap}
        variables["DATABASE"] = databases["postgresql"].url
        variables["PATH"] = f"{os.path.dirname(sys.executable)}:{os.environ['PATH']}"
        section = "docs/consume/service.md#save-each-record-once-in-your-database"
        command = sys.executable, "tests/tooling/docs.py", KRC, section
        subprocess.run(command, env=os.environ | variables, check=True)


def test_the_cure_for_lost_rows(broker, databases):
    def catch_up():
        properties = {"bootstrap.servers": broker.bootstrap, "group.id": "cured"}
        with sql.Consumer(properties, databases["postgresql"].connect) as consumer:
            consumer.subscribe("cure", until=PRESENT_END)
            consumer.run(lambda _, batches: offsets.extend(r.offset for b in batches for r in b))

    offsets = []
    broker.helper("create", "cure", 1)
    broker.helper("send", "cure", 0, 0, 3, 8)
    catch_up()
    databases["postgresql"].query("DELETE FROM krc_checkpoints")
    with pytest.raises(errors.MismatchError) as raised:
        catch_up()
    krc(*str(raised.value).partition("run krc")[2].split(",")[0].split(), "-b", broker.bootstrap)
    catch_up()
    assert offsets == [0, 1, 2] * 2
