"""The seam between krc's loop and the application's way to reach its database."""

import abc
import contextlib
import functools
import sys
from collections.abc import Callable, Sequence
from typing import Any, NamedTuple

from .._log import Warnings

Values = tuple[object, ...]
Wait = Callable[[Callable[[], Any]], Any]  # calls a function in the event loop, and awaits it


class Result(NamedTuple):
    rows: Sequence[Any]
    changed: int


class Stack(abc.ABC):
    """One connection.  It supplies transactions and runs krc's statements, but decides nothing."""

    family: str  # "sqlite", "postgresql" or "mysql"
    placeholder = "%s"  # braces in it stand for the parameter's number
    takes_label = False  # it reaches PostgreSQL, and command() accepts several statements
    lender: Any = None  # the object of which connect() is a method, such as a pool

    def __init__(self, db: Any) -> None:
        self.db = db  # the handler's argument

    @abc.abstractmethod
    def prepare(self) -> None:
        """Commits what connect() has set up, and makes the connection fit for begin()."""

    @abc.abstractmethod
    def execute(self, statement: str, values: Values = ()) -> Result:
        """Behind a pooler, it must leave no prepared statement in the server's session."""

    def command(self, statement: str) -> None:
        """Runs a statement that has neither parameters nor rows."""
        self.execute(statement)

    def can_check_label(self) -> bool:
        """Whether it `takes_label`, and a transaction is open and has not failed."""
        return False

    def begin(self) -> None:
        return  # in the DB-API, the first statement begins a transaction

    def forget_statements(self) -> None:
        """A prepared statement keeps the types of its values after ALTER TABLE.  Most drivers
        prepare none, or drop them at a rollback."""
        return

    def commit(self) -> None:
        self.db.commit()

    def rollback(self) -> None:
        self.db.rollback()

    def close(self, is_reusable: bool) -> None:
        """Unless `is_reusable`, no pool may hand this connection out again."""
        self.db.close()

    def revoke(self) -> None:
        """Closes the connection so that tasks that still use `db` can write nothing."""
        self.close(is_reusable=False)

    @abc.abstractmethod
    def is_lost(self) -> bool:
        """Whether the connection has broken, which is not so if the program has closed it."""

    def fileno(self) -> int:
        """Returns the socket, or raises an exception.  Another thread calls it."""
        return int(self.db.fileno())

    # ---- For frameworks, which keep state of their own in a transaction

    def use_warnings(self, warnings: Warnings) -> None:
        """Takes the run's warnings, before prepare()."""
        return

    def before_handler(self) -> None:
        """Notes the state to which undo_handler() returns."""
        return

    def undo_handler(self) -> None:
        """Forgets a failed call of the handler.  krc then rolls back to its own savepoint."""
        return

    def after_handler(self) -> None:
        """Writes what the handler has left pending, or raises an exception if that is lost."""
        return

    def after_commit(self) -> None:
        """Runs the application's hooks, whose failure is no failure of the commit."""
        return

    def seen_errors(self) -> Sequence[BaseException]:
        """Returns this transaction's errors, also those that the handler has swallowed."""
        return ()

    def has_committed(self) -> bool | None:
        """Whether a transaction that ended in the handler was committed.  None: it is unknown."""
        return None


class Adapter(Stack):
    """`db` is SQLAlchemy's adapter, which gives an asynchronous driver the DB-API."""

    def execute(self, statement: str, values: Values = ()) -> Result:
        with contextlib.closing(self.db.cursor()) as cursor:
            cursor.execute(statement, values or None)
            return result_of(cursor)


def result_of(cursor: Any) -> Result:
    return Result(cursor.fetchall() if cursor.description else (), cursor.rowcount)


def is_a(thing: object, module: str, name: str = "Connection") -> bool:
    """isinstance() without an import: if `thing` is of that class, its module is loaded."""
    return isinstance(thing, getattr(sys.modules.get(module), name, ()))


@functools.lru_cache  # the search for bad records examines many exceptions
def names_of_bases(kind: Any) -> frozenset[str]:
    return frozenset(base.__name__ for base in kind.__mro__)


def is_named(error: BaseException, *names: str) -> bool:
    """Each driver has classes of its own, but the DB-API prescribes their names."""
    kind: Any = type(error)
    return not names_of_bases(kind).isdisjoint(names)
