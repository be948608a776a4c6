"""Reads and decodes orders in Avro: decoder.py LIBRARY SERVERS TOPIC REGISTRY TOTAL [DATABASE].

With a database, it also saves each order once.  It prints a line when it has decoded the first
orders, and at the end the CPU microseconds for each later one.
"""

import io
import json
import os
import sys
import time
from collections.abc import Callable
from typing import Any

library, servers, topic, registry, total_text, *database = sys.argv[1:]
properties: dict[str, Any] = {"bootstrap.servers": servers, "group.id": os.urandom(8).hex()}
properties["auto.offset.reset"] = "earliest"
total = left = int(total_text)
id_sum, timed, began = 0, 0, 0.0
RECORDS = 500  # in a transaction, and in a merged batch


def count(orders: list[Any]) -> None:
    global left, id_sum, timed, began
    left -= len(orders)
    for order in orders:
        id_sum += order["id"]
    if not timed:
        print("ready", flush=True)
        timed, began = left, time.process_time()
    if not left:
        print((time.process_time() - began) / timed * 1e6)


def connect() -> Any:
    import psycopg

    return psycopg.connect(*database)


def copy_orders(db: Any, orders: list[Any]) -> None:
    with db.cursor().copy("COPY orders FROM STDIN") as copy:
        for it in orders:
            copy.write_row((it["id"], it["placed_at"], it["customer"]["name"], it["total"]))


def with_krc() -> None:
    import krc.sql

    def save(db: Any, batches: list[Any]) -> None:
        copy_orders(db, orders := [it for batch in batches for it in batch.decoded_values()])
        count(orders)
        if not left:
            saver.stop()

    properties.update({"decode.value": "avro", "schema.registry.url": registry})
    properties["batch.merge.records"] = RECORDS
    if database:
        with krc.sql.Consumer(properties, connect) as saver:
            saver.join(topic)
            saver.run(save, RECORDS)
        return
    with krc.Consumer(properties) as consumer:
        consumer.join(topic)
        for batch in consumer:
            count(batch.decoded_values())
            consumer.done(batch)
            if not left:
                break


def decoder_of_peer() -> Callable[[bytes], Any]:
    from confluent_kafka.schema_registry import SchemaRegistryClient
    from confluent_kafka.schema_registry.avro import AvroDeserializer
    from confluent_kafka.serialization import MessageField, SerializationContext
    from fastavro import parse_schema, schemaless_reader

    client, schemas = SchemaRegistryClient({"url": registry}), {}

    def by_hand(value: bytes) -> Any:
        data = io.BytesIO(value)
        if (frame := data.read(5)) not in schemas:
            text = client.get_schema(int.from_bytes(frame, "big")).schema_str
            schemas[frame] = parse_schema(json.loads(text))
        return schemaless_reader(data, schemas[frame])

    deserialize, context = AvroDeserializer(client), SerializationContext(topic, MessageField.VALUE)
    return by_hand if library == "fastavro" else lambda value: deserialize(value, context)


def with_confluent_kafka() -> None:
    from confluent_kafka import Consumer, KafkaException

    decode, db = decoder_of_peer(), connect() if database else None
    consumer = Consumer({**properties, "enable.auto.commit": False, "fetch.queue.backoff.ms": 10})
    consumer.subscribe([topic])
    most = 1 if topic.startswith("live") else RECORDS  # consume() waits until it has that many
    while left:
        orders = []
        for message in consumer.consume(min(most, left), 1):
            if message.error():
                raise KafkaException(message.error())
            orders.append(decode(message.value()))
        if orders and db:
            copy_orders(db, orders)
            db.execute("UPDATE offsets SET next_offset = %s", [message.offset() + 1])
            db.commit()
        if orders:
            count(orders)
    consumer.close()


(with_krc if library == "krc" else with_confluent_kafka)()
if id_sum != sum(range(total)):
    sys.exit(f"{library} has not decoded each order once")
