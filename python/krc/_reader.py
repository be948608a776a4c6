"""The state of a consumer's polls, which python/reader.c shares with _consumer.py.

It is an object of its own, because a class with a base in C cannot be combined with every mixin.
It does not refer to its consumer, so a consumer that is dropped closes at once.
"""

import ctypes
import select

from . import _native, errors
from ._arrow import Builder
from ._backlog import Backlog
from ._batch import Batch, UnfilteredBatch, decoders_of
from ._calls import text
from ._handle import Handle
from ._lists import ReaderBase
from ._native import lib


class Reader(ReaderBase):
    def __init__(self, wants_caught_up: bool) -> None:
        self._wants_caught_up = wants_caught_up
        self._backlog = Backlog()
        self._failure: errors.Error | None = None  # of a poll, to be raised after its events
        self._handler: object = None  # the thread or task in `on_event`; other polls wait for it

    def bind(self, consumer: Handle, event: _native.Event, builder: Builder) -> None:
        self._config, self._handle = consumer._config, consumer._handle
        self._close = consumer._close
        commits = lib.krc_config_get(self._config.pointer, b"enable.auto.commit")
        self._has_timer = commits.lower() == b"true"
        self._has_cluster = self._config.has("bootstrap.servers")
        shared = self._handle, event, self._config.flag, self._config.is_busy
        decoders = decoders_of(self._config)
        is_filtered = self._config.has("record.filter") or self._config.has("record.drop")
        batches = UnfilteredBatch if is_filtered else Batch
        self._bind(tuple(map(ctypes.addressof, shared)), consumer._lock, batches, builder, decoders)

    def fetched_of(self, topic: str, partition: int) -> int:
        """libkrc's newest batch if it is of this partition, or else 0."""
        if not (pointer := self._fetched()):
            return 0
        lib.krc_batch_info(pointer, info := _native.BatchInfo())
        return pointer if (info.topic, info.partition) == (text(topic), partition) else 0

    # ---- python/reader.c calls these methods

    def _close_if_asked(self) -> None:
        if self._config.is_closing:
            self._close()

    def _keep_failure(self) -> None:
        if not self._config.is_closing:
            self._failure = self._config.failure_of(lib.krc_last_error(self._handle).contents)


def wait_until_readable(descriptor: int | None, seconds: float) -> None:
    if not hasattr(select, "poll"):  # eventlet removes it
        select.select([] if descriptor is None else [descriptor], [], [], seconds)
        return
    poller = select.poll()
    if descriptor is not None:
        poller.register(descriptor, select.POLLIN)
    poller.poll(seconds * 1000)
