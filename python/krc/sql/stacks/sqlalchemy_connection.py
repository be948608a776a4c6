"""SQLAlchemy's Connection.  krc's own statements go directly to the driver inside it."""

from collections.abc import Callable, Sequence
from typing import Any

from ... import errors
from .._log import Warnings
from .base import Result, Stack, Values
from .sqlalchemy_events import Observer
from .sqlalchemy_strays import StrayWrites

OUTER_TRANSACTION = (
    "run() cannot commit inside a transaction that the program has begun: call it outside, and "
    "give a test a database of its own, or empty the tables afterwards, also krc_checkpoints. If "
    "a statement that sets the connection up has begun it, call commit() after that statement"
)


class Connection(Stack):
    def __init__(self, connection: Any, driver_of: Callable[[Any], Stack]) -> None:
        if connection.in_transaction():  # it stays open, so that its owner can roll back
            raise errors.StateError(OUTER_TRANSACTION)
        super().__init__(connection)
        self._connection = connection
        try:
            self._driver = driver_of(connection.connection.dbapi_connection)
        except TypeError:
            connection.close()
            raise
        self.family, self.placeholder = self._driver.family, self._driver.placeholder
        self._observer = Observer(connection)
        self._strays = StrayWrites(connection)

    def use_warnings(self, warnings: Warnings) -> None:
        self._warnings = self._strays.warnings = warnings

    def prepare(self) -> None:
        self._driver.prepare()

    def execute(self, statement: str, values: Values = ()) -> Result:
        if self._connection.closed:  # the pool may have lent the driver's connection again
            raise errors.StateError("SQLAlchemy has closed the connection")
        return self._driver.execute(statement, values)

    def begin(self) -> None:
        self._observer.begin()
        self._connection.begin()
        self._driver.begin()
        self._strays.start()

    def forget_statements(self) -> None:
        self._driver.forget_statements()

    def before_handler(self) -> None:
        self._observer.before_handler()

    def undo_handler(self) -> None:
        self._observer.forget_abandoned()
        while savepoint := self._connection.get_nested_transaction():
            savepoint.rollback()

    def after_handler(self) -> None:
        self._observer.refuse_lost_changes()

    def commit(self) -> None:
        self._strays.stop()
        self._connection.commit()
        if self.family == "sqlite":  # SQLAlchemy does not know of the explicit BEGIN
            self._driver.commit()

    def rollback(self) -> None:
        self._strays.stop()
        self._observer.forget_abandoned()
        self._connection.rollback()
        if not self._connection.closed:
            self._driver.rollback()  # one of krc's statements may have begun a transaction

    def close(self, is_reusable: bool) -> None:
        self._strays.stop()
        self._observer.close()
        if self.family != "sqlite":
            self._connection.invalidate()  # its pool must not hand out the changed settings
        self._connection.close()

    def is_lost(self) -> bool:
        if self._observer.has_disconnected or self._connection.invalidated:
            return True
        return not self._connection.closed and self._driver.is_lost()

    def fileno(self) -> int:
        return self._driver.fileno()

    def seen_errors(self) -> Sequence[BaseException]:
        """A handler may recover with a savepoint of its own, as on a plain connection."""
        return self._observer.errors if self._observer.has_committed is False else ()

    def has_committed(self) -> bool | None:
        return self._observer.has_committed
