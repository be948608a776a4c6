"""A registry gives an id that an output has stored to another schema."""

import json
import sqlite3
import subprocess
import sys
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
from logs import Record, krc, write_log, zigzag
from registry import SILENT, Registry

ORDER = {"price": 500, "count": 3}
TARGETS = "directory", "sqlite", "bucket"
IN_PYTHON = """import krc, sys
properties = {"log.dirs": sys.argv[1], "decode.value": "avro", "schema.registry.url": sys.argv[2]}
try:
    krc.replay(properties, "t", to=sys.argv[3])
except krc.errors.MismatchError:
    krc.replay(properties, "t", to=sys.argv[3], new_schema=True)
    print("refused once")
"""


def schema(*names: str, **more: object) -> str:
    fields = [{"name": name, "type": "int"} for name in names]
    return json.dumps({"type": "record", "name": "Order", "fields": fields, **more})


class Job:
    """A nightly replay, whose topic gets one record before each run."""

    def __init__(self, folder: Path, registry: Registry, to: object) -> None:
        self.folder, self.registry, self.to = folder, registry, str(to)
        self.records: list[Record] = []
        self.flags = ["--decode=value=avro"]

    def produce(self, *names: str) -> None:
        self.records.append(Record(b"\0\0\0\0\1" + b"".join(zigzag(ORDER[n]) for n in names)))
        write_log(self.folder / "log", self.records, per_batch=1)

    def run(self, *more: object, status: int = 0) -> str:
        source = "-d", self.folder / "log", "-r", self.registry.url
        line = "replay", "-q", *source, "--to", self.to, *self.flags, *more
        return krc(*line, status=status, text=True).stderr

    def begin(self) -> None:
        self.registry.add(1, schema("price", "count"))
        self.produce("price", "count")
        self.run()

    def rebuild_registry(self) -> None:
        self.registry.add(1, schema("count", "price"))
        self.produce("count", "price")


@pytest.fixture(params=TARGETS)
def job(request: pytest.FixtureRequest, tmp_path: Path, prefix: object) -> Iterator[Job]:
    places = tmp_path / "out", f"sqlite:{tmp_path}/out.db", prefix
    with Registry() as registry:
        yield Job(tmp_path, registry, places[TARGETS.index(request.param)])


def values(job: Job, prefix) -> list[object]:
    if job.to.startswith("sqlite:"):
        with closing(sqlite3.connect(job.folder / "out.db")) as db:
            return [json.loads(value) for (value,) in db.execute("SELECT value_json FROM records")]
    prefix.download(job.folder / "out")
    lines = b"".join(path.read_bytes() for path in job.folder.glob("out/**/*.jsonl")).splitlines()
    return [next(v for v in json.loads(line).values() if isinstance(v, dict)) for line in lines]


def test_another_schema_is_refused_until_it_is_accepted(job: Job, prefix) -> None:
    job.begin()
    job.rebuild_registry()
    for _ in range(2):
        assert "--new-schema" in job.run(status=1)
    assert values(job, prefix) == [ORDER]
    job.run("--new-schema")
    job.produce("count", "price")
    assert job.run() == ""
    assert values(job, prefix) == [ORDER] * 3


def test_in_python(job: Job, prefix) -> None:
    job.begin()
    job.rebuild_registry()
    program = sys.executable, "-c", IN_PYTHON, job.folder / "log", job.registry.url, job.to
    assert subprocess.check_output(program) == b"refused once\n"
    assert values(job, prefix) == [ORDER] * 2


def test_only_the_parsed_schema_counts_and_is_requested_once(job: Job, prefix) -> None:
    job.begin()
    job.registry.add(1, schema("price", "count", doc="reformatted").replace(" ", "\n"))
    job.registry.asked.clear()
    for _ in range(3):
        job.produce("price", "count")
    assert job.run() == ""
    assert job.registry.asked == ["/schemas/ids/1?subject=t-value"]
    assert values(job, prefix) == [ORDER] * 4


@pytest.mark.parametrize("fault", [(503, {}), (401, {}), (404, {"error_code": 40403}), SILENT])
def test_a_registry_that_is_down_changes_nothing(job: Job, prefix, fault: object) -> None:
    job.begin()
    job.registry.faults = [fault] * 100
    job.produce("price", "count")
    assert job.run("-Xdefault.api.timeout.ms=50", "-Xrequest.timeout.ms=200") == ""
    assert values(job, prefix) == [ORDER] * 2


@pytest.mark.parametrize("job", ["directory", "bucket"], indirect=True)
def test_saved_schemas_of_segments(job: Job) -> None:
    job.flags = ["--format=segment"]
    job.begin()
    job.rebuild_registry()
    assert "--new-schema" in job.run(status=1)
    job.run("--new-schema")
    read = krc("read", "-d", job.to, "--decode=value=avro", "-o", 1, "-f%s")
    assert json.loads(read.stdout) == ORDER


@pytest.mark.parametrize("job", ["directory"], indirect=True)
@pytest.mark.parametrize(("scale", "status"), [(2, 0), (3, 1)])
def test_references_count_by_their_contents(job: Job, scale: int, status: int) -> None:
    def register(version: int, scale: int) -> None:
        money = {"type": "fixed", "name": "Money", "logicalType": "decimal"}
        job.registry.resources.clear()
        job.registry.add(version, json.dumps(money | {"size": 2, "precision": 4, "scale": scale}))
        job.registry.add(1, '"Money"', version)
        job.produce("count", "count")

    register(7, 2)
    job.run()
    register(8, scale)
    job.run(status=status)


@pytest.mark.parametrize("job", ["directory"], indirect=True)
@pytest.mark.parametrize(("field", "status"), [("int32   a = 1; // new", 0), ("int32 b = 1;", 1)])
def test_protobuf(job: Job, field: str, status: int) -> None:
    job.flags = ["--decode=value=protobuf:registry"]
    for text, wanted in ("int32 a = 1;", 0), (field, status):
        job.registry.add(1, f'syntax = "proto3"; message M {{ {text}\n}}', schemaType="PROTOBUF")
        job.records.append(Record(b"\0\0\0\0\1\0\x08\1"))
        write_log(job.folder / "log", job.records, per_batch=1)
        job.run(status=wanted)


@pytest.mark.parametrize("job", ["directory"], indirect=True)
def test_a_registry_at_a_new_address(job: Job, prefix) -> None:
    job.begin()
    with Registry() as job.registry:
        job.rebuild_registry()
        assert "--new-schema" in job.run(status=1)
        job.run("--new-schema")
        assert job.run() == ""
    assert values(job, prefix) == [ORDER] * 2
