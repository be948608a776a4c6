"""The choices of a restore reach the library."""

from pathlib import Path

import pytest
from logs import TIME
from scripted import Scripted

import krc


def test_a_drill_of_one_topic_as_it_was(brokers, tmp_path):
    servers = {"bootstrap.servers": brokers.address}
    for topic in "t", "other":
        brokers.tell("create", topic, 1)
        brokers.tell("produce", topic, 0, 0, TIME, "k old k new")
    brokers.tell("commit t 0 1")
    krc.run_backup(servers, to=tmp_path)
    brokers.tell("trim t 0 1")
    krc.run_backup(servers, to=tmp_path)
    with krc.Admin(servers) as admin:
        restore = admin.plan_restore(
            log_dir=tmp_path,
            topic_prefix="drill.",
            exclude="^o.*",
            no_groups=True,
            as_it_was=True,
            replication_factor=1,
        )
        restore.apply()
    assert [(row.to_topic, row.restored) for row in restore] == [("drill.t", 1)]
    assert restore.changes == () and brokers.tell("replicas drill.t") == "1"
    assert restore.point_time_ms == krc.list_points(tmp_path)[-1].time_ms


def test_drop_metadata(brokers, tmp_path):
    servers = {"bootstrap.servers": brokers.address}
    brokers.tell("create t 1")
    brokers.tell("produce t 0 0", TIME, "k v")
    brokers.tell("commit t 0 0 mine")
    krc.run_backup(servers, to=tmp_path)
    with krc.Admin(servers) as admin:
        admin.plan_restore(log_dir=tmp_path, topic_prefix="s.", drop_metadata=True).apply()
        rows = {row.topic: (row.offset, row.metadata or "") for row in admin.fetch_offsets("g")}
    assert rows == {"t": (0, "mine"), "s.t": (0, "")}


def test_an_interrupted_standby_gets_the_newest_point(brokers: Scripted, tmp_path: Path) -> None:
    servers, backup = {"bootstrap.servers": brokers.address}, tmp_path / "backup"

    def back_up() -> int:
        brokers.tell("produce t 0 0", TIME, "k v")
        krc.run_backup(servers, to=backup)
        return krc.list_points(backup)[-1].id

    def plan(admin: krc.Admin) -> krc.Restore:
        return admin.plan_restore(
            log_dir=backup, partitions=["t"], topic_prefix="s.", store=tmp_path / "standby.db"
        )

    brokers.tell("create t 1")
    back_up()
    with krc.Admin(servers) as admin:
        plan(admin).apply()
        interrupted, newest = back_up(), back_up()
        brokers.tell("restore-mark s.t 0 newest", interrupted, "t")
        restore = plan(admin)
        assert restore.point == interrupted
        restore.apply()
    assert restore.is_complete and restore.point == newest
    assert [(row.to_topic, row.restored) for row in restore] == [("s.t", 3)]


def test_saved_retention_and_a_saved_result(brokers: Scripted, tmp_path: Path) -> None:
    servers = {"bootstrap.servers": brokers.address}
    brokers.tell("create t 1")
    brokers.tell("set t retention.ms 1000")
    brokers.tell("produce t 0 0 1 k overdue")
    krc.run_backup(servers, to=tmp_path)
    brokers.tell("clear")
    with krc.Admin(servers) as admin:
        admin.plan_restore(log_dir=tmp_path, saved_retention=True).apply()
    assert "retention.ms=1000" in brokers.tell("dump")
    next(tmp_path.glob("t-0/*")).unlink()
    assert (status := krc.check_backup(tmp_path)) and status.checked_ms >= status.run_begun_ms
    krc.verify_archive(tmp_path, save_result=True)
    assert not krc.check_backup(tmp_path)


def test_a_standby_follows_one_topic_and_names_another(brokers: Scripted, tmp_path: Path) -> None:
    servers, backup = {"bootstrap.servers": brokers.address}, tmp_path / "backup"

    def follow(*changes: str, store: Path | None = tmp_path / "standby.db") -> krc.Restore:
        for change in changes:
            brokers.tell(change)
        krc.run_backup(servers, to=backup, exclude="^s")
        with krc.Admin(servers) as admin:
            plan = admin.plan_restore(log_dir=backup, topic_prefix="s", store=store, standby=True)
            plan.apply()
        return plan

    assert follow("create t 1", "create u 1").is_complete
    restore = follow("grow t 2", f"produce t 1 0 {TIME} k v", "delete u", "create u 1")
    assert [(row.to_topic, row.restored) for row in restore] == [("st", 0), ("st", 1)]
    assert not restore.is_complete
    assert [f.topic for f in restore.findings if "cannot follow" in f.message] == ["u"]
    with pytest.raises(krc.Error, match="standby= needs store="):
        follow(store=None)
