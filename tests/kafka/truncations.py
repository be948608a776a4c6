"""Readers of each kind and reset policy meet a moved replica, and then an unclean election.

confluent-kafka is the judge.  Only the election may be reported as a truncation.
"""

import logging
import signal
import sqlite3
import sys
import tempfile
from contextlib import closing
from pathlib import Path

import confluent_kafka
from cluster import Scene, begin
from common import KRC, attempt, run, same, summary
from confluent_kafka import KafkaError, TopicPartition
from elections import ELECTION, is_led
from kafka import Cluster, Helper
from processes import PATIENCE, end_all, start, wait_until

import krc.confluent
import krc.sql

POLICIES = "nearest", "earliest", "latest", "by_duration:PT1H", "none"
LIBRARIES = confluent_kafka, krc.confluent


def produce(scene, topic, *values):
    """Each value is its own key."""
    producer = confluent_kafka.Producer({"bootstrap.servers": scene.source[1], "log_level": 0})
    for value in values:
        producer.produce(topic, value, value)
    assert producer.flush(PATIENCE) == 0
    return list(values)


def named(prefix, count):
    return [f"{prefix}{i}" for i in range(count)]


def move(scene, topic, *replicas):
    scene.helper("reassign", topic, 0, ",".join(map(str, replicas)))
    wait_until(f"a new leader of {topic}", lambda: is_led(scene, topic, replicas[0]), ELECTION)
    scene.wait_for_leader(topic, replicas[0], sorted(map(str, replicas)))


# ---- Readers


def read(scene, topic, store, *flags):
    """Returns the status, the values, and the messages."""
    flags = "-t", topic, "--store", f"{scene.folder}/{topic}-{store}.db", *flags
    done = run("read", "-q", "-e", *([] if "-d" in flags else scene.source), *flags)
    return done.status, done.out.decode().split(), done.err.decode()


def under(policy):
    return f"-Xauto.offset.reset={policy}"


def rows(path, query):
    with closing(sqlite3.connect(path, PATIENCE)) as db:
        try:
            return [value for (value,) in db.execute(query)]
        except sqlite3.OperationalError:  # the table is not there yet
            return None


def save(scene, topic, policy="earliest"):
    """Runs krc.sql, and returns all values that it has ever saved, and how many losses."""

    def handle(db, batches):
        db.execute("CREATE TABLE IF NOT EXISTS saved (value)")
        values = [(bytes(record.value).decode(),) for batch in batches for record in batch]
        db.executemany("INSERT INTO saved VALUES (?)", values)

    path = f"{scene.folder}/{topic}-sql.db"
    properties = {"bootstrap.servers": scene.source[1], "group.id": f"{topic}-sql"}
    properties["auto.offset.reset"] = policy
    has_failed = False
    with krc.sql.Consumer(properties, lambda: sqlite3.connect(path)) as consumer:
        consumer.subscribe(topic, until=krc.PRESENT_END)
        try:
            consumer.run(handle)
        except krc.errors.LostError:
            has_failed = True
    (losses,) = rows(path, "SELECT count(*) FROM krc_losses")
    same("whether krc.sql fails", losses > 0, has_failed)
    return rows(path, "SELECT value FROM saved"), losses


def run_examples(scene, policy, end):
    """Returns the status and the number of records of the daemon, and those of the member."""
    path, file = f"{scene.folder}/example", Path(scene.folder, "daemon.properties")
    settings = f"bootstrap.servers={scene.source[1]}", "group.id=c", f"auto.offset.reset={policy}"
    file.write_text("\n".join(settings))
    examples = Path(KRC).parent / "examples"
    daemon = start(examples / "daemon", f"{path}-d.db", file, "cut")
    member = start(examples / "member_database", "cut", f"{path}-m.db", *settings)
    offsets = "SELECT offset FROM krc_offsets", "SELECT next_offset FROM totals"
    wait_until("the daemon", lambda: rows(f"{path}-d.db", offsets[0]) == [end])
    wait_until("the member", lambda: rows(f"{path}-m.db", offsets[1]) == [end])
    for process in daemon, member:
        process.terminate()
    return [
        (daemon.wait(PATIENCE), *rows(f"{path}-d.db", "SELECT count(*) FROM records")),
        (member.wait(PATIENCE), *rows(f"{path}-m.db", "SELECT records FROM totals")),
    ]


class Client:
    def __init__(self, scene, library, policy, topic, offset):
        self.name, self.truncations = f"{topic}-{library.__name__}-{policy}", 0
        properties = {"bootstrap.servers": scene.source[1], "group.id": self.name, "log_level": 0}
        properties |= {"auto.offset.reset": policy, "enable.auto.commit": False}
        self.consumer = library.Consumer(properties | {"error_cb": self.count})
        self.consumer.assign([TopicPartition(topic, 0, offset)])

    def count(self, error):
        self.truncations += error.code() == KafkaError._LOG_TRUNCATION

    def expect(self, values):
        messages = self.consumer.consume(len(values), PATIENCE)
        same(self.name, values, [message.value().decode() for message in messages])


def clients(scene, topic, offset, policies=("earliest", "latest", "error")):
    return [Client(scene, one, policy, topic, offset) for one in LIBRARIES for policy in policies]


# ---- A sound log


def archive(scene, topic):
    for command in "replay", "backup":
        to = f"{scene.folder}/{command}"
        done = run(command, "-q", "--strict", *scene.source, "-t", topic, "--to", to)
        same(command, (0, b""), (done.status, done.err))


def compact_and_move(scene):
    """Returns the values from offset 20 on.  Broker 2 ends with a new replica."""

    def is_compacted():
        later.extend(produce(scene, "moved", f"filler{len(later)}"))
        return not any(10 <= record["offset"] < 20 for record in scene.java("moved")["moved", 0])

    move(scene, "moved", 1)
    later = produce(scene, "moved", *named("hot", 10))
    wait_until("compaction", is_compacted)
    move(scene, "moved", 2)
    cache = Path(scene.cluster.brokers[2].logs, "moved-0/leader-epoch-checkpoint").read_text()
    same("where the new replica's epochs begin", ["0", "20"], cache.split()[3::2][:2])
    return later


def moved_replica(scene):
    compacted = "cleanup.policy=compact", "segment.ms=100", "min.cleanable.dirty.ratio=0"
    scene.helper("create", "moved", "1,2", *compacted)
    scene.wait_for_leader("moved", 1, ["1", "2"])
    first = produce(scene, "moved", *named("cold", 10))
    move(scene, "moved", 2, 1)
    first += produce(scene, "moved", *named("hot", 10))
    for store in *POLICIES, "folder":
        same(store, (0, first, ""), read(scene, "moved", store))
    for client in clients(scene, "moved", 0):
        client.expect(first)
        client.consumer.commit(asynchronous=False)
        client.consumer.close()
    save(scene, "moved")
    archive(scene, "moved")

    later = compact_and_move(scene)
    for policy in POLICIES:
        same(policy, (0, later, ""), read(scene, "moved", policy, under(policy)))
    logs = scene.cluster.brokers[2].logs
    same("a log directory", (0, later), read(scene, "moved", "folder", "-d", logs)[:2])
    for client in clients(scene, "moved", confluent_kafka.OFFSET_STORED):
        client.expect(later)
        client.consumer.close()
        same(f"{client.name}, truncations", 0, client.truncations)
    same("krc.sql", (first + later, 0), save(scene, "moved"))
    archive(scene, "moved")


def epoch_without_records(scene):
    scene.helper("create", "idle", "1,2")
    scene.wait_for_leader("idle", 1, ["1", "2"])
    produce(scene, "idle", *named("old", 100))
    move(scene, "idle", 2, 1)
    properties = {"bootstrap.servers": scene.source[1], "group.id": "idle-sql", "log_level": 0}
    with closing(confluent_kafka.Consumer(properties)) as other:
        other.commit(offsets=[TopicPartition("idle", 0, 100, leader_epoch=1)], asynchronous=False)
    save(scene, "idle")
    move(scene, "idle", 1, 2)
    same("krc.sql", (produce(scene, "idle", "new"), 0), save(scene, "idle"))


# ---- A truncated log


def check_policies(scene, common, new):
    for policy in POLICIES:
        done = read(scene, "cut", policy, under(policy))
        same(policy, (1, []) if policy == "none" else (3, new), done[:2])
    for policy, values, words in (
        ("earliest", common + new, "repeats offsets 0 to 99"),
        ("latest", [], "skips offsets 100 to 149"),
    ):
        flags = under(policy), "-Xtruncation.reset=policy"
        status, got, messages = read(scene, "cut", f"only-{policy}", *flags)
        same(f"only {policy}", (3, values, True), (status, got, words in messages))


def unclean_election(scene):
    brokers = scene.cluster.brokers
    scene.helper("create", "cut", "1,2", "unclean.leader.election.enable=true")
    scene.wait_for_leader("cut", 1, ["1", "2"])
    common = produce(scene, "cut", *named("common", 100))
    brokers[2].kill()
    scene.wait_for_leader("cut", 1, ["1"])
    first = common + produce(scene, "cut", *named("lost", 20))
    running = clients(scene, "cut", 0, ["earliest", "latest"])
    for client in running:
        client.expect(first)
    for store in *POLICIES, "only-earliest", "only-latest":
        same(store, (0, first), read(scene, "cut", store)[:2])
    save(scene, "cut")
    same("the examples", [(0, 120)] * 2, run_examples(scene, "earliest", 120))

    brokers[1].kill()
    begin(brokers[2])
    wait_until("broker 2 leads", lambda: (scene.describe("cut") or [0])[0] == 2, ELECTION)
    new = produce(scene, "cut", *named("new", 50))
    begin(brokers[1])  # it has the groups
    for client in running:
        client.expect(new)
        client.consumer.close()
    check_policies(scene, common, new)
    same("krc.sql", (first + new, 1), save(scene, "cut", "latest"))
    same("the examples", [(3, 170)] * 2, run_examples(scene, "earliest", 150))


def main():
    logging.disable()  # the clients report each broker that is down
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    try:
        with (
            tempfile.TemporaryDirectory() as folder,
            Cluster(folder) as cluster,
            Helper(cluster.bootstrap, folder) as helper,
        ):
            for part in moved_replica, epoch_without_records, unclean_election:
                attempt(f"truncations: {part.__name__}", part, Scene(cluster, helper, folder))
    finally:
        end_all()
    sys.exit(summary())


main()
