"""What all stacks have in common: warnings, timeouts, poolers, pools and types."""

import contextlib
import gc
import os
import subprocess
import sys
import weakref
from pathlib import Path

import psycopg2.pool
import psycopg_pool
import pytest
from relay import Relay
from sites import inserts, on

import krc
from krc import errors

POSTGRES = [
    *("psycopg", "psycopg2", "psycopg in Connection", "psycopg in Session", "psycopg in Django"),
    *("async psycopg", "asyncpg", "asyncpg in AsyncSession", "psycopg in AsyncSession"),
]
ON_POSTGRES = [f"postgresql: {name}" for name in POSTGRES]
ON_INNODB = ["mariadb: pymysql", "mysql8: MySQLdb", "mysql8: aiomysql in AsyncSession"]
ON_INNODB += ["mariadb: MySQLdb in Django", "mysql8: pymysql in Session"]
ON_SQLITE = ["sqlite: sqlite3 in Session", "sqlite: sqlite3 in Django"]
ON_SQLITE += ["sqlite: aiosqlite in AsyncSession"]
ALL = *ON_POSTGRES, *ON_INNODB, *ON_SQLITE


@on(*ALL)
def test_a_handler_that_raises_saves_nothing_and_nobody_warns(app, caplog):
    def fail_afterwards(batches):
        yield from inserts(batches)
        raise ZeroDivisionError

    if "Session" in app.name:
        app.configure(isolation_level="AUTOCOMMIT")
    with pytest.raises(ZeroDivisionError):
        app.run(app.stack.handler(fail_afterwards))
    app.query("DELETE FROM krc_checkpoints")
    app.saves_each_once()
    assert not caplog.text


@on(*ALL)
def test_only_the_first_run_warns_of_a_handler_that_writes_nothing(app, caplog):
    for _ in range(2):
        app.run(app.stack.handler(lambda _: ["SELECT n FROM saved GROUP BY n"]), records=2)
        assert caplog.text.count("written nothing through `db`") == 1
        app.query("UPDATE krc_checkpoints SET next_offset = 0")


@on(*ALL)
def test_a_member_that_wakes_after_its_successor(app):
    def late(batches):
        if not app.saved():
            app.query(*inserts(batches), "UPDATE krc_checkpoints SET next_offset = 10")
        return inserts(batches)

    app.saves_each_once(app.stack.handler(late), records=30)


@on(*ALL)
def test_the_fence_of_a_single_row(app):
    def late(batches):
        if not app.saved():
            move = f"SET next_offset = 10 WHERE partition_id = {batches[0].partition}"
            app.query(*inserts(batches), f"UPDATE krc_checkpoints {move}")
        return inserts(batches)

    app.saves_each_once(app.stack.handler(late), records=10)


@on("postgresql: psycopg", "postgresql: asyncpg", "postgresql: asyncpg in AsyncSession")
def test_a_new_column_outdates_a_cached_statement(app):
    def statements(batches):
        if next(calls) == 20:
            app.query("ALTER TABLE other ADD COLUMN m INTEGER")
        return ["SELECT * FROM other", *inserts(batches)]

    if app.name == "asyncpg":  # execute() caches nothing without arguments
        app.stack.execute = lambda db, statement: db.fetch(statement)
    calls = iter(range(99))
    app.saves_each_once(app.stack.handler(statements), records=1)
    assert next(calls) == 31


@on("postgresql: psycopg", "postgresql: asyncpg", "mariadb: pymysql", "mariadb: MySQLdb")
@pytest.mark.parametrize("kind", [ConnectionError, TimeoutError])
def test_an_error_of_a_generator_is_none_of_the_database(app, kind):
    def rows():
        yield (1,)
        raise kind("of another service")

    def handler(db, _):
        if app.stack.is_async:
            return db.executemany("INSERT INTO saved VALUES ($1)", rows())
        db.cursor().executemany("INSERT INTO saved VALUES (%s)", rows())

    with pytest.raises(kind, match="another service"):
        app.run(handler, retry_seconds=0)


@on(*ON_POSTGRES)
def test_a_handler_may_change_the_search_path(app):
    app.saves_each_once(app.stack.handler(lambda b: [*inserts(b), "SET LOCAL search_path = x"]))


@on(*ON_INNODB)
def test_a_handler_may_change_the_database_and_ask_for_safe_updates(app):
    def statements(batches):
        return ["USE test", *inserts(batches), "SET sql_safe_updates = 1", "USE mysql"]

    app.saves_each_once(app.stack.handler(statements))


@on(*(f"pgbouncer: {name}" for name in POSTGRES))
@pytest.mark.parametrize("records", [1, 25])
def test_behind_pgbouncer(app, records):
    if app.name == "asyncpg in AsyncSession":
        app.configure(connect_args={"statement_cache_size": 0, "prepared_statement_cache_size": 0})
    app.saves_each_once(records=records)


@on("pgbouncer: psycopg")
def test_the_cure_for_the_prepared_statements_of_a_handler(app, caplog):
    handler = app.stack.handler(lambda batches: ["SELECT 1", *inserts(batches)])
    with pytest.raises(Exception, match="prepared statement"):
        app.run(handler, records=1)
    assert "prepare_threshold=None" in caplog.text
    app.configure(prepare_threshold=None)
    app.saves_each_once(handler, records=1)


@on("postgresql: psycopg", "postgresql: asyncpg", "mariadb: pymysql", "mysql8: MySQLdb")
def test_a_rewind_outlasts_the_timeout_of_a_statement(app):
    def statements(batches):
        if next(calls) == 0:
            rewind.cursor().execute("UPDATE krc_checkpoints SET next_offset = 0")
            return [*inserts(batches), limits[app.server.dialect]]
        rewind.commit()
        return inserts(batches)

    limits = {"postgresql": "SET LOCAL statement_timeout = 50"}
    limits |= {
        "mariadb": "SET max_statement_time = 1",
        "mysql8": "SET innodb_lock_wait_timeout = 1",
    }
    calls = iter(range(99))
    with contextlib.closing(app.server.connect()) as rewind:
        app.saves_each_once(app.stack.handler(statements))


@on(*ON_POSTGRES, *ON_INNODB)
def test_a_frozen_server_is_logged_and_does_not_outlast_stop(app, monkeypatch, caplog):
    def freeze(_):
        relay.is_frozen = True
        app.consumer.stop()
        return True

    def statements(batches):
        relay.traps.append(freeze)
        return inserts(batches)

    monkeypatch.setattr("krc.sql._watchdog.HUNG_SECONDS", 0.1)
    with Relay(app.server.address) as relay:
        app.configure(relay.port)
        app.run(app.stack.handler(statements))
    assert "the database has not responded" in caplog.text and relay.connections == 1
    app.configure()
    app.saves_each_once()


@on("postgresql: psycopg", "mysql8: pymysql", "sqlite: sqlite3")
@pytest.mark.parametrize(
    ("damage", "cure"),
    [("RENAME TO other", "migrations"), ("RENAME COLUMN token TO x", "the columns of")],
)
def test_an_error_names_only_its_own_cure(app, damage, cure):
    def handler(db, batches):
        app.query("DROP TABLE other", f"ALTER TABLE krc_checkpoints {damage}")

    with pytest.raises(errors.StoreError, match=cure) as raised:
        app.run(handler)
    assert "INSERT" not in str(raised.value)


@on("postgresql: psycopg")
@pytest.mark.parametrize("close_returns", [False, True])
@pytest.mark.parametrize("passes_getconn", [False, True])
def test_connections_return_to_the_pool_of_psycopg(app, close_returns, passes_getconn):
    options = {"min_size": 1, "kwargs": {"autocommit": True}, "close_returns": close_returns}
    app.fail_inserts_once("lost")
    with psycopg_pool.ConnectionPool(app.server.url, **options) as pool:
        app.connect = pool.getconn if passes_getconn else lambda: pool.getconn()
        app.saves_each_once()
        with pool.connection() as db:
            assert db.autocommit


@on("postgresql: psycopg")
@pytest.mark.parametrize("way", ["with", "putconn", "callback", "never"])
def test_the_program_may_return_its_connection_too(app, way):
    with psycopg_pool.ConnectionPool(app.server.url, min_size=1) as pool:
        with contextlib.ExitStack() as ending:
            db = ending.enter_context(pool.connection()) if way == "with" else pool.getconn()
            if way == "callback":
                ending.callback(pool.putconn, db)
            app.connect = lambda: db
            app.saves_each_once()
            assert db.execute("SELECT 1").fetchone() == (1,)
            if way == "putconn":
                pool.putconn(db)
        assert db.closed == (way != "never")
        with pool.connection() as other, pytest.raises(psycopg_pool.PoolTimeout):
            assert other is not db
            pool.getconn(0.1)
        db.close()


@on("postgresql: psycopg")
@pytest.mark.parametrize("passes_getconn", [False, True])
@pytest.mark.parametrize("reset", [None, lambda db: None], ids=["plain", "reset"])
def test_a_pool_gets_back_what_krc_has_borrowed_and_replaces_the_rest(
    app, caplog, passes_getconn, reset
):
    def handler(db, batches):
        used[db.info.backend_pid] = weakref.ref(db)
        app.save(db, batches)

    used = {}
    with psycopg_pool.ConnectionPool(app.server.url, min_size=1, reset=reset) as pool:
        app.connect = pool.getconn if passes_getconn else lambda: pool.getconn()
        app.saves_each_once(handler)
        with pool.connection() as db:
            assert (db.info.backend_pid in used) == passes_getconn
        gc.collect()
        assert [bool(db()) for db in used.values()] == [passes_getconn]
    assert not caplog.text


@on("postgresql: psycopg2")
def test_connections_return_to_the_pool_of_psycopg2(app):
    app.connect = psycopg2.pool.ThreadedConnectionPool(1, 1, app.server.url).getconn
    app.fail_inserts_once("lost")
    used = []
    app.saves_each_once(lambda db, batches: (used.append(db), app.save(db, batches)))
    app.connect.__self__.putconn(used[-1])
    app.connect().close()


TYPED = """
from typing import assert_type
import sqlite3, psycopg, krc
from krc.sql import Consumer
from sqlalchemy.ext.asyncio import AsyncSession, async_sessionmaker
from sqlalchemy.orm import Session, scoped_session, sessionmaker

assert_type(Consumer({}, sessionmaker()), Consumer[Session])
assert_type(Consumer({}, scoped_session(sessionmaker())), Consumer[Session])
assert_type(Consumer({}, async_sessionmaker()), Consumer[AsyncSession])
assert_type(Consumer({}, lambda: sqlite3.connect("")), Consumer[sqlite3.Connection])

async def save(db: psycopg.AsyncConnection, batches: list[krc.Batch]) -> None:
    async with Consumer({}, lambda: psycopg.AsyncConnection.connect("")) as consumer:
        await consumer.run_async(save)
    await Consumer({}, async_sessionmaker()).run_async(save)  # type: ignore[arg-type]
"""


def test_mypy_knows_the_type_of_db_and_accepts_the_readme(tmp_path):
    readme = Path("README.md").read_text().split("```python\n")[1].split("```")[0]
    (tmp_path / "readme.py").write_text(readme)
    (tmp_path / "typed.py").write_text(TYPED)
    command = sys.executable, "-m", "mypy", "--warn-unused-ignores", "readme.py", "typed.py"
    environment = os.environ | {"PYTHONPATH": str(Path(krc.__file__).parent.parent)}
    subprocess.run(command, cwd=tmp_path, env=environment, check=True)
