"""Keeps a helper's rollback of the shared Session from dropping its callers' changes silently.

Until a helper rolls back, this only observes.  Afterwards, it gives the callers their new objects
and their assignments back if that is certain to be right.  Any other loss is refused.
"""

import contextlib
import importlib
import sys
from collections.abc import Callable, Iterator
from typing import Any

from ... import errors
from .._log import SAFE
from .sqlalchemy_events import Observer, state_of, table_of_running_default

LOST = (
    "a helper has rolled back or closed the Session in a scope of its own, such as app_context(), "
    "and with it the uncommitted changes of its caller: call commit() before that helper, which "
    "does not end krc's transaction, or let the helper use `with session.begin_nested()`; nothing "
    f"is committed, and {SAFE}"
)


def root_of(one: object) -> object:
    """Returns what a class shares with its subclasses."""
    return state_of(one).mapper.base_mapper


def is_in_table(one: object, table: object) -> bool:
    return any(it is table for it in state_of(one).mapper.tables)


def has_insert_listener(one: object) -> bool:
    events = state_of(one).mapper.dispatch
    return bool(events.before_insert or events.after_insert)


def documents_of(one: object, values: dict[str, object]) -> set[tuple[str, str]]:
    """Returns pictures of those `values` that a listener could change in place, with their keys."""
    keys = (it for it in values if it in state_of(one).mapper.column_attrs)
    return {(it, repr(values[it])) for it in keys if isinstance(values[it], (dict, list))}


def has_all(values: dict[str, object], wanted: dict[str, object]) -> bool:
    return all(key in values and values[key] is it for key, it in wanted.items())


def is_same(values: dict[str, object], others: dict[str, object]) -> bool:
    return len(values) == len(others) and has_all(values, others)


def generated(one: object, values: dict[str, object]) -> dict[str, object]:
    """Returns the key and the defaults that a flush has added to the `values` of a new object.
    Columns that only the database may fill in are left out."""
    found = {}
    for key, column in state_of(one).mapper.columns.items():
        if not hasattr(column, "server_default") or column.computed is not None:
            continue
        if column.identity is not None and column.identity.always:
            continue
        has_default = column.default is not None or column.server_default is not None
        is_added = values.get(key) is None and vars(one).get(key) is not None
        if (column.primary_key or has_default) and is_added:
            found[key] = vars(one)[key]
    return found


class Edit:
    """The unflushed assignments to an object that has a row."""

    def __init__(self, one: object) -> None:
        self.one, self._state = one, state_of(one)
        mapper, attributes = self._state.mapper, self._state.attrs
        # Not the composites, whose history may load columns.
        keys = {*mapper.column_attrs.keys(), *mapper.relationships.keys()} - self._state.unmodified
        histories = {it.key: it.history for it in attributes if it.key in keys}
        histories = {key: it for key, it in histories.items() if it.has_changes()}
        self.values = {key: vars(one).get(key) for key in histories}
        self._columns = [it for it in histories if it in mapper.column_attrs]
        self._old = {it: histories[it].deleted[0] for it in self._columns if histories[it].deleted}
        for key, column in mapper.columns.items():
            if column is mapper.version_id_col and key not in histories:
                self._columns.append(key)  # SQLAlchemy cannot lock the row without it
                self._old |= {key: vars(one)[key]} if key in vars(one) else {}
        # A collection or a document is changed in place, so its value does not tell by whom.
        self.is_plain = not any(isinstance(it, (dict, list, set)) for it in self.values.values())
        self.is_plain &= all(
            len(it.added) == 1 and it.added[0] is self.values[key] for key, it in histories.items()
        )

    def is_untouched(self) -> bool:
        """It may have been flushed."""
        now = Edit(self.one).values
        return self._has_row() and (not now or is_same(now, self.values))

    def _has_row(self) -> bool:
        return bool(self._state.persistent and self.one not in self._state.session.deleted)

    def repeat(self) -> bool:
        if not self._has_row() or self._state.modified:
            return False
        with self._state.session.no_autoflush as session:
            if self._columns:  # the rollback has released any lock on the row
                session.refresh(self.one, self._columns, with_for_update=True)
            if any(getattr(self.one, key) != old for key, old in self._old.items()):
                return False
            for key, value in self.values.items():
                setattr(self.one, key, value)
        return True


class Changes:
    """What the callers had not committed when a helper began."""

    def __init__(self, session: Any, observer: Observer, is_flushing: bool) -> None:
        self._session, self._observer = session, observer
        # The new objects with their values, by id().  A rollback moves them to `_dropped`.
        self._new = {id(it): (it, vars(it).copy()) for it in session.new}
        self._dropped: dict[int, tuple[object, dict[str, object]]] = {}
        self._to_reset: list[tuple[object, dict[str, object]]] = []
        self._documents = {
            key: documents_of(*it) for key, it in self._new.items() if has_insert_listener(it[0])
        }
        # A rollback moves these to `_undone`, and notes the number of writes.
        self._edits = {id(it.one): it for it in map(Edit, session.dirty) if it.values}
        self._undone: dict[int, Edit] = {}
        self._writes = 0
        self._has_others = observer.may_have_writes_in_savepoints() or bool(session.deleted)
        self._has_others |= not all(it.is_plain for it in self._edits.values())
        self._is_lost = False
        # The helper has got changes back from a helper of its own, and has not committed them.
        self.has_own_given_back = False
        self._transactions = []
        transaction = session.get_nested_transaction() or session.get_transaction()
        while transaction:
            self._transactions.append(transaction)
            transaction = transaction.parent
        # A transaction that the caller has begun itself cannot be given back.
        is_implicit = all(it.origin.name == "AUTOBEGIN" for it in self._transactions)
        self._is_certain = is_implicit and not is_flushing

    def check_untouched(self) -> None:
        """Nobody can tell whether a rollback should undo a helper's change to these objects."""
        deleted = self._session.deleted
        for one, values in self._new.values():
            if (state := state_of(one)).pending:
                self._is_certain &= is_same(vars(one), values)
            else:
                self._is_certain &= state.persistent and not state.modified and one not in deleted
        self._is_certain &= all(it.is_untouched() for it in self._edits.values())

    def check_blameless(self, failed_table: object) -> None:
        """If the caller's object has failed the flush, the helper has misread the error."""
        owners = [
            id(one)
            for one in (*self._session.new, *self._session.dirty, *self._session.deleted)
            if is_in_table(one, failed_table)
        ]
        self._is_certain &= bool(owners) and {*self._new, *self._edits}.isdisjoint(owners)

    def check_default(self, table: object) -> None:
        """A default has written, perhaps to a counter.  Its value is void after a rollback."""
        self._is_certain &= not any(is_in_table(one, table) for one, _ in self._new.values())

    def check_listeners(self) -> None:
        """A listener would run again on its own output, if that passed for a default.  Until the
        flush ends, only an assigned value has a history."""
        for one, values in (self._new[it] for it in self._documents if it in self._new):
            mapper, attributes = state_of(one).mapper, state_of(one).attrs
            keys = [it for it in generated(one, values) if attributes[it].history.added]
            if mapper.inherits or mapper.relationships:  # SQLAlchemy assigns their foreign keys
                keys = [it for it in keys if not mapper.columns[it].foreign_keys]
            self._is_certain &= not keys and self._documents[id(one)] <= documents_of(one, values)

    def is_in(self, savepoint: object) -> bool:
        return savepoint is None or savepoint in self._transactions

    def on_add(self, one: object) -> None:
        if id(one) in self._dropped:
            self._new[id(one)] = self._dropped.pop(id(one))
        elif any(root_of(it) is root_of(one) for it, _ in self._dropped.values()):
            self._is_certain = False  # it may replace one of them, or take its key

    def on_commit(self) -> None:
        self._new, self._edits, self._has_others = {}, {}, False

    def on_rollback(self) -> None:
        for one, values in self._new.values():
            if (state := state_of(one)).persistent:  # a second flush would skip its relationships
                self._is_certain &= values.keys().isdisjoint(state.mapper.relationships.keys())
        self._is_lost |= self._has_others
        self._to_reset += self._new.values()
        self._dropped |= self._new
        if self._edits:
            self._undone, self._writes = self._undone | self._edits, self._observer.possible_writes
        self._new, self._edits, self._has_others = {}, {}, False

    def on_end(self, is_outermost: bool) -> None:
        for one, values in (*self._new.values(), *self._to_reset):
            values.update(generated(one, values))  # the program may copy them
        while self._to_reset:  # listeners and UPDATE statements may have changed other values
            one, values = self._to_reset.pop()
            if self._is_certain and state_of(one).transient:
                importlib.import_module("sqlalchemy.orm").make_transient(one)
                vars(one).clear()
                vars(one).update(values)
        if is_outermost:
            self._is_lost |= bool(self._new or self._edits or self._has_others)  # by close()
            self.has_own_given_back = False

    def on_given_back(self, inner: "Changes") -> None:
        for key in self._undone.keys() & inner._undone.keys():
            self._edits[key] = self._undone.pop(key)
        own = {*inner._dropped, *inner._undone} - {*self._new, *self._edits}
        self.has_own_given_back |= bool(own)

    def give_back(self, has_exception: bool) -> bool:
        """Returns whether the callers have all their changes.  A caller that handles an exception
        may rely on the rollback, and make its changes again."""
        session = self._session
        if self._is_lost or not (self._dropped or self._undone):
            return not self._is_lost
        if has_exception or not self._is_certain or not session.is_active:
            return False
        if self._undone and self._observer.possible_writes != self._writes:  # perhaps to their rows
            return False
        expected = len(session.new) + len(self._dropped)
        session.add_all(one for one, _ in self._dropped.values())
        wanted = [(one, vars(one).copy()) for one, _ in self._dropped.values()]
        wanted += [(it.one, it.values) for it in self._undone.values()]
        is_repeated = all(it.repeat() for it in self._undone.values())
        # A validator runs again, and may change its own value or that of another object.
        is_repeated &= all(has_all(vars(one), values) for one, values in wanted)
        return is_repeated and len(session.new) == expected  # a cascade may add the helper's


class Callers:
    """Follows the Session's transactions for each open helper."""

    def __init__(self, session: Any, observer: Observer) -> None:
        self._session, self._observer = session, observer
        self._is_flushing = False
        self.reset()

    def reset(self) -> None:
        self._helpers: dict[object, Changes] = {}  # by scope; the outermost comes first
        self._bereft: set[int] = set()  # the depths of the scopes that have lost changes
        self._must_refuse = False
        self._ambient = sys.exc_info()[1]  # an exception that was being handled before the handler

    @contextlib.contextmanager
    def listening(self) -> Iterator[None]:
        event = importlib.import_module("sqlalchemy.event")
        listeners: dict[str, Callable[..., None]] = {
            "transient_to_pending": self._on_add,
            "after_transaction_create": self._on_begin,
            "after_flush": self._on_flush,
            "after_commit": self._on_commit,
            "after_rollback": self._on_rollback,
            "after_transaction_end": self._on_end,
        }
        with contextlib.ExitStack() as ending:
            for name, listener in listeners.items():
                event.listen(self._session, name, listener)
                ending.callback(event.remove, self._session, name, listener)
            yield

    # ---- Scopes

    def enter(self, key: object) -> None:
        if key not in self._helpers:
            self._helpers[key] = Changes(self._session, self._observer, self._is_flushing)

    def leave(self, key: object) -> None:
        while key in self._helpers:
            depth = len(self._helpers)
            _, changes = self._helpers.popitem()
            # A scope that ends without a commit may or may not want its changes.
            self._must_refuse |= changes.has_own_given_back
            if is_whole := changes.give_back(self.has_new_exception()):
                for outer in self._helpers.values():
                    outer.on_given_back(changes)
            if not is_whole or depth in self._bereft:
                self._bereft = self._bereft - {depth} | {depth - 1}

    def has_new_exception(self) -> bool:
        return sys.exc_info()[1] not in (None, self._ambient)

    def has_helpers(self) -> bool:
        return bool(self._helpers)

    def leave_all(self) -> None:
        for key in list(self._helpers):
            self.leave(key)

    def excuse_loss(self) -> None:
        """A scope that itself rolls back or closes the Session does not want its changes."""
        self._bereft.discard(len(self._helpers))

    def refuse_loss(self) -> None:
        self.leave_all()
        if self._bereft or self._must_refuse:
            raise errors.StateError(LOST)

    # ---- The Session's events.  Each flush has a subtransaction.

    def _on_add(self, _session: object, one: object) -> None:
        for changes in self._helpers.values():
            changes.on_add(one)

    def _on_begin(self, _session: object, transaction: Any) -> None:
        if transaction.origin.name == "SUBTRANSACTION":
            self._is_flushing, self._observer.failed_table = True, None
            for changes in self._helpers.values():
                changes.check_untouched()

    def on_possible_write(self) -> None:
        if self._is_flushing and self._helpers:
            table = table_of_running_default()
            for changes in self._helpers.values():
                changes.check_default(table)

    def _on_flush(self, _session: object, _context: object) -> None:
        for changes in self._helpers.values():
            changes.check_listeners()

    def _on_commit(self, session: Any) -> None:
        if not session.in_nested_transaction():
            self._must_refuse |= len(self._helpers) in self._bereft
            for changes in self._helpers.values():
                changes.on_commit()

    def _on_rollback(self, session: Any) -> None:
        for changes in self._helpers.values():
            if changes.is_in(session.get_nested_transaction()):
                if self._is_flushing:
                    changes.check_blameless(self._observer.failed_table)
                    changes.check_listeners()
                else:
                    changes.check_untouched()
                changes.on_rollback()

    def _on_end(self, _session: object, transaction: Any) -> None:
        self._is_flushing &= transaction.origin.name != "SUBTRANSACTION"
        for changes in self._helpers.values():
            changes.on_end(transaction.parent is None)
