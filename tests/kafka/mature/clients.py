"""Everything that the scenario writes and judges goes through confluent-kafka."""

from collections import namedtuple

from confluent_kafka import (
    OFFSET_BEGINNING,
    Consumer,
    ConsumerGroupTopicPartitions,
    KafkaError,
    Producer,
    TopicPartition,
)
from confluent_kafka.admin import (
    AdminClient,
    AlterConfigOpType,
    ConfigEntry,
    ConfigResource,
    NewTopic,
)
from processes import PATIENCE

Record = namedtuple("Record", "key value timestamp")


def results(futures):
    return [future.result() for future in futures.values()]


class Side:
    """A cluster.  Its topics have one partition, and their names begin with `prefix`."""

    def __init__(self, bootstrap, prefix):
        self.bootstrap, self.prefix = bootstrap, prefix
        self.config = {"bootstrap.servers": bootstrap, "log_level": 2}
        self.admin = AdminClient(self.config)
        self.producer = Producer(self.config | {"enable.idempotence": True})
        self.consumer = Consumer(
            self.config
            | {"group.id": "judge", "enable.auto.commit": False, "enable.partition.eof": True}
            | {"auto.offset.reset": "earliest", "fetch.wait.max.ms": 5}
        )

    def at(self, topic, offset=OFFSET_BEGINNING):
        return TopicPartition(self.prefix + topic, 0, offset)

    def create(self, topic, settings):
        results(self.admin.create_topics([NewTopic(self.prefix + topic, 1, config=settings)]))

    def has(self, topic):
        return self.prefix + topic in self.admin.list_topics(timeout=PATIENCE).topics

    def configure(self, topic, settings):
        entries = [
            ConfigEntry(name, str(value), incremental_operation=AlterConfigOpType.SET)
            for name, value in settings.items()
        ]
        resource = ConfigResource("topic", self.prefix + topic, incremental_configs=entries)
        results(self.admin.incremental_alter_configs([resource]))

    def delete_records(self, topic, offset):
        results(self.admin.delete_records([self.at(topic, offset)]))

    def send(self, topic, records, producer=None):
        producer = self.producer if producer is None else producer
        for key, value, timestamp in records:
            producer.produce(self.prefix + topic, value, key, 0, timestamp=timestamp)
        assert producer.flush(PATIENCE) == 0

    def transactional_producer(self):
        producer = Producer(self.config | {"transactional.id": "shop", "retry.backoff.ms": 5})
        producer.init_transactions(PATIENCE)
        return producer

    def ends(self, topic):
        return self.consumer.get_watermark_offsets(self.at(topic), PATIENCE)

    def read(self, topic, offset=OFFSET_BEGINNING):
        """The committed records from an offset on, by their offsets."""
        self.consumer.assign([self.at(topic, offset)])
        records = {}
        while not (m := self.consumer.poll(PATIENCE)).error():
            records[m.offset()] = Record(m.key(), m.value(), m.timestamp()[1])
        assert m.error().code() == KafkaError._PARTITION_EOF, m.error()
        self.consumer.unassign()
        return records

    def commit(self, group, topic, offset):
        request = ConsumerGroupTopicPartitions(group, [self.at(topic, offset)])
        (done,) = results(self.admin.alter_consumer_group_offsets([request]))
        assert done.topic_partitions[0].error is None

    def committed(self, group, topic):
        request = ConsumerGroupTopicPartitions(group, [TopicPartition(self.prefix + topic, 0)])
        (found,) = results(self.admin.list_consumer_group_offsets([request]))
        offset = found.topic_partitions[0].offset
        return offset if offset >= 0 else None

    def unread(self, group, topic):
        offset = self.committed(group, topic)
        assert offset is not None, f"{group} has no offset in {self.prefix}{topic}"
        return self.read(topic, offset)

    def consume(self, group, topic, count=None):
        """Lets the group process so many records, or all."""
        if offsets := list(self.unread(group, topic))[:count]:
            self.commit(group, topic, offsets[-1] + 1)
