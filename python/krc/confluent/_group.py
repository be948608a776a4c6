"""The subscription, and the callbacks of a rebalance."""

from collections.abc import Callable, Mapping
from typing import Any

from confluent_kafka import OFFSET_STORED, TopicPartition

from .. import _native, errors
from .._calls import texts, values_of
from .._lists import monotonic
from .._native import lib
from .._partitions import Place
from .._types import EventType, GroupMetadata, Rebalance
from ._assignment import Assignment

Callbacks = Mapping[EventType, Callable[[Any, list[TopicPartition]], object]]


class Group:
    def __init__(self, assignment: Assignment) -> None:
        self.assignment, self.client = assignment, assignment.client
        self.settings = self.client.settings
        self._callbacks: Callbacks = {}
        self._topics: list[str] = []
        self._missing: set[str] = set()
        self._running: EventType | None = None  # whose callback runs
        self._told: EventType | None = None  # whose callback was the last of this membership
        self.last_rebalance = 0, 0.0, ""  # its number, its time, and what has happened

    # ---- These need the handle

    def subscribe(self, topics: list[str], callbacks: Callbacks) -> None:
        if not self.client.is_member():
            self.assignment.clear()
            self._told = None
        join = lib.krc_join_alone if self.settings.has_store else lib.krc_join
        self.client.call(lib.krc_set_topics if self._topics else join, texts(topics), len(topics))
        self._topics, self._callbacks = topics, callbacks

    def unsubscribe(self) -> None:
        if self._topics:
            self.assignment.offsets.abandon_if_failed(self.assignment.owned)
            self.client.call(lib.krc_unsubscribe)
            self.assignment.stop_batch(self.assignment.owned)
        self._topics, self._missing = [], set()
        self.assignment.requested = {}

    def assign(self, starts: Mapping[Place, int]) -> None:
        """In on_assign, it concerns only the partitions of that rebalance."""
        if self._topics and self._told is None:
            return self.assignment.request(starts)
        assigned = self.assignment.assigned.keys()
        adds = self._running is EventType.ASSIGNED
        self.assignment.change(assigned & starts if adds else assigned, starts)

    def retry_refused(self) -> None:
        """libkrc gives up without a right, and librdkafka waits for it."""
        while self.client.refused:
            if (place := self.client.refused.pop()) is not None:
                self.assignment.read_again(place)
            elif topics := self._topics:
                self.unsubscribe()
                self.subscribe(topics, self._callbacks)

    def metadata(self) -> GroupMetadata:
        """Brokers do not check generation -1, so a member that is out gets one that they refuse.
        So does one that libkrc has joined again, until the program has given up what it lost."""
        group = self.settings.properties["group.id"]
        self.assignment.offsets.starts.before_commit()  # the producer is about to commit
        try:
            self.client.call(lib.krc_group_metadata, found := _native.GroupMetadata())
        except errors.StateError:
            return GroupMetadata(group, "", None, -1)
        except errors.FencedError:
            return GroupMetadata(group, "", None, 0)
        _, member, instance, _ = values_of(found)
        if self.assignment.offsets.has_lost(self.assignment.assigned):
            return GroupMetadata(group, "", None, 0)
        return GroupMetadata(group, member, instance, found.generation_id)

    def join_state(self) -> str:
        """In the words of librdkafka's statistics."""
        if self._running is not None:
            assigns = self._running is EventType.ASSIGNED
            return "wait-assign-call" if assigns else "wait-unassign-call"
        if not self._topics:
            return "init"
        has_joined = self._told is EventType.ASSIGNED or self.assignment.owned
        return "steady" if has_joined and self.metadata().generation_id != 0 else "wait-join"

    def _report_missing(self) -> None:
        cluster = self.assignment.cluster
        missing = {topic for topic in self._topics if topic[0] != "^"} - cluster.topics()
        for topic in sorted(missing - self._missing):
            cluster.report_missing(topic)
        self._missing = missing

    def _is_told(self, event: Rebalance) -> bool:
        """librdkafka leaves out some empty sets.  A set may be lost after it was given up."""
        if event.partitions:
            return not self.assignment.owned.isdisjoint(event.partitions)
        if event.type is not EventType.ASSIGNED:
            return self._told is EventType.ASSIGNED
        if self.settings.is_classic:
            return not self._missing.issuperset(self._topics)
        return self._told is EventType.REVOKED

    def _begin(self, event: Rebalance) -> None:
        self._running = event.type
        if event.type is EventType.ASSIGNED:
            self.assignment.own(event.partitions)
            if self.settings.is_classic and not self.settings.has_folders:  # a test may lack some
                self._report_missing()

    def _end(self, event: Rebalance, is_answered: bool) -> None:
        self._running = None
        if event.type is not EventType.ASSIGNED:
            self.assignment.disown(event.partitions)
        elif not is_answered:
            requested = self.assignment.requested
            starts = {place: requested.get(place, OFFSET_STORED) for place in event.partitions}
            self.assignment.change((), starts)
        if event.partitions:
            self.assignment.end_request()

    # ---- These run callbacks, and take the handle themselves

    def rebalance(self, consumer: object, event: Rebalance) -> None:
        assignment, changes = self.assignment, self.assignment.changes
        try:
            self.client.use_if_open(self._begin, event)
            if self._is_told(event):
                self._told = event.type
                self.last_rebalance = self.last_rebalance[0] + 1, monotonic(), event.message
                if callback := self._callbacks.get(event.type):
                    places = [place for place in event.partitions if place in assignment.owned]
                    callback(consumer, [TopicPartition(*place) for place in places])
        finally:
            self.client.use_if_open(self._end, event, assignment.changes != changes)

    def finish_unsubscribing(self, consumer: object) -> None:
        """What the next polls would do."""
        client = self.client
        if self._topics or self._running:  # a callback may be waiting for this thread
            return
        with client.telling:
            while not self._topics and not self._running and client.use(client.is_member):
                client.run_callbacks(consumer)
                client.use(self.assignment.offsets.flush)
                client.use(lib.krc_poll_events, client.handle)
