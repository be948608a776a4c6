#!/usr/bin/env python3
"""Compares krc with other clients on one real broker, and prints Markdown.

make bench-readers; BENCH_RECORDS, BENCH_RUNS, BENCH_CODECS ("none zstd"), BENCH_SECTIONS and
BENCH_DIR narrow it.
"""
import contextlib
import os
import platform
import re
import shutil
import signal
import statistics
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from certificates import Certificates  # noqa: E402
from first import SHORT, measure_first  # noqa: E402
from loaded import Broker, generate  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402
from processes import NEWEST, end_all, start, wait_until  # noqa: E402
from readers import (ENOUGH_SECONDS, JAVA, KRC, LIBRDKAFKA, NATIVE, PEERS, READERS,  # noqa: E402
                     RECORDS, RUNS, Topic, measure, present, readers, rotation,
                     same_records, warm_up)

CODECS = os.environ.get("BENCH_CODECS", "none lz4 snappy zstd gzip").split()
MEMORY = "/dev/shm"
IDLE_SECONDS, LATENCY_SECONDS, FOLLOW_RUNS = 6, 5, min(RUNS, 2)
TRANSACTIONS_A_SECOND = 100

PLAIN, EMPTY, IDLE = Topic(), Topic(0), Topic(1, 2000)
BY_CODEC = [Topic(codec=codec) for codec in CODECS]
FOR_JOBS = [Topic(codec="zstd"), Topic(codec="gzip")]
FOR_PYTHON = [PLAIN, Topic(RECORDS * 5), Topic(RECORDS * 5, codec="zstd")]
LARGE = Topic(RECORDS // 40, value_bytes=10_000)
BY_SIZE = [Topic(value_bytes=10), LARGE, Topic(RECORDS // 4000, value_bytes=1_000_000)]
BY_PARTITIONS = [Topic(RECORDS // 2, partitions) for partitions in (10, 100, 2000, 5000)]
BY_LENGTH = [Topic(RECORDS // 20), PLAIN, Topic(RECORDS * 5), Topic(RECORDS, 100),
             Topic(RECORDS * 5, 100)]

KCAT = "kcat"
AT_THE_END = ["-X", "fetch.wait.max.ms=10"]  # a broker would keep the last, empty answer for 500
COLUMNS = ["runs", "CPU s", "CPU × krc", "wall s", "wall × krc", "broker's CPU s", "peak MB"]


# ---- The clients

def output(*command):
    done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=True)
    return done.stdout.decode().strip()


def introduce():
    print(f"## The machine and the clients\n\n"
          f"{os.cpu_count()} processors: {processor()}; Linux {platform.release()}.\n"
          f"Broker: Apache Kafka {NEWEST}, on the same machine, over loopback.\n")
    there = present()
    for name in READERS:
        version = output(*there[name]) if name in there else "MISSING: it could not be built"
        if name == KRC:
            version += f", commit {output('git', 'describe', '--always', '--dirty')}"
        print(f"- {name}: {version}")
    print(f"- kcat: {kcat_version()}\n")
    print(f"Two figures in a cell are minimum / median; ratios and rates are of medians. A command "
          f"runs {RUNS} times,\nor until it has taken {ENOUGH_SECONDS} s in all; a short one up to "
          f"{3 * RUNS} times.\n")


def processor():
    with open("/proc/cpuinfo") as info:
        return re.search(r"model name\s*: (.*)", info.read())[1]


def kcat_version():
    if shutil.which(KCAT) is None:
        return "MISSING: it is not installed"
    return re.search(r"Version (\S+)", output(KCAT, "-V"))[1]


# ---- Rows

def cells(runs, krc):
    """For COLUMNS."""
    return [len(runs.cpu), both(runs.cpu, "{:.3f}"), ratio(runs.cpu, krc.cpu), both(runs.wall),
            ratio(runs.wall, krc.wall), both(runs.broker_cpu), both(runs.peak, "{:.1f}")]


def reader_rows(what, taken, amount=None):
    """With a rate: `amount` per CPU second, by default millions of delivered records."""
    millions = same_records(taken) / 1e6
    return [[what, name, f"{(amount or millions) / statistics.median(runs.cpu):.3g}",
             *cells(runs, taken[KRC])] for name, runs in taken.items()]


def gigabytes(broker, topic):
    return sum(map(os.path.getsize, broker.segments(topic.name))) / 1e9


def wall(broker, topic):
    return {"wall": [f"{BUILD}/bench/wall", *broker.segments(topic.name)]}


# ---- One partition

def measure_readers(broker, work):
    rows = []
    warm_up(readers(broker.bootstrap, BY_CODEC[0], NATIVE), work)
    for topic in BY_CODEC:
        commands = readers(broker.bootstrap, topic) | wall(broker, topic)
        taken = measure(broker, commands, work)
        rows += reader_rows(topic.codec, taken)
    print(f"## Readers\n\n{RECORDS:,} records of about 107 bytes in transactions of 20,000, of "
          f"which 6 % are aborted,\nin batches of 16 KB in one partition. Every reader computes a "
          f"checksum of offset, timestamp, lengths\nand first byte of each record. M/CPU s: million "
          f"delivered records per CPU second.\nThe wall is the lower limit: it receives the same "
          f"bytes from sendfile, and runs a bare decode loop.\n")
    print(table(["codec", "reader", "M/CPU s", *COLUMNS], rows))


def measure_sizes(broker, work):
    rows = []
    for topic in BY_SIZE:
        checking = readers(broker.bootstrap, topic, LIBRDKAFKA, "crcs")
        commands = readers(broker.bootstrap, topic, NATIVE)
        commands |= {f"{name}, check.crcs": command for name, command in checking.items()}
        commands |= wall(broker, topic)
        commands["wall, from the broker"] = [f"{BUILD}/bench/wall", "-b", str(broker.port), topic.name]
        taken = measure(broker, commands, work)
        rows += reader_rows(f"{topic.value_bytes:,}", taken, gigabytes(broker, topic))
    print("## Records of other sizes\n\nUncompressed. GB/CPU s: gigabytes of the log per CPU "
          "second. The second wall gets its pieces of 1 MiB\nfrom the broker, with bare Fetch requests.\n")
    print(table(["value bytes", "reader", "GB/CPU s", *COLUMNS], rows))


def measure_tls(broker, work):
    rows = []
    os.environ["BENCH_CA"] = f"{work}/certificates/authority.crt"
    warm_up(readers(broker.secure, LARGE, NATIVE), work)
    for topic, names in ((PLAIN, READERS), (LARGE, NATIVE)):
        taken = measure(broker, readers(broker.secure, topic, names), work)
        rows += reader_rows(f"{topic.value_bytes:,}", taken, gigabytes(broker, topic))
    del os.environ["BENCH_CA"]
    print("## Over TLS\n\nUncompressed, with the cipher that client and broker choose.\n")
    print(table(["value bytes", "reader", "GB/CPU s", *COLUMNS], rows))


def measure_python(broker, work):
    rows, python = [], sys.executable
    for topic in FOR_PYTHON:
        commands = {way: [python, f"{HERE}/peers/reader.py", broker.bootstrap, topic.name, way]
                    for way in (KRC, "krc, views", "krc, records", "krc, asyncio",
                                "confluent-kafka, consume", "confluent-kafka, poll")}
        warm_up({KRC: commands[KRC]}, work)
        rows += reader_rows(f"{topic.records:,}, {topic.codec}", measure(broker, commands, work))
    print(f"## Python\n\n{output(python, '-V')}, with its start; the same records. Each reader adds "
          f"up offsets and the lengths of values.\nkrc: a list of bytes for each batch; views: of "
          f"memoryviews; records: an object for each.\nconsume: 1,000 messages at a time.\n")
    print(table(["records", "reader", "M/CPU s", *COLUMNS], rows))


# ---- The command

def measure_commands(broker, work):
    source = ["-b", broker.bootstrap, "-t", PLAIN.name]
    taken = measure_digests(broker, source, work) | measure_files(broker, source, work)
    print(f"## The command\n\n{RECORDS:,} records of about 107 bytes, uncompressed. The readers "
          f"below `--digest` print the same digest.\ndd: `bs=1M conv=fdatasync`, of the broker's "
          f"segment. Ratios are to the krc above, which does the same.\n")
    print(table(["command", *COLUMNS], command_rows(taken)))


def command_rows(taken):
    krc = None
    for name, runs in taken.items():
        krc = runs if name.startswith(KRC) else krc
        yield [name, *cells(runs, krc)]


def measure_digests(broker, source, work):
    krc = {"krc read --digest": [f"{BUILD}/krc", "read", *source, "-e", "--digest"]}
    taken = measure(broker, krc | readers(broker.bootstrap, PLAIN, PEERS, "digest"), work)
    same_records(taken, words=2)
    return taken


def measure_files(broker, source, work):
    replay = [f"{BUILD}/krc", "replay", *source, "-q", "--to", f"{work}/out"]
    kcat = [KCAT, "-C", *source, "-p", "0", "-o", "0", "-e", "-q", *AT_THE_END]
    commands = {
        "krc replay (JSON)": replay,
        "kcat -J": [*kcat, "-J"],
        "krc replay --format raw": [*replay, "--format", "raw"],
        "kcat": kcat,
        "krc replay --format segment": [*replay, "--format", "segment"],
        "dd": ["dd", f"if={broker.segments(PLAIN.name)[0]}", "bs=1M", "conv=fdatasync"],
    }
    taken = {name: Runs(broker) for name, command in commands.items() if shutil.which(command[0])}
    for name in rotation(taken):
        with tempfile.TemporaryFile(dir=work) as file:
            taken[name].run(commands[name], work, file)
        shutil.rmtree(f"{work}/out", ignore_errors=True)
    return taken


def measure_jobs(broker, work):
    rows = []
    for topic in FOR_JOBS:
        for flags in ("--format jsonl", f"--compress {topic.codec}"):
            taken = {jobs: Runs(broker) for jobs in "12"}
            for jobs in [*taken] * RUNS:
                with tempfile.TemporaryDirectory(dir=MEMORY) as to:
                    taken[jobs].run([f"{BUILD}/krc", "replay", "-q", "-b", broker.bootstrap, "-t",
                                     topic.name, "--to", to, *flags.split(), "--jobs", jobs], work)
            one, two = taken.values()
            rows.append([topic.codec, flags, both(one.wall), both(two.wall),
                         ratio(one.wall, two.wall)])
    print("## Two threads for one partition of a cluster\n\nWall seconds of a replay to memory "
          "(tmpfs). The broker uses the same processors.\n")
    print(table(["log", "output", "--jobs 1", "--jobs 2", "faster"], rows))


# ---- Longer logs, and more partitions

def measure_growth(broker, work):
    rows = []
    for topic in BY_LENGTH:
        commands = readers(broker.bootstrap, topic, [KRC])
        runs, asleep = measure(broker, commands, work)[KRC], Runs()
        asleep.run([*commands[KRC], "asleep"], work)
        same_records({KRC: runs, "asleep": asleep})
        rows.append([f"{topic.records:,}", topic.partitions, both(runs.cpu, "{:.3f}"),
                     f"{statistics.median(runs.cpu) / topic.records * 1e9:.0f}", both(runs.wall),
                     f"{max(runs.peak):.1f}", f"{asleep.peak[0]:.1f}"])
    print("## Growth and memory\n\nkrc alone, uncompressed. The slow reader sleeps for 2 s after its "
          "first batch.\n")
    print(table(["records", "partitions", "CPU s", "CPU ns a record", "wall s", "largest peak MB",
                 "slow reader's MB"], rows))


def measure_partitions(broker, work):
    rows = []
    warm_up(readers(broker.bootstrap, BY_PARTITIONS[-1], NATIVE), work)
    for topic in BY_PARTITIONS:
        commands = readers(broker.bootstrap, topic, READERS if topic.partitions > 100 else NATIVE)
        taken = measure(broker, commands, work)
        rows += reader_rows(f"{topic.partitions:,}", taken)
    print(f"## Many partitions\n\n{BY_PARTITIONS[0].records:,} records of about 107 bytes in all, "
          f"uncompressed. About 6 % of the transactions are aborted.\nA broker serves one request "
          "of a connection at a time, so its CPU time is about the lower limit of the wall time.\n")
    print(table(["partitions", "reader", "M/CPU s", *COLUMNS], rows))


# ---- Readers that wait for records

def follow(broker, topic, seconds, work, runs=FOLLOW_RUNS):
    commands = readers(broker.bootstrap, topic, NATIVE, str(seconds))
    taken = {name: Runs(broker) for name in commands}
    for name in [*commands] * runs:
        taken[name].run(commands[name], work)
    return taken


def times(text):
    """From offset to time (bench/arrival.h)."""
    return {int(offset): float(at) for offset, at in map(str.split, text.splitlines())}


def measure_idle(broker, work):
    rows = []
    for name, runs in follow(broker, IDLE, IDLE_SECONDS, work).items():
        first = [times(said).get(0, float("inf")) - began
                 for said, began in zip(runs.said, runs.began)]
        rows.append([name, both(runs.cpu, "{:.3f}"), both(runs.broker_cpu), both(first, "{:.3f}"),
                     both(runs.peak, "{:.1f}")])
    nobody = Runs(broker)
    nobody.run(["sleep", str(IDLE_SECONDS)], work)
    print(f"## {IDLE.partitions:,} idle partitions\n\nOne record in the last of them, then nothing, "
          f"{IDLE_SECONDS} s in all; {FOLLOW_RUNS} runs each.\n")
    print(table(["reader", "own CPU s", "broker's CPU s", "first record after s", "peak MB"],
                [*rows, ["nobody", "", f"{nobody.broker_cpu[0]:.2f}", "", ""]]))


def latency_row(name, runs, commits):
    """Leaves out the first second of each run, in which the reader catches up."""
    delays = [1000 * (at - commits[offset]) for said, began in zip(runs.said, runs.began)
              for offset, at in times(said).items() if commits.get(offset, 0) > began + 1]
    percentiles = statistics.quantiles(delays, n=100)
    return [name, len(delays), f"{percentiles[49]:.2f}", f"{percentiles[98]:.2f}",
            both(runs.cpu, "{:.3f}")]


def measure_latency(broker, work):
    with open(f"{work}/commits", "w+") as log:
        producer = start(*JAVA, "-XX:TieredStopAtLevel=1", "Committer", broker.bootstrap,
                         EMPTY.name, str(TRANSACTIONS_A_SECOND), stdout=log)
        wait_until("the first commit", lambda: os.path.getsize(log.name))
        follow(broker, EMPTY, LATENCY_SECONDS, work)  # until the broker has compiled its commits
        taken = follow(broker, EMPTY, LATENCY_SECONDS, work, RUNS)
        producer.kill()
        producer.wait()
        log.seek(0)
        commits = times(log.read())
    print(f"## Latency\n\nKafka's producer commits up to {TRANSACTIONS_A_SECOND} transactions of one "
          f"record a second. Milliseconds from its call of\n`commitTransaction` until the reader has "
          f"the record; that includes the broker's work for the commit.\n"
          f"`make bench-latency` makes {RUNS} runs of "
          f"{LATENCY_SECONDS} s each, without their first second.\n")
    print(table(["reader", "transactions", "p50 ms", "p99 ms", "CPU s"],
                [latency_row(name, runs, commits) for name, runs in taken.items()]))


# ---- Commits

def measure_commits(_broker, work):
    rows = []
    for partitions in (1, 100, 1000, 10_000):
        generate(BUILD, f"{work}/log", "none", 20 * partitions, PLAIN.value_bytes, partitions)
        said = []
        for i in range(RUNS):
            said.append(re.findall("[0-9.]+", output(f"{BUILD}/bench/commits", f"{work}/log",
                                                     str(partitions), f"{work}/{i}.db")))
            os.unlink(f"{work}/{i}.db")
        shutil.rmtree(f"{work}/log")
        rows.append([f"{partitions:,}", *[both([float(n) for n in column])
                                          for column in zip(*said)]])
    print(f"## Commits to the offset store\n\nMilliseconds of wall time on disk, {RUNS} runs "
          f"each: all partitions in one transaction; then one of them,\nthe others unchanged.\n")
    print(table(["partitions", "all", "then one"], rows))


# Each section with its topics. The sections of a group share a broker; thousands of partitions get
# their own, because they keep it busy.
GROUPS = [
    {"readers": (measure_readers, BY_CODEC), "sizes": (measure_sizes, BY_SIZE),
     "tls": (measure_tls, [PLAIN, LARGE]), "command": (measure_commands, [PLAIN]),
     "first": (measure_first, [SHORT]),
     "python": (measure_python, FOR_PYTHON),
     "jobs": (measure_jobs, FOR_JOBS), "latency": (measure_latency, [EMPTY])},
    {"partitions": (measure_partitions, BY_PARTITIONS), "idle": (measure_idle, [IDLE]),
     "growth": (measure_growth, BY_LENGTH)},
    {"commits": (measure_commits, [])},
]


def broker_with(topics, work):
    if not topics:
        return contextlib.nullcontext()
    return Broker(f"{work}/broker", {topic.name: topic.folders(work) for topic in topics},
                  Certificates(f"{work}/certificates").path("server.pem"))


def run_group(group, work):
    wanted = os.environ.get("BENCH_SECTIONS", " ".join(group)).split()
    sections = [section for name, section in group.items() if name in wanted]
    with broker_with({topic for _, topics in sections for topic in topics}, work) as broker:
        for run, _ in sections:
            run(broker, work)


def place_for(group):
    """A broker flushes several files for each partition, which takes minutes on a slow disk. Readers
    get the logs from memory in either case."""
    fits = os.path.isdir(MEMORY) and shutil.disk_usage(MEMORY).free > 2000 * RECORDS + 10**9
    has_many = "partitions" in group
    return os.environ.get("BENCH_DIR", MEMORY if has_many and fits else None)


def main():
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    if "BENCH_SECTIONS" not in os.environ:
        introduce()
    for group in GROUPS:
        with tempfile.TemporaryDirectory(dir=place_for(group)) as work:
            try:
                run_group(group, work)
            finally:
                end_all()


main()
