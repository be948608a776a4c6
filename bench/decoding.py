"""Reads and decodes Avro in Python, with krc and with confluent-kafka.  Prints Markdown."""

import os
import platform
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from decimal import Decimal
from functools import partial
from importlib.metadata import version
from pathlib import Path
from statistics import mean, median
from typing import Any

from confluent_kafka import Producer
from databases import Postgres
from deserializers import section as deserializers_section
from kafka import Broker, Helper
from measure import ratio, table
from processes import end_all, start
from topics import Registry, Topic, array, decimal_type, logical, record

RUNS, TOTAL = int(os.environ.get("BENCH_RUNS", 3)), 20_000
LIVE_RATE, LIVE_TOTAL = 300, 450
LIBRARIES = "krc", "AvroDeserializer", "fastavro"
COLUMNS = ["records in a stored batch", "krc", "`AvroDeserializer`", "fastavro by hand", "ratio"]
ORDER = record(
    "shop.Order",
    id="long",
    placed_at=logical("long", "timestamp-millis"),
    customer=record("Customer", name="string", country="string"),
    lines=array(record("Line", item="string", count="int")),
    total=decimal_type(12, 2),
    note=["null", "string"],
)


def order_of(number: int, rng: random.Random) -> dict[str, Any]:
    items = rng.choices(range(500), k=rng.randint(1, 4))
    return {
        "id": number,
        "placed_at": 1_700_000_000_000 + 37 * number,
        "customer": {"name": rng.randbytes(8).hex(), "country": rng.choice(["DE", "FR"])},
        "lines": [{"item": f"item-{item}", "count": rng.randint(1, 9)} for item in items],
        "total": Decimal(rng.randrange(100_000)) / 100,
        "note": rng.choice([None, "leave at the door"]),
    }


class Jobs:
    """Each job returns a library's CPU microseconds for a record."""

    def __init__(self, broker: Broker, helper: Helper, registry: Registry) -> None:
        self.broker, self.helper, self.registry = broker, helper, registry
        serialize, rng = Topic(Path(broker.folder), registry).avro(ORDER), random.Random(1)
        self.values = [serialize(order_of(number, rng)) for number in range(TOTAL)]

    def fill(self, topic: str, per_batch: int, total: int) -> Producer:
        self.helper("create", topic, 1)
        settings = {"batch.num.messages": per_batch, "linger.ms": 1000, "acks": 1}
        settings["max.in.flight"] = 100  # a longer queue can time out, and retries double records
        producer = Producer({"bootstrap.servers": self.broker.bootstrap, **settings})
        for value in self.values[:total]:
            producer.produce(topic, value)
        producer.flush()
        return producer

    def run(self, library: str, topic: str, *more: str, feed: Callable[[], Any] = str) -> float:
        arguments = library, self.broker.bootstrap, topic, self.registry.url, *more
        reader = start(sys.executable, "bench/peers/decoder.py", *arguments, stdout=subprocess.PIPE)
        reader.stdout.readline()
        feed()
        if reader.wait(600) != 0:
            raise SystemExit(f"{library} has failed")
        return float(reader.stdout.read())

    def backlog(self, per_batch: int, library: str) -> float:
        return self.run(library, f"by{per_batch}", str(TOTAL))

    def live(self, library: str) -> float:
        def feed() -> None:
            for value in self.values[1:LIVE_TOTAL]:
                time.sleep(1 / LIVE_RATE)
                producer.produce(topic, value)
            producer.flush()

        topic = f"live{time.monotonic_ns()}"
        producer = self.fill(topic, 1, 1)
        return self.run(library, topic, str(LIVE_TOTAL), feed=feed)

    def service(self, database: Postgres, library: str) -> float:
        database.query(
            "DROP TABLE IF EXISTS orders, offsets",
            "CREATE TABLE orders (id bigint, placed_at timestamptz, customer text, total numeric)",
            "CREATE TABLE offsets AS SELECT 0 AS next_offset",
        )
        micros = self.run(library, "by100", str(TOTAL), database.url)
        if database.query("SELECT count(*), count(DISTINCT id) FROM orders") != [(TOTAL, TOTAL)]:
            raise SystemExit(f"{library} has not saved each order once")
        return micros


def line_of(title: str, job: Callable[[str], float]) -> list[str]:
    runs = [[job(library) for library in LIBRARIES] for _ in range(RUNS)]
    figures = list(zip(*runs, strict=True))
    return [title, *(f"{median(it):.1f}" for it in figures), ratio(*figures[:2])]


def lines_of(jobs: Jobs) -> Iterable[list[str]]:
    for per_batch in 1, 5, 100:
        jobs.fill(f"by{per_batch}", per_batch, TOTAL)
        yield line_of(str(per_batch), partial(jobs.backlog, per_batch))
    yield line_of(f"1, live at {LIVE_RATE} a second", jobs.live)
    with Postgres() as database:
        yield line_of("100, and saved in PostgreSQL", partial(jobs.service, database))


def decoding_section() -> str:
    with tempfile.TemporaryDirectory() as work, Broker(work) as broker, Registry() as registry:
        with Helper(broker.bootstrap, work) as helper:
            lines = list(lines_of(jobs := Jobs(broker, helper, registry)))
    return f"""## Decoding Avro

A group member in Python {platform.python_version()} reads and decodes {TOTAL:,} orders of about
{mean(map(len, jobs.values)):.0f} bytes (`make bench-decoding`). Each has a nested record, an array
of one to four records, a decimal and a timestamp. krc has `batch.merge.records=500`.
The other two columns use confluent-kafka
{version("confluent-kafka")} with `consume()`, and fastavro {version("fastavro")}. In the last row,
psycopg copies four columns, with the offsets in each transaction of 500 records.

The figures are the process's CPU microseconds for a record, from the first decoded record on, as
medians of {RUNS} runs. The ratio compares krc with `AvroDeserializer`.

{table(COLUMNS, lines)}"""


if __name__ == "__main__":
    try:
        print(decoding_section(), deserializers_section(), sep="\n", end="")
    finally:
        end_all()
