"""The rows of Admin's results.  None stands for "unknown", where krc-admin.h has -1 or NULL.

Later versions may add fields, and values of enums.  A topic id is written as Kafka's tools do.
"""
from dataclasses import KW_ONLY, dataclass, field
from typing import Any

from ._admin_native import ChangeStatus as ChangeStatus
from ._admin_native import OffsetRange as OffsetRange
from ._admin_native import Presence as Presence
from ._admin_native import TransactionState as TransactionState
from ._admin_native import Verdict as Verdict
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
    """A group that consumes topics.  An offset store knows only its id.  The fields are those of
    struct krc_group."""
    id: str
    type: str | None
    state: str | None
    assignor: str | None
    coordinator: int | None
    members: tuple[Member, ...]
    error: Error | None

    def owner(self, topic: str, partition: int) -> Member | None:
        """The member that a partition is assigned to."""
        return next((one for one in self.members if (topic, partition) in one.partitions), None)


@dataclass(frozen=True)
class Committed:
    """A group's committed offset in a partition.  The fields after `topic_id` are only results.
    The fields are those of struct krc_committed."""
    group: str
    topic: str
    partition: int
    offset: int | None
    _: KW_ONLY
    leader_epoch: int | None = None
    metadata: str | None = None
    topic_id: str | None = None
    history: int = 0
    commit_time_ms: int | None = None
    is_pending: bool = False
    pending_offset: int | None = None
    range: OffsetRange | None = None
    nearest_offset: int | None = None
    lacks_group: bool = False
    is_fetched: bool = field(default=False, compare=False)
    member_count: int = field(default=0, compare=False)

    def __getstate__(self) -> dict[str, Any]:
        """Without the library's own row, to which Offsets attaches a reference."""
        return {name: value for name, value in vars(self).items() if name != "_origin"}


@dataclass(frozen=True, kw_only=True)
class Lag:
    """A group's lag in a partition.  The fields are those of struct krc_lag."""
    group: str
    topic: str
    partition: int
    topic_id: str | None
    committed: int | None
    log: LogOffsets | None
    range: OffsetRange | None
    offsets: int | None
    records: int | None
    undecided: int | None
    is_upper_bound: bool
    has_empty_tail: bool
    is_recreated: bool
    error: Error | None


@dataclass(frozen=True, kw_only=True)
class Migration:
    """What the search has found in a partition.  The fields are those of struct krc_migration."""
    topic: str
    to_topic: str
    partition: int
    topic_id: str | None
    committed: int
    offset: int | None
    verdict: Verdict
    evidence: str
    reprocessed: int | None
    reprocessed_uncommitted: int | None
    missing: int | None
    not_copied: int | None
    extra: int | None
    is_incomplete: bool
    is_partial: bool
    record_offset: int | None
    neighbours_before: int | None
    neighbours_after: int | None
    by_neighbours: bool
    ignores_timestamps: bool
    json: str
    error_code: int
    group: str
    next_offset: int | None = None
    passed: int | None = 0
    aborted: int = 0
    clean_offset: int | None = None


@dataclass(frozen=True, kw_only=True)
class Comparison:
    """A partition and its copy.  The fields are those of struct krc_comparison."""
    topic: str
    to_topic: str
    partition: int
    is_equal: bool
    is_in_source: bool
    is_in_target: bool
    equal: int
    changed: int
    missing: int
    before_start: int
    not_copied: int
    changed_keys: int
    changed_values: int
    changed_headers: int
    changed_timestamps: int
    extra: int
    duplicates: int
    aborted: int
    reordered: int
    earlier: int
    first_difference: int | None
    first_missing: int | None
    first_extra: int | None
    first_changed: int | None
    first_not_copied: int | None
    first_extra_in_target: int | None
    undecided: int
    doubt: str | None
    error: Error | None
    is_sound: bool = False
    is_behind: bool = False
    expired: int = 0
    overdue: int = 0
    compacted: int = 0
    different_keys: int = 0
    not_excused: str | None = None


@dataclass(frozen=True, kw_only=True)
class Change:
    """What a plan does to a group's offset in a partition.  The fields are those of
    struct krc_change."""
    group: str
    topic: str
    partition: int
    status: ChangeStatus
    old_offset: int | None
    new_offset: int | None
    wanted_offset: int | None
    warning: str | None
    migration: Migration | None
    skipped: int = 0


@dataclass(frozen=True, kw_only=True)
class Translated:
    """An offset in a file."""
    place: str  # "line 2, column 7"; in a checkpoint "offsets/4, line 3, column 11"
    migration: Migration


@dataclass(frozen=True, kw_only=True)
class Restored:
    """A partition of a restore.  The fields are those of struct krc_restored."""
    topic: str
    to_topic: str
    partition: int
    records: int
    bytes: int
    found: int
    restored: int
    transactional_id: str | None
    creates_topic: bool
    changes_offsets: bool = False


@dataclass(frozen=True, kw_only=True)
class RestorePoint:
    """A restore point of a backup.  The fields are those of struct krc_restore_point."""
    id: int
    time_ms: int
    is_consistent: bool
    is_damaged: bool
    reason: str | None
    gone_topics: str | None = None


@dataclass(frozen=True, kw_only=True)
class BackupStatus:
    """The result of check_backup().  It is true if the backup is healthy.  The fields are those of
    struct krc_backup_status."""
    is_ok: bool
    problem: str | None
    point: int | None
    point_ms: int | None
    is_consistent: bool
    confirmed_ms: int | None
    oldest_point: int | None
    oldest_point_ms: int | None
    topics: int
    partitions: int
    groups: int
    files: int | None
    bytes: int | None
    run_begun_ms: int | None
    run_ended_ms: int | None
    is_running: bool
    failure: str | None
    loss: str | None = None
    loss_ms: int | None = None
    checked_ms: int | None = None

    def __bool__(self) -> bool:
        return self.is_ok


@dataclass(frozen=True, kw_only=True)
class Pruned:
    """What prune() expires in one history of a partition.  The fields are those of
    struct krc_pruned."""
    topic: str
    partition: int
    history: int
    files: int
    records: int
    bytes: int
    missing: int
    last_offset: int


@dataclass(frozen=True, kw_only=True)
class ArchiveFile:
    """A file that a replay has committed.  The fields are those of struct krc_archive_file."""
    path: str
    name: str
    topic: str
    partition: int
    history: int
    first_offset: int | None
    last_offset: int | None
    records: int | None
    bytes: int
    min_time_ms: int | None
    max_time_ms: int | None
    checksum: str | None
    presence: Presence
    is_finished: bool


@dataclass(frozen=True, kw_only=True)
class Verified:
    """One history of a partition that was verified.  The fields are those of
    struct krc_verified."""
    topic: str
    partition: int
    history: int
    files: int
    bytes: int
    unchecked: int
    records: int
    account: Account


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
    """A transaction's part in one partition.  The fields are those of struct krc_transaction."""
    topic: str
    partition: int
    state: TransactionState
    id: TransactionalId | None
    producer_id: int
    producer_epoch: int | None
    coordinator_epoch: int | None
    first_offset: int | None
    last_offset: int | None
    marker_offset: int | None
    records: int | None
    first_time_ms: int | None
    last_time_ms: int | None
    marker_time_ms: int | None
    blocks_last_stable_offset: bool


@dataclass(frozen=True, kw_only=True)
class TransactionSummary:
    """The transactions of a partition.  The fields are those of struct krc_transaction_summary."""
    topic: str
    partition: int
    committed: int | None
    aborted: int | None
    open: int | None
    doubtful: int | None
    hanging: int | None
    log_start_offset: int | None
    last_stable_offset: int | None
    high_watermark: int | None
    log_end_offset: int | None
    transactions: tuple[Transaction, ...]  # those that have not ended
    error: Error | None
    is_denied: bool


@dataclass(frozen=True, kw_only=True)
class AdminProgress:
    """A result of a long call, as soon as it is known.  The fields are those of
    struct krc_progress."""
    done: int
    total: int
    comparison: Comparison | None
    read: Progress | None
    change: Change | None
    transaction: Transaction | None
    restored: Restored | None = None
