"""The usual loop on confluent-kafka, with the work of one of the manual's programs.

    usual_loop.py WORK HOST:PORT TOPIC GROUP DATABASE REGISTRY

It takes 500 records, handles them, and commits, until it is killed.
"""

import json
import sqlite3
import sys
import threading
from collections import deque
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from confluent_kafka import Consumer, TopicPartition

work, servers, topic, group, database, registry = sys.argv[1:]
consumer = Consumer({"bootstrap.servers": servers, "group.id": group, "enable.auto.commit": False,
                     "fetch.queue.backoff.ms": 10})
numbers = consumer.list_topics(topic).topics[topic].partitions
consumer.assign([TopicPartition(topic, number, 0) for number in numbers])


def committed_chunks() -> Iterator[list[Any]]:
    while True:
        if messages := consumer.consume(500, 0.1):
            yield messages
            consumer.commit(asynchronous=False)


def json_database() -> None:
    db = sqlite3.connect(database, timeout=60)
    db.execute("CREATE TABLE records (topic, topic_id, partition, offset, json, error, bytes, "
               "PRIMARY KEY (topic, topic_id, partition, offset))")
    for messages in committed_chunks():
        rows = [(topic, bytes(16), m.partition(), m.offset(), m.value().decode()) for m in messages]
        db.executemany("REPLACE INTO records VALUES (?, ?, ?, ?, json(?), NULL, NULL)", rows)
        db.commit()


def sql() -> None:
    db = sqlite3.connect(database, timeout=60)
    db.execute("CREATE TABLE records (value)")
    for messages in committed_chunks():
        db.executemany("INSERT INTO records VALUES (?)", [(m.value(),) for m in messages])
        db.commit()


def decode() -> None:
    from confluent_kafka.schema_registry import SchemaRegistryClient
    from confluent_kafka.schema_registry.avro import AvroDeserializer

    deserialize = AvroDeserializer(SchemaRegistryClient({"url": registry}))
    for messages in committed_chunks():
        for message in messages:
            print(deserialize(message.value(), None))


def asyncio() -> None:
    for messages in committed_chunks():
        sys.stdout.buffer.write(b"\n".join([*(m.value() for m in messages), b""]))
        sys.stdout.flush()


def with_workers(handle: Callable[[list[Any]], None]) -> None:
    jobs: deque[tuple[Any, dict[int, int]]] = deque()
    with ThreadPoolExecutor(4) as pool:
        while True:
            if messages := consumer.consume(500, 0.1):
                ends = {m.partition(): m.offset() + 1 for m in messages}
                jobs.append((pool.submit(handle, messages), ends))
            while jobs and (len(jobs) >= 16 or jobs[0][0].done()):
                job, ends = jobs.popleft()
                job.result()
                consumer.commit(offsets=[TopicPartition(topic, *end) for end in ends.items()])


def worker_service() -> None:
    def handle(messages: list[Any]) -> None:
        lines = [f"{m.partition()} {m.offset()} {json.dumps(json.loads(m.value()))}\n"
                 for m in messages]
        with writing:
            print("".join(lines), end="", flush=True)

    writing = threading.Lock()
    with_workers(handle)


def worker_pool() -> None:
    def handle(messages: list[Any]) -> None:
        print("".join(f"{m.partition()} {m.offset()}\n" for m in messages), end="", flush=True)

    with_workers(handle)


def service() -> None:
    def handle(messages: list[Any]) -> None:
        for message in messages:
            print(f"booked {json.loads(message.value())['amount']}\n", end="", flush=True)

    with_workers(handle)


globals()[work]()
