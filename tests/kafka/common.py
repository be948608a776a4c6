"""Shared by the tests with Apache Kafka: counting, comparing, running krc."""
import json
import os
import signal
import subprocess
import sys
import traceback

from processes import PATIENCE, start, wait_until

KRC = os.environ.get("KRC", "build/release/krc")
LEVELS = ("read_committed", "read_uncommitted")
FATES = ("delivered", "aborted", "control", "absent", "lost", "skipped")
RUN_SECONDS = 120  # a run of krc that lasts longer has hung

suite = "check-brokers"
passed = failed = 0
failures = []


# ---- Counting

def check(what, problem):
    """Counts a check; `problem` is None or an explanation."""
    global passed, failed
    if problem is None:
        passed += 1
        return
    failed += 1
    failures.append(f"FAILED {what}: {problem}")
    print(failures[-1], file=sys.stderr, flush=True)


def differ(want, got):
    """None, or the first difference of two lists."""
    for i, (w, g) in enumerate(zip(want, got)):
        if w != g:
            return f"entry {i}: expected\n  {w!r:.2000}\ngot\n  {g!r:.2000}"
    if len(want) != len(got):
        return f"{len(want)} entries expected, {len(got)} got"
    return None


def same(what, want, got):
    check(what, differ([want], [got]))


def attempt(what, part, *arguments):
    """A part of a scenario; if it fails, the next parts still run."""
    print(f"{suite}: {what}", flush=True)
    try:
        part(*arguments)
    except (Exception, SystemExit) as problem:
        place = traceback.extract_tb(problem.__traceback__)[1]
        check(what, f"{problem!r} in {place.name}, line {place.lineno}")


def summary():
    """Repeats the first failures, which the output of later scenarios would hide."""
    for failure in failures[:5]:
        print(failure)
    print(f"{suite}: {passed} passed, {failed} failed")
    return 1 if failed or not passed else 0


# ---- Running krc

class Done:
    """A finished run of krc."""

    def __init__(self, arguments, status, out, err):
        self.line = "krc " + " ".join(arguments)
        self.status, self.out, self.err = status, out, err

    def expect(self, *statuses):
        check(f"{self.line}, exit status", None if self.status in statuses else
              f"{statuses} expected, got {self.status}: {self.err.decode()[-1000:]}")
        return self

    def expect_word(self, word):
        """Checks that stderr has a text."""
        check(f"{self.line}, message", None if word in self.err.decode() else
              f"{word!r} expected in {self.err.decode()[-1000:]!r}")
        return self

    def account(self):
        """TOPIC, PARTITION -> its row of the account, which must add up."""
        lines = self.err.decode().splitlines()
        try:
            rows = json.loads(lines[-1])["partitions"]
        except (IndexError, ValueError) as problem:
            raise SystemExit(f"{self.line}: no account on stderr: {lines[-3:]}") from problem
        for row in rows:
            total = sum(row[fate] for fate in FATES)
            check(f"{self.line}, account of {row['topic']}-{row['partition']}",
                  None if total == row["to"] - row["from"] else f"does not add up: {row}")
        return {partition_of(row): row for row in rows}

    def records(self):
        return records_of(self.out)


def run(*arguments):
    arguments = [str(a) for a in arguments]
    process = start(KRC, *arguments, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                    stderr=subprocess.PIPE)
    try:
        out, err = process.communicate(timeout=RUN_SECONDS)
    except subprocess.TimeoutExpired:
        process.kill()
        out, err = process.communicate()
        err += f"(killed after {RUN_SECONDS} s)".encode()
    return Done(arguments, process.returncode, out, err)


def krc(*arguments):
    """The output of krc. An exit status other than 0 ends all tests."""
    done = run(*arguments)
    if done.status != 0:
        raise SystemExit(f"{done.line}: exit status {done.status}: {done.err.decode()[-1000:]}")
    return done.out


class Running:
    """A krc that runs until it is stopped, with its output in files."""

    def __init__(self, folder, name, *arguments):
        self.arguments = [str(a) for a in arguments]
        self.paths = f"{folder}/{name}.out", f"{folder}/{name}.err"
        with open(self.paths[0], "wb") as out, open(self.paths[1], "wb") as err:
            self.process = start(KRC, *self.arguments, stdin=subprocess.DEVNULL, stdout=out,
                                 stderr=err)

        self.counted = self.bytes = 0

    def done(self):
        texts = []
        for path in self.paths:
            with open(path, "rb") as text:
                texts.append(text.read())
        return Done(self.arguments, self.process.poll(), *texts)

    def lines(self):
        """The number of complete lines so far."""
        with open(self.paths[0], "rb") as out:
            out.seek(self.bytes)
            more = out.read()
        self.bytes += len(more)
        self.counted += more.count(b"\n")
        return self.counted

    def wait_for(self, what, lines, patience=PATIENCE):
        """Waits for a number of lines; krc must not end before."""
        try:
            wait_until(what, lambda: self.lines() >= lines or self.process.poll() is not None,
                       patience)
        except SystemExit as late:
            raise SystemExit(f"{late}; {self.tell(lines)}") from late
        if self.lines() < lines:
            raise SystemExit(f"{what}: it ended; {self.tell(lines)}")

    def tell(self, lines):
        done = self.done()
        return (f"{self.counted} of {lines} lines, exit status {done.status}: "
                f"{done.err.decode()[-1000:]}")

    def interrupt(self):
        """Sends SIGINT."""
        self.process.send_signal(signal.SIGINT)
        return self.wait()

    def wait(self):
        try:
            self.process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()
        return self.done()

    def kill(self):
        self.process.kill()
        self.process.wait()


# ---- Records

def partition_of(line):
    return line["topic"], line["partition"]


def records_of(lines):
    """TOPIC, PARTITION -> its records' JSON objects."""
    records = {}
    for record in map(json.loads, lines.splitlines()):
        records.setdefault(partition_of(record), []).append(record)
    return records


def read(folder, level, *flags):
    """The records that krc reads from a folder."""
    return records_of(krc("read", "-q", "-d", folder, "-J", "--encoding", "base64",
                          "--isolation-level", level, *flags))


def java_read(path):
    """The output of java/Reader.java: Kafka's records, TOPIC, PARTITION -> list, and its
    offsets, TOPIC, PARTITION -> object."""
    records, offsets = {}, {}
    with open(path) as lines:
        for line in map(json.loads, lines):
            if "position" in line:
                offsets[partition_of(line)] = line
            else:
                records.setdefault(partition_of(line), []).append(line)
    return records, offsets


def compare(name, want, got):
    """Compares two sets of records by partition."""
    for topic, partition in sorted({*want, *got}):
        check(f"{name}, {topic}-{partition}, records",
              differ(want.get((topic, partition), []), got.get((topic, partition), [])))
