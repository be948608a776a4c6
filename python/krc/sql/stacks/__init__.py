"""Finds the stack for what connect() returns.  This package is private.

krc depends on no driver or framework, and loads none that the application has not loaded.
"""

import inspect
from collections.abc import Callable
from typing import Any

from .asyncpg import Asyncpg
from .base import Stack, Wait, is_a, unsupported
from .django import Django
from .drivers import driver_of
from .psycopg import AsyncPsycopg
from .sqlalchemy import Connection
from .sqlalchemy_async import InGreenlet, adapted_driver_of
from .sqlalchemy_session import Session


def is_scoped_session(thing: object) -> bool:
    return is_a(thing, "sqlalchemy.orm", "scoped_session")


def open_stack(connect: Callable[[], Any]) -> Stack:
    db = connect()
    if is_scoped_session(db):
        return Session(db, driver_of, scope=db)
    if is_a(db, "sqlalchemy.orm", "Session"):
        return Session(db, driver_of, scope=connect if is_scoped_session(connect) else None)
    if is_a(db, "sqlalchemy.engine"):
        return Connection(db, driver_of)
    if hasattr(db, "in_atomic_block"):  # django.db.connection is a proxy
        return Django(db)
    if inspect.iscoroutine(db):
        db.close()  # it is refused below, and Python need not warn as well
    return driver_of(db, lender=getattr(connect, "__self__", None))


def open_async_stack(connect: Callable[[], Any], wait: Wait) -> Stack:
    db = wait(connect)
    if is_a(db, "asyncpg"):
        return Asyncpg(db, wait)
    if is_a(db, "psycopg", "AsyncConnection"):
        return AsyncPsycopg(db, wait)
    if is_a(db, "sqlalchemy.ext.asyncio", "AsyncSession"):
        return InGreenlet(db, wait, lambda session: Session(session, adapted_driver_of))
    raise unsupported(db)
