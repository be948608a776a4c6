"""Measures the jobs that people wait for, each beside a reference.  Prints Markdown.

make bench-waiting; BENCH_JOBS="threads seeks" measures only those.
"""

import json
import os
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from statistics import median

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from kafka import Broker, Helper, ProxiedCluster  # noqa: E402
from logs import Record, write_log  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402

KRC = os.environ.get("KRC", f"{BUILD}/krc")
RUNS, PARTITIONS, FIRST_MS = 5, 8, 1_700_000_000_000
TEXT = f"""
## Jobs that people wait for

`make bench-waiting`. Each ratio is the reference's cost divided by the job's, so more is better.
Times are medians of {RUNS} runs. Brokers run on the same processors as krc.

- A restore writes 60,000 records of 1 KB into one partition with `flush.messages=1`.
- The threads work on {PARTITIONS} partitions with 1,000,000 records of 200 bytes, and write to
  memory, so that the disk is not the limit.
- The minute is the last but one of four hours, in one file of 250,000 records. Both readers
  print each value.
- The flushes are those of a run with one new record in each of 200 partitions.
- The last rows compare ten times the cost of a small job with the cost of one that is ten times
  as large, so a job that grows linearly has 1 or more.
"""
type Row = list[str]
type Command = list[object]


def krc(*words: object) -> str:
    done = subprocess.run([KRC, *map(str, words)], capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise SystemExit(f"krc {words[0]}: {done.stderr}")
    return done.stdout


def generate(logs: Path, codec: str, *sizes: int, **shape: int) -> Path:
    """`sizes`: the records, the bytes of a value, and the partitions."""
    environment = os.environ | {name: str(number) for name, number in shape.items()}
    command = [f"{BUILD}/bench/generate", str(logs), codec, *map(str, sizes)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL, env=environment)
    return logs


def in_turns(work: Path, *commands: Callable[[], Command]) -> list[Runs]:
    taken = [Runs() for _ in commands]
    for _ in range(RUNS):
        for runs, command in zip(taken, commands, strict=True):
            runs.run([KRC, *map(str, command())], str(work), subprocess.DEVNULL)
    return taken


def row(job: str, reference: str, unit: str, ours: float, theirs: float, peak: str = "") -> Row:
    return [job, reference, unit, f"{ours:.3g}", f"{theirs:.3g}", f"{theirs / ours:.2f}", peak]


def timed(job: str, reference: str, ours: Runs, theirs: Runs) -> Row:
    peaks = f"{max(ours.peak):.0f}; {max(theirs.peak):.0f}"
    return row(job, reference, "wall s", median(ours.wall), median(theirs.wall), peaks)


def restores_into(work: Path, servers: str, replicas: str) -> Iterator[Row]:
    def restoring(archive: str) -> Command:
        topic = f"t{os.urandom(4).hex()}"
        helper("create", topic, replicas, "flush.messages=1", "retention.ms=-1")
        target = ["--map-topic", f"bench={topic}", "-b", servers, "--execute"]
        return ["restore", "-d", work / archive, *target]

    with Helper(servers, work) as helper:
        krc(*restoring("none-500"))  # a new broker is slow
        copies = ", three replicas" * ("," in replicas)
        for title, small, large in [
            ("16 KB", "none-16", "none-500"),
            ("five records with lz4", "lz4-5", "lz4-500"),
        ]:
            taken = in_turns(work, partial(restoring, small), partial(restoring, large))
            yield timed(f"restore batches of {title}{copies}", "batches of 500 KB", *taken)


def restores(work: Path) -> Iterator[Row]:
    for codec, kilobytes in ("none", 16), ("none", 500), ("lz4", 5), ("lz4", 500):
        logs = generate(work / "logs", codec, 60_000, 1000, 1, BATCH_BYTES=kilobytes << 10)
        krc("replay", "-d", logs, "--format", "segment", "--to", work / f"{codec}-{kilobytes}")
        shutil.rmtree(logs)
    with Broker(f"{work}/broker") as broker:
        yield from restores_into(work, broker.bootstrap, "1")
    with ProxiedCluster(f"{work}/cluster", "") as cluster:
        yield from restores_into(work, cluster.bootstrap, "1,2,3")


def fill_broker(broker: Broker, logs: Path) -> None:
    with Helper(broker.bootstrap, broker.folder) as helper:
        helper("create", "bench", len([*logs.glob("bench-*")]), "retention.ms=-1")
    krc("restore", "-d", logs, "-b", broker.bootstrap, "--execute")


def with_one_thread(job: Callable[[], Command]) -> Command:
    return [*job(), "--jobs", 1]


def threads(work: Path) -> Iterator[Row]:
    logs = generate(work / "logs", "none", 1_000_000, 200, PARTITIONS)
    with Broker(f"{work}/broker") as broker, tempfile.TemporaryDirectory(dir="/dev/shm") as memory:

        def anew(*words: object) -> Command:
            shutil.rmtree(out := Path(memory, "out"), ignore_errors=True)
            return [*words, "--to", out]

        fill_broker(broker, logs)
        krc("backup", "-b", broker.bootstrap, "--to", work / "backup")
        topic = "-b", broker.bootstrap, "-t", "bench", "-e"
        jobs: dict[str, Callable[[], Command]] = {
            "`replay` of a log directory": lambda: anew("replay", "-d", logs),
            "`replay` of a cluster": lambda: anew("replay", *topic),
            "`replay` of a cluster to Parquet": lambda: anew("replay", *topic, "--format=parquet"),
            "`backup`": lambda: anew("backup", "-b", broker.bootstrap),
            "`verify` of a backup": lambda: ["verify", work / "backup"],
            "`verify` of a log directory": lambda: ["verify", broker.logs, "-t", "bench"],
        }
        for title, job in jobs.items():
            taken = in_turns(work, job, partial(with_one_thread, job))
            yield timed(title, "`--jobs 1`", *taken)


def seeks(work: Path) -> Iterator[Row]:
    logs = generate(work / "logs", "none", 250_000, 200, 1, STRETCH=464)
    start_ms = FIRST_MS + (4 * 60 - 2) * 60_000
    minute = "-o", f"@{start_ms}", "--until", f"@{start_ms + 60_000}"
    with Broker(f"{work}/broker") as broker:
        fill_broker(broker, logs)
        krc("backup", "-b", broker.bootstrap, "--to", work / "a backup")
    krc("replay", "-d", logs, "--to", work / "JSON lines")
    krc("replay", "-d", logs, "--to", work / "JSON lines with zstd", "--compress", "zstd")
    for title in "a backup", "JSON lines", "JSON lines with zstd":
        read: Command = ["read", "-d", work / title]
        if krc(*read, *minute) != krc("read", "-d", logs, *minute) or not krc(*read, *minute):
            raise SystemExit(f"the minute of {title} has other records than the log")
        taken = in_turns(work, [*read, *minute].copy, read.copy)
        yield timed(f"read one minute of {title}", "all of it", *taken)


def flushes(work: Path) -> Iterator[Row]:
    def count(*words: object) -> float:
        trace = ["strace", "-f", "-o", work / "trace", "-e", "trace=fsync,fdatasync"]
        subprocess.run([*map(str, [*trace, KRC, *words]), "-q"], check=True)
        return (work / "trace").read_text().count("sync(") / 200

    with Broker(f"{work}/broker") as broker, Helper(broker.bootstrap, work) as helper:
        helper("create", "t", 200)
        segments = "replay", "-t", "t", "-e", "--format", "segment", "--to", work / "segments"
        for _ in range(2):
            for partition in range(200):
                kcat = ["kcat", "-P", "-b", broker.bootstrap, "-t", "t", "-p", str(partition)]
                subprocess.run(kcat, input=b"x", check=True)
            of_backup = count("backup", "-b", broker.bootstrap, "--to", work / "backup")
            of_replay = count(*segments, "-b", broker.bootstrap)
    yield row("a backup run", "a replay to segments", "flushes", of_backup, of_replay)


def many_files(work: Path, count: int) -> Command:
    records = [Record(b"x", timestamp=FIRST_MS + i) for i in range(count)]
    logs = write_log(work / "logs", records, per_batch=1)
    krc("replay", "-d", logs, "--to", work / "out", "--format", "raw", "--rotate", "1")
    return ["verify", work / "out"]


def many_keys(work: Path, count: int) -> Command:
    logs = write_log(work / "logs", [Record(b"x")])
    return ["read", "-d", logs, *(f"--key=customer{i}" for i in range(count))]


def many_offsets(work: Path, groups: int, partitions: int = 1) -> Command:
    rows = (
        {"group": f"g{i}", "topic": "t", "partition": p, "offset": 1}
        for i in range(groups)
        for p in range(partitions)
    )
    (work / "offsets").write_text("".join(f"{json.dumps(it)}\n" for it in rows))
    return ["offsets", "import", "--store", work / "store", work / "offsets", "--execute"]


def many_resets(work: Path, count: int) -> Command:
    krc(*many_offsets(work, count, 4))
    return ["offsets", "reset", "--store", work / "store", "--all-groups", "--to-offset", 0]


def many_lags(work: Path, count: int) -> Command:
    krc(*many_offsets(work, count))
    source = "--store", work / "store", "-d", write_log(work / "logs", [Record(b"x")])
    return ["offsets", "lag", *source, *(f"-gg{i}" for i in range(count))]


def growth(work: Path) -> Iterator[Row]:
    for title, count, prepare in [
        ("`verify` of 50,000 small files", 50_000, many_files),
        ("40,000 `--key` flags", 40_000, many_keys),
        ("`offsets reset` of 4,000 groups in a store", 4000, many_resets),
        ("`offsets lag` with 4,000 `-g`", 4000, many_lags),
    ]:
        with tempfile.TemporaryDirectory(dir="/dev/shm") as memory:
            (large := Path(memory, "large")).mkdir()
            (small := Path(memory, "small")).mkdir()
            commands = prepare(large, count), prepare(small, count // 10)
            ours, tenth = in_turns(work, *(it.copy for it in commands))
        peaks = f"{max(ours.peak):.0f}; {max(tenth.peak):.0f}"
        yield row(title, "ten tenths", "CPU s", median(ours.cpu), 10 * median(tenth.cpu), peaks)


def main() -> None:
    parts = {part.__name__: part for part in (restores, threads, seeks, flushes, growth)}
    rows: list[Row] = []
    for name in os.environ.get("BENCH_JOBS", " ".join(parts)).split():
        with tempfile.TemporaryDirectory() as work:
            for measured in parts[name](Path(work)):
                print(*measured, sep=" | ", file=sys.stderr)
                rows.append(measured)
    print(TEXT)
    head = ["job", "reference", "unit", "the job", "the reference", "ratio", "their peaks, MB"]
    print(table(head, rows), end="")


try:
    main()
finally:
    end_all()
