"""A signal handler may run before any line of Python, and a test may freeze the clock."""

import gc
import itertools
import socket
import sys
import threading
import time

import pytest
from brokers import Cluster
from confluent_kafka import KafkaException, TopicPartition

import krc
from krc.confluent import Consumer


def with_handler(line, handler, call):
    """Runs the handler before that line of the call.  Returns whether the call has so many."""
    lines = itertools.count()

    def trace(_frame, event, _argument):
        if event == "line" and next(lines) == line:
            handler()
        return trace

    sys.settrace(trace)
    try:
        call()
    except KafkaException:
        pass  # nothing is left to commit
    except RuntimeError as error:
        assert str(error) == "Consumer closed"
    finally:
        sys.settrace(None)
    return next(lines) > line


@pytest.mark.parametrize("asynchronous", [False, True])
def test_a_handler_closes_at_any_line_of_a_commit(asynchronous):
    with Cluster() as cluster:
        cluster.produce(1)
        for line in itertools.count():
            one = Consumer(cluster.properties | {"enable.auto.commit": False})
            one.assign([TopicPartition("t", 0, 0), TopicPartition("t", 1, 0)])
            assert one.poll(60).error() is None
            if not with_handler(line, one.close, lambda c=one: c.commit(asynchronous=asynchronous)):
                break
        one.close()
    assert line > 50


@pytest.mark.parametrize("kind", [Consumer, krc.Consumer])
def test_no_python_runs_when_a_closed_consumer_is_freed(kind):
    """The exception of a signal handler that ran there would be dropped."""
    called, threads = [], set(threading.enumerate())
    with Cluster() as cluster:
        consumer = kind(cluster.properties)
        started = set(threading.enumerate()) - threads
        consumer.close()
    for thread in started:
        thread.join()
    gc.collect()
    sys.settrace(lambda frame, *_: called.append(frame.f_code))
    del consumer
    gc.collect()
    sys.settrace(None)
    assert called == []


def test_the_thread_ends_quietly_when_an_exit_shuts_it_out(monkeypatch):
    seen, threads = [], set(threading.enumerate())
    monkeypatch.setattr(threading, "excepthook", seen.append)
    with Cluster() as cluster, Consumer(cluster.properties | {"error_cb": print}) as consumer:
        (thread,) = set(threading.enumerate()) - threads
        consumer._Consumer__client.shut_out_others()
        thread.join()
    assert seen == []


def test_timeouts_end_although_the_clock_is_frozen(monkeypatch):
    monkeypatch.setattr(time, "monotonic", lambda: 1.0)
    with socket.create_server(("127.0.0.1", 0)) as mute:
        properties = {"bootstrap.servers": f"127.0.0.1:{mute.getsockname()[1]}", "group.id": "g"}
        with Consumer(properties) as consumer, pytest.raises(KafkaException):
            consumer.list_topics(timeout=0.2)
        with krc.Consumer(properties) as plain:
            plain.subscribe("t")
            assert plain.poll(0.2) is None
