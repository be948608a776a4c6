"""Runs a command with a fault, and applies the rules of README.md."""
import hashlib
import os
import re
import signal
import time
import zlib
from collections import Counter, namedtuple

from machine import EMPTY, Wrong, read, write
from results import records, unpruned, without_boundaries
from tables import CHANGES, LIBRARY_CRASHES, SQLITE_REASONS

# start, trace: the state before the command, and how it was written
# result, out, calls: of an undisturbed run
Plan = namedtuple("Plan", "command start trace result out calls")


def must_succeed(run, what):
    if run.status != 0:
        raise Wrong(f"{what} has status {run.status}: {run.err}")
    return run


def must_equal(expected, got, what):
    for key in {**expected, **got}:
        one, other = (repr(side.get(key, "nothing")) for side in (expected, got))
        if expected.get(key, "nothing") != got.get(key, "nothing"):
            at = next((i for i, pair in enumerate(zip(one, other)) if pair[0] != pair[1]), 0)
            part = slice(max(at - 60, 0), at + 140)
            raise Wrong(f"{what}, {key} differs:\n expected {one[part]}\n      got {other[part]}")


def starts(machine, command):
    """Puts the machine into each state that the command could start from, the best one first."""
    machine.restore(command.mode, EMPTY, b"")
    for mode in (command.past or command.mode).split() if command.before else ():
        if mode == "pause":
            time.sleep(1.05)
            continue
        machine.begin(mode, machine.state().offsets)
        run = must_succeed(machine.run(command.before, "count"), "the preparation")
    for pattern in command.damaged.split():
        machine.damage(f"disk/to/{pattern}")
    if not command.crash:
        yield machine.state()
        return
    for number in range(run.calls.count(command.crash), 0, -1):
        machine.restore(command.mode, EMPTY, b"")
        machine.run(command.before, f"kill:{number}:{command.crash}")
        yield machine.state()


def make_plan(machine, command):
    for start in starts(machine, command):
        trace = read("trace")
        if command.past:
            machine.begin(command.mode, start.offsets)
        run = must_succeed(machine.run(command.line, "count"), "the undisturbed run")
        result = command.result(machine.state())
        if (result != command.result(start)) == command.changes:
            machine.cut_power(0)
            must_equal(result, command.result(machine.state()), "after the end and a power cut")
            return Plan(command, start, trace, result, run.out, Counter(run.calls))
    raise Wrong(f"the command changes {'nothing' if command.changes else 'something'}")


def crashed_in(run):
    """The innermost file of the stack that the shim prints."""
    files = re.findall(r"^\S*/(\w+)[\w.]*\(", run.err, re.M)
    return next((name for name in files if name not in ("shim", "libc", "libasan")), None)


def fingerprint(command, state):
    digest = hashlib.sha1(f"{command.line} {command.crash} {state.offsets}".encode())
    for path, data in state.files:
        data = b"" if data is None or path.endswith("lock") else data  # a lock has a process id
        digest.update(f"{path} {len(data)} ".encode() + data)
    return digest.hexdigest()


class Judge:
    def __init__(self, machine, plan, fault):
        self.machine, self.plan, self.fault, self.command = machine, plan, fault, plan.command
        self.prints_records = self.command.line.startswith("read")
        # Hundreds of SQLite's allocations in a row fail the same statement.  If those runs seem to
        # happen at one moment, they leave the same bytes, and share a rerun.
        self.moment = time.time_ns() // 10**6 if fault.kinds == "sqlite" else 0

    def result_of(self, state):
        result = self.command.result(state)
        has_rival = self.fault.action == "stop" and self.command.line.startswith("replay")
        if has_rival and result.get("point 1") == result.get("point 0"):
            result.pop("point 1", None)
        return result

    def try_at(self, kind, number):
        """Returns how the run has ended, or raises Wrong."""
        machine, fault = self.machine, self.fault
        seed = zlib.crc32(f"{kind}:{number}".encode())
        machine.restore(self.command.mode, self.plan.start, self.plan.trace)
        run = machine.run(self.command.line, f"{fault.action}:{number}:{kind}", self.while_stopped,
                          moment=self.moment)
        ending = self.ending(run, kind)
        outputs = [run.out, self.kill_again(seed)] if fault.twice else [run.out]
        for state, loss in self.states_after(seed).items():
            try:
                self.check_state(run, state, outputs)
            except Wrong as wrong:
                raise Wrong(f"a power cut loses {loss}: {wrong}") from wrong
        return ending if run.calls else "not reached"

    def states_after(self, seed):
        """The different states that power cuts can leave."""
        states = {}
        for loss in self.fault.power.split():
            if loss != "nothing":
                self.machine.cut_power(seed if loss == "some" else 0)
            states.setdefault(self.machine.state(), loss)
        return states

    def check_state(self, run, state, outputs):
        ends_early = self.fault.action == "int" and "--follow" in self.command.line  # normal end
        if run.status == 0 and not ends_early and not self.fault.twice:
            self.check_success(run, state)
        ends_file = "parquet" in self.command.line and re.search(r"logs/.*Input/output", run.err)
        rest = self.rerun(state, without_boundaries if ends_file else dict)
        if self.prints_records:
            must_equal(records(self.plan.out), records(*outputs, rest), "in the output of all runs")

    def ending(self, run, kind):
        if run.status == 0:
            return "succeeded"
        if (self.fault.action, -run.status) in (("kill", signal.SIGKILL), ("half", signal.SIGKILL),
                                                ("int", signal.SIGINT)):
            return "killed"
        if (kind, crashed_in(run), -run.status) in LIBRARY_CRASHES:
            return "ended by a library"
        if run.status == 3 and re.search(f"not found .*({self.fault.reason})", run.out.decode()):
            return "failed"  # a migration has the cause in its table, and goes on with the rest
        if run.status != 1 or not self.fault.reason or "Sanitizer" in run.err:
            raise Wrong(f"status {run.status}: {run.err or run.out}")
        reason = self.fault.reason
        if kind in SQLITE_REASONS and self.fault.action in ("fail", "eintr"):
            reason += f"|offset store.*({SQLITE_REASONS[kind]})"
        report = run.out.decode() if self.command.line.startswith("verify") else ""
        if not re.search(f"^(krc|fault): .*({reason})", run.err + report, re.M):
            raise Wrong(f"the reason is missing: {run.err}")
        return "failed"

    def check_success(self, run, state):
        result = self.result_of(state)
        if self.fault.action == "int" and "checked and pruned; a later run" in run.err:
            must_equal(unpruned(self.plan.result, self.plan.result),
                       unpruned(result, self.plan.result), "after status 0")
            return
        must_equal(self.plan.result, result, "after status 0")
        view = records if self.prints_records else lambda out: {"the output": out}
        must_equal(view(self.plan.out), view(run.out), "after status 0")

    def run_again(self, fault=None):
        run, done = self.machine.run(self.command.line, fault), self.command.done
        return run._replace(status=0) if run.status == 1 and done and done in run.err else run

    def rerun(self, state, view):
        """Many faults leave the same bytes.  One good rerun stands for them, in all processes."""
        known = f"../{fingerprint(self.command, state)}.{view.__name__}"
        if not os.path.exists(known):
            self.machine.restore(self.command.mode, state, b"")
            run = must_succeed(self.run_again(), "the rerun")
            result = self.result_of(self.machine.state())
            must_equal(view(self.plan.result), view(result), "after the rerun")
            write("output", run.out if self.prints_records else b"")
            os.rename("output", known)
        return read(known)

    def while_stopped(self):
        """The cluster gives up on the process, and somebody starts a replay a second time."""
        self.machine.ask("expire")
        if self.command.line.startswith("replay"):
            self.ending(self.machine.run(self.command.line, "none", name="rival"), None)

    def kill_again(self, seed):
        """Every second time early, when the run has just taken over what the first one left."""
        changes = sum(self.plan.calls[kind] for kind in CHANGES.split())
        number = 1 + seed // 2 % (changes if seed % 2 else 24)
        self.machine.ask("expire")
        run = self.run_again(f"kill:{number}")
        self.ending(run, None)
        return run.out
