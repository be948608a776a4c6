"""Runs this build and another in turns, and prints how their times differ.

make bench-regressions BENCH_BEFORE=DIR; BENCH_ONLY is a regular expression that selects jobs.
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
from statistics import median

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from certificates import Certificates  # noqa: E402
from loaded import Broker  # noqa: E402
from measure import BUILD, IN_MEMORY, Runs  # noqa: E402
from processes import end_all  # noqa: E402
from readers import RECORDS, Topic  # noqa: E402

SECONDS, PAIRS_LEAST = float(os.environ.get("BENCH_SECONDS", "4")), 5  # for each job
ROW = "{:42} {:>5} {:>7} {:>7} {:>7}  {}"
PLAIN, ZSTD = Topic(), Topic(codec="zstd")
TOPICS = {"plain": PLAIN, "zstd": ZSTD, "lz4": Topic(codec="lz4"),
          "10 bytes": Topic(value_bytes=10), "10 KB": Topic(RECORDS // 40, value_bytes=10_000),
          "10 partitions": Topic(RECORDS // 2, 10), "1,000 partitions": Topic(RECORDS // 2, 1000)}
COMMANDS = ["read -e --digest {broker}", "replay {broker} {out}", "backup {broker} {out}",
            "read --digest {folder}", "read -J {folder}",
            *(f"replay --format {it} {{folder}} {{out}}" for it in ("raw", "segment", "parquet")),
            "replay {partitions} {out}"]


def jobs(build: str, reader: str, broker: Broker, work: str) -> dict[str, list[str]]:
    places = {"broker": f"-b {broker.bootstrap} -t {PLAIN.name}", "out": f"--to {work}/out",
              "folder": f"-d {work}/logs/{PLAIN.name}",
              "partitions": f"-b {broker.bootstrap} -t {TOPICS['1,000 partitions'].name}"}
    python = ["env", f"PYTHONPATH={build}/python", sys.executable, "bench/peers/reader.py"]
    return {
        **{f"C, {name}": [reader, broker.bootstrap, topic.name, str(topic.partitions)]
           for name, topic in TOPICS.items()},
        "C, TLS": ["env", f"BENCH_CA={work}/authority/authority.crt", reader, broker.secure,
                   PLAIN.name, "1"],
        **{way.replace("krc", "Python"): [*python, broker.bootstrap, PLAIN.name, way]
           for way in ("krc", "krc, records", "krc, asyncio")},
        **{it: [f"{build}/krc", *it.format(**places).split()] for it in COMMANDS}}


def change(old: list[float], new: list[float]) -> str:
    """The median of the pairs, without the first one, which warms up."""
    return f"{median(b / a for a, b in zip(old[1:], new[1:], strict=True)) - 1:+.1%}"


def compare(old_command: list[str], new_command: list[str], work: str) -> list[object]:
    old, new = Runs(), Runs()
    turns = [(old, old_command), (new, new_command)]
    while len(new.wall) <= PAIRS_LEAST or sum(old.wall + new.wall) < SECONDS:
        for runs, command in turns:
            runs.run(command, work, subprocess.DEVNULL)
            shutil.rmtree(f"{work}/out", ignore_errors=True)
        turns.reverse()
    return [len(new.cpu) - 1, f"{median(new.cpu):.3f}", change(old.cpu, new.cpu),
            change(old.wall, new.wall), f"{median(old.peak):.1f} → {median(new.peak):.1f}"]


def main(work: str) -> None:
    os.mkdir(f"{work}/logs")
    PLAIN.folders(f"{work}/logs")
    with Broker(f"{work}/broker", {it.name: it.folders(work) for it in TOPICS.values()},
                Certificates(f"{work}/authority").path("server.pem")) as broker:
        old = jobs(os.environ["BENCH_BEFORE"], f"{BUILD}/bench/krc_reader-before", broker, work)
        new = jobs(BUILD, f"{BUILD}/bench/krc_reader", broker, work)
        print(ROW.format("job", "pairs", "CPU s", "CPU", "wall", "peak MB"))
        for name in filter(re.compile(os.environ.get("BENCH_ONLY", "")).search, new):
            print(ROW.format(name, *compare(old[name], new[name], work)), flush=True)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(dir=IN_MEMORY) as folder:
        try:
            main(folder)
        finally:
            end_all()
