"""Measures krc compare --allow-cleanup with a large compacted partition.  Prints Markdown.

make bench-compacted
"""

import json
import os
import sys
import tempfile
import time
from collections.abc import Iterator

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from confluent_kafka import Producer  # noqa: E402
from confluent_kafka.admin import AdminClient, NewTopic  # noqa: E402
from kafka import Broker  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402

KEYS, EVERY = int(os.environ.get("KEYS", "10000000")), 10
NOW_MS = int(time.time() * 1000)
# The values of every tenth key.  All other keys have only the new one.
VALUES = {"source": [b"new"], "sound": [b"old", b"new"], "faulty": [b"old"]}
TEXT = f"""
## Comparing a compacted partition

`make bench-compacted`. One partition on a broker has {KEYS:,} keys. The sound copy also has an
earlier value of every tenth key, and the faulty copy has only that value.
"""


def records(topic: str) -> Iterator[tuple[bytes, bytes, int]]:
    for key in range(KEYS):
        for value in VALUES["source" if key % EVERY else topic]:
            yield b"%d" % key, value, NOW_MS - (value == b"old")


def fill(servers: str, topic: str) -> None:
    admin = AdminClient({"bootstrap.servers": servers})
    settings = {"cleanup.policy": "compact", "min.compaction.lag.ms": "86400000"}
    admin.create_topics([NewTopic(topic, 1, config=settings)])[topic].result()
    producer = Producer({"bootstrap.servers": servers, "enable.idempotence": True})
    for i, (key, value, time_ms) in enumerate(records(topic)):
        producer.produce(topic, value, key, 0, timestamp=time_ms)
        if i % 50000 == 0:
            producer.flush()
    producer.flush()


def compare(work: str, servers: str, copy: str, different_keys: int) -> list[str]:
    command = [f"{BUILD}/krc", "compare", "--allow-cleanup", "-J", "-b", servers, "-t", "source"]
    command += ["--to-bootstrap-server", servers, "--map-topic", f"source={copy}"]
    runs = Runs()
    runs.run(["sh", "-c", f'"$@"; [ $? = {3 if different_keys else 0} ]', "sh", *command], work)
    row = json.loads(runs.said[0])
    if (row["differentKeys"], row["equal"]) != (different_keys, KEYS - different_keys):
        raise SystemExit(f"a wrong result: {row}")
    return [copy, row["verdict"], f"{runs.cpu[0]:.1f}", f"{runs.peak[0]:.0f}"]


def main() -> None:
    more = "connections.max.idle.ms=600000\n"
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/1", more=more) as broker:
        for topic in VALUES:
            fill(broker.bootstrap, topic)
        rows = [
            compare(work, broker.bootstrap, "sound", 0),
            compare(work, broker.bootstrap, "faulty", KEYS // EVERY),
        ]
    print(TEXT)
    print(table(["copy", "verdict", "CPU, s", "peak MB"], rows), end="")


try:
    main()
finally:
    end_all()
