"""Measures reading from a real broker's tiered storage, beside other clients.  Prints Markdown."""

import statistics
import tempfile

from kafka import Helper
from loaded import Broker
from measure import Runs, table
from processes import NEWEST, end_all
from readers import BEFORE, KRC, READERS, Topic, readers, same_records
from tiered.store import Store, tier

READ_MS, ROUNDS, ENOUGH_SECONDS = 100, 3, 5
TOPICS = {
    "1 partition": Topic(1_000_000),
    "12 partitions": Topic(1_800_000, 12),
    "200 quiet partitions": Topic(75_000, 200),
}


def rows_of(label: str, broker: Broker, store: Store, work: str) -> list[list[str]]:
    """Runs without the delay let the broker compile its code, and cache the remote indexes."""
    commands = readers(broker.bootstrap, TOPICS[label], (*READERS, *BEFORE))
    taken = {name: Runs(broker) for name in commands}
    store.behave()
    for _ in range(ROUNDS):
        Runs().run(commands[KRC], work)
    store.behave(READ_MS)
    for name in [*commands] * ROUNDS:
        if sum(taken[name].wall) < ENOUGH_SECONDS:
            taken[name].run(commands[name], work)
    same_records(taken)
    return [
        [
            f"{label}, {TOPICS[label].records:,} records" if name == KRC else "",
            name,
            *(f"{statistics.median(v):.2f}" for v in (runs.wall, runs.cpu, runs.broker_cpu)),
            f"{max(runs.peak):.0f}",
        ]
        for name, runs in taken.items()
    ]


def main() -> None:
    with tempfile.TemporaryDirectory() as work:
        store = Store(f"{work}/remote")
        topics = {topic.name: topic.folders(work) for topic in TOPICS.values()}
        with Broker(f"{work}/broker", topics, more=store.properties) as broker:
            with Helper(broker.bootstrap, work) as helper:
                tier(helper, broker.logs, *topics)
            rows = [row for label in TOPICS for row in rows_of(label, broker, store, work)]
    print(f"""
## Tiered storage

`make bench-tiered`: all records are in the remote storage of Apache Kafka {NEWEST}, a directory
that delays each read by {READ_MS} ms. The broker and all clients have their default sizes, and read
committed records of about 107 bytes. Times are the medians of up to {ROUNDS} whole runs.
""")
    head = ["topic", "client", "seconds", "CPU seconds", "broker's CPU seconds", "peak MB"]
    print(table(head, rows), end="")


if __name__ == "__main__":
    try:
        main()
    finally:
        end_all()
