"""Saves a topic in PostgreSQL, with krc.sql and with the usual recipe.  Prints Markdown."""

import os
import platform
import sys
import tempfile
from statistics import median

from databases import Postgres
from kafka import Broker, Helper
from measure import Runs, ratio, table
from processes import end_all
from saving_in_c import part_in_c
from saving_live import live_part

RUNS, TOTAL = int(os.environ.get("BENCH_RUNS", 3)), 960_000
LIBRARIES = "krc.sql", "confluent-kafka"
ROWS = (6, 500), (6, 5000), (120, 500)  # partitions, and records in a transaction
COLUMNS = ["partitions", "`records`", "library", "records a second", "CPU s", "peak MB"]
TABLES = (
    "CREATE TABLE saved (p integer, o bigint, value bytea)",
    "CREATE TABLE offsets (p integer PRIMARY KEY, o bigint)",
)


def lines_of(broker: Broker, database: Postgres, partitions: int, records: int) -> list[list[str]]:
    taken = {name: Runs() for name in LIBRARIES}
    python = "env", "PYTHONDONTWRITEBYTECODE=", sys.executable  # installed code has bytecode
    for name in LIBRARIES * RUNS:
        database.query("TRUNCATE saved, offsets")
        arguments = name, broker.bootstrap, f"t{partitions}", database.url, TOTAL, records
        taken[name].run([*python, "bench/peers/saver.py", *map(str, arguments)], broker.folder)
        expected = TOTAL, TOTAL * (TOTAL // partitions - 1) // 2
        if database.query("SELECT count(*), sum(o) FROM saved") != [expected]:
            raise SystemExit(f"{name} has not saved each record once")
    figures = [([TOTAL / float(s) for s in it.said], it.cpu, it.peak) for it in taken.values()]
    lines = [
        [f"{partitions}", f"{records}", name]
        + [*map("{:,.{}f}".format, map(median, it), (0, 2, 0), strict=True)]
        for name, it in zip(taken, figures, strict=True)
    ]
    return [*lines, ["", "", "ratio", *map(ratio, *figures, strict=True)]]


def saving_section() -> str:
    with tempfile.TemporaryDirectory() as work, Broker(work) as broker, Postgres() as database:
        with Helper(broker.bootstrap, work) as helper:
            for partitions in dict(ROWS):
                helper("create", f"t{partitions}", partitions)
                helper("fill", f"t{partitions}", partitions, TOTAL // partitions)
        database.query(*TABLES)
        version = database.query("SHOW server_version")[0][0].split()[0]
        lines = [line for row in ROWS for line in lines_of(broker, database, *row)]
        live = live_part(broker, TABLES)
        in_c = part_in_c(broker, database)
    return f"""## Saving in PostgreSQL

A group member copies {TOTAL:,} records of 100 bytes into PostgreSQL {version}, with psycopg's
binary `COPY` and the offsets in each transaction (`make bench-sql`). The recipe on confluent-kafka
has no fence, and sets `fetch.queue.backoff.ms=10`, so that a full queue does not stall it. The
figures are medians of {RUNS} runs. CPU time and memory are those of the whole process, on
Python {platform.python_version()}.

{table(COLUMNS, lines)}
{live}
{in_c}"""


if __name__ == "__main__":
    try:
        print(saving_section(), end="")
    finally:
        end_all()
