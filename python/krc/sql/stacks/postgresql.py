"""What the drivers of PostgreSQL share: the server's errors, and returning to a pool."""

import threading
import weakref
from collections.abc import Callable
from typing import Any

from .base import is_named
from .library import Cause

IDLE, IN_TRANSACTION = 0, 2  # libpq's PQTRANS_IDLE and PQTRANS_INTRANS

CAUSES = {
    "40001": Cause.CONFLICT,  # serialization_failure
    "40P01": Cause.CONFLICT,  # deadlock_detected
    "55P03": Cause.CONFLICT,  # lock_not_available
    "57014": Cause.CONFLICT,  # query_canceled, by statement_timeout
    "25006": Cause.CONNECTION,  # read_only_sql_transaction
    "42P07": Cause.DUPLICATE,  # duplicate_table
    "42710": Cause.DUPLICATE,  # duplicate_object
    "42501": Cause.DENIED,  # insufficient_privilege
    "42P01": Cause.NO_TABLE,  # undefined_table
    "42703": Cause.NO_COLUMN,  # undefined_column
    "42P05": Cause.POOLER,  # duplicate_prepared_statement
    "26000": Cause.POOLER,  # invalid_sql_statement_name
    "42804": Cause.BAD_DATA,  # datatype_mismatch, such as a bool for an integer
    "44000": Cause.BAD_DATA,  # with_check_option_violation, of a view
    "2200H": Cause.EXHAUSTED,  # sequence_generator_limit_exceeded
    "P0001": Cause.TRIGGER,  # raise_exception
    "54000": Cause.BAD_DATA,  # program_limit_exceeded, such as a value too long for an index
    "54001": Cause.BAD_DATA,  # statement_too_complex, such as JSON that is nested too deeply
}


def cause_of_state(sqlstate: str | None, server_function: str | None) -> Cause:
    """After ALTER TABLE, the server may reject a cached statement, which the drivers then drop."""
    if (sqlstate, server_function) == ("0A000", "RevalidateCachedQuery"):
        return Cause.CONFLICT
    return CAUSES.get(sqlstate or "", Cause.OTHER)


def sqlstate_of(error: BaseException) -> str | None:
    return getattr(error, "sqlstate", None) or getattr(error, "pgcode", None)


def is_collision(error: BaseException) -> bool:
    return sqlstate_of(error) in ("40001", "40P01")


def cause_in_psycopg(error: BaseException) -> Cause:
    """For psycopg 3 and 2."""
    sqlstate = sqlstate_of(error)
    if not sqlstate and is_named(error, "ProgrammingError") and " adapt type " in str(error):
        return Cause.BAD_DATA
    return cause_of_state(sqlstate, getattr(getattr(error, "diag", None), "source_function", None))


class ReturnFilter:
    """Stands in for the method through which a pool takes connections back.  krc cannot know
    whether the program will return a connection, too, and the pool would reject that."""

    installing = threading.Lock()

    def __init__(self, take_back: Callable[..., object], instead: Callable[[Any], object]) -> None:
        self._take_back, self._instead = take_back, instead
        self.returned: weakref.WeakSet[Any] = weakref.WeakSet()

    def __call__(self, conn: object, *arguments: object, **named: object) -> object:
        if conn in self.returned:
            return self._instead(conn)
        return self._take_back(conn, *arguments, **named)


def divert_return(db: object, pool: object, method: str, instead: Callable[[Any], object]) -> None:
    """The pool must never lend `db` again."""
    with ReturnFilter.installing:
        if not isinstance(found := getattr(pool, method), ReturnFilter):
            setattr(pool, method, found := ReturnFilter(found, instead))
        found.returned.add(db)
