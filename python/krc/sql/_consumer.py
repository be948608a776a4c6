"""The class that applications use."""

import functools
import inspect
import os
import threading
from collections.abc import Awaitable, Callable, Iterable, Mapping
from typing import TYPE_CHECKING, Generic, Self, TypeVar, overload

from .. import (
    LATEST,
    NO_END,
    Batch,
    Event,
    EventType,
    Findings,
    Record,
    Stats,
    TokenSource,
    errors,
)
from .. import Consumer as KafkaConsumer
from ._bad_records import Handler, OnBad
from ._ending import Ending
from ._failures import WrongFunction
from ._fetching import Fetching
from ._log import explain
from ._placing import GroupOffsets
from ._progress import Progress
from ._registry import RegistryGuard
from ._run import Run, Settings, now
from ._source import Path, Source
from ._start import Starts
from .stacks import open_async_stack, open_stack
from .stacks.library import outdated_libraries
from .stacks.sqlalchemy import is_scoped_session

if TYPE_CHECKING:
    from ._bridge import Bridge

Connection = TypeVar("Connection")


class Consumer(Generic[Connection]):
    """A consumer whose offsets are in the database that it writes to.

    `connect` returns the connection or Session through which the handler writes;
    docs/reference/services.md lists the drivers.  A run calls `connect` at its start and after a
    lost connection, and closes the connection at its end.

    If another client has moved the group beyond the database's rows, a member refuses to continue.
    With group_offsets="follow" it continues at the group's offsets, which a rolling deploy needs,
    and with "ignore" it continues at the rows.  The other arguments are the same as for
    krc.Consumer, except that "batch.merge.records" is 500 by default.
    """

    @overload
    def __init__(
        self,
        properties: Mapping[str, object],
        connect: Callable[[], Awaitable[Connection]],
        *,
        config_file: Path | None = None,
        on_event: Callable[[Event], object] | None = None,
        stats: Stats | None = None,
        token: TokenSource | None = None,
        findings: Findings | None = None,
        group_offsets: GroupOffsets = None,
    ) -> None: ...

    @overload
    def __init__(
        self,
        properties: Mapping[str, object],
        connect: Callable[[], Connection],
        *,
        config_file: Path | None = None,
        on_event: Callable[[Event], object] | None = None,
        stats: Stats | None = None,
        token: TokenSource | None = None,
        findings: Findings | None = None,
        group_offsets: GroupOffsets = None,
    ) -> None: ...

    def __init__(
        self,
        properties: Mapping[str, object],
        connect: Callable[[], object],
        *,
        config_file: Path | None = None,
        on_event: Callable[[Event], object] | None = None,
        stats: Stats | None = None,
        token: TokenSource | None = None,
        findings: Findings | None = None,
        group_offsets: GroupOffsets = None,
    ) -> None:
        if not callable(connect) or (hasattr(connect, "commit") and not is_scoped_session(connect)):
            raise TypeError(
                "connect must be a function that returns a new connection, such as "
                "lambda: psycopg.connect(DSN), lambda: django.db.connection, or a sessionmaker"
            )
        if group_offsets not in (None, "follow", "ignore"):
            raise errors.InvalidError('group_offsets must be "follow" or "ignore"')
        self.__group_offsets = group_offsets
        self.__connect, self.__on_event, self.__stats = connect, on_event, stats
        self.__bridge: Bridge | None = None  # during run_async()
        self.__source = Source(properties, config_file, token)
        self.__is_member: bool | None = None  # None: there are no topics yet
        self.__is_stopped = self.__is_closed = False
        self.__running, self.__ending = threading.Lock(), Ending()
        self.__registry_guard = RegistryGuard()
        self.__consumer_stats = stats or Stats()  # it knows the age of each fetch
        self.__consumer = KafkaConsumer(
            self.__source.properties_for_reading(),
            config_file=config_file,
            on_event=self.__take_event,
            stats=self.__consumer_stats,
            token=token,
            findings=findings,
            on_registry_failure=self.__registry_guard.take_failure,
            caught_up_events=on_event is not None,
        )
        self.__source.shorten_calls(self.__consumer)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        """Also waits for the end of a run_async() in another task."""
        import asyncio

        self.__is_stopped = self.__is_closed = True
        if bridge := self.__bridge:
            await bridge.ended()
        await asyncio.to_thread(self.close)

    def join(self, *names: str | Iterable[str]) -> None:
        """Shares these topics with the other members of "group.id".  A leading ^ makes a name a
        regular expression."""
        self.__consumer.join(topics := flattened(names))
        self.__source.names += topics
        self.__is_member = True
        self.__ending.has_end = not self.__source.is_cluster

    def subscribe(self, *names: str | Iterable[str], until: int = NO_END) -> None:
        """Reads all partitions without joining the group.  With until=krc.PRESENT_END, run() ends
        when it has caught up."""
        topics = flattened(names)
        self.__consumer.subscribe(topics, start=LATEST, until=until)  # until it has read the rows
        self.__source.names += topics
        self.__is_member = False
        self.__ending.has_end &= until != NO_END or not self.__source.is_cluster

    def run(
        self,
        handler: Callable[[Connection, list[Batch]], object],
        records: int = 500,
        *,
        retry_seconds: float = 60,
        interval_seconds: float = 0.1,
        on_bad: Callable[[Connection, Record, Exception], object] | None = None,
        max_bad_in_a_row: int | None = 20,
        max_bad_share: float | None = None,
    ) -> None:
        """Calls handler(db, batches) until stop() or the end, each time in a transaction that also
        moves the checkpoints.  Together, the batches contain up to about `records` records, and
        never twice as many.  A smaller transaction begins no sooner than `interval_seconds` after
        the previous one, except in a backlog and at the end.  Only what the handler writes through
        `db` is saved exactly once.

        Lost records get a row in krc_losses, and the run continues.  A run with an end finally
        raises an exception if records are missing.

        If the handler raises an exception, run() rolls back and raises it; the next run delivers
        the records again.  After a lost connection, a deadlock or a timeout, run() retries for
        `retry_seconds`, and then raises StoreError.  So the handler may see a record several times,
        but only one of its transactions commits.  To delay only one partition, raise TryLater.

        With `on_bad`, a bad record does not end the run.  krc calls on_bad(db, record, error)
        instead, in the transaction that passes the record.  docs/reference/services.md says which
        errors make a record bad, and when `max_bad_in_a_row` and `max_bad_share` end the run.  None
        turns a limit off.
        """
        settings = Settings(
            records, retry_seconds, interval_seconds, max_bad_in_a_row, max_bad_share
        )
        self.__run(handler, on_bad, settings, None)

    async def run_async(
        self,
        handler: Callable[[Connection, list[Batch]], Awaitable[object]],
        records: int = 500,
        *,
        retry_seconds: float = 60,
        interval_seconds: float = 0.1,
        on_bad: Callable[[Connection, Record, Exception], Awaitable[object]] | None = None,
        max_bad_in_a_row: int | None = 20,
        max_bad_share: float | None = None,
    ) -> None:
        """run() for coroutine functions.  The handler, `on_bad`, `connect` and `on_event` run in
        the caller's event loop.  If this is cancelled, it ends the current transaction first."""
        from ._bridge import Bridge  # here, because asyncio is slow to import

        settings = Settings(
            records, retry_seconds, interval_seconds, max_bad_in_a_row, max_bad_share
        )
        await Bridge(lambda bridge: self.__run(handler, on_bad, settings, bridge)).result()

    def __run(
        self, handler: Handler, on_bad: OnBad | None, settings: Settings, bridge: "Bridge | None"
    ) -> None:
        if not callable(handler):
            raise TypeError("the handler must be a function of a connection and a list of batches")
        if on_bad is not None and not callable(on_bad):
            raise TypeError("on_bad must be a function of a connection, a record and an exception")
        if self.__is_member is None:
            raise errors.StateError("there is nothing to read: call join() or subscribe() first")
        if not self.__running.acquire(blocking=False):
            raise errors.StateError("run() is in progress: give each thread a consumer of its own")
        try:
            self.__bridge = bridge
            if bridge and self.__is_closed:  # `async with` has ended before the task began
                return
            consumer, source, connect = self.__consumer, self.__source, self.__connect
            starts, stats = Starts(source, self.__is_member), self.__stats
            choice: GroupOffsets = self.__group_offsets or (None if self.__is_member else "ignore")
            fetching = Fetching(self.__consumer_stats, source.fetch_wait_seconds, now)
            self.__progress = Progress(
                consumer, source, starts, stats, choice, self.__is_member, fetching, self.__ending
            )
            Run(
                consumer,
                self.__progress,
                lambda: open_async_stack(connect, bridge.wait) if bridge else open_stack(connect),
                source.group,
                awaited(handler, bridge),
                None if on_bad is None else awaited(on_bad, bridge),
                settings,
                source.max_poll_records,
                stats,
                self.__registry_guard,
                is_stopped=lambda: self.__is_stopped or bool(bridge and bridge.is_cancelled),
                wait_for_tasks=bridge.wait_for_tasks if bridge else None,
            ).until_the_end()
        except (AttributeError, TypeError, errors.StateError, errors.StoreError) as error:
            for sentence in outdated_libraries():
                explain(error, sentence)
            raise
        finally:
            self.__bridge = None
            self.__running.release()
            if self.__is_closed:
                self.close()

    def stop(self) -> None:
        """Makes run() return after the current transaction, and later calls of run() return
        immediately.  The handler, another thread or a signal handler may call it."""
        self.__is_stopped = True

    def close(self) -> None:
        """Stops, and leaves the group.  During run(), the member leaves when run() returns."""
        self.__is_stopped = self.__is_closed = True
        if not self.__running.locked():
            self.__consumer.close()

    def __take_event(self, event: Event) -> object:
        self.__progress.take_event(event)
        is_placed = (event.topic, event.partition) in self.__progress.rows
        on_event, bridge = self.__on_event, self.__bridge
        if on_event is None or (event.type is EventType.CAUGHT_UP and not is_placed):
            return None
        try:
            return bridge.wait(functools.partial(on_event, event)) if bridge else on_event(event)
        except BaseException:
            self.__progress.drop_all()  # the events after this one may report losses
            raise


def flattened(names: Iterable[object]) -> list[str]:
    found = []
    for name in names:
        if isinstance(name, str | bytes | os.PathLike):
            found.append(os.fsdecode(name))
        elif isinstance(name, Iterable):
            found += flattened(name)
        else:
            raise TypeError(f"a topic must be a str, not {type(name).__name__}")
    return found


def awaited(function: Callable[..., object], bridge: "Bridge | None") -> Callable[..., object]:
    def start(*arguments: object) -> Awaitable[object]:
        if not inspect.isawaitable(result := function(*arguments)):
            raise WrongFunction(
                "run_async() needs a coroutine function, as the handler and as on_bad: use "
                "`async def` and no `yield`"
            )
        return result

    if bridge is None:
        return function
    call = bridge.call_handler
    return lambda *arguments: call(lambda: start(*arguments))
