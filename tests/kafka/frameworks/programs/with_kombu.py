"""Sends numbers through a queue of kombu, which has an envelope of its own, and prints them."""

import os

from kombu import Connection

servers, topic, count = os.environ["SERVERS"], os.environ["TOPIC"], int(os.environ["COUNT"])

with Connection(f"confluentkafka://{servers}") as connection:
    queue = connection.SimpleQueue(f"{topic}-queue")
    for number in range(count):
        queue.put(number)
    for _ in range(count):
        message = queue.get(timeout=120)
        print(message.payload)
        message.ack()
