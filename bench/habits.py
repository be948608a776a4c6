"""Habits of confluent-kafka programs, on that library and on krc.confluent.  Prints Markdown.

make bench-habits; the arguments select keys of ROWS.
"""

import contextlib
import os
import sys
import tempfile
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from statistics import median
from typing import NamedTuple

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from confluent_kafka import Producer  # noqa: E402
from far import delayed  # noqa: E402
from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, ratio, table  # noqa: E402
from processes import end_all  # noqa: E402

RUNS, ROUND_TRIP_MS, JOIN_SECONDS = 3, 40, 1
COLUMNS = ["program", "library", "CPU s", "wall s", "latency ms", "peak MB", "CPU s with imports"]
LIBRARIES = {"krc.confluent": "krc.confluent", "confluent-kafka": "confluent_kafka"}


class Row(NamedTuple):
    title: str
    habit: str
    partitions: int
    records: int
    size: int  # of a value
    rate: int = 0  # records a second while the program runs; 0: they are a backlog


ROWS = {
    "sleeps": Row("sleeps 1 s after an empty `poll(0)`; 20 MB", "sleeps", 6, 100_000, 200),
    "commits": Row("`commit()` after each message; 48 partitions", "commits", 48, 2400, 200),
    "backlog": Row("handler sleeps 5 ms; far; 20 MB", "handles", 6, 400, 50_000),
    "live": Row("handler sleeps 5 ms; far; 100 a second", "handles", 6, 250, 200, 100),
}


def produce(servers: str, topic: str, row: Row) -> None:
    producer = Producer({"bootstrap.servers": servers, "linger.ms": 0 if row.rate else 5})
    producer.list_topics(topic)
    time.sleep(JOIN_SECONDS if row.rate else 0)
    began, value = time.monotonic(), os.urandom(row.size)
    for number in range(row.records):
        producer.produce(topic, value, partition=number % row.partitions)
        if row.rate:
            time.sleep(max(0, began + number / row.rate - time.monotonic()))
    producer.flush()


def measure_row(broker: Broker, helper: Helper, servers: str, row: Row) -> dict[str, Runs]:
    taken, topic = {name: Runs() for name in LIBRARIES}, ""
    path = f"PYTHONPATH={BUILD}/python:{BUILD}/peers/wheel"
    python = "env", "PYTHONDONTWRITEBYTECODE=", path, sys.executable  # installed code has bytecode
    for name in [*LIBRARIES] * RUNS:
        with ThreadPoolExecutor() as pool:
            if row.rate or not topic:
                helper("create", topic := uuid.uuid4().hex, row.partitions)
                writing = pool.submit(produce, broker.bootstrap, topic, row)
            if not row.rate:
                writing.result()
            arguments = LIBRARIES[name], row.habit, servers, topic, str(row.records)
            taken[name].run([*python, "bench/peers/habit.py", *arguments], broker.folder)
    return taken


def lines_of(row: Row, taken: dict[str, Runs]) -> list[list[str]]:
    figures = [
        [*zip(*(map(float, said.split()) for said in it.said), strict=True), it.peak, it.cpu]
        for it in taken.values()
    ]
    lines = [
        [title, name, *map("{:.{}f}".format, map(median, values), (3, 2, 0, 0, 2), strict=True)]
        for title, name, values in zip((row.title, ""), taken, figures, strict=True)
    ]
    return [*lines, ["", "ratio", *map(ratio, *figures, strict=True)]]


def habits_section(names: list[str]) -> str:
    lines = []
    with contextlib.ExitStack() as stack:
        work = stack.enter_context(tempfile.TemporaryDirectory())
        broker = stack.enter_context(Broker(work, more="connections.max.idle.ms=600000\n"))
        helper = stack.enter_context(Helper(broker.bootstrap, work))
        far = stack.enter_context(delayed((broker.proxy, broker.proxied), ROUND_TRIP_MS))
        for row in (ROWS[name] for name in names):
            servers = far if row.habit == "handles" else broker.bootstrap
            lines += lines_of(row, measure_row(broker, helper, servers, row))
    return f"""## Habits of confluent-kafka programs

The same program runs on both libraries, as a group member at the default settings
(`make bench-habits`). The figures are medians of {RUNS} runs. *Far* is a broker
{ROUND_TRIP_MS} ms away. The latency is the median of the records; in a backlog it counts from the
start of the consumer. `krc.confluent` also imports confluent-kafka, for its types.

{table(COLUMNS, lines)}"""


if __name__ == "__main__":
    try:
        print(habits_section(sys.argv[1:] or [*ROWS]), end="")
    finally:
        end_all()
