"""Debezium reads PostgreSQL into a real broker, and engines must find what SELECT shows.

`make check-debezium` runs it.  With RECORD=1, it also saves the records for test_debezium.py.
"""

import json
import lzma
import os
import shutil
import signal
import subprocess
import tempfile
from contextlib import contextmanager
from datetime import UTC, datetime
from pathlib import Path

import pandas
import pytest
from altered import (
    OLD_ROWS,
    RECORDING,
    TYPES,
    WIDENED,
    assert_tables,
    new_archive,
    read_with,
    replay,
    topic_of,
)
from confluent_kafka import Producer
from connect import Connect
from judges import parquet_files
from kafka import Broker, free_ports
from logs import KRC, krc
from processes import PATIENCE, end_all, start, wait_until
from topics import record

JSON = "org.apache.kafka.connect.json.JsonConverter"
DECODE = "--decode", "json", "--portable"


class Postgres:
    def __init__(self, port):
        self.port, self.programs = port, max(Path("/usr/lib/postgresql").glob("*/bin"))

    def run(self, sql, check=True):
        login = "-h", "127.0.0.1", "-p", str(self.port), "-U", "krc", "-d", "postgres"
        return subprocess.run(
            [self.programs / "psql", *login, "-XqAt", "-v", "ON_ERROR_STOP=1"],
            input=sql,
            capture_output=True,
            encoding="utf-8",
            check=check,
        ).stdout


@contextmanager
def postgres():
    """It refuses to run as root."""
    database = Postgres(*free_ports(1))
    user = {"user": "postgres", "cwd": "/"} if os.getuid() == 0 else {}
    with tempfile.TemporaryDirectory() as folder:
        if user:
            shutil.chown(folder, "postgres")
        create = "-D", folder, "-U", "krc", "-A", "trust", "-E", "UTF8", "--no-locale", "--no-sync"
        subprocess.run([database.programs / "initdb", *create], check=True, **user)
        settings = "listen_addresses=127.0.0.1", "unix_socket_directories=", "wal_level=logical"
        options = [f"--{it}" for it in (*settings, f"port={database.port}", "timezone=UTC")]
        server = start(database.programs / "postgres", "-D", folder, *options, **user)
        try:
            wait_until("PostgreSQL", lambda: database.run("SELECT 1", check=False))
            yield database
        finally:
            server.send_signal(signal.SIGQUIT)
            server.wait(PATIENCE)


def create_tables(database):
    for table, (sql, *_) in TYPES.items():
        columns = ", ".join(f"c_{column} {sql}" for column in TYPES)
        database.run(f"CREATE TABLE t_{table} (id integer PRIMARY KEY, {columns})")


def alter(table):
    changes = (f"ALTER COLUMN c_{name} TYPE {sql} USING NULL" for name, (sql, *_) in TYPES.items())
    return f"ALTER TABLE t_{table} {', '.join(changes)}, ADD COLUMN added text;"


def insert_and_select(database, table, is_altered):
    """Returns the new rows, with the text of each value."""
    sql, first = alter(table) * is_altered, OLD_ROWS * is_altered
    for row in range(OLD_ROWS):
        values = [TYPES[column if is_altered else table][1 + row] for column in TYPES]
        literals = ", ".join(f"'{it}'" for it in [first + row, *values, *["new"] * is_altered])
        sql += f"INSERT INTO t_{table} VALUES ({literals});"
    names = [*(f"c_{column}" for column in TYPES), *["added"] * is_altered]
    texts = ", ".join(f"{name}::text" for name in names)
    sql += (
        f"SELECT json_agg(t) FROM (SELECT {texts} FROM t_{table} WHERE id >= {first} ORDER BY id) t"
    )
    return json.loads(database.run(sql))


def add_connector(connect, database, **more):
    config = {
        "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
        "database.hostname": "127.0.0.1",
        "database.port": database.port,
        "database.user": "krc",
        "database.dbname": "postgres",
        "plugin.name": "pgoutput",
        "topic.prefix": "shop",
        "key.converter": JSON,
        "value.converter": JSON,
    }
    connect.call("PUT", "/connectors/shop/config", config | more)
    streaming = "SELECT 1 FROM pg_stat_replication WHERE state = 'streaming'"
    wait_until("Debezium", lambda: database.run(streaming), patience=5 * PATIENCE)


def records_of(broker):
    """By topic: their keys and values."""
    command = [KRC, "read", "-q", "-e", "-J", "-b", broker.bootstrap, "-t", "^shop"]
    records = {}
    for line in map(json.loads, subprocess.run(command, capture_output=True).stdout.splitlines()):
        records.setdefault(line["topic"], []).append([line["key"], line["value"]])
    return records


def fill(database, broker, selected, is_altered):
    for table in TYPES:
        selected[table] += insert_and_select(database, table, is_altered)
    count = sum(map(len, selected.values()))
    wait_until("all rows", lambda: sum(map(len, records_of(broker).values())) == count, 300)


@pytest.fixture(scope="module")
def archives(tmp_path_factory):
    """The archive "continued" has its first files before the tables are altered."""
    work, selected = tmp_path_factory.mktemp("debezium"), {table: [] for table in TYPES}
    try:
        with (
            postgres() as database,
            Broker(f"{work}/broker", more="auto.create.topics.enable=true\n") as broker,
            Connect(work / "connect", broker.bootstrap, libs="debezium") as connect,
        ):
            source = "-b", broker.bootstrap, *DECODE
            create_tables(database)
            add_connector(connect, database)
            fill(database, broker, selected, is_altered=False)
            assert replay(work / "continued", *source) == set()
            fill(database, broker, selected, is_altered=True)
            assert replay(work / "continued", *source) == {"columns-changed"}
            new_archive(work / "new", *source, "--rotate", 1)
            records = records_of(broker)
    finally:
        end_all()
    if os.environ.get("RECORD"):
        recording = {"selected": selected, "records": {it: records[topic_of(it)] for it in TYPES}}
        RECORDING.write_bytes(lzma.compress(json.dumps(recording).encode()))
    return selected, work


@pytest.mark.parametrize("engine", ["duckdb", "spark4"])
def test_plain_reads_of_a_new_archive(archives, engine):
    selected, work = archives
    krc("verify", "-d", work / "new")
    assert_tables(selected, read_with(engine, work / "new"))


def test_duckdb_joins_a_continued_archive_by_name(archives):
    selected, work = archives
    assert_tables(selected, read_with("duckdb_by_name", work / "continued"))


def test_spark_merges_all_but_widened_columns(archives):
    selected, work = archives
    tables = read_with("spark4_merged", work / "continued")
    assert_tables(selected, {table: rows for table, rows in tables.items() if table not in WIDENED})


def test_spark_widens_by_the_newest_file(archives):
    selected, work = archives
    assert_tables(selected, read_with("spark4_by_newest", work / "continued"))


# By table: the type of its column sold_at, and whether the database logs whole rows.
SALES = {
    "local": ("timestamp NOT NULL", False),
    "zoned": ("timestamptz NOT NULL", False),
    "days": ("date NOT NULL", False),
    "optional": ("timestamp", False),
    "automatic": ("timestamptz NOT NULL DEFAULT now()", False),
    "whole": ("timestamp NOT NULL", True),
}


@pytest.fixture(scope="module", params=["true", "false"], ids="schemas={}".format)
def sales(request, tmp_path_factory):
    """A broker with an insert, a delete and a tombstone of each table in SALES."""
    work = tmp_path_factory.mktemp("sales")
    try:
        with (
            postgres() as database,
            Broker(f"{work}/broker", more="auto.create.topics.enable=true\n") as broker,
            Connect(work / "connect", broker.bootstrap, libs="debezium") as connect,
        ):
            for table, (column, is_whole) in SALES.items():
                database.run(f"CREATE TABLE {table} (id integer PRIMARY KEY, sold_at {column})")
                database.run(f"ALTER TABLE {table} REPLICA IDENTITY FULL" * is_whole)
            add_connector(connect, database, **{"value.converter.schemas.enable": request.param})
            for table in SALES:
                database.run(f"INSERT INTO {table} VALUES (1, '2023-11-13'); DELETE FROM {table}")
            count = 3 * len(SALES)
            wait_until("all rows", lambda: sum(map(len, records_of(broker).values())) == count, 300)
            yield broker, request.param == "true"
    finally:
        end_all()


@pytest.mark.parametrize("table", SALES)
def test_the_guides_time_fields(sales, table, tmp_path):
    (broker, has_schemas), topic = sales, f"shop.public.{table}"
    paths = "value.after.sold_at,value.before.sold_at,value.source.ts_ms"
    replay = "replay", "-q", "-b", broker.bootstrap, "-t", topic, "--to", tmp_path / "out"
    replay += "--format=parquet", *DECODE, "--partition-by=day", "--time-field"
    krc(*replay, paths.replace("sold_at", "soldat"), status=2)
    if table == "days" and not has_schemas:  # nothing says that the number counts days
        assert b"usable time" in krc(*replay, paths, status=2).stderr
        return
    assert not krc(*replay, paths).stderr
    rows = pandas.read_parquet(tmp_path / "out" / topic).sort_values("offset")
    today = f"{datetime.now(UTC):%F}"
    inserted, deleted, tombstone = map(str, rows["dt"])
    assert inserted == "2023-11-13" and "2024" < tombstone <= today
    assert deleted == "2023-11-13" if SALES[table][1] else "2024" < deleted <= tombstone


def test_a_follower_outlives_the_registry_while_it_reads_ahead(topic):
    topic.subject, answer = "unlisted", topic.registry.answer
    old, new = (topic.avro(record("R", **{name: "int"}))({name: 1}) for name in "ab")
    late = f"/schemas/ids/{new[4]}"
    topic.registry.answer = lambda path, who: (503, {}) if late in path else answer(path, who)
    with Broker(f"{topic.work}/broker", more="auto.create.topics.enable=true\n") as broker:
        producer = Producer({"bootstrap.servers": broker.bootstrap})
        for value in old, old, new:
            producer.produce("t", value)
            assert producer.flush(PATIENCE) == 0
        flags = "--format", "parquet", "--rotate", "1", "--follow", "-Xcommit.max.delay.ms=200"
        source = "-b", broker.bootstrap, "-t", "t", "-Xdefault.api.timeout.ms=3000", *topic.decode
        follower = start(KRC, "replay", *source, "--to", topic.out, *flags)
        try:
            wait_until("a file", lambda: follower.poll() is not None or parquet_files(topic.out))
            topic.registry.answer = answer
            wait_until("all", lambda: follower.poll() is not None or parquet_files(topic.out)[2:])
            follower.send_signal(signal.SIGINT)
            assert follower.wait(PATIENCE) == 0
        finally:
            follower.kill()
