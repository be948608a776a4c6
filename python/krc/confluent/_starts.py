"""Commits the starts that "latest" or "by_duration" has chosen.  All of it needs the handle.

The next run would choose a later start for a partition without a committed offset, and so skip what
has arrived in between.  A program that never commits is only looking, so nothing is stored for it.
"""

import logging
from collections.abc import Callable, Collection

from .. import errors
from .._lists import monotonic
from .._native import lib
from .._partitions import Place, committed_offsets, exact_rows
from ._client import Client

# Seconds.  The program has not asked for these commits, so an outage must not hold it up for long.
PATIENCE = 2
RETRY_PAUSE = 5


class Starts:
    def __init__(
        self,
        client: Client,
        has_lost: Callable[[Collection[Place]], bool],
        on_store: Callable[[Place], object],
    ) -> None:
        self.client, self.settings = client, client.settings
        self._has_lost, self._on_store = has_lost, on_store
        self._program_commits = self.settings.commits
        # The partitions that may have no committed offset, and their lowest start before a seek.
        self._due: dict[Place, int | None] = {}
        self._retry_at = 0.0  # 0 unless the last attempt has failed

    def add(self, place: Place) -> None:
        if self.settings.keeps_starts:
            self._due[place] = None

    def before_seek(self, place: Place) -> None:
        if place in self._due and (start := self._lowest(place)) is not None:
            self._due[place] = start

    def begin_history(self, place: Place, is_recreated: bool) -> None:
        """The offsets of the earlier log mean nothing in the new one."""
        for one in self._due:
            if one == place or (is_recreated and one[0] == place[0]):
                self._due[one] = None

    def before_commit(self) -> None:
        self._program_commits = True
        self.store()

    def remove(self, places: Collection[Place]) -> None:
        self._store(self._due.keys() & places)
        for place in places:
            self._due.pop(place, None)

    def store(self) -> None:
        if self._due and monotonic() >= self._retry_at:
            self._store([*self._due])

    def _lowest(self, place: Place) -> int | None:
        """None: the start is not known yet, or the partition needs none."""
        if (at := self.client.position(place)) is None:
            return None
        if at.committed >= 0:
            self._due.pop(place, None)
            return None
        starts = self._due.get(place), getattr(at.read, "from") if at.position >= 0 else None
        return min((start for start in starts if start is not None), default=None)

    def _store(self, places: Collection[Place]) -> None:
        if not self._program_commits:
            return
        starts = {place: start for place in places if (start := self._lowest(place)) is not None}
        if not starts or self._has_lost(starts):
            return
        try:
            self.client.within(PATIENCE, self._commit, starts)
        except errors.Error as error:
            if not self._retry_at:
                reason = "cannot commit the start of a partition, so a restart may skip records: %s"
                self.settings.logger.log(logging.WARNING, reason, error)
            self._retry_at = monotonic() + RETRY_PAUSE
        else:
            self._retry_at = 0
            for place in starts:
                self._due.pop(place, None)

    def _commit(self, starts: dict[Place, int]) -> None:
        """Another client may have committed since libkrc has looked."""
        found = committed_offsets(self.client.call, starts)
        missing = {place: start for place, start in starts.items() if found[place] is None}
        if missing and not self._has_lost(missing):
            for place in missing:
                self._on_store(place)
            self.client.call(lib.krc_commit_exactly, exact_rows(missing), len(missing))
