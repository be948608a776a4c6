"""What krc.sql assumes of each driver and database.  The records come from a log directory."""

import contextlib
import re
import shutil
import sqlite3
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import MySQLdb.cursors
import psycopg
import psycopg2.extras
import pymysql
import pytest
import sqlalchemy
from krc.testing import write_log

import krc.sql
from krc import errors

DIALECTS = {"pysqlite": "sqlite", "psycopg": "postgresql", "psycopg2": "postgresql"}
DIALECTS["pymysql"] = "mariadb"
DRIVERS = [*DIALECTS, *(f"{name} in SQLAlchemy" for name in DIALECTS), "mysqldb"]
DIALECTS["mysqldb"] = "mysql8"
GROUP = "it's 100%s :x \\ é🙂"


def only(*dialects):
    chosen = [name for name in DRIVERS if DIALECTS[name.split()[0]] in dialects]
    return pytest.mark.parametrize("site", chosen, indirect=True)


on_servers = pytest.mark.parametrize(
    "site", [name for name in DRIVERS if "sqlite" not in name], indirect=True
)


def execute(db, statement):
    if isinstance(db, sqlalchemy.Connection):
        return db.exec_driver_sql(statement)
    (cursor := db.cursor()).execute(statement)
    return cursor


def save(db, batches):
    values = ", ".join(f"({int(value)})" for batch in batches for value in batch.value_bytes())
    execute(db, f"INSERT INTO saved VALUES {values}")


def first_time(fault):
    """A handler that calls fault(db) before it saves for the first time."""
    faults = [fault]

    def handler(db, batches):
        if faults:
            faults.pop()(db)
        save(db, batches)

    return handler


class Site:
    def __init__(self, name, empty, folder):
        self.driver, self.is_wrapped = name.split()[0], " " in name
        self.server, self.folder = empty(DIALECTS[self.driver]), folder
        self.dialect, self.query = self.server.dialect, self.server.query
        self.options, self.engine_options, self.setup = {}, {}, None
        self.query("CREATE TABLE saved (n INTEGER)")
        for number in range(3):
            write_log(folder, "t", [str(10 * number + i) for i in range(10)], number)

    def connect_raw(self):
        if self.driver == "psycopg2":
            db = psycopg2.connect(self.server.url, **self.options)
        elif self.driver == "mysqldb":
            where = {"host": "127.0.0.1", "port": self.server.address, "database": "test"}
            db = MySQLdb.connect(**where, **{"user": "root"} | self.options)
        else:
            db = self.server.connect(**self.options)
        if self.setup:
            self.setup(db)
            db.commit()
        return db

    def connect(self):
        if not self.is_wrapped:
            return self.connect_raw()
        options = {"creator": self.connect_raw, "poolclass": sqlalchemy.NullPool}
        url = f"{self.dialect}+{self.driver}://"
        return sqlalchemy.create_engine(url, **options, **self.engine_options).connect()

    def run(self, handler=save, group=GROUP, records=7, **options):
        with krc.sql.Consumer({"log.dirs": self.folder, "group.id": group}, self.connect) as member:
            member.join("t")
            member.run(handler, records, **options)

    def saved(self):
        return sorted(n for (n,) in self.query("SELECT n FROM saved"))

    def saves_each_once(self, handler=save):
        self.run(handler)
        assert self.saved() == [*range(30)]

    def end_session(self, db):
        if self.dialect != "postgresql":
            self.query(f"KILL {execute(db, 'SELECT connection_id()').fetchone()[0]}")
        else:
            (pid,) = execute(db, "SELECT pg_backend_pid()").fetchone()
            self.query(f"SELECT pg_terminate_backend({pid}, 60000)")


@pytest.fixture(params=DRIVERS)
def site(request, empty, tmp_path):
    return Site(request.param, empty, tmp_path)


def test_names_are_exact_and_losses_are_recorded(site):
    for group in GROUP, GROUP.upper(), GROUP + " ", GROUP:
        site.run(group=group)
    assert site.saved() == sorted([*range(30)] * 3)
    shutil.rmtree(site.folder)
    write_log(site.folder, "t", ["99"])
    with pytest.raises(errors.LostError, match="recreated"):
        site.run()
    losses = site.query("SELECT group_id, from_offset, to_offset, reason FROM krc_losses")
    assert losses == [(GROUP, 10, None, "recreated")] and site.saved()[90:] == [99]


def test_autocommit_and_rows_as_dicts(site):
    def setup(db):
        if site.driver == "pysqlite":
            db.isolation_level, db.row_factory, db.text_factory = None, sqlite3.Row, bytes
        elif site.driver in ("pymysql", "mysqldb"):
            db.autocommit(True)
            db.cursorclass = (pymysql if site.driver == "pymysql" else MySQLdb).cursors.DictCursor
        elif site.driver == "psycopg":
            db.autocommit, db.row_factory = True, psycopg.rows.dict_row
            db.cursor_factory = psycopg.RawCursor
        else:
            db.autocommit, db.cursor_factory = True, psycopg2.extras.RealDictCursor

    site.setup = None if site.is_wrapped else setup
    site.engine_options = {"isolation_level": "AUTOCOMMIT"}
    with pytest.raises(ZeroDivisionError):
        site.run(lambda db, batches: (save(db, batches), 1 / 0))
    site.saves_each_once()


@pytest.mark.parametrize("calls", ["commit", "rollback", "commit close"])
def test_a_handler_that_ends_the_transaction(site, calls):
    def handler(db, batches):
        save(db, batches)
        for call in calls.split():
            getattr(db, call)()

    with pytest.raises(errors.StateError, match="will repeat"):
        site.run(handler)
    assert len(site.saved()) == (0 if calls == "rollback" else 7)
    assert site.query("SELECT max(next_offset) FROM krc_checkpoints") == [(0,)]


@pytest.mark.parametrize("call", ["commit", "rollback"])
@pytest.mark.parametrize("at", [0, 15], ids=["first", "prepared"])
def test_a_handler_that_goes_on_in_another_transaction(site, call, at):
    def handler(db, batches):
        if next(rounds) == at:
            getattr(db, call)()
        save(db, batches)

    rounds = iter(range(30))
    with pytest.raises(errors.StateError, match="will repeat"):
        site.run(handler, records=1)
    assert site.query("SELECT sum(next_offset) FROM krc_checkpoints") == [(at,)]
    site.saves_each_once()


def test_a_handler_that_commits_and_raises(site, caplog):
    with pytest.raises(ZeroDivisionError):
        site.run(lambda db, batches: (save(db, batches), db.commit(), 1 / 0))
    assert "will repeat" in caplog.text


def test_a_handler_that_ignores_an_error(site):
    def handler(db, batches):
        save(db, batches)
        with contextlib.suppress(Exception):
            execute(db, "SELECT * FROM nowhere")

    if site.dialect == "postgresql":
        with pytest.raises(errors.StateError, match="no record is lost or saved twice"):
            site.run(handler)
    site.saves_each_once(save if site.dialect == "postgresql" else handler)


def test_a_member_that_wakes_after_its_successor_and_meets_a_unique_key(site):
    site.query("CREATE UNIQUE INDEX once ON saved (n)")
    site.saves_each_once(first_time(lambda _: site.run()))
    with pytest.raises(Exception, match="(?i)unique|duplicate"):
        site.run(group="another")


@on_servers
@pytest.mark.parametrize("level", ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
@pytest.mark.parametrize("records", [7, 25], ids=["one row", "three rows"])
def test_the_fence_holds_at_each_isolation_level(site, level, records):
    words = "CHARACTERISTICS AS" * (site.dialect == "postgresql")
    site.setup = lambda db: execute(db, f"SET SESSION {words} TRANSACTION ISOLATION LEVEL {level}")
    site.query("CREATE TABLE other (n INTEGER)")
    late = first_time(lambda db: (execute(db, "SELECT * FROM other"), site.run()))
    site.run(late, records=records)
    assert site.saved() == [*range(30)]


@only("postgresql")
def test_the_isolation_level_of_the_connection_applies(site):
    def handler(db, batches):
        assert execute(db, "SHOW transaction_isolation").fetchone()[0] == "repeatable read"
        save(db, batches)

    level = (
        psycopg.IsolationLevel.REPEATABLE_READ if site.driver == "psycopg" else "REPEATABLE READ"
    )
    site.setup = lambda db: setattr(db, "isolation_level", level)
    site.saves_each_once(handler)


def test_members_that_start_at_once(site):
    def count_and_save(db, batches):
        execute(db, "SELECT count(*) FROM saved").fetchall()
        save(db, batches)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(site.saves_each_once, [count_and_save] * 4))


@on_servers
def test_a_lost_connection(site):
    site.saves_each_once(first_time(site.end_session))


@on_servers
def test_connections_that_are_always_lost(site):
    with pytest.raises(errors.StoreError, match="retry_seconds"):
        site.run(lambda db, batches: (save(db, batches), site.end_session(db)), retry_seconds=0)
    site.saves_each_once()


@on_servers
def test_a_deadlock(site):
    def lock(db, order):
        execute(db, f"UPDATE other SET m = 1 WHERE n = {order[0]}")
        barrier.wait(60)
        execute(db, f"UPDATE other SET m = 1 WHERE n = {order[1]}")

    barrier = threading.Barrier(2)
    site.query("CREATE TABLE other (n INTEGER PRIMARY KEY, m INTEGER)")
    site.query("INSERT INTO other VALUES (1, 0), (2, 0)")
    with ThreadPoolExecutor(2) as pool:
        list(pool.map(lambda o: site.run(first_time(lambda db: lock(db, o)), o), ["12", "21"]))
    assert site.saved() == sorted([*range(30)] * 2)


@on_servers
def test_each_missing_right_is_named(site):
    site.query("DROP USER IF EXISTS app", "CREATE USER app", "GRANT INSERT ON saved TO app")
    site.options = {"user": "app"}
    cures = [krc.sql.schema(site.dialect).split(";")[:-1], ["GRANT INSERT ON krc_losses TO app"]]
    cures += [[f"GRANT {it} ON krc_checkpoints TO app"] for it in ("SELECT", "INSERT", "UPDATE")]
    for cure in cures:
        with pytest.raises(errors.StoreError, match="denied.*no record is lost or saved twice"):
            site.run()
        site.query(*cure)
    site.saves_each_once()


@only("mariadb", "mysql8")
def test_tables_without_transactions(site):
    site.query("CREATE TABLE other (n INTEGER) ENGINE=MyISAM")
    with pytest.raises(errors.StateError, match="will repeat.*other"):
        site.run(first_time(lambda db: execute(db, "INSERT INTO other VALUES (1)")))
    site.query("ALTER TABLE krc_losses ENGINE=MyISAM")
    with pytest.raises(errors.StoreError) as raised:
        site.run()
    site.query(str(raised.value).partition("run ")[2])
    site.saves_each_once()


@on_servers
def test_the_handler_has_no_limit_of_idle_time(site):
    def handler(db, batches):
        assert int(execute(db, show[site.dialect]).fetchone()[0]) == 0
        save(db, batches)

    show = {"postgresql": "SHOW idle_in_transaction_session_timeout"}
    show["mariadb"] = "SELECT @@idle_write_transaction_timeout"
    show["mysql8"] = "SELECT @@wait_timeout <> @@global.wait_timeout"
    site.saves_each_once(handler)


@only("mariadb", "mysql8")
def test_statements_do_not_grow_with_partitions(site):
    def count(db, _):
        counts.append(int(execute(db, "SHOW SESSION STATUS LIKE 'Questions'").fetchone()[1]))

    for number in range(3, 300):
        write_log(site.folder, "t", ["0"], number)
    counts = []
    site.run(count, records=50)
    assert min(b - a for a, b in zip(counts, counts[1:], strict=False)) <= 7


@pytest.mark.parametrize("site", ["psycopg"], indirect=True)
@pytest.mark.parametrize("records", [5, 15])
def test_a_transaction_has_three_round_trips_beside_those_of_the_handler(site, records):
    site.run()  # a first run also counts the handler's writes
    site.query("UPDATE krc_checkpoints SET next_offset = 0")
    with open(path := site.folder / "trace", "w") as trace:
        site.options = {"prepare_threshold": None}
        site.setup = lambda db: db.pgconn.trace(trace.fileno())
        site.run(records=records)
    transactions = re.findall(r"BEGIN; SAVEPOINT.*?COMMIT.*?ReadyForQuery", path.read_text(), re.S)
    assert {it.count("ReadyForQuery") for it in transactions} == {3 + 1}


@only("postgresql")
def test_a_handler_may_reset_all_settings(site):
    site.saves_each_once(lambda db, batches: (save(db, batches), execute(db, "RESET ALL")))


@pytest.mark.parametrize("site", ["psycopg"], indirect=True)
def test_a_connection_that_prepares_every_statement(site):
    site.options = {"prepare_threshold": 0}
    site.setup = lambda db: db.set_isolation_level(psycopg.IsolationLevel.SERIALIZABLE)
    site.saves_each_once()


@pytest.mark.parametrize("site", ["psycopg"], indirect=True)
def test_the_example_in_the_readme(site):
    program = Path("README.md").read_text().split("```python\n")[1].split("```")[0]
    cluster = '"bootstrap.servers": "kafka1:9092"'
    assert cluster in program and "dbname=shop" in program
    program = program.replace(cluster, f'"log.dirs": "{site.folder}"')
    write_log(site.folder, "orders", ["one", None])
    site.query("CREATE TABLE orders (value bytea)")
    exec(program.replace("dbname=shop", site.server.url), {})
    assert site.query("SELECT * FROM orders") == [(b"one",), (None,)]
