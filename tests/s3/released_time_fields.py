"""Lets the release in KRC begin replays with --time-field, on disk and in a bucket.

released_time_fields.py COMMIT writes tests/data/releases/COMMIT-time-fields.tar.xz, which
test_released_time_fields.py continues, and COMMIT-no-times.json.gz.  `make record-buckets` runs it.
"""

import gzip
import itertools
import json
import os
import shutil
import signal
import sys
import tarfile
import tempfile
from pathlib import Path

from logs import BUILD, TIME, Record, krc, write_log
from recordings import RELEASES, record
from released import anonymous

# The names of the replays, with their formats and the paths of their time fields.
REPLAYS = {
    "jsonl": ("jsonl", "value.at"),
    "parquet": ("parquet", "value.at"),
    "paths": ("jsonl", "value.at,value.renamed"),
}
DAY = 86_400_000
COUNT = 120


def value_at(offset):
    """Times of three days in several spellings, and each kind of record that has no time."""
    time = TIME - offset % 3 * DAY
    values = [{"at": time}, {"at": time // 1000}, {"at": str(time * 1000)}, {"at": time}]
    values += [{"at": f"2023-11-{14 - offset % 3}T12:00:00Z"}, {"at": 20231114120000}]
    values += [{"at": None}, {"renamed": time}, None, {"at": time}]
    value = values[offset % len(values)]
    return None if value is None else json.dumps(value).encode()


def flags(folder, name):
    form, paths = REPLAYS[name]
    by_field = "--partition-by=day", f"--time-field={paths}", "--rotate=1KB"
    return "-d", folder / "logs", "--format", form, *by_field


def without_times(folder):
    """Writes a log that the releases sort in different ways, and returns a replay's flags."""
    values = [{"at": TIME}, {}, {"at": "1970-01-01T00:00:00Z"}, {"at": None}] * 3
    times = [TIME] * 4 + [-1] * 4 + [TIME] * 4
    pairs = zip(values, times, strict=True)
    records = [Record(json.dumps(value).encode(), timestamp=time) for value, time in pairs]
    return "-d", write_log(folder, records), "--partition-by=day", "--time-field=value.at"


def kill_halfway(folder, name):
    """Kills the replay at the first flush at which half of the records are committed, and a later
    commit has begun to write its files."""
    to, copy = folder / name, folder / "copy"
    for call in itertools.count(1):
        shutil.rmtree(to, ignore_errors=True)
        to.mkdir()
        fault = {"KRC_FAULT": f"kill:{call}:flush", "KRC_FAULT_BELOW": str(to)}
        fault["LD_PRELOAD"] = str(BUILD / "tests/fault/shim.so")
        replay = "replay", "--to", to, *flags(folder, name)
        krc(*replay, env=os.environ | fault, status=-signal.SIGKILL)
        shutil.copytree(to, copy)  # reading a store would repair it
        listed = [*map(json.loads, krc("files", copy, "-J", status=None).stdout.splitlines())]
        shutil.rmtree(copy)
        written = [path for path in to.rglob("*") if path.is_file() and "krc." not in path.name]
        if sum(file["records"] for file in listed) >= COUNT // 2 and len(written) > len(listed):
            return (to / "krc.db-shm").unlink(missing_ok=True)


def main(commit):
    with tempfile.TemporaryDirectory() as name:
        folder = Path(name)
        write_log(folder / "logs", [Record(value_at(i)) for i in range(COUNT)], per_batch=10)
        for name in REPLAYS:
            kill_halfway(folder, name)
            (folder / f"{name}.requests").write_text(json.dumps(record(flags(folder, name))))
        with tarfile.open(RELEASES / f"{commit}-time-fields.tar.xz", "w:xz") as tar:
            tar.add(folder, ".", filter=anonymous)
        requests = json.dumps(record(without_times(folder / "no-times"))).encode()
        (RELEASES / f"{commit}-no-times.json.gz").write_bytes(gzip.compress(requests, mtime=0))


if __name__ == "__main__":
    main(sys.argv[1])
