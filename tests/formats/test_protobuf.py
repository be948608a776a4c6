"""krc decodes Protobuf as Google's library for Python does."""
import base64
import json
import random
import shutil
import subprocess
from datetime import date, datetime, time, timezone

import pyarrow.parquet
import pytest
from confluent_kafka.schema_registry.common import protobuf as confluent
from google.protobuf import descriptor_pb2, descriptor_pool, message_factory

from judges import (assert_same_as_arrow, by_duckdb, by_polars, by_pyarrow, connect, java_rows,
                    parquet_files)
from logs import KRC, Record, krc, write_log
from messages import DESCRIPTOR_SET, PROTO, All, Order, canonical, fill
from registry import Registry
from topics import field

ALL = f"bare-protobuf:{PROTO}/shop/all.proto:shop.All"
FRAME = b"\0\0\0\0\7"


def read(work, values, type, *flags, status=0):
    write_log(work / "logs", [Record(value) for value in values])
    run = krc("read", "-d", work / "logs", "-J", "--decode", f"value={type}", *flags, status=status)
    return [*map(json.loads, run.stdout.splitlines())], run.stderr.decode()


def to_parquet(work, values, type, status=0):
    write_log(work / "logs", [Record(value) for value in values])
    krc("replay", "-d", work / "logs", "--to", work / "out", "--format", "parquet", "--decode",
        f"value={type}", status=status)
    return parquet_files(work / "out")


def by_registry(work, text, values, status=3):
    with Registry() as registry:
        registry.add(7, text, schemaType="PROTOBUF")
        rows, _ = read(work, [FRAME + v for v in values], "protobuf:registry", "-r", registry.url,
                       status=status)
    return [row.get("value", row.get("valueError")) for row in rows]


def nested(number, data):
    """A field of a message, whose number is below 16."""
    return bytes([number << 3 | 2]) + All(a_bytes=data).SerializeToString()[1:].ljust(1, b"\0")


@pytest.fixture(scope="module")
def samples():
    rng = random.Random(1)
    return [fill(rng, All()) for _ in range(1000)]


@pytest.mark.parametrize("type, frame", [
    (ALL, b""), (f"protobuf:{PROTO}/shop/all.proto", FRAME + b"\0"),
    (f"protobuf:{DESCRIPTOR_SET}", FRAME + b"\2\0")])
def test_canonical_json(tmp_path, samples, type, frame):
    rows, _ = read(tmp_path, [frame + message.SerializeToString() for message in samples], type)
    for row, message in zip(rows, samples, strict=True):
        assert row.get("value", row) == canonical(message)


def test_damaged_messages_are_decoded_or_kept(tmp_path, samples):
    rng, values = random.Random(1), []
    for message in samples * 10:
        data = bytearray(message.SerializeToString(deterministic=True))
        data[rng.randrange(len(data))] = rng.randrange(256)
        values.append(bytes(data))
    rows, said = read(tmp_path, values, ALL, status=3)
    failed = [(row, data) for row, data in zip(rows, values, strict=True) if "valueError" in row]
    assert 1000 < len(failed) < 9000 and f"{len(failed)} values could not be decoded" in said
    assert all(base64.b64decode(row["valueBase64"]) == data for row, data in failed)
    assert "libprotobuf" not in said
    assert len(by_duckdb(to_parquet(tmp_path, values, ALL, status=3))) == len(values)


def test_columns(tmp_path, samples):
    files = to_parquet(tmp_path, [message.SerializeToString() for message in samples], ALL)
    assert_same_as_arrow(files[0], tmp_path / "logs", ["--decode", f"value={ALL}"])
    for row, message in zip(by_duckdb(files), samples, strict=True):
        value = row["value"]
        for name in "a_int64", "a_uint64", "a_uint32", "a_string", "a_bytes", "a_bool", "numbers":
            assert value[name] == getattr(message, name)
        assert value["by_text"] == dict(message.by_text)
        assert value["colour"] == {0: "NONE", 1: "RED", 77: "77"}[message.colour]
        for name in "maybe", "left", "right", "wrapped", "time", "legacy":
            assert (value[name] is not None) == message.HasField(name)
        for name in "next", "any", "struct":
            assert json.loads(value[name] or "null") == canonical(message).get(name)


def unusual_encodings(cleared):
    """Sound, repeated and damaged messages, without the fields in `cleared`."""
    rng, values = random.Random(2), []
    for _ in range(2000):
        message = fill(rng, All())
        for name in cleared:
            part = message
            while part is not None:
                part.ClearField(name)
                part = part.next if part.HasField("next") else None
        data = message.SerializeToString()
        values += [data, data * 2, data + All(right={"count": 1}).SerializeToString()]
        for at in rng.choices(range(len(data)), k=4):
            values.append(data[:at] + rng.randbytes(1) + data[at + 1:])
            values.append(data[:at] + bytes([data[at] ^ 1 << rng.randrange(8)]) + data[at + 1:])
        start, end = sorted(rng.choices(range(len(data)), k=2))
        values += [data[:end], data[:start] + data[end:], data[:end] + data[start:],
                   data[:end] + rng.choice([b"\x80", b"\xff"]) * rng.randint(1, 10) + data[end:]]
    return values


def test_the_shortcut_to_json_agrees_with_libprotobuf(tmp_path):
    """An unknown field in front leaves the whole message to libprotobuf."""
    values = unusual_encodings(cleared=[])
    rows, _ = read(tmp_path, values + [b"\xf8\x07\x01" + data for data in values], ALL, status=3)
    shown = [row.get("valueError") or json.dumps(row["value"]) for row in rows]
    assert len(values) / 4 < sum("valueError" in row for row in rows) < 1.5 * len(values)
    assert shown[:len(values)] == shown[len(values):]


def test_entries_of_maps_count_as_levels(tmp_path):
    """The innermost message has an unknown field, or none."""
    values = []
    for data in b"", b"\x10\x01":
        for level in range(1, 53):
            data = field(1, field(1, b"k") + field(2, data))
            values += [b"\0" + data] * (level >= 49)
    shown = by_registry(tmp_path, 'syntax = "proto3"; message A { map<string, A> a = 1; }', values)
    assert [it == "the data is not a valid A" for it in shown] == [False, False, True, True] * 2


def test_the_shortcut_agrees_with_libprotobuf(tmp_path):
    """An unknown field in front leaves the whole message to libprotobuf."""
    values = unusual_encodings(cleared=["by_text", "by_number", "by_flag", "struct", "any"])
    files = to_parquet(tmp_path, values + [b"\xf8\x07\x01" + data for data in values], ALL, 3)
    rows = connect().execute("SELECT value::VARCHAR, value_error FROM read_parquet(?)",
                             [files]).fetchall()
    assert sum(value is None for value, _ in rows) < len(values)
    for (short, why), (long, _) in zip(rows[:len(values)], rows[len(values):], strict=True):
        assert short == long or (long is None and "not valid UTF-8" in why)  # only that field fails


@pytest.mark.parametrize("old, new, column", [
    ("uint32", "uint64", "uint64"), ("uint64", "uint32", "uint64"), ("uint32", "int32", "int64"),
    ("int64", "uint64", "decimal128(20, 0)"), ("uint64", "int32", "decimal128(20, 0)")])
def test_integers_widen(tmp_path, old, new, column):
    extremes = {"int32": -2**31, "uint32": 2**32 - 1, "int64": -2**63, "uint64": 2**64 - 1}
    records = []
    with Registry() as registry:
        for id, type in enumerate([old, new, old], 1):
            registry.add(id, f'syntax = "proto3"; message A {{ {type} n = 1; }}',
                         schemaType="PROTOBUF")
            varint = All(**{f"a_{type}": extremes[type]}).SerializeToString()[1:]
            records.append(Record(id.to_bytes(5, "big") + b"\0\x08" + varint))
            krc("replay", "-d", write_log(tmp_path / "logs", records, per_batch=1), "--to",
                tmp_path / "out", "--format", "parquet", "--decode", "value=protobuf:registry",
                "-r", registry.url)
    files = parquet_files(tmp_path / "out")
    assert [row["value"] for row in by_duckdb(files)] == [
        {"n": extremes[type]} for type in (old, new, old)]
    assert str(pyarrow.parquet.read_schema(files[2]).field("value").type[0].type) == column


def test_a_file_of_tombstones_has_the_columns_of_the_others(tmp_path):
    write_log(tmp_path / "logs", [Record(FRAME + b"\0\x08\1")], "t-1")
    rows = by_polars(to_parquet(tmp_path, [None], f"protobuf:{PROTO}/shop/order.proto"))
    assert [row["value"] and row["value"]["order_id"] for row in rows] == [None, 1]


def test_logical_columns(tmp_path):
    (tmp_path / "a.proto").write_text("""syntax = "proto3";
        import "google/type/date.proto"; import "google/type/timeofday.proto";
        import "confluent/type/decimal.proto"; import "confluent/meta.proto";
        import "google/protobuf/timestamp.proto";
        message A { google.type.Date day = 1; google.type.TimeOfDay clock = 2;
          confluent.type.Decimal price = 3 [(confluent.field_meta) = { doc: "net" }];
          google.protobuf.Timestamp at = 4 [debug_redact = true]; }""")
    good = (nested(1, b"\x08\xe8\x0f\x10\x02\x18\x1d") + nested(2, b"\x08\x17\x18\x3b") +
            nested(3, b"\x0a\x02\x04\xd2\x18\x02") + nested(4, b"\x08\x01\x10\xe8\x07"))
    bad = [nested(1, b"\x08\xe7\x0f\x10\x02\x18\x1d"), nested(4, b"\x08\xff\xff\xff\xff\x7f")]
    files = to_parquet(tmp_path, [good, *bad], f"bare-protobuf:{tmp_path}/a.proto:A", 3)
    rows = by_pyarrow(files)
    assert rows[0]["value"] == {"day": date(2024, 2, 29), "clock": time(23, 0, 59),
                                "price": "12.34",
                                "at": datetime(1970, 1, 1, 0, 0, 1, 1, timezone.utc)}
    assert [row["value_bytes"] for row in rows] == [None, *bad]
    assert java_rows(files)[0]["value"]["at"] == 1_000_001_000


def test_files_that_registries_do_not_store(tmp_path):
    files = []
    confluent._init_pool(type("Pool", (), {"AddSerializedFile": files.append}))
    for file in map(descriptor_pb2.FileDescriptorProto.FromString, files):
        if "/type/" not in file.name or not file.message_type:
            continue
        name, rng = f"{file.package}.{file.message_type[0].name}", random.Random(1)
        new = message_factory.GetMessageClass(descriptor_pool.Default().FindMessageTypeByName(name))
        messages = [fill(rng, new()) for _ in range(30)]
        assert [{"a": canonical(message)} for message in messages] == by_registry(
            tmp_path, f'syntax = "proto3"; import "{file.name}"; message A {{ {name} a = 1; }}',
            [b"\0" + nested(1, message.SerializeToString()) for message in messages], status=0)


def test_unknown_fields_are_reported_and_kept(tmp_path):
    data = All(a_int32=1).SerializeToString() + b"\xf8\x07\x01"
    rows, said = read(tmp_path, [data], ALL, status=3)
    assert rows[0]["value"] == {"a_int32": 1} and "their schema does not declare" in said
    row, = by_duckdb(to_parquet(tmp_path, [data], ALL, 3))
    assert (row["value"]["a_int32"], row["value_bytes"]) == (1, data)


def test_indexes_count_the_messages_in_a_registrys_text(tmp_path):
    text = 'syntax = "proto3"; message A { %s message B { int32 b = 1; } }'
    spelt_out = """repeated MEntry m = 1;
        message MEntry { option map_entry = true; string key = 1; int32 value = 2; }"""
    values = [b"\4\0\0\x08\5", b"\4\0\2\x08\5", b"\0" + nested(1, b"\x0a\1k\x10\1")]
    none = "the schema has no message at the record's message indexes"
    assert by_registry(tmp_path, text % "map<string, int32> m = 1;", values) == [
        {"b": 5}, none, {"m": {"k": 1}}]
    assert by_registry(tmp_path, text % spelt_out, values) == [none, {"b": 5}, {"m": {"k": 1}}]


def test_a_descriptor_in_the_registry(tmp_path):
    text = base64.b64encode(Order().customer.DESCRIPTOR.file.serialized_pb).decode()
    assert by_registry(tmp_path, text, [b"\0\x0a\1a"], status=0) == [{"name": "a"}]


@pytest.mark.parametrize("text, why", [
    ('\nedition = "2023"; message A {}', "knows proto2 and proto3, cannot read the schema, line 2"),
    ('import "b.proto"; message A { optional B b = 1; }', 'The import "b.proto" was not found'),
    ("message A {" * 100_000, "nested more than 32 deep"),
    ("".join(f"message A{i} {{ optional A{i + 1} a = 1; }}" for i in range(30_000)) +
     "message A30000 {}", "more than 2000 messages"),
    ("message A {}" * 2001 + "which is not parsed", "more than 2000 messages")], ids=range(5))
def test_schemas_that_cannot_be_read(tmp_path, text, why):
    error, = by_registry(tmp_path, text, [b"\0"])
    assert error.startswith("cannot use schema 7: ") and why in error


def test_a_file_that_is_too_large(tmp_path):
    (path := tmp_path / "a.proto").write_text("message A {}" + " " * 2**24)
    logs = write_log(tmp_path / "logs", [Record(b"")])
    result = krc("read", "-d", logs, "--decode", f"value=bare-protobuf:{path}:A", status=None)
    assert b"a.proto has more than 16 MiB" in result.stderr


def test_limits_of_depth_and_size(tmp_path):
    wide = "".join(f"int64 f{i} = {i};" for i in range(3, 1000))
    text = f"""syntax = "proto3"; import "google/protobuf/any.proto";
        message A {{ repeated A a = 1; google.protobuf.Any any = 2; {wide} }}"""
    deep = packed = b""
    for _ in range(200):
        deep = nested(1, nested(15, bytes(100)) + deep)
        packed = nested(1, b"x/google.protobuf.Any") + nested(2, packed)
    swollen = field(2000, 1) + nested(1, b"") * 400_000  # libprotobuf gets it, for its first field
    values = [deep, nested(2, packed), swollen, nested(2, nested(1, b"x/B"))]
    assert by_registry(tmp_path, text, [b"\0" + value for value in values]) == [
        "the data is not a valid A", "messages are nested too deep",
        "the data has too many values for its size",
        'an Any holds "x/B", which the schema does not import']


def test_a_replay_remembers_its_schema(tmp_path):
    logs, text = write_log(tmp_path / "logs", [Record(b"")]), "message A { optional bool a = 1; }"
    for name, schema, status in [("a", text, 0), ("b", f"\ufeff// moved\r\n{text}", 0),
                                 ("c", text.replace("1", "2"), 1)]:
        (tmp_path / name).write_text(schema)
        krc("replay", "-d", logs, "--to", tmp_path / "out", "--decode",
            f"bare-protobuf:{tmp_path / name}:A", status=status)


@pytest.mark.parametrize("type, status, why", [
    ("protobuf", 0, "use protobuf:registry"), ("protobuf:registry", 2, "--registry"),
    ("protobuf:none.proto", 1, "No such file"), ("protobuf:README.md", 2, "README.md, line 1"),
    (ALL.replace("shop.All", "All"), 2, "use its full name"),
    (ALL.replace(":shop.All", ""), 2, "needs a message")])
def test_mistakes(tmp_path, type, status, why):
    assert why in read(tmp_path, [FRAME + b"\0"], type, status=status)[1]


def test_an_installed_command_finds_its_module(tmp_path):
    for directory in "bin", "libexec/krc":
        (tmp_path / directory).mkdir(parents=True)
    shutil.copy(KRC, tmp_path / "bin")
    shutil.copy(f"{KRC}-protobuf.so", tmp_path / "libexec/krc")
    logs = write_log(tmp_path / "logs", [Record(b"\x18\1")])
    assert subprocess.check_output(["krc", "read", "-d", logs, "--decode", ALL],
                                   env={"PATH": f"{tmp_path}/bin"}) == b'{"a_int32":1}\n'
