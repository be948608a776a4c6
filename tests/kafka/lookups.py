"""What brokers leave unsaid: that the offset for a time is a marker's, and that a list lacks the
groups of a broker that is down."""
import os
import re
import subprocess
import tempfile
import time
from datetime import datetime, timezone

from common import attempt, check, krc, run, same
from kafka import Helper, Node, free_ports
from processes import wait_until
from rights import SETTINGS
from secure import token

MINUTE = 60_000
GROUPS = [f"group-{i}" for i in range(10)]
BACKFILL = """
import sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "backfill"})
producer.init_transactions()
for first in range(0, 300, 30):
    producer.begin_transaction()
    producer.produce("t", "aborted")
    producer.flush()
    producer.abort_transaction()
    producer.begin_transaction()
    for i in range(first, first + 30):
        producer.produce("t", str(i), timestamp=int(sys.argv[2]) + i * 60_000)
    producer.commit_transaction()
"""
LARGE = """
import sys
from confluent_kafka import Producer
producer = Producer({"bootstrap.servers": sys.argv[1], "transactional.id": "large"})
producer.init_transactions()
def send(partitions, size, time_ms, end):
    producer.begin_transaction()
    for partition in partitions:
        producer.produce("large", bytes(size), partition=partition, timestamp=time_ms)
    producer.flush()
    end()
send([47], 500_000, 10**12 + 9, producer.abort_transaction)
send([46, 47], 1, 10**12 - 9, producer.commit_transaction)
for _ in range(3):
    send(range(48), 500_000, 10**12 + 9, producer.commit_transaction)
"""


class Scene:
    """Two brokers without replicas.  The first is the controller, and has the topic."""

    def __init__(self, folder: str) -> None:
        quorum, one, two, self.users, other = free_ports(5)
        listeners = [{"PLAINTEXT": one, "USERS": self.users, "CONTROLLER": quorum},
                     {"PLAINTEXT": two, "USERS": other}]
        self.nodes = [Node(f"{folder}/{i}", i + 1, roles, f"1@127.0.0.1:{quorum}", listeners[i], 1,
                           more=SETTINGS + "offsets.topic.num.partitions=50\n")
                      for i, roles in enumerate(["broker,controller", "broker"])]
        self.folder, self.admin = folder, ("-b", f"127.0.0.1:{one}")

    def user(self, helper: Helper, name: str, *resources: str) -> tuple[str, ...]:
        helper("acls", *(f"{name},ALLOW,Describe,{one}" for one in ("TOPIC,t", *resources)))
        with open(path := f"{self.folder}/{name}.token", "w") as out:
            out.write(token(3600, name))
        os.chmod(path, 0o600)
        return ("-b", f"127.0.0.1:{self.users}", "-Xsecurity.protocol=SASL_PLAINTEXT",
                "-Xsasl.mechanism=OAUTHBEARER",
                f"-Xsasl.oauthbearer.token.endpoint.url=file://{path}")


def values(*words: str) -> list[int]:
    return [int(value) for value in krc("read", "-e", "-t", "t", *words).split()]


def check_times(s: Scene, helper: Helper) -> None:
    began = int(time.time()) * 1000 - 300 * MINUTE
    subprocess.run(["build/judges/bin/python", "-c", BACKFILL, s.admin[1], str(began)], check=True)
    wait_until("the last marker", lambda: len(values(*s.admin)) == 300)
    start, until = f"@{began + 180 * MINUTE}", f"@{began + 240 * MINUTE}"
    for source in s.admin, ("-d", s.nodes[0].logs):
        same("an hour", [*range(180, 240)], values(*source, "-o", start, "--until", until))
    krc("replay", *s.admin, "-t", "t", "--until", start, "--strict", "--to", f"{s.folder}/out")
    same("a replay", [*range(180)], values("-d", f"{s.folder}/out"))
    moment = datetime.fromtimestamp(int(until[1:]) / 1000, timezone.utc).isoformat()
    krc("offsets", "reset", *s.admin, "-t", "t", "-g", GROUPS[0], "--to-datetime", moment,
        "--execute")
    same("a reset", [*range(240, 300)], values(*s.admin, "-g", GROUPS[0]))
    done = run("offsets", "at", start, *s.user(helper, "looker"), "-t", "t", "-J")
    same("without Read", (0, True, True),
         (done.status, b'"offset":0' in done.out, b"needs Read" in done.err))


def check_large_batches(address: str, helper: Helper) -> None:
    """The broker finds a marker in partition 46, and an aborted batch in partition 47."""
    helper("create", "large", 48)
    subprocess.run(["build/judges/bin/python", "-c", LARGE, address], check=True)
    done = run("offsets", "at", f"@{10**12}", "-b", address, "-t", "large", "-J", "--trace=fetch")
    same("large batches", [b"0"] * 46 + [b"1", b"4"], re.findall(rb'"offset":(\d+)', done.out))
    size = sum(map(int, re.findall(rb"Fetch response .*, (\d+) bytes", done.err)))
    check("bytes of a look-up", None if 0 < size < 5_000_000 else f"{size}")


def exported(user: tuple[str, ...]) -> tuple[int, int]:
    done = run("offsets", "export", *user)
    return done.status, len(done.out.split())


def check_lists(s: Scene, helper: Helper, users: list[tuple[str, ...]]) -> None:
    backup = "backup", *s.admin, "--to", f"{s.folder}/backup"
    for group in GROUPS:
        helper("commit", group, "t", 0, 5)
    same("all groups", [(0, 10), (3, 10), (3, 10)], [exported(user) for user in users])
    s.nodes[1].stop()
    for user in users:
        status, count = exported(user)
        same("some groups", (3, True), (status, 0 < count < 10))
    same("a migration", 3, run("offsets", "migrate", "--all-groups", *s.admin, "--same-offsets",
                               "--to-store", f"{s.folder}/offsets.db").status)
    done = run(*backup)
    check("a backup", None if done.status != 0 and b"groups may be missing" in done.err
          else f"{done.status}: {done.err}")
    same("its records", 300, len(values("-d", backup[-1])))
    s.nodes[1].begin()
    while (result := exported(s.admin))[0] != 0:
        assert s.nodes[1].running()
    same("all groups again", (0, 10), result)
    krc(*backup)


def check_lookups() -> None:
    with tempfile.TemporaryDirectory() as folder:
        s = Scene(folder)
        try:
            s.nodes[0].begin()
            s.nodes[0].ready()
            with Helper(s.admin[1], folder) as helper:
                helper("create", "t", 1)
                users = [s.admin, s.user(helper, "groups", "GROUP,*"),
                         s.user(helper, "topic", "GROUP,group-...", "TOPIC,__consumer_offsets")]
                s.nodes[1].begin()
                s.nodes[1].ready()
                same("a new cluster", [(0, 0), (3, 0), (3, 0)],
                     [exported(user) for user in users])
                attempt("times", check_times, s, helper)
                attempt("lists of groups", check_lists, s, helper, users)
                attempt("large batches", check_large_batches, s.admin[1], helper)
        finally:
            for node in s.nodes:
                node.kill()
