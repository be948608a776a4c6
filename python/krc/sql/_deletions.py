"""Finds subscribed topics that were deleted, whose unread records no consumer can report."""

from collections.abc import Callable, Collection, Iterable, Mapping

from .. import Consumer, errors
from ._ending import Ending, matching
from ._failures import Doubt, log
from ._group import Group
from ._losses import UNREAD
from ._marks import identity_of
from ._source import Source, identify, partitions_of
from ._tables import Loss, Place, Row, Tables, new_token

# The rows keep their offsets, because the topic may be restored.  A token that begins like this
# shows every member that the deletion is recorded.
RECORDED = "deleted-"
MESSAGE = "the topic was deleted, with any records from this offset on"


def is_subscribed(topic: str, names: Collection[str]) -> bool:
    return topic in names or bool(matching([topic], names))


def record(rows: Mapping[Place, Row], lost: Collection[Place], tables: Tables) -> dict[Place, Row]:
    moves = {place: (row, row.checkpoint) for place, row in rows.items()}
    losses = [Loss(*p, rows[p].checkpoint[0], None, "deleted", MESSAGE) for p in sorted(lost)]
    token = tables.save(None, moves, losses, token=RECORDED + new_token()[len(RECORDED) :])
    for topic in sorted({topic for topic, _ in lost}):
        log.error('the topic "%s" was deleted; krc_losses says where saving has ended', topic)
    return {place: Row(row.checkpoint, token) for place, row in rows.items()}


class Deletions:
    def __init__(
        self,
        consumer: Consumer,
        source: Source,
        group: Group,
        is_member: bool,
        complete_row: Callable[[Place], Row | None],
        ending: Ending,
    ) -> None:
        self._consumer, self._source, self._group = consumer, source, group
        self._complete_row, self._ending = complete_row, ending
        self._revoked: dict[Place, Row | None] = {}  # the results of complete_row() at that time
        self._reviews_max = 3 if is_member else 2
        self._missed: dict[tuple[Place, Row], int] = {}  # how many reviews have found no topic
        self._foreign: dict[Place, Row] = {}  # these topics may never have been in this cluster
        self._denied: set[str] = set()  # at the last review

    def is_gone(self, place: Place, row: Row) -> bool:
        return row.token.startswith(RECORDED) or (place, row) in self._missed

    def note_revocation(self, places: Iterable[Place]) -> None:
        """A group revokes the partitions of a deleted topic before a review can ask for them."""
        self._revoked |= {place: self._complete_row(place) for place in places}

    def review(self, rows: Mapping[Place, Row], tables: Tables) -> dict[Place, Row]:
        """Returns the rows that it has changed.  A partition's owner may still save what it has
        fetched, or declare it complete, so a loss is recorded only when its row has rested."""
        before, self._missed = self._missed, {}
        try:
            missed = self._without_topics(rows)
            self._missed = {it: before.get(it, 0) + 1 for it in missed.items()}
            self._revoked = {p: row for p, row in self._revoked.items() if p in missed}
            complete = {p: row for p, row in missed.items() if self._is_complete(p, row)}
            lost = dict(it for it, reviews in self._missed.items() if reviews >= self._reviews_max)
            lost = self._of_this_cluster(lost) if lost else {}
        except (errors.Error, Doubt):  # the next review asks again
            return {}
        return record(lost | complete, lost.keys() - complete, tables) if lost or complete else {}

    def _is_complete(self, place: Place, row: Row) -> bool:
        return row in (self._revoked.get(place), self._complete_row(place))

    def _without_topics(self, rows: Mapping[Place, Row]) -> dict[Place, Row]:
        """Kafka deletes a group's offsets with their topic, so few topics must be looked up."""
        ours = {
            place: row
            for place, row in rows.items()
            if not row.token.startswith(RECORDED) and row.checkpoint != UNREAD
            if self._foreign.get(place) != row
        }
        samples = [x for x in dict(ours.keys()).items() if is_subscribed(x[0], self._source.names)]
        suspects = [topic for (topic, _), at in self._group.offsets(samples).items() if not at]
        gone = {topic for topic in suspects if not partitions_of(self._consumer, topic)}
        denied = self._source.find_denied(gone) if gone else set()
        for topic in () if self._ending.has_end else sorted(denied - self._denied):
            log.warning('waiting for the topic "%s", which the cluster now denies', topic)
        self._denied = denied
        return {place: row for place, row in ours.items() if place[0] in gone - denied}

    def judge_patterns(self, rows: Mapping[Place, Row]) -> None:
        """At the end of a run, looks for the stored topics that its patterns have not found."""
        stored = {topic for (topic, _), row in rows.items() if not row.token.startswith(RECORDED)}
        readable = {topic for topic, _ in self._consumer.assignment()}
        if unread := matching(stored - readable, self._source.names):
            self._ending.note_denied(self._source.find_denied(unread), self._source.names)

    def _of_this_cluster(self, rows: dict[Place, Row]) -> dict[Place, Row]:
        """A service may wait in a new cluster for a restore.  Any topic shows where it is."""
        with self._source.scout() as scout:
            ids = [identify(scout, topic).cluster_id for topic, _ in scout.partitions()[:1]]
        for place, row in rows.items():
            if identity_of(row.checkpoint).cluster_id not in (*ids, self._source.cluster_id):
                self._foreign[place] = row
        return {place: row for place, row in rows.items() if self._foreign.get(place) != row}
