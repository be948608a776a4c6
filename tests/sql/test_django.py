"""Django's ORM, its atomic blocks and its hooks."""

import contextlib
import functools

import pytest
from django.db import IntegrityError, close_old_connections, connection, models, transaction
from sites import numbers, on

from krc import errors

POSTGRES = "postgresql: psycopg in Django"
everywhere = on(POSTGRES, "mysql8: MySQLdb in Django", "sqlite: sqlite3 in Django")


@functools.cache
def table(name):
    meta = type("Meta", (), {"app_label": "shop", "db_table": name})
    fields = {"n": models.IntegerField(primary_key=True), "Meta": meta, "__module__": __name__}
    return type(name, (models.Model,), fields).objects


def create(_, batches):
    for n in numbers(batches):
        table("saved").create(n=n)


@everywhere
def test_hooks_run_after_the_real_commit_and_their_failure_repeats_nothing(app):
    def hook():
        seen.append((len(app.saved()), app.position()))
        raise connection.Database.OperationalError("this is no failure of the commit")

    seen = []
    with pytest.raises(ZeroDivisionError):
        app.run(lambda *_: (transaction.on_commit(hook), 1 / 0))
    with pytest.raises(connection.Database.OperationalError):
        app.run(lambda db, batches: (create(db, batches), transaction.on_commit(hook)))
    app.saves_each_once(create)
    assert seen == [(7, 7)]


@on(POSTGRES)
def test_a_hook_may_close_the_connection(app):
    app.saves_each_once(lambda *given: (create(*given), transaction.on_commit(connection.close)))


@everywhere
def test_an_ignored_error_needs_an_atomic_block(app, caplog):
    def handler(db, batches, block=contextlib.nullcontext):
        create(db, batches)
        with contextlib.suppress(IntegrityError), block():
            table("other").create(n=1)

    app.query("INSERT INTO other VALUES (1)")
    with pytest.raises(errors.StateError, match="atomic block of your own"):
        app.run(handler)
    app.saves_each_once(functools.partial(handler, block=transaction.atomic))
    assert "repeat" not in caplog.text


@on(POSTGRES)
@pytest.mark.parametrize("fault", ["40P01", "lost"])
@pytest.mark.parametrize("options", [{}, {"pool": {"min_size": 1}}], ids=["alone", "pool"])
def test_a_swallowed_failure_repeats_the_transaction(app, fault, options):
    def handler(_, batches):
        for n in numbers(batches):
            with contextlib.suppress(Exception), transaction.atomic():
                transaction.on_commit(functools.partial(announced.append, n))
                table("saved").create(n=n)

    announced = []
    connection.settings_dict["OPTIONS"] = options
    app.fail_inserts_once(fault)
    app.saves_each_once(handler)
    connection.close_pool()
    assert sorted(announced) == app.saved()


@everywhere
def test_mistakes_that_would_keep_django_from_committing(app):
    with transaction.atomic(), pytest.raises(errors.StateError, match="inside an atomic block"):
        app.run(create)
    with pytest.raises(errors.StateError, match="close_old_connections"):
        app.run(lambda db, batches: (create(db, batches), close_old_connections()))
    connection.settings_dict["AUTOCOMMIT"] = False
    app.saves_each_once(create)


@everywhere
def test_the_hooks_of_saved_records_run_once_though_some_fail(app):
    def hook(n):
        announced.append(n)
        if n % 10 == 5:
            raise RuntimeError(n)

    def handler(_, batches):
        for n in numbers(batches):
            transaction.on_commit(functools.partial(hook, n))
            table("saved").create(n=n)

    announced = []
    app.redefine("CHECK (n <> 12)")
    with pytest.raises(RuntimeError) as raised:
        app.sets_aside([12], handler, records=30)
    assert raised.value.args == (announced[5],) and sorted(announced) == app.saved()
    app.sets_aside([12], handler)


@on(POSTGRES)
@pytest.mark.parametrize("fault", ["40P01", "lost", "idle", "22000"])
def test_a_helper_that_reconnects_writes_nothing_twice(app, fault):
    def handler(_, batches):
        for n in numbers(batches):
            if (fault, next(calls)) == ("idle", 3):
                pid = connection.connection.info.backend_pid
                app.query(f"SELECT pg_terminate_backend({pid}, 60000)")
            with contextlib.suppress(Exception):
                if not connection.is_usable():
                    connection.connect()
                table("saved").create(n=n)

    calls = iter(range(999))
    if fault != "idle":
        app.fail_inserts_once(fault)
    if fault == "22000":
        with pytest.raises(errors.StateError, match=r"has called connect\(\)"):
            app.run(handler, records=10)
    app.saves_each_once(handler, records=10)
