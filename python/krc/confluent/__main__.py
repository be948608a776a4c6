"""Runs an unchanged confluent-kafka program on krc.

usage: python -m krc.confluent SCRIPT [ARGUMENT...]
       python -m krc.confluent -m MODULE [ARGUMENT...]
"""

import builtins
import importlib.util
import os
import pkgutil
import runpy
import sys
from pathlib import Path
from types import ModuleType
from typing import NoReturn

from . import install


def refuse(message: str) -> NoReturn:
    print(message, file=sys.stderr)
    sys.exit(2)


def new_main_module() -> ModuleType:
    """runpy's public functions would remove the program's module after its last line, although its
    threads may go on, and pickle their classes."""
    sys.modules["__main__"] = module = ModuleType("__main__")
    vars(module)["__builtins__"] = builtins
    return module


def run_module(name: str, arguments: list[str]) -> None:
    if name.startswith(".") or importlib.util.find_spec(name.partition(".")[0]) is None:
        refuse(f'krc.confluent: there is no module "{name}"')
    sys.argv[:] = "-m", *arguments
    new_main_module()
    runpy._run_module_as_main(name)  # type: ignore[attr-defined]  # what `python -m` calls


def run_script(path: str, arguments: list[str]) -> None:
    if not os.path.exists(path):
        refuse(f'krc.confluent: there is no file "{path}"; to run a module, use -m')
    if not sys.flags.safe_path:
        sys.path[0] = os.path.dirname(os.path.realpath(path))  # as `python SCRIPT` does
    sys.argv[:] = path, *arguments
    if pkgutil.get_importer(path) is not None:  # a directory or a zip file
        runpy.run_path(path, run_name="__main__")
        return
    module = new_main_module()
    module.__file__ = file = os.path.abspath(path)
    exec(compile(Path(file).read_bytes(), file, "exec"), vars(module))


def main() -> None:
    install()
    match sys.argv[1:]:
        case ["-h" | "--help", *_]:
            print(__doc__, end="")
        case ["-m", module, *arguments]:
            run_module(module, arguments)
        case [script, *arguments] if not script.startswith("-"):
            run_script(script, arguments)
        case _:
            refuse(str(__doc__).rstrip())


if __name__ == "__main__":
    main()
