"""Django's connection.  Each transaction is an `atomic` block."""

import contextlib
import importlib
from collections.abc import Callable, Sequence
from typing import Any

from ... import errors
from .._log import SAFE, log
from .base import Result, Stack, Values
from .library import Library, stack_of

RECONNECTED = (
    "the handler has called connect(), which would write outside krc's transaction: remove that "
    "call, because krc reconnects by itself, and catch database errors only around an atomic "
    f"block; {SAFE}"
)


class Django(Stack):
    def __init__(self, db: Any) -> None:
        super().__init__(db)
        if db.in_atomic_block:
            raise errors.StateError(
                "run() cannot commit inside an atomic block: call it outside, and test it in a "
                "TransactionTestCase"
            )
        db.ensure_connection()
        self._driver = stack_of(db.connection)
        self.family, self.placeholder = self._driver.family, self._driver.placeholder
        self._atomic = importlib.import_module("django.db.transaction").atomic
        self._block = contextlib.ExitStack()
        self._errors: list[BaseException] = []
        self._hooks: list[object] = []
        self._earlier_hooks = 0  # from before the present call of the handler

    def prepare(self) -> None:
        if not self.db.get_autocommit():  # `atomic` would only set a savepoint
            self.db.commit()
            self.db.set_autocommit(True)

    def execute(self, statement: str, values: Values = ()) -> Result:
        if self.db.connection is not self._driver.db:  # a pool may have lent it to somebody else
            raise errors.StateError("Django has closed the connection")
        return self._driver.execute(statement, values)

    def begin(self) -> None:
        self._block.enter_context(self._atomic(self.db.alias))
        self._block.enter_context(self.db.execute_wrapper(self._note_error))
        self.db.connect = self._refuse_to_connect
        self._block.callback(delattr, self.db, "connect")

    def _refuse_to_connect(self) -> None:
        """Django's connect() would forget the atomic block, and turn autocommit on."""
        lost = self.db.Database.InterfaceError("the connection is lost")
        self._errors.append(lost if self.is_lost() else errors.StateError(RECONNECTED))
        raise self._errors[-1]

    def _note_error(self, execute: Callable[..., object], *arguments: object) -> object:
        try:
            return execute(*arguments)
        except Exception as error:
            self._errors.append(error)
            raise

    def before_handler(self) -> None:
        self._errors, self._earlier_hooks = [], len(self.db.run_on_commit)

    def undo_handler(self) -> None:
        self._refuse_other_connections()
        self.db.set_rollback(False)
        del self.db.run_on_commit[self._earlier_hooks :]

    def _refuse_other_connections(self) -> None:
        if self.db.closed_in_transaction:
            raise errors.StateError(
                "the handler has closed the connection: remove its call of close() or "
                f"close_old_connections(), because krc reconnects by itself; {SAFE}"
            )
        if any(isinstance(error, errors.StateError) for error in self._errors):
            raise errors.StateError(RECONNECTED)

    def after_handler(self) -> None:
        self._refuse_other_connections()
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
        """Django stops at a hook that fails, but here the later hooks belong to other records."""
        hooks, self._hooks, failures = self._hooks, [], []
        for hook in hooks:
            self.db.run_on_commit = [hook]
            try:
                self.db.run_and_clear_commit_hooks()
            except Exception as error:
                failures.append(error)
        if len(failures) > 1:
            log.error("%d on_commit hooks have failed; run() raises the first error", len(failures))
        if failures:
            raise failures[0]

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


Library(
    "django",
    "Django",
    oldest="4.2",
    open=lambda db, _: Django(db) if hasattr(db, "in_atomic_block") else None,  # it may be a proxy
).register()
