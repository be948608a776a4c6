"""A transaction within its own timeout causes no alarm, and one beyond it does."""

import time
from collections.abc import Iterator
from pathlib import Path

import pytest
from scene import Scene, finish, krc, start

A0, MINUTE_MS = ("a", 0), 60_000
TIMEOUTS = pytest.mark.parametrize(("timeout_minutes", "status"), [(60, 0), (15, 3)])


@pytest.fixture
def s(tmp_path: Path, timeout_minutes: int) -> Iterator[Scene]:
    """Two records precede a transaction of 20 minutes, and two follow it."""
    began_ms = int(time.time() * 1000) - 20 * MINUTE_MS
    with Scene(tmp_path) as scene:
        scene.cluster.create("a")
        scene.cluster.produce(A0, "kl")
        scene.cluster.produce(A0, "t", producer=7)
        scene.cluster.produce(A0, "mn")
        scene.source.tell("stamp", *A0, began_ms)
        scene.source.tell("time-ongoing", began_ms, timeout_minutes * MINUTE_MS)
        yield scene


@TIMEOUTS
def test_a_read_and_a_replay(s: Scene, status: int) -> None:
    source = "-b", s.source.address, "-ta", "-q"
    for job in ("read", "-e"), ("replay", "--to", s.folder / "out"):
        said = krc(*job, *source, status=status).stderr
        assert "has been open for at least 20 minutes" in said if status else said == ""


@TIMEOUTS
def test_a_following_backup(s: Scene, status: int) -> None:
    follower = s.follow("-Xtransaction.stuck.ms=1000")
    assert s.wait_for_point()["consistent"] == (status == 0)
    s.status(status=status)
    krc("verify", "-d", s.archive, status=status)
    if status == 0:
        s.check_restore()
    follower.terminate()
    assert finish(follower).returncode == status


@pytest.mark.parametrize("timeout_minutes", [60])
def test_a_single_backup_waits_if_its_point_cannot_carry_the_records(s: Scene) -> None:
    for _ in range(9):
        s.cluster.produce(A0, padding=1_000_000)
    backup = start(*s.backup_words())
    s.callback(backup.kill)
    assert any("waiting for the open transaction at offset 2" in line for line in backup.stderr)
    s.cluster.end_transaction(7)
    assert finish(backup).returncode == 0
    s.check_restore()
