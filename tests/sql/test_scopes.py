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
LOST = "uncommitted changes of its caller"


class Purchase(Base):
    __tablename__ = "bought"
    id: Mapped[int] = mapped_column(primary_key=True)
    n: Mapped[int]
    customer: Mapped[int]
    price: Mapped[int] = mapped_column(default=5)
    doubled: Mapped[int] = column_property(price * 2)
    buyer = relationship(Total, primaryjoin="foreign(Purchase.customer) == Total.n", viewonly=True)


def open_shop(app):
    """Yields the function that makes a context, and the scoped_session."""
    app.query("ALTER TABLE other ADD m INTEGER", "INSERT INTO other VALUES (1, 0)")
    Purchase.__table__.create(app.stack.engine)
    site, extension = flask_site(app)
    with site.app_context():
        yield site.app_context, extension.session
    app.query("DROP TABLE bought")


@pytest.fixture
def shop(app):
    yield from open_shop(app)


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


# These must save the right rows.  A random program may be refused instead.
KNOWN = [
    [(["read"], False), "increment", "commit"],
    ["increment", (["increment", "commit"], False), "increment", (["increment"], False)],
    ["add", (["count", "add"], False), (["count"], False)],
    ["buy", (["merge", "commit"], False)],
    ["buy", (["inspect", "raw"], False), "inspect"],
    ["buy", (["mark_up", "add", "commit"], False), "rollback"],
    # A helper rolls back while its caller has new objects.
    ["buy", (["add", "commit"], False), "buy", (["duplicate"], False), "add"],
    ["buy", (["duplicate", "count"], False), "buy", (["count", "duplicate"], False), "inspect"],
    ["buy", (["add", (["duplicate"], False), "rollback"], False)],
    ["buy", ([(["duplicate", "add", "commit"], False), "rollback"], False)],
    ["buy", (["rollback", "add", "commit", "duplicate"], False)],
    ["increment", (["duplicate", "read"], False), "increment", ([(["rollback"], False)], False)],
    # Its caller has no changes, or does not want them.
    ["buy", "commit", (["mark_up", "increment", "rollback"], False)],
    ["increment", "flush", (["duplicate"], False), (["add", "commit"], False), "rollback"],
]


@dataclass(eq=False)
class Change:
    kind: str
    n: int
    row: object = None
    is_hidden: bool = False
    was_hidden: bool = False


@dataclass
class Model:
    """Everybody sees every change, and a commit keeps them all.  A rollback undoes those of its own
    context, and hides those of its callers, which must be saved nevertheless.  If a context ends
    without committing such changes, nobody knows whether it wants them."""

    scopes: list = field(default_factory=lambda: [[]])  # the uncommitted changes of each
    committed: list = field(default_factory=list)
    has_hidden: bool = False  # at any time
    is_ambiguous: bool = False

    def changes(self):
        return [*self.committed, *(it for scope in self.scopes for it in scope)]

    def all(self, kind):
        return sorted(it.n for it in self.changes() if it.kind == kind and not it.is_hidden)

    def price(self, n):
        return 5 + self.all("mark-up").count(n)

    def commit(self):
        self.committed += self.scopes[-1]
        self.scopes[-1] = []
        for scope in self.scopes:
            self.committed += [it for it in scope if not it.is_hidden]
            scope[:] = [it for it in scope if it.is_hidden]

    def rollback(self):
        self.scopes[-1] = []
        for scope in self.scopes:
            for change in scope:
                change.is_hidden = change.was_hidden = self.has_hidden = True

    def leave(self, visible_at_first, given_back):
        changes = self.scopes.pop()
        self.is_ambiguous |= any(it.was_hidden and not it.is_hidden for it in changes)
        self.scopes[-1] += changes
        for change in visible_at_first:
            change.is_hidden &= change.row not in given_back


class Program:
    """Does each step in the Session and in the model."""

    def __init__(self, context, session):
        self.context, self.session, self.model, self.n = context, session, Model(), 0
        self.plain, self.total = session(), session.get(Total, 1)
        self.purchases = {}  # the objects, by n
        self.views = []  # what the Session has shown, and what it should have

    def run(self, steps):
        for step in steps:
            getattr(self, step)() if isinstance(step, str) else self.call(*step)

    def call(self, steps, fails):
        self.model.scopes.append([])
        visible = [it for it in self.model.changes() if not it.is_hidden]
        with contextlib.suppress(ZeroDivisionError), self.context():
            self.run(steps)
            if fails:
                self.commit() if self.n % 2 else self.rollback()
                self.session.add(Other(n=99))
            before = self.unflushed()
            if fails:
                raise ZeroDivisionError
        self.model.leave(visible, self.unflushed() - before)

    def unflushed(self):
        return {*self.plain.new, *self.plain.dirty}

    def change(self, kind, make=lambda n: None):
        self.n += 1
        self.model.scopes[-1].append(change := Change(kind, self.n, make(self.n)))
        return change

    def add(self):
        self.session.add(self.change("saved", lambda n: Saved(n=n)).row)

    def buy(self):
        change = self.change("purchase", lambda n: Purchase(id=None, n=n, customer=1, price=None))
        self.purchases[change.n] = change.row
        self.session.add(change.row)

    def newest(self):
        return [self.purchases[n] for n in self.model.all("purchase")[-1:]]

    def mark_up(self, find=lambda row: row):
        for n in self.model.all("purchase")[-1:]:
            self.model.scopes[-1].append(Change("mark-up", n, self.purchases[n]))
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
        count = self.session.connection().exec_driver_sql("SELECT count(*) FROM bought").scalar()
        self.views.append((count, len(self.model.all("purchase"))))

    def insert(self):
        self.session.execute(sqlalchemy.insert(Saved).values(n=self.change("saved").n))

    def increment(self):
        self.change("total", lambda _: self.total)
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


def check_program(app, shop, steps, may_be_refused):
    def handler(_db, _batches):
        programs.append(Program(*shop))
        programs[0].run(steps)

    programs = []
    try:
        app.run(handler, records=99)
    except errors.StateError as error:
        assert may_be_refused and LOST in str(error) and app.position() == 0
        assert programs[0].model.has_hidden
        model = Model()
    else:
        model = programs[0].model
        assert not any(it.is_hidden for it in model.changes()) and not model.is_ambiguous
        assert [it for it in programs[0].views if it[0] != it[1]] == []
    assert app.saved() == model.all("saved")
    purchases = [(n, model.price(n)) for n in model.all("purchase")]
    assert app.query("SELECT n, price FROM bought ORDER BY n") == purchases
    assert app.query("SELECT m FROM other") == [(len(model.all("total")),)]
    app.query("DELETE FROM saved", "DELETE FROM bought", "UPDATE other SET m = 0")
    app.query("UPDATE krc_checkpoints SET next_offset = 0")


@on(*SESSIONS)
@pytest.mark.filterwarnings("error::sqlalchemy.exc.SAWarning")
def test_nested_contexts_save_the_rows_of_the_model_or_nothing(app, shop, caplog):
    for steps in KNOWN:
        print(steps)
        check_program(app, shop, steps, may_be_refused=False)
    for seed in SEEDS:
        print(seed, steps := random_steps(random.Random(f"{app.name} {seed}")))
        check_program(app, shop, steps, may_be_refused=True)
    assert not caplog.text


# ---- A helper rolls back


def is_refused(app, handler):
    with pytest.raises(errors.StateError, match=LOST):
        app.run(handler, records=30)
    assert app.query("SELECT * FROM bought") == [] and app.position() == 0


@on(*SESSIONS)
@pytest.mark.parametrize("caller", ["adds", "commits"])
@pytest.mark.parametrize("looks_first", [False, True])
def test_the_rollback_of_a_helper_spares_its_caller(app, shop, caplog, caller, looks_first):
    def handler(_db, batches):
        for n in numbers(batches):
            session.add(row := Purchase(n=n, customer=0))
            if caller == "commits":
                session.commit()
            with context():
                if looks_first:
                    session.query(Other).count()
                customer = get_or_create(contextlib.nullcontext, session, 10 + n % 5)
            row.customer = customer

    context, session = shop
    app.run(handler, records=30)
    found = app.query("SELECT n, customer FROM bought ORDER BY id")
    assert found == [(n, 10 + n % 5) for n in range(30)] and not caplog.text


COMMENTED = "-- one row\n/* of many */ INSERT INTO saved (n) VALUES (1)"
CALLERS = {
    "flushes": lambda session: session.flush(),
    "executes": lambda session: session.execute(sqlalchemy.insert(Saved).values(n=1)),
    "executes after comments": lambda session: session.execute(sqlalchemy.text(COMMENTED)),
    "deletes": lambda session: session.delete(session.info["total"]),
    "has a savepoint": lambda session: session.begin_nested(),
    "adds the duplicate": lambda session: session.add(Other(n=1)),
    "adds an incomplete object": lambda session: session.add(Purchase(n=8)),
}


@on(*SESSIONS)
@pytest.mark.parametrize("caller", CALLERS)
def test_changes_that_cannot_be_given_back_are_refused(app, shop, caller):
    def handler(_db, _batches):
        session.info["total"] = session.get(Total, 1)
        session.add(Purchase(n=7, customer=1))
        CALLERS[caller](session)
        with context():
            session.add(Saved(n=2) if "adds" in caller else Other(n=1))
            with pytest.raises(sqlalchemy.exc.IntegrityError):
                session.commit()
            session.rollback()
        session.commit()
        session.rollback()

    context, session = shop
    is_refused(app, handler)


def fail_to_flush(session, _row):
    session.add(Other(n=1))
    with pytest.raises(sqlalchemy.exc.IntegrityError):
        session.flush()


HELPERS = {
    "closes": lambda session, row: session.close(),
    "never rolls back": fail_to_flush,
    "changes it": lambda session, row: (setattr(row, "price", 1), session.rollback()),
    "expunges it": lambda session, row: (session.expunge(row), session.rollback()),
    "copies it": lambda session, row: (session.rollback(), session.merge(row)),
}


@on(*SESSIONS)
@pytest.mark.parametrize("helper", HELPERS)
def test_a_helper_that_leaves_doubt_about_a_new_object_is_refused(app, shop, helper):
    def handler(_db, _batches):
        session.add(row := Purchase(n=7, customer=1))
        with context():
            HELPERS[helper](session, row)

    context, session = shop
    is_refused(app, handler)


@on(*SESSIONS)
def test_a_helper_that_writes_while_an_assignment_is_undone_is_refused(app, shop):
    def handler(_db, _batches):
        session.get(Total, 1).m += 1
        with context():
            session.rollback()
            session.execute(sqlalchemy.text(COMMENTED))

    context, session = shop
    is_refused(app, handler)


READS = [
    "-- do we know it?\n/* or insert it */ SELECT n FROM other",
    "WITH names AS (SELECT replace('a-b', '-', '') AS name) SELECT name FROM names",
    "WITH one AS (SELECT 1 AS n) SELECT n FROM other WHERE n IN (SELECT n FROM one) FOR UPDATE",
]


@on(*SESSIONS)
def test_a_caller_that_has_only_read_loses_nothing(app, shop):
    def handler(_db, _batches):
        for text in READS[:2] if app.server.dialect == "sqlite" else READS:
            session.execute(sqlalchemy.text(text)).all()
        get_or_create(context, session, 1)
        session.add(Saved(n=7))

    context, session = shop
    app.run(handler, records=30)
    assert app.saved() == [7]


@on(*SESSIONS)
@pytest.mark.parametrize("steps", [["increment", "rollback"], ["rollback", "increment", "commit"]])
def test_a_helper_that_changes_the_same_row_is_refused(app, shop, steps):
    is_refused(app, lambda *_: Program(*shop).run(["increment", (steps, False)]))


@on(SESSIONS[0])
def test_an_assignment_is_not_repeated_over_that_of_another_member(app, shop):
    def handler(_db, _batches):
        session.get(Total, 1, with_for_update=True).m += 1
        with context():
            session.rollback()
            app.query("UPDATE other SET m = m + 1")

    context, session = shop
    is_refused(app, handler)


@on(*SESSIONS)
@pytest.mark.parametrize("cure", ["savepoint", "adds it again", "closes afterwards"])
def test_other_helpers_that_spare_their_caller(app, shop, caplog, cure):
    def handler(_db, _batches):
        session.add(row := Purchase(n=7, customer=1))
        with context():
            block = session.begin_nested if cure == "savepoint" else contextlib.nullcontext
            with pytest.raises(sqlalchemy.exc.IntegrityError), block():
                session.add(Other(n=1))
                session.flush()
            if cure != "savepoint":
                session.rollback()
                session.add(row) if cure == "adds it again" else session.close()

    context, session = shop
    app.run(handler, records=30)
    assert app.query("SELECT n FROM bought") == [(7,)] and not caplog.text


def add_duplicate(context, session):
    with context():
        session.add(Other(n=1))
        session.commit()


def abandon_in_context(context, session):
    with context():
        session.add(Purchase(n=7, customer=1))
        get_or_create(context, session, 1)


def try_again(context, session):
    try:
        session.add(Purchase(n=7, customer=1))
        add_duplicate(context, session)
    except sqlalchemy.exc.IntegrityError:
        session.add(Purchase(n=7, customer=2))


def log_failure(context, session):
    try:
        session.add(Purchase(n=7, customer=1))
        raise ValueError
    except ValueError:
        with context():
            session.rollback()
            session.add(Saved(n=1))
            session.commit()


def close_after_commit_of_helper(context, session):
    session.add(Purchase(n=7, customer=1))
    session.flush()
    get_or_create(context, session, 1)
    get_or_create(context, session, 2)
    session.close()


@on(*SESSIONS)
def test_a_close_that_only_tidies_up_excuses_no_loss(app, shop):
    is_refused(app, lambda *_: close_after_commit_of_helper(*shop))
    try:
        raise OSError
    except OSError:  # as in a program that starts itself again
        is_refused(app, lambda *_: close_after_commit_of_helper(*shop))


@on(*SESSIONS)
@pytest.mark.parametrize("caller", [abandon_in_context, try_again, log_failure])
def test_a_caller_that_may_rely_on_the_rollback_is_refused(app, shop, caller):
    is_refused(app, lambda *_: caller(*shop))


@on(*SESSIONS)
@pytest.mark.parametrize("method", ["rollback", "close"])
def test_a_caller_may_drop_its_changes_after_the_error_of_a_helper(app, shop, caplog, method):
    def handler(_db, _batches):
        try:
            session.add(Purchase(n=7, customer=1))
            session.flush()
            add_duplicate(context, session)
        except sqlalchemy.exc.IntegrityError:
            getattr(session, method)()
        session.add(Purchase(n=8, customer=1))

    context, session = shop
    app.run(handler, records=30)
    assert app.query("SELECT n FROM bought") == [(8,)] and not caplog.text


@on(*SESSIONS)
def test_the_search_for_a_bad_record_also_gives_changes_back(app, shop):
    def handler(_db, batches):
        for n in numbers(batches):
            session.add(Purchase(n=n, customer=0))
            get_or_create(context, session, 1)
            if n == 12:
                raise ValueError

    (context, session), bad = shop, []
    app.run(handler, on_bad=lambda _db, record, _error: bad.append(record.value_bytes()))
    assert bad == [b"12"] and len(app.query("SELECT * FROM bought")) == 29


@on(*SESSIONS)
def test_the_error_of_a_caller_passes_through_its_helper_to_on_bad(app, shop):
    def handler(_db, batches):
        for n in numbers(batches):
            session.add(Purchase(n=n, customer=None if n == 12 else 0))
            with context():
                session.query(Other).count()

    (context, session), bad = shop, []
    app.run(handler, on_bad=lambda _db, record, _error: bad.append(record.value_bytes()))
    assert bad == [b"12"] and len(app.query("SELECT * FROM bought")) == 29


# ---- No helper rolls back


def count_through_view(session, _row):
    return session.scalar(sqlalchemy.select(sqlalchemy.table("counted", sqlalchemy.column("n"))))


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
    app.query("CREATE VIEW counted AS SELECT count(*) AS n FROM bought")
    try:
        app.run(handler, records=30)
    finally:
        app.query("DROP VIEW counted")
    assert app.saved() == [1, 2] and not caplog.text
    assert app.query("SELECT n FROM bought") == ([] if helper is delete else [(7,)])


def complete_in_helper(context, session):
    session.add(row := Purchase(n=7))
    with context():
        row.customer, row.price = 1, 50
        session.commit()


def complete_afterwards(context, session):
    session.autoflush = False
    session.add(row := Purchase(n=7))
    with context():
        count = session.query(Purchase).count()
    row.customer = count
    session.autoflush = True


def keep_history(context, session):
    total = session.get(Total, 1)
    with context():
        total.m = 0
        assert not session.is_modified(total)
        total.m = 3
        session.add(Saved(n=sqlalchemy.inspect(total).attrs.m.history.deleted[0]))
        session.commit()


def use_expressions(context, session):
    (total := session.get(Total, 1)).m = Total.m + 1
    with context():
        session.commit()
    with context():
        total.m = Total.m + 10


def nest_transactions(context, session):
    with session.begin():
        session.get(Total, 1).m += 1
        with context():
            session.add(Saved(n=1))
        with session.begin_nested(), context():
            session.add(Saved(n=2))


def expunge_afterwards(context, session):
    session.add(row := Purchase(n=7))
    with context():
        session.add(Saved(n=1))
    session.expunge(row)


def help_inside_events(context, session):
    def complete(_mapper, _connection, row):
        with context():
            row.customer = session.scalar(sqlalchemy.select(Other.n))

    def audit(*_):
        with context():
            session.add(Saved(n=len(session.new)))

    sqlalchemy.event.listen(session(), "before_flush", audit, once=True)
    sqlalchemy.event.listen(Purchase, "before_insert", complete)
    try:
        session.add(Purchase(n=7))
        session.commit()
    finally:
        sqlalchemy.event.remove(Purchase, "before_insert", complete)


def as_program(steps):
    return lambda context, session: Program(context, session).run(steps)


PROGRAMS = [complete_in_helper, complete_afterwards, keep_history, use_expressions]
PROGRAMS += nest_transactions, expunge_afterwards, help_inside_events, *map(as_program, KNOWN[:6])


@on(*SESSIONS)
def test_contexts_change_no_statement(app, shop):
    def note(_connection, _cursor, text, values, *_):
        statements.append(text.split()[0] if "SAVEPOINT" in text else (text, values))

    def statements_of(program, context):
        statements.clear()
        app.run(lambda *_: program(context, shop[1]), records=30)
        app.query("DELETE FROM saved", "DELETE FROM bought", "UPDATE other SET m = 0")
        app.query("UPDATE krc_checkpoints SET next_offset = 0")
        return [it for it in statements if "bought.id =" not in it[0]]  # the ids differ

    statements = []
    sqlalchemy.event.listen(shop[1].get_bind(), "before_cursor_execute", note)
    for program in PROGRAMS:
        assert statements_of(program, shop[0]) == statements_of(program, contextlib.nullcontext)
        assert statements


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
    assert app.saved() == [n for (n,) in app.query("SELECT id FROM bought ORDER BY id")]
    assert len(app.saved()) == 30
