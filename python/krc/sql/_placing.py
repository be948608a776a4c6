"""Gathers the facts for the table of _rules.py, and acts on its verdicts."""

import contextlib
import functools
from collections.abc import Callable, Iterable, Mapping
from typing import Literal, TypeVar

from .. import STORED, CommittedOffset, Consumer, errors
from ._deletions import is_subscribed
from ._failures import Doubt, log
from ._group import Group, Offsets
from ._losses import UNREAD
from ._marks import Identity, identity_of, is_marked, is_of_other_client, move_of
from ._refusals import REASONS, doubtful_start, other_cluster, refusal, renamed_start
from ._retries import names_of
from ._rules import Facts, Verdict, decide
from ._source import TEMPORARY_ERRORS, Source, checkpoints_at, identify, partitions_of
from ._start import Starts
from ._tables import Place, Row, Tables

GroupOffsets = Literal["follow", "ignore"] | None
Scout = Callable[[], Consumer]  # opens it at the first call
Value = TypeVar("Value")


def by_topic(values: Mapping[Place, Value]) -> dict[str, dict[int, Value]]:
    topics: dict[str, dict[int, Value]] = {}
    for (topic, number), value in values.items():
        topics.setdefault(topic, {})[number] = value
    return topics


class Placing:
    def __init__(self, source: Source, group: Group, starts: Starts, choice: GroupOffsets) -> None:
        self._source, self._group, self._starts, self._choice = source, group, starts, choice
        self._identities: dict[str, Identity] = {}
        self._has_warned = False

    def rows_of(
        self, places: list[Place], seen: Mapping[Place, Row], tables: Tables
    ) -> dict[Place, Row]:
        """Returns the rows at which these partitions continue.  Those that must wait have none.
        `seen` are the rows that the caller has just read."""
        with contextlib.ExitStack() as stack:
            scout = functools.cache(lambda: stack.enter_context(self._source.scout()))
            while (rows := self._apply_table(places, seen, tables, scout)) is None:
                seen = tables.read()
            own = {place: rows[place] for place in places if place in rows}
        return own

    def _apply_table(
        self, places: list[Place], seen: Mapping[Place, Row], tables: Tables, scout: Scout
    ) -> dict[Place, Row] | None:
        """Returns None after a takeover, which changes the facts for a topic with the old name."""
        offsets, failure = self._read_offsets(places, seen, scout)
        rows = tables.read()  # after the offsets, because members write them in the other order
        topics = self._facts({topic for topic, _ in places}, offsets, rows, scout)
        if failure and (self._choice == "follow" or any(f.stranded for f in topics.values())):
            raise Doubt(failure) from failure
        found: dict[Verdict, list[Place]] = {verdict: [] for verdict in Verdict}
        for topic, number in sorted(places):
            found[decide(topics[topic], number)].append((topic, number))
        moved = [topics[topic] for topic, _ in found[Verdict.TAKE_OVER]]
        ahead = found.pop(Verdict.OTHER_CLIENT) if self._choice else []
        for verdict in REASONS:
            for topic, number in found.get(verdict, ()):
                if all(topic != facts.old_name for facts in moved):
                    raise refusal(verdict, topics[topic], number, self._source.group)
        if moved:
            take_over(moved[0], rows, tables, scout())
            return None
        for topic, number in found[Verdict.CONTINUE]:
            self._check_cluster(topics[topic], number, scout)
        if ahead and self._choice == "follow":
            rows |= follow({place: rows[place] for place in ahead}, tables, scout())
        if found[Verdict.REWOUND] and not self._has_warned:
            self._warn_of_rewind(found[Verdict.REWOUND], topics)
        for topic in sorted({p[0] for p in places if p not in rows and p in offsets}):
            if topics[topic].is_doubtful:
                log.warning("%s", doubtful_start(topics[topic], self._source.group))
            elif former := self._former_topics(topics[topic], scout):
                log.warning("%s", renamed_start(topics[topic], former, self._source.group))
            rows |= self._starts.insert(topic, offsets, rows, tables, scout())
        return rows

    def _former_topics(self, facts: Facts, scout: Scout) -> list[str]:
        """Returns the topics of which this one may be a restored copy.  Another client's commit
        erases the mark that names the original."""
        if facts.rows or not any(map(is_of_other_client, facts.offsets.values())):
            return []
        return [
            name
            for name in sorted(facts.all_rows)
            if not is_subscribed(name, self._source.names) or not partitions_of(scout(), name)
        ]

    def _check_cluster(self, facts: Facts, number: int, scout: Scout) -> None:
        """libkrc decides whether another cluster's row counts, but cannot name a service's cure."""
        row, place = facts.rows.get(number), (facts.topic, number)
        if row and identity_of(row).is_other_cluster(facts.here):
            scout().assign(*place, start=row.next_offset)
            try:
                scout().seek_checkpoint(*place, row)
            except errors.MismatchError as error:
                error.args = (other_cluster(facts, number, self._source.group),)
                raise
            scout().unassign(*place)

    # ---- The facts

    def _read_offsets(
        self, places: list[Place], rows: Mapping[Place, Row], scout: Scout
    ) -> tuple[Offsets, errors.Error | None]:
        """Returns the offsets of these partitions' topics, and a temporary failure.  Only a first
        start cannot do without the offsets."""
        offsets: dict[Place, CommittedOffset | None] = {}
        new = {place[0] for place in places if place not in rows}
        for topic in new:
            offsets |= scout().committed(partitions_of(scout(), topic))
        if self._source.is_cluster and (old := {topic for topic, _ in places} - new):
            try:
                offsets |= self._group.offsets(place for place in rows if place[0] in old)
            except errors.Error as error:  # the copy to the group reports it
                return offsets, error if isinstance(error, TEMPORARY_ERRORS) else None
        return offsets, None

    def _facts(
        self, topics: Iterable[str], offsets: Offsets, rows: Mapping[Place, Row], scout: Scout
    ) -> dict[str, Facts]:
        all_rows = by_topic({place: row.checkpoint for place, row in rows.items()})
        all_offsets = by_topic({place: at for place, at in offsets.items() if at})
        facts = {}
        for topic in topics:
            committed, own = all_offsets.get(topic, {}), all_rows.get(topic, {})
            moves = [move for at in committed.values() if (move := move_of(at))]
            named = {move.to_id for move in moves} | {identity_of(x).topic_id for x in own.values()}
            here = self._identify(topic, named, scout)
            present = {
                identify(scout(), name).topic_id
                for name in {move.from_topic for move in moves if not own}
                for row in list(all_rows.get(name, {}).values())[:1]
                if not identity_of(row).is_other_cluster(here)
            }
            facts[topic] = Facts(topic, here, committed, all_rows, present)
            if facts[topic].is_doubtful:
                facts[topic].has_marks_elsewhere = has_marks_elsewhere(topic, scout())
        return facts

    def _identify(self, topic: str, named_ids: set[str], scout: Scout) -> Identity:
        """The cluster is asked again if anything names another id than it has given."""
        if not self._source.is_cluster:
            return Identity()
        if (known := self._identities.get(topic)) is None or named_ids - {known.topic_id, ""}:
            known = self._identities[topic] = identify(scout(), topic)
            self._source.cluster_id = known.cluster_id or self._source.cluster_id
        return known

    def _warn_of_rewind(self, places: list[Place], topics: Mapping[str, Facts]) -> None:
        if places := sorted(set(places) - self._source.find_truncated(places)):
            self._has_warned = True
            facts, number = topics[places[0][0]], places[0][1]
            log.warning(
                '%sgroup "%s" is ahead of krc_checkpoints (offset %d, and %d in the row), so this '
                "database was rewound or restored, or is a copy; reading continues at the rows. A "
                "copy needs a group.id of its own, or it takes records away from the original",
                names_of(places),
                self._source.group,
                facts.offsets[number].offset,
                facts.rows[number].next_offset,
            )


def has_marks_elsewhere(topic: str, scout: Consumer) -> bool:
    """Leaves out the topic itself, which another member may have started in the meantime."""
    others = [place for place in scout.partitions() if place[0] != topic]
    return any(map(is_marked, scout.committed(others).values()))


def take_over(facts: Facts, rows: Mapping[Place, Row], tables: Tables, scout: Consumer) -> None:
    """Moves all rows of a topic to the copy.  A row at 0 needs no move to continue at 0."""
    old_name, starts = facts.old_name, {}
    for place in partitions_of(scout, facts.topic):
        starts[place] = move.to_offset if (move := facts.move_of_row(place[1])) else 0
    new = checkpoints_at(scout, starts)
    if {identity_of(at) for at in new.values()} != {facts.here}:
        raise Doubt(f'the topic "{facts.topic}" has just been deleted')
    moves = {
        place: (row, new.get((facts.topic, place[1]), UNREAD))
        for place, row in rows.items()
        if place[0] == old_name
    }
    tables.save(None, moves, [], new_name=facts.topic if facts.topic != old_name else None)
    log.info('the rows of "%s" continue where krc has moved them in "%s"', old_name, facts.topic)


def follow(rows: Mapping[Place, Row], tables: Tables, scout: Consumer) -> dict[Place, Row]:
    new = checkpoints_at(scout, dict.fromkeys(rows, STORED))
    token = tables.save(None, {place: (row, new[place]) for place, row in rows.items()}, [])
    for place, row in rows.items():
        log.warning(
            "%sskipping offsets %d to %d, because another client has committed them; if it has "
            'only read them, they are missing in the database. Remove group_offsets="follow" as '
            "soon as the deploy is over",
            names_of([place]),
            row.checkpoint.next_offset,
            new[place].next_offset - 1,
        )
    return {place: Row(at, token) for place, at in new.items()}
