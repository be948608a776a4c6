"""Lookups, live traffic and decoding, each beside a reference.  Prints Markdown.

    cluster_jobs.py [WORD]      only the jobs whose function has this word in its name

BENCH_SCALE=0.1 makes the inputs smaller, for a trial.
"""

import io
import json
import os
import random
import sqlite3
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from functools import partial
from importlib.metadata import version
from pathlib import Path
from statistics import median
from typing import Any

import confluent_kafka
import fastavro
import krc
import krc.confluent
import pyarrow
from confluent_kafka import Producer, TopicPartition
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import SerializationContext
from deserializers import PROTO, compile_messages, reals
from kafka import Broker, Helper
from logs import Record, write_log
from measure import BUILD, Runs, ratio, table
from processes import end_all
from topics import Registry, Topic, array, field, record

RUNS, SCALE = int(os.environ.get("BENCH_RUNS", 3)), float(os.environ.get("BENCH_SCALE", 1))
KRC, WIDE, LIVE_PARTITIONS, LIVE_RATE = f"{BUILD}/krc", 48, 12, 300
ORDERS, CALLS, LIVE_RECORDS, MESSAGES = (int(n * SCALE) for n in (240_000, 300, 900, 100_000))
KAFKA_DEFAULTS = "connections.max.idle.ms=600000\nlog.retention.check.interval.ms=300000\n"
ORDER = record("Order", id="long", item="string", count="int")
Row = list[str]
Call = Callable[[int], object]  # gets the number of a partition
Side = Callable[[], tuple[float, object]]  # returns its cost in seconds, and its result

# This program follows a topic, and prints its CPU time from the first record on.
FOLLOWER = """
import itertools, sys, time, zlib
library, servers, topic, total = sys.argv[1:]
settings = {"bootstrap.servers": servers}
if library == "krc":
    import krc
    consumer = krc.Consumer(settings)
    consumer.subscribe(topic)
    records = ((it.offset, bytes(it.value)) for batch in consumer for it in batch)
else:
    from confluent_kafka import Consumer, TopicPartition
    consumer = Consumer(settings | {"group.id": topic, "enable.auto.commit": False})
    numbers = consumer.list_topics(topic).topics[topic].partitions
    consumer.assign([TopicPartition(topic, number, 0) for number in numbers])
    records = ((it.offset(), it.value()) for it in iter(consumer.poll, None))
seen = [next(records)]
began = time.process_time()
seen += itertools.islice(records, int(total) - 1)
print(time.process_time() - began, zlib.crc32(repr(sorted(seen)).encode()))
consumer.close()
"""


def row(job: str, reference: str, unit: str, rounds: list[list[tuple[float, object]]]) -> Row:
    """Each round has krc's cost and result, and then the reference's."""
    if any(ours != theirs for (_, ours), (_, theirs) in rounds):
        raise SystemExit(f"{job}: krc and {reference} have different results")
    costs = [[cost for cost, _ in side] for side in zip(*rounds, strict=True)]
    cells = [f"{median(side) * 1000:,.1f}" for side in costs]
    return [job, reference, unit, *cells, ratio(costs[1], costs[0])]


def compare(job: str, reference: str, unit: str, ours: Side, theirs: Side) -> Row:
    """The first round only warms the broker and the caches up."""
    return row(job, reference, unit, [[ours(), theirs()] for _ in range(RUNS + 1)][1:])


def timed(
    work: Callable[[], Any],
    result: Callable[[Any], object] = lambda it: it,
    clock: Callable[[], float] = time.monotonic,
) -> Side:
    def side() -> tuple[float, object]:
        began = clock()
        made = work()
        return clock() - began, result(made)

    return side


class Jobs:
    def __init__(self, work: Path, servers: str, helper: Helper, registry: Registry) -> None:
        self.work, self.servers, self.helper, self.registry = work, servers, helper, registry
        self.settings = {"bootstrap.servers": servers}
        self.of_group = self.settings | {"group.id": "bench", "enable.auto.commit": False}
        helper("create", "orders", WIDE)
        (topic := Topic(work, registry)).subject = "orders-value"
        serialize, producer = topic.avro(ORDER), Producer(self.settings)
        for n in range(ORDERS):
            value = serialize({"id": n, "item": f"item-{n % 500}", "count": n % 9})
            producer.produce("orders", value, partition=n % WIDE)
            if n % 50_000 == 0:
                producer.flush()
        producer.flush()

    def folder(self) -> str:
        return tempfile.mkdtemp(dir=self.work)

    # ---- Calls that wait for a broker

    def reading(self) -> Iterator[Row]:
        def ours() -> Any:
            decoding = {"schema.registry.url": self.registry.url, "decode.value": "avro"}
            return pyarrow.table(krc.read(self.settings | decoding, "orders"))["value"]

        def theirs() -> Any:
            schema, values = fastavro.parse_schema(ORDER), list[Any]()
            settings = self.of_group | {"fetch.queue.backoff.ms": 10, "fetch.wait.max.ms": 10}
            with closing(confluent_kafka.Consumer(settings)) as consumer:
                numbers = consumer.list_topics("orders").topics["orders"].partitions
                consumer.assign([TopicPartition("orders", number, 0) for number in numbers])
                while left := ORDERS - len(values):
                    for message in consumer.consume(min(left, 1000)):
                        data = io.BytesIO(message.value()[5:])
                        values.append(fastavro.schemaless_reader(data, schema, None))
            return pyarrow.array(values)

        def by_id(values: Any) -> object:
            return sorted(values.to_pylist(), key=lambda it: it["id"])

        job = f"`krc.read` of {ORDERS:,} records of registry Avro in {WIDE} partitions"
        sides = timed(ours, by_id), timed(theirs, by_id)
        yield compare(job, "confluent-kafka, fastavro", "wall", *sides)

    def lookups(self) -> Iterator[Row]:
        def repeated(call: Call) -> Side:
            return timed(lambda: [call(n % WIDE) for n in range(CALLS)])

        def log_offsets(number: int) -> object:
            log = consumer.log_offsets("orders", number)
            return log.log_start_offset, log.last_stable_offset

        def watermarks(number: int) -> object:
            return peer.get_watermark_offsets(TopicPartition("orders", number))

        def partitions(_: int) -> object:
            return [number for _, number in consumer.partitions("orders")]

        def list_topics(client: Any, _: int) -> object:
            return sorted(client.list_topics("orders").topics["orders"].partitions)

        with (
            krc.Consumer(self.settings) as consumer,
            closing(krc.confluent.Consumer(self.of_group)) as adapter,
            closing(confluent_kafka.Consumer(self.of_group)) as peer,
        ):
            calls: list[tuple[str, Call, Call]] = [
                ("`log_offsets`", log_offsets, watermarks),
                ("`partitions`", partitions, partial(list_topics, peer)),
                ("`list_topics`", partial(list_topics, adapter), partial(list_topics, peer)),
            ]
            for name, ours, theirs in calls:
                job = f"{CALLS} calls of {name}"
                yield compare(job, "confluent-kafka", "wall", repeated(ours), repeated(theirs))

    # ---- Live traffic

    def follow(self, commands: Callable[[str], list[list[str]]]) -> list[Runs]:
        """Runs the commands for a new topic side by side, while single records arrive there."""
        self.helper("create", topic := f"live{time.monotonic_ns()}", LIVE_PARTITIONS)
        producer = Producer(self.settings | {"linger.ms": 0, "acks": 1})
        producer.list_topics(topic)
        runs = [Runs(), Runs()]
        with ThreadPoolExecutor(len(runs)) as pool:
            readers = [
                pool.submit(run.run, command, self.folder())
                for run, command in zip(runs, commands(topic), strict=True)
            ]
            began = time.monotonic() + 0.7  # the readers have started by then
            for n in range(LIVE_RECORDS):
                time.sleep(max(0, began + n / LIVE_RATE - time.monotonic()))
                producer.produce(topic, f"{n:0200}", partition=n % LIVE_PARTITIONS)
            producer.flush()
            for reader in readers:
                reader.result()
        return runs

    def live_replay(self) -> Iterator[Row]:
        def once() -> list[tuple[float, object]]:
            out = self.folder()
            replay = KRC, "replay", "-b", self.servers, "--follow", "-c", str(LIVE_RECORDS)
            targets = f"sqlite:{out}/db", f"{out}/lines"
            runs = self.follow(lambda topic: [[*replay, "-t", topic, "--to", to] for to in targets])
            with closing(sqlite3.connect(f"{out}/db")) as db:
                rows = [value.decode() for (value,) in db.execute("SELECT value FROM records")]
            text = "".join(path.read_text() for path in Path(out).rglob("*.jsonl"))
            lines = [json.loads(line)["value"] for line in text.splitlines()]
            return [(runs[0].cpu[0], sorted(rows)), (runs[1].cpu[0], sorted(lines))]

        job = "a live replay to SQLite"
        yield row(job, "to JSON lines", "CPU", [once() for _ in range(RUNS)])

    def live_c(self) -> Iterator[Row]:
        def once() -> list[tuple[float, object]]:
            programs = f"{BUILD}/bench/krc_reader", f"{BUILD}/peers/rdkafka-wheel"
            limits = str(LIVE_PARTITIONS), str(LIVE_RECORDS / LIVE_RATE + 3)
            runs = self.follow(lambda name: [[it, self.servers, name, *limits] for it in programs])
            offsets = [sorted(run.said[0].split()[::2]) for run in runs]
            for program, seen in zip(programs, offsets, strict=True):
                if len(seen) != LIVE_RECORDS:
                    raise SystemExit(f"{program} has read {len(seen)} records in {limits[1]} s")
            return [(run.cpu[0], seen) for run, seen in zip(runs, offsets, strict=True)]

        yield row("live traffic in C", "librdkafka", "CPU", [once() for _ in range(RUNS)])

    def live_python(self) -> Iterator[Row]:
        def commands(topic: str) -> list[list[str]]:
            arguments = self.servers, topic, str(LIVE_RECORDS)
            return [[sys.executable, "-c", FOLLOWER, it, *arguments] for it in ("krc", "peer")]

        def once() -> list[tuple[float, object]]:
            said = [run.said[0].split() for run in self.follow(commands)]
            return [(float(seconds), result) for seconds, result in said]

        yield row("live traffic in Python", "confluent-kafka", "CPU", [once() for _ in range(RUNS)])

    # ---- Decoding

    def printing(self, values: list[bytes], topic: Topic) -> Side:
        """Returns a side that prints the values as JSON."""
        logs = write_log(topic.logs, [Record(value) for value in values], per_batch=100)
        command = [KRC, "read", "-d", str(logs), *topic.decode]

        def side() -> tuple[float, object]:
            (runs := Runs()).run(command, topic.work)
            return runs.cpu[0], runs.said[0]

        return side

    def protobuf_to_json(self) -> Iterator[Row]:
        def compare_with_avro(name: str, text: str, schema: Any, pairs: list[Any]) -> Row:
            ours, theirs = (Topic(Path(self.folder()), self.registry) for _ in range(2))
            frame, serialize = ours.protobuf(text), theirs.avro(schema)
            copies = MESSAGES // len(pairs)
            sides = (
                self.printing([frame(data) for data, _ in pairs] * copies, ours),
                self.printing([serialize(value) for _, value in pairs] * copies, theirs),
            )
            return compare(f"Protobuf to JSON: {name}", "the same in Avro", "CPU", *sides)

        rng = random.Random(1)
        yield compare_with_avro(
            "nested messages",
            "message Order { int32 id = 1; Line first = 2; repeated Line lines = 3; }"
            "message Line { string item = 1; int32 count = 2; }",
            record("Order", id="int", first=record("Line", item="string", count="int"),
                   lines=array("Line")),
            [nested_sample(rng) for _ in range(1000)],
        )  # fmt: skip
        yield compare_with_avro(
            "maps",
            "message Counts { map<string, int32> counts = 1; }",
            record("Counts", counts={"type": "map", "values": "int"}),
            [map_sample(rng) for _ in range(1000)],
        )

    def floats(self) -> Iterator[Row]:
        topic = Topic(Path(self.folder()), self.registry)
        vector, frame = compile_messages(topic.work)["Vector"], topic.protobuf(PROTO)
        messages = (vector(values=reals(1536)) for _ in range(200))
        values = [frame(message.SerializeToString(), b"\2\2") for message in messages]
        topic.write(values)
        properties = {"log.dirs": topic.logs, "schema.registry.url": self.registry.url}
        with krc.Consumer(properties | {"decode.value": topic.type}) as consumer:
            consumer.subscribe("t")
            batches = list(consumer)
        peer, context = ProtobufDeserializer(vector), SerializationContext("t", "value")

        def side(lists: Callable[[], list[Any]]) -> Side:
            """krc gives a float the digits of its JSON, so the results are compared as floats."""
            floats = pyarrow.list_(pyarrow.float32())
            return timed(lists, lambda it: pyarrow.array(it, floats), time.process_time)

        yield compare(
            "`decoded_values()` of 200 arrays of 1,536 floats",
            "Google's Protobuf",
            "CPU",
            side(lambda: [it["values"] for batch in batches for it in batch.decoded_values()]),
            side(lambda: [[*peer(value, context).values] for value in values]),
        )


def nested_sample(rng: random.Random) -> tuple[bytes, object]:
    """Returns an order in Protobuf, and as an object."""
    number, count = rng.randint(1, 10**6), rng.randint(2, 9)
    items = [(f"item-{rng.randrange(500)}", rng.randint(1, 9)) for _ in range(count)]
    first, *others = (field(1, item.encode()) + field(2, count) for item, count in items)
    lines = [{"item": item, "count": count} for item, count in items]
    data = field(1, number) + field(2, first) + b"".join(field(3, line) for line in others)
    return data, {"id": number, "first": lines[0], "lines": lines[1:]}


def map_sample(rng: random.Random) -> tuple[bytes, object]:
    """krc sorts the keys of Protobuf's maps, and leaves those of Avro's in their order."""
    counts = {f"key-{key}": rng.randrange(1000) for key in rng.sample(range(500), 10)}
    entries = (field(1, field(1, key.encode()) + field(2, n)) for key, n in counts.items())
    return b"".join(entries), {"counts": dict(sorted(counts.items()))}


def section(word: str) -> str:
    with tempfile.TemporaryDirectory(dir=BUILD) as work, Registry() as registry:  # on a disk
        with Broker(work, more=KAFKA_DEFAULTS) as broker, Helper(broker.bootstrap, work) as helper:
            jobs = Jobs(Path(work).resolve(), broker.bootstrap, helper, registry)
            parts = [jobs.reading, jobs.lookups, jobs.protobuf_to_json, jobs.floats]
            parts += [jobs.live_replay, jobs.live_c, jobs.live_python]
            rows = [it for part in parts if word in part.__name__ for it in part()]
    return f"""## Calls, live traffic and Protobuf

Each job runs beside a reference, and both must give the same result (`make bench-calls`). The
figures are milliseconds of wall time or CPU time, as medians of {RUNS} runs. The ratio is the
reference's cost divided by krc's.

Live traffic is {LIVE_RECORDS} single records of 200 bytes, at {LIVE_RATE} a second in
{LIVE_PARTITIONS} partitions; in Python, the time counts from the first record on. `krc read` prints
{MESSAGES:,} Protobuf messages as JSON. confluent-kafka has version {version("confluent-kafka")}.

{table(["job", "reference", "time", "krc", "the reference", "ratio"], rows)}"""


if __name__ == "__main__":
    try:
        print(section("".join(sys.argv[1:])), end="")
    finally:
        end_all()
