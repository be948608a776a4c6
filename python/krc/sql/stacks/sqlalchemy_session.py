"""SQLAlchemy's Session.  krc binds it to one Connection, where its transactions are savepoints."""

import contextlib
import functools
from collections.abc import Callable, Sequence
from typing import Any

from ... import errors
from .base import Stack, is_a
from .sqlalchemy_connection import OUTER_TRANSACTION, Connection
from .sqlalchemy_events import binds_of, expunge
from .sqlalchemy_scopes import Scope, factory_of

SECOND_ENGINE = (
    "the Session also uses %r, outside krc's transaction, so what it writes there may be saved "
    "twice: bind those models to the Session's default engine"
)


def has_explicit_transaction(session: Any) -> bool:
    transaction = session.get_nested_transaction() or session.get_transaction()
    return transaction is not None and transaction.origin.name != "AUTOBEGIN"


class Session(Connection):
    def __init__(self, db: Any, driver_of: Callable[[Any], Stack], scope: Any = None) -> None:
        self._session = session = db if scope is None else scope()
        if has_explicit_transaction(session):
            raise errors.StateError(OUTER_TRANSACTION)
        if session.in_transaction():
            session.commit()
        binds = binds_of(session)
        self._bind = binds.pop() if session.bind is None and len(binds) == 1 else session.get_bind()
        is_connected = is_a(self._bind, "sqlalchemy.engine")
        super().__init__(self._bind if is_connected else self._bind.connect(), driver_of)
        self.db, self._changes = db, contextlib.ExitStack()
        self._change(session, "bind", self._connection)
        # Flask-SQLAlchemy ignores `bind`.
        self._change(session, "get_bind", functools.partial(self._get_bind, session.get_bind))
        self._change(session, "join_transaction_mode", "create_savepoint")
        self._scope = None if scope is None else Scope(scope)
        if self._scope:
            self._change(factory_of(scope), "scope", self._scope)
        # The keys of the objects that the Session had at these moments.
        self._at_begin: set[object] = set()
        self._before_handler: set[object] = set()

    def _change(self, owner: object, name: str, value: object) -> None:
        self._changes.callback(setattr, owner, name, getattr(owner, name))
        setattr(owner, name, value)

    def _get_bind(self, choose: Callable[..., Any], /, *arguments: Any, **named: Any) -> Any:
        bind = choose(*arguments, **named)
        if bind in (self._bind, self._connection):
            return self._connection
        if not getattr(named.get("clause"), "is_select", False):
            self._warnings.give(SECOND_ENGINE, bind)
        return bind

    def begin(self) -> None:
        self._session.expire_all()  # another member may have changed the rows
        self._at_begin = set(self._session.identity_map.keys())
        super().begin()

    def before_handler(self) -> None:
        self._before_handler = set(self._session.identity_map.keys())
        super().before_handler()
        if self._scope:  # the last call may have turned the refusal into a bad record's error
            self._scope.repeat_refusal()

    def after_handler(self) -> None:
        if self._scope:
            self._scope.repeat_refusal()
        if self._session.in_transaction():
            self._session.commit()
        super().after_handler()

    def undo_handler(self) -> None:
        self._return_to(self._before_handler)
        super().undo_handler()

    def rollback(self) -> None:
        self._return_to(self._at_begin)
        super().rollback()

    def _return_to(self, keys: set[object]) -> None:
        session = self._session
        with contextlib.suppress(Exception):  # in MySQL, a deadlock has removed the savepoint
            session.rollback()
        if self._observer.has_written:  # newer objects that look committed may have no rows
            session.expire_all()
            expunge(session, (it for key, it in session.identity_map.items() if key not in keys))

    def revoke(self) -> None:
        """The Session stays bound to the closed connection.  With its engine, it could commit."""
        self._connection.invalidate()
        super().close(is_reusable=False)

    def close(self, is_reusable: bool) -> None:
        self._changes.close()
        super().close(is_reusable)

    def seen_errors(self) -> Sequence[BaseException]:
        return self._observer.errors
