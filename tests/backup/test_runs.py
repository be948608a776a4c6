"""What a run of krc backup and krc status say when the cluster is in trouble."""

import signal
import time

import pytest
from model import SETTING
from scene import finish, krc

A0, A1, B0 = ("a", 0), ("a", 1), ("b", 0)
QUICKLY = "-X", "default.api.timeout.ms=1000"
SHORT_PAUSES = "-X", "retry.backoff.ms=5", "-X", "retry.backoff.max.ms=20"


def test_a_new_backup_has_no_store_and_changes_no_segment(s):
    s.back_up()
    before = {
        path: path.read_bytes() for path in s.files("*/*.log*") + s.files("_krc/commits/**/*")
    }
    s.produce_everywhere()
    s.back_up()
    assert not s.files("krc.*")
    assert before and all(path.read_bytes() == data for path, data in before.items())
    s.check_restore()


def test_verify_does_not_call_aborted_records_compacted(s):
    s.cluster.produce(A0, "klm", producer=7)
    s.cluster.end_transaction(7, commits=False)
    s.back_up()
    table = krc("verify", "-d", s.archive, "-t", "a", "-p", 0, status=0).stderr.splitlines()[-2:]
    account = dict(zip(*map(str.split, table), strict=True))
    assert [account[name] for name in ("ABORTED", "CONTROL", "COMPACTED")] == ["3", "1", "0"]


def test_a_loss_fails_only_the_run_that_finds_it(s):
    s.back_up()
    s.produce_everywhere()
    s.cluster.trim(A0, 4)
    assert "a-0" in s.back_up(status=3).stderr
    assert "a-0" in s.status(status=3)["failure"]
    s.back_up()
    assert s.status()["ok"]
    s.check_restore()
    krc("verify", "-d", s.archive, status=0)


def test_each_point_has_its_own_history_of_each_topic(s):
    states = {}
    for name in (None, "a", "b"):
        if name:
            s.cluster.delete(name)
            s.cluster.create(name, 3, compacted=name == "b")
            s.produce_everywhere()
        s.cluster.configure("a", SETTING, len(states) + 1)
        s.back_up()
        states[s.points()[-1]["id"]] = s.cluster.snapshot()
    assert len(states) == 3
    for point, state in states.items():
        s.check_restore("--point", point, state=state)


def test_a_topic_that_is_younger_than_the_point_is_no_fault(s):
    s.back_up()
    first, state = s.points()[-1]["id"], s.cluster.snapshot()
    s.cluster.create("c")
    s.cluster.grow("a")
    s.produce_everywhere()
    s.back_up()
    assert "topic c is left out" in s.check_restore("--point", first, state=state).stderr


def test_a_hanging_transaction_spoils_only_its_topic(s):
    s.cluster.produce(A0, producer=7, is_listed=False)
    s.cluster.produce(A0)
    s.back_up(*QUICKLY, status=3)
    assert not s.points()[-1]["consistent"]
    assert not s.status(status=3)["ok"]
    s.check_restore(only=["b"])
    s.restore(status=3)
    s.cluster.end_transaction(7)
    s.back_up()
    s.check_restore()


@pytest.mark.parametrize("trouble", ["lead a 0 -1", "hide a 1"])
def test_a_topic_in_trouble_leaves_the_others_restorable(s, trouble):
    s.cluster.delete("a")
    s.cluster.create("a")
    s.produce_everywhere()
    s.back_up()
    s.produce_everywhere()
    s.source.tell(trouble)
    assert s.back_up(*QUICKLY, status=None).returncode in (1, 3)
    assert not s.points()[-1]["consistent"]
    s.check_restore(only=["b"])
    s.source.tell("lead a 0 1" if "lead" in trouble else "hide a 0")
    s.back_up()
    s.check_restore()


def test_records_behind_a_large_open_transaction_are_in_the_point(s):
    for _ in range(20):
        s.cluster.produce(A0, producer=7, padding=500_000)
    s.cluster.produce(A0)
    s.back_up()
    s.check_restore()


def test_a_follower_fetches_an_open_transaction_once_and_ends_well(s):
    s.cluster.produce(A0, producer=7, padding=500_000)
    s.back_up()
    follower, fetched = s.follow("-X", "commit.max.delay.ms=200"), []
    for _ in range(3):
        newest = s.points()[-1]["id"]
        s.cluster.produce(B0)
        s.wait_for_point(newest)
        fetched.append(int(s.source.tell("count").split()[1]))
    assert fetched[2] - fetched[1] < 500_000
    assert s.status()["running"]
    assert "a backup is writing" in s.repair("--execute", status=1).stderr
    follower.send_signal(signal.SIGTERM)
    assert finish(follower).returncode == 0
    s.check_restore()


def test_a_follower_saves_its_first_point_once_it_has_caught_up(s):
    s.follow("-X", "commit.max.delay.ms=3600000")
    assert s.wait_for_point()["consistent"]
    s.check_restore()


def test_a_changelog_that_was_compacted_before_may_get_a_key_during_the_run(s):
    s.cluster.produce(B0, "kl")
    s.cluster.compact(B0)
    for responses in range(10, 60, 12):
        s.archive = s.folder / f"archive{responses}"
        done = s.trapped(s.backup_words(), responses, lambda: s.cluster.produce(B0, "m"))
        assert done.returncode == 0, done


@pytest.mark.parametrize("is_read", [False, True])
def test_a_purge_of_streams_costs_no_point(s, is_read):
    """If the group of the point has not read what is purged, the run takes another point."""
    place = "g-x-repartition", 0
    s.cluster.create(place[0])
    s.cluster.configure(place[0], "retention.ms", -1)

    def purge():
        s.cluster.commit(place, end := s.cluster.log(place).end)
        s.cluster.trim(place, end)

    for responses in range(10, 60, 8):
        s.archive = s.folder / f"archive{responses}"
        s.cluster.produce(place, "klm")
        log = s.cluster.log(place)
        s.cluster.commit(place, log.end if is_read else log.start)
        unread = log.records(log.committed)
        assert (done := s.trapped(s.backup_words(), responses, purge)).returncode == 0, done
        s.restore(status=0)
        assert s.target.dump()[place[0]][1][0][1] in ([], unread)


def test_a_run_misses_a_file_that_its_point_needs_and_prunes_nothing(s):
    s.back_up()
    s.files("a-0/*")[0].unlink()
    for _ in range(2):
        assert "krc repair" in s.back_up("--keep", "1s", status=3).stderr
    s.repair("--execute", status=0)
    s.back_up()


def test_a_topic_that_leaves_the_points_is_named_once(s):
    s.cluster.create("c")
    s.back_up()
    s.cluster.delete("c")
    said = s.back_up("-t", "a").stderr
    assert "topic c was deleted" in said and "topic b is no longer selected" in said
    s.produce_everywhere()
    assert "warning" not in s.back_up("-t", "a").stderr


def test_excluded_and_unselected_topics_are_not_saved(s):
    s.cluster.create("c")
    s.back_up("-t", "^[ab]", "--exclude", "b")
    assert s.status()["topics"] == 1
    assert not s.files("[bc]-*/*")
    assert "nope" in s.back_up("-t", "a", "-t", "nope", status=1).stderr


def test_an_archive_of_a_replay_is_continued_in_its_layout(s):
    krc(*s.replay_words(), status=0)
    s.produce_everywhere()
    s.back_up()
    assert s.files("krc.db") and not s.files("_krc/commits/**/*") and not s.files("*/*.zst")
    assert s.status()["ok"]
    s.check_restore("--point", "latest")


def test_a_point_keeps_its_groups_after_a_truncation(s):
    s.produce_everywhere()
    s.cluster.commit(A0, 4)
    s.back_up()
    point, state = s.points()[-1]["id"], s.cluster.snapshot()
    s.cluster.truncate(A0, 2)
    s.cluster.commit(A0, 2)
    assert "truncated" in s.back_up(status=3).stderr
    assert "truncated" not in s.check_restore("--point", point, state=state).stderr
    s.check_restore()


def test_a_run_never_waits_for_a_topic_that_is_deleted_meanwhile(s):
    s.back_up()
    responses = 0
    while "c" not in s.cluster.topics:
        responses += 1
        s.cluster.create("c")
        s.produce_everywhere()
        s.cluster.produce(("c", 0), producer=7)  # a point has to read this
        words = s.backup_words("--timeout-ms", 600_000, *SHORT_PAUSES)
        done = s.trapped(words, responses, lambda: s.cluster.delete("c"))
        assert done.returncode in (0, 3), done
    assert responses > 30
    s.check_restore()


def test_a_named_topic_is_never_lost_in_silence(s):
    """It may be deleted before the run has learnt where it ends."""
    for responses in range(2, 44, 2):
        s.archive = s.folder / f"archive{responses}"
        s.cluster.create("c")
        s.cluster.produce(("c", 0))
        words = s.backup_words("-ta", "-tc", *SHORT_PAUSES)
        done = s.trapped(words, responses, lambda: s.cluster.delete("c"))
        assert done.returncode != 0 or s.files("c-0/*"), (responses, done)


def test_status_demands_a_recent_run_even_if_nothing_has_changed(s):
    assert krc("status", s.archive, status=1).stderr
    s.archive.mkdir()
    assert "no run has saved anything" in krc("status", s.archive, status=1).stderr
    s.back_up()
    first = s.status("--max-age", "1h")
    s.back_up()
    second = s.status()
    assert first["point"] == second["point"] and second["confirmed"] > first["confirmed"]
    time.sleep(1.05)
    assert not s.status("--max-age", "1s", status=3)["ok"]


def test_a_run_without_brokers_is_recorded(s):
    s.back_up()
    with type(s.source)() as gone:
        address = gone.address
    krc("backup", "-b", address, "--to", s.archive, *QUICKLY, status=1)
    assert s.status(status=3)["failure"]
    s.back_up()
    assert s.status()["ok"]


@pytest.mark.parametrize(
    "flags",
    [("--keep", "6m"), ("--keep", "30"), ("--keep", "0d"), ("--compress", "gzip"), ("--join",)],
)
def test_wrong_usage_changes_nothing(s, flags):
    s.back_up(*flags, status=2)
    assert not s.archive.exists()
