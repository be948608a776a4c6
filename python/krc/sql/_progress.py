"""Keeps a consumer's positions, the database's rows and the group's offsets in step.

A partition is *placed* if the consumer has continued from its row, and all that it has read since
is in `batches` and `losses`.  Any doubt ends that, and whatever a partition delivers until it is
placed again is dropped.
"""

import bisect
import contextlib
from collections.abc import Callable, Iterable

from .. import (
    Batch,
    Consumer,
    Event,
    EventType,
    Position,
    Rebalance,
    Record,
    Stats,
    errors,
)
from ._database import Database
from ._deletions import Deletions
from ._ending import Ending
from ._fetching import Fetching
from ._group import Group
from ._losses import UNREAD, losses_of, vanished_rows
from ._placing import GroupOffsets, Placing
from ._source import Source, in_one_thread
from ._start import Starts
from ._tables import Loss, Place, Row, Tables

Call = Callable[[Database, list[Batch]], None]

OF_GROUP = EventType.ASSIGNED, EventType.REVOKED, EventType.FENCED


def part_before(record: Record, batch: Batch) -> Batch | None:
    """Returns the batch without this record and the later ones of its partition."""
    if (batch.topic, batch.partition) != (record.topic, record.partition):
        return batch
    count = bisect.bisect_left(batch.offsets(), record.offset)
    return batch if count == len(batch) else batch[:count] if count else None


class Progress:
    def __init__(
        self,
        consumer: Consumer,
        source: Source,
        starts: Starts,
        stats: Stats | None,
        group_offsets: GroupOffsets,
        is_member: bool,
        fetching: Fetching,
        ending: Ending,
    ) -> None:
        self._consumer, self._source, self.starts, self._stats = consumer, source, starts, stats
        self.rows: dict[Place, Row] = {}  # of the placed partitions, as this member last saw them
        self.batches: list[Batch] = []
        self.losses: list[Loss] = []
        self.moving: dict[Place, Row] = {}  # the rows of a transaction that has not committed
        self.must_place = True
        self.fetching, self.ending = fetching, ending
        self._has_saved = False  # since the last copy to the group
        self._group = Group(consumer, ending.has_end)
        self._placing = Placing(source, self._group, starts, group_offsets)
        self._deletions = Deletions(
            consumer, source, self._group, is_member, self._complete_row, ending
        )

    # ---- What the consumer delivers

    def is_placed(self, place: Place) -> bool:
        self.must_place |= place not in self.rows
        return place in self.rows

    def take_event(self, event: Event) -> None:
        places = [] if event.partition is None else [(event.topic, event.partition)]
        if event.type is EventType.REVOKED and self._has_saved:
            self.copy_to_group(self.rows)  # if all members are stopping, no successor will
        if event.type in OF_GROUP:
            places = list(event.partitions) if isinstance(event, Rebalance) else places
            if event.type is EventType.REVOKED:
                self._deletions.note_revocation(places)
            self._forget(places)
            for place in places if event.type is EventType.ASSIGNED else ():
                self.must_place = True
                self.starts.note_assignment(place[0])
                with contextlib.suppress(errors.NotFoundError):  # it is lost already
                    self._consumer.pause(*place)  # or it would start at the group's offset
        elif places and self.is_placed(places[0]):
            self.losses += losses_of(event, places[0])

    def _forget(self, places: Iterable[Place]) -> None:
        for place in places:
            self.rows.pop(place, None)
        self.batches = [b for b in self.batches if (b.topic, b.partition) in self.rows]
        self.losses = [loss for loss in self.losses if loss[:2] in self.rows]

    def _unsaved(self) -> set[Place]:
        return {(b.topic, b.partition) for b in self.batches} | {loss[:2] for loss in self.losses}

    def drop_all(self) -> None:
        self._forget(list(self.rows))

    def drop_unsaved(self) -> dict[Place, Row]:
        """Returns the rows that a failed transaction was to move."""
        failed, self.moving = self.moving, {}
        self._forget(self._unsaved() | failed.keys())
        self.must_place = True
        return failed

    def hold_back(self, record: Record) -> None:
        """Pauses the record's partition, and drops this record and the later ones.  If offsets may
        have recurred, the earlier records go too, and the partition continues at its row."""
        place = record.topic, record.partition
        at = self._consumer.checkpoint(*place)._replace(next_offset=record.offset)
        if any(loss[:2] == place for loss in self.losses):
            at, self.losses = (
                self.rows[place].checkpoint,
                [x for x in self.losses if x[:2] != place],
            )
            self.batches = [b for b in self.batches if (b.topic, b.partition) != place]
        self.batches = [part for batch in self.batches if (part := part_before(record, batch))]
        self.moving = {}
        self._consumer.pause(*place)
        self._consumer.seek_checkpoint(*place, at)

    def resume(self, place: Place) -> None:
        """A partition that is not placed will be resumed when it is."""
        if place in self.rows and self._position(place):
            self._consumer.resume(*place)

    def has_record(self, record: object) -> bool:
        return isinstance(record, Record) and any(
            (batch.topic, batch.partition) == (record.topic, record.partition)
            and record.offset in batch.offsets()
            for batch in self.batches
        )

    def count_records(self) -> int:
        return sum(map(len, self.batches))

    def _position(self, place: Place) -> Position | None:
        """A revoked partition stays assigned until the next poll, so it may be placed once more."""
        try:
            return self._consumer.position(*place)
        except errors.NotFoundError:
            return None

    def lag_of(self, place: Place) -> int | None:
        return now.lag if (now := self._position(place)) else 0

    def may_have_backlog(self, is_paused: Callable[[Place], bool]) -> bool:
        places = (place for place in self.rows if not is_paused(place))
        return not self._consumer.ended and any(self.lag_of(place) != 0 for place in places)

    def is_stuck(self, place: Place, row: Row) -> bool:
        """Whether this member still has to move that row."""
        if self.rows.get(place) != row or not (now := self._position(place)):
            return False
        return now.lag != 0 or now.position != row.checkpoint.next_offset

    def _complete_row(self, place: Place) -> Row | None:
        """Returns the partition's row if a recent fetch has shown that everything is saved."""
        if place not in self.rows or place in self._unsaved():
            return None
        if not (now := self._position(place)) or now.position != now.high_watermark:
            return None
        # The position may include a batch that no poll has returned yet.
        is_at_end = self._consumer.checkpoint(*place).next_offset == now.high_watermark
        return self.rows[place] if is_at_end and self.fetching.is_recent(place) else None

    # ---- The database

    def _set_row(self, place: Place, row: Row) -> None:
        self.rows[place] = row
        if self._stats is not None:
            self._stats.set_saved(*place, row.checkpoint.next_offset)

    def save(self, tables: Tables, call: Call, with_markers: bool, token: str = "") -> bool:
        """Returns whether it has committed a transaction.  `with_markers`: also move the rows of
        partitions that have delivered no record."""
        moves = {p: (self.rows[p], self._consumer.checkpoint(*p)) for p in self._unsaved()}
        for place in self._consumer.assignment() if with_markers else ():
            if place not in moves and (row := self.rows.get(place)):
                at = self._consumer.checkpoint(*place)
                if at != row.checkpoint and (at.next_offset or row.checkpoint != UNREAD):
                    moves[place] = row, at
        if not moves:
            return False
        self.moving = {place: row for place, (row, _) in moves.items()}
        losses = list(self.losses)
        vanished = vanished_rows(losses, self._source, tables) if losses else {}
        for place, row in vanished.items():
            end = moves[place][1] if place in moves else row.checkpoint
            moves[place] = self.rows.get(place, row), UNREAD
            losses.append(Loss(*place, end.next_offset, None, "recreated", "the partition is gone"))
        batches = list(self.batches)  # the handler may change its list
        work = (lambda: call(tables.database, batches)) if batches else None
        token = tables.save(work, moves, losses, token=token)
        self.ending.note_recorded(losses)
        for place, (_, at) in moves.items():
            self._set_row(place, Row(at, token))
        self.batches, self.losses, self.moving, self._has_saved = [], [], {}, True
        if vanished:
            self._forget(vanished)
        return True

    def place(self, tables: Tables) -> bool:
        """Reads the rows, and seeks to those that are new to this member.  True: it has sought."""
        rows, assigned = tables.read(), self._consumer.assignment()
        self._forget([place for place, row in self.rows.items() if rows.get(place) != row])
        self._forget(self.rows.keys() - assigned)
        places = [place for place in assigned if place not in self.rows]
        awaits_end = self.ending.has_end and not self._consumer.ended
        places = self.starts.those_due(places, awaits_end or any(map(rows.get, assigned)))
        if not places and self._source.is_cluster:
            changed = self._deletions.review(rows, tables)
            self.rows |= {place: row for place, row in changed.items() if place in self.rows}
        if new := self._placing.rows_of(places, rows, tables) if places else {}:
            in_one_thread(lambda: self._continue_at(new))
        self.must_place = False
        return bool(new)

    def judge_end(self, tables: Tables) -> None:
        if self._source.is_cluster and any(name.startswith("^") for name in self._source.names):
            self._deletions.judge_patterns(tables.read())

    def _continue_at(self, rows: dict[Place, Row]) -> None:
        for place, row in rows.items():
            self._consumer.seek_checkpoint(*place, row.checkpoint)
            self._consumer.resume(*place)
            self.fetching.note_seek(place)
            self._set_row(place, row)

    # ---- The group

    def copy_to_group(self, rows: dict[Place, Row], is_last: bool = False) -> None:
        if self._source.is_cluster:
            rows = {p: row for p, row in rows.items() if not self._deletions.is_gone(p, row)}
            self._has_saved &= not self._group.copy(rows, is_last)
