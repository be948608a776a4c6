"""Decodes Protobuf and JSON in memory, with krc and the usual deserializers.  Prints Markdown."""

import gc
import json
import random
import resource
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable
from importlib.metadata import version
from pathlib import Path
from statistics import median
from typing import Any

import krc
import logs
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer
from confluent_kafka.serialization import SerializationContext
from google.protobuf import descriptor_pb2, message_factory  # type: ignore[import]
from measure import ratio, table
from topics import Registry, Topic, array

RUNS = 9
PROTO = """import "google/protobuf/timestamp.proto";
    message Order {
        int64 id = 1; google.protobuf.Timestamp placed_at = 2; Customer customer = 3;
        repeated Line lines = 4; double total = 5; string note = 6;
    }
    message Vector { repeated float values = 1; }
    message Customer { string name = 1; string country = 2; }
    message Line { string item = 1; int32 count = 2; }"""
Function = Callable[[Any], Any]
rng = random.Random(1)


def order_of(number: int) -> dict[str, Any]:
    items = rng.choices(range(500), k=rng.randint(1, 4))
    return {
        "id": number,
        "placed_at": {"seconds": 1_700_000_000 + number, "nanos": rng.randrange(1000) * 10**6},
        "customer": {"name": rng.randbytes(8).hex(), "country": rng.choice(["DE", "FR"])},
        "lines": [{"item": f"item-{item}", "count": rng.randint(1, 9)} for item in items],
        "total": rng.randrange(100_000) / 100,
        "note": rng.choice(["", "leave at the door"]),
    }


def reals(count: int) -> list[float]:
    return [rng.gauss(0, 0.05) for _ in range(count)]


def fields_of_dict(it: Any) -> Any:
    who, lines = it["customer"], [(line["item"], line["count"]) for line in it["lines"]]
    return it["id"], it["placed_at"], who["name"], who["country"], lines, it["total"], it["note"]


def fields_of_message(it: Any) -> Any:
    at, who, lines = it.placed_at, it.customer, [(line.item, line.count) for line in it.lines]
    return it.id, at.seconds, at.nanos, who.name, who.country, lines, it.total, it.note


def compile_messages(work: Path) -> Any:
    (work / "m.proto").write_text(f'syntax = "proto3"; {PROTO}')
    flags = f"-I{work}", "--include_imports", f"-o{work}/m.desc"
    subprocess.run([sys.executable, "-m", "grpc_tools.protoc", *flags, "m.proto"], check=True)
    files = descriptor_pb2.FileDescriptorSet.FromString((work / "m.desc").read_bytes())
    return message_factory.GetMessages(files.file)


def cpu_seconds() -> float:
    children = resource.getrusage(resource.RUSAGE_CHILDREN)
    return time.process_time() + children.ru_utime + children.ru_stime


def compare(count: int, *jobs: Callable[[], Any]) -> list[str]:
    def micros(job: Callable[[], Any]) -> float:
        gc.collect()  # or else one job pays for a collection that the other has made due
        began = cpu_seconds()
        job()
        return (cpu_seconds() - began) / count * 1e6

    figures = list(zip(*([*map(micros, jobs)] for _ in range(RUNS)), strict=True))
    return [*(f"{median(it):,.1f}" for it in figures), ratio(*figures)]


def decode(topic: Topic, values: list[bytes], ours: Function, theirs: Function) -> list[str]:
    """`ours` gets each of krc's objects, and `theirs` the bytes.  A batch has about 8 KB."""
    topic.write(values, per_batch=1 + 8000 // len(values[0]))
    properties = {"log.dirs": topic.logs, "schema.registry.url": topic.registry.url}
    with krc.Consumer(properties | {"decode.value": topic.type}) as consumer:
        consumer.subscribe("t")
        batches = list(consumer)

    def with_krc() -> None:
        for batch in batches:
            for value in batch.decoded_values():
                ours(value)

    def with_peer() -> None:
        for value in values:
            theirs(value)

    return compare(len(values), with_krc, with_peer)


def protobuf_lines(topic: Topic) -> Iterable[list[str]]:
    classes, framed = compile_messages(topic.work), topic.protobuf(PROTO)
    order, vector, context = classes["Order"], classes["Vector"], SerializationContext("t", "value")
    peer = ProtobufDeserializer(order)
    values = [framed(order(**order_of(n)).SerializeToString()) for n in range(5000)]
    cells = decode(topic, values, fields_of_dict, lambda it: fields_of_message(peer(it, context)))
    yield ["an order in Protobuf", "`ProtobufDeserializer`", *cells]
    peer = ProtobufDeserializer(vector)
    values = [framed(vector(values=reals(1536)).SerializeToString(), b"\2\2") for _ in range(200)]
    cells = decode(topic, values, lambda it: it["values"], lambda it: [*peer(it, context).values])
    yield ["1,536 floats in Protobuf", "`ProtobufDeserializer`", *cells]


def json_lines(topic: Topic) -> Iterable[list[str]]:
    topic.type = "json"
    documents: dict[str, list[Any]] = {
        "an order in JSON": [*map(order_of, range(5000))],
        "500 orders in JSON": [[*map(order_of, range(500))] for _ in range(20)],
        "1,000 doubles in JSON": [reals(1000) for _ in range(100)],
    }
    for title, samples in documents.items():
        values = [json.dumps(it).encode() for it in samples]
        yield [title, "`json.loads`", *decode(topic, values, len, json.loads)]


def printing_line(topic: Topic) -> list[str]:
    samples = [reals(1000) for _ in range(500)]
    topic.write([*map(topic.avro(array("double")), samples)])
    command = "read", "-d", topic.logs, *topic.decode
    cells = compare(len(samples), lambda: logs.krc(*command), lambda: json.dumps(samples))
    return ["1,000 doubles, printed", "`json.dumps`", *cells]


def section() -> str:
    with tempfile.TemporaryDirectory() as work, Registry() as registry:
        topic = Topic(Path(work), registry)
        lines = [*protobuf_lines(topic), *json_lines(topic), printing_line(topic)]
    return f"""## Decoding Protobuf and JSON

`decoded_values()` decodes batches that are already in memory (`make bench-decoding`). With
Protobuf, both programs read every field, because Google's library makes a field's object only then.
The peer is from confluent-kafka {version("confluent-kafka")}, with protobuf {version("protobuf")}.
The last row is the whole command `krc read`, which prints Avro as JSON.

The figures are CPU microseconds for a record, as medians of {RUNS} runs.

{table(["a record", "peer", "krc", "the peer's time", "ratio"], lines)}"""


if __name__ == "__main__":
    print(section(), end="")
