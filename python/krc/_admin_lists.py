"""Results that are sequences of rows: offsets, with their texts, and transactions."""
import ctypes
from collections.abc import Iterable, Iterator, Mapping, Sequence
from typing import Any, Literal, TypeVar, overload

from . import _admin_native as native
from . import errors
from ._admin_calls import (Object, Options, committed_of, each, encoded, encoded_metadata,
                           migration_of, row_of, transaction_of, uuid_of, value_of)
from ._admin_native import lib
from ._admin_types import Committed, Group, Transaction, TransactionSummary, Translated
from ._calls import call, exception_of, integer, log, partition_of, whole

Row = TypeVar("Row")
AnyOffsets = Iterable[Committed] | Mapping[str, Mapping[tuple[str, int], int]]

MAPPING = "{group: {(topic, partition): offset}}"
GROUP_LABEL = "group= in Offsets.from_text"
FORMATS = {"csv": native.TEXT_CSV, "csv-one-group": native.TEXT_CSV_ONE_GROUP,
           "json": native.TEXT_JSON}


class Rows(Sequence[Row]):
    _rows: tuple[Row, ...]

    @overload
    def __getitem__(self, index: int) -> Row: ...

    @overload
    def __getitem__(self, index: slice) -> Sequence[Row]: ...

    def __getitem__(self, index: int | slice) -> Row | Sequence[Row]:
        return self._rows[index]

    def __iter__(self) -> Iterator[Row]:
        return iter(self._rows)

    def __len__(self) -> int:
        return len(self._rows)

    def __repr__(self) -> str:
        return f"<krc.{type(self).__name__} {list(self._rows)}>"


# ---- Offsets

def new_list() -> Object:
    return Object(lib.krc_committed_list_free, lib.krc_committed_list_new)


def number(value: int | None, bits: int, row: Committed) -> int:
    if value is None:
        return -1
    if (value := whole(value, "an offset or a leader epoch")) < 0:
        # -1 is LATEST to the caller, but "none" to the library
        raise errors.InvalidError(f"{row.topic}-{row.partition}: {value} is not valid: offsets and "
                                  "leader epochs must be 0 or greater")
    return integer(value, bits)


def put(rows: Object, row: Committed) -> None:
    """A row that came from the library is copied there: not all its fields can be set."""
    if not isinstance(row, Committed):
        raise TypeError(f"offsets are rows of krc.Committed, or {MAPPING}, not {row!r}")
    if origin := vars(row).get("_origin"):
        return call(lib.krc_committed_put_from, rows, *origin)
    if row.lacks_group and row.group == "default":
        raise errors.InvalidError(f"{row.topic}-{row.partition} has no group: name one with "
                                  f"{GROUP_LABEL}")
    call(lib.krc_committed_put_full, rows, encoded(row.group), encoded(row.topic),
         integer(whole(row.partition, "a partition"), 32), number(row.offset, 64, row),
         number(row.leader_epoch, 32, row),
         None if row.metadata is None else encoded_metadata(row.metadata),
         None if row.topic_id is None else uuid_of(row.topic_id))


def rows_in(offsets: Mapping[Any, Any]) -> Iterator[Committed]:
    for group, partitions in offsets.items():
        if not isinstance(partitions, Mapping):
            raise TypeError(f"the offsets need a group: pass {MAPPING}")
        for pair, offset in partitions.items():
            yield Committed(group, *partition_of(pair, MAPPING), offset)


def commit_options(**values: bool) -> Options:
    """For a call that refuses rows whose text named no group."""
    options = Options(**values)
    call(lib.krc_options_set_label, options, b"group", encoded(GROUP_LABEL))
    return options


def list_of(offsets: AnyOffsets) -> Object:
    """A new krc_committed_list, which a call may change."""
    rows = new_list()
    for row in rows_in(offsets) if isinstance(offsets, Mapping) else offsets:
        put(rows, row)
    return rows


class Offsets(Rows[Committed]):
    """Committed offsets, sorted by group, topic and partition, with one row for each.

    The constructor accepts any iterable of Committed, or {group: {(topic, partition): offset}}.
    """
    groups: Mapping[str, Group]  # the descriptions that Admin.fetch_offsets got with them
    left_out: str | None  # the first topic whose offsets are missing because its name is not valid

    def __init__(self, offsets: AnyOffsets = ()) -> None:
        self._read(list_of(offsets))

    def _read(self, rows: Object) -> "Offsets":
        """`rows` must not change afterwards."""
        self._rows = tuple(map(committed_of, each(lib.krc_committed_at, rows)))
        for i, row in enumerate(self._rows):
            vars(row)["_origin"] = rows, i
        self.groups, self.left_out = {}, value_of(lib.krc_committed_left_out(rows))
        if self.left_out is not None:
            log.warning('offsets of "%s" are left out: not a valid topic name', self.left_out)
        return self

    def _own_list(self) -> Object | None:
        """It also knows whether it is meant to have all groups.  None: empty, or unpickled."""
        origin = vars(self._rows[0]).get("_origin") if self._rows else None
        return origin[0] if origin else None

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Offsets) and self._rows == other._rows

    def to_dict(self) -> dict[str, dict[tuple[str, int], int]]:
        """{group: {(topic, partition): offset}}, of the rows that have an offset."""
        groups: dict[str, dict[tuple[str, int], int]] = {}
        for row in self:
            if row.offset is not None:
                groups.setdefault(row.group, {})[row.topic, row.partition] = row.offset
        return groups

    @classmethod
    def from_text(cls, text: str | bytes, *, group: str | None = None) -> "Offsets":
        """Parses any format of to_text, or JSON with an object on each line.

        `group` is the option of krc_committed_from_text.
        """
        data = text.encode(errors="surrogateescape") if isinstance(text, str) else text
        rows = Object(lib.krc_committed_list_free)
        call(lib.krc_committed_from_text, rows, data, len(data), Options(group=group))
        return cls()._read(rows)

    def to_text(self, format: Literal["csv", "csv-one-group", "json"] = "json", *,
                printable: bool = False) -> str:
        """The rows that have an offset.  CSV is that of kafka-consumer-groups.sh; only JSON keeps
        metadata, leader epochs and topic ids.  `printable` escapes what is not safe for a terminal;
        such CSV cannot be read back."""
        if format not in FORMATS:
            raise errors.InvalidError(f"{format!r} is not one of {tuple(FORMATS)}")
        rows, text = list_of(self), ctypes.c_char_p()
        call(lib.krc_committed_to_text, rows, FORMATS[format], Options(printable=printable), text)
        return str(value_of(text.value))


class Translation(Rows[Translated]):
    """The offsets that a consumer resumes from, in the order of the input."""
    has_output: bool  # all were found
    is_complete: bool  # and no copy is behind, or may lack unread records
    text: str | None  # the output; None if there is none, or it is a directory

    def __init__(self, found: Object) -> None:
        self._rows = tuple(row_of(Translated, one, migration=migration_of(one.migration.contents))
                           for one in each(lib.krc_translation_at, found))
        self.has_output = lib.krc_translation_has_output(found)
        self.is_complete = lib.krc_translation_is_complete(found)
        self.text = value_of(lib.krc_translation_text(found))


# ---- Transactions

class Transactions(Rows[Transaction]):
    """Transactions that have not ended, partition by partition."""
    partitions: Sequence[TransactionSummary]  # all that were looked at
    id_errors: Sequence[errors.Error]  # what has left transactional ids of a log directory unknown

    def __init__(self, found: Object) -> None:
        rows = self._rows = tuple(map(transaction_of, each(lib.krc_transaction_at, found)))
        self.partitions = tuple(
            row_of(TransactionSummary, one, transactions=rows[one.first:one.first + one.count])
            for one in each(lib.krc_transaction_summary_at, found))
        self.id_errors = tuple(map(exception_of, each(lib.krc_transaction_id_error_at, found)))

    @property
    def is_complete(self) -> bool:
        """False if a partition could not be read: its summary has the error."""
        return all(summary.error is None for summary in self.partitions)
