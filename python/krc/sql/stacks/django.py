"""Django's connection.  Each transaction is an `atomic` block."""

import contextlib
import importlib
from collections.abc import Callable, Sequence
from typing import Any

from ... import errors
from .._failures import SAFE
from .base import Result, Stack, Values
from .drivers import driver_of


class Django(Stack):
    def __init__(self, db: Any) -> None:
        super().__init__(db)
        if db.in_atomic_block:
            raise errors.StateError(
                "run() cannot commit inside an atomic block: call it outside, and test it in a "
                "TransactionTestCase"
            )
        db.ensure_connection()
        self._driver = driver_of(db.connection)
        self.family, self.placeholder = self._driver.family, self._driver.placeholder
        self._atomic = importlib.import_module("django.db.transaction").atomic
        self._block = contextlib.ExitStack()
        self._errors: list[BaseException] = []
        self._hooks: list[object] = []

    def prepare(self) -> None:
        if not self.db.get_autocommit():  # `atomic` would only set a savepoint
            self.db.commit()
            self.db.set_autocommit(True)

    def execute(self, statement: str, values: Values = ()) -> Result:
        if self.db.connection is not self._driver.db:  # a pool may have lent it to somebody else
            raise errors.StateError("Django has closed the connection")
        return self._driver.execute(statement, values)

    def begin(self) -> None:
        self._errors = []
        self._block.enter_context(self._atomic(self.db.alias))
        self._block.enter_context(self.db.execute_wrapper(self._note_error))

    def _note_error(self, execute: Callable[..., object], *arguments: object) -> object:
        try:
            return execute(*arguments)
        except Exception as error:
            self._errors.append(error)
            raise

    def after_handler(self) -> None:
        if self.db.closed_in_transaction:
            raise errors.StateError(
                "the handler has closed the connection: remove its call of close() or "
                f"close_old_connections(), because krc reconnects by itself; {SAFE}"
            )
        if self.db.needs_rollback:
            raise errors.StateError(
                "the handler has ignored a database error, or called set_rollback(), so Django "
                f"cannot commit: do that only with an atomic block of your own; {SAFE}"
            )

    def commit(self) -> None:
        """The driver ends each transaction first.  After a failure inside `atomic`, Django would
        reconnect at once, and so keep stop() waiting for a frozen server."""
        self._driver.commit()
        self._hooks, self.db.run_on_commit = self.db.run_on_commit, []
        self._block.close()

    def after_commit(self) -> None:
        self.db.run_on_commit, self._hooks = self._hooks, []
        self.db.run_and_clear_commit_hooks()

    def rollback(self) -> None:
        if self.db.in_atomic_block and not self.db.closed_in_transaction:
            self.db.set_rollback(True)
            self._driver.rollback()
        self._block.close()

    def close(self, is_reusable: bool) -> None:
        with self._block, contextlib.closing(self.db):  # the block is open if a rollback has failed
            is_ours = self.db.connection is self._driver.db
            if not is_reusable and is_ours and self.family == "postgresql":
                self._driver.db.close()  # or Django's pool would keep it

    def is_lost(self) -> bool:
        if self.db.closed_in_transaction:
            return False
        return self.db.connection is not self._driver.db or self._driver.is_lost()

    def fileno(self) -> int:
        return self._driver.fileno()

    def seen_errors(self) -> Sequence[BaseException]:
        return self._errors

    def has_committed(self) -> bool | None:
        return False if self.db.closed_in_transaction else None
