"""Continues archives that were copied, also while a replay was writing them."""

import json
import shutil

import pytest
from archived import files_of, put
from conftest import Prefix
from logs import Record, krc, write_log
from test_client import ALL, replay
from test_commits import BY_HOUR, Held

LAYOUTS = [(), BY_HOUR, ("--format", "segment"), ("--format", "parquet")]


class Directory:
    """As much of a Prefix as these tests need."""

    def __init__(self, path):
        self.path = path

    def __str__(self):
        return str(self.path)

    def call(self, method, name, Body=None):
        (self.path / name).parent.mkdir(parents=True, exist_ok=True)
        if method == "put_object":
            (self.path / name).write_bytes(Body)
        else:
            (self.path / name).unlink()

    def contents(self):
        paths = {str(p.relative_to(self.path)): p for p in self.path.rglob("*") if p.is_file()}
        return {name: p.read_bytes() for name, p in paths.items() if not name.startswith("_krc/")}


@pytest.fixture(params=["bucket", "directory"])
def copy(request, minio, tmp_path):
    return Prefix(minio) if request.param == "bucket" else Directory(tmp_path / "copy")


def transfer(prefix, to, names):
    for name in names:
        to.call("put_object", name, Body=prefix.read(name))


@pytest.mark.parametrize("flags", LAYOUTS)
def test_files_that_are_newer_than_the_journal(prefix, log, copy, flags):
    flags = (*flags, "--rotate", 1)
    replay(log, prefix, *flags, "--until", 100)
    committed = set(prefix.names())
    transfer(prefix, copy, prefix.names(own=True))
    replay(log, prefix, *flags)
    transfer(prefix, copy, prefix.names())
    for name in sorted(set(prefix.names()) - committed):
        before = copy.contents().keys()
        assert "no commit names" in replay(log, copy, *flags, status=1)
        assert copy.contents().keys() == before
        copy.call("delete_object", name)
    replay(log, copy, *flags)
    assert copy.contents() == prefix.contents()
    krc("verify", "-d", copy)


@pytest.mark.parametrize("files", ["copied", "left out", "changed"])
def test_a_commit_that_is_not_published_yet(prefix, proxy, log, copy, files):
    first = Held(proxy, log, prefix, lambda r: r.kind == "complete", *BY_HOUR, "--until", "100")
    transfer(prefix, copy, prefix.names(own=True))
    first.release()
    assert first.run.wait(60) == 0
    name = prefix.names()[0]
    transfer(prefix, copy, prefix.names()[files != "copied" :])
    if files == "changed":
        copy.call("put_object", name, Body=prefix.read(name).replace(b"10", b"90"))
        assert "another object has that name" in replay(log, copy, *BY_HOUR, status=1)
        copy.call("delete_object", name)
    if files != "copied":
        assert "s3.missing.files=reread" in replay(log, copy, *BY_HOUR, status=1)
        replay(log, copy, *BY_HOUR, "-X", "s3.missing.files=reread")
    replay(log, copy, *BY_HOUR)
    replay(log, prefix, *BY_HOUR)
    assert copy.contents() == prefix.contents()
    krc("verify", "-d", copy)


def test_down_and_up_again(minio, prefix, log, tmp_path):
    down, up = Directory(tmp_path / "down"), Prefix(minio)
    replay(log, prefix, "--until", 50)
    transfer(prefix, down, prefix.names() + prefix.names(own=True))
    # as a killed run leaves them
    down.call("put_object", f"t-0.{50:020}.jsonl~0123456789abcdef.tmp", Body=b"half")
    down.call("put_object", "_krc/commits/t-0/999999999/995.tmp", Body=b"half")
    replay(log, down, "--until", 100)
    assert not list(down.path.rglob("*.tmp"))
    put(up, files_of(down.path))
    replay(log, up)
    assert up.offsets() == ALL and [file["records"] for file in up.files()] == [50, 50, 100]


def test_an_uploaded_directory(prefix, log, tmp_path):
    replay(log, tmp_path / "local", "--until", 100)
    put(prefix, files_of(tmp_path / "local"))
    assert "continue it in a directory" in replay(log, prefix, status=1)
    assert not prefix.names(own=True)


def test_a_directory_whose_store_was_copied_first(tmp_path):
    log, to = write_log(tmp_path / "log", [Record(b"value")] * 200), tmp_path / "to"
    replay(log, to, "--rotate", "8KiB", "--until", 30)
    shutil.copy(tmp_path / "to/krc.db", tmp_path / "old.db")
    replay(log, to, "--rotate", "8KiB")
    shutil.copy(tmp_path / "old.db", tmp_path / "to/krc.db")
    replay(log, to, "--rotate", "8KiB")
    lines = b"".join(path.read_bytes() for path in sorted(to.glob("*.jsonl"))).splitlines()
    assert [json.loads(line)["offset"] for line in lines] == ALL
    krc("verify", "-d", to)
