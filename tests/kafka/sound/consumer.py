"""Prints values until SIGTERM, and logs warnings: consumer.py KIND PROPERTIES PATTERN DATABASE."""

import contextlib
import logging
import signal
import sqlite3
import sys
import threading
from pathlib import Path

import krc.confluent
import krc.sql

kind, file, pattern, database = sys.argv[1:]
properties = dict(line.split("=", 1) for line in Path(file).read_text().splitlines())
properties["group.id"] = kind


def show(values):
    for value in values:
        print(value.decode(), flush=True)


def run_python():
    with krc.Consumer(properties | {"group.protocol": "consumer"}) as consumer:
        signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
        consumer.join(pattern)
        for batch in consumer:
            show(batch.value_bytes())
            consumer.commit(batch)


def run_confluent():
    stopped = threading.Event()
    signal.signal(signal.SIGTERM, lambda *_: stopped.set())
    settings = properties | {"error_cb": logging.getLogger().error}
    with contextlib.closing(krc.confluent.Consumer(settings)) as consumer:
        consumer.subscribe([pattern])
        while not stopped.is_set():
            for message in consumer.consume(100, 0.5):
                assert not message.error(), message.error()
                show([message.value()])


def run_sql():
    def save(db, batches):
        values = [value for batch in batches for value in batch.value_bytes()]
        db.executemany("INSERT INTO records VALUES (?)", zip(values))
        show(values)

    with contextlib.closing(sqlite3.connect(database)) as db:
        db.execute("CREATE TABLE IF NOT EXISTS records (value)")
    with krc.sql.Consumer(properties, lambda: sqlite3.connect(database)) as consumer:
        signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
        consumer.join(pattern)
        consumer.run(save)


logging.basicConfig(level=logging.WARNING)
{"python": run_python, "confluent": run_confluent, "sql": run_sql}[kind]()
