"""Records as columns, for any library that takes Arrow's __arrow_c_stream__."""
import ctypes
import threading
from collections.abc import Callable

from ._calls import Config, call
from ._freeing import when_freed
from ._lists import arrow_stream
from ._native import lib


class Builder:
    """A krc_arrow.  Streams that share it have the same columns, and take turns."""

    def __init__(self, config: Config) -> None:
        self.config, self.lock, self._pointer = config, threading.RLock(), ctypes.c_void_p()

    @property
    def pointer(self) -> ctypes.c_void_p:
        """Made at its first use, so that a plain consumer pays nothing.  Hold the lock."""
        if not self._pointer:
            call(lib.krc_arrow_new, self._pointer, self.config.pointer)
            when_freed(self, lib.krc_arrow_free, self._pointer, keeping=self.config)
        return self._pointer

    def stream(self, fill: Callable[[], bool | None]) -> object:
        """`fill` adds the records of one array, and returns whether more follow."""
        return arrow_stream(Source(self, fill))


class Source:
    """What python/stream.c calls."""

    def __init__(self, builder: Builder, fill: Callable[[], bool | None]) -> None:
        self.builder, self.fill, self.has_more = builder, fill, True

    def schema(self, address: int) -> None:
        with self.builder.lock:
            call(lib.krc_arrow_schema, self.builder.pointer, address)

    def next(self, address: int) -> None:
        if self.has_more:
            with self.builder.lock:
                call(lib.krc_arrow_take, self.builder.pointer, None)  # what a failed stream left
                self.has_more = bool(self.fill())
                call(lib.krc_arrow_take, self.builder.pointer, address)
