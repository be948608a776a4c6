"""Measures how long krc takes to list lagging groups of a real broker, as their number grows.
Prints Markdown.

    BENCH_GROUPS="1000 3000" make bench-groups
"""
import os
import statistics
import sys
import tempfile

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, both, table  # noqa: E402
from processes import NEWEST, end_all  # noqa: E402

COUNTS = [int(count) for count in
          os.environ.get("BENCH_GROUPS", "750 1500 3000 6000 12000").split()]
PARTITIONS, RECORDS, REPEATS = 4, 20_000, 5


def measure(broker: Broker, folder: str, count: int) -> list[str]:
    """The first run is not counted: it warms the broker up."""
    runs = Runs()
    for _ in range(REPEATS + 1):
        runs.run([f"{BUILD}/krc", "offsets", "groups", "-b", broker.bootstrap, "-J"], folder)
    lines = runs.said[-1].splitlines()
    if len(lines) != count or f'"lag":{PARTITIONS * RECORDS}}}' not in lines[0]:
        raise SystemExit(f"{count} groups expected, got {len(lines)}: {lines[:1]}")
    wall, cpu = runs.wall[1:], runs.cpu[1:]
    return [f"{count:,}", both(wall), both(cpu), f"{statistics.median(wall) / count * 1e6:.0f}",
            f"{max(runs.peak):.0f}"]


def main() -> None:
    rows = []
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        helper("create", "t", PARTITIONS)
        for partition in range(PARTITIONS):
            helper("send", "t", partition, 0, RECORDS, 200)
        for made, count in zip([0, *COUNTS[:-1]], COUNTS, strict=True):
            helper("commit-groups", "g", made, count - made, "t", PARTITIONS, 0, 1)
            rows.append(measure(broker, folder, count))
    print(f"""
## Lagging groups

`krc offsets groups` with Apache Kafka {NEWEST} on the same machine (`make bench-groups`).
Each group lags, at an offset of its own, in all {PARTITIONS} partitions of one topic.
""")
    print(table(["groups", "seconds", "CPU seconds", "microseconds per group", "MB"], rows), end="")


try:
    main()
finally:
    end_all()
