"""Measures krc offsets migrate between two brokers, beside krc read.  Prints Markdown.

    BENCH_COUNTS="250 1000" BENCH_RECORDS=1000 make bench-migrate
"""
import math
import os
import statistics
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402
from processes import end_all  # noqa: E402

COUNTS = [int(count) for count in os.environ.get("BENCH_COUNTS", "250 500 1000").split()]
RECORDS = int(os.environ.get("BENCH_RECORDS", "1000"))
RUNS, WARM_UP = 7, 3
WINDOW = 64  # records before the offset that a migration compares
KRC = f"{BUILD}/krc"
TEXT = f"""
## Migrating a group

`make bench-migrate`. Two brokers have the same {RECORDS:,} records of 100 bytes in each partition,
and the group is in the middle. The migration compares the unread records and the {WINDOW} before
them, on both sides. In logs this short, it also reads all earlier ones, to find records that only
the copy has. The baseline leaves those out, prints nothing, and knows where to begin:
`krc read -o {RECORDS // 2 - WINDOW} -e -f ''` of the source, then of the copy.
*Doubling* is the factor of the migration's time for twice the partitions: 2 is linear.
"""


def commit(work: str, broker: Broker, topic: str, count: int) -> None:
    with open(f"{work}/offsets.csv", "w") as out:
        out.writelines(f"{topic},{partition},{RECORDS // 2}\n" for partition in range(count))
    subprocess.run([KRC, "offsets", "import", "-b", broker.bootstrap, "-g", topic,
                    f"{work}/offsets.csv"], check=True, capture_output=True)


def measure(work: str, brokers: tuple[Broker, Broker], topic: str,
            count: int) -> tuple[list[float], list[float], float]:
    reads, migration = [Runs(), Runs()], Runs()
    for _ in range(WARM_UP + RUNS):
        for runs, broker in zip(reads, brokers, strict=True):
            runs.run([KRC, "read", "-q", "-e", "-f", "", "-b", broker.bootstrap, "-t", topic,
                      "-o", str(RECORDS // 2 - WINDOW)], work)
        migration.run([KRC, "offsets", "migrate", "-J", "-g", topic, "-b", brokers[0].bootstrap,
                       "--to-bootstrap-server", brokers[1].bootstrap], work)
    if migration.said[-1].count(f'"toOffset":{RECORDS // 2},"verdict":"exact"') != count:
        raise SystemExit(f"not all offsets are exact: {migration.said[-1][:1000]}")
    read = [a + b for a, b in zip(reads[0].wall, reads[1].wall, strict=True)]
    return read[WARM_UP:], migration.wall[WARM_UP:], max(migration.peak)


def main() -> None:
    rows = []
    last: tuple[int, float] | None = None
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/1") as here, \
            Broker(f"{work}/2") as there, Helper(here.bootstrap, f"{work}/1") as helper, \
            Helper(there.bootstrap, f"{work}/2") as other:
        for count in COUNTS:
            topic = f"of-{count}"
            for each in (helper, other):
                each("create", topic, count)
                each("fill", topic, count, RECORDS)
            commit(work, here, topic, count)
            read, took, peak = measure(work, (here, there), topic, count)
            now = count, statistics.median(took)
            doubling = last and 2 ** (math.log(now[1] / last[1]) / math.log(now[0] / last[0]))
            rows.append([f"{count:,}", both(read), both(took), ratio(took, read),
                         f"{doubling:.2f}" if last else "", f"{peak:.0f}"])
            last = now
    print(TEXT)
    print(table(["partitions", "read both, s", "migrate, s", "ratio", "doubling", "peak MB"], rows),
          end="")


try:
    main()
finally:
    end_all()
