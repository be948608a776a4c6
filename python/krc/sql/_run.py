"""The loop of run() and run_async(): gather records, save them, and try again after any doubt."""

import contextlib
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .. import Batch, Consumer, Stats, errors
from ._database import Database
from ._failures import Cause, Doubt, Overtaken
from ._handler import Probation
from ._progress import Progress
from ._registry import RegistryGuard
from ._retries import Retries
from ._tables import Tables
from ._watchdog import Watchdog
from .stacks.base import Stack

Handler = Callable[[Any, list[Batch]], object]

REVIEW_SECONDS = 3.0  # between two comparisons of positions, rows and the group
WAIT_SECONDS = 0.1  # until a waiting member notices stop(), or a new partition
NAP_SECONDS = 0.05  # between polls while a transaction fills, so that each fetch gets more


@dataclass
class Settings:
    records: int
    retry_seconds: float
    interval_seconds: float

    def __post_init__(self) -> None:
        if isinstance(self.records, bool) or not hasattr(self.records, "__index__"):
            raise TypeError(f"records must be an int, not {self.records!r}")
        for name in "retry_seconds", "interval_seconds":
            if not hasattr(value := getattr(self, name), "__float__"):
                raise TypeError(f"{name} must be a number, not {value!r}")
        if self.records < 1 or not self.retry_seconds >= 0:
            raise errors.InvalidError(
                "records must be 1 or greater, and retry_seconds 0 or greater"
            )
        if not self.interval_seconds >= 0:
            raise errors.InvalidError("interval_seconds must be 0 or greater")


@dataclass
class Run:
    consumer: Consumer
    progress: Progress
    open_stack: Callable[[], Stack]
    group: str
    handler: Handler
    settings: Settings
    stats: Stats | None
    registry_guard: RegistryGuard
    is_stopped: Callable[[], bool]

    def __post_init__(self) -> None:
        self._retries = Retries(self.settings.retry_seconds)
        self._watchdog = Watchdog(self.is_stopped)
        self._tables: Tables | None = None
        self._probation: Probation | None = None
        self._has_connected = False
        self._review_at = self._save_at = 0.0

    def until_the_end(self) -> None:
        with self._watchdog:
            try:
                while not self._attempt():
                    pass
            except (Exception, KeyboardInterrupt):
                with contextlib.suppress(Exception):  # the first exception is the one to raise
                    if self._tables is not None:
                        rows = self._tables.read()
                        self.progress.copy_to_group({p: rows[p] for p in self.progress.rows})
                raise
            finally:
                self._disconnect(is_reusable=True)

    def _attempt(self) -> bool:
        """Returns whether the run is over."""
        try:
            is_over = self._round(self._tables or self._open())
        except Doubt as doubt:
            self._recover(doubt)
            return self.is_stopped()
        except Exception:
            if self.progress.moving:
                self._count_commit(succeeded=False)
            raise
        self._retries.succeed(self.progress.is_stuck)
        return is_over

    def _round(self, tables: Tables) -> bool:
        progress = self.progress
        failure = self._gather()
        is_stopped = self.is_stopped()
        has_ended = not progress.batches and self.consumer.ended
        is_due = is_stopped or has_ended or time.monotonic() >= self._review_at
        self._save(tables, is_due, failure)
        if is_due or progress.must_place:
            has_sought = progress.place(tables)
            if has_ended and progress.starts.is_waiting:
                self._sleep(WAIT_SECONDS)  # polls return at once
            has_ended = has_ended and not has_sought and not progress.starts.is_waiting
            progress.copy_to_group(progress.rows, is_stopped or has_ended)
        if is_due:
            self._review_at = time.monotonic() + REVIEW_SECONDS
        return is_stopped or has_ended

    def _save(self, tables: Tables, with_markers: bool, failure: errors.Error | None) -> None:
        """Raises a poll's `failure` afterwards.  Polls report it once, so no retry may drop it."""
        try:
            if self.progress.save(tables, self._call_handler, with_markers):
                self._count_commit(succeeded=True)
                tables.database.stack.after_commit()
        except Doubt:
            if failure is None:
                raise
            if failure.partition is not None:
                self.progress.drop_all()  # after a seek, the partition fails again
                raise
        if failure is not None:
            raise failure

    def _call_handler(self, database: Database, batches: list[Batch]) -> None:
        def work(db: object) -> object:
            self._save_at = time.monotonic() + self.settings.interval_seconds
            with self.registry_guard:
                return self.handler(db, batches)

        assert self._probation is not None
        self._probation.call(database, work)

    def _count_commit(self, succeeded: bool) -> None:
        if self.stats is not None:
            self.stats.count_commit(succeeded)

    # ---- Gathering

    def _gather(self) -> errors.Error | None:
        """Takes the batches of one transaction.  Returns a poll's error, which must wait until they
        are saved.  Each poll ends with all its events handled, so no position has passed a loss
        that is not known."""
        progress, count, has_napped = self.progress, 0, False
        timeout = 0 if progress.must_place else WAIT_SECONDS
        try:
            while count < self.settings.records and not self.is_stopped():
                if (batch := self.consumer.poll(timeout)) is None:
                    left = self._seconds_to_fill()
                    if left <= 0 or (not has_napped and self._has_backlog()):
                        break
                    time.sleep(min(left, NAP_SECONDS))
                    has_napped = True
                elif progress.is_placed((batch.topic, batch.partition)):
                    progress.batches.append(batch)
                    count, timeout = count + len(batch), 0
                else:
                    break
        except errors.Error as error:
            topic, partition = error.topic, error.partition
            if topic is None or partition is None or progress.is_placed((topic, partition)):
                return error
        if not progress.rows and not progress.starts.is_waiting:
            # A subscription's first partitions raise no event.
            progress.must_place |= bool(self.consumer.assignment())
        return None

    def _seconds_to_fill(self) -> float:
        progress, left = self.progress, self._save_at - time.monotonic()
        if left <= 0 or not progress.batches or progress.must_place or self.consumer.ended:
            return 0
        return left

    def _has_backlog(self) -> bool:
        last = self.progress.batches[-1]
        return bool(self.consumer.position(last.topic, last.partition).lag)

    # ---- Connections and failures

    def _open(self) -> Tables:
        try:
            with self._watchdog.watching(None, "connect() has not returned"):
                stack = self.open_stack()
        except Exception as error:
            if not self._has_connected:  # the address or the password may be wrong
                raise
            raise Doubt(error, Cause.CONNECTION) from error
        self._has_connected = True
        tables = Tables(Database(stack, self._watchdog), self.group)
        try:
            tables.prepare()
            self._probation = self._probation or Probation(is_first_run=not tables.read())
        except BaseException:
            tables.database.close(is_reusable=False)
            raise
        self._tables = tables
        return tables

    def _disconnect(self, is_reusable: bool) -> None:
        if self._tables is not None:
            self._tables.database.close(is_reusable)
        self._tables = None

    def _recover(self, doubt: Doubt) -> None:
        if not isinstance(doubt, Overtaken):
            self._count_commit(succeeded=False)
        if doubt.cause is Cause.CONNECTION or (self._tables and self._tables.database.is_closed):
            self._disconnect(is_reusable=False)
        self._save_at = 0
        pause = self._retries.fail(doubt, self.progress.drop_unsaved(), time.monotonic())
        self._sleep(pause)
        if pause and self._tables is None:
            self._follow_the_ends()

    def _follow_the_ends(self) -> None:
        """Only polls update the lag, so they go on without a database.  Their records are dropped,
        and read again when the partitions are placed."""
        self.progress.drop_all()
        deadline = time.monotonic() + WAIT_SECONDS
        try:
            while time.monotonic() < deadline and self.consumer.poll(NAP_SECONDS):
                pass
        except errors.Error as error:
            if error.partition is None:
                raise

    def _sleep(self, seconds: float) -> None:
        resume_at = time.monotonic() + seconds
        while not self.is_stopped() and (left := resume_at - time.monotonic()) > 0:
            time.sleep(min(left, WAIT_SECONDS))
