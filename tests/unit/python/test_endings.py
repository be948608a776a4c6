"""A run with an end fails if it leaves records out; -q hides only what leaves the result whole."""

import asyncio
import functools
import json
import logging
import time
from datetime import datetime, timedelta

import krc
import logs
import pytest
from logs import TIME, Record, write_log
from scripted import Scripted

command = functools.partial(logs.krc, text=True)
STUCK = "t-0: reading has stopped at offset 10, because 12 offsets wait behind a transaction"


def produce(brokers, count, producer=0, ms=TIME, topic="t", key="k"):
    brokers.tell("produce", topic, 0, producer, ms, *[key, "v"] * count)


def block(brokers, ms=TIME):
    """Ten records are stable, and ten more are behind an open transaction."""
    brokers.tell("create t 1")
    produce(brokers, 10)
    produce(brokers, 1, 7, ms)
    produce(brokers, 10)
    brokers.tell("stamp t 0", ms)
    return "-q", "-b", brokers.address, "-t", "t"


def consume(brokers, *topics):
    """Returns the number of records, and the warnings."""
    events = []
    with krc.Consumer({"bootstrap.servers": brokers.address}, on_event=events.append) as consumer:
        consumer.subscribe(*topics, start=krc.EARLIEST, until=krc.PRESENT_END)
        count = sum(map(len, consumer))
    return count, [event for event in events if event.level >= logging.WARNING]


# ---- The end of a run


def test_a_stuck_transaction_gets_one_line(brokers, tmp_path):
    source = block(brokers)
    for job in ("replay", "--to", tmp_path / "out"), ("read", "-e", "--tail", 3):
        (line,) = command(*job, *source, "--timeout-ms", 700, status=3).stderr.splitlines()
        assert STUCK in line


@pytest.mark.parametrize("is_async", [False, True])
def test_a_short_timeout_waits_for_the_verdict(brokers, is_async):
    block(brokers)
    consumer = krc.Consumer({"bootstrap.servers": brokers.address})
    with pytest.raises(krc.errors.IncompleteError, match=STUCK), consumer:
        consumer.subscribe("t", start=krc.EARLIEST, until=krc.PRESENT_END)
        assert len(consumer.poll()) == 10
        assert (asyncio.run(consumer.poll_async(0.7)) if is_async else consumer.poll(0.7)) is None
        assert consumer.ended


def test_its_warning_names_the_offsets_that_wait(brokers):
    done = command("read", "-e", *block(brokers), "--log-format=json", status=3)
    said = json.loads(done.stderr)
    fields = [said[name] for name in ("finding", "partition", "from", "to")]
    assert fields == ["end-not-reached", 0, 10, 22]


@pytest.mark.parametrize("minutes", [0, 15])
def test_a_young_transaction_gets_no_warning(brokers, minutes):
    block(brokers, int(time.time() * 1000) - minutes * 60_000)
    assert consume(brokers, "t") == (10, [])


def test_an_old_transaction_that_ends_gets_no_warning(brokers):
    block(brokers)
    events = []
    with krc.Consumer({"bootstrap.servers": brokers.address}, on_event=events.append) as consumer:
        consumer.subscribe("t", start=krc.EARLIEST, until=krc.PRESENT_END)
        for _ in consumer:
            brokers.tell("mark t 0 7 1")
    assert all(event.level < logging.WARNING for event in events)


@pytest.mark.parametrize("has_end_time", [False, True])
def test_the_wait_for_a_sound_transaction_is_no_warning(brokers, tmp_path, caplog, has_end_time):
    """It is a backfill's transaction, whose age nothing shows."""

    def commit_when_awaited(record):
        if "waiting up to" in record.getMessage():
            brokers.tell("mark t 0 7 1")
        return True

    brokers.tell("create t 1")
    for producer in 7, 0:
        produce(brokers, 1, producer)
    until = datetime.now() if has_end_time else krc.NO_END
    with caplog.at_level("INFO", "krc"), caplog.filtering(commit_when_awaited):
        krc.replay({"bootstrap.servers": brokers.address}, "t", to=tmp_path / "out", until=until)
    assert [record.levelname for record in caplog.records] == ["INFO"]


@pytest.mark.parametrize("end", [("--until", 10), ("-e", "-c", 10)])
def test_a_run_that_has_all_it_asked_for_gets_no_warning(brokers, end):
    assert command("read", *block(brokers), *end).stderr == ""


@pytest.mark.parametrize("denial", [None, "deny Describe other"])
def test_a_topic_is_missing_or_denied(brokers, denial):
    brokers.tell("create t 1")
    produce(brokers, 3)
    if denial:
        brokers.tell(denial)
    cause = "grant Read" if denial else "does not exist"
    with pytest.raises(krc.errors.IncompleteError, match=cause) as raised:
        consume(brokers, "t", "other")
    assert (raised.value.topic, raised.value.kind) == ("other", krc.Kind.END_INCOMPLETE)


def test_an_incomplete_replay_without_records_keeps_its_start(brokers, tmp_path):
    replay = "replay", *block(brokers), "--to", tmp_path / "out", "-o", "end"
    command(*replay, status=3)
    brokers.tell("mark t 0 7 1")
    command(*replay)
    assert len((tmp_path / "out/t-0.jsonl").read_text().splitlines()) == 11


def test_a_replay_by_pattern_has_lost_a_topic(brokers, tmp_path):
    for topic in "t1", "t2", "t3":
        brokers.tell("create", topic, 1)
        produce(brokers, 3, topic=topic)
    replay = functools.partial(command, "replay", "-qb", brokers.address, "--to", tmp_path / "out")
    assert replay("-t", "^t").stderr == ""
    brokers.tell("delete t3")
    assert replay("-t", "^t").stderr == ""
    brokers.tell("deny Describe t2")
    (line,) = replay("-t", "^t", status=3).stderr.splitlines()
    assert line.startswith("krc: t2: an earlier run has read this topic")
    assert replay("-t", "^t[13]").stderr == replay("-t", "t1").stderr == ""


def test_a_deleted_topic_of_a_pattern_is_not_created_again(brokers, tmp_path):
    for topic in "t1", "t2":
        brokers.tell("create", topic, 1)
        produce(brokers, 3, topic=topic)
    replay = "replay", "-qb", brokers.address, "--to", tmp_path / "out", "-t", "^t"
    command(*replay)
    brokers.tell("delete t2")
    assert command(*replay, "-Xallow.auto.create.topics=true").stderr == ""
    assert brokers.tell("creations") == "0"


@pytest.mark.parametrize("is_added", [False, True])
@pytest.mark.parametrize("deleted", [0, 2, 3])
@pytest.mark.parametrize("start", [[], ["-o", "beginning"], ["-o", "end"]])
def test_a_partition_that_is_new_to_a_replay_has_lost_records(
    brokers, tmp_path, is_added, deleted, start
):
    brokers.tell("create t", 1 if is_added else 2)
    produce(brokers, 3)
    to = tmp_path / "out"
    replay = functools.partial(command, "replay", "-qb", brokers.address, "--to", to, "-tt", *start)
    assert replay("-p", 0).stderr == ""
    if is_added:
        brokers.tell("grow t 2")
    for _ in range(3):
        brokers.tell("produce t 1 0", TIME, "k", "v")
    brokers.tell("trim t 1", deleted)
    has_lost = is_added and deleted > 0
    said = replay(status=3 if has_lost else 0).stderr
    assert f"offsets 0 to {deleted - 1}" in said if has_lost else said == ""
    assert replay("--new-losses-only").stderr == ""
    if is_added:
        assert len(command("read", "-d", to, "-p1", "-o", deleted).stdout.split()) == 3 - deleted


@pytest.mark.parametrize("side", ["source", "target"])
@pytest.mark.parametrize("is_stuck", [False, True])
def test_a_comparison_behind_a_transaction(brokers, side, is_stuck):
    block(brokers, TIME if is_stuck else int(time.time() * 1000))
    brokers.tell("create u 1")
    produce(brokers, 10, topic="u")
    source, copy = "tu" if side == "source" else "ut"
    sides = "-b", brokers.address, "--to-bootstrap-server", brokers.address
    topics = "-t", source, f"--map-topic={source}={copy}"
    done = command("compare", "-qJ", *sides, *topics, status=3 if is_stuck else 0)
    assert json.loads(done.stdout)["verdict"] == ("uncertain" if is_stuck else "equal")
    assert f"in the {side}, {STUCK}" in done.stderr if is_stuck else done.stderr == ""


def test_a_future_end_is_announced(brokers, caplog):
    brokers.tell("create t 1")
    properties = {"bootstrap.servers": brokers.address}
    krc.read(properties, "t", until=datetime.now())
    assert caplog.messages == []
    krc.read(properties, "t", until=datetime.now() + timedelta(days=1))
    assert ["is in the future" in message for message in caplog.messages] == [True]
    krc.read(properties, "t", until=1_790_000_000_000)
    assert "for a time, pass a datetime" in caplog.messages[1]


def test_the_search_for_a_tail_leaves_a_gap_its_warning():
    with Scripted(logs.BUILD / "tests/fault/cluster", "none", "none") as cluster:
        cluster.tell("spoil hidden-gap")
        words = "read", "-qeb", cluster.address, "-t", "t:0", "--tail", 10, "--strict"
        assert "a segment may be missing" in command(*words, status=3).stderr


# ---- What -q hides


@pytest.mark.parametrize("form", ["-J", "--csv", "-f%s"])
def test_values_that_cannot_be_decoded(tmp_path, form):
    folder = write_log(tmp_path, [Record(b"abc")] * 20)
    done = command("read", "-qd", folder, "--decode", "value=>q", form, status=3)
    lines = done.stderr.splitlines()
    assert "offset 0" in lines[0] and "20 values could not be decoded" in lines[-1]


def test_a_pattern_that_grep_takes_for_text(tmp_path):
    read = "read", "-qd", write_log(tmp_path, [Record(b"order-15")]), "--grep"
    assert "takes plain text" in command(*read, "order-.*5").stderr
    assert command(*read, "order-2").stderr == ""


@pytest.mark.parametrize("term", ["--key=auth0|42", "--grep=[OK]", "--header=ce:type"])
def test_a_sound_filter_may_match_nothing(tmp_path, term):
    read = "read", "-d", write_log(tmp_path, [Record(b"order-15")]), term
    assert "no record matched" in command(*read).stderr and command(*read, "-q").stderr == ""


def test_a_key_that_is_a_uuid_as_text_is_found(tmp_path):
    key = "06dbf0fd-7fd5-4be4-b984-78a991b525e1"
    folder = write_log(tmp_path, [Record(b"found", key=key.encode())])
    done = command("read", "-qd", folder, "--decode", "key=uuid", "--key", key)
    assert (done.stdout, done.stderr) == ("found\n", "")


def test_an_output_beyond_its_end(tmp_path):
    folder = write_log(tmp_path / "logs", [Record(b"v")] * 9, per_batch=3)
    for form in "jsonl", "segment":
        replay = "replay", "-qd", folder, "--to", tmp_path / form, "--format", form, "--until"
        assert command(*replay, 4).stderr == command(*replay, 4).stderr == ""
        assert command(*replay, 9).stderr == ""
        assert "cannot end at offset 4" in command(*replay, 4, status=1).stderr


def test_ignored_properties_and_changes_of_form(tmp_path):
    (file := tmp_path / "app.properties").write_text("acks=all\nkey.deserializer=x\n")
    folder = write_log(tmp_path / "logs", [Record(b"\xff")])
    replay = "replay", "-F", file, "-d", folder, "--to"
    assert command(*replay, tmp_path / "quiet", "-q").stderr == ""
    said = command(*replay, tmp_path / "loud").stderr
    assert "acks, key.deserializer" in said and "valueBase64" in said
