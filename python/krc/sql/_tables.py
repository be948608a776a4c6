"""A group's rows in krc's tables, and the fenced transactions that change them."""

import json
import os
from collections.abc import Callable, Mapping, Sequence
from typing import NamedTuple

from .. import Checkpoint, errors
from ._database import Action, Database, string
from ._dialects import (
    FORMAT_VERSION,
    GIVEN,
    IF_LABELLED,
    INSERT,
    MOVE_ONE,
    RECORD,
    RENAME,
    SELECT,
    SQLITE,
    TABLES,
)
from ._failures import Cause, Doubt, Overtaken, has_cause
from ._handler import refuse_lasting_changes, release_savepoint

Place = tuple[str, int]

READING = Action("read the checkpoints", "grant SELECT on krc_checkpoints")
INSERTING = Action("insert checkpoints", "grant INSERT on krc_checkpoints")
UPDATING = Action("update the checkpoints", "grant UPDATE on krc_checkpoints")
RECORDING = Action("record losses", "grant INSERT on krc_losses")
CREATE_DENIED = (
    "let an administrator run krc.sql.schema(), and grant SELECT, INSERT and UPDATE on "
    "krc_checkpoints, and INSERT on krc_losses"
)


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


def new_token() -> str:
    return os.urandom(16).hex()


class Tables:
    def __init__(self, database: Database, group: str) -> None:
        self.database, self._group = database, group
        self._expects_conflict = False
        self._without_transactions: list[str] = []

    def _write(self, action: Action, template: str, rows: Sequence[object], token: str = "") -> int:
        values = {"group": self._group, "token": token, "rows": json.dumps(rows)}
        return self.database.execute(action, template, **values).changed

    # ---- A new connection

    def prepare(self) -> None:
        database = self.database
        database.prepare()
        self._find_tables()
        if missing := sorted(TABLES.keys() - database.tables.keys()):
            with database.transaction():
                for name in missing:
                    database.execute(
                        Action(f"create the table {name}", CREATE_DENIED), TABLES[name]
                    )
            database.tables = {name: name for name in TABLES}  # a view is not listed everywhere
            self._find_tables()
        if database.dialect is not SQLITE:  # find a missing right now, and not at the first loss
            with database.transaction(writes=False):
                self._write(RECORDING, RECORD, [])

    def _find_tables(self) -> None:
        database = self.database
        with database.transaction(writes=False):
            found = database.execute(Action("list the tables"), database.dialect.list_tables).rows
        self._without_transactions = [string(name) for name, _, has, _ in found if not has]
        for listed, qualified, has_transactions, is_exact in found:
            if (name := string(listed)) not in TABLES:
                continue
            if not (has_transactions and is_exact):
                raise errors.StoreError(
                    f"the table {name} lacks transactions or a binary collation, so records could "
                    f"be lost or repeat: run ALTER TABLE {name} ENGINE=InnoDB, CONVERT TO "
                    f"CHARACTER SET utf8mb4 COLLATE {database.dialect.words['collation']}"
                )
            database.tables[name] = string(qualified)

    # ---- Rows

    def read(self) -> dict[Place, Row]:
        with self.database.transaction(writes=False):
            found = self.database.execute(READING, SELECT, group=self._group).rows
        rows = {}
        for topic, partition, offset, text, token, version in found:
            where = f"the row of {string(topic)}-{partition} in krc_checkpoints"
            if version != FORMAT_VERSION:
                raise errors.UnsupportedError(f"{where} has the format {version}: upgrade krc")
            if not isinstance(offset, int) or offset < 0:
                raise errors.InvalidError(f"{where} has the offset {offset!r}: set it to 0 or more")
            rows[string(topic), partition] = Row(Checkpoint(offset, string(text)), string(token))
        return rows

    def insert(self, starts: Mapping[Place, Checkpoint]) -> dict[Place, Row]:
        rows = [(*place, 0, at.next_offset, "", at.text) for place, at in sorted(starts.items())]
        with self.database.transaction():
            self._update({}, "")  # only for its limit of idle time
            self._write(INSERTING, INSERT, rows, token := new_token())
        return {place: Row(at, token) for place, at in starts.items()}

    def save(
        self,
        work: Callable[[], None] | None,
        moves: Moves,
        losses: list[Loss],
        *,
        token: str | None = None,
        new_name: str | None = None,
    ) -> str:
        """Does all this in one transaction, if the rows are unchanged.  Returns their token."""
        database, token = self.database, token or new_token()
        try:
            with database.transaction():
                if self._expects_conflict and database.dialect.take_write_lock:
                    database.execute(UPDATING, database.dialect.take_write_lock)
                if work is not None:
                    work()
                    if self._without_transactions:
                        refuse_lasting_changes(database, self._without_transactions)
                if losses:
                    rows = [[-1 if value is None else value for value in loss] for loss in losses]
                    self._write(RECORDING, RECORD, rows)
                self._move(moves, token, work is not None and database.stack.can_check_label())
                if new_name:
                    names = {"old_name": min(moves)[0], "new_name": new_name}
                    database.execute(UPDATING, RENAME, group=self._group, token=token, **names)
        except Exception as error:
            self._expects_conflict |= has_cause(error, Cause.CONFLICT)
            # A unique key of the application stops a member that is late before the fence does.
            is_refused = isinstance(error, errors.StateError)
            if has_cause(error, Cause.DUPLICATE) and not is_refused and self._have_changed(moves):
                raise Overtaken("somebody else has moved the checkpoints") from error
            raise
        return token

    def _move(self, moves: Moves, token: str, needs_label: bool) -> None:
        count = self._update(moves, token, IF_LABELLED if needs_label else "")
        if needs_label and not count:  # the savepoint decides: RESET ALL removes a label, too
            release_savepoint(self.database)
            count = self._update(moves, token)
        if count != len(moves):
            raise Doubt("the UPDATE of krc_checkpoints has left rows unchanged", Cause.DUPLICATE)

    def _update(self, moves: Moves, token: str, condition: str = "") -> int:
        database = self.database
        rows = [
            (*place, seen.checkpoint.next_offset, to.next_offset, seen.token, to.text)
            for place, (seen, to) in sorted(moves.items())
        ]
        database.before_update()
        if len(rows) == 1:
            values = dict(zip(GIVEN, rows[0], strict=True), group=self._group, token=token)
            return database.execute(UPDATING, MOVE_ONE + condition, **values).changed
        return self._write(UPDATING, database.dialect.update + condition, rows, token)

    def _have_changed(self, moves: Moves) -> bool:
        rows = self.read()
        return any(rows.get(place) != seen for place, (seen, _) in moves.items())
