"""Flask's contexts inside a handler: random programs against a model, and the usual ones."""

import contextlib
import os
import random
from dataclasses import dataclass, field

import pytest
import sqlalchemy
from sites import numbers, on
from sqlalchemy.orm import Mapped, mapped_column
from test_sessions import SESSIONS, Base, Other, Saved, Total, flask_site

from krc import errors

SEEDS = range(int(os.environ.get("SEED", 0)), int(os.environ.get("SEEDS", 60)))
UNDONE = "what a helper had committed"


class Purchase(Base):
    __tablename__ = "purchases"
    id: Mapped[int] = mapped_column(primary_key=True)
    n: Mapped[int]
    customer: Mapped[int]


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
LEAVES += "commit", "commit", "rollback"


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
]
# The outermost change is written inside two contexts that both commit.
MIXED = ["add", (["count", (["increment", "commit"], False), "commit"], False), "rollback"]


@dataclass
class Model:
    """Everybody sees every change.  A commit or a rollback affects only those of its own context,
    and a context that ends without either leaves its changes to its caller."""

    scopes: list = field(default_factory=lambda: [[]])  # the uncommitted changes of each
    committed: list = field(default_factory=list)
    overtaken: set = field(default_factory=set)  # a helper has committed after these changes
    is_hard: bool = False  # such a change was rolled back, which one transaction may not allow

    def all(self, kind):
        changes = [*self.committed, *(it for scope in self.scopes for it in scope)]
        return sorted(n for what, n in changes if what == kind)

    def look(self):
        """The changes of the outer contexts must be written for this, inside the others."""
        for depth, scope in enumerate(self.scopes):
            if any(self.scopes[:depth]):
                scope.append(("look", object()))

    def commit(self):
        if any(kind != "look" for kind, _ in self.scopes[-1]):
            self.overtaken.update(it for scope in self.scopes[:-1] for it in scope)
        self.committed += self.scopes[-1]
        self.scopes[-1] = []

    def rollback(self):
        self.is_hard |= not self.overtaken.isdisjoint(self.scopes[-1])
        self.scopes[-1] = []

    def leave(self):
        changes = self.scopes.pop()
        self.scopes[-1] += changes


class Program:
    """Does each step in the Session and in the model."""

    def __init__(self, context, session):
        self.context, self.session, self.model, self.n = context, session, Model(), 0
        self.total = session.get(Total, 1)
        self.views = []  # what the Session has shown, and what it should have

    def run(self, steps):
        for step in steps:
            getattr(self, step)() if isinstance(step, str) else self.call(*step)

    def call(self, steps, fails):
        self.model.scopes.append([])
        with contextlib.suppress(ZeroDivisionError), self.context():
            self.session()
            self.run(steps)
            if fails:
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
        self.session.add(Purchase(n=self.change("purchase"), customer=1))

    def insert(self):
        self.model.look()
        self.session.execute(sqlalchemy.insert(Saved).values(n=self.change("saved")))

    def increment(self):
        self.change("total")
        (self.total if self.n % 2 else self.session.get(Total, 1)).m += 1

    def read(self):
        self.views.append((self.total.m, len(self.model.all("total"))))

    def count(self):
        self.model.look()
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

    programs, is_refused = [], False
    caplog.clear()
    try:
        app.run(handler, records=99)
    except errors.StateError as error:
        assert UNDONE in str(error)
        is_refused = True
    model = programs[0].model
    found = app.saved(), sorted(n for (n,) in app.query("SELECT n FROM purchases"))
    found += (app.query("SELECT m FROM other")[0][0],)
    if is_refused:
        assert model.is_hard and found == ([], [], 0) and app.position() == 0
    elif caplog.text:
        assert model.is_hard and UNDONE in caplog.text
    else:
        assert found == (model.all("saved"), model.all("purchase"), len(model.all("total")))
        assert all(seen == expected for seen, expected in programs[0].views)
    app.query("DELETE FROM saved", "DELETE FROM purchases", "UPDATE other SET m = 0")
    app.query("UPDATE krc_checkpoints SET next_offset = 0")
    return not is_refused and not caplog.text


@on(*SESSIONS)
@pytest.mark.filterwarnings("error::sqlalchemy.exc.SAWarning")
def test_nested_contexts_save_the_rows_of_the_model_or_say_why_not(app, shop, caplog):
    for steps in KNOWN:
        assert check_program(app, shop, caplog, steps), steps
    check_program(app, shop, caplog, MIXED)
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
@pytest.mark.parametrize("end", ["rollback", "duplicate", "with begin", "savepoint"])
def test_the_commit_of_a_helper_outlasts_its_caller(app, shop, caplog, end):
    def work(n):
        session.add(Other(n=1) if end == "duplicate" else Purchase(n=n, customer=1))
        with context():
            session.add(row := Saved(n=n))
            session.commit()
            kept.append(row)
        session.flush() if end == "duplicate" else int("x")

    def handler(_db, batches):
        for n in numbers(batches):
            block = {"with begin": session.begin, "savepoint": session.begin_nested}.get(end)
            with pytest.raises((ValueError, sqlalchemy.exc.IntegrityError)):
                with (block or contextlib.nullcontext)():
                    work(n)
            session.rollback()
            assert kept[-1] in session

    (context, session), kept = shop, []
    app.saves_each_once(handler)
    assert not app.query("SELECT * FROM purchases") and not caplog.text


@on(SESSIONS[0])
@pytest.mark.parametrize("flusher", ["krc", "the caller"])
def test_a_rollback_that_must_undo_the_commit_of_a_helper(app, shop, caplog, flusher):
    def handler(_db, _batches):
        session.get(Total, 1).m += 1
        if flusher == "the caller":
            session.flush()
        get_or_create(*shop, 2)
        session.rollback()

    _, session = shop
    refusal = pytest.raises(errors.StateError, match=UNDONE)
    with refusal if flusher == "krc" else contextlib.nullcontext():
        app.run(handler)
    assert (app.position(), caplog.text.count(UNDONE)) == ((0, 0) if flusher == "krc" else (30, 1))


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
