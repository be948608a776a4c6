"""The handle, and the news that polls pass on before the next record.

python/owner.c closes the handle.  Only the program's own close() commits and leaves the group, and
the program may call it as long as it can reach the consumer: also in __del__, and during its exit.
"""

import _thread
import atexit
import collections
import contextlib
import ctypes
import enum
import functools
import logging
import os
import queue
import threading
import weakref
from collections.abc import Callable, Collection
from typing import Any, Literal, NoReturn, TypeAlias, TypeVar

from confluent_kafka import KafkaError, KafkaException

from .. import _native, errors
from .._calls import ROUTINE, Config, call, event_of, exception_of, text
from .._lists import Cursor, Message, Owner, monotonic
from .._native import lib
from .._partitions import Place, with_its_set
from .._stats import Stats
from .._trace import pause
from .._types import Event, EventType, Kind, Rebalance
from ._errors import LOSSES, failure, kafka_error
from ._settings import Settings

Result = TypeVar("Result")
News: TypeAlias = "Message | Rebalance | KafkaError | Callable[[], object]"

REFUSALS = (Kind.GROUP_DENIED, Kind.TOPIC_DENIED, Kind.MEMBER_REJECTED)
RETRY_PAUSE = 0.05  # seconds after an error that each poll of libkrc repeats
EXIT_PATIENCE = 1  # seconds for which an exit waits for the calls of other threads
clients: "weakref.WeakSet[Client]" = weakref.WeakSet()
timer_threads: "weakref.WeakSet[threading.Thread]" = weakref.WeakSet()  # also of closed clients


class Alarm(enum.Enum):
    """Why the thread of the timers is woken."""

    WORK = enum.auto()
    DROPPED = enum.auto()  # Python has freed the consumer, so the thread closes the client
    EXIT = enum.auto()


class Collected(Exception):
    """The collector has cleared the weak reference to the consumer, but a destructor polls."""


def address_of(callback: Any) -> int:
    return ctypes.cast(callback, ctypes.c_void_p).value or 0


class Client(Cursor):
    consumer: Callable[[], object]  # a weak reference, for the callbacks that polls run
    on_rebalance: Callable[[object, Rebalance], None]
    on_new_history: Callable[[Place, int | None], None]
    advance_commits: Callable[[], None]
    run_timers: Callable[[], None]

    def __init__(self, settings: Settings) -> None:
        self.settings, self.handle, self.is_closed = settings, ctypes.c_void_p(), False
        self.is_closing = False
        self.stats = Stats() if settings.stats_interval else None
        self.commit_result, self._event = _native.Error(), _native.Event()
        self.keep_commit_result = self.bind(
            *map(ctypes.addressof, (self.handle, self._event, self.commit_result))
        )
        self.telling: Any = threading.RLock()  # callbacks hold only this, so others can commit
        self._lock: Any = threading.RLock()
        self._pid = os.getpid()
        self._news: collections.deque[News] = collections.deque()
        self.alarm: queue.SimpleQueue[Alarm] = queue.SimpleQueue()  # safe in a signal handler
        self.refused: set[Place | None] = set()  # to be tried again; None: the membership
        self._told: set[int] = set()  # errors of the whole consumer since the last assigned set
        self._deadline: float | None = None  # of within()
        self.wants_ends = settings.reports_ends
        try:
            self._open()
        except errors.Error as error:
            raise failure(KafkaError._INVALID_ARG, str(error)) from error

    def _open(self) -> None:
        config = Config(self.settings.properties, None, self.stats._pointer if self.stats else None)
        lib.krc_config_set_note(config.pointer, _native.NoteFn(0), None)
        if config.trace:
            config.trace.logger = self.settings.logger
        if self.settings.token:
            config.set_token(weakref.proxy(self.settings.token))  # it may refer to the consumer
        self._trace = config.trace
        self._owner = Owner(
            ctypes.addressof(self.handle),
            config.pointer,
            address_of(config.trace and config.trace.callback),
            address_of(self.settings.token and config.token),
            (self.handle, config),
        )
        clients.add(self)
        call(lib.krc_open, self.handle, config.pointer)
        lib.krc_swap_timeout(self.handle, timeout_ms := lib.krc_swap_timeout(self.handle, 0))
        self._default_timeout: float = timeout_ms / 1000
        self._session_ms = int(lib.krc_config_get(config.pointer, b"session.timeout.ms"))
        self.is_slow = config.reads_bucket
        if self.settings.stages:
            interval_ms = min(round(self.settings.commit_interval * 1000), 2**31 - 1)
            mode = _native.STAGE_PAST_MARKERS if self.settings.stores else _native.STAGE_EXACTLY
            self.call(lib.krc_begin_staging, interval_ms, mode)
            self.stages = self.settings.stores
        if self.settings.has_folders:  # a member gets an offset store, which assign() needs, too
            self.call(lib.krc_join_alone, None, 0)
            self.call(lib.krc_unsubscribe)
            lib.krc_poll_events(self.handle)

    # ---- The handle

    @property
    def is_inherited(self) -> bool:
        return os.getpid() != self._pid

    def use(self, function: Callable[..., Result], *arguments: object) -> Result:
        """All that needs the handle runs in this.  A signal handler may nest another call."""
        if self.is_inherited:
            raise RuntimeError("the consumer belongs to the parent process: create another one")
        with self._lock:
            if self.is_closed or self.is_shut_out():
                self.refuse_closed()
            self.users += 1
            try:
                return function(*arguments)
            except errors.Error as error:
                raise KafkaException(kafka_error(error)) from error
            finally:
                self.users -= 1
                if self.owes_finishing:
                    self.finish_all()
                if self.is_closed and not self.users:
                    self.give_back()
                    self._close_handle()
                elif self.waiters:
                    lib.krc_wakeup(self.handle)

    def _close_handle(self) -> None:
        self._owner.close()
        clients.discard(self)
        if self._trace:
            self._trace.flush()

    def refuse_closed(self) -> NoReturn:
        if self.is_shut_out():
            raise SystemExit  # it ends a daemon thread without a traceback
        raise RuntimeError("Consumer closed")

    def use_if_open(self, function: Callable[..., object], *arguments: object) -> None:
        with self._lock:
            if not self.is_closed:
                self.use(function, *arguments)

    def within(self, seconds: float, function: Callable[..., Result], *arguments: object) -> Result:
        """All calls of libkrc in `function` share that time.  It needs the handle."""
        former, outer = lib.krc_swap_timeout(self.handle, 0), self._deadline
        try:
            self._deadline = monotonic() + seconds
            self.limit_next_call()
            return function(*arguments)
        finally:
            self._deadline = outer
            lib.krc_swap_timeout(self.handle, former)

    def within_default(self, function: Callable[[], Result]) -> Result:
        return self.within(self._default_timeout, function)

    def limit_next_call(self) -> None:
        if self._deadline is not None:
            left_ms = max(self._deadline - monotonic(), 0) * 1000
            lib.krc_swap_timeout(self.handle, round(min(left_ms, 2**31 - 1)))

    def ask(
        self,
        timeout: float | None,
        function: Callable[..., Result],
        *arguments: object,
        late: int = KafkaError._TIMED_OUT,
    ) -> Result:
        """use().  Programs wait like this for a cluster to start, where libkrc would give up."""
        seconds = self._default_timeout if timeout is None or timeout < 0 else timeout
        deadline = monotonic() + seconds
        while True:
            try:
                return self.use(lambda left: self.within(left, function, *arguments), seconds)
            except KafkaException as error:
                if error.args[0].code() not in (KafkaError._TRANSPORT, KafkaError._TIMED_OUT):
                    raise
                if (seconds := deadline - monotonic()) < RETRY_PAUSE:
                    raise failure(late, error.args[0].str()) from error
            pause(RETRY_PAUSE)
            self.use(lib.krc_keep_alive, self.handle, None)

    def limit_waits_to_session(self) -> None:
        """For close().  After that time, the group has dropped the member anyway."""
        lib.krc_swap_timeout(self.handle, min(int(self._default_timeout * 1000), self._session_ms))

    def close(self) -> None:
        if not self.is_inherited and not self.is_shut_out():
            self.use_if_open(setattr, self, "is_closed", True)
            self.wake_timers()

    def take_over(self, deadline: float) -> None:
        """For the exiting thread.  Python will stop the others wherever they are, even with a
        lock.  They are shut out by now, so the locks can go once their last call has ended."""
        lock, self._lock = self._lock, contextlib.nullcontext()
        self.telling = self._lock
        if not lock.acquire(timeout=max(0, deadline - monotonic())):
            self.is_closed = True  # if that call ever ends, it closes the handle
            return
        lock.release()
        self._owner.close_at_end()

    def has_other_threads(self) -> bool:
        """For the cursor.  The count has a thread for each consumer, and lacks the main thread."""
        return _thread._count() > len(clients)

    def wake_timers(self) -> None:
        if self.alarm.empty():
            self.alarm.put(Alarm.WORK)

    def call(self, function: Callable[..., int], *arguments: object) -> None:
        try:
            self.limit_next_call()
            call(function, self.handle, *arguments)
        except errors.Error as error:
            if error.kind is Kind.AUTHENTICATION:  # libkrc returns it once, and error_cb needs it
                self.take_failure(error)
            raise

    def is_member(self) -> bool:
        return bool(lib.krc_is_member(self.handle))

    def position(self, place: Place) -> _native.Position | None:
        found = _native.Position()
        return None if lib.krc_position(self.handle, text(place[0]), place[1], found) else found

    def fetch_slowly(self) -> Literal[True]:
        self.use_if_open(self.fetch)
        return True

    # ---- News

    def tell(self, news: News) -> None:
        self._news.append(news)
        self.has_news = True

    def count_news(self) -> int:
        return len(self._news)

    def tell_in_message(
        self,
        error: KafkaError,
        topic: str | None = None,
        partition: int | None = None,
        offset: int | None = None,
    ) -> None:
        at = topic, partition or 0, -1 if offset is None else offset
        self.tell(Message(*at, value=error.str().encode(), error=error))

    def _tell_once(self, error: KafkaError) -> None:
        """libkrc may repeat it in each poll."""
        if error.code() in self._told:
            self.tell(functools.partial(pause, RETRY_PAUSE))
        else:
            self._told.add(error.code())
            self.tell_in_message(error)

    def forget_messages(self, places: Collection[Place]) -> None:
        if (place := self.place()) is not None and place in places:
            self.give_back()
        self._read_events()
        self.refused.difference_update(places)
        self._news = collections.deque(
            news
            for news in self._news
            if not isinstance(news, Message) or (news.topic(), news.partition()) not in places
        )

    def _take_event(self, event: Event) -> None:
        is_routine = event.type in ROUTINE or event.kind is Kind.COMMIT_HELD
        level = max(event.level, logging.WARNING) if event.type in LOSSES else event.level
        if event.type is not EventType.CAUGHT_UP:
            self.settings.logger.log(logging.DEBUG if is_routine else level, "%s", event)
        if isinstance(event, Rebalance):
            self.tell(event)
            if event.type is EventType.ASSIGNED:
                self._told.clear()
        elif event.type is EventType.CAUGHT_UP and self.wants_ends:
            self.tell_in_message(
                KafkaError(KafkaError._PARTITION_EOF, str(event)),
                event.topic,
                event.partition,
                event.from_offset,
            )
        elif event.type in LOSSES:
            self.tell(KafkaError(LOSSES[event.type], str(event)))
            if event.type in (EventType.TRUNCATED, EventType.RECREATED):
                self.on_new_history((event.topic, event.partition or 0), event.from_offset)
        elif event.kind is Kind.POLL_LATE:
            self._tell_once(KafkaError(KafkaError._MAX_POLL_EXCEEDED, str(event)))
        elif event.kind is Kind.NOT_RENEWED:
            self.tell(KafkaError(KafkaError._AUTHENTICATION, str(event)))

    def take_failure(self, error: errors.Error) -> None:
        told = kafka_error(error)
        if error.kind is Kind.AUTHENTICATION:
            self.settings.logger.log(logging.ERROR, "%s", error)
            self.tell(told)
        elif error.topic is None or error.kind is Kind.POLL_LATE:
            self._tell_once(told)
        else:
            self.tell_in_message(told, error.topic, error.partition, error.offset)
        if error.kind in REFUSALS and told.code() != KafkaError._FATAL:
            self.refused.add((error.topic, error.partition or 0) if error.topic else None)

    def _read_events(self) -> None:
        while self.has_event or lib.krc_event_next(self.handle, self._event) == 1:
            self.has_event = True  # until it is taken, in case a signal handler raises
            self._take_event(with_its_set(event_of(self._event), self.handle))
            self.has_event = False
        if self.has_failed:
            self.take_failure(exception_of(lib.krc_last_error(self.handle).contents))
            self.has_failed = False

    def _gather_news(self) -> None:
        if self.users > 1:
            raise RuntimeError("a signal handler or a logging handler cannot poll")
        self._read_events()
        self.run_timers()
        self.advance_commits()
        self.has_news = bool(self._news)

    def attend(self, has_messages: bool) -> Message | Literal[True] | None:
        """For the cursor.  True: it may go on; anything else is the result of its poll."""
        if self.is_inherited or self.is_shut_out():
            self.use(self._gather_news)  # raises, before a lock that the fork has copied
        if (consumer := self.consumer()) is None:
            raise Collected
        with self.telling:
            self.use_if_open(self._gather_news)
            return None if self.is_closed else self._pass_on(consumer, has_messages)

    def _pass_on(self, consumer: object, has_messages: bool) -> Message | Literal[True] | None:
        with self._lock:
            if not self._news:
                return True
            if has_messages and isinstance(self._news[0], Rebalance):
                return None
            news = self._news.popleft()
        if isinstance(news, Message):
            return news
        if isinstance(news, Rebalance):
            self.on_rebalance(consumer, news)
        elif not isinstance(news, KafkaError):
            news()
        elif self.settings.on_error and (not self.is_closing or news.code() in LOSSES.values()):
            self.settings.on_error(news)
        return True

    def run_callbacks(self, consumer: object) -> None:
        """All that are due, while the consumer gives up its partitions.  Messages are dropped."""
        with self.telling:
            self.use_if_open(self._read_events)
            while self._news and not self.is_closed:
                self._pass_on(consumer, False)


@atexit.register
def begin_exit() -> None:
    """The handles stay open, because the destructors of globals run later."""
    ours = [client for client in clients if not client.is_inherited]
    for client in ours:
        client.shut_out_others()
        client.alarm.put(Alarm.EXIT)
    deadline = monotonic() + EXIT_PATIENCE
    for client in ours:
        client.take_over(deadline)
    # If Python stopped one of these threads, its references would keep destructors from running.
    for thread in list(timer_threads):
        if thread.is_alive():
            thread.join(max(0, deadline - monotonic()))
