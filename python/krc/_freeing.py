"""Frees memory of libkrc together with a Python object."""

import functools
from collections.abc import Callable

from ._lists import OnRelease


def when_freed(owner: object, function: Callable[..., object], *arguments: object) -> None:
    """Calls a function that is written in C.  weakref.finalize runs Python code, in which a signal
    handler could run, and the handler's exception would then be dropped."""
    call = OnRelease(functools.partial(function, *arguments))
    vars(owner).setdefault("_when_freed", []).append(call)
