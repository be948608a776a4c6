"""A topic's files are one table, and a failure stays within its field."""
import json
import random
import shutil
import sqlite3
from decimal import Decimal

import pyarrow.parquet
import pytest

import krc as library
from judges import assert_same_as_arrow, parquet_files, query, streamed, suggested
from logs import TIME, Record, contents, krc, sized, zigzag
from topics import (CARD, CASH, aliased, array, decimal_type, enveloped, field, logical, payments,
                    record)

FORMS = pytest.mark.parametrize("form", [[], ["--portable"]], ids=["exact", "portable"])
EACH = ("--rotate", 1)


def weights(topic):
    old, new = topic.avro(record("R", kg="int")), topic.avro(record("R", kg="double", n="string"))
    topic.write([None, old({"kg": 1})], [new({"kg": 2.4, "n": "x"})] * 2)
    return [None, {"kg": 1, "n": None}, *[{"kg": 2.4, "n": "x"}] * 2]


@FORMS
def test_partitions_share_their_columns(topic, form):
    expected = weights(topic)
    assert topic.replay("-q", *EACH, *form) == ""
    assert query(topic) == streamed(topic, bool(form)) == expected
    topic.replay(*EACH, *form, "--jobs", 2, to="jobs")
    topic.replay(*EACH, *form, "-t", "t:1", "--until", 1, to="steps")
    topic.avro(record("R", unused="int"))
    topic.replay(*EACH, *form, to="steps")
    assert contents(topic.out) == contents(topic.work / "steps") == contents(topic.work / "jobs")


@pytest.mark.parametrize("subject", ["t-R", "R"])
def test_subjects_by_the_name_of_the_record(topic, subject):
    topic.subject = subject
    expected = weights(topic)
    assert topic.replay("-q", *EACH, "-o", 1) == ""
    assert query(topic) == expected[1:3]


@pytest.mark.parametrize("status", [200, 403, 404, 501, 503])
def test_a_registry_that_does_not_list(topic, status):
    expected, answer = weights(topic), topic.registry.answer
    topic.registry.answer = lambda path, who: (status, {}) if "/subj" in path else answer(path, who)
    assert "their other versions are not known" in topic.replay()
    assert query(topic) == expected


def test_a_stream_has_the_columns_of_all_versions(topic):
    one, two = (topic.avro(record("R", **{name: "int"}))({name: 1}) for name in "ab")
    topic.write([one] * 2000 + [two] + [one] * 2000, per_batch=50)
    assert streamed(topic)[2000] == {"a": None, "b": 1}


@pytest.mark.parametrize("is_late, cents", [(False, "pay.Card.cents"), (True, "pay.cents")])
def test_a_record_becomes_a_union(topic, is_late, cents):
    old = topic.avro(record("R", pay=["null", CARD]))({"pay": {"cents": 1}})
    if is_late:
        topic.write([old]).replay()
    new = topic.avro(record("R", pay=[CASH, "null", CARD]))
    said = topic.write([old], [new({"pay": {"cents": 2}}), new({"pay": {"coins": 3}})]).replay("-q")
    assert bool(said) == is_late
    assert query(topic, f"value.{cents}, value.pay.Cash.coins", suggested(said)) == [
        (1, None), (2, None), (None, 3)]


@pytest.mark.parametrize("order", [1, -1])
def test_a_chain_of_aliases(topic, order):
    versions = [record("A", a="int"), aliased(record("B", b="int"), b=["a"]) | {"aliases": ["A"]},
                aliased(record("C", c="long"), c=["b"]) | {"aliases": ["B"]}]
    topic.write([topic.avro(it)(dict.fromkeys("abc", 7)) for it in versions][::order]).replay(*EACH)
    assert query(topic) == [{"c": 7}] * 3


def test_numbers_outrank_names(topic):
    old = topic.protobuf("message A { int32 a = 1; int32 b = 2; int32 c = 3; int32 d = 5; }")
    new = topic.protobuf("message A { int32 b = 1; int32 a = 2; string c = 4; string e = 5; }")
    both = field(1, 1) + field(2, 2)
    topic.write([old(both + field(3, 3))], [new(both + field(4, b"x"))]).replay(*EACH)
    assert query(topic) == [{"b": 1, "a": 2, "c_1": 3, "d": 0, "c": None, "e": None},
                            {"b": 1, "a": 2, "c_1": None, "d": None, "c": "x", "e": ""}]


def test_tombstones_get_the_outermost_message(topic):
    order = topic.protobuf("message Line { int32 n = 1; } message Order { Line line = 1; }")
    assert topic.write([None], [order(field(1, field(1, 5)), b"\2\2")]).replay("-q", *EACH) == ""
    assert query(topic, "value.line.n") == [None, 5]


def test_records_decide_a_conflict_of_versions(topic):
    _, used, wide, _ = (topic.avro(record("R", x=t)) for t in ("string", "int", "long", "boolean"))
    topic.avro(record("Other", y="int"))
    assert topic.write([used({"x": 1}), wide({"x": 2**40})]).replay("-q", *EACH) == ""
    assert query(topic) == [{"x": 1}, {"x": 2**40}]


MILLIS, MICROS, NANOS = (logical("long", f"timestamp-{it}") for it in ("millis", "micros", "nanos"))
LAST_MS = 253402300799000


def with_x(topic, type, value):
    return topic.avro(record("R", x=type))({"x": value})


@pytest.mark.parametrize("unused, used, value", [
    (decimal_type(65, 30), decimal_type(18, 2), Decimal(10**8)), ("double", "long", 2**53 + 1),
    (NANOS, MILLIS, LAST_MS), ("long", MILLIS, 1500), ("int", logical("int", "date"), 1),
    ("bytes", "string", "a"), (decimal_type(60, 50), decimal_type(9, 2), Decimal(1)),
    ("string", logical("string", "uuid"), "00000000-0000-0000-0000-000000000001"),
    (array("long"), array(MILLIS), [1]), ("boolean", "int", 1)], ids=range(10))
def test_an_unused_version_costs_nothing(topic, unused, used, value):
    """Whether it is older or newer, and whether or not most records have the field."""
    other = topic.avro(record("R", y="int"))({"y": 1})
    topic.subject = "unlisted"
    topic.write([with_x(topic, used, value)]).replay(to="alone")
    topic.subject = "t-value"
    topic.avro(record("R", x=unused))
    topic.write([with_x(topic, used, value), other, other])
    assert topic.replay("-q", to="older") == topic.replay("-q", *EACH, to="each") == ""
    topic.avro(record("R", x=used if unused == "double" else unused, y="int"))  # no promotion
    assert topic.replay("-q", to="newer") == ""
    alone, *seeded = (pyarrow.parquet.read_table(topic.work / to / "t").flatten()["value.x"][:1]
                      for to in ("alone", "older", "each", "newer"))
    assert seeded == [alone] * 3 and alone.null_count == 0


@pytest.mark.parametrize("versions, name, value", [
    ([record("R", kg="long"), record("R", kg="double")], "kg", 2**53 + 1),
    ([record("R", kg="int"), aliased(record("R", mass="int"), mass=["kg"])], "kg", 1),
    ([record("R", kg="long"), aliased(record("R", mass="float"), mass=["kg"])], "kg", 2**53 + 1),
    ([record("R", KG="int"), record("R", KG="int", kg="string")], "KG", 1)], ids=range(4))
@pytest.mark.parametrize("first", [[], [None]], ids=["records", "a tombstone first"])
def test_an_unused_version_takes_no_name_and_no_digits(topic, versions, name, value, first):
    used, _ = map(topic.avro, versions)
    assert topic.write([*first, used({name: value})]).replay("-q", *EACH) == ""
    for rows in query(topic), streamed(topic):
        assert (type(rows[-1][name]), rows[-1][name]) == (int, value)


def test_an_unused_version_of_protobuf_takes_no_name(topic):
    used = topic.protobuf("message A { int32 a = 1; int32 b = 2; }")
    topic.protobuf("message A { int32 renamed = 1; string b = 3; }")
    topic.write([used(field(1, 1) + field(2, 2))]).replay()
    assert query(topic) == streamed(topic) == [{"a": 1, "b": 2, "b_1": None}]


def test_a_version_that_comes_into_use_fills_the_same_column(topic):
    old = topic.avro(record("R", kg="int"))({"kg": 1})
    new = topic.avro(aliased(record("R", mass="int"), mass=["kg"]))({"mass": 2})
    topic.write([old]).replay("--portable", to="portable")
    topic.replay()
    assert topic.write([old, new]).replay("-q") == ""
    assert query(topic) == [{"kg": 1}, {"kg": 2}]
    assert pyarrow.parquet.read_table(topic.work / "portable/t")["value"].to_pylist() == [
        {"mass": 1}]


def test_the_end_of_a_long_partition_shows_what_is_used(topic):
    old, new = with_x(topic, "long", 1), with_x(topic, "double", 2.4)
    topic.write([old], [old] * 500 + [new], per_batch=50)
    assert topic.replay("-q", *EACH) == ""
    assert query(topic, "value.x") == [1] * 501 + [2.4]


def test_the_list_of_files_has_their_columns(topic):
    payments(topic).replay(*EACH)
    with sqlite3.connect(topic.out / "krc.db") as store:
        rows = store.execute("SELECT f.columns, s.columns FROM files f"
                             " JOIN file_schemas s ON id = schema").fetchall()
    assert len(rows) == 4 and all(own == shared and '"kg"' in own for own, shared in rows)


def test_unused_fields_leave_room(topic):
    topic.avro(record("R", **{f"f{i}": "int" for i in range(4000)}))
    assert topic.write([with_x(topic, "int", 1)]).replay("-q") == ""
    assert query(topic) == [{"x": 1}]


@pytest.mark.parametrize("order", [1, -1])
def test_a_long_is_promoted(topic, order):
    topic.write(*[[with_x(topic, "long", 1)], [with_x(topic, "double", 2.4)]][::order])
    assert topic.replay("-q", *EACH) == ""
    assert query(topic, "value.x") == [1, 2.4][::order]


@pytest.mark.parametrize("order", [1, -1])
@pytest.mark.parametrize("versions, expected", [
    (lambda t: [t.protobuf("message M {}")(b""), t.protobuf("message M { int32 x = 1; }")(b"\b\1")],
     [None, 1]),
    (lambda t: [t.avro(record("R"))({}), with_x(t, "int", 1)], [None, 1]),
    (lambda t: [with_x(t, record("Card"), {}), with_x(t, CARD, {"cents": 1})],
     [{"cents": None}, {"cents": 1}]),
    (lambda t: [with_x(t, "null", None), with_x(t, ["null", "int"], 1)], [None, 1])], ids=range(4))
def test_an_empty_version(topic, versions, expected, order):
    assert topic.write(versions(topic)[::order]).replay("-q", *EACH) == ""
    assert query(topic) == streamed(topic) == [{"x": x} for x in expected[::order]]


@FORMS
@pytest.mark.parametrize("type", [MILLIS, logical("int", "date"), logical("int", "time-millis")])
def test_a_later_version_drops_the_logical_type(topic, form, type):
    topic.write([old := with_x(topic, type, 1500)]).replay(*form)
    said = topic.write([old, with_x(topic, type["type"], 1500)]).replay("-q", *form)
    plain = "value.x__int32" if type["type"] == "int" else "value.x__int64"
    assert plain in said
    assert query(topic, f"value.x IS NULL, {plain}", suggested(said)) == [
        (False, None), (True, 1500)]


def test_the_unit_of_an_integer_is_not_guessed(topic):
    values = [with_x(topic, type, 1500) for type in (MILLIS, MICROS, "long")]
    topic.write(values).replay(*EACH)
    assert query(topic, "epoch_us(value.x), value.x__int64") == [
        (1500000, None), (1500, None), (None, 1500)]


def test_the_suggested_query_does_not_overflow(topic):
    topic.write([old := with_x(topic, MILLIS, LAST_MS)]).replay()
    said = topic.write([old, with_x(topic, NANOS, 10**9)]).replay()
    assert query(topic, "epoch_ms((value ->> 'x')::TIMESTAMPTZ)", suggested(said)) == [
        LAST_MS, 1000]


def test_a_struct_with_nulls_gains_a_struct(topic):
    topic.write(old := [None, with_x(topic, "int", 1)]).replay()
    new = topic.avro(record("R", x="int", pay=CARD))({"x": 2, "pay": {"cents": 3}})
    said = topic.write([*old, new]).replay("-q")
    source = suggested(said).replace("union_by_name = true", said.split("last argument with ")[1])
    assert query(topic, "value.x::INT, value.pay.cents::INT", source) == [
        (None, None), (1, None), (2, 3)]


def test_a_stored_column_keeps_its_name(topic):
    old = topic.avro(record("R", E="int"))({"E": 1})
    topic.write([old]).replay()
    said = topic.write([old, topic.avro(record("R", e="int", E="int"))({"e": 2, "E": 3})]).replay()
    assert query(topic, source=suggested(said)) == [{"E": 1, "e_1": None}, {"E": 3, "e_1": 2}]


def test_the_suggested_query_does_not_round(topic):
    values = []
    for scale, text in (2, "1.25"), (4, "1.2345"):
        values.append(topic.avro(record("R", x=decimal_type(38, scale)))({"x": Decimal(text)}))
        said = topic.write(values).replay()
    assert query(topic, "value.x::DECIMAL(9, 4)::VARCHAR", suggested(said)) == ["1.2500", "1.2345"]


@pytest.mark.parametrize("old, new, value", [
    (decimal_type(38, 8), decimal_type(38, 18), Decimal("12345678901.12345678")),
    ("long", "double", 2**53 + 1)])
def test_long_numbers_can_be_read_exactly(topic, old, new, value):
    values = []
    for type, number in (old, value), (new, value % 2):
        schema = record("R", a="int", x=array({"type": "map", "values": type}), end=type)
        values.append(topic.avro(schema)({"a": 1, "x": [{"k": number}], "end": number}))
        said = topic.write(values).replay("-q")
    source = f"FROM read_parquet('{topic.out}/t/*', {said.split('last argument with ')[1]})"
    rows = query(topic, "value.x[1]['k'], value.end", source)
    assert [[*map(Decimal, row)] for row in rows] == [[value] * 2, [value % 2] * 2]


def stray_and_usual(topic, type):
    if type == "json":
        return b'{"ping": 1}', enveloped(x=({"type": "int32"}, 7))
    return topic.avro(record("Test", y="int"))({"y": 1}), with_x(topic, "int", 7)


@pytest.mark.parametrize("type", ["avro", "json"])
@pytest.mark.parametrize("jobs", [1, 2])
def test_a_stray_first_record_is_outvoted(topic, type, jobs):
    stray, usual = stray_and_usual(topic, type)
    topic.write([stray], [usual] * 100, per_batch=100)
    topic.replay("--portable", *EACH, "--jobs", jobs, status=3)
    assert query(topic, "value.x", f"FROM '{parquet_files(topic.out)[1]}'") == [7] * 100


@pytest.mark.parametrize("type", ["avro", "json"])
def test_an_earlier_run_is_not_outvoted(topic, type):
    first, other = stray_and_usual(topic, type)
    topic.write([first]).replay("--portable", *EACH)
    topic.write([first], [first], [other] * 500, per_batch=500)
    said = topic.replay("--portable", *EACH, status=3 if type == "avro" else 0)  # JSON stays text
    assert "get no columns, because the archive began with another type" in said
    assert len({pyarrow.parquet.read_schema(it).field("value").type
                for it in parquet_files(topic.out)}) == 1


def test_a_recreated_topic_may_have_another_type(topic):
    for name, status in ("B", 0), ("C", 3):
        topic.write([topic.avro(record(name, **{name: "int"}))({name: 1})])
        (topic.logs / "t-0/partition.metadata").write_text(f"version: 0\ntopic_id: {name * 21}A")
        said = topic.replay("--new-history", status=status)
    assert {*query(topic, "value.B, value.C", suggested(said))} == {(1, None), (None, 1)}


def test_partitions_of_a_release_come_together(topic):
    """Its partitions have one record each of those below."""
    shutil.unpack_archive("tests/data/releases/a43ab9e3-columns.tar.xz", topic.out)
    said = payments(topic).replay()
    assert query(topic, "value.kg, value.pay.Card.cents, value.e, value.E_1", suggested(said)) == [
        (1, 5, 6, 7)] * 2 + [(2.4, 5, 6, 7)] * 2
    newest = [pyarrow.parquet.read_schema(file) for file in parquet_files(topic.out)[1::2]]
    assert newest[0] == newest[1]
    assert "change --portable" in topic.replay("--portable", status=1)


@pytest.mark.parametrize("sql", ["DELETE FROM file_schemas", "UPDATE topic_schemas SET version = 0",
                                 "UPDATE file_schemas SET columns = replace(columns, 'kg', 'lb')"])
def test_a_damaged_store(topic, sql):
    payments(topic).replay("--until", 1)
    with sqlite3.connect(topic.out / "krc.db") as store:
        store.execute(sql)
    assert "invalid row in the table" in topic.replay(status=1)


# ---- Failures

@FORMS
@pytest.mark.parametrize("type, bad, value, why", [
    (decimal_type(65, 30), sized((10**38).to_bytes(17, "big")), None, "does not fit"),
    (decimal_type(9, 2), sized(b""), None, "a decimal is empty"),
    (logical("long", "timestamp-millis"), zigzag(2**63 - 1), None, "does not fit"),
    (logical("int", "time-millis"), zigzag(-1), None, "does not fit"),
    (array("string"), b"\4\2\xff\2a\0", [None, "a"], "not valid UTF-8"),
    ({"type": "map", "values": array("int")}, b"\4\2k\2\2\0\2k\0\0", None, "a key twice"),
    ({"type": "map", "values": "int"}, b"\2\2\xff\2\0", None, "not valid UTF-8"),
    (["null", "R"], b"\2\2\0\2\xff", None, "not valid UTF-8")], ids=range(8))
def test_a_field_of_avro_fails(topic, form, type, bad, value, why):
    topic.type = "avro"
    frame = topic.registry.register("t-value", json.dumps(record("R", a="int", x=type, z="string")))
    data = frame + b"\2" + bad + b"\2z"
    topic.write([data, None, data])
    assert "null in place of a field" in topic.replay("-q", *form, status=3)
    for row in query(topic, "value, value_bytes, value_error")[::2]:
        assert row[:2] == ({"a": 1, "x": value, "z": "z"}, data)
        assert row[2].startswith("value.x: ") and why in row[2]
    assert_same_as_arrow(*parquet_files(topic.out), topic.logs, topic.decode + form)


@FORMS
@pytest.mark.parametrize("order", [1, -1], ids=["shortcut", "libprotobuf"])
def test_a_field_of_protobuf_fails(topic, form, order):
    a = topic.protobuf("""import "google/protobuf/any.proto";
        import "google/protobuf/timestamp.proto";
        message A { google.protobuf.Timestamp t = 1; google.protobuf.Any x = 2; int32 n = 3; }""")
    values = [a(b"".join([bad, field(3, 7)][::order])) for bad in [
        field(1, field(1, -62135596800)), field(2, field(1, b"x/B")), field(1, field(2, 1001))]]
    said = topic.write(values).replay(*form, status=3)
    assert ("value.t is a timestamp in nanoseconds, which Spark" in said) == (not form)
    assert query(topic, "value.n, value.x") == [(7, None)] * 3
    assert query(topic, "epoch_us(value.t::TIMESTAMPTZ), value_bytes") == (
        [(-62135596800 * 10**6, None), (None, values[1]), (1, values[2])] if form else
        [(None, values[0]), (None, values[1]), (1, None)])
    assert query(topic, "value_error")[1:] == [
        'value.x: an Any holds "x/B", which the schema does not import', None]


@FORMS
def test_no_record_fails_a_query_of_the_others(topic, form):
    cut, nanos = rb'{"s":"cut \ud83d"}', TIME * 10**6
    topic.write([rb'{"s":"\\ud83d\ud83d\ude00"}', Record(cut, timestamp=nanos), b"{}"], per_batch=3)
    topic.replay(*form, status=3)
    assert query(topic, "value ->> 's', value_bytes, epoch_ms(timestamp)") == [
        ("\\ud83d😀", None, TIME), (None, cut, None), (None, None, TIME)]
    assert query(topic, "timestamp_raw" if form else "timestamp_type") == (
        [None, nanos, None] if form else ["CreateTime", f"CreateTime:{nanos}", "CreateTime"])


def test_an_id_of_8_bytes_names_its_property(topic):
    topic.write([bytes(4) + topic.avro("int")(1)]).replay("-q", status=3)
    assert "needs decode.frame" in query(topic, "value_error")[0]
    shown = krc("read", "-qJ", "-d", topic.logs, *topic.decode, status=3).stdout
    assert b"needs decode.frame" in shown
    topic.registry.authorization = "secret"
    assert "needs decode.frame" in topic.replay("-q", to="refused", status=1)


# ---- The portable form

def test_an_archive_keeps_its_form(topic):
    logs = topic.write([b"1"]).logs
    library.replay({"log.dirs": logs, "decode.value": "json"}, "t", to=topic.out, format="parquet",
                   portable=True)
    assert 'columns.portable "true"' in topic.replay(status=1)
    topic.replay("-X", "columns.portable=true")
    assert b"add --format parquet" in krc("replay", "-d", logs, "--to", topic.work / "lines",
                                          "--portable", status=2).stderr


@pytest.mark.parametrize("type, values, bounds", [
    ("string", ["b", "é", "", "ab"], ("", "é")), ("string", ["b", "a"] * 9, ("a", "b")),
    ("string", ["€" * 30], ("€" * 21, "€" * 20 + "₭")),
    ("string", ["a" + "\x7f" * 70], ("a" + "\x7f" * 63, "b")),
    ("string", ["\U0010ffff" * 20], None), ("boolean", [True, False], (False, True)),
    ("float", [0.0, 1.5], (-0.0, 1.5)), ("double", [-0.0, -2.5, -1], (-2.5, 0.0)),
    ("double", [1, float("nan")], None),
    (decimal_type(5, 0), [*map(Decimal, (3, -1, 300, -2))], (Decimal(-2), Decimal(300)))])
def test_statistics(topic, type, values, bounds):
    topic.write([None, *map(topic.avro(["null", type]), values)]).replay("--portable")
    group = pyarrow.parquet.read_metadata(*parquet_files(topic.out)).row_group(0)
    found = group.column(10).statistics
    assert str((found.min, found.max) if found.has_min_max else None) == str(bounds)
    for i in range(group.num_columns):
        assert {*group.column(i).encodings} <= {"PLAIN", "RLE", "RLE_DICTIONARY"}


# ---- Wide and many schemas

def test_many_schemas_share_an_import(topic):
    text = "".join(f"message M{i} {{ optional int32 {'n' * 200} = 1; }}" for i in range(500))
    topic.registry.add(3, text, schemaType="PROTOBUF")
    topic.write([topic.protobuf(f'import "n3"; message A {{ M{i} m = 1; int32 f{i} = 2; }}', 3)(
        field(2, i)) for i in range(100)]).replay()
    assert query(topic, "value.f99") == [*range(100)]


def test_an_extension_stays_with_its_schema(topic):
    topic.type = "protobuf:registry"
    topic.registry.add(3, "message M { extensions 5 to 9; }", schemaType="PROTOBUF")
    topic.write([topic.registry.register(
        "t-value", f'import "n3"; message A {{ optional M m = 1; }} {more}', 3,
        schemaType="PROTOBUF") + b"\0" + field(1, field(5, 1))
        for more in ["extend M { optional int32 a = 5; }", "",
                     "extend M { optional bool b = 5; }"]])
    assert krc("read", "-d", topic.logs, *topic.decode, status=3).stdout.split() == [
        b'{"m":{"[a]":1}}', b'{"m":{}}', b'{"m":{"[b]":true}}']


def test_a_long_array_of_null_records(topic):
    wide = {f"f{i}": i for i in range(1000)}
    write = topic.avro(array(["null", record("W", **dict.fromkeys(wide, "int"))]))
    assert topic.write([write([None] * 50_000 + [wide])]).replay("-q") == ""
    file = pyarrow.parquet.ParquetFile(*parquet_files(topic.out))
    assert file.read(["value.list.element.f9"])[0].to_pylist() == [[None] * 50_000 + [{"f9": 9}]]


def test_a_recursive_message_with_many_fields(topic):
    wide = "".join(f"int64 f{i} = {i};" for i in range(2, 1000))
    write = topic.protobuf(f"message A {{ repeated A a = 1; {wide} }}")
    assert topic.write([write(field(1, field(2, 5)) * 5000)]).replay("-q") == ""
    assert query(topic, "value.a") == [['{"f2":"5"}'] * 5000]


@pytest.mark.parametrize("is_late", [False, True])
def test_late_records_make_tiny_files(topic, is_late):
    hours = random.Random(1).choices(range(20), k=200) if is_late else range(100)
    topic.write([Record(b"1", timestamp=TIME + hour * 3_600_000) for hour in hours], per_batch=30)
    said = topic.replay("-q", "--partition-by", "hour", *EACH)
    assert said.count("files are tiny") == said.count("with --partition-by day") == is_late
