"""Measures a migration that compares many unread records, beside krc compare.  Prints Markdown.

make bench-unread
"""

import json
import os
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from confluent_kafka import Consumer, Producer, TopicPartition  # noqa: E402
from confluent_kafka.admin import AdminClient, NewTopic  # noqa: E402
from kafka import Broker  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402

RECORDS = int(os.environ.get("RECORDS", "10000000"))
REPEATS_EVERY, REPEATED = 500_000, 1000
FIRST_MS = int(time.time() * 1000) - RECORDS
TEXT = f"""
## Migrating a group with many unread records

`make bench-unread`. One partition on a broker has {RECORDS:,} records of 100 bytes, and the copy
is on the same broker. In the second copy, the copier has repeated {REPEATED:,} records after each
{REPEATS_EVERY:,}. Each figure is the least of three runs. `krc compare` reads all records.
"""


def fill(servers: str, topic: str) -> None:
    admin = AdminClient({"bootstrap.servers": servers})
    admin.create_topics([NewTopic(topic, 1)])[topic].result()
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
    for first in range(0, RECORDS, REPEATED):
        for _ in range(2 if topic == "repeats" and first % REPEATS_EVERY == REPEATED else 1):
            for i in range(first, first + REPEATED):
                producer.produce(topic, b"%090d" % i, b"%010d" % i, 0, timestamp=FIRST_MS + i)
        if first % 50000 == 0:
            producer.flush()
    producer.flush()


def measure(work: str, servers: str, words: list[str], copy: str) -> Runs:
    command = [f"{BUILD}/krc", *words, "-J", "-b", servers, "-t", "source"]
    command += ["--to-bootstrap-server", servers, "--map-topic", f"source={copy}"]
    runs = Runs()
    for _ in range(3):
        runs.run(command, work)
    return runs


def migrate(work: str, servers: str, unread: int, copy: str) -> Runs:
    consumer = Consumer({"bootstrap.servers": servers, "group.id": "g"})
    consumer.commit(offsets=[TopicPartition("source", 0, RECORDS - unread)], asynchronous=False)
    consumer.close()
    runs = measure(work, servers, ["offsets", "migrate", "-g", "g"], copy)
    row = json.loads(runs.said[0])
    again = unread // REPEATS_EVERY * REPEATED if copy == "repeats" else 0
    if (row["missing"], row["notCopied"], row["again"]) != (0, 0, again):
        raise SystemExit(f"a wrong result: {row}")
    return runs


def main() -> None:
    more = "connections.max.idle.ms=600000\n"
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/1", more=more) as broker:
        servers = broker.bootstrap
        for topic in "source", "exact", "repeats":
            fill(servers, topic)
        jobs = {"`krc compare`": measure(work, servers, ["compare"], "exact")}
        for copy, name in ("exact", "an exact copy"), ("repeats", "a copy with repeats"):
            for unread in RECORDS // 10, RECORDS:
                jobs[f"{unread:,} unread records, {name}"] = migrate(work, servers, unread, copy)
    rows = [
        [name, f"{min(runs.wall):.2f}", f"{min(runs.cpu):.2f}", f"{min(runs.peak):.0f}"]
        for name, runs in jobs.items()
    ]
    print(TEXT)
    print(table(["job", "wall, s", "CPU, s", "peak MB"], rows), end="")


try:
    main()
finally:
    end_all()
