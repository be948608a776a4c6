"""A service on krc.sql and sqlite3, with the scripted clusters and the commands of its life."""

import contextlib
import itertools
import re
import shlex
import sqlite3
from concurrent.futures import ThreadPoolExecutor

import logs
import pytest
from brokers import Cluster, until

import krc.sql

PARTITIONS = range(2)


def command(*words):
    """It must succeed.  Returns its messages."""
    return logs.krc(*words, text=True).stderr


def commands_in(message):
    """Returns the words of each command that a message names, after "krc offsets"."""
    lines = re.findall(r"krc offsets (.*? --(?:execute|to-file new.csv))", str(message))
    return [shlex.split(line) for line in lines]


class Life(contextlib.ExitStack):
    def __init__(self, folder):
        super().__init__()
        self.folder, self.path = folder, folder / "db"
        self.numbers, self.values = itertools.count(100), itertools.count()
        self.cluster, self.topic = self.new_cluster("sales"), "sales"
        self.logs = [[] for _ in PARTITIONS]  # the committed values
        self.query("CREATE TABLE saved (value)")

    # ---- Clusters

    def new_cluster(self, topic=None):
        cluster = self.enter_context(Cluster())
        cluster.tell("identify", f"cluster-{(number := next(self.numbers))}")
        for _ in range(3 * (number - 100)):  # each process counts its topic ids from the same start
            cluster.tell("create x 1")
            cluster.tell("delete x")
        if topic:
            cluster.tell("create", topic, len(PARTITIONS))
        return cluster

    def append(self, cluster, topic, partition, values, commits=None):
        for value in values:
            writer = int(commits is not None)
            cluster.tell("produce", topic, partition, writer, logs.TIME + value, "k", value)
        if commits is not None:
            cluster.tell("mark", topic, partition, 1, int(commits))

    def produce(self, count=3, commits=True, partitions=PARTITIONS):
        for partition in partitions:
            values = list(itertools.islice(self.values, count))
            self.append(self.cluster, self.topic, partition, values, commits)
            self.logs[partition] += values if commits is not False else []

    def read(self, level="read_committed"):
        values = [[] for _ in PARTITIONS]
        with krc.Consumer(self.cluster.properties | {"isolation.level": level}) as consumer:
            consumer.subscribe(self.topic, start=krc.EARLIEST, until=krc.PRESENT_END)
            for batch in consumer:
                values[batch.partition] += map(int, batch.value_bytes())
        return values

    def end_of(self, partition):
        with krc.Consumer(self.cluster.properties) as consumer:
            return consumer.log_offsets(self.topic, partition).high_watermark

    def look(self, partitions=PARTITIONS):
        """Another client of the group reads to the end, and saves nothing."""
        for partition in partitions:
            self.cluster.tell("commit", self.topic, partition, self.end_of(partition))

    def mirror(self, name, contents=None):
        """Makes a copy without markers the present topic."""
        self.origin, self.old_cluster = ("-b", self.cluster.address), self.cluster
        self.old_name, self.topic, self.cluster = self.topic, name, self.new_cluster(name)
        for partition, values in enumerate(contents or self.logs):
            self.append(self.cluster, name, partition, values)

    # ---- Commands

    def sides(self):
        rename = "--map-topic", f"{self.old_name}={self.topic}"
        to = "--to-bootstrap-server", self.cluster.address
        return *self.origin, *to, *(rename if self.old_name != self.topic else ())

    def migrate(self, *more, status=0):
        words = "offsets", "migrate", "-gg", *self.sides(), "--execute", *more
        return logs.krc(*words, text=True, status=status).stderr

    def offsets(self, *words):
        return command("offsets", *words, "-b", self.cluster.address)

    def back_up(self):
        self.backup, self.saved_logs = (
            self.folder / str(next(self.numbers)),
            [*map(list, self.logs)],
        )
        self.continue_backup()

    def continue_backup(self):
        command("backup", "-b", self.cluster.address, "-t", self.topic, "--to", self.backup)

    def restore(self, is_in_place, *more):
        self.origin, self.old_name, self.logs = ("-d", self.backup), self.topic, self.saved_logs
        if is_in_place:
            self.cluster.tell("delete", self.topic)
        else:
            self.cluster = self.new_cluster()
        command("restore", *self.origin, "-b", self.cluster.address, "--execute", *more)

    def obey(self, words, status=0):
        """Runs a command of a refusal as it is printed, with only the addresses added."""
        has_two_sides = words[0] in ("migrate", "translate")
        addresses = self.sides()[:4] if has_two_sides else ("-b", self.cluster.address)
        if words[0] == "translate":
            self.export_rows()
        return logs.krc("offsets", *words, *addresses, text=True, status=status, cwd=self.folder)

    def export_rows(self):
        columns = "topic,partition_id,next_offset"
        rows = self.query(f"SELECT {columns} FROM krc_checkpoints WHERE topic = '{self.old_name}'")
        lines = columns, *(",".join(map(str, row)) for row in rows)
        (self.folder / "old.csv").write_text("\n".join(lines))
        (self.folder / "new.csv").unlink(missing_ok=True)

    def load_rows(self, warnings=""):
        """Writes the translated offsets into the rows, or those that the warnings recommend."""
        better = dict(re.findall(r"-(\d+), the consumer .* use offset (\d+) instead", warnings))
        for line in (self.folder / "new.csv").read_text().split()[1:]:
            topic, number, offset = line.split(",")
            self.query(
                f"UPDATE krc_checkpoints SET topic = '{topic}', checkpoint = NULL, "
                f"next_offset = {better.get(number, offset)} "
                f"WHERE topic = '{self.old_name}' AND partition_id = {number}"
            )

    def translate(self, *more):
        files = "--from-file", "old.csv", "--to-file", "new.csv"
        said = self.obey(["translate", *files, *self.sides()[4:], *more]).stderr
        self.load_rows()
        return said

    # ---- The service

    def connect(self):
        db = sqlite3.connect(self.path, timeout=60)
        db.execute("PRAGMA synchronous = OFF")
        return db

    def query(self, statement):
        with contextlib.closing(self.connect()) as db, db:
            return db.execute(statement).fetchall()

    def saved(self):
        return sorted(value for (value,) in self.query("SELECT * FROM saved"))

    def is_complete(self):
        return self.saved() == sorted(itertools.chain(*self.logs))

    def group(self):
        with krc.Consumer(self.cluster.properties) as consumer:
            return consumer.committed((self.topic, number) for number in PARTITIONS)

    def run(self, properties=None, **options):
        with krc.sql.Consumer(properties or self.cluster.properties, self.connect, **options) as it:
            it.subscribe(self.topic, until=krc.PRESENT_END)
            it.run(save)

    def catch_up_in_the_source(self):
        copy = self.cluster, self.topic
        self.cluster, self.topic = self.old_cluster, self.old_name
        self.run()
        self.cluster, self.topic = copy

    @contextlib.contextmanager
    def serving(self, how, *topics, more=None, **options):
        properties = self.cluster.properties | (more or {})
        with (
            ThreadPoolExecutor() as pool,
            krc.sql.Consumer(properties, self.connect, **options) as it,
        ):
            getattr(it, how)(*topics)
            yield (run := pool.submit(it.run, save))
        run.result()

    def join(self, **options):
        with self.serving("join", self.topic, **options) as run:
            last = {log[-1] for log in self.logs}
            until(lambda: run.done() or last <= set(self.saved()))

    def refuses(self, words, run=None):
        """Returns the commands that the refusal names.  It must have changed nothing."""
        before = self.group(), self.query("SELECT * FROM krc_checkpoints"), self.saved()
        with pytest.raises(krc.errors.MismatchError, match=words) as refusal:
            (run or self.run)()
        assert (self.group(), self.query("SELECT * FROM krc_checkpoints"), self.saved()) == before
        return commands_in(refusal.value)

    def run_other_client(self):
        with (
            krc.Consumer(self.cluster.properties) as other,
            contextlib.closing(self.connect()) as db,
        ):
            other.subscribe(self.topic, until=krc.PRESENT_END)
            for batch in other:
                save(db, [batch])
                db.commit()
                other.commit(batch)

    @contextlib.contextmanager
    def undoing_the_database(self):
        before = self.path.read_bytes()
        yield
        self.path.write_bytes(before)


def save(db, batches):
    rows = [(int(value),) for batch in batches for value in batch.value_bytes()]
    db.executemany("INSERT INTO saved VALUES (?)", rows)
