"""Records as columns, for any library that takes Arrow's __arrow_c_stream__."""
import ctypes
import threading
from collections.abc import Callable

from . import errors
from ._calls import Config, call
from ._freeing import when_freed
from ._lists import arrow_stream
from ._native import lib


class Schema(ctypes.Structure):
    """ArrowSchema, of Arrow's C data interface."""


Schema._fields_ = [
    ("format", ctypes.c_char_p), ("name", ctypes.c_char_p), ("metadata", ctypes.c_void_p),
    ("flags", ctypes.c_int64), ("n_children", ctypes.c_int64),
    ("children", ctypes.POINTER(ctypes.POINTER(Schema))), ("dictionary", ctypes.c_void_p),
    ("release", ctypes.CFUNCTYPE(None, ctypes.POINTER(Schema))), ("private_data", ctypes.c_void_p),
]


def schema_error_of(failure: errors.Error) -> errors.SchemaError:
    """For a record whose schema id avro:FILE does not accept."""
    error = errors.SchemaError(str(failure))
    vars(error).update(vars(failure))
    return error


class Builder:
    """A krc_arrow.  Streams that share it have the same columns, and take turns."""

    def __init__(self, config: Config) -> None:
        self.config, self.lock, self._pointer = config, threading.RLock(), ctypes.c_void_p()
        self.successors: dict[str, Builder] = {}  # for the topics that have outgrown the columns
        self.rows_of: object = None  # the Source.token of the rows that are not taken yet

    @property
    def pointer(self) -> ctypes.c_void_p:
        """Made at its first use, so that a plain consumer pays nothing.  Hold the lock."""
        if not self._pointer:
            call(lib.krc_arrow_new, self._pointer, self.config.pointer)
            when_freed(self, lib.krc_arrow_free, self._pointer, keeping=self.config)
        return self._pointer

    def nested_columns(self) -> set[bytes]:
        """Returns the names of the columns that are structs, lists or maps."""
        with self.lock:
            call(lib.krc_arrow_schema, self.pointer, ctypes.addressof(schema := Schema()))
        try:
            return {c[0].name for c in schema.children[: schema.n_children] if c[0].n_children}
        finally:
            schema.release(schema)

    def stream(self, fill: Callable[[], bool | None], at_once: bool = False) -> object:
        """`fill` adds the records of one array, and returns whether more follow.  A reader turns
        its exception into text, unless `at_once` fills the first array here."""
        source = Source(self, fill)
        if at_once:
            source.add_rows()
        return arrow_stream(source)


class Source:
    """What python/stream.c calls."""

    def __init__(self, builder: Builder, fill: Callable[[], bool | None]) -> None:
        self.builder, self.fill, self.has_more = builder, fill, True
        self.token, self.will_have_more = object(), True

    def schema(self, address: int) -> None:
        with self.builder.lock:
            call(lib.krc_arrow_schema, self.builder.pointer, address)

    def add_rows(self) -> None:
        with self.builder.lock:
            self.builder.rows_of = None
            call(lib.krc_arrow_take, self.builder.pointer, None)  # what another stream has left
            self.will_have_more = bool(self.fill())
            self.builder.rows_of = self.token

    def next(self, address: int) -> None:
        if self.has_more:
            with self.builder.lock:
                if self.builder.rows_of is not self.token:
                    self.add_rows()
                self.builder.rows_of, self.has_more = None, self.will_have_more
                call(lib.krc_arrow_take, self.builder.pointer, address)
