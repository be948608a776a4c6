"""Calls that an event loop must not wait for: commit_async(), and what comes after one.

They run in the order in which they were made, in the first thread that gets the consumer's lock.
"""
import collections
from collections.abc import Callable

from . import errors
from ._calls import log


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
