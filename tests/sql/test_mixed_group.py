"""The program of the saver's guide shares a group with a member in Python, through many faults."""

import contextlib
import json
import random
import re
import signal
import subprocess
import sys

import pytest
from confluent_kafka import Producer
from logs import BUILD, Record, write_log, zigzag
from processes import PATIENCE, start, wait_until
from registry import Registry
from relay import Relay
from stacks import url_of

IN_PYTHON = """
import json, signal, sys, psycopg, krc.sql

def save(db, batches):
    rows = [[json.dumps(value)] for batch in batches for value in batch.decoded_values()]
    db.cursor().executemany("INSERT INTO events VALUES (0, %s)", rows)

def set_aside(db, record, error):
    db.execute(
        "INSERT INTO bad_events (v, why) VALUES (%s, %s)", [record.value_bytes(), str(error)]
    )

url, file, topic = sys.argv[1:]
with krc.sql.Consumer({}, lambda: psycopg.connect(url), config_file=file) as consumer:
    signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
    consumer.join(topic)
    consumer.run(save, on_bad=set_aside)
"""
COMMANDS = {
    "C": [BUILD / "tests/sql/service-POSTGRES"],
    "Python": [sys.executable, "-c", IN_PYTHON],
}
SCHEMA = {"type": "record", "name": "Event", "fields": [{"name": "n", "type": "long"}]}
WRITER = "writer text DEFAULT current_setting('application_name')"
PARTITIONS = 4


class Service(contextlib.ExitStack):
    def __init__(self, name, postgres, folder):
        super().__init__()
        self.name, self.postgres, self.folder = name, postgres, folder
        postgres.query(f"CREATE DATABASE {name}", autocommit=True)
        self.db = self.enter_context(postgres.connect(dbname=name, autocommit=True))
        self.db.execute(f"CREATE TABLE events (at int8, v jsonb CHECK (v->'n' >= '0'), {WRITER})")
        columns = "t text, p int, o int8, k bytea, v bytea, why text"
        self.db.execute(f"CREATE TABLE bad_events ({columns}, {WRITER})")
        self.registry = self.enter_context(Registry())
        self.relays = {it: self.enter_context(Relay(postgres.address)) for it in COMMANDS}

    def command(self, language, properties):
        file = self.folder / language
        file.write_text(
            "\n".join([f"schema.registry.url={self.registry.url}", *properties.split()])
        )
        url = url_of(self.postgres, self.name, self.relays[language].port)
        return *COMMANDS[language], f"{url}?application_name={language}", file, self.name

    def column(self, query):
        return sorted(value for (value,) in self.db.execute(query))


class Group:
    def __init__(self, service, broker):
        self.service, self.broker, self.chance = service, broker, random.Random(1)
        self.members, self.good, self.bad = {}, [], []
        broker.helper("create", service.name, PARTITIONS)
        self.producer = Producer({"bootstrap.servers": broker.bootstrap})
        self.change_the_schema()

    def change_the_schema(self):
        self.frame = self.service.registry.register("events", json.dumps(SCHEMA))

    def start(self, language):
        properties = f"""bootstrap.servers={self.broker.bootstrap} group.id=mixed decode.value=avro
            group.instance.id={language} group.protocol=classic heartbeat.interval.ms=300
            session.timeout.ms=10000"""
        with open(self.service.folder / f"{language}.log", "a") as log:
            self.members[language] = start(*self.service.command(language, properties), stderr=log)
        self.service.callback(self.members[language].kill)

    def produce(self):
        """Some records are no Avro, and the table refuses some."""
        for _ in range(25 * PARTITIONS):
            n = len(self.good) + len(self.bad) + 1
            if self.chance.random() < 0.05:  # far below the max_bad_share of the guide
                value = self.chance.choice([b"text %d" % n, self.frame + zigzag(-n)])
                self.bad.append(value)
            else:
                value = self.frame + zigzag(n)
                self.good.append(n)
            self.producer.produce(self.service.name, value, partition=n % PARTITIONS)
        assert self.producer.flush(PATIENCE) == 0

    def judge(self):
        def tables():
            assert all(member.poll() is None for member in self.members.values())
            queries = "SELECT v->'n' FROM events", "SELECT v FROM bad_events"
            return [self.service.column(query) for query in queries]

        total = len(self.good) + len(self.bad)
        wait_until("all records", lambda: sum(map(len, tables())) >= total, 2 * PATIENCE)
        assert tables() == [self.good, sorted(self.bad)]

    def is_shared(self):
        self.produce()
        self.judge()
        return self.service.column("SELECT DISTINCT writer FROM bad_events") == [*COMMANDS]

    def cut_at_commit(self, language, delivers, kills):
        def trap(deliver):
            if delivers:
                deliver()
            if kills:
                self.members[language].kill()

        (traps := self.service.relays[language].traps).append(trap)
        wait_until("a COMMIT", lambda: self.produce() or not traps)
        if kills:
            assert self.members[language].wait(PATIENCE) == -signal.SIGKILL
            self.start(language)
        self.judge()

    def lose_the_registry(self):
        def waits():
            return re.search("503.*; trying again", (self.service.folder / "C.log").read_text())

        self.service.registry.faults = [(503, {})] * 10_000
        self.change_the_schema()
        self.produce()
        wait_until("a transaction that has failed", waits)
        self.service.registry.faults = []
        self.judge()


@pytest.fixture
def service(request, servers, tmp_path):
    with Service(request.node.name[:40], servers["postgresql"], tmp_path) as it:
        yield it


def test_each_record_is_saved_or_set_aside_once(service, broker):
    group = Group(service, broker)
    for language in COMMANDS:
        group.start(language)
    wait_until("both members", group.is_shared, 2 * PATIENCE)
    for language in COMMANDS:
        for delivers in False, True:
            group.cut_at_commit(language, delivers, kills=False)
            group.cut_at_commit(language, delivers, kills=True)
    group.lose_the_registry()
    for language in COMMANDS:
        (member := group.members.pop(language)).terminate()
        assert member.wait(PATIENCE) == 0
    group.judge()
    print(f"{len(group.good)} records were saved once, and {len(group.bad)} set aside once")


def test_an_unusable_schema_stops_the_program_in_c(service, tmp_path):
    frame = service.registry.register("events", '{"type": "of the future"}')
    logs = write_log(tmp_path / "logs", [Record(frame + b"\2")], f"{service.name}-0")
    command = service.command("C", f"log.dirs={logs} decode.value=avro")
    done = subprocess.run(command, capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 1 and "of the future" in done.stderr.splitlines()[-1]
    assert service.column("SELECT v FROM bad_events") == []
