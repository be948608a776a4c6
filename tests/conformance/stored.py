"""Reads an output without krc.

Each record's value is a label such as "a0:17": topic a, partition 0, offset 17.  After a topic was
recreated, its letter is a capital.  In the table, "a0:0-9 a1:3" stands for eleven labels.
"""

import io
import json
import re
import sqlite3
from collections import Counter
from compression import zstd
from contextlib import closing
from pathlib import Path

import pyarrow.parquet
from servers import BUCKET

VALUE = re.compile(rb"<([a-zA-Z]\d+):(\d+)>")


def value_of(partition, offset):
    return f"<{partition}:{offset}>".encode()


def labels_in(data):
    return [(partition.decode(), int(offset)) for partition, offset in VALUE.findall(data)]


def parse(text):
    """The labels of "a0:0-9 a1:3"."""
    labels = []
    for word in text.split():
        partition, first, last = re.fullmatch(r"(\w+):(\d+)(?:-(\d+))?", word).groups()
        labels += [(partition, n) for n in range(int(first), int(last or first) + 1)]
    return sorted(labels)


def describe(labels):
    """The reverse of parse().  A label that occurs twice is listed twice."""
    words, left = [], Counter(labels)
    while left:
        partition, first = min(left)
        last = first
        while (partition, last + 1) in left:
            last += 1
        left -= Counter((partition, n) for n in range(first, last + 1))
        words.append(f"{partition}:{first}" + f"-{last}" * (last > first))
    return " ".join(words)


def labels_of_rows(rows):
    """Also checks that each value is stored under its own partition and offset."""
    for row in rows:
        value = row["value"].encode() if isinstance(row["value"], str) else row["value"]
        ((partition, offset),) = labels_in(value)
        place = row.get("partition", int(partition[1:])), row.get("offset", offset)
        assert place == (int(partition[1:]), offset), f"{value} is stored at {place}"
        yield partition, offset


def labels_of_file(name, data):
    if name.endswith(".jsonl"):
        return labels_of_rows(map(json.loads, data.split(b"\n")[:-1]))
    if name.endswith(".parquet"):
        table = pyarrow.parquet.ParquetFile(io.BytesIO(data)).read(use_threads=False)
        return labels_of_rows(table.to_pylist())
    return labels_in(zstd.decompress(data) if name.endswith(".zst") else data)


def is_data(name):
    return name.endswith((".jsonl", ".parquet", ".log", ".log.zst")) and not name.startswith("_")


class Directory:
    def __init__(self, folder, _bucket):
        self.path = folder / "output"
        self.to = str(self.path)

    def files(self):
        names = (str(path.relative_to(self.path)) for path in self.path.rglob("*"))
        return {name: (self.path / name).read_bytes() for name in names if is_data(name)}

    def labels(self):
        return sorted(label for file in self.files().items() for label in labels_of_file(*file))


class Bucket(Directory):
    def __init__(self, folder, bucket):
        self.client, self.prefix = bucket.client, f"{folder.name}/"
        self.to = f"s3://{BUCKET}/{folder.name}"

    def files(self):
        listing = self.client.list_objects_v2(Bucket=BUCKET, Prefix=self.prefix)
        assert not listing["IsTruncated"]
        names = (item["Key"].removeprefix(self.prefix) for item in listing.get("Contents", []))
        return {name: self.read(name) for name in names if is_data(name)}

    def read(self, name):
        return self.client.get_object(Bucket=BUCKET, Key=self.prefix + name)["Body"].read()


class Sqlite:
    def __init__(self, folder, _bucket):
        self.path = folder / "output.db"
        self.to = f"sqlite:{self.path}"

    def rows(self, table):
        if not self.path.exists():
            return []
        with closing(sqlite3.connect(self.path, timeout=60)) as db:
            db.row_factory = sqlite3.Row
            exists = db.execute("SELECT 1 FROM sqlite_master WHERE name = ?", [table]).fetchall()
            return [dict(row) for row in db.execute(f"SELECT * FROM {table}")] if exists else []

    def labels(self):
        return sorted(labels_of_rows(self.rows("records")))


class Stdout:
    """All that the runs of a reader have printed."""

    to = ""

    def __init__(self, folder, _bucket):
        self.path = Path(folder, "stdout")

    def labels(self):
        return sorted(labels_in(self.path.read_bytes())) if self.path.exists() else []


OUTPUTS = {"directory": Directory, "bucket": Bucket, "sqlite": Sqlite, "stdout": Stdout}
