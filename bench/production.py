"""Measures what services read: TLS, 12 partitions and records of 1 KB, in small batches."""
import glob
import os
import random
import re
import subprocess
from pathlib import Path
from statistics import median
from typing import NamedTuple

import builds
import traffic
from confluent_kafka import Producer
from kafka import Helper
from loaded import Broker
from measure import BUILD, Runs, table
from readers import BEFORE, KRC, READERS, Commands, Topic, in_turns, same_records, warm_up

PARTITIONS, SAMPLE, VALUE_BYTES = 12, 1200, 1000
READ, BARE, USUAL, BEST = "`krc_read`", "bare loop", "poll", "best"
INTERFACES = USUAL, "batch", "callback", "event"
PINNED = ", pinned"
MORE_ROUNDS = 5  # any of these jobs may go into the README, so they get this many times as many
OPENSSL = os.path.abspath(f"{BUILD}/bench/openssl")
OPENSSL_FROM_CONDA = f"LD_LIBRARY_PATH={OPENSSL}"
TITLES = {KRC: "krc, batches", READ: READ, BEST: "librdkafka's best", USUAL: "its usual poll loop",
          "franz-go": "franz-go", BARE: BARE}


class Job(NamedTuple):
    topic: str
    partitions: int
    has_tls: bool


class Sample(NamedTuple):
    batch_records: int
    codec: str
    records: int


TOPICS = {"kilo": Sample(1, "none", 120_000), "kilo-lz4": Sample(5, "lz4", 240_000)}
PRODUCTION, SYSTEM = "1 KB, 5 in a batch, lz4, TLS", "the same, system's OpenSSL"
JOBS = {PRODUCTION: Job("kilo-lz4", PARTITIONS, True),
        "1 KB, 1 in a batch, TLS": Job("kilo", PARTITIONS, True),
        "1 KB, 1 in a batch": Job("kilo", PARTITIONS, False),
        "10 KB, full batches, TLS": Job(builds.TOPICS["10 KB", "none"].name, 1, True),
        "10 KB, full batches": Job(builds.TOPICS["10 KB", "none"].name, 1, False),
        "107 bytes, full batches, TLS": Job(Topic().name, 1, True),
        "200 bytes, 1 in a batch": Job("one", traffic.PARTITIONS, False),
        "107 bytes, full batches": Job(Topic().name, 1, False)}

Taken = dict[str, dict[str, Runs]]


def produce(servers: str, topic: str, sample: Sample) -> None:
    producer = Producer({"bootstrap.servers": servers, "compression.type": sample.codec,
                         "linger.ms": 1000})
    producer.list_topics(topic)
    for number in range(SAMPLE // sample.batch_records):
        for _ in range(sample.batch_records):
            traffic.send(producer, topic, number % PARTITIONS, VALUE_BYTES)
        producer.flush()


def fill(broker: Broker) -> None:
    """Leaves the broker stopped."""
    random.seed(0)
    with Helper(broker.bootstrap, broker.folder) as helper:
        for topic, sample in TOPICS.items():
            helper("create", topic, PARTITIONS)
            produce(broker.bootstrap, topic, sample)
    broker.stop()
    for topic, sample in TOPICS.items():
        for partition in range(PARTITIONS):
            traffic.repeat_log(Path(broker.logs, f"{topic}-{partition}"), sample.records // SAMPLE)


def tls_environment(work: str) -> list[str]:
    return [f"BENCH_CA={work}/certificates/authority.crt", OPENSSL_FROM_CONDA]


def openssl_in(pattern: str) -> str:
    library = glob.glob(pattern)[0]
    return re.findall(rb"OpenSSL (3\.\d+\.\d+) ", Path(library).read_bytes())[0].decode()


def commands_for(broker: Broker, job: Job, work: str) -> Commands:
    server = broker.secure if job.has_tls else broker.bootstrap
    pin = ["taskset", "-c", str(max(os.sched_getaffinity(0)))]
    readers = {KRC: READERS[KRC], **BEFORE, READ: [f"{BUILD}/bench/krc_records"],
               "franz-go": READERS["franz-go"]}
    for name in INTERFACES:
        readers[name] = [f"BENCH_INTERFACE={name}", *READERS["librdkafka"]]
        readers[name + PINNED] = [f"BENCH_INTERFACE={name}", *pin, *READERS["librdkafka"]]
    commands = {name: [*reader, server] for name, reader in readers.items()}
    commands[BARE] = [traffic.WALL, "-b", server.split(":")[1]]
    trust = tls_environment(work) * job.has_tls
    return {name: ["env", *trust, *command, job.topic, str(job.partitions)]
            for name, command in commands.items()}


def measure_job(broker: Broker, job: Job, work: str, rounds: int) -> dict[str, Runs]:
    commands = commands_for(broker, job, work)
    for name in (KRC, READ, BARE) if job == JOBS[PRODUCTION] else ():
        commands[name + SYSTEM] = [word for word in commands[name] if word != OPENSSL_FROM_CONDA]
    warm_up({KRC: commands[KRC]}, work)
    taken = in_turns(commands, work, rounds * MORE_ROUNDS)
    records = same_records({name: runs for name, runs in taken.items() if BARE not in name})
    if int(taken[BARE].said[0].split()[0]) != records:
        raise SystemExit(f"the bare loop has not read all of {job.topic}: {taken[BARE].said[0]}")
    return taken


def measure(broker: Broker, work: str, rounds: int) -> Taken:
    """Both kinds of OpenSSL take the same turns, and their rows share the runs of the peers."""
    taken = {title: measure_job(broker, job, work, rounds) for title, job in JOBS.items()}
    first = taken[PRODUCTION]
    with_systems = first | {name: first[name + SYSTEM] for name in (KRC, READ, BARE)}
    return {PRODUCTION: first, SYSTEM: with_systems} | taken


def instructions(broker: Broker, work: str) -> dict[str, int]:
    """Counts the instructions of whole processes, per batch of one record."""
    commands = commands_for(broker, Job("one", traffic.PARTITIONS, False), work)
    counts, profile = {}, Path(work, "callgrind.out")
    for name in KRC, READ, *BEFORE:
        said = subprocess.check_output(
            ["valgrind", "-q", "--tool=callgrind", "--trace-children=yes",
             f"--callgrind-out-file={profile}", *commands[name]])
        (total,) = re.findall(r"^summary: (\d+)", profile.read_text(), re.MULTILINE)
        counts[name] = int(total) // int(said.split()[0])
    return counts


def best_setup(taken: dict[str, Runs]) -> str:
    setups = [name for name in taken if name.removesuffix(PINNED) in INTERFACES]
    return min(setups, key=lambda name: median(taken[name].cpu))


def seconds(taken: dict[str, Runs], name: str) -> float:
    return median(taken[best_setup(taken) if name == BEST else name].cpu)


def seconds_table(taken: Taken, names: list[str]) -> str:
    rows = [[title, *(f"{seconds(it, name):.3f}" for name in names)] for title, it in taken.items()]
    return table(["records", *(TITLES[name] for name in names)], rows)


def readme_section(taken: Taken) -> str:
    """Shows the first two jobs, and the two others in which krc's lead is smallest and largest."""
    first, second, *others = taken
    others.sort(key=lambda title: seconds(taken[title], BEST) / seconds(taken[title], READ))
    cases = {"production: ": first, "": second, "worst: ": others[0], "best: ": others[-1]}
    rows = {case + title: taken[title] for case, title in cases.items()}
    return f"## Speed\n\n{seconds_table(rows, [READ, BEST, USUAL, 'franz-go'])}"


def section(taken: Taken, counted: dict[str, int], rounds: int) -> str:
    shares = [[title, best_setup(it), *(f"{seconds(it, one) / seconds(it, other):.2f}"
                                        for one, other in ((KRC, BEST), (KRC, BARE), (READ, KRC)))]
              for title, it in taken.items()]
    counts = [f"{sample.records:,}" for sample in TOPICS.values()]
    return f"""## Production traffic

These are the CPU seconds of whole processes, as medians of {rounds * MORE_ROUNDS} runs \
(`make bench-production`).
The two topics with records of 1 KB have {PARTITIONS} partitions, and \
{counts[1]} and {counts[0]} records of JSON-like text, each with a key and three headers.
The others are described in the next two sections.
librdkafka's wheel contains OpenSSL {openssl_in(f"{BUILD}/peers/wheel/*.libs/librdkafka-*")}, \
so krc and the bare loop use OpenSSL {openssl_in(f"{OPENSSL}/libcrypto.so.3")} from conda-forge.
Only in the second row do they use the system's OpenSSL \
{openssl_in("/usr/lib/*/libcrypto.so.3")}. franz-go uses Go's own TLS.
The newer AES-GCM is faster only on a processor with AVX-512, and this one \
{"has" if "avx512f" in Path("/proc/cpuinfo").read_text() else "lacks"} it.
librdkafka reads with each of its four interfaces (poll, batch, callback and event), both unpinned
and pinned to one core; its best is the fastest of these eight setups. It checks no CRC, which is
its default. The bare loop only fetches, decrypts with OpenSSL, checks the CRC, decompresses and
walks through the records. The column *krc, batches* is a program that calls `krc_poll`,
which returns whole batches. In the second table, *krc* means that program.

{seconds_table(taken, list(TITLES))}
{table(["records", "librdkafka's best setup", "krc ÷ that", "krc ÷ bare loop", f"{READ} ÷ batches"],
       shares)}
A batch with one record of 200 bytes takes {counted[KRC]:,} instructions, and {counted[READ]:,} \
with {READ}. Callgrind counts them over the whole process, without TLS.
"""
