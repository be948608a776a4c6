"""sqlite3, and aiosqlite inside an AsyncSession."""

from .base import Adapter, Result, Stack, Values, is_a, result_of
from .library import Cause, Library

CAUSES = {  # by their messages, because most of these errors share one code
    " is locked": Cause.CONFLICT,
    "no such table": Cause.NO_TABLE,
    "no such column": Cause.NO_COLUMN,
    "has no column": Cause.NO_COLUMN,
    "Error binding parameter": Cause.BAD_DATA,
    "malformed JSON": Cause.BAD_DATA,
    "too large to convert to SQLite": Cause.BAD_DATA,
}


class Sqlite(Stack):
    """Explicit statements work with every value of `isolation_level` and `autocommit`."""

    family, placeholder = "sqlite", "?"

    def prepare(self) -> None:
        self.commit()

    def execute(self, statement: str, values: Values = ()) -> Result:
        cursor = self.db.cursor()
        cursor.row_factory = None
        cursor.execute(statement, values)
        return result_of(cursor)

    def begin(self) -> None:
        if not self.db.in_transaction:
            self.db.execute("BEGIN")

    def commit(self) -> None:
        self.db.commit()
        self._end_with("COMMIT")

    def rollback(self) -> None:
        self.db.rollback()
        self._end_with("ROLLBACK")

    def _end_with(self, statement: str) -> None:
        if getattr(self.db, "autocommit", None) is True and self.db.in_transaction:
            self.db.execute(statement)  # commit() and rollback() do nothing in this mode

    def is_lost(self) -> bool:
        return False


class AiosqliteAdapter(Adapter):
    family, placeholder = "sqlite", "?"

    def prepare(self) -> None:
        self.db.commit()

    def begin(self) -> None:
        if not self.db.driver_connection.in_transaction:
            self.execute("BEGIN")

    def is_lost(self) -> bool:
        return False


def cause_of(error: BaseException) -> Cause:
    return next((cause for words, cause in CAUSES.items() if words in str(error)), Cause.OTHER)


Library(
    "sqlite3",
    "sqlite3",
    cause_of=cause_of,
    has_raised=lambda error: isinstance(error, OverflowError) and "SQLite" in str(error),
    open=lambda db, _: Sqlite(db) if is_a(db, "sqlite3") else None,
).register()
Library(
    "aiosqlite",  # it raises the errors of sqlite3
    "aiosqlite",
    oldest="0.17",
    open_adapted=lambda db, adapter: AiosqliteAdapter(adapter) if is_a(db, "aiosqlite") else None,
).register()
