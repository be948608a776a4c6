"""The clients that the benchmark compares, the topics that they read, and their runs."""
import os
import subprocess
from collections.abc import Iterable, Iterator
from typing import NamedTuple

from loaded import Broker, generate
from measure import BUILD, Runs
from processes import BROKERS, NEWEST

RECORDS = int(os.environ.get("BENCH_RECORDS", 2_000_000))
RUNS = int(os.environ.get("BENCH_RUNS", 5))
JARS = os.environ.get("JARS", f"{BROKERS}/{NEWEST}/libs")
ENOUGH_SECONDS = 4  # a command that has run this long in all is not repeated
WARM_UP_SECONDS = 2

KRC, CORE = "krc", "core"
JAVA = ["java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", f"{BUILD}/peers:{JARS}/*"]
BEFORE = {"krc before": [f"{BUILD}/bench/krc_reader-before"]} \
    if "BENCH_BEFORE" in os.environ else {}
READERS = {
    KRC: [f"{BUILD}/bench/krc_reader"],
    "librdkafka": [f"{BUILD}/peers/rdkafka-wheel"],
    "franz-go": [f"{BUILD}/peers/franz"],
    "Java": [*JAVA, "JavaReader"],
}
PEERS = ("librdkafka", "franz-go")
NATIVE = (KRC, *PEERS)
RIVALS = (KRC, *BEFORE, *PEERS)
BUILT = {"Java": f"{BUILD}/peers/JavaReader.class"}  # where it is not the command

Commands = dict[str, list[str]]


class Topic(NamedTuple):
    """A generated topic. Values of 93 bytes make records of about 107."""
    records: int = RECORDS
    partitions: int = 1
    value_bytes: int = 93
    codec: str = "none"

    @property
    def name(self) -> str:
        return "-".join(map(str, self))

    def folders(self, work: str) -> list[str | None]:
        """With fewer records than partitions, the first partitions are empty."""
        filled = min(self.records, self.partitions)
        return [None] * (self.partitions - filled) + generate(
            BUILD, f"{work}/{self.name}", self.codec, self.records, self.value_bytes, filled)


def present(names: Iterable[str] = tuple(READERS)) -> Commands:
    known = READERS | BEFORE | {CORE: [f"{BUILD}/bench/krc_reader-core"]}
    return {name: known[name] for name in names if os.path.exists(BUILT.get(name, known[name][0]))}


def readers(server: str, topic: Topic, names: Iterable[str] = tuple(READERS),
            *mode: str) -> Commands:
    """The commands that read a topic."""
    return {name: [*command, server, topic.name, str(topic.partitions), *mode]
            for name, command in present(names).items()}


def rotation(taken: dict[str, Runs]) -> Iterator[str]:
    """The name of the command to run next, until each has enough runs.  Short runs vary most,
    so they are repeated more often."""
    for run in range(RUNS * 3):
        seconds = ENOUGH_SECONDS if run < RUNS else ENOUGH_SECONDS / 2
        yield from [name for name, runs in taken.items() if sum(runs.wall) < seconds]


def measure(broker: Broker, commands: Commands, work: str) -> dict[str, Runs]:
    taken = {name: Runs(broker) for name in commands}
    for name in rotation(taken):
        taken[name].run(commands[name], work)
    return taken


def in_turns(commands: Commands, work: str, rounds: int,
             output: int = subprocess.PIPE) -> dict[str, Runs]:
    taken = {name: Runs() for name in commands}
    for name in [*commands] * rounds:
        taken[name].run(commands[name], work, output)
    return taken


def warm_up(commands: Commands, work: str) -> None:
    """Lets the broker compile the code that these readers use."""
    for command in commands.values():
        runs = Runs()
        while sum(runs.wall) < WARM_UP_SECONDS:
            runs.run(command, work)


def same_records(taken: dict[str, Runs], words: int = 4) -> int:
    """The number of records; ends the benchmark if the last words of the outputs differ."""
    said = {tuple(line.split()[-words:]): name
            for name, runs in taken.items() for line in runs.said}
    if len(said) != 1:
        raise SystemExit(f"the readers have read different things: {said}")
    return int(next(iter(said))[0])
