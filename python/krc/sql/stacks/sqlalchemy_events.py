"""Observes what a handler does on SQLAlchemy's Connection, also through Sessions of its own."""

import functools
import importlib
import re
import weakref
from typing import Any

from ... import errors
from .._failures import SAFE

WRITE = re.compile(r"\s*(INSERT|UPDATE|DELETE|MERGE|REPLACE|CALL)\b", re.IGNORECASE)

# By Connection.  SQLAlchemy cannot remove a listener while other threads use it, so the two that
# belong to no single Connection stay, and look their observer up here.
observers: dict[object, "Observer"] = {}


def on_error(context: Any) -> None:
    if observer := observers.get(context.connection):
        observer.errors.append(context.original_exception)
        observer.has_disconnected |= context.is_disconnect


def on_session_transaction(session: Any, transaction: Any) -> None:
    if transaction.parent is None:
        for bind in session.bind, *binds_of(session):
            if observer := observers.get(bind):
                observer.watch(session)


def binds_of(session: Any) -> set[Any]:
    """Before version 2.1, SQLAlchemy keeps them private."""
    return set(getattr(session, "binds", getattr(session, "_Session__binds", {})).values())


def has_unflushed_changes(session: Any) -> bool:
    return bool(session.new or session.deleted or any(map(session.is_modified, session.dirty)))


class Observer:
    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self.has_disconnected = False
        self._writes = 0
        # For each Session, the value of `_writes` when its transaction began.
        self._sessions: weakref.WeakKeyDictionary[Any, int] = weakref.WeakKeyDictionary()
        self.begin()
        event = importlib.import_module("sqlalchemy.event")
        session_class = importlib.import_module("sqlalchemy.orm").Session
        for shared in (
            (connection.engine, "handle_error", on_error),
            (session_class, "after_transaction_create", on_session_transaction),
        ):
            if not event.contains(*shared):
                event.listen(*shared)
        event.listen(connection, "commit", lambda _: self._note_end(True))
        event.listen(connection, "rollback", lambda _: self._note_end(False))
        event.listen(connection, "after_cursor_execute", self._note_statement)
        observers[connection] = self

    def begin(self) -> None:
        self.errors: list[BaseException] = []
        self.has_committed: bool | None = None
        self.has_written = False
        self._complaint = ""
        self._kept_alive: set[object] = set()  # the collector must not take changes away

    def close(self) -> None:
        observers.pop(self._connection, None)
        for session in list(self._sessions):
            self._unwatch(session)

    def _note_end(self, is_commit: bool) -> None:
        self.has_committed = self.has_committed or is_commit

    def _note_statement(
        self, _connection: Any, _cursor: Any, text: str, _values: Any, context: Any, _many: bool
    ) -> None:
        if getattr(context, "is_crud", False) or WRITE.match(text):
            self._writes, self.has_written = self._writes + 1, True

    def watch(self, session: Any) -> None:
        """SQLAlchemy has no event that tells close() from expunge_all(), so this wraps it."""
        self._sessions[session] = self._writes
        self._kept_alive.add(session)
        for name in "close", "reset":
            setattr(session, name, functools.partial(self._close_session, session, name))

    def _unwatch(self, session: Any) -> None:
        self._sessions.pop(session, None)
        for name in "close", "reset":
            vars(session).pop(name, None)

    def forget_abandoned(self) -> None:
        """After a rollback, the changes that a failed handler has left behind do not count."""
        for session in list(self._sessions):
            if has_unflushed_changes(session):
                self._unwatch(session)

    def _close_session(self, session: Any, method: str) -> None:
        if has_unflushed_changes(session):
            self._complaint = "closed a Session with unflushed changes"
        has_written = self._writes > self._sessions.get(session, self._writes)
        savepoint = self._connection.get_nested_transaction()
        self._unwatch(session)
        getattr(session, method)()
        if has_written and savepoint is not None and not savepoint.is_active:
            self._complaint = "closed a Session, which has rolled back its uncommitted changes"

    def refuse_lost_changes(self) -> None:
        if any(map(has_unflushed_changes, list(self._sessions))):
            self._complaint = "left a Session with unflushed changes"
        if self._complaint:
            raise errors.StateError(
                f"the handler has {self._complaint}: call that Session's commit() first, which "
                f"does not end krc's transaction; nothing is committed, and {SAFE}"
            )
