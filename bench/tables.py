"""Parquet beside pyarrow for several kinds of records, and the cost of wide and many schemas:
`make bench-tables`."""
import json
import random
import shutil
import struct
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median

import pyarrow
import pyarrow.parquet

sys.path.insert(0, "tests/kafka")

from logs import TIME, Record, batch  # noqa: E402
from measure import BUILD, Runs, ratio, table  # noqa: E402
from topics import Registry, Topic, array, field, record  # noqa: E402

RUNS, PAGE = 9, 1 << 20
FORMS: list[list[str]] = [[], ["--portable"]]
rng = random.Random(1)
WORDS = [rng.randbytes(rng.randint(2, 5)).hex() for _ in range(2000)]
FIELDS: list[tuple[object, Callable[[], object]]] = [
    ("long", lambda: rng.getrandbits(30)), ("double", lambda: rng.randrange(10**5) / 100),
    ("string", lambda: rng.choice(WORDS[:50])), ("int", lambda: rng.randrange(100)),
    (["null", "string"], lambda: rng.randbytes(4).hex() if rng.random() < 0.7 else None)]


@contextmanager
def new_topic() -> Iterator[Topic]:
    with tempfile.TemporaryDirectory() as work, Registry() as registry:
        yield Topic(Path(work), registry)


def write_log(topic: Topic, values: list[bytes], times: int = 1, per_batch: int = 100) -> None:
    """A batch's offset is outside its checksum, so a repeat costs no encoding."""
    records = [Record(value, b"k%d" % rng.randrange(10**5), TIME + i)
               for i, value in enumerate(values)]
    batches = [batch(0, records[at:at + per_batch])[8:] for at in range(0, len(values), per_batch)]
    (topic.logs / "t-0").mkdir(parents=True)
    with open(topic.logs / f"t-0/{0:020}.log", "wb") as log:
        for i, data in enumerate(batches * times):
            log.write(struct.pack(">q", i * per_batch) + data)


def replay(topic: Topic, runs: Runs, *flags: str) -> None:
    shutil.rmtree(topic.out, ignore_errors=True)
    runs.run([f"{BUILD}/krc", "replay", "-d", str(topic.logs), "--to", str(topic.out), "--format",
              "parquet", *flags], topic.work)


def events(count: int, words: int) -> list[bytes]:
    return [json.dumps({"id": rng.getrandbits(48), "text": " ".join(rng.choices(WORDS, k=words))})
            .encode() for _ in range(count)]


def wide(topic: Topic, count: int, columns: int) -> list[bytes]:
    fields = {f"field{i}": FIELDS[i % len(FIELDS)] for i in range(columns)}
    write = topic.avro(record("R", **{name: it[0] for name, it in fields.items()}))
    pools = {make: [make() for _ in range(100_000)] for _, make in FIELDS}
    rows = zip(*(rng.choices(pools[make], k=count) for _, make in fields.values()), strict=True)
    return [write(dict(zip(fields, row, strict=True))) for row in rows]


def zstd_alone(plain: bytes) -> float:
    codec, began = pyarrow.Codec("zstd", 1), time.process_time()
    for at in range(0, len(plain), PAGE):
        codec.compress(memoryview(plain)[at:at + PAGE])
    return time.process_time() - began


def beside_pyarrow(topic: Topic, *flags: str) -> list[str]:
    theirs: list[float] = []
    compressing: list[float] = []
    replay(topic, Runs(), *flags, "--compress", "none")
    plain = b"".join(path.read_bytes() for path in topic.out.rglob("*.parquet"))
    ours, reading, file = Runs(), Runs(), topic.work / "pyarrow.parquet"
    for _ in range(RUNS):
        replay(topic, ours, *flags)
        reading.run([f"{BUILD}/krc", "read", "-d", str(topic.logs), "-f", ""], topic.work)
        if not theirs:
            rows = pyarrow.parquet.read_table(topic.out / "t").combine_chunks()
        began = time.process_time()
        pyarrow.parquet.write_table(rows, file, compression="zstd", compression_level=1)
        theirs.append(time.process_time() - began)
        compressing.append(zstd_alone(plain))
    writing = [a - b for a, b in zip(ours.cpu, reading.cpu, strict=True)]
    size = sum(path.stat().st_size for path in topic.out.rglob("*.parquet"))
    return [f"{len(rows):,}", "yes" if "--portable" in flags else "no", f"{median(writing):.2f}",
            f"{median(theirs):.2f}", ratio(writing, theirs), ratio(compressing, theirs),
            f"{size / file.stat().st_size:.2f}", f"{max(ours.peak):.0f}"]


def writing_rows() -> Iterator[list[str]]:
    for name, count, words, times in ("100 bytes", 150_000, 8, 6), ("1 KB", 10_000, 125, 10):
        with new_topic() as topic:
            write_log(topic, events(count, words), times)
            yield from ([name, *beside_pyarrow(topic, *form)] for form in FORMS)
    with new_topic() as topic:
        write_log(topic, wide(topic, 15_000, 500))
        for form in FORMS:
            yield ["500 columns of Avro", *beside_pyarrow(topic, *topic.decode, *form)]


def files(topic: Topic, columns: int) -> list[str]:
    """20 files of one record, by columns"""
    write_log(topic, wide(topic, 20, columns), per_batch=1)
    return ["--rotate", "1"]


def oneof(topic: Topic, types: int) -> list[str]:
    """500,000 records, by the types in their `oneof`"""
    choices = "".join(f"M m{i} = {i + 1};" for i in range(types))
    write = topic.protobuf(f"message A {{ oneof o {{ {choices} }} }}"
                           "message M { int64 id = 1; string text = 2; int32 n = 3; }")
    write_log(topic, [write(field(rng.randint(1, types), field(1, i) + field(2, word.encode())))
                      for i, word in enumerate(WORDS * 10)], 25)
    return []


def nulls(topic: Topic, columns: int) -> list[str]:
    """1,000 arrays of 10,000 null records, by columns"""
    item = record("R", **{f"f{i}": "int" for i in range(columns)})
    write_log(topic, [topic.avro(array(["null", item]))([None] * 10_000)] * 1000)
    return []


def recursive(topic: Topic, fields: int) -> list[str]:
    """10,000 trees of 64 messages, by unset fields"""
    unset = "".join(f"optional int64 f{i} = {i + 3};" for i in range(fields))
    write, tree = topic.protobuf(f"message A {{ repeated A a = 1; int32 n = 2; {unset} }}"), b""
    for depth in range(6):
        tree = field(1, tree + field(2, depth + 1)) + tree
    write_log(topic, [write(tree)] * 100, 100)
    return []


def versions(topic: Topic, count: int) -> list[str]:
    """versions that import one file of 20 KB"""
    text = "".join(f"message M{i} {{ optional string {'n' * 60} = 1; }}" for i in range(200))
    topic.registry.add(3, text, schemaType="PROTOBUF")
    write_log(topic, [topic.protobuf(f'import "n3"; message A {{ M1 m{i} = 1; }}', 3)(b"")
                      for i in range(count)])
    return []


def growth_rows() -> Iterator[list[str]]:
    for make, sizes in [(files, (500, 3900)), (oneof, (10, 100)), (nulls, (10, 1000)),
                        (recursive, (10, 1000)), (versions, (100, 1000))]:
        both = Runs(), Runs()
        for size, runs in zip(sizes, both, strict=True):
            with new_topic() as topic:
                flags = make(topic, size)
                for _ in range(1 if make is versions else 3):
                    replay(topic, runs, "--portable", *topic.decode, *flags)
        yield [str(make.__doc__), " → ".join(f"{size:,}" for size in sizes),
               " → ".join(f"{1000 * median(runs.cpu):.0f}" for runs in both),
               ratio(both[1].cpu, both[0].cpu), f"{max(both[1].peak):.0f}"]


if __name__ == "__main__":
    pyarrow.set_cpu_count(1)
    print("## Tables\n\n`make bench-tables`: median CPU seconds of nine runs, with zstd's level 1 "
          "on one thread. krc's are those of a replay of a log\ndirectory less those of reading "
          "it, and include decoding. pyarrow only writes the same table from memory. "
          "*zstd alone* is what\npyarrow's codec takes for the uncompressed bytes of krc's files, "
          "in pieces of 1 MiB, as a share of pyarrow's time.\n")
    print(table(["records", "count", "portable", "krc", "pyarrow", "× pyarrow", "zstd alone",
                 "size × pyarrow", "peak MB"], [*writing_rows()]))
    print("The goal is 0.8 of pyarrow's time, in 64 MB. Records of 1 KB cannot reach it, because "
          "zstd alone takes more. Wide portable\nrecords miss it, because integers without deltas "
          "and strings without dictionaries leave zstd more to do.\n")
    print("Whole portable replays, as the schema grows. The registry is a mock.\n")
    print(table(["job", "number", "CPU ms", "× the smaller", "peak MB"], [*growth_rows()]))
