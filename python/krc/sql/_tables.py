"""One connection to the database: krc's tables, and the transactions that change them."""

import contextlib
import inspect
import json
import logging
import os
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, NamedTuple, NoReturn

from .. import Checkpoint, errors
from ._dialects import FORMAT_VERSION, INSERT, IS_MARKED, MOVE_ONE, RECORD, SELECT, SQLITE, TABLES
from ._drivers import Cause, driver_of

Place = tuple[str, int]
log = logging.getLogger("krc")

SAFE = "no record is lost or saved twice"
ENDED = (
    "the transaction has ended inside the handler, which must not commit, roll back, close the "
    "connection, use it in a `with`, or ignore a deadlock (in MariaDB, CREATE, ALTER and TRUNCATE "
    "commit, too); no record is lost, but those that the handler has committed will repeat"
)
INCOMPLETE_ROLLBACK = 1196  # MariaDB's warning ER_WARNING_NOT_COMPLETE_ROLLBACK


class Row(NamedTuple):
    checkpoint: Checkpoint
    token: str


class Loss(NamedTuple):
    topic: str
    partition: int
    from_offset: int
    to_offset: int | None
    reason: str
    message: str


Moves = Mapping[Place, tuple[Row, Checkpoint]]  # each row as it was seen, and its new checkpoint


class Doubt(Exception):
    """A transaction has failed, or its outcome is unknown.  The rows say where to try again."""

    def __init__(self, why: object, cause: Cause = Cause.OTHER) -> None:
        super().__init__(first_line(why))
        self.cause = cause


class Overtaken(Doubt):
    """Another member or an operator has changed the rows, which is no failure."""


def first_line(why: object) -> str:
    return str(why).strip().partition("\n")[0]


def string(value: str | bytes | None) -> str:
    return value.decode() if isinstance(value, bytes) else value or ""


class Tables:
    def __init__(self, connection: object, group: str) -> None:
        self._driver, self._group = driver_of(connection), group
        self._dialect = self._driver.dialect
        self._update = self._dialect.sql(self._dialect.update)
        self._update_one = self._dialect.sql(MOVE_ONE)
        self._update_if_marked = self._update_one + IS_MARKED
        self._expects_conflict = False
        self._without_transactions: list[str] = []

    def close(self) -> None:
        self._driver.close()

    # ---- Statements and transactions

    def _doubt_if_temporary(self, error: Exception) -> None:
        if (cause := self._driver.cause_of(error)) in (Cause.CONFLICT, Cause.CONNECTION):
            raise Doubt(error, cause) from error

    def _fail(self, action: str, error: Exception) -> NoReturn:
        self._doubt_if_temporary(error)
        raise errors.StoreError(
            f"cannot {action}: {first_line(error)}; {SAFE}; krc needs the tables of "
            "krc.sql.schema(), with SELECT, INSERT and UPDATE on krc_checkpoints, and INSERT on "
            "krc_losses"
        ) from error

    def _execute(self, action: str, statement: str, *values: object) -> Any:
        try:
            self._cursor.execute(statement, *values)
        except Exception as error:
            if self._driver.cause_of(error) is Cause.DUPLICATE:  # another member was first
                raise Doubt(error, Cause.DUPLICATE) from error
            self._fail(action, error)
        return self._cursor

    def _write(self, action: str, statement: str, rows: Sequence[object], token: str = "") -> int:
        values = {"group": self._group, "token": token, "rows": json.dumps(rows)}
        return int(self._execute(action, statement, values).rowcount)

    @contextlib.contextmanager
    def _transaction(self, writes: bool = True) -> Iterator[None]:
        try:
            try:
                self._driver.begin(writes and self._expects_conflict)
            except Exception as error:
                self._fail("begin a transaction", error)
            yield
            self._end(self._driver.commit if writes else self._driver.rollback)
        except BaseException as error:
            try:
                self._driver.rollback()
            except Exception:
                self.close()  # nothing may commit what is left of the transaction
                if isinstance(error, Doubt):
                    error.cause = Cause.CONNECTION
            raise

    def _end(self, end: Callable[[], None]) -> None:
        try:
            end()
        except Exception as error:
            self._doubt_if_temporary(error)
            unsure = self._driver.api.OperationalError, self._driver.api.InterfaceError, OSError
            if isinstance(self._driver.own_error(error) or error, unsure):
                raise Doubt(error, Cause.CONNECTION) from error
            raise errors.StoreError(f"cannot commit: {first_line(error)}; {SAFE}") from error

    # ---- A new connection

    def prepare(self) -> None:
        self._end(self._driver.commit)  # what connect() has set up must outlive a rollback
        try:
            self._driver.end_autocommit()
            self._cursor = self._driver.cursor()
        except Exception as error:
            self._fail("turn autocommit off", error)
        if missing := sorted(TABLES.keys() - self._check_tables()):
            with self._transaction():
                for name in missing:
                    self._execute(f"create the table {name}", self._dialect.sql(TABLES[name]))
            self._check_tables()
        if self._dialect is not SQLITE:  # find a missing right now, and not at the first loss
            with self._transaction(writes=False):
                self._write("record losses", self._dialect.sql(RECORD), [])

    def _check_tables(self) -> Iterable[str]:
        """Returns the names of tables that exist."""
        with self._transaction(writes=False):
            found = self._execute("list the tables", self._dialect.list_tables).fetchall()
        tables = {string(name): traits for name, *traits in found}
        for name in TABLES:
            if not all(tables.get(name, ())):
                raise errors.StoreError(
                    f"the table {name} lacks transactions or a binary collation, so records could "
                    f"be lost or repeat: run ALTER TABLE {name} ENGINE=InnoDB, CONVERT TO "
                    "CHARACTER SET utf8mb4 COLLATE utf8mb4_nopad_bin"
                )
        self._without_transactions = [name for name, (has, _) in tables.items() if not has]
        return tables

    # ---- Rows

    def read(self) -> dict[Place, Row]:
        with self._transaction(writes=False):
            select = self._dialect.sql(SELECT)
            found = self._execute("read the checkpoints", select, {"group": self._group}).fetchall()
        rows = {}
        for topic, partition, offset, text, token, version in found:
            where = f"the row of {string(topic)}-{partition} in krc_checkpoints"
            if version != FORMAT_VERSION:
                raise errors.UnsupportedError(f"{where} has the format {version}: upgrade krc")
            if not isinstance(offset, int) or offset < 0:
                raise errors.InvalidError(f"{where} has the offset {offset!r}: set it to 0 or more")
            rows[string(topic), partition] = Row(Checkpoint(offset, string(text)), string(token))
        return rows

    def insert(self, starts: Mapping[Place, Checkpoint]) -> None:
        rows = [(*place, 0, at.next_offset, "", at.text) for place, at in sorted(starts.items())]
        with self._transaction():
            self._move({}, "")  # only for its limit of idle time
            self._write("insert checkpoints", self._dialect.sql(INSERT), rows, os.urandom(16).hex())

    def save(self, work: Callable[[Any], object] | None, moves: Moves, losses: list[Loss]) -> str:
        """Does all three in one transaction, if the rows are unchanged.  Returns their token."""
        token = os.urandom(16).hex()
        try:
            with self._transaction():
                if work is not None:
                    self._call(work)
                    is_simple = len(moves) == 1 and not losses and self._driver.can_check_mark()
                    if is_simple and self._move_one(self._update_if_marked, moves, token):
                        return token
                    self._check_transaction()
                if losses:
                    self._write("record losses", self._dialect.sql(RECORD), losses)
                self._move(moves, token)
        except Exception as error:
            cause = error.cause if isinstance(error, Doubt) else self._driver.cause_of(error)
            self._expects_conflict |= cause is Cause.CONFLICT
            # A unique key of the application stops a member that is late before the fence does.
            if cause is Cause.DUPLICATE and self._have_changed(moves):
                raise Overtaken("somebody else has moved the checkpoints") from error
            raise
        return token

    def _move(self, moves: Moves, token: str) -> None:
        try:
            self._driver.limit_idle_time()
        except Exception as error:
            self._fail("limit the transaction's idle time", error)
        if len(moves) == 1:
            count = self._move_one(self._update_one, moves, token)
        else:
            rows = [
                (*place, seen.checkpoint.next_offset, to.next_offset, seen.token, to.text)
                for place, (seen, to) in sorted(moves.items())
            ]
            count = self._write("update the checkpoints", self._update, rows, token)
        if count != len(moves):
            raise Doubt("the UPDATE of krc_checkpoints has left rows unchanged", Cause.DUPLICATE)

    def _move_one(self, statement: str, moves: Moves, token: str) -> int:
        [(place, (seen, to))] = moves.items()
        values = *to, token, self._group, *place, seen.checkpoint.next_offset, seen.token
        return int(self._execute("update the checkpoints", statement, values).rowcount)

    def _have_changed(self, moves: Moves) -> bool:
        rows = self.read()
        return any(rows.get(place) != seen for place, (seen, _) in moves.items())

    # ---- The handler: a savepoint shows whether it has left the transaction intact

    def _call(self, work: Callable[[Any], object]) -> None:
        try:
            self._driver.command(self._cursor, self._driver.before_handler)
        except Exception as error:
            self._fail("begin a transaction", error)
        try:
            result = work(self._driver.connection)
        except Exception as error:
            self._examine_failure(error)
            raise
        if result is not None:
            refuse_unfinished(result)

    def _check_transaction(self) -> None:
        try:
            self._driver.command(self._cursor, "RELEASE SAVEPOINT krc_handler")
        except Exception as error:
            self._doubt_if_temporary(error)
            if not self._has_savepoint():
                raise errors.StateError(ENDED) from error
            raise errors.StateError(
                "the handler has ignored a database error that aborted the transaction: let the "
                f"error pass, or return to a savepoint of your own; {SAFE}"
            ) from error
        if self._without_transactions:
            self._refuse_lasting_changes()

    def _has_savepoint(self) -> bool:
        try:
            self._cursor.execute("ROLLBACK TO SAVEPOINT krc_handler")
        except Exception:
            return False
        return True

    def _examine_failure(self, error: Exception) -> None:
        """Raises Doubt if it is safe and useful to call the handler again."""
        driver = self._driver
        needs_savepoint = driver.errors_keep_savepoints or driver.own_error(error) is None
        if driver.cause_of(error) is not Cause.CONNECTION and needs_savepoint:
            if not self._has_savepoint() and not driver.is_lost():
                log.error("%s", ENDED)
                return
        self._doubt_if_temporary(error)

    def _refuse_lasting_changes(self) -> None:
        """MariaDB warns at any rollback if the transaction has changed a table such as MyISAM's."""
        for statement in "SAVEPOINT krc_probe", "ROLLBACK TO SAVEPOINT krc_probe", "SHOW WARNINGS":
            cursor = self._execute("check the transaction", statement)
        if any(code == INCOMPLETE_ROLLBACK for _, code, _ in cursor.fetchall()):
            raise errors.StateError(
                "the handler has changed a table without transactions, so records will repeat in "
                f"it: use ENGINE=InnoDB for {', '.join(self._without_transactions)}"
            )


def refuse_unfinished(result: object) -> None:
    if inspect.iscoroutine(result):
        result.close()
    if inspect.isawaitable(result) or inspect.isgenerator(result) or inspect.isasyncgen(result):
        raise TypeError(
            f"the handler has returned a {type(result).__name__}, and so has not done its work: "
            f"write it without async and yield; {SAFE}"
        )
