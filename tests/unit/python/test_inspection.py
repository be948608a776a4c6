"""list_files and verify_archive, beside the command."""
import json
import shutil
import subprocess
from pathlib import Path

import pytest

import krc
from logs import krc as command

STATUSES = {krc.FindingSeverity.INCOMPLETE: 3, krc.FindingSeverity.FAILED: 1}


def verdict(archive, status, name=""):
    result = krc.verify_archive(archive)
    command("verify", "-d", archive, status=status)
    assert bool(result) == result.is_sound == (status == 0)
    assert status == 0 or any(STATUSES.get(one.severity) == status and name in one.message
                              for one in result.findings)
    return result


@pytest.fixture(params=["jsonl", "raw", "segment", "parquet"])
def archive(request, source, tmp_path):
    krc.replay(source, "txns", to=tmp_path / "archive", format=request.param, rotate_bytes=4096,
               delimiter=b"<end>" if request.param == "raw" else None)
    return tmp_path / "archive"


def test_list(archive):
    files, listed = krc.list_files(archive), command("files", archive, "-J", status=None)
    assert [(one.path, one.records, one.bytes, one.checksum, one.max_time_ms) for one in files] \
        == [(one["path"], one["records"], one["bytes"], one["checksum"], one["maxTimestamp"])
            for one in map(json.loads, listed.stdout.splitlines())]
    assert (archive / files[0].name).stat().st_size == files[0].bytes and not files.findings
    assert sum(one.records for one in krc.list_files(archive, [("txns", 1)])) == 122


def test_a_changed_byte(archive):
    assert [(one.records, one.account.delivered, one.unchecked)
            for one in verdict(archive, 0).partitions] == [(106, 106, 0), (122, 122, 0)]
    path = Path(krc.list_files(archive)[1].path)
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)
    verdict(archive, 1, path.name)
    assert krc.verify_archive(archive, [("txns", 1)])


def test_a_moved_file(archive, tmp_path):
    file = krc.list_files(archive)[1]
    moved = tmp_path / "cold" / file.name
    moved.parent.mkdir(parents=True)
    assert krc.verify_archive(archive, log_dir=tmp_path / "cold")
    shutil.move(file.path, moved)
    assert file.is_finished and krc.list_files(archive)[1].presence is krc.Presence.MISSING
    verdict(archive, 3, moved.name)
    assert krc.verify_archive(archive, log_dir=tmp_path / "cold")


@pytest.mark.parametrize("call", [krc.list_files, krc.verify_archive])
def test_what_is_not_there(call, stored, tmp_path):
    krc.replay(stored, "txns", to=tmp_path / "archive")
    (tmp_path / "empty").mkdir()
    needs_store = [] if call is krc.verify_archive else [tmp_path / "archive"]
    assert needs_store or call(tmp_path / "archive")  # the replay has noted where its store is
    for path in (tmp_path / "none", tmp_path / "empty", *needs_store, stored["log.dirs"]):
        with pytest.raises(krc.errors.NotFoundError):
            call(path)
    properties = {"archive.store.file": stored["offset.store.file"]}
    assert call(tmp_path / "archive", "txns", properties=properties)
    for partitions in (["txns", "txn"], [("txns", 2)]):
        with pytest.raises(krc.errors.NotFoundError, match="has no"):
            call(tmp_path / "archive", partitions, properties=properties)


def test_files_of_a_release_are_unchecked(tmp_path):
    subprocess.run(["tar", "xzf", "tests/data/releases/a43ab9e3.tar.gz", "-C", tmp_path],
                   check=True)
    assert [one.unchecked for one in verdict(tmp_path / "backup", 0).partitions] == [1, 1]
    assert {one.checksum for one in krc.list_files(tmp_path / "backup")} == {None}
