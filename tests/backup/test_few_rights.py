"""A missing right fails a backup for as long as it lasts, and hides nothing else."""

import signal
import time

import pytest
from logs import Record, write_log
from processes import wait_until
from scene import finish, krc, start, without_root


def status_of(s, *more):
    return krc("status", s.archive, *more, status=None)


def test_a_topic_that_cannot_be_read_does_not_hold_up_a_follower(s):
    s.back_up()
    good = s.points()[-1]["id"]
    s.produce_everywhere()
    s.source.tell("deny Read a")
    s.follow("-X", "commit.max.delay.ms=500")
    assert "grant Read" in s.wait_for_point(after=good)["reason"]
    assert "topic a cannot be saved" in krc("status", s.archive, status=3).stdout
    s.check_restore(only=["b"])
    assert f"the earlier point {good} is consistent" in s.restore(status=3).stderr
    s.source.tell("grant")
    wait_until("a good status", lambda: status_of(s).returncode == 0)
    s.check_restore()


@pytest.mark.parametrize("right", ["Read", "Describe"])
def test_a_follower_that_is_stopped_while_it_is_refused_fails(s, right):
    follower = s.follow("-X", "commit.max.delay.ms=500")
    s.wait_for_point()
    s.source.tell("deny", right, "a")
    s.produce_everywhere()
    assert any("not archived until this passes" in line for line in follower.stderr)
    follower.send_signal(signal.SIGTERM)
    assert finish(follower).returncode == 3
    s.status(status=3)


def test_a_follower_that_is_stopped_soon_after_a_topic_was_hidden_saves_the_others(s):
    follower = s.follow("-X", "commit.max.delay.ms=200")
    s.wait_for_point()
    s.cluster.delete("b")
    assert any("what is archived of it stays" in line for line in follower.stderr)
    s.source.tell("deny Describe b")
    saved = s.files("a-0/*.zst")
    s.cluster.produce(("a", 0))
    wait_until("its file", lambda: s.files("a-0/*.zst") != saved)
    follower.send_signal(signal.SIGTERM)
    assert finish(follower).returncode in (0, 3)  # 0 if a point has seen the deletion
    s.check_restore(only=["a"])


def test_a_point_without_a_topics_settings_does_not_replace_one_with_them(s):
    s.back_up()
    good, state = s.points()[-1]["id"], s.cluster.snapshot()
    s.source.tell("deny DescribeConfigs b")
    follower = s.follow("--keep", "1s", "-X", "commit.max.delay.ms=200")

    def has_pruned():
        s.produce_everywhere()
        seen.update(now := {point["id"] for point in s.points()})
        return seen > now

    seen = set()
    wait_until("a prune", has_pruned)
    assert "lacks the settings of topic b" in status_of(s).stdout
    follower.send_signal(signal.SIGTERM)
    assert finish(follower).returncode == 3
    assert f"the earlier point {good} is consistent" in s.restore(status=3).stderr
    s.check_restore("--point", good, state=state)


def test_a_restore_warns_if_a_replays_point_lacks_settings(s):
    s.source.tell("deny DescribeConfigs b")
    krc(*s.replay_words(), status=3)
    assert "lacks the settings of topic b" in s.restore("--point", "latest", status=3).stderr
    s.restore("--point", "latest", "--strict", status=3)


@pytest.mark.parametrize("is_recreated", [False, True])
def test_a_topic_that_goes_while_it_is_hidden_is_missed(s, is_recreated):
    s.back_up()
    good = s.points()[-1]["id"]
    s.source.tell("deny Describe a")
    for _ in range(2):
        s.produce_everywhere()
        s.back_up(status=3)
    s.cluster.delete("a")
    if is_recreated:
        s.cluster.create("a")
    s.source.tell("grant")
    s.back_up()
    assert [point.get("goneTopics") for point in s.points()] == [None, None, None, "a"]
    assert f"--point {good}" in s.restore("-t", "a", status=3 if is_recreated else 1).stderr


@pytest.mark.parametrize("denial", ["deny-cluster", "deny Describe b", "deny DescribeConfigs b"])
def test_a_missing_file_is_found_all_the_same(s, denial):
    s.back_up()
    s.source.tell(denial)
    s.files("a-0/*")[0].unlink()
    assert "krc repair" in s.back_up(status=3).stderr
    assert "krc repair" in krc("status", s.archive, "-J", status=3).stdout


def test_a_follower_without_a_proven_point_finds_it_too_and_warns_once(s):
    s.back_up()
    s.source.tell("deny-cluster")
    s.files("a-0/*")[0].unlink()
    follower = s.follow("-X", "commit.max.delay.ms=500")
    wait_until("the file", lambda: "krc repair" in status_of(s, "-J").stdout)
    for topic in "cd":
        s.cluster.create(topic)
        wait_until("its settings", (s.archive / f"krc-topics/{topic}.json").exists)
    follower.send_signal(signal.SIGTERM)
    assert finish(follower).stderr.count("groups may be missing") == 2  # and once as its result


def test_the_alarm_ends_with_its_cause_although_a_topic_has_gone(s):
    s.source.tell("deny-cluster")
    said = s.back_up(status=3).stderr
    assert "saved 6 new records of 2 topics" in said and "is not proven" in said
    s.cluster.delete("a")
    s.source.tell("grant")
    s.back_up()
    assert "1 of 2 restore points do not" in krc("verify", "-d", s.archive, status=0).stdout
    s.restore("--point", s.points()[0]["id"], status=3)


def test_a_restore_without_groups_does_not_mind_that_some_are_missing(s):
    s.source.tell("deny-cluster")
    s.back_up(status=3)
    s.restore(status=3)
    s.check_restore("--no-groups")
    s.source.tell("lead a 0 -1")
    s.back_up("-X", "default.api.timeout.ms=1000", status=None)
    assert "a-0 has no leader" in s.restore("--no-groups", status=3).stderr
    s.check_restore("--no-groups", only=["b"])


@pytest.mark.parametrize(("good", "doubted"), [(1, 1), (3, 1), (1, 4), (4, 7), (0, 3)])
def test_a_restore_names_the_last_point_before_a_topic_was_hidden(s, good, doubted):
    for number in range(good + doubted):
        if number == good:
            s.source.tell("deny Describe a" if good else "deny-cluster")
        s.produce_everywhere()
        s.back_up(status=0 if number < good else 3)
    said = s.restore(status=3).stderr
    assert ("the earlier point" in said) == (good > 0)
    if good:
        assert f"the earlier point {s.points()[good - 1]['id']} is consistent" in said
        assert "the earlier point" not in s.restore("-t", "b", status=0).stderr
    assert "the earlier point" not in s.restore("--point", s.points()[-1]["id"], status=3).stderr


def test_gaps_that_counted_as_lost_are_cured_as_the_next_run_says(s):
    s.produce_everywhere()
    s.cluster.compact(("b", 0))
    s.source.tell("deny DescribeConfigs b")
    s.back_up(status=3)
    s.source.tell("grant")
    assert "back up once with --full-every 1s" in s.back_up(status=3).stderr
    time.sleep(1.05)
    s.back_up("--full-every", "1s")
    s.back_up()
    s.check_restore()
    assert s.check_points() == [False, False, True]
    krc("verify", "-d", s.archive, status=0)


def test_a_full_copy_waits_for_the_right_to_tell_gaps_from_losses(s):
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.back_up()
    s.produce_everywhere()
    s.produce_everywhere()
    s.cluster.compact(("b", 0))
    s.back_up(status=3)
    s.source.tell("deny DescribeConfigs b")
    assert "anew, as a full copy" not in s.back_up("--full-every", "1d", status=3).stderr
    s.source.tell("grant")
    assert s.back_up("--full-every", "1d").stderr.count("anew, as a full copy") == 1
    s.check_restore()


def test_a_log_that_is_not_saved_ends_where_the_last_sound_point_has_it(s):
    s.back_up()
    s.cluster.produce(("b", 0))
    s.back_up()
    s.files("_krc/points/*/*")[0].write_text("")
    s.source.tell("deny Read a")
    s.produce_everywhere()
    s.back_up(status=1)
    s.restore(status=3)
    assert all(log[0] for log in s.target.dump()["a"][1])


def test_status_learns_of_a_run_that_may_not_read_the_settings(s):
    s.back_up()
    (s.archive / "_krc/settings").chmod(0)
    assert without_root(*s.backup_words()).returncode == 1
    assert "Permission denied" in s.status(status=3)["failure"]
    (s.archive / "_krc/settings").chmod(0o644)
    s.back_up()
    s.status()


@pytest.mark.parametrize("directory", ["a-0", "_krc/commits/a-0/999999999"])
def test_an_unwritable_topic_does_not_stop_the_others(s, directory):
    s.back_up()
    (s.archive / directory).chmod(0o555)
    for _ in range(3):
        s.produce_everywhere()
        assert without_root(*s.backup_words()).returncode == 1
        s.check_restore(only=["b"])
        s.restore(status=3)
    (s.archive / directory).chmod(0o755)
    s.back_up()
    s.check_restore()


def test_status_learns_of_a_repair_that_has_failed(s):
    s.back_up()
    s.files("a-0/*")[0].unlink()
    s.source.tell("deny Read a")
    s.repair("--execute", status=1)
    assert "a repair has failed" in s.status(status=3)["failure"]
    s.source.tell("grant")
    s.repair("--execute", status=0)
    s.status()


def count_new(s, *topics, status):
    store = "--store", s.folder / "db"
    return krc("read", "-qe", "-b", s.source.address, *store, *topics, status=status)


def test_a_read_by_pattern_misses_a_stored_topic_that_is_denied(s):
    count_new(s, "-t^[ab]$", status=0)
    s.produce_everywhere()
    s.source.tell("deny Describe b")
    done = count_new(s, "-t^[ab]$", status=3)
    assert len(done.stdout.splitlines()) == 4 and "now denies it" in done.stderr
    s.source.tell("grant")
    assert len(count_new(s, "-t^[ab]$", status=0).stdout.splitlines()) == 2
    s.cluster.delete("b")
    assert not count_new(s, "-t^[ab]$", status=0).stderr


@pytest.mark.parametrize("more", [["-p0"], ["--count"], ["-p0", "--count"]])
def test_a_denied_stored_topic_is_missed_by_any_read_with_an_end(s, more):
    count_new(s, "-t^[ab]$", status=0)
    s.produce_everywhere()
    s.source.tell("deny Describe b")
    done = count_new(s, "-t^[ab]$", *more, status=3)
    count = int(done.stdout) if "--count" in more else len(done.stdout.splitlines())
    assert count == (2 if "-p0" in more else 4) and "now denies it" in done.stderr
    s.source.tell("grant")
    assert not count_new(s, "-t^[ab]$", *more, status=0).stderr


@pytest.mark.parametrize("cause", ["delete b", "deny Describe b"])
def test_a_named_topic_that_is_gone_does_not_stop_the_others(s, cause):
    s.source.tell(cause)
    done = count_new(s, "-ta", "-tb", status=3)
    assert len(done.stdout.splitlines()) == 4 and '"b"' in done.stderr
    krc("replay", "-b", s.source.address, "--to", s.archive, "-ta", "-tb", status=3)
    assert len(krc("read", "-d", s.archive).stdout.splitlines()) == 4
    count_new(s, "-tb", "-tc", status=1)
    krc("read", "-b", s.source.address, "-ta", "-tb", "-o", "end", status=1)
    point = "--to", s.folder / "points", "--format", "segment", "--with-groups"
    krc("replay", "-b", s.source.address, "-ta", "-tb", *point, status=1)


@pytest.mark.parametrize("command", ["read", "replay"])
def test_a_follower_waits_for_one_topic_and_reads_the_other(s, command):
    s.source.tell("deny Describe b")
    to = "--follow", "--to", s.archive, "-Xcommit.max.delay.ms=100"
    more = to if command == "replay" else ["-c6"]
    words = "-b", s.source.address, "-ta", "-tb", "-Xmetadata.max.age.ms=200"
    follower = start(command, *words, *more)
    s.callback(follower.kill)
    assert "continues with the other topics" in follower.stderr.readline()
    s.source.tell("grant")
    if command == "replay":
        wait_until("the other topic", lambda: s.files("b-*"))
        follower.terminate()
    assert finish(follower).returncode == 3


@pytest.mark.parametrize(
    "partitions, status",
    [(["kl-"], 3), (["--", "kl"], 3), (["-" * 500 + "k"], 3), (["-" * 500, "--"], 0)],
)
def test_only_partitions_without_any_key_are_pruned_without_a_policy(tmp_path, partitions, status):
    for partition, keys in enumerate(partitions):
        records = [Record(b"v", key=None if key == "-" else key.encode()) for key in keys]
        write_log(tmp_path / "logs", records, f"t-{partition}", per_batch=1)
    krc("replay", "-d", tmp_path / "logs", "--to", tmp_path / "out", "--rotate", "1")
    krc("prune", tmp_path / "out", "--before", "@now", status=status)
