"""The bounds of read() and replay(), which may be times."""

import logging
import time
from collections.abc import Callable, Iterator, Sequence
from datetime import datetime, timedelta, timezone

from . import _native
from ._calls import Config, log, start_or_end, text, whole
from ._consumer import Consumer
from ._findings import Findings
from ._handle import exclusive
from ._native import lib
from ._types import STORED, Account, Event, EventType, Kind, until_time

FUTURE_SECONDS = 10  # an earlier end is waited for in silence
SHORT_RANGE = "window-unproven"


def bound(value: int | datetime, name: str) -> int:
    """An offset, or a time in the form of until_time(), rounded up to a millisecond."""
    if not isinstance(value, datetime):
        return start_or_end(whole(value, f"{name}, if not a datetime,"), name)
    epoch = datetime.fromtimestamp(0, timezone.utc)
    moment = datetime.combine(value.date(), value.timetz()).astimezone()  # pandas refuses if naive
    return until_time(max(0, -((epoch - moment) // timedelta(milliseconds=1))))


def is_time(bound: int) -> bool:
    return bound < STORED


def announce_future(config: Config, until: int) -> None:
    """A call that looks as if it reads what exists would otherwise seem to hang."""
    seconds = (until - until_time(0)) / 1000 - time.time()
    if is_time(until) and seconds > FUTURE_SECONDS and config.has("bootstrap.servers"):
        log.warning(
            "until is in the future, so reading waits for new records for %d more seconds; to stop "
            "at the present end, leave it out",
            seconds,
        )


@exclusive
def window_starts(
    consumer: Consumer, partitions: Sequence[tuple[str, int]], start: int, until: int
) -> list[int]:
    """The start of each partition, whose topic must be loaded.  It may wait, and raise events."""
    if not is_time(start):
        return [start] * len(partitions)
    kind, time_ms = _native.OFFSET_FOR_TIME, start - until_time(0)
    return ask(consumer, lib.krc_list_window_starts, partitions, kind, time_ms, until)


@exclusive
def list_offsets(
    consumer: Consumer, partitions: Sequence[tuple[str, int]], kind: int, time_ms: int = 0
) -> list[int]:
    """One kind of offset of each partition, whose topic must be loaded; -1 if it is unknown."""
    return ask(consumer, lib.krc_list_offsets, partitions, kind, time_ms)


def ask(
    consumer: Consumer,
    function: Callable[..., int],
    partitions: Sequence[tuple[str, int]],
    kind: int,
    time_ms: int,
    *more: int,
) -> list[int]:
    queries = (_native.OffsetQuery * len(partitions))(
        *(_native.OffsetQuery(text(topic), number, kind, time_ms) for topic, number in partitions)
    )
    consumer._long_call(function, queries, len(queries), *more)
    for query in queries:
        if query.error.code < 0:
            raise consumer._config.failure_of(query.error)
    return [query.offset for query in queries]


def range_shortfalls(findings: Findings, since: int) -> Iterator[Event]:
    """What window_starts() has found missing, for a consumer that does not read the range."""
    for found in [one for one in findings if one.name == SHORT_RANGE][since:]:
        yield Event(EventType.NOTE, found.topic or "", found.partition, None, None,
                    Account(*[0] * 8), found.message, Kind.WINDOW_UNPROVEN, logging.ERROR)
