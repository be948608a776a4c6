"""Decoded values as columns.  fastavro writes the records, and the registry is a mock that
does not list versions."""
import http.server
import io
import json
import random
import sqlite3
import struct
import threading
from datetime import date, datetime, time, timezone
from decimal import Decimal
from uuid import UUID

import fastavro
import pyarrow.parquet
import pytest

from krc import read
from judges import (assert_same_as_arrow, by_duckdb, by_polars, by_pyarrow, connect, java_rows,
                    parquet_files)
from logs import Record, contents, krc, write_log
from topics import array, decimal_type, logical, record


class Registry(http.server.BaseHTTPRequestHandler):
    schemas = [None]

    def do_GET(self):
        if not self.path.startswith("/schemas/ids/"):
            return self.send_error(404)
        schema = self.schemas[int(self.path.split("?")[0].split("/")[-1])]
        self.send_response(200)
        self.end_headers()
        self.wfile.write(json.dumps({"schema": json.dumps(schema)}).encode())


@pytest.fixture(scope="module")
def avro():
    with http.server.HTTPServer(("127.0.0.1", 0), Registry) as server:
        threading.Thread(target=server.serve_forever).start()
        yield ["--decode", "value=avro", "--registry", f"http://127.0.0.1:{server.server_port}"]
        server.shutdown()


def framed(schema, value):
    if schema not in Registry.schemas:
        Registry.schemas.append(schema)
    data = io.BytesIO()
    fastavro.schemaless_writer(data, schema, value)
    return struct.pack(">bi", 0, Registry.schemas.index(schema)) + data.getvalue()


def replay(work, values, *flags, to="out", per_batch=50, status=0):
    write_log(work / "logs", [Record(value) for value in values], per_batch=per_batch)
    krc("replay", "-d", work / "logs", "--to", work / to, "--format", "parquet", *flags,
        status=status)
    files = parquet_files(work / to)
    if len(files) == 1 and "--until" not in flags:
        assert_same_as_arrow(files[0], work / "logs", flags)
    return files


def test_logical_types(tmp_path, avro):
    moment = datetime(1969, 7, 20, 20, 17, 40, 123000)
    fields = {
        "flag": ("boolean", True, "bool"),
        "small": ("int", -2**31, "int32"),
        "large": ("long", 2**63 - 1, "int64"),
        "narrow": ("float", -1.5, "float"),
        "wide": ("double", 0.1, "double"),
        "text": ("string", "größe", "string"),
        "data": ({"type": "fixed", "name": "F", "size": 2}, b"\xff\0", "binary"),
        "symbol": ({"type": "enum", "name": "E", "symbols": ["A", "B"]}, "B", "string"),
        "price": (logical("bytes", "decimal", precision=9, scale=2), Decimal("-12.34"),
                  "decimal128(9, 2)"),
        "day": (logical("int", "date"), date(1900, 2, 28), "date32[day]"),
        "clock": (logical("int", "time-millis"), moment.time(), "time32[ms]"),
        "fine": (logical("long", "time-micros"), time(1, 2, 3, 4), "time64[us]"),
        "at": (logical("long", "timestamp-micros"), moment.replace(tzinfo=timezone.utc),
               "timestamp[us, tz=UTC]"),
        "local": (logical("long", "local-timestamp-millis"), moment, "timestamp[ms]"),
        "id": (logical("string", "uuid"), UUID("f0e1d2c3-b4a5-4697-8879-6a5b4c3d2e1f"),
               "extension<arrow.uuid>"),
    }
    schema = record("All", **{name: ["null", field[0]] for name, field in fields.items()})
    values = [{name: field[1] for name, field in fields.items()}, dict.fromkeys(fields)]
    files = replay(tmp_path, [framed(schema, value) for value in values], *avro)
    columns = pyarrow.parquet.read_schema(files[0]).field("value").type
    assert [str(column.type) for column in columns] == [field[2] for field in fields.values()]
    for judge in by_pyarrow, by_duckdb:
        assert [row["value"] for row in judge(files)] == values
    assert by_polars(files)[0]["value"]["price"] == values[0]["price"]
    assert [row["value"]["small"] for row in java_rows(files)] == [-2**31, None]


def test_nested_values(tmp_path, avro):
    rng = random.Random(1)

    def some(make):
        return rng.choice([None, [], [make() for _ in range(rng.randint(1, 3))]])

    def line():
        return rng.choice([None, {"n": rng.randint(-2**31, 2**31 - 1), "ok": rng.random() < 0.5,
                                  "grid": some(lambda: some(lambda: rng.randint(-2**63, 2**62)))}])
    lines = array(["null", record("Line", n="int", ok="boolean",
                                  grid=["null", array(["null", array("long")])])])
    schema = record("Order", lines=["null", lines],
                    tags={"type": "map", "values": ["null", array("string")]})
    values = [{"lines": some(line),
               "tags": {key: some(lambda: "x") for key in "abc"[:rng.randrange(4)]}}
              for _ in range(3000)]
    data = [framed(schema, value) for value in values]
    files = replay(tmp_path, [v for whole in data for v in (whole, whole[:-1])], *avro, status=3)
    rows = by_duckdb(files)
    assert [row["value"] for row in rows[::2]] == values
    assert [(row["value"], row["value_bytes"]) for row in rows[1::2]] == [
        (None, whole[:-1]) for whole in data]
    for judge in by_pyarrow, by_polars:
        assert [row["value"]["lines"] for row in judge(files)[::2]] == [v["lines"] for v in values]
    assert len(java_rows(files)) == len(rows)


def test_versions_widen_the_columns(tmp_path, avro):
    one = framed(record("a.Order", id="int", old="string", sum="float"),
                 {"id": 1, "old": "x", "sum": 0.5})
    two = framed(record("b.Order", sum="double", new=array("int"), id="long"),
                 {"sum": 0.1, "new": [7], "id": 2**40})
    conflict = framed(record("Order", id="string"), {"id": "1"})
    other = framed(record("Refund", id="int"), {"id": 3})
    batches = [[None] * 3, [other, one, one], [one, two, conflict], [other, other, one]]
    values, flags = sum(batches, []), [*avro, "--rotate", 1]
    files = replay(tmp_path, values, *flags, per_batch=3, status=3)
    expected = {one: {"id": 1, "old": "x", "sum": 0.5, "new": None},
                two: {"id": 2**40, "old": None, "sum": 0.1, "new": [7]},
                conflict: dict.fromkeys(["id", "old", "sum", "new"]) | {"id__string": "1"}}
    expected = {data: {"id__string": None} | value for data, value in expected.items()}
    rows = by_duckdb(files)
    assert len(files) == len(batches)
    assert [row["value"] for row in rows] == [expected.get(value) for value in values]
    assert [row["value_bytes"] for row in rows] == [None if v in expected else v for v in values]
    assert [row["value_schema_id"] for row in rows] == [value and value[4] for value in values]
    assert rows[3]["value_error"] == 'the type is "Refund", but the columns are for "a.Order"'
    assert rows[8]["value_error"] is None
    for until, status in (3, 0), (6, 3), (9, 0), (12, 3):
        replay(tmp_path, values, *flags, "--until", until, to="steps", per_batch=3, status=status)
    assert contents(tmp_path / "steps") == contents(tmp_path / "out")


@pytest.mark.parametrize("columns", ["", "[", *(f'["NOTHING",0,0,"",""] [{it},"",""]' for it in [
    '"LIST",0,0', '"TIME",4,0', '"DECIMAL",0,0', '"DECIMAL",3,2', '"DECIMAL",0,39'])])
def test_damaged_columns_in_the_store(tmp_path, avro, columns):
    replay(tmp_path, [framed("int", 1)] * 2, *avro, "--until", 1)
    with sqlite3.connect(tmp_path / "out/krc.db") as store:
        store.execute("UPDATE files SET columns = ?, schema = NULL", [columns])
        store.execute("DROP TABLE topic_schemas")
    run = krc("replay", "-d", tmp_path / "logs", "--to", tmp_path / "out", "--format", "parquet",
              *avro, status=1)
    assert b'has invalid columns for "t"' in run.stderr


def test_unions_and_recursive_types(tmp_path, avro):
    schema = record("Node", label=["null", "int", "string"], next=["null", "Node"],
                    nothing=record("Empty"))
    last = {"label": None, "next": None, "nothing": {}}
    row, = by_duckdb(replay(tmp_path, [framed(schema, last | {"label": "a", "next": last})], *avro))
    assert row["value"]["label"] == {"int": None, "string": "a"}
    assert (json.loads(row["value"]["next"]), row["value"]["nothing"]) == (last, "{}")


def test_decimals_are_exact_or_bytes(tmp_path, avro):
    def decimal(unscaled, scale):
        schema = record("D", d=logical("bytes", "decimal", precision=60, scale=scale))
        return framed(schema, {"d": unscaled.to_bytes(20, "big", signed=True)})
    fit = [(10**38 - 1, 2), (1 - 10**38, 2), (-7, 0), (10**36 - 1, 0)]
    beyond = [decimal(*d) for d in [(10**38, 2), (-10**38, 2), (-10**36, 0), (2**150, 2)]]
    rows = by_pyarrow(replay(tmp_path, [decimal(*d) for d in fit] + beyond, *avro, status=3))
    assert [row["value"]["d"] for row in rows[:4]] == [Decimal(f"{n}E-{s}") for n, s in fit]
    assert [row["value_bytes"] for row in rows[4:]] == [*beyond[:2], None, beyond[3]]
    assert rows[6]["value"] == {"d": None, "d__decimal_38_0": -10**36}


@pytest.mark.parametrize("type, data, value", [
    ("string", "größe".encode(), "größe"), ("json", b'{"a": [1]}', '{"a":[1]}'),
    ("uuid", bytes(range(16)), UUID(bytes=bytes(range(16)))), ("i", b"\xff" * 4, -1),
    ("Q", b"\xff" * 8, 2**64 - 1), ("d", struct.pack(">d", 0.1), 0.1), ("bb", b"\1\2", "[1,2]")])
def test_types_without_a_schema(tmp_path, type, data, value):
    files = replay(tmp_path, [data, None, b"\xff"], "--decode", type, status=3)
    for judge in by_pyarrow, by_duckdb:
        assert [(r["value"], r["value_bytes"], bool(r["value_error"])) for r in judge(files)] == [
            (value, None, False), (None, None, False), (None, b"\xff", True)]


def test_a_stream_has_the_columns_of_both_ends(tmp_path, avro):
    first, middle, last = (framed(record("R", **{name: "int"}), {name: 1}) for name in "abc")
    write_log(tmp_path, [*map(Record, [first] * 2000 + [middle] + [last] * 2000)])
    properties = {"log.dirs": tmp_path, "decode.value": "avro", "schema.registry.url": avro[-1]}
    with pytest.raises(OSError, match="offset 2000 .*pass allow_loss=True"):
        pyarrow.table(read(properties, "t"))
    table = pyarrow.table(read(properties, "t", allow_loss=True))
    assert table["value"][1999:2002].to_pylist() == [
        {"a": 1, "c": None}, {"a": None, "c": None}, {"a": None, "c": 1}]
    assert table["value_bytes"].drop_null().to_pylist() == [middle]


def field_x(type, value):
    return framed(record("R", x=type, y="int"), {"x": value, "y": 7})


def evolve(work, avro, old, new):
    """A file for each record: old, new and old in one partition, and only new in another."""
    write_log(work / "logs", [Record(new)], "t-1")
    return replay(work, [old, new, old], *avro, "--rotate", 1, per_batch=1)


def select(what, files, how="union_by_name = true"):
    rows = connect().execute(f"SELECT {what} FROM read_parquet(?, {how})", [files]).fetchall()
    return [value for value, in rows]


def as_type(type):
    return f"schema = MAP {{'value': {{name: 'value', type: '{type}', default_value: NULL}}}}"


@pytest.mark.parametrize("precision, how", [
    (12, "union_by_name = true"), (38, as_type("STRUCT(x DECIMAL(38, 4))"))])
def test_a_new_scale_is_not_rounded(tmp_path, avro, precision, how):
    old, new = Decimal("-9999999999.25"), Decimal("1.2345")
    files = evolve(tmp_path, avro, field_x(decimal_type(precision, 2), old),
                   field_x(decimal_type(precision, 4), new))
    assert select("value.x", files, how) == [old, new, old, new]


@pytest.mark.parametrize("digits", [1, 9, 18, 19, 20, 37])
def test_a_decimal_beyond_its_precision_stays_bytes(tmp_path, avro, digits):
    fit, beyond = [0, 10**digits - 1, 1 - 10**digits], [10**digits, -10**digits, -2**127, 2**128]
    files = replay(tmp_path, [field_x(decimal_type(digits, 0), n.to_bytes(17, "big", signed=True))
                              for n in fit + beyond], *avro, status=3)
    for judge in by_pyarrow, by_duckdb, by_polars:
        assert [r["value"] and r["value"]["x"] for r in judge(files)] == fit + [None] * len(beyond)


@pytest.mark.parametrize("old, new, value", [
    (["null", "int"], ["null", "int", "string"], 2), ("string", ["int", "string"], "a"),
    (array("int"), ["int", array("int")], [2]), ("long", logical("long", "timestamp-millis"), 2),
    ("int", logical("int", "date"), 2)])
def test_partitions_that_begin_with_different_types(tmp_path, avro, old, new, value):
    files = evolve(tmp_path, avro, field_x(old, value), field_x(new, value))
    assert select("value.y", files, "union_by_name = false") == [7] * 4
    assert select("value.x", files, "union_by_name = false") == [
        value, value if isinstance(new, list) else None] * 2


def test_quiet_still_warns_of_a_value_without_a_column(tmp_path, avro):
    clock = logical("int", "time-millis")
    text = field_x(clock, -1)
    write_log(tmp_path / "logs", [*map(Record, [field_x(clock, 1)] * 3 + [text] * 2)])
    run = krc("replay", "-q", "-d", tmp_path / "logs", "--to", tmp_path / "out", "--format",
              "parquet", *avro, status=3)
    assert run.stderr == (b"krc: t: some rows have null in place of a field of their value: "
                          b"value_bytes has the data, and value_error says why\n")
    assert select("value_bytes", parquet_files(tmp_path / "out")) == [None] * 3 + [text] * 2
    said = krc("read", "-q", "-J", "-d", tmp_path / "logs", "--decode", "json", status=3).stderr
    assert b"5 values could not be decoded" in said


def test_a_name_changes_its_case(tmp_path, avro):
    old, new = (framed(record("R", **{name: type}), {name: value})
                for name, type, value in [("userId", "int", 1), ("userid", "long", 2**40)])
    assert select("value", evolve(tmp_path, avro, old, new)) == [
        {"userId": 1}, {"userId": 2**40}] * 2
    assert select("value.userid", replay(tmp_path / "both", [old, new], *avro)) == [1, 2**40]


def test_fields_that_differ_only_in_case(tmp_path, avro):
    old = framed(array(record("R", e="int")), [{"e": 1}])
    new = framed(array(record("R", E="int", e="int", e_1="int")), [{"E": 2, "e": 3, "e_1": 4}])
    expected = [[{"e": 1, "E_4001": None, "e_1": None}], [{"e": 3, "E_4001": 2, "e_1": 4}]]
    assert select("value", replay(tmp_path / "both", [old, new], *avro)) == expected
    assert select("value", evolve(tmp_path, avro, old, new)) == expected * 2


def test_a_registry_without_decode(tmp_path, avro):
    logs = write_log(tmp_path / "logs", [Record(framed("int", 1))])
    for command in ["read"], ["replay", "--to", tmp_path / "out"]:
        done = krc(*command, "-q", "-d", logs, *avro[2:], status=2)
        assert b"--registry has no effect" in done.stderr
    for flags in (avro, [*avro[2:], "-X", "decode.key=avro"],
                  ["-X", f"schema.registry.url={avro[3]}"]):
        assert krc("read", "-q", "-d", logs, *flags).stderr == b""
