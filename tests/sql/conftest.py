"""The servers of these tests.  Run them with `make check-brokers SCENARIOS=sql`."""

import faulthandler
import os
import signal

import pytest
from databases import MariaDB, MySQL, PgBouncer, Postgres, Sqlite
from kafka import Broker, Helper
from sites import App

# Without the first line, a broker that is killed brings deleted records back.
QUICK = """\
log.flush.start.offset.checkpoint.interval.ms=500
group.min.session.timeout.ms=1000
group.consumer.session.timeout.ms=6000
group.consumer.min.session.timeout.ms=6000
group.consumer.heartbeat.interval.ms=500
group.consumer.min.heartbeat.interval.ms=500
"""
TEST_SECONDS = int(os.environ.get("TEST_SECONDS", 900))
STDERR = pytest.StashKey()


def pytest_configure(config):
    config.stash[STDERR] = os.dup(2)  # during a test, pytest captures it


@pytest.hookimpl(wrapper=True)
def pytest_runtest_protocol(item):
    """A test that hangs fails.  If it hangs where Python handles no signal, the process ends."""
    signal.signal(signal.SIGALRM, lambda *_: pytest.fail(f"it has taken over {TEST_SECONDS} s"))
    signal.setitimer(signal.ITIMER_REAL, TEST_SECONDS, 60)
    faulthandler.dump_traceback_later(TEST_SECONDS + 300, file=item.config.stash[STDERR], exit=True)
    try:
        return (yield)
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
        faulthandler.cancel_dump_traceback_later()


@pytest.fixture(scope="module")
def broker(tmp_path_factory):
    with Broker(tmp_path_factory.mktemp("broker"), more=QUICK) as started:
        with Helper(started.bootstrap, started.folder) as started.helper:
            yield started


@pytest.fixture(scope="session")
def servers():
    with Postgres("--fsync=off") as postgres, MariaDB() as mariadb, Sqlite() as sqlite:
        mariadb.query("DELETE FROM mysql.db", "FLUSH PRIVILEGES")  # everybody's rights on `test`
        yield {server.dialect: server for server in (postgres, mariadb, sqlite)}


@pytest.fixture(scope="session")
def mysql8():
    with MySQL() as started:
        yield started


@pytest.fixture(scope="session")
def pgbouncer(servers):
    with PgBouncer(servers["postgresql"]) as started:
        yield started


@pytest.fixture
def empty(request, servers):
    """Returns a server without tables, by its name.  MySQL and PgBouncer start when needed."""

    def find(name):
        server = servers.get(name) or request.getfixturevalue(name)
        tables = "saved", "other", "krc_checkpoints", "krc_losses"
        server.query(*(f"DROP TABLE IF EXISTS {table}" for table in tables))
        return server

    return find


@pytest.fixture
def databases(servers, empty):
    return {name: empty(name) for name in servers}


@pytest.fixture
def app(request, empty, tmp_path):
    server, name = request.param.split(": ")
    return App(empty(server), name, tmp_path)
