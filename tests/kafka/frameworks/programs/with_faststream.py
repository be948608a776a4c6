"""A FastStream application that prints each record."""

import asyncio
import os

from faststream import AckPolicy, FastStream
from faststream.confluent import KafkaBroker

servers, topic, count = os.environ["SERVERS"], os.environ["TOPIC"], int(os.environ["COUNT"])
broker, seen = KafkaBroker(servers, logger=None), []
app = FastStream(broker, logger=None)


@broker.subscriber(topic, group_id=topic, auto_offset_reset="earliest", ack_policy=AckPolicy.ACK)
async def handle(number: int) -> None:
    print(number)
    seen.append(number)
    if len(seen) == count:
        app.exit()


asyncio.run(app.run())
