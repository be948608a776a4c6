"""Kafka's own command-line tools, in one JVM for each version (java/Tools.java)."""

import select
import subprocess
import tempfile
import threading

from processes import NEWEST, PATIENCE, java, start

GROUPS = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand"
DUMP = "org.apache.kafka.tools.DumpLogSegments"

machines = {}
turn = threading.Lock()


def machine(version):
    """It ends with the thread that has started it."""
    if version not in machines or machines[version].poll() is not None:
        command = java("400m", "Tools", version=version)
        machines[version] = start(*command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
    return machines[version]


def run_tool(name, *arguments, version=NEWEST):
    with turn, tempfile.NamedTemporaryFile() as out, tempfile.NamedTemporaryFile() as err:
        process = machine(version)
        words = out.name, err.name, name, *map(str, arguments)
        process.stdin.write("\0".join(words).encode() + b"\n")
        process.stdin.flush()
        if not select.select([process.stdout], [], [], 5 * PATIENCE)[0]:
            process.kill()
        status = process.stdout.readline()
        if not status:
            raise SystemExit(f"{name} has not ended: {err.read()[-2000:]}")
        return subprocess.CompletedProcess(words[2:], int(status), out.read(), err.read())


def tool(name, *arguments, version=NEWEST):
    """Its output. An exit status other than 0 ends the test."""
    done = run_tool(name, *arguments, version=version)
    if done.returncode != 0:
        raise SystemExit(f"{done.args}: exit status {done.returncode}: {done.stderr[-2000:]}")
    return done.stdout.decode()
