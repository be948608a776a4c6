"""produce_protobuf.py SERVER TOPIC REGISTRY SEED: writes messages with Confluent's serializer, with
ids in frames and GUIDs in headers, and prints each as Google's library shows it."""
import json
import random
import sys

from confluent_kafka import Producer
from confluent_kafka.schema_registry import (SchemaRegistryClient, header_schema_id_serializer,
                                             prefix_schema_id_serializer)
from confluent_kafka.schema_registry.protobuf import ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext

from messages import All, Order, canonical, fill

server, topic, registry, seed = sys.argv[1:]
rng, client = random.Random(seed), SchemaRegistryClient({"url": registry})
producer = Producer({"bootstrap.servers": server, "enable.idempotence": True})
ways = [(type, ProtobufSerializer(type, client, {"schema.id.serializer": where}))
        for type in (All, Order, Order.Line)
        for where in (prefix_schema_id_serializer, header_schema_id_serializer)]
for type, serialize in ways * 100:
    message, context = fill(rng, type()), SerializationContext(topic, MessageField.VALUE, [])
    producer.produce(topic, serialize(message, context), headers=context.headers)
    print(json.dumps(canonical(message)))
sys.exit(producer.flush(60) > 0)
