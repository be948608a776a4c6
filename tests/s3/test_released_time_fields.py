"""Continues the replays with --time-field that releases began: released_time_fields.py."""

import gzip
import json
import re
import shutil

import duckdb
import pytest
from conftest import Prefix
from logs import contents, krc
from recordings import RELEASES, play
from released_time_fields import COUNT, REPLAYS, flags, without_times

SAMPLES = sorted(RELEASES.glob("*-time-fields.tar.xz"))
WITHOUT_TIMES = sorted(RELEASES.glob("*-no-times.json.gz"))
CASES = [(path, name) for path in SAMPLES for name in REPLAYS]
CASES.remove((RELEASES / "473d5679-time-fields.tar.xz", "paths"))  # it took only one path
EACH_REPLAY = pytest.mark.parametrize(
    ("sample", "name"), CASES, indirect=["sample"], ids=lambda it: getattr(it, "name", it)[:8]
)


@pytest.fixture
def sample(request, tmp_path):
    shutil.unpack_archive(request.param, tmp_path)
    return tmp_path


def assert_each_once_in_its_day(directory, name):
    reader = "read_parquet" if name == "parquet" else "read_json"
    files = [str(file) for file in directory.glob("t/*/*")]
    query = f'SELECT "offset", filename FROM {reader}(?, filename = true, union_by_name = true)'
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    rows = sorted(connection.execute(query, [files]).fetchall())
    assert [offset for offset, _ in rows] == [*range(COUNT)]
    kinds = (0, 1, 2, 3, 4, 7, 9) if name == "paths" else (0, 1, 2, 3, 4, 9)
    with_times = [offset for offset in range(COUNT) if offset % 10 in kinds]
    days = [re.search("dt=([^/]*)", rows[offset][1])[1] for offset in with_times]
    assert days == [f"2023-11-{14 - offset % 3}" for offset in with_times]


def continue_replay(to, sample, name):
    """Some records have a renamed field, unless the release has written them all."""
    done = krc("replay", "--to", to, *flags(sample, name), status=None)
    assert done.returncode == 3 * (b"no field value.at" in done.stderr), done.stderr


def visible(files):
    return {name: data for name, data in files.items() if not re.search(r"(^|/)[._]|\.tmp$", name)}


@EACH_REPLAY
def test_killed_on_disk(sample, name):
    to = sample / name
    published = visible(contents(to))
    assert b"--time-field" in krc("replay", "--to", to, *flags(sample, name)[:-2], status=1).stderr
    continue_replay(to, sample, name)
    krc("verify", "-d", to)
    assert published and published.items() < contents(to).items()
    assert_each_once_in_its_day(to, name)


@EACH_REPLAY
def test_killed_in_a_bucket(minio, proxy, sample, name):
    requests = json.loads((sample / f"{name}.requests").read_text())
    for count in range(len(requests), len(requests) // 4, -7):
        prefix = Prefix(minio)
        play(proxy, requests[:count], prefix)
        published = visible(prefix.contents())
        continue_replay(prefix, sample, name)
        krc("verify", "-d", prefix)
        assert published or count < len(requests)
        assert published.items() <= prefix.contents().items()
        assert not prefix.uploads()
        assert_each_once_in_its_day(prefix.download(sample / str(count)), name)


@pytest.mark.parametrize("path", WITHOUT_TIMES, ids=lambda it: it.name)
def test_missing_files_are_written_by_the_rules_of_their_release(minio, proxy, tmp_path, path):
    requests = json.loads(gzip.decompress(path.read_bytes()))
    whole, prefix = Prefix(minio), Prefix(minio)
    play(proxy, requests, whole)
    play(proxy, requests[: [request["kind"] for request in requests].index("complete")], prefix)
    assert len(uploads := prefix.uploads()) > 1
    for upload, name in uploads.items():
        prefix.call("abort_multipart_upload", name, UploadId=upload)
    krc("replay", "--to", prefix, *without_times(tmp_path), "-Xs3.missing.files=reread")
    assert prefix.contents() == whole.contents()
