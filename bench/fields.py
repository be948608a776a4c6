"""Measures --where and --columns beside kcat piped into jq.  Prints Markdown.

make bench-fields
"""

import json
import os
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from confluent_kafka import Producer  # noqa: E402
from confluent_kafka.admin import AdminClient, NewTopic  # noqa: E402
from kafka import Broker  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402

TOPICS = {"small": (300_000, 1), "large": (10_000, 200)}  # records, and items in each
JOBS = {
    "`--where`": ("--where value.user.id=7", "-c 'select(.user.id == 7)'"),
    "`--columns`": (
        "--csv --columns value.id,value.user.name,value.items[0].price",
        "-r '[.id, .user.name, .items[0].price] | @csv'",
    ),
}
TEXT = """
## Selecting and printing fields

`make bench-fields`. A broker has JSON values in one partition. The peer is kcat piped into jq, with
the same selection or columns. Each figure is the least of three runs.
"""


def fill(servers: str, topic: str) -> int:
    """Returns the size of a value."""
    admin = AdminClient({"bootstrap.servers": servers})
    admin.create_topics([NewTopic(topic, 1)])[topic].result()
    producer = Producer({"bootstrap.servers": servers})
    records, count = TOPICS[topic]
    items = [{"sku": f"item-{i}", "price": i + 0.25, "gift": False} for i in range(count)]
    for i in range(records):
        value = json.dumps({"id": i, "items": items, "user": {"id": i % 100, "name": f"u{i}"}})
        producer.produce(topic, value, partition=0)
        if i % 5000 == 0:
            producer.flush()
    producer.flush()
    return len(value)


def measure(work: str, line: str) -> Runs:
    runs = Runs()
    for _ in range(3):
        runs.run(["sh", "-c", f"set -f; {line} > /dev/null"], work)
    return runs


def main() -> None:
    rows = []
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/1") as broker:
        for topic in TOPICS:
            size, source = fill(broker.bootstrap, topic), f"-q -e -b {broker.bootstrap} -t {topic}"
            for job, (flags, program) in JOBS.items():
                ours = measure(work, f"{BUILD}/krc read --from-beginning {source} {flags}")
                peer = measure(work, f"kcat -C {source} | jq {program}")
                cpu = min(ours.cpu), min(peer.cpu)
                figures = *(f"{s:.2f}" for s in cpu), f"{cpu[1] / cpu[0]:.0f}"
                rows.append([f"{job}, {size:,} bytes", *figures, f"{min(ours.peak):.0f}"])
    print(TEXT)
    print(table(["job", "krc, CPU s", "peer, CPU s", "ratio", "krc, peak MB"], rows), end="")


try:
    main()
finally:
    end_all()
