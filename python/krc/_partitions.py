"""Lists of partitions and offsets, to and from libkrc."""

import ctypes
from collections.abc import Callable, Iterable, Mapping
from typing import Any

from . import _native, errors
from ._calls import integer, partition_of, text, whole
from ._native import lib
from ._types import CommittedOffset, Event, EventType, Rebalance

Place = tuple[str, int]
ExactOffsets = Mapping[Place, int | tuple[int, str | None]]

OF_GROUP = (EventType.ASSIGNED, EventType.REVOKED, EventType.FENCED)


def listed(function: Callable[..., int], handle: ctypes.c_void_p) -> list[Place]:
    entries = (_native.AssignmentEntry * function(handle, None, 0))()
    function(handle, entries, len(entries))
    return sorted((entry.topic.decode(), entry.partition) for entry in entries)


def with_its_set(event: Event, handle: ctypes.c_void_p) -> Event:
    if event.topic or event.type not in OF_GROUP:
        return event
    return Rebalance(**vars(event), partitions=tuple(listed(lib.krc_list_rebalance, handle)))


def exact_rows(offsets: ExactOffsets, sends_nul: bool = False) -> Any:
    expected = "{(topic, partition): offset}"
    if not isinstance(offsets, Mapping):
        raise TypeError(f"pass {expected}, not a {type(offsets).__name__}")
    rows = (_native.ExactOffset * len(offsets))()
    for row, (pair, value) in zip(rows, offsets.items(), strict=True):
        topic, partition = partition_of(pair, expected)
        offset, metadata = value if isinstance(value, tuple) else (value, None)
        row.topic, row.partition = text(topic), integer(partition, 32)
        row.offset, row.metadata = integer(whole(offset, "an offset")), text(metadata or "")
        row.sends_nul = sends_nul and bool(metadata)
    return rows


def committed_offsets(
    call: Callable[..., None], pairs: Iterable[Place]
) -> dict[Place, CommittedOffset | None]:
    """`call` adds the handle and the error."""
    places = [partition_of(pair, "[(topic, partition)]") for pair in pairs]
    rows = (_native.CommittedQuery * len(places))(
        *(_native.CommittedQuery(text(topic), integer(number, 32)) for topic, number in places)
    )
    call(lib.krc_list_committed, rows, len(rows))
    return {
        place: None
        if row.offset < 0
        else CommittedOffset(
            row.offset,
            row.metadata.decode(errors="replace"),
            None if row.leader_epoch < 0 else row.leader_epoch,
        )
        for place, row in zip(places, rows, strict=True)
    }


def offsets_of(offsets: Mapping[tuple[str, int], int]) -> dict[tuple[str, int], int]:
    if not isinstance(offsets, Mapping):
        raise TypeError(f"pass {{(topic, partition): offset}}, not a {type(offsets).__name__}")
    return {partition_of(pair, "{(topic, partition): offset}"): whole(offset, "an offset")
            for pair, offset in offsets.items()}


def set_and_commit(handle: ctypes.c_void_p, offsets: Mapping[tuple[str, int], int],
                   error: _native.Error) -> int:
    """For long_call, as one call."""
    for (topic, partition), offset in offsets.items():
        code: int = lib.krc_set_commit_offset(handle, text(topic), partition, offset, error)
        if code < 0:
            return code
        if code == 1:
            raise errors.InvalidError(
                f"{topic}-{partition}: cannot commit offset {offset}: it is inside an earlier "
                "batch with gaps, whose records can no longer be counted; keep the batch until "
                "then, or use commit_exactly()")
    return int(lib.krc_commit(handle, error))


def commit_offsets(
    offsets: Mapping[Place, int], call_assigned: Callable[..., None], long_call: Callable[..., None]
) -> None:
    """Checks the offsets, commits them, and checks that the commit has covered them."""
    at = _native.Position()
    for (topic, partition), offset in offsets.items():
        try:
            call_assigned(lib.krc_position, topic, partition, at)
        except errors.NotFoundError as error:
            raise errors.NotFoundError(
                f"{error}: after subscribe() or join(), poll until it is assigned; or "
                "assign() it; or commit without a consumer, with Admin.set_offsets") from None
        if integer(offset) < 0:
            raise errors.InvalidError(f"{topic}-{partition}: cannot commit offset {offset}: "
                                      "must be 0 or greater")
    long_call(set_and_commit, offsets)
    for (topic, partition), offset in offsets.items():
        call_assigned(lib.krc_position, topic, partition, at)
        if at.committed < offset:  # krc_commit leaves out offsets of a deleted topic
            raise errors.RecreatedError(f"{topic}-{partition}: offset {offset} was not "
                                        "committed: the topic was recreated, or an earlier "
                                        "batch is not finished; poll again")
