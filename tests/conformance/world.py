"""The servers of the suite, and confluent-kafka as the client that prepares and inspects them."""

import contextlib
import threading
import time

from confluent_kafka import (
    Consumer,
    ConsumerGroupTopicPartitions,
    IsolationLevel,
    KafkaException,
    Producer,
    TopicCollection,
    TopicPartition,
)
from confluent_kafka.admin import (
    AclBinding,
    AclBindingFilter,
    AclOperation,
    AclPermissionType,
    AdminClient,
    NewPartitions,
    NewTopic,
    OffsetSpec,
    ResourcePatternType,
    ResourceType,
)
from kafka import Broker, Node, free_ports
from processes import wait_until

PATIENCE = 180  # seconds for anything that a server is to do
PREFIX = "app-"  # the user "app" has a consumer's ACLs on the topics and groups that begin with it

# Retention never runs by itself: a row deletes records at the moment that it chooses.
# Sessions are long, so that a busy machine fences no broker.  The controller refuses a restarted
# broker until its old session has expired, so that broker must try to register for even longer.
SETTINGS = """\
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS;User:operator
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT,\
USERS:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
listener.name.users.plain.sasl.jaas.config=\
org.apache.kafka.common.security.plain.PlainLoginModule required \
user_app="secret" user_operator="secret";
connections.max.idle.ms=600000
log.retention.check.interval.ms=86400000
log.cleaner.backoff.ms=86400000
log.index.size.max.bytes=4096
log.segment.delete.delay.ms=1000
transaction.max.timeout.ms=3600000
broker.session.timeout.ms=60000
initial.broker.registration.timeout.ms=600000
num.network.threads=1
num.io.threads=2
"""


def login(user):
    return {
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "PLAIN",
        "sasl.username": user,
        "sasl.password": "secret",
    }


def result(futures):
    (future,) = futures.values()
    return future.result()


def eventually(what, call):
    """A controller confirms a change before the broker has applied it, so calls may fail at first.
    Returns the first result that is true."""
    failures = [None]

    def attempt():
        try:
            return call()
        except KafkaException as error:
            failures.append(error)

    deadline = time.monotonic() + PATIENCE
    while not (found := attempt()):
        if time.monotonic() > deadline:
            raise TimeoutError(f"{what}: not within {PATIENCE} s; last error: {failures[-1]}")
        time.sleep(0.03)
    return found


class Cluster:
    """One broker with ACLs.  A second one runs only while a row needs it."""

    def __init__(self, folder, cluster_id):
        self.folder, self.cluster_id = folder, cluster_id
        self.broker = Broker(f"{folder}/1", more=SETTINGS, listeners=["USERS"])
        self.port = self.broker.ports["USERS"]
        self.settings = {"bootstrap.servers": self.broker.bootstrap, "log_level": 0}
        self.second = None
        self.begin(self.broker.node)

    def begin(self, node):
        node.format[node.format.index("-t") + 1] = self.cluster_id
        node.begin()

    def prepare(self):
        """Also makes the broker create its internal topics, so that no run waits for that."""
        wait_until("a broker", self.broker.node.listening, PATIENCE)
        self.admin = AdminClient(self.settings | {"socket.timeout.ms": PATIENCE * 1000})
        for kind in ResourceType.TOPIC, ResourceType.GROUP:
            self.set_acl(kind, PREFIX, "READ", pattern=ResourcePatternType.PREFIXED)
        self.create("first", [1])
        self.commit("first", {("first", 0): 0})
        self.producer("first")

    def start_second_broker(self):
        if self.second is None:
            listeners = dict(zip(("PLAINTEXT", "USERS"), free_ports(2), strict=True))
            voters = f"1@127.0.0.1:{self.broker.controller}"
            self.second = Node(f"{self.folder}/2", 2, "broker", voters, listeners, 1, more=SETTINGS)
        self.begin(self.second)
        wait_until("the second broker", self.second.listening, PATIENCE)
        eventually("the second broker", lambda: 2 in self.admin.list_topics(timeout=10).brokers)

    def stop_second_broker(self):
        """After SIGTERM, the controller leaves the broker's partitions without a leader at once."""
        self.second.process.terminate()
        self.second.process.wait(PATIENCE)

    def partitions(self, topic):
        return result(self.admin.describe_topics(TopicCollection([topic]))).partitions

    def create(self, topic, leaders, settings=None):
        replicas = [[leader] for leader in leaders]
        new = NewTopic(topic, len(leaders), replica_assignment=replicas, config=settings or {})
        result(self.admin.create_topics([new]))
        self.wait_for(topic, len(leaders))

    def add_partition(self, topic):
        count = len(self.partitions(topic)) + 1
        result(self.admin.create_partitions([NewPartitions(topic, count, [[1]])]))
        self.wait_for(topic, count)

    def wait_for(self, topic, count):
        eventually(topic, lambda: len(self.partitions(topic)) == count)
        for partition in range(count):
            self.end(topic, partition)

    def delete(self, topic):
        result(self.admin.delete_topics([topic]))
        eventually(topic, lambda: self.admin.list_topics(topic, 10).topics[topic].error)

    def end(self, topic, partition, level=IsolationLevel.READ_UNCOMMITTED):
        query = {TopicPartition(topic, partition): OffsetSpec.latest()}
        found = eventually(
            topic, lambda: result(self.admin.list_offsets(query, isolation_level=level))
        )
        return found.offset

    def stable_end(self, topic, partition):
        return self.end(topic, partition, IsolationLevel.READ_COMMITTED)

    def delete_records(self, topic, partition, before):
        place = [TopicPartition(topic, partition, before)]
        eventually(topic, lambda: result(self.admin.delete_records(place)))

    def producer(self, transactional_id=None):
        """A new one, because a producer remembers the partitions of a topic that was recreated."""
        settings = self.settings | {"linger.ms": 1000, "retry.backoff.ms": 10}
        if transactional_id is None:
            return Producer(settings | {"enable.idempotence": False, "max.in.flight": 1})
        more = {"transactional.id": transactional_id, "transaction.timeout.ms": 3_600_000}
        producer = Producer(settings | more)
        producer.list_topics("first", PATIENCE)  # or it would look for its coordinator much later
        producer.init_transactions(PATIENCE)
        producer.begin_transaction()
        return producer

    def commit(self, group, offsets):
        places = [TopicPartition(*place, offset) for place, offset in offsets.items()]
        request = [ConsumerGroupTopicPartitions(group, places)]

        def is_accepted():
            response = result(self.admin.alter_consumer_group_offsets(request))
            return not any(place.error for place in response.topic_partitions)

        eventually(f"a commit to {group}", is_accepted)

    def committed(self, group):
        request = [ConsumerGroupTopicPartitions(group)]
        found = eventually(group, lambda: result(self.admin.list_consumer_group_offsets(request)))
        return {(p.topic, p.partition): p.offset for p in found.topic_partitions}

    @contextlib.contextmanager
    def member(self, group, topic):
        """The range assignor gives partition 0 to the member whose client id comes first."""
        settings = {"group.id": group, "client.id": "a", "heartbeat.interval.ms": 300}
        settings |= {"partition.assignment.strategy": "range", "enable.auto.commit": False}
        consumer, is_over = Consumer(self.settings | settings), threading.Event()
        is_assigned = threading.Event()
        consumer.subscribe([topic], on_assign=lambda *_: is_assigned.set())

        def serve():
            while not is_over.is_set():
                consumer.poll(0.2)
            consumer.close()

        (thread := threading.Thread(target=serve)).start()
        try:
            yield eventually("an assignment", is_assigned.is_set)
        finally:
            is_over.set()
            thread.join()

    def set_acl(self, kind, name, operation, allows=True, pattern=ResourcePatternType.LITERAL):
        permission = AclPermissionType.ALLOW if allows else AclPermissionType.DENY
        fields = kind, name, pattern, "User:app", "*", AclOperation[operation], permission
        eventually("an ACL", lambda: result(self.admin.create_acls([AclBinding(*fields)])) is None)
        eventually("an ACL", lambda: self.admin.describe_acls(AclBindingFilter(*fields)).result())

    def forget(self, topics, groups):
        """Patterns and backups list all topics and groups, so old ones would slow them down.  A
        group that still has a killed member stays."""
        for delete, names in (
            (self.admin.delete_topics, topics),
            (self.admin.delete_consumer_groups, groups),
        ):
            for future in delete(names).values() if names else ():
                future.exception()
