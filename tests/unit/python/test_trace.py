"""The trace in the package and in the command."""

import json
import logging
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import pytest
from brokers import Cluster
from logs import krc as command
from traces import leaks, trace_of

import krc

INTERRUPTED = """
import os, signal, sys, threading, krc
with krc.Consumer({"bootstrap.servers": sys.argv[1], "trace": "all", "fetch.max.wait.ms": 1}) as c:
    c.assign("t", 0)
    c.poll()
    try:
        threading.Timer(0.2, os.kill, (os.getpid(), signal.SIGINT)).start()
        c.poll()
    except KeyboardInterrupt:
        print("interrupted")
"""


@pytest.fixture
def cluster() -> Iterator[Cluster]:
    with Cluster() as scripted:
        scripted.tell("produce t 0 0 0 private-key private-value")
        yield scripted


def test_the_logger_gets_it(cluster: Cluster, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG, "krc")
    with krc.Consumer(cluster.properties | {"trace": "fetch"}) as consumer:
        consumer.log_offsets("t", 0)
    with krc.Admin(cluster.properties | {"trace": "group"}) as admin:
        admin.list_groups()
    assert "ListOffsets response" in caplog.text
    assert "ListGroups response" in caplog.text
    assert "Metadata" not in caplog.text


@pytest.mark.parametrize("setup", ["pass", "import logging; logging.basicConfig(level=20)"])
def test_ctrl_c_works_and_stderr_is_the_default(cluster: Cluster, setup: str) -> None:
    program = f"{setup}; import signal; signal.signal(2, signal.default_int_handler)" + INTERRUPTED
    done = subprocess.run(
        [sys.executable, "-c", program, cluster.address], capture_output=True, check=True
    )
    assert done.stdout == b"interrupted\n"
    assert "Fetch response" in trace_of(done.stderr)


@pytest.mark.parametrize(
    "words",
    ["read -e", "replay --to DIR", "backup --to DIR", "topics", "offsets at", "watch --once"],
)
def test_commands(cluster: Cluster, tmp_path: Path, words: str) -> None:
    line = [tmp_path / "out" if word == "DIR" else word for word in words.split()]
    stderr = command(*line, "-b", cluster.address, "-t", "t", "--trace", "all").stderr
    assert "ListOffsets response" in trace_of(stderr)
    assert not leaks(stderr.replace(bytes(tmp_path), b""), "private-key", "private-value")


@pytest.mark.parametrize("words", ["read -e --store", "replay --to"])
def test_the_store(cluster: Cluster, tmp_path: Path, words: str) -> None:
    line = *words.split(), tmp_path / "out", "-b", cluster.address, "-t", "t", "--trace", "store"
    assert "store: [t-0] wrote offset 1" in trace_of(command(*line).stderr)
    assert "store: [t-0] the stored offset is 1" in trace_of(command(*line).stderr)


def test_the_search_for_leaks_finds_base64() -> None:
    assert leaks(b"krc: 00:00:00.000 security: AGFsaWNlAHMzY3JldC1wYXNz", "s3cret-pass")


def test_both_clusters_are_traced_as_json(cluster: Cluster) -> None:
    with Cluster() as copy:
        copy.tell("produce t 0 0 0 private-key private-value")
        sides = "-b", cluster.address, "--to-bootstrap-server", copy.address
        done = command("compare", *sides, "-t", "t", "--trace=broker", "--log-format=json")
    lines = [json.loads(line) for line in done.stderr.splitlines()]
    trace = " ".join(line["message"] for line in lines if line.get("event") == "trace")
    assert cluster.address in trace
    assert copy.address in trace


def test_an_unknown_category_is_refused() -> None:
    assert b"must be a list of: broker" in command("read", "--trace", "cgrp", status=2).stderr
