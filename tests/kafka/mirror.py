"""Migrates groups to copies that the real MirrorMaker 2 has made of topics with transactions. Then
Kafka's consumer says what such a group gets, at both isolation levels."""
import json
import os
import random
import tempfile
from collections import Counter

from common import LEVELS, attempt, check, java_read
from kafka import Broker, Helper, Server
from migrate import migrate, rows
from processes import java, wait_until

TOPIC, PARTITIONS, GROUPS = "orders", 2, 12
PROPERTIES = """\
clusters=old,new
old.bootstrap.servers={old}
new.bootstrap.servers={new}
old->new.enabled=true
old->new.topics={topic}
new->old.emit.heartbeats.enabled=false
emit.heartbeats.enabled=false
emit.checkpoints.enabled=false
sync.topic.acls.enabled=false
old.consumer.isolation.level={level}
replication.factor=1
offset-syncs.topic.replication.factor=1
offset.storage.replication.factor=1
status.storage.replication.factor=1
config.storage.topic=configs-{level}
config.storage.replication.factor=1
offset.storage.partitions=1
status.storage.partitions=1
offset.flush.interval.ms={flush_ms}
scheduled.rebalance.max.delay.ms=0
session.timeout.ms=6000
heartbeat.interval.ms=1000
"""


class MirrorMaker(Server):
    def __init__(self, folder, brokers, level, flush_ms, topics=TOPIC, more=""):
        path = f"{folder}/mm2.properties"
        with open(path, "w") as out:
            out.write(PROPERTIES.format(old=brokers[0].bootstrap, new=brokers[1].bootstrap,
                                        topic=topics, level=level, flush_ms=flush_ms) + more)
        super().__init__(folder, None, java("400m", "org.apache.kafka.connect.mirror.MirrorMaker",
                                            path, version="mirror"))


def content(record):
    return record["timestamp"], record["key"], record["value"], json.dumps(record["headers"])


class Logs:
    """What Kafka's consumer reads of a topic: level -> partition -> records."""

    def __init__(self, folder, helper, topic):
        self.records = {}
        for level in LEVELS:
            helper("read", level, f"{folder}/read", topic)
            records, offsets = java_read(f"{folder}/read")
            self.records[level] = [records.get((topic, p), []) for p in range(PARTITIONS)]
        self.ends = [offsets.get((topic, p), {"end": 0})["end"] for p in range(PARTITIONS)]

    def count(self, level, partition, start=0, end=float("inf")):
        return Counter(content(r) for r in self.records[level][partition]
                       if start <= r["offset"] < end)


class Scenario:
    def __init__(self, folder, brokers, helpers, level, chance):
        self.folder, self.brokers, self.helpers = folder, brokers, helpers
        self.level, self.chance = level, chance  # of MirrorMaker's consumer
        self.transactions = 0

    def produce(self):
        """Some attempts are aborted, and retried with the same or with other timestamps."""
        for _ in range(20):
            self.transactions += 1
            self.helpers[0]("attempt", TOPIC, PARTITIONS, self.transactions,
                            self.chance.randint(1, 15),
                            self.chance.choice(["once", "once", "same", "later", "never"]))

    def read(self):
        return (Logs(self.folder, self.helpers[0], TOPIC),
                Logs(self.folder, self.helpers[1], f"old.{TOPIC}"))

    def mirror(self, flush_ms):
        """Runs MirrorMaker until the copy ends with the last record, and kills it."""
        def has_all():
            if not maker.running():
                raise SystemExit(open(f"{self.folder}/output").read()[-2000:])
            here, there = self.read()
            return all(list(map(content, a[-1:])) == list(map(content, b[-1:]))
                       for a, b in zip(here.records[self.level], there.records[self.level],
                                       strict=True))
        maker = MirrorMaker(self.folder, self.brokers, self.level, flush_ms)
        maker.begin()
        try:
            wait_until("the copy", has_all, 180)
        finally:
            maker.kill()

    def check_row(self, name, here, there, row, is_behind):
        partition, committed, place = row["partition"], row["fromOffset"], row["toOffset"]
        unread = here.count("read_committed", partition, committed)
        lacking = unread - there.count("read_committed", partition, place)
        check(f"{name}, nothing is skipped", None if lacking == unread - there.count(
            "read_committed", partition) else repr(row))
        if row["notCopied"] is not None:
            check(f"{name}, lacking", None if row["missing"] + row["notCopied"] == lacking.total()
                  else f"{lacking.total()} expected, got {row}")
        check(f"{name}, exact", None if row["verdict"] != "exact" or is_behind or not lacking
              else repr(row))
        for level in LEVELS:
            had = here.count(level, partition, 0, committed)
            gets = there.count(level, partition, place)
            if is_behind:
                gets += here.count(self.level, partition) - there.count(level, partition)
            again = sum(n - unread[c] for c, n in gets.items()
                        if (c in had or c in unread) and n > unread[c])
            check(f"{name}, {level}, bound", None if row["again"] is None or again <= row["again"]
                  else f"{again} are read again: {row}")

    def check_groups(self, name, wanted, is_behind=False):
        """`wanted` must hold for some row."""
        here, there = self.read()
        found = []
        for group in range(GROUPS):
            for partition, end in enumerate(here.ends):
                self.helpers[0]("commit", f"group-{group}", TOPIC, partition,
                                [0, end][group] if group < 2 else self.chance.randint(0, end))
            done = migrate(self.brokers, f"group-{group}", "--topic-prefix", "old.")
            found += rows(done).values()
        for row in found:
            check(f"{name}, found", None if row["toOffset"] is not None else repr(row))
            if row["toOffset"] is not None:
                self.check_row(name, here, there, row, is_behind)
        print(f"check-brokers: {name}: {dict(Counter(row['verdict'] for row in found))}",
              flush=True)
        check(name, None if any(map(wanted, found)) else repr(found))
        return found

    def run(self):
        self.helpers[0]("create", TOPIC, PARTITIONS)
        self.produce()
        self.mirror(flush_ms=3600000)
        whole = self.check_groups("a whole copy", lambda row: row["verdict"] == "exact")
        check("nothing is missing", next((repr(r) for r in whole if r["incomplete"]), None))
        if self.level == "read_committed":
            check("all are exact", next((repr(r) for r in whole
                                         if (r["verdict"], r["again"]) != ("exact", 0)), None))
        self.produce()
        self.check_groups("a copy that is behind", lambda row: row["incomplete"] and row["again"],
                          is_behind=True)
        self.mirror(flush_ms=1000)  # it was killed before it had stored its offsets
        self.check_groups("a copy that begins again",
                          lambda row: row["verdict"] == "exact" and row["again"])
        for partition in range(PARTITIONS):
            end = int(self.helpers[1]("end", f"old.{TOPIC}", partition))
            self.helpers[1]("trim", f"old.{TOPIC}", partition, end * 2 // 3)
        self.check_groups("a copy that has lost its start", lambda row: row["missing"])


def check_level(level, chance):
    with tempfile.TemporaryDirectory() as folder, Broker(f"{folder}/1") as here, \
            Broker(f"{folder}/2") as there, Helper(here.bootstrap, f"{folder}/1") as helper, \
            Helper(there.bootstrap, f"{folder}/2") as other:
        Scenario(folder, (here, there), (helper, other), level, chance).run()


def check_mirror():
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    for level in LEVELS:
        attempt(f"MirrorMaker 2 with {level}", check_level, level, random.Random(seed))
