"""Python imports this at its start.  It counts the records that krc.confluent gets from libkrc."""

import atexit
import sys

from krc._lists import Cursor, Message
from krc.confluent._client import Client

seen: list[Message | None] = []


def poll(client: Client, consumer: object, timeout: float) -> Message | None:
    seen.append(message := Cursor.poll(client, consumer, timeout))
    return message


def poll_into(client: Client, consumer: object, messages: list[Message], *limits: float) -> None:
    Cursor.poll_into(client, consumer, messages, *limits)
    seen.extend(messages)


@atexit.register
def report() -> None:
    count = sum(message is not None and message.error() is None for message in seen)
    print(f"krc has read {count} records", file=sys.stderr)


Client.poll, Client.poll_into = poll, poll_into
