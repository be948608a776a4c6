"""psycopg2."""

import sys
from typing import Any

from .base import Result, Stack, Values, is_a, result_of
from .library import Library
from .postgresql import IN_TRANSACTION, cause_in_psycopg, divert_return, is_collision


class Psycopg2(Stack):
    family, takes_label = "postgresql", True

    def __init__(self, db: Any, pool: Any) -> None:
        super().__init__(db)
        self._pool = pool

    def prepare(self) -> None:
        self.db.commit()
        self.db.autocommit = False

    def execute(self, statement: str, values: Values = ()) -> Result:
        with self.db.cursor(cursor_factory=sys.modules["psycopg2.extensions"].cursor) as cursor:
            cursor.execute(statement, values or None)
            return result_of(cursor)

    def close(self, is_reusable: bool) -> None:
        self.db.close()
        if self._pool is not None:
            self._pool.putconn(self.db)  # the pool opens another connection when it needs one
            divert_return(self.db, self._pool, "putconn", lambda _: None)

    def can_check_label(self) -> bool:
        return bool(self.db.info.transaction_status == IN_TRANSACTION)

    def is_lost(self) -> bool:
        return bool(self.db.closed > 1)  # close() sets it to 1


def open_stack(db: Any, connect: object) -> Stack | None:
    if not is_a(db, "psycopg2.extensions", "connection"):
        return None
    lender = getattr(connect, "__self__", None)
    return Psycopg2(db, lender if is_a(lender, "psycopg2.pool", "AbstractConnectionPool") else None)


Library(
    "psycopg2",
    "psycopg2",
    oldest="2.9",
    cause_of=cause_in_psycopg,
    is_collision=is_collision,
    open=open_stack,
).register()
