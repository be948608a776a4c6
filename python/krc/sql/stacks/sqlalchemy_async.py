"""SQLAlchemy's AsyncSession, which is a plain Session that runs in a greenlet of the event loop."""

from collections.abc import Callable, Sequence
from typing import Any, TypeVar, cast

from .._log import Warnings
from .base import Result, Stack, Values, Wait
from .library import first_stack, names_with

Outcome = TypeVar("Outcome")


class InGreenlet(Stack):
    """Passes each call to the stack of the plain Session."""

    def __init__(self, db: Any, wait: Wait, open_plain: Callable[[Any], Stack]) -> None:
        super().__init__(db)
        self._wait = wait
        self._plain = self._run(lambda: open_plain(db.sync_session))
        self.family, self.placeholder = self._plain.family, self._plain.placeholder

    def _run(self, work: Callable[[], Outcome]) -> Outcome:
        return cast(Outcome, self._wait(lambda: self.db.run_sync(lambda _: work())))

    def prepare(self) -> None:
        self._run(self._plain.prepare)

    def execute(self, statement: str, values: Values = ()) -> Result:
        return self._run(lambda: self._plain.execute(statement, values))

    def begin(self) -> None:
        self._run(self._plain.begin)

    def forget_statements(self) -> None:
        self._run(self._plain.forget_statements)

    def use_warnings(self, warnings: Warnings) -> None:
        self._plain.use_warnings(warnings)

    def before_handler(self) -> None:
        self._plain.before_handler()

    def undo_handler(self) -> None:
        self._run(self._plain.undo_handler)

    def after_handler(self) -> None:
        self._run(self._plain.after_handler)

    def commit(self) -> None:
        self._run(self._plain.commit)

    def rollback(self) -> None:
        self._run(self._plain.rollback)

    def close(self, is_reusable: bool) -> None:
        self._run(lambda: self._plain.close(is_reusable))

    def revoke(self) -> None:
        self._run(self._plain.revoke)

    def is_lost(self) -> bool:
        return self._run(self._plain.is_lost)

    def fileno(self) -> int:
        return self._plain.fileno()

    def seen_errors(self) -> Sequence[BaseException]:
        return self._plain.seen_errors()

    def has_committed(self) -> bool | None:
        return self._plain.has_committed()


def adapted_driver_of(adapter: Any) -> Stack:
    if stack := first_stack("open_adapted", raw := adapter.driver_connection, adapter):
        return stack
    raise TypeError(
        f"the AsyncSession uses {type(raw).__module__}: give its engine one of the drivers "
        f"{names_with('open_adapted')}"
    )
