"""Parquet beside pyarrow, and filters beside a plain read: `make bench-archives`."""
import os
import shutil
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from loaded import Broker, generate  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402

RECORDS, RUNS = 2_000_000, 5
KRC, PEERS = f"{BUILD}/krc", ["build/judges/bin/python", "-B", f"{HERE}/parquet_peers.py"]
FILTERS = ["", "--key k000123", "--header trace", "--grep refund", "--grep 556048239312",
           "--latest-per-key"]


def megabytes(directory: str) -> str:
    return f"{sum(path.stat().st_size for path in Path(directory).rglob('*.parquet')) / 1e6:.1f}"


def parquet_rows(server: str, work: str) -> list[list[str]]:
    def replay(topic: str, to: str, *more: str) -> list[str]:
        return [KRC, "replay", "-b", server, "-t", topic, "--format", "parquet", "--to",
                f"{work}/{to}", *more]
    commands = {"one": replay("one", "one"),
                "read": [KRC, "read", "-b", server, "-t", "one", "-e", "-f", ""],
                "write": [*PEERS, "write", f"{work}/one/one", f"{work}/write/all.parquet"],
                "many": replay("many", "many", "--partition-by", "hour"),
                "consume": [*PEERS, "consume", server, "one", f"{work}/consume/all.parquet"]}
    runs: dict[str, Runs] = defaultdict(Runs)
    for name in [*commands] + ["one", "read", "write"] * (RUNS - 1):
        shutil.rmtree(f"{work}/{name}", ignore_errors=True)
        os.mkdir(f"{work}/{name}")
        runs[name].run(commands[name], work)
    base = [*map(float, runs["write"].said)]
    writing = [a - b for a, b in zip(runs["one"].cpu, runs["read"].cpu, strict=True)]
    return [[label, str(len(cpu)), both(cpu), ratio(cpu, base), megabytes(f"{work}/{name}"),
             f"{max(runs[name].peak):.0f}"] for label, name, cpu in [
        ("pyarrow's `write_table` alone", "write", base),
        ("krc's writing: the replay less the read", "one", writing),
        ("the whole replay", "one", runs["one"].cpu),
        ("the same, 1,000 partitions, by hour", "many", runs["many"].cpu),
        ("confluent-kafka and pyarrow", "consume", [*map(float, runs["consume"].said)])]]


def filter_rows(server: str, work: str) -> list[list[str]]:
    runs: dict[str, Runs] = defaultdict(Runs)
    for flags in FILTERS * RUNS:
        runs[flags].run([KRC, "read", "-b", server, "-t", "one", "-e", "-f", "", *flags.split()],
                        work)
    return [[flags or "none", both(taken.cpu), ratio(taken.cpu, runs[""].cpu),
             f"{max(taken.peak):.0f}"] for flags, taken in runs.items()]


def main() -> None:
    with tempfile.TemporaryDirectory() as work:
        topics = {name: generate(BUILD, f"{work}/{name}", "none", RECORDS, 93, partitions)
                  for name, partitions in (("one", 1), ("many", 1000))}
        with Broker(f"{work}/broker", topics) as broker:
            filters = filter_rows(broker.bootstrap, work)
            parquet = parquet_rows(broker.bootstrap, work)
    print(f"## Parquet\n\n`make bench-archives`: {RECORDS:,} records of about 107 bytes from a "
          "broker, with zstd's level 1 on one thread. Only krc\nflushes its files and writes page "
          "checksums and indexes. Python's start and imports are not counted.\n")
    print(table(["way", "runs", "CPU s", "× pyarrow", "file MB", "peak MB"], parquet))
    print("## Filters\n\nThe same records, read with `-f ''`, which prints nothing.\n")
    print(table(["filter", "CPU s", "× none", "peak MB"], filters))


main()
