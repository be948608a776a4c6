"""Prints each record with confluent-kafka's AIOConsumer, whose callbacks call it again."""

import asyncio
import os

from confluent_kafka import TopicPartition
from confluent_kafka.aio import AIOConsumer

servers, topic, count = os.environ["SERVERS"], os.environ["TOPIC"], int(os.environ["COUNT"])
config = {"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "earliest"}


async def on_assign(consumer: AIOConsumer, partitions: list[TopicPartition]) -> None:
    await consumer.assign(partitions)


async def on_revoke(consumer: AIOConsumer, _: list[TopicPartition]) -> None:
    await consumer.commit(asynchronous=False)


async def main() -> None:
    async with AIOConsumer(config | {"enable.auto.commit": False}) as consumer:
        await consumer.subscribe([topic], on_assign=on_assign, on_revoke=on_revoke)
        for _ in range(count):
            print(int((await consumer.poll(120)).value()))


asyncio.run(main())
