"""Finds the rows of krc_losses."""

from collections.abc import Iterator

from .. import Checkpoint, Event, EventType
from ._source import Source
from ._tables import Loss, Place, Row, Tables

UNREAD = Checkpoint(0)  # the row of a partition that a recreated topic does not have


def losses_of(event: Event, place: Place) -> Iterator[Loss]:
    start, end = event.from_offset, event.to_offset
    if start is None or end is None:
        return
    match event.type:
        case EventType.RESET:
            yield Loss(*place, start, end, "deleted", event.message)
        case EventType.LOST | EventType.SKIPPED | EventType.MISJUDGED if start < end:
            yield Loss(*place, start, end, event.type.name.lower(), event.message)
        case EventType.TRUNCATED:
            yield Loss(*place, end, None, "truncated", event.message)
        case EventType.RECREATED:
            yield Loss(*place, start, None, "recreated", event.message)
            if end > 0:
                yield Loss(*place, 0, end, "deleted", "the new topic's first records are deleted")


def vanished_rows(losses: list[Loss], source: Source, tables: Tables) -> dict[Place, Row]:
    """Nobody reads the partitions that a recreated topic lacks, so the member that has partition 0
    accounts for them."""
    found: dict[Place, Row] = {}
    for topic in {x.topic for x in losses if (x.partition, x.reason) == (0, "recreated")}:
        rows = tables.read()
        if count := source.count_partitions(topic):
            found |= {p: row for p, row in rows.items() if p[0] == topic and p[1] >= count}
    return {place: row for place, row in found.items() if row.checkpoint != UNREAD}
