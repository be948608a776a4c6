"""Prints the offset in each span that ddtrace-run makes for a record, and sends no span."""

import os

from confluent_kafka import Consumer
from ddtrace.trace import TraceFilter, tracer


class Printer(TraceFilter):
    def process_trace(self, trace):
        for span in trace:
            offset = span.get_metric("kafka.message_offset") or span.get_tag("kafka.message_offset")
            print(max(int(offset), 0))  # ddtrace has -1 for offset 0


servers, topic, count = os.environ["SERVERS"], os.environ["TOPIC"], int(os.environ["COUNT"])
config = {"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "earliest"}
tracer.configure(trace_processors=[Printer()])

consumer = Consumer(config)
consumer.subscribe([topic])
for _ in range(count // 2):
    consumer.poll(120)
    consumer.commit(consumer.consume(1, 120)[0], asynchronous=False)
consumer.close()
