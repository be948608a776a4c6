"""Runs krc's statements and transactions on a stack, and turns each failure into Doubt, if it may
pass, or else into an error that names its cure."""

import contextlib
from collections.abc import Callable, Iterator
from typing import NamedTuple, NoReturn

from .. import errors
from ._dialects import DIALECTS, Statement, mariadb_or_mysql
from ._failures import SAFE, TEMPORARY, Cause, Doubt, cause_of, driver_errors, first_line
from ._watchdog import Watchdog, shut_down
from .stacks.base import Result, Stack, is_named

CURES: dict[Cause | None, str] = {
    Cause.NO_TABLE: "restore the table with its rows, and keep your migrations from dropping it",
    Cause.NO_COLUMN: "give the table the columns of krc.sql.schema()",
    Cause.POOLER: "behind a pooler, turn prepared statements off: prepare_threshold=None in "
    "psycopg; statement_cache_size=0 in asyncpg, and under SQLAlchemy also "
    "prepared_statement_cache_size=0",
}


class Action(NamedTuple):
    what: str  # it follows "cannot"
    if_denied: str = ""


BEGIN = Action("begin a transaction")
SET_UP = Action("set up the connection")


def string(value: str | bytes | None) -> str:
    return value.decode() if isinstance(value, bytes) else value or ""


class Database:
    def __init__(
        self, stack: Stack, watchdog: Watchdog, wait_for_tasks: Callable[[], bool] | None = None
    ) -> None:
        self.stack, self.watchdog, self._wait_for_tasks = stack, watchdog, wait_for_tasks
        self.dialect = DIALECTS[stack.family]
        # The qualified names of krc's tables, because a handler may change the search path.
        self.tables: dict[str, str] = {}
        self.is_closed = False
        self._statements: dict[str, Statement] = {}
        self._has_changed_settings = False

    def prepare(self) -> None:
        with self.watchdog.watching(self.stack):
            self._end(self.stack.prepare, SET_UP)
        if self.stack.family == "mysql":
            with self.transaction(writes=False):
                [(version,)] = self.execute(SET_UP, "SELECT VERSION()").rows
            self.dialect = mariadb_or_mysql(string(version))

    def close(self, is_reusable: bool) -> None:
        if not self.is_closed:
            self.is_closed = True
            with contextlib.suppress(Exception), self.watchdog.watching(self.stack):
                self.stack.close(is_reusable)  # it may be broken, or closed already

    def end_tasks(self) -> None:
        """Waits for the tasks that the handler has left running, or else closes the connection."""
        if self._wait_for_tasks and not self._wait_for_tasks():
            self.is_closed = True
            shut_down(self.stack)
            with contextlib.suppress(Exception):
                self.stack.revoke()

    # ---- Failures

    def doubt_about(self, *raised: BaseException) -> Doubt | None:
        """Returns a Doubt if a temporary failure of the database has led to one of these."""
        found = list(driver_errors(*raised))
        if found and self.stack.is_lost():
            return Doubt(found[0], Cause.CONNECTION)
        doubts = (Doubt(it, cause) for cause in TEMPORARY for it in found if cause_of(it) is cause)
        return next(doubts, None)

    def raise_if_temporary(self, error: Exception) -> None:
        """For an error of krc's own call."""
        if self.stack.is_lost():
            raise Doubt(error, Cause.CONNECTION) from error
        if doubt := self.doubt_about(error):
            raise doubt from error

    def _fail(self, action: Action, error: Exception) -> NoReturn:
        self.raise_if_temporary(error)
        cause = next(map(cause_of, driver_errors(error)), None)
        if cause is Cause.DUPLICATE:  # another member was first
            raise Doubt(error, cause) from error
        cure = action.if_denied if cause is Cause.DENIED else CURES.get(cause)
        message = f"cannot {action.what}: {first_line(error)}; {SAFE}"
        raise errors.StoreError(f"{message}; {cure}" if cure else message) from error

    # ---- Statements and transactions

    def execute(self, action: Action, template: str, **values: object) -> Result:
        if (statement := self._statements.get(template)) is None:
            statement = self.dialect.statement(template, self.tables, self.stack.placeholder)
            self._statements[template] = statement
        parameters = tuple([values[name] for name in statement.parameters])
        try:
            return self.stack.execute(statement.text, parameters)
        except Exception as error:
            self._fail(action, error)

    def command(self, action: Action, statement: str) -> None:
        try:
            self.stack.command(statement)
        except Exception as error:
            self._fail(action, error)

    def before_update(self) -> None:
        """Gives the rest of this transaction the settings that an UPDATE of checkpoints needs."""
        if self.dialect.before_update and not self._has_changed_settings:
            self.execute(Action("limit the transaction's idle time"), self.dialect.before_update)
            self._has_changed_settings = True

    def _restore_settings(self) -> None:
        if self._has_changed_settings:
            self._has_changed_settings = False
            self.execute(Action("restore the session's settings"), self.dialect.after_transaction)

    @contextlib.contextmanager
    def transaction(self, writes: bool = True) -> Iterator[None]:
        with self.watchdog.watching(self.stack):
            try:
                self._begin()
                yield
                self._end(self.stack.commit if writes else self.stack.rollback, Action("commit"))
                self._restore_settings()
            except BaseException as error:
                self._abandon(error)
                raise

    def _begin(self) -> None:
        if self.is_closed:
            raise Doubt("the connection has failed during a rollback", Cause.CONNECTION)
        try:
            self.stack.begin()
        except Exception as error:
            self._fail(BEGIN, error)

    def _end(self, end: Callable[[], None], action: Action) -> None:
        try:
            end()
        except Exception as error:
            self.raise_if_temporary(error)
            if is_named(error, "OperationalError", "InterfaceError", "OSError"):
                raise Doubt(error, Cause.CONNECTION) from error
            raise errors.StoreError(f"cannot {action.what}: {first_line(error)}; {SAFE}") from error

    def _abandon(self, error: BaseException) -> None:
        self.end_tasks()
        if self.is_closed:
            return
        is_unusable = isinstance(error, Doubt) and error.cause is Cause.CONNECTION
        if is_unusable and not self.stack.is_lost():
            shut_down(self.stack)  # a ROLLBACK could wait for a server that has just timed out
        try:
            self.stack.rollback()
            self._restore_settings()
        except Exception:
            self.close(is_reusable=False)  # nothing may commit what is left of the transaction
