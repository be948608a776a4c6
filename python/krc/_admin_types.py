"""The rows of Admin's results.  None stands for "unknown", where krc-admin.h has -1 or NULL.

Later versions may add fields, and values of enums.  A topic id is written as Kafka's tools do.
"""
import enum
from dataclasses import KW_ONLY, dataclass, field
from typing import Any

from ._types import Account, LogOffsets, Progress
from .errors import Error


@dataclass(frozen=True, kw_only=True)
class Member:
    """A member of a group."""
    id: str
    client_id: str
    host: str
    instance_id: str | None
    partitions: tuple[tuple[str, int], ...]  # its assignment, without unknown topics


@dataclass(frozen=True, kw_only=True)
class Group:
    """A group that consumes topics.  An offset store knows only its id."""
    id: str
    type: str | None  # "classic", "consumer", "streams", or "share", which has no offsets
    state: str | None  # Kafka's name: "Stable", "Empty", ...
    assignor: str | None
    coordinator: int | None  # a broker's id
    members: tuple[Member, ...]
    error: Error | None  # why the group or its offsets could not be read

    def owner(self, topic: str, partition: int) -> Member | None:
        """The member that a partition is assigned to."""
        return next((one for one in self.members if (topic, partition) in one.partitions), None)


class OffsetRange(enum.Enum):
    """An offset, compared with its log."""
    IN_RANGE = 1
    BELOW_START = 2  # its record is gone
    BEYOND_END = 3


@dataclass(frozen=True)
class Committed:
    """A group's committed offset in a partition.  The fields after `topic_id` are only results."""
    group: str
    topic: str
    partition: int
    offset: int | None  # of the next record to read; None: there is none
    _: KW_ONLY
    leader_epoch: int | None = None  # of the record before the offset
    metadata: str | None = None
    topic_id: str | None = None
    history: int = 0  # in a store
    commit_time_ms: int | None = None
    is_pending: bool = False  # an open transaction has a newer commit, of:
    pending_offset: int | None = None  # a cluster does not report it
    range: OffsetRange | None = None  # set by Admin.check_offsets, with:
    nearest_offset: int | None = None  # if the offset is out of range, the log's start or end
    lacks_group: bool = False  # its text named no group: see Offsets.from_text
    is_fetched: bool = field(default=False, compare=False)  # by Admin.fetch_offsets, when...
    member_count: int = field(default=0, compare=False)  # ...its group had so many members

    def __getstate__(self) -> dict[str, Any]:
        """Without the library's own row, to which Offsets attaches a reference."""
        return {name: value for name, value in vars(self).items() if name != "_origin"}


@dataclass(frozen=True, kw_only=True)
class Lag:
    """A group's lag in a partition."""
    group: str
    topic: str
    partition: int
    topic_id: str | None  # that the offset was committed for
    committed: int | None
    log: LogOffsets | None
    range: OffsetRange | None  # of the committed offset
    # The lag: offsets from the committed one, or the log start if that is higher, to the last
    # stable offset.  0 if only markers, aborted and compacted records are left there; None without
    # a committed offset, or beyond the end.
    offsets: int | None
    records: int | None  # that a consumer would get from there; only with `exact`
    undecided: int | None  # offsets beyond the last stable offset
    is_upper_bound: bool  # the lag may be 0: we may not read the topic, or:
    has_empty_tail: bool  # the broker returns no records for its last offsets
    is_recreated: bool  # the offset is of an earlier topic of this name: the lag is not known
    error: Error | None  # why the log is not known; NotFoundError: it is gone


class Verdict(enum.Enum):
    """How certain the offset in the target of a migration is."""
    NOT_FOUND = 0
    BY_TIMESTAMP = 1  # records may be read again; see also Migration.is_incomplete
    EXACT = 2  # the offset of the very record that the group would read next
    SAME = 3  # both sides have the same offsets; nothing was searched


@dataclass(frozen=True, kw_only=True)
class Migration:
    """What the search has found in a partition; docs/migrate/verdicts.md explains it."""
    topic: str  # in the source
    to_topic: str  # in the target
    partition: int
    topic_id: str | None  # that the offset was committed for
    committed: int  # in the source
    offset: int | None  # in the target; None: not found
    verdict: Verdict
    evidence: str  # how it was found, or why not, and what the group will notice
    reprocessed: int | None  # at most this many records are read a second time
    reprocessed_uncommitted: int | None  # of those, the ones that only read_uncommitted delivers
    missing: int | None  # at least this many unread records are not in the copy
    not_copied: int | None  # unread records after the last one in the copy
    extra: int | None  # records in the copy that the source does not deliver
    is_incomplete: bool  # unread records are passed or may be missing, or the copy is behind
    is_partial: bool  # there are more unread records than `unread_max`
    record_offset: int | None  # of the next record in the source; None: there is none
    neighbours_before: int | None  # how many records around it agree in the copy, up to 8
    neighbours_after: int | None
    by_neighbours: bool  # they have decided between equal records
    ignores_timestamps: bool  # the copy has timestamps of its own
    json: str  # its line in a report, without the newline
    error_code: int  # 0, or `code` of the class of error that has ended the search
    group: str  # in the source
    next_offset: int | None = None  # of the copy's first record from `offset` on, or its end
    passed: int | None = 0  # unread records before `offset` that only the copy has; None: unknown
    aborted: int = 0  # records from `offset` on that the source has aborted, or not yet committed
    clean_offset: int | None = None  # the copy's end, if the source has no record left


@dataclass(frozen=True, kw_only=True)
class Comparison:
    """A partition and its copy; docs/reference/migration.md has the counts."""
    topic: str  # in the source
    to_topic: str  # in the target
    partition: int
    is_equal: bool  # all records are, and there is neither a doubt nor an error
    is_in_source: bool  # a partition that a side lacks counts as empty
    is_in_target: bool
    equal: int  # each record of the source is one of these five
    changed: int
    missing: int
    before_start: int  # the copy begins after them
    not_copied: int  # the copy ends before them: it is behind
    changed_keys: int  # of the changed ones, how many differ in each field
    changed_values: int
    changed_headers: int
    changed_timestamps: int
    extra: int  # records that only the copy has at their place.  At least so many are:
    duplicates: int  # further copies of committed records
    aborted: int  # copies of aborted records, or of those beyond the last stable offset
    reordered: int  # missing at another place
    earlier: int  # before the first record of a source that has lost its start
    first_difference: int | None  # offsets in the source; None: there is none
    first_missing: int | None
    first_extra: int | None  # the one after the record that it follows
    first_changed: int | None
    first_not_copied: int | None
    first_extra_in_target: int | None
    undecided: int  # the source's offsets beyond its last stable one; they are not compared
    doubt: str | None  # why a side may lack records, such as a missing file
    error: Error | None  # why the comparison has ended early
    is_sound: bool = False  # is_equal, or allow_cleanup has excused every difference
    # Only allow_cleanup sets the rest.  The counts above include the excused records.
    is_behind: bool = False  # the copier has not reached the end of the source
    expired: int = 0  # excused: the copy's first records, which the source has deleted
    overdue: int = 0  # excused: the source's first records, which it is due to delete
    compacted: int = 0  # excused: records on either side that compaction may remove
    different_keys: int = 0  # keys of a compacted topic that end differently in the copy
    not_excused: str | None = None  # why cleanup does not explain a difference


class ChangeStatus(enum.Enum):
    """APPLIED_EARLIER to SKIPPED occur only in migrations and restores."""
    PLANNED = 0  # Plan.apply will commit it
    APPLIED = 1
    APPLIED_EARLIER = 2  # by a run with the same report; it is left alone
    NOT_FOUND = 3  # there is no offset to commit: see the evidence
    AHEAD = 4  # the group is further on in the target, and stays there
    SKIPPED = 5  # the group has members, and is left alone: see the warning
    BEHIND = 6  # `rewind_only` leaves it alone, so the new offset is the old one


@dataclass(frozen=True, kw_only=True)
class Change:
    """What a plan does to a group's offset in a partition; in a migration, to the target's."""
    group: str
    topic: str
    partition: int
    status: ChangeStatus
    old_offset: int | None  # None: there is none, or it is not known
    new_offset: int | None  # None: not found; or an undo deletes the offset
    wanted_offset: int | None  # differs from the new one if it is outside the log
    warning: str | None  # why an import was not checked against its log, or a change is left out
    migration: Migration | None  # None: the plan is not a migration
    skipped: int = 0  # how many unread offsets a reset or an import skips


@dataclass(frozen=True, kw_only=True)
class Translated:
    """An offset in a file."""
    place: str  # "line 2, column 7"; in a checkpoint "offsets/4, line 3, column 11"
    migration: Migration


@dataclass(frozen=True, kw_only=True)
class Restored:
    """A partition of a restore."""
    topic: str  # in the backup
    to_topic: str  # in the target
    partition: int
    records: int  # in the backup
    bytes: int  # of their batches
    found: int  # records that the target had when the plan was made
    restored: int  # records that it is known to have now
    transactional_id: str | None  # None: it is written without transactions
    creates_topic: bool
    changes_offsets: bool = False  # known after the restore: see Admin.translate_offsets


class Presence(enum.Enum):
    """Whether a committed file is in its archive."""
    PRESENT = 0  # it may have more than its committed bytes
    STAGED = 1  # committed; this run or the next will give it its name
    MISSING = 2  # it was moved or deleted
    SHORT = 3  # it has fewer bytes than were committed


@dataclass(frozen=True, kw_only=True)
class RestorePoint:
    """A state of the saved topics and their groups, as a backup has recorded it."""
    id: int
    time_ms: int
    is_consistent: bool  # proven: each transaction is whole or absent, and the groups agree
    is_damaged: bool  # it cannot be restored
    reason: str | None  # why it is not consistent
    gone_topics: str | None = None  # deleted or recreated since the point before, as "a,b"


@dataclass(frozen=True, kw_only=True)
class BackupStatus:
    """The result of check_backup().  It is true if the backup is healthy.  None: unknown."""
    is_ok: bool
    problem: str | None  # the first reason why it is not
    point: int | None  # the id of the newest restore point
    point_ms: int | None
    is_consistent: bool  # in the selected topics
    confirmed_ms: int | None  # when a run last found the cluster like that point
    oldest_point: int | None
    oldest_point_ms: int | None
    topics: int  # this and the next two: of the newest point
    partitions: int
    groups: int
    files: int | None  # of the whole archive
    bytes: int | None
    run_begun_ms: int | None
    run_ended_ms: int | None
    is_running: bool
    failure: str | None  # of the last run
    loss: str | None = None  # the last one that a run or a repair has found
    loss_ms: int | None = None
    checked_ms: int | None = None  # runs have looked for every file since this time

    def __bool__(self) -> bool:
        return self.is_ok


@dataclass(frozen=True, kw_only=True)
class Pruned:
    """What prune() expires in one history of a partition."""
    topic: str
    partition: int
    history: int
    files: int  # this and the next two: as far as the manifest has counted them
    records: int
    bytes: int
    missing: int  # of those files, how many were gone before
    last_offset: int  # that expires


@dataclass(frozen=True, kw_only=True)
class ArchiveFile:
    """A file that a replay has committed."""
    path: str  # the archive, followed by the name
    name: str
    topic: str
    partition: int
    history: int
    first_offset: int | None
    last_offset: int | None
    records: int | None  # this and the next: that are committed
    bytes: int
    min_time_ms: int | None  # of its records
    max_time_ms: int | None
    checksum: str | None  # CRC-64/XZ of those bytes, in 16 hexadecimal digits; None: unchecked
    presence: Presence
    is_finished: bool  # krc never opens it again, so it may be moved or deleted


@dataclass(frozen=True, kw_only=True)
class Verified:
    """One history of a partition that was verified."""
    topic: str
    partition: int
    history: int
    files: int  # this and the next: that are there
    bytes: int
    unchecked: int  # of those files: an earlier release stored no checksum
    records: int  # that were read; for Parquet and raw values, that the manifest counts
    account: Account  # of that reading; for those formats, of the replay


class TransactionState(enum.Enum):
    """Whether a transaction has ended, and how."""

    OPEN = 0
    COMMITTED = 1
    ABORTED = 2
    DOUBTFUL = 3  # its marker may be in a corrupt batch that was skipped
    HANGING = 4  # open, and no coordinator will end it; also if we may not describe its id


@dataclass(frozen=True, kw_only=True)
class TransactionalId:
    """What its coordinator knows of a transactional id."""
    name: str
    coordinator: int | None  # a broker's id
    state: str | None  # Kafka's name: "Ongoing", "CompleteCommit", ...
    timeout_ms: int | None
    start_time_ms: int | None  # of its open transaction


@dataclass(frozen=True, kw_only=True)
class Transaction:
    """A transaction's part in one partition."""
    topic: str
    partition: int
    state: TransactionState
    id: TransactionalId | None
    producer_id: int
    producer_epoch: int | None  # of its newest batch
    coordinator_epoch: int | None  # of the producer's last marker; only in a cluster
    first_offset: int | None  # None: only its marker is left
    last_offset: int | None  # this and the next two: only in a log directory
    marker_offset: int | None
    records: int | None
    first_time_ms: int | None  # of its first batch, or when its coordinator began it
    last_time_ms: int | None  # of its newest batch
    marker_time_ms: int | None
    blocks_last_stable_offset: bool


@dataclass(frozen=True, kw_only=True)
class TransactionSummary:
    """The transactions of a partition."""
    topic: str
    partition: int
    committed: int | None  # this and the next: only in a log directory
    aborted: int | None
    open: int | None
    doubtful: int | None
    hanging: int | None
    log_start_offset: int | None
    last_stable_offset: int | None
    high_watermark: int | None  # only in a cluster
    log_end_offset: int | None  # only in a log directory
    transactions: tuple[Transaction, ...]  # those that have not ended
    error: Error | None  # why nothing is known of the partition
    is_denied: bool  # that is because we may not read the topic


@dataclass(frozen=True, kw_only=True)
class AdminProgress:
    """A result of a long call, as soon as it is known."""
    done: int  # partitions
    total: int
    comparison: Comparison | None  # of a comparison, when a partition is finished
    read: Progress | None  # by a comparison, on both sides
    change: Change | None  # of a migration
    transaction: Transaction | None  # of a listing of transactions
    restored: Restored | None = None  # of a restore
