"""Prints the offset in each span that OpenTelemetry's instrumentation makes for a record."""

import os

import confluent_kafka
from opentelemetry.instrumentation.confluent_kafka import ConfluentKafkaInstrumentor
from opentelemetry.sdk.trace import TracerProvider
from opentelemetry.sdk.trace.export import SimpleSpanProcessor
from opentelemetry.sdk.trace.export.in_memory_span_exporter import InMemorySpanExporter

servers, topic, count = os.environ["SERVERS"], os.environ["TOPIC"], int(os.environ["COUNT"])
config = {"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "earliest"}
provider, exporter = TracerProvider(), InMemorySpanExporter()
provider.add_span_processor(SimpleSpanProcessor(exporter))
ConfluentKafkaInstrumentor().instrument(tracer_provider=provider)

consumer = confluent_kafka.Consumer(config)
consumer.subscribe([topic])
for _ in range(count):
    consumer.poll(120)
consumer.close()
for span in exporter.get_finished_spans():
    if span.name.endswith("process"):
        print(span.attributes["messaging.message.id"].rpartition(".")[2])
