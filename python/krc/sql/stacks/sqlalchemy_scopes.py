"""Refuses the inner scopes of a scoped_session, such as a context of Flask inside the handler.

Such a scope expects a transaction of its own.  With krc's Session, its commit() and rollback()
would also act on its caller's changes.  With another Session, its writes would repeat.
"""

import threading
from collections.abc import Callable
from typing import Any

from ... import errors
from .._log import SAFE

INNER_SCOPE = (
    "cannot use the Session in an inner scope, such as another app_context(): krc has only one "
    "transaction, which that scope cannot commit or roll back by itself; remove the inner context, "
    "and use `with session.begin_nested()` in a helper that rolls back; nothing is committed, and "
    f"{SAFE}"
)


class Factory(threading.local):
    """Replaces the factory of a scoped_session.  It behaves differently only in krc's thread."""

    scope: "Scope | None" = None
    installing = threading.Lock()

    def __init__(self, create: Callable[[], object]) -> None:
        self._create = create

    def __call__(self) -> object:
        return self._create() if self.scope is None else self.scope.session()


def factory_of(scoped: Any) -> Any:
    with Factory.installing:
        if not isinstance(scoped.registry.createfunc, Factory):
            scoped.registry.createfunc = Factory(scoped.registry.createfunc)
        return scoped.registry.createfunc


class Scope:
    """The scope in which the program has called run()."""

    def __init__(self, scoped: Any) -> None:
        self._current_key = getattr(scoped.registry, "scopefunc", threading.get_ident)
        self._key, self._session = self._current_key(), scoped()
        self._has_refused = False

    def session(self) -> object:
        """After remove(), this scope gets krc's Session again."""
        if self._current_key() != self._key:
            self._has_refused = True
            raise errors.StateError(INNER_SCOPE)
        return self._session

    def repeat_refusal(self) -> None:
        """A handler that has caught the error has skipped a part of its work."""
        if self._has_refused:
            raise errors.StateError(INNER_SCOPE)
