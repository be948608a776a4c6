"""The consumer.

libkrc is only polled without waiting.  Python waits, for krc_descriptor, so that signals, other
threads and asyncio's tasks get their turn.  python/reader.c has the usual case of poll, ack and done.
Programs derive their own classes from Consumer, so new private names begin with two underscores.
"""
import contextlib
import ctypes
import functools
import inspect
import math
import os
import select
import sys
import threading
from collections.abc import AsyncIterator, Callable, Coroutine, Iterable, Iterator, Mapping
from dataclasses import replace
from types import BuiltinFunctionType
from typing import TYPE_CHECKING, Self, cast

from . import _native, errors
from ._arrow import Builder
from ._backlog import Outcome, Turns, in_thread, is_in_turn
from ._batch import NO_TOPIC_ID, Batch
from ._calls import (Config, Path, Properties, TokenSource, call, integer, log,
                     logged_event, start_or_end, text, texts, topic_names, values_of)
from ._checkpoints import Checkpoint, native_checkpoint, take_checkpoint
from ._findings import Findings
from ._handle import Handle, closed_at_exit, exclusive
from ._lists import Record, monotonic
from ._native import lib
from ._lookups import load_and_call
from ._missing import Missing
from ._overrides import commit_through
from ._partitions import (ExactOffsets, commit_offsets, committed_offsets, exact_rows, listed,
                          offsets_of, with_its_set)
from ._reader import Reader, wait_until_readable
from ._stats import Stats
from ._types import (EARLIEST, NO_END, STORED, CommittedOffset, Event, EventType, GroupMetadata,
                     LogOffsets, Position)

if TYPE_CHECKING:
    import asyncio

Finished = Batch | Record | Mapping[tuple[str, int], int]

LONGEST_WAIT = 0.5  # seconds until a waiting poll notices that the consumer was closed
ENDING_STEP = 0.05  # seconds by which a timeout grows while libkrc checks the end


def deadline_of(timeout: float | None) -> float:
    return math.inf if timeout is None else monotonic() + timeout


class Consumer(Handle):
    """Reads partitions of a cluster ("bootstrap.servers") or of log directories ("log.dirs").

    `properties` have Kafka's names, and override those in the Java properties file `config_file`.
    Polls call `on_event` with resets, losses and changes of the assignment, before they return
    later records; with poll_async(), it may be a coroutine function.  Other threads may use the
    consumer meanwhile.  `token` returns a token for OAUTHBEARER, alone or with the time.time() at
    which it expires; it is called in another thread.  With `on_registry_failure`, decoding leaves
    retries to the program, and passes that function each outage, refusal or wrong setting before it
    raises it.  docs/consume/python.md says when missing records raise LostError or IncompleteError.
    In live traffic, the event CAUGHT_UP follows almost every batch; `caught_up_events=False` leaves
    those events out, which saves CPU time.

    Any thread may call any method; a signal handler only stop() and close().  A forked process
    needs a consumer of its own.
    """
    _noun, _handlers = "consumer", "a signal handler or a logging handler"
    __closed_by: object = None  # the thread that has called close()
    __exited_by: object = None  # the thread or task that has left the `with`

    def __init__(self, properties: Properties, *, config_file: Path | None = None,
                 on_event: Callable[[Event], object] | None = None,
                 stats: Stats | None = None, token: TokenSource | None = None,
                 findings: Findings | None = None, caught_up_events: bool = True,
                 on_registry_failure: Callable[[errors.Error], object] | None = None) -> None:
        self._on_event = on_event
        self._event = _native.Event()
        self.__reader, self.__turns = Reader(on_event is not None and caught_up_events), Turns()
        self.__caught_up_events = caught_up_events
        self.__missing = Missing(takes_events=on_event is not None or findings is not None)
        self._handling: asyncio.Future[object] | None = None  # its coroutine
        config = Config(properties, config_file, stats._pointer if stats else None, findings)
        if lib.krc_config_get(config.pointer, b"heartbeat.thread").lower() == b"auto":
            call(lib.krc_config_set, config.pointer, b"heartbeat.thread", b"true")
        call(lib.krc_config_set, config.pointer, b"garbage.collected", b"true")
        config.on_registry_failure = on_registry_failure
        if token is not None:
            config.set_token(token)
        # The batches enforce these two, and libkrc's polls would fail.
        with config.without("record.filter"), config.without("record.drop"):
            super().__init__(config, lib.krc_open, lib.krc_close)
        self._builder = Builder(self._config)
        self.__reader.bind(self, self._event, self._builder)
        if lib.krc_config_get(config.pointer, b"work.between.polls").lower() == b"true":
            closed_at_exit[id(self)] = self
        self._config.check_archives()

    def close(self) -> None:
        """Leaves the group.  Under "enable.auto.commit", it first commits the finished work, and
        logs a warning if that fails.  Batches stay valid.  A poll that waits returns None, and other calls
        that wait raise InterruptError; a commit gets three more seconds.  Outside `with`, it raises
        LostError for the losses that no poll has raised yet."""
        self.__closed_by, was_open = threading.get_ident(), bool(self._handle)
        super().close()
        if was_open and not self._handle and not self.__missing.is_in_block:
            self.__missing.raise_all(sys.exc_info()[1])

    def stop(self) -> None:
        """Ends the iteration after the present batch; polls return None at once from now on, but
        still serve the group.  The consumer can acknowledge, commit and leave().  A signal handler
        may call it."""
        self.__reader._is_stopped = True
        self.__missing.endless.clear()  # the run now has an end
        if os.getpid() == self._pid and self._lock.acquire(blocking=False):
            try:  # otherwise a poll that waits notices it within LONGEST_WAIT
                if self._handle:
                    lib.krc_stop(self._handle)
            finally:
                self._lock.release()

    def __enter__(self) -> Self:
        cast(Consumer, self).__missing.is_in_block = True
        return self

    def __exit__(self, *exception: object) -> None:
        self.__exited_by = threading.get_ident()
        self.close()
        self.__missing.end_block(exception)

    async def __aenter__(self) -> Self:
        cast(Consumer, self).__missing.is_in_block = True
        return self

    async def __aexit__(self, *exception: object) -> None:
        import asyncio
        self.__exited_by = asyncio.current_task()
        await asyncio.to_thread(self.close)
        self.__missing.end_block(exception)

    def __refuse_if_closed(self, is_mistake: bool) -> None:
        """Closing is a way to end the loop of another thread or task, but not to end one's own."""
        if is_mistake and not self._handle and not self.__reader._is_stopped:
            raise errors.StateError("the consumer is closed: read it inside its `with` statement, "
                                    "which a generator must contain instead of being returned out "
                                    "of it")

    def __note_end(self, topic: str | None, partition: int | None, until: int) -> None:
        if until == NO_END and self.__reader._has_cluster:
            self.__missing.endless.add((topic, partition))

    def _unless_committing(self, action: Callable[[], None]) -> None:
        """An event loop must not wait for commit_async(), so that commit's thread takes the action
        over.  Any later call with the handle comes after the action."""
        if not self.__reader._backlog:
            return self._now(action)
        self._open_handle()
        self.__reader._backlog.append(deferred := functools.partial(self.__using, action))
        with contextlib.suppress(IndexError):
            if self.__reader._backlog[0] is deferred:  # the commit has just ended
                self._catch_up()

    def __using(self, action: Callable[[], None]) -> None:
        with self._use():
            action()

    _now = exclusive(__using)

    @exclusive
    def _catch_up(self) -> None:
        self.__reader._backlog.run()

    @contextlib.contextmanager
    def _use(self) -> Iterator[ctypes.c_void_p]:
        try:
            self.__reader._backlog.run()
            yield self._open_handle()
        finally:
            if self.__reader._is_waiting and self._handle:
                lib.krc_wakeup(self._handle)

    def _long_call(self, function: Callable[..., int], *arguments: object) -> None:
        with self._use() as handle:
            self._config.long_call(function, handle, *arguments)

    def __look_up(self, function: Callable[..., int], topic: str, *arguments: object) -> None:
        self._long_call(load_and_call, function, text(topic), *arguments)

    def _call_assigned(self, function: Callable[..., int], topic: str, partition: int,
                       *arguments: object) -> None:
        with self._use() as handle:
            code = function(handle, text(topic), integer(partition, 32), *arguments)
            if code == errors.StateError.code:
                raise errors.StateError(f"the group has assigned {topic}-{partition}; use pause()")
            if code < 0:
                raise errors.NotFoundError(f"{topic}-{partition} is not assigned")

    # ---- What there is

    @exclusive
    def partitions(self, *names: str | Iterable[str]) -> list[tuple[str, int]]:
        """The partitions of these topics, or of all.  NotFoundError: a topic does not exist."""
        topics = topic_names(names)
        found: list[tuple[str, int]] = []
        one = _native.Partition()
        with self._use() as handle:
            self._long_call(lib.krc_load_topics, texts(topics), len(topics))
            while not topics and lib.krc_source_partition(handle, len(found), one):
                found.append((one.topic.decode(), one.partition))
            for topic in sorted(set(topics)):
                first = len(found)
                while lib.krc_source_topic_partition(handle, text(topic), len(found) - first, one):
                    found.append((topic, one.partition))
                if len(found) == first:
                    raise errors.NotFoundError(f'there is no topic "{topic}"')
        return found

    @exclusive
    def log_offsets(self, topic: str, partition: int) -> LogOffsets:
        """Looks up where a partition's log begins and ends."""
        offsets = _native.LogOffsets()
        self.__look_up(lib.krc_log_offsets, topic, integer(partition, 32), offsets)
        return LogOffsets(*values_of(offsets))

    @exclusive
    def offset_for_time(self, topic: str, partition: int, timestamp_ms: int) -> int:
        """The offset of the first record at or after that time; if there is none, the end."""
        offset = ctypes.c_int64()
        self.__look_up(lib.krc_offset_for_time, topic, integer(partition, 32),
                      integer(timestamp_ms), offset)
        return offset.value

    # ---- What to read

    @exclusive
    def assign(self, topic: str, partition: int, *, start: int | None = None,
               until: int = NO_END) -> None:
        """Reads a partition from `start` to before `until`.  By default it starts at STORED if
        "group.id" or "offset.store.file" is set, else at EARLIEST.  In that case, an
        "auto.offset.reset" that would skip records requires `start`."""
        self._long_call(lib.krc_assign, text(topic), integer(partition, 32), self._start(start),
                        integer(until))
        self.__note_end(topic, partition, until)

    def subscribe(self, *names: str | Iterable[str], start: int | None = None,
                  until: int = NO_END) -> None:
        """assign() for all partitions, without joining a group.  In a cluster, that includes those
        that are created later.  A leading ^ makes a topic a regular expression.  Partitions that
        are already assigned continue at their positions, to the new `until`."""
        if not (topics := topic_names(names)):
            raise errors.InvalidError("subscribe() needs at least one topic")
        start_or_end(start or 0, "start")
        start_or_end(until, "until")
        for topic in topics:
            self._subscribe(topic, start, until)

    @exclusive
    def _subscribe(self, topic: str, start: int | None, until: int) -> None:
        self._long_call(lib.krc_subscribe, text(topic), self._start(start), integer(until))
        self.__note_end(topic, None, until)

    def _start(self, start: int | None) -> int:
        if start is not None:
            return integer(start)
        if any(map(self._config.has, ("group.id", "offset.store.file"))):
            return STORED
        if lib.krc_config_skips_existing(self._config.pointer):
            raise errors.InvalidError("auto.offset.reset chooses the start only with group.id or "
                                      "offset.store.file: pass start=krc.LATEST, krc.EARLIEST or "
                                      "an offset")
        return EARLIEST

    @exclusive
    def join(self, *names: str | Iterable[str]) -> None:
        """Becomes a member of "group.id", which assigns partitions of these topics.  A thread sends
        the heartbeats; poll within "max.poll.interval.ms".  When a partition is revoked, what is
        acknowledged or done by the end of that event is committed.  Over "log.dirs", it is the
        only member."""
        topics = topic_names(names)
        closed_at_exit[id(self)] = self
        self._long_call(lib.krc_join, texts(topics), len(topics))
        self.__note_end(None, None, NO_END)

    @exclusive
    def set_topics(self, *names: str | Iterable[str]) -> None:
        """Replaces the topics of join()."""
        topics = topic_names(names)
        self._long_call(lib.krc_set_topics, texts(topics), len(topics))

    @exclusive
    def unsubscribe(self) -> None:
        """Undoes join(), which may follow again.  It takes effect as krc_unsubscribe describes."""
        self._long_call(lib.krc_unsubscribe)

    @exclusive
    def assignment(self) -> list[tuple[str, int]]:
        """Returns the topic and the number of each assigned partition."""
        return listed(lib.krc_list_assignment, self._open_handle())

    @exclusive
    def group_metadata(self) -> GroupMetadata:
        """FencedError: the consumer is not a member at present."""
        call(lib.krc_group_metadata, self._open_handle(), metadata := _native.GroupMetadata())
        return GroupMetadata(*values_of(metadata))

    @exclusive
    def leave(self) -> None:
        """Commits what is finished, and leaves the group.  Reading has `ended` then."""
        self._long_call(lib.krc_leave)

    @exclusive
    def unassign(self, topic: str, partition: int) -> None:
        """Stops reading a partition.  It commits nothing."""
        self._call_assigned(lib.krc_unassign, topic, partition)
        self.__missing.endless.discard((topic, partition))
        self._drop_batch_of(topic, partition)

    @exclusive
    def seek(self, topic: str, partition: int, offset: int) -> None:
        """Continues at an offset, EARLIEST, LATEST or STORED.  The account starts again.  No commit
        passes an earlier batch that the program still has, until it is acknowledged or done."""
        self.__seek(lib.krc_seek, topic, partition, integer(offset))

    @exclusive
    def seek_checkpoint(self, topic: str, partition: int,
                        checkpoint: tuple[int, str | None]) -> None:
        """Continues at a result of checkpoint().  Polls report deleted records, a truncation or a
        recreated topic.  MismatchError: it is from another cluster.  Without a text, this is seek()."""
        self.__seek(lib.krc_seek_checkpoint, topic, partition, native_checkpoint(checkpoint))

    def __seek(self, function: Callable[..., int], topic: str, partition: int, to: object) -> None:
        self._open_handle()
        self.__reader._release_collected()
        self._long_call(function, text(topic), integer(partition, 32), to)
        self._drop_batch_of(topic, partition)

    @exclusive
    def pause(self, topic: str, partition: int) -> None:
        """Stops the delivery of records, until you call resume()."""
        self._call_assigned(lib.krc_pause, topic, partition)

    @exclusive
    def resume(self, topic: str, partition: int) -> None:
        """Continues where pause() has stopped."""
        self._call_assigned(lib.krc_resume, topic, partition)

    @exclusive
    def swap_timeout(self, timeout_ms: int) -> int:
        """Replaces "default.api.timeout.ms" for later calls, and returns the previous value.  That
        does not change when a run with an end gives up on its cluster."""
        with self._use() as handle:
            return int(lib.krc_swap_timeout(handle, integer(timeout_ms, 32)))

    @exclusive
    def set_max_poll_records(self, records: int) -> None:
        """Changes "max.poll.records" for the following polls."""
        lib.krc_set_max_poll_records(self._open_handle(), integer(records, 32))

    # ---- Reading

    @property
    @exclusive
    def ended(self) -> bool:
        """Whether all partitions have reached their ends or failed, or the consumer has stopped, left
        its group or closed."""
        reader = self.__reader
        reader._backlog.run()
        has_more = reader._has_events or (reader._fetched() and not reader._returned_by)
        has_more = has_more or bool(self.__missing.due)
        return not self._handle or reader._is_stopped or (not has_more and lib.krc_ended(self._handle))

    @exclusive
    def _is_ending(self) -> bool:
        """A timeout waits for the verdict on the end, because many loops stop at the first None."""
        return bool(self._handle and lib.krc_is_ending(self._handle))

    def poll(self, timeout: float | None = math.inf) -> Batch | None:
        """The next batch.  None: there is none within `timeout` seconds, or reading has `ended`.

        An Error usually concerns one partition; the next poll continues with the others.  Without
        an end, an unreachable cluster is not an error: krc logs it, and keeps trying.
        """
        this_poll = object()
        try:
            left = math.inf if timeout is None else timeout
            deadline = left if left == math.inf else monotonic() + left
            # gevent and eventlet replace select's functions, to run other greenlets during a wait.
            longest = LONGEST_WAIT if isinstance(select.select, BuiltinFunctionType) else 0
            while True:
                if found := self.__reader._quick_poll(this_poll, left if left < longest else longest):
                    return found
                if found is None and ((batch := self._take(this_poll)) is not None or self.ended):
                    if batch is None:
                        self.__refuse_if_closed(self.__exited_by == threading.get_ident())
                    return batch
                if (left := deadline - monotonic()) <= 0:
                    if not (timeout and self._is_ending()):
                        return None
                    deadline = monotonic() + (left := ENDING_STEP)
                if found is None or not longest:
                    with self._waiting(deadline) as (descriptor, seconds):
                        wait_until_readable(descriptor, seconds)
                    left = deadline - monotonic()
        except BaseException:
            if self.__reader._returned_by is this_poll:  # a signal handler has raised it
                self.__reader._returned_by = None
            raise

    async def poll_async(self, timeout: float | None = math.inf) -> Batch | None:
        """poll() for asyncio.  If it is cancelled, no batch is lost, and a coroutine of `on_event`
        runs to its end."""
        import asyncio  # here, because it is slow to import

        from . import _asyncio
        deadline = deadline_of(timeout)
        while True:
            await asyncio.sleep(0)  # also if records are always ready
            if batch := self.__reader._quick_poll(object(), 0):
                return batch
            while (handling := self._handling) is not None:
                await asyncio.wait([handling])
                if self._handling is handling:
                    self._handling = self.__reader._handler = None
                    handling.result()
            with contextlib.ExitStack() as stack:
                async with _asyncio.holding(self._own_lock(), self.__reader._backlog):
                    found = self._step(object(), me := threading.get_ident())
                    if not isinstance(found, Event):
                        if timeout and monotonic() >= deadline and self._is_ending():
                            deadline = monotonic() + ENDING_STEP
                        if found is not None or self.ended or monotonic() >= deadline:
                            if self.__exited_by is not None:
                                self.__refuse_if_closed(self.__exited_by is asyncio.current_task())
                            return found
                        descriptor, seconds = stack.enter_context(self._waiting(deadline))
                if not isinstance(found, Event):
                    await _asyncio.readable(descriptor, seconds)
                    continue
                event: Event = found
            try:
                if isinstance(result := self._handle_event(event), Coroutine):
                    self.__reader._handler = self._handling = asyncio.create_task(result)
            finally:
                if self.__reader._handler == me:
                    self.__reader._handler = None

    def __iter__(self) -> Iterator[Batch]:
        self.__refuse_if_closed(self.__exited_by is not None
                                or self.__closed_by == threading.get_ident())
        return iter(self.poll, None)

    def __aiter__(self) -> AsyncIterator[Batch]:
        from . import _asyncio
        self.__refuse_if_closed(self.__exited_by is not None)
        return _asyncio.Batches(self.poll_async)

    def _take(self, poll: object) -> Batch | None:
        """`on_event` runs without the lock, so that it can wait for threads that acknowledge."""
        me = threading.get_ident()
        try:
            while isinstance(found := self._step(poll, me), Event):
                if isinstance(result := self._handle_event(found), Coroutine):
                    result.close()
                    raise TypeError("on_event is a coroutine function: use poll_async()")
            return found
        finally:
            if self.__reader._handler == me:
                self.__reader._handler = None

    def _handle_event(self, event: Event) -> object:
        if event.type is EventType.CAUGHT_UP and not self.__caught_up_events:
            return None
        return None if self._on_event is None else self._on_event(event)

    @exclusive
    def _step(self, poll: object, me: int) -> Event | Batch | None:
        """libkrc's poll yields events, and then a batch or an error.  The batch is kept until it was
        returned, so that an exception of `on_event` loses nothing; and then until the next poll, so
        that each record can be acknowledged."""
        reader, missing = self.__reader, self.__missing
        if missing.due and not (reader._has_events or missing.behind):
            closed_at_exit[id(self)] = self  # closing stores the step over the loss
            raise missing.take()
        if not self._handle or reader._handler not in (None, me):
            return None
        reader._backlog.run()
        if not reader._has_events and self._config.poll(reader._fetch) < 0:
            reader._keep_failure()
        # A bucket needs a thread, for Ctrl-C.
        reader._is_quick = not (self._config.reads_bucket or missing.due)
        if (event := self._next_event()) is not None:
            missing.note(event)
            reader._has_events, reader._handler = True, me
            return event
        reader._has_events = False
        failure, reader._failure = reader._failure, None
        if missing.behind and (reader._fetched() or failure or lib.krc_ended(self._handle)):
            missing.behind.clear()
        if failure is not None and not missing.defers(failure):
            if not reader._is_stopped:
                raise failure
            log.warning("%s", failure)
        return reader._hand_out(poll)

    def _next_event(self) -> Event | None:
        reader = self.__reader
        has_one = reader._has_peeked or lib.krc_event_next(self._handle, self._event) == 1
        reader._has_peeked = False
        if has_one and self._config.findings:
            lib.krc_findings_add_event(self._config.findings, self._event)
        return with_its_set(logged_event(self._event), self._handle) if has_one else None

    def _drop_batch_of(self, topic: str, partition: int) -> None:
        if self.__reader.fetched_of(topic, partition):
            self.__reader._retire()

    @exclusive
    def _descriptor(self, ms: ctypes.c_int) -> int | None:
        """A duplicate, which close() cannot take away.  Folders have none, and wait only while they
        are paused."""
        reader = self.__reader
        reader._is_waiting = True
        has_one = self._handle and reader._handler is None and reader._has_cluster
        return os.dup(lib.krc_descriptor(self._handle, ms)) if has_one else None

    @contextlib.contextmanager
    def _waiting(self, deadline: float) -> Iterator[tuple[int | None, float]]:
        """What to wait for, and how many seconds."""
        descriptor = self._descriptor(ms := ctypes.c_int(10))
        try:
            due = math.inf if ms.value < 0 else ms.value / 1000
            yield descriptor, max(0, min(due, deadline - monotonic(), LONGEST_WAIT))
        finally:
            self.__reader._is_waiting = False
            if descriptor is not None:
                os.close(descriptor)

    # ---- Offsets

    def ack(self, done: Batch | Record) -> None:
        """Finishes this, and all before it in its partition.  Records that a retry()
        has gone back to since, or whose topic was recreated or truncated, count for nothing."""
        if not self.__reader._quick_ack(done):
            self._unless_committing(functools.partial(self._ack, done))

    def _ack(self, done: Batch | Record) -> None:
        batch = getattr(done, "batch", done)
        if pointer := self.__reader._pointer_of(getattr(batch, "_whole", batch)):
            return call(lib.krc_ack_batch, pointer, done.next_offset)
        epoch = getattr(batch, "leader_epoch", None)
        topic_id = _native.Uuid.from_buffer_copy(getattr(batch, "_topic_id", NO_TOPIC_ID))
        call(lib.krc_ack_checked, self._handle, text(done.topic), done.partition, done.next_offset,
             topic_id, -1 if epoch is None else epoch)

    def done(self, batch: Batch) -> None:
        """For workers: finishes only this batch, in any order.  It is acknowledged once all
        earlier batches of its partition are done.  If the partition is gone, nothing happens."""
        if not self.__reader._quick_done(batch):
            self._give_back(self.__reader._finish, batch)

    def retry(self, batch: Batch) -> None:
        """For workers: this batch is delivered again, and so are all after it in its partition."""
        self._give_back(self.__retry, batch)

    def __retry(self, batch: Batch) -> None:
        lib.krc_retry(self.__reader._take_pointer(batch))

    def _give_back(self, function: Callable[[Batch], None], batch: Batch) -> None:
        if not isinstance(batch, Batch) or batch._builder is not self._builder:
            raise errors.InvalidError("pass the same Batch object that this consumer has returned")
        self._unless_committing(functools.partial(function, batch))

    def commit(self, done: Finished | None = None) -> None:
        """Acknowledges `done`, and commits all that is acknowledged: to "offset.store.file", or
        else to the group.  Without `done`, it acknowledges nothing.

        A mapping has the next offset to read in assigned partitions: {("orders", 0): 1000}.  Before
        a partition's first batch that may be any offset, and reading begins there.  Later it must
        lie between the acknowledged offset and the position; seek() to any other first.  Markers,
        aborted records and gaps that directly follow a batch are committed with its end.
        After an error nothing is committed, but some of the offsets may be acknowledged.
        """
        if not is_in_turn.get():
            return self._now(self.__commit_of(done))
        commit = self.__line_up_commit(done)  # the event loop must not wait for it
        self._catch_up()
        commit.check()

    def commit_exactly(self, offsets: ExactOffsets) -> None:
        """Commits {(topic, partition): offset or (offset, metadata)}, and nothing else.  It moves no
        position.  Until the next seek(), other commits only go forward from there."""
        rows = exact_rows(offsets)
        self._now(functools.partial(self._long_call, lib.krc_commit_exactly, rows, len(rows)))

    @exclusive
    def committed(self, partitions: Iterable[tuple[str, int]],
                  ) -> dict[tuple[str, int], CommittedOffset | None]:
        """Asks the offset store, or else the group.  The partitions need not be assigned."""
        return committed_offsets(self._long_call, partitions)

    @exclusive
    def locate(self, topic: str, partition: int) -> int:
        """The next offset to read.  Unlike position(), it looks up EARLIEST, LATEST and STORED."""
        self._long_call(lib.krc_locate, text(topic), integer(partition, 32), at := ctypes.c_int64())
        return at.value

    def checkpoint(self, topic: str, partition: int) -> Checkpoint:
        """The position after all batches that polls have returned, to be stored with their results."""
        found = self.__reader._quick_checkpoint(topic, partition)
        return Checkpoint(*found) if found else self.__checkpoint(topic, partition)

    @exclusive
    def __checkpoint(self, topic: str, partition: int) -> Checkpoint:
        self.__reader._backlog.run()
        self._open_handle()
        unseen = 0 if self.__reader._returned_by else self.__reader.fetched_of(topic, partition)
        return take_checkpoint(topic, partition, unseen, self._long_call)

    def __commit_of(self, done: Finished | None) -> Callable[[], None]:
        if isinstance(done, Mapping):
            return functools.partial(self._commit_offsets, offsets_of(done))
        return functools.partial(self._commit, done)

    def _commit(self, done: Batch | Record | None) -> None:
        if done is not None:
            self._ack(done)
        self.__reader._release_collected()
        self._long_call(lib.krc_commit)

    def _commit_offsets(self, offsets: dict[tuple[str, int], int]) -> None:
        self.__reader._release_collected()
        commit_offsets(offsets, self._call_assigned, self._long_call)

    async def commit_async(self, done: Finished | None = None) -> None:
        """commit() in a thread, after all earlier calls.  If it is cancelled, the commit goes on.
        Meanwhile ack(), done() and retry() return at once, and an error of ack() is only logged."""
        import asyncio
        is_replaced = getattr(self.commit, "__func__", None) is not OWN_COMMIT
        if is_replaced and not (is_in_turn.get() or inspect.iscoroutinefunction(self.commit)):
            own = functools.partial(OWN_COMMIT, self, done)
            turn = functools.partial(commit_through, self.commit, done, own)
            return await asyncio.shield(self.__turns.run(turn))
        commit = self.__line_up_commit(done)
        await asyncio.shield(in_thread(self._catch_up))
        commit.check()

    def __line_up_commit(self, done: Finished | None) -> Outcome:
        commit = Outcome(functools.partial(self.__using, self.__commit_of(done)))
        self.__reader._backlog.append(commit)
        return commit

    @exclusive
    def position(self, topic: str, partition: int) -> Position:
        """Position, lag, and the account of every offset."""
        self._call_assigned(lib.krc_position, topic, partition, position := _native.Position())
        is_known = position.committed != _native.NOT_ASKED
        if not is_known:
            position.committed = -1
        return replace(Position(*values_of(position)), committed_is_known=is_known)


OWN_COMMIT = Consumer.commit
