"""krc.sql on sqlite3: starts, operations and mistakes.  tests/sql/ has the other databases."""

import contextlib
import json
import pickle
import re
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import logs
import pytest
from brokers import Cluster, committed, until
from krc.testing import write_log

import krc.sql
from krc import errors


def save(db, batches):
    rows = [(offset,) for batch in batches for offset in batch.offsets()]
    db.executemany("INSERT INTO saved VALUES (?)", rows)


class Site(Cluster):
    def __init__(self, path):
        super().__init__()
        self.path, self.statements = path, []
        self.query("CREATE TABLE saved (offset)")

    def connect(self):
        db = sqlite3.connect(self.path)
        db.execute("PRAGMA synchronous = OFF")
        db.set_trace_callback(lambda statement: self.statements.append(statement.split()[0]))
        return db

    def query(self, statement):
        with contextlib.closing(sqlite3.connect(self.path, timeout=60)) as db, db:
            db.execute("PRAGMA synchronous = OFF")
            return db.execute(statement).fetchall()

    def saved(self):
        return [offset for (offset,) in self.query("SELECT * FROM saved")]

    def catch_up(self, handler=save, on_event=None, **options):
        with krc.sql.Consumer(self.properties, self.connect, on_event=on_event) as consumer:
            consumer.subscribe("t", until=krc.PRESENT_END)
            consumer.run(handler, **options)
        return self.saved()


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path / "db") as started:
        started.produce(2)
        yield started


@pytest.mark.parametrize("how", ["join", "subscribe"])
def test_log_directories_need_no_server(site, source, how):
    for _ in range(2):
        with krc.sql.Consumer(source, site.connect) as consumer:
            getattr(consumer, how)("txns")
            consumer.run(save, records=50)
        assert len(site.saved()) == 228


def test_latest_chooses_only_the_first_start(site):
    site.properties["auto.offset.reset"] = "latest"
    assert site.catch_up() == []
    site.produce(2)
    site.tell("trim t 0 30")
    with pytest.raises(errors.LostError):
        site.catch_up()
    assert site.saved() == [*range(30, 40)]
    assert site.query("SELECT from_offset, to_offset FROM krc_losses") == [(20, 30)]


@pytest.mark.parametrize(("offset", "losses"), [(-1, []), (5, [(5, 10)])])
def test_only_a_start_at_the_offset_of_a_group_can_have_lost_records(site, offset, losses):
    site.tell("commit t 0", offset)
    site.tell("trim t 0 10")
    with pytest.raises(errors.LostError) if losses else contextlib.nullcontext():
        site.catch_up()
    assert site.saved() == [*range(10, 20)]
    assert site.query("SELECT from_offset, to_offset FROM krc_losses") == losses


def test_none_stops_at_a_loss_and_so_can_on_event(site):
    def refuse(event):
        if event.type is krc.EventType.RESET:
            raise errors.StateError("not with me")

    site.catch_up()
    site.produce(2)
    site.tell("trim t 0 30")
    with pytest.raises(errors.StateError):
        site.catch_up(on_event=refuse)
    site.properties["auto.offset.reset"] = "none"
    with pytest.raises(errors.OutOfRangeError):
        site.catch_up()
    assert site.query("SELECT next_offset FROM krc_checkpoints") == [(20,)]


def test_a_group_is_taken_over_but_lost_rows_are_an_error(site):
    site.tell("commit t 0 15")
    assert site.catch_up() == [*range(15, 20)]
    site.query("DROP TABLE krc_checkpoints")
    with pytest.raises(errors.MismatchError, match="has lost the topic's rows"):
        site.catch_up()
    group = "-b", site.address, "-g", "g", "-t", "t"
    logs.krc("offsets", "reset", *group, "--to-offset", 18, "--execute")
    assert site.catch_up()[5:] == [18, 19]


def test_rows_of_another_cluster_are_refused_until_their_text_is_cleared(site):
    site.tell("identify old")
    site.catch_up()
    site.tell("identify new")
    for partitions in 1, 2:
        site.tell("grow t", partitions)
        with pytest.raises(errors.MismatchError, match="offsets translate"):
            site.catch_up()
    site.query("UPDATE krc_checkpoints SET next_offset = 19, checkpoint = NULL")
    assert site.catch_up()[20:] == [19]


def test_a_partition_that_a_recreated_topic_lacks_is_recorded_once(site):
    site.tell("grow t 2")
    site.tell("produce t 1 0 0 k v")
    site.catch_up()
    for line in "delete t", "create t 1", "topic-id t 9", "grow t 2", "produce t 1 0 0 k v":
        site.tell(line)
        if line.startswith(("topic-id", "produce")):
            with (
                pytest.raises(errors.LostError) if "topic-id" in line else contextlib.nullcontext()
            ):
                site.catch_up()
            losses = site.query("SELECT partition_id, from_offset, reason FROM krc_losses")
            assert losses == [(0, 20, "recreated"), (1, 1, "recreated")]
    assert len(site.saved()) == 22


@pytest.mark.parametrize("sets", [False, True])
def test_a_member_follows_markers_and_rewinds_and_then_writes_nothing(site, monkeypatch, sets):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    monkeypatch.setattr("krc.sql._run.WAIT_SECONDS", 0.01)
    properties = site.properties | {"rebalance.sets": sets}
    with ThreadPoolExecutor() as pool, krc.sql.Consumer(properties, site.connect) as consumer:
        consumer.join("t")
        running = pool.submit(consumer.run, save)
        until(lambda: committed(properties) == 20)
        site.produce(commits=False)
        until(lambda: committed(properties) == 31)
        site.query("UPDATE krc_checkpoints SET next_offset = 18")
        until(lambda: site.query("SELECT next_offset FROM krc_checkpoints") == [(31,)])
        site.statements.clear()
        until(lambda: site.statements.count("SELECT") > 3)
    running.result()
    assert site.saved()[20:] == [18, 19] and {*site.statements} == {"BEGIN", "SELECT", "ROLLBACK"}


def test_a_revoked_partition_leaves_no_lag(site, monkeypatch):
    def on_event(event):
        if event.type is krc.EventType.REVOKED:
            offsets.append(committed(properties))
            consumer.stop()

    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 3600)
    eager = {"partition.assignment.strategy": "range", "metadata.max.age.ms": 20}
    properties, offsets = site.properties | eager, []
    with krc.sql.Consumer(properties, site.connect, on_event=on_event) as consumer:
        consumer.join("t")
        consumer.run(lambda db, batches: (save(db, batches), site.tell("grow t 2")))
    assert offsets == [len(site.saved())]


def test_a_deleted_topic_holds_no_other_topic_up(site, monkeypatch, caplog):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    monkeypatch.setattr("krc.sql._run.WAIT_SECONDS", 0.01)
    site.tell("create u 1")
    with ThreadPoolExecutor() as pool, krc.sql.Consumer(site.properties, site.connect) as consumer:
        consumer.subscribe("^[tu]")
        running = pool.submit(consumer.run, save)
        until(lambda: committed(site.properties, ("u", 0)) == 0)
        site.tell("delete u")
        for _ in range(4):
            site.produce()
            until(lambda: committed(site.properties) == site.end or running.done())
    running.result()
    assert site.saved() == site.records and "do not follow" not in caplog.text


def test_the_group_goes_back_with_the_database(site):
    site.catch_up()
    site.query("UPDATE krc_checkpoints SET next_offset = 5")
    with pytest.raises(ZeroDivisionError):
        site.catch_up(lambda db, batches: (save(db, batches), 1 / 0))
    assert committed(site.properties) == 5 and len(site.saved()) == 20


def test_an_update_without_effect_is_tried_for_a_limited_time(site):
    site.catch_up()
    site.produce()
    site.query("CREATE TRIGGER t BEFORE UPDATE ON krc_checkpoints BEGIN SELECT RAISE(IGNORE); END")
    with pytest.raises(errors.StoreError, match="retry_seconds"):
        site.catch_up(retry_seconds=0)
    assert len(site.saved()) == 20


async def coroutine(db, batches):
    save(db, batches)


def generator(db, batches):
    yield save(db, batches)


@pytest.mark.parametrize("handler", [coroutine, generator, None])
def test_a_handler_that_does_not_run_loses_nothing(site, handler):
    with pytest.raises(TypeError):
        site.catch_up(handler)
    assert site.catch_up() == site.records


@pytest.mark.parametrize("change", ["format_version = 2", "next_offset = -1", "checkpoint = 'x'"])
def test_a_row_that_cannot_be_used_is_named(site, change):
    site.catch_up()
    site.query(f"UPDATE krc_checkpoints SET {change}")
    with pytest.raises((errors.InvalidError, errors.UnsupportedError), match="t-0"):
        site.catch_up()


def test_wrong_arguments(site):
    for wrong in {"group.id": ""}, {"enable.auto.commit": True}, {"offset.store.file": site.path}:
        with pytest.raises(errors.InvalidError, match=min(wrong)):
            krc.sql.Consumer(site.properties | wrong, site.connect)
    with contextlib.closing(site.connect()) as db, pytest.raises(TypeError, match="function"):
        krc.sql.Consumer(site.properties, db)
    with krc.sql.Consumer(site.properties, threading.Event) as consumer:
        with pytest.raises(errors.StateError, match="join"):
            consumer.run(save)
        consumer.subscribe("t")
        with pytest.raises(errors.InvalidError, match="records"):
            consumer.run(save, records=0)
        with pytest.raises(TypeError, match="threading.Event"):
            consumer.run(save)
    with pytest.raises(errors.InvalidError, match="postgresql"):
        krc.sql.schema("oracle")


def test_properties_are_resolved_as_a_consumer_does(tmp_path):
    (file := tmp_path / "p").write_text("group.id=a\nmetadata.broker.list=h:1\nsasl.password=x\n")
    names = "group.id", "bootstrap.servers", "sasl.password", "enable.auto.commit", "log.dirs"
    found = krc.resolve_properties({"group.id": "b"}, names, config_file=file)
    assert found == dict(zip(names, ["b", "h:1", "[hidden]", "false"], strict=False))


@pytest.mark.parametrize("records", [1, 7, 500])
@pytest.mark.parametrize("is_cluster", [False, True])
def test_a_mistake_in_the_handler_sets_no_sound_record_aside(site, tmp_path, records, is_cluster):
    def handler(_, batches):
        return [json.loads(record.value) for batch in batches for record in batch]

    if not is_cluster:
        site.properties = {"log.dirs": tmp_path / "logs"}
        for partition in range(5):
            write_log(tmp_path / "logs", "t", ["{}"] * 5, partition)
    for _ in range(2):
        with pytest.raises(TypeError, match="memoryview"):
            site.catch_up(handler, records=records, on_bad=lambda *_: None)
    assert site.query("SELECT max(next_offset) FROM krc_checkpoints") == [(0,)]


def test_a_record_that_cannot_be_decoded_is_set_aside_and_counted(site, tmp_path):
    def handler(db, batches):
        rows = [(value,) for batch in batches for value in batch.decoded_values()]
        db.executemany("INSERT INTO saved VALUES (?)", rows)

    def set_aside(db, record, error):
        assert isinstance(error, errors.DecodeError) and record.key_bytes() is None
        db.execute("INSERT INTO saved VALUES (?)", [record.value_bytes()])

    write_log(tmp_path / "logs", "t", ["1", "{", None, "4"])
    properties = {"log.dirs": tmp_path / "logs", "decode.value": "json"}
    with krc.sql.Consumer(properties, site.connect, stats=(stats := krc.Stats())) as consumer:
        consumer.join("t")
        consumer.run(handler, on_bad=set_aside)
    assert site.saved() == [1, b"{", None, 4] and "\nkrc_bad_records_total 1\n" in stats.text()


def test_a_slice_of_a_batch_is_a_batch(site):
    with krc.Consumer(site.properties) as consumer:
        consumer.subscribe("t")
        batch = consumer.poll()
        for part in slice(None), slice(2, 5), slice(-3, 99), slice(5, 2), slice(0):
            for it in batch[part], batch[:][part], pickle.loads(pickle.dumps(batch))[part]:
                assert (it.topic, it.partition, it.topic_id) == ("t", 0, batch.topic_id)
                assert [record.value_bytes() for record in it] == batch.value_bytes()[part]
                assert [record.key_bytes() for record in it] == batch.key_bytes()[part]
                assert it.next_offset == part.indices(10)[1]
        consumer.commit(batch[2:5])
        assert committed(site.properties, ("t", 0)) == 5
        with pytest.raises(errors.InvalidError, match="same Batch"):
            consumer.done(batch[5:])
        with pytest.raises(ValueError, match="step"):
            batch[::2]


def test_a_deleted_topic_has_no_committed_offset_and_no_position(site):
    with krc.Consumer(site.properties) as consumer:
        consumer.subscribe("t")
        consumer.commit(consumer.poll())
        site.tell("delete t")
        assert consumer.committed([("t", 0)]) == {("t", 0): None}
        consumer.seek("t", 0, krc.LATEST)
        with pytest.raises(errors.TimedOutError, match='"t" was deleted'):
            consumer.locate("t", 0)


def test_the_module_uses_only_the_public_interface():
    source = "".join(file.read_text() for file in Path(krc.sql.__file__).parent.glob("*.py"))
    imports = re.findall(r"from (?:\.\.|krc)(\S*) import (\([^)]*|.*)", source)
    names = re.findall(r"\w+", re.sub(r" as \w+", "", " ".join(map(" ".join, imports))))
    assert "Consumer" in names and set(names) <= set(krc.__all__)
    assert not re.findall(r"(?:consumer|scout|batch|event)\._\w+", source)


def test_a_partition_waits_inside_a_batch_for_another_topic(site, tmp_path):
    def handler(db, batches):
        for record in (record for batch in batches for record in batch):
            value = int(record.value_bytes())
            if value > 10 and (value - 10,) not in db.execute("SELECT * FROM saved").fetchall():
                raise krc.sql.TryLater(record)
            db.execute("INSERT INTO saved VALUES (?)", [value])

    write_log(tmp_path / "logs", "a", ["1", "12", "3", "14"])
    write_log(tmp_path / "logs", "b", ["11", "2", "13", "4"])
    with krc.sql.Consumer({"log.dirs": tmp_path / "logs"}, site.connect) as consumer:
        consumer.join("a", "b")
        consumer.run(handler)
    assert sorted(site.saved()) == [1, 2, 3, 4, 11, 12, 13, 14]


def test_a_file_of_librdkafka_gets_no_advice_that_would_be_refused(site, tmp_path, caplog):
    file = tmp_path / "client.properties"
    file.write_text("enable.auto.commit=true\nauto.commit.interval.ms=100\n")
    with krc.sql.Consumer(site.properties, site.connect, config_file=file) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        consumer.run(save)
    assert site.saved() == [*range(20)] and "auto.commit" not in caplog.text
