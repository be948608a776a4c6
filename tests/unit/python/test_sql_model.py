"""Random faults around krc.sql, on sqlite3 and scripted brokers.  SEEDS=200 tries more.

An episode may begin with a truncation or a recreation.  Consumers that outlive the episodes then
run into faults, and at last one catches up.  Each record must be saved, set aside or lost once.
Only the records with a trap may be set aside, although the database refuses others for a while.
"""

import contextlib
import itertools
import os
import random
import sqlite3
from collections import Counter

import pytest
from brokers import Cluster, committed

import krc.sql
from krc.sql.stacks.sqlite import Sqlite

# By a value's remainder: the ways in which the handler fails for a bad record.
TRAPS = {
    3: lambda db: int("bad"),
    4: lambda db: db.execute("INSERT INTO traps VALUES (NULL, 0, NULL)"),
    11: lambda db: db.execute("INSERT INTO traps VALUES (0, NULL, NULL)"),
    17: lambda db: db.execute("INSERT INTO traps VALUES (random(), 0, 'nobody')"),
}

# By a value's remainder: why the database refuses a sound record at first.
RACE, CHANGED_COLUMN, LATE_PARENT = 7, 13, 20


class Killed(BaseException):
    pass


class Log:
    def __init__(self):
        self.start, self.bounds = 0, [0]  # the offsets between transactions
        self.due = {}  # committed records that this episode must account for, by offset


class World:
    def __init__(self, cluster, path, seed, stack):
        self.cluster, self.path, self.stack = cluster, path, stack
        self.random, self.values = random.Random(seed), itertools.count()
        self.logs, self.fault, self.topic_id = [Log()], None, 1
        self.db = stack.enter_context(contextlib.closing(sqlite3.connect(path)))
        self.copy = stack.enter_context(contextlib.closing(sqlite3.connect(":memory:")))
        unique = self.random.choice(["", "UNIQUE"])
        self.db.executescript(f"""PRAGMA synchronous = OFF;
            CREATE TABLE saved (value {unique}); CREATE TABLE aside (value {unique});
            CREATE TABLE traps (id PRIMARY KEY NOT NULL, harsh NOT NULL ON CONFLICT ROLLBACK,
                parent REFERENCES traps DEFERRABLE INITIALLY DEFERRED)""")
        policy = self.random.choice(["nearest", "earliest", "latest"])
        self.properties = cluster.properties | {"auto.offset.reset": policy}
        self.properties["batch.merge.records"] = 500 * (seed % 2)
        self.has_bad_records = seed % 4 < 2
        self.idle, self.transactions, self.statements = [], 0, 0
        self.first_tries, self.waits = {}, Counter()
        self.run()

    # ---- The cluster

    def produce(self):
        for number, log in enumerate(self.logs):
            values = [next(self.values) for _ in range(self.random.randint(1, 9))]
            commits = self.random.choice([None, True, False])
            in_transaction = int(commits is not None)
            self.cluster.tell("produce t", number, in_transaction, 0, *(f"k {v}" for v in values))
            if in_transaction:
                self.cluster.tell("mark t", number, 1, int(commits))
            log.due.update(enumerate(values, log.bounds[-1]) if commits is not False else ())
            log.bounds.append(log.bounds[-1] + len(values) + in_transaction)

    def some_bound(self):
        number = self.random.randrange(len(self.logs))
        log = self.logs[number]
        return number, log, self.random.choice([at for at in log.bounds if at >= log.start])

    def trim(self):
        number, log, start = self.some_bound()
        # A broker that deletes the place of a truncation forgets where it was.
        log.start = min(
            [start] + [at for *what, at in self.breaks if what == ["truncated", number]]
        )
        self.cluster.tell("trim t", number, log.start)

    def elect(self):
        self.cluster.tell("lead t", self.some_bound()[0], self.random.choice([1, 2]))

    def grow(self):
        self.logs += [Log()] * (len(self.logs) < 4)
        self.cluster.tell("grow t", len(self.logs))
        return []

    def truncate(self):
        number, log, end = self.some_bound()
        losses = [("truncated", number, end)] * (end < log.bounds[-1])
        log.bounds = [at for at in log.bounds if at <= end]
        self.cluster.tell("truncate t", number, end)
        return losses

    def recreate(self):
        losses = [("recreated", number, log.bounds[-1]) for number, log in enumerate(self.logs)]
        self.logs, self.topic_id = [Log() for _ in self.logs], self.topic_id + 1
        for line in "delete t", f"create t {len(self.logs)}", f"topic-id t {self.topic_id}":
            self.cluster.tell(line)
        return losses

    # ---- The database and the consumers

    def back_up(self):
        self.db.backup(self.copy)

    def restore(self):
        self.copy.backup(self.db)

    def strikes(self, fault):
        if self.fault != fault or self.random.random() < 0.4:
            return False
        self.fault = None
        return True

    def connect(self):
        world = self

        class Faulty(sqlite3.Connection):
            def rollback(self):
                world.transactions += 1
                super().rollback()

            def commit(self):
                world.transactions += 1
                has_work = self.in_transaction
                if has_work and world.strikes("crash"):
                    raise sqlite3.OperationalError("disk I/O error")
                super().commit()
                if has_work and world.strikes("lost response"):
                    raise sqlite3.OperationalError("disk I/O error")
                if has_work and world.strikes("kill after commit"):
                    raise Killed

        db = sqlite3.connect(self.path, factory=Faulty)
        db.executescript("PRAGMA synchronous = OFF; PRAGMA foreign_keys = ON")
        return db

    def trap_of(self, value):
        return TRAPS.get(value % 23) if self.has_bad_records else None

    def refuse_sound_record(self, db, record):
        """A race lasts for one transaction, an outdated statement until krc drops it, and a parent
        is late for two requests to wait."""
        value = int(record.value_bytes())
        if self.is_early(value):
            if not self.has_bad_records:
                self.wait(record)
        elif (kind := value % 23) in (RACE, CHANGED_COLUMN) and self.has_bad_records:
            now = self.transactions if kind == RACE else self.statements
            if self.first_tries.setdefault(value, now) != now:
                return
        else:
            return
        db.execute("INSERT INTO traps VALUES (NULL, 0, NULL)")

    def is_early(self, value):
        return value % 23 == LATE_PARENT and self.waits[value] < 2

    def wait(self, record):
        self.waits[int(record.value_bytes())] += 1
        raise krc.sql.TryLater(record)

    def forget_statements(self):
        self.statements += 1

    def is_locked(self):
        """A member that froze with SQLite's only write lock would have no successor."""
        with contextlib.closing(sqlite3.connect(self.path, timeout=0)) as db:
            with contextlib.suppress(sqlite3.OperationalError):
                return not db.execute("BEGIN EXCLUSIVE")
        return True

    def run(self, is_new=False):
        def save(db, batches):
            assert 0 < sum(map(len, batches)) < 2 * records
            if not self.is_locked() and self.strikes("freeze"):
                for step in self.random.choices([self.run, self.restore, self.trim], k=2):
                    step()
            rows = [(int(value),) for batch in batches for value in batch.value_bytes()]
            db.executemany("INSERT INTO saved VALUES (?)", rows)
            for record in itertools.chain(*batches):
                self.refuse_sound_record(db, record)
            for trap in filter(None, (self.trap_of(value) for (value,) in rows)):
                trap(db)
            suffer()

        def set_aside(db, record, _error):
            if self.is_early(int(record.value_bytes())):
                self.wait(record)
            db.execute("INSERT INTO aside VALUES (?)", [int(record.value_bytes())])
            suffer()

        def suffer():
            if self.strikes("kill"):
                raise Killed
            if self.strikes("deadlock"):
                raise sqlite3.OperationalError("database is locked")

        if is_new or not self.idle:
            consumer = self.stack.enter_context(krc.sql.Consumer(self.properties, self.connect))
            consumer.subscribe("t", until=krc.PRESENT_END)
        else:
            consumer = self.idle.pop(self.random.randrange(len(self.idle)))
        with contextlib.suppress(Killed, krc.errors.LostError):  # the judge checks krc_losses
            records = self.random.choice([1, 4, 500])
            consumer.run(save, records, on_bad=set_aside if self.has_bad_records else None)
        self.idle.append(consumer)

    def run_into_fault(self):
        faults = "crash", "lost response", "kill after commit", "kill", "deadlock"
        self.fault = self.random.choice([*faults, "freeze", "freeze"])
        self.produce()
        self.run()
        self.fault = None

    # ---- The judge

    def episode(self):
        self.db.executescript("DELETE FROM saved; DELETE FROM aside; DELETE FROM krc_losses")
        self.back_up()
        self.breaks = self.random.choice([self.grow, self.truncate, self.recreate])()
        steps = [self.produce, self.trim, self.elect, self.back_up, self.restore]
        for step in self.random.choices(steps + [self.run_into_fault] * 3, k=8):
            step()
        self.run(is_new=True)
        query = "SELECT reason, partition_id, from_offset, to_offset FROM krc_losses"
        losses = self.db.execute(query).fetchall()
        assert sorted(loss[:3] for loss in losses if loss[3] is None) == self.breaks
        counts = Counter(value for (value,) in self.db.execute("SELECT * FROM saved"))
        aside = [value for (value,) in self.db.execute("SELECT * FROM aside")]
        assert all(map(self.trap_of, aside)) and not any(map(self.trap_of, counts))
        counts.update(aside)
        for _, number, start, end in (loss for loss in losses if loss[3] is not None):
            assert end <= self.logs[number].start
            counts.update(v for at, v in self.logs[number].due.items() if start <= at < end)
        assert counts == Counter(value for log in self.logs for value in log.due.values())
        for number, log in enumerate(self.logs):
            assert committed(self.properties, ("t", number)) == log.bounds[-1]
            log.due = {}


@pytest.mark.parametrize("seed", range(int(os.environ.get("SEEDS", 4))))
def test_each_record_is_saved_once_or_lost_once(tmp_path, monkeypatch, seed):
    with Cluster() as cluster, contextlib.ExitStack() as stack:
        world = World(cluster, tmp_path / "db", seed, stack)
        monkeypatch.setattr("krc.sql._later.PAUSE_SECONDS_MAX", 0)
        monkeypatch.setattr(Sqlite, "forget_statements", lambda _: world.forget_statements())
        for _ in range(5):
            world.episode()
