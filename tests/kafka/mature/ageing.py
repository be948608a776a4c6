"""Gives topics and their copies a past of 100 hours.  Brokers roll, expire and compact segments by
the timestamps of their records, so backdated records age at once."""

import time
from collections import namedtuple

from processes import wait_until

HOUR, HOURS, PER_HOUR = 3_600_000, 100, 6
OLD, NEW = 0, 1

# `segment_hours` and `cleanings` have an entry for each side.  A cleaning spares so many hours.
Topic = namedtuple("Topic", "policy segment_hours retention cleanings", defaults=[([], [])])
BY_TIME, BY_SIZE = {"retention.ms": 45 * HOUR}, {"retention.bytes": 250_000}
TOPICS = {
    "orders": Topic("delete", (5, 30), BY_TIME),
    "clicks": Topic("delete", (30, 5), BY_TIME),
    "metrics": Topic("delete", (30, 5), BY_SIZE),
    "payments": Topic("delete", (5, 5), {}),  # with transactions and DeleteRecords
    "purged": Topic("delete", (5, 5), {}),  # DeleteRecords leaves nothing
    "idle": Topic("delete", (500, 5), {}),  # nothing is left of the copy
    "users": Topic("compact", (5, 5), {}, ([30, 10], [60])),
    "prices": Topic("compact", (5, 5), {}, ([60], [30, 10])),
    "sessions": Topic("compact,delete", (5, 30), BY_TIME, ([25, 10], [20])),
    "carts": Topic("compact,delete", (30, 5), BY_TIME, ([20], [25, 10])),
}


def create_topics(old):
    for name, topic in TOPICS.items():
        settings = {"cleanup.policy": topic.policy, "segment.ms": topic.segment_hours[OLD] * HOUR}
        old.create(name, settings | {"min.compaction.lag.ms": 2 * HOURS * HOUR})


def new_records(chance, time_ms, count=PER_HOUR):
    """A few keys are busy, and the others occur about once."""
    return [
        (
            f"key {chance.randrange(chance.choice([8, 8, 40, 5000]))}",
            None if chance.random() < 0.15 else chance.randbytes(1000),
            time_ms + i,
        )
        for i in range(count)
    ]


def write_past(old, producer, chance):
    began = int(time.time() * 1000) - HOURS * HOUR
    for hour in range(HOURS):
        for name in TOPICS:
            if name not in ("payments", "idle"):
                old.send(name, new_records(chance, began + hour * HOUR))
    old.send("idle", new_records(chance, began, 60))
    for hour in range(0, HOURS, 5):
        producer.begin_transaction()
        old.send("payments", new_records(chance, began + hour * HOUR, 30), producer)
        (producer.commit_transaction if hour % 20 else producer.abort_transaction)()


def await_copy(sides, name):
    last = list(sides[OLD].read(name).values())[-1:]
    wait_until(f"the copy of {name}", lambda: {*last} <= {*sides[NEW].read(name).values()})


def expire(side, name, retention):
    side.configure(name, retention)
    wait_until(f"retention in {name}", lambda: side.ends(name)[0] > 0)


def compact(side, name, hours):
    """Only a later cleaning removes the tombstones that this one passes."""
    before = len(side.read(name))
    settings = {"min.cleanable.dirty.ratio": 0, "delete.retention.ms": 0}
    side.configure(name, settings | {"min.compaction.lag.ms": hours * HOUR})
    wait_until(f"compaction in {name}", lambda: len(side.read(name)) < before)


def age(sides, chance):
    """MirrorMaker 2 must be running."""
    for name, topic in TOPICS.items():
        wait_until(f"the topic old.{name}", lambda name=name: sides[NEW].has(name), 300)
        sides[NEW].configure(name, {"segment.ms": topic.segment_hours[NEW] * HOUR})
    producer = sides[OLD].transactional_producer()
    write_past(sides[OLD], producer, chance)
    for name, topic in TOPICS.items():
        await_copy(sides, name)
        for i, side in enumerate(sides):
            if topic.retention:
                expire(side, name, topic.retention)
            for hours in topic.cleanings[i]:
                compact(side, name, hours)
    sides[OLD].delete_records("payments", 200)
    sides[OLD].delete_records("purged", HOURS * PER_HOUR)
    expire(sides[NEW], "idle", BY_TIME)
    # Young records, which are not copied, keep the only segment alive in the source.
    producer.begin_transaction()
    sides[OLD].send("idle", new_records(chance, int(time.time() * 1000)), producer)
    producer.abort_transaction()
    sides[OLD].configure("idle", BY_TIME)
