"""How a backup grows, and its warning of a full disk."""

import shutil

from processes import wait_until
from scene import Scene, finish, krc


def grow_by_a_tenth_of_the_disk(s: Scene) -> None:
    """The file is sparse, so it takes no space."""
    with (s.archive / "ballast").open("wb") as file:
        file.truncate(shutil.disk_usage(s.archive).total // 10)


def test_runs_and_followers_warn_of_a_full_disk(s: Scene) -> None:
    for _ in range(2):
        s.produce_everywhere()
        assert not s.back_up("-q").stderr
    grow_by_a_tenth_of_the_disk(s)
    assert "will run out of space" in s.back_up("-q").stderr
    assert "will run out of space" in krc("status", s.archive, "-J", status=0).stdout
    follower = s.follow("-q")
    assert "raising commit.max.delay.ms" in follower.stderr.readline()
    follower.terminate()
    assert finish(follower).returncode == 0


def test_a_follower_leaves_the_files_of_unchanged_topics_alone(s: Scene) -> None:
    s.back_up()
    path = s.archive / "krc-topics/a.json"
    before = path.stat()
    follower = s.follow()
    s.produce_everywhere()
    s.cluster.create("c")
    wait_until("a saving", (s.archive / "krc-topics/c.json").exists)
    follower.terminate()
    assert finish(follower).returncode == 0
    assert (path.stat().st_ino, path.stat().st_mtime_ns) == (before.st_ino, before.st_mtime_ns)


def test_a_proven_point_does_not_wait_for_an_hourly_commit(s: Scene) -> None:
    s.source.tell("deny DescribeConfigs b")
    s.follow("-X", "commit.max.delay.ms=4500000")
    assert not s.wait_for_point()["consistent"]
    s.produce_everywhere()
    s.source.tell("grant")
    wait_until("a proven point", lambda: s.points()[-1]["consistent"])
    s.check_restore()
