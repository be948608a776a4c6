"""A look-up that takes two calls of libkrc, within one default.api.timeout.ms."""

import ctypes
from collections.abc import Callable

from ._lists import monotonic
from ._native import lib


def load_and_call(
    handle: ctypes.c_void_p, function: Callable[..., int], topic: bytes, *arguments: object
) -> int:
    """Loads the topic, and calls `function` in the time that is left.  The last argument is the
    error."""
    began = monotonic()
    code: int = lib.krc_load_topics(handle, (ctypes.c_char_p * 1)(topic), 1, arguments[-1])
    if code < 0:
        return code
    timeout_ms = lib.krc_swap_timeout(handle, 0)
    try:
        lib.krc_swap_timeout(handle, timeout_ms - int((monotonic() - began) * 1000))
        return function(handle, topic, *arguments)
    finally:
        lib.krc_swap_timeout(handle, timeout_ms)
