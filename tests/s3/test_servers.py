"""The suite of all back ends, and whole replays, on each server.  `make check-threads` runs this
file under ThreadSanitizer."""

import subprocess

import pytest
from conftest import Prefix
from logs import BUILD, Record, krc, write_log
from servers import Proxy, Seaweed
from test_client import ALL, replay
from test_commits import BY_HOUR, Held


@pytest.fixture(scope="module")
def seaweed(tmp_path_factory):
    with Seaweed(tmp_path_factory.mktemp("weed")) as server:
        yield server


@pytest.fixture(params=["minio", "seaweed"])
def server(request, monkeypatch):
    server = request.getfixturevalue(request.param)
    monkeypatch.setenv("AWS_ENDPOINT_URL", server.url)
    return server


def test_storage(server):
    suite = BUILD / "tests/unit/archive/test_storage"
    subprocess.run([suite, Prefix(server).url], check=True)


def test_jobs(server, log):
    prefix = Prefix(server)
    for partition in range(1, 4):
        write_log(log, [Record(b"value")] * 200, f"t-{partition}")
    for until in (100, 200):
        replay(log, prefix, "--jobs", 2, "--rotate", 1, "--until", until)
    assert prefix.offsets() == sorted(ALL * 4) and not prefix.uploads()
    assert sum(file["records"] for file in prefix.files()) == 800
    krc("verify", "-d", prefix)
    assert krc("read", "-d", prefix, "-t", "t").stdout.count(b"\n") == 800


@pytest.mark.parametrize("kind", ["part", "complete"])
def test_a_suspended_writer_is_fenced(server, log, monkeypatch, kind):
    prefix = Prefix(server)
    with Proxy(server.port) as proxy:
        monkeypatch.setenv("AWS_ENDPOINT_URL", proxy.url)
        first = Held(proxy, log, prefix, lambda r: r.kind == kind, *BY_HOUR, "--until", "150")
        replay(log, prefix, *BY_HOUR)
        first.release()
        assert first.run.wait(60) == 1
        assert "another replay has taken over" in first.run.stderr.read()
    assert prefix.offsets() == ALL
