"""SQLAlchemy's ORM: krc's own Session, and a handler's Session on krc's Connection."""

import contextlib
import gc
import warnings

import flask
import flask_sqlalchemy
import pandas
import pytest
import sqlalchemy
import sqlmodel
from sites import inserts, numbers, on
from sqlalchemy.orm import (
    DeclarativeBase,
    Mapped,
    Session,
    mapped_column,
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
def test_flask_also_with_a_context_inside_the_handler(app):
    def handler(_, batches):
        with site.app_context():
            add(extension.session, batches)
            extension.session.commit()

    site = flask.Flask("shop")
    site.config["SQLALCHEMY_DATABASE_URI"] = app.stack.engine.url
    extension = flask_sqlalchemy.SQLAlchemy(site)
    app.connect = lambda: extension.session
    with site.app_context():
        is_atomic(app, handler)
        assert extension.session.query(Saved).count() == 30  # it has its engine again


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
