"""Positions, stored offsets and commits, as librdkafka defines them.  All of it needs the handle.

libkrc has the position: the cursor acknowledges what it returns.  But it commits only what is named
here ("commit.manual").  Asynchronous commits that find one in progress share the next.
Stored offsets are also staged in libkrc, whose thread makes the timed commits to a group.
Timed commits stop before the messages of the last poll, which the program may still be handling.
"""

import dataclasses
import functools
import logging
import sys
from collections.abc import Collection, Iterable, Mapping
from typing import Any

from confluent_kafka import (
    OFFSET_INVALID,
    OFFSET_STORED,
    KafkaError,
    KafkaException,
    TopicPartition,
)

from .. import _native, errors
from .._calls import exception_of
from .._lists import Message, monotonic
from .._native import lib
from .._partitions import Place, committed_offsets, exact_rows
from ._client import Client
from ._errors import kafka_error
from ._starts import Starts

Offset = tuple[int, str | None, int | None]  # with metadata and leader epoch
Commit = Mapping[Place, Offset]

NO_OFFSET: Offset = (OFFSET_INVALID, None, None)
LAST_TIMEOUT_MS = 500
STORE_PAUSE = 0.05  # seconds between asynchronous commits to a store, which wait for the disk


def partition_at(place: Place, offset: Offset) -> TopicPartition:
    number, metadata, epoch = offset
    named = {"metadata": metadata} if metadata else {}
    return TopicPartition(*place, number, leader_epoch=-1 if epoch is None else epoch, **named)


def partitions_of(commit: Commit) -> list[TopicPartition]:
    return [partition_at(*item) for item in sorted(commit.items())]


def valid_offsets(commits: Iterable[Commit]) -> dict[Place, tuple[int, str | None]]:
    return {
        place: (offset, metadata)
        for commit in commits
        for place, (offset, metadata, _) in commit.items()
        if offset >= 0
    }


def first_offsets(messages: Iterable[Message]) -> dict[Place, int]:
    firsts: dict[Place, int] = {}
    for message in messages:
        if message.error() is None:
            place, offset = (message.topic(), message.partition()), message.offset()
            firsts[place] = min(offset, firsts.get(place, offset))
    return firsts


def capped(offset: Offset, limit: int | None) -> Offset:
    return offset if limit is None or offset[0] <= limit else (limit, *offset[1:])


def current_exceptions() -> list[BaseException]:
    """The exception that this thread is handling, and the one that has ended the program."""
    return [one for one in (sys.exc_info()[1], getattr(sys, "last_value", None)) if one is not None]


@dataclasses.dataclass
class Progress:
    start: int  # as the program has assigned it
    target: int  # that, or of its last seek
    position: Offset = NO_OFFSET  # none until something was read since the last seek
    stored: Offset = NO_OFFSET
    committed_before: int | None = None  # as an earlier assignment has known it


class Offsets:
    def __init__(self, client: Client) -> None:
        self.client, self.settings = client, client.settings
        self.assigned: dict[Place, Progress] = {}
        self.unreturned: dict[int, list[Message]] = {}  # the lists that consume() is filling
        self.unrelated = current_exceptions()  # they cannot come from a message's handler
        self._abandoned: dict[Place, int] = {}  # see abandon_unfinished()
        self._committed: dict[Place, int] = {}
        self._waiting: list[Commit] = []
        self._sent: list[Commit] = []
        self._paused_until = 0.0
        self._timed = _native.StagedCommit()
        self.starts = Starts(client, self.has_lost, self._disregard_start)

    # ---- Positions

    def add(self, place: Place, start: int) -> None:
        self.assigned[place] = Progress(start, start)
        if start == OFFSET_STORED:
            self.assigned[place].committed_before = self._committed.pop(place, None)
            self.starts.add(place)

    def _disregard_start(self, place: Place) -> None:
        """The program has not made that commit, so it may commit a lower offset after a seek."""
        self._committed.setdefault(place, -1)

    def skip_lookup(self, place: Place) -> None:
        """A seek has come before libkrc has looked up the committed offset, so it never will."""
        if (before := self.assigned[place].committed_before) is not None:
            self._committed.setdefault(place, before)

    def remove(self, places: Collection[Place]) -> None:
        self.update(places)
        self.starts.remove(places)
        last = {place: self.assigned[place].stored for place in places}
        for place in places:
            self.assigned[place].stored = NO_OFFSET
            self.stage(place)
        if self.has_lost(places):  # the coordinator may be gone, and a poll must not wait for it
            waiting, self._waiting = self._waiting, []
            if waiting:
                self._report(waiting, KafkaError(KafkaError._ASSIGNMENT_LOST))
        else:
            if self.settings.commits and valid_offsets([last]):
                self.commit_later(last)
            self.flush()
        for place in places:
            del self.assigned[place]
            self._abandoned.pop(place, None)

    def stage(self, place: Place) -> None:
        if self.settings.stages and (progress := self.assigned.get(place)):
            self.client.stage(place, progress.stored[0], progress.stored[1], True)

    def update(self, places: Iterable[Place]) -> None:
        """Also before a seek or pause, which begins libkrc's account anew."""
        firsts = first_offsets(one for some in [*self.unreturned.values()] for one in some)
        firsts.update(self._abandoned)
        for place in self.assigned.keys() & places:
            if (progress := self.assigned.get(place)) is None:
                continue  # a signal handler has closed the consumer
            last = self.client.take_last(place)
            if (found := self.client.progress(place)) is None:
                # It is lost, but keeps its position: only a transaction with offsets is fenced.
                if last is not None:
                    progress.position = (min(last[0], firsts.get(place, last[0])), None, last[1])
                continue
            returned, epoch, committed = found
            if committed >= 0 or returned >= 0:
                progress.committed_before = None
            if committed >= 0:
                self._committed.setdefault(place, committed)
            if returned >= 0:
                progress.position = (min(returned, firsts.get(place, returned)), None, epoch)
                if self.settings.stores:
                    progress.stored = progress.position

    def abandon_if_failed(self, places: Collection[Place]) -> None:
        """A current exception may have come from the handler of the last poll's messages."""
        if {*map(id, current_exceptions())} - {*map(id, self.unrelated)}:
            self.abandon_unfinished(places)

    def abandon_unfinished(self, places: Collection[Place]) -> None:
        """Takes back the last poll's messages in partitions that are about to be removed, so that a
        commit in on_revoke omits them too."""
        firsts = self.client.unfinished()
        self._abandoned |= {at: firsts[at] for at in firsts.keys() & places & self.assigned.keys()}
        self.update(self._abandoned)
        for place, offset in self._abandoned.items():  # after a seek, update() does not do this
            self.take_back(place, offset)

    def take_back(self, place: Place, offset: int) -> None:
        """The program has not finished the message at this offset, so no commit may pass it."""
        if self.settings.stores and offset >= 0 and (progress := self.assigned.get(place)):
            progress.stored = capped(progress.stored, offset)
            self.stage(place)

    def positions(self, places: list[Place]) -> list[TopicPartition]:
        self.update(places)
        return [
            partition_at(place, one.position if (one := self.assigned.get(place)) else NO_OFFSET)
            for place in places
        ]

    def begin_history(self, place: Place, left: int | None) -> None:
        """After a truncation, the next commit may be lower.  A seek beyond the end is none."""
        self.starts.begin_history(place, left is None)
        if left is None:  # one event stands for all partitions of a recreated topic
            self._committed = {at: one for at, one in self._committed.items() if at[0] != place[0]}
        if (progress := self.assigned.get(place)) and left != progress.target:
            progress.position = progress.stored = NO_OFFSET
            self._take_timed_commits()
            self._committed[place] = -1
        self.stage(place)

    def _uncommitted(self) -> Commit | None:
        """The stored offsets that are beyond the committed ones.  None: the partitions are lost."""
        ours = self.assigned.copy()  # a signal handler may close the consumer meanwhile
        is_fenced = bool(ours) and lib.krc_keep_alive(self.client.handle, None) < 0
        if is_fenced or None in (returned := self.client.returned_offsets(ours)):
            return None
        self._take_timed_commits()
        assigned, committed = ours.items(), self._committed
        self.update([
            place
            for (place, one), offset in zip(assigned, returned, strict=True)
            if (offset != one.position[0] if offset != -1 else one.stored is not NO_OFFSET)
        ])
        return {at: one.stored for at, one in assigned if one.stored[0] > committed.get(at, -1)}

    def has_lost(self, places: Iterable[Place]) -> bool:
        """The program learns it later, in on_lost."""
        return bool(ours := self.assigned.keys() & places) and (
            lib.krc_keep_alive(self.client.handle, None) < 0
            or None in self.client.returned_offsets(ours)
        )

    # ---- Commits; None stands for the stored offsets

    @property
    def is_committing(self) -> bool:
        return bool(self._waiting or self._sent)

    def committed(self, places: list[Place]) -> list[TopicPartition]:
        self.flush()
        found = committed_offsets(self.client.call, places)
        return [
            partition_at(
                place,
                (one.offset, one.metadata, one.leader_epoch)
                if (one := found[place])
                else NO_OFFSET,
            )
            for place in places
        ]

    def commit(self, named: Commit | None, is_asynchronous: bool) -> list[TopicPartition] | None:
        """The program's own commit.  The starts come first, because it may crash right after."""
        self.starts.before_commit()
        if not is_asynchronous:
            return self.commit_now(named)
        self.commit_later(named)
        return None

    def commit_now(self, named: Commit | None) -> list[TopicPartition]:
        commit, objection = self._choose(named, True)
        if objection is not None and objection.code() == KafkaError._ASSIGNMENT_LOST:
            raise KafkaException(objection)

        def finish() -> KafkaError | None:
            self.flush()
            return objection or self._commit([commit])

        shares_time = self.is_committing and not self.client.is_closing
        if (error := self.client.within_default(finish) if shares_time else finish()) is not None:
            raise KafkaException(error)
        return partitions_of(commit)

    def commit_later(self, named: Commit | None) -> None:
        commit, objection = self._choose(named, self.settings.on_commit is not None)
        if objection is not None:
            self._report([commit], objection)
        else:
            if named is None and self._waiting and not self.settings.on_commit:
                self._waiting[-1] = {**self._waiting[-1], **commit}  # nobody needs both results
            else:
                self._waiting.append(commit)
            self.client.wake_timers()
            self.advance()

    def commit_by_clock(self) -> None:
        stored = self._uncommitted() or {}
        firsts = self.client.unfinished() if self.settings.stores else {}
        finished = {place: capped(offset, firsts.get(place)) for place, offset in stored.items()}
        commit = {at: one for at, one in finished.items() if one[0] > self._committed.get(at, -1)}
        if commit and not self.is_committing:
            self.commit_later(dict.fromkeys(self.assigned, NO_OFFSET) | commit)

    def advance(self) -> None:
        if self.client.has_commit_result:
            sent, self._sent, self.client.has_commit_result = self._sent, [], False
            self._take_result(sent, self.client.commit_result)
        self._take_timed_commits()
        if self._waiting and not self._sent and monotonic() >= self._paused_until:
            self._begin()

    def flush(self) -> None:
        while self.is_committing:
            self._paused_until = 0
            self.advance()
            if self.is_committing:  # a commit of nothing waits for the one in progress
                self.client.limit_next_call()
                lib.krc_commit_exactly(self.client.handle, None, 0, None)  # errors are in results
                if not self.client.has_commit_result:  # a signal handler has raised in _begin
                    self._waiting, self._sent = self._sent + self._waiting, []

    def _begin(self) -> None:
        if self.settings.has_store:
            commits = self._waiting[:]
            self._report(commits, self._commit(commits))
            del self._waiting[: len(commits)]
            self._paused_until = monotonic() + STORE_PAUSE
            return
        self._sent, self._waiting = self._waiting, []
        try:
            rows = self._rows(self._sent)
            self.client.call(
                lib.krc_commit_exactly_async, rows, len(rows), *self.client.keep_commit_result
            )
            self._take_timed_commits()
        except errors.BusyError:  # libkrc's timer was first
            self._waiting, self._sent = self._sent + self._waiting, []
        except errors.Error as error:
            sent, self._sent = self._sent, []
            self._report(sent, self._failure(error))

    def _take_timed_commits(self) -> None:
        """It comes before a later result is noted, so that the newest committed offset counts."""
        while self.settings.stages and lib.krc_next_staged_commit(self.client.handle, self._timed):
            commit = dict.fromkeys(self.assigned, NO_OFFSET)
            for row in self._timed.offsets[: self._timed.count]:
                offset = row.offset, row.metadata.decode(), row.leader_epoch
                commit[row.topic.decode(), row.partition] = offset
            self._take_result([commit], self._timed.error.contents)

    def _take_result(self, commits: list[Commit], result: _native.Error) -> None:
        if result.code >= 0:
            self._note(commits)
        self._report(commits, self._failure(exception_of(result)) if result.code < 0 else None)

    def _choose(self, named: Commit | None, is_shown: bool) -> tuple[Commit, KafkaError | None]:
        """If the program sees a commit of the stored offsets, it lists all assigned partitions."""
        if (commit := self._uncommitted() if named is None else named) is None:
            return {}, KafkaError(KafkaError._ASSIGNMENT_LOST)
        for place, offset in commit.items():  # so that no later commit takes this one back
            self.client.finish_before(place, offset[0])
        has_offset = any(offset[0] >= 0 for offset in commit.values())
        if named is None and is_shown:
            commit = {**dict.fromkeys(self.assigned, NO_OFFSET), **commit}
        return commit, None if has_offset else KafkaError(KafkaError._NO_OFFSET)

    def _rows(self, commits: list[Commit]) -> Any:
        """libkrc may have joined again, and would then overwrite the new owner's offsets."""
        if self.has_lost(offsets := valid_offsets(commits)):
            raise errors.FencedError("cannot commit: the member has lost its partitions")
        return exact_rows(offsets, sends_nul=True)

    def _commit(self, commits: list[Commit]) -> KafkaError | None:
        try:
            rows = self._rows(commits)
            self.client.call(lib.krc_commit_exactly, rows, len(rows))
        except errors.Error as error:
            return self._failure(error)
        self._take_timed_commits()
        self._note(commits)
        return None

    def _failure(self, error: errors.Error) -> KafkaError:
        """close() may have several commits, but waits long only once."""
        if self.client.is_closing and isinstance(error, errors.TimedOutError):
            lib.krc_swap_timeout(self.client.handle, LAST_TIMEOUT_MS)
        return kafka_error(error)

    def _note(self, commits: list[Commit]) -> None:
        self._committed.update((place, at[0]) for place, at in valid_offsets(commits).items())

    def _report(self, commits: list[Commit], error: KafkaError | None) -> None:
        if on_commit := self.settings.on_commit:
            for commit in commits:
                self.client.tell(functools.partial(on_commit, error, partitions_of(commit)))
        elif error is not None and error.code() != KafkaError._NO_OFFSET:
            self.settings.logger.log(logging.WARNING, "a commit has failed: %s", error.str())
