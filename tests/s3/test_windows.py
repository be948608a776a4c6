"""A window of time in a large file has the same records as in the log, and needs one pass."""

import os
import random

import pytest
from conftest import Prefix
from logs import BUILD, TIME, Record, krc, write_log
from scripted import Scripted
from test_sources import watch

SEED, COUNT, STEP_MS = int(os.environ.get("SEED", "1")), 12_000, 10
FORMATS = {
    "segments": ["--format", "segment"],
    "backup": None,
    "lines": [],
    "zstd lines": ["--compress", "zstd"],
    "gzip lines": ["--compress", "gzip"],
}
each_format = pytest.mark.parametrize("format", FORMATS)


@pytest.fixture(scope="module")
def log(tmp_path_factory):
    """A few records are far too early or somewhat too late, as after a backfill."""
    rng = random.Random(SEED)
    shifts = rng.choices([0, -COUNT // 2, COUNT // 10], [2000, 20, 1], k=COUNT)
    records = [
        Record(rng.randbytes(500).hex().encode(), timestamp=TIME + STEP_MS * (i + shift))
        for i, shift in enumerate(shifts)
    ]
    return write_log(tmp_path_factory.mktemp("log"), records, per_batch=7)


@pytest.fixture
def archive(minio, log, tmp_path, monkeypatch):
    monkeypatch.setenv("AWS_ENDPOINT_URL", minio.url)

    def make(place, format):
        to = Prefix(minio) if place == "bucket" else tmp_path / "archive"
        if FORMATS[format] is not None:
            krc("replay", "-d", log, "--to", to, *FORMATS[format])
            return to
        with Scripted(BUILD / "tests/backup/cluster") as brokers:
            brokers.tell("create t 1")
            brokers.tell("roll-back t 0 0 3")  # gives it the leader epoch of the log's batches
            brokers.tell("load t 0", next(log.glob("t-0/*.log")), COUNT)
            krc("backup", "-b", brokers.address, "--to", to)
        return to

    return make


def window(source, first, last):
    edges = [f"@{TIME + STEP_MS * at}" for at in (first, last)]
    return krc(
        "read", "-qd", source, "-o", edges[0], "--until", edges[1], "-f", "%o %T %s\n"
    ).stdout


@each_format
@pytest.mark.parametrize("place", ["directory", "bucket"])
def test_a_window_has_the_records_of_the_log(archive, log, place, format):
    path, rng = archive(place, format), random.Random(f"{SEED} {place} {format}")
    for _ in range(6):
        first = rng.randrange(-10, COUNT)
        last = first + rng.choice([1, 100, COUNT // 3])
        assert window(path, first, last) == window(log, first, last), (first, last)


@each_format
def test_a_late_window_does_not_download_the_file_again(archive, log, proxy, monkeypatch, format):
    path = archive("bucket", format)
    fetched = watch(proxy, monkeypatch)
    assert window(path, COUNT - 500, COUNT - 400) == window(log, COUNT - 500, COUNT - 400)
    assert sum(bytes.startswith("bytes=0-") for _, bytes in fetched) == 1
