"""The guide's commands keep a standby through routine changes. confluent-kafka makes the changes
and compares both clusters. check.py runs this with the judges' Python."""

import itertools
import re
import sys
import tempfile
import time
from pathlib import Path

from common import Running, attempt, check, differ, run, same, summary
from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition, admin
from kafka import Broker
from processes import PATIENCE, end_all, wait_until
from tools import tool

GUIDE = Path("docs/archive/restore.md").read_text().partition("## Keep a standby")[2]
BACKUP, RESTORE, DELETE = re.findall(r"^    \S+ (.*)", GUIDE, re.MULTILINE)[:3]
ACLS = """\
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
"""
DAY_MS = 86_400_000
COMPACTED = {"cleanup.policy": "compact", "segment.ms": "100", "min.cleanable.dirty.ratio": "0"}


class Side:
    def __init__(self, broker):
        self.address = broker.bootstrap
        self.settings = {"bootstrap.servers": broker.bootstrap, "log_level": 0}
        self.admin = admin.AdminClient(self.settings)
        reading = {"enable.partition.eof": True, "enable.auto.commit": False}
        self.consumer = Consumer(
            {**self.settings, **reading, "group.id": "billing", "fetch.wait.max.ms": 10}
        )

    def ask(self, call, request):
        (future,) = getattr(self.admin, call)([request]).values()
        return future.result(PATIENCE)

    def partitions(self, topic):
        found = self.consumer.list_topics(timeout=PATIENCE).topics.get(topic)
        return len(found.partitions) if found else 0

    def await_partitions(self, topic, count):
        wait_until(f"{count} partitions of {topic}", lambda: self.partitions(topic) == count)

    def create(self, topic, settings):
        self.ask("create_topics", admin.NewTopic(topic, 1, config=settings))
        self.await_partitions(topic, 1)

    def grow(self, topic, count):
        self.ask("create_partitions", admin.NewPartitions(topic, count))
        self.await_partitions(topic, count)

    def await_setting(self, topic, name, value):
        """None stands for the default."""

        def is_there():
            entry = self.ask("describe_configs", admin.ConfigResource("topic", topic))[name]
            return entry.is_default if value is None else entry.value == str(value)

        wait_until(f"{name}={value} in {topic}", is_there)

    def configure(self, topic, name, value):
        how = admin.AlterConfigOpType["DELETE" if value is None else "SET"]
        entry = admin.ConfigEntry(name, value and str(value), incremental_operation=how)
        change = admin.ConfigResource("topic", topic, incremental_configs=[entry])
        self.ask("incremental_alter_configs", change)
        self.await_setting(topic, name, value)

    def set_acl(self, operation, permission, *, exists):
        words = "TOPIC", "orders", "LITERAL", "User:ANONYMOUS", "*", operation, permission
        pattern = admin.AclBindingFilter(*words)
        if exists:
            self.ask("create_acls", admin.AclBinding(*words))
        else:
            self.ask("delete_acls", pattern)
        wait_until("the ACL", lambda: bool(self.admin.describe_acls(pattern).result()) == exists)

    def read(self, topic, partition=0, offset=OFFSET_BEGINNING):
        """Returns the committed records by offset."""
        self.consumer.assign([TopicPartition(topic, partition, offset)])
        records = {}
        while not (m := self.consumer.poll(PATIENCE)).error():
            records[m.offset()] = m.key(), m.value(), m.timestamp()[1]
        same("the end of the log", KafkaError._PARTITION_EOF, m.error().code())
        self.consumer.unassign()
        return records

    def commit(self, topic, offset):
        self.consumer.commit(offsets=[TopicPartition(topic, 0, offset)], asynchronous=False)

    def view(self, topic):
        """Each partition's records, and those that the group has yet to read."""
        logs = [self.read(topic, p) for p in range(self.partitions(topic))]
        (group,) = self.consumer.committed([TopicPartition(topic, 0)], PATIENCE)
        logs.append({at: record for at, record in logs[0].items() if at >= group.offset})
        if topic != "prices":
            return [list(log.values()) for log in logs]
        tables = [{key: value for key, value, _ in log.values()} for log in logs]
        return [{key: value for key, value in table.items() if value} for table in tables]


class Story:
    def __init__(self, folder, source, standby):
        self.folder, self.source, self.standby = folder, source, standby
        self.numbers = itertools.count()

    def words(self, line):
        line = line.replace("kafka:9092", self.source.address).replace("/srv", self.folder)
        return line.replace("standby:9092", self.standby.address).split()

    def send(self, topic, *transactions, partition=0, age_ms=0):
        """Each letter is a key, and a capital letter is its tombstone."""
        how = {"transactional.id": "shop", "retry.backoff.ms": 10}
        producer = Producer({**self.source.settings, **how})
        producer.list_topics(topic, PATIENCE)
        producer.init_transactions(PATIENCE)
        for keys in transactions:
            producer.begin_transaction()
            for key in keys:
                value = None if key.isupper() else str(next(self.numbers))
                stamp = int(time.time() * 1000) - age_ms
                producer.produce(topic, value, key.lower(), partition, timestamp=stamp)
            producer.commit_transaction(PATIENCE)
        wait_until("the commit", lambda: self.last_time(topic, partition) == [stamp])

    def last_time(self, topic, partition):
        return [stamp for _, _, stamp in self.source.read(topic, partition).values()][-1:]

    def await_cleaner(self, key, count):
        def is_clean():
            self.send("prices", "z")
            return [k for k, _, _ in self.source.read("prices").values()].count(key) == count

        wait_until("compaction", is_clean)

    def back_up_a_month_later(self):
        """Shortens the guide's periods, until the backup makes a full copy and prunes."""
        words = self.words(re.sub(r"\d+d\b", "1s", BACKUP).replace(" -q", ""))
        wait_until("a full copy", lambda: b"full copy" in run(*words).expect(0).err)

    def update(self, status=0, warning=None, stuck=None):
        self.send("audit", "ab")
        before = stuck and self.standby.view(stuck)
        run(*self.words(BACKUP)).expect(0)
        run(*self.words(RESTORE.replace(" --execute", ""))).expect(status)
        done = run(*self.words(RESTORE)).expect(status)
        if warning:
            done.expect_word(warning)
        else:
            check("cron has nothing to mail", done.out + done.err or None)
        for topic in "audit", "orders", "prices":
            wanted = before if topic == stuck else self.source.view(topic)
            check(f"topic {topic}", differ(wanted, self.standby.view(topic)))

    def delete_in_standby(self, topic):
        tool("org.apache.kafka.tools.TopicCommand", *self.words(DELETE.replace("orders", topic)))
        self.standby.await_partitions(topic, 0)

    def check_first_run(self):
        """The first records of "orders" are overdue, but share a segment with young ones."""
        self.source.create("audit", {})
        self.source.create("orders", {"segment.ms": str(99 * DAY_MS), "flush.messages": "999"})
        self.source.create("prices", COMPACTED)
        self.send("orders", "ab", age_ms=20 * DAY_MS)
        self.send("orders", *["abcdefghij"] * 5)
        self.send("prices", "ab", "cd", "ef", "gh", "ij", "kl")
        self.source.configure("orders", "retention.ms", 7 * DAY_MS)
        self.source.commit("orders", 47)
        self.source.commit("prices", 16)
        self.update()

    def check_partitions_settings_and_a_rewind(self):
        self.source.grow("orders", 3)
        self.send("orders", "ab", partition=2)
        self.source.configure("orders", "retention.ms", 14 * DAY_MS)
        self.source.configure("orders", "flush.messages", None)
        self.source.commit("orders", 14)
        self.update()
        same("unread records", 40, len(self.standby.view("orders")[-1]))
        self.standby.await_setting("orders", "retention.ms", 14 * DAY_MS)
        self.standby.await_setting("orders", "flush.messages", None)

    def check_a_shorter_retention(self):
        self.source.configure("orders", "retention.ms", DAY_MS)
        self.send("orders", "ab")
        self.update(warning=f"keeps retention.ms={14 * DAY_MS}")
        self.standby.await_setting("orders", "retention.ms", 14 * DAY_MS)
        self.standby.configure("orders", "retention.ms", DAY_MS)
        self.update()

    def check_full_copies(self):
        for keys, offset in ("Bha", 4), ("Dkj", 7):
            self.send("prices", keys)
            self.await_cleaner(keys[-1].encode(), 1)
            self.source.commit("prices", offset)
            self.back_up_a_month_later()
            self.update()

    def check_a_kill(self):
        self.source.grow("orders", 4)
        self.send("orders", "ab", partition=3)
        run(*self.words(BACKUP)).expect(0)
        restore = Running(self.folder, "killed", *self.words(RESTORE))
        self.standby.await_partitions("orders", 4)
        restore.kill()
        run(*self.words(RESTORE)).expect(0)
        self.update()
        self.standby.await_setting("orders", "retention.ms", DAY_MS)

    def check_missing_rights(self):
        self.standby.set_acl("ALL", "ALLOW", exists=True)
        for right in "ALTER", "ALTER_CONFIGS":
            self.standby.set_acl(right, "DENY", exists=True)
        self.source.grow("orders", 5)
        self.source.configure("orders", "retention.ms", 2 * DAY_MS)
        self.update(3, "grant Alter on it", stuck="orders")
        self.standby.set_acl("ALTER", "DENY", exists=False)
        self.update(3, "grant AlterConfigs on it")
        self.standby.set_acl("ALTER_CONFIGS", "DENY", exists=False)
        self.update()
        self.standby.await_setting("orders", "retention.ms", 2 * DAY_MS)

    def check_a_missed_tombstone(self):
        self.source.configure("prices", "delete.retention.ms", 1)
        self.send("prices", "E")
        self.await_cleaner(b"e", 0)
        self.update(3, "missed tombstones", stuck="prices")
        self.delete_in_standby("prices")
        self.update()

    def check_a_recreated_topic(self):
        self.source.ask("delete_topics", "orders")
        self.source.await_partitions("orders", 0)
        self.source.create("orders", {})
        self.send("orders", "xyz")
        self.source.commit("orders", 1)
        self.update(3, "topic orders cannot follow", stuck="orders")
        self.delete_in_standby("orders")
        self.update()


def main(folder):
    with Broker(f"{folder}/a") as source, Broker(f"{folder}/b", more=ACLS) as standby:
        story = Story(folder, Side(source), Side(standby))
        for name in vars(Story):
            if name.startswith("check_"):
                attempt(f"standby: {name}", getattr(story, name))
        for side in story.source, story.standby:
            side.consumer.close()
    return summary()


try:
    with tempfile.TemporaryDirectory() as work:
        sys.exit(main(work))
finally:
    end_all()
