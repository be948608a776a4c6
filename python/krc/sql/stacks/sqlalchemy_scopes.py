"""Gives krc's Session to each scope of a scoped_session, such as a context of Flask.

One Session has one copy of each row, so a caller and its helpers see each other's changes.
"""

import contextlib
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from .sqlalchemy_callers import Callers
from .sqlalchemy_events import Observer, expunge, unflushed_objects


class Hooks(threading.local):
    """Replaces the factory and remove() of a scoped_session.  They differ only in krc's thread."""

    scopes: "Scopes | None" = None
    installing = threading.Lock()

    def __init__(self, create: Callable[[], object], remove: Callable[[], None]) -> None:
        self._create, self._remove = create, remove

    def __call__(self) -> object:
        return self._create() if self.scopes is None else self.scopes.enter()

    def remove(self) -> None:
        if self.scopes is None or not self.scopes.leave():
            self._remove()


def hooks_of(scope: Any) -> Any:
    with Hooks.installing:
        if not isinstance(scope.registry.createfunc, Hooks):
            hooks = scope.registry.createfunc = Hooks(scope.registry.createfunc, scope.remove)
            scope.remove = hooks.remove
        return scope.registry.createfunc


class Entry(NamedTuple):
    """The state of the caller when an inner scope first used the Session."""

    ambient: BaseException | None  # the exception that was being handled
    unflushed: dict[int, object]
    has_flushed: bool  # since its last commit()


class Scopes:
    def __init__(self, scope: Any, observer: Observer) -> None:
        self._registry, self._observer = scope.registry, observer
        self._current_key = getattr(scope.registry, "scopefunc", threading.get_ident)
        self._key, self._session = self._current_key(), scope()  # of the scope of run()
        self._inner: dict[object, Entry] = {}
        self._thread, self._plain_rollback = threading.get_ident(), self._session.rollback
        self.callers = Callers(self._session, observer)
        observer.on_close = self._on_close
        observer.on_possible_write = self.callers.on_possible_write

    @contextlib.contextmanager
    def listening(self) -> Iterator[None]:
        with contextlib.ExitStack() as ending:
            ending.enter_context(self.callers.listening())
            if (flask := sys.modules.get("flask")) and flask.has_app_context():
                app = flask.current_app._get_current_object()
                ending.enter_context(flask.appcontext_pushed.connected_to(self._on_push, app))
            yield

    def _on_push(self, _app: object) -> None:
        """A helper may change objects before it first asks for the Session."""
        if threading.get_ident() == self._thread and (key := self._current_key()) != self._key:
            self.callers.enter(key)

    def _on_close(self, session: object) -> None:
        """A close() in an `except` block stands for a rollback.  Others may only be tidying up."""
        if session is self._session and self.callers.has_new_exception():
            self.callers.excuse_loss()

    def rollback(self) -> None:
        """Replaces the Session's method, which has no event outside a transaction."""
        if self.callers.has_helpers() and self._current_key() == self._key:
            self.callers.leave_all()  # nobody has called remove() for them
        self._plain_rollback()
        self.callers.excuse_loss()

    def enter(self) -> object:
        if (key := self._current_key()) != self._key:
            has_flushed = self._observer.has_writes_in_savepoints()
            ambient = sys.exc_info()[1]
            self._inner[key] = Entry(ambient, unflushed_objects(self._session), has_flushed)
            self.callers.enter(key)
        return self._session

    def leave(self) -> bool:
        """Returns False unless this is an inner scope.  The Session stays open, because close()
        would detach the caller's objects."""
        if entry := self._inner.pop(key := self._current_key(), None):
            self._registry.clear()
            if sys.exc_info()[1] not in (None, entry.ambient):
                self._discard_since(entry)
        self.callers.leave(key)
        return entry is not None

    def _discard_since(self, entry: Entry) -> None:
        """Drops what a failed helper has not committed, as far as that spares the caller's work."""
        session = self._session
        if session.is_active and (entry.unflushed or entry.has_flushed):
            expunge(session, (it for it in session.new if id(it) not in entry.unflushed))
        else:
            session.rollback()

    def close(self) -> None:
        """A scope that outlasts the connection gets a new Session."""
        for key in self._inner:
            self._registry.registry.pop(key, None)
