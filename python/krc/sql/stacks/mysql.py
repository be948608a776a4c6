"""PyMySQL and mysqlclient, for MariaDB and MySQL."""

import sys

from .base import Result, Stack, Values, result_of


class Mysqlclient(Stack):
    family = "mysql"
    _cursors = "MySQLdb.cursors"

    def prepare(self) -> None:
        self.db.commit()
        self.db.autocommit(False)

    def execute(self, statement: str, values: Values = ()) -> Result:
        with self.db.cursor(sys.modules[self._cursors].Cursor) as cursor:
            cursor.execute(statement, values or None)
            return result_of(cursor)

    def is_lost(self) -> bool:
        try:
            self.db.ping()
        except self.db.Error:
            return bool(self.db.open)  # only close() resets it
        return False


class PyMySQL(Mysqlclient):
    _cursors = "pymysql.cursors"

    def is_lost(self) -> bool:
        return not self.db.open and not self.db._closed

    def fileno(self) -> int:
        return int(self.db._sock.fileno())
