"""sequence.py BOOTSTRAP LIBRARY PROTOCOL SEED makes random calls, and says all that it sees.

No step waits for a quiet time.  After each, the consumer settles: it polls until the rebalance is
over and each partition is at its end.  Only this depends on timing, and is normalised:

- The order among partitions, and between messages, on_commit and the callbacks of rebalances.
  So reading stops halfway only while one partition has records left.
- The order in a rebalance's list, which is that of an assignor's hash table.
- How often librdkafka repeats the end of a partition, as it does after its own pauses.
- Commits by the clock are off; service.py has them.
"""

import collections
import random
import sys
import time
import uuid

from confluent_kafka import (
    OFFSET_BEGINNING,
    OFFSET_END,
    OFFSET_INVALID,
    OFFSET_STORED,
    KafkaError,
    TopicPartition,
)
from topics import BOUNDS, EPOCH_MS
from transcript import (
    PROTOCOLS,
    call,
    consumer_of,
    ordered,
    partitions,
    place_of,
    say,
    until,
    without_epochs,
)

STEPS = 14
OFFSET_TAIL = -2000
OUTSIDE = 0, 1000  # of some logs, and of all; librdkafka may notice that before a pause
MAX_POLL_SECONDS = 8
PLACES = sorted(BOUNDS)
SHARED = ("shared", 0)
TOPICS = {  # and what they match
    "compacted": {"compacted"},
    "^tr.*": {"transactions", "trimmed"},
    "transactions": {"transactions"},
    "trimmed": {"trimmed"},
}


def generation_of(consumer):
    return int.from_bytes(consumer.consumer_group_metadata()[7:11], sys.byteorder, signed=True)


class Peer:
    """A second member.  It wants only SHARED, so all assignors give it that."""

    def __init__(self, library, config):
        self.generation = None
        # Under "latest", krc would commit its start in consumer_group_metadata().
        own = {"client.id": "a", "enable.auto.commit": False, "auto.offset.reset": "earliest"}
        self.consumer = consumer_of(library, config | own)
        self.consumer.subscribe([SHARED[0]], on_assign=self.on_assign)

    def on_assign(self, consumer, _):
        self.generation = generation_of(consumer)


class Observed:
    """A consumer, and just enough of a model to know when it has settled."""

    def __init__(self, library, config):
        self.config, self.peer = config, None
        self.commits, self.messages = [], collections.defaultdict(list)
        self.consumer = consumer_of(
            library, config | {"on_commit": lambda error, ps: self.commits.append((error, ps))}
        )
        self.topics, self.owned, self.paused, self.failed = set(), set(), set(), set()
        self.starts = {}  # of the partitions that are not at their ends yet
        self.generation = None  # of the last on_assign; None: another one is due
        self.last = None

    def assigned(self):
        return [place_of(one) for one in self.consumer.assignment()]

    def begin(self, starts):
        self.starts.update((place_of(one), one.offset) for one in starts)
        self.failed.difference_update(map(place_of, starts))

    def take(self, message):
        place, error = (message.topic() or "", message.partition()), message.error()
        if error == KafkaError._PARTITION_EOF and place not in self.starts:
            return
        self.messages[place].append(message)
        if error is None:
            self.last = message
        elif self.starts.pop(place, None) is not None and error != KafkaError._PARTITION_EOF:
            self.failed.add(place)

    def poll(self):
        if self.peer:
            self.peer.consumer.poll(0)
        while (message := self.consumer.poll(0.05)) is not None:
            self.take(message)

    def is_balanced(self):
        peer = self.peer
        due = {place for place in PLACES if place[0] in self.topics} - {peer and SHARED}
        if self.owned != due or (self.topics and self.generation is None):
            return False
        return not peer or (
            peer.consumer.assignment() and (not self.topics or self.has_generation(peer.generation))
        )

    def has_generation(self, generation):
        if "group.protocol" in self.config:  # epochs also change without a callback
            return generation_of(self.consumer) == generation_of(self.peer.consumer)
        return self.generation == generation

    def is_at_end(self, place):
        (low, end), start = BOUNDS[place], self.starts[place]
        if start in (OFFSET_STORED, OFFSET_INVALID):
            start = self.consumer.committed(partitions([place]), 60)[0].offset
        if place in self.paused:
            return start != OFFSET_INVALID or self.config["auto.offset.reset"] != "error"
        if start == OFFSET_INVALID or (start >= 0 and not low <= start <= end):
            start = {"earliest": low, "latest": end}.get(self.config["auto.offset.reset"])
        if start is None or self.config["enable.partition.eof"]:
            return False  # a message says so
        at = self.consumer.position(partitions([place]))[0].offset
        return start == OFFSET_END or end in (low, start, at)

    def has_read_all(self):
        return all(map(self.is_at_end, self.starts.keys() & self.assigned()))

    def settle(self):
        try:
            until(self.is_balanced, self.poll)
            until(self.has_read_all, self.poll)
            for place in self.starts.keys() - self.paused:
                del self.starts[place]
            self.consumer.get_watermark_offsets(*partitions([SHARED]), 60)  # follows all lookups
            committed = self.consumer.committed(partitions(PLACES), 60)  # it follows all commits
            self.poll()
        finally:
            self.report()
        say("  committed", without_epochs(committed))
        say("  position", self.consumer.position(partitions(PLACES)))
        say("  assignment", self.consumer.assignment())

    def report(self):
        for place in sorted(self.messages, key=str):
            for message in self.messages.pop(place):
                say("   ", message)
        for error, offsets in self.commits:
            say("  on_commit", error, ordered(offsets))
        self.commits.clear()


class Sequence(Observed):
    """The life of one consumer."""

    def __init__(self, library, protocol, group, config, pick):
        super().__init__(library, group | config)
        self.library, self.group, self.pick = library, group, pick
        self.is_eager, self.was_member = protocol == "eager", False
        self.is_late = False  # krc has no position in a lost partition
        self.habit = 0  # the seed of what callbacks do

    def some(self, places, least=1):
        return self.pick.sample(sorted(places), min(len(places), self.pick.randint(least, 3)))

    def offset_in(self, place, pick):
        return pick.randint(*BOUNDS[place])

    def start_in(self, place, pick, *more):
        inside = self.offset_in(place, pick)
        offsets = [inside, inside, OFFSET_BEGINNING, OFFSET_END, *OUTSIDE, *more]
        return TopicPartition(*place, pick.choice(offsets))

    def starts_in(self, places, pick):
        """librdkafka subtracts a tail from a later OFFSET_BEGINNING, too, unless that is 0."""
        more = OFFSET_INVALID, OFFSET_INVALID, OFFSET_STORED, OFFSET_TAIL - 7
        return [self.start_in(p, pick, *(more[:-1] if BOUNDS[p][0] else more)) for p in places]

    def offsets_in(self, places):
        return [
            TopicPartition(*place, self.offset_in(place, self.pick), *self.pick.choice(["", "m"]))
            for place in places
        ]

    # ---- Callbacks

    def on_assign(self, consumer, offered):
        offered, pick = ordered(offered), random.Random(self.habit)
        say("on_assign", offered, consumer.assignment())
        self.owned.update(places := [place_of(one) for one in offered])
        self.generation = generation_of(consumer)
        self.begin(offered)
        if pick.random() < 0.5:
            starts = self.starts_in([place for place in places if pick.random() < 0.8], pick)
            call(consumer.assign if self.is_eager else consumer.incremental_assign, starts)
            self.begin(starts)
            if pick.random() < 0.4:
                self.pause([place_of(one) for one in starts[:2] if one.offset not in OUTSIDE])
        elif offered and pick.random() < 0.3:
            call(consumer.committed, offered, 60, seen=without_epochs)

    def on_revoke(self, consumer, revoked, name="on_revoke"):
        revoked, pick = ordered(revoked), random.Random(self.habit)
        say(name, revoked, consumer.assignment(), self.is_late or consumer.position(revoked))
        self.owned.difference_update(map(place_of, revoked))
        self.generation = None
        if pick.random() < 0.4:
            call(consumer.commit, asynchronous=pick.random() < 0.3)
        taken = [one for one in revoked if place_of(one) in self.assigned()]
        if pick.random() < 0.3 or taken != revoked:
            call(*[consumer.unassign] if self.is_eager else [consumer.incremental_unassign, taken])

    def on_lost(self, consumer, lost):
        self.on_revoke(consumer, lost, "on_lost")

    # ---- Calls that leave the reading as it is

    def commit_stored(self):
        self.commit()

    def commit_offsets(self):
        self.commit(offsets=self.offsets_in(self.some(set(PLACES) - self.starts.keys())))

    def commit(self, **what):
        call(self.consumer.commit, **what, asynchronous=self.pick.random() < 0.5)
        self.consumer.committed(partitions([SHARED]), 60)  # the next one depends on its result

    def store_offsets(self):
        places = self.some(self.assigned() - self.starts.keys())
        call(self.consumer.store_offsets, offsets=self.offsets_in(places))

    def look_up(self):
        (place,) = partitions([self.pick.choice(PLACES)])
        call(self.consumer.get_watermark_offsets, place, 30)
        span = 40 if place.topic == "transactions" else 1000  # krc finds no markers
        place.offset = self.pick.choice([0, -1, -2, EPOCH_MS + self.pick.randrange(span), 2**42])
        call(self.consumer.offsets_for_times, [place], 30, seen=without_epochs)

    def read_halfway(self, *but):
        if not (places := set(self.assigned()) - self.paused - self.failed - {("plain", 2), *but}):
            return
        place = self.some(places)[0]
        self.seek([TopicPartition(*place, BOUNDS[place][0] + self.pick.randrange(20))])
        for _ in range(self.pick.randint(1, 3)):
            self.read(place, self.pick.randint(1, 7))
            while place[0] == "compacted" and self.last.offset() % 5 in (2, 3):
                self.read(place, 1)  # krc's position passes the removed end of a batch
            call(self.consumer.position, partitions([place]))
            match self.pick.randrange(6):
                case 0:
                    self.commit(message=self.last)
                case 1:
                    self.commit()
                case 2 | 3:
                    call(self.consumer.store_offsets, self.last)
                case 4:
                    self.pause([place])
                    self.resume([place])

    def read(self, place, count):
        got, in_lists = self.messages[place], self.pick.random() < 0.5

        def step():
            consumer = self.consumer
            for message in (
                consumer.consume(count - len(got), 1) if in_lists else [consumer.poll(1)]
            ):
                if message is not None:
                    self.take(message)

        until(lambda: len(got) >= count, step)
        say("read", in_lists, self.messages.pop(place))

    # ---- Calls that change it

    def seek(self, starts=None):
        places = self.some(set(self.assigned()) - self.failed - self.paused)
        for start in starts or [self.start_in(place, self.pick) for place in places]:
            call(self.consumer.seek, start)
            self.begin([start])

    def pause(self, places=None):
        places = self.some(self.assigned()) if places is None else places
        call(self.consumer.pause, partitions(places))
        self.paused.update(places)

    def resume(self, places=None):
        call(self.consumer.resume, partitions(places := places or self.some(self.paused)))
        self.paused.difference_update(places)

    def assign(self):
        assigned, consumer = self.assigned(), self.consumer
        if self.is_eager if self.was_member else self.pick.random() < 0.5:
            starts = self.starts_in(self.some(self.owned or PLACES, 0), self.pick)
            call(*[consumer.assign, starts] if starts else [consumer.unassign])
        else:
            starts = self.starts_in(self.some({*(self.owned or PLACES)} - {*assigned}), self.pick)
            call(consumer.incremental_unassign, partitions(self.some(assigned, 0)))
            call(consumer.incremental_assign, starts)
        self.begin(starts)

    def subscribe(self):
        names = self.some(TOPICS, 0)
        if "partition.assignment.strategy" in self.config:  # see fewer_topics in cases.py
            names = sorted({*names} | (self.topics & TOPICS.keys()))
        topics = {"plain", "shared"}.union(*map(TOPICS.get, names))
        if topics == self.topics:
            return
        if not self.topics and (assigned := self.consumer.assignment()):
            consumer = self.consumer
            call(
                *[consumer.unassign] if self.is_eager else [consumer.incremental_unassign, assigned]
            )
            self.settle()
        if "group.protocol" in self.config:
            names = sorted(
                topics - {"plain", "shared"}
            )  # the broker matches patterns in its own time
        callbacks = {"on_assign": self.on_assign, "on_revoke": self.on_revoke}
        callbacks |= self.pick.choice([{}, {"on_lost": self.on_lost}])
        call(self.consumer.subscribe, ["plain", "shared", *names], **callbacks)
        self.topics, self.generation, self.was_member = topics, None, True

    def unsubscribe(self):
        call(self.consumer.unsubscribe)
        self.topics = set()

    def change_peer(self):
        library = self.pick.choice([self.library, "confluent_kafka"])
        if self.peer:
            self.peer.consumer.commit(offsets=self.offsets_in([SHARED]), asynchronous=False)
            self.peer.consumer.close()
        self.peer, self.generation = None if self.peer else Peer(library, self.group), None

    def be_late(self):
        time.sleep(MAX_POLL_SECONDS + 3)  # librdkafka looks once in a second
        self.generation = None

    # ---- The sequence

    def next_step(self):
        """And whether it takes effect at once, so that it can follow a half-read batch."""
        steps = [self.commit_stored, self.commit_offsets, self.store_offsets, self.look_up]
        steps += [self.seek, self.pause, self.resume, self.assign]
        if self.was_member and not self.topics:
            steps = [self.subscribe]  # until then, librdkafka commits with its old generation
        elif not self.topics:
            steps = steps * bool(self.assigned()) + [self.assign, self.subscribe] * 2
        else:
            steps.append(self.subscribe)
            if "group.instance.id" not in self.config:  # the group would wait for it
                steps += [self.change_peer] * 3 + [self.unsubscribe] * (not self.peer)
            if "max.poll.interval.ms" in self.config and not self.peer:
                steps += [self.be_late] * 2
        step = self.pick.choice(steps)
        return step, step not in (self.subscribe, self.change_peer)

    def run(self):
        for _ in range(STEPS):
            (step, is_prompt), self.habit = self.next_step(), self.pick.random()
            self.is_late = step == self.be_late
            say("#", step.__name__)
            if is_prompt and self.pick.random() < 0.6:
                self.read_halfway()
            step()
            self.settle()
        say("# close")
        # While it closes, librdkafka stores the markers that it has fetched, and so skips records.
        self.read_halfway(("transactions", 0))
        call(self.consumer.close)
        self.report()
        if self.peer:
            self.peer.consumer.close()


def commit_missing_ends(group):
    """Under "latest", only krc would commit the start of a partition without an offset."""
    with consumer_of("confluent_kafka", group) as c:
        missing = [place_of(one) for one in c.committed(partitions(PLACES), 60) if one.offset < 0]
        if ends := [TopicPartition(*place, BOUNDS[place][1]) for place in missing]:
            c.commit(offsets=ends, asynchronous=False)


def main(bootstrap, library, protocol, seed):
    pick = random.Random(f"{protocol} {seed}")
    group = {"bootstrap.servers": bootstrap, "group.id": str(uuid.uuid4())} | PROTOCOLS[protocol]
    group |= {"fetch.wait.max.ms": 200, "auto.commit.interval.ms": 3_600_000}
    for is_last in (False, True):
        config = {
            "auto.offset.reset": pick.choice(["earliest", "earliest", "latest", "error"]),
            "enable.auto.commit": pick.random() < 0.5,
            "enable.auto.offset.store": pick.random() < 0.6,
            "enable.partition.eof": pick.random() < 0.5,
        }
        if is_last and pick.random() < 0.3:
            config["group.instance.id"] = "static"
        elif pick.random() < 0.2:
            config["max.poll.interval.ms"] = 1000 * MAX_POLL_SECONDS
            if protocol != "consumer":
                config["session.timeout.ms"] = 1000 * MAX_POLL_SECONDS
        say("#", config)
        if config["auto.offset.reset"] == "latest":
            commit_missing_ends(group)
        Sequence(library, protocol, group, config, pick).run()
        with consumer_of("confluent_kafka", group) as witness:
            say("  committed", [one.offset for one in witness.committed(partitions(PLACES), 60)])


if __name__ == "__main__":
    main(*sys.argv[1:])
