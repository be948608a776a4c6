"""What a replay stores about its files, in a store and in commit objects, read without krc."""

import functools
import json
import random
import sqlite3
import zlib
from contextlib import closing

import pytest
from logs import TIME, Record, batch, contents, crc64, krc, write_log
from servers import Mock
from test_client import REAL, replay
from test_commits import BY_HOUR, identify

NAMES = {"minTime": "min_time_ms", "maxTime": "max_time_ms"}


class OnDisk:
    def __init__(self, to):
        self.to = to

    def rows(self, table):
        with closing(sqlite3.connect(self.to / "krc.db")) as db:
            db.row_factory = sqlite3.Row
            return [dict(row) for row in db.execute(f"SELECT * FROM {table}")]

    def read(self, name):
        return contents(self.to)[name]


class InBucket:
    def __init__(self, to):
        self.to, self.read = to, to.read

    def commits(self):
        for name in self.to.names(own=True):
            if "/commits/" in name:
                text = self.read(name)
                head, files, state = map(json.loads, text.splitlines())
                sealed = text.partition(b',"crc32"')[0] + text.partition(b"\n")[2]
                assert (head["version"], head["crc32"]) == (2, zlib.crc32(sealed))
                yield files * (head["published"] == head["number"]), state

    def rows(self, table):
        if table == "file_schemas":
            names = [name for name in self.to.names(own=True) if "/schemas/" in name]
            return [{"id": name[-16:], "columns": self.read(name).decode()} for name in names]
        if table != "files":
            return next(self.commits())[1][table]
        files = [file for files, _ in self.commits() for file in files]
        return [{NAMES.get(name, name): v for name, v in file.items()} for file in files]


@pytest.fixture(params=["directory", "bucket"])
def archive(request, prefix, tmp_path):
    return InBucket(prefix) if request.param == "bucket" else OnDisk(tmp_path / "to")


def proven_files(archive):
    rows = archive.rows("files")
    for row in rows:
        data = archive.read(row["name"])[: row["bytes"]]
        marks = "".join(crc64(data[:end]) for end in range(1 << 20, len(data) + 1, 1 << 20))
        assert (row["checksum"], row.get("marks") or "") == (crc64(data), marks)
    assert rows
    return rows


@pytest.mark.parametrize(
    "flags",
    ["--jobs 2", "--compress zstd", "--format raw", "--format segment", "--format parquet"],
)
def test_checksums_and_times_over_several_runs(archive, tmp_path, flags):
    times = random.Random(1).sample(range(TIME, TIME + 10**6), 15000)
    times[4500], times[9999] = 5, 2 * TIME  # late in their large batches
    records = [Record(b"%0200d" % time, timestamp=time) for time in [*times[:-1], -1]]
    log = write_log(tmp_path / "log", records, per_batch=5000)
    for until in (5000, 15000):
        replay(log, archive.to, *flags.split(), "--until", until)
    for row in proven_files(archive):
        first = row.get("first_offset", row.get("firstOffset"))
        own = times[:-1][first : first + row["records"]]
        assert (row["min_time_ms"], row["max_time_ms"]) == (min(own), max(own))


def test_segments_that_end_inside_transactions(archive):
    for until in range(20, 160, 13):
        replay(REAL, archive.to, "-t", "txns:0", "--format", "segment", "--until", until)
        proven_files(archive)


def test_losses_and_causes(archive, log):
    identify(log, "one", "B")
    replay(log, archive.to, "--until", 20)
    ten = [Record(b"value")] * 10
    next(log.glob("t-0/*.log")).unlink()
    segment = log / f"t-0/{30:020}.log"
    segment.write_bytes(batch(30, ten) + batch(40, ten)[:-2] + b"!\0" + batch(50, ten))
    replay(log, archive.to, "--skip-corrupt", status=3)
    segment.write_bytes(batch(30, ten))
    replay(log, archive.to, "--new-history", status=3)
    identify(log, "one", "C")
    replay(log, archive.to, "--new-history", status=3)
    assert [
        (row["history"], row["from_offset"], row["to_offset"], row["kind"])
        for row in archive.rows("losses")
    ] == [(1, 20, 30, 1), (1, 40, 50, 2)]
    assert [(row["history"], row["cause"]) for row in archive.rows("causes")] == [(2, 1), (3, 2)]


@pytest.fixture
def registry():
    schema = '{"type":"record","name":"r","fields":[{"name":"weight","type":"int"}]}'
    with Mock(lambda _: (200, {}, json.dumps({"schema": schema}).encode())) as server:
        yield server.url


def test_columns_are_stored_once(archive, tmp_path, registry):
    records = [Record(b"\0\0\0\0\1\2", timestamp=TIME + i % 2 * 3600000) for i in range(200)]
    for name in ("t-0", "t-1"):
        log = write_log(tmp_path / "log", records, name)
    flags = ("--format", "parquet", "--decode", "value=avro", "--registry", registry, *BY_HOUR)
    for until in (50, 100):
        replay(log, archive.to, *flags, "--until", until)
    (stored,) = archive.rows("file_schemas")
    assert "weight" in stored["columns"] and crc64(stored["columns"].encode()) == stored["id"]
    assert [row["schema"] for row in proven_files(archive)] == [stored["id"]] * 8
    if isinstance(archive, InBucket):
        assert "weight" not in str(list(archive.commits()))
        archive.to.call("put_object", f"_krc/schemas/{stored['id']}", Body=b"other")
        replay(log, archive.to, *flags)
        assert archive.rows("file_schemas") == [stored]


def test_verify_finds_damaged_columns(prefix, tmp_path, registry):
    log = write_log(tmp_path / "log", [Record(b"\0\0\0\0\1\2")])
    replay(log, prefix, "--format", "parquet", "--decode", "value=avro", "--registry", registry)
    (name,) = (name for name in prefix.names(own=True) if "/schemas/" in name)
    verify = functools.partial(krc, "verify", "-d", prefix, text=True)
    verify()
    prefix.call("put_object", name, Body=b"other")
    done = verify(status=1)
    assert f"{name} is damaged" in done.stdout + done.stderr
    prefix.call("delete_object", name)  # each file has its own columns
    verify()


def test_changed_settings_and_heads(prefix, log):
    replay(log, prefix)
    for name, old, new in [
        ("_krc/settings", b"default", b"defaulx"),
        ("_krc/settings", b'"version":2', b'"version":1'),
        (prefix.names(own=True)[0], b'"published":3', b'"published":2'),
    ]:
        text = prefix.read(name)
        prefix.call("put_object", name, Body=text.replace(old, new))
        assert f"{name}: it is damaged" in replay(log, prefix, status=1)
        prefix.call("put_object", name, Body=text)
