"""krc.sql with Kafka, the database and the clock in memory, so that a test can time each fault.

Each call of Kafka or the database is a *moment* with a name, at which the test can act.  The other
tests of krc.sql show that libkrc and the drivers behave as these stand-ins do.
"""

import sqlite3
from collections import defaultdict
from types import SimpleNamespace

import krc.sql
from krc import EARLIEST, LATEST, STORED, Checkpoint, CommittedOffset, EventType, errors
from krc.sql import _bad_records, _consumer, _group, _progress, _run, _source, _start, _watchdog
from krc.sql._marks import identity_of
from krc.sql.stacks.sqlite import Sqlite

A, B, U = ("t", 0), ("t", 1), ("u", 0)
MOMENTS_MAX = 1500


class Endless(BaseException):
    pass


def deadlock():
    raise sqlite3.OperationalError("database is locked")


def collision():
    """SQLite's only lock is a timeout, so this is PostgreSQL's deadlock."""
    raise type("Error", (Exception,), {"__module__": "psycopg", "sqlstate": "40P01"})


def error_in(place, kind=errors.CorruptError, offset=None):
    error = kind("it has failed")
    (error.topic, error.partition), error.offset = place, offset
    return error


def of_kind(error, kind):
    error.kind = kind
    return error


class Batch(list):
    def __init__(self, place, offset):
        super().__init__([offset])
        self.topic, self.partition = place

    def __getitem__(self, index):
        """Returns a record, though iterating yields its offset."""
        offset = super().__getitem__(index)
        return SimpleNamespace(**vars(self), offset=offset, value=b"")


class Client:
    """A krc.Consumer.  Each batch has one record."""

    def __init__(self, stage, properties):
        self.stage, self.properties, self.at = stage, properties, {}

    def close(self):
        self.stage.moment("leave")

    def partitions(self, topic=None):
        self.stage.moment("partitions")
        if topic and topic not in self.stage.ids:
            raise errors.NotFoundError(topic)
        return [place for place in self.stage.ends if topic in (None, place[0])]

    def committed(self, places):
        self.stage.moment("committed")
        self.stage.asked.append(places := sorted(places))
        return {place: self.stage.offsets.get(place) for place in places}

    def locate(self, place):
        stage, at = self.stage, self.at[place]
        if at == STORED and place in stage.offsets:
            return stage.offsets[place].offset
        if at == STORED:
            at = LATEST if self.properties.get("auto.offset.reset") == "latest" else EARLIEST
        if at < 0 and place in stage.leaderless:
            raise errors.TimedOutError("no leader")
        return {EARLIEST: stage.log_start, LATEST: stage.ends.get(place)}.get(at, at)

    def checkpoint(self, *place):
        return self.stage.checkpoint(place[0], self.locate(place))

    def seek_checkpoint(self, topic, partition, checkpoint):
        assert (topic, partition) in self.at
        if identity_of(checkpoint).cluster_id not in ("", self.stage.cluster):
            raise errors.MismatchError("another cluster")
        self.at[topic, partition] = checkpoint.next_offset

    def position(self, *place):
        if place not in self.at:
            raise errors.NotFoundError(place)
        at, end = self.at[place], (self.stage.last_ends | self.stage.ends).get(place)
        end = None if place in self.stage.leaderless else end
        lag = None if end is None else end - at
        return SimpleNamespace(position=at if at >= 0 else None, lag=lag, high_watermark=end)


class Scout(Client):
    def __enter__(self):
        self.stage.moment("scout")
        assert ("offset.store.file" in self.properties) == ("log.dirs" in self.properties)
        return self

    def partitions(self, topic=None):
        """Only a request by name shows that a topic is denied."""
        if topic in self.stage.refusals:
            self.stage.moment("refusal")
            raise of_kind(errors.RefusedError(topic), self.stage.refusals[topic])
        return super().partitions(topic)

    def __exit__(self, kind, *_):
        self.stage.moment("scout's end")
        assert kind or not self.at or self.properties.get("auto.offset.reset") == "none"

    def assign(self, *place, start, until=0):
        self.stage.moment("look up")
        if place not in self.stage.ends:
            raise errors.NotFoundError(place)
        assert place not in self.at and until == 0, "a scout must read no record"
        self.at[place] = start

    def unassign(self, *place):
        if self.at.pop(place, None) is None:
            raise errors.NotFoundError(place)

    def poll(self, _timeout):
        self.stage.moment("scout's poll")
        self.at |= {p: self.locate(p) for p in self.at if p not in self.stage.leaderless}

    @property
    def ended(self):
        return self.stage.leaderless.isdisjoint(self.at)


class Reader(Client):
    def __init__(self, stage, properties, **options):
        super().__init__(stage, properties)
        self.options, self.paused, self.failed, stage.reader = options, set(), set(), self

    def swap_timeout(self, timeout_ms):
        self.timeout_ms = timeout_ms

    def subscribe(self, topics, start, until):
        self.at = {place: start for place in self.stage.ends if place[0] in topics}

    def join(self, topics):
        for place in self.stage.ends:
            if place[0] in topics:
                self.stage.announce("ASSIGNED", place)

    def set_max_poll_records(self, records):
        if self.stage.count("leave"):
            raise errors.StateError("the consumer is closed")
        self.max_poll_records = records

    def assignment(self):
        return sorted(self.at)

    def pause(self, *place):
        self.paused.add(place)

    def resume(self, *place):
        self.paused.discard(place)

    def seek_checkpoint(self, topic, partition, checkpoint):
        self.stage.moment("seek")
        super().seek_checkpoint(topic, partition, checkpoint)
        self.failed.discard((topic, partition))

    def commit_exactly(self, offsets):
        self.stage.moment("copy")
        for place, offset in offsets.items():
            self.stage.commit(place, *offset)

    def unread(self):
        places = sorted((self.at.keys() & self.stage.ends) - self.failed - self.stage.leaderless)
        return [place for place in places if self.locate(place) < self.stage.ends[place]]

    @property
    def ended(self):
        return self.stage.has_end and not self.unread()

    def raise_event(self, event):
        places = getattr(event, "partitions", [(event.topic, event.partition)])
        if event.type is EventType.ASSIGNED or event.to_offset is not None:
            self.at |= dict.fromkeys(places, STORED if event.to_offset is None else event.to_offset)
        self.options["on_event"](event)
        for place in places if event.type in (EventType.REVOKED, EventType.FENCED) else ():
            del self.at[place]

    def poll(self, timeout):
        stage = self.stage
        if stage.moment("poll") == "nothing yet":
            return None
        is_quiet = not stage.events
        while stage.events:
            self.raise_event(stage.events.pop(0))
        for place in (it for it in self.unread() if it not in self.paused):
            if place in stage.damaged:
                self.failed.add(place)
                raise error_in(place)
            self.at[place] = (offset := self.locate(place)) + 1
            stage.moment("batch")
            return Batch(place, offset)
        if timeout and is_quiet and not self.ended:
            stage.now += timeout
            stage.moment("idle")
        return None


class Connection(Sqlite):
    """Its moments are the first words of the statements.  "response" follows "COMMIT"."""

    def __init__(self, stage):
        stage.moment("connect")
        super().__init__(stage.db)
        self.stage, self.has_broken, stage.connection = stage, False, self

    def send(self, name):
        if self.has_broken:
            raise sqlite3.InterfaceError("the connection is lost")
        self.stage.moment(name)

    def prepare(self):
        self.send("prepare")

    def execute(self, statement, values=()):
        self.send("read" if statement.startswith("SELECT topic") else statement.split()[0])
        return super().execute(statement, values)

    def begin(self):
        self.send("BEGIN")
        super().begin()

    def commit(self):
        self.send("COMMIT")
        super().commit()
        self.send("response")

    def rollback(self):
        self.send("rollback")
        super().rollback()

    def after_commit(self):
        self.stage.moment("hooks")

    def close(self, is_reusable):
        self.db.rollback()
        self.has_broken = True
        self.stage.moment("close" if is_reusable else "discard")

    def is_lost(self):
        return self.has_broken


class Stage:
    """At first, A and B each have two records, and no row."""

    def __init__(self, monkeypatch):
        self.now, self.moments, self.plans, self.sleeps = 0.0, [], defaultdict(list), []
        self.cluster, self.ids, self.ends, self.log_start = "here", {"t": "t1"}, {A: 2, B: 2}, 0
        self.offsets, self.events, self.leaderless, self.damaged = {}, [], set(), set()
        self.properties = {"bootstrap.servers": "127.0.0.1:1", "group.id": "g"}  # nobody connects
        self.refusals = {}  # the kind of error that a scout gets for a topic
        self.last_ends = {}  # what fetches have shown before a deletion
        self.sizes, self.asked, self.has_end = [], [], True
        self.db = sqlite3.connect(":memory:", check_same_thread=False)
        self.db.executescript(f"{krc.sql.schema('sqlite')} CREATE TABLE saved (t, p, o)")
        patch = monkeypatch.setattr
        patch(_consumer, "KafkaConsumer", lambda given, **more: Reader(self, given, **more))
        patch(_consumer, "open_stack", lambda connect: connect())
        patch(_consumer, "open_async_stack", lambda connect, wait: wait(connect))
        patch(_source, "Consumer", lambda given, **_: Scout(self, given))
        patch(_watchdog.Watchdog, "__enter__", lambda _: None)
        for module in _bad_records, _group, _run, _start:
            patch(module, "time", SimpleNamespace(monotonic=lambda: self.now, sleep=self.sleep))
        for module in _progress, _source, _start:
            patch(module, "in_one_thread", lambda work, *_: work())
        patch("krc.sql._retries.os", SimpleNamespace(urandom=bytes))

    # ---- Moments

    def at(self, name, *actions):
        """Each of the next such moments gets one: a function, an exception to raise, or None."""
        self.plans[name] += actions

    def moment(self, name):
        self.moments.append(name)
        if len(self.moments) > MOMENTS_MAX:
            raise Endless
        action = self.plans[name].pop(0) if self.plans[name] else None
        if isinstance(action, BaseException):
            raise action
        return action and action()

    def count(self, name):
        return self.moments.count(name)

    def sleep(self, seconds):
        self.sleeps.append(round(seconds, 3))
        self.now += seconds
        self.moment("sleep")

    def later(self, seconds=3):
        """By default, a review is due then."""
        self.now += seconds

    # ---- Kafka

    def create(self, topic, *ends, topic_id=None):
        self.delete(topic)
        self.ids[topic] = topic_id or f"{topic}1"
        self.ends |= {(topic, number): end for number, end in enumerate(ends)}

    def delete(self, topic):
        self.ids.pop(topic, None)
        self.last_ends |= self.ends
        self.ends = {place: at for place, at in self.ends.items() if place[0] != topic}
        self.offsets = {place: at for place, at in self.offsets.items() if place[0] != topic}

    def produce(self, place=A, count=1):
        self.ends[place] += count

    def commit(self, place, offset, metadata=""):
        self.offsets[place] = CommittedOffset(offset, metadata, None)

    def group(self):
        return {place: at.offset for place, at in self.offsets.items()}

    def announce(self, name, place, start=None, end=None):
        self.events.append(krc.Event(EventType[name], *place, start, end, None, ""))

    def checkpoint(self, topic, offset):
        ids = f"topic={self.ids.get(topic, f'{topic}1')} cluster={self.cluster}"
        return Checkpoint(offset, f"krc1 offset={offset} {ids} ")

    # ---- The database

    def query(self, statement, *values):
        assert not self.db.in_transaction
        with self.db:
            return self.db.execute(statement, values).fetchall()

    def set_rows(self, offsets):
        for place, offset in offsets.items():
            values = *place, *self.checkpoint(place[0], offset)
            self.query("REPLACE INTO krc_checkpoints VALUES ('g', ?, ?, ?, ?, 'set', 1)", *values)

    def rows(self):
        rows = self.query("SELECT topic, partition_id, next_offset FROM krc_checkpoints")
        return {row[:2]: row[2] for row in rows}

    def losses(self):
        columns = "topic, partition_id, from_offset, to_offset, reason"
        return sorted(self.query(f"SELECT {columns} FROM krc_losses"))

    def saved(self):
        offsets = {}
        for topic, partition, offset in self.query("SELECT * FROM saved"):
            offsets.setdefault((topic, partition), []).append(offset)
        return offsets

    def is_complete(self):
        expected = {place: [*range(end)] for place, end in self.ends.items() if end}
        return self.saved() == expected and self.rows() == self.ends

    def cut(self):
        self.connection.has_broken = True
        self.connection.send("nothing")

    # ---- The service

    def handler(self, db, batches):
        self.sizes.append(len(batches))
        while batches:
            batch = batches.pop(0)
            db.execute("INSERT INTO saved VALUES (?, ?, ?)", (batch.topic, batch.partition, *batch))
        self.moment("handler")

    def open(self, how="join", topics=("t", "u"), **options):
        self.service = krc.sql.Consumer(self.properties, lambda: Connection(self), **options)
        getattr(self.service, how)(topics)
        return self

    def stop(self):
        self.service.stop()

    def run(self, *steps, **settings):
        """Runs to the end; or takes one step whenever the service is idle, and then stops it."""
        if not hasattr(self, "service"):
            self.open()
        self.has_end, self.plans["idle"] = not steps, [*steps, self.stop] if steps else []
        self.service.run(self.handler, **{"interval_seconds": 0} | settings)
        assert not any(self.plans.values()), "a moment has not come"
        return self
