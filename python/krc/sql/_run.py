"""The loop of one call of run(): gather records, save them, and try again after any doubt."""

import contextlib
import logging
import os
import time
from collections.abc import Callable
from dataclasses import dataclass

from .. import Consumer, errors
from ._drivers import Cause
from ._progress import Handler, Progress
from ._tables import SAFE, Doubt, Overtaken, Tables, log

REVIEW_SECONDS = 3.0  # between two comparisons of positions, rows and the group
WAIT_SECONDS = 0.1  # until a waiting member notices stop(), or a new partition
PAUSE_SECONDS_MAX = 2.0


@dataclass
class Run:
    consumer: Consumer
    progress: Progress
    connect: Callable[[], object]
    group: str
    handler: Handler
    records: int
    retry_seconds: float
    is_stopped: Callable[[], bool]

    _tables: Tables | None = None
    _has_connected = False
    _review_at = _calm_at = 0.0
    _failing_since: float | None = None

    def until_the_end(self) -> None:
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
            self._disconnect()

    def _attempt(self) -> bool:
        try:
            return self._round(self._tables or self._open())
        except Doubt as doubt:
            self.progress.drop_unsaved()
            if doubt.cause is Cause.CONNECTION:
                self._disconnect()
            self._back_off(doubt)
            return self.is_stopped()

    def _round(self, tables: Tables) -> bool:
        """Returns whether the run is over."""
        progress = self.progress
        failure = self._gather()
        has_records = bool(progress.batches)
        is_stopped = self.is_stopped()
        has_ended = not has_records and self.consumer.ended
        is_due = is_stopped or has_ended or time.monotonic() >= self._review_at
        progress.save(tables, self.handler, with_markers=is_due)
        if failure is not None:
            raise failure
        has_sought = False
        if is_due or progress.must_place:
            has_sought = progress.place(tables)
            progress.copy_to_group(progress.rows, is_stopped or (has_ended and not has_sought))
        if is_due:
            self._review_at = time.monotonic() + REVIEW_SECONDS
        if has_records or (is_due and not has_sought and time.monotonic() >= self._calm_at):
            self._failing_since = None
        return is_stopped or (has_ended and not has_sought)

    def _gather(self) -> errors.Error | None:
        """Takes the batches that are ready.  Returns a poll's error, which must wait until they
        are saved.  Each poll ends with all its events handled, so no position has passed a loss
        that is not known."""
        progress, count = self.progress, 0
        timeout = 0 if progress.must_place else WAIT_SECONDS
        try:
            while count < self.records and not self.is_stopped():
                batch = self.consumer.poll(timeout)
                if batch is None or not progress.is_placed((batch.topic, batch.partition)):
                    break
                progress.batches.append(batch)
                count, timeout = count + len(batch), 0
        except errors.Error as error:
            topic, partition = error.topic, error.partition
            if topic is None or partition is None or progress.is_placed((topic, partition)):
                return error
        if not progress.rows and not count:  # a subscription's first partitions raise no event
            progress.must_place |= bool(self.consumer.assignment())
        return None

    # ---- Failures

    def _open(self) -> Tables:
        try:
            connection = self.connect()
        except Exception as error:
            if not self._has_connected:  # the address or the password may be wrong
                raise
            raise Doubt(error, Cause.CONNECTION) from error
        self._has_connected = True
        tables = Tables(connection, self.group)
        try:
            tables.prepare()
        except BaseException:
            tables.close()
            raise
        self._tables = tables
        return tables

    def _disconnect(self) -> None:
        if self._tables is not None:
            self._tables.close()
        self._tables = None

    def _back_off(self, doubt: Doubt) -> None:
        now = time.monotonic()
        if self._failing_since is None or isinstance(doubt, Overtaken):
            self._failing_since = now
        elif now - self._failing_since >= self.retry_seconds:
            raise errors.StoreError(
                f"cannot save records for {self.retry_seconds:g} s (retry_seconds): {doubt}; "
                f"{SAFE}, and the next run continues"
            ) from doubt.__cause__
        elapsed = now - self._failing_since
        is_routine = doubt.cause is not Cause.CONNECTION and elapsed < REVIEW_SECONDS
        log.log(logging.INFO if is_routine else logging.WARNING, "%s; trying again", doubt)
        jitter = 0.5 + os.urandom(1)[0] / 512  # two members must not collide again
        resume_at = now + min(elapsed, PAUSE_SECONDS_MAX) * jitter
        while not self.is_stopped() and (left := resume_at - time.monotonic()) > 0:
            time.sleep(min(left, WAIT_SECONDS))
        # A review ends the streak of failures, so the same records must get their turn first.
        self._calm_at = time.monotonic() + REVIEW_SECONDS
