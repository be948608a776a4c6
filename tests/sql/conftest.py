"""The servers of these tests.  Run them with `make check-brokers SCENARIOS=sql`."""

import pytest
from databases import MariaDB, Postgres, Sqlite


@pytest.fixture(scope="session")
def servers():
    with Postgres("--fsync=off") as postgres, MariaDB() as mariadb, Sqlite() as sqlite:
        mariadb.query("DELETE FROM mysql.db", "FLUSH PRIVILEGES")  # everybody's rights on `test`
        yield {server.dialect: server for server in (postgres, mariadb, sqlite)}


@pytest.fixture
def databases(servers):
    tables = "saved", "other", "krc_checkpoints", "krc_losses"
    for server in servers.values():
        server.query(*(f"DROP TABLE IF EXISTS {table}" for table in tables))
    return servers
