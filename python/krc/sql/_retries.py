"""Decides how long to try again.  Each partition has its own clock, so that the success of others
cannot hide one that is stuck."""

import logging
import os
from collections.abc import Callable, Mapping

from .. import errors
from ._failures import SAFE, Cause, Doubt, Overtaken, log
from ._tables import Place, Row

ROUTINE_SECONDS = 3.0  # conflicts that pass sooner deserve no warning
PAUSE_SECONDS_MAX = 2.0
NAMES_MAX = 6
SHRINKS_MAX = 3  # a row's time runs out only after so many chances in smaller transactions


class Retries:
    def __init__(self, seconds: float) -> None:
        self._seconds = seconds
        self._failing_since: float | None = None  # no round has succeeded since then
        self._stuck_since: dict[tuple[Place, Row], float] = {}  # this row has not moved since then
        self._failures: dict[tuple[Place, Row], int] = {}  # of each stuck row

    def succeed(self, is_stuck: Callable[[Place, Row], bool]) -> None:
        self._failing_since = None
        if self._stuck_since:
            self._stuck_since = {it: at for it, at in self._stuck_since.items() if is_stuck(*it)}
            self._failures = {it: self._failures[it] for it in self._stuck_since}

    def fail(
        self, doubt: Doubt, rows: Mapping[Place, Row], now: float, shrinks: bool = False
    ) -> float:
        """`rows` were to be moved.  `shrinks`: the next transaction will be smaller.  Returns the
        seconds to pause, or raises StoreError."""
        if self._failing_since is None or isinstance(doubt, Overtaken):
            self._failing_since = now
        stuck = () if isinstance(doubt, Overtaken) else rows.items()
        clocks = {place: self._stuck_since.setdefault((place, row), now) for place, row in stuck}
        since = min([self._failing_since, *clocks.values()])
        which = names_of([place for place, at in clocks.items() if at == since])
        elapsed = now - since
        self._failures |= {it: self._failures.get(it, 0) + 1 for it in stuck}
        # In a backlog, a partition may have spent its time waiting for its turn.
        has_chance = shrinks and all(self._failures[it] <= SHRINKS_MAX for it in stuck)
        if elapsed > self._seconds and not has_chance:
            raise errors.StoreError(
                f"cannot save records for {self._seconds:g} s (retry_seconds): {which}{doubt}; "
                f"{SAFE}, and the next run continues"
            ) from doubt.__cause__
        is_routine = doubt.cause is not Cause.CONNECTION and elapsed < ROUTINE_SECONDS
        log.log(logging.INFO if is_routine else logging.WARNING, "%s%s; trying again", which, doubt)
        jitter = 0.5 + os.urandom(1)[0] / 512  # two members must not collide again
        return min(elapsed, PAUSE_SECONDS_MAX) * jitter


def names_of(places: list[Place]) -> str:
    names = ", ".join(f"{topic}-{number}" for topic, number in sorted(places)[:NAMES_MAX])
    more = f" and {len(places) - NAMES_MAX} more" if len(places) > NAMES_MAX else ""
    return f"{names}{more}: " if places else ""
