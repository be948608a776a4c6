"""The topic "t", with its schemas in a mock registry."""
import io
import json

import fastavro

from logs import Record, krc, write_log
from registry import Registry as Registry


def record(name, /, **fields):
    return {"type": "record", "name": name,
            "fields": [{"name": field, "type": type} for field, type in fields.items()]}


def aliased(schema, **aliases):
    return schema | {"fields": [field | {"aliases": aliases.get(field["name"], [])}
                                for field in schema["fields"]]}


def logical(type, name, **more):
    return {"type": type, "logicalType": name, **more}


def decimal_type(precision, scale):
    return logical("bytes", "decimal", precision=precision, scale=scale)


def array(items):
    return {"type": "array", "items": items}


def varint(number):
    number %= 2**64
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def field(number, value):
    """Of Protobuf: an integer, or bytes."""
    if isinstance(value, int):
        return varint(number << 3) + varint(value)
    return varint(number << 3 | 2) + varint(len(value)) + value


def enveloped(**fields):
    """As Kafka Connect's JsonConverter writes a struct; each field is a schema and a value."""
    schema = [{"optional": True, **type, "field": name} for name, (type, _) in fields.items()]
    return json.dumps({"schema": {"type": "struct", "fields": schema, "name": "shop.Value"},
                       "payload": {name: value for name, (_, value) in fields.items()}}).encode()


class Topic:
    """`avro`, `protobuf` and `json` register a version, and return its serializer."""

    def __init__(self, work, registry):
        self.work, self.registry, self.logs, self.out = work, registry, work / "logs", work / "out"
        self.type, self.subject = "json", "t-value"

    def avro(self, schema):
        self.type, frame = "avro", self.registry.register(self.subject, json.dumps(schema))
        parsed = fastavro.parse_schema(schema)

        def serialize(value):
            fastavro.schemaless_writer(data := io.BytesIO(), parsed, value)
            return frame + data.getvalue()
        return serialize

    def protobuf(self, text, *references):
        self.type = "protobuf:registry"
        frame = self.registry.register(self.subject, f'syntax = "proto3"; {text}', *references,
                                       schemaType="PROTOBUF")
        return lambda data, indexes=b"\0": frame + indexes + data

    def json(self, schema, *references):
        frame = self.registry.register(self.subject, json.dumps(schema), *references,
                                       schemaType="JSON")
        return lambda v: frame + (v if isinstance(v, bytes) else json.dumps(v).encode())

    def write(self, *partitions, per_batch=1):
        for number, values in enumerate(partitions):
            records = [value if isinstance(value, Record) else Record(value) for value in values]
            write_log(self.logs, records, f"t-{number}", per_batch)
        return self

    @property
    def decode(self):
        return ["--decode", f"value={self.type}", "--registry", self.registry.url]

    def replay(self, *flags, to="out", **options):
        """Returns what krc has said."""
        return krc("replay", "-d", self.logs, "--to", self.work / to, "--format", "parquet",
                   *self.decode, *flags, **options).stderr.decode()


CARD, CASH = record("Card", cents="int"), record("Cash", coins="int")


def of_debezium(type, name):
    """As Confluent's AvroConverter writes a time of Debezium."""
    return {"type": type, "connect.name": f"io.debezium.time.{name}"}


def finer_times(topic):
    """The same second twice in milliseconds, and then in microseconds."""
    ms, us = (topic.avro(record("R", at=of_debezium("long", name)))
              for name in ("Timestamp", "MicroTimestamp"))
    return [ms({"at": 1000}), ms({"at": 1000}), us({"at": 10**6})]


def orders_with_choices(topic):
    """Two records, whose JSON Schema is in a file."""
    file = topic.work / "order.json"
    file.write_text(json.dumps({
        "properties": {"state": {"anyOf": [{"const": "paid"}, {"const": "open"}]}},
        "oneOf": [{"properties": {name: {"type": "integer"}}} for name in ("card", "cash")]}))
    topic.type = f"json:{file}"
    return [b'{"state":"paid","card":1}', b'{"state":"open","cash":2}']


def timestamps_of_both(topic):
    """The same second twice as Debezium's Timestamp, and then as Connect's."""
    name = {"connect.name": "org.apache.kafka.connect.data.Timestamp"}
    types = of_debezium("long", "Timestamp"), logical("long", "timestamp-millis") | name
    first, second = (topic.avro(record("R", at=type))({"at": 1000}) for type in types)
    return [first, first, second]


def counts_by_name(topic):
    """A record whose JSON Schema is in a file, and has a choice and additional properties."""
    file, number = topic.work / "counts.json", {"type": "integer"}
    file.write_text(json.dumps({"properties": {"all": number}, "additionalProperties": number,
                                "anyOf": [{"properties": {"new": number}}, {}]}))
    topic.type = f"json:{file}"
    return [b'{"all":3,"new":1,"red":2}']


def payments(topic):
    return topic.write(*([topic.avro(record("R", kg=type, pay=[CARD, CASH], E="int", e="int"))(
        {"kg": kg, "pay": {"cents": 5}, "e": 6, "E": 7})] * 2
        for type, kg in [("int", 1), ("double", 2.4)]))
