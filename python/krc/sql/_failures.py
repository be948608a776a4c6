"""Tells what a database's error means, whichever driver raised it and whoever has wrapped it."""

import enum
import logging
import traceback
from collections.abc import Iterator

log = logging.getLogger("krc")

SAFE = "no record is lost or saved twice"
DRIVERS = "sqlite3", "psycopg", "psycopg2", "asyncpg", "pymysql", "MySQLdb"


class Cause(enum.Enum):
    OTHER = enum.auto()
    CONFLICT = enum.auto()  # a deadlock, a serialization failure, or a timeout
    CONNECTION = enum.auto()  # it is lost, or leads to a server that is now a standby
    DUPLICATE = enum.auto()  # a violated constraint, or a table that was created meanwhile
    DENIED = enum.auto()
    NO_TABLE = enum.auto()
    NO_COLUMN = enum.auto()
    POOLER = enum.auto()  # a prepared statement is in another session of the server


TEMPORARY = Cause.CONNECTION, Cause.CONFLICT

CAUSES: dict[object, Cause] = {
    # PostgreSQL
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
    # MariaDB and MySQL
    1020: Cause.CONFLICT,  # ER_CHECKREAD, with innodb_snapshot_isolation
    1205: Cause.CONFLICT,  # ER_LOCK_WAIT_TIMEOUT
    1213: Cause.CONFLICT,  # ER_LOCK_DEADLOCK
    1317: Cause.CONFLICT,  # ER_QUERY_INTERRUPTED
    1969: Cause.CONFLICT,  # MariaDB's ER_STATEMENT_TIMEOUT
    3024: Cause.CONFLICT,  # MySQL's ER_QUERY_TIMEOUT
    3572: Cause.CONFLICT,  # MySQL's ER_LOCK_NOWAIT
    1053: Cause.CONNECTION,  # ER_SERVER_SHUTDOWN
    1290: Cause.CONNECTION,  # ER_OPTION_PREVENTS_STATEMENT, with read_only
    1927: Cause.CONNECTION,  # MariaDB's ER_CONNECTION_KILLED
    4031: Cause.CONNECTION,  # MySQL's ER_CLIENT_INTERACTION_TIMEOUT
    1044: Cause.DENIED,  # ER_DBACCESS_DENIED_ERROR
    1142: Cause.DENIED,  # ER_TABLEACCESS_DENIED_ERROR
    1143: Cause.DENIED,  # ER_COLUMNACCESS_DENIED_ERROR
    1146: Cause.NO_TABLE,  # ER_NO_SUCH_TABLE
    1054: Cause.NO_COLUMN,  # ER_BAD_FIELD_ERROR
}
SQLITE_CAUSES = {  # by their messages, because Python 3.10 has no codes
    " is locked": Cause.CONFLICT,
    "no such table": Cause.NO_TABLE,
    "no such column": Cause.NO_COLUMN,
    "has no column": Cause.NO_COLUMN,
}


class Doubt(Exception):
    """A transaction has failed, or its outcome is unknown.  The rows say where to try again."""

    def __init__(self, why: object, cause: Cause = Cause.OTHER) -> None:
        super().__init__(first_line(why))
        self.cause = cause


class Overtaken(Doubt):
    """Another member or an operator has changed the rows, which is no failure."""


def first_line(why: object) -> str:
    return str(why).strip().partition("\n")[0] or type(why).__name__


def is_named(error: BaseException, *names: str) -> bool:
    """Each driver has classes of its own, but the DB-API prescribes their names."""
    return any(kind.__name__ in names for kind in type(error).__mro__)


def driver_that_raised(error: BaseException) -> str | None:
    modules = [kind.__module__ for kind in type(error).__mro__]
    if is_named(error, "ConnectionError", "TimeoutError"):  # asyncpg does not wrap these
        frames = traceback.walk_tb(error.__traceback__)
        modules = [frame.f_globals.get("__name__", "") for frame, _ in frames]
    return next((name for it in modules if (name := it.partition(".")[0]) in DRIVERS), None)


def driver_errors(*errors: BaseException) -> Iterator[BaseException]:
    """Yields the drivers' exceptions among these, and among all that have led to them."""
    left: list[object] = list(errors)
    seen = set()
    while left:
        if not isinstance(error := left.pop(0), BaseException) or id(error) in seen:
            continue
        seen.add(id(error))
        if driver_that_raised(error):
            yield error
        left += getattr(error, "orig", None), error.__cause__
        left += [] if error.__suppress_context__ else [error.__context__]
        left += getattr(error, "exceptions", ()) if is_named(error, "BaseExceptionGroup") else ()


def cause_of(error: BaseException) -> Cause:
    """`error` is one of driver_errors()."""
    if is_named(error, "IntegrityError", "IntegrityConstraintViolationError"):
        return Cause.DUPLICATE
    if is_named(error, "ConnectionError", "TimeoutError", "InternalClientError"):
        return Cause.CONNECTION  # asyncpg raises the last one if an idle session was ended
    match driver_that_raised(error):
        case "sqlite3":
            causes = (cause for words, cause in SQLITE_CAUSES.items() if words in str(error))
            return next(causes, Cause.OTHER)
        case "pymysql" | "MySQLdb":
            code = error.args[0] if error.args else None
        case _:
            code = getattr(error, "sqlstate", None) or getattr(error, "pgcode", None)
    return CAUSES.get(code, Cause.OTHER)


def has_cause(error: BaseException, cause: Cause) -> bool:
    if isinstance(error, Doubt):
        return error.cause is cause
    return cause in map(cause_of, driver_errors(error))
