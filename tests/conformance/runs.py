"""The step that runs krc and judges the outcome, and what can happen in the middle of a run."""

import contextlib
import copy
import os
import re
import subprocess
import threading
import time
from dataclasses import dataclass

from link import Link
from scene import Step, Wrong
from stored import describe, parse
from ways import BUILD, Options, Time, command_line, has_no_end, joins, uses_group
from world import login


@dataclass(frozen=True)
class Status:
    """The possible exit statuses, and a pattern for the error in any interface."""

    name: str
    exits: tuple[int, ...]
    error: str = ""


OK = Status("OK", (0,))  # and the run is silent, unless the row expects a warning
LOST = Status("LOST", (3,), r"\blost\b|LostError|KRC_E_LOST|before they were saved")
INCOMPLETE = Status("INCOMPLETE", (3,))
FAILED = Status("FAILED", (1,))
REFUSED = Status("REFUSED", (1,), "KRC_E_MISMATCH|MismatchError")
RECREATED = Status("RECREATED", (1,), "KRC_E_RECREATED|RecreatedError")
ANY_ERROR = Status("ANY_ERROR", (1, 3))
KILLED = Status("KILLED", (-9,))
ANY = None  # for records or offsets that the rules leave open

# The runs that a way cannot express: the ways, a test of the run, and the reason.
LIMITS = [
    ("member", lambda run: run.options.has_range and run.options.join is not False,
     "a member takes its start from the group, and has no `until`"),
    ("backup", lambda run: run.options.has_range, "a backup saves whole logs"),
    ("sql", lambda run: run.options.has_range, "krc.sql starts at its rows"),
    ("c-list, c read, python read", lambda run: isinstance(run.options.start, Time),
     "its start is an offset, so the program itself looks a time up"),
    ("python", lambda run: getattr(run.options.start, "is_relative", False),
     "a datetime is never relative"),
    ("c-list alone", lambda run: "^" in run.options.topics, "the program lists the partitions"),
    ("table", lambda run: run.options.follow, "krc.read always has an end"),
    ("-replay", lambda run: run.options.new_history or not run.options.new_losses_only,
     "only a replay has that option"),
    ("member -bucket", lambda run: run.options.new_history,
     "members with outputs of their own cannot agree on a new history"),
    ("-replay, alone", lambda run: run.options.join is not None,
     "the row is about a replay that becomes a member"),
    ("member read -c, member sql",
     lambda run: run.status not in (OK, LOST) and not run.options.follow,
     "only in C does a consumer that joins have an end, so it keeps waiting"),
]  # fmt: skip

MESSAGES_MAX = 1 << 20  # bytes; a run that prints more is in a loop

# On a busy machine, krc rightly warns that the broker is slow.  That does not break its silence.
SLOWNESS = re.compile(r".*(no response|rebalancing: waiting).*\n")
# A run that fails may leave a commit unanswered.  Python has no -q, so its next run then logs what
# has become of that commit.
SETTLED = re.compile(r".*the group (has|does not have) the commit of offsets.*\n")

# More runs at a time would starve the broker.
busy = threading.Semaphore(2 * len(os.sched_getaffinity(0)))


class Run(Step):
    """Runs krc once, with the `options` of ways.Options, and expects:

    status    one of the statuses above;
    records   all that the output contains afterwards, each once;
    group     the group's offsets, if the way commits to it.  By default they follow the records.
              The other ways must leave them alone;
    says      a pattern that its messages match.

    `meanwhile` is a moment, and the steps that happen while the run is held there.  `network` is
    "dead", "foreign" if the advertised address leads to another cluster, or "switching" for the
    fault `address_changes_cluster`.  A run without an end is stopped once it has the records,
    unless it is expected to fail."""

    is_judged = True

    def __init__(
        self, status, records, *, group=..., says=None, meanwhile=(), network=None, **more
    ):
        self.status, self.records, self.group, self.says = status, records, group, says
        self.meanwhile, self.network, self.options = meanwhile, network, Options(**more)
        self.is_private, self.needs_spare = bool(meanwhile), network in ("foreign", "switching")
        self.differences = []

    def but(self, ways, because, **changes):
        """These ways have another status, records, group or says, for this reason."""
        assert changes.keys() <= {"status", "records", "group", "says"}
        self.differences.append((ways, because, changes))
        return self

    def for_way(self, way):
        run = copy.copy(self)
        for ways, _, changes in self.differences:
            if way.matches(ways):
                vars(run).update(changes)
        if way.job == "table" and run.status is not OK:
            # A table is whole or absent, and Arrow's stream passes on only an error's text.
            run.status, run.records = ANY_ERROR, ""
        return run

    def excuse(self, way, before):
        for ways, applies, reason in LIMITS:
            if way.matches(ways) and applies(self):
                return reason
        earlier = [step for step in before if isinstance(step, Run)]
        if earlier and way.job == "table":
            return "krc.read keeps no position, so each run is a first one"
        if earlier and way.job == "read" and any(r.options.has_range for r in (*earlier, self)):
            return "a reader of a range keeps no position, so each run is a first one"
        return None

    def play_in(self, scene, cell):
        cell.runs += 1
        run = self.for_way(cell.way)
        with contextlib.ExitStack() as stack:
            process = Process(run, scene, cell, stack)
            problems = [*process.attend(), *run.judge(scene, cell, process)]
        if problems:
            said = scene.shorten(process.messages())[:600].strip() or "(nothing)"
            raise Wrong(f"run {cell.runs}: {'; '.join(problems)}\nit said: {said}")

    def judge(self, scene, cell, process):
        status, messages = process.popen.returncode, scene.shorten(process.messages())
        unexpected = SLOWNESS.sub("", messages)
        if cell.way.matches("python") and cell.runs > 1:
            unexpected = SETTLED.sub("", unexpected)
        if status not in self.status.exits or not re.search(self.status.error, messages):
            yield f"exit status {status}, expected {self.status.name}"
        elif self.says and not re.search(self.says, messages):
            yield f'no message matches "{self.says}"'
        elif self.status is OK and self.says is None and unexpected:
            yield "it is not silent"
        found = cell.output.labels()
        if self.records is not ANY and found != parse(self.records):
            yield f'the output has "{describe(found)}", expected "{self.records}"'
        yield from self.judge_group(scene, cell)
        if process.foreign and (used := process.foreign.requests - IDENTIFYING):
            yield f"it sent requests to the other cluster: {used}"

    def judge_group(self, scene, cell):
        """Offset 0 counts as no offset, because a member may store where it starts."""
        offsets = scene.cluster.committed(cell.group).items()
        found = {f"{scene.shorten(topic)}{number}": n for (topic, number), n in offsets if n > 0}
        before, cell.committed = cell.committed, found
        if not uses_group(cell.way, self.options):
            expected = before
        elif self.group is ANY or (self.group is ... and self.records is ANY):
            return
        elif self.group is ...:
            expected = {partition: offset + 1 for partition, offset in parse(self.records)}
        else:
            expected = dict(parse(self.group))
        if found != expected:
            yield f'the group is at "{describe(found.items())}", not "{describe(expected.items())}"'


class Earlier(Run):
    """A run that only leads to the situation.  A way that takes no later run has no cell."""

    is_judged = False


IDENTIFYING = {"ApiVersions", "SaslHandshake", "SaslAuthenticate", "Metadata", "DescribeCluster"}


class Process:
    """One run of krc, and its network."""

    def __init__(self, run, scene, cell, stack):
        self.run, self.scene, self.cell = run, scene, cell
        self.is_endless = has_no_end(cell.way, run.options)
        self.stderr = cell.folder / f"stderr-{cell.runs}"
        self.link = self.foreign = self.popen = None
        self.had = set(cell.output.labels()) if self.is_endless else set()
        if run.needs_spare:
            self.foreign = stack.enter_context(Link(scene.world.spare.port))
        if run.network or run.meanwhile or run.options.timeout or self.is_endless:
            advertised = self.foreign if run.network == "foreign" else None
            self.link = stack.enter_context(Link(scene.cluster.port, advertised))
        if run.network == "dead":
            self.link.cut()
        if run.meanwhile:
            self.link.holds_at = lambda api: run.meanwhile[0].has_come(self, api)

    def properties(self):
        way, options = self.cell.way, self.run.options
        found = {"bootstrap.servers": f"127.0.0.1:{(self.link or self.scene.cluster).port}"}
        found |= login("operator" if way.job == "backup" else "app")
        if uses_group(way, options) or way.job == "replay":
            found["group.id"] = self.cell.group
        if options.timeout:
            found["default.api.timeout.ms"] = options.timeout * 1000
        if self.is_endless:
            found |= {"fetch.max.wait.ms": 200, "metadata.max.age.ms": 1000}
        if self.run.meanwhile and self.run.status is not OK and joins(way, options):
            found["session.timeout.ms"] = 15_000  # the next run may wait for this member to expire
        for step in self.run.meanwhile:
            found |= getattr(step, "properties", {})
        return found | dict(word.split("=", 1) for word in options.properties)

    def start(self):
        options, cell = self.run.options, self.cell
        topics = [self.scene.topic(word) for word in options.topics.split()]
        line = command_line(cell.way, options, topics, cell.output.to, self.properties())
        self.popen = spawn(self.scene.world, line, cell.folder / "stdout", self.stderr)

    def attend(self):
        """Takes the run to its end, and yields what has gone wrong on the way."""
        with contextlib.ExitStack() as turn:
            turn.enter_context(busy)
            self.start()
            try:
                yield from self.lead(turn)
            finally:
                self.popen.kill()
                self.popen.wait()

    def lead(self, turn):
        patience = self.scene.world.patience
        if self.run.meanwhile:
            moment, *steps = self.run.meanwhile
            if not self.wait(self.is_held, patience):
                yield f"it has not come to {moment}"
                return
            for step in steps:
                if isinstance(step, Step):
                    step.play(self.scene, [self.cell])
                else:
                    step(self)
            self.link.empty_fetches = 0
            self.link.is_released.set()
        if self.run.options.timeout and self.wait(lambda: "Metadata" in self.link.requests, 3):
            turn.close()  # from now on it mostly waits
        if self.is_endless and self.run.status in (OK, LOST, INCOMPLETE):
            wanted = set(parse(self.run.records)) - self.had
            if not self.wait(lambda: self.has_settled(wanted), patience) and self.is_running():
                yield "it has not read the records"
            self.popen.terminate()
        self.wait(lambda: False, patience)
        if self.is_running():
            yield "it does not end"

    def is_running(self):
        return self.popen.poll() is None

    def is_held(self):
        return self.link is not None and self.link.is_holding.is_set()

    def has_settled(self, labels):
        """Whether the run has taken these records in, and waits for more."""
        if not labels <= self.link.delivered or self.link.empty_fetches < 3:
            return False
        return self.cell.way.commits_rarely or labels <= set(self.cell.output.labels())

    def wait(self, condition, seconds):
        """Returns whether the condition has come true before the run's end."""
        deadline = time.monotonic() + seconds
        while not condition():
            if time.monotonic() > deadline or self.stderr.stat().st_size > MESSAGES_MAX:
                return False
            if has_ended(self.popen, 0.1):
                return False
        return True

    def messages(self):
        with open(self.stderr, errors="replace") as text:
            return text.read(20_000)


def spawn(world, line, stdout, stderr, stdin=subprocess.DEVNULL):
    """The kernel kills the program if the suite is killed.  processes.start() would do that with a
    fork, which is slow in a process of this size."""
    environment = os.environ | {
        "AWS_ENDPOINT_URL": world.bucket.url,
        "LD_LIBRARY_PATH": str(BUILD),
        "PYTHONPATH": str(BUILD / "python"),
        "PYTHONPYCACHEPREFIX": str(world.folder / "pycache"),
        "PYTHONDONTWRITEBYTECODE": "",
        "OPENBLAS_NUM_THREADS": "1",
    }
    with open(stdout, "ab") as out, open(stderr, "wb") as err:
        line = ["setpriv", "--pdeathsig", "KILL", *line]
        return subprocess.Popen(line, env=environment, stdin=stdin, stdout=out, stderr=err)


def has_ended(popen, seconds):
    with contextlib.suppress(subprocess.TimeoutExpired):
        popen.wait(seconds)
    return popen.poll() is not None


@dataclass
class Verify(Step):
    """`krc verify` has this exit status for an output that is an archive."""

    status: int

    def play_in(self, scene, cell):
        if cell.way.matches("directory, bucket"):
            report = cell.folder / "verify"
            with busy:
                line = [BUILD / "krc", "verify", "-q", "-d", cell.output.to]
                popen = spawn(scene.world, line, os.devnull, report)
                has_ended(popen, scene.world.patience)
                popen.kill()
            if popen.wait() != self.status:
                said = scene.shorten(report.read_text()[:600])
                raise Wrong(f"verify: exit status {popen.returncode}, not {self.status}\n{said}")


# ---- The moments at which a run can be held


@dataclass
class Before:
    """Before its first request of this API reaches the broker."""

    api: str

    def has_come(self, process, api):
        return api == self.api


@dataclass
class After:
    """When it has got these records, and asks for more.  Each fetch gets one batch."""

    records: str
    properties = {"max.partition.fetch.bytes": 1}

    def has_come(self, process, api):
        return api == "Fetch" and set(parse(self.records)) <= process.link.delivered


@dataclass
class Idle:
    """When a follower has taken these records in, and waits for more."""

    records: str

    def has_come(self, process, api):
        return api == "Fetch" and process.has_settled(set(parse(self.records)))


# ---- What can happen to a run that is held, besides the steps of steps.py


def cluster_dies(process):
    process.link.cut()


def cluster_hangs(process):
    process.link.is_silent = True


def connections_break(process):
    process.link.disconnect()


def address_changes_cluster(process):
    process.link.switch_to(process.foreign.port)


def krc_is_killed(process):
    process.popen.kill()
