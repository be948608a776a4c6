"""Confluent's serializers write to a real broker and to Apicurio's registry.

Run it with `make check-brokers SCENARIOS=registry`.
"""

import json
import random
import sqlite3
from concurrent.futures import ThreadPoolExecutor, wait
from contextlib import closing
from datetime import datetime, timezone
from decimal import Decimal
from urllib.parse import urlsplit

import krc.sql
import pytest
from apicurio import apicurio
from confluent_kafka import Producer
from confluent_kafka.schema_registry import SchemaRegistryClient, topic_subject_name_strategy
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf.json_format import ParseDict
from kafka import Broker, Helper, free_ports
from logs import BUILD
from messages import Order, fill
from processes import PATIENCE, start, wait_until
from proxy import Switchable
from topics import decimal_type, logical, record

FIELDS = {"id": "long", "total": decimal_type(9, 2), "at": logical("long", "timestamp-millis")}
BY_TOPIC = {"subject.name.strategy": topic_subject_name_strategy}
POLL_SECONDS = 12


class Servers:
    def __init__(self, broker, url):
        self.url, self.client = url, SchemaRegistryClient({"url": url})
        self.cluster = {"bootstrap.servers": broker.bootstrap}
        self.producer = Producer(self.cluster | {"enable.idempotence": True})

    def send(self, topic, serialize, values):
        for value in values:
            self.producer.produce(topic, serialize(value, SerializationContext(topic, "value")))
        assert self.producer.flush(PATIENCE) == 0

    def send_orders(self, topic, ids, **more):
        schema = record("Order", **FIELDS, **dict.fromkeys(more, "string"))
        at = datetime(2024, 2, 29, tzinfo=timezone.utc)
        orders = [{"id": id, "total": Decimal(id) / 4, "at": at, **more} for id in ids]
        self.send(topic, AvroSerializer(self.client, json.dumps(schema), conf=BY_TOPIC), orders)

    def records(self, topic):
        with krc.Consumer(self.cluster | {"schema.registry.url": self.url}) as consumer:
            consumer.assign(topic, 0, until=krc.PRESENT_END)
            return [one for batch in consumer for one in batch]


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    folder = str(tmp_path_factory.mktemp("broker"))
    with Broker(folder) as broker, apicurio(tmp_path_factory.mktemp("registry")) as url:
        with Helper(broker.bootstrap, folder) as helper:
            for topic, partitions in ("avro", 1), ("protobuf", 1), ("orders", 3):
                helper("create", topic, partitions)
        yield Servers(broker, url)


def test_confluents_deserializer_agrees(servers):
    servers.send_orders("avro", range(50))
    servers.send_orders("avro", range(50), note="new")
    servers.send("avro", lambda *_: b"\0\0\1\0\0", [None])
    *records, stranger = servers.records("avro")
    theirs = AvroDeserializer(servers.client, conf=BY_TOPIC)
    context = SerializationContext("avro", "value")
    assert len(records) == 100
    for one in records:
        assert repr(one.decoded_value("avro")) == repr(theirs(bytes(one.value), context))
    with pytest.raises(krc.errors.UnknownSchemaError):
        stranger.decoded_value("avro")


def test_protobuf(servers):
    customer = type(Order().customer)
    sent = [fill(random.Random(seed), customer()) for seed in range(20)]
    servers.send("protobuf", ProtobufSerializer(customer, servers.client, BY_TOPIC), sent)
    values = [one.decoded_value("protobuf:registry") for one in servers.records("protobuf")]
    assert [ParseDict(value, customer()) for value in values] == sent


def query(path, statement):
    with closing(sqlite3.connect(path, timeout=PATIENCE)) as db:
        has_table = db.execute("SELECT 1 FROM sqlite_master").fetchall()
        return db.execute(statement).fetchall() if has_table else []


def save(db, batches):
    for one in (one for batch in batches for one in batch):
        try:
            row = json.dumps(one.decoded_value(), default=str), None
        except (ValueError, KeyError):
            row = None, one.value
        db.execute("INSERT INTO records VALUES (?, ?)", row)


def test_services_outlive_a_new_version_a_bad_record_and_an_outage(servers, tmp_path):
    """One service uses krc.sql, and the other is the example in C."""
    (port,), real_port = free_ports(1), urlsplit(servers.url).port
    properties = servers.cluster | {
        "schema.registry.url": servers.url.replace(f":{real_port}", f":{port}"),
        "decode.value": "avro",
        "max.poll.interval.ms": POLL_SECONDS * 1000,
        "auto.offset.reset": "earliest",
    }
    in_python, in_c, events = tmp_path / "python.db", tmp_path / "c.db", []
    with closing(sqlite3.connect(in_python)) as db:
        db.execute("CREATE TABLE records (json, bytes)")
    fields = "SELECT json_extract(json, '$.id'), json_extract(json, '$.note'), bytes FROM records"

    def expect(rows):
        def is_saved():
            assert not running.done(), running.result()
            return all(len(query(path, fields)) >= len(rows) for path in (in_python, in_c))

        wait_until("the rows", is_saved)
        assert [query(path, f"{fields} ORDER BY 1") for path in (in_python, in_c)] == [rows] * 2

    service = krc.sql.Consumer(
        properties | {"group.id": "python"},
        lambda: sqlite3.connect(in_python, timeout=PATIENCE),
        on_event=lambda event: events.append(event.type),
    )
    command = BUILD / "examples/json_database", "orders", in_c, "group.id=c"
    with Switchable(port, real_port) as network, ThreadPoolExecutor() as pool, service:
        with open(tmp_path / "log", "w") as log:
            example = start(*command, *(f"{n}={v}" for n, v in properties.items()), stderr=log)
        service.join("orders")
        running = pool.submit(service.run, save, retry_seconds=PATIENCE)
        servers.send_orders("orders", range(100))
        servers.send("orders", lambda *_: b"bad", [None])
        expect(before := [(None, None, b"bad"), *((id, None, None) for id in range(100))])

        network.fault, network.directions = "black hole", ["requests"]
        servers.send_orders("orders", range(100, 200), note="new")
        assert not wait([running], POLL_SECONDS + 2).done, running.result()
        expect(before)
        network.fault = None
        expect(before + [(id, "new", None) for id in range(100, 200)])
        assert not {krc.EventType.FENCED, krc.EventType.REVOKED} & set(events)
        example.terminate()
    assert (running.result(), example.wait(PATIENCE)) == (None, 0)
    said = (tmp_path / "log").read_text()
    assert "has not supplied the schema" in said and "max.poll.interval.ms" not in said, said
