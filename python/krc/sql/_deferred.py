"""Checks deferred constraints before the COMMIT, to find the record that has broken one."""

import copy
from collections import Counter
from collections.abc import Callable

from ._database import Action, Database
from ._dialects import SQLITE
from ._failures import driver_errors

# The rollback gives each constraint its own mode back.
IN_POSTGRESQL = (
    "SAVEPOINT krc_probe",
    "SET CONSTRAINTS ALL IMMEDIATE",
    "ROLLBACK TO SAVEPOINT krc_probe",
)


def orphans(database: Database) -> Counter[tuple[object, ...]]:
    result = database.execute(Action("check foreign keys"), "PRAGMA foreign_key_check")
    return Counter(map(tuple, result.rows))


def deferred_check(database: Database, of_commit: Exception) -> Callable[[], None]:
    """Returns a function that raises the driver's error if a COMMIT would fail as before.  Call
    this at the start of a transaction.  MariaDB and MySQL defer nothing."""

    def check_postgresql() -> None:
        for statement in IN_POSTGRESQL:
            database.stack.command(statement)

    def check_sqlite() -> None:
        if orphans(database) - earlier:
            raise copy.copy(next(driver_errors(of_commit)))

    if database.dialect is not SQLITE:
        return check_postgresql
    earlier = orphans(database)
    return check_sqlite
