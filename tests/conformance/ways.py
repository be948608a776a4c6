"""The ways to run krc, which are the columns of the table, and the command line of each."""

import os
import sys
import time
from dataclasses import dataclass
from itertools import product
from pathlib import Path

BUILD = Path(os.environ.get("BUILD", "build/release")).absolute()  # the build that is tested
DRIVER = os.environ.get("DRIVER", "build/release/tests/conformance/driver")
LINKED = Path(os.environ.get("LINKED", "build/release/tests/conformance"))  # programs in C
LINKINGS = "shared static single"
UNLINKED = {*LINKINGS.split()} - {*os.environ.get("LINKINGS", LINKINGS).split()}  # not built
LATEST = -1


class Named:
    """A way to run, which is named and selected by its `words`."""

    def __str__(self):
        return " ".join(self.words)

    def matches(self, selection):
        """In "replay bucket, sql -member", a comma means or, a blank and, and a minus not."""

        def has(word):
            if word.removeprefix("-") not in WORDS:
                raise SystemExit(f'no way has the word "{word}": use one of {sorted(WORDS)}')
            return word[1:] not in self.words if word.startswith("-") else word in self.words

        return any([all([has(word) for word in part.split()]) for part in selection.split(",")])


@dataclass(frozen=True)
class Way(Named):
    job: str  # replay, backup, read; table is krc.read in Python, and sql is krc.sql
    interface: str  # command, c, python; c-list is krc_replay with a list of partitions
    target: str  # directory, sqlite, bucket, stdout
    format: str  # jsonl, parquet, flat, levels, segments, rows, values
    role: str  # alone, member

    @property
    def words(self):
        return self.job, self.interface, self.target, self.format, self.role

    @property
    def commits_rarely(self):
        """Its output shows a follower's records only after minutes, or at the end."""
        return self.matches("parquet, flat, levels, bucket, backup")


def ways(job, interfaces, outputs, roles="alone member"):
    return [
        Way(job, interface, *output.split("/"), role)
        for interface, output, role in product(interfaces.split(), outputs.split(), roles.split())
    ]


WAYS = [
    *ways(
        "replay",
        "command c c-list python",
        "directory/jsonl directory/parquet sqlite/rows bucket/jsonl bucket/parquet",
    ),
    *ways("replay", "command c python", "directory/levels bucket/levels"),
    *ways("replay", "command python", "directory/flat bucket/flat"),
    *ways("backup", "command c python", "directory/segments", "alone"),
    *ways("backup", "command c python", "bucket/segments"),
    *ways("read", "command c python", "stdout/values"),
    *ways("table", "python", "stdout/values", "alone"),
    *ways("sql", "python", "sqlite/rows"),
]


@dataclass(frozen=True)
class Program(Named):
    """A way in the rows about commits.  commits.txt explains its words."""

    job: str
    commits: str
    role: str
    store: str
    linking: str

    @property
    def kind(self):
        """The line of commits.txt, which all linkings share."""
        return self.job, self.commits, self.role, self.store

    @property
    def words(self):
        return *self.kind, self.linking


def programs(*choices, linkings=LINKINGS):
    return [Program(*words) for words in product(*map(str.split, (*choices, linkings)))]


# A member of a cluster's group cannot have an offset store, and krc refuses to attach a database
# with enable.auto.commit=true.
PROGRAMS = [
    *programs("read poll", "auto asked manual auto+manual txn auto+txn", "member", "group"),
    *programs("read poll", "auto asked manual auto+manual", "alone", "group file"),
    *programs("read", "auto asked manual", "alone", "attached"),
    *programs("poll", "asked manual", "alone", "attached"),
    *programs("confluent", "auto asked txn", "member", "group", linkings="python"),
    *programs("confluent", "auto asked", "alone", "group file", linkings="python"),
]
ONLOOKERS = programs("poll", "never", "alone", "file")
WORDS = {word for way in (*WAYS, *PROGRAMS, *ONLOOKERS) for word in way.words}


@dataclass(frozen=True)
class Time:
    """A start or an end.  A relative one is written as a duration before now."""

    ms: int
    is_relative: bool = False


@dataclass(frozen=True)
class Options:
    """What a row asks of a run, in words that do not depend on the way."""

    topics: str = "a"  # letters, separated by blanks; "^a|b" is a pattern for those topics
    start: int | Time | None = None
    until: int | Time | None = None
    follow: bool = False
    join: bool | None = None  # None: as the way says
    new_history: bool = False
    new_losses_only: bool = True
    timeout: int | None = None  # default.api.timeout.ms, in seconds
    properties: tuple[str, ...] = ()  # each is NAME=VALUE

    @property
    def has_range(self):
        return self.start is not None or self.until is not None

    @property
    def has_time(self):
        return isinstance(self.start, Time) or isinstance(self.until, Time)


def joins(way, options):
    return way.role == "member" if options.join is None else options.join


def uses_group(way, options):
    """Whether the run commits its position to the group."""
    if way.job == "read":
        return not options.has_range
    return way.job == "sql" or joins(way, options)


def has_no_end(way, options):
    return options.follow or way.matches("member read -c, member sql")


def command_line(way, options, topics, to, properties):
    properties = dict(properties)
    if way.job == "replay" and options.new_losses_only:
        properties["replay.new.losses.only"] = "true"
    if way.format == "levels":
        # A field of the data would be sampled first, and that fetch would take a row's moment.
        properties["partition.by"] = "shard=partition,year,month,day,hour"
    if way.format == "flat":
        properties["replay.columns"] = "partition,offset,value"
        properties["record.drop"] = "key,headers.user"
        properties["record.filter.check.paths"] = "false"  # for the same reason
    if way.interface == "command":
        return [BUILD / "krc", way.job, *flags(way, options, topics, to, properties)]
    switches = {
        "follow": options.follow,
        "join": joins(way, options),
        "new-history": options.new_history,
        "parquet": way.matches("parquet, flat"),
        "list": way.interface == "c-list",
        "relative": isinstance(options.start, Time) and options.start.is_relative,
    }
    words = [f"--to={to}", *(f"--topic={topic}" for topic in topics)]
    words += [f"--{name}=true" for name, is_on in switches.items() if is_on]
    for name, bound in ("start", options.start), ("until", options.until):
        if bound is not None:
            words.append(
                f"--{name}-ms={bound.ms}" if isinstance(bound, Time) else f"--{name}={bound}"
            )
    python = [sys.executable, Path(__file__).with_name("driver.py")]
    program = python if way.interface == "python" else [DRIVER]
    return [*program, way.job, *words, *(f"{name}={value}" for name, value in properties.items())]


def flags(way, options, topics, to, properties):
    yield from ("-q", "--log-format", "json", "-b", properties.pop("bootstrap.servers"))
    for topic in topics:
        yield from ("-t", topic)
    if group := properties.pop("group.id", None):
        yield from ("-g", group)
    if joins(way, options):
        yield "--join"
    if way.job == "read":
        yield "-u"
        if group and not joins(way, options):
            yield "--commit"
        if not has_no_end(way, options) and options.until is None:
            yield "-e"
    else:
        yield from ("--to", to)
        if options.follow:
            yield "--follow"
    if way.matches("parquet, flat"):
        yield from ("--format", "parquet")
    if options.new_history:
        yield "--new-history"
    if properties.pop("strict", None):
        yield "--strict"
    for flag, bound in ("-o", options.start), ("--until", options.until):
        if bound is not None:
            yield from (flag, spelling(bound))
    yield from (f"-X{name}={value}" for name, value in properties.items())


def spelling(bound):
    if isinstance(bound, Time):
        return f"@-{round(time.time() - bound.ms / 1000)}s" if bound.is_relative else f"@{bound.ms}"
    return "end" if bound == LATEST else str(bound)
