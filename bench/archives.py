"""Parquet and Arrow beside pyarrow and confluent-kafka, and filters: `make bench-archives`."""
import json
import os
import shutil
import sys
import tempfile
from collections import defaultdict
from pathlib import Path

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from loaded import Broker, generate  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402
from registry import Registry  # noqa: E402

RECORDS, ORDERS, RUNS = 2_000_000, 200_000, 5
KRC = f"{BUILD}/krc"
PYTHON = ["env", f"PYTHONPATH={BUILD}/python:tests/formats:tests/kafka", "build/judges/bin/python",
          "-B", f"{HERE}/python_ways.py"]
FILTERS = ["", "--key k000123", "--header trace", "--grep refund", "--grep 556048239312",
           "--latest-per-key"]


def megabytes(directory: str) -> str:
    return f"{sum(path.stat().st_size for path in Path(directory).rglob('*.parquet')) / 1e6:.1f}"


def timed(runs: Runs) -> list[float]:
    """As python_ways.py says; of a replay, the whole process."""
    return [float(said.split()[0]) for said in runs.said if said] or runs.cpu


def record(name: str, /, **fields: object) -> dict[str, object]:
    return {"type": "record", "name": name,
            "fields": [{"name": field, "type": type} for field, type in fields.items()]}


ORDER = record("Order", order_id="long", placed_at="long",
               customer=record("Customer", name="string", country="string"),
               lines={"type": "array", "items": record("Line", item="string", count="int")})
INTEGER, STRING = {"type": "integer"}, {"type": "string"}
JSON_ORDER = {"properties": {
    "order_id": INTEGER, "placed_at": INTEGER,
    "customer": {"properties": {"name": STRING, "country": STRING}},
    "lines": {"type": "array", "items": {"properties": {"item": STRING, "count": INTEGER}}}}}


def typed_rows(server: str, registry: str, work: str) -> list[list[str]]:
    def ways(name: str) -> list[list[str]]:
        return [[*PYTHON, f"{client}_{name}", server, "one"] for client in ("krc", "confluent")]

    def to_parquet(topic: str, type: str) -> list[list[str]]:
        return [[KRC, "replay", "-b", server, "-t", topic, "--format", "parquet", "--to",
                 f"{work}/typed", "-r", registry, "--decode", f"value={type}", "--portable"],
                [*PYTHON, "confluent_parquet", f"{work}/typed.parquet", server, topic, registry]]
    jobs = {"into an Arrow table": ways("table"), "record objects": ways("records"),
            "Avro into Parquet": to_parquet("avro", "avro"),
            "JSON into Parquet": to_parquet("json", "json"),
            "Protobuf into Parquet":
                to_parquet("protobuf", "protobuf:tests/data/decode/proto/shop/order.proto")}
    rows = []
    for job, commands in jobs.items():
        ours, theirs = Runs(), Runs()
        for _ in range(3):
            shutil.rmtree(f"{work}/typed", ignore_errors=True)
            ours.run(commands[0], work)
            theirs.run(commands[1], work)
        records, = {said.split()[1] for said in ours.said + theirs.said if said}
        rows.append([job, f"{int(records):,}", both(timed(ours)), both(timed(theirs)),
                     ratio(timed(theirs), timed(ours))])
    return rows


def parquet_rows(server: str, work: str) -> list[list[str]]:
    def replay(topic: str, to: str, *more: str) -> list[str]:
        return [KRC, "replay", "-b", server, "-t", topic, "--format", "parquet", "--to",
                f"{work}/{to}", *more]
    commands = {"one": replay("one", "one"),
                "read": [KRC, "read", "-b", server, "-t", "one", "-e", "-f", ""],
                "write": [*PYTHON, "write_table", f"{work}/one/one", f"{work}/write/all.parquet"],
                "many": replay("many", "many", "--partition-by", "hour"),
                "consume": [*PYTHON, "confluent_parquet", f"{work}/consume/a.parquet", server,
                            "one"]}
    runs: dict[str, Runs] = defaultdict(Runs)
    for name in [*commands] + ["one", "read", "write"] * (RUNS - 1):
        shutil.rmtree(f"{work}/{name}", ignore_errors=True)
        os.mkdir(f"{work}/{name}")
        runs[name].run(commands[name], work)
    base = timed(runs["write"])
    writing = [a - b for a, b in zip(runs["one"].cpu, runs["read"].cpu, strict=True)]
    return [[label, str(len(cpu)), both(cpu), ratio(cpu, base), megabytes(f"{work}/{name}"),
             f"{max(runs[name].peak):.0f}"] for label, name, cpu in [
        ("pyarrow's `write_table` alone", "write", base),
        ("krc's writing: the replay less the read", "one", writing),
        ("the whole replay", "one", runs["one"].cpu),
        ("the same, 1,000 partitions, by hour", "many", runs["many"].cpu),
        ("confluent-kafka and pyarrow", "consume", timed(runs["consume"]))]]


def filter_rows(server: str, work: str) -> list[list[str]]:
    runs: dict[str, Runs] = defaultdict(Runs)
    for flags in FILTERS * RUNS:
        runs[flags].run([KRC, "read", "-b", server, "-t", "one", "-e", "-f", "", *flags.split()],
                        work)
    return [[flags or "none", both(taken.cpu), ratio(taken.cpu, runs[""].cpu),
             f"{max(taken.peak):.0f}"] for flags, taken in runs.items()]


def main() -> None:
    with tempfile.TemporaryDirectory() as work, Registry() as registry:
        registry.add(7, json.dumps(ORDER))
        registry.add(8, json.dumps(JSON_ORDER), schemaType="JSON")
        Runs().run([*PYTHON, "generate", work, json.dumps(ORDER), str(ORDERS)], work)
        topics = {name: generate(BUILD, f"{work}/{name}", "none", RECORDS, 93, partitions)
                  for name, partitions in (("one", 1), ("many", 1000))}
        topics |= {name: [f"{work}/{name}-0"] for name in ("avro", "json", "protobuf")}
        with Broker(f"{work}/broker", topics) as broker:
            filters = filter_rows(broker.bootstrap, work)
            parquet = parquet_rows(broker.bootstrap, work)
            typed = typed_rows(broker.bootstrap, registry.url, work)
    print(f"## Parquet\n\n`make bench-archives`: {RECORDS:,} records of about 107 bytes from a "
          "broker, with zstd's level 1 on one thread. Only krc\nflushes its files and writes page "
          "checksums and indexes. Python's start and imports are not counted.\n")
    print(table(["way", "runs", "CPU s", "× pyarrow", "file MB", "peak MB"], parquet))
    print("Filters, in a read that prints nothing:", file=sys.stderr)  # not for RESULTS.md
    print(table(["filter", "CPU s", "× none", "peak MB"], filters), file=sys.stderr)
    print("## Tables and typed values\n\nCPU seconds of three runs, beside confluent-kafka with "
          "its own deserializers and pyarrow. The typed records are orders\nwith a customer and "
          "up to four lines; the registry is a mock. krc writes with `--portable`. Python reads "
          "JSON with `json.loads`,\nwithout validation.\n")
    print(table(["job", "records", "krc", "confluent-kafka", "× krc"], typed))


main()
