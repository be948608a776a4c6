"""asyncpg."""

import sys
from typing import Any

from .base import Result, Stack, Values, Wait

CLOSE_SECONDS = 5


class Asyncpg(Stack):
    family, placeholder = "postgresql", "${}"

    def __init__(self, db: Any, wait: Wait) -> None:
        super().__init__(db)
        self._wait = wait
        self._transaction: Any = None

    def prepare(self) -> None:
        if self.db.is_in_transaction():
            self.command("COMMIT")

    def execute(self, statement: str, values: Values = ()) -> Result:
        async def run() -> Result:
            unnamed = await self.db.prepare(statement, name="")
            rows = await unnamed.fetch(*values)
            count = unnamed.get_statusmsg().split()[-1]
            return Result(rows, int(count) if count.isdigit() else 0)

        return Result(*self._wait(run))

    def command(self, statement: str) -> None:
        self._wait(lambda: self.db.execute(statement))  # in one round trip

    def begin(self) -> None:
        """After a plain BEGIN, asyncpg would refuse the handler's own transaction()."""
        self._transaction = self.db.transaction()
        self._wait(self._transaction.start)

    def commit(self) -> None:
        transaction, self._transaction = self._transaction, None
        self._wait(transaction.commit)

    def rollback(self) -> None:
        transaction, self._transaction = self._transaction, None
        if transaction is not None:
            self._wait(transaction.rollback)

    def close(self, is_reusable: bool) -> None:
        """Both ways also free the connection's place in a pool."""
        db = self.db
        self._wait(lambda: db.close(timeout=CLOSE_SECONDS) if is_reusable else db.terminate())

    def is_lost(self) -> bool:
        try:
            return bool(self.db.is_closed())
        except sys.modules["asyncpg"].InterfaceError:  # its pool has taken it back
            return True

    def fileno(self) -> int:
        return int(self.db._transport.get_extra_info("socket").fileno())
