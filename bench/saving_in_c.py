"""The program of the saver's guide on a backlog of single records, for saving.py."""

import json
import os
import subprocess
import sys
import time
from contextlib import closing
from pathlib import Path
from statistics import median

from databases import Postgres, Sqlite
from far import delayed
from kafka import Broker, Helper, free_ports
from logs import Record, batch
from measure import BUILD, ratio, table
from processes import start
from saving_live import cpu_seconds

RUNS, TOTAL, PARTITIONS, TOPIC = int(os.environ.get("BENCH_RUNS", 3)), 120_000, 12, "singles"
COLUMNS = ["database", "program", "records a second", "CPU µs a record"]
COLUMNS += ["saver's speed ratio", "saver's CPU ratio"]
SECONDS = 3
SAVER = "the saver"


def fill(broker: Broker) -> None:
    with Helper(broker.bootstrap, broker.folder) as helper:
        helper("create", TOPIC, PARTITIONS)
    broker.node.kill()  # writing its logs is much faster than a request for each record
    order, now_ms = {"item": "TEA", "price": 12.3, "note": "x" * 44}, int(1000 * time.time())
    for partition in range(PARTITIONS):
        values = (json.dumps({"id": n, **order}) for n in range(partition, TOTAL, PARTITIONS))
        with open(f"{broker.logs}/{TOPIC}-{partition}/{0:020}.log", "wb") as log:
            for offset, value in enumerate(values):
                log.write(batch(offset, [Record(value.encode(), None, now_ms)], leader_epoch=0))
    broker.start()


def measure(database: Postgres | Sqlite, command: list[str], group: str) -> tuple[float, float]:
    """Returns the rate and the CPU time of a record, from the first commit to the last."""
    progress, column = "SELECT max(rowid) FROM events", "text"
    if isinstance(database, Postgres):
        progress = f"SELECT sum(next_offset) FROM krc_checkpoints WHERE group_id = '{group}'"
        column = "jsonb"
    database.query("DROP TABLE IF EXISTS events", f"CREATE TABLE events (at bigint, v {column})")
    samples: list[tuple[float, float, float]] = []
    with closing(database.connect()) as db:
        process = start(*command, stderr=subprocess.DEVNULL)
        while not samples or (samples[-1][0] < TOTAL and samples[-1][1] < samples[0][1] + SECONDS):
            time.sleep(0.005)
            if process.poll() is not None:
                raise SystemExit(f"{command} has ended with {process.returncode}")
            if samples or db.execute("SELECT 1 FROM events LIMIT 1").fetchall():
                [(count,)] = db.execute(progress).fetchall()
                samples.append((float(count), time.monotonic(), cpu_seconds([process.pid])))
    process.kill()
    process.wait()
    counts = f"SELECT count(*), count(DISTINCT v ->> 'id'), ({progress}) FROM events"
    if len(set(database.query(counts)[0])) != 1:
        raise SystemExit(f"{command} has not saved each record once")
    count, seconds, cpu = (b - a for a, b in zip(samples[0], samples[-1], strict=True))
    return count / seconds, 1e6 * cpu / count


def compare(
    broker: Broker, database: Postgres | Sqlite, address: str, programs: dict[str, list[str]]
) -> list[list[str]]:
    runs: dict[str, list[tuple[float, float]]] = {name: [] for name in programs}
    file = Path(broker.folder, "saver.properties")
    for name in [*programs] * RUNS:
        servers, group = broker.bootstrap, os.urandom(8).hex()
        file.write_text(f"bootstrap.servers={servers}\ngroup.id={group}\ndecode.value=json\n")
        source = [str(file)] if name.startswith(SAVER) else [servers, group]
        runs[name].append(measure(database, [*programs[name], address, *source, TOPIC], group))
    figures = [list(zip(*it, strict=True)) for it in runs.values()]
    title = "PostgreSQL, 1 ms away" if isinstance(database, Postgres) else "SQLite with WAL"
    return [
        [title, name, f"{median(it[0]):,.0f}", f"{median(it[1]):.1f}"]
        + [*map(ratio, figures[0], it, strict=True)]
        for name, it in zip(runs, figures, strict=True)
    ]


def on_librdkafka(records: int, value: str) -> list[str]:
    insert = f"INSERT INTO events VALUES (?, {value})"
    return [f"{BUILD}/peers/rdkafka-sqlite", str(records), insert]


def part_in_c(broker: Broker, postgres: Postgres) -> str:
    fill(broker)
    service = f"{BUILD}/tests/sql/service"
    with delayed((free_ports(1)[0], postgres.address), 1) as proxy:
        programs = {SAVER: [f"{service}-POSTGRES"]}
        programs["krc.sql, `executemany`"] = [sys.executable, "bench/peers/inserter.py"]
        lines = compare(broker, postgres, f"postgresql://krc@{proxy}/postgres", programs)
    with Sqlite() as sqlite:
        programs = {SAVER: [f"{service}-SQLITE"], "librdkafka": on_librdkafka(5000, "json(?)")}
        lines += compare(broker, sqlite, sqlite.data, programs)
        programs = {
            f"{SAVER}, JSON unchecked": [f"{service}-unchecked"],
            "librdkafka, JSON unchecked": on_librdkafka(5000, "?"),
            "librdkafka, JSON unchecked, 500 records": on_librdkafka(500, "?"),
        }
        lines += compare(broker, sqlite, sqlite.data, programs)
    return f"""[The guide's program in C](../docs/consume/service-c.md) inserts a backlog of
{TOTAL:,} JSON records of about 100 bytes, each in a batch of its own, from {PARTITIONS}
partitions. All programs use prepared statements. Unless a row says otherwise, a transaction has
5,000 records, and the program or its database checks the JSON. Each ratio compares the saver that
does the same work.
The figures are medians of {RUNS} runs, from the first commit to the last, or for {SECONDS} seconds.
They leave out what librdkafka's own thread has fetched before the first commit.

{table(COLUMNS, lines)}"""
