"""The cost and the latency of saving live traffic in PostgreSQL, for saving.py."""

import ctypes
import itertools
import subprocess
import sys
import time
from collections.abc import Iterable

from confluent_kafka import Producer
from databases import Postgres
from kafka import Broker, Helper
from measure import table
from processes import libc, start, wait_until

RATE, PARTITIONS, SECONDS = 300, 12, 10
ROWS = ("krc.sql", 0.1), ("confluent-kafka", 1), ("krc.sql", 1), ("confluent-kafka", 0.1)
COLUMNS = ["library", "wait s", "commits a second", "client CPU ms/s", "server CPU ms/s"]
COLUMNS += ["median latency ms", "p99 ms"]
RESULTS = """SELECT count(DISTINCT committed),
percentile_cont(ARRAY[0.5, 0.99]) WITHIN GROUP (ORDER BY 1000 * (committed - sent))
FROM (SELECT extract(epoch FROM pg_xact_commit_timestamp(xmin)) AS committed,
      encode(value, 'escape')::numeric AS sent FROM saved) times
WHERE committed BETWEEN {} AND {}"""


def cpu_seconds(pids: Iterable[int]) -> float:
    total, clock = 0.0, ctypes.c_int()
    for pid in pids:
        if libc.clock_getcpuclockid(pid, ctypes.byref(clock)) != 0:
            raise SystemExit(f"the process {pid} has ended during the measurement")
        total += time.clock_gettime(clock.value)
    return total


def produce(producer: Producer, topic: str, seconds: int) -> None:
    began, partitions = time.monotonic(), itertools.cycle(range(PARTITIONS))
    for number in range(RATE * seconds):
        time.sleep(max(0, began + number / RATE - time.monotonic()))
        producer.produce(topic, f"{time.time():100.6f}", partition=next(partitions))
    producer.flush()


def line_of(broker: Broker, database: Postgres, topic: str, library: str, wait: float) -> list[str]:
    database.query("TRUNCATE saved, offsets")
    producer = Producer({"bootstrap.servers": broker.bootstrap, "linger.ms": 0})
    total = RATE * (SECONDS + 3)
    arguments = map(str, (library, broker.bootstrap, topic, database.url, total, 500, wait))
    saver = start(sys.executable, "bench/peers/saver.py", *arguments, stdout=subprocess.DEVNULL)
    produce(producer, topic, 1)
    wait_until("the first rows", lambda: database.query("SELECT count(*) FROM saved") == [(RATE,)])
    produce(producer, topic, 1)
    others = database.query("SELECT pid FROM pg_stat_activity WHERE pid <> pg_backend_pid()")
    sides = [saver.pid], [pid for (pid,) in others]
    began, before = time.time(), [*map(cpu_seconds, sides)]
    produce(producer, topic, SECONDS)
    ended, after = time.time(), [*map(cpu_seconds, sides)]
    produce(producer, topic, 1)
    counts = "SELECT count(*), count(DISTINCT (p, o)) FROM saved"
    if saver.wait(60) or database.query(counts) != [(total, total)]:
        raise SystemExit(f"{library} has not saved each record once")
    [(commits, latencies)] = database.query(RESULTS.format(began, ended))
    amounts = commits, *(1000 * (b - a) for a, b in zip(before, after, strict=True))
    rates = (f"{amount / (ended - began):.1f}" for amount in amounts)
    return [library, f"{wait}", *rates, *(f"{ms:.0f}" for ms in latencies)]


def live_part(broker: Broker, tables: Iterable[str]) -> str:
    with Helper(broker.bootstrap, broker.folder) as helper:
        for number in range(len(ROWS)):
            helper("create", f"live{number}", PARTITIONS)
    with Postgres("--track-commit-timestamp=on", "--autovacuum=off") as database:
        database.query(*tables)
        lines = [line_of(broker, database, f"live{i}", *row) for i, row in enumerate(ROWS)]
    return f"""The same programs then follow {RATE} records a second in {PARTITIONS} partitions, for
{SECONDS} seconds. The wait is `interval_seconds`, or the timeout of `consume(500, wait)`. The first
two rows have krc's default and the usual loop. Latency runs from the producer to the commit.

{table(COLUMNS, lines)}"""
