"""Measures --where and --columns beside kcat piped into jq, and beside DuckDB.  Prints Markdown.

make bench-fields
"""

import json
import os
import sys
import tempfile
import time
from typing import TextIO

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

import duckdb  # noqa: E402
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
CONDITIONS = {  # and the same in SQL
    "value.user.id=7": "(json->>'$.user.id') = '7'",
    "value.user.id>=90": "(json->>'$.user.id')::INT >= 90",
    "value.user.name~77$": "regexp_matches(json->>'$.user.name', '77$')",
    "value.items[].price>500": "list_max((json->>'$.items[*].price')::DOUBLE[]) > 500",
}
DUCKDB_TEXT = """
krc counts the matches as it reads them from the broker. DuckDB counts them on one thread in a file
of JSON lines, without its time to start. No item has the price that the last condition asks for,
so both look at all items.
"""
TEXT = """
## Selecting and printing fields

`make bench-fields`. A broker has JSON values in one partition. The peer is kcat piped into jq, with
the same selection or columns. Each figure is the least of three runs.
"""


def fill(servers: str, topic: str, lines: TextIO) -> int:
    """Also writes the values as lines.  Returns the size of a value."""
    admin = AdminClient({"bootstrap.servers": servers})
    admin.create_topics([NewTopic(topic, 1)])[topic].result()
    producer = Producer({"bootstrap.servers": servers})
    records, count = TOPICS[topic]
    items = [{"sku": f"item-{i}", "price": i + 0.25, "gift": False} for i in range(count)]
    for i in range(records):
        value = json.dumps({"id": i, "items": items, "user": {"id": i % 100, "name": f"u{i}"}})
        producer.produce(topic, value, partition=0)
        print(value, file=lines)
        if i % 5000 == 0:
            producer.flush()
    producer.flush()
    return len(value)


def measure(work: str, line: str) -> Runs:
    runs = Runs()
    for _ in range(3):
        runs.run(["sh", "-c", f"set -f; {line} > /dev/null"], work)
    return runs


def compare_with_duckdb(work: str, source: str, lines: str, size: int) -> list[list[str]]:
    database, rows = duckdb.connect(config={"threads": 1}), []
    for condition, test in CONDITIONS.items():
        ours, peer = Runs(), []
        for _ in range(3):
            flags = "--from-beginning", "--count", "--where", condition
            ours.run([f"{BUILD}/krc", "read", *source.split(), *flags], work)
            began = time.process_time()
            query = f"SELECT count(*) FROM read_ndjson_objects('{lines}') WHERE {test}"
            [(count,)] = database.execute(query).fetchall()
            peer.append(time.process_time() - began)
        if str(count) != ours.said[0]:
            raise SystemExit(f"{condition}: krc counts {ours.said[0]}, and DuckDB {count}")
        cpu = min(ours.cpu), min(peer)
        figures = *(f"{s:.3f}" for s in cpu), f"{cpu[1] / cpu[0]:.1f}"
        rows.append([f"`{condition}`, {size:,} bytes", *figures, f"{min(ours.peak):.0f}"])
    return rows


def main() -> None:
    rows, of_duckdb = [], []
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/1") as broker:
        for topic in TOPICS:
            with open(f"{work}/{topic}.jsonl", "w") as lines:
                size = fill(broker.bootstrap, topic, lines)
            source = f"-q -e -b {broker.bootstrap} -t {topic}"
            of_duckdb += compare_with_duckdb(work, source, lines.name, size)
            for job, (flags, program) in JOBS.items():
                ours = measure(work, f"{BUILD}/krc read --from-beginning {source} {flags}")
                peer = measure(work, f"kcat -C {source} | jq {program}")
                cpu = min(ours.cpu), min(peer.cpu)
                figures = *(f"{s:.2f}" for s in cpu), f"{cpu[1] / cpu[0]:.0f}"
                rows.append([f"{job}, {size:,} bytes", *figures, f"{min(ours.peak):.0f}"])
    print(TEXT)
    print(table(["job", "krc, CPU s", "peer, CPU s", "ratio", "krc, peak MB"], rows), end="")
    print(DUCKDB_TEXT)
    head = ["condition", "krc, CPU s", "DuckDB, CPU s", "ratio", "krc, peak MB"]
    print(table(head, of_duckdb), end="")


try:
    main()
finally:
    end_all()
