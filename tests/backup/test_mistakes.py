"""A mistyped word gets a message that names it, even if the rest of the command works."""

import pytest
from scene import krc


def test_status_requires_each_pattern(s):
    s.back_up()
    assert s.status("-t", "a", "-t", "^b")["ok"]
    assert not s.status("-t", "a", "-t", "^c", status=3)["ok"]
    assert "matches ^c" in krc("status", s.archive, "-t", "^a", "-t", "^c", status=3).stdout


def test_a_restore_names_a_pattern_that_selects_nothing(s):
    s.back_up()
    assert "-t ^c selects nothing" in s.restore("-qta", "-t", "^c", status=1).stderr
    assert "selects nothing" not in s.restore("-ta", "-t^a", "-t^b", "--strict", status=0).stderr
    assert "selects nothing" not in s.restore("-ta", "-t^b", "--exclude", "b", status=0).stderr


@pytest.mark.parametrize(("typo", "text"), [("c", 'no topic "c"'), ("^c", "^c selects nothing")])
def test_so_does_a_repair(s, typo, text):
    s.back_up()
    (line,) = s.repair("-qta", "-t", typo, status=3).stderr.splitlines()
    assert text in line
    s.repair("-ta", "-t", "^b", "--strict", status=0)


def test_a_restore_refuses_seconds(s):
    s.back_up()
    for flag in "-o", "--until":
        done = s.restore(flag, "@1790000001", status=2)
        assert "for seconds, use @1790000001000" in done.stderr


def test_wrong_paths_are_blamed(s):
    s.back_up()
    assert "cannot find" in s.restore("--as-it-was", archive=s.folder / "typo", status=1).stderr
    assert "name no store" in s.repair("--store", s.folder / "typo.db", status=1).stderr
    done = krc("backup", "-b", s.source.address, "--to", "s3:/bucket/prefix", status=2)
    assert "for a bucket, use --to s3://" in done.stderr


def test_a_group_needs_join(s):
    assert "-g has no effect without --join" in s.back_up("-g", "billing").stderr
    assert "no effect" not in s.back_up("-X", "group.id=billing").stderr


def test_a_prune_names_a_pattern_that_selects_nothing(s):
    s.back_up()
    words = "prune", s.archive, "--before", "@-1d", "-ta"
    assert "-t ^c selects nothing" in krc(*words, "-t^c", status=3).stderr
    assert "selects nothing" not in krc(*words, "-t^b", status=0).stderr


def test_status_names_all_patterns_without_a_match(s):
    s.back_up()
    done = krc("status", s.archive, "-ta", "-t^c", "-t^d", status=3)
    assert "matches ^c" in done.stderr
    assert "matches ^d" in done.stderr


def test_a_missing_partition_is_not_taken_for_a_missing_topic(s):
    s.back_up()
    for selection in ["-ta:7"], ["-ta", "-p7"], ["-ta:0,7"]:
        assert "no partition a-7" in s.restore(*selection, status=1).stderr
    assert "named partitions of topic a" in krc("status", s.archive, "-ta:0,7", status=3).stdout
    assert "no partition a-7" in s.repair("-qta:0,7", status=1).stderr
    assert "in the selected partitions" in s.repair("-ta:0,1", "--strict", status=0).stderr


def test_an_exclusion_without_a_match(s):
    assert "--exclude c matches no topic" in s.back_up("--exclude", "c").stderr
    assert not s.back_up("-q", "--exclude", "c").stderr
    assert "--exclude c matches no topic" in s.restore("-ta", "-t^b", "--exclude", "c").stderr
    assert "matches no" not in s.restore("-ta", "--exclude", "b", status=0).stderr
    assert "leaves it out" in s.restore("-ta", "-tb", "--exclude", "b", status=1).stderr
    assert "matches no" not in s.back_up("--exclude", "^b").stderr


def test_an_exclusion_that_hits_a_limit(s):
    too_slow = r"^a|^(.?|){30}\1\d"
    assert "cannot tell whether" in s.back_up("--exclude", too_slow, status=1).stderr
    s.back_up()
    assert "cannot tell whether" in s.restore("--exclude", too_slow, status=1).stderr


def test_a_restore_into_its_own_compacted_result(s):
    for _ in range(2):
        s.cluster.produce(("b", 0), "kl")
    s.back_up()
    s.cluster.compact(("b", 0))
    done = krc("restore", "-d", s.archive, "-b", s.source.address, "-tb", status=0)
    assert "to restore 0 records" in done.stderr


def test_a_backup_names_the_topics_that_it_excludes(s):
    s.cluster.create("bank.internal-transfers")
    said = s.back_up("--exclude", r"^.*[\-\.]internal").stderr
    assert "--exclude leaves out 1 topic: bank.internal-transfers" in said
