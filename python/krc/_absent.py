"""Partitions that the checkpoints of a log directory list, and that have no directory."""
from collections.abc import Sequence

from . import _native
from ._calls import log
from ._consumer import Consumer
from ._findings import Findings
from ._native import lib
from ._types import Account, Event, EventType


def absent_partitions(source: Consumer, topics: Sequence[str], until: int,
                      findings: Findings | None) -> Event | None:
    """An event that names them: its type is LOST.  It is logged."""
    wants = _native.Wants(lambda _, topic, _partition: topic.decode() in topics)
    own = Findings()
    for one in (own, findings):
        if one is not None:
            lib.krc_findings_add_absent(one._pointer, source._handle, wants, None, until)
    for found in own:
        log.warning("%s", found.message)
        start = found.from_offset or 0
        return Event(EventType.LOST, found.topic or "",
                     found.partition, start, found.to_offset or start, Account(*[0] * 8),
                     found.message)
    return None
