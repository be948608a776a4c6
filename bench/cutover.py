"""Measures krc compare, or the migration of all groups, between two brokers.  Prints Markdown.

    make bench-compare bench-all-groups
"""
import json
import os
import random
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402
from processes import end_all  # noqa: E402

KRC = f"{BUILD}/krc"
GROUPS, PARTITIONS, RECORDS = 1000, 100, 2000
COMPARED, RUNS, WARM_UP = 1_000_000, 5, 2
ALL_GROUPS = f"""
## Migrating all groups

`make bench-all-groups`. Two brokers have the same {RECORDS:,} records of 100 bytes in each of
{PARTITIONS} partitions. Each of {GROUPS:,} groups is at a random offset in every partition. One
run of `offsets migrate --all-groups --report FILE --execute`, into an empty target. The goal is a
fifth of the CPU of the last release of 0.1.0, in 64 MB.
"""
COMPARE = f"""
## Comparing a copy

`make bench-compare`. Both sides have the same {COMPARED:,} uncompressed records of 100 bytes. The
baseline is `krc read -e -f ''` of the source, then of the copy; the goal is 1.5 times its time.
"""


def fill(helpers: list[Helper], topic: str, partitions: int, records: int) -> None:
    for helper in helpers:
        helper("create", topic, partitions)
        helper("fill", topic, partitions, records)


def all_groups(work: str, old: Broker, new: Broker, helpers: list[Helper]) -> None:
    fill(helpers, "t", PARTITIONS, RECORDS)
    chance = random.Random(1)
    offsets = [f"g{group},t,{partition},{chance.randint(0, RECORDS)}"
               for group in range(GROUPS) for partition in range(PARTITIONS)]
    subprocess.run([KRC, "offsets", "import", "-b", old.bootstrap], check=True, text=True,
                   input="\n".join(offsets), capture_output=True)
    runs = Runs()
    ways = {"0.1.0": [os.path.abspath(os.environ["RELEASED"])], "this one": [KRC],
            "this one, with -J": [KRC, "-J"]}
    for number, (program, *flags) in enumerate(ways.values()):
        report, to = f"{work}/report{number}", ["--to-bootstrap-server", new.bootstrap, "--execute"]
        runs.run([program, "offsets", "migrate", "--all-groups", "-b", old.bootstrap, *to,
                  "--report", report, *flags], work)
        moved = subprocess.check_output([KRC, "offsets", "export", "-b", new.bootstrap], text=True)
        if sorted(moved.split()) != sorted(offsets):
            raise SystemExit("the target does not have the source's offsets")
        subprocess.run([KRC, "offsets", "migrate", "--undo", report, *to], check=True,
                       capture_output=True)
    print(ALL_GROUPS)
    print(table(["krc", "wall, s", "CPU, s", "ratio", "peak MB"],
                [[name, f"{runs.wall[i]:.1f}", f"{runs.cpu[i]:.1f}",
                  f"{runs.cpu[i] / runs.cpu[0]:.2f}", f"{runs.peak[i]:.0f}"]
                 for i, name in enumerate(ways)]), end="")


def measure(work: str, topic: str, flag: str, source: str, copy: str) -> list[str]:
    here, there, runs = Runs(), Runs(), Runs()
    for _ in range(WARM_UP + RUNS):
        for reads, place in ((here, source), (there, copy)):
            reads.run([KRC, "read", "-q", "-e", "-f", "", f"--{flag}", place, "-t", topic], work)
        runs.run([KRC, "compare", "-J", f"--{flag}", source, f"--to-{flag}", copy, "-t", topic],
                 work)
    if sum(json.loads(line)["equal"] for line in runs.said[-1].splitlines()) != COMPARED:
        raise SystemExit(f"not all records were compared: {runs.said[-1][:1000]}")
    wall = [a + b for a, b in zip(here.wall, there.wall, strict=True)][WARM_UP:]
    cpu = [a + b for a, b in zip(here.cpu, there.cpu, strict=True)][WARM_UP:]
    return [both(wall), both(runs.wall[WARM_UP:]), ratio(runs.wall[WARM_UP:], wall),
            ratio(runs.cpu[WARM_UP:], cpu), f"{max(runs.peak):.0f}"]


def compare(work: str, old: Broker, new: Broker, helpers: list[Helper]) -> None:
    rows = []
    for count in (1, PARTITIONS):
        fill(helpers, topic := f"of-{count}", count, COMPARED // count)
        rows += [["brokers", count,
                  *measure(work, topic, "bootstrap-server", old.bootstrap, new.bootstrap)],
                 ["log directories", count, *measure(work, topic, "log-dir", old.logs, new.logs)]]
    print(COMPARE)
    print(table(["sides", "partitions", "read both, s", "compare, s", "ratio", "ratio of CPU",
                 "peak MB"], rows), end="")


def main() -> None:
    section = {"compare": compare, "all-groups": all_groups}[sys.argv[1]]
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/1") as old, \
            Broker(f"{work}/2") as new, Helper(old.bootstrap, f"{work}/1") as helper, \
            Helper(new.bootstrap, f"{work}/2") as other:
        section(work, old, new, [helper, other])


try:
    main()
finally:
    end_all()
