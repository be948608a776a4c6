"""Offsets, accounts and events.  None stands for "unknown", where krc.h has -1."""
import enum
import logging
import struct
from dataclasses import dataclass, field
from typing import Final

LATEST: Final = -1  # start: the end that is visible at the isolation level
EARLIEST: Final = -2  # start: the log start offset
STORED: Final = -3  # start: the committed offset; if there is none, "auto.offset.reset" decides
NO_END: Final = 2**63 - 1  # until: follow the partition
PRESENT_END: Final = LATEST  # until: the end that is visible when reading begins


def until_time(timestamp_ms: int) -> int:
    """For `until`: the first record with a timestamp at or after this one."""
    return -2**63 + timestamp_ms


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


class EventType(enum.Enum):
    """The type of an event.  enum krc_event_type explains each, and its offsets."""
    CAUGHT_UP = 0
    RESET = 1
    LOST = 2
    SKIPPED = 3
    TRUNCATED = 4
    RECREATED = 5
    NOTE = 6
    ASSIGNED = 7
    REVOKED = 8
    FENCED = 9
    MISJUDGED = 10
    INCOMPLETE = 11


class Kind(enum.Enum):
    """The cause of an error, or the subject of a note.  enum krc_kind explains each."""
    OTHER = 0
    UNREACHABLE = 1
    AUTHENTICATION = 2
    TOPIC_DENIED = 3
    GROUP_DENIED = 4
    MEMBER_REJECTED = 5
    STALLED = 6
    BUFFER_FULL = 7
    POLL_LATE = 8
    SESSION_EXPIRED = 9
    COMMIT_FAILED = 10
    COMMIT_HELD = 11
    NOT_RENEWED = 12
    PROPERTY_IGNORED = 13
    EVENTS_DROPPED = 14
    STORE_UPGRADED = 15
    NULL_ROWS = 16
    NO_TOPIC_ID = 17
    COLUMNS_CHANGED = 18
    SMALL_FILES = 19
    BEYOND_END = 20
    NO_SCHEMAS = 21
    UNPROVEN = 22
    LEFT_OUT = 23
    FILE_MISSING = 24
    MANIFEST_OUTDATED = 25
    FINDING = 26
    OTHER_START = 27
    PASSED_OVER = 28
    NOT_ATOMIC = 29
    OTHER_CLUSTER = 30
    IDLE = 31
    WINDOW_UNPROVEN = 32
    OPEN_TRANSACTION = 33
    UNUSABLE_SCHEMA = 34
    SCHEMA_WARNING = 35
    LIKELY_BUG = 36
    GAP_UNPROVEN = 37
    DELIMITER_IN_VALUE = 38
    NO_TIME = 39
    NOT_AS_ASKED = 40
    END_INCOMPLETE = 41
    FIELDS_DROPPED = 42
    START_UNPROVEN = 43
    START_UNCHECKED = 44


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
