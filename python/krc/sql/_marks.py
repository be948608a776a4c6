"""Reads what a group's metadata and a checkpoint's text say about where an offset comes from."""

import re
from typing import NamedTuple

from .. import Checkpoint, CommittedOffset

MARK = "krc.sql"  # a service commits this metadata, and a move adds to it
RESET_MARK = "krc-reset"  # `krc offsets reset` and `import` put this in its place

NO_TOPIC_ID = "A" * 22
MOVE = re.compile(r"krc\.sql moved topic=(\S+) from=(\S+)@(\d+) to=(\S+)@(\d+) exact=(\d)")
IDS = re.compile(r"krc1 offset=\d+ topic=(\S+) cluster=(\S*) ")


class Identity(NamedTuple):
    """An id that is unknown is empty."""

    topic_id: str = ""
    cluster_id: str = ""

    def is_other_topic(self, other: "Identity") -> bool:
        return bool(self.topic_id and other.topic_id) and self.topic_id != other.topic_id

    def is_other_cluster(self, other: "Identity") -> bool:
        return bool(self.cluster_id and other.cluster_id) and self.cluster_id != other.cluster_id


class Move(NamedTuple):
    """What `krc offsets migrate` or `krc restore` has done with a marked offset."""

    from_topic: str
    from_id: str
    from_offset: int
    to_id: str
    to_offset: int
    is_exact: bool  # nothing is reprocessed or missing


def identity_of(checkpoint: Checkpoint) -> Identity:
    if found := IDS.match(checkpoint.text):
        return Identity("" if found[1] == NO_TOPIC_ID else found[1], found[2])
    return Identity()


def is_edited(checkpoint: Checkpoint) -> bool:
    """Whether an operator has changed the offset, or cleared the text."""
    return not checkpoint.text.startswith(f"krc1 offset={checkpoint.next_offset} ")


def is_marked(offset: CommittedOffset | None) -> bool:
    return offset is not None and MARK in offset.metadata


def is_of_other_client(offset: CommittedOffset) -> bool:
    return not is_marked(offset) and RESET_MARK not in offset.metadata


def move_of(offset: CommittedOffset | None) -> Move | None:
    if found := offset and MOVE.match(offset.metadata):
        return Move(found[1], found[2], int(found[3]), found[4], int(found[5]), found[6] == "1")
    return None
