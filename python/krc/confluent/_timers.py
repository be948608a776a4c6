"""The jobs that Python does at intervals, and the thread that runs them between polls."""

import logging
import queue
import select
import threading
import weakref
from collections.abc import Callable
from types import BuiltinFunctionType

from confluent_kafka import KafkaException

from .._lists import monotonic
from .._native import lib
from .._trace import pause
from ._brokers import Brokers
from ._client import Alarm, timer_threads
from ._group import Group

# Seconds.
TICK = 0.02  # until the first look for a response; later looks are rarer
RETRY_INTERVAL = 2
GREENLET_INTERVAL = 0.1  # the longest time between two runs that polls make


class Timers:
    def __init__(self, group: Group) -> None:
        self.client, self.assignment = group.client, group.assignment
        self.offsets, self.brokers = self.assignment.offsets, Brokers(self.client)
        settings = self.client.settings
        self.watches_brokers = bool(settings.on_error or settings.on_throttle)
        self.intervals = {  # 0: never
            self.offsets.commit_by_clock: settings.commit_interval * settings.commits_in_python,
            group.retry_refused: RETRY_INTERVAL,
            self.offsets.starts.store: RETRY_INTERVAL * settings.keeps_starts,
        }
        if settings.stats_interval:
            from ._statistics import Statistics  # here, because most programs need no JSON

            self.intervals[Statistics(group, self.brokers).report] = settings.stats_interval
        self.due = {job: monotonic() + wait for job, wait in self.intervals.items() if wait}

    def start(self) -> Callable[[], None]:
        """Returns the function for polls.  Under gevent or eventlet they must run the jobs, too:
        the thread is then a greenlet, which gets no turn in a loop that only polls."""
        arguments = weakref.ref(self), self.client.alarm
        thread = threading.Thread(target=keep_time, args=arguments, name="krc timers", daemon=True)
        timer_threads.add(thread)
        thread.start()
        if not isinstance(select.select, BuiltinFunctionType):
            self.client.due_at = monotonic()
        return self._run_in_poll

    def _run_in_poll(self) -> None:
        if 0 < self.client.due_at <= monotonic():
            self.client.due_at = min(self.run(), GREENLET_INTERVAL) + monotonic()

    @property
    def awaits_responses(self) -> bool:
        return bool(self.offsets.is_committing or self.assignment.unlocated)

    def run(self) -> float:
        """Runs the jobs that are due, and returns the seconds until the next one."""
        for job in [job for job, at in self.due.items() if at <= monotonic()]:
            self._do(job)
            self.due[job] = monotonic() + self.intervals[job]
        if self.awaits_responses:
            self._do(self._take_responses)
        if self.watches_brokers:
            self._do(self.brokers.watch)
        return max(0, min(self.due.values()) - monotonic())

    def _do(self, job: Callable[[], None]) -> None:
        try:
            self.client.use_if_open(job)
        except KafkaException as error:
            self.client.settings.logger.log(logging.WARNING, "%s", error.args[0].str())

    def _take_responses(self) -> None:
        lib.krc_keep_alive(self.client.handle, None)
        self.offsets.advance()
        if self.assignment.unlocated and not self.offsets.is_committing:  # it would wait for that
            self.assignment.locate()
            self.offsets.starts.store()


def keep_time(reference: "weakref.ref[Timers]", alarm: "queue.SimpleQueue[Alarm]") -> None:
    """The thread.  While it sleeps it has only a weak reference, because the program's callbacks
    may refer to the consumer."""
    tick, reason = TICK, Alarm.WORK
    while reason is not Alarm.EXIT and (timers := reference()) is not None:
        if reason is Alarm.DROPPED or timers.client.is_closed:
            return timers.client.close()
        try:
            seconds = timers.run()
        except SystemExit:  # the exit has shut it out, which threading.excepthook must not see
            return
        if timers.awaits_responses or timers.watches_brokers:
            seconds = min(tick, seconds)
        del timers
        try:
            if (reason := alarm.get(timeout=seconds)) is Alarm.WORK:
                pause(tick := TICK)  # a program may bring new work with each message
        except queue.Empty:
            tick = min(1.5 * tick, RETRY_INTERVAL)
