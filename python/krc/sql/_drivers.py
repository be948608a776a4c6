"""What the database drivers do differently.  krc imports none of them: the application has."""

import contextlib
import enum
import sys
from typing import Any, ClassVar

from ._dialects import (
    FROZEN_SECONDS,
    MARIADB,
    MARK_TRANSACTION,
    POSTGRESQL,
    SAVEPOINT,
    SQLITE,
    Dialect,
)

IN_TRANSACTION = 2  # libpq's PQTRANS_INTRANS: one is open, and has not failed


class Cause(enum.Enum):
    OTHER = enum.auto()
    CONFLICT = enum.auto()  # a deadlock, a lock's timeout or a serialization failure
    DUPLICATE = enum.auto()  # a violated constraint, or a table that was created meanwhile
    CONNECTION = enum.auto()  # it is lost, or leads to a server that is now a standby


class Driver:
    """Wraps the connection `raw`.  `outer` is SQLAlchemy's Connection around it, or None."""

    module: ClassVar[str]
    dialect: ClassVar[Dialect]
    causes: ClassVar[dict[object, Cause]]  # by the result of code_of
    errors_keep_savepoints = False
    before_handler = SAVEPOINT

    def __init__(self, raw: Any, outer: Any) -> None:
        self.raw, self.outer = raw, outer
        self.connection = raw if outer is None else outer  # the handler gets this one
        self.api: Any = sys.modules[self.module]

    def end_autocommit(self) -> None:
        self.raw.autocommit = False

    def cursor(self) -> Any:
        """Returns a cursor whose rows are tuples, whatever the application has chosen."""
        raise NotImplementedError

    def code_of(self, error: Any) -> object:
        raise NotImplementedError

    def is_lost(self) -> bool:
        """Whether the connection has broken, which is not so if the program has closed it."""
        raise NotImplementedError

    def own_error(self, error: BaseException) -> Any:
        """Returns the driver's exception, also from inside SQLAlchemy's; or None."""
        inner = getattr(error, "orig", error)
        return inner if isinstance(inner, self.api.Error) else None

    def cause_of(self, error: BaseException) -> Cause:
        if (own := self.own_error(error)) is None:
            return Cause.OTHER
        if self.is_lost() or (self.outer is not None and self.outer.invalidated):
            return Cause.CONNECTION
        if isinstance(own, self.api.IntegrityError):
            return Cause.DUPLICATE
        return self.causes.get(self.code_of(own), Cause.OTHER)

    def begin(self, expects_conflict: bool) -> None:
        if self.outer is not None:
            self.outer.begin()

    def command(self, cursor: Any, statement: str) -> None:
        """Runs a statement of the transaction that has neither parameters nor rows."""
        cursor.execute(statement)

    def can_check_mark(self) -> bool:
        """Whether a statement with IS_MARKED can run now.  It does not ask the server."""
        return False

    def limit_idle_time(self) -> None:
        """Applies FROZEN_SECONDS to this transaction, if the dialect's UPDATE cannot."""

    def commit(self) -> None:
        self.connection.commit()

    def rollback(self) -> None:
        self.connection.rollback()
        if self.outer is not None:  # SQLAlchemy does not see krc's own statements
            self.raw.rollback()

    def close(self) -> None:
        with contextlib.suppress(Exception):  # it may be broken, or closed already
            if self.outer is not None and self.dialect is not SQLITE:
                self.outer.invalidate()  # its pool must not hand out the changed settings
            self.connection.close()


class Sqlite(Driver):
    """Explicit statements work with every value of `isolation_level` and `autocommit`."""

    module, dialect = "sqlite3", SQLITE
    causes = {"locked": Cause.CONFLICT}

    def end_autocommit(self) -> None:
        pass

    def cursor(self) -> Any:
        cursor = self.raw.cursor()
        cursor.row_factory = None
        return cursor

    def code_of(self, error: Any) -> object:
        return "locked" if " is locked" in str(error) else None  # Python 3.10 has no codes

    def is_lost(self) -> bool:
        return False

    def begin(self, expects_conflict: bool) -> None:
        """A transaction that has read cannot wait for the write lock, so it may take that first."""
        super().begin(expects_conflict)
        if not self.raw.in_transaction:
            self.raw.execute("BEGIN IMMEDIATE" if expects_conflict else "BEGIN")

    def commit(self) -> None:
        super().commit()
        self._end_with("COMMIT")

    def rollback(self) -> None:
        super().rollback()
        self._end_with("ROLLBACK")

    def _end_with(self, statement: str) -> None:
        if getattr(self.raw, "autocommit", None) is True and self.raw.in_transaction:
            self.raw.execute(statement)  # commit() and rollback() do nothing in this mode


class Postgres(Driver):
    dialect = POSTGRESQL
    errors_keep_savepoints = True
    before_handler = f"{SAVEPOINT}; {MARK_TRANSACTION}"
    causes = {
        "40001": Cause.CONFLICT,  # serialization_failure
        "40P01": Cause.CONFLICT,  # deadlock_detected
        "55P03": Cause.CONFLICT,  # lock_not_available
        "42P07": Cause.DUPLICATE,  # duplicate_table
        "42710": Cause.DUPLICATE,  # duplicate_object
        "25006": Cause.CONNECTION,  # read_only_sql_transaction
    }


class Psycopg(Postgres):
    module = "psycopg"

    def command(self, cursor: Any, statement: str) -> None:
        """Uses libpq directly.  A cursor costs more CPU time, and a round trip for BEGIN."""
        pq, connection = self.api.pq, self.raw.pgconn
        status = connection.transaction_status
        if status == pq.TransactionStatus.IDLE and not self.raw.read_only:
            level = self.raw.isolation_level
            how = f" ISOLATION LEVEL {level.name.replace('_', ' ')}" if level else ""
            statement = f"BEGIN{how}; {statement}"
        elif status != IN_TRANSACTION:
            cursor.execute(statement, prepare=False)  # several statements cannot be prepared
            return
        result = connection.exec_(statement.encode())
        if result.status != pq.ExecStatus.COMMAND_OK:
            raise self.api.errors.error_from_result(result, self.raw.info.encoding)

    def can_check_mark(self) -> bool:
        return bool(self.raw.pgconn.transaction_status == IN_TRANSACTION)

    def cursor(self) -> Any:
        cursor = self.raw.cursor(row_factory=self.api.rows.tuple_row)
        if isinstance(cursor, getattr(self.api, "RawCursor", ())):  # it has other placeholders
            return self.api.Cursor(self.raw, row_factory=self.api.rows.tuple_row)
        return cursor

    def code_of(self, error: Any) -> object:
        return error.sqlstate

    def is_lost(self) -> bool:
        return bool(self.raw.broken)


class Psycopg2(Postgres):
    module = "psycopg2"

    def can_check_mark(self) -> bool:
        return bool(self.raw.info.transaction_status == IN_TRANSACTION)

    def cursor(self) -> Any:
        return self.raw.cursor(cursor_factory=self.api.extensions.cursor)

    def code_of(self, error: Any) -> object:
        return error.pgcode

    def is_lost(self) -> bool:
        return bool(self.raw.closed > 1)  # close() sets it to 1


class PyMySQL(Driver):
    module, dialect = "pymysql", MARIADB
    causes = {
        1020: Cause.CONFLICT,  # ER_CHECKREAD, with innodb_snapshot_isolation
        1205: Cause.CONFLICT,  # ER_LOCK_WAIT_TIMEOUT
        1213: Cause.CONFLICT,  # ER_LOCK_DEADLOCK
        1053: Cause.CONNECTION,  # ER_SERVER_SHUTDOWN
        1290: Cause.CONNECTION,  # ER_OPTION_PREVENTS_STATEMENT, with read_only
        1927: Cause.CONNECTION,  # ER_CONNECTION_KILLED
    }
    _is_limited = False

    def end_autocommit(self) -> None:
        self.raw.autocommit(False)

    def cursor(self) -> Any:
        return self.raw.cursor(self.api.cursors.Cursor)

    def code_of(self, error: Any) -> object:
        return error.args[0] if error.args else None

    def is_lost(self) -> bool:
        return not self.raw.open and not self.raw._closed

    def begin(self, expects_conflict: bool) -> None:
        super().begin(expects_conflict)
        if self._is_limited:
            self.raw.query("SET idle_write_transaction_timeout = @krc_timeout")
            self._is_limited = False

    def limit_idle_time(self) -> None:
        if not self._is_limited:
            self.raw.query(
                "SET @krc_timeout = @@idle_write_transaction_timeout, "
                f"idle_write_transaction_timeout = {FROZEN_SECONDS}"
            )
            self._is_limited = True


def is_a(connection: object, module: str, name: str = "Connection") -> bool:
    return isinstance(connection, getattr(sys.modules.get(module), name, ()))


def driver_of(connection: Any) -> Driver:
    outer = connection if is_a(connection, "sqlalchemy.engine") else None
    raw = connection if outer is None else outer.connection.dbapi_connection
    if is_a(raw, "sqlite3"):
        return Sqlite(raw, outer)
    if is_a(raw, "psycopg"):
        return Psycopg(raw, outer)
    if is_a(raw, "psycopg2.extensions", "connection"):
        return Psycopg2(raw, outer)
    if is_a(raw, "pymysql.connections"):
        return PyMySQL(raw, outer)
    raise TypeError(
        f"connect() has returned a {type(raw).__module__}.{type(raw).__name__}: return a "
        "connection of sqlite3, psycopg, psycopg2 or PyMySQL, or SQLAlchemy's Connection to one"
    )
