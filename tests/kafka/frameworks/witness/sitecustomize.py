"""Python imports this at its start.  It counts the records that krc.confluent gets from libkrc."""

import atexit
import sys

from krc._lists import Cursor, Message
from krc.confluent._client import Client

seen: list[Message | None] = []


def poll(client: Client, timeout: float) -> Message | None:
    seen.append(message := Cursor.poll(client, timeout))
    return message


def poll_into(client: Client, messages: list[Message], most: int, timeout: float) -> None:
    Cursor.poll_into(client, messages, most, timeout)
    seen.extend(messages)


@atexit.register
def report() -> None:
    count = sum(message is not None and message.error() is None for message in seen)
    print(f"krc has read {count} records", file=sys.stderr)


Client.poll, Client.poll_into = poll, poll_into
