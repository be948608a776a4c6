"""The steps that lead a program through an occasion for a commit, and judge what it has stored."""

import contextlib
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from runs import busy, has_ended, spawn
from scene import Step, Wrong
from stored import Sqlite, Stdout, describe, parse
from ways import LINKED
from world import login

WINDOW = 0.5  # seconds for which a stored offset must stay as it is
WAIT_MAX = 60  # seconds until a commit is missing; --patience may shorten this

PROPERTIES = {
    "auto.offset.reset": "earliest",
    "auto.commit.interval.ms": 3_600_000,  # only the rows about the timer let it run
    "heartbeat.interval.ms": 300,
    "partition.assignment.strategy": "range",
}

# A program is killed when the thread that has started it ends, and a step's threads end with it.
parent = ThreadPoolExecutor(1)


def properties_of(scene, cell):
    way = cell.way
    found = {"bootstrap.servers": f"127.0.0.1:{scene.cluster.port}", "group.id": cell.group}
    if way.matches("asked, txn"):
        found["enable.auto.commit"] = "false"
    elif way.matches("poll -manual -never, auto+manual"):  # the other programs have it by default
        found["enable.auto.commit"] = "true"
    if way.matches("manual, auto+manual"):
        found["commit.manual"] = "true"
    if way.store == "file":
        found["offset.store.file"] = Sqlite(cell.folder, None).path
    return PROPERTIES | login("app") | found


def words_of(properties):
    return [str(word) for pair in properties.items() for word in pair]


def stored_offsets(scene, cell):
    """Offset 0 counts as no offset, because a program may store where it starts."""
    offsets = scene.cluster.committed(cell.group)
    if cell.way.store != "group":
        if offsets:
            raise Wrong("it has an offset store, but has committed to the group")
        table = "offsets" if cell.way.store == "file" else "krc_offsets"
        rows = Sqlite(cell.folder, None).rows(table)
        offsets = {(row["topic"], row["partition"]): row["offset"] for row in rows}
    return {f"{scene.shorten(topic)}{number}": n for (topic, number), n in offsets.items() if n > 0}


class Puppet:
    """One run of puppet.c or puppet.py."""

    def __init__(self, scene, cell, properties):
        cell.runs += 1
        self.scene, self.commands, self.refusal = scene, 0, None
        self.stdout = cell.folder / f"stdout-{cell.runs}"
        self.stderr = cell.folder / f"stderr-{cell.runs}"
        python = [sys.executable, Path(__file__).with_name("puppet.py")]
        program = python if cell.way.job == "confluent" else [LINKED / f"puppet-{cell.way.linking}"]
        line = [*program, cell.way.job, *words_of(properties)]
        files = self.stdout, self.stderr, subprocess.PIPE
        self.popen = parent.submit(spawn, scene.world, line, *files).result()

    def lines(self):
        return self.scene.shorten(self.stdout.read_text()).split("\n")[:-1]

    def responses(self):
        return [line[2:] for line in self.lines() if line.startswith("= ")]

    def wrong(self, problem):
        said = self.scene.shorten(self.stderr.read_text(errors="replace"))[-600:].strip()
        return Wrong(f"{problem}\nit said: {said or '(nothing)'}")

    def check(self):
        if failures := [code for code in self.responses() if code not in ("KRC_OK", self.refusal)]:
            raise self.wrong(f"a call has failed with {failures[0]}")
        if self.popen.poll() is not None:
            raise self.wrong(f"it has exited with status {self.popen.returncode}")

    def wait(self, condition, seconds):
        """Returns whether the condition has come true in time."""
        deadline, pause = time.monotonic() + seconds, 0.01
        while not (is_true := condition()) and time.monotonic() < deadline:
            self.check()
            time.sleep(pause := min(2 * pause, 0.2))
        self.check()
        return is_true

    def send(self, command):
        self.commands += 1
        with contextlib.suppress(BrokenPipeError):  # check() reports the exit
            self.popen.stdin.write(f"{command}\n".encode())
            self.popen.stdin.flush()

    def call(self, command):
        self.send(command)
        if not self.wait(lambda: len(self.responses()) == self.commands, self.scene.world.patience):
            raise self.wrong(f'"{self.scene.shorten(command)}" does not return')

    def expect(self, event):
        def is_printed():
            return any(line.startswith(event) for line in self.lines())

        if not self.wait(is_printed, self.scene.world.patience):
            raise self.wrong(f'it has not printed "{event}"')

    def end(self):
        """At the end of its input, a puppet leaves its group, which can then be deleted."""
        with contextlib.suppress(BrokenPipeError):
            self.popen.stdin.close()
        has_ended(self.popen, 10)
        self.popen.kill()
        self.popen.wait()


class Start(Step):
    """Starts the program on the topic a.  `how` is its command if it is no member."""

    def __init__(self, *properties, how="subscribe"):
        self.properties, self.how = dict(word.split("=") for word in properties), how

    def play_in(self, scene, cell):
        with busy:
            puppet = cell.puppet = Puppet(scene, cell, properties_of(scene, cell) | self.properties)
            scene.ending.callback(puppet.end)
            if cell.way.store == "attached":
                puppet.call(f"attach {Sqlite(cell.folder, None).path}")
            if cell.way.matches("txn, auto+txn"):
                # Only a member has metadata, and the call must come before the topic a has a start.
                puppet.call(f"join {scene.topic('b')}")
                puppet.send("follow")
                puppet.expect("assigned b0")
                puppet.call("metadata")
            puppet.call(f"{'join' if cell.way.role == 'member' else self.how} {scene.topic('a')}")


class Call(Step):
    """The program obeys these commands, and then makes no call until a later step."""

    def __init__(self, *commands):
        self.commands = commands

    def play_in(self, scene, cell):
        for command in self.commands:
            cell.puppet.call(command)


class TryCall(Call):
    """Like Call, but krc may refuse with KRC_E_STATE, which is then a part of the outcome."""

    def play_in(self, scene, cell):
        cell.puppet.refusal = "KRC_E_STATE"
        super().play_in(scene, cell)


class Await(Step):
    """Waits until the program has printed lines that begin with these texts."""

    def __init__(self, *events):
        self.events = events

    def play_in(self, scene, cell):
        for event in self.events:
            cell.puppet.expect(event)


class Follow(Await):
    """The program reads and finishes all records, also after these events, until its next call."""

    def play_in(self, scene, cell):
        cell.puppet.send("follow")
        super().play_in(scene, cell)


@dataclass
class Commit(Step):
    """These programs finish what they hold and commit it, which must store the offset."""

    offset: str
    ways: str = ""

    def play_in(self, scene, cell):
        if cell.way.matches(self.ways):
            Call("finish", "commit").play_in(scene, cell)
            ((partition, offset),) = parse(self.offset)
            if (found := stored_offsets(scene, cell).get(partition)) != offset:
                raise cell.puppet.wrong(f"its own commit has stored {found}, not {offset}")
            cell.committed[partition] = offset


@dataclass
class Stored(Step):
    """The partition's offset comes to be that of the program's kind in `outcomes`, and stays so."""

    outcomes: dict
    partition: str = "a0"
    is_judged = True

    def outcome(self, scene, cell):
        """The outcome so far, in the notation of commits.txt."""
        offset = stored_offsets(scene, cell).get(self.partition)
        text = "-" if offset == cell.committed.get(self.partition) else str(offset)
        return text + "!" * ("KRC_E_STATE" in cell.puppet.responses())

    def play_in(self, scene, cell):
        expected, seconds = self.outcomes[cell.way.kind], min(WAIT_MAX, scene.world.patience)
        cell.puppet.wait(lambda: self.outcome(scene, cell) == expected, seconds)
        time.sleep(WINDOW)
        cell.puppet.check()
        if (found := self.outcome(scene, cell)) != expected:
            raise cell.puppet.wrong(f'the outcome is "{found}", but commits.txt has "{expected}"')


@dataclass
class Look(Step):
    """Runs onlooker.c with `latest`.  Its runs so far must have printed these records."""

    records: str
    is_judged = True

    def play_in(self, scene, cell):
        properties = properties_of(scene, cell) | {"auto.offset.reset": "latest"}
        line = [LINKED / f"onlooker-{cell.way.linking}", scene.topic("a"), *words_of(properties)]
        output, stderr = Stdout(cell.folder, None), cell.folder / "stderr"
        with busy:
            popen = spawn(scene.world, line, output.path, stderr)
            has_ended(popen, scene.world.patience)
            popen.kill()
        if popen.wait() != 0:
            raise Wrong(f"exit status {popen.returncode}\nit said: {stderr.read_text()[:600]}")
        if output.labels() != parse(self.records):
            raise Wrong(f'it has printed "{describe(output.labels())}", not "{self.records}"')
