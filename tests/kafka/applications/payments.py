"""A chain of exactly-once applications, and its judge, all with librdkafka.

orders -> (booker) -> debits, credits -> (payer) -> receipts, paid -> (counter) -> counts

Two producers write the orders, so that their transactions interleave.  Payments.java has the payer
and the counter.  Arguments: the brokers, a function, and its own.
"""

import collections
import json
import random
import sys
import threading
import time
import uuid

from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, Producer, TopicPartition

CLUSTER = {"bootstrap.servers": sys.argv[1], "log_level": 0}
REPARTITION = "counter-digits-repartition"


def producer_of(name):
    producer = Producer(CLUSTER | {"transactional.id": name, "linger.ms": 1})
    producer.init_transactions()
    return producer


def consumer_of(group, **more):
    fixed = {"group.id": group, "enable.auto.commit": False, "auto.offset.reset": "earliest"}
    return Consumer(CLUSTER | fixed | more)


def write_orders(name):
    producer = producer_of(name)
    while True:
        producer.begin_transaction()
        for _ in range(3):
            value = uuid.uuid4().hex
            for topic in ("orders", "carts"):
                producer.produce(topic, value, value)
            producer.flush()
            time.sleep(random.random() / 20)
        (producer.commit_transaction if random.random() < 0.9 else producer.abort_transaction)()


def order():
    threading.Thread(target=write_orders, args=["shop"], daemon=True).start()
    write_orders("phone")


def book():
    producer, consumer = producer_of("booker"), consumer_of("booker")
    consumer.subscribe(["orders"])
    while True:
        if records := [r for r in consumer.consume(100, 0.01) if not r.error()]:
            producer.begin_transaction()
            for record in records:
                for topic in ("debits", "credits"):
                    producer.produce(topic, record.value(), record.value())
            ends = {record.partition(): record.offset() + 1 for record in records}
            producer.send_offsets_to_transaction(
                [TopicPartition("orders", *end) for end in ends.items()],
                consumer.consumer_group_metadata(),
            )
            producer.commit_transaction()


def block():
    """Has a transaction open among the credits, until its input ends."""
    producer = producer_of("blocker")
    producer.begin_transaction()
    producer.produce("credits", "never", partition=0)
    producer.flush()
    print(flush=True)
    sys.stdin.read()
    producer.abort_transaction()


def read_all(prefix):
    consumer = consumer_of("judge", **{"enable.partition.eof": True, "fetch.wait.max.ms": 10})
    topics = [t for t in consumer.list_topics().topics if t.rpartition(".")[0] == prefix[:-1]]
    left = {(topic, p) for topic in topics if topic[0] != "_" for p in (0, 1)}
    consumer.assign([TopicPartition(*place, OFFSET_BEGINNING) for place in left])
    records = collections.defaultdict(list)
    while left:
        record = consumer.poll(60)
        if record.error():
            assert record.error().code() == KafkaError._PARTITION_EOF, record.error()
            left.discard((record.topic(), record.partition()))
        else:
            records[record.topic().removeprefix(prefix)].append(record)
    return records


def judge(prefix=""):
    """Prints how far each result is from the records that its group has passed."""
    records = read_all(prefix)

    def values(topic):
        return collections.Counter(record.value() for record in records[topic])

    def passed(group, topic):
        offsets = consumer_of(group).committed([TopicPartition(prefix + topic, p) for p in (0, 1)])
        return collections.Counter(
            r.value() for r in records[topic] if r.offset() < offsets[r.partition()].offset
        )

    def counts(topic, parse):
        return collections.Counter({r.key(): parse(r.value()) for r in records[topic]})

    booked, paid = passed("booker", "orders"), passed("payer", "credits")
    # Streams deletes what it has read of its own topic
    counted = passed("counter", "paid") - (values(REPARTITION) - passed("counter", REPARTITION))
    digits = collections.Counter(value[-1:] for value in counted.elements())
    pairs = {
        "carts": (values("orders"), values("carts")),
        "debits": (booked, values("debits")),
        "credits": (booked, values("credits")),
        "paid": (paid, values("paid")),
        "receipts": (paid, values("receipts")),
        "counts": (digits, counts("counts", int)),
        "state": (digits, counts("counter-digits-changelog", lambda v: int.from_bytes(v, "big"))),
    }
    result = {
        "orders": len(records["orders"]),
        "counted": counted.total(),
        "skipped": {name: (due - got).total() for name, (due, got) in pairs.items() if due - got},
        "doubled": {name: (got - due).total() for name, (due, got) in pairs.items() if got - due},
    }
    print(json.dumps(result))


globals()[sys.argv[2]](*sys.argv[3:])
