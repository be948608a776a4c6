"""Paused partitions do not keep the others from being read."""

import time
from collections import defaultdict

import pytest

import krc

PARTITIONS, RECORDS, SLICE = 8, 20, 5
PROPERTIES = {
    "max.poll.records": SLICE,
    "buffered.max.bytes": 100_000,
    "fetch.max.bytes": 30_000,
    "max.partition.fetch.bytes": 30_000,
    "fetch.max.wait.ms": 5,
}


@pytest.mark.parametrize("producer", [0, 7])
@pytest.mark.parametrize("slices", [1, RECORDS // SLICE])
def test_a_pause_inside_a_batch_starves_nobody(brokers, slices, producer):
    brokers.tell("create t", PARTITIONS)
    for partition in range(PARTITIONS):
        brokers.tell("produce t", partition, producer, 0, *["k", "v" * 1000] * RECORDS)
        brokers.tell("produce t", partition, producer, 0, "k", "last")
        if producer:
            brokers.tell("mark t", partition, producer, 1)
    offsets, paused = defaultdict(list), set()
    with krc.Consumer({"bootstrap.servers": brokers.address, **PROPERTIES}) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        deadline = time.monotonic() + 10
        while len(paused) < PARTITIONS and time.monotonic() < deadline:
            if batch := consumer.poll(1):
                assert batch.partition not in paused
                offsets[batch.partition] += batch.offsets()
                if len(offsets[batch.partition]) == slices * SLICE:
                    consumer.pause("t", batch.partition)
                    paused.add(batch.partition)
        assert len(paused) == PARTITIONS
        for partition in paused:
            consumer.resume("t", partition)
        for batch in consumer:
            offsets[batch.partition] += batch.offsets()
    assert all(found == [*range(RECORDS + 1)] for found in offsets.values())
