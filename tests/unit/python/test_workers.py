"""Workers, pickle and asyncio, with log directories."""
import asyncio
import copy
import logging
import pickle
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor

import logs
import pytest

import krc

PLACE = "txns", 0


@pytest.fixture
def consumer(stored):
    with krc.Consumer(stored) as opened:
        opened.assign(*PLACE)
        yield opened


def commit(consumer):
    consumer.commit()
    return consumer.position(*PLACE).committed or 0


def test_the_finished_prefix_is_committed(consumer):
    first, second, third, fourth = (consumer.poll() for _ in range(4))
    consumer.done(fourth)
    consumer.done(second)
    assert commit(consumer) == first[0].offset
    consumer.done(first)
    assert commit(consumer) == third[0].offset
    consumer.retry(third)
    assert consumer.poll().offsets() == third.offsets()


def test_a_seek_does_not_pass_a_batch_that_a_worker_has(consumer):
    first, second = consumer.poll(), consumer.poll()
    consumer.seek(*PLACE, second[0].offset)
    assert commit(consumer) == 0
    consumer.ack(first)
    assert commit(consumer) == second[0].offset


def test_a_loop_may_seek_past_its_batch(consumer):
    for batch in consumer:
        end = batch.next_offset
    consumer.seek(*PLACE, end)
    assert commit(consumer) == end


def test_batches_go_to_other_processes(consumer):
    batches = list(consumer)
    with ProcessPoolExecutor(1) as pool:
        assert list(pool.map(krc.Batch.value_bytes, batches)) == [b.value_bytes() for b in batches]
    record = pickle.loads(pickle.dumps(batches[0][-1]))
    assert (record.offset, record.value) == (batches[0][-1].offset, batches[0][-1].value)
    with pytest.raises(krc.errors.InvalidError):
        consumer.done(record.batch)
    with pytest.raises(TypeError, match="each process"):
        pickle.dumps(consumer)


def test_errors_are_pickled_whole(silent):
    with krc.Consumer(silent | {"default.api.timeout.ms": 1}) as opened, \
            pytest.raises(TimeoutError) as raised:
        opened.partitions()
    copy = pickle.loads(pickle.dumps(raised.value))
    assert (str(copy), copy.level) == (str(raised.value), logging.WARNING)


def test_a_handler_may_wait_for_workers(stored):
    batches, acknowledged = [], []
    def wait_for_workers(_):
        acknowledged.extend(pool.map(opened.ack, batches, timeout=20))
    with ThreadPoolExecutor(1) as pool, krc.Consumer(stored, on_event=wait_for_workers) as opened:
        opened.subscribe(["txns"])
        assert PLACE in opened.assignment()
        while batch := opened.poll(None):
            batches.append(batch)
    assert acknowledged


def test_timeouts_end_neither_an_iteration_nor_a_handler(source):
    begun, ended = [], []
    async def slow(event):
        begun.append(event)
        await asyncio.sleep(0.05)
        ended.append(event)

    async def count():
        async with krc.Consumer(source, on_event=slow) as opened:
            opened.subscribe("txns")
            batches, records = aiter(opened), 0
            while True:
                try:
                    records += len(await asyncio.wait_for(anext(batches), 0.01))
                except asyncio.TimeoutError:
                    continue
                except StopAsyncIteration:
                    return records
    assert asyncio.run(count()) == 228
    assert begun and begun == ended
    with krc.Consumer(source, on_event=slow) as opened, pytest.raises(TypeError, match="async"):
        opened.subscribe("txns")
        list(opened)


def test_no_property_is_ignored_silently(source, tmp_path, caplog):
    (tmp_path / "file").write_text("enable.auto.commit=true\n")
    more = {"queued.min.messages": 5, "offset.store.file": tmp_path / "offsets.db"}
    with krc.Consumer(source | more, config_file=tmp_path / "file") as opened:
        opened.subscribe("txns")
        opened.poll(1)
    assert "no effect in krc: queued.min.messages" in caplog.text
    assert "a properties file cannot turn on enable.auto.commit" in caplog.text


def test_a_slice_of_an_old_batch_acknowledges_nothing_past_a_retry(consumer):
    first, second = consumer.poll(), next(it for it in consumer if len(it) > 1)
    consumer.retry(first)
    again = [next(it for it in consumer if it.next_offset >= second.next_offset)]
    for done in second[:1], second[:2][:1], second[:2][0]:
        consumer.ack(done)
        assert commit(consumer) <= first[0].offset
    consumer.ack(again[0][:1])
    assert commit(consumer) == second[0].offset + 1


def test_a_pickled_record_or_slice_contains_only_its_own_bytes(tmp_path):
    records = [logs.Record(b"%04d" % n * 250 if n % 3 else None, b"k%d" % n) for n in range(99)]
    logs.write_log(tmp_path, records, per_batch=99)
    with krc.Consumer({"log.dirs": tmp_path}) as opened:
        opened.assign("t", 0)
        batch = opened.poll()
    for record in batch:
        same = pickle.loads(pickled := pickle.dumps(record))
        assert len(pickled) < 1600 and copy.copy(record).batch is batch
        for name in "offset", "next_offset", "timestamp_ms", "key", "value", "headers":
            assert getattr(same, name) == getattr(record, name)
    for part in batch[40:43], batch[40:][:3], batch[:0]:
        same = pickle.loads(pickled := pickle.dumps(part))
        assert len(pickled) < 3000 and same.next_offset == part.next_offset
        assert (same.keys(), same.values()) == (part.keys(), part.values())


def test_pickled_records_keep_their_headers(source):
    with krc.Consumer(source) as opened:
        opened.subscribe("txns")
        records = [record for batch in opened for record in batch if record.headers][:50]
    assert records and [pickle.loads(pickle.dumps(r)).headers for r in records] == [
        record.headers for record in records
    ]
