"""Status 3 if records of an archive or a disk are missing from a result, and else no alarm."""

import json
import os
import shutil
import time
from pathlib import Path

import pytest
from model import NOW_MS
from scene import Scene, krc

LOGS = Path("tests/data/fixtures/kafka-4.3.1")
OPEN = "-d", LOGS, "-t", "txns-open"
UNCOMMITTED = "--isolation-level", "read_uncommitted"


def findings(*words: object, status: int) -> set[str]:
    done = krc(*words, "-q", "--log-format", "json", status=status, errors="replace")
    return {json.loads(line)["finding"] for line in done.stderr.splitlines()}


def recreate(s: Scene, *, with_records: bool) -> None:
    s.back_up()
    s.cluster.delete("a")
    s.cluster.create("a", 2)
    if with_records:
        s.produce_everywhere()
    s.back_up(status=None)


def test_a_later_history_is_left_out(s: Scene) -> None:
    recreate(s, with_records=True)
    source = "-d", s.archive, "-t", "a"
    for more in [], ["--count"], ["-c", 1], ["--latest-per-key"]:
        assert "archive.history=2" in krc("read", *source, *more, status=3).stderr
    assert findings("replay", *source, "--to", s.folder / "out", status=3) == {"left-out"}
    for history in 1, 2:
        assert not findings("read", *source, f"-Xarchive.history={history}", status=0)
    assert not findings("read", "-d", s.archive, "-t", "b", status=0)
    krc("verify", "-d", s.archive, status=0)
    s.check_restore()


def test_an_empty_history_leaves_nothing_out(s: Scene) -> None:
    recreate(s, with_records=False)
    assert not findings("read", "-d", s.archive, "-t", "a", status=0)


def test_a_backup_reports_the_lost_start_of_an_added_partition(s: Scene) -> None:
    s.back_up()
    s.cluster.grow("a")
    s.cluster.produce(("a", 2), "abcdef")
    s.cluster.produce(("a", 2))
    s.cluster.trim(("a", 2), 6)
    assert "its offsets 0 to 5" in s.back_up(status=3).stderr
    s.produce_everywhere()
    assert not s.back_up("-q").stderr


def test_a_new_topic_may_be_trimmed(s: Scene) -> None:
    s.back_up()
    s.cluster.create("c", 3)
    s.produce_everywhere()
    s.cluster.trim(("c", 2), 2)
    assert not s.back_up("-q").stderr


def test_a_disk_is_restored_without_its_open_transaction(s: Scene) -> None:
    """78 committed records precede the transaction, and 28 follow it."""
    target = "-b", s.target.address, "--no-transactions", "--execute"
    done = krc("restore", *OPEN, *target, status=3)
    assert "records from offset 136 on are left out" in done.stderr
    assert "restored 106 records" in done.stderr
    assert "restored 0 records" in krc("restore", *OPEN, *target, status=3).stderr


def test_a_stuck_transaction_hides_records_of_an_archive(s: Scene) -> None:
    krc("replay", *OPEN, *UNCOMMITTED, "--format", "segment", "--to", s.archive, status=0)
    source = "-d", s.archive, "-t", "txns-open"
    for more in [], ["-o", 150]:
        assert findings("read", *source, *more, status=3) == {"end-not-reached"}
    s.restore(status=3)
    assert not findings("read", *source, "--until", 100, status=0)
    assert not findings("read", *source, *UNCOMMITTED, status=0)
    krc("verify", *source, status=0)


def test_a_transaction_that_was_young_when_it_was_saved(s: Scene) -> None:
    s.cluster.produce(("a", 0), producer=7)
    s.cluster.produce(("a", 0))
    how = "-b", s.source.address, "-t", "a", "--format", "segment", *UNCOMMITTED
    krc("replay", *how, "--to", s.archive, status=0)
    for minutes, status in (1, 0), (17, 3):
        os.utime(s.archive / "krc.lock", (time.time(), NOW_MS / 1000 + 60 * minutes))
        krc("read", "-d", s.archive, "-t", "a", status=status)


def test_verify_needs_the_list_of_files(tmp_path: Path) -> None:
    out, store = tmp_path / "out", tmp_path / "store.db"
    how = "--format", "segment", "--store", store
    krc("replay", "-d", LOGS, "-t", "txns", *how, "--to", out, status=0)
    krc("verify", "-d", out, status=0)
    store.unlink()
    assert "archive.store.file" in krc("verify", "-d", out, status=3).stdout


@pytest.mark.parametrize("form", ["parquet", "jsonl"])
@pytest.mark.parametrize("name", ["{day}/copy of {name}", "txns/dt=1999-01-01/{name}", "x.{form}"])
def test_verify_finds_a_stray_copy(tmp_path: Path, form: str, name: str) -> None:
    how = "--format", form, "--partition-by", "day"
    krc("replay", "-d", LOGS, "-t", "txns", *how, "--to", tmp_path, status=0)
    (tmp_path / f"summary.{form}").write_text("a file of another program")
    krc("verify", "-d", tmp_path, status=0)
    file = min((tmp_path / "txns").rglob(f"*.{form}"))
    copy = tmp_path / name.format(day=file.parent, name=file.name, form=form)
    copy.parent.mkdir(exist_ok=True)
    shutil.copy(file, copy)
    assert str(copy) in krc("verify", "-d", tmp_path, status=3).stdout


def test_a_log_is_shorter_than_its_checkpoints(s: Scene) -> None:
    disk = s.folder / "disk"
    for name in "txns-0", "trimmed-0":
        shutil.copytree(LOGS / name, disk / name)
    end = int(krc("read", "-d", disk, "-t", "txns", "-f", "%o\n", status=0).stdout.split()[-1])
    (disk / "replication-offset-checkpoint").write_text(f"0\n2\ntxns 0 {end + 9}\ngone 0 5\n")
    target = "-b", s.target.address, "--no-transactions"
    for command in ["read"], ["replay", "--to", s.folder / "out"], ["restore", *target]:
        assert "log-unproven" in findings(*command, "-d", disk, "-t", "txns", status=3)
    krc("verify", "-d", disk, "-t", "txns", status=3)
    for more in ["--until", 20], ["-c", 1]:
        assert not findings("read", "-d", disk, "-t", "txns", *more, status=0)
    assert not findings("read", "-d", disk, "-t", "trimmed", status=0)
    krc("verify", "-d", disk, "-t", "trimmed", status=0)


def test_preallocated_space_is_no_loss(tmp_path: Path) -> None:
    shutil.copytree(LOGS / "txns-0", tmp_path / "txns-0")
    segment = max((tmp_path / "txns-0").glob("*.log"))
    os.truncate(segment, segment.stat().st_size + 4096)
    assert not findings("read", "-d", tmp_path, "-t", "txns", status=0)
    krc("verify", "-d", tmp_path, status=0)
