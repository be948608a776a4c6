"""Calls that an event loop must not wait for: commit_async(), and what comes after one.

They run in the order in which they were made, in the first thread that gets the consumer's lock.
"""
import collections
import contextvars
from collections.abc import Awaitable, Callable
from typing import TYPE_CHECKING

from . import errors
from ._calls import log

if TYPE_CHECKING:
    from concurrent.futures import Executor

is_in_turn = contextvars.ContextVar("is_in_turn", default=False)  # Turns runs the present call


class Backlog(collections.deque[Callable[[], None]]):
    _is_running = False

    def run(self) -> None:
        """A call stays here until it has ended, so that later ones line up behind it."""
        while self and not self._is_running:
            try:
                self._is_running = True
                self[0]()
            except errors.Error as error:  # its caller has returned
                log.warning("%s", error)
            finally:
                self._is_running = False
                self.popleft()


class Outcome:
    """A call whose exception is raised in another thread."""

    def __init__(self, call: Callable[[], None]) -> None:
        self._call = call
        self._errors: list[Exception] = [errors.InterruptError("the commit was interrupted")]

    def __call__(self) -> None:
        try:
            self._call()
            self._errors = []
        except Exception as error:
            self._errors = [error]

    def check(self) -> None:
        if self._errors:
            raise self._errors.pop()


def in_thread(call: Callable[[], None], executor: "Executor | None" = None) -> Awaitable[None]:
    """Like asyncio.to_thread, but the call starts even if the event loop does not run again."""
    import asyncio
    context = contextvars.copy_context()
    return asyncio.get_running_loop().run_in_executor(executor, context.run, call)


class Turns:
    """Runs the commit() of a subclass for commit_async(), one call after the other.  That method
    may wait for other threads or for the event loop, so it must not hold the consumer's lock."""

    _executor: "Executor | None" = None

    def run(self, call: Callable[[], None]) -> Awaitable[None]:
        from concurrent.futures import ThreadPoolExecutor

        def take_turn() -> None:
            is_in_turn.set(True)
            call()
        self._executor = self._executor or ThreadPoolExecutor(1, "krc")
        return in_thread(take_turn, self._executor)
