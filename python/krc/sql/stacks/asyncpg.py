"""asyncpg, alone and inside an AsyncSession."""

import sys
import traceback
from typing import Any

from ... import errors
from .base import Adapter, Result, Stack, Values, Wait, is_a, is_named
from .library import Cause, Library
from .postgresql import cause_of_state, is_collision

CLOSE_SECONDS = 5
TRANSPORTS = "asyncio", "async_timeout", "ssl", "uvloop"
OUTER_TRANSACTION = (
    "connect() has returned it inside a transaction() of the program, in which krc cannot commit: "
    "give a test a database of its own, or empty the tables afterwards, also krc_checkpoints"
)


class Asyncpg(Stack):
    family, placeholder = "postgresql", "${}"

    def __init__(self, db: Any, wait: Wait) -> None:
        super().__init__(db)
        self._wait = wait
        self._transaction: Any = None

    def prepare(self) -> None:
        if self.db._top_xact is not None:  # asyncpg would turn begin() into a savepoint
            raise errors.StateError(OUTER_TRANSACTION)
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

    def forget_statements(self) -> None:
        self._wait(self.db.reload_schema_state)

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


class AsyncpgAdapter(Adapter):
    """The adapter begins a transaction at its first statement, so krc cannot bypass it."""

    family, placeholder = Asyncpg.family, Asyncpg.placeholder

    def prepare(self) -> None:
        if self.db.autocommit:
            self.db.set_isolation_level(None)  # the server's default

    def forget_statements(self) -> None:
        self.db.run_async(lambda driver: driver.reload_schema_state())
        if cache := self.db._prepared_statement_cache:
            cache.clear()

    def is_lost(self) -> bool:
        return bool(self.db.driver_connection.is_closed())

    def fileno(self) -> int:
        return int(self.db.driver_connection._transport.get_extra_info("socket").fileno())


def has_raised(error: BaseException) -> bool:
    """asyncpg does not wrap these.  Those of a generator that it has called are the program's."""
    if not is_named(error, "ConnectionError", "TimeoutError", "OverflowError"):
        return False
    frames = traceback.walk_tb(error.__traceback__)
    modules = [frame.f_globals.get("__name__", "").partition(".")[0] for frame, _ in frames]
    return [module for module in modules if module not in TRANSPORTS][-1:] == ["asyncpg"]


def cause_of(error: BaseException) -> Cause:
    if is_named(error, "IntegrityConstraintViolationError"):
        return Cause.DUPLICATE
    if is_named(error, "ConnectionError", "TimeoutError", "InternalClientError"):
        return Cause.CONNECTION  # it raises the last one if an idle session was ended
    if isinstance(error, OverflowError):  # in COPY
        return Cause.BAD_DATA
    sqlstate = getattr(error, "sqlstate", None)
    return cause_of_state(sqlstate, getattr(error, "server_source_function", None))


Library(
    "asyncpg",
    "asyncpg",
    oldest="0.28",
    cause_of=cause_of,
    has_raised=has_raised,
    is_collision=is_collision,
    open_async=lambda db, wait: Asyncpg(db, wait) if is_a(db, "asyncpg") else None,
    open_adapted=lambda db, adapter: AsyncpgAdapter(adapter) if is_a(db, "asyncpg") else None,
).register()
