"""Writes a caller's unflushed changes before an inner scope sets its savepoint.

Two things are held back from that flush: the values that the helper has already assigned, which its
rollback must undo, and new objects that the database refuses until the caller completes them.
"""

import contextlib
import importlib
from collections.abc import Iterator
from typing import Any

Values = dict[str, object]


def orm() -> Any:
    return importlib.import_module("sqlalchemy.orm")


def state_of(instance: object) -> Any:
    return orm().attributes.instance_state(instance)


def release(savepoint: Any) -> None:
    """Unlike commit(), this neither flushes nor calls the program's listeners for commits."""
    for _, on_connection, *_ in set(savepoint._connections.values()):
        on_connection.commit()
    savepoint._remove_snapshot()
    savepoint.close()


def differing(values: Values, earlier: Values) -> Values:
    return {k: v for k, v in values.items() if k not in earlier or earlier[k] is not v}


# ---- What a helper has assigned before it first uses the Session


def assigned_values(session: Any) -> dict[Any, Values]:
    """Returns the unflushed values of columns, other than keys, by the state of their object."""
    return {
        state: {
            name: state.dict[name]
            for name in state.committed_state.keys() & state.dict.keys()
            if name in state.mapper.columns and not state.mapper.columns[name].primary_key
        }
        for state in map(state_of, (*session.new, *session.dirty))
    }


@contextlib.contextmanager
def only_values(session: Any, earlier: dict[Any, Values]) -> Iterator[None]:
    """Hides the later assignments.  It bypasses setattr(), or validators would run twice."""
    later = [
        (state.object, name, value)
        for state, values in assigned_values(session).items()
        if state in earlier or state.persistent
        for name, value in differing(values, earlier.get(state, {})).items()
    ]
    for instance, name, _ in later:
        if name in (values := earlier.get(state := state_of(instance), {})):
            vars(instance)[name] = values[name]
        elif state.pending:
            del vars(instance)[name]
        else:
            session.expire(instance, [name])
    yield
    for instance, name, value in later:
        vars(instance)[name] = value
        orm().attributes.flag_modified(instance, name)


# ---- New objects that are not complete yet


def lacks_a_value(instance: object) -> bool:
    return any(
        not getattr(column, "nullable", True)
        and not column.primary_key
        and column.default is None
        and column.server_default is None
        and vars(instance).get(name) is None
        for name, column in state_of(instance).mapper.columns.items()
    )


def has_relatives(instance: object) -> bool:
    return any(vars(instance).get(it.key) for it in state_of(instance).mapper.relationships)


def maybe_incomplete(session: Any) -> list[object]:
    """Leaves out the objects that have links, which expunge() would damage."""
    found = [it for it in session.new if lacks_a_value(it) and not has_relatives(it)]
    linked = {
        id(relative[0])
        for it in map(state_of, (*session.new, *session.dirty) if found else ())
        for relative in it.mapper.cascade_iterator("save-update", it, lambda x: x.persistent)
    }
    return [it for it in found if id(it) not in linked]


class Held:
    def __init__(self, instance: object, depth: int) -> None:
        self.instance, self._values = instance, dict(vars(instance))
        self.depth = depth  # the number of savepoints that were open when it was taken out

    def is_out(self) -> bool:
        return bool(state_of(self.instance).transient)

    def has_changed(self) -> bool:
        return bool(differing(vars(self.instance), self._values))

    def restore(self) -> None:
        """A rollback leaves the generated key, and the helper's changes, in the object."""
        orm().make_transient(self.instance)
        vars(self.instance).clear()
        vars(self.instance).update(self._values)


class HeldObjects:
    def __init__(self, session: Any) -> None:
        self._session = session
        self._held: list[Held] = []

    def flush_the_rest(self, depth: int) -> None:
        """Only the database knows whether a missing value matters: a trigger may provide it."""
        session = self._session
        doubtful = [Held(it, depth) for it in maybe_incomplete(session)]
        for held in doubtful:
            session.expunge(held.instance)
        session.flush()
        if not doubtful:
            return
        trial = session.begin_nested()
        session.add_all(it.instance for it in doubtful)
        try:
            session.flush()
        except importlib.import_module("sqlalchemy.exc").IntegrityError:
            trial.rollback()
            for held in doubtful:
                held.restore()
            self._held += doubtful
        except Exception:
            with contextlib.suppress(Exception):  # in MySQL, a deadlock has removed the savepoint
                trial.rollback()
            session.add_all(it.instance for it in doubtful)  # no helper may swallow their error
            raise
        else:
            release(trial)

    def _out(self) -> list[Held]:
        return [it for it in self._held if it.is_out()]

    def before_flush(self) -> None:
        """A helper may have completed them."""
        if any(it.has_changed() for it in self._out()):
            self._session.add_all(it.instance for it in self._out())

    def after_commit(self) -> None:
        self._held = self._out()

    def after_rollback(self) -> None:
        for held in self._out():
            held.restore()

    def put_back(self, depth: int) -> None:
        self._session.add_all(it.instance for it in self._out() if it.depth >= depth)
        self._held = [it for it in self._held if it.depth < depth]

    def drop_all(self) -> None:
        self._held = []
