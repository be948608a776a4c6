"""Jobs that leave something out.  Each must fail or warn, even with -q."""

import contextlib
import functools
import json
import sqlite3
import time

import krc
import krc.sql
from common import same
from confluent_kafka import Consumer
from processes import PATIENCE, wait_until
from workplace import DAY_MS, expect_line


def warnings_of(findings):
    return sorted({(found.name, found.topic) for found in findings if found.name != "note"})


@contextlib.contextmanager
def incomplete(topic):
    named = None
    try:
        yield
    except krc.errors.IncompleteError as error:
        named = error.topic
    same("the topic that IncompleteError names", topic, named)


def a_topic_is_misspelt_or_denied(place):
    for topic in "app-orders", "salaries":
        place.helper("create", topic, 1)
        place.send(topic, "abc")
    for other in "app-paymnets", "salaries":
        findings = krc.Findings()
        with incomplete(other), krc.Consumer(place.properties(), findings=findings) as consumer:
            consumer.subscribe("app-orders", other, start=krc.EARLIEST, until=krc.PRESENT_END)
            same(f"records beside {other}", 3, sum(map(len, consumer)))
        same(f"findings of {other}", [("end-not-reached", other)], warnings_of(findings))

        findings = krc.Findings()
        properties = place.properties() | {"group.id": f"app-{other}"}
        connect = functools.partial(sqlite3.connect, place.folder / f"{other}.db")
        with krc.sql.Consumer(properties, connect, findings=findings) as service:
            service.subscribe("app-orders", other, until=krc.PRESENT_END)
            with incomplete(other):
                service.run(lambda db, batches: None)
        same(f"krc.sql's findings of {other}", [("end-not-reached", other)], warnings_of(findings))


def commit_one(place, name, topic):
    producer = place.begin_transaction(name)
    place.send(topic, "c", age_ms=3 * DAY_MS, producer=producer)
    place.end_transaction(producer, topic)


def a_backfill_is_running(place):
    """Only the marker of its last commit shows that the transaction is young."""
    place.helper("create", "app-backfill", 1)
    commit_one(place, "backfill-1", "app-backfill")
    producer = place.begin_transaction("backfill-2")
    place.send("app-backfill", "t", age_ms=3 * DAY_MS, producer=producer)
    place.send("app-backfill", "a", age_ms=3 * DAY_MS)
    expect_line(place.run("read {app} -t app-backfill -q -e"), 0)
    listed = place.run("txns {app} -t app-backfill -J").expect(0).out.splitlines()
    same("the backfill's state", "open", json.loads(listed[0])["state"])
    limits = "-Xtransaction.stuck.ms=0 -Xwindow.wait.ms=500"
    expect_line(place.run(f"read {{app}} -t app-backfill -q -e {limits}"), 3, "has not ended")
    place.end_transaction(producer, "app-backfill")


def a_transaction_is_stuck(place):
    place.helper("create", "app-stuck", 2)
    place.send("app-stuck", "a" * 10)
    producer = place.begin_transaction("stuck")
    place.send("app-stuck", "t", producer=producer)
    place.send("app-stuck", "a" * 38)
    other = place.begin_transaction("beside-stuck")
    place.send("app-stuck", "c", producer=other)
    other.commit_transaction()
    time.sleep(2)
    expect_line(place.run("read {app} -t app-stuck -q -e"), 0)
    cause = "app-stuck-0: reading has stopped at offset 10, because"
    for job in (
        "replay {app} --to {dir}/stuck",
        "replay {app} --to {dir}/stuck-member -g app-stuck --join",
        "read {app} -e --timeout-ms 900",
        "read {app} -e --tail 3",
        "read {app} -p 0 --until 30",
        "read {app} -e --count",
    ):
        expect_line(place.run(f"{job} -t app-stuck -q -Xtransaction.stuck.ms=1000"), 3, cause)
    for until in krc.PRESENT_END, 30:
        findings = krc.Findings()
        properties = place.properties() | {"transaction.stuck.ms": 1000}
        table = krc.read(properties, "app-stuck", until=until, allow_loss=True, findings=findings)
        same(f"rows until {until}", 10, place.count_rows(table))
        same(f"findings until {until}", [("end-not-reached", "app-stuck")], warnings_of(findings))
    compare = "compare {app} -t app-stuck -q --to-log-dir {dir}/stuck -Xtransaction.stuck.ms=1000"
    place.run(compare).expect(3).expect_word(cause)
    expect_line(place.run("backup {operator} -t app-stuck -q --to {dir}/stuck-backup"), 0)
    for flags in "-p 0 --until 10", "-e --isolation-level read_uncommitted":
        expect_line(place.run(f"read {{app}} -t app-stuck -q {flags}"), 0)
    place.end_transaction(producer, "app-stuck")
    expect_line(place.run("replay {app} -t app-stuck -q --to {dir}/stuck --strict"), 0)
    same("the next night", 50, len((place.folder / "stuck/app-stuck-0.jsonl").read_text().split()))


def a_long_transaction_is_within_its_timeout(place):
    """Only a user who may describe its id can learn that."""
    place.helper("create", "app-long", 1)
    place.send("app-long", "a" * 10)
    producer = place.begin_transaction("long")
    place.send("app-long", "t", producer=producer)
    other = place.begin_transaction("beside-long")
    place.send("app-long", "c", producer=other)
    place.end_transaction(other, "app-long")
    time.sleep(2)
    flags = "-t app-long -q -Xtransaction.stuck.ms=1000"
    expect_line(place.run(f"read {{app}} -e {flags}"), 3, "grant Describe on its transactional id")
    place.helper("acls", "app,ALLOW,Describe,TRANSACTIONAL_ID,long")
    for job in "read {app} -e", "replay {app} --to {dir}/long":
        expect_line(place.run(f"{job} {flags}"), 0)
    table = krc.read(place.properties() | {"transaction.stuck.ms": 1000}, "app-long")
    same("rows before a long transaction", 10, place.count_rows(table))
    place.end_transaction(producer, "app-long")


def a_replay_cannot_commit(place):
    place.helper("create", "app-busy", 3)
    for partition in range(3):
        place.send("app-busy", "ab", partition)
    member = Consumer(place.settings | {"group.id": "app-busy", "enable.auto.commit": False})
    member.subscribe(["app-busy"])
    wait_until("the member", lambda: (member.poll(0.1), member.assignment())[1], PATIENCE)
    job = "replay {app} -q -t app-busy --commit"
    expect_line(place.run(job + " -g app-busy --to {dir}/busy"), 1, "has active members")
    member.close()
    expect_line(place.run(job + " -g other --to {dir}/other"), 1, "group other", "grant Read")


def a_reset_covers_its_topics(place):
    place.helper("create", "app-partly", 4)
    for partition in range(3):
        place.send("app-partly", "abc", partition)
    place.helper("commit", "app-partly", "app-partly", 0, 1)
    reset = "offsets reset {app} -g app-partly --execute"
    done = place.run(reset + " --to-earliest")
    done.expect(0).expect_word("committed 4 offsets")
    same("the partitions of a reset", 4, done.out.count(b"\napp-partly "))
    place.helper("trim", "app-partly", 0, 2)
    place.run(reset + " --to-current").expect(3).expect_word("the log start 2 instead of offset 0")
    expect_line(place.run(reset + " --to-current"), 0, "nothing has changed")


def only_a_marker_has_expired(place):
    place.helper("create", "app-idle", 1)
    producer = place.begin_transaction("idle")
    place.send("app-idle", "abc", producer=producer)
    place.end_transaction(producer, "app-idle")
    place.helper("commit", "app-idle", "app-idle", 0, 3)
    place.helper("trim", "app-idle", 0, 4)
    done = place.run("read {app} -q -e -t app-idle -g app-idle")
    expect_line(done, 3, "offsets 3 to 3 are lost", "may have been only a transaction marker")


def a_hidden_transaction_is_young(place):
    place.helper("create", "app-hidden", 2)
    for partition, age_ms in enumerate((0, DAY_MS)):
        producer = place.begin_transaction(f"hidden-{partition}")
        place.send("app-hidden", "t", partition, age_ms, producer)
    rows = map(json.loads, place.run("txns {app} -t app-hidden -J -q").expect(0).out.splitlines())
    states = [row["state"] for row in rows if "state" in row]
    same("the states without Describe on the ids", ["open", "hanging"], states)


PARTS = (
    a_topic_is_misspelt_or_denied,
    a_backfill_is_running,
    a_transaction_is_stuck,
    a_long_transaction_is_within_its_timeout,
    a_replay_cannot_commit,
    a_reset_covers_its_topics,
    only_a_marker_has_expired,
    a_hidden_transaction_is_young,
)
