"""Leaders that lack a part of the log, or of the list of aborted transactions; and brokers that
are suspended while krc commits."""
import base64
import os
import signal
import sqlite3
import tempfile
import time

from cluster import BASE64, Scene, begin, check_stored, elect
from common import Running, attempt, check, compare, differ, run
from kafka import Cluster, Helper, Refused
from processes import wait_until

ELECTION = 120  # seconds: a leader out of sync is elected last of all
REQUEST_TIMEOUT_MS = 10000


def suspend(broker):
    broker.process.send_signal(signal.SIGSTOP)


def resume(broker):
    broker.process.send_signal(signal.SIGCONT)


def rely_on(scene, number):
    """Gives the admin client only this bootstrap server, before another broker is suspended."""
    scene.helper("request-timeout", REQUEST_TIMEOUT_MS, number)


def is_led(scene, topic, leader):
    """Elects the preferred leader; returns whether it leads now."""
    try:
        elect(scene, topic)
    except Refused:
        pass
    return (scene.describe(topic) or [0])[0] == leader


def two_unclean(scene):
    """krc reads 0-9. Broker 1 alone has 10-19 when broker 2 becomes leader, and krc reads 10-24
    from broker 2. Then broker 1 leads again, with its 10-19, and writes 20-24."""
    brokers = scene.cluster.brokers
    scene.helper("create", "twice", "1,2", "unclean.leader.election.enable=true",
                 "min.insync.replicas=1")
    scene.wait_for_leader("twice", 1, ["1", "2"])
    scene.helper("send", "twice", 0, 0, 10, 10)
    check_stored("twice", scene, range(10))
    brokers[2].kill()
    scene.wait_for_leader("twice", 1, ["1"])
    scene.helper("send", "twice", 0, 100, 10, 10)
    brokers[1].kill()
    begin(brokers[2])
    wait_until("broker 2 leads", lambda: (scene.describe("twice") or [0])[0] == 2, ELECTION)
    scene.helper("send", "twice", 0, 200, 15, 10)
    check_stored("twice", scene, range(10, 25))
    brokers[2].kill()
    begin(brokers[1])
    wait_until("broker 1 leads", lambda: (scene.describe("twice") or [0])[0] == 1, ELECTION)
    scene.helper("send", "twice", 0, 300, 5, 10)
    check_stored("twice", scene, range(10, 25), 3)
    with sqlite3.connect(f"{scene.folder}/twice.db") as db:
        check("twice, resets", differ([(25, 10, 2)], db.execute(
            "SELECT from_offset, to_offset, history FROM resets").fetchall()))
        check("twice, histories", differ([(1, 0, 25), (2, 10, 25)], db.execute(
            "SELECT history, from_offset, to_offset FROM histories").fetchall()))
    scene.check_whole("twice", scene.java("twice"))
    begin(brokers[2])


def hidden_abort(scene):
    """A follower appends two aborted transactions of a producer in one fetch, before another one
    that stays open. Its index hides the second, which Java's consumer then delivers."""
    brokers = scene.cluster.brokers
    rely_on(scene, 1)
    scene.helper("create", "hidden", "1,2", "min.insync.replicas=1")
    scene.wait_for_leader("hidden", 1, ["1", "2"])
    suspend(brokers[2])
    try:
        scene.wait_for_leader("hidden", 1, ["1"])
        scene.helper("abort-twice", "hidden", 0)
        scene.helper("send", "hidden", 0, 0, 245, 1000)
        # The next batch needs an entry in the offset index, which takes 4 KiB before it.
        scene.helper("send", "hidden", 0, 245, 1, 5000)
        scene.helper("open", "hidden", 0, 1)
    finally:
        resume(brokers[2])
    scene.wait_for_leader("hidden", 1, ["1", "2"])
    scene.helper("reassign", "hidden", 0, "2,1")
    wait_until("broker 2 leads", lambda: is_led(scene, "hidden", 2), ELECTION)
    aborted = base64.b64encode(b"aborted:").decode()[:8]
    for _ in range(5):  # Java may be sent to the leader before, whose index is right
        java = scene.java("hidden")["hidden", 0]
        want = [record for record in java if not record["value"].startswith(aborted)]
        if len(want) < len(java):
            break
        time.sleep(1)
    check("hidden, Java's consumer delivers aborted records",
          differ([4], [len(java) - len(want)]))
    compare("hidden", {("hidden", 0): want}, scene.read("hidden").expect(0).records())
    folder = run("read", "-q", "-d", brokers[2].logs, "-t", "hidden", *BASE64).expect(0)
    compare("hidden, in the folder", {("hidden", 0): want}, folder.records())
    done = scene.read("hidden", "-X", "max.partition.fetch.bytes=1").expect(3)
    done.expect_word("misjudged")
    verified = run("verify", "-d", brokers[2].logs, "-t", "hidden").expect(1)
    fault = "hides the aborted transaction of producer"
    check("hidden, verified", None if fault in verified.out.decode() else verified.out.decode())


def replaced_leader(scene):
    """Broker 1 sleeps while broker 2 takes over, and krc reads 10-19 from broker 2. Broker 1 wakes
    up, cannot reach the controller, and tells the next krc that it leads a log which ends at 10."""
    brokers, controller = scene.cluster.brokers, scene.cluster.controller
    rely_on(scene, 2)
    scene.helper("create", "replaced", "1,2", "min.insync.replicas=1")
    scene.wait_for_leader("replaced", 1, ["1", "2"])
    scene.helper("send", "replaced", 0, 0, 10, 10)
    suspend(brokers[1])
    try:
        scene.wait_for_leader("replaced", 2, ["2"])
        # Kafka's producer can keep waiting for a suspended broker that it knows.
        with Helper(f"127.0.0.1:{brokers[2].port}", scene.folder) as helper:
            helper("send", "replaced", 0, 10, 10, 10)
        check_stored("replaced", scene, range(20))
        suspend(controller)
        resume(brokers[1])
        for start in (["--store", f"{scene.folder}/replaced.db"], ["-o", "20"]):
            done = run("read", "-b", f"127.0.0.1:{brokers[1].port}", "-t", "replaced", "-e",
                       *start, *BASE64).expect(0)
            check(f"replaced, {start[0]}", differ({}, done.records()))
    finally:
        resume(controller)
        resume(brokers[1])
    scene.wait_for_leader("replaced", 2, ["1", "2"])


def asleep(scene):
    """All brokers are suspended during a commit: krc reports that, continues, and ends when it
    is asked to."""
    brokers = scene.cluster.brokers
    begin(brokers[3])
    scene.helper("create", "asleep", "1,2;2,3;3,1")
    for partition in range(3):
        scene.helper("send", "asleep", partition, 0, 100, 10)
    for i in range(3):
        reader = Running(scene.folder, f"asleep-{i}", "read", *scene.source, "-t", "asleep", "-g",
                         f"asleep-{i}", "--commit", "-X", "request.timeout.ms=6000",
                         "-X", "default.api.timeout.ms=11500",
                         "-X", "auto.commit.interval.ms=4000")
        reader.wait_for("what is to be committed", 300)
        for broker in brokers.values():
            suspend(broker)
        try:
            wait_until("a word of it", lambda: "respon" in reader.done().err.decode(), 30)
            time.sleep(12)  # longer than an answer is waited for
            check("it goes on", None if reader.process.poll() is None else "it has ended")
            reader.interrupt().expect(0, 1)
        finally:
            for broker in brokers.values():
                resume(broker)


PARTS = (two_unclean, hidden_abort, replaced_leader, asleep)


def check_elections():
    wanted = os.environ.get("PARTS", "").split()
    with tempfile.TemporaryDirectory() as folder, Cluster(folder) as cluster, \
            Helper(cluster.bootstrap, folder) as helper:
        scene = Scene(cluster, helper, folder)
        for part in PARTS:
            if not wanted or part.__name__ in wanted:
                # A new admin client: the last one has forgotten the brokers that were suspended.
                helper("request-timeout", REQUEST_TIMEOUT_MS)
                attempt(f"elections: {part.__name__}", part, scene)
