"""Calls the handler, and checks that its work is in krc's transaction.

A savepoint ends with its transaction, so it shows whether the handler has left that intact.
Releasing it costs a round trip, so where it can, the UPDATE of the rows checks a label instead.
"""

import inspect
from collections.abc import Callable
from typing import Any

from .. import errors
from ._database import BEGIN, CURES, Action, Database
from ._dialects import POSTGRESQL, SET_LABEL
from ._failures import SAFE, Cause, Doubt, driver_errors, has_cause, log

Work = Callable[[Any], object]

CHECK = Action("check the transaction")
ENDED = (
    "the transaction has ended inside the handler, which must not commit, roll back, close the "
    "connection, use it in a `with`, or ignore a deadlock (in MariaDB and MySQL, CREATE, ALTER and "
    "TRUNCATE commit, too); no record is lost, but those that the handler has committed will repeat"
)
SAVEPOINT = "SAVEPOINT krc_handler"
ROLL_BACK = f"ROLLBACK TO {SAVEPOINT}"
INCOMPLETE_ROLLBACK = 1196  # the warning ER_WARNING_NOT_COMPLETE_ROLLBACK


def call_handler(database: Database, work: Work) -> None:
    stack = database.stack
    database.command(BEGIN, f"{SAVEPOINT}; {SET_LABEL}" if stack.takes_label else SAVEPOINT)
    try:
        with database.watchdog.watching(
            None, "a transaction is open: the handler has not returned"
        ):
            if (result := work(stack.db)) is not None:
                refuse_unfinished(result)
            stack.after_handler()
    except Exception as error:
        if doubt := examine(database, error, *stack.seen_errors()):
            raise doubt from error
        if has_cause(error, Cause.POOLER):
            log.error("a prepared statement of the handler has failed; %s", CURES[Cause.POOLER])
        raise
    if stack.has_committed():
        raise errors.StateError(ENDED)
    if (swallowed := stack.seen_errors()) and database.doubt_about(*swallowed):
        raise examine(database, *swallowed) or errors.StateError(ENDED) from swallowed[0]
    if not stack.can_check_label():
        release_savepoint(database)


def refuse_unfinished(result: object) -> None:
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        cure = "use run_async(), and await it" if inspect.isawaitable(result) else "remove `yield`"
        raise TypeError(
            f"the handler has returned a {type(result).__name__}, and so has not done its work: "
            f"{cure}; {SAFE}"
        )


def succeeds(database: Database, statement: str) -> bool:
    try:
        database.stack.execute(statement)
    except Exception:
        return False
    return True


def examine(database: Database, *raised: BaseException) -> Doubt | None:
    """Returns a Doubt if it is safe and useful to call a failed handler again."""
    has_committed = database.stack.has_committed()
    if has_committed is None:
        has_committed = seems_committed(database, *raised)
    if has_committed:
        log.error("%s", ENDED)
        return None
    doubt = database.doubt_about(*raised)
    if doubt is None and isinstance(raised[0], errors.RegistryDownError):
        return Doubt(raised[0])
    return doubt


def seems_committed(database: Database, *raised: BaseException) -> bool:
    doubt = database.doubt_about(*raised)
    if doubt and doubt.cause is Cause.CONNECTION:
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


def release_savepoint(database: Database) -> None:
    try:
        database.stack.command(f"RELEASE {SAVEPOINT}")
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
        if not self._proofs_left:
            return call_handler(database, work)
        # PostgreSQL counts in each transaction anew, and a query would take its snapshot early.
        before = 0 if database.dialect is POSTGRESQL else count_writes(database)
        call_handler(database, work)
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
