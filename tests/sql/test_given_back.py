"""The defaults, listeners and versions of objects that a caller gets back after a rollback."""

import contextlib
import random

import pytest
import sqlalchemy
from sites import on
from sqlalchemy.orm import DeclarativeBase, Mapped, Session, mapped_column, relationship, validates
from test_scopes import get_or_create, is_refused, open_shop
from test_sessions import CONNECTION, SESSIONS, Total


class Base(DeclarativeBase):
    pass


class Ticket(Base):
    __tablename__ = "tickets"
    id: Mapped[int] = mapped_column(primary_key=True)
    code: Mapped[int] = mapped_column(default=lambda: random.getrandbits(30))
    seat: Mapped[int]
    twice: Mapped[int] = mapped_column(sqlalchemy.Computed("seat * 2", persisted=True))
    inserts: Mapped[int]
    history = mapped_column(sqlalchemy.JSON, default=list)


@sqlalchemy.event.listens_for(Ticket, "before_insert", propagate=True)
def count_insert(_mapper, _connection, row):
    row.inserts += 1
    if row.history == ["wanted"]:
        row.history.append("sold")


class SeasonTicket(Ticket):
    __tablename__ = "season_tickets"
    id: Mapped[int] = mapped_column(sqlalchemy.ForeignKey("tickets.id"), primary_key=True)


class Bill(Base):
    __tablename__ = "bills"
    id: Mapped[int] = mapped_column(primary_key=True)
    fee: Mapped[int] = mapped_column(default=0)


@sqlalchemy.event.listens_for(Bill, "before_insert")
def add_fee(_mapper, _connection, row):
    row.fee = (row.fee or 0) + 10


class Folder(Base):
    __tablename__ = "folders"
    id: Mapped[int] = mapped_column(primary_key=True)
    depth: Mapped[int] = mapped_column(default=0)


@sqlalchemy.event.listens_for(Folder, "after_insert")
def deepen(_mapper, _connection, row):
    row.depth += 1


class Cover(Base):
    __tablename__ = "covers"
    id: Mapped[int] = mapped_column(sqlalchemy.ForeignKey("folders.id"), primary_key=True)


@sqlalchemy.event.listens_for(Cover, "before_insert")
def make_folder(_mapper, connection, row):
    row.id = row.id or connection.execute(sqlalchemy.insert(Folder)).inserted_primary_key.id


def next_number(connection):
    connection.execute(sqlalchemy.text("UPDATE other SET m = m + 1"))
    return connection.scalar(sqlalchemy.text("SELECT max(m) FROM other"))


class Invoice(Base):
    __tablename__ = "invoices"
    number: Mapped[int] = mapped_column(
        primary_key=True, default=lambda execution: next_number(execution.connection)
    )


class Receipt(Base):
    __tablename__ = "receipts"
    number: Mapped[int] = mapped_column(primary_key=True)


@sqlalchemy.event.listens_for(Receipt, "before_insert")
def take_number(_mapper, connection, row):
    row.number = next_number(connection)


class Note(Base):
    __tablename__ = "notes"
    id: Mapped[int] = mapped_column(primary_key=True)
    task: Mapped[int] = mapped_column(sqlalchemy.ForeignKey("tasks.id"))


class Task(Base):
    __tablename__ = "tasks"
    id: Mapped[int] = mapped_column(primary_key=True)
    hours: Mapped[int]
    version: Mapped[int] = mapped_column()
    __mapper_args__ = {"version_id_col": version}
    note = relationship(Note, uselist=False)
    total = None

    @validates("hours")
    def keep_total(self, _key, hours):
        if self.total:
            self.total.m += hours - self.hours
        return hours


@pytest.fixture
def tables(app):
    Base.metadata.create_all(app.stack.engine)
    app.query("INSERT INTO tasks VALUES (1, 0, 1)")
    yield
    app.query(*(f"DROP TABLE {name}" for name in sorted(Base.metadata.tables)))


@pytest.fixture
def office(app, tables):
    yield from open_shop(app)


@on(*SESSIONS)
def test_an_object_keeps_only_its_key_and_its_defaults(app, office):
    def handler(_db, _batches):
        session.add(row := Ticket(seat=sqlalchemy.literal(3) + 4, inserts=0))
        with context():
            session.flush()
            seen.append((row.id, row.code, 7, 14, 1))
            session.query(Ticket).update({"code": 0, "seat": 0})
            get_or_create(contextlib.nullcontext, session, 1)

    (context, session), seen = office, []
    app.run(handler, records=30)
    assert app.query("SELECT id, code, seat, twice, inserts FROM tickets") == seen


@on(*SESSIONS)
@pytest.mark.parametrize("model", [Ticket, SeasonTicket])
def test_a_listener_counts_once_after_a_flush_that_fails(app, office, model):
    def handler(_db, _batches):
        session.add(model(seat=1, inserts=0, history=["given"]))
        get_or_create(context, session, 1)

    context, session = office
    app.run(handler, records=30)
    assert app.query("SELECT inserts FROM tickets") == [(1,)]


DOUBTFUL = {
    "a default takes a number": Invoice,
    "a listener takes a number": Receipt,
    "a listener takes a number in place of None": lambda: Receipt(number=None),
    "a listener adds to a default": Bill,
    "a listener adds to None": lambda: Bill(fee=None),
    "a listener adds to a document": lambda: Ticket(seat=1, inserts=0, history=["wanted"]),
    "a listener makes a parent": Cover,
    "a listener adds after the insert": Folder,
}


@on(*SESSIONS)
@pytest.mark.filterwarnings("ignore:Attribute history events")
@pytest.mark.parametrize("kind", DOUBTFUL)
@pytest.mark.parametrize("flushes_first", [False, True])
def test_a_value_that_the_rollback_may_have_made_wrong_is_refused(app, office, kind, flushes_first):
    def handler(_db, _batches):
        session.add(DOUBTFUL[kind]())
        with context():
            if flushes_first:
                session.flush()
            get_or_create(contextlib.nullcontext, session, 1)

    context, session = office
    is_refused(app, handler)


@on(*SESSIONS)
def test_the_helper_may_take_a_number_for_its_own_object(app, office):
    def handler(_db, _batches):
        session.add(Ticket(seat=1, inserts=0))
        with context():
            session.add(Invoice())
            get_or_create(contextlib.nullcontext, session, 1)

    context, session = office
    app.run(handler, records=30)
    assert app.query("SELECT seat FROM tickets") == [(1,)]
    assert app.query("SELECT * FROM invoices") == []


@on(*SESSIONS)
def test_an_assignment_to_a_row_with_a_version_is_repeated(app, office):
    def handler(_db, _batches):
        for _ in range(3):
            session.get(Task, 1).hours += 2
            get_or_create(context, session, 1)
            session.commit()

    context, session = office
    app.run(handler, records=30)
    assert app.query("SELECT hours, version FROM tasks") == [(6, 4)]


@on(SESSIONS[0])
def test_an_assignment_is_not_repeated_over_a_newer_version(app, office):
    def handler(_db, _batches):
        session.get(Task, 1).hours += 2
        with context():
            session.rollback()
            app.query("UPDATE tasks SET version = 2")

    context, session = office
    is_refused(app, handler)


@on(*SESSIONS)
@pytest.mark.parametrize("is_total_new", [False, True])
def test_a_validator_that_would_count_twice_is_refused(app, office, is_total_new):
    def handler(_db, _batches):
        total, task = session.get(Total, 1), session.get(Task, 1)
        if is_total_new:
            session.add(total := Total(n=2, m=0))
        task.total = total
        task.hours += 2
        get_or_create(context, session, 1)

    context, session = office
    is_refused(app, handler)


@on(*SESSIONS)
@pytest.mark.parametrize("then", ["a helper reads", "a helper rolls back", "an except block reads"])
def test_a_one_to_one_assignment_whose_old_value_is_not_loaded(app, office, then):
    def handler(_db, _batches):
        session.get(Task, 1).note = Note()
        if then == "a helper reads":
            with context():
                session.query(Total).count()
        elif then == "a helper rolls back":
            get_or_create(context, session, 1)
        else:
            try:
                raise KeyError
            except KeyError:
                session.query(Total).count()

    context, session = office
    app.run(handler, records=30)
    assert app.query("SELECT task FROM notes") == [(1,)]


@on(CONNECTION)
def test_a_one_to_one_assignment_that_changes_nothing_needs_no_commit(app, tables):
    def handler(db, _batches):
        with Session(db) as session:
            session.get(Task, 1).note = None

    app.run(handler, records=30)
    assert app.position() == 30
