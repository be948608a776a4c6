"""Restores into topics from which Kafka removes records: by compaction, or by retention."""

import lzma
import time

import pytest
from scene import Scene, krc

B0, OLD = ("b", 0), ("old", 0)
HOUR_MS = 3_600_000
WEEK_MS = 168 * HOUR_MS


@pytest.mark.parametrize(("removed", "status"), [(0, 0), (1, 1)])
def test_a_restore_continues_after_compaction_but_not_after_a_loss(
    s: Scene, removed: int, status: int
) -> None:
    s.cluster.produce(B0, "kmn")
    s.cluster.commit(B0, 2)
    s.back_up()
    saved = s.cluster.log(B0).records()
    s.target.tell("create b 1")
    s.target.tell("set b cleanup.policy compact")
    for until in 1, 2, 3:
        krc(*s.restore_words("-tb", "--no-groups", "--until", until), status=0)
    s.target.tell("drop", *B0, removed)
    krc(*s.restore_words("-tb"), status=status)
    expected = (saved[1:], saved[2:]) if status == 0 else ([saved[0], saved[2]], None)
    assert s.target.dump()["b"][1] == [expected]


def back_up_old_topic(s: Scene, group_at: int, setting: str, limit: int) -> None:
    """Its log starts at offset 1, and offsets 1 and 2 are overdue."""
    s.cluster.create("old")
    s.cluster.configure("old", setting, limit)
    for hours in 200, 171, 170, 1, 0:
        s.cluster.produce(OLD, time=int(time.time() * 1000) - hours * HOUR_MS, padding=1000)
    s.cluster.commit(OLD, group_at)
    s.cluster.trim(OLD, 1)
    s.back_up()


def create_beforehand(s: Scene, setting: str, limit: int) -> None:
    s.target.tell("clear")
    s.target.tell("create old 1")
    s.target.tell("set old", setting, limit)


@pytest.mark.parametrize("retention", [("retention.ms", WEEK_MS), ("retention.bytes", 2000)])
@pytest.mark.parametrize(("group_at", "is_unread"), [(0, False), (2, True), (3, False)])
def test_saved_retention_gives_up_only_records_that_were_read(
    s: Scene, retention: tuple[str, int], group_at: int, is_unread: bool
) -> None:
    flags = "-told", "--as-it-was", "--no-groups"
    back_up_old_topic(s, group_at, *retention)
    assert "--saved-retention" in s.restore(*flags, status=0).stderr
    assert s.target.dump()["old"][0][retention[0]] == "-1"
    said = s.restore(*flags, "--saved-retention", status=0).stderr
    assert ("yet to read" if is_unread else "2 overdue records") in said
    assert int(s.target.dump()["old"][0][retention[0]]) == (-1 if is_unread else retention[1])
    create_beforehand(s, *retention)
    assert "--saved-retention" in krc(*s.restore_words(*flags), status=1).stderr
    done = krc(*s.restore_words(*flags, "--saved-retention"), status=int(is_unread))
    assert "--force" not in done.stderr


def test_a_shorter_retention_than_the_saved_one_is_refused(s: Scene) -> None:
    back_up_old_topic(s, 5, "retention.ms", WEEK_MS)
    create_beforehand(s, "retention.ms", WEEK_MS - 1)
    assert "set it to -1" in krc(*s.restore_words("-told", "--saved-retention"), status=1).stderr


@pytest.mark.parametrize(("deleted", "status"), [(2, 0), (3, 1)])
def test_a_restore_is_repeated_after_overdue_records_were_deleted(
    s: Scene, deleted: int, status: int
) -> None:
    back_up_old_topic(s, 4, "retention.ms", WEEK_MS)
    create_beforehand(s, "retention.ms", WEEK_MS)
    words = s.restore_words("-told", "--as-it-was", "--saved-retention")
    krc(*words, status=0)
    s.target.tell("trim", *OLD, deleted)
    before = s.target.dump()
    krc(*words, status=status)
    assert s.target.dump() == before


def backdate_point(s: Scene, hours: int) -> None:
    """A point begins with the CRC-64 of the rest, which xz puts before its index."""
    (path,), then = s.files("_krc/points/*/*"), s.status()["pointTime"]
    rest = path.read_bytes()[len('{"checksum":"') + 16 :]
    rest = rest.replace(b'"time":%d' % then, b'"time":%d' % (then - hours * HOUR_MS))
    packed = lzma.compress(rest, check=lzma.CHECK_CRC64)
    index_at = -12 - 4 * (int.from_bytes(packed[-8:-4], "little") + 1)
    checksum = int.from_bytes(packed[index_at - 8 : index_at], "little")
    path.write_bytes(b'{"checksum":"%016x' % checksum + rest)


@pytest.mark.parametrize(("hours", "retention"), [(25, WEEK_MS), (27, -1)])
def test_an_old_point_keeps_records_that_were_not_overdue_then(
    s: Scene, hours: int, retention: int
) -> None:
    back_up_old_topic(s, 5, "retention.ms", WEEK_MS)
    backdate_point(s, hours)
    s.restore("-told", "--as-it-was", "--saved-retention", status=0)
    assert int(s.target.dump()["old"][0]["retention.ms"]) == retention


@pytest.mark.parametrize(("group_at", "retention"), [(0, -1), (2, WEEK_MS)])
def test_overdue_records_behind_an_open_transaction(
    s: Scene, group_at: int, retention: int
) -> None:
    s.cluster.create("old")
    s.cluster.configure("old", "retention.ms", WEEK_MS)
    for producer, hours in (1, 0), (0, 200), (0, 0):
        s.cluster.produce(OLD, producer=producer, time=int(time.time() * 1000) - hours * HOUR_MS)
    s.cluster.commit(OLD, group_at)
    s.back_up()
    said = s.restore("-told", "--saved-retention", status=0).stderr
    assert ("yet to read" if retention < 0 else "1 overdue record") in said
    assert int(s.target.dump()["old"][0]["retention.ms"]) == retention


def test_retention_may_overtake_the_stored_progress(s: Scene) -> None:
    back_up_old_topic(s, 4, "retention.ms", WEEK_MS)
    create_beforehand(s, "retention.ms", WEEK_MS)
    words, store = s.restore_words("-told", "--saved-retention"), s.folder / "restore.db"
    krc(*words, "--store", store, "--until", 2, "--no-groups", status=0)
    krc(*words, "--until", 4, "--no-groups", status=0)
    s.target.tell("trim", *OLD, 2)
    krc(*words, "--store", store, status=0)
    assert s.target.dump()["old"][1][0][1] == s.cluster.log(OLD).records(4)


def test_a_complete_standby_warns_of_overdue_records_that_a_group_needs(s: Scene) -> None:
    back_up_old_topic(s, 5, "retention.ms", WEEK_MS)
    words = s.restore_words("-qtold", "--as-it-was", "--saved-retention", "--no-groups")
    assert [krc(*words, status=0).stderr for _ in range(2)] == ["", ""]
    s.cluster.commit(OLD, 1)
    s.back_up()
    assert "set it to -1" in krc(*words, status=0).stderr
    s.target.tell("set old retention.ms -1")
    assert "set it to -1" not in krc(*words, status=0).stderr
    assert s.target.dump()["old"][0]["retention.ms"] == "-1"


def test_a_restore_says_when_it_replaces_unlimited_retention(s: Scene) -> None:
    back_up_old_topic(s, 5, "retention.ms", WEEK_MS)
    words = s.restore_words("-told", "--as-it-was", "--saved-retention")
    assert "in place of" not in krc(*words, status=0).stderr
    s.target.tell("set old retention.ms -1")
    assert "in place of -1" in krc(*words, status=0).stderr


def test_compaction_is_no_warning_if_the_saved_topic_had_it(s: Scene) -> None:
    s.back_up()
    for topic in "a", "b":
        s.target.tell("create", topic, len(s.source.dump()[topic][1]))
        s.target.tell("set", topic, "cleanup.policy compact")
    said = krc(*s.restore_words("-q", "--force"), status=0).stderr
    assert "topic a is compacted" in said and "topic b is compacted" not in said
