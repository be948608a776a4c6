"""Gives krc's Session to each scope of a scoped_session, such as a context of Flask.

One Session has one copy of each row, so a caller and its helpers see each other's changes.  If the
caller is in a transaction, the inner scope gets a savepoint, and its commit() and rollback() end
only that.  The observer notices if the caller's rollback later undoes such a commit.
"""

import contextlib
import importlib
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

from .sqlalchemy_events import Observer, drop_unflushed, listen, unflushed_objects
from .sqlalchemy_held import HeldObjects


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


class Plain:
    """An inner scope whose caller is in no transaction, so the Session's transaction is its own."""

    def __init__(self, session: Any, observer: Observer) -> None:
        self.session, self._observer = session, observer
        self.ambient = sys.exc_info()[1]  # the exception that the caller was handling

    def begin(self) -> object:
        return type(self.session).begin(self.session)

    def commit(self) -> None:
        type(self.session).commit(self.session)

    def rollback(self) -> None:
        type(self.session).rollback(self.session)

    def expunge_all(self) -> None:
        drop_unflushed(self.session)

    def hand_over(self) -> None:
        """Leaves the uncommitted changes to the caller."""
        session = self.session
        if self._observer.has_writes_in_savepoints():
            self._observer.note_early_writes()
        elif session.in_transaction() and not unflushed_objects(session):
            self.commit()  # or the caller's begin() would fail

    def owns(self, savepoint: object) -> bool:
        return savepoint is None


class Nested(Plain):
    """An inner scope with a savepoint.  It also stands in for the result of the scope's begin()."""

    def __init__(self, session: Any, observer: Observer, held: HeldObjects, depth: int) -> None:
        super().__init__(session, observer)
        self._held, self._depth = held, depth  # the number of savepoints outside this scope
        self._set_savepoint()

    def _set_savepoint(self) -> None:
        self._savepoint = self.session.begin_nested()
        self._own_writes = self._observer.own_writes

    def _is_open(self) -> bool:
        transaction = self.session.get_nested_transaction()
        while transaction not in (None, self._savepoint):
            transaction = transaction.parent
        return transaction is not None

    def begin(self) -> object:
        return self

    def __enter__(self) -> object:
        return self

    def __exit__(self, kind: object, *_: object) -> None:
        try:
            if kind is None:
                self.commit()
        finally:
            if kind is not None or not self.session.is_active:
                self.rollback()

    def commit(self) -> None:
        self.session.flush()
        observer, since = self._observer, self._observer.writes_at_savepoint(self._depth)
        if observer.writes > since and observer.own_writes > self._own_writes:
            self._savepoint._new.clear()  # or the caller's rollback would make them transient
            observer.unpin_from(self._depth)
            self._savepoint.commit()
            for depth in self._held.drop_flushed():
                observer.pin(depth)
                observer.note_early_writes()
            observer.keep_writes(since)
        else:
            self._release()
        if self.session.expire_on_commit:
            self.session.expire_all()
        self._set_savepoint()

    def _release(self) -> None:
        """Makes the writes of this scope part of its caller's work."""
        since = self._observer.writes_at_savepoint(self._depth)
        self._savepoint.commit()
        if self._observer.writes > since:
            self._observer.note_early_writes()

    def rollback(self) -> None:
        while self._is_open():
            self.session.get_nested_transaction().rollback()
        self.session.expire_all()
        self._held.forget_flushes()
        self._set_savepoint()

    def hand_over(self) -> None:
        self._held.take_out(self._depth)
        try:
            if self._is_open():
                self.session.flush()
                self._release()
        finally:
            if not self.session.is_active:
                self.rollback()
                self._savepoint.commit()
            self._held.put_back(self._depth)

    def owns(self, savepoint: object) -> bool:
        return savepoint is self._savepoint


class Scopes:
    def __init__(self, scope: Any, observer: Observer) -> None:
        self._registry, self._observer = scope.registry, observer
        self._current_key = getattr(scope.registry, "scopefunc", threading.get_ident)
        self._key, self._session = self._current_key(), scope()  # of the scope of run()
        self._inner: dict[object, Plain] = {}  # the outermost comes first
        self._held = HeldObjects(self._session, observer)
        self._failure: Exception | None = None  # of a flush that the caller has not asked for

    @contextlib.contextmanager
    def installed(self, change: Callable[[object, str, object], None]) -> Iterator[None]:
        session, events = self._session, importlib.import_module("sqlalchemy.event")
        for name in "begin", "commit", "rollback", "expunge_all":
            change(session, name, self._in_current_scope(name, getattr(session, name)))
        change(session, "flush", self._held.flush)
        listen(session, "do_orm_execute", listener := self._held.before_statement)
        self._observer.share(session, self._close_inner)
        try:
            yield
        finally:
            events.remove(session, "do_orm_execute", listener)
            self.abandon()

    def _in_current_scope(self, name: str, plain: Callable[..., object]) -> Callable[..., object]:
        def call(*arguments: object, **named: object) -> object:
            is_savepoint = any(arguments) or named.get("nested")  # begin_nested() calls begin()
            if is_savepoint or (scope := self._current()) is None:
                return plain(*arguments, **named)
            return getattr(scope, name)()

        return call

    def _current(self) -> Plain | None:
        """Returns None in the scope of run().  Scopes that are still open inside it are ended."""
        if self._inner and ((key := self._current_key()) == self._key or key in self._inner):
            self.hand_over(up_to=key)
        return next(reversed(self._inner.values()), None)

    def _close_inner(self) -> bool:
        """The Session stays open, because close() would detach the caller's objects."""
        if scope := self._current():
            scope.rollback()
        return scope is not None

    # ---- The beginning of a scope

    def enter(self) -> object:
        session = self._session
        if (key := self._current_key()) != self._key:
            if not session.is_active:
                self._end_failed_transaction()
            self._failure = None
            self._inner[key] = (
                self._nest() if session.in_transaction() else Plain(session, self._observer)
            )
        return session

    def _end_failed_transaction(self) -> None:
        """A helper may record its caller's error before the caller rolls back.  But if a helper
        has caught the error of its caller's changes, the caller has yet to learn of it."""
        if self._failure is not None:
            raise self._failure
        savepoint = self._session.get_nested_transaction()
        if (caller := self._current()) and caller.owns(savepoint):
            caller.rollback()
        else:
            (savepoint or self._session.get_transaction()).rollback()

    def _nest(self) -> Nested:
        self._session.connection()  # SQLAlchemy sets the caller's savepoints only when it must
        self._held.take_out(depth := self._observer.count_savepoints())
        try:
            self._held.flush_early()
        except Exception as error:
            self._held.drop_all(depth)
            self._failure = error
            raise
        self._held.drop_flushed(depth)
        return Nested(self._session, self._observer, self._held, depth)

    # ---- The end of a scope

    def leave(self) -> bool:
        """Returns False unless this is an inner scope."""
        if (key := self._current_key()) not in self._inner:
            return False
        self.hand_over(up_to=key)
        scope = self._pop()
        if sys.exc_info()[1] not in (None, scope.ambient) or not self._session.is_active:
            scope.rollback()
        scope.hand_over()
        return True

    def _pop(self) -> Plain:
        """If the scope uses the Session again, it begins anew."""
        key, scope = self._inner.popitem()
        self._registry.registry.pop(key, None)
        return scope

    def hand_over(self, up_to: object = None) -> None:
        while self._inner and next(reversed(self._inner)) != up_to:
            self._pop().hand_over()

    def abandon(self) -> None:
        """Call this before the whole Session is rolled back."""
        while self._inner:
            self._pop()
        self._held.drop_all()
        self._failure = None
