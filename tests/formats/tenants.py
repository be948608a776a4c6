"""Records whose tenants have hostile names, Kafka Connect's files, and a judge of directories."""

import json
from datetime import UTC, datetime
from urllib.parse import unquote

import pyarrow.parquet
from logs import TIME, Record

NONE = "__null__"
BY_TENANT = "--partition-by", "value.tenant,year,month,day"
PIECES = [*"aAb07./\\%=+~_ \0\n\"'*?:#&<;$`éÉ中\x85\u2028\ufffe\U0001f600"]
PIECES += ["..", "../..", "%2F", ".tmp", "._COPYING_", "null", "NULL", NONE, "x" * 120]
PIECES += ["__HIVE_DEFAULT_PARTITION__", "_krc", "krc.db", "t-0.00000000000000000000.parquet"]

HOUR = "t/year=2023/month=11/day=14/hour=22"
OF_CONNECT = [
    f"{HOUR}/t+0+0000000000.snappy.parquet",
    f"{HOUR}/.t+0+0000000000.snappy.parquet.crc",
    f"{HOUR}/t+1+0000000000.json.gz",
    f"{HOUR}/_SUCCESS",
    "t/partition=0/t+0+0000000000.avro",
    "my-topic/partition=0/my-topic+0+0000000000.json",
    "spark/part-0.jsonl",
    "_SUCCESS",
    "notes.tmp",
]


def tenants(rng, count, kinds):
    """Each record's id is its index.  Two in three of the tenants are hostile."""
    names = ["".join(rng.choices(PIECES, k=rng.choice([1, 1, 2, 5]))) for _ in range(kinds)]
    names = [name if i % 3 else f"t{i}" for i, name in enumerate(names)] + [None, "", {"a": 1}]
    for i in range(count):
        value = {"id": i, "tenant": rng.choice(names)} if i % 50 else {"id": i}
        yield Record(json.dumps(value).encode(), timestamp=TIME + rng.choice([0, 86_400_000]))


def rows_of(file):
    """Returns the timestamp and the value of each record."""
    if file.suffix == ".jsonl":
        lines = map(json.loads, file.read_bytes().splitlines())
        return [(datetime.fromtimestamp(r["timestamp"] / 1000, UTC), r["value"]) for r in lines]
    rows = pyarrow.parquet.ParquetFile(file).read(["timestamp", "value"], use_threads=False)
    return [(row["timestamp"], row["value"]) for row in rows.to_pylist()]


def assert_each_once_with_its_tenant(out, count):
    ids = []
    for file in out.glob("t/*/*/*/*/*"):
        _, tenant, *date, _ = file.relative_to(out).parts
        shown = unquote(tenant.removeprefix("tenant="), errors="strict")
        for time, text in rows_of(file):
            value = json.loads(text)
            name = value.get("tenant")
            may_lack = not isinstance(name, str) or name in ("", "__HIVE_DEFAULT_PARTITION__")
            assert shown == NONE if may_lack else shown == name or len(name) > 120, file
            assert "/".join(date) == f"{time:year=%Y/month=%m/day=%d}"
            ids.append(value["id"])
    assert sorted(ids) == list(range(count))
