"""Prints frames.json. Needs confluent-kafka[avro], fastavro and aws-glue-schema-registry."""
import io
import json
import uuid

import fastavro
from aws_schema_registry import codec
from confluent_kafka.schema_registry import (SchemaRegistryClient, header_schema_id_serializer)
from confluent_kafka.schema_registry.avro import AvroSerializer
from confluent_kafka.serialization import SerializationContext

ORDER = {"type": "record", "name": "shop.Order", "fields": [{"name": "cents", "type": "long"}, {
    "name": "tags", "type": {"type": "array", "items": ["null", "shop.Order", {
        "type": "enum", "name": "Tag", "symbols": ["A", "B"]}]}}]}
VALUE = {"cents": 0, "tags": ["B"]}


def confluent(schema: object, value: object, conf: dict) -> dict:
    client = SchemaRegistryClient.new_client({"url": "mock://"})
    context = SerializationContext("t", "value", [])
    conf = {"subject.name.strategy.type": "TOPIC", **conf}
    data = AvroSerializer(client, json.dumps(schema), conf=conf)(value, context)
    return {"data": data.hex(), "headers": {name: v.hex() for name, v in context.headers}}


bare = io.BytesIO()
fastavro.schemaless_writer(bare, ORDER, VALUE)
form = fastavro.schema.to_parsing_canonical_form(ORDER)
print(json.dumps({
    "schema": ORDER, "bare": bare.getvalue().hex(),
    "bytes": confluent("bytes", b"\6abc", {}),
    "guid": confluent(ORDER, VALUE, {"schema.id.serializer": header_schema_id_serializer}),
    "single": "c301" + fastavro.schema.fingerprint(form, "CRC-64-AVRO") + bare.getvalue().hex(),
    "glue": [codec.encode(bare.getvalue(), uuid.UUID(int=7), z).hex() for z in (False, True)]}))
