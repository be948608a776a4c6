"""Members in threads, on a real broker: deleted topics, and rows that all of them change."""

import contextlib
import functools
import os
import random
import time
from concurrent.futures import ThreadPoolExecutor

import pytest
from processes import PATIENCE, wait_until

import krc.sql


def note_assignment(places, event):
    if event.type is krc.EventType.ASSIGNED:
        places.add((event.topic, event.partition))
    elif event.type in (krc.EventType.REVOKED, krc.EventType.FENCED):
        places.discard((event.topic, event.partition))


@contextlib.contextmanager
def members(count, properties, server, how, topics, handler, records=500):
    """Yields a function that waits while no member ends, and each member's partitions."""

    def until(what, condition, patience=PATIENCE):
        wait_until(what, lambda: any(it.done() for it in runs) or condition(), patience)
        assert not [it.result() for it in runs if it.done()]

    server.query(*krc.sql.schema(server.dialect).split(";")[:-1])
    with ThreadPoolExecutor(count) as pool, contextlib.ExitStack() as ending:
        runs, owned = [], [set() for _ in range(count)]
        for places in owned:
            on_event = functools.partial(note_assignment, places)
            consumer = krc.sql.Consumer(properties, server.connect, on_event=on_event)
            ending.enter_context(consumer)
            getattr(consumer, how)(topics)
            runs.append(pool.submit(consumer.run, handler, records))
        yield until, owned
    assert [it.result() for it in runs] == [None] * count


@pytest.mark.parametrize("how", ["subscribe", "classic", "consumer"])
def test_only_a_deleted_topic_with_unread_records_is_lost(broker, empty, caplog, monkeypatch, how):
    def handler(db, batches):
        db.execute("INSERT INTO saved VALUES (1)")
        if any(batch.topic == unread for batch in batches):
            time.sleep(0.2)

    def count(condition):
        return server.query(f"SELECT count(*) FROM krc_checkpoints WHERE {condition}")[0][0]

    for name in "ABSENCE_SECONDS", "NOTICE_SECONDS":  # a busy machine must not look like a handler
        monkeypatch.setattr(f"krc.sql._fetching.{name}", PATIENCE)
    java, server = broker.helper, empty("postgresql")
    server.query("CREATE TABLE saved (n INTEGER)")
    topics = daily, unread, other = [f"{how}-{name}" for name in ("daily", "unread", "other")]
    for topic, partitions in zip(topics, (2, 1, 1), strict=True):
        java("create", topic, partitions)
    for partition in 0, 1:
        java("send", daily, partition, 0, 5, 8)
    java("send", unread, 0, 0, 3000, 100)
    properties = {"bootstrap.servers": broker.bootstrap, "group.id": how}
    properties |= {"max.partition.fetch.bytes": 1, "metadata.max.age.ms": 1000}
    way = (1, "subscribe") if how == "subscribe" else (2, "join")
    if how != "subscribe":
        properties["group.protocol"] = how
    with members(way[0], properties, server, way[1], topics, handler, 10) as (until, _):
        until("the daily topic", lambda: count("next_offset = 5") == 2 and count("true") == 4)
        for topic in unread, daily:
            java("delete", topic)
        until("both deletions", lambda: count("token LIKE 'deleted-%'") == 3)
        java("send", other, 0, 0, 3, 8)
        until("the group's offset", lambda: java("committed", other, 0, how).split()[0] == "3")
    assert server.query("SELECT topic, reason FROM krc_losses") == [(unread, "deleted")]
    assert "did not answer" not in caplog.text


@pytest.mark.parametrize(("how", "seconds"), [("subscribe", 1), ("join", 1), ("join", 3)])
def test_records_that_come_and_go_while_the_handler_is_busy(broker, empty, how, seconds):
    """After a while, a member's heartbeat thread fetches again, and may get some of the records."""

    def handler(db, batches):
        if not seen:
            time.sleep(seconds)  # the pending fetch returns empty
            broker.helper("send", topic, 0, 5, 900, 8)
            broker.helper("delete", topic)
        seen.update(offset for batch in batches for offset in batch.offsets())

    server, topic, seen = empty("postgresql"), f"busy-{how}-{seconds}", set()
    broker.helper("create", topic, 1)
    broker.helper("send", topic, 0, 0, 5, 8)
    properties = {"bootstrap.servers": broker.bootstrap, "group.id": topic}
    with members(1, properties, server, how, [topic], handler) as (until, _):
        marked = "SELECT 1 FROM krc_checkpoints WHERE token LIKE 'deleted-%'"
        until("the deletion", lambda: server.query(marked))
    assert seen == set(range(len(seen)))
    assert server.query("SELECT from_offset, reason FROM krc_losses") == [(len(seen), "deleted")]


def test_no_call_waits_for_a_deleted_topic(broker):
    broker.helper("create", "gone", 1)
    broker.helper("send", "gone", 0, 0, 5, 8)
    properties = {"bootstrap.servers": broker.bootstrap, "group.id": "gone"}
    with krc.Consumer(properties | {"default.api.timeout.ms": 3_600_000}) as consumer:
        consumer.subscribe("gone")
        consumer.commit(consumer.poll())
        broker.helper("delete", "gone")
        assert consumer.committed([("gone", 0)]) == {("gone", 0): None}
        for call in (
            lambda: consumer.commit_exactly({("gone", 0): 1}),
            lambda: consumer.log_offsets("gone", 0),
            lambda: consumer.offset_for_time("gone", 0, 1),
            lambda: consumer.partitions("gone"),
            lambda: (consumer.seek("gone", 0, krc.LATEST), consumer.locate("gone", 0)),
            lambda: (consumer.seek("gone", 0, krc.STORED), consumer.checkpoint("gone", 0)),
        ):
            with pytest.raises(krc.errors.Error):
                call()


@pytest.mark.parametrize("name", ["postgresql", "mariadb"])
def test_eight_members_add_a_backlog_to_twenty_totals(broker, empty, name):
    def handler(db, batches):
        for record in (record for batch in batches for record in batch):
            n = random.Random(8 * record.offset + record.partition).randrange(20)
            db.cursor().execute("UPDATE other SET m = m + 1 WHERE n = %s", [n])

    def total():
        return server.query("SELECT sum(m) FROM other")[0][0]

    server, count = empty(name), int(os.environ.get("BACKLOG", 1200))
    server.query("CREATE TABLE other (n INTEGER PRIMARY KEY, m INTEGER)")
    server.query(*(f"INSERT INTO other VALUES ({n}, 0)" for n in range(20)))
    broker.helper("create", name, 8)
    properties = {"bootstrap.servers": broker.bootstrap, "group.id": name}
    with members(8, properties, server, "join", [name], handler) as (until, owned):
        until("eight members", lambda: [len(it) for it in owned] == [1] * 8)
        with contextlib.closing(server.connect()) as gate:  # they all begin at once
            gate.cursor().execute("UPDATE other SET m = 0")
            for partition in range(8):
                broker.helper("send", name, partition, 0, count // 8, 8)
        until("the totals", lambda: total() >= count, 10 * PATIENCE)
    assert total() == count
