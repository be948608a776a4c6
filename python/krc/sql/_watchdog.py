"""A thread that logs a transaction that hangs, and lets stop() end a wait for a frozen server."""

import contextlib
import os
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass

from ._failures import SAFE, log
from .stacks.base import Stack

HUNG_SECONDS = 10.0


def shut_down(stack: Stack) -> None:
    """Makes all calls on the connection fail, also one that is waiting in another thread."""
    import socket  # here, because few runs need it

    with contextlib.suppress(Exception):  # SQLite has no socket, nor has a closed connection
        with socket.socket(fileno=os.dup(stack.fileno())) as duplicate:
            duplicate.shutdown(socket.SHUT_RDWR)


@dataclass
class Step:
    stack: Stack | None  # None: krc must not interrupt this step
    complaint: str
    since: float
    warnings: int = 0


class Watchdog:
    def __init__(self, is_stopped: Callable[[], bool]) -> None:
        self._is_stopped = is_stopped
        self._step: Step | None = None
        self._warnings: dict[str, int] = {}  # the latest count for each complaint
        self._is_over = threading.Event()

    def __enter__(self) -> None:
        with contextlib.suppress(RuntimeError):  # Python starts no thread during its exit
            threading.Thread(target=self._watch, name="krc.sql watchdog", daemon=True).start()

    def __exit__(self, *_: object) -> None:
        self._is_over.set()

    @contextlib.contextmanager
    def watching(
        self,
        stack: Stack | None,
        complaint: str = "a transaction hangs: the database has not responded",
    ) -> Iterator[None]:
        outer, self._step = self._step, Step(stack, complaint, time.monotonic())
        try:
            yield
        finally:
            self._step = outer and Step(outer.stack, outer.complaint, time.monotonic())

    def _watch(self) -> None:
        while not self._is_over.wait(HUNG_SECONDS / 10):
            if (step := self._step) is None:
                continue
            elapsed = time.monotonic() - step.since
            if step.stack is None:  # a handler that is always slow is news only if it gets slower
                step.warnings = self._warnings.get(step.complaint, 0)
            if elapsed >= HUNG_SECONDS * 2**step.warnings:
                step.warnings = self._warnings[step.complaint] = step.warnings + 1
                advice = f"check the server and its locks; if you end this process, {SAFE}"
                log.warning("%s for %.0f s; %s", step.complaint, elapsed, advice)
            if step.warnings and step.stack and self._is_stopped() and step is self._step:
                shut_down(step.stack)
