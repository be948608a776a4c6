"""If krc is blocked, each command must report the cause within ten seconds."""
import os
import signal
import tempfile
import time

from common import Running, attempt, check
from kafka import Broker, Cluster, Helper
from processes import wait_until
from proxy import Shears

WORDS_IN, PATIENCE = 10, 25  # seconds
GROUP_PARTITIONS = 2  # offsets.topic.num.partitions of kafka.py
LITTLE = 300  # bytes: not even the first answer comes through


def said(folder, symptom, words, *arguments):
    """The time until krc reports it."""
    begun = time.monotonic()
    running = Running(folder, f"stall-{begun}", *arguments)
    try:
        wait_until(words, lambda: words in running.done().err.decode(), PATIENCE)
        seconds = time.monotonic() - begun
        check(f"{symptom}, {arguments[0]}: within {WORDS_IN} s",
              None if seconds <= WORDS_IN else f"after {seconds:.1f} s")
        if "STALLS" in os.environ:
            print(f"{symptom} | {arguments[0]} | {words} | {seconds:.1f} s")
    except SystemExit:
        check(f"{symptom}, {arguments[0]}: {words}", running.done().err.decode()[-1000:])
    finally:
        running.process.kill()
        running.process.wait()


def commands(folder, name, bootstrap):
    source = ["-b", bootstrap]
    return (["read", *source, "-t", "t"],
            ["replay", *source, "-t", "t", "--to", f"{folder}/{name}"],
            ["topics", *source],
            ["txns", *source, "-t", "t"],
            ["offsets", "list", *source, "-g", "g"])


def a_wrong_address(folder, broker):
    """Nothing listens at the advertised address."""
    for command in commands(folder, "wrong", f"127.0.0.1:{broker.proxied}"):
        said(folder, "a wrong address", "advertised.listeners", *command)


def a_wire_that_is_cut(folder, broker):
    with Shears(broker.proxy, broker.proxied, LITTLE):
        for command in commands(folder, "cut", f"127.0.0.1:{broker.proxy}"):
            said(folder, f"cut every {LITTLE} bytes",
                 "the broker closed the connection during a response", *command)


def a_broker_that_sleeps(folder, broker):
    broker.node.process.send_signal(signal.SIGSTOP)
    for command in commands(folder, "sleeps", broker.bootstrap):
        said(folder, "a broker asleep", "connected, but no response", *command)
    broker.node.process.send_signal(signal.SIGCONT)


def a_leader_that_falls_asleep(folder, broker):
    running = Running(folder, "falls", "read", "-b", broker.bootstrap, "-t", "t")
    running.wait_for("its records", 10)
    broker.node.process.send_signal(signal.SIGSTOP)
    begun = time.monotonic()
    wait_until("it is told", lambda: "no response" in running.done().err.decode(), PATIENCE)
    seconds = time.monotonic() - begun
    broker.node.process.send_signal(signal.SIGCONT)
    check("a leader that falls asleep", None if seconds <= WORDS_IN else f"after {seconds:.1f} s")
    running.interrupt().expect(0)


def a_pattern_without_topics(folder, broker):
    for protocol in ("classic", "consumer"):
        said(folder, f"no topic, {protocol}", "no topic matches the pattern", "read", "-b",
             broker.bootstrap, "-t", "^none", "-g", "g", "--join", "-X",
             f"group.protocol={protocol}")


# ---- Three brokers

def partition_of_group(group):
    """The partition of __consumer_offsets for a group, by Java's hash of its name."""
    number = 0
    for letter in group:
        number = (31 * number + ord(letter)) & 0xffffffff
    return (number & 0x7fffffff) % GROUP_PARTITIONS


def a_coordinator_that_sleeps(folder, cluster, helper):
    """No other broker can take over."""
    helper("create", "kept", "1;1")
    helper("commit", "warm", "kept", 0, 0)  # now there is __consumer_offsets
    partition = partition_of_group("g")
    helper("reassign", "__consumer_offsets", partition, "2")
    wait_until("broker 2 coordinates", lambda: helper(
        "describe", "__consumer_offsets", partition).split(" ") == ["2", "2", "2"], PATIENCE)
    cluster.brokers[2].process.send_signal(signal.SIGSTOP)
    source = ["-b", f"127.0.0.1:{cluster.brokers[1].port}", "-g", "g"]
    for command in (["read", *source, "-t", "kept", "--join"], ["offsets", "list", *source]):
        said(folder, "a coordinator asleep", "coordinator of group g", *command)
    cluster.brokers[2].process.send_signal(signal.SIGCONT)


def a_leader_that_is_stopped(folder, cluster, helper):
    """The partition has no other replica."""
    helper("create", "led", "2;2")
    helper("send", "led", 0, 0, 10, 10)
    cluster.brokers[2].kill()
    source = ["-b", f"127.0.0.1:{cluster.brokers[1].port}", "-t", "led"]
    for command in (["read", *source], ["replay", *source, "--to", f"{folder}/led"]):
        said(folder, "a leader that is stopped", "no leader", *command)


def check_cluster_stalls(folder):
    with Cluster(folder) as cluster, Helper(cluster.bootstrap, folder) as helper:
        for part in (a_coordinator_that_sleeps, a_leader_that_is_stopped):
            attempt(f"stalls: {part.__name__}", part, folder, cluster, helper)


def check_stalls():
    with tempfile.TemporaryDirectory() as folder:
        check_cluster_stalls(folder)
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        helper("create", "t", 1)
        helper("send", "t", 0, 0, 10, 10)
        for part in (a_wrong_address, a_wire_that_is_cut, a_pattern_without_topics,
                     a_broker_that_sleeps, a_leader_that_falls_asleep):
            attempt(f"stalls: {part.__name__}", part, folder, broker)
