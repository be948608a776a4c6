"""After a return to a snapshot, brokers use old offsets and leader epochs for new records."""

import shutil
import signal

import pytest
from model import NOW_MS
from scene import Scene, finish, krc, wait_until

PLACE = "a", 0
ALARM = "a-0: the log has other records than were read"


def elect(s):
    s.cluster.truncate(PLACE, s.cluster.log(PLACE).end)


def check_both_logs(s, state_before):
    before = s.points()[-1]["id"]
    said = s.back_up(status=3).stderr
    s.status(status=3)
    s.back_up()
    s.check_restore()
    s.check_restore("--point", before, state=state_before)
    krc("verify", "-d", s.archive, status=0)
    return said


@pytest.mark.parametrize("batches", ["", "x", "xy", "xyz", "x y", "xy z", "x yz"])
@pytest.mark.parametrize("epoch", [0, 1, 2], ids=["lower epoch", "same epoch", "higher epoch"])
def test_both_logs_restore(s, batches, epoch):
    s.back_up()
    elect(s)
    s.cluster.produce(PLACE, "mn", time=1)
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 2, epoch)
    for keys in batches.split():
        s.cluster.produce(PLACE, keys, time=2)
    check_both_logs(s, before)


@pytest.mark.parametrize("keys", ["xy", "xyz"])
def test_the_new_records_may_have_the_same_time(s, keys):
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 0)
    s.cluster.produce(PLACE, keys)
    assert ALARM in check_both_logs(s, before)


def test_a_rollback_may_look_like_a_later_truncation(s):
    for _ in range(2):
        elect(s)
        s.produce_everywhere()
        s.produce_everywhere()
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 2, 1)
    s.cluster.produce(PLACE, "xy")
    s.cluster.roll_back(PLACE, 4, 3)
    s.cluster.produce(PLACE, "z")
    assert ALARM in check_both_logs(s, before)


@pytest.mark.parametrize("is_elected", [False, True])
def test_a_shorter_log_may_diverge_within_an_epoch(s, is_elected):
    s.cluster.produce(PLACE, "mn")
    if not is_elected:
        s.cluster.produce(PLACE, "op")
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 2)
    s.cluster.produce(PLACE, "x")
    if is_elected:
        elect(s)
    check_both_logs(s, before)


def test_a_truncation_needs_no_new_copy(s):
    s.cluster.produce(PLACE, "mn")
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.truncate(PLACE, 2)
    s.cluster.produce(PLACE, "xyz")
    assert "saved 3 new records" in check_both_logs(s, before)


def test_a_log_that_is_idle_since_a_truncation_is_compared_at_its_end(s):
    for keys in "mn", "op":
        s.cluster.produce(PLACE, keys)
    s.back_up()
    s.cluster.truncate(PLACE, 4)
    s.back_up(status=3)
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 2)
    s.cluster.produce(PLACE, "xy", time=2)
    assert ALARM in check_both_logs(s, before)


def test_only_a_marker_may_differ(s):
    s.cluster.produce(PLACE, "mn", producer=7)
    s.cluster.end_transaction(7)
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 4)
    s.cluster.log(PLACE).batches[-1].fate = "open"
    s.cluster.end_transaction(7, commits=False)
    assert ALARM in check_both_logs(s, before)


def test_a_compacted_log_is_saved_anew_with_its_gaps(s):
    place = "b", 0
    s.cluster.produce(place, "kl")
    s.cluster.produce(place, "m")
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(place, 4)
    s.cluster.produce(place, "x")
    s.cluster.compact(place)
    check_both_logs(s, before)


def repair_all(s):
    s.back_up()
    shutil.rmtree(s.archive / "_krc")
    s.repair("--execute")


@pytest.mark.parametrize("begin", [repair_all, lambda s: krc(*s.replay_words(), status=0)])
def test_an_idle_partition_gets_an_anchor_at_its_next_backup(s, begin):
    begin(s)
    s.back_up()
    before = s.cluster.snapshot()
    s.cluster.roll_back(PLACE, 0)
    s.cluster.produce(PLACE, "xy")
    assert ALARM in check_both_logs(s, before)


@pytest.mark.parametrize("has_new_record", [False, True])
def test_after_lost_disks_a_restore_names_the_point_before(s, has_new_record):
    s.back_up()
    before, state = s.points()[-1]["id"], s.cluster.snapshot()
    for place in s.cluster.places():
        s.cluster.truncate(place, 0)
    if has_new_record:
        s.cluster.produce(PLACE)
    s.back_up(status=3)
    said = s.restore(status=0 if has_new_record else 3).stderr
    assert said.count("warning: topic a was truncated") == 1
    assert f"--point {before} restores it as it was before" in said
    s.check_restore("--point", before, state=state)


def test_a_repair_fills_no_hole_with_the_new_records(s):
    s.cluster.produce(PLACE, "mn", padding=100_000)
    s.back_up()
    s.cluster.roll_back(PLACE, 2)
    s.cluster.produce(PLACE, "xy", time=2)
    s.files("a-0/*")[0].unlink()
    s.repair("--execute", status=3)
    s.back_up()
    assert s.check_points() == [False, True]


@pytest.mark.parametrize("compression", ["zstd", "none"])
@pytest.mark.parametrize("lost", [1, 2])
def test_a_repair_notices_other_records_of_the_same_number_and_time(
    s: Scene, compression: str, lost: int
) -> None:
    s.back_up("--compress", compression)
    for _ in range(2):
        s.cluster.produce(PLACE, "m", padding=200_000)
        s.back_up()
    s.cluster.roll_back(PLACE, 2)
    for _ in range(2):
        s.cluster.produce(PLACE, "x", padding=200_000)
    s.files("a-0/*")[lost].unlink()
    s.repair("--execute", status=3)
    s.back_up()
    assert s.check_points() == [True, lost == 2, False, True]


def test_a_repair_says_when_it_could_not_check_the_records(s: Scene) -> None:
    s.back_up("--compress", "none")
    s.files("a-0/*")[0].unlink()
    assert "could not check" not in s.repair("--execute", status=0).stderr
    s.files("a-0/*")[0].unlink()
    shutil.rmtree(s.archive / "_krc/commits/a-0")
    assert "could not check" in s.repair("--execute", status=0).stderr


def test_a_follower_goes_on_in_an_older_leader_epoch(s):
    elect(s)
    s.cluster.produce(PLACE, "mn")
    times = "commit.max.delay.ms=200", "request.timeout.ms=3000", "default.api.timeout.ms=6000"
    follower = s.follow(*(word for time in times for word in ("-X", time)))
    before = s.wait_for_point()["id"]
    s.cluster.roll_back(PLACE, 2)
    s.cluster.produce(PLACE, "xyz", time=2)
    s.wait_for_point(after=before)
    follower.send_signal(signal.SIGTERM)
    assert ALARM in finish(follower).stderr
    s.check_restore()


@pytest.mark.parametrize("later_ms", [-1, 1])
def test_a_large_batch_is_fetched_again_only_if_its_time_differs(s, later_ms):
    s.cluster.produce(PLACE, "mn", time=NOW_MS + 5, padding=20_000)
    s.back_up()
    before, fetched = s.cluster.snapshot(), int(s.source.tell("count").split()[1])
    s.back_up()
    assert int(s.source.tell("count").split()[1]) - fetched < 20_000
    s.cluster.roll_back(PLACE, 2)
    s.cluster.produce(PLACE, "xy", time=NOW_MS + 5 + later_ms, padding=20_000)
    assert ALARM in check_both_logs(s, before)


def test_a_deleted_topic_may_return_with_its_id(s):
    for topic_id, partitions in (77, 1), (78, 2), (77, 1):
        s.cluster.delete("a")
        s.cluster.create("a", partitions)
        s.source.tell("topic-id a", topic_id)
        s.produce_everywhere()
        s.back_up()
    assert s.check_points() == [True] * 3
    s.check_restore("--point", "none")
    s.back_up("--keep", "1s")
    s.check_restore()
    krc("verify", "-d", s.archive, status=0)


def test_a_log_that_was_empty_may_get_its_start_back(s):
    s.cluster.trim(PLACE, 2)
    for _ in range(2):
        s.back_up()
    before = s.cluster.snapshot()
    s.cluster.trim(PLACE, 0)
    s.cluster.roll_back(PLACE, 0)
    for keys in "xy", "z":
        s.cluster.produce(PLACE, keys)
    assert "the log start offset went back" in s.back_up().stderr
    s.status(status=0)
    s.check_restore()
    assert "warning" not in s.restore(status=0).stderr
    s.check_restore("--point", s.points()[0]["id"], state=before)
    krc("verify", "-d", s.archive, status=0)


def test_a_log_may_start_within_a_batch(s):
    s.cluster.trim(PLACE, 1)
    for _ in range(2):
        s.back_up()
    assert not s.files("a-0.h2/*")


def replace_unreadable_log(s):
    s.back_up()
    before = s.cluster.snapshot()
    s.source.tell("deny Read a")
    s.cluster.roll_back(PLACE, 0)
    s.cluster.produce(PLACE, "xy", time=2)
    return before


def test_a_refused_comparison_is_reported_and_repeated(s):
    before = replace_unreadable_log(s)
    assert "a-0: it is not compared with its backup: grant Read" in s.back_up().stderr
    s.source.tell("grant")
    assert ALARM in check_both_logs(s, before)


def test_a_follower_compares_once_it_may_read(s):
    replace_unreadable_log(s)
    s.cluster.produce(PLACE, "z")
    good = s.points()[-1]["id"]
    follower = s.follow("-X", "commit.max.delay.ms=200")
    assert "grant Read" in s.wait_for_point(after=good)["reason"]
    s.source.tell("grant")
    wait_until("a good point", lambda: s.points()[-1]["consistent"])
    follower.send_signal(signal.SIGTERM)
    assert ALARM in finish(follower).stderr
    s.check_restore()
