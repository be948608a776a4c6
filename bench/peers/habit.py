"""A confluent-kafka program at its default settings, with one of three common habits.

habit.py MODULE sleeps|commits|handles HOST:PORT TOPIC RECORDS

It prints its CPU seconds and wall seconds without imports, and the median latency in milliseconds.
That is the time from the start of the consumer, or from the production of a record if that was
later, until the program has the record.
"""

import array
import importlib
import sys
import time
import uuid


def main(module: str, habit: str, servers: str, topic: str, records: str) -> tuple[float, ...]:
    kafka, count, latencies = importlib.import_module(module), int(records), array.array("f")
    config = {"bootstrap.servers": servers, "group.id": uuid.uuid4().hex}
    began, used = time.time(), time.process_time()
    consumer = kafka.Consumer(config | {"auto.offset.reset": "earliest"})
    consumer.subscribe([topic])
    while len(latencies) < count:
        if (message := consumer.poll(0 if habit == "sleeps" else 1)) is None:
            time.sleep(habit == "sleeps")
            continue
        if message.error():
            raise SystemExit(message.error())
        latencies.append(time.time() - max(began, message.timestamp()[1] / 1000))
        if habit == "commits":
            consumer.commit()
        elif habit == "handles":
            time.sleep(0.005)
    consumer.close()
    return time.process_time() - used, time.time() - began, 1000 * sorted(latencies)[count // 2]


print(*main(*sys.argv[1:]))
