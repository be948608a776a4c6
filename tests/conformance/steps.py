"""The steps that make up a situation.  Topics are letters, and "a0" is partition 0 of topic a."""

import time
from dataclasses import dataclass

from confluent_kafka.admin import ResourceType
from scene import Step
from stored import parse, value_of
from ways import Time
from world import PATIENCE, eventually

HOUR_MS = 3_600_000
BEGAN_MS = int(time.time()) * 1000


def hour(number, relative=False):
    """A time of the table's clock, whose hour 0 was 100 hours ago."""
    return Time(BEGAN_MS + round((number - 100) * HOUR_MS), relative)


@dataclass
class Only(Step):
    """The other ways leave the row here."""

    ways: str
    because: str

    def excuse(self, way, before):
        return None if way.matches(self.ways) else self.because

    def play(self, scene, cells):
        pass


class Skip(Only):
    """These ways leave the row here."""

    def excuse(self, way, before):
        return self.because if way.matches(self.ways) else None


# ---- Topics and records


@dataclass
class Create(Step):
    topic: str = "a"
    partitions: int = 1
    retention_hours: int | None = None  # krc can read this setting, but the broker never applies it
    leaders: tuple[int, ...] = ()

    def play(self, scene, cells):
        hours = self.retention_hours
        settings = {"retention.ms": str(hours * HOUR_MS)} if hours else {}
        scene.lives[self.topic] = scene.lives.get(self.topic, 0) + 1
        scene.cluster.create(
            scene.topic(self.topic), self.leaders or [1] * self.partitions, settings
        )


@dataclass
class Delete(Step):
    topic: str = "a"

    def play(self, scene, cells):
        scene.cluster.delete(scene.topic(self.topic))
        for cell in cells:  # Kafka deletes a topic's offsets in the background
            cell.committed = {p: n for p, n in cell.committed.items() if p[0] != self.topic}
            eventually("the group", lambda c=cell: not self.has_offsets(scene, c))

    def has_offsets(self, scene, cell):
        return scene.topic(self.topic) in {
            topic for topic, _ in scene.cluster.committed(cell.group)
        }


@dataclass
class AddPartition(Step):
    topic: str = "a"

    def play(self, scene, cells):
        scene.cluster.add_partition(scene.topic(self.topic))


@dataclass
class Write(Step):
    """Writes these records, which must get the offsets that their labels name.  Each word ends a
    batch.  With `hourly`, the record at offset N is from hour N, and otherwise it is from now.

    With `then`, they are a transaction, which is to "commit", "abort" or "stay open"."""

    records: str
    hourly: bool = False
    then: str | None = None

    def play(self, scene, cells):
        labels, offsets = parse(self.records), []
        transactional_id = self.then and f"{scene.prefix}{self.then.replace(' ', '-')}"
        producer = scene.cluster.producer(transactional_id)
        for word in self.records.split():
            for partition, offset in parse(word):
                topic, number = scene.place(partition)
                producer.produce(
                    topic,
                    value_of(partition, offset),
                    partition=number,
                    timestamp=hour(offset).ms if self.hourly else 0,
                    on_delivery=lambda error, sent: offsets.append(error or sent.offset()),
                )
            producer.flush(PATIENCE)
        assert sorted(offsets) == sorted(offset for _, offset in labels), (self, offsets)
        if self.then == "stay open":
            scene.transaction = producer, labels
        elif self.then:
            end_transaction(scene, producer, labels, self.then)


class CommitTransaction(Step):
    def play(self, scene, cells):
        transaction, scene.transaction = scene.transaction, None
        end_transaction(scene, *transaction, "commit")


def end_transaction(scene, producer, labels, how):
    """Waits for the markers, which the coordinator writes after its response."""
    cluster = scene.cluster
    ends = {place: cluster.end(*place) for place in {scene.place(p) for p, _ in labels}}
    getattr(producer, f"{how}_transaction")(PATIENCE)
    eventually("the markers", lambda: all(cluster.end(*p) > end for p, end in ends.items()))


@dataclass
class Expire(Step):
    """Deletes these records and all before them, as retention would.  A backup saves whole
    batches, so in its rows they must end one."""

    records: str

    def play(self, scene, cells):
        for partition, last in dict(parse(self.records)).items():
            scene.cluster.delete_records(*scene.place(partition), last + 1)


@dataclass
class Wait(Step):
    seconds: float

    def play(self, scene, cells):
        time.sleep(self.seconds)


# ---- Groups, permissions and brokers


@dataclass
class SetGroup(Step):
    """Another client commits these offsets, such as "a0:60", to the group."""

    offsets: str

    def play(self, scene, cells):
        offsets = dict(parse(self.offsets))
        for cell in cells:
            scene.cluster.commit(cell.group, {scene.place(p): n for p, n in offsets.items()})
            cell.committed |= offsets


@dataclass
class Grant(Step):
    """Without this step, krc has only a consumer's ACLs.  A backup has all permissions."""

    operation: str
    topic: str | None = "a"  # None: on the transactional ids

    def play(self, scene, cells):
        if self.topic:
            scene.cluster.set_acl(ResourceType.TOPIC, scene.topic(self.topic), self.operation)
        else:
            name = f"{scene.prefix}stay-open"
            scene.cluster.set_acl(ResourceType.TRANSACTIONAL_ID, name, self.operation)


@dataclass
class Deny(Step):
    topic: str
    operation: str = "ALL"

    def excuse(self, way, before):
        return "a backup runs with an operator's permissions" if way.job == "backup" else None

    def play(self, scene, cells):
        name = scene.topic(self.topic)
        scene.cluster.set_acl(ResourceType.TOPIC, name, self.operation, allows=False)


class AnotherMember(Step):
    """Another client joins the group, and keeps partition 0 of the topic a without reading it."""

    is_private = True

    def play_in(self, scene, cell):
        scene.ending.enter_context(scene.cluster.member(cell.group, scene.topic("a")))


class MoveToAnotherCluster(Step):
    """The later steps use another cluster, which has none of the row's topics and groups."""

    needs_spare = True

    def play(self, scene, cells):
        scene.cluster = scene.world.spare
        for cell in cells:
            cell.committed = {}


class StartSecondBroker(Step):
    def play(self, scene, cells):
        scene.cluster.start_second_broker()
        for topic in map(scene.topic, scene.lives):
            scene.cluster.wait_for(topic, len(scene.cluster.partitions(topic)))


class StopSecondBroker(Step):
    def play(self, scene, cells):
        scene.cluster.stop_second_broker()
