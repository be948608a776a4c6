"""The flags that shape a restore, and what its plan says about the result."""

import datetime
import time

import pytest
from scene import krc

A0, A1, B0 = ("a", 0), ("a", 1), ("b", 0)


def plan(s, *more, into=None, status=0):
    address = (into or s.target).address
    return krc("restore", "-d", s.archive, "-b", address, *more, status=status).stderr


def test_exclude_gets_past_a_topic_that_is_in_use(s):
    s.back_up()
    s.target.tell("create b 1")
    s.target.tell("produce b 0 0 1 k live")
    refusal = plan(s, status=1)
    assert "--exclude" in refusal and "delete the" not in refusal
    for pattern in "b", "^[bc]":
        krc(*s.restore_words("--exclude", pattern), status=0)
    assert s.target.dump()["a"][1] == s.source.dump()["a"][1]
    assert s.target.dump()["b"][1] == [(["k=live@1"], None)]


def test_an_ambiguous_abbreviation_executes_nothing(s):
    s.back_up()
    assert "--exclude, --execute" in plan(s, "--ex", status=2)


def test_a_restore_does_not_ignore_dropped_fields(s):
    s.back_up()
    assert "cannot apply record.drop" in plan(s, "-Xrecord.drop=key", status=1)


def test_a_drill_leaves_the_groups_alone(s):
    s.cluster.commit(A0, 1)
    s.back_up()
    assert "--no-groups" in plan(s, "--topic-prefix", "drill.", into=s.source)
    s.restore("--topic-prefix", "drill.", "--no-groups", "--strict", status=0)
    assert s.target.dump()["drill.a"][1][0] == (s.cluster.log(A0).records(), None)


@pytest.mark.parametrize("start", [30, 33, 38])
def test_as_it_was_begins_at_the_log_start_and_sets_the_retention(s, start):
    place = "c", 0
    s.cluster.create("c")
    s.cluster.configure("c", "retention.ms", 3_600_000)
    s.cluster.produce(place, "k" * 30, time=1000)
    s.cluster.produce(place, "k" * 7, time=int(time.time() * 1000), producer=7)
    s.cluster.end_transaction(7)
    s.cluster.commit(place, 35)
    s.back_up()
    s.cluster.trim(place, start)
    s.back_up()
    assert "--as-it-was" in plan(s)
    for _ in range(2):
        assert not krc(*s.restore_words("--as-it-was", "--strict", "-q"), status=0).stderr
    settings, logs = s.target.dump()["c"]
    records = s.cluster.log(place).records
    assert logs == [(records(start), records(max(start, 35)))]
    assert settings["retention.ms"] == "3600000"


def test_as_it_was_deletes_nothing_without_force(s):
    s.cluster.configure("a", "retention.ms", 1000)
    s.back_up()
    plan(s, "--as-it-was", "-o", 1, status=2)
    for flags, retention in ((), "-1"), (("--force",), "1000"):
        s.check_restore("--as-it-was", *flags)
        assert s.target.dump()["a"][0]["retention.ms"] == retention


@pytest.mark.parametrize(("limit", "replicas"), [("shrink", "1"), ("dictate-replicas", "-1")])
def test_lost_replicas_are_reported_until_they_are_chosen(s, limit, replicas):
    s.back_up()
    s.target.tell(limit)
    status = 0 if replicas == "-1" else 3  # the target's default may be enough
    assert "had 2 replicas" in plan(s, status=status)
    plan(s, "--replication-factor", 0, status=2)
    s.restore(status=status)
    assert s.target.tell("replicas a") == replicas
    s.check_restore("--replication-factor", replicas)
    assert s.target.tell("replicas a") == replicas


def test_an_existing_topic_with_another_policy_is_refused(s):
    s.back_up()
    s.target.tell("create b 1")
    assert "the only value of a key" in plan(s, status=1)
    plan(s, "--force")


@pytest.mark.parametrize(("name", "status"), [("message.format.version", 0), ("unknown", 3)])
def test_the_plan_names_a_setting_that_the_target_rejects(s, name, status):
    s.cluster.configure("a", name, "3.0")
    s.cluster.configure("a", "compression.type", "zstd")
    s.back_up()
    assert name in plan(s, status=status)
    for _ in range(2):
        krc(*s.restore_words(), status=status)
    assert s.target.dump()["a"][0]["compression.type"] == "zstd"


def test_rolling_an_output_back_names_the_group_that_stays_ahead(s):
    s.cluster.commit(A0, 1)
    s.cluster.commit(A1, 1)
    s.back_up()
    s.cluster.delete("b")
    assert "further on" not in plan(s, "-t", "b", into=s.source)
    s.cluster.commit(A0, 2)
    assert "further on in topic a" in plan(s, "-t", "b", "-q", into=s.source)


def test_the_plan_says_where_markers_mislead(s):
    s.back_up()
    assert "marker" not in plan(s)
    s.cluster.create("_schemas")
    s.cluster.produce(("_schemas", 0))
    for _ in range(3):
        s.cluster.produce(A0, padding=1_000_000)
    s.back_up()
    said = plan(s)
    assert "seek by time" in said and "Karapace" in said and "--no-transactions" in said
    assert "marker" not in plan(s, "--no-transactions")


def test_a_point_has_its_time(s):
    s.back_up()
    point = s.points()[-1]["id"]
    then = datetime.datetime.fromtimestamp(point // 1000, datetime.timezone.utc)
    for zone in "+00", " +0000", " UTC":
        said = plan(s, "--point", f"{then:%F %T}.999{zone}")
        assert f"point {point} ({then:%FT%T}" in said


def test_a_start_among_transactions_is_unproven(s):
    now = int(time.time() * 1000) + 10_000
    s.cluster.produce(A0, "d", time=now, producer=7)
    s.cluster.produce(A1, "cc", time=now + 100, producer=7)
    s.cluster.end_transaction(7)
    s.back_up()
    for start in 3, f"@{now + 50}":
        assert "before the chosen start" in s.restore("-o", start, status=0).stderr
        s.restore("-o", start, "--strict", status=3)
    for start in 0, 1, 2:
        s.restore("-o", start, "--strict", status=0)
    s.restore("-o", 1, "-t", "b", "--strict", status=0)


def test_an_exclusion_that_matches_nothing_is_named(s):
    s.back_up()
    said = plan(s, "--exclude", "b", "--exclude", "typo", status=1)
    assert "--exclude typo matches no" in said and "--exclude b" not in said


def test_a_time_before_all_points_is_called_so(s):
    s.cluster.create("c", 2)
    for at in 1000, 3000:
        s.cluster.produce(("c", 0), "k", time=at, producer=7)
        s.cluster.end_transaction(7)
    s.back_up()
    assert f"oldest is {s.points()[0]['id']}, of 2" in plan(s, "--point", "2001-01-01", status=1)
    assert "are after that time" in plan(s, "-t", "c", "--until", "@2000")


def test_a_rerun_is_reminded_of_as_it_was(s):
    s.back_up()
    s.cluster.trim(A0, 1)
    s.back_up()
    s.restore("--as-it-was", status=0)
    assert "had --as-it-was" in plan(s, status=1)


def test_a_throttle_of_the_old_brokers_is_named_and_left_out(s):
    name = "leader.replication.throttled.replicas"
    s.cluster.configure("a", name, "0:1")
    s.back_up()
    assert f"{name} is not restored" in s.restore(status=0).stderr
    assert name not in s.target.dump()["a"][0]
