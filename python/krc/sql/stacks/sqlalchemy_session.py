"""SQLAlchemy's Session.  krc binds it to one Connection, where its transactions are savepoints."""

import contextlib
import threading
from collections.abc import Callable, Sequence
from typing import Any

from .._failures import log
from .base import Stack, is_a
from .sqlalchemy import Connection
from .sqlalchemy_events import binds_of


class Factory(threading.local):
    """Replaces the factory of a scoped_session.  In krc's thread it returns krc's Session, so that
    writes stay in the transaction after remove(), and in a new context of Flask."""

    session: object = None
    installing = threading.Lock()

    def __init__(self, create: Callable[[], object]) -> None:
        self._create = create

    def __call__(self) -> object:
        return self._create() if self.session is None else self.session


def factory_of(scope: Any) -> Any:
    with Factory.installing:
        if not isinstance(scope.registry.createfunc, Factory):
            scope.registry.createfunc = Factory(scope.registry.createfunc)
        return scope.registry.createfunc


class Session(Connection):
    def __init__(self, db: Any, driver_of: Callable[[Any], Stack], scope: Any = None) -> None:
        self._session = session = db if scope is None else scope()
        if session.in_transaction():
            session.commit()
        binds = binds_of(session)
        self._bind = binds.pop() if session.bind is None and len(binds) == 1 else session.get_bind()
        is_connected = is_a(self._bind, "sqlalchemy.engine")
        super().__init__(self._bind if is_connected else self._bind.connect(), driver_of)
        self.db, self._choose_bind, self._has_warned = db, session.get_bind, False
        self._changes = contextlib.ExitStack()
        self._change(session, "bind", self._connection)
        self._change(session, "get_bind", self._get_bind)  # Flask-SQLAlchemy ignores `bind`
        self._change(session, "join_transaction_mode", "create_savepoint")
        if scope is not None:
            self._change(factory_of(scope), "session", session)

    def _change(self, owner: object, name: str, value: object) -> None:
        self._changes.callback(setattr, owner, name, getattr(owner, name))
        setattr(owner, name, value)

    def _get_bind(self, *arguments: Any, **named: Any) -> Any:
        bind = self._choose_bind(*arguments, **named)
        if bind in (self._bind, self._connection):
            return self._connection
        if not self._has_warned and not getattr(named.get("clause"), "is_select", False):
            self._has_warned = True
            log.warning(
                "the Session also uses %r, outside krc's transaction, so what it writes there may "
                "be saved twice: bind those models to the Session's default engine",
                bind,
            )
        return bind

    def begin(self) -> None:
        self._session.expire_all()  # another member may have changed the rows
        super().begin()

    def after_handler(self) -> None:
        if self._session.in_transaction():
            self._session.commit()
        super().after_handler()

    def rollback(self) -> None:
        with contextlib.suppress(Exception):  # in MySQL, a deadlock has removed the savepoint
            self._session.rollback()
        if self._observer.has_written:  # objects that look committed may have no rows
            self._session.expire_all()
            self._session.expunge_all()
        super().rollback()

    def close(self, is_reusable: bool) -> None:
        self._changes.close()
        super().close(is_reusable)

    def seen_errors(self) -> Sequence[BaseException]:
        return self._observer.errors
