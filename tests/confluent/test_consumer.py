"""What krc.confluent adds to confluent-kafka's behaviour, and what Python may do to it."""

import gc
import json
import os
import pickle
import random
import select
import signal
import socket
import sqlite3
import sys
import threading
import time
import weakref
from contextlib import closing, suppress
from pathlib import Path

import confluent_kafka
import pytest
from brokers import Cluster, committed, until
from confluent_kafka import KafkaError, KafkaException, TopicPartition

from krc.confluent import Consumer, _statistics
from krc.testing import write_log

T0 = TopicPartition("t", 0)


@pytest.fixture
def cluster():
    with Cluster() as scripted:
        scripted.produce(5)
        scripted.properties["auto.offset.reset"] = "earliest"
        yield scripted


@pytest.fixture(params=["group", "store", "folder"])
def config(request, cluster, tmp_path):
    """Each has 50 records in t-0."""
    for first in range(0, 50, 10):
        write_log(tmp_path / "logs", "t", map(str, range(first, first + 10)))
    store = {"offset.store.file": tmp_path / "offsets.db"}
    folder = store | {"log.dirs": tmp_path / "logs", "auto.offset.reset": "latest"}
    return cluster.properties | {"group": {}, "store": store, "folder": folder}[request.param]


def subscribed(config, **callbacks):
    consumer = Consumer(config)
    consumer.subscribe(["t"], **callbacks)
    return consumer


def offsets(consumer, count):
    return [message.offset() for message in consumer.consume(count, 30)]


def test_each_run_continues_after_the_last_message(config):
    for run in range(3):
        calls = []
        with subscribed(
            config,
            on_assign=lambda _, ps, to=calls: to.append(("assign", ps)),
            on_revoke=lambda c, ps, to=calls: to.append(c.position(ps)[0].offset),
        ) as consumer:
            assert offsets(consumer, 13) == list(range(13 * run, 13 * run + 13))
        assert calls == [("assign", [T0]), 13 * run + 13]
        assert committed(config) == 13 * run + 13
    with pytest.raises(RuntimeError, match="closed"):
        consumer.poll(0)


@pytest.mark.parametrize("reset", ["latest", "error", "by_duration:PT0S"])
def test_folders_begin_at_their_start_under_any_policy(tmp_path, reset):
    write_log(tmp_path, "t", ["a", "b"])
    with subscribed({"group.id": "g", "log.dirs": tmp_path, "auto.offset.reset": reset}) as reader:
        assert offsets(reader, 2) == [0, 1]


@pytest.mark.parametrize("seed", range(int(os.environ.get("SEEDS", "24"))))
def test_any_sequence_of_calls(config, seed):
    pick, stores = random.Random(seed), seed % 2 == 0
    following, stored, kept, done = 1, int(stores), 0, []
    starts = set()  # after a rebalance, any commit may precede the lookup of the start
    with subscribed(
        config | {"enable.auto.commit": False, "enable.auto.offset.store": stores}
    ) as consumer:
        last = consumer.poll(30)
        for _ in range(40):
            match pick.choice(
                ["read", "read", "pause", "seek", "commit", "name", "store", "again"]
            ):
                case "read" if count := min(pick.randrange(15), 50 - max([following, *starts])):
                    *_, last = messages = consumer.consume(count, 30)
                    if messages[0].offset() in starts:
                        following = messages[0].offset()
                    starts.clear()
                    assert [int(one.value()) for one in messages] == list(
                        range(following, following + count)
                    )
                    following += count
                    stored = following if stores else stored
                    assert consumer.position([T0])[0].offset == following
                case "pause":
                    consumer.pause([T0])
                    assert pick.random() < 0.5 or consumer.poll(0.002) is None
                    consumer.resume([T0])
                case "seek":
                    consumer.seek(TopicPartition("t", 0, following := pick.randrange(50)))
                    stored = min(stored, following) if stores else stored
                    starts.clear()
                case "commit":
                    consumer.committed([T0])
                    consumer.commit()
                    kept = max(kept, stored)
                case "name":
                    consumer.commit(last, asynchronous=pick.random() < 0.7)
                    kept = last.offset() + 1
                case "store" if not stores:
                    consumer.store_offsets(last)
                    stored = last.offset() + 1
                case "again":
                    consumer.unsubscribe()
                    consumer.subscribe(["t"], lambda c, ps: c.pause(ps) or done.append(ps))
                    done.clear()
                    until(done.copy, lambda: consumer.poll(0.01))
                    consumer.resume([T0])
                    following, stored, starts = kept, 0, {kept}
            if starts:
                starts.add(kept)
    assert (committed(config) or 0) == kept


def test_a_commit_after_an_early_seek_does_not_rewind_the_group(cluster):
    def on_assign(consumer, partitions):
        consumer.assign(partitions)
        consumer.seek(TopicPartition("t", 0, 31))

    with subscribed(cluster.properties | {"enable.auto.commit": False}) as consumer:
        consumer.commit(consumer.consume(43, 30)[-1], asynchronous=False)
        consumer.unsubscribe()
        consumer.subscribe(["t"], on_assign)
        assert offsets(consumer, 5)[-1] == 35
        with pytest.raises(KafkaException, match="_NO_OFFSET"):
            consumer.commit(asynchronous=False)
    assert committed(cluster.properties) == 43


def stays(config, offset):
    """The timer commits this offset, and nothing else in its next intervals."""
    until(lambda: committed(config) == offset)
    time.sleep(0.1)
    return committed(config) == offset


@pytest.mark.parametrize("has_thread", [True, False])
def test_a_timed_commit_covers_a_message_from_the_next_poll_on(config, has_thread):
    config |= {"auto.commit.interval.ms": 10, "work.between.polls": has_thread}
    with subscribed(config) as consumer:
        assert consumer.poll(30).offset() == 0 and stays(config, 0)
        assert consumer.poll(30).offset() == 1 and stays(config, 1)
        assert offsets(consumer, 18)[-1] == 19 and stays(config, 2)
        consumer.pause([T0])
        assert stays(config, 2)
        assert consumer.poll(0) is None and stays(config, 20)
        consumer.resume([T0])
        assert offsets(consumer, 3)[-1] == 22
        consumer.commit(asynchronous=False)
        assert stays(config, 23)
        offsets(consumer, 2)
    assert committed(config) == 25


def test_a_list_holds_back_each_of_its_partitions(tmp_path):
    for partition in 0, 1, 0, 1:
        write_log(tmp_path / "logs", "t", ["a", "b", "c"], partition=partition)
    config = {"log.dirs": tmp_path / "logs", "offset.store.file": tmp_path / "db", "group.id": "g"}
    with pytest.raises(ZeroDivisionError), subscribed(config) as consumer:
        first = consumer.poll(30).partition()
        assert len(offsets(consumer, 11)) == 11
        raise ZeroDivisionError
    assert [committed(config, ("t", one)) for one in (first, 1 - first)] == [1, 0]


LAST_STEPS = {
    "nothing": (lambda c, messages: None, 5),
    "pause": (lambda c, messages: c.pause([T0]), 5),
    "seek": (lambda c, messages: c.seek(TopicPartition("t", 0, 5)), 5),
    "retry": (lambda c, _: (c.seek(TopicPartition("t", 0, 6)), c.pause([T0]), c.poll(0)), 6),
    "poll": (lambda c, messages: c.poll(30), 15),
    "commit": (lambda c, messages: c.commit(), 15),
    "commit a part": (lambda c, messages: c.commit(messages[2]), 8),
}


@pytest.mark.parametrize("step", LAST_STEPS)
def test_an_exception_that_leaves_with_does_not_commit_the_last_messages(config, step):
    last_step, expected = LAST_STEPS[step]
    with pytest.raises(ZeroDivisionError), subscribed(config) as consumer:
        offsets(consumer, 5)
        last_step(consumer, consumer.consume(10, 30))
        raise ZeroDivisionError
    assert committed(config) == expected


@pytest.mark.parametrize("block", ["finally", "except"])
@pytest.mark.parametrize("error", [ZeroDivisionError, KeyboardInterrupt, SystemExit])
def test_close_does_not_commit_the_message_whose_handler_has_raised(config, block, error):
    consumer = subscribed(config)
    with pytest.raises(error):
        try:
            while consumer.poll(30).offset() < 7:
                pass
            raise error
        except error:
            if block == "except":
                consumer.close()
            raise
        finally:
            consumer.close()
    assert committed(config) == 7


GIVING_UP = {
    "unassign": lambda c: c.unassign(),
    "assign": lambda c: c.assign([]),
    "incremental_unassign": lambda c: c.incremental_unassign(c.assignment()),
    "unsubscribe": lambda c: c.unsubscribe(),
}


@pytest.mark.parametrize("step", GIVING_UP)
@pytest.mark.parametrize("raises", [True, False])
def test_giving_partitions_up_does_not_commit_the_message_that_has_raised(config, step, raises):
    consumer = subscribed(config)
    with suppress(ZeroDivisionError):
        try:
            offsets(consumer, 7)
            consumer.poll(30)
            if raises:
                raise ZeroDivisionError
        finally:
            GIVING_UP[step](consumer)
    consumer.close()
    assert committed(config) == (7 if raises else 8)


@pytest.mark.parametrize("steps", ["unassign", "unsubscribe", "unassign unsubscribe"])
@pytest.mark.parametrize("commits", [True, False])
def test_a_message_that_has_raised_comes_again_and_is_then_committed(config, steps, commits):
    with subscribed(config | {"enable.auto.commit": commits}) as consumer:
        offsets(consumer, 7)
        if not commits:
            consumer.commit(asynchronous=False)
        try:
            print(1 / (consumer.poll(30).offset() - 7))
        except ZeroDivisionError:
            for step in steps.split():
                GIVING_UP[step](consumer)
        if steps == "unassign":
            consumer.assign([T0])
        else:
            consumer.subscribe(["t"])
        assert offsets(consumer, 3) == [7, 8, 9]
        if not commits:
            consumer.commit(asynchronous=False)
    assert committed(config) == 10


@pytest.mark.parametrize("error", [KeyboardInterrupt, SystemExit])
def test_close_commits_everything_after_an_interrupted_poll(config, alarm, error):
    def interrupt():
        raise error

    consumer = subscribed(config)
    with pytest.raises(error), closing(consumer):
        offsets(consumer, 50)
        alarm(0.3, interrupt)
        consumer.poll()
    assert committed(config) == 50


def test_an_older_exception_does_not_hold_back_a_commit(config):
    earlier = subscribed(config)
    try:
        raise ZeroDivisionError
    except ZeroDivisionError:
        with earlier:
            offsets(earlier, 3)
        with closing(subscribed(config)) as consumer:
            assert offsets(consumer, 2) == [3, 4]
    assert committed(config) == 5


def test_on_revoke_does_not_commit_the_message_that_has_raised(config):
    config["enable.auto.commit"] = False
    consumer = subscribed(config, on_revoke=lambda c, _: c.commit(asynchronous=False))
    with pytest.raises(ZeroDivisionError), consumer:
        while True:
            print(1 / (consumer.poll(30).offset() - 7))
    assert committed(config) == 7


def test_an_exception_keeps_what_the_program_has_stored(config):
    config["enable.auto.offset.store"] = False
    with pytest.raises(ZeroDivisionError), subscribed(config) as consumer:
        consumer.store_offsets(consumer.consume(10, 30)[6])
        raise ZeroDivisionError
    assert committed(config) == 7


@pytest.mark.parametrize("stores", [True, False])
def test_the_library_commits_and_fetches_without_python(cluster, monkeypatch, stores):
    monkeypatch.setattr("krc.confluent._timers.keep_time", lambda *_: None)
    config = cluster.properties | {"auto.commit.interval.ms": 10}
    config["enable.auto.offset.store"] = stores
    with Consumer(config, on_commit=lambda *both: commits.append(both)) as consumer:
        commits = []
        consumer.assign([T0])
        until(lambda: consumer.get_watermark_offsets(T0, cached=True)[1] == 50)
        offsets(consumer, 13 if stores else 25)
        if not stores:
            consumer.store_offsets(offsets=[TopicPartition("t", 0, 13, "why")])
        consumer.pause([T0])
        assert consumer.poll(0) is None
        until(lambda: committed(config) == 13)
        until(lambda: commits and commits[-1][1][0].offset == 13, lambda: consumer.poll(0.01))
        *starts, (error, (told,)) = commits
        assert starts in ([], [(None, [T0])] * stores) and all(p.offset == 0 for _, (p,) in starts)
        assert (error, told.offset, told.metadata) == (None, 13, None if stores else "why")
        with pytest.raises(KafkaException, match="_NO_OFFSET"):
            consumer.commit(asynchronous=False)


@pytest.mark.parametrize("name", ["work.between.polls", "heartbeat.thread"])
def test_python_commits_if_the_thread_is_turned_off(cluster, name):
    with subscribed(cluster.properties | {"auto.commit.interval.ms": 10, name: False}) as consumer:
        offsets(consumer, 3)
        offsets(consumer, 1)
        until(lambda: committed(cluster.properties) == 3)


def test_own_commits_between_timed_ones(cluster):
    with subscribed(cluster.properties | {"auto.commit.interval.ms": 1}) as consumer:
        for number in range(50):
            message = consumer.poll(30)
            time.sleep(number % 4 / 1000)
            consumer.commit(message, asynchronous=number % 3 > 0)
            assert consumer.committed([T0])[0].offset == number + 1


def test_a_tool_commits_without_an_assignment(config):
    with Consumer(config) as consumer:
        consumer.commit(offsets=[TopicPartition("t", 0, 7, "why")], asynchronous=False)
        (found,) = consumer.committed([T0])
        assert (found.offset, found.metadata, consumer.assignment()) == (7, "why", [])
        assert consumer.get_watermark_offsets(T0, 30) == (0, 50)
        assert list(consumer.list_topics().topics["t"].partitions) == [0]
        assert consumer.list_topics("u").topics["u"].error == KafkaError.UNKNOWN_TOPIC_OR_PART
        consumer.assign([T0])
        assert offsets(consumer, 1) == [7]


@pytest.mark.parametrize("sees_the_deletion", [False, True])
def test_a_listing_has_only_what_exists(cluster, sees_the_deletion):
    def counts(*topic):
        found = consumer.list_topics(*topic).topics
        return {name: len(one.partitions) for name, one in found.items() if name[0] != "_"}

    cluster.tell("create a 3")
    with Consumer(cluster.properties) as consumer:
        assert counts() == {"a": 3, "t": 1}
        cluster.tell("delete a")
        assert not sees_the_deletion or counts() == {"t": 1}
        cluster.tell("create a 1")
        assert counts("a") == {"a": 1} and counts() == {"a": 1, "t": 1}
        cluster.tell("grow a 2")
        assert counts() == {"a": 2, "t": 1}


def test_a_loss_is_reported_and_recorded(cluster, tmp_path, caplog):
    config = cluster.properties | {
        "offset.store.file": tmp_path / "db",
        "enable.auto.commit": False,
    }
    for expected in (0, 30):
        errors = []
        with subscribed(config | {"error_cb": errors.append}) as consumer:
            first, *_ = consumer.consume(15, 30)
            assert first.offset() == expected
            consumer.commit(first)
        cluster.tell("trim t 0 30")
    assert errors == [KafkaError._AUTO_OFFSET_RESET]
    assert "1 to 29 are lost" in caplog.text
    with closing(sqlite3.connect(tmp_path / "db")) as db:
        assert db.execute("SELECT delivered, lost FROM histories").fetchall() == [(2, 29)]


def commit_at(config, offset):
    with Consumer(config) as consumer:
        consumer.commit(offsets=[TopicPartition("t", 0, offset)], asynchronous=False)


def first_offset(config):
    """Where a consumer starts, also if that is the end."""
    with subscribed(config | {"enable.partition.eof": True}) as consumer:
        return consumer.poll(30).offset()


@pytest.mark.parametrize("has_store", [False, True])
@pytest.mark.parametrize(
    "reset, at, expected", [(None, None, 50), (None, 10, 20), (None, 70, 50), ("latest", 10, 50)]
)
def test_by_default_only_a_first_start_is_latest(cluster, tmp_path, has_store, reset, at, expected):
    config = cluster.properties | {"auto.offset.reset": reset, "error_cb": (errors := []).append}
    if has_store:
        config["offset.store.file"] = tmp_path / "db"
    if at is not None:
        commit_at(config, at)
    cluster.tell("trim t 0 20")
    assert first_offset(config) == expected
    assert len(errors) == (at is not None)


@pytest.mark.parametrize("reset, expected", [(None, 13), ("latest", 13), ("earliest", 0)])
def test_a_new_store_does_not_skip_the_backlog_of_the_group(cluster, tmp_path, reset, expected):
    commit_at(cluster.properties, 13)
    config = cluster.properties | {"auto.offset.reset": reset, "offset.store.file": tmp_path / "db"}
    assert first_offset(config) == expected
    assert (committed(config), committed(cluster.properties)) == (expected + 1, 13)
    commit_at(cluster.properties, 40)
    assert first_offset(config) == expected + 1


@pytest.mark.parametrize("has_store", [False, True])
@pytest.mark.parametrize("assigns", [False, True])
def test_an_idle_partition_keeps_its_first_start(cluster, tmp_path, has_store, assigns):
    config = cluster.properties | {"auto.offset.reset": None, "enable.partition.eof": True}
    if has_store:
        config["offset.store.file"] = tmp_path / "db"
    for _ in range(2):
        with Consumer(config) as consumer:
            consumer.assign([T0]) if assigns else consumer.subscribe(["t"])
            assert consumer.poll(30).offset() == 50
        cluster.produce()


def test_a_failed_first_message_comes_again_despite_latest(cluster):
    config = cluster.properties | {"auto.offset.reset": "latest"}
    with pytest.raises(KeyError), subscribed(config) as consumer:
        until(lambda: consumer.poll(0.01) is None and committed(config) == 50)
        cluster.produce()
        raise KeyError(offsets(consumer, 1))
    with subscribed(config) as consumer:
        assert offsets(consumer, 1) == [50]


def test_a_new_store_does_not_guess_the_offsets_of_a_denied_group(cluster, tmp_path):
    commit_at(cluster.properties, 13)
    cluster.tell("deny-offsets")
    config = cluster.properties | {"auto.offset.reset": None, "offset.store.file": tmp_path / "db"}
    with subscribed(config | {"enable.partition.eof": True}) as consumer:
        error = consumer.poll(30).error()
        assert error == KafkaError.GROUP_AUTHORIZATION_FAILED
        assert "grant Describe on the group, or set auto.offset.reset" in error.str()
    assert committed(config) is None
    assert first_offset(config | {"auto.offset.reset": "latest"}) == 50


@pytest.mark.parametrize("reset", [None, "earliest"])
def test_a_topic_that_is_recreated_between_two_assignments_is_a_loss(cluster, reset):
    commit_at(cluster.properties, 0)
    config = cluster.properties | {"auto.offset.reset": reset, "error_cb": (errors := []).append}
    with subscribed(config) as consumer:
        offsets(consumer, 5)
        consumer.unsubscribe()
        until(lambda: has_left(consumer), lambda: consumer.poll(0.01))
        for line in "delete t", "create t 1", "produce t 0 0 0 k a k b":
            cluster.tell(line)
        consumer.list_topics("t")
        consumer.subscribe(["t"])
        assert [one.value() for one in consumer.consume(2, 10)] == [b"a", b"b"]
    assert errors == [KafkaError._LOG_TRUNCATION] and committed(config) == 2


def test_messages(tmp_path):
    write_log(tmp_path, "t", [{"key": b"k", "headers": {"h": None}, "timestamp_ms": 5}, b"abc"])
    with subscribed(
        {"log.dirs": tmp_path, "group.id": "g", "enable.partition.eof": True}
    ) as consumer:
        first, second, end = consumer.consume(3, 30)
        assert consumer.poll(0) is None
    assert second != first == (first := pickle.loads(pickle.dumps(first)))
    assert (first.key(), first.value(), first.headers(), first.timestamp()) == (
        b"k",
        None,
        [("h", None)],
        (1, 5),
    )
    assert (len(second), second.headers(), second.error()) == (3, None, None)
    assert (end.error(), end.topic(), end.offset()) == (KafkaError._PARTITION_EOF, "t", 2)


def test_the_first_poll_of_a_directory_needs_no_time(tmp_path):
    write_log(tmp_path, "t", [b"one"])
    with subscribed({"log.dirs": tmp_path, "group.id": "g"}) as consumer:
        assert consumer.poll(0).value() == b"one"


def test_a_short_session_gets_more_heartbeats(cluster):
    config = cluster.properties | {"session.timeout.ms": 3000, "heartbeat.interval.ms": None}
    with subscribed(config | {"group.protocol": "classic"}) as consumer:
        assert consumer.assignment() == []


def test_slow_work_inside_a_batch_keeps_the_partitions(cluster):
    with subscribed(cluster.properties | {"max.poll.interval.ms": 2000}) as consumer:
        for offset in range(11):
            assert consumer.poll(30).offset() == offset
            time.sleep(0.25)


def test_assign_right_after_subscribe_chooses_the_start(config, caplog):
    with subscribed(config) as consumer:
        consumer.assign(places := [TopicPartition("t", 0, 7), TopicPartition("u", 0)])
        assert consumer.assignment() == places
        assert offsets(consumer, 2) == [7, 8] and consumer.assignment() == [T0]
    assert "u-0 is not read" in caplog.text


def test_close_without_a_broker_waits_only_for_the_session(caplog):
    with Cluster() as cluster:
        cluster.produce()
        timeouts = {"session.timeout.ms": 6000, "default.api.timeout.ms": 90_000}
        consumer = subscribed(cluster.properties | timeouts | {"auto.offset.reset": "earliest"})
        offsets(consumer, 5)
    consumer.close()
    assert "commit has failed" in caplog.text and "90000 ms" not in caplog.text


def has_left(consumer):
    return consumer.memberid() is None


@pytest.mark.parametrize("count", [5, 10])
def test_a_hung_program_leaves_its_group(cluster, count):
    timers = {"auto.commit.interval.ms": 50, "statistics.interval.ms": 50}
    with subscribed(cluster.properties | timers | {"max.poll.interval.ms": 2000}) as consumer:
        offsets(consumer, count)
        until(lambda: consumer.position([T0]) and has_left(consumer))
        assert consumer.poll(30).error() == KafkaError._MAX_POLL_EXCEEDED


@pytest.mark.parametrize("count", [5, 20])
def test_a_lost_partition_keeps_its_position_until_on_lost(cluster, count):
    def on_lost(consumer, partitions):
        seen.append((consumer.position(partitions)[0].offset, consumer.memberid()))

    seen, config = [], cluster.properties | {"max.poll.interval.ms": 2000}
    with subscribed(config | {"enable.auto.commit": False}, on_lost=on_lost) as consumer:
        offsets(consumer, count)
        until(lambda: has_left(consumer))
        until(seen.copy, lambda: consumer.poll(0))
    assert seen == [(count, None)]


def test_statistics(config):
    reports = []
    with subscribed(
        config | {"statistics.interval.ms": 10, "stats_cb": reports.append}
    ) as consumer:
        consumer.commit(consumer.consume(50, 30)[9], asynchronous=False)
        until(
            lambda: any('"consumer_lag": 40' in one for one in reports), lambda: consumer.poll(0.01)
        )
    assert json.loads(reports[-1])["rxmsgs"] == 50


def test_statistics_count_what_is_fetched_ahead(cluster):
    def row():
        consumer.seek(TopicPartition("t", 0, 0))
        offsets(consumer, 3)
        time.sleep(0.1)
        consumer.poll(0)
        topic = json.loads(reports[-1])["topics"].get("t") if reports else None
        return topic and topic["partitions"]["0"]["app_offset"] == 3 and topic["partitions"]["0"]

    reports, config = [], cluster.properties | {"statistics.interval.ms": 20}
    with Consumer(config, stats_cb=reports.append) as consumer:
        consumer.assign([T0])
        found = until(row)
    assert (found["fetchq_cnt"], found["next_offset"]) == (47, 50) and found["fetchq_size"] > 0


def test_the_page_lists_the_constant_statistics():
    page = Path("docs/reference/confluent.md").read_text()
    for name, keys in vars(_statistics).items():
        assert not name.startswith("OF_") or [key for key in keys if f"`{key}`" not in page] == []


def test_a_cluster_that_dies_goes_to_error_cb():
    with Cluster() as cluster:
        cluster.produce()
        config = cluster.properties | {"enable.auto.commit": False}
        consumer = Consumer(config, error_cb=(errors := []).append)
        consumer.assign([TopicPartition("t", 0, 0)])
        assert len(offsets(consumer, 10)) == 10 and errors == []
    with consumer:
        until(lambda: KafkaError._ALL_BROKERS_DOWN in errors, lambda: consumer.poll(0.1))
    assert errors[0] == KafkaError._TRANSPORT


def test_an_unreachable_cluster_goes_to_error_cb():
    errors = []
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        config = {"bootstrap.servers": f"127.0.0.1:{reserved.getsockname()[1]}", "group.id": "g"}
        with subscribed(config | {"error_cb": errors.append}) as consumer:
            until(lambda: KafkaError._ALL_BROKERS_DOWN in errors, lambda: consumer.poll(0.1))
            with pytest.raises(KafkaException, match="_TIMED_OUT"):
                consumer.committed([T0], 1.5)
            with pytest.raises(KafkaException, match="_TRANSPORT"):
                consumer.list_topics(timeout=0.1)
            errors.clear()
    assert errors == []


@pytest.mark.parametrize(
    "name, value",
    [
        ("commit.manual", False),
        ("decode.value", "json"),
        ("enable.auto.commit", "yes"),
        ("grup.protocol", "x"),
    ],
)
def test_a_refusal_has_the_name(tmp_path, name, value):
    with pytest.raises(KafkaException, match=name):
        Consumer({"log.dirs": tmp_path, "group.id": "g", name: value})


def test_confluent_kafka_reads_the_metadata_of_a_commit():
    """It reads up to a NUL, whether or not the broker has sent one."""
    mock = confluent_kafka.Producer({"test.mock.num.brokers": 1})
    (broker,) = mock.list_topics("t", 30).brokers.values()
    config = {"bootstrap.servers": f"{broker.host}:{broker.port}", "group.id": "g"}
    with Consumer(config) as consumer, closing(confluent_kafka.Consumer(config)) as judge:
        for metadata in ("x" * length for length in range(60, 0, -1)):
            consumer.commit(offsets=[TopicPartition("t", 0, 1, metadata)], asynchronous=False)
            for reader in consumer, judge:
                assert reader.committed([T0], 30)[0].metadata == metadata


# ---- Threads, signals and forks


@pytest.fixture
def alarm():
    def after(seconds, action):
        signal.signal(signal.SIGALRM, lambda *_: action())
        signal.setitimer(signal.ITIMER_REAL, seconds)

    yield after
    signal.setitimer(signal.ITIMER_REAL, 0)


def test_an_interrupted_consume_loses_nothing(config, alarm):
    with subscribed(config) as consumer:
        offsets(consumer, 5)
        with pytest.raises(KeyboardInterrupt):
            alarm(0.3, lambda: signal.default_int_handler(signal.SIGINT, None))
            consumer.consume(100)
    assert committed(config) == 5


def test_what_consume_has_not_returned_is_not_committed(config, alarm):
    def stop():
        consumer.close()
        raise SystemExit

    consumer = subscribed(config | {"auto.commit.interval.ms": 10})
    offsets(consumer, 5)
    with pytest.raises(SystemExit):
        alarm(0.3, stop)
        consumer.consume(100)
    assert committed(config) == 5


@pytest.mark.parametrize("by", ["signal", "thread"])
def test_close_ends_a_poll(config, alarm, by):
    consumer = subscribed(config)
    offsets(consumer, 50)
    alarm(0.3, consumer.close if by == "signal" else threading.Thread(target=consumer.close).start)
    assert consumer.poll() is None
    assert committed(config) == 50


def test_threads_share_the_messages(config):
    def work():
        while len(seen) < 50 and time.monotonic() < deadline:
            if (message := consumer.poll(0.01)) is not None:
                seen.append(message.offset())
                consumer.pause([T0])
                consumer.commit(message)
                consumer.resume([T0])

    seen, deadline = [], time.monotonic() + 60
    with subscribed(config) as consumer:
        threads = [threading.Thread(target=work) for _ in range(4)]
        for step in (threading.Thread.start, threading.Thread.join):
            list(map(step, threads))
    assert sorted(seen) == list(range(50))


def test_an_exception_of_a_callback_comes_from_poll(config):
    with subscribed(config, on_assign=lambda *_: 1 / 0) as consumer:
        with pytest.raises(ZeroDivisionError):
            consumer.poll(30)
        assert offsets(consumer, 1) == [0]


def test_a_dropped_consumer_ends_without_a_commit(config):
    offsets(subscribed(config, on_assign=print), 5)
    until(lambda: "krc timers" not in str(threading.enumerate()), gc.collect)
    assert committed(config) is None


def test_a_consumer_whose_callbacks_refer_to_it_is_collected(config):
    class Service:
        def __init__(self):
            self.consumer = subscribed(config | {"error_cb": self.note}, on_assign=self.note)
            offsets(self.consumer, 5)

        def note(self, *_):
            pass

    service = weakref.ref(Service())
    until(lambda: service() is None and "krc timers" not in str(threading.enumerate()), gc.collect)
    assert committed(config) is None


def test_polls_run_the_timers_if_their_thread_is_a_greenlet(config, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(select, "select", lambda *_: None)
        patch.setattr(threading.Thread, "start", lambda _: None)
        consumer = subscribed(config | {"auto.commit.interval.ms": 10})
    with consumer:
        until(lambda: committed(config) == 50, lambda: consumer.consume(50, 0.05))


@pytest.mark.filterwarnings("ignore:.*fork")
def test_a_child_cannot_poll(config):
    with subscribed(config) as consumer:
        offsets(consumer, 1)
        if (child := os.fork()) == 0:
            try:
                consumer.close()
                consumer.poll(0)
            except RuntimeError:
                os._exit(0)
            finally:
                os._exit(1)
        assert os.waitpid(child, 0)[1] == 0
        assert offsets(consumer, 49)[-1] == 49


def test_a_loop_over_a_backlog_lets_other_threads_run(tmp_path):
    """With this switch interval, Python itself never takes the GIL from the loop."""
    write_log(tmp_path, "t", ["x"] * 20_000)
    asked, answered, interval = threading.Event(), threading.Event(), sys.getswitchinterval()
    with subscribed({"log.dirs": tmp_path, "group.id": "g"}) as consumer:
        offsets(consumer, 10)
        sys.setswitchinterval(1000)
        try:
            threading.Thread(target=lambda: (asked.wait(), answered.set())).start()
            asked.set()
            while not answered.is_set() and consumer.poll(0) is not None:
                sum(range(5000))
            assert answered.is_set()
        finally:
            sys.setswitchinterval(interval)


def test_a_mock_of_sleep_gets_no_calls(config, monkeypatch):
    monkeypatch.setattr(time, "sleep", (calls := []).append)
    with subscribed(config | {"debug": "cgrp"}) as consumer:
        consumer.commit(consumer.consume(50, 30)[-1])
        consumer.poll(0.1)
    assert calls == []


@pytest.mark.parametrize("read", [lambda c: c.poll(30), lambda c: c.consume(1, 30)[0]])
def test_a_poll_in_a_destructor_passes_the_consumer_to_callbacks(config, read):
    class Wrapper:
        def on_assign(self, consumer, _):
            seen.append(consumer is self.consumer)

        def __del__(self):
            seen.append(read(self.consumer).offset())
            self.consumer.close()

    seen, wrapper = [], Wrapper()
    wrapper.consumer = subscribed(config, on_assign=wrapper.on_assign)
    del wrapper
    until(lambda: (gc.collect(), len(seen) == 2)[1])
    assert seen == [True, 0]
