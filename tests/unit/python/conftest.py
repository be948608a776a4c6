"""Shared by the tests of the package.  They run in the project's folder: `make python`."""
import faulthandler
import os
import shutil
import socket

import pytest
from logs import BUILD
from scripted import Scripted

TEST_SECONDS = 600  # with its fixtures, one of which starts a broker and fills it
STDERR = pytest.StashKey()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_protocol(item):
    """A test that hangs ends the process, with the stack of each thread."""
    faulthandler.dump_traceback_later(TEST_SECONDS, exit=True, file=item.config.stash[STDERR])
    yield
    faulthandler.cancel_dump_traceback_later()


@pytest.fixture
def source():
    return {"log.dirs": os.path.abspath("tests/data/fixtures/kafka-4.3.1")}


@pytest.fixture
def stored(source, tmp_path):
    return source | {"offset.store.file": tmp_path / "offsets.db"}


@pytest.fixture
def damaged(source, tmp_path):
    """A byte of txns-0 is changed."""
    shutil.copytree(source["log.dirs"], tmp_path / "logs")
    with open(tmp_path / "logs/txns-0/00000000000000000000.log", "r+b") as log:
        log.seek(20000)
        log.write(b"\xff")
    return {"log.dirs": tmp_path / "logs"}


@pytest.fixture
def silent():
    """A cluster that never answers."""
    with socket.create_server(("127.0.0.1", 0)) as server:
        yield {"bootstrap.servers": "%s:%d" % server.getsockname(),
               "default.api.timeout.ms": 600_000, "request.timeout.ms": 600_000}


@pytest.fixture
def brokers():
    """An empty scripted cluster; tests/backup/model.py lists what it can be told."""
    with Scripted(BUILD / "tests/backup/cluster") as scripted:
        yield scripted


def pytest_configure(config):
    config.stash[STDERR] = os.dup(2)  # during a test, pytest captures it
    config.addinivalue_line("filterwarnings", "error")
