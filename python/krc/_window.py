"""The bounds of read() and replay(), which may be times."""

import time
from collections.abc import Sequence
from datetime import datetime, timedelta, timezone
from typing import Any

from . import _native
from ._calls import Config, integer, log, start_or_end, text, texts, whole
from ._consumer import Consumer
from ._handle import exclusive
from ._native import lib
from ._types import EARLIEST, LATEST, STORED, until_time

FUTURE_SECONDS = 10  # an earlier end is waited for in silence
LIKELY_TIMES = range(10**12, 4 * 10**12)  # in milliseconds, the years 2001 to 2096
NAMED_STARTS = {
    STORED: _native.START_DEFAULT,
    EARLIEST: _native.START_EARLIEST,
    LATEST: _native.START_LATEST,
}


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
    elif until in LIKELY_TIMES and config.has("bootstrap.servers"):
        log.warning(
            "until=%d is an offset, so reading waits until each partition has that many records; "
            "for a time, pass a datetime",
            until,
        )


def range_of(start: int, until: int) -> _native.ReplayRange:
    """The library's form of two results of bound()."""
    if is_time(start):
        return _native.ReplayRange(_native.START_TIME, start - until_time(0), integer(until))
    kind = NAMED_STARTS.get(start, _native.START_OFFSET)
    return _native.ReplayRange(kind, integer(max(start, 0)), integer(until))


@exclusive
def list_starts(
    consumer: Consumer, topics: Sequence[str], start: int, until: int
) -> dict[tuple[str, int], int]:
    """The partitions of names and patterns, with their starts.  It may wait, and raise events."""
    starts: dict[tuple[str, int], int] = {}

    def take(_: object, found: Any) -> None:
        starts[found.contents.topic.decode(), found.contents.partition] = found.contents.start

    wanted, callback = range_of(start, until), _native.RangeFn(take)
    consumer._long_call(lib.krc_list_ranges, texts(topics), len(topics), wanted, callback, None)
    return starts


@exclusive
def list_offsets(
    consumer: Consumer, partitions: Sequence[tuple[str, int]], kind: int, time_ms: int = 0
) -> list[int]:
    """One kind of offset of each partition, whose topic must be loaded; -1 if it is unknown."""
    queries = (_native.OffsetQuery * len(partitions))(
        *(_native.OffsetQuery(text(topic), number, kind, time_ms) for topic, number in partitions)
    )
    consumer._long_call(lib.krc_list_offsets, queries, len(queries))
    for query in queries:
        if query.error.code < 0:
            raise consumer._config.failure_of(query.error)
    return [query.offset for query in queries]
