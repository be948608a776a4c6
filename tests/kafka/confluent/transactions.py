"""transactions.py BOOTSTRAP LIBRARY PROTOCOL SEED copies a topic in the usual transactional loop.

Twice, a record takes longer than max.poll.interval.ms: once inside a transaction that on_revoke
then ends, and once just before the loop commits.  The output topic must have each input once.
"""

import random
import sys
import time
import uuid

from confluent_kafka import Consumer, KafkaException, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from topics import await_leaders
from transcript import PATIENCE, PROTOCOLS, consumer_of, say, until

PARTITIONS, RECORDS, PER_TRANSACTION = 2, 40, 7
MAX_POLL_MS = 8000


class Loop:
    def __init__(self, bootstrap: str, library: str, protocol: str, pick: random.Random) -> None:
        self.input, self.output = (f"own-{uuid.uuid4()}" for _ in range(2))
        self.cluster = {"bootstrap.servers": bootstrap}
        self.places = [TopicPartition(self.input, number) for number in range(PARTITIONS)]
        self.write_input()
        # After how many records of a transaction it stalls.
        self.stalls = pick.sample([pick.randrange(1, PER_TRANSACTION), PER_TRANSACTION], 2)
        self.pending, self.may_stall = 0, False
        self.producer = Producer(self.cluster | {"transactional.id": self.input})
        self.producer.init_transactions()
        limits = ["max.poll.interval.ms"] + ["session.timeout.ms"] * (protocol != "consumer")
        config = self.cluster | PROTOCOLS[protocol] | dict.fromkeys(limits, MAX_POLL_MS)
        config |= {"group.id": self.input, "auto.offset.reset": "earliest"}
        self.consumer = consumer_of(library, config | {"enable.auto.commit": False})

    def write_input(self) -> None:
        admin, producer = AdminClient(self.cluster), Producer(self.cluster)
        topics = [NewTopic(self.input, PARTITIONS), NewTopic(self.output, 1)]
        for created in admin.create_topics(topics).values():
            created.result()
        await_leaders(admin, [(self.output, 0), *((p.topic, p.partition) for p in self.places)])
        for number in range(RECORDS):
            producer.produce(self.input, str(number), partition=number % PARTITIONS)
        producer.flush()

    def end_transaction(self, *_) -> None:
        consumer, producer = self.consumer, self.producer
        if self.pending == 0:
            return
        self.pending = 0
        try:
            positions = consumer.position(consumer.assignment())
            producer.send_offsets_to_transaction(positions, consumer.consumer_group_metadata())
            producer.commit_transaction()
            self.may_stall = True
        except KafkaException as error:
            if not error.args[0].txn_requires_abort():
                raise
            producer.abort_transaction()  # the member is out, and will start at its commits

    def step(self) -> None:
        if (message := self.consumer.poll(0.5)) is None:
            return self.end_transaction()
        if message.error():
            return
        if self.pending == 0:
            self.producer.begin_transaction()
        self.producer.produce(self.output, message.value())
        self.pending += 1
        if self.may_stall and self.stalls[:1] == [self.pending]:
            self.stalls, self.may_stall = self.stalls[1:], False
            time.sleep(MAX_POLL_MS / 1000 + 3)
        if self.pending == PER_TRANSACTION:
            self.end_transaction()

    def run(self) -> list[int]:
        def is_done() -> bool:
            found = [] if self.pending else judge.committed(self.places, PATIENCE)
            return sum(one.offset for one in found) == RECORDS

        config = self.cluster | {"group.id": self.input, "enable.auto.commit": False}
        with Consumer(config) as judge:
            self.consumer.subscribe([self.input], on_revoke=self.end_transaction)
            until(is_done, self.step)
            self.consumer.close()
            self.producer.begin_transaction()
            self.producer.produce(self.output, "end")
            self.producer.commit_transaction()
            judge.assign([TopicPartition(self.output, 0, 0)])
            return sorted(map(int, iter(lambda: judge.poll(PATIENCE).value(), b"end")))


if __name__ == "__main__":
    bootstrap, library, protocol, seed = sys.argv[1:]
    loop = Loop(bootstrap, library, protocol, random.Random(f"{protocol} {seed}"))
    say(outputs := loop.run())
    assert outputs == list(range(RECORDS)), f"{len(outputs)} outputs for {RECORDS} inputs"
    assert not loop.stalls
