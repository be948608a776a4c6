"""on_bad on each stack and database.  test_faults.py adds kills, cuts and deadlocks."""

import json

import pytest
import sqlalchemy
from krc.testing import write_log
from sites import inserts, numbers, on
from test_stacks import ALL, ON_POSTGRES, ON_SQLITE

from krc import errors
from krc.sql import TryLater

PLAIN = "postgresql: psycopg", "postgresql: psycopg2", "sqlite: sqlite3"
PLAIN += "mariadb: pymysql", "mariadb: MySQLdb", "mysql8: pymysql", "mysql8: MySQLdb"
SQLITE = *ON_SQLITE, "sqlite: sqlite3", "sqlite: sqlite3 in Connection"


def one_by_one(batches):
    for n in numbers(batches):
        yield f"INSERT INTO saved VALUES ({n})"
        if n in (0, 13):
            raise KeyError(n)


@on(*ALL, *SQLITE[-2:], "mariadb: pymysql in Connection", "pgbouncer: asyncpg")
def test_errors_of_python_and_of_the_database(app, caplog):
    app.redefine("CHECK (n NOT IN (14, 29))")
    app.sets_aside([0, 13, 14, 29], app.stack.handler(one_by_one), records=15)
    assert ["is set aside" in message for message in caplog.messages] == [True] * 4


@on(*ON_POSTGRES, *SQLITE)
def test_deferred_constraints_beside_an_old_orphan(app):
    def statements(batches):
        yield from inserts(batches)
        yield from (f"INSERT INTO parents VALUES ({n})" for n in numbers(batches) if n % 9 != 4)

    app.query("DROP TABLE IF EXISTS parents", "CREATE TABLE parents (n INTEGER PRIMARY KEY)")
    app.redefine("REFERENCES parents DEFERRABLE INITIALLY DEFERRED")
    if app.server.dialect == "sqlite":
        app.query("CREATE TABLE IF NOT EXISTS old (n REFERENCES parents)")
        app.query("INSERT INTO old VALUES (99)")
        app.stack.enforce_foreign_keys()
    app.sets_aside([4, 13, 22], app.stack.handler(statements), records=15)


@on(*PLAIN, "postgresql: asyncpg")
def test_values_of_json_that_a_driver_or_a_server_rejects(app):
    def handler(db, batches):
        rows = [(json.loads(value),) for batch in batches for value in batch.value_bytes()]
        mark = {"sqlite3": "?", "asyncpg": "$1"}.get(app.name, "%s")
        cursor = db if app.stack.is_async else db.cursor()
        return cursor.executemany(f"INSERT INTO saved VALUES ({mark})", rows)

    bad = "null", '"five"', '{"a": 1}', "[1, 2]", "NaN", "9" * 30, r'"\u0000"', r'"\ud800"', "{"
    write_log(app.folder, "t", bad, 3)
    app.redefine("NOT NULL CHECK (n < 99)")
    found = set()
    on_bad = app.stack.handler(lambda record, _: found.add(record.value_bytes().decode()) or ())
    app.saves_each_once(handler, on_bad=on_bad)
    assert found == set(bad)


@on("postgresql: psycopg", "postgresql: psycopg2 in Session", "mariadb: MySQLdb in Django")
def test_the_handler_may_blame_a_record_that_a_trigger_rejects(app, caplog):
    def blaming(db, batches):
        try:
            app.save(db, batches)
        except Exception as error:
            raise ValueError from error

    if app.server.dialect == "postgresql":
        app.query(
            "CREATE OR REPLACE FUNCTION reject() RETURNS trigger LANGUAGE plpgsql AS "
            "$$ BEGIN RAISE 'no credit'; END $$"
        )
        action = "WHEN (NEW.n = 12) EXECUTE FUNCTION reject()"
    else:
        action = "IF NEW.n = 12 THEN SIGNAL SQLSTATE '45000'; END IF"
    app.query(f"CREATE TRIGGER reject BEFORE INSERT ON saved FOR EACH ROW {action}")
    with pytest.raises(Exception, match="no credit|1644"):
        app.sets_aside([])
    assert "and raise a ValueError" in caplog.text
    app.sets_aside([12], blaming)


@on(*ON_POSTGRES)
@pytest.mark.parametrize("fault", ["40001", "lost"])
def test_a_temporary_failure_during_the_search(app, fault):
    app.fail_inserts_once(fault)
    app.sets_aside([0, 13], app.stack.handler(one_by_one), records=30)


@on(*PLAIN[:4], "postgresql: psycopg in Connection")
def test_a_handler_that_commits_and_fails_is_not_called_again(app):
    def handler(db, batches):
        app.save(db, batches)
        db.commit()
        raise ValueError

    with pytest.raises(errors.StateError, match="will repeat"):
        app.sets_aside([], handler)
    assert len(app.saved()) == 7 and app.position() == 0


@on(*SQLITE)
def test_a_constraint_that_rolls_the_whole_transaction_back(app):
    def statements(batches):
        return [f"INSERT INTO saved VALUES (nullif({n}, 12))" for n in numbers(batches)]

    app.redefine("NOT NULL ON CONFLICT ROLLBACK")
    app.sets_aside([12], app.stack.handler(statements))


@on(*PLAIN[:4], "postgresql: psycopg in Session", "postgresql: psycopg in Django")
def test_a_late_member_takes_no_duplicate_for_a_bad_record(app, caplog):
    def late(batches):
        if next(calls) == 0:
            app.query(*inserts(batches), "UPDATE krc_checkpoints SET next_offset = 10")
        return inserts(batches)

    app.redefine("UNIQUE")
    for limit in 20, None:
        calls = iter(range(999))
        app.sets_aside([], app.stack.handler(late), records=30, max_bad_in_a_row=limit)
        app.query("DELETE FROM saved", "UPDATE krc_checkpoints SET next_offset = 0")
    assert not caplog.text


@on("postgresql: asyncpg", "postgresql: psycopg")
def test_an_on_bad_that_would_not_run_is_refused(app):
    on_bad = (lambda *_: None) if app.stack.is_async else lambda _, *given: (yield)
    with pytest.raises(TypeError, match="yield"):
        app.run(app.stack.handler(one_by_one), on_bad=on_bad)
    assert 0 not in app.saved() and app.position() == len(app.saved())


@on("postgresql: asyncpg", "postgresql: asyncpg in AsyncSession", "postgresql: psycopg")
def test_a_widened_column_takes_larger_values(app):
    def insert(db, n):
        value = n << 32 if n >= 20 else n
        if app.name == "asyncpg":
            return db.execute("INSERT INTO saved VALUES ($1)", value)
        if app.name == "psycopg":  # the server infers the type of a string
            return db.execute("INSERT INTO saved VALUES (%s)", [str(value)])
        return db.execute(sqlalchemy.text("INSERT INTO saved VALUES (:n)"), {"n": value})

    def steps(db, batches):
        if numbers(batches)[0] == 20 and not altered:
            altered.append(app.query("ALTER TABLE saved ALTER n TYPE bigint"))
        return (insert(db, n) for n in numbers(batches))

    async def awaiting(*given):
        for step in steps(*given):
            await step

    altered, handler = [], awaiting if app.stack.is_async else lambda *given: [*steps(*given)]
    app.run(handler, records=10, on_bad=app.stack.handler(lambda *given: pytest.fail(f"{given}")))
    assert app.saved() == [*range(20), *(n << 32 for n in range(20, 30))]


@on(*PLAIN, "postgresql: asyncpg", "postgresql: psycopg in Django", "mysql8: pymysql in Session")
def test_an_exhausted_sequence_ends_the_run(app):
    table = {
        "postgresql": "id smallint GENERATED ALWAYS AS IDENTITY (START 32765))",
        "sqlite": "id INTEGER PRIMARY KEY AUTOINCREMENT)",
    }.get(app.server.dialect, "id tinyint AUTO_INCREMENT PRIMARY KEY) AUTO_INCREMENT = 125")
    app.query("DROP TABLE saved", f"CREATE TABLE saved (n INTEGER, {table}")
    if app.server.dialect == "sqlite":
        app.query(f"INSERT INTO sqlite_sequence VALUES ('saved', {2**63 - 4})")
    handler = app.stack.handler(
        lambda batches: (f"INSERT INTO saved (n) VALUES ({n})" for n in numbers(batches))
    )
    with pytest.raises(Exception, match="sequence|full|Out of range|Duplicate entry '127'"):
        app.sets_aside([], handler, records=1, max_bad_in_a_row=None)
    assert app.saved() in ([0, 1], [0, 1, 2])  # MySQL skips the id before the largest one
    assert not app.query("SELECT * FROM other")


@on("mysql8: pymysql", "mysql8: MySQLdb in Session", "mariadb: pymysql")
@pytest.mark.parametrize(
    "keys", ["UNIQUE (id)", "PRIMARY KEY (id, day)", "PRIMARY KEY (day, id), KEY (id)"]
)
def test_exhausted_ids_in_any_key_end_the_run(app, keys):
    app.redefine(f", id tinyint AUTO_INCREMENT, day DATE DEFAULT '2020-01-01', {keys}")
    app.query("ALTER TABLE saved AUTO_INCREMENT = 125")
    handler = app.stack.handler(
        lambda batches: (f"INSERT INTO saved (n) VALUES ({n})" for n in numbers(batches))
    )
    with pytest.raises(Exception, match="Out of range|Duplicate entry"):
        app.sets_aside([], handler, records=1, max_bad_in_a_row=None)
    assert not app.query("SELECT * FROM other")


@on("mysql8: pymysql")
def test_the_largest_id_in_another_column_of_the_key_is_a_bad_record(app):
    def statements(batches):
        return [f"INSERT INTO saved VALUES ({n}, {n + 1}, 127)" for n in numbers(batches)] + [
            "INSERT INTO saved VALUES (0, 1, 127)" for n in numbers(batches) if n == 12
        ]

    app.redefine(", id tinyint AUTO_INCREMENT, shop tinyint, PRIMARY KEY (id, shop)")
    app.sets_aside([12], app.stack.handler(statements))


@on("mysql8: pymysql")
def test_a_duplicate_that_looks_like_the_largest_id_is_a_bad_record(app):
    def statements(batches):
        return [f"INSERT INTO saved VALUES ({n}, {n + 120})" for n in numbers(batches)] + [
            "INSERT INTO saved VALUES (0, 127)" for n in numbers(batches) if n == 12
        ]

    app.redefine(", id INTEGER AUTO_INCREMENT PRIMARY KEY")
    app.sets_aside([12], app.stack.handler(statements))


@on("postgresql: psycopg", "postgresql: asyncpg", "mariadb: pymysql", "mysql8: MySQLdb")
def test_a_missing_table_partition_makes_records_bad_up_to_their_share(app):
    if app.server.dialect == "postgresql":
        app.query("DROP TABLE saved", "CREATE TABLE saved (n INTEGER) PARTITION BY RANGE (n)")
        app.query("CREATE TABLE early PARTITION OF saved FOR VALUES FROM (0) TO (28)")
    else:
        app.query("ALTER TABLE saved PARTITION BY RANGE (n) (PARTITION p VALUES LESS THAN (28))")
    app.sets_aside([28, 29], max_bad_share=0.2)
    write_log(app.folder, "t", ["1", "99", "99"] * 40, 3)
    with pytest.raises(Exception, match="partition"):
        app.run(records=500, on_bad=app.stack.handler(lambda *_: ()), max_bad_share=0.2)
    assert app.position() == 30


@on("sqlite: sqlite3", "postgresql: asyncpg", "postgresql: psycopg in Session")
@pytest.mark.parametrize("where", ["handler", "on_bad"])
def test_a_try_later_that_is_returned_loses_nothing(app, where):
    def handler(_db, batches):
        if where == "on_bad":
            raise ValueError
        return TryLater(batches[0][0])

    def adapted(function):
        async def awaitable(*given):
            return function(*given)

        return awaitable if app.stack.is_async else function

    with pytest.raises(errors.StateError, match="returned TryLater"):
        app.run(adapted(handler), on_bad=adapted(lambda _db, record, _error: TryLater(record)))
    assert app.position() == 0
    app.saves_each_once()


@on("postgresql: psycopg", "postgresql: asyncpg")
def test_a_transaction_that_outlasts_the_statement_timeout_shrinks(app):
    def statements(batches):
        if len(numbers(batches)) > 20:
            yield from ("SET LOCAL statement_timeout = '50ms'", "SELECT pg_sleep(60)")
        yield from inserts(batches)

    app.saves_each_once(app.stack.handler(statements), records=30, retry_seconds=5)


@on(*ALL, "sqlite: sqlite3")
def test_a_record_waits_for_its_parent_in_another_partition(app):
    def statements(batches):
        for n in numbers(batches):
            yield f"INSERT INTO saved VALUES ({n}, {25 if n == 3 else 'NULL'})"

    def wait(record, _error):
        raise TryLater(record)

    app.redefine("PRIMARY KEY, parent INTEGER, FOREIGN KEY (parent) REFERENCES saved (n)")
    if app.server.dialect == "sqlite":
        app.stack.enforce_foreign_keys()
    app.saves_each_once(app.stack.handler(statements), on_bad=app.stack.handler(wait))
