"""psycopg2."""

import sys

from .base import Result, Stack, Values, is_a, result_of
from .library import Library
from .postgresql import IN_TRANSACTION, cause_in_psycopg, divert_return, is_collision


class Psycopg2(Stack):
    family, takes_label = "postgresql", True

    def prepare(self) -> None:
        self.db.commit()
        self.db.autocommit = False

    def execute(self, statement: str, values: Values = ()) -> Result:
        with self.db.cursor(cursor_factory=sys.modules["psycopg2.extensions"].cursor) as cursor:
            cursor.execute(statement, values or None)
            return result_of(cursor)

    def close(self, is_reusable: bool) -> None:
        self.db.close()
        if is_a(self.lender, "psycopg2.pool", "AbstractConnectionPool"):
            self.lender.putconn(self.db)  # the pool opens another connection when it needs one
            divert_return(self.db, self.lender, "putconn", lambda _: None)

    def can_check_label(self) -> bool:
        return bool(self.db.info.transaction_status == IN_TRANSACTION)

    def is_lost(self) -> bool:
        return bool(self.db.closed > 1)  # close() sets it to 1


Library(
    "psycopg2",
    "psycopg2",
    oldest="2.9",
    cause_of=cause_in_psycopg,
    is_collision=is_collision,
    open=lambda db, _: Psycopg2(db) if is_a(db, "psycopg2.extensions", "connection") else None,
).register()
