"""Measures what on_bad costs in krc.sql, with and without bad records.  Prints Markdown."""

import functools
import logging
import os
import random
import tempfile
import time
from collections.abc import Callable
from statistics import median
from typing import Any

import psycopg
from databases import Postgres
from krc.testing import write_log
from measure import table

import krc.sql

RUNS, PARTITIONS = int(os.environ.get("BENCH_RUNS", 7)), 6
BAD_VALUES = {"none": "", "no JSON": "{", "no such field": "{}", "no integer": '{"amount": "x"}'}
ROWS = [*(("values", kind) for kind in BAD_VALUES), ("records", "no such field")]
COLUMNS = ["statement", "loop over", "bad records", "records a second without `on_bad`", "with it"]
COLUMNS += ["ratio of times", "ratio of CPU times"]

Write = Callable[[Any, list[tuple[str]]], None]


def copy(db: Any, rows: list[tuple[str]]) -> None:
    with db.cursor().copy("COPY sales FROM STDIN") as copying:
        for row in rows:
            copying.write_row(row)


def executemany(db: Any, rows: list[tuple[str]]) -> None:
    db.cursor().executemany("INSERT INTO sales VALUES (%s)", rows)


def save(write: Write, db: Any, batches: list[krc.Batch]) -> None:
    write(db, [(str(sale["amount"]),) for batch in batches for sale in batch.decoded_values()])


def save_records(write: Write, db: Any, batches: list[krc.Batch]) -> None:
    rows = []
    for batch in batches:
        for record in batch:
            rows.append((str(record.decoded_value()["amount"]),))
    write(db, rows)


def set_aside(db: Any, record: krc.Record, error: Exception) -> None:
    db.execute("INSERT INTO bad VALUES (%s, %s)", [record.value_bytes(), type(error).__name__])


def save_by_halving(write: Write, db: Any, batches: list[krc.Batch]) -> None:
    def book(records: list[krc.Record]) -> None:
        try:
            rows = [(str(record.decoded_value()["amount"]),) for record in records]
            with db.transaction():
                write(db, rows)
        except (ValueError, KeyError, psycopg.DataError) as error:
            if half := len(records) // 2:
                book(records[:half])
                book(records[half:])
            else:
                set_aside(db, records[0], error)

    book([record for batch in batches for record in batch])


LOOPS = {"values": save, "records": save_records}


def fill(folder: str, total: int, bad_value: str) -> int:
    """Returns the number of bad records."""
    values = [f'{{"amount": {n}, "note": "{"x" * 70}"}}' for n in range(total)]
    bad = random.Random(1).sample(range(total), total // 100 if bad_value else 0)
    for index in bad:
        values[index] = bad_value
    for partition in range(PARTITIONS):
        write_log(folder, "t", values[partition::PARTITIONS], partition)
    return len(bad)


def seconds_of(database: Postgres, folder: str, handler: Any, on_bad: Any) -> tuple[float, float]:
    """Returns the time of one run, and the client's CPU time."""
    database.query("TRUNCATE sales, bad", "UPDATE krc_checkpoints SET next_offset = 0")
    properties = {"log.dirs": folder, "group.id": folder, "decode.value": "json"}
    with krc.sql.Consumer(properties, database.connect) as consumer:
        consumer.join("t")
        began, cpu = time.monotonic(), time.process_time()
        consumer.run(handler, on_bad=on_bad)
        return time.monotonic() - began, time.process_time() - cpu


def line_of(database: Postgres, write: Write, loop: str, kind: str, total: int) -> list[str]:
    old: list[tuple[float, float]] = []
    new: list[tuple[float, float]] = []
    with tempfile.TemporaryDirectory() as folder:
        bad = fill(folder, total, BAD_VALUES[kind])
        ways = (old, save_by_halving if bad else save, None), (new, LOOPS[loop], set_aside)
        for times, handler, on_bad in ways * RUNS:
            times.append(seconds_of(database, folder, functools.partial(handler, write), on_bad))
            counts = database.query("SELECT count(*), (SELECT count(*) FROM bad) FROM sales")
            if counts != [(total - bad, bad)]:
                raise SystemExit("not each record was saved or set aside once")
    speeds = (f"{total / median(seconds for seconds, _ in it):,.0f}" for it in (old, new))
    ratios = (median(b[i] / a[i] for a, b in zip(old, new, strict=True)) for i in (0, 1))
    return [f"`{write.__name__}`", loop, kind, *speeds, *map("{:.2f}".format, ratios)]


def section() -> str:
    logging.disable(logging.WARNING)
    with Postgres() as database:
        database.query(krc.sql.schema("postgresql"), "CREATE TABLE sales (amount integer)")
        database.query("CREATE TABLE bad (value bytea, error text)")
        lines = [
            line_of(database, write, loop, kind, total * (1 if BAD_VALUES[kind] else 6))
            for write, total in ((copy, 24_000), (executemany, 6_000))
            for loop, kind in ROWS
        ]
    return f"""## Setting bad records aside

`krc.sql` saves a backlog of JSON from a log directory in PostgreSQL on loopback, with psycopg and
500 records in a transaction (`make bench-bad-records`). Either no record is bad, or one in a
hundred, at random places. Without `on_bad`, the handler then halves its list under savepoints of
its own. With it, the handler loops over `decoded_values()`, or over records, which shows krc where
it has failed. A ratio below 1 favours `on_bad`. The figures are medians of {RUNS} pairs of runs,
and CPU time is the client's.

{table(COLUMNS, lines)}
"""


if __name__ == "__main__":
    print(section(), end="")
