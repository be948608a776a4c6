"""Calls of krc-admin.h: objects of the library, options, and its rows as dataclasses."""
import base64
import ctypes
import dataclasses
import itertools
import os
import re
from collections.abc import Callable, Iterable, Iterator
from typing import Any, TypeVar, cast

from . import _admin_native as native
from . import _native, errors
from ._admin_native import lib
from ._admin_types import (AdminProgress, Change, ChangeStatus, Committed, Comparison, Group, Lag,
                           Member, Migration, OffsetRange, Restored, Transaction, TransactionalId,
                           TransactionState, Verdict)
from ._calls import Path, call, exception_of, integer, partition_of, shown, text, values_of
from ._types import LogOffsets, Progress

Selection = str | Iterable[str | tuple[str, int]]  # a topic stands for all its partitions
Row = TypeVar("Row")

ESCAPED_NUL = "\udcc0\udc80"  # in the metadata of an offset: the bytes C0 80


class Object(ctypes.c_void_p):
    """Frees what it points to with its last reference.  A call can also fill it as a result."""

    def __init__(self, free: Callable[..., None], new: Callable[[], int] | None = None) -> None:
        super().__init__(new() if new else None)
        self.free = free
        if new and not self:
            raise errors.NoMemoryError("out of memory")

    def __del__(self) -> None:
        self.free(self.value)


# ---- Arguments

def encoded(name: str) -> bytes:
    """Bytes that are not UTF-8 are surrogate escapes in Python, whatever the locale."""
    if not isinstance(name, str):
        raise TypeError(f"expected a str, not {shown(name)}")
    return text(name.encode(errors="surrogateescape"))


def encoded_metadata(metadata: str) -> bytes:
    return encoded(metadata.replace("\0", ESCAPED_NUL) if isinstance(metadata, str) else metadata)


def uuid_of(topic_id: str) -> _native.Uuid:
    if not re.fullmatch(r"[\w-]{22}", topic_id, re.ASCII):
        raise errors.InvalidError(f"{shown(topic_id)} is not a topic id: "
                                  "a topic id has 22 base64 characters")
    return _native.Uuid.from_buffer_copy(base64.urlsafe_b64decode(topic_id + "=="))


def setting_of(value: int | str | bytes) -> bytes:
    if isinstance(value, bytes):
        return value
    return encoded(str(value).lower() if isinstance(value, int) else value)


class Options(Object):
    """A krc_options.  Messages call each option by its keyword."""

    def __init__(self, **values: bool | int | str | bytes | list[Any] | None) -> None:
        super().__init__(lib.krc_options_free, lib.krc_options_new)
        for keyword, value in values.items():
            name = text(keyword.replace("_", "-"))
            call(lib.krc_options_set_label, self, name, text(keyword + "="))
            for one in value if isinstance(value, list) else (value,):
                if one is not None:
                    call(lib.krc_options_set, self, name, setting_of(one))

    def select(self, partitions: Selection | None) -> "Options":
        if partitions is None:
            return self
        places = [*((partitions,) if isinstance(partitions, str) else partitions)]
        if not places:  # to the library, that means all
            raise errors.InvalidError("no partition is selected: name some, or pass None for all")
        for place in places:
            topic, partition = ((place, native.ALL_PARTITIONS) if isinstance(place, str)
                                else partition_of(place, "a list of topics, or of such pairs"))
            if partition < 0 and not isinstance(place, str):
                raise errors.InvalidError(f"{place!r}: a partition must be 0 or greater")
            call(lib.krc_options_select, self, encoded(topic), integer(partition, 32))
        return self


def path_of(path: str | os.PathLike[str] | None) -> bytes | None:
    return None if path is None else text(path)


def paths_of(paths: Path | Iterable[Path]) -> list[bytes]:
    return [text(paths)] if isinstance(paths, (str, bytes, os.PathLike)) else [*map(text, paths)]


# ---- Results

def each(at: Callable[..., Any], rows: object) -> Iterator[Any]:
    """The structs that `at` returns, up to its NULL."""
    pointers = (at(rows, i) for i in itertools.count())
    return (pointer.contents for pointer in itertools.takewhile(bool, pointers))


def value_of(value: Any) -> Any:
    match value:
        case bytes():
            return value.decode(errors="surrogateescape")
        case int():
            return None if value == -1 else value
        case _native.Uuid():
            return base64.urlsafe_b64encode(value)[:22].decode() if any(value.bytes) else None
        case _native.Error():
            return exception_of(value) if value.code < 0 else None
    return value


def row_of(kind: type[Row], struct: ctypes.Structure, **given: object) -> Row:
    """The fields that are not given have the same names in the struct."""
    names = (field.name for field in dataclasses.fields(cast(Any, kind)))
    return kind(**{name: given[name] if name in given else value_of(getattr(struct, name))
                   for name in names})


def member_of(struct: native.Member) -> Member:
    owned = struct.owned[:struct.owned_count]  # an array of the one struct that never grows
    return row_of(Member, struct,
                  partitions=tuple((value_of(one.topic), one.partition) for one in owned))


def group_of(struct: native.Group) -> Group:
    return row_of(Group, struct, members=tuple(map(member_of, each(lib.krc_group_member, struct))))


def groups_of(groups: object) -> dict[str, Group]:
    return {group.id: group for group in map(group_of, each(lib.krc_group_at, groups))}


def range_of(value: int) -> OffsetRange | None:
    return OffsetRange(value) if value else None


def committed_of(struct: native.Committed) -> Committed:
    metadata = value_of(struct.metadata)
    return row_of(Committed, struct, range=range_of(struct.range),
                  metadata=metadata and metadata.replace(ESCAPED_NUL, "\0"),
                  pending_offset=value_of(struct.pending_offset) if struct.is_pending else None,
                  nearest_offset=value_of(struct.nearest_offset) if struct.range else None)


def lag_of(struct: native.Lag) -> Lag:
    log = LogOffsets(*values_of(struct.log)) if struct.error.code == 0 else None
    return row_of(Lag, struct, range=range_of(struct.range), log=log)


def migration_of(struct: native.Migration) -> Migration:
    return row_of(Migration, struct, verdict=Verdict(struct.verdict), error_code=struct.error_code)


def change_of(struct: native.Change) -> Change:
    return row_of(Change, struct, status=ChangeStatus(struct.status),
                  migration=migration_of(found.contents) if (found := struct.migration) else None)


def comparison_of(struct: native.Comparison) -> Comparison:
    return row_of(Comparison, struct)


def transaction_of(struct: native.Transaction) -> Transaction:
    return row_of(Transaction, struct, state=TransactionState(struct.state),
                  id=row_of(TransactionalId, struct.id.contents) if struct.id else None)


def progress_of(struct: native.Progress) -> AdminProgress:
    change, transaction, compared = struct.change, struct.transaction, struct.comparison
    return row_of(AdminProgress, struct, change=change_of(change.contents) if change else None,
                  comparison=comparison_of(compared.contents) if compared else None,
                  read=Progress(*values_of(struct.read.contents)) if struct.read else None,
                  transaction=transaction_of(transaction.contents) if transaction else None,
                  restored=row_of(Restored, struct.restored.contents) if struct.restored else None)
