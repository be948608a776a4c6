"""Frees memory of libkrc together with a Python object."""

import functools
from collections.abc import Callable

from ._lists import OnRelease


def when_freed(
    owner: object, function: Callable[..., object], *arguments: object, keeping: object = None
) -> None:
    """Calls a function that is written in C.  weakref.finalize runs Python code, in which a signal
    handler could run, and the handler's exception would then be dropped.  `keeping` lives until
    the call has ended.  A forked child makes no call for what it has inherited."""
    call = functools.partial(function, *arguments)
    vars(call)["keeping"] = keeping
    vars(owner).setdefault("_when_freed", []).append(OnRelease(call))
