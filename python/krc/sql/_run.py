"""The loop of run() and run_async(): gather records, save them, and try again after any doubt."""

import contextlib
import functools
import time
from collections.abc import Callable
from dataclasses import dataclass

from .. import Batch, Consumer, Kind, Stats, errors
from ._bad_records import BadRecords, Handler, OnBad
from ._database import Database
from ._failures import Cause, Doubt, Overtaken, TryLater
from ._handler import Probation
from ._later import Waits
from ._log import SAFE, Warnings
from ._progress import Progress
from ._registry import RegistryGuard
from ._retries import Retries
from ._sizes import Sizes
from ._tables import Tables
from ._watchdog import Watchdog
from .stacks.base import Stack

REVIEW_SECONDS = 3.0  # between two comparisons of positions, rows and the group
WAIT_SECONDS = 0.1  # until a waiting member notices stop(), or a new partition
NAP_SECONDS = 0.05  # between polls while a transaction fills, so that each fetch gets more


def is_integer(value: object) -> bool:
    return hasattr(value, "__index__") and not isinstance(value, bool)


def now() -> float:
    return time.monotonic()


@dataclass
class Settings:
    records: int
    retry_seconds: float
    interval_seconds: float
    max_bad_in_a_row: int | None
    max_bad_share: float | None

    def __post_init__(self) -> None:
        if not is_integer(self.records):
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
        if (limit := self.max_bad_in_a_row) is not None:
            if not is_integer(limit):
                raise TypeError(f"max_bad_in_a_row must be an int or None, not {limit!r}")
            if limit < 1:
                raise errors.InvalidError("max_bad_in_a_row must be 1 or greater, or None")
        if (share := self.max_bad_share) is not None:
            if not hasattr(share, "__float__"):
                raise TypeError(f"max_bad_share must be a number or None, not {share!r}")
            if not 0 <= share <= 1:
                raise errors.InvalidError("max_bad_share must be between 0 and 1, or None")


@dataclass
class Run:
    consumer: Consumer
    progress: Progress
    open_stack: Callable[[], Stack]
    group: str
    handler: Handler
    on_bad: OnBad | None
    settings: Settings
    max_poll_records: int
    stats: Stats | None
    registry_guard: RegistryGuard
    is_stopped: Callable[[], bool]
    wait_for_tasks: Callable[[], bool] | None

    def __post_init__(self) -> None:
        self._retries = Retries(self.settings.retry_seconds)
        self._waits = Waits(self.settings.retry_seconds)
        self._watchdog = Watchdog(self.is_stopped)
        self._tables: Tables | None = None
        self._probation: Probation | None = None
        self._has_connected = False
        self._review_at = self._save_at = 0.0
        self._warnings, self._sizes = Warnings(), Sizes(self.settings.records)
        self._batch_max: int | None = None
        self._limit_batches()  # a closed consumer fails here, before connect() is called
        self._bad_records = None if self.on_bad is None else self._open_bad_records(self.on_bad)

    def _open_bad_records(self, on_bad: OnBad) -> BadRecords:
        return BadRecords(
            functools.partial(self._call, self.handler),
            functools.partial(self._call, on_bad),
            self.settings.max_bad_in_a_row,
            part_max=2 * self.settings.records - 1,
            stats=self.stats,
            has_backlog=lambda: self.progress.may_have_backlog(self._waits.is_paused),
            share_max=self.settings.max_bad_share,
        )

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
        self.progress.ending.check()

    def _attempt(self) -> bool:
        """Returns whether the run is over."""
        try:
            is_over = self._round()
        except Doubt as doubt:
            self._recover(doubt)
            return self.is_stopped()
        except Exception:
            if self.progress.moving:
                self._count_commit(succeeded=False)
            raise
        self._retries.succeed(self.progress.is_stuck)
        return is_over

    def _round(self) -> bool:
        progress = self.progress
        self._connected()
        for place in self._waits.take_due(time.monotonic(), progress.rows):
            progress.resume(place)
        with progress.fetching:
            failure = self._gather()
        is_stopped = self.is_stopped()
        has_ended = not progress.batches and self.consumer.ended
        is_due = is_stopped or has_ended or time.monotonic() >= self._review_at
        self._save(is_due, failure)
        if is_due or progress.must_place:
            progress.fetching.note_absence()
            has_sought = progress.place(self._connected())
            self._settle()
            awaits_start = progress.starts.is_waiting and not progress.ending.has_failed
            if has_ended and awaits_start:
                self._sleep(WAIT_SECONDS)  # polls return at once
            has_ended = has_ended and not has_sought and not awaits_start
            progress.copy_to_group(progress.rows, is_stopped or has_ended)
            if has_ended:
                progress.judge_end(self._connected())
        if is_due:
            self._review_at = time.monotonic() + REVIEW_SECONDS
        return is_stopped or has_ended

    def _save(self, with_markers: bool, failure: errors.Error | None) -> None:
        """Raises a poll's `failure` afterwards.  Polls report it once, so no retry may drop it."""
        try:
            if self._commit_what_is_ready(with_markers):
                self._count_commit(succeeded=True)
                self._sizes.note_commit()
                self._settle()
                self._connected().database.stack.after_commit()
        except Doubt:
            if failure is None:
                raise
            if failure.partition is not None:
                self.progress.drop_all()  # after a seek, the partition fails again
                raise
        if failure is not None:
            raise failure

    def _commit_what_is_ready(self, with_markers: bool) -> bool:
        while True:
            try:
                return self._commit(with_markers)
            except TryLater as request:
                if (record := request.record) is None or not self.progress.has_record(record):
                    raise TypeError(
                        f"TryLater needs one of the handler's records, not {record!r}; {SAFE}"
                    ) from request
                row = self.progress.rows[record.topic, record.partition]
                self._waits.begin(record, row, request, time.monotonic())
                self.progress.hold_back(record)

    def _commit(self, with_markers: bool) -> bool:
        """Returns whether it has committed a transaction."""
        progress = self.progress
        if self._bad_records is None or not progress.batches:
            return progress.save(self._connected(), self._call_handler, with_markers)
        transact = functools.partial(self._transact, with_markers)
        is_committed = self._bad_records.save(progress.batches, transact)
        progress.moving = {}  # a postponed transaction keeps its batches, and has not failed
        return is_committed

    def _call_handler(self, database: Database, batches: list[Batch]) -> None:
        assert self._probation is not None
        self._probation.call(database, lambda db: self._call(self.handler, db, batches))

    def _transact(self, with_markers: bool, work: Callable[[Database], None], token: str) -> None:
        def call(database: Database, _batches: list[Batch]) -> None:
            assert self._probation is not None
            with self._probation.watching(database):
                work(database)

        self.progress.save(self._connected(), call, with_markers, token)

    def _call(self, function: Callable[..., object], *arguments: object) -> object:
        self._save_at = time.monotonic() + self.settings.interval_seconds
        with self.registry_guard:
            return function(*arguments)

    def _settle(self) -> None:
        if self._bad_records is not None:
            self._bad_records.settle(self.progress.rows)

    def _count_commit(self, succeeded: bool) -> None:
        if self.stats is not None:
            self.stats.count_commit(succeeded)

    # ---- Gathering

    def _limit_batches(self) -> None:
        if (limit := min(self._sizes.records, self.max_poll_records)) != self._batch_max:
            self.consumer.set_max_poll_records(limit)
            self._batch_max = limit

    def _gather(self) -> errors.Error | None:
        """Takes the batches of one transaction.  Returns a poll's error, which must wait until they
        are saved.  Each poll ends with all its events handled, so no position has passed a loss
        that is not known."""
        progress, count, has_napped = self.progress, 0, False
        timeout = 0 if progress.must_place else WAIT_SECONDS
        wanted = max(self._sizes.records, progress.count_records())  # a postponed one doubles
        self._limit_batches()
        try:
            while count < wanted and not self.is_stopped():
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
            is_ours = topic is None or partition is None or progress.is_placed((topic, partition))
            if (is_ours or error.kind is Kind.END_INCOMPLETE) and not progress.ending.defers(error):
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
        return bool(self.progress.lag_of((last.topic, last.partition)))

    # ---- Connections and failures

    def _connected(self) -> Tables:
        if self._tables and self._tables.database.is_closed:
            self._tables = None
        return self._tables or self._open()

    def _open(self) -> Tables:
        try:
            with self._watchdog.watching(None, "connect() has not returned"):
                stack = self.open_stack()
        except Exception as error:
            if not self._has_connected:  # the address or the password may be wrong
                raise
            raise Doubt(error, Cause.CONNECTION) from error
        self._has_connected = True
        stack.use_warnings(self._warnings)
        tables = Tables(Database(stack, self._watchdog, self.wait_for_tasks), self.group)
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
        if doubt.cause is Cause.CONNECTION:
            self._disconnect(is_reusable=False)
        self._save_at = 0
        if shrinks := doubt.cause is Cause.CONFLICT and self.progress.count_records() > 1:
            self._sizes.note_conflict(doubt.is_collision)
        pause = self._retries.fail(doubt, self.progress.drop_unsaved(), time.monotonic(), shrinks)
        self._sleep(pause)
        if pause and self._tables is None:
            self._follow_the_ends()

    def _follow_the_ends(self) -> None:
        """Only polls update the lag, so they continue without a database.  Their records are
        dropped, and read again when the partitions are placed."""
        self.progress.drop_all()
        deadline = time.monotonic() + WAIT_SECONDS
        try:
            while time.monotonic() < deadline and self.consumer.poll(NAP_SECONDS):
                pass
        except errors.Error as error:
            if error.kind is Kind.END_INCOMPLETE:
                self.progress.ending.defers(error)
            elif error.partition is None:
                raise

    def _sleep(self, seconds: float) -> None:
        resume_at = time.monotonic() + seconds
        while not self.is_stopped() and (left := resume_at - time.monotonic()) > 0:
            time.sleep(min(left, WAIT_SECONDS))
