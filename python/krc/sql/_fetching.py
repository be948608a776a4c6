"""Tells whether a partition's high watermark is recent enough to show that nothing is unread.

Only polls keep the consumer fetching.  After a slow handler, it first reads responses that have
waited, in the socket or from its heartbeat thread, and those say nothing about the time since.
"""

import math
from collections.abc import Callable

from .. import Stats
from ._tables import Place

ABSENCE_SECONDS = 0.5  # a shorter time between two polls is no interruption
BACKLOG_SECONDS = 0.25  # a response that is read so soon after an absence may have waited
NOTICE_SECONDS = 6.0  # a member notices a deletion within two reviews


class Fetching:
    def __init__(self, stats: Stats, fetch_wait: float, clock: Callable[[], float]) -> None:
        self._stats, self._age_max, self._clock = stats, fetch_wait + NOTICE_SECONDS, clock
        self._polled_at = clock()
        self._absent_from = self._absent_until = -math.inf  # the latest absence
        self._sought_at: dict[Place, float] = {}
        self._ages: tuple[float, dict[tuple[str | None, int | None], float]] | None = None

    def __enter__(self) -> None:
        """The polls of one round begin."""
        self.note_absence()
        self._ages = None

    def __exit__(self, *_: object) -> None:
        self._polled_at, self._ages = self._clock(), None

    def note_absence(self) -> None:
        if (now := self._clock()) - self._polled_at > ABSENCE_SECONDS:
            self._absent_from, self._absent_until = self._polled_at, now

    def note_seek(self, place: Place) -> None:
        self._sought_at[place] = self._clock()

    def _fetched_at(self, place: Place) -> float:
        if self._ages is None:  # a rebalance asks for each of its partitions
            samples = self._stats.samples()
            ages = [it for it in samples if it.name == "krc_partition_fetch_age_seconds"]
            self._ages = self._clock(), {(it.topic, it.partition): it.value for it in ages}
        now, ages_by_place = self._ages
        return now - ages_by_place.get(place, 0.0)

    def is_recent(self, place: Place) -> bool:
        fetched_at = self._fetched_at(place)
        if self._clock() - fetched_at > self._age_max:
            return False
        if self._sought_at.get(place, -math.inf) >= self._absent_from:
            return True  # the seek has discarded any response from before
        return fetched_at > self._absent_until + BACKLOG_SECONDS
