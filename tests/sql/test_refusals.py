"""Provokes each refusal of a service on real brokers, and runs its commands as they are printed."""

import contextlib
import subprocess
import sys

import confluent_kafka
import logs
import pytest
from kafka import CLUSTER, Broker, Helper
from mirror import MirrorMaker
from processes import PATIENCE, wait_until

import krc

sys.path.append("tests/unit/python")
from sql_life import PARTITIONS, Life, command, commands_in  # noqa: E402


class RealCluster:
    def __init__(self, broker, helper):
        self.broker, self.tell, self.address = broker, helper, broker.bootstrap
        servers = {"bootstrap.servers": self.address}
        self.properties = servers | {"group.id": "g", "group.protocol": "classic"}
        self.properties |= {"auto.offset.reset": "earliest", "fetch.max.wait.ms": 20}

    def topics(self):
        with krc.Consumer(self.properties) as consumer:
            return {topic for topic, _ in consumer.partitions() if "sales" in topic}

    def clear(self):
        logs.krc("offsets", "delete", "-gg", "-b", self.address, "--execute", status=None)
        for topic in self.topics():
            self.tell("delete", topic)

    def commit(self, topic, offset, metadata):
        consumer = confluent_kafka.Consumer({"bootstrap.servers": self.address, "group.id": "g"})
        with contextlib.closing(consumer):
            offsets = [confluent_kafka.TopicPartition(topic, 0, offset, metadata)]
            consumer.commit(offsets=offsets, asynchronous=False)


class RealLife(Life):
    def __init__(self, folder, clusters):
        self.unused = iter(clusters)
        super().__init__(folder)

    def new_cluster(self, topic=None):
        self.callback((cluster := next(self.unused)).clear)
        if topic:
            cluster.tell("create", topic, len(PARTITIONS))
        return cluster

    def append(self, cluster, topic, partition, values, commits=None):
        """Only aborted records need a transaction."""
        more = {"transactional.id": "aborts"} if commits is False else {}
        properties = {"bootstrap.servers": cluster.address, "log_level": 0}
        producer = confluent_kafka.Producer(properties | more)
        producer.list_topics(topic, PATIENCE)
        if more:
            producer.init_transactions(PATIENCE)
            producer.begin_transaction()
        for value in values:
            producer.produce(topic, str(value), partition=partition, timestamp=logs.TIME + value)
        assert producer.flush(PATIENCE) == 0
        if more:
            producer.abort_transaction(PATIENCE)
            cluster.tell("await-markers")

    def look(self):
        words = "-b", self.cluster.address, "-Xauto.offset.reset=earliest", "-e", "-Gg", self.topic
        subprocess.run(["kcat", *words], check=True, capture_output=True, timeout=3 * PATIENCE)

    def goes_on(self):
        self.produce()
        self.join()
        return self.is_complete() and not self.query("SELECT * FROM krc_losses")


@pytest.fixture(scope="module")
def clusters(tmp_path_factory):
    more = "log.retention.ms=-1\n"  # the records have old timestamps
    old, new = (Broker(tmp_path_factory.mktemp("broker"), more=more) for _ in range(2))
    new.node.format[new.node.format.index(CLUSTER)] = "YW5vdGhlciBjbHVzdGVyIQ"
    with old, new, Helper(old.bootstrap, old.folder) as a, Helper(new.bootstrap, new.folder) as b:
        yield RealCluster(old, a), RealCluster(new, b)


@pytest.fixture
def life(tmp_path, clusters):
    """The service has saved half of the records."""
    with RealLife(tmp_path, clusters) as started:
        started.produce()
        started.run()
        started.produce()
        yield started


def test_another_client_has_committed(life):
    life.look()
    life.obey(*life.refuses("another client has committed", life.join))
    assert life.goes_on()


@pytest.mark.parametrize("has_results", [True, False])
def test_the_database_has_lost_the_rows(life, has_results):
    life.query("DELETE FROM krc_checkpoints")
    life.query(f"DELETE FROM saved WHERE NOT {has_results}")
    reset, delete = life.refuses("has lost the topic's rows")
    life.obey(reset if has_results else delete)
    assert life.goes_on()


@pytest.mark.parametrize("has_looked", [False, True])
def test_the_checkpoint_is_from_another_cluster(life, has_looked):
    life.mirror("sales")
    if has_looked:
        life.look()
    life.obey(life.refuses("not from krc.sql" if has_looked else "and this is cluster")[0])
    assert life.goes_on()


@pytest.mark.parametrize("cure", ["migrate", "reset", "translate"])
def test_another_clusters_topic_has_the_rows(life, cure):
    life.mirror("old.sales", [log[3:] for log in life.logs] if cure == "reset" else None)
    life.cluster.tell("create", "presales", 1)
    life.cluster.commit("presales", 0, "krc.sql")
    life.look()
    life.obey(*(words for words in life.refuses("for a cutover") if words[0] == cure))
    if cure == "translate":
        life.load_rows()
    assert life.goes_on()


def test_the_warning_of_a_look_at_the_copy(life, caplog):
    life.mirror("old.sales")
    life.look()
    life.run()
    life.obey(*commands_in(caplog.text))
    life.query("DELETE FROM krc_checkpoints WHERE topic = 'old.sales'")
    assert life.goes_on()


def test_the_rows_name_no_cluster(life):
    life.back_up()
    for table in "krc_checkpoints", "saved":
        life.query(f"DELETE FROM {table}")
    life.run({"log.dirs": life.backup, "group.id": "g"})
    life.restore(False, "--no-groups")
    life.obey(*life.refuses("name no cluster"))
    life.load_rows()
    assert life.goes_on()


def test_a_partition_has_expired_only_in_the_source(life):
    life.run()
    life.cluster.tell("trim", "sales", 0, life.end_of(0))
    life.mirror("sales")
    life.migrate(status=3)
    life.load_rows(life.obey(*life.refuses("could not prove"), status=3).stderr)
    assert life.goes_on()


def test_a_restore_leaves_out_unread_records(life):
    life.back_up()
    life.cluster.tell("trim", "sales", 0, 5)
    life.continue_backup()
    life.restore(True, "--as-it-was")
    assert "lacks unread records" in life.obey(*life.refuses("could not prove"), status=3).stderr
    life.restore(is_in_place=True)
    assert life.goes_on()


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_restore_refuses_only_the_topics_that_members_would_read(life, protocol):
    life.back_up()
    restore = "restore", "-d", life.backup, "-b", life.cluster.address, "--execute"
    with life.serving("join", "sales", "sales2", more={"group.protocol": protocol}):
        wait_until("the member", life.is_complete)
        command(*restore, "--map-topic", "sales=presales", "--no-groups")
        refusals = [logs.krc(*restore, "--map-topic", "sales=sales2", status=1)]
        life.cluster.tell("delete", "sales")
        refusals.append(logs.krc(*restore, status=1))
    assert all(b"stop its members" in refusal.stderr for refusal in refusals)
    assert life.cluster.topics() == {"presales"}
    command(*restore)


def test_mirrormaker_has_copied_aborted_records(life, clusters):
    for commits in False, True, False:
        life.produce(commits=commits)
    everything = life.read("read_uncommitted")
    life.mirror("old.sales", [[], []])
    mirror = MirrorMaker(
        life.folder, [it.broker for it in clusters], "read_uncommitted", 1000, "sales"
    )
    mirror.begin()
    try:
        wait_until("the copy", lambda: life.read() == everything, 3 * PATIENCE)
    finally:
        mirror.kill()
    assert "would get 12 records that the source has aborted" in life.migrate(status=3)
    assert "catch up in the source" in life.obey(*life.refuses("aborted ones"), status=3).stderr
    life.catch_up_in_the_source()
    life.obey(*life.refuses("was moved from"))
    life.load_rows()
    assert life.goes_on()
