"""All commands agree on whether a point restores, and --keep never removes the last that does."""

import re
import shutil
import time
import zlib
from pathlib import Path

import pytest
from scene import Scene, krc

A0, B0 = ("a", 0), ("b", 0)


def night(s: Scene, *more: str, status: int = 0) -> None:
    """It is a second after the last, and a-0 keeps only its records."""
    s.cluster.trim(A0, s.cluster.log(A0).end)
    s.produce_everywhere()
    time.sleep(1.05)
    s.back_up(*more, status=status)


def miss_tombstones(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.produce_everywhere()
    s.produce_everywhere()
    s.cluster.compact(B0)


def check_verdicts(s: Scene, status: int) -> None:
    assert s.status(status=status)["ok"] == s.points()[-1]["consistent"] == (status == 0)
    krc("verify", "-d", s.archive, status=status)
    s.restore("--point", "latest", status=status)


def silence_lock(archive: Path) -> None:
    """As 0.2.0 leaves it."""
    lock = archive / "krc.lock"
    lock.write_text(lock.read_text().split("\n")[0] + "\n")


def test_missed_tombstones_keep_the_last_good_point_and_nothing_else(s: Scene) -> None:
    s.cluster.commit(A0, 1)
    s.back_up()
    good, state = s.points()[-1]["id"], s.cluster.snapshot()
    miss_tombstones(s)
    s.back_up("--keep", "1s", status=3)
    for _ in range(4):
        s.cluster.commit(A0, s.cluster.log(A0).end)
        night(s, "--keep", "1s", status=3)
    check_verdicts(s, 3)
    assert "--full-every" in krc("status", s.archive, status=3).stdout
    assert [p["id"] for p in s.points() if p["consistent"]] == [good]
    assert (len(s.points()), len(s.files("a-0/*"))) == (3, 4)
    assert "oldest records" not in s.check_restore("--point", good, state=state).stderr
    s.status("-t", "a")
    s.check_restore(only=["a"])
    s.repair("--execute", status=0)
    for _ in range(2):
        night(s, "--keep", "1s")
    check_verdicts(s, 0)
    assert (len(s.points()), len(s.files("a-0/*")), len(s.files("b-0/*"))) == (2, 2, 0)


def test_a_topic_in_doubt_does_not_keep_the_others(s: Scene) -> None:
    s.cluster.create("c")
    s.back_up()
    good, state = s.points()[-1]["id"], s.cluster.snapshot()
    s.source.tell("hide c 1")
    for _ in range(4):
        night(s, "--keep", "1s", status=3)
    assert (len(s.points()), len(s.files("a-0/*"))) == (3, 4)
    s.check_restore("--point", good, state=state)


def test_a_file_below_the_log_start_is_missed_until_it_expires(s: Scene) -> None:
    s.back_up()
    night(s)
    s.files("a-0/*")[0].unlink()
    assert "krc repair" in s.back_up(status=3).stderr
    check_verdicts(s, 3)
    night(s, "--keep", "1s")
    check_verdicts(s, 0)


@pytest.mark.parametrize("begun", ["by a backup", "by a replay", "before a truncation"])
def test_a_missing_file_fails_until_it_is_back(s: Scene, begun: str) -> None:
    krc(*(s.replay_words() if "replay" in begun else s.backup_words()), status=0)
    s.produce_everywhere()
    s.back_up()
    if "truncation" in begun:
        s.cluster.truncate(A0, 2)
        s.back_up(status=3)
    s.files("a-0/*")[0].unlink()
    s.back_up(status=3)
    check_verdicts(s, 3)
    s.repair("--execute", status=0)
    check_verdicts(s, 0)


def test_a_hole_is_not_forgotten_in_an_archive_that_is_too_large_to_check(s: Scene) -> None:
    s.back_up()
    record = s.files("_krc/runs/*/*")[0]
    head = re.sub(r'"files":\d+', '"files":200000', record.read_text().split(',"crc32"')[0])
    record.write_text(f'{head},"crc32":{zlib.crc32(head.encode())}}}\n')
    s.files("a-0/*")[0].unlink()
    krc("repair", s.archive, "--execute", status=3)
    s.back_up(status=3)
    assert s.status(status=3)["files"] == 200000
    s.repair("--execute", status=0)
    check_verdicts(s, 0)


def test_a_prune_finds_the_last_good_point_by_itself(s: Scene) -> None:
    s.back_up()
    good, state = s.points()[-1]["id"], s.cluster.snapshot()
    night(s)
    night(s)
    s.files("a-1/*")[1].unlink()
    assert str(good) in krc("prune", s.archive, "--keep", "1s", "--execute", status=0).stderr
    s.check_restore("--point", good, state=state)


def test_status_shows_a_past_loss(s: Scene) -> None:
    s.back_up()
    assert s.status()["loss"] is None
    s.produce_everywhere()
    s.cluster.trim(A0, 4)
    s.back_up(status=3)
    s.back_up()
    status = s.status()
    assert "a-0" in status["loss"] and 0 < status["lossTime"] <= status["runBegun"]
    assert re.search("last loss +20.*a-0", krc("status", s.archive, status=0).stdout)


@pytest.mark.parametrize(("commits", "files"), [(0, 1), (1, 1), (2, 0)])
def test_a_copy_that_lags_restores_an_earlier_point(s: Scene, commits: int, files: int) -> None:
    s.back_up()
    first, state = s.points()[-1]["id"], s.cluster.snapshot()
    s.produce_everywhere()
    s.back_up()
    for path in s.files("_krc/commits/a-0/*/*")[:commits] + s.files("a-0/*")[::-1][:files]:
        path.unlink()
    s.check_restore("--point", first, state=state)
    s.restore(status=3)


def test_without_a_store_the_points_show_that_a_segment_is_gone(s: Scene) -> None:
    s.produce_everywhere()
    krc(*s.replay_words("--rotate", "1"), status=0)
    silence_lock(s.archive)
    for path in s.files("krc.db*"):
        path.unlink()
    assert "needs it up to" not in krc("verify", "-d", s.archive, status=3).stdout
    s.files("a-0/*.log")[-1].unlink()
    assert "needs it up to 4" in krc("verify", "-d", s.archive, status=3).stdout
    shutil.rmtree(s.archive / "a-0")
    krc("verify", "-d", s.archive, status=3)


@pytest.mark.parametrize("lost", ["a-0/*0.log", "a-0/*2.log", "a-0/*4.log", "_krc/points/*/*"])
def test_points_restore_without_the_store(s: Scene, lost: str) -> None:
    s.cluster.create("empty")
    s.cluster.commit(A0, 1)
    state = s.cluster.snapshot()
    for _ in range(2):
        krc(*s.replay_words("--rotate", "1"), status=0)
        s.produce_everywhere()
    krc(*s.replay_words("--rotate", "1"), status=0)
    silence_lock(s.archive)
    for path in s.files("krc.db*"):
        path.unlink()
    s.check_restore("--point", s.points()[0]["id"], state=state)
    assert "no krc.db" in s.check_restore("--point", "latest").stderr
    s.files(lost)[0].unlink()
    s.restore("--point", "latest", status=3)


def test_an_empty_deleted_partition_may_lose_its_commit(s: Scene) -> None:
    s.cluster.create("c", 2)
    s.cluster.produce(("c", 0))
    s.cluster.create("d")
    s.cluster.commit(("d", 0), 0)
    s.back_up()
    first, state = s.points()[-1]["id"], s.cluster.snapshot()
    for topic, partition in ("c", 1), ("d", 0):
        s.cluster.delete(topic)
        shutil.rmtree(s.archive / f"_krc/commits/{topic}-{partition}")
    s.back_up()
    check_verdicts(s, 0)
    s.check_restore("--point", first, state=state)
    shutil.rmtree(s.archive / "_krc/commits/c-0")
    shutil.rmtree(s.archive / "c-0")
    krc("verify", "-d", s.archive, status=3)


# ---- Directories that a replay has begun


def test_what_a_killed_replay_had_not_committed_is_no_alarm(s: Scene) -> None:
    krc(*s.replay_words(), status=0)
    silence_lock(s.archive)
    killed, s.archive = s.archive, s.folder / "further"
    s.produce_everywhere()
    krc(*s.replay_words(), status=0)
    shutil.copy(s.files("a-0/*.log")[0], killed / "a-0")
    s.archive = killed
    s.back_up()
    assert not s.files("_krc/aside/**/*")
    check_verdicts(s, 0)


def test_the_last_files_of_idle_and_deleted_topics_expire(s: Scene) -> None:
    krc(*s.replay_words(), status=0)
    s.cluster.delete("b")
    s.cluster.trim(A0, 2)
    for _ in range(2):
        s.cluster.produce(("a", 1))
        time.sleep(1.05)
        s.back_up("--keep", "1s")
    assert not s.files("[ab]-0/*.log")
    s.produce_everywhere()
    s.back_up()
    check_verdicts(s, 0)


def test_a_prune_names_a_last_file_that_its_end_markers_keep_unfinished(s: Scene) -> None:
    for producer in 7, 8:
        s.cluster.produce(("b", 0), producer=producer)
    s.cluster.end_transaction(7)
    krc(*s.replay_words(), status=0)
    s.cluster.delete("b")
    for _ in range(2):
        s.cluster.produce(A0)
        time.sleep(1.05)
        s.back_up()
    said = krc("prune", s.archive, "--keep", "1s", "--execute", status=0).stderr
    assert "topic b has old records in a file that is not finished" in said
    s.cluster.create("b")
    s.back_up()
    check_verdicts(s, 0)


def test_a_store_elsewhere_is_asked_for_and_used(s: Scene) -> None:
    store = s.folder / "own.db"
    krc(*s.replay_words("--store", store), status=0)
    assert "offset.store.file" in s.back_up(status=1).stderr
    s.produce_everywhere()
    s.back_up("-X", f"offset.store.file={store}")
    s.files("a-0/*.log")[0].unlink()
    s.back_up("-X", f"offset.store.file={store}", status=3)


@pytest.mark.parametrize("is_lost", [False, True])
def test_a_replay_goes_on_with_its_rotation_after_a_repair(s: Scene, is_lost: bool) -> None:
    s.produce_everywhere()
    krc(*s.replay_words("--rotate", "1"), status=0)
    s.files("krc.db" if is_lost else "a-0/*.log")[0].unlink()
    s.cluster.trim(A0, 2)
    s.repair("--execute", status=0 if is_lost else 3)
    for _ in range(2):
        s.produce_everywhere()
    krc(*s.replay_words("--rotate", "1"), status=0 if is_lost else 3)
    assert len(s.files("a-1/*.log")) == 4


def test_a_first_run_does_not_call_a_point_with_a_hole_consistent(s: Scene) -> None:
    for _ in range(2):
        s.produce_everywhere()
    s.source.tell("drop a 0 2")
    assert "is not proven" in s.back_up(status=3).stderr
    check_verdicts(s, 3)


def test_a_restore_of_a_replays_archive_names_the_point_that_status_means(s):
    krc(*s.replay_words())
    s.produce_everywhere()
    s.cluster.trim(("a", 0), 4)
    s.back_up(status=3)
    s.back_up()
    s.status()
    point = s.points()[-1]["id"]
    assert f"--point {point} does not need the lost offsets" in s.restore(status=3).stderr
    s.check_restore("--point", point)
    s.files("a-1/*")[0].unlink()
    assert "does not need" not in s.restore(status=3).stderr


@pytest.mark.parametrize("name", ["_krc/settings", "krc.db"])
@pytest.mark.parametrize("is_gone", [False, True])
def test_status_learns_of_a_run_that_cannot_open_the_backup(s, name, is_gone):
    krc(*(s.replay_words() if name == "krc.db" else s.backup_words()))
    s.back_up()
    if is_gone:
        (s.archive / name).unlink()
        shutil.rmtree(s.archive / "_krc/commits", ignore_errors=True)
    else:
        (s.archive / name).write_text("damaged" * 100)
    s.back_up(status=1)
    s.status(status=3)
    s.repair("--execute", status=0)
    s.status()
    s.check_restore("--point", "latest")
