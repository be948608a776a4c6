"""sqlite3.  Explicit statements work with every value of `isolation_level` and `autocommit`."""

from .base import Result, Stack, Values, result_of


class Sqlite(Stack):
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
