"""Read Apache Kafka topics exactly as committed, from a cluster or a broker's log directory.

    properties = {"bootstrap.servers": "kafka1:9092", "group.id": "billing",
                  "batch.merge.records": 500, "max.poll.records": 500}
    with krc.Consumer(properties) as consumer:
        consumer.join("orders")
        for batch in consumer:
            for record in batch:
                use(record.offset, record.value)
            consumer.commit(batch)

krc.sql.Consumer saves each record once in SQLite, PostgreSQL or MariaDB.

krc.confluent.Consumer takes the place of confluent-kafka's.

read() gives a topic to pyarrow, Polars, pandas or DuckDB.

Admin inspects, resets and migrates consumer groups, and restores what run_backup() saves.
list_files() and verify_archive() inspect an archive.

Missing records raise LostError or IncompleteError.  The logger "krc" says what keeps krc waiting.
"""
import typing as _typing

from . import errors
from ._batch import Batch
from ._calls import Properties, TokenSource
from ._checkpoints import Checkpoint
from ._consumer import Consumer
from ._findings import Finding, Findings, FindingSeverity, Outcome
from ._lists import Record
from ._native import lib as _lib
from ._patterns import topic_matches
from ._properties import resolve_properties
from ._replay import replay
from ._stats import Stats
from ._types import (EARLIEST, LATEST, NO_END, PRESENT_END, STORED, Account, CommittedOffset, Event,
                     EventType, GroupMetadata, Kind, LogOffsets, Position, Progress, Rebalance,
                     ReplayResult, Sample, until_time)
from .errors import Error

__version__: str = _lib.krc_version().decode().split()[0]
__all__ = ["EARLIEST", "LATEST", "NO_END", "PRESENT_END", "STORED", "Account", "Batch", "Consumer",
           "Error", "Event", "EventType", "LogOffsets", "Position", "Progress", "Record",
           "Range", "ReplayResult", "Sample", "Stats", "errors", "read", "replay", "until_time"]
__all__ += ["GroupMetadata", "Kind", "Finding", "Findings", "FindingSeverity", "Outcome"]
__all__ += ["Checkpoint", "CommittedOffset", "Rebalance"]
__all__ += ["Properties", "TokenSource", "resolve_properties", "topic_matches"]
__all__ += ["Admin", "AdminProgress", "Change", "ChangeStatus", "Committed", "Group", "Lag",
            "Member", "Migration", "OffsetRange", "Offsets", "Plan", "Transaction",
            "TransactionState", "TransactionSummary", "TransactionalId", "Transactions", "Verdict"]
__all__ += ["Comparison", "Restore", "Restored"]
__all__ += ["Translated", "Translation"]
__all__ += ["ArchiveFile", "ArchiveFiles", "Presence", "Verification", "Verified",
            "list_files", "verify_archive"]
__all__ += ["RestorePoint", "list_points", "Pruned", "Pruning", "prune"]
__all__ += ["BackupStatus", "check_backup", "repair", "run_backup"]

if _typing.TYPE_CHECKING:
    from . import sql as sql
    from ._admin import Admin, Plan, Restore
    from ._admin_archives import (ArchiveFiles, Pruning, Verification, list_files, list_points,
                                  prune, verify_archive)
    from ._admin_lists import Offsets, Transactions, Translation
    from ._admin_types import (AdminProgress, ArchiveFile, BackupStatus, Change, ChangeStatus,
                               Committed, Comparison, Group, Lag, Member, Migration, OffsetRange,
                               Presence, Pruned, Restored, RestorePoint, Transaction,
                               TransactionalId, TransactionState, TransactionSummary, Translated,
                               Verdict, Verified)
    from ._backup import check_backup, repair, run_backup
    from ._read import Range, read
else:
    def __getattr__(name: str) -> object:
        """Imports read() and the admin part at their first use, to keep a consumer small."""
        if name in ("confluent", "sql", "testing"):
            return __import__(f"{__name__}.{name}", fromlist=["*"])
        if name in ("Range", "read"):
            from . import _read
            return globals().setdefault(name, getattr(_read, name))
        if name in __all__:
            from . import _admin, _admin_archives, _admin_lists, _admin_types, _backup
            for module in (_admin_types, _admin_lists, _admin, _admin_archives, _backup):
                if hasattr(module, name):
                    return globals().setdefault(name, getattr(module, name))
        raise AttributeError(f"module 'krc' has no attribute {name!r}")

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
