"""What the cluster has: its topics, brokers and offsets.  All of it needs the handle."""

import collections
import contextlib
import itertools
from collections.abc import Iterator
from typing import Any

from confluent_kafka import OFFSET_BEGINNING, OFFSET_END, OFFSET_INVALID, KafkaError

from .. import _native, errors
from .._calls import exception_of, text, texts
from .._native import lib
from .._partitions import Place
from ._client import Client
from ._errors import failure, kafka_error


class Cluster:
    def __init__(self, client: Client) -> None:
        self.client, self.settings = client, client.settings
        self.log_starts: dict[Place, int] = {}
        self._known: set[Place] = set()
        self.reads_committed = (
            "uncommitted" not in self.settings.properties.get("isolation.level", "").lower()
        )
        last = _native.LOG_END_OFFSET if self.settings.has_folders else _native.HIGH_WATERMARK
        self._end = _native.LAST_STABLE_OFFSET if self.reads_committed else last

    # ---- Metadata

    def _partitions(self) -> Iterator[_native.Partition]:
        for i in itertools.count():
            if not lib.krc_source_partition(self.client.handle, i, one := _native.Partition()):
                return
            yield one

    def _load(self, topic: str) -> KafkaError | None:
        try:
            self.client.call(lib.krc_load_topics, texts([topic]), 1)
        except errors.InvalidError as error:
            return KafkaError(KafkaError.TOPIC_EXCEPTION, str(error))
        except errors.NotFoundError as error:
            return kafka_error(error)
        except errors.RefusedError as error:
            if error.topic is None:
                raise
            return kafka_error(error)
        if topic in self.topics():
            return None
        return KafkaError(KafkaError.UNKNOWN_TOPIC_OR_PART, f'there is no topic "{topic}"')

    def topics(self) -> set[str]:
        """Those in libkrc's metadata."""
        self._known = {(one.topic.decode(), one.partition) for one in self._partitions()}
        return {topic for topic, _ in self._known}

    def leaders(self) -> dict[Place, tuple[int, int]]:
        """The id and the epoch of each partition's leader."""
        return {
            (one.topic.decode(), one.partition): (one.leader, one.leader_epoch)
            for one in self._partitions()
        }

    def knows(self, place: Place) -> bool:
        return place in self._known or (place[0] in self.topics() and place in self._known)

    def report_missing(self, topic: str) -> None:
        """It does not raise, because on_assign is due."""
        with contextlib.suppress(errors.Error):
            if (error := self._load(topic)) is not None:
                self.client.tell_in_message(error, topic)

    def cluster_id(self) -> str | None:
        if not lib.krc_cluster_name(self.client.handle):
            self.client.call(lib.krc_load_topics, None, 0)
        return str(lib.krc_cluster_name(self.client.handle).decode()) or None

    def describe(self, only: str | None) -> Any:
        from confluent_kafka import admin  # here, because it is slow to import

        cluster = admin.ClusterMetadata()
        topics: dict[str, Any] = collections.defaultdict(admin.TopicMetadata)
        if only is None:
            self.client.call(lib.krc_load_topics, None, 0)
        else:
            vars(topics[only]).update(topic=only, error=self._load(only))
        for one in self._partitions():
            if only in (None, name := one.topic.decode()) and topics[name].error is None:
                topics[name].topic = name
                topics[name].partitions[one.partition] = partition = admin.PartitionMetadata()
                vars(partition).update(
                    id=one.partition,
                    leader=one.leader,
                    replicas=one.replicas[: one.replica_count],
                    isrs=one.in_sync[: one.in_sync_count],
                )
        while lib.krc_source_broker(
            self.client.handle, len(cluster.brokers), at := _native.Broker()
        ):
            cluster.brokers[at.id] = broker = admin.BrokerMetadata()
            vars(broker).update(id=at.id, host=at.host.decode(), port=at.port)
        vars(cluster).update(topics=dict(topics), cluster_id=self.cluster_id())
        return cluster

    # ---- Offsets

    def _ask(self, questions: list[tuple[Place, int, int]]) -> list[int]:
        for place, _, _ in questions:
            if not self.knows(place) and (self._load(place[0]) or not self.knows(place)):
                raise failure(KafkaError._UNKNOWN_PARTITION, f"there is no {place[0]}-{place[1]}")
        rows = (_native.OffsetQuery * len(questions))(
            *(_native.OffsetQuery(text(at[0]), at[1], kind, ms) for at, kind, ms in questions)
        )
        self.client.call(lib.krc_list_offsets, rows, len(rows))
        for row in rows:
            if row.error.code < 0:
                raise exception_of(row.error)
        return [row.offset for row in rows]

    def watermarks(self, place: Place) -> tuple[int, int]:
        low, high = self._ask([(place, _native.LOG_START_OFFSET, 0), (place, self._end, 0)])
        self.log_starts[place] = low
        return low, high

    def cached_watermarks(self, place: Place) -> tuple[int, int]:
        at = self.client.position(place)
        high = -1 if at is None else max(at.high_watermark, at.log_end_offset)
        return self.log_starts.get(place, OFFSET_INVALID), high if high >= 0 else OFFSET_INVALID

    def offsets_for_times(self, times: list[tuple[Place, int]]) -> list[int]:
        """If no record is that new, libkrc answers with the end, librdkafka with OFFSET_END."""
        kinds = {OFFSET_BEGINNING: _native.LOG_START_OFFSET, OFFSET_END: self._end}
        found = self._ask(
            [(place, kinds.get(ms, _native.OFFSET_FOR_TIME), ms) for place, ms in times]
        )
        ends = self._ask([(place, self._end, 0) for place, _ in times])
        return [
            offset if offset < end or ms in kinds else OFFSET_END
            for (_, ms), offset, end in zip(times, found, ends, strict=True)
        ]
