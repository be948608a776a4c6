"""What is read.  All of it needs the handle.

In librdkafka a rebalance offers partitions, and the program assigns them.  In libkrc the group
assigns them, so those that the program has not assigned are paused here.
"""

import ctypes
import logging
from collections.abc import Collection, Mapping

from confluent_kafka import OFFSET_BEGINNING, OFFSET_INVALID, OFFSET_STORED, KafkaError

from .. import errors
from .._calls import text
from .._lists import Message
from .._native import lib
from .._partitions import Place
from .._types import NO_END, STORED
from ._client import Client
from ._cluster import Cluster
from ._errors import failure, unsupported
from ._offsets import NO_OFFSET, Offsets, first_offsets

OFFSET_TAIL = -2000  # and below: that many offsets before the end


class Assignment:
    def __init__(self, client: Client, offsets: Offsets, cluster: Cluster) -> None:
        self.client, self.offsets, self.cluster = client, offsets, cluster
        self.assigned = offsets.assigned
        self.owned: set[Place] = set()  # given by the group
        self.requested: dict[Place, int] = {}  # see request()
        self.unlocated: set[Place] = set()
        self.changes = 0
        self._paused: set[Place] = set()  # by the program; that outlasts a rebalance

    def change(self, going: Collection[Place], coming: Mapping[Place, int]) -> None:
        """A call that is refused changes nothing."""
        for topic, partition in set(going) - self.assigned.keys():
            raise failure(KafkaError._INVALID_ARG, f"{topic}-{partition} is not assigned")
        for topic, partition in (coming.keys() & self.assigned.keys()) - set(going):
            raise failure(KafkaError._CONFLICT, f"{topic}-{partition} is assigned already")
        for topic, partition in coming.keys() - self.owned if self.client.is_member() else ():
            raise unsupported(
                f"assign() of {topic}-{partition}, which the group has not given to this member",
                "unsubscribe() first, or use another consumer",
            )
        starts = {place: self._start_of(place, offset) for place, offset in coming.items()}
        self.changes += 1
        if going:
            self.offsets.abandon_if_failed(going)
            self._remove(set(going))
        for place, start in starts.items():
            self._add(place, start, OFFSET_STORED if start == STORED else coming[place])

    def starts(self) -> dict[Place, int]:
        return self.requested | {place: one.start for place, one in self.assigned.items()}

    def request(self, starts: Mapping[Place, int]) -> None:
        """assign() between subscribe() and the first rebalance.  A member of libkrc reads only what
        its group gives it, so these offsets wait for that rebalance."""
        self.requested = dict(starts)

    def end_request(self) -> None:
        requested, self.requested = self.requested, {}
        for place in sorted(requested.keys() - self.owned):
            reason = "%s-%d is not read despite assign(): the group has not given it to this member"
            self.client.settings.logger.log(logging.WARNING, reason, *place)

    def clear(self) -> None:
        self.change(self.assigned, {})

    def _add(self, place: Place, start: int, given: int) -> None:
        if place in self.owned:
            self.client.call(lib.krc_seek, text(place[0]), place[1], start)
        else:
            self.client.call(lib.krc_assign, text(place[0]), place[1], start, NO_END)
        self.offsets.add(place, given)
        self._locate_soon(place)
        self._apply_pause(place)

    def _remove(self, places: set[Place]) -> None:
        self.offsets.remove(places)
        self.client.forget_messages(places)
        self.unlocated -= places
        stop = lib.krc_pause if self.client.is_member() else lib.krc_unassign
        for topic, partition in places:
            stop(self.client.handle, text(topic), partition)

    def own(self, places: Collection[Place]) -> None:
        self.owned.update(places)
        for place in places:
            self._apply_pause(place)

    def disown(self, places: Collection[Place]) -> None:
        """Unlike change(), this holds no message back: an exception here is a callback's."""
        if going := self.assigned.keys() & places:
            self._remove(going)
        self.owned.difference_update(places)

    # ---- Where reading goes on

    def refuse_unassigned(self, place: Place) -> None:
        if place not in self.assigned:
            is_known = self.cluster.knows((place[0], 0))
            code = KafkaError._STATE if is_known else KafkaError._UNKNOWN_PARTITION
            raise failure(code, f"{place[0]}-{place[1]} is not assigned")

    def seek(self, place: Place, offset: int) -> None:
        if place in self.requested and place not in self.assigned:
            return self.request(self.requested | {place: offset})
        self.refuse_unassigned(place)
        if offset == OFFSET_STORED:
            raise failure(KafkaError._INVALID_ARG,
                          "cannot seek to OFFSET_STORED: get the offset from committed()")
        self._move(place, self._start_of(place, offset))
        self.assigned[place].position, self.assigned[place].target = NO_OFFSET, offset
        self.offsets.take_back(place, offset)

    def unread(self, messages: list[Message]) -> None:
        for place, offset in first_offsets(messages).items():
            self._move(place, offset)
            self.offsets.stage(place)

    def read_again(self, place: Place) -> None:
        """After an error has stopped it."""
        if place in self.assigned and (at := self.client.position(place)) is not None:
            offset = at.acknowledged if at.position >= 0 else self.assigned[place].target
            self._move(place, self._start_of(place, offset))

    def _move(self, place: Place, start: int) -> None:
        self.offsets.update([place])
        if place not in self.assigned or (at := self.client.position(place)) is None:  # it is lost
            return
        self.offsets.starts.before_seek(place)
        if at.position < 0:
            self.offsets.skip_lookup(place)
        self.client.forget_messages([place])
        self.client.call(lib.krc_seek, text(place[0]), place[1], start)
        self._locate_soon(place)

    def _start_of(self, place: Place, offset: int) -> int:
        if offset in (OFFSET_STORED, OFFSET_INVALID):
            return STORED
        if offset >= OFFSET_BEGINNING:
            return offset
        if offset > OFFSET_TAIL:
            raise failure(KafkaError._INVALID_ARG, f"{place[0]}-{place[1]}: no offset {offset}")
        low, high = self.cluster.watermarks(place)
        return max(low, high - (OFFSET_TAIL - offset))

    def _locate_soon(self, place: Place) -> None:
        self.unlocated.add(place)
        self.client.wake_timers()

    def locate(self) -> None:
        """Else libkrc finds the end when it first reads, and skips what was written until then."""
        topics = self.cluster.topics()
        for place in [place for place in self.unlocated if place[0] in topics]:
            if not self.cluster.knows(place):
                reason = f"there is no {place[0]}-{place[1]}"
                self.client.tell(KafkaError(KafkaError._UNKNOWN_PARTITION, reason))
            elif self.client.position(place) and not self.client.within(0, self._locate, place):
                continue
            self.unlocated.remove(place)

    def _locate(self, place: Place) -> bool:
        try:
            self.client.call(lib.krc_locate, text(place[0]), place[1], ctypes.c_int64())
        except errors.Error as error:
            if error.partition is None:  # no answer yet, unless a poll has told of a failure
                return isinstance(error, errors.StateError)
            self.client.take_failure(error)
        return True

    # ---- Pauses

    def pause(self, places: Collection[Place], pauses: bool) -> None:
        (self._paused.update if pauses else self._paused.difference_update)(places)
        self.stop_batch(self._paused)
        for place in places:
            self._apply_pause(place)

    def stop_batch(self, places: Collection[Place]) -> None:
        if (place := self.client.place()) is not None and place in places:
            self.offsets.update([place])
            self.client.give_back()

    def _apply_pause(self, place: Place) -> None:
        reads = place in self.assigned and place not in self._paused
        (lib.krc_resume if reads else lib.krc_pause)(self.client.handle, text(place[0]), place[1])
