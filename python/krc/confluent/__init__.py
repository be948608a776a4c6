"""confluent-kafka's Consumer, on krc.  docs/consume/confluent.md lists the differences."""

# _settings.py    the configuration and its defaults
# _errors.py      krc's errors and events as KafkaError
# _client.py      the handle, and what polls have to tell; python/cursor.c makes the messages
# _offsets.py     stored offsets and commits
# _starts.py      the commit of a start that the next run would choose differently
# _assignment.py  what is read
# _group.py       the subscription, and the callbacks of a rebalance
# _cluster.py     metadata and watermarks
# _brokers.py     failed connections and throttling
# _statistics.py  the report for stats_cb
# _timers.py      what Python does at intervals
# _consumer.py    the class
# _install.py     install(), and the consumers that confluent-kafka builds on the class
# __main__.py     python -m krc.confluent

try:
    from confluent_kafka import (
        OFFSET_BEGINNING,
        OFFSET_END,
        OFFSET_INVALID,
        OFFSET_STORED,
        KafkaError,
        KafkaException,
        TopicPartition,
    )
except ModuleNotFoundError as missing:
    raise ModuleNotFoundError(
        "krc.confluent uses classes of confluent-kafka: install that, or krc "
        "with the extra [confluent]",
        name=missing.name,
    ) from missing

from .._lists import Message
from ._consumer import Consumer
from ._install import DeserializingConsumer, install

__all__ = [
    "OFFSET_BEGINNING",
    "OFFSET_END",
    "OFFSET_INVALID",
    "OFFSET_STORED",
    "Consumer",
    "DeserializingConsumer",
    "KafkaError",
    "KafkaException",
    "Message",
    "TopicPartition",
    "install",
]
