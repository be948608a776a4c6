"""Keeps a caller's new objects out of the Session while an inner scope uses it.

A new object may be incomplete until the helper returns, and the caller may still roll it back.  So
it stays out of the helper's flushes, unless the helper reads its table or refers to it, or the
program asks for a value that only its INSERT provides.
"""

import functools
import importlib
from collections.abc import Iterable
from dataclasses import dataclass
from typing import Any

from .sqlalchemy_events import Observer, listen, unflushed_objects

HELD_MAX = 16  # each scope takes them out and puts them back, so older objects are flushed instead
FLUSH = "krc.sql flush"  # in the `info` of an object's state


def orm() -> Any:
    return importlib.import_module("sqlalchemy.orm")


def state_of(instance: object) -> Any:
    return orm().attributes.instance_state(instance)


def has_relatives(instance: object) -> bool:
    """After a rollback, SQLAlchemy would not insert the links of such an object again."""
    return any(vars(instance).get(it.key) for it in state_of(instance).mapper.relationships)


def tables_of(instances: Iterable[object]) -> set[Any]:
    return {table for it in instances for table in state_of(it).mapper.tables}


def referred_to_by(tables: Iterable[Any]) -> set[Any]:
    return {key.column.table for table in tables for key in table.foreign_keys}


def on_unset(name: str, instance: object, value: object, _values: object) -> object:
    if flush := state_of(instance).info.pop(FLUSH, None):
        flush()
        return getattr(instance, name)
    return value


@functools.cache
def watch_generated_values(mapper: Any) -> None:
    for name, column in mapper.columns.items():
        if any(getattr(column, it, None) for it in ("primary_key", "default", "server_default")):
            listener = functools.partial(on_unset, name)
            listen(getattr(mapper.class_, name), "init_scalar", listener, retval=True)


@dataclass
class Held:
    instance: object
    depth: int  # the number of savepoints that were open when it was taken out
    values: dict[str, object] | None = None  # before it was flushed in that scope

    def is_out(self) -> bool:
        return bool(state_of(self.instance).transient)

    def forget_flush(self) -> None:
        """A rollback leaves the generated key, and the helper's changes, in the object."""
        if self.values is not None and self.is_out():
            orm().make_transient(self.instance)
            vars(self.instance).clear()
            vars(self.instance).update(self.values)
            self.values = None


class HeldObjects:
    def __init__(self, session: Any, observer: Observer) -> None:
        self._session, self._observer = session, observer
        self._flush, self._autoflushes = session.flush, session.autoflush
        self._held: list[Held] = []
        self._is_flushing = False

    def take_out(self, depth: int) -> None:
        session = self._session
        states = [state_of(it) for it in (*session.new, *session.dirty)]
        linked = {
            id(found[0])
            for it in states
            for found in it.mapper.cascade_iterator("save-update", it, lambda x: x.persistent)
        }
        loose = [it for it in session.new if id(it) not in linked and not has_relatives(it)]
        for instance in loose[-HELD_MAX:]:
            session.expunge(instance)
            self._held.append(Held(instance, depth))
            state = state_of(instance)
            state.info[FLUSH] = functools.partial(self._provide_values, instance)
            watch_generated_values(state.mapper)

    def put_back(self, depth: int) -> None:
        returning = [it for it in self._held if it.depth >= depth]
        self._observer.own_writes += not all(map(Held.is_out, returning))  # of the caller now
        self._add(returning)
        self.drop_all(depth)

    def drop_all(self, depth: int = 0) -> None:
        self._held = [it for it in self._held if it.depth < depth]

    def forget_flushes(self) -> None:
        for held in self._held:
            held.forget_flush()

    def drop_flushed(self, depth: int = 0) -> set[int]:
        """Forgets the objects that a flush has written, and returns their depths."""
        depths = {it.depth for it in self._held if not it.is_out()}
        self._held = [it for it in self._held if it.depth < depth or it.is_out()]
        return depths

    def _add(self, some: Iterable[Held]) -> None:
        for held in filter(Held.is_out, some):
            held.forget_flush()
            self._session.add(held.instance)

    def _out(self) -> list[Held]:
        return [it for it in self._held if it.is_out()]

    def _in_tables(self, tables: set[Any]) -> list[Held]:
        return [it for it in self._out() if tables & tables_of([it.instance])]

    # ---- When the objects are needed

    def flush(self, *arguments: object, **named: object) -> None:
        """Replaces the Session's flush()."""
        session = self._session
        self._add([it for it in self._out() if has_relatives(it.instance)])
        while self._out() and (
            parents := self._in_tables(referred_to_by(tables_of((*session.new, *session.dirty))))
        ):
            self._add(parents)
        for held in self._held:
            if held.values is None and (state := state_of(held.instance)).pending:
                links = state.mapper.relationships
                held.values = {k: v for k, v in vars(held.instance).items() if k not in links}
        held_ids = {id(it.instance) for it in self._held}
        is_for_caller = held_ids and unflushed_objects(session).keys() <= held_ids
        own_writes = self._observer.own_writes
        was_flushing, self._is_flushing = self._is_flushing, True
        try:
            self._flush(*arguments, **named)
        finally:
            self._is_flushing = was_flushing
        if is_for_caller:
            self._observer.own_writes = own_writes

    def flush_early(self) -> None:
        """A flush that the program has not asked for."""
        writes = self._observer.writes
        self.flush()
        if self._observer.writes > writes:
            self._observer.note_early_writes()

    def before_statement(self, execution: Any) -> None:
        if self._is_flushing or not (out := self._out()) or execution.is_column_load:
            return
        tables = tables_of(it.instance for it in out)
        if execution.is_select:
            dialect = self._session.bind.dialect
            text = str(execution.statement.compile(dialect=dialect)).lower()
            tables = {it for it in tables if it.name.lower() in text}
        elif (written := getattr(execution.statement, "table", None)) is not None:
            is_plain = execution.is_insert and execution.statement.select is None
            tables &= {written, *referred_to_by([written])} if is_plain else tables
        self._add(needed := self._in_tables(tables))
        if needed and self._autoflushes:  # merge() turns autoflush off for its query
            self._session.flush()

    def _provide_values(self, instance: object) -> None:
        if not self._is_flushing:
            self._add([it for it in self._held if it.instance is instance])
            if instance in self._session:
                self.flush_early()
