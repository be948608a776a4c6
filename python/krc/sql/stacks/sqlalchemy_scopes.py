"""Gives krc's Session to each scope of a scoped_session, such as a context of Flask.

One Session has one copy of each row, so a caller and its helpers see each other's changes.  If the
caller is in a transaction, its changes are flushed, and the inner scope gets a savepoint.  That
scope's rollback() ends only the savepoint, whereas its commit() keeps everybody's changes.
"""

import contextlib
import sys
import threading
from collections.abc import Callable, Iterator
from typing import Any

from .sqlalchemy_events import EXPUNGED, Observer, drop_unflushed, unflushed_objects
from .sqlalchemy_held import HeldObjects, Values, assigned_values, differing, only_values, release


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

    def __init__(self, session: Any) -> None:
        self.session = session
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

    def owns(self, savepoint: object) -> bool:
        return savepoint is None


class Nested(Plain):
    """An inner scope with a savepoint.  It also stands in for the result of the scope's begin()."""

    def __init__(self, session: Any, observer: Observer, held: HeldObjects, depth: int) -> None:
        super().__init__(session)
        self._observer = observer
        self._held, self._depth = held, depth  # the number of savepoints outside this scope
        self._set_savepoint()

    def _set_savepoint(self) -> None:
        self._savepoint = self.session.begin_nested()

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
        """The callers' transactions stay open, because they may belong to `with` blocks."""
        self.session.flush()
        self._observer.before_inner_commit(self._depth)
        self._savepoint.commit()
        self._observer.keep_writes()
        transaction = self._savepoint
        while transaction := transaction.parent:  # its rollback must not revert these objects
            for objects in transaction._new, transaction._deleted, transaction._key_switches:
                objects.clear()
        self._held.after_commit()
        if self.session.expire_on_commit:
            self.session.expire_all()
        self._set_savepoint()

    def rollback(self) -> None:
        while self._is_open():
            self.session.get_nested_transaction().rollback()
        self.session.expire_all()
        self._held.after_rollback()
        self._set_savepoint()

    def hand_over(self) -> None:
        if not self.session.is_active:
            self.rollback()
        while self._is_open():
            release(self.session.get_nested_transaction())
        self._held.put_back(self._depth)

    def owns(self, savepoint: object) -> bool:
        return savepoint is self._savepoint


class Scopes:
    def __init__(self, scope: Any, observer: Observer) -> None:
        self._registry, self._observer = scope.registry, observer
        self._current_key = getattr(scope.registry, "scopefunc", threading.get_ident)
        self._key, self._session = self._current_key(), scope()  # of the scope of run()
        self._inner: dict[object, Plain] = {}  # the outermost comes first
        self._held = HeldObjects(self._session)
        self._thread = threading.get_ident()
        self._at_push: dict[object, dict[Any, Values]] = {}  # for contexts that are not entered yet
        self._flushed_early: dict[int, object] = {}  # the program may take these for unflushed
        self._failure: Exception | None = None  # of a flush that the caller has not asked for

    @contextlib.contextmanager
    def installed(self, change: Callable[[object, str, object], None]) -> Iterator[None]:
        session = self._session
        for name in "begin", "commit", "rollback", "expunge_all":
            change(session, name, self._in_current_scope(name, getattr(session, name)))
        change(session, "flush", self._flush)
        for name in "flush", "commit", "rollback":
            change(session, name, self._ending_early_flush(getattr(session, name)))
        for name in "expunge", "expunge_all":
            change(session, name, self._watching_early_flush(getattr(session, name)))
        self._observer.share(session, self._close_inner)
        with contextlib.ExitStack() as ending:
            ending.callback(self.abandon)
            if (flask := sys.modules.get("flask")) and flask.has_app_context():
                app = flask.current_app._get_current_object()
                ending.enter_context(flask.appcontext_pushed.connected_to(self._on_push, app))
            yield

    def _flush(self, *arguments: Any, **named: Any) -> None:
        if not self._session._flushing:
            self._enter_pushed()  # loading an attribute flushes, without a call of enter()
            self._held.before_flush()
        type(self._session).flush(self._session, *arguments, **named)

    def _ending_early_flush(self, plain: Callable[..., object]) -> Callable[..., object]:
        def call(*arguments: object, **named: object) -> object:
            try:
                return plain(*arguments, **named)
            finally:
                self._flushed_early = {}

        return call

    def _watching_early_flush(self, plain: Callable[..., object]) -> Callable[..., object]:
        def call(*arguments: object, **named: object) -> None:
            present = [it for it in self._flushed_early.values() if it in self._session]
            plain(*arguments, **named)
            if any(it not in self._session for it in present):
                self._observer.complaint = EXPUNGED

        return call

    def _in_current_scope(self, name: str, plain: Callable[..., object]) -> Callable[..., object]:
        def call(*arguments: object, **named: object) -> object:
            is_savepoint = any(arguments) or named.get("nested")  # begin_nested() calls begin()
            if is_savepoint:
                return plain(*arguments, **named)
            scope = self._current()
            if name == "begin" and not isinstance(scope, Nested):
                self._end_empty_transaction()
            return getattr(scope, name)() if scope else plain(*arguments, **named)

        return call

    def _end_empty_transaction(self) -> None:
        """A helper may have left one open, and begin() would then fail."""
        session = self._session
        if (transaction := session.get_transaction()) and transaction.origin.name == "AUTOBEGIN":
            has_changes = self._observer.has_writes_in_savepoints() or unflushed_objects(session)
            if not has_changes and not session.in_nested_transaction():
                transaction.commit()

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

    def _on_push(self, _app: object) -> None:
        """A helper may assign to its caller's objects before it first uses the Session."""
        if threading.get_ident() == self._thread and (key := self._current_key()) != self._key:
            self._at_push[key] = assigned_values(self._session)

    def enter(self) -> object:
        self._enter_pushed()
        if (key := self._current_key()) != self._key and key not in self._inner:
            self._begin(key, assigned_values(self._session))
        return self._session

    def _enter_pushed(self) -> None:
        pushed, self._at_push = self._at_push, {}
        flushed: dict[Any, Values] = {}
        for key, values in pushed.items():
            self._begin(key, {it: differing(values[it], flushed.get(it, {})) for it in values})
            flushed = values

    def _begin(self, key: object, values_of_caller: dict[Any, Values]) -> None:
        session = self._session
        if not session.is_active:
            self._end_failed_transaction()
        self._failure = None
        if session.in_transaction():
            with only_values(session, values_of_caller):
                self._inner[key] = self._nest()
        else:
            self._inner[key] = Plain(session)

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
        depth = self._observer.count_savepoints()
        early = self._flushed_early | unflushed_objects(self._session)
        self._flushed_early, errors_before = {}, len(self._observer.errors)
        try:
            self._held.flush_the_rest(depth)
        except Exception as error:
            self._failure = error
            raise
        del self._observer.errors[errors_before:]  # the handler has not met them
        scope = Nested(self._session, self._observer, self._held, depth)
        self._flushed_early = early
        return scope

    # ---- The end of a scope

    def leave(self) -> bool:
        """Returns False unless this is an inner scope."""
        self._at_push.pop(key := self._current_key(), None)
        if key not in self._inner:
            return False
        self.hand_over(up_to=key)
        has_used_session, scope = self._registry.has(), self._pop()
        has_failed = has_used_session and sys.exc_info()[1] not in (None, scope.ambient)
        if has_failed or not self._session.is_active:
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

    def after_handler(self) -> None:
        self._at_push = {}
        self.hand_over()
        self._flushed_early = {}

    def abandon(self) -> None:
        """Call this before the whole Session is rolled back."""
        while self._inner:
            self._pop()
        self._held.drop_all()
        self._at_push, self._flushed_early = {}, {}
        self._failure = None
