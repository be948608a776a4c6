"""Measures what a partition of a cluster costs as their number grows, also in a group that takes
half of them away.  Prints Markdown.  BENCH_ONLY is a regular expression that selects commands.

    BENCH_COUNTS="1000 10000" BENCH_ONLY=. make bench-rebalances
"""
import math
import os
import re
import subprocess
import sys
import tempfile

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from crowd import Crowd  # noqa: E402
from many import mixed  # noqa: E402
from measure import BUILD, IN_MEMORY, Runs, table  # noqa: E402

COUNTS = [int(count) for count in os.environ.get("BENCH_COUNTS", "1000 10000").split()]
ONLY = os.environ.get("BENCH_ONLY", "^read|-b|cooperative")
TEXT = """## Many partitions of a cluster, and rebalances

CPU microseconds per partition, against a mock broker; one run each. Half of the partitions are
topics of their own, each with a `-t` flag. Once a member has read all, the group revokes every
second one, or fences the member. *Doubling* is the factor for twice the partitions: 2 is linear.
"""


def row(name: str, cpu: list[float]) -> list[str]:
    doubling = (cpu[-1] / cpu[-2]) ** (1 / math.log2(COUNTS[-1] / COUNTS[-2]))
    return [name, *(f"{1e6 * s / count:.0f}" for s, count in zip(cpu, COUNTS, strict=True)),
            f"{doubling:.2f}"]


def main() -> None:
    taken: dict[str, Runs] = {}
    for count in COUNTS:
        crowd = Crowd(mixed(count))
        with tempfile.TemporaryDirectory(dir=IN_MEMORY) as work:
            for name, command in crowd.commands(f"{BUILD}/krc", work).items():
                if re.search(ONLY, name):
                    runs = taken.setdefault(name, Runs())
                    runs.run(crowd.prepare(command, work), work, subprocess.DEVNULL)
    print(TEXT)
    print(table(["command", *(f"{count:,}" for count in COUNTS), "doubling"],
                [row(name, runs.cpu) for name, runs in taken.items()]))


main()
