"""Lets a release save a schema that refers to the latest version of another schema, and the
report of a migration into a copy that contains aborted records.

    KRC=ITS-KRC PYTHONPATH=tests/kafka python3 tests/unit/python/released_references.py COMMIT

It writes tests/data/releases/COMMIT-references.tar.xz, which test_released_references.py continues.
"""

import json
import shutil
import sys
import tempfile
from pathlib import Path

import logs
from registry import Registry
from written_logs import Log, Record, write_logs

RELEASES = Path("tests/data/releases").absolute()


def schema(name, **fields):
    fields = [{"name": field, "type": type} for field, type in fields.items()]
    return json.dumps({"type": "record", "name": name, "fields": fields})


def register_user(registry, **city):
    """Returns the frame of a schema that refers to whichever version of City is the latest."""
    registry.resources["/subjects/a%2FB%20c/versions/latest"] = {"schema": schema("City", **city)}
    return registry.register("t-value", schema("User", city="City"), -1)


def read_with_store(folder, registry):
    flags = "--decode", "value=avro", "--registry", registry.url, "--store", folder / "schemas.db"
    done = logs.krc("read", "-d", folder / "users", "-J", "-o", "beginning", *flags)
    return [json.loads(line)["value"] for line in done.stdout.splitlines()]


def migrate(folder):
    """The report names its target, so the paths are relative."""
    words = "-d old --store old.db --to-log-dir new --to-store new.db --report report --execute"
    return logs.krc("offsets", "migrate", *words.split(), cwd=folder, text=True, status=None)


def record_schemas(out):
    with Registry() as registry:
        logs.write_log(out / "users", [logs.Record(register_user(registry, id="int") + b"\2")])
        read_with_store(out, registry)
        flags = "--format", "segment", "--registry", registry.url
        logs.krc("replay", "-d", out / "users", "--to", out / "archive", *flags)


def record_report(out):
    for name, state in ("old", "aborted"), ("new", "plain"):
        log = Log().add(Record("a", 1), Record("b", 2), Record("x", 3, state), Record("c", 4))
        write_logs(out / name, {"t": log})
    logs.krc("offsets", "import", "-d", out / "old", "--store", out / "old.db", "-", input=b"t,0,1")
    migrate(out)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as samples:
        record_schemas(Path(samples))
        record_report(Path(samples))
        shutil.make_archive(RELEASES / f"{sys.argv[1]}-references", "xztar", samples)
