"""Runs a room's tests with each mutant, and compares the survivors with ROOM.txt.

    run.py BUILD ROOM STEP FILE... TEST...

A test is a unit test's source, or a script of the command.  STEP: only every so many mutants.
"""
import json
import os
import resource
import signal
import subprocess
import sys
from collections import Counter, defaultdict, namedtuple
from pathlib import Path

Test = namedtuple("Test", "cpu_ms program index")
SANITIZER = ("symbolize=0:malloc_context_size=2:quarantine_size_mb=4:"
             "allocator_may_return_null=1:max_allocation_size_mb=1024")


class Program:
    """A test program with runner.c."""

    def __init__(self, path):
        self.process = subprocess.Popen([path], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True, env={**os.environ, "ASAN_OPTIONS": SANITIZER})
        self.tests = self.read()

    def read(self):
        words = self.process.stdout.readline().split()
        return words or sys.exit(f"{self.process.args[0]} has ended")

    def run(self, index, cpu_ms, file="-", number=-1):
        """Returns whether the test passed, its CPU time, and the mutants that it reached."""
        print(index, cpu_ms, file, number, file=self.process.stdin, flush=True)
        reached = set()
        while (words := self.read())[0] == "reached":
            reached.add((words[1], int(words[2])))
        return {"passed": True, "failed": False}[words[0]], int(words[1]), reached


class Script:
    """One test of the command with chooser.c."""

    def __init__(self, build, path):
        self.tests, self.log = [path], Path(build, "mutated/reached").resolve()
        self.environment = {**os.environ, "KRC": f"{build}/mutated/krc", "REACHED": str(self.log),
                            "ASAN_OPTIONS": f"{SANITIZER}:detect_leaks=0:exitcode=99"}

    def run(self, index, cpu_ms, file=None, number=None):
        """As Program.run.  Scripts also wait, so the limit is generous."""
        self.log.write_text("")
        before = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime
        process = subprocess.Popen(
            ["sh", self.tests[index]], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
            env=self.environment | ({"MUTANT": f"{file} {number}"} if file else {}),
            start_new_session=True)
        try:
            process.wait(30 + cpu_ms / 1000)
        except subprocess.TimeoutExpired:
            os.killpg(process.pid, signal.SIGKILL)
        passed = process.wait() == 0
        used = resource.getrusage(resource.RUSAGE_CHILDREN).ru_utime - before
        lines = map(str.split, self.log.read_text().splitlines())
        return passed, int(1000 * used), {(name, int(n)) for name, n in lines}


def tests_by_mutant(build, sources):
    tests, failed = defaultdict(list), []
    for source in sources:
        program = Script(build, source) if source.endswith(".sh") \
            else Program(Path(build, "mutated", source.removesuffix(".c")))
        for index, name in enumerate(program.tests):
            passed, cpu_ms, reached = program.run(index, 120_000)
            if not passed:
                failed.append(f"{source}: {name} fails without a mutant")
            for mutant in reached:
                tests[mutant].append(Test(cpu_ms, program, index))
    return sys.exit("\n".join(failed)) if failed else tests


def survives(file, number, tests, slack):
    """The limit ends endless loops."""
    return all(test.program.run(test.index, slack * (5 * test.cpu_ms + 200), file, number)[0]
               for test in sorted(tests, key=lambda test: test.cpu_ms))


def read_explained(path):
    """Each paragraph has a reason, and below it, indented, the mutants that it explains."""
    names = set()
    for paragraph in path.read_text("utf-8").split("\n\n") if path.exists() else ():
        lines = paragraph.strip("\n").split("\n")
        if lines[0].startswith(" ") or not lines[-1].startswith(" "):
            sys.exit(f"{path}: expected a reason and its mutants:\n{paragraph}")
        names.update(line.strip() for line in lines if line.startswith(" "))
    return names


def check_file(build, file, tests, explained, step):
    """Yields the result of each mutant, and removes the survivors from `explained`."""
    mutants = json.loads(Path(build, "mutated", f"{file}.json").read_text())
    for number, (line, change) in list(enumerate(mutants))[::step]:
        name, reaching = f"{Path(file).name} {change}", tests[file, number]
        if not survives(file, number, reaching, slack=20 if name in explained else 1):
            yield "killed"
        elif name in explained:
            explained.remove(name)
            yield "explained"
        else:
            print(f"{file}:{line}: survives {len(reaching)} tests:\n    {name}", flush=True)
            yield "left"


def main(build, room, step, *names):
    files = [name for name in names if not name.startswith("tests/")]
    path = Path("tests/tooling/mutation", f"{Path(room).name}.txt")
    explained = {name for name in read_explained(path) if f"{room}/{name.split()[0]}" in files}
    tests, n = tests_by_mutant(build, [name for name in names if name not in files]), Counter()
    for file in sorted(files):
        n.update(check_file(build, file, tests, explained, int(step)))
    if step != "1":
        explained.clear()  # they may not be in the sample
    for name in sorted(explained):
        print(f"{path}: killed, or no longer in the code:\n    {name}")
    failed = n["left"] + len(explained)
    print(f"{room}: {n.total()} mutants, {n['killed']} killed, {n['explained']} explained, "
          f"{n['left']} left")
    print(f"{room}: {n['killed'] + n['explained']} passed, {failed} failed")
    return failed > 0 or n.total() == 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
