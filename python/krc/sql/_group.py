"""Reads the group's offsets, and keeps a marked copy of the rows in them."""

import time
from collections.abc import Iterable, Mapping

from .. import CommittedOffset, Consumer, errors
from ._failures import log
from ._losses import UNREAD
from ._marks import MARK, is_marked
from ._source import TEMPORARY_ERRORS
from ._tables import Place, Row

Offsets = Mapping[Place, CommittedOffset | None]

SILENCE_SECONDS = 1.0  # one review asks several times, but waits for a dead coordinator only once
# A run with an end needs its time for polls, which decide when it gives up.
JOB_SILENCE_SECONDS = 60.0


class Group:
    def __init__(self, consumer: Consumer, has_end: bool) -> None:
        self._has_end = has_end
        self._consumer = consumer
        self._silence: tuple[float, errors.Error] | None = None  # its end, and its cause
        self._copy_failures = 0  # in a row

    def offsets(self, places: Iterable[Place]) -> Offsets:
        if self._silence and time.monotonic() < self._silence[0]:
            raise self._silence[1]
        try:
            offsets = self._consumer.committed(places)
        except TEMPORARY_ERRORS as error:
            is_repeated = self._has_end and self._silence is not None
            seconds = JOB_SILENCE_SECONDS if is_repeated else SILENCE_SECONDS
            self._silence = time.monotonic() + seconds, error
            raise
        self._silence = None
        return offsets

    def copy(self, rows: Mapping[Place, Row], is_last: bool) -> bool:
        """Returns whether it has worked.  The rows decide, so saving goes on after a failure."""
        if is_last and self._silence and self._silence[0] > time.monotonic() + SILENCE_SECONDS:
            self._silence = None
        try:
            places = [place for place in self._consumer.assignment() if place in rows]
            offsets = {
                place: (rows[place].checkpoint.next_offset, MARK)
                for place, now in self.offsets(places).items()
                if not now or now.offset != rows[place].checkpoint[0] or not is_marked(now)
                if now or rows[place].checkpoint != UNREAD
            }
            if offsets:
                self._consumer.commit_exactly(offsets)
            self._copy_failures = 0
        except errors.Error as error:
            self._copy_failures += 1  # a rebalance or a recreated topic explains one or two
            report = log.warning if self._copy_failures % 20 == 3 or is_last else log.debug
            report("records are saved, but the group's offsets do not follow: %s", error)
        return self._copy_failures == 0
