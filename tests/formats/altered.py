"""Tables in which each pair of common types of PostgreSQL is altered, and their judge.

The table of a type has a column for each type.  All columns begin with the table's type, get two
rows, are altered to their own types, and get two more.  A column is added, too.
"""

import json
import os
import pickle
import struct
import subprocess
import sys
from datetime import date, datetime, time, timedelta
from decimal import Decimal
from pathlib import Path

from logs import krc

RECORDING = Path("tests/data/debezium/altered.json.xz")
OLD_ROWS = 2


def text_of(value):
    return value.decode() if isinstance(value, bytes) else value


def same_number(selected, found):
    return not isinstance(found, bool) and Decimal(selected) == Decimal(text_of(found))


def same_as(parse):
    """Debezium and --portable write some types as strings."""

    def same(selected, found):
        return parse(selected) == (
            parse(text_of(found)) if isinstance(found, str | bytes) else found
        )

    return same


def same_real(selected, found):
    return struct.unpack("f", struct.pack("f", float(selected)))[0] == found


def same_bytes(selected, found):
    return bytes.fromhex(selected[2:]) == (found.encode() if isinstance(found, str) else found)


def same_microseconds(selected, found):
    hours, minutes, seconds = map(float, selected.split(":"))
    return timedelta(hours=hours, minutes=minutes, seconds=seconds) == timedelta(microseconds=found)


# Each has its SQL, two values, and a comparison of its text in a SELECT with an engine's value.
TYPES = {
    "smallint": ("smallint", "1", "-32768", same_number),
    "integer": ("integer", "2", "2147483647", same_number),
    "bigint": ("bigint", "1700000000", "9007199254740993", same_number),
    "whole": ("numeric(12,0)", "3", "-999999999999", same_number),
    "money": ("numeric(10,2)", "2.50", "-99999999.99", same_number),
    "fine": ("numeric(20,6)", "0.000001", "12345678901234.567891", same_number),
    "huge": ("numeric(38,2)", "4.25", "9" * 36 + ".99", same_number),
    "numeric": ("numeric", "2.5", "1" * 40 + ".123456789", same_number),
    "real": ("real", "1.5", "0.1", same_real),
    "double": ("double precision", "2.4", "1e300", lambda text, found: float(text) == found),
    "boolean": ("boolean", "true", "false", lambda text, found: (text == "true") is found),
    "text": ("text", "12", "größe", same_as(str)),
    "uuid": ("uuid", *(f"{n}0e1d2c3-b4a5-4697-8879-6a5b4c3d2e1f" for n in "0f"), same_as(str)),
    "jsonb": ("jsonb", '{"a": [1]}', "7", same_as(json.loads)),
    "bytea": ("bytea", r"\x6162", r"\xff00", same_bytes),
    "date": ("date", "2024-02-29", "1969-12-31", same_as(date.fromisoformat)),
    "time3": ("time(3)", "12:00:00.001", "00:00:00", same_as(time.fromisoformat)),
    "time": ("time", "12:00:00.000001", "23:59:59", same_as(time.fromisoformat)),
    "stamp3": ("timestamp(3)", "2024-02-29 12:00:00.001", "1969-07-20 20:17:40", None),
    "stamp": ("timestamp", "2024-02-29 12:00:00.000001", "9999-12-31 23:59:59", None),
    "zoned": ("timestamptz", "2024-02-29 12:00:00.000001+02", "1970-01-01 00:00:00+00", None),
    "interval": ("interval", "02:00:00", "36:00:00.5", same_microseconds),
    "integers": (
        "integer[]",
        "{1,2}",
        "{}",
        lambda text, found: json.loads(f"[{text[1:-1]}]") == found,
    ),
}
WIDENED = {"smallint", "integer", "bigint", "whole", "money", "fine", "real"}


def topic_of(table):
    return f"shop.public.t_{table}"


def assert_row(table, selected, row):
    """Each value is in its field's column or in one variant, and nowhere else."""
    after = row["value"]["after"]
    assert (row["value_error"], row["value_bytes"]) == (None, None), (table, row["value_error"])
    assert (after["id"], after["added"]) == (row["offset"], selected.get("added"))
    for column in TYPES:
        name, type = f"c_{column}", table if row["offset"] < OLD_ROWS else column
        found = [(k, v) for k, v in after.items() if k.split("__")[0] == name and v is not None]
        same = TYPES[type][3] or same_as(datetime.fromisoformat)
        assert len(found) == 1, (table, column, selected[name], found)
        assert same(selected[name], found[0][1]), (table, column, selected[name], found)


def read_with(engine, archive):
    python = "build/spark/bin/python" if engine.startswith("spark") else sys.executable
    directories = [archive / topic_of(table) for table in TYPES]
    subprocess.run(
        [os.path.abspath(python), "-B", Path(__file__).with_name("engines.py"), engine, "rows"]
        + directories,
        cwd=archive.parent,
        env=os.environ | {"TZ": "UTC"},
        check=True,
        timeout=900,
    )
    return dict(zip(TYPES, pickle.loads((archive.parent / "rows").read_bytes()), strict=True))


def assert_tables(selected, tables):
    for table, rows in tables.items():
        assert isinstance(rows, list), (table, rows)
        rows.sort(key=lambda row: row["offset"])
        for expected, row in zip(selected[table], rows, strict=True):
            assert_row(table, expected, row)


def replay(archive, *flags):
    """Returns the names of its findings."""
    topics = [flag for table in TYPES for flag in ("-t", topic_of(table))]
    target = "--to", archive, "--format", "parquet"
    said = krc("replay", "-q", "--log-format", "json", *topics, *target, *flags).stderr
    return {json.loads(line)["finding"] for line in said.splitlines()}


def new_archive(archive, *flags):
    assert replay(archive, *flags) == set()
    return archive
