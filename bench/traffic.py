"""Measures the traffic of services for headlines.py: a few records in a batch, with headers."""

import os
import random
import struct
import subprocess
import sys
import time
from pathlib import Path
from statistics import mean, median

from confluent_kafka import Producer
from kafka import Helper
from loaded import LOAD_SECONDS, Broker
from measure import BUILD, table
from processes import start, wait_until
from readers import in_turns

PARTITIONS, SAMPLE, REPEATS = 6, 600, 500
RATE, LIVE_TURNS, WARM_TURNS, TURN_RECORDS = 300, 20, 6, 30
LIVE, BOUND, WHEEL = "live", "the lower limit", "krc.Consumer in the wheel"
WALL, LIVE_TOPICS = f"{BUILD}/bench/wall", [f"live{number}" for number in range(12)]
# The topic, the records in a batch, and the codec.
ROWS = {"1 record": ("one", 1, "none"), "5, lz4": ("five", 5, "lz4")}

Costs = dict[str, dict[str, float]]  # microseconds for a record, by batches and reader


def in_python(path: str, way: str, python: str = sys.executable) -> list[str]:
    return ["env", f"PYTHONPATH={path}", python, "bench/peers/service.py", way]


READERS = {"krc": [f"{BUILD}/bench/krc_reader"], "librdkafka": [f"{BUILD}/peers/rdkafka-wheel"],
           "krc.Consumer": in_python(f"{BUILD}/python", "done"),
           "krc.confluent": in_python(f"{BUILD}/python:{BUILD}/peers/wheel", "krc.confluent"),
           "confluent-kafka": in_python(f"{BUILD}/peers/wheel", "confluent_kafka"),
           WHEEL: in_python("", "done", f"{BUILD}/bench/wheel/bin/python")}
if before := os.environ.get("BENCH_BEFORE"):
    READERS |= {"krc before": [f"{BUILD}/bench/krc_reader-before"],
                "krc.Consumer before": in_python(f"{before}/python", "done")}


def send(producer: Producer, topic: str, partition: int, size: int = 200) -> None:
    value = b"".join(b'"field_%d":"%08x",' % (i, random.getrandbits(32)) for i in range(size // 20))
    headers = [("traceparent", random.randbytes(27).hex()), ("type", "order"), ("source", "shop")]
    producer.produce(topic, value[:size], random.randbytes(8).hex(), partition, headers=headers)


def produce(servers: str, topic: str, size: int, codec: str, records: int = SAMPLE) -> None:
    producer = Producer({"bootstrap.servers": servers, "compression.type": codec, "linger.ms": 1000,
                         "log_level": 3})
    producer.list_topics(topic)
    for number in range(records // size):
        for _ in range(size):
            send(producer, topic, number % PARTITIONS)
        producer.flush()


def repeat_log(folder: Path, repeats: int = REPEATS) -> None:
    """Producing each small batch would take minutes.  No checksum covers a batch's offset."""
    (segment,) = folder.glob("*.log")
    sample, offset = bytearray(segment.read_bytes()), 0
    with segment.open("wb") as log:
        for _ in range(repeats):
            at = 0
            while at < len(sample):
                length, last_delta = struct.unpack_from(">8xi11xi", sample, at)
                struct.pack_into(">q", sample, at, offset)
                at, offset = at + 12 + length, offset + last_delta + 1
            log.write(sample)
    for derived in [*folder.glob("*index"), *folder.glob("*.snapshot")]:
        derived.unlink()


def command_of(name: str, servers: str, topic: str, records: int, *more: str) -> list[str]:
    ending = [str(records)] if READERS[name][0] == "env" else more
    return [*READERS[name], servers, topic, str(PARTITIONS), *ending]


def seconds_of(broker: Broker, names: list[str], topic: str, records: int,
               rounds: int) -> dict[str, float]:
    commands = {name: command_of(name, broker.bootstrap, topic, records) for name in names}
    commands[BOUND] = [WALL, *map(str, Path(broker.logs).glob(f"{topic}-*/*.log"))]
    runs = in_turns(commands, broker.folder, rounds)
    kinds = {READERS[name][0] == "env" for name in names}  # Python prints another sum
    if len(said := {text for name in names for text in runs[name].said}) != len(kinds):
        raise SystemExit(f"the readers of {topic} disagree: {said}")
    if int(runs[BOUND].said[0].split()[0]) != records:
        raise SystemExit(f"the bare loop has not read all of {topic}: {runs[BOUND].said[0]}")
    return {name: median(run.cpu) for name, run in runs.items()}


def nanoseconds_of(pid: int) -> int:
    threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads)


def live(servers: str, names: list[str]) -> dict[str, float]:
    """Microseconds for a record.  A virtual machine changes its speed within seconds, so the
    readers' topics get their records in short turns.  The bare loop knows only one partition."""
    producer = Producer({"bootstrap.servers": servers, "linger.ms": 0})
    topics = dict(zip([BOUND, *names], LIVE_TOPICS, strict=False))
    commands = {name: command_of(name, servers, topics[name], 10**9, "600") for name in names}
    commands[BOUND] = [WALL, "-f", servers.split(":")[1], topics[BOUND]]
    readers = {name: start(*it, stdout=subprocess.DEVNULL) for name, it in commands.items()}
    turns: dict[str, list[int]] = {name: [] for name in readers}
    for name in [*readers] * (WARM_TURNS + LIVE_TURNS):
        used, began = nanoseconds_of(readers[name].pid), time.monotonic()
        for number in range(TURN_RECORDS):
            send(producer, topics[name], 0 if name == BOUND else number % PARTITIONS)
            time.sleep(max(0, began + (number + 1) / RATE - time.monotonic()))
        producer.flush()
        turns[name].append(nanoseconds_of(readers[name].pid) - used)
    for name, reader in readers.items():
        if reader.poll() is not None:
            raise SystemExit(f"{name} has ended early")
        reader.kill()
        reader.wait()
    return {name: mean(used[WARM_TURNS:]) / 1000 / TURN_RECORDS for name, used in turns.items()}


def fill(broker: Broker) -> None:
    with Helper(broker.bootstrap, broker.folder) as helper:
        for topic in "start", *LIVE_TOPICS, *(row[0] for row in ROWS.values()):
            helper("create", topic, PARTITIONS)
    for row in ROWS.values():
        produce(broker.bootstrap, *row)
    produce(broker.bootstrap, "start", 1, "none", PARTITIONS)
    broker.stop()
    for topic, *_ in ROWS.values():
        for folder in Path(broker.logs).glob(f"{topic}-*"):
            repeat_log(folder)
    broker.begin()
    wait_until("a broker that has loaded its logs", broker.listening, LOAD_SECONDS)


def measure_traffic(broker: Broker, names: list[str], rounds: int) -> Costs:
    costs, records = {}, SAMPLE * REPEATS
    starts = seconds_of(broker, names, "start", PARTITIONS, rounds)
    for title, (topic, *_) in ROWS.items():
        took = seconds_of(broker, names, topic, records, rounds)
        costs[title] = {it: (took[it] - starts[it]) / records * 1e6 for it in took}
    return costs | {LIVE: live(broker.bootstrap, names)}


def cell(costs: Costs, title: str, name: str) -> str:
    return f"{costs[title][name]:.{0 if title == LIVE else 2}f}"


def traffic_table(costs: Costs, names: list[str]) -> str:
    rows = [[name, *(cell(costs, title, name) for title in costs)] for name in names]
    return table(["reader", *costs], rows)


def traffic_section(costs: Costs, rounds: int) -> str:
    return f"""## Small batches with headers

CPU microseconds for a record of 200 bytes with a key and three headers, by the records in a batch
(`make bench-headlines`): the median of {rounds} runs over {SAMPLE * REPEATS:,} records in \
{PARTITIONS} partitions, less the start.
*Live* is {RATE} records a second, for each reader in {LIVE_TURNS} short turns.
The Python programs read key, value and headers. `krc.Consumer` merges batches as the manual
advises, and calls `done` for each.
`krc.confluent` and confluent-kafka run the same `poll` loop.
The lower limit is a bare loop of system calls, CRC and codec.

{traffic_table(costs, [name for name in costs[LIVE] if not name.endswith("before")])}"""
