"""Loads libkrc.  _native.py and _admin_native.py declare its functions."""
import ctypes
import importlib
import os
import sys
from typing import Any


def share_sqlite() -> None:
    """Makes libkrc use Python's SQLite instead of the wheel's, if that is possible: two copies in
    one process release each other's locks on a file."""
    try:
        file = importlib.import_module("_sqlite3").__file__
        if ctypes.CDLL(file).sqlite3_libversion_number() >= 3_037_000:
            ctypes.CDLL(file, ctypes.RTLD_GLOBAL)
    except (ImportError, AttributeError):
        pass  # Python has no SQLite, or hides it: docs/consume/python.md has the consequence


def load() -> ctypes.CDLL:
    if "t" in sys.abiflags:  # the extension module has the stable ABI, and relies on the GIL
        raise ImportError("krc does not support free-threaded Python: use a build with the GIL")
    share_sqlite()
    return ctypes.CDLL(os.path.join(os.path.dirname(__file__), "libkrc.so.1"))


library = load()


def declare(functions: dict[str, tuple[Any, ...]]) -> ctypes.CDLL:
    """Gives each function its result and its parameters, and returns the library."""
    for name, (result, *parameters) in functions.items():
        function = getattr(library, name)
        function.restype, function.argtypes = result, parameters
    return library
