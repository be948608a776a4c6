"""Which deleted records are a loss at the start or the end of a range, and which are a doubt."""

import functools
import sqlite3
from contextlib import closing

import krc
import logs
import pytest
from logs import TIME

command = functools.partial(logs.krc, text=True)


def produce(brokers, partition, seconds, producer=0):
    for second in seconds:
        brokers.tell("produce t", partition, producer, TIME + 1000 * second, "k", "v")


def at(second):
    return f"@{TIME + 1000 * second}"


@pytest.fixture
def replay(brokers, tmp_path):
    words = "replay", "-qb", brokers.address, "-tt", "--to", tmp_path / "out"
    return lambda *more, **how: command(*words, *more, **how).stderr


@pytest.fixture
def topic(brokers):
    """It has a record per second, for ten seconds."""
    brokers.tell("create t 1")
    produce(brokers, 0, range(10))


# ---- Retention after the lookup of the log start


def offsets_after_locating(brokers, meanwhile, **properties):
    events = []
    properties = {"bootstrap.servers": brokers.address, "fetch.max.wait.ms": 5, **properties}
    with krc.Consumer(properties, on_event=events.append) as consumer:
        consumer.assign("t", 0, start=krc.EARLIEST)
        consumer.locate("t", 0)
        meanwhile(consumer, events)
        while (batch := consumer.poll(1)) is None:
            pass
        return next(iter(batch)).offset, consumer.position("t", 0).read.lost


@pytest.mark.usefixtures("topic")
@pytest.mark.parametrize("policy", ["nearest", "latest", "none"])
def test_retention_before_the_first_fetch_is_no_loss(policy, brokers):
    def trim(*_):
        brokers.tell("trim t 0 4")

    assert offsets_after_locating(brokers, trim, **{"auto.offset.reset": policy}) == (4, 0)


def test_retention_after_a_fetch_without_records_is_a_loss(brokers):
    def catch_up_and_trim(consumer, events):
        while krc.EventType.CAUGHT_UP not in [event.type for event in events]:
            consumer.poll(0.05)
        consumer.pause("t", 0)
        brokers.tell("trim t 0 4")
        produce(brokers, 0, range(10))
        consumer.resume("t", 0)

    brokers.tell("create t 1")
    assert offsets_after_locating(brokers, catch_up_and_trim) == (4, 4)


# ---- A range that is run again


@pytest.mark.usefixtures("topic")
def test_only_a_later_end_loses_the_offsets_after_a_range(replay, brokers, tmp_path):
    replay("--until", at(4))
    brokers.tell("trim t 0 7")
    assert replay("--until", at(4)) == ""
    command("verify", "-d", tmp_path / "out")
    assert "offsets 4 to 6 are lost" in replay("--until", at(8), status=3)


@pytest.mark.usefixtures("topic")
def test_the_end_is_remembered_if_the_offset_was_committed_before(replay, brokers):
    replay("--until", 4)
    replay("--until", at(4))
    brokers.tell("trim t 0 7")
    assert replay("--until", at(4)) == ""


@pytest.mark.usefixtures("topic")
def test_a_record_limit_does_not_complete_a_range(replay, brokers):
    replay("--until", at(4), "-c2")
    brokers.tell("trim t 0 7")
    assert "offsets 2 to 6 are lost" in replay("--until", at(4), status=3)


@pytest.mark.usefixtures("topic")
def test_an_open_transaction_keeps_a_range_incomplete(replay, brokers):
    words = "--until", at(20), "-Xwindow.wait.ms=0"
    produce(brokers, 0, [10, 11], producer=7)
    replay(*words, status=3)
    brokers.tell("mark t 0 7 1")
    brokers.tell("trim t 0 13")
    assert "offsets 10 to 12 are lost" in replay(*words, status=3)


# ---- Added partitions


@pytest.mark.usefixtures("topic")
@pytest.mark.parametrize("history", ["fixed start", "no count"])
def test_each_output_learns_its_number_of_partitions(history, replay, brokers, tmp_path):
    replay("-o5")
    if history == "no count":
        with closing(sqlite3.connect(tmp_path / "out/krc.db")) as db, db:
            assert db.execute("UPDATE offsets SET metadata = ''").rowcount == 1
        assert replay() == ""
    brokers.tell("grow t 2")
    produce(brokers, 1, range(5))
    brokers.tell("trim t 1 3")
    assert "offsets 0 to 2 are lost" in replay(status=3)


# ---- A start time that may have been deleted


@pytest.mark.parametrize("more", [(), ("--jobs", 3), ("-p0",)])
@pytest.mark.parametrize(
    "trimmed, whole, empty, warns",
    [(1, 2, 0, False), (2, 1, 0, True), (2, 2, 0, False), (1, 0, 3, True), (2, 1, 2, True)],
)
def test_most_partitions_make_the_doubt_a_warning(
    trimmed, whole, empty, warns, more, replay, brokers
):
    brokers.tell("create t", trimmed + whole + empty)
    brokers.tell("deny DescribeConfigs t")
    for partition in range(trimmed + whole):
        produce(brokers, partition, range(6))
    for partition in range(trimmed):
        brokers.tell("trim t", partition, 3)
    words = "-o", at(0), "--until", at(5), *more
    for _ in "first run", "second try":
        assert ("needs DescribeConfigs" in replay(*words)) == warns
    assert "needs DescribeConfigs" in replay(*words, "--strict", status=3)


@pytest.mark.usefixtures("topic")
def test_a_reset_has_the_same_doubt(brokers):
    brokers.tell("deny DescribeConfigs t")
    brokers.tell("trim t 0 3")
    words = "offsets", "reset", "-b", brokers.address, "-gg", "-tt", "--to-datetime"
    assert "needs DescribeConfigs" in command(*words, TIME).stderr
    command(*words, TIME, "--strict", status=3)
    assert "DescribeConfigs" not in command(*words, TIME + 5000, "--strict").stderr
