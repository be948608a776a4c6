"""Restores into three brokers under kill -9, while requests are delayed, leaders move and a broker
crashes.  Kafka's consumer is the judge.  RESTORES=N sets their number."""
import contextlib
import os
import random
import socket
import subprocess
import tempfile
import threading
import time
from collections import Counter
from pathlib import Path

from common import Running, check, compare, krc, run
from kafka import Helper, ProxiedCluster, Refused
from proxy import Network
from restore import choose_seed, commit_groups, compare_groups, content, read

RESTORES = int(os.environ.get("RESTORES", "3"))
KILLS, PARTITIONS, RECORDS, DELAY = 10, 3, 30_000, 2.0
SMALL = "s", "u"  # topics that share the rounds of "t"
WRITES = {0: 0.01, 22: 0.05, 24: 0.05, 26: 0.2}  # by API key: how often a request is delayed
FORGETFUL = "producer.id.expiration.ms=3000\nproducer.id.expiration.check.interval.ms=100\n"
counts = Counter()


class Delaying(Network):
    """Holds some requests back, and delivers them even if their sender is dead by then."""

    def begin(self, near, far):
        for end in (near, far):
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        for carry in (self.carry_requests, self.carry_responses):
            threading.Thread(target=carry, args=(near, far), daemon=True).start()

    def carry_requests(self, near, far):
        with contextlib.suppress(OSError), near.makefile("rb") as requests:
            while size := requests.read(4):
                frame = requests.read(int.from_bytes(size, "big"))
                if random.random() < WRITES.get(int.from_bytes(frame[:2], "big"), 0):
                    counts["delayed requests"] += 1
                    time.sleep(random.uniform(0, DELAY))
                far.sendall(size + frame)

    def carry_responses(self, near, far):
        with near, far, contextlib.suppress(OSError):
            while piece := far.recv(65536):
                with contextlib.suppress(OSError):
                    near.sendall(piece)
            near.shutdown(socket.SHUT_RDWR)


def move_leader(helper, topic, chance):
    """The topic may not exist yet, and the new leader may be the old one, or not in sync."""
    place = (topic, chance.randrange(PARTITIONS)) if chance.randrange(4) else (
        "__transaction_state", chance.randrange(2))
    with contextlib.suppress(Refused):
        helper("reassign", *place, ",".join(chance.sample("123", 3)))
        helper("elect", *place)
        counts["elections"] += 1


def restore_with_kills(folder, cluster, helper, prefix, chance):
    line = ["restore", "-d", f"{folder}/archive", "--to-bootstrap-server", cluster.proxied,
            "--topic-prefix", prefix, "--store", f"{folder}/store", "--execute",
            "-X", "request.timeout.ms=1000"]
    for life in range(KILLS):
        restore = Running(folder, "restore", *line)
        time.sleep(chance.uniform(0, 0.3))
        move_leader(helper, f"{prefix}t", chance)
        if life == 3 and not counts["broker crashes"]:
            (broker := cluster.brokers[chance.randint(1, 3)]).kill()
            broker.begin()
            counts["broker crashes"] += 1
        with contextlib.suppress(subprocess.TimeoutExpired):
            restore.process.wait(chance.uniform(0, 0.2 * life))
        restore.kill()
        counts["kills"] += restore.process.returncode < 0
        for path in Path(folder).glob("store*") if chance.randrange(4) == 0 else ():
            path.unlink()
    for _ in range(3):  # many delayed requests look like another restore
        if b"was fenced" not in (done := run(*line)).err:
            break
    done.expect(0)


def check_restore_kills():
    chance = random.Random(choose_seed())
    with tempfile.TemporaryDirectory() as folder, ProxiedCluster(folder, FORGETFUL) as cluster, \
            Helper(cluster.bootstrap, folder) as helper, contextlib.ExitStack() as proxies:
        for ports in cluster.proxies.values():
            proxies.enter_context(Delaying(*ports))
        helper("create", "t", "1,2,3;2,3,1;3,1,2")
        helper("abort-twice", "t", 0)
        helper("fill", "t", PARTITIONS, RECORDS)
        for topic in SMALL:
            helper("create", topic, "1,2,3")
            helper("send", topic, 0, 0, 500, 100)
        records, offsets = read(helper, folder, ["t", *SMALL])
        groups = commit_groups(helper, offsets, chance)
        krc("replay", "-b", cluster.bootstrap, "-t", "^[stu]$", "--to", f"{folder}/archive",
            "--format", "segment", "--with-groups")
        for i in range(RESTORES):
            restore_with_kills(folder, cluster, helper, f"{i}.", chance)
        time.sleep(DELAY)
        for i in range(RESTORES):
            restored, ends = read(helper, folder, [f"{i}.{topic}" for topic in ("t", *SMALL)])
            compare("restored", content(records, None, f"{i}."), content(restored))
            compare_groups(helper, groups, records, restored, f"{i}.")
            counts["aborted records and markers"] += sum(
                ends[p]["end"] - len(rows) for p, rows in restored.items())
    print(f"check-brokers: {RESTORES} restores:",
          ", ".join(f"{n} {of}" for of, n in counts.items()))
    check("disturbances", None if counts["kills"] and counts["delayed requests"] else counts)
