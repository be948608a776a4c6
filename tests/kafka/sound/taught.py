"""Runs the programs that the README, the manual and the examples teach, as they are in the tree.

Each reads the compacted topic, as a user who has only a consumer's ACLs.  Only the address and the
topic's name are replaced in a program's text.
"""

import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from common import KRC, attempt, check
from processes import PATIENCE, start, wait_until

TOPIC = "prices"
MEMBER = "bootstrap.servers={address} group.id={name}"

# A file, or PAGE#NAME for the block under that file name, or PAGE#c for a page's first block of C;
# and its arguments.  Add a new program here.  tests/sql has those that need a database server.
PROGRAMS = {
    "README.md#c": "client.properties {topic}",
    "docs/consume/c.md#cache.c": "{address}",
    "docs/consume/c.md#consumer.c": "{address}",
    "docs/consume/epoll.md#loop.c": "{address}",
    "docs/consume/librdkafka.md#port.c": "bootstrap.servers {address} group.id {name}",
    "docs/consume/service.md#workers.py": "{address}",
    "examples/embedded.c": "{address} {topic}",
    "examples/follow.c": "{address} {topic} follow.db",
    "examples/json_database.c": "{topic} json.db decode.value=json " + MEMBER,
    "examples/member_database.c": "{topic} totals.db " + MEMBER,
    "examples/own_database.c": "{address} {topic} own.db",
    "examples/read.py": "{address} {topic}",
    "examples/worker_pool.c": "{topic} " + MEMBER,
    "examples/worker_service.py": "{topic} dead-letters " + MEMBER,
}
ALARM = re.compile(r"(?i)\blost\b|missing|warn|error|denied|not authorized|DescribeConfigs")
HERE = Path(__file__).resolve().parent
BUILD = Path(KRC).resolve().parent


def text_of(source):
    path, _, name = source.partition("#")
    text = Path(path).read_text()
    if not name:
        return text
    heading = "" if name == "c" else re.escape(f"**`{name}`**") + r"\n\n"
    language = "c" if name.endswith("c") else "python"
    return re.search(rf"(?ms)^{heading}```{language}\n(.*?)^```$", text)[1]


class Program:
    def __init__(self, source, folder, address):
        self.source, self.name = source, re.sub(r"\W", "-", source)
        self.folder = folder / self.name
        self.folder.mkdir()
        self.address = address
        text = re.sub(r'"(kafka1|localhost):9092"', f'"{address}"', text_of(source))
        text = re.sub(r'"(greetings|orders|payments|txns)"', f'"{TOPIC}"', text)
        text = re.sub(r'("group\.id"[,:] *)"[\w-]+"', rf'\1"{self.name}"', text)
        words = PROGRAMS[source].format(address=address, topic=TOPIC, name=self.name).split()
        self.command = [*self.build(text), *words]

    def build(self, text):
        if self.source.endswith(".py"):
            (self.folder / "program.py").write_text(text)
            return sys.executable, "-Bu", HERE / "secure_python.py", "program.py"
        flags = "-D_GNU_SOURCE", "-w", "-Iinclude", "-Iexamples", "-include", HERE / "secure.h"
        if self.source == "README.md#c":  # it loads the credentials itself
            flags = flags[:-2]
        libraries = f"-L{BUILD}", f"-Wl,-rpath,{BUILD}", "-lkrc", "-lsqlite3", "-luv", "-pthread"
        program = self.folder / "program"
        command = "cc", *flags, "-xc", "-", "-o", program, *libraries
        subprocess.run(command, input=text.encode(), check=True)
        return "stdbuf", "-oL", program

    def start(self, security):
        properties = f"bootstrap.servers={self.address}\n{Path(security).read_text()}"
        (self.folder / "client.properties").write_text(properties)
        paths = os.environ["PYTHONPATH"].split(":")
        more = {"SECURITY": str(security), "PYTHONPATH": ":".join(map(os.path.abspath, paths))}
        with open(self.folder / "out", "wb") as out, open(self.folder / "err", "wb") as err:
            streams = {"stdin": subprocess.DEVNULL, "stdout": out, "stderr": err}
            self.process = start(*self.command, cwd=self.folder, env=os.environ | more, **streams)

    def has_read(self, cluster, last):
        printed = (self.folder / "out").read_bytes()
        return (
            self.process.poll() is not None
            or last.value() in printed
            or printed.endswith(b"loaded\n")
            or int(cluster.helper("committed", TOPIC, 0, self.name)) > last.offset()
        )

    def stop_after(self, cluster, last):
        try:
            wait_until(f"the records of {self.source}", lambda: self.has_read(cluster, last))
        finally:
            self.process.terminate()
        status, said = self.process.wait(PATIENCE), (self.folder / "err").read_text()
        is_quiet = status in (0, -signal.SIGTERM) and not ALARM.search(said)
        check(self.source, None if is_quiet else f"status {status}: {said[-600:]}")


def run_taught_programs(folder, cluster, address, security):
    last = cluster.read(TOPIC, 1)[-1]
    programs = [Program(source, folder, address) for source in PROGRAMS]
    for program in programs:
        program.start(security)
    for program in programs:
        attempt(f"sound: {program.source}", program.stop_after, cluster, last)
