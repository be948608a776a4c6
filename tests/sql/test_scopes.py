"""Flask's contexts inside a handler, which must not use the Session."""

import contextlib
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any, NamedTuple

import flask
import flask_sqlalchemy
import pytest
from sites import App, numbers, on
from sqlalchemy.exc import IntegrityError
from sqlalchemy.orm import scoped_session
from test_sessions import SESSION, SESSIONS, Other, Saved, add, is_atomic

import krc.sql
from krc import errors

ADVICE = r"remove the inner context.*begin_nested\(\)"


class Site(NamedTuple):
    context: Callable[[], Any]
    session: Any


@pytest.fixture(params=["the scoped_session", "a function"])
def site(request: pytest.FixtureRequest, app: App) -> Iterator[Site]:
    application = flask.Flask("shop")
    application.config["SQLALCHEMY_DATABASE_URI"] = app.stack.engine.url
    session = flask_sqlalchemy.SQLAlchemy(application).session
    app.connect = session if request.param == "the scoped_session" else lambda: session
    with application.app_context():
        yield Site(application.app_context, session)


def is_refused(app: App, handler: Callable[..., None], **options: object) -> None:
    with pytest.raises(errors.StateError, match=ADVICE):
        app.run(handler, **options)
    assert app.saved() == [] and app.query("SELECT * FROM other") == [] and app.position() == 0


@on(*SESSIONS)
def test_a_retry_after_a_helper_has_committed_in_its_context(app: App, site: Site) -> None:
    """With one Session, the helper would commit the first attempt, and each row would double."""

    def audit(n: int) -> None:
        with site.context():
            site.session.add(Other(n=n))
            site.session.commit()

    def handler(_db: Any, batches: list[krc.Batch]) -> None:
        for n in numbers(batches):
            site.session.add(Saved(n=n))
            audit(n)
            site.session.rollback()
            site.session.add(Saved(n=n))
            site.session.commit()

    is_refused(app, handler)


@on(*SESSIONS)
@pytest.mark.parametrize("then", ["returns", "blames a record", "tries later"])
def test_a_handler_that_catches_the_refusal_still_fails(app: App, site: Site, then: str) -> None:
    def handler(db: Any, batches: list[krc.Batch]) -> None:
        add(db, batches)
        db.commit()
        if not caught:
            with pytest.raises(errors.StateError, match=ADVICE) as refusal, site.context():
                site.session.query(Other).count()
            caught.append(refusal.value)
            if then != "returns":
                raise ValueError if then == "blames a record" else krc.sql.TryLater(batches[0][0])

    caught: list[BaseException] = []
    is_refused(app, handler, on_bad=lambda *_: pytest.fail("no record is bad"))
    app.saves_each_once(handler)  # the refusal ends with its run


@on(SESSION)
def test_on_bad_is_refused_too(app: App, site: Site) -> None:
    def handler(db: Any, batches: list[krc.Batch]) -> None:
        add(db, batches)
        if 3 in numbers(batches):
            raise ValueError

    def on_bad(*_: object) -> None:
        with contextlib.suppress(errors.StateError), site.context():
            site.session.add(Other(n=3))

    is_refused(app, handler, records=30, on_bad=on_bad)


@on(SESSION)
def test_the_inner_scope_of_any_scoped_session_is_refused(app: App) -> None:
    def handler(_db: Any, batches: list[krc.Batch]) -> None:
        scopes.append("inner")
        add(session, batches)

    scopes = ["outer"]
    app.connect = session = scoped_session(app.connect, scopefunc=lambda: scopes[-1])
    is_refused(app, handler)


@on(*SESSIONS)
def test_a_helper_with_a_savepoint_spares_its_caller(app: App, site: Site) -> None:
    def handler(_db: Any, batches: list[krc.Batch]) -> None:
        for n in numbers(batches):
            site.session.add(Saved(n=n))
            with contextlib.suppress(IntegrityError), site.session.begin_nested():
                site.session.add(Other(n=n % 5))

    is_atomic(app, handler)
    assert app.query("SELECT count(*) FROM other") == [(5,)]


@on(*SESSIONS)
def test_a_context_that_does_not_ask_for_the_session(app: App, site: Site) -> None:
    def handler(_db: Any, batches: list[krc.Batch]) -> None:
        for n in numbers(batches):
            site.session.add(row := Saved(n=n))
            if n % 2:
                site.session.commit()  # the next access loads the row
            with site.context():
                assert flask.render_template_string("{{ row.n }}", row=row) == str(n)

    is_atomic(app, handler)


@on(SESSION)
def test_other_threads_and_later_contexts_get_their_own_sessions(app: App, site: Site) -> None:
    def count() -> int:
        with site.context():
            assert site.session() is not ours
            return int(site.session.query(Saved).count())

    def handler(db: Any, batches: list[krc.Batch]) -> None:
        add(db, batches)
        db.commit()
        with ThreadPoolExecutor(1) as application:
            assert application.submit(count).result() == 0

    ours = site.session()
    app.saves_each_once(handler, records=30)
    assert count() == ours.query(Saved).count() == 30  # it has its engine again
