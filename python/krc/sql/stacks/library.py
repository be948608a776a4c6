"""Describes a driver or a framework.  Each registers itself at the end of its stack's file."""

import enum
import re
import sys
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from .base import Stack, Wait


class Cause(enum.Enum):
    OTHER = enum.auto()
    CONFLICT = enum.auto()  # a deadlock, a serialization failure, a timeout, or an outdated plan
    CONNECTION = enum.auto()  # it is lost, or leads to a server that is now a standby
    DUPLICATE = enum.auto()  # a violated constraint, or a table that was created meanwhile
    BAD_DATA = enum.auto()  # the database or its driver rejects a value
    UNCLEAR = enum.auto()  # a value or the statement is wrong; fewer values may show which
    EXHAUSTED = enum.auto()  # a sequence has no further value, which no record is to blame for
    TRIGGER = enum.auto()  # the application's own SQL has raised it, so only that knows why
    DENIED = enum.auto()
    NO_TABLE = enum.auto()
    NO_COLUMN = enum.auto()
    POOLER = enum.auto()  # a prepared statement is in another session of the server


def decline(*_: object) -> None:
    return None


class Library(NamedTuple):
    """Each `open` function returns None unless the connection is one of this library."""

    module: str
    name: str  # for pip
    oldest: str = "0"  # the oldest version that is known to work
    version: str = "__version__"  # the module's attribute
    cause_of: Callable[[BaseException], Cause] | None = None  # only drivers have one
    has_raised: Callable[[BaseException], bool | None] = decline  # this built-in exception
    # Whether one of its errors is a deadlock or a serialization failure.
    is_collision: Callable[[BaseException], bool | None] = decline
    # These get the result of connect().  `open` also gets that function.
    open: Callable[[Any, object], Stack | None] = decline
    open_async: Callable[[Any, Wait], Stack | None] = decline
    # This gets a connection inside an AsyncSession, and SQLAlchemy's adapter for it.
    open_adapted: Callable[[Any, Any], Stack | None] = decline

    def register(self) -> None:
        LIBRARIES[self.module] = self


LIBRARIES: dict[str, Library] = {}


def names_with(function: str) -> str:
    return ", ".join(it.name for it in LIBRARIES.values() if getattr(it, function) is not decline)


def first_stack(function: str, *arguments: object) -> Stack | None:
    stacks = (getattr(library, function)(*arguments) for library in LIBRARIES.values())
    return next(filter(None, stacks), None)


def unsupported(db: object) -> TypeError:
    return TypeError(
        f"connect() has returned a {type(db).__module__}.{type(db).__name__}: run() needs a "
        f"connection or a Session of {names_with('open')}; run_async() needs an asynchronous "
        f"connection or an AsyncSession of {names_with('open_async')}"
    )


def stack_of(db: object, connect: object = None) -> Stack:
    """`db` may also be the driver's connection inside a framework."""
    if stack := first_stack("open", db, connect):
        return stack
    raise unsupported(db)


def numbers_in(version: object) -> list[int]:
    return [int(number) for number in re.findall(r"\d+", str(version))[:3]]


def outdated_libraries() -> Iterator[str]:
    """Yields a sentence for each loaded library that is older than krc.sql is known to allow."""
    for library in LIBRARIES.values():
        loaded = sys.modules.get(library.module)
        found = numbers_in(getattr(loaded, library.version, ""))
        is_alias = getattr(loaded, "__name__", None) != library.module  # PyMySQL can be MySQLdb
        if found and found < numbers_in(library.oldest) and not is_alias:
            yield (
                f"{library.name} {'.'.join(map(str, found))} is too old for krc.sql: upgrade it to "
                f"{library.oldest} or later"
            )
