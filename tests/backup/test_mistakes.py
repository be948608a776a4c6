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
    assert "-t ^c selects nothing" in s.restore("-qta", "-t", "^c", status=0).stderr
    s.restore("-ta", "-t", "^c", "--strict", status=3)
    assert "selects nothing" not in s.restore("-ta", "-t^a", "-t^b", "--strict", status=0).stderr
    assert "selects nothing" not in s.restore("-ta", "-t^b", "--exclude", "b", status=0).stderr


@pytest.mark.parametrize("typo", ["c", "^c"])
def test_so_does_a_repair(s, typo):
    s.back_up()
    assert f"-t {typo} selects nothing" in s.repair("-qta", "-t", typo, status=0).stderr
    s.repair("-ta", "-t", typo, "--strict", status=3)
    s.repair("-ta", "-t", "^b", "--strict", status=0)


def test_a_restore_warns_of_seconds(s):
    s.back_up()
    for flag in "-o", "--until":
        assert "for seconds, use @1790000001000" in s.restore(flag, "@1790000001").stderr


def test_wrong_paths_are_blamed(s):
    s.back_up()
    assert "cannot find" in s.restore("--as-it-was", archive=s.folder / "typo", status=1).stderr
    assert "name no store" in s.repair("--store", s.folder / "typo.db", status=1).stderr
    done = krc("backup", "-b", s.source.address, "--to", "s3:/bucket/prefix", status=1)
    assert "for a bucket use --to s3://" in done.stderr


def test_a_group_needs_join(s):
    assert "-g has no effect without --join" in s.back_up("-g", "billing").stderr
    assert "no effect" not in s.back_up("-X", "group.id=billing").stderr


def test_a_prune_names_a_pattern_that_selects_nothing(s):
    s.back_up()
    words = "prune", s.archive, "--before", "@-1d", "-ta"
    assert "-t ^c selects nothing" in krc(*words, "-t^c", status=0).stderr
    assert "selects nothing" not in krc(*words, "-t^b", status=0).stderr
