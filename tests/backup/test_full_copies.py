"""Compacted topics: when tombstones count as missed, and what --full-every saves anew."""

import json
import re
import signal
import time

import pytest
from model import NOW_MS
from processes import wait_until
from scene import Scene, finish, krc

B0 = "b", 0


def overwrite_keys(s: Scene) -> None:
    s.cluster.produce(B0, "kl")
    s.cluster.produce(B0, "kl")
    s.cluster.compact(B0)


def restored_records(s: Scene) -> int:
    s.check_restore("--point", "latest")
    return len(s.target.dump()["b"][1][0][0])


def histories(s: Scene) -> set[str]:
    return {path.parent.name for path in s.files("*/*.log*")}


@pytest.mark.parametrize("is_replay", [False, True])
def test_keep_frees_the_old_copies(s: Scene, is_replay: bool) -> None:
    s.cluster.commit(B0, 2)
    krc(*(s.replay_words() if is_replay else s.backup_words()), status=0)
    overwrite_keys(s)
    s.back_up("--full-every", "1h")
    assert restored_records(s) == 4
    for _ in range(3):
        overwrite_keys(s)
        time.sleep(1.05)
        assert not s.back_up("--full-every", "1s", "--keep", "1s", "-q").stderr
    assert restored_records(s) == 2
    assert histories(s) - {"b-0.h3"} == {"a-0", "a-1", "b-0.h4"}
    krc("verify", "-d", s.archive, status=0)


@pytest.mark.parametrize("is_known", [False, True])
def test_it_cures_missed_tombstones_in_one_run(s: Scene, is_known: bool) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    overwrite_keys(s)
    if is_known:
        s.back_up(status=3)
    assert "saving b-0 anew" in s.back_up("--full-every", "30d").stderr
    assert [point["consistent"] for point in s.points()] == [True, *[False] * is_known, True]
    assert s.status()["ok"] and restored_records(s) == 2


def test_a_follower_makes_a_copy_and_goes_on(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    overwrite_keys(s)
    follower = s.follow("--full-every", "30d", "-X", "commit.max.delay.ms=200")
    wait_until("a point", lambda: len(s.points()) > 1)
    assert s.status()["running"] and restored_records(s) == 2
    follower.send_signal(signal.SIGTERM)
    assert (done := finish(follower)).returncode == 0, done


def test_tombstones_are_missed_while_a_topic_is_excluded(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    for _ in range(2):
        overwrite_keys(s)
        s.back_up("--exclude", "b")
        assert "tombstones" in s.back_up(status=3).stderr


def test_a_standby_is_told_why_it_cannot_follow(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    words = s.restore_words("--store", s.folder / "standby.db")
    krc(*words, status=0)
    overwrite_keys(s)
    s.back_up("--full-every", "30d")
    assert "must delete topic b first" in krc(*words, status=1).stderr
    s.target.tell("delete b")
    krc(*words, status=0)


def test_tombstones_are_missed_for_records_that_no_point_has(s: Scene) -> None:
    """As if the second run had been killed before its point."""
    place = "b", 1
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    s.cluster.grow("b")
    s.cluster.produce(place, "x")
    s.back_up()
    s.files("_krc/points/*/*")[0].unlink()
    (s.archive / "_krc/newest-point").unlink()
    for _ in range(2):
        s.cluster.produce(place, "kl")
    s.cluster.compact(place)
    assert "b-1 was compacted" in s.back_up(status=3).stderr


@pytest.mark.parametrize(("kept_ms", "status"), [(1, 3), (3_600_000, 0)])
def test_tombstones_are_missed_before_the_first_point(s: Scene, kept_ms: int, status: int) -> None:
    """As if the first run had been killed before its point."""
    place = "b", 0
    s.cluster.configure("b", "delete.retention.ms", kept_ms)
    follower = s.follow()
    wait_until("a record of the run", lambda: s.files("_krc/runs/*/???"))
    first = {path: path.read_bytes() for path in s.files("_krc/runs/*/???")}
    s.wait_for_point()
    follower.kill()
    follower.communicate()
    (s.archive / "_krc/newest-point").unlink(missing_ok=True)
    for path in s.files("_krc/points/*/*") + s.files("_krc/runs/*/*"):
        path.unlink()
    for path, content in first.items():
        path.write_bytes(content)
    for _ in range(2):
        s.cluster.produce(place, "kl")
    s.cluster.compact(place)
    s.back_up(status=status)
    s.restore(status=status)


def test_a_followers_copy_of_a_busy_topic_raises_no_alarm(s: Scene) -> None:
    overwrite_keys(s)
    s.back_up()
    s.follow("--full-every", "1s", "-X", "commit.max.delay.ms=1500")

    def has_copied_twice() -> bool:
        s.cluster.produce(B0, "m")
        time.sleep(0.1)
        return "b-0.h3" in histories(s)

    wait_until("two copies", has_copied_twice)
    assert [point["reason"] for point in s.points() if not point["consistent"]] == []


def test_a_copy_does_not_hide_that_a_stopped_follower_was_refused(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    overwrite_keys(s)
    follower = s.follow("--full-every", "30d", "-X", "commit.max.delay.ms=500")
    wait_until("the point of a copy", lambda: len(s.points()) > 1)
    s.source.tell("deny Read a")
    s.produce_everywhere()
    assert any("not archived until this passes" in line for line in follower.stderr)
    time.sleep(1.5)  # a point now waits for those records
    s.source.tell("deny Describe a")
    follower.send_signal(signal.SIGTERM)
    assert (done := finish(follower)).returncode == 3, done
    s.status(status=3)


def test_readers_take_the_newest_copy_and_keep_their_offsets(s: Scene) -> None:
    read = "read", "-q", "-d", s.archive, "-tb", "--strict", "-f", "%o "
    store = "--store", s.folder / "reader.db", "-g", "g"
    s.back_up()
    assert krc(*read, *store, status=0).stdout == "0 1 "
    s.cluster.produce(B0, "mn")
    time.sleep(1.05)
    s.back_up("--full-every", "1s")
    assert "b-0.h2" in histories(s)
    s.cluster.produce(B0, "o")
    s.back_up()
    done = krc(*read, status=0)
    assert (done.stdout, done.stderr) == ("0 1 2 3 4 ", "")
    assert krc(*read, *store, status=0).stdout == "2 3 4 "
    krc("compare", "-d", s.archive, "-tb", "--to-bootstrap-server", s.source.address, status=0)


@pytest.mark.parametrize("later_keys", ["n", "nop"])
def test_a_standby_reports_a_key_whose_tombstone_was_missed(s: Scene, later_keys: str) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    for key in "xm":
        s.cluster.produce(B0, key)
    s.back_up()
    words = s.restore_words("--store", s.folder / "standby.db")
    krc(*words, status=0)
    for keys in "x", later_keys:
        s.cluster.produce(B0, keys)
    for offset in 2, 4:
        s.source.tell("drop", *B0, offset)
    s.back_up("--full-every", "30d")
    for _ in range(2):
        assert "delete topic b" in krc(*words, status=3).stderr
    s.target.tell("delete b")
    krc(*words, status=0)


def test_the_history_that_a_reader_names_is_of_the_current_topic(s: Scene) -> None:
    for _ in range(2):
        s.back_up()
        s.cluster.delete("b")
        s.cluster.create("b", 2)
        s.produce_everywhere()
    s.back_up()
    read = "read", "-d", s.archive, "-tb:1", "-f", "%k=%s@%T "
    advice = re.search(r"archive.history=\d+", krc(*read, status=3).stderr)
    assert advice
    assert krc(*read, "-X", advice[0], status=0).stdout.split() == s.cluster.log(("b", 1)).records()


def copy_twice(s: Scene) -> None:
    """Offsets 2 to 4 are overwritten before the second copy, and 5 to 7 before the third."""
    for step in 1, 2, 3:
        for key in "xyz":
            s.cluster.produce(B0, key, time=NOW_MS + step)
        s.cluster.compact(B0)
        time.sleep(1.05 * (step > 1))
        s.back_up("--full-every", "1s")


def test_a_range_before_the_newest_copy_has_the_values_of_its_time(s: Scene) -> None:
    def offsets(*more: object) -> list[int]:
        done = krc("read", "-q", "-d", s.archive, "-tb", "--strict", "-f", "%o ", *more, status=0)
        assert not done.stderr
        return sorted(map(int, done.stdout.split()))

    copy_twice(s)
    assert offsets("--until", f"@{NOW_MS + 2}", "--latest-per-key") == [0, 1, 2, 3, 4]
    assert offsets("--until", f"@{NOW_MS + 3}", "--latest-per-key") == [0, 1, 5, 6, 7]
    assert offsets("--until", 10) == list(range(10))
    assert offsets() == offsets("--until", f"@{NOW_MS + 4}") == [0, 1, 8, 9, 10]
    assert offsets("-o", f"@{NOW_MS + 2}", "--until", f"@{NOW_MS + 3}") == [5, 6, 7]
    assert offsets("-o", 3) == [8, 9, 10]

    for name, first, expected in (
        ("in-first", ("--until", 3), list(range(11))),
        ("in-newest", ("-c", 3), [0, 1, 8, 9, 10]),
    ):
        for more in first, ():
            krc("replay", "-d", s.archive, "-tb", "--to", s.folder / name, "--strict", *more)
        lines = (s.folder / name / "b-0.jsonl").read_text().splitlines()
        assert [json.loads(line)["offset"] for line in lines] == expected

    time.sleep(1.05)
    s.back_up("--keep", "1s")
    assert "overwritten" in krc("read", "-q", "-d", s.archive, "-tb", "--until", 5, status=3).stderr


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_reader_of_earlier_copies_reports_missed_tombstones(s: Scene, is_deleted: bool) -> None:
    read = "read", "-q", "-d", s.archive, "-tb", "--strict"
    store = "--store", s.folder / "reader.db", "-g", "g"
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.cluster.produce(B0, "x")
    s.back_up()
    krc(*read, *store, status=0)
    for key in "xmn" if is_deleted else "xmx":
        s.cluster.produce(B0, key)
    for offset in 2, 3:
        s.source.tell("drop", *B0, offset)
    s.back_up("--full-every", "30d")
    for more in store, ("--until", 5):
        assert ("tombstones" in krc(*read, *more, status=3 * is_deleted).stderr) == is_deleted
    for more in (), ("--until", 3):
        assert not krc(*read, *more, status=0).stderr
