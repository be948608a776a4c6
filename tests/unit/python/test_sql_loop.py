"""The loop of krc.sql on sqlite3: its fence, its pace, its retries and what it shows."""

import logging
import os
import re
import sqlite3
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace

import logs
import pytest
from brokers import until
from krc.sql._failures import Cause, Doubt
from krc.sql._retries import Retries
from krc.sql._watchdog import Watchdog
from krc.testing import write_log
from test_sql import Site, save

import krc.sql
from krc import errors


@pytest.fixture
def site(tmp_path):
    with Site(tmp_path / "db") as started:
        started.produce(2)
        yield started


@pytest.fixture
def serve(site):
    """Starts a run in another thread."""

    def start(handler=save, stats=None, **options):
        consumers.append(krc.sql.Consumer(site.properties, lambda: site.connect(), stats=stats))
        consumers[-1].subscribe("^[tu]")
        return consumers[-1], pool.submit(consumers[-1].run, handler, **options)

    consumers = []
    with ThreadPoolExecutor() as pool:
        yield start
        for consumer in consumers:
            consumer.close()


def metric(stats, name):
    return sum(sample.value for sample in stats.samples() if sample.name == f"krc_{name}")


def test_an_update_that_moves_only_some_rows_is_rolled_back(site, tmp_path):
    def late(db, batches):
        if len({batch.partition for batch in batches}) == 2:
            site.query("UPDATE krc_checkpoints SET next_offset = 2 WHERE partition_id = 1")
        save(db, batches)

    for partition in 0, 1:
        write_log(tmp_path / "logs", "t", ["a", "b"], partition)
    site.properties = {"log.dirs": tmp_path / "logs"}
    assert site.catch_up(late) == [0, 1]


def test_the_token_stops_a_late_member_if_its_offset_recurs(site):
    def late(db, batches):
        for line in "delete t", "create t 1", "topic-id t 9":
            site.tell(line)
        site.produce(2)
        with pytest.raises(errors.LostError):
            site.catch_up()  # the row is at 20 again
        save(db, batches)

    site.catch_up()
    site.produce()
    handlers = [late]
    saved = site.catch_up(lambda *given: (handlers.pop() if handlers else save)(*given))
    assert saved == [*range(20)] * 2


def test_a_retry_does_not_swallow_the_error_of_another_partition(site, tmp_path):
    def handler(db, batches):
        if faults:
            raise faults.pop()
        save(db, batches)

    for partition in range(3):
        write_log(tmp_path / "logs", "t", ["value"], partition)
    [log] = (tmp_path / "logs/t-1").glob("*.log")
    log.write_bytes(log.read_bytes().replace(b"value", b"wrong"))
    site.properties = {"log.dirs": tmp_path / "logs"}
    faults = [sqlite3.OperationalError("database is locked")]
    with pytest.raises(errors.CorruptError, match="t-1"):
        site.catch_up(handler)
    assert not faults


def test_only_a_transaction_that_is_not_full_waits_and_stop_ends_that(site, serve):
    stats = krc.Stats()
    consumer, running = serve(stats=stats, records=30, interval_seconds=3600)
    until(lambda: len(site.saved()) == 20)
    for saved in 20, 20, 50, 50:
        site.produce()
        until(lambda: metric(stats, "partition_position") == site.end)
        time.sleep(0.05)
        until(lambda saved=saved: len(site.saved()) == saved)
    assert metric(stats, "partition_lag_offsets") == 10
    consumer.stop()
    running.result()
    assert site.saved() == site.records and metric(stats, "partition_lag_offsets") == 0


def test_a_backlog_and_the_end_do_not_wait(site):
    site.produce(10)
    site.properties["max.partition.fetch.bytes"] = 200
    assert site.catch_up(records=50, interval_seconds=3600) == site.records
    for wrong in -1, float("nan"):
        with pytest.raises(errors.InvalidError, match="interval_seconds"):
            site.catch_up(interval_seconds=wrong)


@pytest.mark.parametrize("is_wanted", [False, True])
def test_a_consumer_can_do_without_caught_up_events(site, caplog, is_wanted):
    caplog.set_level("DEBUG", "krc")
    events = []
    with krc.Consumer(site.properties, on_event=events.append, caught_up_events=is_wanted) as plain:
        plain.join("t")
        for _ in range(3):
            until(lambda: (batch := plain.poll(0.1)) and batch.next_offset == site.end)
            plain.poll(0.02)
            site.produce()
    assert {it.type.name for it in events} == {"ASSIGNED", *["CAUGHT_UP"] * is_wanted}
    assert "the end, at offset" not in caplog.text


def test_other_partitions_do_not_hide_one_that_is_stuck(site, serve, monkeypatch, caplog):
    def handler(db, batches):
        if batches[0].partition == 0:
            raise sqlite3.OperationalError("database is locked")
        save(db, batches)
        site.tell("produce t 1 0 0 k v")

    monkeypatch.setattr("krc.sql._retries.ROUTINE_SECONDS", 0)
    monkeypatch.setattr("krc.sql._retries.PAUSE_SECONDS_MAX", 0.01)
    site.tell("grow t 2")
    site.tell("produce t 1 0 0", *["k v"] * 9)
    _, running = serve(handler, stats := krc.Stats(), records=1, retry_seconds=0.5)
    with pytest.raises(errors.StoreError, match="t-0: database is locked"):
        running.result(60)
    assert "t-0: database is locked" in caplog.text
    assert metric(stats, "partition_lag_offsets") >= 20
    assert metric(stats, "store_commit_failures_total") >= 2


def test_a_clock_runs_until_its_row_moves(caplog):
    retries, doubt = Retries(60), Doubt("locked", Cause.CONFLICT)
    for now, row in (0, "a"), (50, "a"), (100, "b"), (150, "b"):
        retries.fail(doubt, {("t", 0): row}, now)
        retries.succeed(lambda *_: True)
    assert [it.levelno for it in caplog.records].count(logging.WARNING) == 2
    with pytest.raises(errors.StoreError, match=": t-0: locked"):
        retries.fail(doubt, {("t", 0): "b", ("t", 1): "c"}, 161)


def test_the_lag_grows_while_the_database_is_down(site, serve):
    class Failing(sqlite3.Connection):
        def commit(self):
            if is_down:
                raise sqlite3.OperationalError("disk I/O error")
            super().commit()

    is_down, site.connect = False, lambda: sqlite3.connect(site.path, factory=Failing)
    serve(stats=(stats := krc.Stats()))
    until(lambda: len(site.saved()) == 20)
    is_down = True
    for _ in range(3):
        site.produce()
        until(lambda: metric(stats, "partition_lag_offsets") == site.end - 20)
        until(lambda: metric(stats, "store_commit_failures_total") > 0)
    is_down = False
    until(lambda: site.saved() == site.records and metric(stats, "partition_lag_offsets") == 0)
    assert metric(stats, "store_commits_total") > 0


@pytest.mark.parametrize("wrong", [('"', 0, 0), ("t", -1, 0), ("t", 0, -1)])
def test_a_saved_offset_is_checked(wrong):
    with pytest.raises(errors.InvalidError):
        krc.Stats().set_saved(*wrong)


def test_a_slow_handler_is_logged_and_may_finish(site, monkeypatch, caplog):
    def handler(db, batches):
        until(lambda: "the handler has not returned" in caplog.text)
        save(db, batches)

    monkeypatch.setattr("krc.sql._watchdog.HUNG_SECONDS", 0.05)
    assert site.catch_up(handler) == site.records


def test_a_handler_that_is_always_slow_is_logged_again_only_if_it_gets_slower(caplog, monkeypatch):
    def calls():
        for seconds in 12, 12, 12, 25:
            with watchdog.watching(None, "slow"):
                clock.now += seconds
                yield False
        yield True

    clock = SimpleNamespace(now=0, monotonic=lambda: clock.now)
    monkeypatch.setattr("krc.sql._watchdog.time", clock)
    watchdog, is_over = Watchdog(bool), calls()
    watchdog._is_over = SimpleNamespace(wait=lambda _: next(is_over))
    watchdog._watch()
    assert [it.partition(";")[0] for it in caplog.messages] == ["slow for 12 s", "slow for 25 s"]


@pytest.mark.parametrize(("period", "warnings"), [(3, 0), (4, 1)])
def test_three_empty_transactions_in_a_row_get_one_warning(site, caplog, period, warnings):
    site.catch_up(lambda db, batches: batches[0][0].offset % period or save(db, batches), records=1)
    assert caplog.text.count("only filters") == warnings


@pytest.mark.parametrize("has_offset", [False, True])
def test_a_first_start_waits_for_a_leader(site, serve, monkeypatch, caplog, has_offset):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    monkeypatch.setattr("krc.sql._start.LEADER_SECONDS", 0.5)
    site.properties["auto.offset.reset"] = "latest"
    for line in "grow t 2", "produce t 1 0 0 k v", "lead t 1 -1", *["commit t 0 20"] * has_offset:
        site.tell(line)
    _, running = serve(retry_seconds=0)
    until(lambda: running.done() or sum(it.startswith("t-1: no l") for it in caplog.messages) > 1)
    site.produce()
    site.tell("lead t 1 1")
    until(lambda: running.done() or site.saved() == [*range(20, 30)])
    assert not running.done(), running.exception()


@pytest.mark.parametrize("start", ["the group's offset", "a new partition"])
def test_a_start_that_needs_no_leader_does_not_wait(site, serve, start):
    if start == "a new partition":
        site.catch_up()
    for line in "grow t 2", "commit t 1 0", "lead t 1 -1":
        site.tell(line)
    site.produce()
    serve()
    until(lambda: site.saved() == site.records)


def test_the_first_advice_after_dropped_tables_repeats_nothing(site):
    site.catch_up()
    site.produce()
    site.query("DROP TABLE krc_checkpoints")
    with pytest.raises(errors.MismatchError) as raised:
        site.catch_up()
    advice = re.search("krc offsets .*?;", str(raised.value))[0]
    script = f'krc() {{ "$0" "$@" -b {site.address}; }}; {advice}'
    subprocess.run(
        ["sh", "-c", script, os.path.abspath(logs.KRC)], cwd=site.path.parent, check=True
    )
    assert site.catch_up() == site.records
