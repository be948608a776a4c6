"""Finds the stack for what connect() returns.  This package is private.

krc depends on no driver or framework, and loads none that the application has not loaded.
A new stack is a file that registers a Library, and its name in the import below.
"""

import inspect
from collections.abc import Callable
from typing import Any

from . import asyncpg, django, mysql, psycopg, psycopg2, sqlalchemy, sqlite  # noqa: F401
from .base import Stack, Wait
from .library import first_stack, stack_of, unsupported


def with_lender(stack: Stack, connect: object) -> Stack:
    stack.lender = getattr(connect, "__self__", None)
    return stack


def open_stack(connect: Callable[[], Any]) -> Stack:
    if inspect.iscoroutine(db := connect()):
        db.close()  # it is refused below, and Python need not warn as well
    return with_lender(stack_of(db, connect), connect)


def open_async_stack(connect: Callable[[], Any], wait: Wait) -> Stack:
    if stack := first_stack("open_async", db := wait(connect), wait):
        return with_lender(stack, connect)
    raise unsupported(db)
