"""One service goes through a rolling deploy, a cutover with MirrorMaker 2 and back, and a restore.

After each step, the manual's member in C joins it.  The rows in PostgreSQL are the judge.
"""

import contextlib
import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor

import confluent_kafka
import psycopg
import pytest
from kafka import CLUSTER, Broker
from logs import BUILD, KRC, krc
from mirror import MirrorMaker
from pages import with_pkg_config
from processes import PATIENCE, start, wait_until
from stacks import url_of

from krc import sql

PAGE = "docs/consume/service-c.md#save-each-record-once-in-a-group"
IN_C = BUILD / "tests/sql/service-POSTGRES"
PARTITIONS = 4


def save(db, batches):
    values = [[value] for batch in batches for value in batch.value_bytes()]
    db.cursor().executemany("INSERT INTO events VALUES (0, %s)", values)


class Service(contextlib.ExitStack):
    def __init__(self, folder, url, broker):
        super().__init__()
        self.folder, self.url, self.count = folder, url, 0
        self.broker, self.topic = broker, "sales"
        self.db = self.enter_context(psycopg.connect(url, autocommit=True))
        self.db.execute(
            "CREATE TABLE events (at bigint, value bytea, "
            "writer text DEFAULT current_setting('application_name'))"
        )
        self.open_producer()

    @property
    def properties(self):
        return {
            "bootstrap.servers": self.broker.bootstrap,
            "group.id": "life",
            "group.protocol": "classic",
            "partition.assignment.strategy": "range",
            "heartbeat.interval.ms": 200,
            "auto.offset.reset": "earliest",
        }

    def open_producer(self):
        properties = {"bootstrap.servers": self.broker.bootstrap, "transactional.id": "life"}
        self.producer = confluent_kafka.Producer(properties | {"log_level": 0})
        self.producer.init_transactions(PATIENCE)

    def produce(self):
        for end in self.producer.abort_transaction, self.producer.commit_transaction:
            self.producer.begin_transaction()
            for i in range(2 * PARTITIONS):
                self.producer.produce("sales", str(self.count + i), partition=i % PARTITIONS)
            self.producer.flush(PATIENCE)
            end(PATIENCE)
        self.count += 2 * PARTITIONS

    def is_saved_by(self, *writers):
        """Produces records until these members share them, and checks all rows."""

        def rows():
            return [(int(v), by) for v, by in self.db.execute("SELECT value, writer FROM events")]

        def is_shared():
            first = self.count
            self.produce()
            wait_until("all records", lambda: len(dict(rows())) == self.count, 3 * PATIENCE)
            return {writer for value, writer in rows() if value >= first} == set(writers)

        wait_until(f"records from {writers}", is_shared, 3 * PATIENCE)
        assert sorted(value for value, _ in rows()) == list(range(self.count))

    # ---- Members

    @contextlib.contextmanager
    def running(self, *command):
        process = start(*command)
        self.callback(process.kill)
        yield
        process.terminate()
        assert process.wait(PATIENCE) == 0

    def old_member(self):
        arguments = f"{self.url}?application_name=old", json.dumps(self.properties)
        return self.running(sys.executable, "tests/sql/old_member.py", *arguments)

    @contextlib.contextmanager
    def new_member(self, **options):
        def connect():
            return psycopg.connect(self.url, application_name="Python")

        with ThreadPoolExecutor() as pool:
            with sql.Consumer(self.properties, connect, **options) as consumer:
                consumer.join(self.topic)
                run = pool.submit(consumer.run, save)
                try:
                    yield
                finally:
                    consumer.stop()
                    run.result()

    def goes_on(self, **options):
        """Afterwards, some records are unread."""
        file = self.folder / "properties"
        properties = self.properties | {"decode.value": "json"}
        file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
        in_c = IN_C, f"{self.url}?application_name=C", file, self.topic
        with self.new_member(**options):
            self.is_saved_by("Python")
            with self.running(*in_c):
                self.is_saved_by("Python", "C")
        self.produce()


def deploy(service):
    with service.old_member():
        for _ in range(2):  # forward, back, and forward again
            service.is_saved_by("old")
            with service.new_member(group_offsets="follow"):
                service.is_saved_by("old", "Python")
    service.goes_on(group_offsets="follow")


def cut_over_and_back(service, old, new):
    def migrate(source, target, topic, *rename):
        wait_until("the copy", lambda: krc(*compare, status=None).returncode == 0, 3 * PATIENCE)
        sides = (
            "-b",
            source.bootstrap,
            "-t",
            service.topic,
            "--to-bootstrap-server",
            target.bootstrap,
        )
        krc("offsets", "migrate", "--all-groups", *sides, *rename, "--execute")
        service.broker, service.topic = target, topic
        service.goes_on()

    prefix = "--topic-prefix", "old."
    compare = "compare", "-b", old.bootstrap, "-tsales", "--to-bootstrap-server", new.bootstrap
    compare += prefix
    mirror = MirrorMaker(service.folder, (old, new), "read_committed", 1000, "sales")
    mirror.begin()
    try:
        migrate(old, new, "old.sales", *prefix)
        migrate(new, old, "sales", "--map-topic", "old.sales=sales")
    finally:
        mirror.kill()


def restore(service, broker):
    broker.helper("await-markers")
    krc("backup", "-b", broker.bootstrap, "-tsales", "--to", service.folder / "backup")
    command = "restore", "-d", service.folder / "backup", "-b", broker.bootstrap
    with service.new_member():
        service.is_saved_by("Python")
        assert b"stop them until" in krc(*command, "--topic-prefix", "again.").stderr
    service.produce()
    broker.helper("await-markers")
    krc("backup", "-b", broker.bootstrap, "-tsales", "--to", service.folder / "backup")
    broker.helper("delete", "sales")
    krc(*command, "--execute")
    service.open_producer()
    service.goes_on()


@pytest.fixture
def url(request, servers):
    (postgres := servers["postgresql"]).query(
        f"CREATE DATABASE {request.node.name}", autocommit=True
    )
    return url_of(postgres, request.node.name)


def test_a_life(broker, url, tmp_path):
    broker.helper("create", "sales", PARTITIONS)
    new = Broker(tmp_path / "new")
    new.node.format[new.node.format.index(CLUSTER)] = "YW5vdGhlciBjbHVzdGVyIQ"
    with Service(tmp_path, url, broker) as service:
        deploy(service)
        with new:
            cut_over_and_back(service, broker, new)
        restore(service, broker)
        assert service.db.execute("SELECT * FROM krc_losses").fetchall() == []
        print(f"{service.count} records were saved once")


def test_the_page_for_c(url, tmp_path):
    variables = os.environ | with_pkg_config(tmp_path) | {"DATABASE": url}
    subprocess.run([sys.executable, "tests/tooling/docs.py", KRC, PAGE], env=variables, check=True)
