"""SQLAlchemy's AsyncSession, which is a plain Session that runs in a greenlet of the event loop."""

import contextlib
from collections.abc import Callable, Sequence
from typing import Any, TypeVar, cast

from .asyncpg import Asyncpg
from .base import Result, Stack, Values, Wait, is_a, result_of
from .psycopg import AsyncPsycopg

Outcome = TypeVar("Outcome")


class InGreenlet(Stack):
    """Passes each call to the stack of the plain Session."""

    def __init__(self, db: Any, wait: Wait, open_plain: Callable[[Any], Stack]) -> None:
        super().__init__(db)
        self._wait = wait
        self._plain = self._run(lambda: open_plain(db.sync_session))
        self.family, self.placeholder = self._plain.family, self._plain.placeholder

    def _run(self, work: Callable[[], Outcome]) -> Outcome:
        return cast(Outcome, self._wait(lambda: self.db.run_sync(lambda _: work())))

    def prepare(self) -> None:
        self._run(self._plain.prepare)

    def execute(self, statement: str, values: Values = ()) -> Result:
        return self._run(lambda: self._plain.execute(statement, values))

    def begin(self) -> None:
        self._run(self._plain.begin)

    def after_handler(self) -> None:
        self._run(self._plain.after_handler)

    def commit(self) -> None:
        self._run(self._plain.commit)

    def rollback(self) -> None:
        self._run(self._plain.rollback)

    def close(self, is_reusable: bool) -> None:
        self._run(lambda: self._plain.close(is_reusable))

    def is_lost(self) -> bool:
        return self._run(self._plain.is_lost)

    def fileno(self) -> int:
        return self._plain.fileno()

    def seen_errors(self) -> Sequence[BaseException]:
        return self._plain.seen_errors()

    def has_committed(self) -> bool | None:
        return self._plain.has_committed()


class Adapter(Stack):
    """`db` is SQLAlchemy's adapter, which gives an asynchronous driver the DB-API."""

    def execute(self, statement: str, values: Values = ()) -> Result:
        with contextlib.closing(self.db.cursor()) as cursor:
            cursor.execute(statement, values or None)
            return result_of(cursor)


class AsyncpgAdapter(Adapter):
    """The adapter begins a transaction at its first statement, so krc cannot bypass it."""

    family, placeholder = Asyncpg.family, Asyncpg.placeholder

    def prepare(self) -> None:
        if self.db.autocommit:
            self.db.set_isolation_level(None)  # the server's default

    def is_lost(self) -> bool:
        return bool(self.db.driver_connection.is_closed())

    def fileno(self) -> int:
        return int(self.db.driver_connection._transport.get_extra_info("socket").fileno())


class AiomysqlAdapter(Adapter):
    family = "mysql"

    def prepare(self) -> None:
        self.db.autocommit(False)

    def is_lost(self) -> bool:
        return bool(self.db.driver_connection.closed)

    def fileno(self) -> int:
        return int(self.db.driver_connection._writer.get_extra_info("socket").fileno())


class AiosqliteAdapter(Adapter):
    family, placeholder = "sqlite", "?"

    def prepare(self) -> None:
        self.db.commit()

    def begin(self) -> None:
        if not self.db.driver_connection.in_transaction:
            self.execute("BEGIN")

    def is_lost(self) -> bool:
        return False


def adapted_driver_of(adapter: Any) -> Stack:
    raw = adapter.driver_connection
    if is_a(raw, "psycopg", "AsyncConnection"):
        return AsyncPsycopg(raw, lambda work: adapter.run_async(lambda _: work()))
    if is_a(raw, "asyncpg"):
        return AsyncpgAdapter(adapter)
    if is_a(raw, "aiomysql"):
        return AiomysqlAdapter(adapter)
    if is_a(raw, "aiosqlite"):
        return AiosqliteAdapter(adapter)
    raise TypeError(
        f"the AsyncSession uses {type(raw).__module__}: give its engine the driver asyncpg, "
        "psycopg, aiomysql or aiosqlite"
    )
