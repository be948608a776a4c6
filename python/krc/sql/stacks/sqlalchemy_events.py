"""Observes what a handler does on SQLAlchemy's Connection, also through Sessions of its own."""

import functools
import importlib
import re
import sys
import weakref
from collections.abc import Callable, Iterable
from dataclasses import dataclass, field
from typing import Any

from ... import errors
from .._log import SAFE

WRITE = re.compile(
    r"\s*((INSERT|UPDATE|DELETE|MERGE|REPLACE|CALL)\b"
    r"|WITH\b.*[()]\s*(INSERT\s+INTO|UPDATE|DELETE\s+FROM)\s)",
    re.IGNORECASE | re.DOTALL,
)
SAVEPOINT = re.compile(r"\s*(SAVEPOINT|RELEASE|ROLLBACK\s+TO)\b.*\s([^\s;]+)", re.IGNORECASE)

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


def state_of(one: object) -> Any:
    return importlib.import_module("sqlalchemy").inspect(one)


def session_class() -> Any:
    return importlib.import_module("sqlalchemy.orm").Session


def async_session_of(session: Any) -> Any:
    extension = sys.modules.get("sqlalchemy.ext.asyncio")
    return extension and extension.async_session(session)


def listen(target: object, name: str, listener: Callable[..., None]) -> None:
    importlib.import_module("sqlalchemy.event").listen(target, name, listener)


def listen_once(target: object, name: str, listener: Callable[..., None]) -> None:
    if not importlib.import_module("sqlalchemy.event").contains(target, name, listener):
        listen(target, name, listener)


def is_write(text: str, context: Any) -> bool:
    return bool(getattr(context, "is_crud", False) or WRITE.match(text))


def may_be_modified(session: Any, one: object) -> bool:
    """is_modified() alone would run a query for the old value of a one-to-one relationship."""
    old_values = state_of(one).committed_state.values()
    not_loaded = importlib.import_module("sqlalchemy.orm.base").PASSIVE_NO_RESULT
    return any(it is not_loaded for it in old_values) or bool(session.is_modified(one))


def unflushed_objects(session: Any) -> dict[int, object]:
    modified = (it for it in session.dirty if may_be_modified(session, it))
    changed = *session.new, *session.deleted, *modified
    return {id(it): it for it in changed}


def expunge(session: Any, objects: Iterable[object]) -> None:
    for one in list(objects):
        if one in session:  # a cascade may have taken it already
            session.expunge(one)


@dataclass
class Watch:
    """What is known of one Session since its transaction began."""

    number: int  # Sessions are counted as they begin
    begun_under: BaseException | None  # the exception that was being handled then
    discarded: dict[int, object] = field(default_factory=dict)  # these are dropped on purpose
    is_closed_by_exception: bool = False

    def has_new_exception(self) -> bool:
        error = sys.exc_info()[1]
        return isinstance(error, Exception) and error is not self.begun_under

    def would_lose_changes(self, session: Any) -> bool:
        left = (it for key, it in unflushed_objects(session).items() if key not in self.discarded)
        dirty = session.dirty
        return any(it not in dirty or session.is_modified(it) for it in left)


@dataclass
class Savepoint:
    """The state of the observer when the handler set a savepoint."""

    name: str
    writes: int
    sessions: int
    complaint: str


class Observer:
    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self.has_disconnected = False
        self._writes = 0  # the statements that have written, and are not rolled back
        self._session_count = 0
        self._sessions: weakref.WeakKeyDictionary[Any, Watch] = weakref.WeakKeyDictionary()
        self.begin()
        listen_once(connection.engine, "handle_error", on_error)
        listen_once(session_class(), "after_transaction_create", on_session_transaction)
        listen(connection, "commit", lambda _: self._note_end(True))
        listen(connection, "rollback", lambda _: self._note_end(False))
        listen(connection, "after_cursor_execute", self._note_statement)
        observers[connection] = self

    def begin(self) -> None:
        self.has_committed: bool | None = None
        self.has_written = False
        self.before_handler()

    def before_handler(self) -> None:
        self.errors: list[BaseException] = []
        self._complaint = ""
        self._savepoints: list[Savepoint] = []
        self._kept_alive: set[object] = set()  # the collector must not take changes away
        for session in [it for it in self._sessions if not it.in_transaction()]:
            self._unwatch(session)

    def close(self) -> None:
        observers.pop(self._connection, None)
        for session in list(self._sessions):
            self._unwatch(session)

    # ---- Statements and savepoints

    def _note_end(self, is_commit: bool) -> None:
        self.has_committed = self.has_committed or is_commit

    def _note_statement(
        self, _connection: Any, _cursor: Any, text: str, _values: Any, context: Any, _many: bool
    ) -> None:
        if is_write(text, context):
            self._writes, self.has_written = self._writes + 1, True
        elif found := SAVEPOINT.match(text):
            self._note_savepoint(found[1].upper(), found[2])
        if sys.exc_info()[1] is not None:  # such as for a dead letter, before a `finally` closes
            self._discard_changes(Watch.has_new_exception)

    def _note_savepoint(self, verb: str, name: str) -> None:
        savepoints = self._savepoints
        if verb == "SAVEPOINT":
            savepoints.append(Savepoint(name, self._writes, self._session_count, self._complaint))
        elif places := [i for i, it in enumerate(savepoints) if it.name == name]:
            savepoint = savepoints[places[-1]]
            del savepoints[places[-1] :]
            if verb != "RELEASE":
                self._return_to(savepoint)

    def _return_to(self, savepoint: Savepoint) -> None:
        self._writes, self._complaint = savepoint.writes, savepoint.complaint
        self._discard_changes(lambda watch: watch.number > savepoint.sessions)

    # ---- Sessions

    def watch(self, session: Any) -> None:
        """SQLAlchemy has no event that tells close() from expunge_all(), so this wraps it."""
        self._session_count += 1
        self._sessions[session] = Watch(self._session_count, sys.exc_info()[1])
        self._kept_alive.add(session)
        for name in "close", "reset":
            setattr(session, name, functools.partial(self._close_session, session, name))
        if outer := async_session_of(session):
            outer.close = functools.partial(self._close_async_session, outer)

    def _unwatch(self, session: Any) -> None:
        self._sessions.pop(session, None)
        for name in "close", "reset":
            vars(session).pop(name, None)
        if outer := async_session_of(session):
            vars(outer).pop("close", None)

    def _discard_changes(self, is_on_purpose: Callable[[Watch], bool]) -> None:
        for session, watch in list(self._sessions.items()):
            if session.in_transaction() and is_on_purpose(watch):
                watch.discarded = unflushed_objects(session)

    def forget_abandoned(self) -> None:
        """Drops the changes that a failed handler has left behind, before krc rolls back."""
        for session in list(self._sessions):
            if unflushed_objects(session):
                expunge(session, session.new)
                session.add_all(list(session.deleted))  # this takes the deletions back
                session.expire_all()

    def _close_async_session(self, outer: Any) -> object:
        """The plain Session is closed in a greenlet, which cannot see the caller's exception."""
        if watch := self._sessions.get(outer.sync_session):
            watch.is_closed_by_exception = watch.has_new_exception()
        return type(outer).close(outer)

    def _close_session(self, session: Any, method: str) -> None:
        watch, writes = self._sessions.get(session), self._writes
        loses_changes = watch and watch.would_lose_changes(session)
        self._unwatch(session)
        getattr(session, method)()
        if watch is None or watch.is_closed_by_exception or watch.has_new_exception():
            return
        if self._writes < writes:
            self._complaint = "closed a Session, which has rolled back its uncommitted changes"
        elif loses_changes:
            self._complaint = "closed a Session with unflushed changes"

    def refuse_lost_changes(self) -> None:
        if any(watch.would_lose_changes(it) for it, watch in list(self._sessions.items())):
            self._complaint = "left a Session with unflushed changes"
        if self._complaint:
            raise errors.StateError(
                f"the handler has {self._complaint}: call that Session's commit() first, which "
                "does not end krc's transaction, or expunge_all() to drop unflushed changes on "
                f"purpose, as in an except block; nothing is committed, and {SAFE}"
            )
