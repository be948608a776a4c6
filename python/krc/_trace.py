"""Passes the lines of the property "trace" to a logger.

libkrc's callback must run no Python code: a signal handler would run in it, and its exception would
be dropped, so Ctrl-C would not work.  The callback is therefore list.insert, with the largest index
as its argument, and a thread logs what it has collected.
"""

import atexit
import ctypes
import logging
import os
import sys
import threading
import weakref

from ._native import lib

OnTrace = ctypes.CFUNCTYPE(None, ctypes.c_ssize_t, ctypes.c_char_p)
FLUSH_INTERVAL = 0.05


def pause(seconds: float) -> None:
    """Sleeps without time.sleep, which the tests of programs replace with mocks."""
    threading.Event().wait(seconds)


class Trace:
    """It must outlive whatever is opened with the configuration."""

    def __init__(self, config: int, logger: logging.Logger) -> None:
        self.logger = logger
        self._lines: list[bytes] = []
        self.callback = OnTrace(self._lines.insert)
        self._lock, self._pid = threading.RLock(), os.getpid()
        self.is_over = False
        lib.krc_config_set_trace(config, self.callback, sys.maxsize)
        traces.add(self)
        threading.Thread(target=self._run, name="krc-trace", daemon=True).start()

    def _run(self) -> None:
        while not self.is_over:
            pause(FLUSH_INTERVAL)
            self.flush()
        self.flush()

    def flush(self) -> None:
        """It waits only briefly for the thread, which may need a logging lock of the caller."""
        if os.getpid() != self._pid or not self._lock.acquire(timeout=1):
            return
        try:
            lines = self._lines[:]
            del self._lines[: len(lines)]
            for line in lines:
                self._write(line.decode())
        finally:
            self._lock.release()

    def _write(self, line: str) -> None:
        """The user has asked for these lines, so the defaults of logging must not drop them."""
        logger = self.logger
        is_hidden = logger.level == logging.NOTSET and not logger.isEnabledFor(logging.DEBUG)
        if logger is logging.getLogger("krc") and (is_hidden or not logger.hasHandlers()):
            print(f"krc: {line}", file=sys.stderr)
        else:
            self.logger.log(logging.DEBUG, "%s", line)


traces: "weakref.WeakSet[Trace]" = weakref.WeakSet()


@atexit.register
def flush_traces() -> None:
    for trace in list(traces):
        trace.flush()
