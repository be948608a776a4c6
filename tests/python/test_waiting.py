"""Signals, threads and tasks get their turn while a cluster does not answer."""
import asyncio
import signal
import threading

import pytest

import krc


@pytest.fixture
def consumer(silent):
    with krc.Consumer(silent) as consumer:
        consumer.subscribe("t")
        yield consumer


def interrupt(call):
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_REAL, 0.2)
        call()


def test_ctrl_c(consumer, silent, tmp_path):
    interrupt(consumer.poll)
    interrupt(consumer.partitions)
    assert consumer.poll(0.3) is None
    interrupt(lambda: krc.replay(silent | {"group.id": "g"}, "t", to=tmp_path, join=True))


def test_another_thread_closes(consumer):
    threading.Timer(0.1, consumer.close).start()
    assert list(consumer) == []


def test_a_task_is_cancelled_and_another_closes(consumer):
    async def main():
        with pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(consumer.poll_async(), 0.1)
        assert await consumer.poll_async(0.05) is None
        asyncio.get_running_loop().call_later(0.1, consumer.close)
        return [batch async for batch in consumer]
    assert asyncio.run(main()) == []


def test_tasks_take_turns_although_records_are_ready(source):
    order = []

    async def read(partition):
        with krc.Consumer(source) as consumer:
            consumer.assign("txns", partition)
            async for batch in consumer:
                order.append(batch.partition)

    async def main():
        await asyncio.gather(read(0), read(1))
    asyncio.run(main())
    assert order[:4] == [0, 1, 0, 1]
