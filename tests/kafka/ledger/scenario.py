"""Transactions move amounts between accounts, and krc reads them in every way, while brokers,
network, producers and krc itself are disturbed. See README.md."""
import contextlib
import os
import random
import shutil
import signal
import tempfile
import threading
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait

import common
from cluster import Scene
from common import attempt, java_read
from kafka import Helper, ProxiedCluster
from ledger.disturbances import insist, lanes, persist, run_lane, wait_in_sync
from ledger.evidence import query
from ledger.judge import judge
from ledger.readers import (ALL, DISTURBED, KEPT, PARTITIONS, PROTOCOLS, SLEEPER, WITNESS, Reader,
                            readers_of)
from proxy import Switchable

SETTINGS = """\
min.insync.replicas=2
transaction.state.log.min.isr=2
transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
auto.leader.rebalance.enable=false
broker.session.timeout.ms=5000
replica.lag.time.max.ms=5000
connections.max.idle.ms=600000
group.consumer.min.session.timeout.ms=6000
group.consumer.session.timeout.ms=6000
group.consumer.min.heartbeat.interval.ms=1000
group.consumer.heartbeat.interval.ms=1000
log.retention.check.interval.ms=3000
log.cleaner.backoff.ms=3000
log.cleaner.dedupe.buffer.size=4000000
metadata.max.idle.interval.ms=2000
broker.heartbeat.interval.ms=1000
group.coordinator.threads=1
num.network.threads=1
num.io.threads=3
"""
TOPICS = ("ledger 1,2,3;2,3,1;3,1,2;1,3,2",
          "trimmed 2,1,3;3,2,1 internal.segment.bytes=30000",
          "compacted 3,1,2;2,3,1 cleanup.policy=compact segment.ms=10000 "
          "min.cleanable.dirty.ratio=0.01",
          "unclean 1,2 min.insync.replicas=1")


class Ledger(Scene):
    """`clients` is the process with the producers and Kafka's group members, which is killed
    now and then. `helper` is not."""

    def __init__(self, stack, folder, seed):
        cluster = stack.enter_context(ProxiedCluster(folder, SETTINGS))
        super().__init__(cluster, stack.enter_context(Helper(cluster.bootstrap, folder)), folder)
        self.proxies = {node: stack.enter_context(Switchable(*ports))
                        for node, ports in cluster.proxies.items()}
        self.stack, self.seed, self.clients, self.generation = stack, seed, None, 0
        self.failed, self.is_over = threading.Event(), threading.Event()
        self.teams = [readers_of(folder, way, cluster.proxied) for way in DISTURBED]
        self.disturbed = [reader for team in self.teams for reader in team]
        self.witness, self.sleeper = (Reader(folder, way, 0, cluster.bootstrap)
                                      for way in (WITNESS, SLEEPER))
        os.mkdir(f"{folder}/readers")

    def begin_clients(self, seed):
        self.generation += 1
        name = self.generation
        self.clients = self.stack.enter_context(Helper(self.cluster.bootstrap, self.folder))
        self.clients("open-bank", name, seed, f"{self.folder}/journal.{name}")
        self.clients("bank", "work")
        for protocol, settings in PROTOCOLS.items():
            self.clients("member", f"{self.folder}/readers/read-{protocol}.java.{name}",
                         ",".join(KEPT), f"group.id=read-{protocol}", settings,
                         "request.timeout.ms=5000 max.poll.interval.ms=15000")

    def write_everywhere(self):
        for what in ("aborted", "committed", "note"):
            insist(self.helper, "bank", what)

    def dump(self, level):
        """A broker's list of aborted transactions can end too early (elections.py), but not for
        a fetch that reaches the end of the log."""
        insist(self.helper, "read-at-once", level, f"{self.folder}/{level}", *ALL)
        return java_read(f"{self.folder}/{level}")

    def stable_records(self):
        """Kafka's committed records; False while a transaction is open."""
        everything = self.dump("read_uncommitted")[1]
        records, offsets = self.dump("read_committed")
        return all(offsets[p]["end"] == row["end"] for p, row in everything.items()) and records


def prepare(scene):
    """Each reader gets a position before records are deleted: without one, nothing is lost."""
    for topic in TOPICS:
        scene.helper("create", topic)
    scene.helper("request-timeout", 3000)
    scene.helper("open-bank", 0, scene.seed, f"{scene.folder}/journal.0")
    scene.write_everywhere()
    persist("the first transactions", scene.stable_records)
    for reader in (scene.sleeper, *(team[0] for team in scene.teams)):
        if "trimmed" in reader.way.topics:
            reader.run_to_end()
    for _ in range(2):  # more than a deletion keeps
        scene.write_everywhere()
    scene.begin_clients(scene.seed)


def disturb(scene, minutes):
    # the pool lasts to the end, because a process is killed when the thread that started it ends
    pool = scene.stack.enter_context(ThreadPoolExecutor(len(lanes(scene))))
    scene.stack.callback(scene.failed.set)
    running = [pool.submit(run_lane, scene, *lane) for lane in lanes(scene)]
    wait(running, 60 * minutes, FIRST_EXCEPTION)
    scene.is_over.set()
    for lane in wait(running, None, FIRST_EXCEPTION).done:
        lane.result()


def settle(scene):
    """Ends the producers; returns TOPIC, PARTITION -> the offset of the last committed record."""
    scene.clients.kill()
    for topic, count in PARTITIONS.items():
        for partition in range(count):
            wait_in_sync(scene, topic, partition)
    scene.write_everywhere()
    records = persist("the end of all transactions", scene.stable_records)
    return {partition: rows[-1]["offset"] for partition, rows in records.items()}


def committed(scene, reader, partition):
    """With --commit, a replay has both a store and a group: the lower offset counts."""
    way, offsets = reader.way, []
    if way.members > 1 or "--commit" in way.flags:
        offsets.append(int(scene.helper("committed", *partition, way.name)))
    if way.members == 1 and os.path.exists(reader.store):
        offsets += query(reader.store, "SELECT offset FROM offsets "
                         "WHERE topic = ? AND partition = ?", *partition)[0]
    return min(offsets)


def finish(scene, team, last):
    """Readers that follow must reach the end by themselves: a restart would hide a hang."""
    def has_passed(partition):
        if any(reader.has_exited() for reader in team):
            raise SystemExit("a reader has exited after the last disturbance")
        return committed(scene, team[0], partition) > last[partition]

    way = team[0].way
    for reader in team if way.follows else ():
        reader.keep_running()
    for partition in last:
        if way.follows and partition[0] in way.topics:
            persist(f"the end of {partition}", lambda: has_passed(partition))
    for reader in team:
        if reader.running:
            reader.end(signal.SIGINT)
    for reader in team:
        if way.members == 1:
            reader.run_to_end()
        elif way.output != "stdout":
            reader.run_to_end("--recover")


def play(folder, seed, minutes):
    with contextlib.ExitStack() as stack:
        scene = Ledger(stack, folder, seed)
        prepare(scene)
        disturb(scene, minutes)
        last = settle(scene)
        for team in (*scene.teams, [scene.witness], [scene.sleeper]):
            attempt(f"ledger: {team[0].way.name} reaches the end", finish, scene, team, last)


def check_ledger():
    if "EVIDENCE" in os.environ:
        judge(os.environ["EVIDENCE"])
        return
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    minutes = float(os.environ.get("MINUTES", 3))
    folder, failed = tempfile.mkdtemp(prefix="ledger_"), common.failed
    print(f"ledger: SEED={seed} MINUTES={minutes:g}; a failure leaves EVIDENCE={folder}",
          flush=True)
    play(folder, seed, minutes)
    judge(folder)
    if common.failed == failed and "KEEP" not in os.environ:
        shutil.rmtree(folder)
