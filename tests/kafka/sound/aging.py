"""An old but sound cluster, as confluent-kafka and Kafka's own clients make and see it."""

import itertools
import time

from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from processes import PATIENCE, wait_until

DAY_MS = 86_400_000
WEEK = f"retention.ms={7 * DAY_MS}"
COMPACTED = "segment.ms=100", "min.cleanable.dirty.ratio=0"
WIDTH = 1100  # more partitions than a consumer's queue has room for events
SIZE_LIMIT = 60_000
LONG_TRANSACTION_SECONDS = 35

# Each topic's partitions, as a number or as their brokers, and its settings.
TOPICS = {
    "orders": ("1;2;1;2", WEEK, "retention.bytes=10000000000", f"segment.ms={DAY_MS}"),
    "clicks": ("1;2", WEEK, f"retention.bytes={SIZE_LIMIT}", "internal.segment.bytes=20000"),
    "prices": ("1;2", "cleanup.policy=compact", *COMPACTED),
    "sessions": ("1;2", "cleanup.policy=compact,delete", WEEK, *COMPACTED),
    "wide": (WIDTH, WEEK, "segment.index.bytes=1024"),
}


class OldCluster:
    def __init__(self, address, helper):
        self.address, self.helper = address, helper
        self.settings = {"bootstrap.servers": address, "log_level": 0}
        self.numbers = itertools.count()
        for name, words in TOPICS.items():
            helper("create", name, *words)
        self.plain = Producer(self.settings | {"enable.idempotence": True, "linger.ms": 0})
        how = {"transactional.id": "shop", "transaction.timeout.ms": 900_000}
        self.shop = Producer(self.settings | how)
        self.shop.init_transactions(PATIENCE)

    def send(self, topic, partition, keys, days=0, producer=None):
        """Each letter is a key, and each value is unique.  Each record gets a batch of its own."""
        producer = self.plain if producer is None else producer
        for key in keys:
            name = f"{topic}-{next(self.numbers)}".ljust(1000 * (topic == "clicks"), ".")
            value = f'{{"id":"{name}","amount":1}}' if topic == "prices" else name
            stamp = int(time.time() * 1000 - days * DAY_MS)
            producer.produce(topic, value, key, partition, timestamp=stamp)
            assert producer.flush(PATIENCE) == 0

    def read(self, topic, partitions=4):
        """Returns the committed messages.  Only the first partitions of a topic have any."""
        how = {"group.id": "judge", "enable.auto.commit": False, "enable.partition.eof": True}
        consumer = Consumer(self.settings | how | {"fetch.wait.max.ms": 10})
        left = min(partitions, len(consumer.list_topics(topic, PATIENCE).topics[topic].partitions))
        consumer.assign([TopicPartition(topic, i, OFFSET_BEGINNING) for i in range(left)])
        messages = []
        while left > 0:
            if (message := consumer.poll(PATIENCE)).error():
                left -= 1
            else:
                messages.append(message)
        consumer.close()
        return messages

    def offset(self, which, topic, partition=0):
        return int(self.helper(which, topic, partition))

    def await_start(self, topic, partition, start):
        wait_until(f"retention in {topic}", lambda: self.offset("start", topic, partition) >= start)

    def click(self, count, days=0):
        """Returns when retention has settled: 18 records fill a segment, and 57 the limit."""
        self.send("clicks", 0, "c" * count, days)
        self.await_start("clicks", 0, self.offset("end", "clicks") - 57 - 17)

    def compact_prices(self):
        """Nothing remains of the records before this call."""
        end = self.offset("end", "prices")
        self.send("prices", 0, "abcz")

        def is_clean():
            self.send("prices", 0, "z")
            return self.read("prices", 1)[0].offset() >= end

        wait_until("compaction", is_clean)

    def move(self, topic, broker):
        self.helper("reassign", topic, 0, broker)
        alone = f"{broker} {broker} {broker}"
        wait_until("the new replica", lambda: self.helper("describe", topic, 0) == alone)

    def begin_transaction(self):
        self.shop.begin_transaction()
        self.send("orders", 0, "tt", producer=self.shop)

    def end_transaction(self, *, commits=True):
        end = self.offset("end", "orders")
        (self.shop.commit_transaction if commits else self.shop.abort_transaction)(PATIENCE)
        wait_until("the marker", lambda: self.offset("end", "orders") > end)

    def grow_old(self):
        """orders-0 has overdue records, 1 has expired, 2 was idle for weeks, and 3 is unused."""
        for place in ("orders", 0), ("orders", 1), ("orders", 2), ("sessions", 0), ("wide", 1):
            self.send(*place, "abc", days=30)
            self.await_start(*place, 3)
        self.helper("config", "orders", "retention.ms", -1)
        for days in 7.2, 6.8, 3:
            self.send("orders", 0, "abc", days)
        self.helper("config", "orders", *WEEK.split("="))
        for commits in True, False:
            self.begin_transaction()
            self.end_transaction(commits=commits)
        for end in self.shop.commit_transaction, self.shop.abort_transaction:
            for key in "aab":
                self.shop.begin_transaction()
                self.send("prices", 1, key, producer=self.shop)
                end(PATIENCE)
        self.send("prices", 0, "abcabc", days=30)
        self.compact_prices()
        self.move("prices", 2)
        self.click(150, days=1)
        self.work()

    def work(self):
        for place in ("orders", 0), ("orders", 2), ("prices", 0), ("sessions", 1), ("wide", 0):
            self.send(*place, "abc")
        self.click(18)
        for topic, lag in ("orders", 1), ("clicks", 1), ("prices", 1), ("sessions", 0):
            self.helper("commit", "billing", topic, 0, self.offset("end", topic) - lag)

    def pass_a_night(self):
        """The new replica of prices-0 lacks the leader epoch that its readers have seen last."""
        self.move("prices", 1)
        self.compact_prices()
        self.move("prices", 2)
        self.move("orders", 2)
        self.work()
