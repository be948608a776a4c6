"""Lets one partition wait at a record that cannot be saved yet, while the others continue."""

from collections.abc import Mapping
from typing import NamedTuple

from .. import Record, errors
from ._failures import first_line
from ._log import SAFE, log
from ._retries import PAUSE_SECONDS_MAX, ROUTINE_SECONDS
from ._tables import Place, Row

PAUSE_SECONDS_MIN = 0.05


class Wait(NamedTuple):
    offset: int
    row: Row  # when the wait began; after a truncation, it may be beyond `offset`
    since: float
    resume_at: float | None  # None: the partition is being read again


class Waits:
    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._waits: dict[Place, Wait] = {}

    def is_paused(self, place: Place) -> bool:
        return place in self._waits and self._waits[place].resume_at is not None

    def begin(self, record: Record, row: Row, request: Exception, now: float) -> None:
        """Each record has `retry_seconds` of its own.  After those, this raises StoreError."""
        place = record.topic, record.partition
        last = self._waits.get(place)
        since = last.since if last and last.offset == record.offset else now
        what = f"{record.topic}-{record.partition}: the record at offset {record.offset}"
        reason = request.__cause__ or request.__context__
        why = f"TryLater after {first_line(reason)}" if reason else "TryLater"
        if (elapsed := now - since) > self._seconds:
            raise errors.StoreError(
                f"{what} has waited for {self._seconds:g} s (retry_seconds): {why}; {SAFE}, and "
                "the next run tries it again"
            ) from request
        report = log.info if elapsed < ROUTINE_SECONDS else log.warning
        report("%s waits: %s", what, why)
        pause = min(max(elapsed, PAUSE_SECONDS_MIN), PAUSE_SECONDS_MAX)
        self._waits[place] = Wait(record.offset, row, since, now + pause)

    def take_due(self, now: float, rows: Mapping[Place, Row]) -> list[Place]:
        """Returns the partitions whose pauses are over.  A wait ends when the row has passed it."""
        due = []
        for place, wait in list(self._waits.items()):
            row = rows.get(place, wait.row)
            if row != wait.row and row.checkpoint.next_offset > wait.offset:
                del self._waits[place]
                due.append(place)
            elif wait.resume_at is not None and wait.resume_at <= now:
                self._waits[place] = wait._replace(resume_at=None)
                due.append(place)
        return due
