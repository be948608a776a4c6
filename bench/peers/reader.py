"""Reads partition 0 from Python, and prints a count and a sum: reader.py SERVER TOPIC WAY"""
import sys

SERVER, TOPIC, WAY = sys.argv[1:]


def krc_consumer():
    import krc
    consumer = krc.Consumer({"bootstrap.servers": SERVER})
    consumer.assign(TOPIC, 0, until=krc.PRESENT_END)
    return consumer


def of_bytes(batch):
    return len(batch), sum(batch.offsets()) + sum(map(len, batch.value_bytes()))


def of_records(batch):
    return len(batch), sum(record.offset + len(record.value) for record in batch)


def with_asyncio():
    import asyncio

    async def read():
        return [of_bytes(batch) async for batch in krc_consumer()]
    return asyncio.run(read())


WAYS = {"krc": lambda: map(of_bytes, krc_consumer()),
        "krc, records": lambda: map(of_records, krc_consumer()),
        "krc, asyncio": with_asyncio}
print(*map(sum, zip(*WAYS[WAY]())))
