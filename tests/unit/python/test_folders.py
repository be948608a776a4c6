"""Consumers of real logs, compared with what Kafka's consumer has read."""
import base64
import contextlib
import gzip
import json
import os
import pickle
import sqlite3
import weakref
from pathlib import Path

import pytest

import krc

FIXTURES = Path("tests/data/fixtures")
EXPECTED = sorted(path for path in FIXTURES.glob("expected/*/*") if "groups" not in path.name)


def encoded(view):
    return None if view is None else base64.b64encode(view).decode()


def offsets(batches):
    return [offset for batch in batches for offset in batch.offsets()]


@pytest.mark.parametrize("path", EXPECTED, ids=lambda path: path.name)
def test_records_are_those_of_kafka(path):
    level = "read_uncommitted" if "uncommitted" in path.name else "read_committed"
    is_stuck = path.name.startswith("txns-open.read_committed")
    c = krc.Consumer({"log.dirs": FIXTURES / path.parent.name, "isolation.level": level})
    with pytest.raises(krc.errors.IncompleteError) if is_stuck else contextlib.nullcontext(), c:
        c.subscribe(path.name.split(".")[0])
        batches = list(c)  # they are used after close
    lines = map(json.loads, gzip.decompress(path.read_bytes()).splitlines())
    assert [(r.partition, r.offset, r.timestamp_ms, b.timestamp_type, encoded(r.key),
             encoded(r.value), [[encoded(k.encode()), encoded(v)] for k, v in r.headers])
            for b in batches for r in b] == sorted(
        (r.get("partition", 0), r["offset"], r["timestamp"], r["timestampType"], r["key"],
         r["value"], r["headers"]) for r in lines if "offset" in r)
    for b in batches:
        assert [*zip(b.offsets(), b.timestamps_ms(), b.keys(), b.values())] \
            == [(r.offset, r.timestamp_ms, r.key, r.value) for r in b]
        assert (b.key_bytes(), b.value_bytes()) == (b.keys(), b.values())


def test_each_run_commits_one_record(stored):
    seen = []
    for _ in range(26):
        with krc.Consumer(stored) as consumer:
            consumer.subscribe("compacted")
            seen.append((record := consumer.poll()[0]).offset)
            consumer.commit(record)
    with krc.Consumer(stored) as consumer:
        consumer.subscribe("compacted")
        assert consumer.poll() is None and consumer.ended
        consumer.seek("compacted", 0, krc.EARLIEST)
        assert offsets(consumer) == seen


def test_offsets_and_account(source):
    with pytest.raises(krc.errors.IncompleteError, match="136"), krc.Consumer(source) as consumer:
        assert consumer.log_offsets("txns-open", 0) == krc.LogOffsets(0, 136, 199, 199)
        assert consumer.offset_for_time("trimmed", 0, 2**62) == consumer.log_offsets(
            "trimmed", 0).log_end_offset
        consumer.subscribe("txns-open")
        consumer.pause("txns-open", 0)
        assert consumer.poll(0.03) is None and not consumer.ended
        consumer.resume("txns-open", 0)
        assert sum(map(len, consumer)) == 78
        at = consumer.position("txns-open", 0)
    assert (at.read, at.undecided, at.committed) == (krc.Account(0, 136, 78, 48, 10, 0, 0, 0), 63,
                                                     None)


def test_a_loss_is_logged_and_a_failing_callback_loses_nothing(source, caplog):
    def on_event(event):
        if event.type is krc.EventType.RESET:
            raise KeyError(event.to_offset)
    with krc.Consumer(source, on_event=on_event) as consumer:
        consumer.assign("trimmed", 0, start=10)
        with pytest.raises(KeyError, match="52"):
            consumer.poll()
        assert consumer.poll()[0].offset == 52
    assert any(r.levelname == "WARNING" and "trimmed-0: " in r.message for r in caplog.records)


@pytest.mark.parametrize("action, first", [(lambda c: c.seek("trimmed", 0, 60), [60]),
                                           (lambda c: c.unassign("trimmed", 0), []),
                                           (lambda c: c.close(), [])])
def test_a_callback_may_use_the_consumer(source, action, first):
    with krc.Consumer(source, on_event=lambda e: e.type is krc.EventType.RESET and action(c)) as c:
        c.assign("trimmed", 0, start=10)
        assert offsets(c)[:1] == first


def test_an_error_says_where_and_the_other_partitions_continue(damaged):
    consumer = krc.Consumer(damaged)
    with pytest.raises(krc.errors.IncompleteError, match="txns-0"), consumer:
        consumer.subscribe("txns")
        with pytest.raises(krc.errors.CorruptError, match="txns-0") as caught:
            list(consumer)
        assert sum(map(len, consumer)) == 122
    error = pickle.loads(pickle.dumps(caught.value))
    assert (error.topic, error.partition) == ("txns", 0) and 0 < error.file_position <= 20000


@pytest.mark.parametrize("misuse, words", [
    (lambda c: c.assign("txns\0x", 0), "NUL"), (lambda c: c.assign("txns", 2**32), "32 bits"),
    (lambda c: c.assign("txns", 0, start=2**64), "64 bits"), (lambda c: c.subscribe(), "one topic"),
    (lambda c: c.subscribe("txn"), 'no topic "txn"'), (lambda c: c.pause("t", 0), "not assigned"),
    (lambda c: c.join("txns"), "needs a cluster"), (lambda c: c.commit(), "offset.store.file"),
    (lambda c: c.close() or c.commit(), "closed")])
def test_misuse(source, misuse, words):
    with krc.Consumer(source) as consumer, pytest.raises(krc.Error, match=words):
        misuse(consumer)


def test_a_forgotten_consumer_is_closed(stored):
    before = os.listdir("/proc/self/fd")
    krc.Consumer(stored).subscribe("txns")
    assert len(os.listdir("/proc/self/fd")) <= len(before)


def test_sqlite3_may_look_into_an_open_store(stored):
    """Another copy of SQLite would believe that it is alone, and delete the write-ahead log."""
    with krc.Consumer(stored) as consumer:
        consumer.subscribe("txns")
        consumer.commit(consumer.poll())
        with contextlib.closing(sqlite3.connect(stored["offset.store.file"])) as db:
            assert db.execute("SELECT count(*) FROM offsets").fetchone()[0] > 0
        assert os.path.exists(f"{stored['offset.store.file']}-wal")


def test_a_batch_may_be_acknowledged_again_but_not_before_it_is_read(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign("txns", 0)
        for batch in consumer:
            consumer.ack(batch)
        consumer.commit(batch)
        assert consumer.position("txns", 0).committed == 189 > batch.next_offset
        consumer.seek("txns", 0, 0)
        consumer.poll()
        with pytest.raises(krc.errors.InvalidError):
            consumer.ack(batch)


def test_stats(source):
    with krc.Consumer(source, stats=(stats := krc.Stats())) as consumer:
        consumer.subscribe("txns")
        list(consumer)
        assert krc.Sample("krc_errors_total", None, None, 0) in stats.samples()
        assert '_position{reader="r",topic="txns",partition="0"} 189\n' in stats.text(reader="r")
        assert stats.text(openmetrics=True).endswith("# EOF\n")
        memory = weakref.ref(stats._pointer)
        del stats
        assert memory() is not None


def test_a_seek_after_the_end_makes_earlier_batches_void(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign("txns", 0)
        batches = list(consumer)
        consumer.seek("txns", 0, 0)
        with pytest.raises(krc.errors.InvalidError, match="must be from 0 to 0"):
            consumer.commit(batches[3])


def test_a_replay_decodes_avro(tmp_path):
    properties = {"log.dirs": "tests/data/decode/logs", "decode.connect.types": True,
                  "decode.value": "avro:tests/data/decode/order.avsc"}
    krc.replay(properties, "orders", to=tmp_path)
    lines = [line for path in tmp_path.glob("*.jsonl") for line in path.read_text().splitlines()]
    assert [json.loads(line)["value"]["price"] for line in lines] == ["12.30", "6.35", "0.40"]
    with pytest.raises(krc.Error, match="decode.connect.types"):
        krc.replay({**properties, "decode.connect.types": False}, "orders", to=tmp_path)


def test_each_of_many_partitions_reports_its_end(tmp_path):
    events = []
    for partition in range(1500):
        (tmp_path / f"t-{partition}").mkdir()
        (tmp_path / f"t-{partition}/{0:020}.log").touch()
    with krc.Consumer({"log.dirs": tmp_path}, on_event=events.append) as consumer:
        consumer.subscribe("t")
        assert offsets(consumer) == []
    assert [event.type for event in events] == [krc.EventType.CAUGHT_UP] * 1500
