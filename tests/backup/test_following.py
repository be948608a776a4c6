"""With --standby, what a store has restored follows the backup."""

import contextlib
import itertools
import json
import random
import re
import signal
import sqlite3

import pytest
from model import SETTING, fault_of
from scene import Scene, krc

A0, A1, B0 = ("a", 0), ("a", 1), ("b", 0)
LONG = 10**12  # a retention that keeps all records


def words(s, *flags):
    return s.restore_words("--store", s.folder / "standby.db", *flags)


def follow(s, *flags, status=0):
    return krc(*words(s, "--standby", *flags), status=status).stderr


def update(s, *flags, status=0):
    s.back_up("--full-every", "30d")
    return follow(s, *flags, status=status)


def settings(s, topic):
    return s.target.dump()[topic][0]


def assert_equal(s, *only):
    restored = {name: t for name, t in s.target.dump().items() if not only or name in only}
    assert not (fault := fault_of(restored, [s.cluster.topics], only)), fault


def force_full_copy(s, keys="kl"):
    """It needs a `delete.retention.ms` of 1."""
    for _ in range(2):
        s.cluster.produce(B0, keys)
    s.cluster.compact(B0)
    assert "anew" in s.back_up("--full-every", "30d").stderr


def begin(s):
    s.cluster.configure("a", "retention.ms", LONG)
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.cluster.commit(A0, 2)
    s.back_up()
    krc(*words(s), status=0)


def change_everything(s):
    s.cluster.grow("a")
    s.cluster.configure("a", "retention.ms", 2 * LONG)
    s.cluster.configure("b", SETTING, 7)
    s.cluster.commit(A0, 1)
    s.produce_everywhere()
    force_full_copy(s)


def check_stuck_and_cured(s, topic, cause):
    other = {"a": "b", "b": "a"}[topic]
    before = s.target.dump()[topic]
    s.cluster.grow(topic)
    s.cluster.configure(topic, SETTING, 9)
    s.cluster.commit((topic, 0), 0)
    for _ in range(2):
        s.cluster.produce((other, 0))
        said = update(s, status=3)
        assert f"topic {topic} cannot follow" in said and cause in said and "delete" in said
        assert s.target.dump()[topic] == before
        assert_equal(s, other)
    follow(s, "-t", topic, status=3)
    s.target.tell("delete", topic)
    follow(s)
    assert_equal(s)


def test_it_needs_a_store(s):
    assert "--standby needs --store" in s.restore("--standby", status=2).stderr


@pytest.mark.parametrize("has_old_store", [False, True])
def test_routine_changes(s, has_old_store):
    begin(s)
    if has_old_store:
        with contextlib.closing(sqlite3.connect(s.folder / "standby.db")) as db, db:
            newer = "name LIKE '% follows' OR name LIKE '% group %'"
            assert db.execute(f"DELETE FROM settings WHERE {newer}").rowcount == 3
    before = s.target.dump()
    change_everything(s)
    assert "add --standby" in krc(*words(s, "-q"), status=1).stderr
    plan = krc(*[w for w in words(s, "--standby") if w != "--execute"], status=0).stderr
    assert "from 2 to 3 partitions" in plan and "is rewound" in plan and str(2 * LONG) in plan
    assert s.target.dump() == before
    assert follow(s, "-q") == ""
    assert_equal(s)
    assert settings(s, "a")["retention.ms"] == str(2 * LONG)


def test_a_kill_after_any_response(tmp_path):
    for responses in itertools.count(1, 3):
        (folder := tmp_path / str(responses)).mkdir()
        with Scene(folder) as s:
            s.cluster.create("a")
            s.cluster.create("b", compacted=True)
            s.produce_everywhere()
            begin(s)
            change_everything(s)
            killed = s.trapped(words(s, "--standby"), responses, at=s.target)
            s.cluster.commit(A0, 0)
            s.cluster.grow("b")
            s.cluster.create("c")
            s.produce_everywhere()
            s.cluster.commit(A1, 1)
            force_full_copy(s)
            assert follow(s, "-q", "--point", "latest") == ""
            assert_equal(s)
            assert "min.compaction.lag.ms" not in settings(s, "b")
            if killed.returncode != -signal.SIGKILL:
                break
    assert responses > 30


@pytest.mark.parametrize(
    ("topic", "name", "old", "new"),
    [
        ("a", "retention.ms", -1, LONG),
        ("a", "retention.bytes", 2 * LONG, LONG),
        ("a", "cleanup.policy", "delete", "compact"),
        ("b", "cleanup.policy", "compact", "compact,delete"),
        ("b", "delete.retention.ms", 2 * LONG, LONG),
        ("b", "min.compaction.lag.ms", 2000, 1000),
        ("a", "min.insync.replicas", 1, 9),
    ],
)
def test_a_harmful_setting_is_named_and_not_applied(s, topic, name, old, new):
    s.cluster.configure(topic, name, old)
    update(s)
    s.cluster.configure(topic, name, new)
    for _ in range(2):
        s.produce_everywhere()
        assert f"keeps {name}={old}" in update(s, "-q", "--saved-retention")
        assert settings(s, topic)[name] == str(old)
    s.target.tell("set", topic, name, new)
    assert follow(s, "-q") == ""


def test_a_topic_that_only_the_standby_compacts_gets_no_records(s):
    begin(s)
    before = s.target.dump()["b"]
    s.cluster.configure("b", "cleanup.policy", "delete")
    s.cluster.configure("b", "retention.ms", LONG)
    for _ in range(2):
        s.produce_everywhere()
        (said,) = update(s, "-q", status=3).splitlines()
        assert "topic b cannot follow" in said and s.target.dump()["b"] == before
        assert_equal(s, "a")
    for name, value in re.findall(r"([\w.]+)=([\w-]+)", said):
        s.target.tell("set b", name, value)
    assert settings(s, "b")["retention.ms"] == str(LONG)
    assert follow(s, "-q", "--strict") == ""
    assert s.target.dump()["b"][1][0][0] == s.cluster.log(B0).records()


def test_the_operators_settings_stay(s):
    s.cluster.configure("a", "retention.ms", 1000)
    update(s, "--saved-retention")
    s.target.tell("set a retention.ms -1")
    s.target.tell("set a segment.ms 5")
    s.produce_everywhere()
    assert "keeps retention.ms=-1" in update(s, "--saved-retention")
    assert settings(s, "a").items() >= {("retention.ms", "-1"), ("segment.ms", "5")}
    follow(s, "--force")
    assert settings(s, "a")["retention.ms"] == "1000"


def test_a_group_that_was_moved_in_any_partition_is_not_rewound(s):
    s.cluster.commit(A1, 1)
    begin(s)
    s.cluster.commit(A0, 0)
    s.back_up()
    assert "--standby rewinds" in krc(*words(s), status=0).stderr
    s.target.tell("commit", *A1, 2)
    before = s.target.dump()
    for _ in range(2):
        assert "further on" in follow(s, status=3)
        assert s.target.dump() == before


@pytest.mark.parametrize(("place", "cure"), [(A0, "--to-offset 1"), (A1, "delete"), (B0, "delete")])
def test_an_offset_that_skips_records_gives_status_3(s, place, cure):
    s.cluster.commit(A0, 1)
    update(s)
    s.target.tell("commit", *place, 2)
    s.produce_everywhere()
    s.back_up()
    dry_run = [w for w in words(s, "--standby") if w != "--execute"]
    assert cure in krc(*dry_run, status=3).stderr
    (said,) = follow(s, "-q", status=3).splitlines()
    assert cure in said
    krc(*said.rpartition(": krc ")[2].split(), "-b", s.target.address, status=0)
    assert follow(s, "-q", "--strict") == ""
    assert_equal(s)


def test_harmless_offsets_that_the_backup_lacks(s):
    s.cluster.commit(A1, 1)
    begin(s)
    s.source.tell("commit", *A1, -1)
    s.target.tell("commit", *B0, 0)
    for _ in range(2):
        assert update(s, "-q", "--strict") == ""
    s.target.tell("commit", *A1, 2)
    assert "none in the backup" in follow(s, status=3)
    s.source.tell("commit", *A0, -1)  # now only the standby has the group
    assert update(s, "-q", "--strict") == ""


def test_a_topic_that_is_restored_anew_does_not_change_the_verdict_on_a_group(s):
    s.cluster.commit(A0, 1)
    update(s)
    s.target.tell("commit", *A0, 2)
    said = follow(s, "-q", status=3)
    s.target.tell("delete b")
    assert "further on" in said and follow(s, "-q", status=3) == said
    assert_equal(s, "b")


def test_a_group_is_rewound_into_an_earlier_copy(s):
    for key in "mnopq":
        s.cluster.produce(B0, key, producer=int(key in "mq"))
        s.cluster.end_transaction(1)
    s.cluster.produce(B0, "r")
    s.cluster.commit(B0, 10)
    begin(s)
    force_full_copy(s, "op")
    for offset in 9, 4, 2:
        s.cluster.commit(B0, offset)
        update(s)
        assert_equal(s)


def test_a_group_that_would_skip_records_fails_a_strict_run(s):
    s.cluster.configure("a", "retention.bytes", 10**9)
    s.cluster.produce(A0)
    s.cluster.commit(A0, 3)
    update(s, "--saved-retention")
    s.target.tell("trim", *A0, 2)
    update(s, "--saved-retention", "--strict")
    s.cluster.commit(A0, 0)
    assert "retention has deleted" in update(s, "--saved-retention", "--strict", status=3)
    s.cluster.commit(A0, 3)
    update(s, "--saved-retention", "--strict")


def test_a_group_is_rewound_only_to_the_log_start(s):
    s.cluster.produce(A0)
    s.cluster.commit(A0, 3)
    update(s)
    s.target.tell("trim", *A0, 2)
    s.cluster.commit(A0, 0)
    s.back_up()
    done = krc(*words(s, "--standby", "-J"), status=3)
    assert "retention has deleted" in done.stderr
    assert json.loads(done.stdout.splitlines()[-1])["offset"] == 2
    s.target.tell("delete a")
    assert follow(s, "-q") == ""
    assert_equal(s)


@pytest.mark.parametrize("flags", [(), ("--saved-retention",)])
@pytest.mark.parametrize("name", ["retention.ms", "retention.bytes"])
def test_a_longer_retention_that_arrives_too_late(s, name, flags):
    s.cluster.configure("a", "retention.ms", LONG)
    s.cluster.configure("a", name, 10**6)
    s.cluster.produce(A0, time=2 * LONG)
    update(s, "--saved-retention")
    s.target.tell("trim", *A0, 2)
    assert update(s, "-q", "--strict", "--saved-retention") == ""
    s.cluster.configure("a", name, LONG)
    assert "topic a has lost records" in update(s, "-q", *flags, status=3)
    if name == "retention.ms":
        follow(s, *flags, status=3)
    s.target.tell("delete a")
    assert follow(s, "-q", "--strict", *flags) == ""
    assert_equal(s)


def test_records_that_are_overdue_or_gone_in_the_original_are_not_missed(s):
    s.cluster.configure("a", "retention.ms", 1000)
    s.cluster.produce(A0, time=2 * LONG)
    update(s, "--saved-retention")
    s.target.tell("trim", *A0, 2)
    s.cluster.configure("a", "retention.ms", 2000)
    assert "lost" not in update(s, "--strict")
    s.cluster.trim(A0, 2)
    s.cluster.configure("a", "retention.ms", LONG)
    assert update(s, "-q", "--strict") == ""


@pytest.mark.parametrize("seed", range(4))
def test_a_size_limit_is_lifted_only_while_it_would_delete_unread_records(s, seed):
    """Four batches exceed the limit, and the original keeps six."""
    chance, place = random.Random(seed), ("full", 0)
    s.cluster.create("full")
    s.cluster.configure("full", "retention.bytes", 3900)
    for night, lag in enumerate([1, 1, 1, *chance.sample(range(7), 7), 1]):
        for _ in range(chance.randint(1, 5) if night else 9):
            s.cluster.produce(place, padding=1000)
        end = s.cluster.log(place).end
        s.cluster.trim(place, end - 6)
        s.cluster.commit(place, end - lag)
        said = update(s, "-q", "--saved-retention", "--as-it-was")
        assert settings(s, "full")["retention.bytes"] == ("-1" if lag > 4 else "3900")
        assert "yet to read" in said if lag > 4 else said == ""


@pytest.mark.parametrize("log_start", [4, 6, 8, 10])
def test_a_group_skips_what_the_original_has_deleted(s, log_start):
    s.cluster.commit(A0, 1)
    s.cluster.produce(A0, "klmn")
    update(s, "--as-it-was")
    s.cluster.produce(A0, "klmn")
    s.back_up()
    s.cluster.trim(A0, log_start)
    for _ in range(2):
        assert update(s, "--as-it-was", "--strict", "-q") == ""
        assert s.target.dump()["a"][1][0][1] == s.cluster.log(A0).records(log_start)


def test_a_partition_that_the_standby_has_emptied(s):
    begin(s)
    s.target.tell("trim", *A0, 2)
    check_stuck_and_cured(s, "a", "records were deleted")


def test_a_recreated_topic(s):
    """The standby's records have expired, so they cannot show the difference."""
    begin(s)
    for place in A0, A1:
        s.target.tell("trim", *place, 2)
    s.cluster.delete("a")
    s.cluster.create("a", 2)
    s.produce_everywhere()
    s.back_up()
    done = krc(*words(s, "--standby", "-J"), status=3)
    assert {json.loads(line)["toTopic"] for line in done.stdout.splitlines()} == {"b"}
    check_stuck_and_cured(s, "a", "recreated")


def test_a_truncated_topic(s):
    s.cluster.produce(A0)
    begin(s)
    s.cluster.truncate(A0, 2)
    s.cluster.produce(A0)
    s.back_up(status=3)
    check_stuck_and_cured(s, "a", "log has changed")


def test_a_topic_with_foreign_records(s):
    begin(s)
    s.target.tell("produce a 1 0 1 k foreign")
    check_stuck_and_cured(s, "a", "and others")


def test_a_missed_tombstone(s):
    s.cluster.produce(B0, "x")
    begin(s)
    s.source.tell("drop", *B0, 2)
    s.cluster.log(B0).batches[-1].is_compacted = True
    force_full_copy(s)
    check_stuck_and_cured(s, "b", "missed tombstones")


def test_a_full_copy_clears_the_doubt_about_tombstones(s):
    begin(s)
    before = s.target.dump()
    for _ in range(2):
        s.cluster.produce(B0, "kl")
    s.cluster.compact(B0)
    s.back_up(status=3)
    assert "topic b cannot follow" in follow(s, status=3)
    assert s.target.dump() == before
    update(s)
    assert_equal(s)


@pytest.mark.parametrize("side", ["source", "target"])
def test_a_key_that_retention_has_deleted_is_no_missed_tombstone(s, side):
    s.cluster.configure("b", "cleanup.policy", "compact,delete")
    s.cluster.produce(B0, "m")
    begin(s)
    getattr(s, side).tell("trim", *B0, 2)
    force_full_copy(s, "x")
    follow(s, status=3 if side == "target" else 0)  # the original still keeps those records
    assert s.target.dump()["b"][1][0][0][-1] == s.cluster.log(B0).records()[-1]


def test_a_late_transaction_waits_for_a_new_value(s):
    s.cluster.produce(B0, "x", producer=1)
    s.cluster.produce(B0, "x")
    update(s)
    before = s.target.dump()
    s.cluster.end_transaction(1)
    assert "outdated value" in update(s, status=3)
    assert s.target.dump() == before
    s.cluster.produce(B0, "x")
    update(s)


def test_a_late_tombstone_of_a_deleted_key_is_harmless(s):
    for line in "produce b 0 1 1 k TOMBSTONE", "ongoing 1", "produce b 0 0 1 k TOMBSTONE":
        s.source.tell(line)
    update(s)
    for line in "mark b 0 1 1", "ongoing":
        s.source.tell(line)
    assert "out of order" in update(s)


def test_somebody_elses_topic_gets_no_partitions(s):
    s.target.tell("create a 1")
    assert "too few partitions" in update(s, status=3)
    assert s.target.dump()["a"] == ({}, [([], None)])
    assert_equal(s, "b")


def test_a_namesake_of_a_restored_topic_is_somebody_elses(s):
    begin(s)
    s.target.tell("delete a")
    s.target.tell("create a 1")
    for _ in range(2):
        assert "too few partitions" in update(s, status=3)
        assert s.target.dump()["a"] == ({}, [([], None)])


def test_a_deleted_topic_stays_even_if_it_is_named(s):
    begin(s)
    before = s.target.dump()["a"]
    s.cluster.delete("a")
    s.produce_everywhere()
    assert "deleted" in update(s, "-ta", "-tb")
    assert s.target.dump()["a"] == before
    assert_equal(s, "b")
