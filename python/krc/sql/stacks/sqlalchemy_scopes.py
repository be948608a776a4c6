"""Gives each scope of a scoped_session, such as a context of Flask, a Session on krc's connection.

Outside krc, these Sessions have a connection each.  Here their transactions are savepoints, which
must be nested as the scopes are.
"""

import contextlib
import functools
import threading
import weakref
from collections.abc import Callable
from typing import Any

from .sqlalchemy_events import Observer, listen, unflushed_objects


class Factory(threading.local):
    """Replaces the factory of a scoped_session.  Only in krc's thread does it act differently."""

    scopes: "Scopes | None" = None
    installing = threading.Lock()

    def __init__(self, create: Callable[[], object]) -> None:
        self._create = create

    def __call__(self) -> object:
        return self._create() if self.scopes is None else self.scopes.open(self._create)


def factory_of(scope: Any) -> Any:
    with Factory.installing:
        if not isinstance(scope.registry.createfunc, Factory):
            scope.registry.createfunc = Factory(scope.registry.createfunc)
        return scope.registry.createfunc


class Scopes:
    def __init__(self, scope: Any, bind: Callable[[Any], object], observer: Observer) -> None:
        self._registry, self._bind, self._observer = scope.registry, bind, observer
        self._present_key = getattr(scope.registry, "scopefunc", threading.get_ident)
        self._key, self._session = self._present_key(), scope()  # of the scope of run()
        self._inner: dict[object, weakref.ref[Any]] = {}  # by key, the outermost first
        self._endings: dict[object, contextlib.ExitStack] = {}  # for each open transaction

    def open(self, create: Callable[[], Any]) -> object:
        """After remove(), the scope of run() gets its old Session, which the handler still has."""
        if (key := self._present_key()) == self._key:
            return self._session
        self._bind(session := create())
        self._inner = {it: weakref.ref(one) for it, one in self._inner_sessions().items()}
        self._inner[key] = weakref.ref(session)
        listen(session, "after_transaction_create", self._on_begin)
        listen(session, "after_transaction_end", self._on_end)
        return session

    def _inner_sessions(self) -> dict[object, Any]:
        alive = {key: session for key, ref in self._inner.items() if (session := ref())}
        return {key: it for key, it in alive.items() if self._registry.registry.get(key) is it}

    def innermost_first(self) -> list[Any]:
        return [*reversed(self._inner_sessions().values())]

    def end_inner(self, method: str) -> None:
        """Commits or rolls back the inner scopes, whose savepoints must end first."""
        for session in self.innermost_first():
            if session.in_transaction():
                getattr(session, method)()

    def after_inner(self, method: str) -> Callable[[], None]:
        """Returns a commit() or rollback() for `db`, which a handler may call in an inner scope."""
        end = getattr(self._session, method)

        @functools.wraps(end)
        def end_all() -> None:
            self.end_inner(method)
            end()

        return end_all

    def close(self) -> None:
        """A scope that outlasts the connection gets a new Session."""
        for key in self._inner_sessions():
            del self._registry.registry[key]

    def _on_begin(self, session: Any, transaction: Any) -> None:
        if transaction.parent is not None:
            return
        ending = self._endings[transaction] = contextlib.ExitStack()
        for outer in self._session, *self._inner_sessions().values():
            if outer is session:
                break
            if outer.is_active and (outer.in_transaction() or outer.identity_map):
                hold(outer, ending)
        ending.callback(self._keep_writes, self._observer.writes)

    def _keep_writes(self, since: int) -> None:
        if self._observer.writes > since:
            self._observer.keep_writes(since)

    def _on_end(self, _session: Any, transaction: Any) -> None:
        if ending := self._endings.pop(transaction, None):
            ending.close()


def hold(outer: Any, ending: contextlib.ExitStack) -> None:
    """A helper may load attributes of its caller's objects.  The caller's Session must then neither
    set its savepoint nor flush inside the helper's savepoint."""
    if not outer.in_transaction():
        ending.callback(close_if_unused, outer)  # or its begin() would fail later
    outer.connection()
    ending.enter_context(outer.no_autoflush)


def close_if_unused(session: Any) -> None:
    if session.in_transaction() and not unflushed_objects(session):
        session.get_transaction().close()
