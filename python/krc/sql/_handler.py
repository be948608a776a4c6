"""Calls the handler, and checks that its work is in krc's transaction.

A savepoint ends with its transaction, so it shows whether the handler has left that intact.
Releasing it costs a round trip, so where it can, the UPDATE of the rows checks a label instead.
"""

import contextlib
import enum
import inspect
from collections.abc import Callable, Iterator
from typing import Any

from .. import errors
from ._database import BEGIN, CURES, Action, Database
from ._dialects import POSTGRESQL, SET_LABEL, SQLITE
from ._failures import (
    SAFE,
    Cause,
    Doubt,
    TryLater,
    WrongFunction,
    driver_errors,
    has_cause,
    log,
    try_later_in,
)

Work = Callable[[Any], object]

CHECK = Action("check the transaction")
ENDED = (
    "the transaction has ended inside the handler, which must not commit, roll back, close the "
    "connection, use it in a `with`, or ignore a deadlock (in MariaDB and MySQL, CREATE, ALTER and "
    "TRUNCATE commit, too); no record is lost, but those that the handler has committed will repeat"
)
SAVEPOINT = "SAVEPOINT krc_handler"
ROLL_BACK = f"ROLLBACK TO {SAVEPOINT}"
SCHEMA_ROLLS_BACK = "SELECT 1 FROM sqlite_master WHERE sql LIKE '%ROLLBACK%'"
INCOMPLETE_ROLLBACK = 1196  # the warning ER_WARNING_NOT_COMPLETE_ROLLBACK


class Savepoint(enum.Enum):
    ABSENT = enum.auto()
    CLEAN = enum.auto()  # nothing was written since it was set
    USED = enum.auto()  # a call has succeeded since, and only the label checks that so far
    LOST = enum.auto()  # a failed call has taken the whole transaction with it


class Calls:
    """The calls of the program's functions in one transaction.  `check` follows each of them."""

    def __init__(self, database: Database, check: Callable[[], None] | None = None) -> None:
        self.database, self._stack, self._check = database, database.stack, check
        self.savepoint = Savepoint.ABSENT

    def call(
        self, work: Work, is_bad: Callable[[Exception], bool] | None = None
    ) -> Exception | None:
        """If `is_bad` accepts an error, this undoes the work, and returns that error."""
        self._set_savepoint()
        try:
            self._run(work)
        except Exception as error:
            self._recover(error, is_bad)
            return error
        self._verify()
        return None

    def _set_savepoint(self) -> None:
        statement = f"{SAVEPOINT}; {SET_LABEL}" if self._stack.takes_label else SAVEPOINT
        if self.savepoint is Savepoint.ABSENT:
            self.database.command(BEGIN, statement)
        elif self.savepoint is Savepoint.USED:  # the label of the first call may be rolled back
            release_savepoint(self.database, f"; {statement}")

    def _run(self, work: Work) -> None:
        self._stack.before_handler()
        complaint = "a transaction is open: the handler has not returned"
        with self.database.watchdog.watching(None, complaint):
            if (result := work(self._stack.db)) is not None:
                refuse_unfinished(result)
            self._stack.after_handler()
        if self._check:
            self._check()

    def _verify(self) -> None:
        database, stack = self.database, self._stack
        if stack.has_committed():
            raise errors.StateError(ENDED)
        if (swallowed := stack.seen_errors()) and (doubt := database.doubt_about(*swallowed)):
            is_ended = has_committed(database, doubt, *swallowed)
            raise errors.StateError(ENDED) if is_ended else doubt from swallowed[0]
        self.savepoint = Savepoint.USED if stack.can_check_label() else Savepoint.ABSENT
        if self.savepoint is Savepoint.ABSENT:
            release_savepoint(database)

    def _recover(self, error: Exception, is_bad: Callable[[Exception], bool] | None) -> None:
        database, raised = self.database, [error, *self._stack.seen_errors()]
        doubt = database.doubt_about(*raised)
        database.end_tasks()
        if not doubt and (request := try_later_in(error)):
            if has_committed(database, doubt, *raised):
                raise errors.StateError(ENDED) from error
            raise request
        if is_bad and not doubt and is_bad(error):
            self.savepoint = Savepoint.LOST if database.is_closed else self._undo(error)
            return
        if has_committed(database, doubt, *raised):
            log.error("%s", ENDED)
        elif doubt or isinstance(error, errors.RegistryDownError):
            raise doubt or Doubt(error) from error
        if has_cause(error, Cause.POOLER):
            log.error("a prepared statement of the handler has failed; %s", CURES[Cause.POOLER])
        raise error

    def _undo(self, error: Exception) -> Savepoint:
        try:
            self._stack.undo_handler()
            self._stack.command(ROLL_BACK)
        except errors.Error:
            raise
        except Exception as failure:
            self.database.raise_if_temporary(failure)
            if not self._has_rolled_back(error):
                raise errors.StateError(ENDED) from error
            return Savepoint.LOST
        return Savepoint.CLEAN

    def _has_rolled_back(self, error: Exception) -> bool:
        """The savepoint is gone.  After a commit, another call would save records twice."""
        if (is_committed := self._stack.has_committed()) is not None:
            return not is_committed
        if self.database.dialect is not SQLITE or not has_cause(error, Cause.DUPLICATE):
            return False
        return bool(self.database.execute(CHECK, SCHEMA_ROLLS_BACK).rows)


def call_handler(database: Database, work: Work) -> None:
    Calls(database).call(work)


def refuse_unfinished(result: object) -> None:
    if isinstance(result, TryLater) or result is TryLater:
        raise errors.StateError(
            f"the handler or on_bad has returned TryLater: use `raise` instead of `return`; {SAFE}"
        )
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        cure = "use run_async(), and await it" if inspect.isawaitable(result) else "remove `yield`"
        raise WrongFunction(
            f"the handler has returned a {type(result).__name__}, and so has not done its work: "
            f"{cure}; {SAFE}"
        )


def succeeds(database: Database, statement: str) -> bool:
    try:
        database.stack.execute(statement)
    except Exception:
        return False
    return True


def has_committed(database: Database, doubt: Doubt | None, *raised: BaseException) -> bool:
    """Whether a failed handler seems to have committed, so that it must not be called again."""
    if (known := database.stack.has_committed()) is not None:
        return known
    if database.is_closed or (doubt and doubt.cause is Cause.CONNECTION):
        return False
    if database.dialect is not POSTGRESQL and any(driver_errors(*raised)):
        return False  # some errors roll the whole transaction back, with its savepoint
    has_rolled_back = doubt is not None and succeeds(database, "SELECT 1")
    if succeeds(database, ROLL_BACK) or database.stack.is_lost():
        return False
    if has_rolled_back:  # as pandas does after any error
        log.warning(
            "the handler has rolled back after an error, so krc cannot check that it had committed "
            "nothing before: leave the rollback to krc"
        )
    return not has_rolled_back


def release_savepoint(database: Database, more: str = "") -> None:
    try:
        database.stack.command(f"RELEASE {SAVEPOINT}{more}")
    except Exception as error:
        database.raise_if_temporary(error)
        if not succeeds(database, ROLL_BACK):
            raise errors.StateError(ENDED) from error
        raise errors.StateError(
            "the handler has ignored a database error that aborted the transaction: let the "
            f"error pass, or return to a savepoint of your own; {SAFE}"
        ) from error


def refuse_lasting_changes(database: Database, suspects: list[str]) -> None:
    """The server warns at any rollback if the transaction has changed a table such as MyISAM's."""
    for statement in "SAVEPOINT krc_probe", "ROLLBACK TO SAVEPOINT krc_probe", "SHOW WARNINGS":
        result = database.execute(CHECK, statement)
    if any(code == INCOMPLETE_ROLLBACK for _, code, _ in result.rows):
        raise errors.StateError(
            "the handler has changed a table without transactions, so records will repeat in "
            f"it: use ENGINE=InnoDB for {', '.join(suspects)}"
        )


class Probation:
    """In a group's first run, it warns of a handler that seems to write on another connection."""

    EMPTY_MAX = 3  # transactions in a row
    PROOFS = 20  # after this many that have written, the question is not worth its round trips

    def __init__(self, is_first_run: bool) -> None:
        self._proofs_left, self._empty = self.PROOFS if is_first_run else 0, 0

    def call(self, database: Database, work: Work) -> None:
        with self.watching(database):
            call_handler(database, work)

    @contextlib.contextmanager
    def watching(self, database: Database) -> Iterator[None]:
        if not self._proofs_left:
            yield
            return
        # PostgreSQL counts in each transaction anew, and a query would take its snapshot early.
        before = 0 if database.dialect is POSTGRESQL else count_writes(database)
        yield
        if count_writes(database) > before:
            self._proofs_left, self._empty = self._proofs_left - 1, 0
            return
        self._empty += 1
        if self._empty == self.EMPTY_MAX:
            self._proofs_left = 0
            log.warning(
                "the handler has written nothing through `db` in three transactions in a row. Only "
                "writes through `db` count once, and others repeat after a crash: let connect() "
                "return the Session or the connection that the handler uses. If the handler only "
                "filters these records out, all is well. This warning does not come again"
            )


def count_writes(database: Database) -> int:
    return sum(int(row[-1]) for row in database.execute(CHECK, database.dialect.count_writes).rows)
