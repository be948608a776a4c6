"""A streams group (KIP-1071) of Kafka Streams, and a share group (KIP-932): in the cluster, and in
its log directory."""
import json
import subprocess

from common import check, differ, krc, run
from processes import PATIENCE, java, start, wait_until

SETTINGS = """\
group.streams.initial.rebalance.delay.ms=0
group.streams.heartbeat.interval.ms=500
group.streams.min.heartbeat.interval.ms=500
share.coordinator.state.topic.replication.factor=1
share.coordinator.state.topic.min.isr=1
share.coordinator.state.topic.num.partitions=1
"""
REPARTITION = "app-keyed-repartition"


def rows(*arguments):
    return [json.loads(line) for line in run("offsets", *arguments, "-J").out.splitlines()]


def groups(source):
    return {row["group"]: [row["type"], row["state"], row["members"]]
            for row in rows("groups", *source) if row["group"] in ("app", "queue")}


def has_read_all(source):
    return sum(row["committedOffset"] or 0 for row in rows("list", *source, "-g", "app")) == 40


def check_running(source):
    check(f"{source[0]}, the groups", differ(
        [{"app": ["streams", "Stable", 1], "queue": ["share", "Stable", 1]}], [groups(source)]))
    check(f"{source[0]}, the tasks", differ(
        [[topic, partition, 0, True] for topic in (REPARTITION, "words") for partition in (0, 1)],
        [[row["topic"], row["partition"], row["lag"], "StreamThread" in row["clientId"]]
         for row in rows("list", *source, "-g", "app")]))
    check(f"{source[0]}, the export", differ(
        [b"app,words,0,10", b"app,words,1,10"],
        krc("offsets", "export", *source, "-t", "words").split()))
    for action in ("list", "export"):
        run("offsets", action, *source, "-g", "queue").expect(1).expect_word("is a share group")
    check(f"{source[0]}, a share group by its name", differ(
        ["share"], [row["type"] for row in rows("groups", *source, "-g", "queue")]))


def check_changes(cluster, application):
    reset = ["offsets", "reset", *cluster, "-t", "words", "--to-earliest", "--execute", "-g"]
    run(*reset, "app").expect(1).expect_word("has active members")
    run(*reset, "queue").expect(1).expect_word("is a share group")
    application.stdin.close()
    application.wait(PATIENCE)
    wait_until("an empty group", lambda: groups(cluster)["app"] == ["streams", "Empty", 0])
    migrate = ["offsets", "migrate", *cluster, "--to-bootstrap-server", cluster[1], "-t", "words",
               "--execute"]
    krc(*migrate, "-g", "app", "--to-group", "saved")
    krc(*reset, "app")
    krc(*migrate, "-g", "saved", "--to-group", "app")
    check("migrated from and to a streams group", differ(
        [b"words,0,10", b"words,1,10"],
        krc("offsets", "export", *cluster, "-g", "app", "-t", "words").split()))
    check("it still is one", differ(["streams"], groups(cluster)["app"][:1]))


def check_group_types(broker, helper, folder, version):
    cluster = ["-b", broker.bootstrap]
    helper("create", "words", 2)
    for partition in (0, 1):
        helper("send", "words", partition, 0, 10, 8)
    application = start(*java("300m", "tests/kafka/applications/Applications.java",
                              broker.bootstrap, "words", f"{folder}/state", version=version),
                        stdin=subprocess.PIPE)
    wait_until("the applications", lambda: has_read_all(cluster) and
               [state for _, state, _ in groups(cluster).values()] == ["Stable"] * 2)
    for source in (cluster, ["-d", broker.logs]):
        check_running(source)
    run("replay", *cluster, "-t", "words", "--to", f"{folder}/words-backup", "--format=segment",
        "--with-groups").expect(0).expect_word("share group queue is not saved")
    check_changes(cluster, application)
