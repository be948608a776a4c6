"""Copies a topic into PostgreSQL once: saver.py LIBRARY SERVERS TOPIC URL TOTAL RECORDS [WAIT].

A transaction fills for WAIT seconds.  It prints the seconds from the first record to the last
commit.
"""

import os
import sys
import time
from collections.abc import Iterable
from typing import Any

import psycopg

library, servers, topic, url = sys.argv[1:5]
left, records = map(int, sys.argv[5:7])
wait = float(sys.argv[7]) if sys.argv[7:] else {"krc.sql": 0.1, "confluent-kafka": 1}[library]
properties: dict[str, Any] = {"bootstrap.servers": servers, "group.id": os.urandom(8).hex()}
began = 0.0


def copy_rows(db: Any, rows: Iterable[tuple[int, int, bytes]], count: int) -> None:
    global began, left
    began, left = began or time.monotonic(), left - count
    with db.cursor().copy("COPY saved FROM STDIN (FORMAT BINARY)") as copy:
        copy.set_types(["int4", "int8", "bytea"])
        for row in rows:
            copy.write_row(row)


def with_krc() -> None:
    from itertools import chain, repeat

    import krc.sql

    def save(db: Any, batches: list[Any]) -> None:
        rows = (zip(repeat(b.partition), b.offsets(), b.value_bytes()) for b in batches)
        copy_rows(db, chain.from_iterable(rows), sum(map(len, batches)))
        if left <= 0:
            consumer.stop()

    properties["batch.merge.records"] = 500
    with krc.sql.Consumer(properties, lambda: psycopg.connect(url)) as consumer:
        consumer.join(topic)
        consumer.run(save, records, interval_seconds=wait)
        print(time.monotonic() - began)


def with_the_recipe() -> None:
    """Seeks on assignment, and stores the offsets in each transaction, without a fence."""
    from confluent_kafka import Consumer, KafkaException

    def on_assign(consumer: Any, partitions: list[Any]) -> None:
        stored = dict(db.execute("SELECT * FROM offsets").fetchall())
        for one in partitions:
            one.offset = stored.get(one.partition, 0)
        consumer.assign(partitions)

    upsert = "INSERT INTO offsets VALUES (%s, %s) ON CONFLICT (p) DO UPDATE SET o = excluded.o"
    db = psycopg.connect(url)
    consumer = Consumer({**properties, "enable.auto.commit": False, "fetch.queue.backoff.ms": 10})
    consumer.subscribe([topic], on_assign=on_assign)
    while left > 0:
        rows, offsets = [], {}
        for message in consumer.consume(min(records, left), wait):
            if message.error():
                raise KafkaException(message.error())
            rows.append(row := (message.partition(), message.offset(), message.value()))
            offsets[row[0]] = row[1] + 1
        if rows:
            copy_rows(db, rows, len(rows))
            db.cursor().executemany(upsert, offsets.items())
            db.commit()
    print(time.monotonic() - began)
    consumer.close()


{"krc.sql": with_krc, "confluent-kafka": with_the_recipe}[library]()
