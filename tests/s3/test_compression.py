"""A backup compresses what producers have not, and all readers get the batches as they were."""

import random
import shutil

import pyarrow as pa
import pytest
from archived import LOGS, rows, run
from backups import back_up, fill, orders, restore, segments, values
from conftest import Prefix
from logs import krc
from test_missing import damaging

RECORDS = 30000


@pytest.fixture(scope="module")
def archives(cluster, tmp_path_factory):
    """A topic of several frames, in a compressed backup and in a plain one."""
    work = tmp_path_factory.mktemp("packed")
    cluster.helper("create", "packed", 1, "max.message.bytes=20000", "retention.ms=-1")
    fill(cluster, work / "log", {"packed-0": orders(RECORDS)})
    back_up(cluster, "packed", work / "zstd")
    back_up(cluster, "packed", work / "none", "--compress", "none")
    return work / "zstd", work / "none"


def only_segment(archive):
    (path,) = archive.glob("packed-0/*")
    return path


def unpacked(data):
    return pa.CompressedInputStream(pa.BufferReader(data), "zstd").read()


def version_of(archive):
    return (archive / "_krc/settings").read_text().partition(",")[0]


def test_zstd_gives_the_plain_segment(archives):
    packed, plain = (only_segment(archive) for archive in archives)
    assert packed.name == plain.name + ".zst"
    assert unpacked(packed.read_bytes()) == plain.read_bytes()
    assert packed.stat().st_size < 0.3 * plain.stat().st_size
    assert [version_of(archive) for archive in archives] == ['{"version":3', '{"version":2']


def test_readers_see_no_difference(cluster, archives, tmp_path):
    for command in ["read", "-J"], ["read", "-o", 20000, "-c", 5], ["txns", "-J"], ["topics", "-J"]:
        assert len({krc(*command, "-d", archive).stdout for archive in archives}) == 1, command
    krc("verify", "-d", archives[0])
    krc("replay", "-d", archives[0], "--format", "segment", "--to", tmp_path / "copy")
    assert only_segment(tmp_path / "copy").read_bytes() == only_segment(archives[1]).read_bytes()
    restore(cluster, archives[0], "un")
    assert values(cluster, "unpacked") == values(cluster, "packed")


def test_an_archive_keeps_its_kind(cluster, tmp_path):
    cluster.helper("create", "kinds", 1)
    for night, flags in enumerate([("zstd", "none"), ("none", "zstd")]):
        cluster.helper("send", "kinds", 0, 1000 * night, 1000, 100)
        for name, flag in zip(("a", "b"), flags, strict=True):
            back_up(cluster, "kinds", tmp_path / name, "--compress", flag)
    assert len([*(tmp_path / "a").glob("kinds-0/*.log.zst")]) == 2
    assert len([*(tmp_path / "b").glob("kinds-0/*.log")]) == 2
    assert krc("read", "-d", tmp_path / "a").stdout == krc("read", "-d", tmp_path / "b").stdout


def test_compressed_batches_stay_as_they_are(cluster, tmp_path):
    krc("restore", "-d", LOGS, "-t", "codec-zstd", "-b", cluster.bootstrap, "--execute")
    for flag in "zstd", "none":
        back_up(cluster, "codec-zstd", tmp_path / flag, "--compress", flag)
    packed, plain = (next(tmp_path.glob(f"{flag}/codec-zstd-0/*")) for flag in ("zstd", "none"))
    assert unpacked(packed.read_bytes()) == plain.read_bytes() and plain.read_bytes()[22] & 7 == 4


def test_damage_costs_only_its_frame(archives, tmp_path):
    archive = shutil.copytree(archives[0], tmp_path / "harmed")
    path, dice = only_segment(archive), random.Random(1)
    data, right = path.read_bytes(), set(krc("read", "-d", archive).stdout.splitlines())
    label = data.index(data[:8], 8)
    for at in [0, 9, 17, 21, 25, label, label + 15, label + 18, dice.randrange(len(data))]:
        path.write_bytes(data[:at] + bytes([data[at] ^ 16]) + data[at + 1 :])
        for command in ["read"], ["verify"]:
            done = run(*command, "-d", archive)
            assert done.returncode != 0 and path.name.encode() in done.stdout + done.stderr, at
        saved = krc("read", "-d", archive, "-X", "skip.corrupt.batches=true", status=3).stdout
        assert set(saved.splitlines()) <= right and saved.count(b"\n") > 0.8 * RECORDS, at
    for length in 0, 7, label, label + 30, len(data) - 1:
        path.write_bytes(data[:length])
        done = krc("read", "-d", archive, status=3)
        assert b"is truncated" in done.stderr and set(done.stdout.splitlines()) <= right
        assert bool(done.stdout) == (length >= label)


def test_a_file_is_written_again_with_the_same_bytes(minio, cluster, archives, prefix, proxy):
    damaging(minio, proxy)
    small_fetches = "-X", "max.partition.fetch.bytes=20000"
    assert b"again, because" in back_up(cluster, "packed", prefix, *small_fetches).stderr
    assert prefix.read(*segments(prefix)) == only_segment(archives[0]).read_bytes()
    assert len(rows("read", "-d", prefix)) == RECORDS


def test_a_replay_stays_plain(cluster, minio, proxy, archives):
    command = "replay", "-b", cluster.bootstrap, "-t", "packed", "--format", "segment"
    refused = krc(*command, "--to", Prefix(minio), "--compress", "zstd", status=2)
    assert b"cannot be compressed" in refused.stderr
