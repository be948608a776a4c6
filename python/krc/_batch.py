"""Batches and records.

A batch is copied once, as a whole, out of libkrc's buffers.  Keys and values are views of that
copy, so they stay valid for as long as Python keeps them.
"""
import contextlib
import ctypes
from array import array
from collections.abc import Callable
from typing import Any, NoReturn, overload

from . import _native, errors
from ._arrow import Builder, schema_error_of
from ._calls import Config, address, call
from ._lists import BatchBase, DecoderBase, Record, use_library
from ._native import lib

ROW = 8  # numbers in a struct krc_record_spans
NO_TOPIC_ID = bytes(16)
ATTRIBUTES = "topic", "partition", "leader_epoch", "next_offset", "timestamp_type"

use_library(lib._handle)


class Decoders(dict[object, DecoderBase]):
    """A consumer's decoders for keys or for values, by type.  Each is opened at its first use."""

    def __init__(self, config: Config | None, field: str) -> None:
        self.config, self.field = config, field

    def __missing__(self, type: object) -> DecoderBase:
        from ._decoding import open_decoder
        return self.setdefault(type, open_decoder(self.config, self.field, type))


def decoders_of(config: Config | None) -> tuple[Decoders, Decoders]:
    return Decoders(config, "value"), Decoders(config, "key")


DECODERS_OF_PICKLES = decoders_of(None)


def trim(data: bytes, rows: "array[int]") -> bytes:
    """Returns only the bytes that these rows refer to, and moves their spans accordingly."""
    spans = [i for row in range(0, len(rows), ROW) for i in (row + 2, row + 4, row + 6)
             if rows[i] >= 0]
    filled = [i for i in spans if rows[i] < rows[i + 1]]  # an empty span may point anywhere
    start = min((rows[i] for i in filled), default=0)
    end = max((rows[i + 1] for i in filled), default=0)
    for i in spans:
        shift = start if rows[i] < rows[i + 1] else rows[i]
        rows[i] -= shift
        rows[i + 1] -= shift
    return data[start:end]


class Batch(BatchBase):
    """Records of one partition.  Iterate over them, or, faster, take a list of each field.

    batch[i] is a record.  batch[i:j] is a smaller batch that shares the records' bytes; a consumer's
    done() and retry() take only the whole batch.
    """

    __slots__ = ("__weakref__", "_whole")
    _whole: "Batch"  # only a slice has it

    @property
    def topic_id(self) -> str | None:
        """As Kafka's tools print it.  A recreated topic has another id.  None: there is no id."""
        from base64 import urlsafe_b64encode
        raw = self._topic_id
        return None if raw == NO_TOPIC_ID else urlsafe_b64encode(raw).decode().rstrip("=")

    def __getstate__(self) -> dict[str, object]:
        state = {name: getattr(self, name) for name in (*ATTRIBUTES, "_topic_id")}
        data, rows = self._bytes, array("q", self._rows)
        if hasattr(self, "_whole"):
            data = trim(data, rows)
        return state | {"_bytes": data, "_rows": rows}

    def __setstate__(self, state: dict[str, Any]) -> None:
        for name in ATTRIBUTES:
            setattr(self, name, state[name])
        self._restore(state["_bytes"], bytes(state["_rows"]), state.get("_topic_id", NO_TOPIC_ID),
                      DECODERS_OF_PICKLES)

    def __copy__(self) -> "Batch":
        return self

    @overload
    def __getitem__(self, index: int) -> "Record": ...

    @overload
    def __getitem__(self, index: slice) -> "Batch": ...

    def __getitem__(self, index: int | slice) -> "Record | Batch":
        if not isinstance(index, slice):
            return Record(self, range(len(self))[index] * ROW)
        start, stop, step = index.indices(len(self))
        if step != 1:
            raise ValueError("a slice of a batch cannot have a step: slice list(batch) instead")
        part = self._slice(min(start, stop), stop)
        part._whole = getattr(self, "_whole", self)
        return part

    def __repr__(self) -> str:
        return (f"<krc.Batch {self.topic}-{self.partition}: {len(self)} records "
                f"before offset {self.next_offset}>")

    def __arrow_c_stream__(self, requested_schema: object = None) -> object:
        """For pyarrow.table() and the like.  A consumer's batches have the same columns, until one
        needs others, for example because a later schema has added a field.  A bad record raises as
        in decoded_values(), and a record that fits no columns raises MismatchError."""
        if (found := getattr(self, "_whole", self)._builder) is None:
            raise errors.StateError("an unpickled batch lacks its consumer's columns: convert it "
                                    "to Arrow before you pickle it")
        first: Builder = found
        current = first.successors.get(self.topic, first)
        with contextlib.suppress(errors.MismatchError):
            return self._stream_of(current)
        stream = self._stream_of(successor := Builder(first.config))
        # A column of plain JSON would fit all later records, also those with a schema.
        if successor.nested_columns() >= current.nested_columns():
            first.successors[self.topic] = successor
        return stream

    def _stream_of(self, builder: Builder) -> object:
        self._pass_to(lib.krc_arrow_preview, builder)
        try:
            return builder.stream(lambda: self._pass_to(lib.krc_arrow_add, builder), at_once=True)
        except errors.MismatchError as error:
            offset, why = error.offset, error
        except errors.CorruptError as error:
            if error.kind is errors.SchemaError.kind:
                raise schema_error_of(error) from None
            raise
        records = BatchBase.__iter__(self)  # also of an UnfilteredBatch
        for record in (one for one in records if one.offset == offset):  # a bad one raises here
            for name, decode in (b"key", record.decoded_key), (b"value", record.decoded_value):
                if lib.krc_config_get(builder.config.pointer, b"decode." + name) != b"bytes":
                    decode()
        why.args = (f"{why}; to get what can be decoded of each record, use decoded_values()",)
        raise why

    def _pass_to(self, function: Callable[..., int], builder: Builder) -> None:
        info = _native.BatchInfo.from_buffer_copy(self._info)
        info.topic = self.topic.encode()  # the consumer's own copy may be gone
        spans = ctypes.cast(address(self._rows), ctypes.POINTER(_native.RecordSpans))
        with builder.lock:
            call(function, builder.pointer, info, self._bytes, spans)


class UnfilteredBatch(Batch):
    """A batch of a consumer with "record.filter" or "record.drop", which only Arrow applies."""

    __slots__ = ()

    def _refuse(self, *_arguments: object, **_named: object) -> NoReturn:
        raise errors.InvalidError(
            "this call would ignore record.filter or record.drop: use pyarrow.table(batch) or "
            "krc.read(), or remove the property and select the records in your program")

    __iter__ = offsets = timestamps_ms = keys = values = key_bytes = value_bytes = _refuse
    decoded_keys = decoded_values = _refuse

    def __getitem__(self, index: int | slice) -> Any:
        return super().__getitem__(index) if isinstance(index, slice) else self._refuse()
