"""librdkafka beside krc, for pool.py and service.py; it runs in the judges' Python.

rdkafka_peer.py produce TOPIC NAME=VALUE...   a batch for each line "PARTITION VALUE" of its input
rdkafka_peer.py member TOPIC NAME=VALUE...    as examples/worker_pool.c, with one worker
rdkafka_peer.py transact TOPIC NAME=VALUE...  for each line "commit|abort OFFSET METADATA", writes
                                              OFFSET to TOPIC.out, and commits the next of TOPIC-0
"""

import sys
import time

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition


def produce(topic, properties):
    producer = Producer(
        properties
        | {
            "enable.idempotence": True,
            "batch.num.messages": 1,
            "on_delivery": lambda error, _: error and sys.exit(str(error)),
        }
    )
    for line in sys.stdin:
        partition, value = line.rstrip().split(" ", 1)
        producer.produce(topic, value, partition=int(partition))
    producer.flush()


def member(topic, properties):
    consumer = Consumer(properties | {"enable.auto.offset.store": False})
    consumer.subscribe([topic])
    while True:
        message = consumer.poll(0.5)
        if message is None or message.error():
            continue
        if message.value().startswith(b"sleep "):
            time.sleep(int(message.value()[6:]))
        print(message.partition(), message.offset(), flush=True)
        try:
            consumer.store_offsets(message)
        except KafkaException as error:  # the partition is gone
            print(error, file=sys.stderr)


def transact(topic, properties):
    producer = Producer(properties | {"transactional.id": topic, "log_level": 3})
    producer.init_transactions()
    print("ready", flush=True)
    for line in sys.stdin:
        outcome, offset, metadata = line.split()
        producer.begin_transaction()
        producer.produce(f"{topic}.out", offset)
        producer.flush()
        try:
            producer.send_offsets_to_transaction(
                [TopicPartition(topic, 0, int(offset) + 1)], bytes.fromhex(metadata)
            )
        except KafkaException as error:
            outcome = error.args[0].name()
        if outcome == "commit":
            producer.commit_transaction()
        else:
            producer.abort_transaction()
        print(outcome, flush=True)


{"produce": produce, "member": member, "transact": transact}[sys.argv[1]](
    sys.argv[2], dict(a.split("=", 1) for a in sys.argv[3:])
)
