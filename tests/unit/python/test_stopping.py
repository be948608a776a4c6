"""Skipping, stopping and leaving; test_work_model.py has the rules of unfinished work."""
import asyncio
import shutil
import signal
import subprocess
import sys
import threading

import krc

PLACE = "txns", 0


def test_a_poison_record_in_the_first_batch(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        first = consumer.poll()
        consumer.seek(*PLACE, first[0].offset + 1)
        consumer.done(first)
        for batch in consumer:
            consumer.done(batch)
        consumer.commit()
        assert consumer.position(*PLACE).committed == 189


def test_a_retry_does_not_undo_a_committed_skip(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        first = consumer.poll()
        consumer.seek(*PLACE, 151)
        consumer.commit()
        consumer.retry(first)
        assert consumer.poll()[0].offset == 151


def test_a_later_batch_shows_that_a_dropped_one_holds_commits_back(stored, caplog):
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        first = consumer.poll()
        consumer.done(consumer.poll())
        del first
        consumer.commit()
        consumer.poll()
    assert "nothing is committed beyond offset 3" in caplog.text


def test_a_commit_includes_the_last_marker(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        for batch in consumer:
            consumer.commit(batch)
        assert consumer.position(*PLACE).committed == 189


def test_a_batch_of_a_deleted_topic_commits_nothing(stored, tmp_path):
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        old = consumer.poll()
    shutil.copytree(f"{stored['log.dirs']}/txns-0", tmp_path / "logs/txns-0")
    (tmp_path / "logs/txns-0/partition.metadata").write_text(f"version: 0\ntopic_id: {'B' * 21}A")
    with krc.Consumer(stored | {"log.dirs": tmp_path / "logs"}) as consumer:
        consumer.assign(*PLACE)
        consumer.poll()
        consumer.commit(old)
        assert consumer.position(*PLACE).account.delivered == 0


def test_a_signal_handler_ends_the_loop(stored, silent):
    for properties, records in (stored, 1), (silent, 0):
        with krc.Consumer(properties | {"max.poll.records": 1}) as consumer:
            signal.signal(signal.SIGALRM, lambda *_, stop=consumer.stop: stop())
            consumer.assign(*PLACE)
            signal.setitimer(signal.ITIMER_REAL, 0 if records else 0.05)
            for batch in consumer:
                signal.raise_signal(signal.SIGALRM)
                consumer.commit(batch)
            assert consumer.position(*PLACE).account.delivered == records


def test_iteration_ends_after_leaving(silent):
    with krc.Consumer(silent | {"group.id": "g"}) as consumer:
        consumer.join("t")
        consumer.leave()
        assert list(consumer) == []


def test_closing_commits_finished_work(stored, caplog):
    with krc.Consumer(stored | {"enable.auto.commit": True}) as consumer:
        consumer.assign(*PLACE)
        batch = consumer.poll()
        finished = batch.next_offset
        consumer.done(batch)
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        assert consumer.poll()[0].offset >= finished
    assert "clos" not in caplog.text


def test_finishing_does_not_wait_for_a_commit(stored, monkeypatch):
    entered, may_go_on = threading.Event(), threading.Event()

    def slow_commit(*arguments, real=krc._native.lib.krc_commit):
        entered.set()
        assert may_go_on.wait(60)
        return real(*arguments)

    async def main(consumer):
        first, second = consumer.poll(), consumer.poll()
        commit = asyncio.create_task(consumer.commit_async())
        await asyncio.to_thread(entered.wait)
        consumer.done(second)
        consumer.ack(first)
        may_go_on.set()
        await commit
        await consumer.commit_async()
        assert consumer.position(*PLACE).committed >= second.next_offset
    monkeypatch.setattr(krc._native.lib, "krc_commit", slow_commit)
    with krc.Consumer(stored) as consumer:
        consumer.assign(*PLACE)
        asyncio.run(main(consumer))


def test_the_worker_service_sets_poison_records_aside(stored, tmp_path):
    def run():
        settings = [f"{name}={value}" for name, value in stored.items()]
        return subprocess.check_output([sys.executable, "examples/worker_service.py", "txns",
                                        tmp_path / "dead", *settings]).splitlines()
    printed, dead = run(), (tmp_path / "dead").read_text()
    assert dead and len(printed) + len(dead.splitlines()) == 228
    assert (run(), (tmp_path / "dead").read_text()) == ([], dead)
