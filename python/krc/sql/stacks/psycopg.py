"""psycopg 3, with and without asyncio."""

import copy
import sys
from typing import Any

from .base import Result, Stack, Values, Wait, is_a
from .library import Library
from .postgresql import IDLE, IN_TRANSACTION, cause_in_psycopg, divert_return, is_collision


class Psycopg(Stack):
    family, takes_label = "postgresql", True

    def __init__(self, db: Any) -> None:
        super().__init__(db)
        self._had_autocommit = db.autocommit
        self._cursor: Any = None
        self._prepares: bool | None = False  # None: as the connection's settings say

    def _plain_cursor(self, prefix: str = "") -> Any:
        """Returns a cursor with tuples and %s, whatever the application has chosen."""
        if self._cursor is None:
            api = sys.modules["psycopg"]
            self._cursor = self.db.cursor(row_factory=api.rows.tuple_row)
            if isinstance(self._cursor, getattr(api, f"{prefix}RawCursor", ())):
                plain = getattr(api, f"{prefix}Cursor")
                self._cursor = plain(self.db, row_factory=api.rows.tuple_row)
        return self._cursor

    def _set_autocommit(self, value: bool) -> None:
        self.db.autocommit = value

    def _call(self, method: Any, *arguments: object) -> None:
        method(*arguments)

    @staticmethod
    def _finish(db: Any) -> object:
        return db.pgconn.finish()  # with `close_returns`, close() would leave it open

    def prepare(self) -> None:
        # A pooler announces a process id of its own.  Without one, the server may keep its plans.
        [(pid,)] = self.execute("SELECT pg_backend_pid()").rows
        self._prepares = None if pid == self.db.pgconn.backend_pid else False
        self.commit()
        self._set_autocommit(False)

    def execute(self, statement: str, values: Values = ()) -> Result:
        cursor = self._plain_cursor()
        cursor.execute(statement, values or None, prepare=self._prepares)
        return Result(cursor.fetchall() if cursor.pgresult.nfields else (), cursor.rowcount)

    def command(self, statement: str) -> None:
        """A cursor would cost more CPU time, and a round trip for BEGIN."""
        api, connection = sys.modules["psycopg"], self.db.pgconn
        status = connection.transaction_status
        if status == IDLE and self.db.isolation_level is None and self.db.read_only is None:
            statement = f"BEGIN; {statement}"
        elif status != IN_TRANSACTION:
            self._plain_cursor().execute(statement, prepare=False)
            return
        connection.send_query(statement.encode())
        result = self.db.wait(api.generators.execute(connection))[-1]  # signal handlers can run
        if result.status != api.pq.ExecStatus.COMMAND_OK:
            raise api.errors.error_from_result(result, self.db.info.encoding)

    def can_check_label(self) -> bool:
        return self.takes_label and self.db.pgconn.transaction_status == IN_TRANSACTION

    def commit(self) -> None:
        self._call(self.db.commit)

    def rollback(self) -> None:
        self._call(self.db.rollback)

    def close(self, is_reusable: bool) -> None:
        pool = getattr(self.db, "_pool", None)  # psycopg_pool marks the connections that it lends
        if pool is None:
            return self._call(self.db.close)
        self._cursor = None
        try:
            if is_reusable:
                self._set_autocommit(self._had_autocommit)
            else:
                self.db.pgconn.finish()
        finally:
            if pool is self.lender:
                self._call(pool.putconn, self.db)
            else:
                self._withdraw_from(pool)

    def _withdraw_from(self, pool: Any) -> None:
        """The program has borrowed the connection itself, and may still use or return it.  So the
        pool gets a closed copy, which it replaces."""
        divert_return(self.db, pool, "_putconn", self._finish)
        closed = copy.copy(self.db)
        closed.pgconn = type(self.db.pgconn).connect_start(b"=")  # a syntax error opens no socket
        closed.pgconn.finish()
        self._call(pool._putconn, closed, True)  # putconn() would warn of a closed connection

    def is_lost(self) -> bool:
        return bool(self.db.broken)


class AsyncPsycopg(Psycopg):
    takes_label = False

    def __init__(self, db: Any, wait: Wait) -> None:
        super().__init__(db)
        self._wait = wait

    def _set_autocommit(self, value: bool) -> None:
        self._call(self.db.set_autocommit, value)

    def _call(self, method: Any, *arguments: object) -> None:
        self._wait(lambda: method(*arguments))

    @staticmethod
    async def _finish(db: Any) -> None:
        db.pgconn.finish()

    def execute(self, statement: str, values: Values = ()) -> Result:
        async def run() -> Result:
            cursor = self._plain_cursor("Async")
            await cursor.execute(statement, values or None, prepare=self._prepares)
            return Result(await cursor.fetchall() if cursor.description else (), cursor.rowcount)

        return Result(*self._wait(run))

    def command(self, statement: str) -> None:
        self.execute(statement)


def open_async(db: Any, wait: Wait) -> Stack | None:
    return AsyncPsycopg(db, wait) if is_a(db, "psycopg", "AsyncConnection") else None


def open_adapted(db: Any, adapter: Any) -> Stack | None:
    return open_async(db, lambda work: adapter.run_async(lambda _: work()))


Library(
    "psycopg",
    "psycopg",
    oldest="3.1",
    cause_of=cause_in_psycopg,
    is_collision=is_collision,
    open=lambda db, _: Psycopg(db) if is_a(db, "psycopg") else None,
    open_async=open_async,
    open_adapted=open_adapted,
).register()
