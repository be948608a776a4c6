"""Flask's contexts inside a handler: random programs against a model, and the usual ones."""

import contextlib
import os
import random
from dataclasses import dataclass, field

import pytest
import sqlalchemy
from sites import numbers, on
from sqlalchemy.orm import Mapped, column_property, mapped_column, relationship
from test_sessions import SESSIONS, Base, Other, Saved, Total, flask_site

from krc import errors

SEEDS = range(int(os.environ.get("SEED", 0)), int(os.environ.get("SEEDS", 60)))
KEPT = "a helper had committed them"


class Purchase(Base):
    __tablename__ = "purchases"
    id: Mapped[int] = mapped_column(primary_key=True)
    n: Mapped[int]
    customer: Mapped[int]
    price: Mapped[int] = mapped_column(default=5)
    doubled: Mapped[int] = column_property(price * 2)
    buyer = relationship(Total, primaryjoin="foreign(Purchase.customer) == Total.n", viewonly=True)


@pytest.fixture
def shop(app):
    """Yields the function that makes a context, and the scoped_session."""
    app.query("ALTER TABLE other ADD m INTEGER", "INSERT INTO other VALUES (1, 0)")
    Purchase.__table__.create(app.stack.engine)
    site, extension = flask_site(app)
    with site.app_context():
        yield site.app_context, extension.session
    app.query("DROP TABLE purchases")


def get_or_create(context, session, n):
    with context():
        try:
            session.add(Other(n=n))
            session.commit()
        except sqlalchemy.exc.IntegrityError:
            session.rollback()
        return session.get(Other, n).n


# ---- The model

LEAVES = "add", "add", "buy", "increment", "insert", "read", "count", "flush", "duplicate"
LEAVES += "commit", "commit", "rollback", "buy", "mark_up", "mark_up", "merge", "inspect", "raw"


def random_steps(rng, depth=0):
    """A step is a word, or a context: a list of steps, and whether an exception leaves it."""
    return [
        (random_steps(rng, depth + 1), rng.random() < 0.25)
        if depth < 3 and rng.random() < 0.3
        else rng.choice(LEAVES)
        for _ in range(rng.randint(1, 6))
    ]


# A caller keeps its object across a helper; both increment; a helper sees and spares its caller.
KNOWN = [
    [(["read"], False), "increment", "commit"],
    ["increment", (["increment", "commit"], False), "increment", (["increment"], False)],
    ["add", (["count", "add"], False), (["count"], False)],
    ["buy", (["add", "commit"], False), "buy", (["duplicate"], False), "add"],
    ["add", "flush", (["add", "count", "rollback"], False), "commit"],
    ["buy", (["add", "read", "commit"], False), "rollback"],
    ["read", ([(["buy", (["count"], False), "commit"], False)], True)],
    ["add", (["count", (["increment", "commit"], False), "commit"], False), "rollback"],
    # A helper uses its caller's new object.
    ["buy", (["merge", "commit"], False)],
    ["buy", (["inspect", "raw"], False), "inspect"],
    ["buy", (["mark_up", "add", "commit"], False), "rollback"],
    ["buy", (["mark_up", "rollback"], False), (["add", "mark_up"], True)],
    ["buy", ([(["mark_up", "count"], True), "inspect"], False)],
    ["buy", "commit", (["mark_up", "increment", "rollback"], False)],
]


@dataclass
class Model:
    """Everybody sees every change, and a commit keeps them all.  A rollback undoes only those of
    its own context, and a context that ends without either leaves its changes to its caller."""

    scopes: list = field(default_factory=lambda: [[]])  # the uncommitted changes of each
    committed: list = field(default_factory=list)
    deserves_warning: bool = False  # a rollback has come too late

    def all(self, kind):
        changes = [*self.committed, *(it for scope in self.scopes for it in scope)]
        return sorted(n for what, n in changes if what == kind)

    def price(self, n):
        return 5 + self.all("mark-up").count(n)

    def commit(self):
        for scope in self.scopes:
            self.committed += scope
            scope[:] = [("overtaken", 0)] if scope else []
        self.scopes[-1] = []

    def rollback(self):
        self.deserves_warning |= ("overtaken", 0) in self.scopes[-1]
        self.scopes[-1] = []

    def leave(self):
        changes = self.scopes.pop()
        self.scopes[-1] += changes


class Program:
    """Does each step in the Session and in the model."""

    def __init__(self, context, session):
        self.context, self.session, self.model, self.n = context, session, Model(), 0
        self.total = session.get(Total, 1)
        self.purchases = {}  # the objects, by n
        self.views = []  # what the Session has shown, and what it should have

    def run(self, steps):
        for step in steps:
            getattr(self, step)() if isinstance(step, str) else self.call(*step)

    def call(self, steps, fails):
        self.model.scopes.append([])
        with contextlib.suppress(ZeroDivisionError), self.context():
            self.run(steps)
            if fails:
                self.session()  # or krc leaves this context alone
                self.model.rollback()
                raise ZeroDivisionError
        self.model.leave()

    def change(self, kind):
        self.n += 1
        self.model.scopes[-1].append((kind, self.n))
        return self.n

    def add(self):
        self.session.add(Saved(n=self.change("saved")))

    def buy(self):
        n = self.change("purchase")
        self.purchases[n] = Purchase(id=None, n=n, customer=1, price=None)
        self.session.add(self.purchases[n])

    def newest(self):
        return [self.purchases[n] for n in self.model.all("purchase")[-1:]]

    def mark_up(self, find=lambda row: row):
        for n in self.model.all("purchase")[-1:]:
            self.model.scopes[-1].append(("mark-up", n))
            find(self.purchases[n]).price = self.model.price(n)

    def merge(self):
        self.mark_up(self.session.merge)

    def inspect(self):
        self.session.flush()
        for row in self.newest():
            price = self.model.price(row.n)
            seen = row.id is not None, row.price, row.doubled, row.buyer and row.buyer.n
            self.views.append((seen, (True, price, 2 * price, 1)))

    def raw(self):
        self.session.flush()
        count = self.session.connection().exec_driver_sql("SELECT count(*) FROM purchases").scalar()
        self.views.append((count, len(self.model.all("purchase"))))

    def insert(self):
        self.session.execute(sqlalchemy.insert(Saved).values(n=self.change("saved")))

    def increment(self):
        self.change("total")
        (self.total if self.n % 2 else self.session.get(Total, 1)).m += 1

    def read(self):
        self.views.append((self.total.m, len(self.model.all("total"))))

    def count(self):
        for table, kind in (Saved, "saved"), (Purchase, "purchase"):
            self.views.append((self.session.query(table).count(), len(self.model.all(kind))))

    def flush(self):
        self.session.flush()

    def duplicate(self):
        self.session.add(Other(n=1))
        with pytest.raises(sqlalchemy.exc.IntegrityError):
            self.session.commit()
        self.rollback()

    def commit(self):
        self.session.commit()
        self.model.commit()

    def rollback(self):
        self.session.rollback()
        self.model.rollback()


def check_program(app, shop, caplog, steps):
    def handler(_db, _batches):
        programs.append(Program(*shop))
        programs[0].run(steps)

    programs = []
    caplog.clear()
    app.run(handler, records=99)
    model = programs[0].model
    assert app.saved() == model.all("saved")
    purchases = [(n, model.price(n)) for n in model.all("purchase")]
    assert app.query("SELECT n, price FROM purchases ORDER BY n") == purchases
    assert app.query("SELECT m FROM other") == [(len(model.all("total")),)]
    assert [it for it in programs[0].views if it[0] != it[1]] == []
    assert [KEPT in it for it in caplog.messages] == [True] * model.deserves_warning
    app.query("DELETE FROM saved", "DELETE FROM purchases", "UPDATE other SET m = 0")
    app.query("UPDATE krc_checkpoints SET next_offset = 0")


@on(*SESSIONS)
@pytest.mark.filterwarnings("error::sqlalchemy.exc.SAWarning")
def test_nested_contexts_save_the_rows_of_the_model(app, shop, caplog):
    for steps in KNOWN:
        print(steps)
        check_program(app, shop, caplog, steps)
    for seed in SEEDS:
        print(seed, steps := random_steps(random.Random(f"{app.name} {seed}")))
        check_program(app, shop, caplog, steps)


# ---- The usual programs


@on(*SESSIONS)
@pytest.mark.parametrize("caller", ["adds", "flushes", "commits", "completes its object later"])
def test_the_rollback_of_a_helper_spares_its_caller(app, shop, caplog, caller):
    def handler(_db, batches):
        for n in numbers(batches):
            session.add(row := Purchase(n=n, customer=None if "later" in caller else 0))
            {"flushes": session.flush, "commits": session.commit}.get(caller, list)()
            row.customer = get_or_create(*shop, 10 + n % 5)

    _, session = shop
    app.run(handler, records=30)
    found = app.query("SELECT n, customer FROM purchases ORDER BY id")
    assert found == [(n, 10 + n % 5) for n in range(30)] and not caplog.text


@on(*SESSIONS)
@pytest.mark.parametrize("end", ["rollback", "with begin", "savepoint"])
@pytest.mark.parametrize("adds", [False, True])
def test_the_commit_of_a_helper_outlasts_its_caller(app, shop, caplog, end, adds):
    def work(n):
        session.add(Purchase(n=n, customer=1)) if adds else session.query(Saved).count()
        with context():
            session.add(row := Saved(n=n))
            session.commit()
            kept.append(row)
        session.add(Purchase(n=99, customer=1))
        session.flush()
        raise ValueError

    def handler(_db, batches):
        for n in numbers(batches):
            block = {"with begin": session.begin, "savepoint": session.begin_nested}.get(end)
            with pytest.raises(ValueError), (block or contextlib.nullcontext)():
                work(n)
            session.rollback()
            assert kept[-1] in session

    (context, session), kept = shop, []
    app.saves_each_once(handler)
    assert app.query("SELECT n FROM purchases ORDER BY n") == [(n,) for n in range(30 * adds)]
    assert caplog.text.count(KEPT) == len(caplog.messages) == adds


def count_through_view(session, _row):
    return session.scalar(sqlalchemy.select(sqlalchemy.table("sales", sqlalchemy.column("n"))))


def count_in_subquery(session, _row):
    count = sqlalchemy.select(sqlalchemy.func.count(Purchase.id) + 10).scalar_subquery()
    session.flush()
    session.execute(sqlalchemy.insert(Other).values(n=count))
    return session.scalar(sqlalchemy.select(sqlalchemy.func.max(Other.n))) - 10


def refresh(session, row):
    session.commit()
    session.refresh(row)
    return row.id


def delete(session, row):
    session.flush()
    session.delete(row)
    return 1


@on(*SESSIONS)
@pytest.mark.parametrize("helper", [count_through_view, count_in_subquery, refresh, delete])
def test_a_helper_works_with_the_new_object_of_its_caller(app, shop, caplog, helper):
    def handler(_db, _batches):
        session.add(row := Purchase(n=7, customer=1))
        with context():
            session.add(Saved(n=helper(session, row)))
            session.commit()
        with session.begin():
            session.add(Saved(n=2))

    context, session = shop
    app.query("CREATE VIEW sales AS SELECT count(*) AS n FROM purchases")
    try:
        app.run(handler, records=30)
    finally:
        app.query("DROP VIEW sales")
    assert app.saved() == [1, 2] and not caplog.text
    assert app.query("SELECT n FROM purchases") == ([] if helper is delete else [(7,)])


@on(*SESSIONS)
@pytest.mark.parametrize("is_first", [False, True])
@pytest.mark.parametrize("end", ["commit", "rollback"])
def test_a_helper_completes_the_object_of_its_caller(app, shop, caplog, is_first, end):
    def handler(_db, _batches):
        session.add(row := Purchase(n=7))
        with context():
            if not is_first:
                session.query(Saved).count()
            row.customer = 1
            assert session.query(Purchase).count() == 1 and row.id
            getattr(session, end)()
        row.customer = row.customer or 2

    context, session = shop
    app.run(handler, records=30)
    assert app.query("SELECT customer FROM purchases") == [(1 if end == "commit" else 2,)]
    assert not caplog.text


@on(*SESSIONS)
def test_a_helper_sees_an_object_that_a_listener_completes(app, shop):
    def complete(_mapper, _connection, row):
        row.customer = 1

    def handler(_db, _batches):
        session.add(Purchase(n=7))
        with context():
            session.add(Saved(n=session.query(Purchase).count()))

    context, session = shop
    sqlalchemy.event.listen(Purchase, "before_insert", complete)
    try:
        app.run(handler, records=30)
    finally:
        sqlalchemy.event.remove(Purchase, "before_insert", complete)
    assert app.saved() == [1]


@on(SESSIONS[-1])
@pytest.mark.parametrize("case", ["refused", "the helper flushes", "the caller rolls back"])
@pytest.mark.parametrize("everything", [False, True])
def test_expunge_cannot_drop_what_krc_has_flushed(app, shop, case, everything):
    def handler(_db, _batches):
        session.add(row := Saved(n=7))
        with context():
            session.flush() if "flushes" in case else session.add(Other(n=2))
        session.expunge_all() if everything else session.expunge(row)
        if "rolls back" in case:
            session.rollback()

    context, session = shop
    refusal = pytest.raises(errors.StateError, match="has expunged")
    with refusal if case == "refused" else contextlib.nullcontext():
        app.run(handler, records=30)
    assert app.saved() == [7] * ("flushes" in case)
    assert app.position() == (0 if case == "refused" else 30)


@on(SESSIONS[-1])
def test_listeners_hear_only_of_commits(app, shop):
    def handler(_db, _batches):
        sqlalchemy.event.listen(session(), "after_commit", heard.append)
        session.add(row := Purchase(n=7))
        with context():
            session.add(Saved(n=1))
        assert not heard
        row.customer = 1

    (context, session), heard = shop, []
    app.run(handler, records=30)
    assert len(heard) == 1 and app.saved() == [1]


@on(*SESSIONS)
@pytest.mark.parametrize("style", ["begin", "close", "with", "expunge_all", "no rollback"])
@pytest.mark.parametrize("commits", [False, True])
def test_other_ways_in_which_a_helper_ends_its_work(app, shop, caplog, style, commits):
    def helper(n):
        block = {"begin": session.begin, "with": session}.get(style, contextlib.nullcontext)
        with contextlib.suppress(sqlalchemy.exc.IntegrityError), block():
            session.add(Other(n=10 + n % 5))
            if style != "begin":
                session.commit()
        if style in ("close", "expunge_all"):
            getattr(session, style)()

    def handler(_db, batches):
        for n in numbers(batches):
            session.add(row := Purchase(n=n, customer=0))
            session.commit() if commits else session.flush()
            with context():
                helper(n)
            row.customer = n

    context, session = shop
    app.run(handler)
    assert app.query("SELECT n, customer FROM purchases ORDER BY n") == [(n, n) for n in range(30)]
    assert len(app.query("SELECT * FROM other")) == 6 and not caplog.text


@on(*SESSIONS)
def test_the_key_of_a_new_object_is_there_in_a_helper_and_afterwards(app, shop):
    def handler(_db, batches):
        for n in numbers(batches):
            session.add(row := Purchase(n=n, customer=0))
            with context():
                session.commit()
                key = row.id if n % 2 else None
            session.add(Saved(n=key or row.id))

    context, session = shop
    app.run(handler)
    assert app.saved() == [n for (n,) in app.query("SELECT id FROM purchases ORDER BY id")]
    assert len(app.saved()) == 30


@on(*SESSIONS)
@pytest.mark.parametrize("is_held", [False, True])
def test_no_helper_swallows_the_error_of_its_caller(app, shop, is_held):
    def handler(_db, batches):
        for n in numbers(batches):
            if is_held:
                session.add(Purchase(n=n, customer=None if n == 12 else 0))
            else:
                session.add(row := Purchase(n=n, customer=0))
                session.flush()
                row.customer = None if n == 12 else 1
            get_or_create(*shop, 1)

    (_, session), bad = shop, []
    app.run(handler, on_bad=lambda _db, record, _error: bad.append(record.value_bytes()))
    assert bad == [b"12"] and len(app.query("SELECT * FROM purchases")) == 29


@on(*SESSIONS)
def test_a_helper_records_an_error_before_its_caller_rolls_back(app, shop):
    def handler(_db, batches):
        for n in numbers(batches):
            try:
                session.add(Other(n=1))
                session.commit()
            except sqlalchemy.exc.IntegrityError:
                with context():
                    session.add(Saved(n=n))
                    session.commit()
                session.rollback()

    context, session = shop
    app.saves_each_once(handler)
