"""A program that commits skips nothing across a restart, although its policy has a moving start."""

from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from brokers import Cluster, committed, until
from confluent_kafka import OFFSET_END, KafkaError, KafkaException, TopicPartition

from krc.confluent import Consumer, _starts

Config = dict[str, Any]

BUSY, IDLE = ("t", 0), ("idle", 0)
COMMITS: dict[str, Callable[[Any], Config]] = {
    "message": lambda message: {"message": message},
    "offsets": lambda message: {"offsets": [TopicPartition(*BUSY, message.offset() + 1)]},
    "stored": lambda _: {},
}


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    """BUSY ends at 10, and IDLE at 2."""
    with Cluster() as scripted:
        scripted.produce()
        scripted.tell("create idle 1")
        produce_idle(scripted)
        yield scripted


@pytest.fixture
def config(cluster: Cluster) -> Config:
    return cluster.properties | {"enable.auto.commit": False, "enable.partition.eof": True}


def produce_idle(cluster: Cluster) -> None:
    cluster.tell("produce idle 0 0 0 k a k b")


def started(config: Config, *places: tuple[str, int], assigns: bool = False) -> Consumer:
    """Returns a consumer that has reached the end of each partition."""
    consumer = Consumer(config)
    if assigns:
        consumer.assign([TopicPartition(*place) for place in places])
    else:
        consumer.subscribe([topic for topic, _ in places])
    ends = [one.error() for one in consumer.consume(len(places), 30)]
    assert ends == [KafkaError._PARTITION_EOF] * len(places)
    return consumer


def commit_nothing(consumer: Consumer) -> None:
    with pytest.raises(KafkaException, match="_NO_OFFSET"):
        consumer.commit(asynchronous=False)


@pytest.mark.parametrize("form", COMMITS)
@pytest.mark.parametrize("asynchronous", [False, True])
@pytest.mark.parametrize("assigns", [False, True])
def test_the_first_commit_stores_the_start_of_an_idle_partition(
    cluster: Cluster, config: Config, form: str, asynchronous: bool, assigns: bool
) -> None:
    results: list[list[TopicPartition]] = []
    told = config | {"on_commit": lambda _, partitions: results.append(partitions)}
    with started(told, BUSY, IDLE, assigns=assigns) as consumer:
        cluster.produce(size=1)
        message = consumer.poll(30)
        assert committed(config, IDLE) is None
        result = consumer.commit(**COMMITS[form](message), asynchronous=asynchronous)
        assert committed(config, IDLE) == 2
    [shown] = results if asynchronous else [result]
    assert [(one.topic, one.offset) for one in shown if one.offset >= 0] == [("t", 11)]
    assert committed(config, BUSY) == 11
    produce_idle(cluster)
    with Consumer(config) as consumer:
        consumer.subscribe(["idle"])
        assert [one.offset() for one in consumer.consume(2, 30)] == [2, 3]


def test_a_commit_without_an_offset_counts(config: Config) -> None:
    with started(config, IDLE) as consumer:
        commit_nothing(consumer)
        assert committed(config, IDLE) == 2
        commit_nothing(consumer)


def test_messages_that_the_program_has_not_committed_come_again(
    cluster: Cluster, config: Config
) -> None:
    with started(config | {"enable.auto.offset.store": False}, BUSY) as consumer:
        cluster.produce()
        consumer.consume(4, 30)
        consumer.seek(TopicPartition(*BUSY, 12))
        assert consumer.poll(30).offset() == 12
        commit_nothing(consumer)
    assert committed(config) == 10


def test_a_stored_start_does_not_keep_a_program_from_going_back(config: Config) -> None:
    with started(config, BUSY) as consumer:
        commit_nothing(consumer)
        consumer.seek(TopicPartition(*BUSY, 3))
        consumer.poll(30)
        consumer.commit(asynchronous=False)
    assert committed(config) == 4


@pytest.mark.parametrize("reset", ["latest", "by_duration:PT0S"])
def test_nothing_is_stored_for_a_program_that_never_commits(
    cluster: Cluster, config: Config, reset: str
) -> None:
    with started(config | {"auto.offset.reset": reset}, BUSY, IDLE) as consumer:
        cluster.produce()
        consumer.poll(30)
    assert committed(config, BUSY) is committed(config, IDLE) is None


def test_a_start_that_the_program_has_named_is_not_stored(config: Config) -> None:
    with Consumer(config) as consumer:
        consumer.assign([TopicPartition(*IDLE, OFFSET_END)])
        consumer.poll(30)
        commit_nothing(consumer)
    assert committed(config, IDLE) is None


def test_the_commit_of_another_client_stays(config: Config) -> None:
    with started(config, BUSY, IDLE, assigns=True) as consumer:
        with Consumer(config) as other:
            other.commit(offsets=[TopicPartition(*IDLE, 1)], asynchronous=False)
        commit_nothing(consumer)
    assert (committed(config, BUSY), committed(config, IDLE)) == (10, 1)


@pytest.mark.parametrize("assigns", [False, True])
def test_a_partition_that_is_assigned_later_needs_no_further_commit(
    config: Config, assigns: bool
) -> None:
    with started(config, BUSY, assigns=assigns) as consumer:
        commit_nothing(consumer)
        if assigns:
            consumer.incremental_assign([TopicPartition(*IDLE)])
        else:
            consumer.subscribe(["t", "idle"])
        until(lambda: committed(config, IDLE) == 2, lambda: consumer.poll(0.01))


@pytest.mark.parametrize(
    "more",
    [
        {"auto.offset.reset": "by_duration:PT0S"},
        {"auto.offset.reset": "by_duration:PT0S", "enable.auto.commit": True},
        {"auto.offset.reset": "by_duration:PT0S", "offset.store.file": "offsets.db"},
        {"enable.auto.commit": True, "heartbeat.thread": False},
        {"enable.auto.commit": True, "auto.commit.interval.ms": 0},
    ],
    ids=str,
)
def test_each_moving_start_is_stored(
    config: Config, more: Config, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    with started(config := config | more, IDLE) as consumer:
        if not config["enable.auto.commit"]:
            consumer.commit()
    assert committed(config, IDLE) == 2


def test_the_start_in_a_recreated_topic_is_its_beginning(cluster: Cluster, config: Config) -> None:
    config |= {"enable.auto.offset.store": False, "metadata.max.age.ms": 100}
    with started(config, BUSY, assigns=True) as consumer:
        for line in "delete t", "create t 1", "produce t 0 0 0 k a k b":
            cluster.tell(line)
        until(lambda: (one := consumer.poll(0.01)) is not None and one.value() == b"a")
        commit_nothing(consumer)
    assert committed(config) == 0


def test_a_failure_gets_one_warning_and_is_retried(
    cluster: Cluster,
    config: Config,
    caplog: pytest.LogCaptureFixture,
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    monkeypatch.setattr(_starts, "RETRY_PAUSE", 0)
    monkeypatch.setattr(_starts, "PATIENCE", 0.5)
    with started(config, IDLE, assigns=True) as consumer:
        with cluster.suspended():
            consumer.commit()
            consumer.commit()
        until(lambda: committed(config, IDLE) == 2)
    assert caplog.text.count("a restart may skip records") == 1
