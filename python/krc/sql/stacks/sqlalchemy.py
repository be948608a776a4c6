"""SQLAlchemy, which has three stacks: a Connection, a Session and an AsyncSession."""

from typing import Any

from .base import Stack, Wait, is_a
from .library import Library, stack_of
from .sqlalchemy_async import InGreenlet, adapted_driver_of
from .sqlalchemy_connection import Connection
from .sqlalchemy_session import Session


def is_scoped_session(thing: object) -> bool:
    return is_a(thing, "sqlalchemy.orm", "scoped_session")


def open_stack(db: Any, connect: object) -> Stack | None:
    if is_scoped_session(db):
        return Session(db, stack_of, scope=db)
    if is_a(db, "sqlalchemy.orm", "Session"):
        return Session(db, stack_of, scope=connect if is_scoped_session(connect) else None)
    return Connection(db, stack_of) if is_a(db, "sqlalchemy.engine") else None


def open_async(db: Any, wait: Wait) -> Stack | None:
    if not is_a(db, "sqlalchemy.ext.asyncio", "AsyncSession"):
        return None
    return InGreenlet(db, wait, lambda session: Session(session, adapted_driver_of))


Library("sqlalchemy", "SQLAlchemy", oldest="2.0", open=open_stack, open_async=open_async).register()
