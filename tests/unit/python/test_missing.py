"""A loss that nobody takes is an error, and so is an end that leaves records out."""

import asyncio
import contextlib
import logging
import re
import sqlite3
import subprocess
import sys

import pytest
from brokers import Cluster, committed

import krc.sql
from krc.errors import CorruptError, IncompleteError, LostError
from krc.testing import write_log

QUICK = {"window.wait.ms": 200, "default.api.timeout.ms": 1000}


@pytest.fixture
def cluster():
    with Cluster() as started:
        started.properties |= QUICK
        yield started


@pytest.fixture
def silenced():
    """logging.config.dictConfig does this to the loggers that exist."""
    logging.getLogger("krc").disabled = True
    yield
    logging.getLogger("krc").disabled = False


def lose(cluster, start=20):
    """The group is at 10 of 100 records."""
    cluster.produce(10)
    cluster.tell("commit t 0 10")
    cluster.tell("trim t 0", start)


def block(cluster):
    """Ten records are stable, and ten more are behind a transaction of 1970."""
    cluster.produce()
    cluster.tell("produce t 0 7 0 k v")
    cluster.tell("produce t 0 0 0", *["k", "v"] * 10)


def job(cluster, counts, *topics, **options):
    with krc.Consumer(cluster.properties, **options) as consumer:
        consumer.subscribe("t", *topics, until=krc.PRESENT_END)
        counts.append(0)
        for batch in consumer:
            counts[-1] += len(batch)
            consumer.ack(batch)
        consumer.commit()


def async_job(cluster, counts, *topics):
    async def main():
        async with krc.Consumer(cluster.properties) as consumer:
            consumer.subscribe("t", *topics, until=krc.PRESENT_END)
            counts.append(0)
            async for batch in consumer:
                counts[-1] += len(batch)
                consumer.ack(batch)
            await consumer.commit_async()

    asyncio.run(main())


jobs = pytest.mark.parametrize("run", [job, async_job])


# ---- Losses


@jobs
@pytest.mark.parametrize("start", [20, 100])
def test_a_job_commits_past_a_loss_and_then_fails(cluster, silenced, run, start):
    lose(cluster, start)
    with pytest.raises(LostError, match="t-0: ") as raised:
        run(cluster, counts := [])
    assert (raised.value.topic, raised.value.partition, raised.value.offset) == ("t", 0, 10)
    run(cluster, counts)
    assert counts == [100 - start, 0]


@pytest.mark.parametrize("is_async", [False, True])
@pytest.mark.parametrize("how", ["join", "subscribe"])
def test_an_endless_run_raises_once_and_continues(cluster, silenced, how, is_async):
    lose(cluster)
    offsets, losses = [], []
    with krc.Consumer(cluster.properties) as consumer:
        getattr(consumer, how)("t")
        while len(offsets) < 80:
            try:
                batch = asyncio.run(consumer.poll_async(30)) if is_async else consumer.poll(30)
                offsets += batch.offsets()
            except LostError:
                losses.append(len(offsets))
    assert offsets == [*range(20, 100)] and losses == [10]


@pytest.mark.parametrize("how", ["subscribe", "join"])
def test_a_service_with_manual_commits_gets_past_a_loss(cluster, how):
    lose(cluster)
    with pytest.raises(LostError):
        with krc.Consumer(cluster.properties | {"commit.manual": how == "join"}) as consumer:
            getattr(consumer, how)("t")
            for batch in consumer:
                consumer.commit(batch)
    assert committed(cluster.properties) == 30


def test_a_service_that_commits_now_and_then_gets_past_a_loss(cluster):
    lose(cluster)
    with pytest.raises(LostError), krc.Consumer(cluster.properties) as consumer:
        consumer.subscribe("t")
        for batch in consumer:
            consumer.ack(batch)
    assert committed(cluster.properties) == 20


def test_a_job_that_dies_of_a_loss_has_stored_the_step_over_it(cluster):
    lose(cluster, 100)
    program = (
        f"import krc; consumer = krc.Consumer({cluster.properties | {'enable.auto.commit': True}});"
        "consumer.subscribe('t', until=krc.PRESENT_END); list(consumer)"
    )
    runs = [subprocess.run([sys.executable, "-c", program], capture_output=True) for _ in "12"]
    assert b"LostError" in runs[0].stderr and [run.returncode for run in runs] == [1, 0]


@pytest.mark.parametrize("how", ["subscribe", "join"])
def test_a_program_that_ends_before_the_error_prints_it(cluster, how):
    lose(cluster)
    program = (
        "import krc, logging; logging.getLogger('krc').disabled = True;"
        f"consumer = krc.Consumer({cluster.properties}); consumer.{how}('t');"
        "consumer.commit(consumer.poll())"
    )
    run = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert run.stderr.count("LostError: t-0: ") == 1


def test_a_member_of_a_log_directory_fails_behind_a_stuck_transaction():
    properties = {"log.dirs": "tests/data/fixtures/kafka-4.3.1", "group.id": "g"}
    with pytest.raises(IncompleteError, match="transaction"):
        with krc.Consumer(properties) as consumer:
            consumer.join("txns-open")
            list(consumer)


def test_after_a_stop_the_end_of_the_block_raises(cluster):
    lose(cluster)
    with pytest.raises(LostError), krc.Consumer(cluster.properties) as consumer:
        consumer.assign("t", 0)
        while not consumer.position("t", 0).read.lost:
            consumer.poll(0)
        consumer.stop()
        rest = list(consumer)
    assert rest == []


@pytest.mark.parametrize("start", [20, 100])
def test_without_a_block_the_loop_raises(cluster, start):
    lose(cluster, start)
    with contextlib.closing(krc.Consumer(cluster.properties)) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        count = 0
        with pytest.raises(LostError):
            while not consumer.ended:
                count += len(consumer.poll() or ())
        assert count + sum(map(len, consumer)) == 100 - start


def test_closing_raises_a_loss_that_no_poll_has_raised(damaged):
    consumer = krc.Consumer(damaged | {"skip.corrupt.batches": True})
    consumer.assign("txns", 0)
    while not consumer.position("txns", 0).read.skipped:
        consumer.poll()
    with pytest.raises(LostError, match="txns-0"):
        consumer.close()
    consumer.close()


@pytest.mark.parametrize("taker", ["on_event", "findings"])
def test_a_program_that_takes_the_events_gets_no_error(cluster, taker):
    lose(cluster)
    events, findings = [], krc.Findings()
    job(cluster, counts := [], **{taker: events.append if taker == "on_event" else findings})
    has_reset = any(event.type is krc.EventType.RESET for event in events)
    assert counts == [80] and (has_reset or findings.verdict() is krc.Outcome.INCOMPLETE)


def test_a_first_run_starts_at_a_trimmed_start(cluster):
    cluster.produce(10)
    cluster.tell("trim t 0 20")
    job(cluster, counts := [])
    assert counts == [80]


@pytest.mark.parametrize("spoil", [lose, block])
@pytest.mark.parametrize("other", [KeyError(), KeyboardInterrupt(), SystemExit(2), SystemExit(0)])
def test_only_a_successful_exit_is_replaced(cluster, spoil, other):
    spoil(cluster)
    with pytest.raises((type(other), krc.Error)) as raised:
        with krc.Consumer(cluster.properties) as consumer:
            consumer.subscribe("t", until=krc.PRESENT_END)
            list(consumer)
            raise other
    assert (raised.value is other) == (other.args != (0,))
    if raised.value is other:
        assert re.match("krc: .*t-0: ", other.__notes__.pop())


def test_a_generator_that_is_left_early_raises_the_loss(cluster):
    def batches():
        with krc.Consumer(cluster.properties) as consumer:
            consumer.subscribe("t", until=krc.PRESENT_END)
            yield from consumer

    lose(cluster)
    with pytest.raises(LostError), contextlib.closing(batches()) as generator:
        next(generator)


# ---- The end


@jobs
def test_a_job_commits_its_work_behind_a_stuck_transaction(cluster, silenced, run):
    block(cluster)
    counts = []
    for _ in range(2):
        with pytest.raises(IncompleteError, match="transaction") as raised:
            run(cluster, counts)
    assert counts == [10, 0] and raised.value.kind is krc.Kind.END_INCOMPLETE
    assert committed(cluster.properties) == 10


@pytest.mark.parametrize("options", [{}, {"on_event": print}, {"findings": krc.Findings()}])
def test_a_missing_topic_fails_whoever_takes_the_events(cluster, options):
    cluster.produce()
    with pytest.raises(IncompleteError, match="typo"):
        job(cluster, counts := [], "typo", **options)
    assert counts == [10]


def test_without_a_block_the_last_poll_raises(cluster):
    block(cluster)
    with contextlib.closing(krc.Consumer(cluster.properties)) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        assert len(consumer.poll()) == 10
        with pytest.raises(IncompleteError):
            consumer.poll()
        assert consumer.ended and consumer.poll() is None


def test_an_incomplete_end_outranks_a_loss_and_names_it(cluster):
    lose(cluster)
    with pytest.raises(IncompleteError, match="typo.*; t-0: "):
        job(cluster, [], "typo")


# ---- krc.replay


@pytest.mark.parametrize("options", [{}, {"on_event": print}, {"findings": krc.Findings()}])
def test_a_replay_writes_the_rest_and_raises_a_loss_once(cluster, tmp_path, options):
    def replay():
        return krc.replay({"bootstrap.servers": cluster.address}, "t", to=tmp_path / "o", **options)

    cluster.produce()
    replay()
    cluster.produce(9)
    cluster.tell("trim t 0 20")
    with contextlib.nullcontext() if options else pytest.raises(LostError, match="t-0"):
        replay()
    assert [(it.account.delivered, it.account.lost) for it in replay()] == [(90, 10)]


# ---- krc.sql


class Service:
    def __init__(self, cluster, path):
        self.cluster, self.path = cluster, path
        self.query("CREATE TABLE saved (topic, offset)")

    def query(self, statement):
        with contextlib.closing(sqlite3.connect(self.path, timeout=60)) as db, db:
            return db.execute(statement).fetchall()

    def open(self, **options):
        return krc.sql.Consumer(
            self.cluster.properties, lambda: sqlite3.connect(self.path, timeout=60), **options
        )

    @staticmethod
    def save(db, batches):
        rows = [(batch.topic, offset) for batch in batches for offset in batch.offsets()]
        db.executemany("INSERT INTO saved VALUES (?, ?)", rows)

    def run(self, *topics, **options):
        with self.open(**options) as consumer:
            consumer.subscribe(*topics, until=krc.PRESENT_END)
            consumer.run(self.save, records=10)

    def counts(self):
        return [len(self.query(f"SELECT * FROM {table}")) for table in ("saved", "krc_losses")]


@pytest.fixture
def service(cluster, tmp_path):
    return Service(cluster, tmp_path / "db")


@pytest.mark.parametrize("options", [{}, {"on_event": print}])
@pytest.mark.parametrize("start", [20, 100])
def test_a_job_of_krc_sql_records_a_loss_and_fails_once(service, start, options):
    lose(service.cluster, start)
    with pytest.raises(LostError, match="t-0: .*krc_losses"):
        service.run("t", **options)
    assert service.counts() == [100 - start, 1]
    service.run("t", **options)
    assert service.counts() == [100 - start, 1]


@pytest.mark.parametrize("how", ["join", "subscribe"])
def test_a_service_of_krc_sql_records_a_loss_and_continues(service, how):
    def save(db, batches):
        service.save(db, batches)
        if batches[-1].next_offset == 100:
            consumer.stop()

    lose(service.cluster)
    with service.open() as consumer:
        getattr(consumer, how)("t")
        consumer.run(save)
    assert service.counts() == [80, 1]


@pytest.mark.parametrize("cause", ["transaction", "typo"])
def test_a_job_of_krc_sql_saves_the_rest_and_fails(service, cause):
    block(service.cluster) if cause == "transaction" else service.cluster.produce()
    for _ in range(2):
        with pytest.raises(IncompleteError, match=cause):
            service.run("t", *["typo"] * (cause == "typo"))
        assert service.counts() == [10, 0]


def add_topic(cluster, name):
    cluster.tell("create", name, 1)
    cluster.tell("produce", name, "0 0 0 k v")


def test_a_partition_that_fails_does_not_hold_the_others_up(service, tmp_path):
    for partition in range(3):
        write_log(tmp_path / "logs", "t", ["value"], partition)
    [log] = (tmp_path / "logs/t-0").glob("*.log")
    log.write_bytes(log.read_bytes().replace(b"value", b"wrong"))
    service.cluster.properties = {"log.dirs": tmp_path / "logs"}
    with pytest.raises(CorruptError, match="t-0"):
        service.run("t")
    assert service.counts() == [2, 0]


def test_a_denied_topic_of_a_pattern_fails_a_job_and_is_no_loss(service, monkeypatch):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    for name in "t2", "t.3":
        add_topic(service.cluster, name)
    service.run("^t")
    service.cluster.produce(5)
    service.cluster.tell("deny Describe t2")
    with pytest.raises(IncompleteError, match='"t2" was not read') as raised:
        service.run("^t")
    assert service.counts() == [52, 0]
    add_topic(service.cluster, "t4")
    service.cluster.tell("produce t.3 0 0 0 k v")
    service.run(re.search(r'subscribe to "(.*?)"', str(raised.value))[1])
    assert service.counts() == [54, 0]


def test_a_deleted_topic_of_a_pattern_fails_no_job(service, monkeypatch):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    add_topic(service.cluster, "t2")
    service.run("^t")
    service.cluster.produce(5)
    service.cluster.tell("delete t2")
    service.run("^t")
    assert service.counts() == [51, 1]


def test_a_service_waits_for_a_denied_topic_of_a_pattern(service, monkeypatch, caplog):
    def save(db, batches):
        service.save(db, batches)
        if batches[-1].next_offset == 100:
            consumer.stop()
        else:
            service.cluster.produce()

    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    add_topic(service.cluster, "t2")
    service.run("^t")
    service.cluster.tell("deny Describe t2")
    service.cluster.produce()
    with service.open() as consumer:
        consumer.subscribe("^t")
        consumer.run(save)
    assert service.counts() == [101, 0] and caplog.text.count('topic "t2"') == 1
