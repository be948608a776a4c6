"""Reads what a run leaves behind: journals, outputs, stores and messages."""
import base64
import collections
import contextlib
import glob
import json
import re
import sqlite3
import subprocess

from outputs import UNPACK, parquet_rows
from tools import DUMP, tool

Record = collections.namedtuple("Record", "topic partition offset timestamp key value")
Reset = collections.namedtuple("Reset", "topic partition before after")
RESET = re.compile(r"^krc: (\w+)-(\d+): .*reset from (\d+) to (\d+)", re.M)
MISJUDGED = re.compile(r"^krc: (\w+)-(\d+): the marker at offset (\d+) aborts .* offset (\d+) on",
                       re.M)
NAME = re.compile(r".*/(\w+)-(\d+)(?:\.h(\d+))?[./]")
DUMPED = re.compile(r"\| offset: (\d+) CreateTime: (\d+) .* key: (\S+) payload: (\S+)")


def lines(pattern):
    """The complete lines of some files: a process may be killed in the middle of its last."""
    for path in sorted(glob.glob(pattern)):
        with open(path) as file:
            yield from (line[:-1] for line in file if line.endswith("\n"))


def query(store, sql, *values):
    with contextlib.closing(sqlite3.connect(f"file:{store}?mode=ro", 60, uri=True)) as db:
        return db.execute(sql, values).fetchall()


def json_records(texts):
    return [Record(*(row[name] for name in Record._fields[:4]),
                   *(base64.b64decode(row[name]).decode() for name in ("key", "value")))
            for row in map(json.loads, texts) if "logStart" not in row]


def resets(messages):
    return [Reset(topic, *map(int, numbers)) for topic, *numbers in RESET.findall(messages)]


def misjudged(messages):
    """TOPIC, PARTITION, OFFSET of the ranges in which krc says it delivered aborted records."""
    return {(topic, int(partition), offset) for topic, partition, marker, first
            in MISJUDGED.findall(messages) for offset in range(int(first), int(marker))}


def grouped(items, key):
    groups = collections.defaultdict(list)
    for item in items:
        groups[key(item)].append(item)
    return groups


def place(item):
    """TOPIC, PARTITION of a record or a reset."""
    return item[:2]


# ---- Outputs of replays: each function yields HISTORY, RECORD in the order of the output

def from_jsonl(to):
    for path in sorted(glob.glob(f"{to}/*.jsonl*")):
        text = subprocess.check_output([UNPACK[path.rsplit(".")[-1]], path])
        history = int(NAME.match(path)[3] or 1)
        yield from ((history, record) for record in json_records(text.splitlines()))


def from_sqlite(to):
    for history, *fields in query(to, "SELECT history, topic, partition, offset, timestamp, "
                                      "CAST(key AS TEXT), CAST(value AS TEXT) FROM records"):
        yield history, Record(*fields)


def from_segments(to):
    """By Kafka's own tool, which would also show aborted records. Its stderr lists the gaps."""
    paths = ",".join(sorted(glob.glob(f"{to}/*/*.log")))
    for line in tool(DUMP, "--print-data-log", "--files", paths).splitlines():
        if line.startswith("Dumping "):
            topic, partition, history = NAME.match(line).groups()
        elif found := DUMPED.match(line):
            yield int(history or 1), Record(topic, int(partition), int(found[1]), int(found[2]),
                                            found[3], found[4])


def from_parquet(to):
    rows = parquet_rows(to)
    return zip((json.loads(row)["history"] for row in rows), json_records(rows))


OUTPUTS = {"parquet": from_parquet,
           "jsonl": from_jsonl, "sqlite": from_sqlite, "segment": from_segments}
