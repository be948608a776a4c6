"""Lets make build the native files of the wheel: libkrc, the command and the extension module.

KRC_PACKAGE names a package that make has already built, such as build/release/python/krc.
"""
import os
import shutil
import subprocess
import sys
import sysconfig
import tempfile
from pathlib import Path
from typing import Any, NoReturn

from hatchling.builders.hooks.plugin.interface import BuildHookInterface
from packaging.tags import sys_tags

NATIVE_FILES = ("libkrc.so.1", "_lists.abi3.so", "_command")
MAKE = "gmake" if sys.platform == "darwin" else "make"  # Apple's make is too old
# Through these, a make that runs pip would pass on its own options and variables.
MAKE_STATE = ("MAKEFLAGS", "GNUMAKEFLAGS", "MAKEFILES", "MAKELEVEL")


def fail(message: str) -> NoReturn:
    """Ends without a traceback, which would bury the message in pip's output."""
    sys.exit(f"cannot build krc: {message}")


def check_tools(root: Path, include: Path) -> None:
    """Checks what `make deps` cannot."""
    if "t" in sys.abiflags:
        fail("free-threaded Python is not supported: use a build with the GIL")
    found = {MAKE: shutil.which(MAKE), f"{include}/Python.h": (include / "Python.h").exists()}
    if missing := [name for name in found if not found[name]]:
        advice = subprocess.check_output(["/bin/sh", root / "scripts/setup", "show", "python"],
                                         text=True)
        fail(f"missing: {' '.join(missing)}\n{advice.rstrip()}")


def make_package(root: Path, work: Path) -> Path:
    """Builds among links to the sources, so that build/ in the checkout is neither used nor
    changed, and make sees no path with a space."""
    include = Path(sysconfig.get_path("include"))
    check_tools(root, include)
    for entry in root.iterdir():
        if entry.name != "build":
            (work / entry.name).symlink_to(entry)
    package = "build/release/python/krc"
    command = [MAKE, "VARIANT=release", "WERROR=",
               f"PYTHON_INCLUDE={include}", f"{package}/_lists.abi3.so"]
    environment = {name: value for name, value in os.environ.items() if name not in MAKE_STATE}
    if subprocess.run(command, cwd=work, env=environment).returncode != 0:
        fail("make failed; the reason is above")
    return work / package


def check_package(package: Path) -> None:
    """Loads the library and the extension module, and runs the command."""
    command = [sys.executable, "-E", "-S", "-B", "-m", "krc", "--version"]
    if subprocess.run(command, cwd=package.parent).returncode != 0:
        fail("the package was built, but does not run; the reason is above")


class MakeHook(BuildHookInterface):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        if sys.platform not in ("linux", "darwin"):
            fail("the package for Python needs Linux or macOS")
        if version == "editable":
            fail("an editable install would lack the compiled library; "
                 "install without -e (uv: --no-editable)")
        self.work = tempfile.TemporaryDirectory(prefix="krc-")
        if built := os.environ.get("KRC_PACKAGE"):
            package = Path(self.root, built)
        else:
            package = make_package(Path(self.root), Path(self.work.name))
        check_package(package)

        # The installed command is the program itself, not a script that starts Python.
        script = shutil.copy(package / "_command", Path(self.work.name, "command"))
        files = build_data["force_include"]
        files[str(script)] = f"krc-{self.metadata.version}.data/scripts/krc"
        files.update({str(package / name): f"krc/{name}" for name in NATIVE_FILES})
        if (module := package / "krc-protobuf.so").exists():
            files[str(module)] = f"krc/{module.name}"
            files[shutil.copy(module, self.work.name)] = (
                f"krc-{self.metadata.version}.data/data/libexec/krc/{module.name}")
        platform = next(tag.platform for tag in sys_tags()
                        if tag.platform.startswith(("linux", "macosx")))
        build_data.update(pure_python=False, tag=f"cp314-abi3-{platform}")

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.work.cleanup()
