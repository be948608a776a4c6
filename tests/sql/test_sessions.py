"""SQLAlchemy's ORM: krc's own Session, and a handler's Session on krc's Connection."""

import asyncio
import contextlib
import gc
import warnings
from concurrent.futures import ThreadPoolExecutor

import pandas
import pytest
import sqlalchemy
import sqlmodel
from sites import inserts, numbers, on
from sqlalchemy.ext.asyncio import AsyncSession
from sqlalchemy.orm import (
    DeclarativeBase,
    Mapped,
    Session,
    mapped_column,
    relationship,
    scoped_session,
    sessionmaker,
)

from krc import errors

SESSION, CONNECTION = "postgresql: psycopg in Session", "postgresql: psycopg2 in Connection"
SESSIONS = SESSION, "mysql8: MySQLdb in Session", "sqlite: sqlite3 in Session"


class Base(DeclarativeBase):
    pass


class Saved(Base):
    __tablename__ = "saved"
    n: Mapped[int] = mapped_column(primary_key=True, autoincrement=False)


class Other(Base):
    __tablename__ = "other"
    n: Mapped[int] = mapped_column(primary_key=True, autoincrement=False)


class Total(Base):
    """The table `other`, after a test has added a column."""

    __table__ = sqlalchemy.Table(
        "other",
        sqlalchemy.MetaData(),
        sqlalchemy.Column("n", sqlalchemy.Integer, primary_key=True, autoincrement=False),
        sqlalchemy.Column("m", sqlalchemy.Integer),
    )


def add(db, batches):
    db.add_all(Saved(n=n) for n in numbers(batches))


def is_atomic(app, handler):
    with pytest.raises(ZeroDivisionError):
        app.run(lambda db, batches: (handler(db, batches), 1 / 0))
    assert app.saved() == []
    app.saves_each_once(handler)


@on(*SESSIONS)
def test_commit_and_rollback_act_on_savepoints_and_krc_flushes(app):
    def handler(db, batches):
        *most, last = numbers(batches)
        for n in most:
            with db.begin():
                db.add(Saved(n=n))
            db.add_all([Saved(n=99), Other(n=1)])
            with pytest.raises(sqlalchemy.exc.IntegrityError):
                db.commit()
            db.rollback()
        db.add(Saved(n=last))

    app.query("INSERT INTO other VALUES (1)")
    is_atomic(app, handler)


@on(SESSION)
@pytest.mark.parametrize("kind", ["SQLModel", "binds", "bound to a Connection"])
def test_other_kinds_of_session(app, kind):
    app.connect = {
        "SQLModel": lambda: sqlmodel.Session(app.stack.engine),
        "binds": sessionmaker(binds={Base: app.stack.engine}),
        "bound to a Connection": lambda: Session(app.stack.engine.connect()),
    }[kind]
    is_atomic(app, lambda db, batches: (add(db, batches), db.commit()))


@on(SESSION)
def test_helpers_that_use_and_remove_a_scoped_session(app):
    def handler(_, batches):
        for n in numbers(batches):
            scope.add(Saved(n=n))
            scope.commit()
            scope.remove()

    app.connect = scope = scoped_session(app.connect)
    is_atomic(app, handler)


@on(SESSION)
def test_a_write_to_a_second_engine_gets_a_warning(app, caplog):
    second = sqlalchemy.create_engine(app.stack.engine.url, poolclass=sqlalchemy.NullPool)
    app.connect = sessionmaker(app.stack.engine, binds={Other: second})
    app.saves_each_once(lambda db, batches: (db.get(Other, 1), add(db, batches)))
    assert not caplog.text
    app.query("UPDATE krc_checkpoints SET next_offset = 0")
    app.run(lambda db, batches: db.add(Other(n=numbers(batches)[0])))
    assert caplog.text.count("outside krc's transaction") == 1


@on(SESSION, "postgresql: psycopg2 in Session")
@pytest.mark.parametrize("fault", ["40P01", "lost"])
@pytest.mark.parametrize("rolls_back", [True, False])
def test_a_swallowed_failure_repeats_the_transaction(app, caplog, fault, rolls_back):
    def handler(db, batches):
        for n in numbers(batches):
            with contextlib.suppress(Exception):
                db.add(Saved(n=n))
                db.commit()
            if rolls_back:
                db.rollback()

    app.fail_inserts_once(fault)
    with warnings.catch_warnings():
        warnings.filterwarnings("ignore", "Session's state has been changed")
        app.saves_each_once(handler)
    assert "repeat" not in caplog.text


def flush(db, batches):
    with Session(bind=db) as session:
        add(session, batches)
        session.flush()


def with_pandas(db, batches):
    pandas.DataFrame({"n": numbers(batches)}).to_sql("saved", db, if_exists="append", index=False)


def wrap(db, batches):
    try:
        flush(db, batches)
    except Exception as error:
        raise RuntimeError("cannot book") from error


@on(CONNECTION)
@pytest.mark.parametrize("fault", ["40P01", "55P03", "lost"])
@pytest.mark.parametrize("handler", [flush, with_pandas, wrap])
def test_a_wrapped_failure_repeats_the_transaction(app, caplog, fault, handler):
    app.fail_inserts_once(fault)
    app.saves_each_once(handler)
    assert "repeat" not in caplog.text


@on("postgresql: psycopg")
def test_a_deadlock_is_retried_after_a_rollback_but_not_after_a_commit(app, caplog):
    def roll_back(db, batches):
        try:
            app.save(db, batches)
        except Exception:
            db.rollback()
            raise

    app.fail_inserts_once("40P01")
    with pytest.raises(Exception, match="40P01"):
        app.run(lambda db, batches: (db.commit(), app.save(db, batches)), records=30)
    app.query("ALTER SEQUENCE tries RESTART")
    app.saves_each_once(roll_back)
    assert caplog.text.count("will repeat") == 1


CHANGES = {
    "add": lambda session: session.add(Other(n=2)),
    "merge": lambda session: [session.merge(Other(n=n)) for n in (2, 3)],
    "modify": lambda session: setattr(session.get(Other, 1), "n", 2),
    "delete": lambda session: session.delete(session.get(Other, 1)),
}


@on("sqlite: sqlite3 in Connection")
@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("end", ["close", "reset", "in_transaction"])
def test_unflushed_changes_are_refused(app, change, end):
    def handler(db, batches):
        app.save(db, batches)
        CHANGES[change](session := Session(bind=db))
        getattr(session, end)()
        del session
        gc.collect(1)

    app.query("INSERT INTO other VALUES (1)")
    with pytest.raises(errors.StateError, match="unflushed"):
        app.run(handler)
    assert app.saved() == [] and app.position() == 0


@on(CONNECTION)
@pytest.mark.parametrize("undo", ["rollback", "expunge_all"])
@pytest.mark.parametrize("mode", ["conditional_savepoint", "create_savepoint"])
def test_changes_that_are_undone_or_committed_do_not_count(app, undo, mode):
    def handler(db, batches):
        with Session(bind=db, join_transaction_mode=mode) as session:
            add(session, batches)
            session.commit()
            session.add(Saved(n=99))
            getattr(session, undo)()
            row = session.query(Saved).first()
            row.n = row.n

    is_atomic(app, handler)


@on(SESSION)
@pytest.mark.parametrize("by_statement", [False, True])
def test_closing_the_session_does_not_drop_its_work_silently(app, by_statement):
    def handler(db, batches, commits=False):
        with db:
            app.stack.execute(db, *inserts(batches)) if by_statement else add(db, batches)
            if commits:
                db.commit()

    with pytest.raises(errors.StateError, match=r"closed a Session.*commit\(\) first"):
        app.run(handler)
    app.saves_each_once(lambda db, batches: handler(db, batches, commits=True))


@on(SESSION)
def test_a_session_that_keeps_its_objects_sees_the_changes_of_other_members(app):
    def handler(db, batches):
        app.query("UPDATE other SET m = m + 100")
        kept.append(total := db.get(Total, 1))
        total.m += len(numbers(batches))

    kept = []
    app.query("ALTER TABLE other ADD m INTEGER", "INSERT INTO other VALUES (1, 0)")
    app.connect = sessionmaker(app.stack.engine, expire_on_commit=False)
    app.run(handler, records=10)
    assert app.query("SELECT m FROM other") == [(330,)]


class Desk(DeclarativeBase):
    pass


class Note(Desk):
    __tablename__ = "notes"
    id: Mapped[int] = mapped_column(primary_key=True)
    task: Mapped[int] = mapped_column(sqlalchemy.ForeignKey("tasks.id"))


class Task(Desk):
    __tablename__ = "tasks"
    id: Mapped[int] = mapped_column(primary_key=True)
    note = relationship(Note, uselist=False)


@pytest.fixture
def desk(app):
    Desk.metadata.create_all(app.stack.engine)
    app.query("INSERT INTO tasks VALUES (1)")
    yield
    Desk.metadata.drop_all(app.stack.engine)


@on(*SESSIONS)
def test_a_query_in_an_except_block_after_a_one_to_one_assignment(app, desk):
    def handler(db, _batches):
        db.get(Task, 1).note = Note()  # the old value is not loaded
        try:
            raise KeyError
        except KeyError:
            db.query(Other).count()

    app.run(handler, records=30)
    assert app.query("SELECT task FROM notes") == [(1,)]


@on(CONNECTION)
def test_a_one_to_one_assignment_that_changes_nothing_needs_no_commit(app, desk):
    def handler(db, _batches):
        with Session(db) as session:
            session.get(Task, 1).note = None

    app.run(handler, records=30)
    assert app.position() == 30


# ---- Changes that are dropped on purpose


def add_and_fail(session):
    session.add(Saved(n=98))
    if session.join_transaction_mode == "create_savepoint":
        session.flush()
        session.add(Saved(n=99))
    raise ValueError


def by_with(db, session):
    with contextlib.suppress(ValueError), session:
        add_and_fail(session)


def by_finally(db, session):
    with contextlib.suppress(ValueError):
        try:
            add_and_fail(session)
        finally:
            session.close()


def by_dead_letter(db, session):
    try:
        session.add(Saved(n=99))
        raise ValueError
    except ValueError:
        db.execute(sqlalchemy.text("DELETE FROM other"))
    finally:
        session.close()


def by_inner_savepoint(db, session):
    with session, contextlib.suppress(ValueError), session.begin_nested():
        add_and_fail(session)


def by_outer_savepoint(db, session):
    savepoint = db.begin_nested()
    with session:
        session.add(Saved(n=98))
    session.add(Saved(n=99))
    savepoint.rollback()


ON_ANY_SESSION = by_with, by_finally, by_inner_savepoint


@pytest.mark.parametrize(
    ("app", "drop"),
    [(SESSION, it) for it in ON_ANY_SESSION]
    + [(CONNECTION, it) for it in (*ON_ANY_SESSION, by_dead_letter, by_outer_savepoint)],
    indirect=["app"],
)
def test_an_exception_or_a_rollback_drops_changes_on_purpose(app, drop):
    def handler(db, batches):
        drop(db, db if isinstance(db, Session) else Session(db))
        app.save(db, batches)

    app.saves_each_once(handler)


@on(SESSION, CONNECTION)
@pytest.mark.parametrize("drops", [False, True])
def test_a_close_after_a_caught_exception_needs_expunge_all(app, caplog, drops):
    """The exception has left no trace by then, so this looks like a forgotten commit."""

    def handler(db, batches):
        for n in *numbers(batches), "bad":
            session = db if isinstance(db, Session) else Session(db)
            try:
                session.add(row := Saved())
                row.n = int(n)
                session.commit()
            except ValueError:
                if drops:
                    session.expunge_all()
            finally:
                session.close()

    if drops:
        app.saves_each_once(handler)
    else:
        with pytest.raises(errors.StateError, match="expunge_all"):
            app.run(handler)
        assert app.saved() == [] and app.position() == 0
    assert not caplog.text


@on(SESSION, CONNECTION)
def test_an_except_block_excuses_no_forgotten_commit(app):
    def handler(db, batches):
        for n in numbers(batches):
            session = db if isinstance(db, Session) else Session(db)
            try:
                session.add(Saved(n=n))
                if n != 3:
                    session.commit()
            except ValueError:
                raise AssertionError from None
            finally:
                session.close()

    with pytest.raises(errors.StateError, match="unflushed"):
        app.run(handler)
    assert len(app.saved()) == app.position() <= 3


@on(CONNECTION)
def test_an_earlier_exception_excuses_no_forgotten_commit(app):
    def handler(db, batches):
        try:
            raise ValueError
        except ValueError:
            with Session(db) as session:
                add(session, batches)

    with pytest.raises(errors.StateError, match="unflushed"):
        app.run(handler)


# ---- Bad records


def merge_and_commit(db, batches):
    rows = []  # the traceback keeps them in the Session
    for n in numbers(batches):
        rows.append(db.merge(Saved(n=n)))
        db.commit()


@pytest.mark.parametrize(
    ("app", "handler"),
    [(row, it) for row in SESSIONS for it in (add, merge_and_commit)]
    + [(CONNECTION, it) for it in (flush, with_pandas, wrap)]
    + [(row, flush) for row in ("sqlite: sqlite3 in Connection", "mariadb: pymysql in Connection")],
    indirect=["app"],
)
def test_a_record_that_fails_at_a_flush_is_set_aside(app, handler):
    app.redefine("CHECK (n NOT IN (3, 4, 25))")
    app.sets_aside([3, 4, 25], handler, records=30)


@on(SESSION, "mysql8: MySQLdb in Session", "mariadb: pymysql in Session")
def test_a_record_that_loses_the_race_for_a_new_row_is_saved(app):
    def handler(db, batches):
        for n in numbers(batches):
            db.merge(Total(n=n))
            if n % 4 == 0 and n not in rivals:
                rivals.add(n)
                app.query(f"INSERT INTO other (n) VALUES ({n})")
            db.add(Saved(n=n))
            db.flush()

    rivals, bad = set(), []
    app.query("ALTER TABLE other ADD m INTEGER")
    for records in 1, 30:
        app.query("DELETE FROM saved", "DELETE FROM other")
        app.saves_each_once(handler, records=records, on_bad=lambda *given: bad.append(given))
        app.query("UPDATE krc_checkpoints SET next_offset = 0")
        rivals.clear()
    assert not bad


# ---- Writes outside krc's transaction


@on(SESSION, CONNECTION)
def test_a_write_through_another_session_gets_one_warning_in_each_run(app, caplog):
    def helper(statement):
        with sessionmaker(app.stack.engine).begin() as own:
            own.execute(statement)

    def sound(db, batches):
        helper(sqlalchemy.select(Other))
        with ThreadPoolExecutor(1) as application:
            application.submit(helper, sqlalchemy.delete(Other)).result()
        app.save(db, batches)

    app.saves_each_once(sound)
    helper(sqlalchemy.delete(Other))
    app.fail_inserts_once("lost")
    for run in 1, 2:
        app.query("UPDATE krc_checkpoints SET next_offset = 0")
        app.run(lambda *given: (helper(sqlalchemy.delete(Other)), app.save(*given)))
        assert caplog.text.count(f"{__file__}:{helper.__code__.co_firstlineno + 2}: ") == run


# ---- A test's outer transaction

OUTER = "cannot commit inside a transaction"
FIXTURE = sqlalchemy.insert(Saved).values(n=99)
COUNT = sqlalchemy.select(sqlalchemy.func.count(Saved.n))


def refuses_and_leaves_open(app, db):
    db.execute(FIXTURE)
    app.connect = lambda: db
    with pytest.raises(errors.StateError, match=OUTER):
        app.run()
    assert db.scalar(COUNT) == 1 and app.saved() == []


@on(CONNECTION, "mariadb: pymysql in Connection", "sqlite: sqlite3 in Connection")
def test_the_outer_transaction_of_a_connection_is_refused(app):
    with app.stack.engine.connect() as connection, connection.begin() as outer:
        refuses_and_leaves_open(app, connection)
        outer.rollback()
    assert app.saved() == []


@on(CONNECTION, "sqlite: sqlite3 in Connection")
@pytest.mark.parametrize("is_explicit", [False, True])
def test_a_connection_is_refused_even_if_nobody_keeps_its_transaction(app, is_explicit):
    with app.stack.engine.connect() as connection:
        if is_explicit:
            connection.begin()
        refuses_and_leaves_open(app, connection)
    assert app.saved() == []


@on(SESSION)
@pytest.mark.parametrize("mode", ["conditional_savepoint", "create_savepoint", "rollback_only"])
def test_a_session_that_has_joined_an_outer_transaction_is_refused(app, mode):
    with app.stack.engine.connect() as connection, connection.begin() as outer:
        with Session(connection, join_transaction_mode=mode) as session:
            refuses_and_leaves_open(app, session)
        outer.rollback()
    assert app.saved() == []


@on(SESSION)
@pytest.mark.parametrize("begin", ["begin", "begin_nested"])
@pytest.mark.parametrize("mode", ["conditional_savepoint", "create_savepoint", "rollback_only"])
def test_an_outer_transaction_that_the_test_does_not_keep_is_refused(app, begin, mode):
    with app.stack.engine.connect() as connection:
        getattr(connection, begin)()
        with Session(connection, join_transaction_mode=mode) as session:
            refuses_and_leaves_open(app, session)
    assert app.saved() == []


@on(SESSION)
@pytest.mark.parametrize("begin", ["begin", "begin_nested"])
def test_the_outer_transaction_of_a_session_is_refused(app, begin):
    with app.connect() as session:
        getattr(session, begin)()
        refuses_and_leaves_open(app, session)
    assert app.saved() == []


@on("postgresql: asyncpg in AsyncSession", "postgresql: psycopg in AsyncSession")
@pytest.mark.parametrize("owner", ["connection", "session"])
def test_the_outer_transaction_of_an_async_session_is_refused(app, owner):
    async def main():
        async with engine.connect() as connection, AsyncSession(connection) as session:
            outer = await (connection if owner == "connection" else session).begin()
            await session.execute(FIXTURE)
            app.connect = lambda: session
            async with app.join() as consumer:
                with pytest.raises(errors.StateError, match=OUTER):
                    await consumer.run_async(app.save)
            assert await session.scalar(COUNT) == 1
            await outer.rollback()

    engine = app.connect.kw["bind"]
    asyncio.run(main())
    assert app.saved() == []


@on(SESSION, CONNECTION)
@pytest.mark.parametrize("sets_up", ["the connection", "db", "both"])
def test_a_connection_may_be_set_up(app, caplog, sets_up):
    with app.stack.engine.connect() as connection:
        db = Session(connection) if "Session" in app.name else connection
        for it in {"the connection": [connection], "db": [db], "both": [connection, db]}[sets_up]:
            it.execute(sqlalchemy.text("SET TIME ZONE 'UTC'"))
            if it is connection:  # krc commits only what a Session has begun by itself
                connection.commit()
        app.connect = lambda: db
        app.saves_each_once()
    assert not caplog.text
