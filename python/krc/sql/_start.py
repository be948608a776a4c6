"""Decides where each assigned partition continues, and gives it a row if it has none."""

import shlex
import time

from .. import EARLIEST, STORED, Checkpoint, CommittedOffset, Consumer, errors
from ._failures import log
from ._retries import names_of
from ._source import GROUP_TIMEOUT_MS, MARK, Source, in_one_thread, partitions_of
from ._tables import Place, Row, Tables

LEADER_SECONDS = GROUP_TIMEOUT_MS / 1000  # how long one attempt waits for the partitions' leaders
SAVING_SECONDS = 15.0  # other topics get this long between two attempts


class Starts:
    def __init__(self, source: Source, is_member: bool) -> None:
        self._source, self._is_member = source, is_member
        self._retry_at: dict[str, float] = {}  # for topics whose first start waits for a leader
        self._chosen: dict[Place, Checkpoint] = {}  # meanwhile, "latest" must not move on

    @property
    def is_waiting(self) -> bool:
        return bool(self._retry_at)

    def rows_of(self, assigned: list[Place], tables: Tables) -> dict[Place, Row]:
        """Returns the rows at which these partitions continue.  Those that must wait have none."""
        rows = tables.read()
        topics = {place[0] for place in assigned if place not in rows}
        has_others = any(place in rows for place in assigned)
        self._retry_at = {topic: at for topic, at in self._retry_at.items() if topic in topics}
        self._chosen = {place: at for place, at in self._chosen.items() if place[0] in topics}
        for topic in sorted(topics):
            if has_others and time.monotonic() < self._retry_at.get(topic, 0):
                continue
            self._retry_at.pop(topic, None)
            if starts := self._find(topic, tables):
                tables.insert(starts)
            rows = tables.read()
        return {place: rows[place] for place in assigned if place in rows}

    def _find(self, topic: str, tables: Tables) -> dict[Place, Checkpoint]:
        """Returns a checkpoint for each partition of the topic that has no row, or for none: a
        partition that was left out would later count as a new one, and start at 0."""
        source = self._source
        with source.scout() as scout:
            places = partitions_of(scout, topic)
            offsets = scout.committed(places)
            rows = tables.read()  # after the offsets, because members write them in the other order
            known = [place for place in places if place in rows]
            if known:
                scout.assign(*known[0], start=0)
                scout.seek_checkpoint(*known[0], rows[known[0]].checkpoint)  # is it this cluster?
                scout.unassign(*known[0])
            elif any(offset and MARK in offset.metadata for offset in offsets.values()):
                raise lost_rows(source.group, topic)
            # Like krc.Consumer, a member reads log directories from their start.
            start = (
                0 if known else EARLIEST if self._is_member and not source.is_cluster else STORED
            )
            new = {place: offsets[place] for place in places if place not in rows}
            starts = in_one_thread(lambda: self._locate(scout, new, start), scout.close)
        if missing := [place for place in new if place not in starts]:
            self._retry_at[topic] = time.monotonic() + SAVING_SECONDS
            log.warning(
                '%sno leader has responded, so the first start of "%s" waits; check the brokers',
                names_of(missing),
                topic,
            )
            return {}
        return starts

    def _locate(
        self, scout: Consumer, offsets: dict[Place, CommittedOffset | None], start: int
    ) -> dict[Place, Checkpoint]:
        needs_leaders = self._source.is_cluster and start == STORED
        by_policy = {place for place, offset in offsets.items() if needs_leaders and not offset}
        self._choose(scout, sorted(by_policy - self._chosen.keys()))
        starts = {place: at for place, at in self._chosen.items() if place in by_policy}
        # No poll may check a group's offsets, because the losses that it found would go unrecorded.
        others = [place for place in offsets if place not in by_policy]
        for place in others:
            scout.assign(*place, start=start)
        return starts | {place: scout.checkpoint(*place) for place in others}

    def _choose(self, scout: Consumer, places: list[Place]) -> None:
        """A poll applies auto.offset.reset with one request, and `until` keeps it from reading."""
        for place in places:
            scout.assign(*place, start=STORED, until=0)
        if places:
            scout.poll(LEADER_SECONDS)
        for place in places:
            if scout.ended or scout.position(*place).position is not None:
                self._chosen[place] = scout.checkpoint(*place)


def lost_rows(group: str, topic: str) -> errors.Error:
    which = f"-g {shlex.quote(group)} -t {topic}"
    return errors.MismatchError(
        f'group "{group}" has saved records of "{topic}" with krc.sql, but the database has lost '
        "the topic's rows in krc_checkpoints: connect to the right database, or restore the rows. "
        "If only these rows are gone, stop all members, and continue at the group's offsets, which "
        f"these commands free of their mark: krc offsets export {which} > offsets.csv && "
        f"krc offsets delete {which} --execute && "
        f"krc offsets import {which} --execute offsets.csv; "
        "the records that were saved since the last copy to the group then repeat: none after a "
        "clean stop, and otherwise usually those of three seconds. Only if the results are gone, "
        f"too, run krc offsets delete {which} --execute, and auto.offset.reset chooses the start"
    )
