"""Every command that writes, or reads an archive, with every fault at every call.  See README.md."""
import argparse
import fnmatch
import hashlib
import multiprocessing
import os
import subprocess
import sys
import tempfile
from collections import Counter
from concurrent.futures import ProcessPoolExecutor

sys.path.append("tests/kafka")
from judge import Judge, make_plan
from machine import Machine, Wrong, write
from processes import end_with_parent
from tables import ALWAYS, COMMANDS, COSTLY, FAULTS, INPUTS, MAIN_FAULTS

ME = "tests/fault/faults.py"
POINTS_PER_JOB = 500
machine = None  # of a worker process


def begin_worker(folder):
    global machine
    end_with_parent()
    os.chdir(tempfile.mkdtemp(dir=folder))
    machine = Machine()


def plan_of(command):
    try:
        return make_plan(machine, COMMANDS[command])
    except Wrong as wrong:
        raise SystemExit(f"{ME}: -c {command}: {wrong}") from wrong


def try_points(command, fault, plan, points):
    judge, endings = Judge(machine, plan, FAULTS[fault]), Counter()
    for kind, number in points:
        try:
            endings[judge.try_at(kind, number)] += 1
        except Wrong as wrong:
            endings["wrong"] += 1
            machine.ask("expire")
            print(f"WRONG -c {command} -f {fault} --at {kind}:{number}: {wrong}", flush=True)
    return endings


def points_of(command, fault, plan, options):
    points = [(kind, number) for kind in FAULTS[fault].kinds.split()
              for number in range(1, plan.calls[kind] + 1)
              if fnmatch.fnmatch(f"{kind}:{number}", options.at)]
    if options.sample is None:
        return points
    # By rank, so that one call more or less leaves the other points in place.
    prefix = f"{options.seed}{command}{fault}"
    points.sort(key=lambda point: hashlib.sha1(f"{prefix}{point}".encode()).digest())
    always = [row[2] for row in ALWAYS if row[:2] == [command, fault]]
    sample = options.sample
    if command in COSTLY and options.commands == list(COMMANDS):
        sample //= 2 if fault in MAIN_FAULTS else 4
    return [point for rank, point in enumerate(points) if rank < sample
            or any(fnmatch.fnmatch("%s:%d" % point, calls) for calls in always)]


def try_all(pool, commands, faults, options):
    """Returns the endings of the runs, by command and fault."""
    jobs = {}
    for command, plan in zip(commands, list(pool.map(plan_of, commands))):
        for fault in faults:
            points = points_of(command, fault, plan, options)
            jobs[command, fault] = [
                pool.submit(try_points, command, fault, plan, points[at:at + POINTS_PER_JOB])
                for at in range(0, len(points), POINTS_PER_JOB)]
    for command in commands:
        yield command, [sum((job.result() for job in jobs[command, fault]), Counter())
                        for fault in faults]


def injected(endings):
    return endings.total() - endings["not reached"]


def print_row(title, cells, faults):
    print(f"{title:18}", *(f"{cell or '-':>{max(len(name), 5)}}"
                           for cell, name in zip(cells, faults)), flush=True)


def tabulate(rows, faults, show):
    """Shows each row when it is complete.  Returns the sums of the columns."""
    sums = [Counter() for _ in faults]
    show("", faults, faults)
    for command, cells in rows:
        show(command, [f"{injected(cell)}!" if cell["wrong"] else injected(cell) for cell in cells],
             faults)
        sums = [before + cell for before, cell in zip(sums, cells)]
    show("all", map(injected, sums), faults)
    for ending in "succeeded", "failed", "killed", "ended by a library", "wrong", "not reached":
        show(ending, [column[ending] for column in sums], faults)
    return sums


def write_inputs(folder):
    for name, data in INPUTS.items():
        write(f"{folder}/{name}", data)
    subprocess.run("openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes "
                   "-subj /CN=broker -addext subjectAltName=IP:127.0.0.1 -keyout key.pem "
                   "-out cert.pem".split(), cwd=folder, check=True, capture_output=True)


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("-c", dest="commands", nargs="+", choices=COMMANDS, default=list(COMMANDS))
    parser.add_argument("-f", dest="faults", nargs="+", choices=FAULTS, default=list(FAULTS))
    parser.add_argument("--at", default="*", help="only these calls: write:7, 'stat:*'")
    parser.add_argument("--sample", type=int, help="only so many calls for each command and fault")
    parser.add_argument("--seed", default="", help="chooses another sample")
    parser.add_argument("-j", dest="jobs", type=int, default=2 * os.cpu_count())
    return parser.parse_args()


def main():
    options = parse_options()
    with tempfile.TemporaryDirectory() as folder:
        write_inputs(folder)
        pool = ProcessPoolExecutor(options.jobs, multiprocessing.get_context("fork"),
                                   initializer=begin_worker, initargs=[folder])
        try:
            sums = tabulate(try_all(pool, options.commands, options.faults, options),
                            options.faults, (lambda *_: None) if options.sample else print_row)
        finally:
            pool.shutdown(cancel_futures=True)
    total = sum(sums, Counter())
    unused = [fault for fault, column in zip(options.faults, sums) if not injected(column)
              and options.commands == list(COMMANDS) and options.at == "*" and options.sample != 0]
    for fault in unused:
        print(f"{ME}: the fault {fault} was never injected")
    failed = total["wrong"] + len(unused)
    print(f"{ME}: {injected(total) - total['wrong']} passed, {failed} failed")
    return failed > 0 or not injected(total)


if __name__ == "__main__":
    sys.exit(main())
