"""Measures jobs on log directories and archives, each beside a reference.  Prints Markdown.

make bench-files
file_jobs.py NAME...    only the jobs with these names
"""

import json
import os
import random
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import NamedTuple

from kafka import Broker, Helper
from loaded import generate, java
from logs import TIME, Record, write_log
from measure import BUILD, Runs, table
from processes import end_all
from tools import DUMP

KRC = os.environ.get("KRC", f"{BUILD}/krc")
PYTHON = f"{sys.executable} -B {Path(__file__).parent}/file_ways.py"
RECORDS, VALUE_BYTES, DAY_MS, RUNS = 500_000, 100, 86_400_000, 3
TEXT = f"""
## Jobs on files

`make bench-files`. Unless a row says otherwise, the input is {RECORDS:,} records with values of
{VALUE_BYTES} bytes, in a log directory or an archive. Each figure is the least CPU time of three
runs, in seconds, and the ratio is the reference's time divided by krc's. DuckDB has one thread.
Python's start and imports are not counted, but Java's start is.
"""


class Job(NamedTuple):
    """`ours` and `theirs` are lines for the shell."""

    title: str
    ours: str
    reference: str
    theirs: str


def run(line: str) -> None:
    subprocess.run(line, shell=True, check=True)


def write_lines(path: Path, lines: Iterable[str]) -> Path:
    path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
    return path


def plain_log(work: Path) -> Path:
    if not (work / "plain").exists():
        generate(BUILD, f"{work}/plain", "none", RECORDS, VALUE_BYTES)
    return work / "plain"


def log_of(values: Path, value_bytes: int, records: int = RECORDS) -> Path:
    """The values are consecutive pieces of a file."""
    run(f"{BUILD}/bench/generate {values}.log none {records} {value_bytes} 1 {values}")
    return Path(f"{values}.log")


def archive(log: Path, name: str, flags: str) -> Path:
    run(f"{KRC} replay -q -d {log} --to {log}.{name} {flags}")
    return Path(f"{log}.{name}")


def overlaps(work: Path) -> Job:
    def reading(days: int) -> str:
        times = (TIME + random.randrange(days) * DAY_MS for _ in range(RECORDS))
        values = write_lines(work / f"{days}", (f'{{"at":{t},"note":"{"":69}"}}' for t in times))
        flags = "--partition-by day --time-field value.at"
        return f"{KRC} read -q -d {archive(log_of(values, VALUE_BYTES), 'lake', flags)}"

    return Job("reading 365 overlapping files of JSON lines", reading(365),
               "the same in 60 files", reading(60))


def latest(work: Path) -> Job:
    keys = (random.randbytes(8).hex().encode() for _ in range(1_000_000))
    log = write_log(work / "keys", [Record(bytes(20), key) for key in keys], per_batch=400)
    return Job("`--latest-per-key`, a million random keys",
               f"{KRC} read -q -d {log} --latest-per-key",
               "`krc.read` and DuckDB", f"{PYTHON} duckdb_latest {log}")


def csv(work: Path) -> Job:
    read = f"{KRC} read -q -d {plain_log(work)}"
    return Job("`--csv`", f"{read} --csv", "`-J`", f"{read} -J")


def text(work: Path) -> Job:
    alphabets = "абвгдежзиклмнопрст", "日本語の文字列を読む", "aeinrstäöüß"
    words = ["".join(random.choices(letters, k=6)) for letters in alphabets * 100]
    lines = write_lines(work / "text", (" ".join(random.choices(words, k=70)) for _ in range(1000)))
    source = f"-q -b {broker.bootstrap} -t text"
    broker.start()
    with Helper(broker.bootstrap, broker.folder) as helper:
        helper("create", "text", 1)
    run(f"for i in $(seq 200); do cat {lines}; done | kcat -P {source} -p 0")
    return Job("`-J` of 200,000 non-ASCII texts of 1 KB, from a broker",
               f"{KRC} read {source} --from-beginning -e -J",
               "`kcat -J`", f"kcat -C {source} -e -J")


def doubles(work: Path) -> Job:
    values = [json.dumps({name: random.random() for name in "abcdefgh"}) for _ in range(1000)] * 200
    log = write_log(work / "doubles", [Record(value.encode()) for value in values])
    return Job("200,000 JSON values with 8 doubles, into Arrow", f"{PYTHON} krc_json {log}",
               "DuckDB", f"{PYTHON} duckdb_json {write_lines(work / 'doubles.jsonl', values)}")


def gzip(work: Path) -> Job:
    def reading(codec: str) -> str:
        return f"{KRC} read -q -d {archive(plain_log(work), codec, f'--compress {codec}')}"

    return Job("reading JSON lines with gzip", reading("gzip"), "with zstd", reading("zstd"))


def headers(work: Path) -> Job:
    record = Record(bytes(VALUE_BYTES), headers=[(b"header-%d" % i, b"value") for i in range(20)])
    log = write_log(work / "headers", [record] * 100_000)
    run(f"cp -r {log} {log}.copy")
    return Job("`compare`, 100,000 records with 20 headers",
               f"{KRC} compare -q -d {log} --to-log-dir {log}.copy", "reading both sides",
               f"{KRC} read -q -d {log} && {KRC} read -q -d {log}.copy")


def dump(work: Path) -> Job:
    log = archive(plain_log(work), "segments", "--format segment")
    tool = " ".join(f"'{word}'" for word in java(DUMP, "--print-data-log", "--files"))
    return Job("`verify --records`", f"{KRC} verify -q -d {log} --records",
               "kafka-dump-log", f"{tool} {log}/*/*.log")


def tail(work: Path) -> Job:
    lines = archive(plain_log(work), "lines", "")
    return Job("`--tail 10` of JSON lines", f"{KRC} read -q -d {lines} --tail 10",
               "`wc -l` and `tail`", f"wc -l {lines}/*.jsonl && tail {lines}/*.jsonl")


def grep(work: Path) -> Job:
    """If grep wrote to /dev/null, it would stop at its first match."""
    texts = [str(random.randrange(10**11, 10**12)) for _ in range(500)]
    listed = write_lines(work / "texts", texts)
    read = f"{KRC} read -q -d {plain_log(work)}"
    return Job("`--grep` with 500 texts", f"{read} --grep {' --grep '.join(texts)}",
               "a pipe to `grep -Ff`", f"{read} | grep -Ff {listed} | wc")


JOBS: dict[str, Callable[[Path], Job]] = {job.__name__: job for job in (
    overlaps, latest, csv, doubles, gzip, headers, dump, tail, grep, text)}


def least_cpu(line: str, work: Path) -> float:
    """A job in Python prints its own time."""
    runs, is_python = Runs(), line.startswith(PYTHON)
    for _ in range(RUNS):
        runs.run(["sh", "-c", line if is_python else f"({line}) > /dev/null"], work)
    return min([float(said.split()[0]) for said in runs.said] if is_python else runs.cpu)


def measure(name: str, work: Path) -> list[str]:
    random.seed(name)
    job = JOBS[name](work)
    ours, theirs = least_cpu(job.ours, work), least_cpu(job.theirs, work)
    return [job.title, f"{ours:.3f}", job.reference, f"{theirs:.3f}", f"{theirs / ours:.2f}"]


with tempfile.TemporaryDirectory() as folder:
    broker = Broker(f"{folder}/broker")
    try:
        rows = [measure(name, Path(folder)) for name in sys.argv[1:] or JOBS]
    finally:
        end_all()
print(TEXT)
print(table(["job", "krc", "reference", "its time", "ratio"], rows), end="")
