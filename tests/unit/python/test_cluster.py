"""With a real broker and Kafka's clients: make check-brokers SCENARIOS=python"""
import asyncio
import base64
import json
import os

import pytest
from common import java_read
from kafka import Broker, Helper
from offsets import kafka_export

import krc


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    with Broker(tmp_path_factory.mktemp("broker"), more="group.consumer.heartbeat.interval.ms=200\n"
                "group.consumer.min.heartbeat.interval.ms=200\n") as broker:
        yield broker


@pytest.fixture(scope="module")
def java(broker):
    with Helper(broker.bootstrap, broker.folder) as helper:
        helper("scenario", "begin", 1)
        helper("scenario", "end")
        yield helper


@pytest.fixture(scope="module")
def mixed(broker, java):
    """What Kafka's consumer reads: partition, offset, value."""
    java("read", "read_committed", broker.folder / "mixed", "mixed")
    records, _ = java_read(broker.folder / "mixed")
    return sorted((r["partition"], r["offset"], r["value"]) for r in sum(records.values(), []))


@pytest.fixture
def cluster(broker, request, monkeypatch):
    monkeypatch.setattr("krc._consumer.LONGEST_WAIT", 600)  # a missed wake-up hangs the test
    return {"bootstrap.servers": broker.bootstrap, "group.id": request.node.name}


def rows(records):
    return [(r.partition, r.offset, None if r.value is None else base64.b64encode(r.value).decode())
            for r in records]


def test_a_second_consumer_continues_at_the_commit(cluster, java, mixed):
    with krc.Consumer(cluster) as consumer:
        consumer.subscribe("mixed")
        consumer.commit(first := consumer.poll()[0])
    assert int(java("committed", "mixed", first.partition, cluster["group.id"])) > first.offset
    with krc.Consumer(cluster) as consumer:
        consumer.subscribe("^mix", until=krc.PRESENT_END)
        assert sorted(sum(map(rows, consumer), rows([first]))) == mixed
        assert consumer.log_offsets("mixed", 0).high_watermark == int(java("end", "mixed", 0))


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_two_members_in_one_loop_read_each_record_once(cluster, mixed, protocol):
    got, events, readers = [], set(), set()
    cluster |= {"group.protocol": protocol, "heartbeat.interval.ms": 200}

    async def member(name):
        with krc.Consumer(cluster, on_event=lambda event: events.add(event.type)) as consumer:
            consumer.join("mixed")
            while len(got) < len(mixed):
                if batch := await consumer.poll_async(0.2):
                    got.extend(rows(batch))
                    consumer.ack(batch)
                    readers.add(name)
                    await asyncio.sleep(0.3 if len(readers) < 2 else 0)
            consumer.leave()  # with a commit, because the other's last poll may take over

    async def main():
        first = asyncio.create_task(member("first"))
        while not got and not first.done():
            await asyncio.sleep(0.05)
        await asyncio.gather(first, member("second"))
    asyncio.run(main())
    assert sorted(got) == mixed and len(readers) == 2 and krc.EventType.REVOKED in events


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
@pytest.mark.parametrize("ending", ["leave", "close"])
def test_the_member_that_stays_continues_at_the_last_commit(cluster, mixed, protocol, ending):
    cluster |= {"group.protocol": protocol, "heartbeat.interval.ms": 200}
    with krc.Consumer(cluster) as stays, krc.Consumer(cluster) as goes:
        stays.join("mixed")
        while not stays.assignment():
            stays.poll(0.05)
        goes.join("mixed")
        while (last := goes.poll(0.05)) is None:
            stays.poll(0.05)
        goes.ack(last)
        getattr(goes, ending)()
        while (batch := stays.poll()).partition != last.partition:
            pass
    offsets = [offset for partition, offset, _ in mixed if partition == last.partition]
    assert last[0].offset == offsets[0]
    assert batch[0].offset == offsets[len(last) if ending == "leave" else 0]


def test_a_waiting_task_gets_new_partitions_and_records(cluster, java):
    async def main(consumer):
        for offset in range(5):
            waiting = asyncio.create_task(consumer.poll_async())
            await asyncio.sleep(0.1)
            if offset == 0:
                consumer.assign("live", 0)
            await asyncio.to_thread(java, "send", "live", 0, offset, 1, 10)
            assert (batch := await waiting).offsets() == [offset]
            await consumer.commit_async(batch)
    java("create", "live", 1)
    with krc.Consumer(cluster) as consumer:
        asyncio.run(main(consumer))
    assert java("committed", "live", 0, cluster["group.id"]) == "5"


@pytest.mark.filterwarnings("ignore:.*multi-threaded")
def test_a_forked_child_does_not_end_the_membership(cluster, java):
    with krc.Consumer(cluster) as consumer:
        consumer.join("mixed")
        consumer.ack(batch := consumer.poll())
        if (child := os.fork()) == 0:
            consumer.close()
            os._exit(0)
        os.waitpid(child, 0)
        with pytest.raises(krc.errors.StateError, match="use pause"):
            consumer.unassign("mixed", batch.partition)
        consumer.leave()
    assert int(java("committed", "mixed", batch.partition, cluster["group.id"])) > batch[-1].offset


@pytest.mark.parametrize("way", [{}, {"join": True}, {"follow": True}], ids=["end", "join", "follow"])
def test_replay(cluster, mixed, tmp_path, way):
    counts = [0]
    krc.replay(cluster, "mixed", to=tmp_path, base64=True, **way,
               on_progress=lambda progress: counts.append(progress.records),
               stop=lambda: "follow" in way and counts[-1] == len(mixed))
    lines = [line for path in tmp_path.glob("*.jsonl") for line in path.read_text().splitlines()]
    assert sorted((r["partition"], r["offset"], r["value"]) for r in map(json.loads, lines)) == mixed


@pytest.fixture
def admin(broker):
    with krc.Admin({"bootstrap.servers": broker.bootstrap}) as admin:
        yield admin


def test_admin_changes_offsets(admin, broker, java):
    java("create", "admin", 2)
    java("send", "admin", 0, 0, 10, 10)
    java("commit", "g", "admin", 0, 4)
    assert [(lag.committed, lag.records) for lag in admin.measure_lag("g", exact=True)] == [(4, 6)]
    admin.plan_reset("g", shift_by=3).apply()
    admin.set_offsets({"g": {("admin", 1): 0}})
    assert krc.Offsets.from_text(kafka_export(broker.bootstrap, "g"), group="g").to_dict() \
        == admin.fetch_offsets("g").to_dict() == {"g": {("admin", 0): 7, ("admin", 1): 0}}
    admin.plan_import({"h": {("admin", 0): 10}}).apply()
    assert java("committed", "admin", 0, "h") == "10"
    admin.delete_offsets("g", [("admin", 0)])
    admin.delete_group("h")
    assert [java("committed", "admin", 0, group) for group in "gh"] == ["-1", "-1"]
    assert {"g", "h"} & {group.id for group in admin.list_groups()} == {"g"}


def test_admin_leaves_a_group_with_members(admin, cluster, mixed):
    name = cluster["group.id"]
    with krc.Consumer(cluster | {"client.id": "me"}) as consumer:
        consumer.join("mixed")
        consumer.commit(consumer.poll())
        plan = admin.plan_reset(name, to=krc.EARLIEST)
        for group in admin.describe_group(name), plan.groups[name]:
            assert (group.state, group.owner("mixed", 0).client_id) == ("Stable", "me")
            assert sorted(group.members[0].partitions) == consumer.partitions("mixed")
        with pytest.raises(krc.errors.BusyError):
            plan.apply()
    plan.apply()
    assert {row.offset for row in admin.fetch_offsets(name)} == {c.new_offset for c in plan}


def test_admin_aborts_a_transaction(admin, java):
    java("create", "blocked", 1)
    java("open", "blocked", 0, 3)
    one, = admin.list_transactions("blocked")
    assert (one.state, one.first_offset, one.id.name, one.id.state) \
        == (krc.TransactionState.OPEN, 0, "open-blocked-0", "Ongoing")
    with pytest.raises(krc.errors.BusyError, match="include_open="):
        admin.abort_transaction("blocked", 0, 0)
    admin.abort_transaction("blocked", 0, 0, include_open=True, dry_run=True)
    assert java("end", "blocked", 0) == "3"
    admin.abort_transaction("blocked", 0, 0, include_open=True)
    assert java("end", "blocked", 0) == "4" and not admin.list_transactions("blocked")


@pytest.mark.parametrize("protocol", [None, "classic", "consumer"])
def test_commit_a_mapping(cluster, java, protocol):
    def committed(partition):
        return int(java("committed", topic, partition, cluster["group.id"]))
    java("create", topic := f"mapping-{protocol}", 2)
    java("send", topic, 0, 0, 10, 10)
    with krc.Consumer(cluster | ({"group.protocol": protocol} if protocol else {})) as consumer:
        if protocol:
            consumer.join(topic)
        else:
            consumer.assign(topic, 0)
            consumer.assign(topic, 1)
            consumer.commit({(topic, 0): 2})
            assert (committed(0), committed(1)) == (2, -1)
        while consumer.poll()[-1].offset < 9:
            pass
        consumer.commit({(topic, 0): 4, (topic, 1): 1000})
        with pytest.raises(krc.errors.InvalidError):
            consumer.commit({(topic, 1): 0, (topic, 0): 11})
    assert (committed(0), committed(1)) == (4, 1000)


def test_backup_and_restore(broker, java, mixed, tmp_path):
    servers = {"bootstrap.servers": broker.bootstrap}
    java("commit", "restored", "mixed", *mixed[7][:2])
    krc.run_backup(servers, topic="mixed", to=tmp_path)
    with krc.Admin(servers) as admin:
        restore, seen = admin.plan_restore(log_dir=tmp_path, map_topic={"mixed": "again"}), []
        assert all(row.creates_topic and row.restored == 0 for row in restore)
        restore.apply(on_progress=seen.append)
    assert seen[-1].done == 3 and seen[-1].restored == restore[2]
    assert [one.new_offset for one in restore.changes if one.group == "restored"] == [7]
    java("read", "read_committed", tmp_path / "again", "again")
    records, _ = java_read(tmp_path / "again")
    for row in restore:  # a backup also has the committed records behind the open transaction
        stable = [value for partition, _, value in mixed if partition == row.partition]
        values = [record["value"] for record in records["again", row.partition]]
        assert len(values) == row.records and values[: len(stable)] == stable


def test_back_up(broker, java, mixed, tmp_path):
    servers = {"bootstrap.servers": broker.bootstrap}
    java("commit", "backed-up", "mixed", *mixed[7][:2])
    krc.run_backup(servers | {"auto.offset.reset": "latest"}, topic="mixed", to=tmp_path, jobs=2)
    assert sum(file.records for file in krc.list_files(tmp_path)) == len(mixed)
    with krc.Admin(servers) as admin:
        restore = admin.plan_restore(log_dir=tmp_path, topic_prefix="back.", point="latest")
        restore.apply()
    point = krc.list_points(tmp_path, "mixed")[-1]
    assert (point.id, point.is_consistent, point.reason) == (restore.point, True, None)
    assert [one.new_offset for one in restore.changes if one.group == "backed-up"] == [7]


def test_back_up_the_longest_name(broker, java, tmp_path):
    topic = "n" * 249
    java("create", topic, 1)
    krc.run_backup({"bootstrap.servers": broker.bootstrap}, topic=topic, to=tmp_path)
    assert (tmp_path / "krc-topics" / f"{topic}.json").exists()
