"""A cluster as a small model, which changes the scripted brokers of cluster.c as it changes itself.

The lines of cluster.c, in which PLACE is a topic and a partition:

    create TOPIC PARTITIONS    delete TOPIC    clear    identify CLUSTER-ID
    recreate TOPIC    mute NODE 0|1    coordinate NODE    estrange NODE (it has another cluster id)
    grow TOPIC PARTITIONS      set TOPIC NAME VALUE
    hide TOPIC 0|1 (the newest topic)          lead PLACE NODE (-1: none)
    produce PLACE PRODUCER TIME KEY VALUE...   mark PLACE PRODUCER 0|1 (abort or commit)
    load PLACE SEGMENT-FILE END    unload PLACE TIMES (of __consumer_offsets)    deny-probes
    ongoing PRODUCER... (those that the coordinators list)    no-coordinators    unmark PLACE
    time-ongoing START TIMEOUT (what the coordinator says of the first one, in milliseconds)
    trim PLACE START    truncate PLACE END    drop PLACE OFFSET (a batch)
    commit PLACE OFFSET [METADATA]    stamp PLACE TIME (a marker with the broker's time)
    roll-back PLACE END LEADER-EPOCH    restore-mark PLACE [TEXT]
    shrink (to one broker)    dictate-replicas    replicas TOPIC (that its creator asked for)
    deny-cluster    deny-offsets    deny-commits    delay-settings TIMES (DescribeConfigs fails)
    spoil-metadata (it lists no brokers from now on)
    redpanda    fence PLACE (the offset that Redpanda hides)
    topic-ids 0|1 (in the protocol)    topic-id TOPIC NUMBER (0: none)
    deny Read|DescribeConfigs|Describe TOPIC    grant (that, and the right on the cluster)
    trap PROCESS SIGNAL RESPONSES    count (responses, and fetched bytes)    dump
    creations (how often a request has allowed the creation of a missing topic)
"""

import copy
import hashlib
import itertools
from dataclasses import dataclass, field

from logs import BUILD
from scripted import Scripted

SETTING = "flush.messages"
NOW_MS = 1_790_000_000_000


class Brokers(Scripted):
    def __init__(self):
        super().__init__(BUILD / "tests/backup/cluster")

    def dump(self):
        """For each topic its settings, and for each partition its records and the unread ones."""
        topics = {}
        for topic in self.tell("dump").split(";")[:-1]:
            name, settings, *logs = topic.split("|")
            texts = [log.split("/") for log in logs]
            topics[name] = (
                dict(pair.split("=") for pair in settings.split()),
                [(all_.split(), None if rest == "none" else rest.split()) for all_, rest in texts],
            )
        return topics


@dataclass
class Batch:
    offset: int
    records: list  # as "KEY=VALUE@TIME"
    producer: int
    fate: str  # "open", "committed" or "aborted"
    is_compacted: bool = False


@dataclass
class Log:
    batches: list = field(default_factory=list)
    start: int = 0
    end: int = 0
    committed: int | None = None

    @property
    def stable(self):
        return min((b.offset for b in self.batches if b.fate == "open"), default=self.end)

    def records(self, start=0, *, with_compacted=True):
        return [
            record
            for batch in self.batches
            if batch.fate == "committed" and (with_compacted or not batch.is_compacted)
            for offset, record in enumerate(batch.records, batch.offset)
            if offset >= start
        ]


@dataclass
class Topic:
    logs: list
    settings: dict = field(default_factory=dict)

    @property
    def is_compacted(self):
        return self.settings.get("cleanup.policy") == "compact"


class Cluster:
    def __init__(self, brokers):
        self.brokers, self.topics, self.ongoing = brokers, {}, set()
        self.values = itertools.count()

    def snapshot(self):
        return copy.deepcopy(self.topics)

    def places(self):
        return [(name, i) for name, t in self.topics.items() for i in range(len(t.logs))]

    def log(self, place):
        return self.topics[place[0]].logs[place[1]]

    def create(self, name, partitions=1, *, compacted=False):
        self.brokers.tell("create", name, partitions)
        self.topics[name] = Topic([Log() for _ in range(partitions)])
        if compacted:
            self.configure(name, "cleanup.policy", "compact")

    def delete(self, name):
        self.brokers.tell("delete", name)
        del self.topics[name]

    def grow(self, name):
        self.topics[name].logs.append(Log())
        self.brokers.tell("grow", name, len(self.topics[name].logs))

    def configure(self, name, setting, value):
        self.brokers.tell("set", name, setting, value)
        self.topics[name].settings[setting] = str(value)

    def value(self, padding):
        """Its padding can hardly be compressed."""
        number = next(self.values)
        return f"v{number}" + hashlib.shake_128(b"%d" % number).hexdigest(padding // 2)

    def produce(self, place, keys="k", *, producer=0, time=NOW_MS, padding=0, is_listed=True):
        log = self.log(place)
        pairs = [(key, self.value(padding)) for key in keys]
        self.brokers.tell("produce", *place, producer, time, *itertools.chain(*pairs))
        records = [f"{key}={value}@{time}" for key, value in pairs]
        log.batches.append(Batch(log.end, records, producer, "open" if producer else "committed"))
        log.end += len(records)
        if producer and is_listed:
            self.ongoing.add(producer)
            self.brokers.tell("ongoing", *self.ongoing)

    def end_transaction(self, producer, *, commits=True):
        for place in self.places():
            log = self.log(place)
            batches = [b for b in log.batches if b.producer == producer and b.fate == "open"]
            for batch in batches:
                batch.fate = "committed" if commits else "aborted"
            if batches:
                self.brokers.tell("mark", *place, producer, int(commits))
                log.end += 1
        self.ongoing.discard(producer)
        self.brokers.tell("ongoing", *self.ongoing)

    def commit(self, place, offset):
        self.brokers.tell("commit", *place, offset)
        self.log(place).committed = offset

    def trim(self, place, start):
        self.brokers.tell("trim", *place, start)
        self.log(place).start = start

    def truncate(self, place, end):
        log = self.log(place)
        self.brokers.tell("truncate", *place, end)
        log.batches, log.end = [b for b in log.batches if b.offset < end], end

    def roll_back(self, place, end, epoch=0):
        self.truncate(place, end)
        self.brokers.tell("roll-back", *place, end, epoch)

    def compact(self, place):
        """Removes the batches without transactions whose keys all have later records."""
        log, later = self.log(place), set()
        for batch in reversed([b for b in log.batches if b.offset < log.stable]):
            keys = {record.partition("=")[0] for record in batch.records}
            if keys <= later and not batch.producer and not batch.is_compacted:
                self.brokers.tell("drop", *place, batch.offset)
                batch.is_compacted = True
            if batch.fate == "committed":
                later |= keys


# ---- Judging a restore


def has_records_of(records, log):
    """It may also have records that the log no longer had, in their places."""
    present = set(records)
    return records == [r for r in log.records() if r in present] and present >= set(
        log.records(log.start, with_compacted=False)
    )


def has_group_of(records, unread, log):
    """Only a record that the log has had can be passed."""
    if unread is None or log.committed is None:
        return unread is log.committed
    read = set(log.records()) - set(log.records(log.committed))
    return unread == [record for record in records if record not in read]


def fault_of(restored, states, only=None):
    """Why the restored topics are like none of the states; None: they are like one.

    A point may take its records, its groups and its settings from different states, but each of
    them from one.
    """

    def of_some(agrees):
        return any(agrees({n: t for n, t in s.items() if not only or n in only}) for s in states)

    def logs_of(state):
        return [
            (got, log)
            for name, topic in state.items()
            if name in restored
            for got, log in zip(restored[name][1], topic.logs, strict=False)
        ]

    def has_records(state):
        shape = {name: len(topic.logs) for name, topic in state.items()}
        return shape == {name: len(logs) for name, (_, logs) in restored.items()} and all(
            has_records_of(got[0], log) for got, log in logs_of(state)
        )

    def has_groups(state):
        return all(has_group_of(*got, log) for got, log in logs_of(state))

    def has_settings(state):
        return all(
            restored[name][0].get(SETTING) == topic.settings.get(SETTING)
            and (restored[name][0].get("cleanup.policy") == "compact") == topic.is_compacted
            for name, topic in state.items()
            if name in restored
        )

    for what, agrees in (
        ("records", has_records),
        ("groups", has_groups),
        ("settings", has_settings),
    ):
        if not of_some(agrees):
            return f"its {what} are wrong: {restored}\nthe cluster had: {states}"
    return None
