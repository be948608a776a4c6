"""Decides where a service continues, without I/O.  docs/reference/services.md shows the table."""

import enum
from collections.abc import Callable, Collection, Mapping
from dataclasses import dataclass
from functools import cached_property

from .. import Checkpoint, CommittedOffset
from ._marks import Identity, Move, identity_of, is_edited, is_marked, is_of_other_client, move_of

Rows = Mapping[int, Checkpoint]  # of one topic, by partition


class Verdict(enum.Enum):
    TAKE_OVER = enum.auto()
    MOVED_INEXACTLY = enum.auto()
    UNKNOWN_CLUSTER = enum.auto()
    NOT_MOVED = enum.auto()
    ROWS_LOST = enum.auto()
    OTHER_CLIENT = enum.auto()
    REWOUND = enum.auto()
    LEFT_BEHIND = enum.auto()
    CONTINUE = enum.auto()


@dataclass
class Facts:
    """What is known about one topic.  The offsets must have been read before the rows."""

    topic: str
    here: Identity
    offsets: Mapping[int, CommittedOffset]
    all_rows: Mapping[str, Rows]
    present_ids: Collection[str] = ()  # of this cluster's topics that a move names as its source
    has_marks_elsewhere: bool = False  # in the group's other topics; known only if `is_doubtful`

    @property
    def rows(self) -> Rows:
        return self.all_rows.get(self.topic, {})

    @cached_property
    def moves(self) -> dict[int, Move]:
        return {number: move for number, at in self.offsets.items() if (move := move_of(at))}

    @cached_property
    def old_name(self) -> str:
        """The name under which the database has this topic's rows."""
        names = {move.from_topic for move in self.moves.values()} & self.all_rows.keys()
        return min(names) if names and not self.rows else self.topic

    @cached_property
    def stranded(self) -> dict[int, Identity]:
        """Those of the rows whose topic id this cluster lacks."""
        ids = {n: identity_of(row) for n, row in self.all_rows.get(self.old_name, {}).items()}
        return {
            number: it
            for number, it in ids.items()
            if it.is_other_topic(self.here) and it.topic_id not in self.present_ids
        }

    def move_of_row(self, number: int) -> Move | None:
        """Other tools copy metadata, so a move counts only at the place that it names."""
        if not (move := self.moves.get(number)) or number not in self.stranded:
            return None
        row = self.stranded[number].topic_id, self.all_rows[self.old_name][number].next_offset
        group = self.here.topic_id, self.offsets[number].offset
        return move if move[:5] == (self.old_name, *row, *group) else None

    @cached_property
    def unproven(self) -> list[int]:
        """The partitions whose rows were not moved exactly as they are now."""
        return [n for n in sorted(self.all_rows.get(self.old_name, {})) if not self.is_proven(n)]

    def is_proven(self, number: int) -> bool:
        """A row at 0 needs no move, but an inexact move shows that the copy is flawed."""
        if self.all_rows[self.old_name][number].next_offset == 0:
            return number not in self.moves or self.moves[number].is_exact
        return bool((move := self.move_of_row(number)) and move.is_exact)

    @cached_property
    def lacks_cluster(self) -> bool:
        return bool(self.here.cluster_id) and not all(x.cluster_id for x in self.stranded.values())

    @cached_property
    def has_marks(self) -> bool:
        return any(map(is_marked, self.offsets.values()))

    @cached_property
    def original(self) -> str | None:
        """If this topic has no rows: another cluster's topic that has, and of which it may be a
        copy.  On the way back from a cutover, the prefix is on the other side."""
        names = [
            name
            for name, rows in sorted(self.all_rows.items())
            if has_prefix(self.topic, name) or has_prefix(name, self.topic)
            if any(identity_of(row).is_other_cluster(self.here) for row in rows.values())
        ]
        return min(names, key=len) if names and not self.rows else None

    @property
    def is_doubtful(self) -> bool:
        """Whether this may be a copy whose start neither krc nor an operator has chosen."""
        is_chosen = self.offsets and not any(map(is_of_other_client, self.offsets.values()))
        return bool(self.original and not is_chosen)

    @property
    def needs_move(self) -> bool:
        if not self.original:
            return False
        if not self.offsets:
            return has_prefix(self.topic, self.original)
        return self.has_marks or (self.is_doubtful and self.has_marks_elsewhere)

    def edited(self, number: int) -> bool:
        return is_edited(self.rows[number])

    def is_left_behind(self, number: int) -> bool:
        """Whether the row is of another cluster, and another client has the group in this one."""
        row, offset = self.stranded.get(number), self.offsets.get(number)
        return bool(
            row and offset and row.is_other_cluster(self.here) and is_of_other_client(offset)
        )

    def is_ahead(self, number: int, is_by: Callable[[CommittedOffset], bool]) -> bool:
        """Whether such an offset of the group is beyond a row of this topic."""
        row, offset = self.rows.get(number), self.offsets.get(number)
        if not row or not offset or identity_of(row).is_other_cluster(self.here):
            return False
        return number not in self.stranded and offset.offset > row.next_offset and is_by(offset)


def has_prefix(name: str, rest: str) -> bool:
    return name.endswith((f".{rest}", f"-{rest}", f"_{rest}"))


# The first line that fits the facts `f` and the partition `n` counts.
TABLE: list[tuple[Verdict, Callable[[Facts, int], object]]] = [
    (Verdict.TAKE_OVER, lambda f, n: f.stranded and f.moves and not f.unproven),
    (Verdict.MOVED_INEXACTLY, lambda f, n: f.stranded and f.moves),
    (Verdict.UNKNOWN_CLUSTER, lambda f, n: f.lacks_cluster),
    (Verdict.NOT_MOVED, lambda f, n: f.needs_move),
    (Verdict.ROWS_LOST, lambda f, n: not f.rows and f.has_marks),
    (Verdict.OTHER_CLIENT, lambda f, n: f.is_ahead(n, is_of_other_client) and not f.edited(n)),
    (Verdict.REWOUND, lambda f, n: f.is_ahead(n, is_marked) and not (f.moves and f.edited(n))),
    (Verdict.LEFT_BEHIND, lambda f, n: f.is_left_behind(n)),
]


def decide(facts: Facts, partition: int) -> Verdict:
    return next((verdict for verdict, fits in TABLE if fits(facts, partition)), Verdict.CONTINUE)
