"""Gives a partition its first row."""

import contextlib
import time
from collections.abc import Mapping

from .. import EARLIEST, STORED, Checkpoint, Consumer, errors
from ._failures import log
from ._group import Offsets
from ._retries import names_of
from ._source import GROUP_TIMEOUT_MS, Source, checkpoints_at, in_one_thread
from ._tables import Place, Row, Tables

LEADER_SECONDS = GROUP_TIMEOUT_MS / 1000  # how long one attempt waits for the partitions' leaders
SAVING_SECONDS = 15.0  # other topics get this long between two attempts


class Starts:
    def __init__(self, source: Source, is_member: bool) -> None:
        self._source, self._is_member = source, is_member
        self._retry_at: dict[str, float] = {}  # for topics whose first start waits for a leader
        self._chosen: dict[Place, Checkpoint] = {}  # meanwhile, "latest" must not move on
        self._late_topics: set[str] = set()  # these are read from their start under any policy

    @property
    def is_waiting(self) -> bool:
        return bool(self._retry_at)

    def note_assignment(self, topic: str) -> None:
        """Outside a group, only partitions that appear later are announced."""
        if not self._is_member:
            self._late_topics.add(topic)

    def those_due(self, places: list[Place], is_busy: bool) -> list[Place]:
        """Takes the partitions that are not placed, and leaves out the topics that must wait.
        `is_busy`: the run needs the time between two attempts for its polls."""
        topics, now = {topic for topic, _ in places}, time.monotonic()
        self._chosen = {place: at for place, at in self._chosen.items() if place[0] in topics}
        self._retry_at = {
            topic: at
            for topic, at in self._retry_at.items()
            if topic in topics and is_busy and now < at
        }
        return [place for place in places if place[0] not in self._retry_at]

    def insert(
        self,
        topic: str,
        offsets: Offsets,
        rows: Mapping[Place, Row],
        tables: Tables,
        scout: Consumer,
    ) -> dict[Place, Row]:
        """Inserts a row for each partition of the topic that lacks one, or for none: a partition
        that was left out would later count as a new one, and start at 0."""
        new = {p: offset for p, offset in offsets.items() if p[0] == topic and p not in rows}
        if known := next((p for p in offsets if p[0] == topic and p in rows), None):
            scout.assign(*known, start=0)
            scout.seek_checkpoint(*known, rows[known].checkpoint)  # is it this cluster?
            scout.unassign(*known)
        if known or (topic in self._late_topics and not any(new.values())):
            starts = checkpoints_at(scout, dict.fromkeys(new, 0 if known else EARLIEST))
        else:
            starts = in_one_thread(lambda: self._locate(scout, new), scout.close)
        if missing := [place for place in new if place not in starts]:
            self._retry_at[topic] = time.monotonic() + SAVING_SECONDS
            log.warning(
                '%sno leader has responded, so the first start of "%s" waits; check the brokers',
                names_of(missing),
                topic,
            )
            return {}
        return tables.insert(starts)

    def _locate(self, scout: Consumer, offsets: Offsets) -> dict[Place, Checkpoint]:
        is_cluster = self._source.is_cluster
        by_policy = {place for place, offset in offsets.items() if is_cluster and not offset}
        self._choose(scout, sorted(by_policy - self._chosen.keys()))
        starts = {place: at for place, at in self._chosen.items() if place in by_policy}
        # Like krc.Consumer, a member reads log directories from their start.
        start = EARLIEST if self._is_member and not is_cluster else STORED
        return starts | checkpoints_at(scout, dict.fromkeys(offsets.keys() - by_policy, start))

    def _choose(self, scout: Consumer, places: list[Place]) -> None:
        """A poll applies auto.offset.reset with one request, and `until` keeps it from reading."""
        for place in places:
            scout.assign(*place, start=STORED, until=0)
        if places:
            scout.poll(LEADER_SECONDS)
        for place in places:
            if scout.ended or scout.position(*place).position is not None:
                with contextlib.suppress(errors.StateError):  # the scout has given up on its leader
                    self._chosen[place] = scout.checkpoint(*place)
        for place in places:
            scout.unassign(*place)
