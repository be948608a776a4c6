"""Continues and restores what releases wrote into buckets: tests/data/releases/README.md."""

import gzip
import json
import re

import pytest
from conftest import Prefix
from logs import krc
from recordings import FORMATS, RELEASES, SOURCE, play
from topics import Registry, Topic, payments

RECORDINGS = sorted(RELEASES.glob("*-buckets.json.gz"))
FORMAT_1 = RELEASES / "a43ab9e3-buckets.json.gz"


def commit(path):
    return path.name[:8]


@pytest.fixture(params=RECORDINGS, ids=commit)
def release(request):
    return json.loads(gzip.decompress(request.param.read_bytes()))


@pytest.fixture(params=[path for path in RECORDINGS if path != FORMAT_1], ids=commit)
def of_format_2(request):
    return json.loads(gzip.decompress(request.param.read_bytes()))


@pytest.fixture
def of_format_1():
    return json.loads(gzip.decompress(FORMAT_1.read_bytes()))


def contents(prefix):
    """Parquet names the version of its writer, which also decides the length of its footer."""
    version = re.compile(rb".krc version [0-9.]*(.*?)....PAR1\Z", re.DOTALL)
    return {name: version.sub(rb"\1", data) for name, data in prefix.contents().items()}


@pytest.mark.parametrize("name", FORMATS)
def test_killed_after_every_request_of_the_second_run(minio, proxy, release, name):
    requests, whole = release[name], Prefix(minio)
    play(proxy, requests, whole)
    assert len(whole.files()) == 2 and sum(file["records"] for file in whole.files()) == 106
    first_published = [request["kind"] for request in requests].index("complete") + 1
    for count in range(first_published, len(requests) + 1):
        prefix = Prefix(minio)
        play(proxy, requests[:count], prefix)
        done = krc("replay", *SOURCE, "--to", prefix, "--format", name, status=None)
        assert done.returncode == (3 if b"contains the delimiter" in done.stderr else 0), count
        assert contents(prefix) == contents(whole) and not prefix.uploads(), count
        assert sum(file["records"] for file in prefix.files()) == 106


@pytest.mark.parametrize("name", FORMATS)
def test_prune(minio, proxy, of_format_1, name):
    """The release has stored no times, and its writers rely on all their commits."""
    prefix = Prefix(minio)
    play(proxy, of_format_1[name], prefix)
    krc("replay", *SOURCE, "--to", prefix, "--format", name)
    own = prefix.names(own=True)
    prune = ["prune", prefix, "--not-compacted", "--execute", "--before"]
    krc(*prune, "@2001-01-01")
    assert len(prefix.files()) == 2
    said = krc(*prune, "@now").stderr
    assert (b"times are unknown" in said) == (name not in ("jsonl", "segment"))
    for file in prefix.files():
        prefix.call("delete_object", file["path"].removeprefix(f"{prefix}/"))
        krc(*prune, "@now", "--missing-only")
        prefix.files(status=3)
        krc(*prune, "@now", "--missing-only", "--force")
    assert prefix.files() == [] and set(own) <= set(prefix.names(own=True))
    krc("verify", "-d", prefix)


@pytest.mark.parametrize("gone", [slice(-3, None), slice(-3, -2), slice(-5, -1)])
def test_its_old_commits_are_gone(minio, proxy, release, gone):
    prefix = Prefix(minio)
    play(proxy, release["jsonl"], prefix)
    last = prefix.files()[-1]
    for name in [name for name in prefix.names(own=True) if "/commits/" in name][gone]:
        prefix.call("delete_object", name)
    assert prefix.files(status=3) == [last]
    assert krc("read", "-d", prefix, "-J", status=3).stdout.count(b"\n") == last["records"]
    krc("prune", prefix, "--before", "@now", "--missing-only", "--force", "--execute")
    assert prefix.files() == [last]


def test_restore(cluster, minio, proxy, release):
    servers = ["-b", cluster.bootstrap]

    def restore(name, flag, topic):
        prefix = Prefix(minio)
        new = f"released-{prefix.key.split('/')[0]}"
        play(proxy, release[name], prefix)
        krc("restore", flag, prefix, *servers, "--map-topic", f"{topic}={new}", "--execute")
        return new

    def read(*flags):
        return krc("read", *flags, "-e", "-f", "%T %k %s\n").stdout

    for name, flag in (("jsonl", "--jsonl"), ("segment", "-d")):
        assert read(*servers, "-t", restore(name, flag, "txns")) == read(*SOURCE)
    topic = restore("backup", "-d", "saved")
    assert read(*servers, "-t", topic).count(b"\n") == 50
    assert cluster.helper("committed", topic, 0, "readers").split()[0] == "23"
    assert "segment.ms=123456" in cluster.helper("settings", topic)


def test_a_point(cluster, minio, proxy, of_format_2):
    for name in ("backup", *{"compressed"} & of_format_2.keys()):
        prefix = Prefix(minio)
        play(proxy, of_format_2[name], prefix)
        krc("verify", "-d", prefix)
        assert krc("points", prefix, "-J").stdout.count(b"\n") == 1
        topic, servers = f"point-{prefix.key.split('/')[0]}", ["-b", cluster.bootstrap]
        flags = "--map-topic", f"saved={topic}", "--point", "latest", "--execute"
        krc("restore", "-d", prefix, *servers, *flags)
        assert krc("read", *servers, "-t", topic, "-e").stdout.count(b"\n") == 50
        assert cluster.helper("committed", topic, 0, "readers").split()[0] == "23"


def test_expired_files(prefix, proxy, of_format_2):
    """Its first file ended before offset 99, whose transaction was open."""
    play(proxy, of_format_2["pruned"], prefix)
    krc("replay", *SOURCE, "--to", prefix, "--format=segment")
    krc("verify", "-d", prefix)
    assert krc("read", "-d", prefix, "-J").stdout == krc("read", *SOURCE, "-J", "-o", 99).stdout


def test_schemas_and_columns(minio, proxy, tmp_path, of_format_2):
    saved, table = Prefix(minio), Prefix(minio)
    with Registry() as registry:
        topic = payments(Topic(tmp_path, registry))
        decoded = krc("read", "-d", topic.logs, *topic.decode).stdout
        play(proxy, of_format_2["columns"], table)
        line = "replay", "-q", "-d", topic.logs, "--to"
        assert krc(*line, table, "--format=parquet", *topic.decode).stderr == b""
    assert len(table.files()) == 4 and sum("/schemas/" in n for n in table.names(own=True)) == 1
    play(proxy, of_format_2["schemas"], saved)
    krc(*line, saved, "--format=segment")
    assert krc("read", "-d", saved, "--decode", "value=avro").stdout == decoded
