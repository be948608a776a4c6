"""Runs a room's tests with each mutant, and compares the survivors with ROOM.txt.

    run.py BUILD ROOM STEP FILE... TEST...

A test is a unit test's source, or a script of the command.  STEP: only every so many mutants;
SEED in the environment chooses which.
With AGAIN in the environment, the mutants that the last run has killed are not tried.
"""
import atexit
import json
import os
import resource
import signal
import subprocess
import sys
from collections import Counter, defaultdict, deque, namedtuple
from pathlib import Path

Test = namedtuple("Test", "cpu_ms program index")
SEED = int(os.getenv("SEED") or 0)
SANITIZER = ("symbolize=0:malloc_context_size=2:quarantine_size_mb=4:"
             "allocator_may_return_null=1:max_allocation_size_mb=1024")


class Program:
    """A test program with runner.c."""

    def __init__(self, path):
        self.process = subprocess.Popen([path], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                        text=True, env={**os.environ, "ASAN_OPTIONS": SANITIZER})
        atexit.register(self.process.communicate)  # so that its CPU time counts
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


def find_killer(file, number, tests, slack, killers):
    """The killers of a mutant's neighbours are likely to kill it.  The limit ends endless loops."""
    for test in sorted(tests, key=lambda test: (test.cpu_ms + 1) / (8 if test in killers else 1)):
        if not test.program.run(test.index, slack * (5 * test.cpu_ms + 200), file, number)[0]:
            return test
    return None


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
    record, killers = Path(build, "mutated", f"{file}.killed"), deque(maxlen=3)
    killed = json.loads(record.read_text()) if os.getenv("AGAIN") and record.exists() else []
    for number, (line, change) in list(enumerate(mutants))[SEED % step::step]:
        name, reaching = f"{Path(file).name} {change}", tests[file, number]
        if name in killed:
            yield "killed"
        elif killer := find_killer(file, number, reaching, 20 if name in explained else 1, killers):
            killers.append(killer)
            killed.append(name)
            yield "killed"
        elif name in explained:
            explained.remove(name)
            yield "explained"
        else:
            print(f"{file}:{line}: survives {len(reaching)} tests:\n    {name}", flush=True)
            yield "left"
    record.write_text(json.dumps(killed))


def summary(n):
    return f"{n.total()} mutants, {n['killed']} killed, {n['explained']} explained, {n['left']} left"


def main(build, room, step, *names):
    files = [name for name in names if not name.startswith("tests/")]
    path = Path("tests/tooling/mutation", f"{Path(room).name}.txt")
    explained = {name for name in read_explained(path) if f"{room}/{name.split()[0]}" in files}
    tests, n = tests_by_mutant(build, [name for name in names if name not in files]), Counter()
    for file in sorted(files):
        of_file = Counter(check_file(build, file, tests, explained, int(step)))
        print(f"  {file}: {summary(of_file)}", flush=True)
        n.update(of_file)
    if step != "1":
        explained.clear()  # they may not be in the sample
    for name in sorted(explained):
        print(f"{path}: killed, or no longer in the code:\n    {name}")
    failed = n["left"] + len(explained)
    print(f"{room}: {summary(n)}")
    print(f"{room}: {n['killed'] + n['explained']} passed, {failed} failed")
    return failed > 0 or n.total() == 0


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
