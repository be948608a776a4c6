"""Names and values of properties, as librdkafka's consumer reads them."""

import os
import re

# One dict often serves a producer and a consumer.
FOR_PRODUCERS = re.compile(
    r"""(request\.required\.)?acks | batch\.(size|num\.messages) | compression\.(codec|level|type)
    | (delivery|message|request|transaction)\.timeout\.ms | delivery\.report\.only\.error
    | enable\.(gapless\.guarantee|idempotence) | (sticky\.partitioning\.)?linger\.ms
    | (message\.send\.max\.)?retries | partitioner | produce\.offset\.report | queuing\.strategy
    | queue\.buffering\.(backpressure\.threshold|max\.(kbytes|messages|ms)) | transactional\.id""",
    re.VERBOSE,
)
# These keep "topic.": it is part of their name, or they would become another property.
TOPIC_PREFIX = re.compile(r"^topic\.(?!metadata\.|blacklist|(enable\.)?auto\.)")
NUMBER = re.compile(r"\s*(?:(0x[0-9a-f]+)|([-+]?\d+)(?:\.\d*)?)\s*", re.IGNORECASE)


def name_of(name: str) -> str:
    return TOPIC_PREFIX.sub("", name)


def text_of(name: str, value: object) -> str:
    if isinstance(value, (bytes, os.PathLike)):
        value = os.fsdecode(value)
    elif isinstance(value, float) and value.is_integer():
        value = int(value)
    text = str(value).lower() if isinstance(value, bool) else str(value)
    if name.endswith((".ms", "bytes")) and (number := NUMBER.fullmatch(text)):
        text = str(int(number[1], 16) if number[1] else int(number[2]))
    if (name, text) == ("connections.max.idle.ms", "0"):
        return "-1"  # never
    return text.lstrip()


DEBUG_CONTEXTS = {
    "all": "all",
    "protocol": "all",
    "generic": "broker",
    "broker": "broker",
    "feature": "broker",
    "security": "security",
    "metadata": "metadata",
    "topic": "metadata",
    "cgrp": "group",
    "assignor": "group",
    "consumer": "group,store",
    "fetch": "fetch",
    "msg": "fetch",
}


def trace_of(debug: str) -> str:
    """librdkafka's `debug` as krc's `trace`.  Contexts that krc does not have are left out."""
    contexts = (word.strip().lower() for word in debug.split(","))
    return ",".join(DEBUG_CONTEXTS[name] for name in contexts if name in DEBUG_CONTEXTS)
