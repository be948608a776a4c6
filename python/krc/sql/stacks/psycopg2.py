"""psycopg2."""

import sys
from typing import Any

from .base import Result, Stack, Values, result_of
from .psycopg import IN_TRANSACTION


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

    def can_check_label(self) -> bool:
        return bool(self.db.info.transaction_status == IN_TRANSACTION)

    def is_lost(self) -> bool:
        return bool(self.db.closed > 1)  # close() sets it to 1
