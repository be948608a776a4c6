"""Workers, pickle and asyncio, with log directories."""
import asyncio
import logging
import pickle
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor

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
    krc.Consumer(source | {"queued.min.messages": 5}, config_file=tmp_path / "file").close()
    assert "enable.auto.commit, queued.min.messages" in caplog.text
