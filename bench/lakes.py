"""Measures what flat columns, dropped fields and directories add to Parquet.  Prints Markdown.

make bench-lakes
"""

import io
import json
import os
import random
import shutil
import sys
import tempfile
from collections.abc import Iterator
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

import fastavro  # noqa: E402
from logs import TIME, Record, write_log  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all  # noqa: E402
from registry import Registry  # noqa: E402

RECORDS, DISTINCT, RUNS = int(os.environ.get("RECORDS", 1_000_000)), 100_000, 5
TYPES = {"id": "long", "tenant": "string", "shop": "string", "email": "string", "city": "string"}
TYPES |= {"status": "string", "count": "int", "price": "double", "paid": "boolean", "at": "long"}
TYPES |= {"note": "string"}
JSON_TYPES = {"long": "integer", "int": "integer", "double": "number"}
JOBS = {
    "nested": [],
    "`--columns 'value.*'`": ["--columns", "value.*"],
    "`--drop value.email`": ["--drop", "value.email"],
    "both": ["--columns", "value.*", "--drop", "value.email"],
    "100 tenants": ["--partition-by", "value.tenant"],
    "1,000 shops": ["--partition-by", "value.shop"],
}
TEXT = f"""
## Flat rows, dropped fields and directories

`make bench-lakes`. One partition of a log directory has {RECORDS:,} orders with eleven fields,
which go into a new output of Parquet with one job. Each figure is the least of {RUNS} runs. The
ratio is to the nested form, without these flags.
"""


def orders() -> Iterator[dict[str, object]]:
    rng = random.Random(1)
    words = [rng.randbytes(rng.randint(2, 4)).hex() for _ in range(2000)]
    for i in range(DISTINCT):
        shop = rng.randrange(1000)
        yield {
            "id": rng.getrandbits(40),
            "tenant": f"tenant-{shop % 100}",
            "shop": f"shop-{shop}",
            "email": f"{rng.choice(words)}.{rng.choice(words)}@example.com",
            "city": rng.choice(words[:200]),
            "status": rng.choice(["open", "paid", "shipped"]),
            "count": rng.randint(1, 9),
            "price": rng.randrange(100_000) / 100,
            "paid": rng.random() < 0.5,
            "at": TIME + 50 * i,
            "note": " ".join(rng.choices(words, k=rng.randrange(12))),
        }


def as_avro(registry: Registry) -> list[bytes]:
    fields = [{"name": name, "type": type} for name, type in TYPES.items()]
    schema = {"type": "record", "name": "Order", "fields": fields}
    frame, parsed = registry.register("t-value", json.dumps(schema)), fastavro.parse_schema(schema)
    values = []
    for order in orders():
        fastavro.schemaless_writer(data := io.BytesIO(), parsed, order)
        values.append(frame + data.getvalue())
    return values


def as_json(schema: Path) -> list[bytes]:
    members = {name: {"type": JSON_TYPES.get(type, type)} for name, type in TYPES.items()}
    schema.write_text(json.dumps({"type": "object", "properties": members}))
    return [json.dumps(order, separators=(",", ":")).encode() for order in orders()]


def measure(work: Path, values: list[bytes], decode: list[str]) -> list[list[str]]:
    """The jobs take turns, so that a slow minute of the machine does not decide a ratio."""
    records = [Record(values[i % DISTINCT], timestamp=TIME + i) for i in range(RECORDS)]
    logs, runs = write_log(work / "logs", records, per_batch=100), {job: Runs() for job in JOBS}
    words = [f"{BUILD}/krc", "replay", "-qd", str(logs), "--to", f"{work}/out", "--jobs", "1"]
    for _ in range(RUNS):
        for job, flags in JOBS.items():
            runs[job].run([*words, "--format", "parquet", *decode, *flags], work)
            shutil.rmtree(work / "out")
    least = {job: min(of_job.cpu) for job, of_job in runs.items()}
    return [
        [job, f"{cpu:.2f}", f"{cpu / least['nested']:.2f}", f"{min(runs[job].peak):.0f}"]
        for job, cpu in least.items()
    ]


def main() -> None:
    with tempfile.TemporaryDirectory() as name, Registry() as registry:
        work = Path(name)
        of_avro = measure(work, as_avro(registry), ["-s", "value=avro", "-r", registry.url])
        of_json = measure(work, as_json(work / "s.json"), ["-s", f"value=json:{work}/s.json"])
    head = ["job", "Avro, CPU s", "ratio", "peak MB", "JSON Schema, CPU s", "ratio", "peak MB"]
    print(TEXT)
    print(table(head, [a + b[1:] for a, b in zip(of_avro, of_json, strict=True)]), end="")


try:
    main()
finally:
    end_all()
