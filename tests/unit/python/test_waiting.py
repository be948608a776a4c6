"""Signals, threads and tasks get their turn while a cluster does not answer."""
import asyncio
import contextlib
import itertools
import signal
import subprocess
import sys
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


@pytest.mark.parametrize("method, words", [("close", "interrupted"), ("commit", "in a call")])
def test_a_signal_handler_during_a_long_call(consumer, monkeypatch, method, words):
    def load_topics(*arguments, real=krc._native.lib.krc_load_topics):
        signal.setitimer(signal.ITIMER_REAL, 0.05)
        return real(*arguments)
    monkeypatch.setattr(krc._native.lib, "krc_load_topics", load_topics)
    signal.signal(signal.SIGALRM, lambda *_: getattr(consumer, method)())
    with pytest.raises(krc.Error, match=words):
        consumer.partitions()
    assert consumer.ended == (method == "close")


def poll_with_handler(consumer, moment, handler):
    """Runs `handler` at the beginning or end of a call inside the poll, as Python does with a
    signal handler.  Returns whether the poll had that many moments."""
    moments = itertools.count()

    def profile(frame, event, _):
        is_inside = frame.f_globals["__name__"].startswith("krc") and frame.f_code.co_name != "poll"
        if is_inside and event != "c_call" and next(moments) == moment:
            handler()
    with contextlib.suppress(ZeroDivisionError):
        sys.setprofile(profile)
        consumer.poll()
        sys.setprofile(None)
    return next(moments) > moment


@pytest.mark.parametrize("closes", [True, False], ids=["closes", "raises"])
def test_a_signal_handler_at_each_moment_of_a_poll(source, closes):
    for moment in itertools.count():
        with krc.Consumer({"log.dirs": source["log.dirs"] + "/txns-0"}) as consumer:
            consumer.assign("txns", 0)
            batches = iter(consumer)
            if not poll_with_handler(consumer, moment, consumer.close if closes else lambda: 1 / 0):
                break
            assert sum(map(len, batches)) == (0 if closes else 106)
    assert moment > 5


def test_close_ends_the_call_of_a_cancelled_task(consumer):
    async def main():
        with consumer, pytest.raises(asyncio.TimeoutError):
            await asyncio.wait_for(asyncio.to_thread(consumer.partitions), 0.2)
    asyncio.run(main())


def output_of(program, properties):
    begin = f"import atexit, krc, os, sys\nconsumer = krc.Consumer({properties})\n"
    return subprocess.check_output([sys.executable, "-c", begin + program], text=True)


def test_a_forked_child_cannot_take_records(source):
    assert "parent process" in output_of("""if os.fork() == 0:
        sys.stderr = sys.stdout
        consumer.poll()""", source)


def test_a_forked_child_exits_after_a_name_was_looked_up():
    assert output_of("""consumer.subscribe("t")
consumer.poll(0.1)
if os.fork() != 0:
    print(os.wait()[1])""", {"bootstrap.servers": "localhost:1"}) == "0\n"


def test_a_call_when_no_thread_can_start(source):
    assert output_of("""import threading
threading.stack_size(sys.maxsize // 2)
atexit.register(lambda: print(len(consumer.partitions("txns"))))""", source) == "2\n"


def test_position_before_the_group_has_answered(silent):
    with krc.Consumer(silent | {"group.id": "g"}) as consumer:
        consumer.assign("t", 0)
        position = consumer.position("t", 0)
    assert (position.committed, position.committed_is_known) == (None, False)
