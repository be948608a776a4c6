"""close(), the collector and the interpreter's exit come in any order.

ending.py runs on both libraries, and each must print and commit what the table says.
"""

import json
import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import confluent_kafka
import pytest
from brokers import Cluster, committed
from confluent_kafka import OFFSET_INVALID, TopicPartition

PATIENCE = 120
LIBRARIES = "confluent_kafka", "krc.confluent"
NO_TIMER = {"auto.offset.reset": "earliest", "auto.commit.interval.ms": 3_600_000}
ENDINGS = [
    f"{when} {what} {cycle}"
    for when in ("exit", "collected")
    for what in ("closes", "commits", "commits waits", "closed", "forgets")
    for cycle in ("plain", "cycle")
] + ["collected elsewhere cycle", "exit daemon", "exit daemon commits", "exit daemon forgets"]


def python(*arguments):
    command = sys.executable, "-Xdev", *arguments
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    return done.returncode, done.stdout, done.stderr


def end(library, config, ending):
    return python("tests/confluent/ending.py", library, json.dumps(config), *ending.split())


@pytest.fixture(scope="module")
def outcomes():
    """The programs run side by side, because each waits three seconds for the mock's group."""

    def run(library, ending):
        config = NO_TIMER | {"bootstrap.servers": server, "group.id": f"{library} {ending}"}
        result = end(library, config, ending)
        with closing(confluent_kafka.Consumer(config)) as judge:
            return *result, judge.committed([TopicPartition("t", 0)], PATIENCE)[0].offset

    mock = confluent_kafka.Producer({"test.mock.num.brokers": 1})
    (broker,) = mock.list_topics("t", PATIENCE).brokers.values()
    server = f"{broker.host}:{broker.port}"
    for _ in range(20):
        mock.produce("t", "x", partition=0)
    mock.flush(PATIENCE)
    with ThreadPoolExecutor(12) as pool:
        yield {(one, it): pool.submit(run, one, it) for it in ENDINGS for one in LIBRARIES}


@pytest.mark.parametrize("library", LIBRARIES)
@pytest.mark.parametrize("ending", ENDINGS)
def test_an_ending(outcomes, library, ending):
    closes = "forgets" not in ending
    says = "revoked True\n" * (closes and "cycle" in ending) + "destroyed\n"
    assert outcomes[library, ending].result() == (0, says, "", 10 if closes else OFFSET_INVALID)


@pytest.mark.parametrize("ending", ["exit commits", "collected cycle", "exit forgets"])
def test_the_trace_the_statistics_and_a_store_last_until_the_end(tmp_path, ending):
    with Cluster() as cluster:
        cluster.produce(2)
        config = cluster.properties | NO_TIMER | {"offset.store.file": str(tmp_path / "db")}
        more = {"debug": "all", "statistics.interval.ms": 1}
        status, out, err = end("krc.confluent", config | more, ending)
    assert status == 0 and out.endswith("destroyed\n") and "Traceback" not in err, err
    assert committed(config) == (None if "forgets" in ending else 10)


def test_a_closed_consumers_slow_thread_does_not_keep_destructors_from_running():
    program = """
import json, sys, threading, time
from krc.confluent import Consumer

class Wrapper:
    def __del__(self):
        print("destroyed")

def dawdle(frame, *_):
    if frame.f_code.co_name == "close":
        is_closing.set()
        time.sleep(0.05)

wrapper, is_closing = Wrapper(), threading.Event()
threading.settrace(dawdle)
consumer = Consumer(json.loads(sys.argv[1]))
consumer.close()
threading.settrace(None)
is_closing.wait(90)
"""
    with Cluster() as cluster:
        assert python("-c", program, json.dumps(cluster.properties)) == (0, "destroyed\n", "")


def test_an_exit_does_not_wait_for_a_commit_to_a_silent_broker():
    program = """
import json, os, signal, sys, threading, time
from krc.confluent import Consumer, TopicPartition

consumer = Consumer(json.loads(sys.argv[1]))
consumer.assign([TopicPartition("t", 0)])
consumer.poll(90)
os.kill(int(sys.argv[2]), signal.SIGSTOP)
threading.Thread(target=consumer.commit, kwargs={"asynchronous": False}, daemon=True).start()
time.sleep(0.2)
"""
    with Cluster() as cluster:
        cluster.produce()
        config = cluster.properties | NO_TIMER | {"default.api.timeout.ms": 3_600_000}
        try:
            result = python("-c", program, json.dumps(config), str(cluster.process.pid))
        finally:
            os.kill(cluster.process.pid, signal.SIGCONT)
    assert result == (0, "", "")


def test_what_a_daemon_thread_has_not_received_is_not_committed():
    program = """
import atexit, json, sys, threading, time
atexit.register(lambda: (thread.join(), consumer.close()))  # it runs after krc's own function
from krc.confluent import Consumer

consumer = Consumer(json.loads(sys.argv[1]))
consumer.subscribe(["t"])
consumer.consume(3, 90)
(thread := threading.Thread(target=consumer.consume, args=[100], daemon=True)).start()
time.sleep(0.2)
"""
    with Cluster() as cluster:
        cluster.produce()
        assert python("-c", program, json.dumps(cluster.properties | NO_TIMER)) == (0, "", "")
        assert committed(cluster.properties) == 3


@pytest.mark.parametrize("last_line, expected", [("1 / 0", 3), ("", 4)])
def test_close_at_exit_does_not_commit_the_message_that_has_ended_the_program(last_line, expected):
    program = """
import atexit, json, sys
from krc.confluent import Consumer

consumer = Consumer(json.loads(sys.argv[1]))
atexit.register(consumer.close)
consumer.subscribe(["t"])
consumer.consume(3, 90)
consumer.poll(90)
"""
    with Cluster() as cluster:
        cluster.produce()
        python("-c", program + last_line, json.dumps(cluster.properties | NO_TIMER))
        assert committed(cluster.properties) == expected
