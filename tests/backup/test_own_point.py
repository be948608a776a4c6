"""A restore is killed, and repeated without --point."""

import contextlib
import itertools
import sqlite3
import time

import pytest
from model import fault_of
from scene import Scene, krc


def back_up_more(s: Scene) -> int:
    s.produce_everywhere()
    s.back_up()
    return s.points()[-1]["id"]


def has_records(s: Scene) -> bool:
    return any(log[0] for _, logs in s.target.dump().values() for log in logs)


def kill_after(s: Scene, responses: int, *flags: object) -> bool:
    s.target.tell("clear")
    return s.trapped(s.restore_words(*flags), responses, at=s.target).returncode < 0


def kill_at_first_record(s: Scene, *flags: object) -> int:
    for responses in itertools.count(10):
        assert kill_after(s, responses, *flags)
        if has_records(s):
            break
    return responses


@pytest.mark.parametrize("begun_by", [Scene.backup_words, Scene.replay_words])
def test_it_continues_with_its_own_point_wherever_it_was_killed(s: Scene, begun_by) -> None:
    s.cluster.commit(("a", 0), 1)
    krc(*begun_by(s), status=0)
    own, state, continued = s.points()[-1]["id"], s.cluster.snapshot(), 0
    back_up_more(s)
    for responses in itertools.count(10):
        if not kill_after(s, responses, "--point", own):
            break
        if has_records(s) and fault_of(s.target.dump(), [state], None):
            assert f"restore of point {own}" in krc(*s.restore_words("-q"), status=0).stderr
            assert not fault_of(s.target.dump(), [state], None)
            continued += 1
    assert continued > 3
    assert "unfinished" not in krc(*s.restore_words(), status=0).stderr
    assert not fault_of(s.target.dump(), [s.cluster.topics], None)


def test_the_same_command_says_nothing(s: Scene) -> None:
    s.back_up()
    back_up_more(s)
    kill_at_first_record(s)
    assert "unfinished" not in krc(*s.restore_words(), status=0).stderr


def test_a_standby_finishes_its_point_before_it_goes_on(s: Scene) -> None:
    s.back_up()
    store, state = ("--store", s.folder / "standby.db"), s.cluster.snapshot()
    kill_at_first_record(s, *store)
    back_up_more(s)
    for wanted in state, s.cluster.topics:
        krc(*s.restore_words(*store), status=0)
        assert not fault_of(s.target.dump(), [wanted], None)


@pytest.mark.parametrize("is_chosen", [False, True])
def test_only_a_chosen_point_is_missed(s: Scene, is_chosen: bool) -> None:
    own = back_up_more(s)
    kill_at_first_record(s, "--point", own if is_chosen else "latest")
    back_up_more(s)
    s.files("_krc/points/*/*")[-1].unlink()
    assert (str(own) in krc(*s.restore_words(), status=3 * is_chosen).stderr) == is_chosen


@pytest.mark.parametrize(("first", "again"), [(["-t", "a"], []), (["--no-groups"],) * 2])
def test_in_doubt_it_names_the_point(s: Scene, first: list[str], again: list[str]) -> None:
    own = back_up_more(s)
    back_up_more(s)
    kill_at_first_record(s, "--point", own, *first)
    before = s.target.dump()
    assert str(own) in krc(*s.restore_words(*again), status=3).stderr
    assert s.target.dump() == before
    krc(*s.restore_words("--point", "latest", *again), status=0)
    assert "unfinished" not in krc(*s.restore_words(*again), status=0).stderr


def test_without_the_group_its_transactional_id_has_the_point(s: Scene) -> None:
    words = [word for word in s.restore_words("-qt", "a") if word != "--no-transactions"]
    back_up_more(s)
    s.target.tell("deny-probes")

    def interrupt() -> None:
        for responses in itertools.count(10):
            s.target.tell("clear")
            assert s.trapped(words, responses, at=s.target).returncode < 0
            if has_records(s):
                return

    own = back_up_more(s)
    interrupt()
    assert "unfinished" not in krc(*words, status=0).stderr
    interrupt()
    back_up_more(s)
    assert str(own) in krc(*words, status=3).stderr
    krc(*words, "--point", own, status=0)
    assert "unfinished" not in krc(*words, status=0).stderr


def test_a_cluster_without_coordinators_gets_only_a_note(s: Scene) -> None:
    own = back_up_more(s)
    s.target.tell("no-coordinators")
    said = s.check_restore().stderr
    assert f"repeat it with point {own}" in said
    assert "retrying" not in said


def test_a_mark_that_a_parallel_run_has_deleted_is_renewed(s: Scene) -> None:
    own = back_up_more(s)
    back_up_more(s)
    responses = kill_at_first_record(s, "--point", own)

    def disturb() -> None:
        for topic in "ab":
            s.target.tell("unmark", topic, 0)
        s.target.tell("produce b 0 -1 1 foreign record")  # fails the run, which leaves its marks
        time.sleep(1)

    s.target.tell("clear")
    assert s.trapped(s.restore_words("--point", own), responses, disturb, s.target).returncode == 1
    assert f"{own}, so this run finishes that" in krc(*s.restore_words("-t", "a"), status=0).stderr


def test_without_the_group_and_transactions_it_warns(s: Scene) -> None:
    own, later = back_up_more(s), back_up_more(s)
    s.target.tell("deny-probes")
    kill_at_first_record(s, "--point", own)
    assert f"point {later} or {own}" in krc(*s.restore_words("-q"), status=0).stderr


def test_a_parallel_run_may_pause_without_transactions(s: Scene) -> None:
    s.cluster.configure("a", "message.timestamp.type", "LogAppendTime")
    s.back_up()
    kill_at_first_record(s, "-t", "a:1")
    for partition, wanted in ("a:0", "CreateTime"), ("a:1", "LogAppendTime"):
        krc(*s.restore_words("-t", partition), status=0)
        assert s.target.dump()["a"][0]["message.timestamp.type"] == wanted


def test_the_restore_of_another_backup_leaves_it_alone(s: Scene) -> None:
    own, other = back_up_more(s), s.folder / "other"
    back_up_more(s)
    kill_at_first_record(s, "--point", own, "-t", "a")
    krc("backup", "-b", s.source.address, "-t", "b", "--to", other, status=0)
    assert "unfinished" not in krc(*s.restore_words(archive=other), status=0).stderr
    assert f"restore of point {own}" in krc(*s.restore_words("-t", "a"), status=0).stderr


@pytest.mark.parametrize("flags", [(), ("--no-groups",)])
def test_an_empty_target_is_no_restore_of_the_topic_before(s: Scene, flags) -> None:
    s.back_up()
    s.cluster.delete("b")
    s.cluster.create("b", compacted=True)
    back_up_more(s)
    for responses in itertools.count(1):
        if not kill_after(s, responses, "-tb", *flags):
            break
        krc(*s.restore_words("-tb", *flags), status=0)
        assert not fault_of(s.target.dump(), [s.cluster.topics], ["b"])


def test_if_two_topics_of_a_name_begin_alike_both_points_are_named(s: Scene) -> None:
    ids = []
    for _ in range(2):
        s.cluster.delete("b")
        s.cluster.create("b")
        s.source.tell("produce b 0 0 1 same record")
        ids.append(back_up_more(s))
    s.restore("-tb", "--until", 1, "--no-groups")
    assert f"point {ids[1]} or {ids[0]}" in krc(*s.restore_words("-tb"), status=3).stderr


@pytest.mark.parametrize("earlier", ["all", "one topic", "all, but a chosen point follows"])
def test_only_a_standby_goes_on_to_the_newest_point(s: Scene, earlier: str) -> None:
    words = s.restore_words("--store", s.folder / "standby.db")
    s.back_up()
    krc(*words, *["-ta"] * (earlier == "one topic"), status=0)
    s.cluster.create("c")
    own, state = back_up_more(s), s.cluster.snapshot()
    choice = ["--point", own] * ("chosen" in earlier)
    for responses in itertools.count(10):
        assert s.trapped([*words, *choice], responses, at=s.target).returncode < 0
        if str(own) in s.target.tell("restore-mark a 0"):
            break
    back_up_more(s)
    krc(*words, status=0)
    assert not fault_of(s.target.dump(), [s.cluster.topics if earlier == "all" else state], None)


@pytest.mark.parametrize(("has_store", "has_passed"), [(True, True), (True, False), (False, True)])
def test_a_stale_mark_is_ignored(s: Scene, has_store: bool, has_passed: bool) -> None:
    """With --no-groups, a restore leaves the marks alone, as 0.3.0 does."""
    store = s.folder / "standby.db"
    words = s.restore_words(*["--store", store] * has_store)
    s.back_up()
    krc(*words, status=0)
    marked = back_up_more(s)
    for topic in "ab":
        s.target.tell("restore-mark", topic, 0, "newest", marked, topic)
    if has_passed:
        back_up_more(s)
    krc(*words, "--no-groups", status=0)
    if has_store:
        with contextlib.closing(sqlite3.connect(store)) as db, db:
            assert db.execute("DELETE FROM settings WHERE name LIKE '% completed'").rowcount
    assert str(marked) in s.target.tell("restore-mark a 0")
    back_up_more(s)
    assert ("unfinished" in krc(*words, status=0).stderr) != has_passed
    assert not fault_of(s.target.dump(), [s.cluster.topics], None)
    assert str(marked) not in s.target.tell("restore-mark a 0")


def test_foreign_records_do_not_make_a_mark_stale(s: Scene) -> None:
    marked = back_up_more(s)
    s.restore(status=0)
    s.target.tell("restore-mark a 0 newest", marked, "a")
    s.target.tell("produce a 0 0 1 foreign record")
    back_up_more(s)
    assert f"unfinished restore of point {marked}" in krc(*s.restore_words(), status=3).stderr
