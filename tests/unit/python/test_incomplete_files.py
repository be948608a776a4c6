"""A program that reads an archive or a log directory fails at its end if records are left out."""

import shutil
from pathlib import Path

import krc
import logs
import pytest
from written_logs import Log, Record, write_logs


def write(path: Path) -> Path:
    return write_logs(path, {"t": Log().add(*(Record(f"r{i}", i) for i in range(9)))})


def read(properties: dict[str, object], counts: list[int]) -> None:
    with krc.Consumer(properties, on_event=lambda _: None) as consumer:
        consumer.subscribe("t", start=krc.EARLIEST)
        counts.append(sum(map(len, consumer)))


def check_failure(path: Path, message: str, count: int) -> None:
    counts: list[int] = []
    with pytest.raises(krc.errors.IncompleteError, match=message):
        read({"log.dirs": path}, counts)
    assert counts == [count]
    with pytest.raises(krc.errors.IncompleteError, match=message):
        krc.replay({"log.dirs": path}, "t", to=path.parent / "out")


@pytest.mark.parametrize(
    ("line", "message"), [("t 0 12", "checkpoints say 12"), ("t 1 5", "no directory")]
)
def test_checkpoints_list_more_records(tmp_path: Path, line: str, message: str) -> None:
    disk = write(tmp_path / "disk")
    (disk / "replication-offset-checkpoint").write_text(f"0\n1\n{line}\n")
    check_failure(disk, message, 9)


def test_a_later_history(tmp_path: Path) -> None:
    disk, archive = tmp_path / "disk", tmp_path / "archive"
    shutil.copytree("tests/data/fixtures/kafka-4.3.1/trimmed-0", disk / "t-0")
    words = "replay", "-d", disk, "--to", archive, "--new-history"
    logs.krc(*words, status=0)
    (disk / "t-0/partition.metadata").write_text(f"version: 0\ntopic_id: {'B' * 21}A")
    logs.krc(*words, status=3)
    counts: list[int] = []
    read({"log.dirs": archive, "archive.history": 1}, counts)
    check_failure(archive, "archive.history=2", counts[0])
