"""A backup and the lag of its source, while the brokers' remote storage is slow or down."""

import json

import pytest
from scene import Scene, krc

A0 = "a", 0
TOO_SLOW, DOWN, WELL = 700, -1, 30


@pytest.mark.parametrize("read_ms", [TOO_SLOW, DOWN])
def test_a_backup_does_not_take_silence_for_the_same_log(s: Scene, read_ms: int) -> None:
    s.back_up()
    s.source.tell("tier", *A0, read_ms)
    assert "remote storage" in s.back_up("-X", "default.api.timeout.ms=5000", status=1).stderr
    s.source.tell("tier", *A0, WELL)
    s.back_up()


@pytest.mark.parametrize("read_ms", [TOO_SLOW, DOWN, WELL])
def test_lag_has_all_its_rows(s: Scene, read_ms: int) -> None:
    for partition in 0, 1:
        s.cluster.commit(("a", partition), 1)
    s.source.tell("tier", *A0, read_ms)
    lines = krc("offsets", "lag", "-b", s.source.address, "-gg", "-J", status=0).stdout.splitlines()
    rows = [(row["lag"], "lagIsUpperBound" in row) for row in map(json.loads, lines)]
    assert rows == [(1, read_ms != WELL), (1, False)]


@pytest.mark.parametrize("side", ["source", "target"])
def test_a_migration_says_which_log_it_cannot_read(s: Scene, side: str) -> None:
    s.cluster.commit(A0, 1)
    s.back_up()
    s.target.tell("identify other")
    s.restore("--no-groups", status=0)
    line = "offsets", "migrate", "-gg", "-b", s.source.address, "--to-bootstrap-server"
    getattr(s, side).tell("tier", *A0, DOWN)
    done = krc(*line, s.target.address, "--timeout-ms", 4000, status=3)
    assert f"cannot read a-0 in the {side}" in done.stdout and "remote storage" in done.stderr
    getattr(s, side).tell("tier", *A0, WELL)
    krc(*line, s.target.address, status=0)
