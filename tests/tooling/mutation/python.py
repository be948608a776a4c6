"""Runs tests with each mutant of krc.sql; python.txt explains the survivors.

    python.py [PREFIX...]    only the mutants whose names begin so, such as "_run.py _gather"

With SAMPLE=N in the environment, only every Nth definition is mutated; SEED chooses which.

pytest collects the tests once, and runs them to see which lines each one reaches.  For each mutant,
a forked process then replaces one definition, and runs the tests that reach it until one fails.
"""

import ast
import gc
import importlib
import os
import signal
import sys
import threading
import time
from collections import Counter, defaultdict
from pathlib import Path

import pytest
from python_mutants import definitions_in
from run import SEED, read_explained

# These need no other process and no real clock, so each test takes milliseconds.
JUDGES = "rules", "fence", "transaction", "steps", "placing", "bad_records", "proof"
# The files, each with the definitions that are not mutated because they only wait for threads.
FILES = {
    "_bad_records.py": (),
    "_blame.py": (),
    "_consumer.py": {"__aexit__"},
    "_database.py": (),
    "_deferred.py": (),
    "_deletions.py": (),
    "_failures.py": (),
    "_fetching.py": (),
    "_group.py": (),
    "_handler.py": (),
    "_later.py": (),
    "_losses.py": (),
    "_marks.py": (),
    "_placing.py": (),
    "_progress.py": (),
    "_registry.py": (),
    "_retries.py": (),
    "_rules.py": (),
    "_run.py": (),
    "_search.py": (),
    "_sequences.py": (),
    "_share.py": (),
    "_sizes.py": (),
    "_source.py": {"in_one_thread"},
    "_start.py": (),
    "_tables.py": (),
}
SAMPLE = int(os.getenv("SAMPLE") or 1)
TEST_CPU_SECONDS = 0.5  # a test that needs this much more than it did is in an endless loop
TEST_SECONDS = 15  # and one that takes this long is in a deadlock


def install(module, definition, statement):
    """Replaces the definition, also in the modules that have imported it."""
    if definition.owner:  # inside a class of the same name, private names are the same
        shell = ast.parse(f"class {definition.owner}: pass").body[0]
        shell.body, statement = [statement], shell
    tree, made = ast.fix_missing_locations(ast.Module([statement], [])), {}
    exec(compile(tree, module.__file__, "exec"), vars(module), made)
    if definition.owner:
        owner, name = getattr(module, definition.owner), definition.attribute
        setattr(owner, name, new := vars(made[definition.owner])[name])
        for cell in getattr(new, "__closure__", None) or ():
            if cell.cell_contents is made[definition.owner]:  # for super()
                cell.cell_contents = owner
        return
    old = getattr(module, definition.name)
    for name, other in sys.modules.items():
        if "sql" in name and vars(other).get(definition.name) is old:
            setattr(other, definition.name, made[definition.name])


class Judge:
    """A plugin of pytest that replaces its loop."""

    def __init__(self, prefixes):
        self.prefixes = tuple(prefixes) or ("",)
        self.reached_by = defaultdict(set)  # the tests for each file and line
        self.cost, self.last_kill = {}, defaultdict(float)
        self.is_child = self.has_passed = False

    @pytest.hookimpl(tryfirst=True)
    def pytest_runtest_makereport(self, call):
        if self.is_child and call.excinfo:
            os._exit(1)  # a report would take longer than the tests

    def measure(self, test):
        def trace(frame, _event, _argument):
            if "/krc/sql/" not in (file := frame.f_code.co_filename):
                return None
            self.reached_by[file, frame.f_lineno].add(test)
            return trace

        began = time.process_time()
        sys.settrace(trace)
        threading.settrace(trace)
        test.ihook.pytest_runtest_protocol(item=test, nextitem=None)
        sys.settrace(None)
        threading.settrace(None)
        self.cost[test] = time.process_time() - began

    def first_failure(self, tests, *mutant):
        """The child writes a byte for each test that passes."""
        reading, writing = os.pipe()
        if not (child := os.fork()):
            try:
                self.is_child = True
                if mutant:
                    install(*mutant)
                for test in tests:
                    signal.setitimer(signal.ITIMER_PROF, self.cost[test] + TEST_CPU_SECONDS)
                    signal.alarm(TEST_SECONDS)
                    test.ihook.pytest_runtest_protocol(item=test, nextitem=None)
                    os.write(writing, b".")
            finally:
                os._exit(0)
        os.close(writing)
        with open(reading, "rb") as pipe:
            passed = len(pipe.read())
        os.waitpid(child, 0)
        return tests[passed] if passed < len(tests) else None

    def tests_of(self, module, lines):
        tests = set().union(*(self.reached_by[module.__file__, line] for line in lines))
        return sorted(tests, key=self.cost.get)

    def judge(self, module, definition, mutants):
        """Yields each name, and whether it is killed.  A test that has just killed comes first."""
        control = self.tests_of(module, definition.lines)[:1]
        if self.first_failure(control, module, definition, definition.statement):
            pytest.exit(f"a test fails with an unchanged copy of {definition.name}")
        for mutant in mutants:
            tests = sorted(self.tests_of(module, mutant.lines), key=lambda it: -self.last_kill[it])
            killer = self.first_failure(tests, module, definition, mutant.statement())
            self.last_kill[killer] = time.monotonic()
            yield mutant.name, killer is not None

    def results(self):
        for file, left_out in FILES.items():
            module = importlib.import_module(f"krc.sql.{Path(file).stem}")
            for definition in [*definitions_in(Path(module.__file__))][SEED % SAMPLE :: SAMPLE]:
                mutants = [it for it in definition.mutants() if it.name.startswith(self.prefixes)]
                if mutants and definition.name not in left_out:
                    yield from self.judge(module, definition, mutants)

    def pytest_runtestloop(self, session):
        for test in session.items:
            self.measure(test)
        gc.freeze()  # a collection would copy all memory into each child
        if failing := self.first_failure(session.items[::-1]):
            print(f"{failing.nodeid} fails without a mutant")
        elif session.testsfailed:
            print(f"these must pass without a mutant: {' '.join(session.config.args)}")
        else:
            self.has_passed = report(self.results(), self.prefixes)
        return True


def report(results, prefixes):
    explained, n = read_explained(Path(__file__).with_suffix(".txt")), Counter()
    unused = {name for name in explained if name.startswith(prefixes) and SAMPLE == 1}
    for name, is_killed in results:
        if is_killed:
            n["killed"] += 1
        elif name in explained:
            n["explained"] += 1
            unused.discard(name)
        else:
            n["left"] += 1
            print(f"survives:\n    {name}", flush=True)
    for name in sorted(unused):
        print(f"killed, or no longer in the code:\n    {name}")
    failed = n["left"] + len(unused)
    print(f"krc.sql: {n.total()} mutants, {n['killed']} killed, {n['explained']} explained")
    print(f"krc.sql: {n['killed'] + n['explained']} passed, {failed} failed")
    return n.total() > 0 and not failed


if __name__ == "__main__":
    plugin = Judge(sys.argv[1:])
    needless = "terminal", "cacheprovider", "capture", "threadexception", "unraisableexception"
    options = "--assert=plain", "--noconftest", "-oaddopts=", *(f"-pno:{it}" for it in needless)
    pytest.main([*options, *(f"tests/unit/python/test_sql_{it}.py" for it in JUDGES)], [plugin])
    sys.exit(not plugin.has_passed)
