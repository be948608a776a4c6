"""Inserts a topic with krc.sql until it is killed: inserter.py URL SERVERS GROUP TOPIC."""

import sys
from typing import Any

import psycopg

import krc.sql

url, servers, group, topic = sys.argv[1:]
properties = {"bootstrap.servers": servers, "group.id": group, "batch.merge.records": "500"}


def save(db: Any, batches: list[Any]) -> None:
    rows = [(it.timestamp_ms, str(it.value, "utf-8")) for batch in batches for it in batch]
    db.cursor().executemany("INSERT INTO events VALUES (%s, %s)", rows)


with krc.sql.Consumer(properties, lambda: psycopg.connect(url)) as consumer:
    consumer.join(topic)
    consumer.run(save, records=5000)
