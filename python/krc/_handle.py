"""What Consumer and Admin share: a handle of libkrc that threads, signals and forks cannot harm."""
import atexit
import ctypes
import functools
import os
import sys
import threading
import weakref
from collections.abc import Callable
from typing import Any, ClassVar, NoReturn, TypeVar, cast

from . import errors
from ._calls import Config

Method = TypeVar("Method", bound=Callable[..., Any])


def close_handle(close: Callable[..., None], handle: ctypes.c_void_p, config: Config,
                 pid: int) -> None:
    """The handle uses memory of `config`.  A forked child shares its parent's connections."""
    pointer, handle.value = handle.value, None
    if os.getpid() == pid:
        close(pointer)
    if config.trace:
        config.trace.flush()


def exclusive(method: Method) -> Method:
    """For methods that use the handle.  The lock keeps other threads out, but not signal handlers
    and callbacks, which run on behalf of the thread that holds it."""
    @functools.wraps(method)
    def guarded(self: "Handle", *arguments: object, **named: object) -> object:
        with self._own_lock():
            if self._config.is_busy:
                raise errors.StateError(f"the {self._noun} is in a call: {self._handlers} may "
                                        "only close it")
            try:
                self._config.is_busy.value = True
                return method(self, *arguments, **named)
            finally:
                self._config.is_busy.value = False
                if self._config.is_closing:
                    self._close()
    return cast(Method, guarded)


class Handle:
    _noun: ClassVar[str]  # for messages, as is:
    _handlers: ClassVar[str]  # what may run during a call

    def __init__(self, config: Config, open: Callable[..., int],
                 close: Callable[..., None]) -> None:
        self._config, self._handle = config, ctypes.c_void_p()
        self._lock, self._pid = threading.RLock(), os.getpid()
        self._close = functools.partial(close_handle, close, self._handle, config, self._pid)
        self.__finalizer = weakref.finalize(self, self._close)
        self.__finalizer.atexit = False  # a daemon thread may still use it
        config.long_call(open, self._handle, config.pointer)

    def close(self) -> None:
        if os.getpid() != self._pid:
            return
        self._config.is_closing = True
        self._config.interrupt()
        with self._own_lock():
            if not self._config.is_busy:
                self._close()
                # The collector's callbacks would drop the exception of a signal handler.
                self.__finalizer.detach()
                closed_at_exit.pop(id(self), None)

    def __reduce__(self) -> NoReturn:
        raise TypeError(f"cannot pickle the {self._noun}: create one in each process")

    def __exit__(self, *_: object) -> None:
        self.close()

    def _own_lock(self) -> "threading.RLock":
        if os.getpid() != self._pid:
            raise errors.StateError(f"the {self._noun} belongs to the parent process: create "
                                    "another one after the fork")
        if self._config.is_busy and threading.current_thread() is self._config.worker:
            return threading.RLock()  # the thread that holds the lock waits for this one
        return self._lock

    def _open_handle(self) -> ctypes.c_void_p:
        if not self._handle:
            raise errors.StateError(f"the {self._noun} is closed")
        return self._handle


# By identity, because a subclass need not be hashable.
closed_at_exit: "weakref.WeakValueDictionary[int, Handle]" = weakref.WeakValueDictionary()


@atexit.register  # at the import, so it runs after the application's own functions
def close_members() -> None:
    """A heartbeat thread must not use OpenSSL while that cleans up."""
    for handle in list(closed_at_exit.values()):
        try:
            handle.close()
        except errors.LostError as error:  # nobody could catch it
            sys.excepthook(type(error), error, None)
