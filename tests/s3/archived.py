"""Archives in all formats and places, for the tests that read them."""

import functools
import json
import subprocess
import sys

from conftest import Prefix
from logs import BUILD, FIXTURES, krc

LOGS = FIXTURES / "kafka-4.3.1"
TXNS = ["-d", LOGS, "-t", "txns"]
FIELDS = ["-q", "-f", "%p %o %s\n"]
PLACES = ["directory", "bucket", "uploaded", "downloaded"]
BACKUPS = {
    "segment": "--format segment",
    "jsonl": "--format jsonl",
    "gzip-base64": "--compress gzip --encoding base64",
    "zstd-by-hour": "--compress zstd --partition-by hour",
}
FORMATS = {**BACKUPS, "parquet": "--format parquet", "raw": "--format raw -D <end>"}

PYTHON = """
import krc, sys
with krc.Consumer({"log.dirs": sys.argv[1]}) as consumer:
    for partition in (0, 1):
        consumer.assign(sys.argv[2], partition)
    for batch in consumer:
        for r in batch:
            sys.stdout.buffer.write(b"%d %d %s\\n" % (batch.partition, r.offset, r.value or b""))
    sys.exit(3 * any(consumer.position(sys.argv[2], p).read.lost for p in (0, 1)))
"""

run = functools.partial(krc, status=None)


def in_c(path, name="consumer"):
    return subprocess.run([BUILD / "tests/s3" / name, str(path)], capture_output=True)


def in_python(path, topic):
    return subprocess.run([sys.executable, "-c", PYTHON, str(path), topic], capture_output=True)


def rows(*arguments, status=0):
    return [json.loads(line) for line in krc(*arguments, "-J", status=status).stdout.splitlines()]


def files_of(place):
    if isinstance(place, Prefix):
        return {name: place.read(name) for name in place.names() + place.names(own=True)}
    return {str(p.relative_to(place)): p.read_bytes() for p in place.rglob("*") if p.is_file()}


def put(place, files):
    """None removes a file."""
    for name, data in files.items():
        if isinstance(place, Prefix) and data is None:
            place.call("delete_object", name)
        elif isinstance(place, Prefix):
            place.call("put_object", name, Body=data)
        elif data is None:
            (place / name).unlink()
        else:
            (place / name).parent.mkdir(parents=True, exist_ok=True)
            (place / name).write_bytes(data)
    return place


def make_archive(minio, directory, place, *flags, status=0):
    first, other = directory, Prefix(minio)
    if place in ("bucket", "downloaded"):
        first, other = other, first
    krc("replay", "--to", first, *flags, status=status)
    return put(other, files_of(first)) if place.endswith("loaded") else first


def store_with(path, topic, offset):
    krc("offsets", "import", "--store", path, "-g", "g", input=f"{topic},0,{offset}\n".encode())
    return ["--store", path, "-g", "g"]
