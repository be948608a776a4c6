"""What a following backup saves and reports when it is stopped."""

import signal
import subprocess

from processes import wait_until
from scene import Scene, finish, start


def stop_after(s: Scene, responses: int) -> subprocess.CompletedProcess[str]:
    """The brokers send SIGTERM to a new follower with one of their responses."""
    process = start(*s.backup_words("--follow"), before=("sh", "-c", 'read -r _; exec "$@"', "sh"))
    s.source.tell("trap", process.pid, int(signal.SIGTERM), responses)
    print(file=process.stdin, flush=True)
    return finish(process)


def test_a_follower_may_be_stopped_at_any_step_of_its_start(s: Scene) -> None:
    assert (done := stop_after(s, 1)).returncode == 0, done.stderr
    s.back_up()
    for responses in *range(1, 12), 16, 24, 40:
        s.produce_everywhere()
        assert (done := stop_after(s, responses)).returncode == 0, (responses, done.stderr)
        assert s.status()["ok"]
    s.back_up()
    s.check_restore()


def test_a_stop_before_the_first_point_does_not_clear_a_failure(s: Scene) -> None:
    s.back_up()
    s.back_up("-t", "absent", status=1)
    s.produce_everywhere()
    assert stop_after(s, 1).returncode == 0
    assert not s.status(status=3)["ok"]


def test_a_follower_that_has_not_reached_its_cluster_fails(s: Scene) -> None:
    s.back_up()
    s.source.process.kill()
    follower = s.follow("--trace", "broker")
    assert follower.stderr.readline()
    follower.terminate()
    assert finish(follower).returncode == 1


def test_the_last_records_of_a_lost_cluster_get_their_point(s: Scene) -> None:
    follower = s.follow("-X", "commit.max.delay.ms=3600000")
    s.wait_for_point()
    s.produce_everywhere()
    s.cluster.create("c")
    wait_until("a later point to be taken", (s.archive / "krc-topics/c.json").exists)
    wait_until("the new topic's commit", lambda: len(s.files("_krc/commits/c-0/**/*")) > 1)
    s.source.process.kill()
    follower.terminate()
    assert finish(follower).returncode == 1
    s.check_restore()
