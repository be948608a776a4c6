"""The usual poll, ack and done are made in C, and behave as the others do."""
import gc
import os
import pickle
import signal
import subprocess
import sys
import threading
import time
import weakref
from concurrent.futures import ThreadPoolExecutor

import pytest
from brokers import Cluster, committed
from logs import Record, write_log

import krc


@pytest.fixture
def cluster():
    with Cluster() as started:
        yield started


@pytest.fixture
def waiting(cluster):
    """It has returned a batch, and has no other."""
    cluster.produce()
    with krc.Consumer(cluster.properties) as consumer:
        consumer.join("t")
        consumer.done(consumer.poll())
        assert consumer.poll(0.05) is None
        yield consumer


@pytest.fixture
def singles(tmp_path):
    records = [Record(b"%d" % i, b"k", headers=[(b"n%d" % (i % 3), b"v"), (b"\xff" * 60, None)])
               for i in range(500)]
    logs = write_log(tmp_path / "logs", records, per_batch=1)
    with krc.Consumer({"log.dirs": logs, "offset.store.file": tmp_path / "db"}) as consumer:
        consumer.subscribe("t")
        yield consumer


def test_a_batch_takes_no_other_function_of_the_package(singles):
    called = set()
    singles.poll()
    sys.setprofile(lambda frame, event, _: event == "call" and called.add(frame.f_code.co_name))
    for i in range(1, 400):
        record, = batch = singles.poll()
        assert record.headers == [(f"n{i % 3}", b"v"), ("\udcff" * 60, None)]
        assert (record.key, record.value) == (b"k", b"%d" % i)
        singles.ack(record)
        singles.done(batch)
    sys.setprofile(None)
    assert called == {"poll", "ack", "done"}


def test_nothing_leaks(singles):
    def blocks():
        singles.seek("t", 0, 0)
        for batch in singles:
            assert batch[0].headers and batch.values() and batch.key_bytes()
            (singles.ack if batch.next_offset % 2 else singles.done)(batch)
        gc.collect()
        return sys.getallocatedblocks()
    assert -blocks() + blocks() < 250


@pytest.mark.parametrize("protocol", range(pickle.HIGHEST_PROTOCOL + 1))
def test_a_batch_outlives_its_consumer(source, protocol):
    consumer = krc.Consumer(source)
    consumer.assign("txns", 0)
    batches, reference = [consumer.poll(), consumer.poll()], weakref.ref(consumer)
    del consumer
    assert reference() is None
    for batch, copy in zip(batches, pickle.loads(pickle.dumps(batches, protocol)), strict=True):
        assert (repr(copy), copy.value_bytes()) == (repr(batch), batch.values())


def test_workers_finish_batches(cluster, waiting):
    cluster.produce(300, size=2)
    offsets = []
    with ThreadPoolExecutor(4) as pool:
        while len(offsets) < 600:
            batch = waiting.poll()
            offsets += [record.offset for record in batch]
            pool.submit(waiting.done, batch)
    waiting.leave()
    assert offsets == cluster.records[10:] and committed(cluster.properties) == cluster.end


def test_an_exception_after_the_call_of_c_loses_nothing(singles):
    def profile(_, event, function):
        if event == "c_return" and function.__name__ == "_quick_poll":
            raise KeyboardInterrupt
    singles.done(singles.poll())
    with pytest.raises(KeyboardInterrupt):
        sys.setprofile(profile)
        singles.poll()
    assert {batch[0].offset for batch in singles} == set(range(1, 500))


def test_signals_and_threads_end_a_wait(waiting):
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_REAL, 0.05)
        waiting.poll()
    began = time.monotonic()
    assert waiting.poll(0.6) is None and time.monotonic() - began >= 0.6
    threading.Timer(0.05, waiting.close).start()
    assert waiting.poll() is None


@pytest.mark.filterwarnings("ignore:.*multi-threaded")
def test_a_forked_child_is_refused(singles):
    batch = singles.poll()
    for call in singles.poll, lambda: singles.ack(batch), lambda: singles.done(batch):
        if (child := os.fork()) == 0:
            try:
                call()
            finally:
                os._exit(sys.exc_info()[0] is not krc.errors.StateError)
        assert os.waitpid(child, 0)[1] == 0


def test_free_threaded_python_is_refused_before_the_module_is_loaded():
    program = "import sys; sys.abiflags = 't'; sys.modules['krc._lists'] = None; import krc"
    done = subprocess.run([sys.executable, "-c", program], capture_output=True, text=True)
    assert "ImportError: krc does not support free-threaded" in done.stderr
