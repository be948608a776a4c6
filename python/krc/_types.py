"""Offsets, accounts and events.  None stands for "unknown", where krc.h has -1."""
import logging
import struct
from dataclasses import dataclass, field
from typing import Final

from . import _native
from ._native import EventType as EventType
from ._native import Kind as Kind

LATEST: Final = _native.LATEST  # start: the end that is visible at the isolation level
EARLIEST: Final = _native.EARLIEST  # start: the log start offset
STORED: Final = _native.STORED  # start: the committed offset; if none, "auto.offset.reset" decides
NO_END: Final = _native.NO_END  # until: follow the partition
PRESENT_END: Final = _native.PRESENT_END  # until: the end that is visible when reading begins


def until_time(timestamp_ms: int) -> int:
    """For `until`: the first record with a timestamp at or after this one."""
    return _native.UNTIL_EPOCH + timestamp_ms


@dataclass(frozen=True)
class Account:
    """What became of the offsets in [from_offset, to_offset).  Each is counted exactly once."""
    from_offset: int
    to_offset: int
    delivered: int
    aborted: int
    control: int  # transaction markers
    absent: int  # removed by compaction
    lost: int  # deleted before they were read
    skipped: int  # corrupt, or in transactions whose outcome is unknown


@dataclass(frozen=True)
class Position:
    """The offsets of an assigned partition."""
    position: int | None  # the next offset to read
    acknowledged: int | None
    committed: int | None
    last_stable_offset: int | None
    high_watermark: int | None
    log_end_offset: int | None
    lag: int | None
    leader_epoch: int | None
    undecided: int  # offsets in open transactions
    read: Account  # up to `position`
    account: Account  # up to `acknowledged`
    committed_is_known: bool = True  # False: `committed` is None because krc has not asked


@dataclass(frozen=True)
class LogOffsets:
    """Where a log begins and ends.  Clusters do not report the log end offset."""
    log_start_offset: int
    last_stable_offset: int
    high_watermark: int | None
    log_end_offset: int | None


@dataclass(frozen=True)
class GroupMetadata:
    """What a transactional producer needs to commit offsets for a member."""
    group_id: str
    member_id: str
    group_instance_id: str | None
    generation_id: int

    def to_librdkafka(self) -> bytes:
        """For send_offsets_to_transaction() of confluent-kafka, which takes only the bytes of
        rd_kafka_consumer_group_metadata_write.  librdkafka checks the version at their start."""
        instance = "\1" if self.group_instance_id is None else f"\0{self.group_instance_id}\0"
        names = f"{self.group_id}\0{self.member_id}\0{instance}"
        return b"CGMDv2:" + struct.pack("=i", self.generation_id) + names.encode()


@dataclass(frozen=True)
class Event:
    """Something that happened to a partition, a topic (no partition) or the consumer (topic "")."""
    type: EventType
    topic: str
    partition: int | None
    from_offset: int | None
    to_offset: int | None
    account: Account  # TRUNCATED, RECREATED: the account until then
    message: str
    kind: Kind = field(default=Kind.OTHER, compare=False)
    level: int = field(default=logging.INFO, compare=False)  # one of the module logging

    def __str__(self) -> str:
        place = self.topic if self.partition is None else f"{self.topic}-{self.partition}"
        return f"{place}: {self.message}" if place else self.message


@dataclass(frozen=True)
class Rebalance(Event):
    """With "rebalance.sets": ASSIGNED, REVOKED or FENCED, for a whole set, which may be empty."""
    partitions: tuple[tuple[str, int], ...] = ()


@dataclass(frozen=True)
class CommittedOffset:
    """What a group or an offset store has committed for a partition."""
    offset: int  # the next one to read
    metadata: str
    leader_epoch: int | None


@dataclass(frozen=True)
class Progress:
    """What this call of replay() has read."""
    records: int
    bytes: int
    offsets: int
    total_offsets: int  # in the logs that were opened so far


@dataclass(frozen=True)
class ReplayResult:
    """What all replays have written of a partition to this output."""
    topic: str
    partition: int
    history: int
    account: Account
    undecided: int
    filtered: int = 0  # delivered, but left out by the property record.filter
    was_loss_reported: bool = False  # an earlier replay has already reported the account's losses


@dataclass(frozen=True)
class Sample:
    """The value of a metric.  A total has no topic and no partition."""
    name: str
    topic: str | None
    partition: int | None
    value: float
