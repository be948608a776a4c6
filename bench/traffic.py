"""The traffic of services: a few records in a batch, with headers.  Prints Markdown.

make bench-traffic; BENCH_BEFORE=DIR adds another build of krc.
"""

import os
import random
import struct
import subprocess
import sys
import tempfile
import time
from pathlib import Path
from statistics import median

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from confluent_kafka import Producer  # noqa: E402
from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all, start  # noqa: E402

PARTITIONS, SAMPLE, REPEATS, ROUNDS = 6, 600, 500, int(os.environ.get("ROUNDS", "3"))
RATE, LIVE_SECONDS = 300, 4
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
           "confluent-kafka": in_python(f"{BUILD}/peers/wheel", "confluent")}
if before := os.environ.get("BENCH_BEFORE"):
    READERS |= {"krc before": [f"{before}/bench/krc_reader"],
                "Python before": in_python(f"{before}/python", "done")}


def send(producer: Producer, topic: str, partition: int) -> None:
    value = b"".join(b'"field_%d":"%08x",' % (i, random.getrandbits(32)) for i in range(10))
    headers = [("traceparent", random.randbytes(27).hex()), ("type", "order"), ("source", "shop")]
    producer.produce(topic, value[:200], random.randbytes(8).hex(), partition, headers=headers)


def produce(servers: str, topic: str, size: int, codec: str, records: int = SAMPLE) -> None:
    properties = {"bootstrap.servers": servers, "compression.type": codec, "linger.ms": 1000}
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
    runs = {name: Runs() for name in READERS}
    for _ in range(ROUNDS):
        for name, run in runs.items():
            run.run(command_of(name, broker.bootstrap, topic, records), broker.folder)
    if len(said := {text for run in runs.values() for text in run.said}) != 2:
        raise SystemExit(f"the readers of {topic} disagree: {said}")
    return {name: median(run.cpu) for name, run in runs.items()}


def nanoseconds_of(pid: int) -> int:
    threads = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(thread.read_text().split()[0]) for thread in threads)


def live(name: str, servers: str, topic: str) -> float:
    """Microseconds for a record, after two seconds for the start."""
    producer = Producer({"bootstrap.servers": servers, "linger.ms": 0})
    reader = start(*command_of(name, servers, topic, 10**9, "600"), stdout=subprocess.DEVNULL)
    for seconds in 2, LIVE_SECONDS:
        used, began = nanoseconds_of(reader.pid), time.monotonic()
        for number in range(RATE * seconds):
            send(producer, topic, number % PARTITIONS)
            time.sleep(max(0, began + (number + 1) / RATE - time.monotonic()))
        producer.flush()
    used = nanoseconds_of(reader.pid) - used
    if reader.poll() is not None:
        raise SystemExit(f"{name} has ended early")
    reader.kill()
    reader.wait()
    return used / 1000 / (RATE * LIVE_SECONDS)


def fill(broker: Broker) -> None:
    with Helper(broker.bootstrap, broker.folder) as helper:
        for topic in "start", "live", *(row[0] for row in ROWS.values()):
            helper("create", topic, PARTITIONS)
    for row in ROWS.values():
        produce(broker.bootstrap, *row)
    produce(broker.bootstrap, "start", 1, "none", PARTITIONS)
    broker.stop()
    for topic, *_ in ROWS.values():
        for folder in Path(broker.logs).glob(f"{topic}-*"):
            repeat_log(folder)
    broker.start()


def main() -> None:
    rows, records = [], SAMPLE * REPEATS
    with tempfile.TemporaryDirectory() as work, Broker(work) as broker:
        fill(broker)
        starts = seconds_of(broker, "start", PARTITIONS)
        for title, (topic, *_) in ROWS.items():
            took = seconds_of(broker, topic, records)
            rows.append([title, *(f"{(took[it] - starts[it]) / records * 1e6:.2f}" for it in took)])
        rows.append([f"live, {RATE} records a second",
                     *(f"{live(name, broker.bootstrap, 'live'):.0f}" for name in READERS)])
    print(f"""
## Small batches with headers

CPU microseconds for a record of 200 bytes with a key and three headers (`make bench-traffic`):
the median of {ROUNDS} runs over {records:,} records in {PARTITIONS} partitions, less the start.
The live row is one run of {LIVE_SECONDS} s. Python reads key, value and headers under
`enable.auto.commit`, and calls `done` for each batch, or `ack` for each record. The others add up a
checksum.

{table(["batches", *READERS], rows)}""", end="")


if __name__ == "__main__":
    try:
        main()
    finally:
        end_all()
