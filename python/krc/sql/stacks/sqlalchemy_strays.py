"""Warns if the handler writes through krc's Engine, but on another connection."""

import contextvars
import sys
import traceback
from typing import Any

from .._log import Warnings
from .sqlalchemy_events import is_write, listen_once, session_class

STRAY_WRITE = (
    "%s: the handler writes through a Session or a connection of its own, outside krc's "
    "transaction, so these rows can be saved twice: pass `db` to that code. This warning does not "
    "come again in this run"
)
PASSED_OVER = "sqlalchemy", "sqlmodel", "flask_sqlalchemy", "pandas", "contextlib", "krc"

# Only krc's thread or task sets this.  The tasks that the handler starts inherit it, so stop()
# empties the list.
watching: contextvars.ContextVar[list["StrayWrites"]] = contextvars.ContextVar("krc.sql writes")


def line_of_program() -> str | None:
    """Returns None in a task that SQLAlchemy has started."""
    frames = [*traceback.walk_stack(sys._getframe())]
    if (greenlet := sys.modules.get("greenlet")) and (caller := greenlet.getcurrent().parent):
        frames += traceback.walk_stack(caller.gr_frame)
    for frame, line in frames:
        package = frame.f_globals.get("__name__", "").partition(".")[0]
        if package == "asyncio":
            break
        if package not in PASSED_OVER:
            return f"{frame.f_code.co_filename}:{line}"
    return None


def on_statement(
    connection: Any, _cursor: Any, text: str, _values: Any, context: Any, _many: bool
) -> None:
    for strays in watching.get(()):
        if strays.is_other(connection) and is_write(text, context):
            strays.warnings.give(STRAY_WRITE, line_of_program() or strays.last_session)


def on_session_transaction(session: Any, _transaction: Any) -> None:
    for strays in watching.get(()):
        if strays.is_other(session.bind):
            strays.last_session = line_of_program() or strays.last_session


class StrayWrites:
    warnings: Warnings

    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._active: list[StrayWrites] = []
        self.last_session = "an unknown line"  # where the handler has last begun another Session
        listen_once(connection.engine, "before_cursor_execute", on_statement)
        listen_once(session_class(), "after_transaction_create", on_session_transaction)

    def start(self) -> None:
        self._active = [self] if self.warnings.is_new(STRAY_WRITE) else []
        watching.set(self._active)

    def stop(self) -> None:
        self._active.clear()

    def is_other(self, bind: Any) -> bool:
        ours = self._connection
        return bind not in (None, ours) and bind.engine.pool is ours.engine.pool
