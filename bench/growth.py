"""Measures what krc costs to start, and what a partition costs as their number grows.  Prints
Markdown.  Fails if twice the partitions take much more than twice the CPU time.

    BENCH_COUNTS="10 1000 10000" make bench-growth
"""
import math
import os
import statistics
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from many import mixed, write_folder  # noqa: E402
from measure import BUILD, Runs, both, table  # noqa: E402

COUNTS = [int(count) for count in os.environ.get("BENCH_COUNTS", "10 1000 10000 100000").split()]
DOUBLING_MAX = 2.4  # linear is 2, quadratic is 4; caches and sorting add a little
STARTS = 50
ROUNDS = 2  # a virtual machine charges more for memory that it has not used lately
IN_MEMORY = "/dev/shm" if os.path.isdir("/dev/shm") else None  # a disk's flushes are not the subject
KRC = f"{BUILD}/krc"


def commands(work, count):
    """In this order: later ones use the store of `read --store`."""
    logs, store = ["-d", f"{work}/logs"], ["--store", f"{work}/store.db"]
    return {
        "read": [KRC, "read", *logs],
        "read --store": [KRC, "read", *logs, *store],
        "verify": [KRC, "verify", *logs],
        "replay": [KRC, "replay", *logs, "--to", f"{work}/replayed"],
        "topics": [KRC, "topics", *logs],
        "txns": [KRC, "txns", *logs],
        "offsets lag": [KRC, "offsets", "lag", *logs],
        "offsets export --store": [KRC, "offsets", "export", *store],
        "offsets reset --store": [KRC, "offsets", "reset", *store, "--to-offset", "0", "--execute"],
        "offsets migrate --same-offsets": [KRC, "offsets", "migrate", *store, "--same-offsets",
                                           "--to-store", f"{work}/moved.db", "--execute"],
        "krc_assign and krc_close": [f"{BUILD}/bench/assign", str(count)],
    }


def measure_round():
    """For each command, one run for each of COUNTS."""
    runs = {}
    for count in COUNTS:
        with tempfile.TemporaryDirectory(prefix="krc-growth.", dir=IN_MEMORY) as work:
            write_folder(f"{work}/logs", mixed(count))
            for name, command in commands(work, count).items():
                runs.setdefault(name, Runs()).run(command, work, subprocess.DEVNULL)
    return runs


def measure_growth():
    """The same, with the least CPU time of all rounds."""
    rounds = [measure_round() for _ in range(ROUNDS)]
    for name, runs in rounds[0].items():
        runs.cpu = [min(times) for times in zip(*(taken[name].cpu for taken in rounds))]
    return rounds[0]


def doubling(runs):
    """The factor of CPU time for twice the partitions, between the two largest counts."""
    return (runs.cpu[-1] / runs.cpu[-2]) ** (1 / math.log2(COUNTS[-1] / COUNTS[-2]))


def growth_row(name, runs):
    kilobytes = 1024 * (runs.peak[-1] - runs.peak[0]) / (COUNTS[-1] - COUNTS[0])
    return [name, *(f"{1e6 * cpu / count:.0f}" for cpu, count in zip(runs.cpu, COUNTS)),
            f"{doubling(runs):.2f}", f"{kilobytes:.1f}"]


def start_table():
    read = [KRC, "read", "-d", f"{HERE}/../tests/data/fixtures/kafka-4.3.1", "-t"]
    starts = {"true (an empty program)": ["true"], "krc --version": [KRC, "--version"],
              "krc read, 228 records of a folder": [*read, "txns"]}
    runs = {name: Runs() for name in starts}
    with tempfile.TemporaryDirectory(prefix="krc-growth.", dir=IN_MEMORY) as work:
        for name, command in STARTS * list(starts.items()):
            runs[name].run(command, work, subprocess.DEVNULL)
    return table(["command", "CPU ms, minimum / median", "peak MB"],
                 [[name, both([1000 * cpu for cpu in r.cpu], "{:.1f}"), f"{statistics.median(r.peak):.1f}"]
                  for name, r in runs.items()])


def main():
    print(f"## Start and size\n\n{start_table()}", flush=True)
    runs = measure_growth()
    print("## Growth with the number of partitions\n\n"
          f"CPU microseconds per partition, with the start of the process; the best of {ROUNDS} runs. The logs have four\n"
          "batches each, and are in memory. Half of the partitions belong to one topic; each of the others is a\n"
          "topic of its own. *Doubling* is the factor of CPU time for twice the partitions, between the two\n"
          "largest counts: 2 is linear, 4 is quadratic.\n")
    print(table(["command", *(f"{count:,}" for count in COUNTS), "doubling", "KB per partition"],
                [growth_row(name, r) for name, r in runs.items()]))
    if steep := [name for name, r in runs.items() if doubling(r) > DOUBLING_MAX]:
        sys.exit(f"growth: twice the partitions take over {DOUBLING_MAX} times the CPU: {', '.join(steep)}")


main()
