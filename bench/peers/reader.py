"""Reads partition 0 from Python, and prints a count and a sum: reader.py SERVER TOPIC WAY"""
import sys

SERVER, TOPIC, WAY = sys.argv[1:]


def krc_consumer():
    import krc
    consumer = krc.Consumer({"bootstrap.servers": SERVER})
    consumer.assign(TOPIC, 0, until=krc.PRESENT_END)
    return consumer


def of_views(batch):
    return len(batch), sum(batch.offsets()) + sum(map(len, batch.values()))


def of_bytes(batch):
    return len(batch), sum(batch.offsets()) + sum(map(len, batch.value_bytes()))


def of_records(batch):
    return len(batch), sum(record.offset + len(record.value) for record in batch)


def with_asyncio():
    import asyncio

    async def read():
        return [of_bytes(batch) async for batch in krc_consumer()]
    return asyncio.run(read())


def confluent_consumer():
    import confluent_kafka
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": SERVER, "group.id": "unused", "enable.auto.commit": False,
        "enable.auto.offset.store": False, "enable.partition.eof": True, "fetch.wait.max.ms": 10,
        "fetch.queue.backoff.ms": 10})
    consumer.list_topics(TOPIC)
    consumer.assign([confluent_kafka.TopicPartition(TOPIC, 0, 0)])
    return consumer


def with_consume():
    from confluent_kafka import Message
    consumer, ended = confluent_consumer(), False
    while not ended:
        messages = consumer.consume(1000, 0.01)
        if ended := messages and messages[-1].error():
            messages.pop()
        yield len(messages), (sum(map(Message.offset, messages)) +
                              sum(map(len, map(Message.value, messages))))


def with_poll():
    consumer, count, total = confluent_consumer(), 0, 0
    while not (message := consumer.poll()).error():
        count += 1
        total += message.offset() + len(message.value())
    yield count, total


WAYS = {"krc": lambda: map(of_bytes, krc_consumer()),
        "krc, views": lambda: map(of_views, krc_consumer()),
        "krc, records": lambda: map(of_records, krc_consumer()),
        "krc, asyncio": with_asyncio,
        "confluent-kafka, consume": with_consume,
        "confluent-kafka, poll": with_poll}
print(*map(sum, zip(*WAYS[WAY]())))
