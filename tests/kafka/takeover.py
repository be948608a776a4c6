"""Runs docs/archive/kafka-connect.md: krc takes over the group and the table of a sink of Kafka
Connect, a person is erased, and Connect and krc each take over once more.

Maven Central has no S3 sink.  So Kafka's file sink drives the group and prints the offsets that it
gets, and parquet-avro writes exactly those records in the layout of Confluent's S3 sink."""

import itertools
import os
import pickle
import re
import subprocess
import sys
import tempfile
from collections import defaultdict
from contextlib import ExitStack
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from pathlib import Path

import common
import docs
import duckdb
import fastavro
import pandas
import polars
from common import KRC, check, differ, krc, same, summary
from confluent_kafka import IsolationLevel, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic, OffsetSpec
from connect import FILE_SINK, QUICK, Connect
from kafka import Broker
from processes import BROKERS, PATIENCE, end_all, start, wait_until
from servers import BUCKET, Minio
from topics import Registry, Topic, array, decimal_type, logical, record

PAGE = "docs/archive/kafka-connect.md"
STOP = "1-stop-the-connector"
SET_ASIDE = "2-set-aside-the-files-beyond-the-groups-offsets"
START = "3-start-krc"
TABLE, PARTITIONS, FLUSH_SIZE = "topics/orders/", 3, 7
KEEPS_CONNECTIONS = "connections.max.idle.ms=600000\n"  # or a request of AdminClient may fail
BEGIN = datetime(2024, 2, 28, 22, tzinfo=UTC)
SCHEMA = record(
    "Order",
    id="long",
    customer="string",
    note=["null", "string"],
    # Spark 4.3 fails on parquet-avro's own files with a shorter decimal, such as one of 10 digits.
    price=decimal_type(20, 2),
    placed=logical("long", "timestamp-millis"),
    due=logical("int", "date"),
    state={"type": "enum", "name": "State", "symbols": ["OPEN", "PAID"]},
    tags=array("string"),
    lines=array(record("Line", n="int", unit={"type": "enum", "name": "U", "symbols": ["KG"]})),
    counts={"type": "map", "values": "int"},
)
TRANSFORMS = "org.apache.kafka.connect.transforms"
CONNECTOR = {
    "connector.class": FILE_SINK,
    "topics": "orders",
    "value.converter": "org.apache.kafka.connect.converters.ByteArrayConverter",
    "predicates": "null",
    "predicates.null.type": f"{TRANSFORMS}.predicates.RecordIsTombstone",
    "transforms": "ignore,wrap,place",
    "transforms.ignore.type": f"{TRANSFORMS}.Filter",
    "transforms.ignore.predicate": "null",
    "transforms.wrap.type": f"{TRANSFORMS}.HoistField$Value",
    "transforms.wrap.field": "bytes",
    "transforms.place.type": f"{TRANSFORMS}.InsertField$Value",
    "transforms.place.partition.field": "partition",
    "transforms.place.offset.field": "offset",
}


def order(number):
    return {
        "id": number,
        "customer": ("ann", "bob", "zoë", "kim", "lee")[number % 5],
        "note": f"note {number}" if number % 4 else None,
        "price": Decimal(number * 37 - 500).scaleb(-2),
        "placed": BEGIN + timedelta(minutes=2 * number, milliseconds=number),
        "due": date(2024, 3, 1) + timedelta(number),
        "state": ("OPEN", "PAID")[number % 2],
        "tags": ["a", "b", "c"][: number % 4],
        "lines": [{"n": number + i, "unit": "KG"} for i in range(number % 3)],
        "counts": {"n": number},
    }


def hour_of(value):
    return {name: getattr(value["placed"], name) for name in ("year", "month", "day", "hour")}


def plain(value):
    """Removes what only an engine's way to return a value adds."""
    if isinstance(value, dict):
        return {name: plain(it) for name, it in value.items()}
    if isinstance(value, datetime):
        return value.replace(tzinfo=UTC) if value.tzinfo is None else value
    if hasattr(value, "tolist"):
        return plain(value.tolist())
    return [*map(plain, value)] if isinstance(value, list) else value


def by_duckdb(directory):
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    rows = connection.sql(f"FROM '{directory}/**/*.parquet'").to_arrow_table()
    rows = rows.to_pylist(maps_as_pydicts="strict")
    # To DuckDB, a directory's value with a leading zero is a text.
    return [row | {name: int(row[name]) for name in ("month", "day", "hour")} for row in rows]


def by_pandas(directory):
    """If the first file is the sink's, an enum is bytes in all rows."""

    def text(enum):
        return enum.decode() if isinstance(enum, bytes) else enum

    frame = pandas.read_parquet(directory)
    return [
        row
        | {"state": text(row["state"]), "counts": dict(row["counts"])}
        | {"lines": [line | {"unit": text(line["unit"])} for line in row["lines"]]}
        for row in frame.astype(object).where(frame.notna(), None).to_dict("records")
    ]


def by_polars(directory):
    return polars.read_parquet(directory).to_dicts()


def check_rows(what, wanted, rows):
    if isinstance(rows, str):
        return check(what, rows)
    return check(what, differ(wanted, sorted(map(plain, rows), key=lambda row: row["id"])))


class Takeover:
    def __init__(self, folder, broker, minio, registry, connect):
        self.folder, self.s3, self.connect = folder, minio.client, connect
        self.group = "-b", broker.bootstrap, "-g", "connect-orders"
        topic = Topic(folder, registry)
        topic.subject = "orders-value"
        self.serialize = topic.avro(SCHEMA)
        self.variables = os.environ | {
            "KAFKA": broker.bootstrap,
            "CONNECT": f"http://127.0.0.1:{connect.port}",
            "REGISTRY": registry.url,
            "AWS_ENDPOINT_URL": minio.url,
            "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}",
        }
        settings = {"bootstrap.servers": broker.bootstrap, "log_level": 2}
        self.admin = AdminClient(settings)
        self.admin.create_topics([NewTopic("orders", PARTITIONS)])["orders"].result(PATIENCE)
        self.producer = Producer(settings | {"transactional.id": "shop"})
        self.producer.init_transactions(PATIENCE)
        self.numbers = itertools.count()
        self.sent = {}  # the order at each partition and offset
        self.wanted = {}  # the part of it that belongs in the table
        self.uploaded = 0  # how many lines of the file sink
        self.tables = {}  # for Spark: the rows that each copy of the table must have

    def produce(self, count, commits=True, partitions=PARTITIONS):
        """Sends one transaction with some tombstones, and returns its orders."""
        orders = {}

        def note(value):
            def delivered(error, message):
                assert error is None, error
                orders[message.partition(), message.offset()] = value

            return delivered

        self.producer.begin_transaction()
        for value in map(order, itertools.islice(self.numbers, count)):
            time = round(value["placed"].timestamp() * 1000)
            place = {"partition": value["id"] % partitions, "timestamp": time}
            if value["id"] % 10 == 0:
                self.producer.produce("orders", None, b"gone", **place)
            self.producer.produce("orders", self.serialize(value), on_delivery=note(value), **place)
        same("all orders are sent", (0, count), (self.producer.flush(PATIENCE), len(orders)))
        if commits:
            self.producer.commit_transaction(PATIENCE)
            self.wanted |= orders
        else:
            self.producer.abort_transaction(PATIENCE)
        wait_until("the markers", lambda: self.is_decided(orders))
        self.sent |= orders
        return orders

    def is_decided(self, orders):
        """A transaction's markers are written after its producer has had the response."""
        ends = {TopicPartition("orders", p): OffsetSpec.latest() for p in range(PARTITIONS)}
        found = self.admin.list_offsets(ends, isolation_level=IsolationLevel.READ_COMMITTED)
        stable = {place.partition: end.result(PATIENCE).offset for place, end in found.items()}
        return all(offset < stable[partition] for partition, offset in orders)

    def follow_page(self, anchor, change=("", "")):
        text = docs.text_of(f"{PAGE}#{anchor}").replace(*change)
        text = f"```console\n$ cd {self.folder}\n```\n{text}"
        for command, report in docs.results(text, KRC, ".", self.variables, checks_status=True):
            if report:
                raise SystemExit(f"{PAGE}: $ {command}\n{report}")
            check(command, None)

    def offsets(self):
        lines = krc("offsets", "export", *self.group).decode().split()
        return {int(line.split(",")[1]): int(line.split(",")[2]) for line in lines}

    def move_group(self, partition, offset):
        place = "-t", f"orders:{partition}", "--to-offset", offset
        krc("offsets", "reset", *self.group, *place, "--execute")

    def keys(self, prefix):
        listing = self.s3.list_objects_v2(Bucket=BUCKET, Prefix=prefix)
        return {file["Key"]: file["ETag"] for file in listing.get("Contents", [])}

    def written(self):
        """The partition and the offset of each record that the worker has written."""
        found = re.findall(r"partition=(\d+),offset=(\d+)}", (self.folder / "sink").read_text())
        return [(int(partition), int(offset)) for partition, offset in found]

    def stop_connect(self, orders):
        """Stops the worker once it has these orders, and uploads all that it has written since
        the last stop.  Returns the first offset and the names of each partition's uploads."""
        wait_until("the sink", lambda: {*orders} <= {*self.written()}, 3 * PATIENCE)
        self.follow_page(STOP)
        places = self.written()[self.uploaded :]
        self.uploaded += len(places)
        same("the worker has written each new order once", sorted(orders), sorted(places))

        files, uploads = {}, defaultdict(list)
        for partition in range(PARTITIONS):
            offsets = [offset for its, offset in places if its == partition]
            for batch in itertools.batched(offsets, FLUSH_SIZE, strict=False):
                names = {}
                for offset in batch:
                    value = self.sent[partition, offset]
                    hour = f"{value['placed']:year=%Y/month=%m/day=%d/hour=%H}"
                    name = names.setdefault(hour, f"{TABLE}{hour}/orders+{partition}+{offset:010}")
                    files.setdefault(name, []).append(value)
                uploads[partition].append((batch[0], [*names.values()]))
        for name, values in files.items():
            (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
            with open(self.folder / name, "wb") as file:
                fastavro.writer(file, SCHEMA, values)
        tools = f"{BROKERS}/parquet-avro"
        command = "java", *QUICK, "-cp", f"{tools}/libs/*:{tools}/classes", "AvroToParquet"
        paths = [self.folder / name for name in files]
        done = subprocess.run([*command, *paths], capture_output=True, text=True, check=False)
        check("parquet-avro", done.stderr if done.returncode else None)
        for key in (f"{name}.gz.parquet" for name in files):
            self.s3.put_object(Bucket=BUCKET, Key=key, Body=(self.folder / key).read_bytes())
        return uploads

    def check_table(self, when):
        directory = self.folder / when
        for key in self.keys(TABLE):
            file = directory / key.removeprefix(TABLE)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_bytes(self.s3.get_object(Bucket=BUCKET, Key=key)["Body"].read())
        values = sorted(self.wanted.values(), key=lambda value: value["id"])
        self.tables[directory] = [value | hour_of(value) for value in values]
        for engine in by_duckdb, by_pandas, by_polars:
            check_rows(f"{when}, {engine.__name__}", self.tables[directory], engine(directory))

    def check_with_spark(self):
        command = map(os.path.abspath, ("build/spark/bin/python", "tests/formats/engines.py"))
        environment = os.environ | {"TZ": "UTC"}
        spark = start(*command, "spark4", "rows", *self.tables, cwd=self.folder, env=environment)
        same("Spark's status", 0, spark.wait(10 * PATIENCE))
        results = pickle.loads((self.folder / "rows").read_bytes())
        for (directory, wanted), rows in zip(self.tables.items(), results, strict=True):
            check_rows(f"{directory.name}, Spark", wanted, rows)

    def take_over(self):
        self.produce(30)
        aborted = self.produce(6, commits=False)
        self.produce(30)
        (self.folder / "sink").touch()
        config = CONNECTOR | {"file": str(self.folder / "sink")}
        self.connect.call("PUT", "/connectors/orders/config", config)
        uploads = self.stop_connect(self.sent)

        # As after a crash, the group lacks the last upload of one partition, and all of another.
        self.move_group(1, uploads[1][-1][0])
        krc("offsets", "delete", *self.group, "-t", "orders:2", "--execute")
        beyond = [name for _, names in [uploads[1][-1], *uploads[2]] for name in names]
        # Connect has written the aborted orders, but krc leaves out those that it reads again.
        self.wanted |= {place: value for place, value in aborted.items() if place[0] != 2}
        self.produce(6, commits=False)
        self.produce(30)

        self.follow_page(SET_ASIDE)
        aside = sorted(f"aside/{name}.gz.parquet" for name in beyond)
        same("the files that are set aside", aside, sorted(self.keys("aside/")))
        old = self.keys(TABLE)
        self.follow_page(START)
        self.run_as_service()
        same("the sink's files", old, {k: tag for k, tag in self.keys(TABLE).items() if "+" in k})
        self.check_table("taken-over")

    def run_as_service(self):
        """A record of the next hour makes a partition commit."""
        before = self.offsets()
        path = f"{Path(KRC).absolute().parent}:{self.variables['PATH']}"
        how = {"cwd": self.folder, "env": self.variables | {"PATH": path}}
        service = start("sh", "sink.sh", "--follow", "-q", stderr=subprocess.PIPE, **how)
        for _ in range(3):
            self.produce(30)
        wait_until("hourly commits", lambda: all(self.offsets()[p] > before[p] for p in before))
        service.terminate()
        said = service.communicate(timeout=PATIENCE)[1]
        same("the service's end", (0, b""), (service.returncode, said))
        self.follow_page(START)

    def erase(self):
        """The second person is also in files that were rewritten for the first."""
        for name in "ann", "zoë":
            self.follow_page("erase-one-persons-records", ("erase.py ann", f"erase.py {name}"))
            self.wanted = {at: it for at, it in self.wanted.items() if it["customer"] != name}
        self.check_table("erased")
        for key in self.keys("topics/_krc/"):
            content = self.s3.get_object(Bucket=BUCKET, Key=key)["Body"].read()
            same(f"the person in {key}", [], re.findall(rb"\bann\b", content))

    def go_back_and_return(self):
        self.produce(10, partitions=1)
        # As if krc was killed before it told the group of a commit.
        krc("offsets", "reset", *self.group, "--to-current", "--execute")
        self.move_group(1, self.offsets()[1] - 5)
        self.follow_page("go-back-to-connect")
        self.stop_connect(self.produce(30))
        self.check_table("gone-back")

        self.produce(15)
        self.follow_page(SET_ASIDE, ("beyond.py offsets.csv", "beyond.py left.csv"))
        self.follow_page(START)
        self.check_table("returned")


def main():
    common.suite = "takeover"
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        stack.callback(end_all)
        broker = stack.enter_context(Broker(f"{folder}/broker", more=KEEPS_CONNECTIONS))
        servers = Minio(folder), Registry(), Connect(folder / "connect", broker.bootstrap)
        takeover = Takeover(folder, broker, *map(stack.enter_context, servers))
        takeover.take_over()
        takeover.erase()
        takeover.go_back_and_return()
        takeover.check_with_spark()
    return summary()


if __name__ == "__main__":
    sys.exit(main())
