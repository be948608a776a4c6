"""The day after: another cluster has the address, or the topics are gone, and backups go on."""

import re

import pytest
from model import NOW_MS, Brokers
from scene import Scene, finish, krc

A0, A1 = ("a", 0), ("a", 1)


def records(brokers: Brokers) -> dict[str, list[list[str]]]:
    return {name: [log[0] for log in logs] for name, (_, logs) in brokers.dump().items()}


def newest(s: Scene) -> int:
    return s.points()[-1]["id"]


def restore_source(s: Scene, *more: object, status: int = 0):
    target = "-b", s.source.address, "--no-transactions", "--execute"
    return krc("restore", "-d", s.archive, *target, *more, status=status)


def replace_cluster(s: Scene) -> None:
    s.source.tell("identify new")
    s.source.tell("clear")


def recreate(s: Scene, name: str) -> None:
    s.cluster.delete(name)
    s.cluster.create(name)


def test_a_follower_refuses_a_cluster_that_takes_the_address(s):
    follower = s.follow()
    s.wait_for_point()
    replace_cluster(s)
    s.source.tell("create a 1")
    done = finish(follower)
    assert done.returncode == 1 and "--moved-cluster" in done.stderr, done
    assert "cluster.id" in s.status(status=3)["failure"]
    s.check_restore()


@pytest.mark.parametrize("begun_by", [Scene.backup_words, Scene.replay_words])
@pytest.mark.parametrize("offsets", ["same", "shifted", "expired"])
def test_all_points_restore_after_a_move(s, begun_by, offsets):
    if offsets == "shifted":
        s.cluster.produce(A0, "klm", producer=7)
        s.cluster.end_transaction(7)
    s.cluster.commit(A0, 2)
    krc(*begun_by(s), status=0)
    before = newest(s)
    replace_cluster(s)
    restore_source(s)
    for value in "xyz":
        s.source.tell("produce", *A0, 0, NOW_MS, "k", value)
    if offsets == "expired":
        s.source.tell("trim", *A0, 2)
    assert "--moved-cluster" in s.back_up(status=1).stderr
    for flags in ["--moved-cluster"], []:
        s.back_up(*flags)
        s.restore("--point", "latest", status=0)
        assert records(s.target) == records(s.source)
    assert bool(s.files("a-0.h2/*")) == (offsets != "same") and not s.files("b-0.h2/*")
    s.check_restore("--point", before)
    krc("verify", "-d", s.archive, status=0)


@pytest.mark.parametrize("form", ["jsonl", "segment", "parquet"])
@pytest.mark.parametrize("is_shifted", [False, True])
def test_a_replay_compares_its_output_with_a_restored_cluster(
    s: Scene, form: str, is_shifted: bool
) -> None:
    replay = "replay", "-qta", "-b", s.source.address, "--to", s.folder / "out", "--format", form
    if is_shifted:
        s.cluster.produce(A0, "klm", producer=7)
        s.cluster.end_transaction(7)
    s.back_up()
    krc(*replay, status=0)
    replace_cluster(s)
    restore_source(s)
    s.cluster.produce(A0, "xyz", time=NOW_MS + 1)
    said = krc(*replay, "--moved-cluster", status=int(is_shifted)).stderr
    assert ("into a new output" in said) == is_shifted
    assert ("cannot compare" in said) == (form == "parquet" and not is_shifted)
    krc(*replay, status=int(is_shifted))


@pytest.mark.parametrize("form", ["jsonl", "parquet"])
@pytest.mark.parametrize("hours", [(0, -1, 0), (-1, 0, -1, 1, 0)])
def test_late_records_are_no_sign_of_another_log(s: Scene, form: str, hours: list[int]) -> None:
    replay = "replay", "-qta", "-b", s.source.address, "--to", s.folder / "out", "--format", form
    for hour in hours:
        s.cluster.produce(A0, time=NOW_MS + hour * 3_600_000)
    krc(*replay, "--partition-by", "hour", status=0)
    s.source.tell("identify another")
    krc(*replay, "--partition-by", "hour", "--moved-cluster", status=0)


def test_a_replay_into_a_table_warns_that_it_cannot_compare(s: Scene) -> None:
    replay = "replay", "-qta", "-b", s.source.address, "--to", f"sqlite:{s.folder}/t.db"
    krc(*replay, status=0)
    s.source.tell("identify new")
    assert "cannot compare" in krc(*replay, "--moved-cluster", status=0).stderr
    assert not krc(*replay, "--moved-cluster", status=0).stderr


def test_a_backup_continues_after_the_marker_of_a_restore(s):
    s.cluster.delete("b")
    s.back_up()
    replace_cluster(s)
    krc("restore", "-d", s.archive, "-b", s.source.address, "--execute", status=0)
    s.source.tell("produce", *A0, 0, NOW_MS, "k", "x")
    assert "saved 1 new record " in s.back_up("--moved-cluster").stderr
    assert "recreated" not in s.restore(status=0).stderr
    assert records(s.target) == records(s.source)
    krc("verify", "-d", s.archive, status=0)


@pytest.mark.parametrize("lost", [0, 1])
def test_a_repair_after_a_move_meets_other_batches(s, lost):
    for _ in range(2):
        s.produce_everywhere()
        s.back_up("--compress", "none")
    replace_cluster(s)
    restore_source(s)
    s.back_up("--moved-cluster")
    s.files("a-0/*")[lost].unlink()
    assert s.repair("--execute").returncode in (0, 3)
    s.back_up()
    s.check_restore()
    krc("verify", "-d", s.archive, status=0)


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_repair_replaces_the_commit_of_a_move(s, is_deleted):
    s.back_up()
    earlier = s.files("_krc/commits/a-0/*/*")
    replace_cluster(s)
    restore_source(s)
    s.back_up("--moved-cluster")
    state, points = s.cluster.snapshot(), s.points()
    if is_deleted:
        s.cluster.delete("a")
        s.back_up()
    for path in {*s.files("_krc/commits/a-0/*/*")} - {*earlier}:
        path.unlink()
    s.repair("--execute", status=0)
    s.check_restore()
    s.back_up()
    for point in points:
        s.check_restore("--point", point["id"], state=state)
    krc("verify", "-d", s.archive, status=0)


def test_a_moved_log_is_saved_anew_if_it_lacks_a_file_from_before_its_truncation(s):
    s.cluster.produce(A0, "klm")
    s.back_up("--compress", "none")
    s.cluster.truncate(A0, 2)
    s.back_up(status=3)
    replace_cluster(s)
    restore_source(s)
    s.source.tell("roll-back", *A0, 2, 1)  # a lower leader epoch would begin a new history
    s.cluster.produce(A0, "xyz")
    assert "topic a has the same offsets" in s.back_up("--moved-cluster").stderr
    s.files("a-0/*")[0].unlink()
    s.repair("--execute", status=3)
    s.back_up()
    s.check_restore()


def test_a_repair_marks_a_point_whose_history_another_topic_has_taken(s):
    s.back_up()
    earlier = s.files("_krc/commits/b-0/*/*")
    recreate(s, "b")
    s.cluster.produce(("b", 0), "klm")
    s.back_up()
    for path in {*s.files("_krc/commits/b-0/*/*"), *s.files("b-0.h2/*")} - {*earlier}:
        path.unlink()
    recreate(s, "b")
    s.cluster.produce(("b", 0), "x")
    s.back_up(status=None)
    s.repair("--execute")
    s.cluster.produce(("b", 0), "y")
    s.back_up()
    s.check_restore()
    assert [point["consistent"] for point in s.points()][:2] == [True, False]
    assert "another history" in s.restore("--point", s.points()[1]["id"], status=1).stderr
    assert not s.files("b-0.h3/*")
    krc("verify", "-d", s.archive, status=0)


@pytest.mark.parametrize("gone", "ab")
def test_lost_settings_do_not_undo_a_move(s: Scene, gone: str) -> None:
    s.back_up()
    s.cluster.delete(gone)
    s.back_up()
    replace_cluster(s)
    restore_source(s)
    s.back_up("--moved-cluster")
    (s.archive / "_krc/settings").write_text("")
    s.repair("--execute", status=0)
    s.back_up()
    s.check_restore()
    s.source.tell("identify third")
    s.back_up(status=1)


def test_a_topic_that_got_expired_records_back_is_saved_anew(s):
    s.back_up()
    s.cluster.trim(A0, 2)
    s.back_up()
    replace_cluster(s)
    restore_source(s)
    assert "topic a does not match" in s.back_up("--moved-cluster").stderr


def test_a_restore_of_emptied_topics_names_the_last_good_point(s):
    s.back_up()
    s.produce_everywhere()
    s.back_up()
    good, state = newest(s), s.cluster.snapshot()
    for _ in range(2):
        recreate(s, "a")
        recreate(s, "b")
        s.back_up()
    assert f"use --point {good}" in s.restore(status=3).stderr
    assert [p.get("goneTopics") for p in s.points()] == [None, None, "a,b", "a,b"]
    assert krc("points", s.archive).stdout.split()[-1] == "a,b"
    assert "recreated" not in s.check_restore("--point", newest(s)).stderr
    s.check_restore("--point", good, state=state)


def test_each_gone_topic_is_named_with_its_own_point(s):
    s.back_up()
    with_b = newest(s)
    s.cluster.delete("b")
    s.back_up()
    with_a = newest(s)
    recreate(s, "a")
    s.produce_everywhere()
    s.back_up()
    named = re.findall(r"warning: topic (.) .* --point (\d+)", s.check_restore("-q").stderr)
    assert named == [("a", str(with_a)), ("b", str(with_b))]
    assert f"--point {with_b}" in s.restore("-t", "b", status=1).stderr
    assert "topic b" not in s.check_restore(only=["a"]).stderr


@pytest.mark.parametrize("written", [0, 1, 2])
def test_an_interrupted_restore_names_its_point_after_a_backup(s, written):
    """The restore has written so many of the two partitions."""
    s.back_up()
    own, wanted = newest(s), records(s.source)
    s.source.tell("delete a")
    restore_source(s, "-t", "a")
    for partition in range(written, 2):
        s.source.tell("truncate a", partition, 0)
    s.back_up()
    said = restore_source(s, status=0 if written == 2 else 3).stderr
    assert (f"cannot continue: use --point {own}" in said) == (written < 2)
    restore_source(s, "--point", own)
    assert records(s.source) == wanted


def test_an_interrupted_restore_elsewhere_names_its_point_after_a_deletion(s):
    s.back_up()
    own = newest(s)
    s.restore(status=0)
    s.target.tell("truncate", *A1, 0)
    s.cluster.delete("a")
    s.back_up()
    assert f"use --point {own}" in krc(*s.restore_words(), status=3).stderr


def test_an_empty_topic_is_restored_although_only_its_predecessor_has_commits(s):
    s.back_up()
    earlier = s.files("_krc/commits/a-0/*/*")
    recreate(s, "a")
    s.back_up()
    for path in {*s.files("_krc/commits/a-0/*/*")} - {*earlier}:
        path.unlink()
    s.check_restore()


def test_an_empty_partition_is_restored_from_a_copy_that_has_only_its_point(s):
    s.cluster.grow("a")
    s.back_up()
    for pattern in "_krc/commits/a-2/*/*", "_krc/saved/a.mark", "krc-topics/a.json":
        for path in s.files(pattern):
            path.unlink()
    s.check_restore()


def test_an_empty_topic_is_restored_from_its_point_alone(s):
    s.cluster.create("c")
    s.back_up()
    for path in s.files("_krc/commits/c-0/*/*") + s.files("krc-topics/c.json"):
        path.unlink()
    assert "replicas is not known" in s.check_restore().stderr


@pytest.mark.parametrize("is_deleted", [False, True])
def test_all_points_that_an_interrupted_restore_may_have_had_are_named(s, is_deleted):
    s.back_up()
    own = newest(s)
    s.restore(status=0)
    s.target.tell("truncate", *A1, 0)
    s.cluster.produce(("b", 0), "x")
    s.back_up()
    later, before = newest(s), s.target.dump()
    if is_deleted:
        s.cluster.delete("a")
        s.back_up()
    said = krc(*s.restore_words("-q"), status=3 if is_deleted else 0).stderr
    assert f"point {later} or {own}" in said
    assert (s.target.dump() == before) == is_deleted


@pytest.mark.parametrize("is_deleted", [False, True])
def test_a_repeated_restore_is_not_taken_for_an_interrupted_one(s, is_deleted):
    s.cluster.produce(A0, "klm", producer=7)
    s.cluster.end_transaction(7)
    s.back_up()
    s.restore(status=0)
    for _ in range(11):
        s.produce_everywhere()
        s.back_up()
    if is_deleted:
        s.cluster.delete("a")
        s.back_up()
    assert "unfinished" not in krc(*s.restore_words(), status=0).stderr
    assert records(s.target)["b"] == records(s.source)["b"]


def test_the_groups_of_a_point_do_not_depend_on_an_older_saved_file(s):
    """A follower saves that file less often than it takes points."""
    s.back_up()
    saved = s.archive / "krc-topics/a.json"
    older = saved.read_bytes()
    s.source.tell("truncate", *A0, 0)
    for value in "xyz":
        s.source.tell("produce", *A0, 0, NOW_MS, "k", value)
    s.source.tell("commit", *A0, 2)
    s.back_up(status=3)
    saved.write_bytes(older)
    s.restore(status=0)
    assert s.target.dump()["a"][1] == s.source.dump()["a"][1]


def test_verify_accepts_a_recreated_topic_that_is_saved_in_part(s):
    s.back_up()
    earlier, mark = s.files(), s.archive / "_krc/newest-point"
    named = mark.read_bytes()
    s.cluster.delete("a")
    s.cluster.create("a", 2)
    s.back_up()
    for path in {*s.files("_krc/commits/a-0/*/*"), *s.files("_krc/points/*/*")} - {*earlier}:
        path.unlink()
    mark.write_bytes(named)
    krc("verify", "-d", s.archive, status=0)


def test_a_deleted_partition_that_was_never_saved_needs_no_repair(s):
    s.cluster.grow("a")
    s.back_up()
    for path in s.files("_krc/commits/a-2/*/*") + s.files("_krc/points/*/*"):
        path.unlink()
    s.cluster.delete("a")
    s.back_up()
    assert "would" not in s.repair(status=0).stderr


def test_a_repair_takes_no_records_that_have_replaced_the_saved_ones(s):
    s.back_up("--compress", "none")
    s.files("a-0/*")[0].unlink()
    s.source.tell("truncate", *A0, 0)
    s.source.tell("produce", *A0, 0, NOW_MS, "k", "x", "l", "y")
    assert "offsets 0 to 1 of a-0 are gone" in s.repair("--execute", status=3).stderr
    s.status(status=3)
    s.back_up()
    s.restore(status=0)
    assert records(s.target) == records(s.source)


def test_a_gone_topic_may_have_records_only_behind_an_open_transaction(s):
    s.back_up()
    recreate(s, "a")
    s.cluster.produce(A0, producer=7)
    s.cluster.produce(A0)
    s.back_up()
    good = newest(s)
    recreate(s, "a")
    s.back_up()
    assert f"use --point {good}" in s.restore("-t", "a", status=3).stderr
