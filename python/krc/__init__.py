"""Read Apache Kafka topics exactly as committed, from a cluster or a broker's data folder.

    with krc.Consumer({"bootstrap.servers": "kafka1:9092", "group.id": "billing"}) as consumer:
        consumer.join("orders")
        for batch in consumer:
            for record in batch:
                use(record.offset, record.value)
            consumer.commit(batch)

Resets, losses and what keeps krc waiting are warnings of the logger "krc".
"""
from . import errors
from ._batch import Batch, Record
from ._consumer import Consumer
from ._native import lib as _lib
from ._replay import replay
from ._stats import Stats
from ._types import (EARLIEST, LATEST, NO_END, PRESENT_END, STORED, Account, Event, EventType,
                     LogOffsets, Position, Progress, ReplayResult, Sample, until_time)
from .errors import Error

__version__: str = _lib.krc_version().decode().split()[0]
__all__ = ["EARLIEST", "LATEST", "NO_END", "PRESENT_END", "STORED", "Account", "Batch", "Consumer",
           "Error", "Event", "EventType", "LogOffsets", "Position", "Progress", "Record",
           "ReplayResult", "Sample", "Stats", "errors", "replay", "until_time"]
