"""The class.  It checks arguments, and passes them on."""

import contextlib
import functools
import weakref
from collections.abc import Callable, Mapping
from typing import TYPE_CHECKING, Any, NoReturn, Self

import confluent_kafka
from confluent_kafka import OFFSET_INVALID, KafkaError, TopicPartition

from .._lists import Message, OnRelease, disguise_messages
from .._partitions import Place
from .._types import EventType
from ._assignment import Assignment
from ._client import Alarm, Client, Collected
from ._cluster import Cluster
from ._errors import failure, unsupported
from ._group import Group
from ._offsets import Commit, Offsets, current_exceptions
from ._settings import Settings
from ._timers import Timers

# For a type checker, the class and its messages are also those of confluent-kafka.  The results
# with "| Any" suit the annotations of programs for either package.
if TYPE_CHECKING:
    from confluent_kafka import Consumer as Base
else:
    Base = object

disguise_messages(confluent_kafka.Message)

Partitions = list[TopicPartition]
Callback = Callable[[Any, Partitions], object]

MOST_MESSAGES = 1_000_000


def places_of(partitions: Partitions) -> list[Place]:
    if not isinstance(partitions, list) or not all(
        isinstance(p, TopicPartition) for p in partitions
    ):
        raise TypeError("expected a list of TopicPartition")
    return [(one.topic, one.partition) for one in partitions]


def starts_of(partitions: Partitions) -> dict[Place, int]:
    starts = dict(zip(places_of(partitions), (one.offset for one in partitions), strict=True))
    if len(starts) < len(partitions):
        raise failure(KafkaError._INVALID_ARG, "a partition is in the list twice")
    return starts


def named_offsets(message: Any, offsets: Partitions | None) -> Commit | None:
    if offsets is not None:
        if message is not None:
            raise ValueError("message and offsets are mutually exclusive")
        pairs = zip(places_of(offsets), offsets, strict=True)
        return {place: (one.offset, one.metadata, one.leader_epoch) for place, one in pairs}
    if message is None:
        return None
    if not hasattr(message, "set_value"):
        raise TypeError(f"expected a Message, not a {type(message).__name__}")
    if (error := message.error()) is not None:
        raise failure(KafkaError._INVALID_ARG, f"the message is an error: {error.str()}")
    offset: int | None = message.offset()
    following = OFFSET_INVALID if offset is None else offset + 1
    return {(message.topic(), message.partition()): (following, None, message.leader_epoch())}


class Consumer(Base):  # type: ignore[misc]
    """confluent_kafka.Consumer, with its arguments, methods, callbacks and defaults.

    It also takes krc's properties.  With "log.dirs" or "offset.store.file", subscribe() gives it
    all partitions.  Lost records are reported to "error_cb" and to the log.
    """

    def __init__(self, config: Mapping[str, Any] | None = None, /, **more: Any) -> None:
        if not isinstance(config, Mapping) and (config is not None or not more):
            raise TypeError("expected configuration dict")
        settings = Settings({**(config or {}), **more})
        self.__client = client = Client(settings)  # two underscores: programs derive classes
        self.__offsets = offsets = Offsets(client)
        self.__cluster = cluster = Cluster(client)
        self.__assignment = assignment = Assignment(client, offsets, cluster)
        self.__group = group = Group(assignment)
        client.on_rebalance, client.on_new_history = group.rebalance, offsets.begin_history
        client.consumer, client.advance_commits = weakref.ref(self), offsets.advance
        client.run_timers = Timers(group).start()
        self.__on_release = OnRelease(functools.partial(client.alarm.put, Alarm.DROPPED))

    def close(self) -> None:
        """Calls on_revoke, commits the stored offsets under "enable.auto.commit", and leaves.

        While an exception is being handled, the last poll's messages are not committed.
        """
        client = self.__client
        if client.is_inherited or client.is_shut_out():
            return
        with client.telling, contextlib.ExitStack() as later:
            if client.is_closed or client.is_closing:
                return
            client.is_closing = True
            later.callback(client.close)
            later.callback(client.run_callbacks, self)
            later.callback(client.use_if_open, self.__offsets.flush)
            later.callback(client.use_if_open, self.__assignment.clear)
            client.use(self.__offsets.abandon_if_failed, self.__offsets.assigned)
            client.use(client.limit_waits_to_session)
            client.use(self.__group.unsubscribe)
            self.__group.finish_unsubscribing(self)

    def __enter__(self) -> Self:
        self.__offsets.unrelated = current_exceptions()
        return self

    def __exit__(self, exc_type: Any = None, exc_value: Any = None, traceback: Any = None) -> Any:
        """Closes the consumer.  After an exception, the last poll's messages are not committed."""
        client = self.__client
        try:
            if exc_type is not None and not client.is_inherited and not client.is_shut_out():
                client.use_if_open(self.__offsets.abandon_unfinished, self.__offsets.assigned)
        finally:
            self.close()

    def __reduce__(self) -> NoReturn:
        raise TypeError("cannot pickle a consumer: create one in each process")

    # ---- Reading

    def poll(self, timeout: float = -1) -> "Message | Any | None":
        """Returns a record or an error, or None after `timeout` seconds.  It runs callbacks."""
        try:
            return self.__client.poll(timeout)
        except Collected:
            self.__client.consumer = weakref.ref(self)
        return self.__client.poll(timeout)

    def consume(self, num_messages: int = 1, timeout: float = -1) -> "list[Message | Any]":
        """A rebalance ends the list early, so its callback comes after these messages."""
        if not 0 <= num_messages <= MOST_MESSAGES:
            raise ValueError(f"num_messages must be between 0 and {MOST_MESSAGES} (1M)")
        messages: list[Message] = []
        self.__client.consumer = weakref.ref(self)  # see Collected
        try:
            self.__offsets.unreturned[id(messages)] = messages
            self.__client.poll_into(messages, num_messages, timeout)
        except BaseException:
            if messages:
                self.__client.use_if_open(self.__assignment.unread, messages)
            raise
        finally:
            if not self.__client.is_shut_out():  # else a destructor's commit would cover them
                self.__offsets.unreturned.pop(id(messages), None)
        return messages

    # ---- What to read

    def subscribe(
        self,
        topics: list[str],
        on_assign: Callback | None = None,
        on_revoke: Callback | None = None,
        on_lost: Callback | None = None,
    ) -> None:
        """Joins the group for these topics.  A name that begins with "^" is a pattern."""
        given = {
            EventType.ASSIGNED: on_assign,
            EventType.REVOKED: on_revoke,
            EventType.FENCED: on_lost or on_revoke,
        }
        if not isinstance(topics, list):
            raise TypeError("expected a list of topics")
        if not all(one is None or callable(one) for one in given.values()):
            raise TypeError("on_assign, on_revoke and on_lost must be callable")
        if not topics or len(set(topics)) < len(topics):
            raise failure(KafkaError._INVALID_ARG,
                          "subscribe() needs at least one topic, and no topic twice")
        callbacks = {kind: one for kind, one in given.items() if one}
        self.__client.use(self.__group.subscribe, [str(topic) for topic in topics], callbacks)

    def unsubscribe(self) -> None:
        """Gives up all partitions, and leaves the group."""
        self.__client.use(self.__group.unsubscribe)

    def assign(self, partitions: Partitions) -> None:
        """Replaces the assignment.  Each partition starts at its `offset`."""
        self.__group.finish_unsubscribing(self)
        self.__client.use(self.__group.assign, starts_of(partitions))

    def unassign(self) -> None:
        """Empties the assignment."""
        self.__client.use(self.__group.assign, {})

    def incremental_assign(self, partitions: Partitions) -> None:
        """Adds partitions to the assignment."""
        self.__group.finish_unsubscribing(self)
        self.__client.use(self.__assignment.change, (), starts_of(partitions))

    def incremental_unassign(self, partitions: Partitions) -> None:
        """Removes partitions from the assignment."""
        self.__client.use(self.__assignment.change, starts_of(partitions), {})

    def assignment(self) -> Partitions:
        """Returns the assigned partitions."""
        starts = self.__client.use(self.__assignment.starts)
        return [TopicPartition(*place, starts[place]) for place in sorted(starts)]

    def seek(self, partition: TopicPartition) -> None:
        """Continues an assigned partition at its `offset`."""
        self.__client.use(self.__assignment.seek, *places_of([partition]), partition.offset)

    def pause(self, partitions: Partitions) -> None:
        """Stops the delivery of these partitions, until you call resume()."""
        self.__client.use(self.__assignment.pause, places_of(partitions), True)

    def resume(self, partitions: Partitions) -> None:
        """Continues these partitions where pause() has stopped them."""
        self.__client.use(self.__assignment.pause, places_of(partitions), False)

    # ---- Offsets

    def position(self, partitions: Partitions) -> Partitions:
        """Returns the offset after the last message that each partition has delivered."""
        return self.__client.use(self.__offsets.positions, places_of(partitions))

    def store_offsets(
        self, message: confluent_kafka.Message | None = None, offsets: Partitions | None = None
    ) -> None:
        """Stores offsets for the next commit."""
        # It does without the handle, because programs call it for each message.
        if self.__client.is_closed:
            self.__client.refuse_closed()
        if (named := named_offsets(message, offsets)) is None:
            raise ValueError("expected either message or offsets")
        if self.__client.settings.stores:
            raise failure(
                KafkaError._INVALID_ARG, "store_offsets() needs enable.auto.offset.store=false"
            )
        client, assigned = self.__client, self.__offsets.assigned
        if named and assigned.keys().isdisjoint(named):
            self.__client.use(self.__assignment.refuse_unassigned, [*named][-1])
        for place, offset in named.items():
            if progress := assigned.get(place):
                progress.stored = offset
                if client.settings.stages and not client.stage(place, offset[0], offset[1], False):
                    client.use(self.__offsets.stage, place)

    def commit(
        self,
        message: confluent_kafka.Message | None = None,
        offsets: Partitions | None = None,
        asynchronous: bool = True,
    ) -> "Partitions | Any":
        """Returns the partitions of a synchronous commit, and None for an asynchronous one."""
        named = named_offsets(message, offsets)
        return self.__client.use(self.__offsets.commit, named, asynchronous)

    def committed(self, partitions: Partitions, timeout: float = -1) -> Partitions:
        """Asks for the group's committed offsets."""
        return self.__client.ask(timeout, self.__offsets.committed, places_of(partitions))

    # ---- The cluster and the group

    def get_watermark_offsets(
        self, partition: TopicPartition, timeout: float = -1, cached: bool = False
    ) -> tuple[int, int]:
        """Returns where a log begins and ends.  With `cached`, it sends no request."""
        find = self.__cluster.cached_watermarks if cached else self.__cluster.watermarks
        return self.__client.ask(timeout, find, *places_of([partition]))

    def offsets_for_times(self, partitions: Partitions, timeout: float = -1) -> Partitions:
        """Takes each `offset` for a time in milliseconds, and finds the first record since."""
        if not (places := places_of(partitions)):
            raise failure(KafkaError._INVALID_ARG, "offsets_for_times() needs a partition")
        times = [(place, one.offset) for place, one in zip(places, partitions, strict=True)]
        found = self.__client.ask(timeout, self.__cluster.offsets_for_times, times)
        return [TopicPartition(*place, offset) for place, offset in zip(places, found, strict=True)]

    def list_topics(self, topic: str | None = None, timeout: float = -1) -> Any:
        """Returns the cluster's metadata, for one topic or for all."""
        return self.__client.ask(
            timeout, self.__cluster.describe, topic, late=KafkaError._TRANSPORT
        )

    def cluster_id(self, timeout: float = -1) -> "str | Any":
        """Returns the id of the cluster."""
        return self.__client.ask(timeout, self.__cluster.cluster_id)

    def memberid(self) -> "str | Any":
        """Returns the id that the group has given this member, or None."""
        return self.__client.use(self.__group.metadata).member_id or None

    def consumer_group_metadata(self) -> bytes:
        """Returns what a producer's send_offsets_to_transaction() needs."""
        return self.__client.use(self.__group.metadata).to_librdkafka()

    def set_sasl_credentials(self, username: str, password: str) -> None:
        """Is not supported.  Create a consumer with the new credentials instead."""
        raise unsupported("set_sasl_credentials()", "create a consumer with the new credentials")
