"""The ways in which krc reads the ledger, and their processes."""
import collections
import signal
import subprocess

from common import Done, Running
from ledger.evidence import lines

PATIENCE = 300  # seconds; what takes longer has hung
PARTITIONS = {"ledger": 4, "trimmed": 2, "compacted": 2, "unclean": 1}
ALL = tuple(PARTITIONS)
CLEAN = ("ledger", "trimmed", "compacted")  # a joined replay cannot begin a new history
KEPT = ("ledger", "compacted")  # Kafka's consumer would not report what it has lost
COMMON = ("--account json -X request.timeout.ms=5000 -X auto.commit.interval.ms=2000 "
          "-X commit.interval.bytes=8000 -X max.poll.interval.ms=15000")
CALM = "-X fetch.min.bytes=20000 -X fetch.max.wait.ms=1500"  # few fetches save the brokers' CPU
SMALL = "-X max.partition.fetch.bytes=4000"
PARQUET = "--format parquet -X commit.max.delay.ms=5000"
SESSION = "session.timeout.ms=6000 heartbeat.interval.ms=1000"
PROTOCOLS = {"classic": f"group.protocol=classic {SESSION}", "consumer": "group.protocol=consumer"}
JOIN = {name: " -X ".join([f"--join {CALM}", *settings.split()])
        for name, settings in PROTOCOLS.items()}

# `output` is "stdout" for krc read. A way that does not follow is started again when it ends.
Way = collections.namedtuple("Way", "name output topics flags members follows", defaults=(1, True))
DISTURBED = (
    Way("read-store", "stdout", ALL, "--store {store}"),
    Way("read-commit", "stdout", ALL, f"--commit {CALM} -X client.rack=rack-2"),
    Way("read-classic", "stdout", KEPT, JOIN["classic"], 2),
    Way("read-consumer", "stdout", KEPT, JOIN["consumer"], 2),
    Way("replay-jsonl", "jsonl", ALL, f"--new-history --commit {CALM} {SMALL}"),
    Way("replay-gzip", "jsonl", ALL, "--new-history --compress gzip --rotate 64KiB --jobs 2",
        follows=False),
    Way("replay-sqlite", "sqlite", ALL, f"--new-history {CALM} -X client.rack=rack-3"),
    Way("replay-segment", "segment", ALL, f"--new-history --format segment {CALM}"),
    Way("replay-parquet", "parquet", ALL, f"--new-history {PARQUET} {CALM}"),
    Way("replay-members", "parquet", CLEAN, f"{JOIN['consumer']} {PARQUET}", 2),
    Way("replay-classic", "jsonl", CLEAN, f"{JOIN['classic']} --compress zstd "
        "-X partition.assignment.strategy=cooperative-sticky", 2),
    Way("replay-consumer", "sqlite", CLEAN, JOIN["consumer"], 2))
# These two meet a truncation, deleted records and compaction with any seed, on any machine. The
# witness runs just before each unclean election; the sleeper only at the start and at the end.
WITNESS = Way("witness", "jsonl", ("unclean",), "--new-history", follows=False)
SLEEPER = Way("sleeper", "jsonl", ALL, "--new-history", follows=False)
WAYS = (*DISTURBED, WITNESS, SLEEPER)

Run = collections.namedtuple("Run", "path signal follows done")


class Reader:
    """One krc after another, with the same flags. NAME.runs says how each one ended."""

    def __init__(self, folder, way, number, bootstrap=None):
        self.folder, self.way, self.bootstrap = f"{folder}/readers", way, bootstrap
        self.name = f"{way.name}_{number}"
        self.to = f"{self.folder}/{self.name}"
        self.store = self.to if way.output in ("stdout", "sqlite") else f"{self.to}/krc.db"
        self.running, self.starts, self.follows = None, 0, False

    def arguments(self, follows):
        way = self.way
        if way.output == "stdout":
            command = ["read", "-J"] + ["-e"] * (not follows)
        else:
            command = ["replay", "--to", "sqlite:" * (way.output == "sqlite") + self.to]
            command += ["--follow"] * follows
        if way.output in ("stdout", "jsonl"):
            command += ["--encoding", "base64"]
        return [*command, "-b", self.bootstrap, "-g", way.name, *COMMON.split(),
                *(word for topic in way.topics for word in ("-t", topic)),
                *(word.format(store=self.store) for word in way.flags.split())]

    def begin(self, follows, *more):
        self.starts += 1
        self.follows = follows
        self.running = Running(self.folder, f"{self.name}.{self.starts:04}",
                               *self.arguments(follows), *more)

    def has_exited(self):
        return self.running and self.running.process.poll() is not None

    def keep_running(self):
        if self.has_exited():
            self.end()
        if not self.running:
            self.begin(self.way.follows)

    def end(self, sent=0):
        """Sends a signal, if any, and returns the exit status. A krc that hangs is aborted."""
        process, self.running = self.running.process, None
        sent = sent if process.poll() is None else 0
        process.send_signal(sent)
        try:
            process.wait(PATIENCE)
        except subprocess.TimeoutExpired:
            process.send_signal(signal.SIGABRT)
        with open(f"{self.to}.runs", "a") as runs:
            print(f"{self.starts:04}", int(sent), process.wait(), int(self.follows), file=runs)
        return process.returncode

    def run_to_end(self, *more):
        """A run may time out; the judge looks at the reason of each failure."""
        for _ in range(3):
            self.begin(False, *more)
            if self.end() in (0, 3):
                return
        raise SystemExit(f"{self.name}: three runs did not reach the end")

    def runs(self):
        for number, sent, status, follows in map(str.split, lines(f"{self.to}.runs")):
            path = f"{self.to}.{number}"
            with open(f"{path}.err", "rb") as err:
                yield Run(path, int(sent), follows == "1",
                          Done([f"{self.name}.{number}"], int(status), b"", err.read()))


def readers_of(folder, way, bootstrap=None):
    return [Reader(folder, way, number, bootstrap) for number in range(way.members)]
