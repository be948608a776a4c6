"""psycopg 3, with and without asyncio."""

import sys
from typing import Any

from .base import Result, Stack, Values, Wait


class Psycopg(Stack):
    family = "postgresql"

    def __init__(self, db: Any) -> None:
        super().__init__(db)
        self._had_autocommit = db.autocommit
        self._cursor: Any = None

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

    def prepare(self) -> None:
        self.commit()
        self._set_autocommit(False)

    def execute(self, statement: str, values: Values = ()) -> Result:
        cursor = self._plain_cursor()
        cursor.execute(statement, values or None, prepare=False)
        return Result(cursor.fetchall() if cursor.pgresult.nfields else (), cursor.rowcount)

    def commit(self) -> None:
        self._call(self.db.commit)

    def rollback(self) -> None:
        self._call(self.db.rollback)

    def close(self, is_reusable: bool) -> None:
        pool = getattr(self.db, "_pool", None)  # psycopg_pool marks the connections that it lends
        if pool is None:
            return self._call(self.db.close)
        try:
            if is_reusable:
                self._set_autocommit(self._had_autocommit)
            else:
                self.db.pgconn.finish()  # with `close_returns`, close() would leave it open
        finally:
            self._call(pool.putconn, self.db)

    def is_lost(self) -> bool:
        return bool(self.db.broken)


class AsyncPsycopg(Psycopg):
    def __init__(self, db: Any, wait: Wait) -> None:
        super().__init__(db)
        self._wait = wait

    def _set_autocommit(self, value: bool) -> None:
        self._call(self.db.set_autocommit, value)

    def _call(self, method: Any, *arguments: object) -> None:
        self._wait(lambda: method(*arguments))

    def execute(self, statement: str, values: Values = ()) -> Result:
        async def run() -> Result:
            cursor = self._plain_cursor("Async")
            await cursor.execute(statement, values or None, prepare=False)
            return Result(await cursor.fetchall() if cursor.description else (), cursor.rowcount)

        return Result(*self._wait(run))
