"""A service's loop: it reads key, value and headers of each record, and finishes the work.

service.py done|MODULE HOST:PORT TOPIC PARTITIONS RECORDS    prints a sum of lengths

MODULE is confluent_kafka or krc.confluent.
"""

import importlib
import sys
import uuid


def with_krc(properties: dict[str, str], topic: str, left: int) -> int:
    import krc

    total = 0
    with krc.Consumer(properties) as consumer:
        consumer.subscribe(topic)
        for batch in consumer:
            for record in batch:
                total += len(record.key) + len(record.value) + len(record.headers)  # type: ignore
            consumer.done(batch)
            if (left := left - len(batch)) <= 0:
                break
        consumer.commit()
    return total


def with_confluent(module: str, properties: dict[str, str], topic: str, partitions: int,
                   left: int) -> int:
    kafka = importlib.import_module(module)
    total, consumer = 0, kafka.Consumer(properties)
    consumer.assign([kafka.TopicPartition(topic, number) for number in range(partitions)])
    while left > 0:
        if (message := consumer.poll(1)) is not None:
            total += len(message.key()) + len(message.value()) + len(message.headers())
            left -= 1
    consumer.close()
    return total


def main(way: str, servers: str, topic: str, partitions: str, records: str) -> int:
    properties = {"bootstrap.servers": servers, "group.id": uuid.uuid4().hex,
                  "auto.offset.reset": "earliest", "enable.auto.commit": "true"}
    if "confluent" in way:
        return with_confluent(way, properties, topic, int(partitions), int(records))
    return with_krc(properties | {"batch.merge.records": "500"}, topic, int(records))


print(main(*sys.argv[1:]))
