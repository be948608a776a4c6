"""The traffic of services: a few records in a batch, with headers.  Prints Markdown.

make bench-traffic; BENCH_BEFORE=DIR adds another build of krc.  The arguments select READERS.
"""

import os
import random
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import mean, median

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from confluent_kafka import Producer  # noqa: E402
from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all, start  # noqa: E402
from readers import rotation  # noqa: E402

PARTITIONS, SAMPLE, REPEATS = 6, 600, 500
RATE, LIVE_TURNS, WARM_TURNS, TURN_RECORDS = 300, 40, 8, 30
LIVE, BOUND, WALL = "live", "the lower limit", f"{BUILD}/bench/wall"
# The topic, the records in a batch, and the codec.
ROWS = {"1 record": ("one", 1, "none"), "1, zstd": ("zstd", 1, "zstd"),
        "1 in each transaction": ("txn", 1, "none"), "5, lz4": ("five", 5, "lz4"),
        "100": ("hundred", 100, "none")}


def in_python(path: str, way: str) -> list[str]:
    return ["env", f"PYTHONPATH={path}", sys.executable, "bench/peers/service.py", way]


READERS = {"krc": [f"{BUILD}/bench/krc_reader"], "librdkafka": [f"{BUILD}/peers/rdkafka-wheel"],
           "franz-go": [f"{BUILD}/peers/franz"],
           "krc's Python": in_python(f"{BUILD}/python", "done"),
           "with acks": in_python(f"{BUILD}/python", "ack"),
           "krc.confluent": in_python(f"{BUILD}/python:{BUILD}/peers/wheel", "krc.confluent"),
           "confluent-kafka": in_python(f"{BUILD}/peers/wheel", "confluent_kafka")}
if before := os.environ.get("BENCH_BEFORE"):
    READERS |= {"krc before": [f"{BUILD}/bench/krc_reader-before"],
                "Python before": in_python(f"{before}/python", "done")}


def send(producer: Producer, topic: str, partition: int) -> None:
    value = b"".join(b'"field_%d":"%08x",' % (i, random.getrandbits(32)) for i in range(10))
    headers = [("traceparent", random.randbytes(27).hex()), ("type", "order"), ("source", "shop")]
    producer.produce(topic, value[:200], random.randbytes(8).hex(), partition, headers=headers)


def produce(servers: str, topic: str, size: int, codec: str, records: int = SAMPLE) -> None:
    properties = {"bootstrap.servers": servers, "compression.type": codec, "linger.ms": 1000,
                  "log_level": 3}
    producer = Producer(properties | ({"transactional.id": "t"} if topic == "txn" else {}))
    producer.list_topics(topic)
    if topic == "txn":
        producer.init_transactions()
    for number in range(records // size):
        if topic == "txn":
            producer.begin_transaction()
        for _ in range(size):
            send(producer, topic, number % PARTITIONS)
        (producer.commit_transaction if topic == "txn" else producer.flush)()


def repeat_log(folder: Path) -> None:
    """Producing each small batch would take minutes.  No checksum covers a batch's offset."""
    (segment,) = folder.glob("*.log")
    sample, offset = bytearray(segment.read_bytes()), 0
    with segment.open("wb") as log:
        for _ in range(REPEATS):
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


def seconds_of(broker: Broker, topic: str, records: int) -> dict[str, float]:
    runs, bound = {name: Runs() for name in READERS}, Runs()
    for name in rotation(runs | {BOUND: bound}):
        if name == BOUND:
            bound.run([WALL, *map(str, Path(broker.logs).glob(f"{topic}-*/*.log"))], broker.folder)
        else:
            runs[name].run(command_of(name, broker.bootstrap, topic, records), broker.folder)
    kinds = {command[0] == "env" for command in READERS.values()}  # Python prints another sum
    if len(said := {text for run in runs.values() for text in run.said}) != len(kinds):
        raise SystemExit(f"the readers of {topic} disagree: {said}")
    if int(bound.said[0].split()[0]) != records:
        raise SystemExit(f"the bare loop has not read all of {topic}: {bound.said[0]}")
    return {name: median(run.cpu) for name, run in (runs | {BOUND: bound}).items()}


def nanoseconds_of(pid: int) -> int:
    threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads)


def live_topics() -> dict[str, str]:
    return {name: f"live{number}" for number, name in enumerate([*READERS, BOUND])}


def live(servers: str) -> dict[str, float]:
    """Microseconds for a record.  A virtual machine changes its speed within seconds, so the
    readers' topics get their records in short turns.  The bare loop knows only one partition."""
    producer, topics = Producer({"bootstrap.servers": servers, "linger.ms": 0}), live_topics()
    commands = {name: command_of(name, servers, topics[name], 10**9, "600") for name in READERS}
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
        for topic in "start", *live_topics().values(), *(row[0] for row in ROWS.values()):
            helper("create", topic, PARTITIONS)
    for row in ROWS.values():
        produce(broker.bootstrap, *row)
    produce(broker.bootstrap, "start", 1, "none", PARTITIONS)
    broker.stop()
    for topic, *_ in ROWS.values():
        for folder in Path(broker.logs).glob(f"{topic}-*"):
            repeat_log(folder)
    broker.start()


def measure_traffic() -> dict[str, dict[str, float]]:
    """Microseconds for a record, by batches and reader."""
    costs, records = {}, SAMPLE * REPEATS
    with tempfile.TemporaryDirectory() as work, Broker(work) as broker:
        fill(broker)
        starts = seconds_of(broker, "start", PARTITIONS)
        for title, (topic, *_) in ROWS.items():
            took = seconds_of(broker, topic, records)
            costs[title] = {it: (took[it] - starts[it]) / records * 1e6 for it in took}
        return costs | {LIVE: live(broker.bootstrap)}


def traffic_section(costs: dict[str, dict[str, float]]) -> str:
    rows = [[name, *(f"{it[name]:.{0 if title == LIVE else 2}f}" for title, it in costs.items())]
            for name in costs[LIVE]]
    if "krc" in READERS:
        ratios = (f"{it['krc'] / it[BOUND]:.2f}" for it in costs.values())
        rows.append(["krc × the limit", *ratios])
    return f"""## Small batches with headers

CPU microseconds for a record of 200 bytes with a key and three headers, by the records in a batch
(`make bench-traffic`): the median for {SAMPLE * REPEATS:,} records in \
{PARTITIONS} partitions, less the start.
*Live* is {RATE} records a second, for each reader in {LIVE_TURNS} short turns.
Python reads key, value and headers, and calls `done` for each
batch, or `ack` for each record. `krc.confluent` and confluent-kafka run the same `poll` loop.
The lower limit is a bare loop of system calls, CRC and codec.

{table(["reader", *costs], rows)}"""


if __name__ == "__main__":
    READERS = {name: READERS[name] for name in sys.argv[1:] or READERS}
    try:
        print(traffic_section(measure_traffic()), end="")
    finally:
        end_all()
