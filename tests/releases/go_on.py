"""A plugin for a release's pytest: a statement that fails is told to judge.py.  If it is a listed
difference, the test goes on with the next statement."""

import ast
import contextlib
import os
import tarfile
from pathlib import Path
from subprocess import CalledProcessError

import pytest
from _pytest.assertion import rewrite

FAILED = os.environ["FAILED_CHECKS"]
LISTED = os.environ["LISTED_CHECKS"].strip().splitlines()
PLACES = {tuple(check.rpartition(" at ")[2].split(":")) for check in LISTED}
# These run a C test with private headers, or compare private declarations with the headers.
PRIVATE = {
    "test_servers.py::test_storage",
    "test_header.py::test_structs_and_constants",
    "test_header.py::test_parameters",
    "test_header.py::test_results",
    "test_header.py::test_python_has_all_of_the_admin_header",
    "test_header.py::test_python_has_all_options",
}
# No release had these: their parameter comes from today's list of findings, and only today's tests
# have a scene for it.
UNRELEASED = {f"test_strict_counts_a_doubt[{name}]" for name in ("target-weaker", "gap-unproven")}
test = capture = None


def tell_judge(place, error, printed=""):
    got = f"{type(error).__name__}: {error}{printed}".replace("\0", "")
    with open(FAILED, "a", errors="backslashreplace") as out:
        out.write(f"{test} at {place}\0\0{got}\0")


@contextlib.contextmanager
def listed(place):
    try:
        yield
    except (Exception, pytest.fail.Exception) as error:
        if f"{test} at {place}" not in LISTED:
            raise
        # A program's exit status does not say which of its checks have failed.
        is_program = isinstance(error, CalledProcessError)
        tell_judge(place, error, f"\n{capture.read_global_capture().out}" if is_program else "")


def guard(node, name, line):
    """Puts the innermost statement that has the line into `with listed(...)`.  True: found."""
    for field in ("body", "orelse", "finalbody", "handlers"):
        block = getattr(node, field, [])
        for index, statement in enumerate(block):
            if not statement.lineno <= line <= statement.end_lineno:
                continue
            if not guard(statement, name, line):
                outer = ast.parse(f"with __import__('go_on').listed('{name}:{line}'): pass").body[0]
                for part in ast.walk(outer):
                    ast.copy_location(part, statement)
                outer.body, block[index] = [statement], outer
            return True
    return False


def guard_and_rewrite(module, source, path, config, rewrite_asserts=rewrite.rewrite_asserts):
    for name, line in PLACES:
        if name == Path(path).name:
            guard(module, name, int(line))
    rewrite_asserts(module, source, path, config)


rewrite.rewrite_asserts = guard_and_rewrite
pytest.register_assert_rewrite(*{Path(name).stem for name, _ in PLACES})


def extract_unfiltered(archive, *args, extract=tarfile.TarFile.extractall, **options):
    """Debian 12's Python lacks the option `filter`.  The archives are this repository's own."""
    options.pop("filter", None)
    extract(archive, *args, **options)


if not hasattr(tarfile, "data_filter"):
    tarfile.TarFile.extractall = extract_unfiltered


def pytest_collection_modifyitems(items):
    items[:] = [it for it in items if f"{it.path.name}::{it.name.split('[')[0]}" not in PRIVATE]
    items[:] = [it for it in items if it.name not in UNRELEASED]


def pytest_runtest_setup(item):
    global test, capture
    capture = item.config.pluginmanager.get_plugin("capturemanager")
    test = os.path.relpath(item.path) + "::" + item.nodeid.partition("::")[2]


def pytest_exception_interact(node, call):
    own = [entry for entry in call.excinfo.traceback if entry.path == node.path]
    if own:
        tell_judge(f"{node.path.name}:{own[-1].lineno + 1}", call.excinfo.value)


def pytest_unconfigure(config):
    """For scripts/tally."""
    stats = config.pluginmanager.get_plugin("terminalreporter").stats
    passed, *failed = (len(stats.get(kind, ())) for kind in ("passed", "failed", "error"))
    print(f"pytest: {passed} passed, {sum(failed)} failed")
