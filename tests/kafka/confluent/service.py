"""service.py BOOTSTRAP LIBRARY PROTOCOL SEED lives like a service, and says all that it sees.

Unlike sequence.py, it has both timers on: commits at their default interval, and statistics.  In a
random order, it sleeps, hangs, exits and loses its broker.  After each step it finishes its
messages, and waits without a poll until the timer has committed them.  So no line depends on when
a timer fires.
"""

import json
import random
import subprocess
import sys
import time
import uuid
from collections.abc import Callable
from typing import Any

from confluent_kafka import Consumer, KafkaError, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from relay import Relay
from topics import await_leaders
from transcript import PATIENCE, PROTOCOLS, consumer_of, say, until

MAX_POLL_MS = 10_000
EXITING = """
import importlib, json, sys, threading, time
kafka, config = importlib.import_module(sys.argv[1]), json.loads(sys.argv[2])
consumer = kafka.Consumer(config)
consumer.assign([kafka.TopicPartition(config["group.id"], 0)])
print(consumer.poll().offset())
def work():
    while True:
        consumer.poll(1000)
threading.Thread(target=work, daemon=True).start()
time.sleep(0.2)
"""


def wait_for(condition: Callable[[], object]) -> None:
    until(condition, lambda: time.sleep(0.2))


class Service:
    def __init__(self, bootstrap: str, library: str, protocol: str, pick: random.Random) -> None:
        self.library, self.pick, self.name = library, pick, f"own-{uuid.uuid4()}"
        self.place, self.relay = TopicPartition(self.name, 0), Relay(bootstrap)
        servers = {"bootstrap.servers": bootstrap}
        self.admin = AdminClient(servers)
        self.admin.create_topics([NewTopic(self.name, 1)])[self.name].result()
        await_leaders(self.admin, [(self.name, 0)])
        self.producer = Producer(servers | {"transactional.id": self.name})
        self.producer.init_transactions()
        self.witness = Consumer(servers | {"group.id": self.name, "enable.auto.commit": False})
        self.stores = pick.random() < 0.6
        self.config = PROTOCOLS[protocol] | {
            "bootstrap.servers": self.relay.address,
            "group.id": self.name,
            "auto.offset.reset": "earliest",
            "enable.auto.offset.store": self.stores,
        }
        self.unread = self.stored = 0

    def open(self, more: dict[str, int] | None = None) -> None:
        self.errors: list[KafkaError] = []
        self.reports: list[Any] = []
        self.commits: list[int] = []
        callbacks = {
            "statistics.interval.ms": 1000,
            "stats_cb": lambda text: self.reports.append(json.loads(text)),
            "error_cb": self.errors.append,
            "on_commit": lambda error, ps: error or self.commits.extend(one.offset for one in ps),
        }
        self.consumer = consumer_of(self.library, self.config | callbacks | (more or {}))
        self.consumer.subscribe([self.name])
        self.work()

    def produce(self, count: int) -> bytes:
        """One transaction.  Returns the value of its records."""
        value = uuid.uuid4().bytes
        self.producer.begin_transaction()
        for _ in range(count):
            self.producer.produce(self.name, value)
        self.producer.commit_transaction()
        self.unread += count
        return value

    def read(self, count: int) -> None:
        if self.pick.random() < 0.5:
            messages = self.consumer.consume(count, PATIENCE)
        else:
            messages = [self.consumer.poll(PATIENCE) for _ in range(count)]
        say("read", [one.error() or one.offset() for one in messages])
        if not self.stores:
            self.consumer.store_offsets(messages[-1])
        self.unread, self.stored = self.unread - count, messages[-1].offset() + 1

    def poll_until(self, condition: Callable[[], object]) -> None:
        until(condition, lambda: (one := self.consumer.poll(0.2)) is None or say(one.error()))

    def committed(self) -> int:
        return self.witness.committed([self.place], PATIENCE)[0].offset

    def settle(self) -> None:
        self.consumer.consume(0, 0)  # krc commits a message only from the next poll on
        wait_for(lambda: self.committed() >= self.stored)
        say("  committed", self.committed())

    # ---- The steps.  Each ends inside a transaction, where no marker can be passed.

    def work(self) -> None:
        self.produce(count := self.pick.randint(3, 9))
        self.read(self.unread - self.pick.randrange(1, count))

    def catch_up(self) -> None:
        """Automatically stored offsets pass the last marker, so that the lag is 0."""
        self.read(self.unread)
        self.poll_until(lambda: self.stored + self.stores in self.commits)
        self.poll_until(lambda: self.reported("committed_offset") == self.stored + self.stores)
        say("lag", self.reported("consumer_lag"), self.reported("fetchq_cnt"))
        self.work()

    def reported(self, key: str) -> int | None:
        topic = self.reports[-1]["topics"].get(self.name) if self.reports else None
        return topic and topic["partitions"]["0"][key]

    def sleep(self) -> None:
        """Each transaction is fetched before the next one is written."""
        for _ in range(self.pick.randint(4, 6)):
            value = self.produce(2)
            wait_for(lambda value=value: value in self.relay.responses)
        self.work()

    def seek_and_pause(self) -> None:
        value = self.produce(3)
        wait_for(lambda: value in self.relay.responses)
        self.consumer.seek(TopicPartition(self.name, 0, self.stored - 1))
        self.unread += 1
        self.read(1)
        self.consumer.pause([self.place])
        say("paused", self.consumer.poll(0.5))
        self.consumer.resume([self.place])
        self.work()

    def lose_the_broker(self) -> None:
        self.read(self.unread)
        self.errors.clear()
        self.relay.go_down()
        self.poll_until(lambda: KafkaError._ALL_BROKERS_DOWN in self.errors)
        self.relay.is_up = True
        self.work()

    def close(self) -> None:
        """While it closes, librdkafka stores the markers that it has fetched, and skips records."""
        self.read(self.unread)
        self.consumer.close()

    def hang(self) -> None:
        """Under KIP-848, librdkafka stays in the group until it polls."""
        is_classic = "group.protocol" not in self.config
        limits = ["max.poll.interval.ms"] + ["session.timeout.ms"] * is_classic
        self.close()
        self.open(dict.fromkeys(limits, MAX_POLL_MS) | {"auto.commit.interval.ms": 500})
        self.settle()
        time.sleep(MAX_POLL_MS / 1000 + 3)
        if is_classic:
            describe = self.admin.describe_consumer_groups
            wait_for(lambda: not describe([self.name])[self.name].result().members)
        say("late", self.consumer.poll(PATIENCE).error())
        self.close()
        self.open()

    def exit(self) -> None:
        """Another instance ends without close(), before its first timed commit."""
        self.close()
        self.produce(3)
        config = json.dumps(self.config | {"auto.commit.interval.ms": 3_600_000})
        command = sys.executable, "-c", EXITING, self.library, config
        done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
        say("exit", done.returncode, done.stdout.strip(), "Exception" in done.stderr)
        self.open()

    def run(self) -> None:
        steps = [self.catch_up, self.sleep, self.seek_and_pause, self.lose_the_broker]
        steps += [self.hang, self.exit]
        self.open()
        for step in self.pick.sample(steps, len(steps)):
            say("#", step.__name__)
            step()
            self.settle()
        self.close()


if __name__ == "__main__":
    bootstrap, library, protocol, seed = sys.argv[1:]
    Service(bootstrap, library, protocol, random.Random(f"{protocol} {seed}")).run()
