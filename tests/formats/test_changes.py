"""A change of type loses no value and invents none."""

import json
import random
import resource
import sqlite3
from base64 import b64encode
from datetime import UTC, datetime
from decimal import Decimal

import pyarrow.parquet
import pytest
from judges import parquet_files, query, streamed, suggested
from logs import KRC, Record, contents, write_log
from topics import (CARD, array, decimal_type, enveloped, field, finer_times, logical, of_debezium,
                    record)

CONNECT = "org.apache.kafka.connect.data."
INT32, INT64, TEXT = ({"type": type} for type in ("int32", "int64", "string"))
MILLIS, NANOS = (logical("long", f"timestamp-{it}") for it in ("millis", "nanos"))
SECOND = datetime.fromtimestamp(1, UTC)
EACH = "--rotate", 1


def with_x(topic, type, value):
    return topic.avro(record("R", x=type))({"x": value})


def filled(row):
    return {name: value for name, value in row.items() if value is not None}


def unscaled(scale):
    parameters = {"scale": str(scale)}
    return {"type": "bytes", "connect.name": CONNECT + "Decimal", "connect.parameters": parameters}


@pytest.mark.parametrize("is_late", [False, True])
@pytest.mark.parametrize(
    "old, first, new, second, column",
    [
        ("int", 1, decimal_type(10, 2), Decimal("2.50"), "x__decimal_10_2"),
        ("int", 1, "string", "a", "x__string"),
        ("long", 1, MILLIS, SECOND, "x__timestamp_ms"),
        (MILLIS, SECOND, "long", 1, "x__int64"),
        ("string", "a", CARD, {"cents": 1}, "x__struct"),
        (CARD, {"cents": 1}, "boolean", True, "x__boolean"),
        (array("int"), [1], array("string"), ["a"], "x__list_string"),
        ("int", 1, {"type": "map", "values": array("int")}, {"k": [1]}, "x__map_list_int32"),
        (unscaled(2), b"\1", unscaled(4), b"\2", "x__bytes_scale_4"),
    ],
    ids=range(9),
)
def test_the_new_type_has_a_column(topic, is_late, old, first, new, second, column):
    values = [with_x(topic, old, first)] * 2
    if is_late:
        topic.write(values).replay()
    said = topic.write([*values, with_x(topic, new, second), values[0]]).replay(
        *EACH * (not is_late)
    )
    assert f"cannot hold are in value.{column}\n" in said
    expected = [{"x": first}] * 2 + [{column: second}, {"x": first}]
    assert [*map(filled, query(topic, source=suggested(said)))] == expected
    if old != MILLIS:  # if the first records have both, the field's own column is the integer
        assert [*map(filled, streamed(topic))] == expected
    assert query(topic, "value_error, value_bytes") == [(None, None)] * 4


def test_a_column_takes_what_it_can_hold(topic):
    big = 2**53 + 1
    long = topic.avro(record("R", x="long", l=array("long"), s="bytes", u=["int", "string"]))
    double = topic.avro(record("R", x="double", l=array("double"), s="string", u="int"))
    topic.subject = "unlisted"
    values = [double({"x": 0.5, "l": [], "s": "a", "u": 1})]
    values += [long({"x": 1, "l": [1, big], "s": b"\xff", "u": 2})]
    values += [long({"x": big, "l": [1, 2], "s": b"b", "u": "c"})]
    assert topic.write(values).replay("-q", *EACH) == ""
    assert [*map(filled, query(topic))][1:] == [
        {"x": 1, "l__list_int64": [1, big], "s__bytes": b"\xff", "u": {"int": 2, "string": None}},
        {"x__int64": big, "l": [1, 2], "s": "b", "u": {"int": None, "string": "c"}},
    ]


def test_a_later_union_and_fields_inside_it(topic):
    topic.subject = "unlisted"
    cards = [
        with_x(topic, ["int", record("Card", n=t)], {"n": n})
        for t, n in [("int", 2), ("string", "a")]
    ]
    topic.write([with_x(topic, "int", 1), *cards]).replay(*EACH)
    assert query(topic, "value.x, value.x__struct.Card") == [
        (1, None),
        (None, {"n": 2, "n__string": None}),
        (None, {"n": None, "n__string": "a"}),
    ]


def test_a_wider_column_needs_a_variant_for_earlier_schemas(topic):
    topic.subject = "unlisted"
    long, double = topic.avro(record("R", x="long")), with_x(topic, "double", 0.5)
    topic.write([long({"x": 1}), double, long({"x": 2**60 + 1}), *[None] * 100])
    topic.replay(*EACH, "-X", "columns.read.ahead=false")
    last = pyarrow.parquet.read_table(parquet_files(topic.out)[2])
    assert last["value"].to_pylist() == [{"x": None, "x__int64": 2**60 + 1}]


def test_nanoseconds_do_not_cost_far_dates(topic):
    topic.write([with_x(topic, NANOS, 1), with_x(topic, MILLIS, 253402300799000)]).replay()
    assert query(topic, "epoch_ms(value.x__timestamp_ms)") == [None, 253402300799000]


@pytest.mark.parametrize("subject", ["t-value", "unlisted"])
@pytest.mark.parametrize("flags", [[], EACH, ["--portable"]])
def test_undecoded_times_keep_their_units_apart(topic, subject, flags):
    topic.subject = subject
    topic.write(finer_times(topic)).replay(*flags)
    assert [*map(filled, query(topic))] == [{"at": 1000}] * 2 + [{"at__int64_timestamp_us": 10**6}]


def test_a_field_of_protobuf_changes_its_type(topic):
    old, new = (
        topic.protobuf(f"message A {{ optional {it} a = 1; }}") for it in ("int32", "string")
    )
    topic.write([old(field(1, 7)), new(field(1, b"x"))]).replay(*EACH)
    assert query(topic) == [{"a": 7, "a__string": None}, {"a": None, "a__string": "x"}]


def test_a_field_keeps_the_name_of_a_variant(topic):
    values = [enveloped(x=(INT32, 1)), enveloped(x=(TEXT, "a"), x__string=(TEXT, "own"))]
    topic.write(values).replay("--portable")
    assert query(topic)[1] == {"x": None, "x__string": "own", "x__string_1": "a"}


def test_variants_have_a_format_of_their_own(topic):
    def stored(to):
        with sqlite3.connect(topic.work / to / "krc.db") as store:
            return store.execute("SELECT columns FROM file_schemas").fetchone()[0]

    topic.write([one := enveloped(x=(INT32, 1))]).replay("--portable", to="plain")
    topic.write([one, enveloped(x=(TEXT, "a"))]).replay("--portable", "--until", 1)
    assert (stored("plain")[0], stored("out")[:2]) == ("[", "2\n")
    with sqlite3.connect(topic.out / "krc.db") as store:
        store.execute("UPDATE files SET columns = ?, schema = NULL", ["3" + stored("out")[1:]])
        store.execute("DROP TABLE topic_schemas")
    assert "a newer krc has stored the columns" in topic.replay("--portable", status=1)


# ---- All records decide


@pytest.mark.parametrize("jobs", [1, 2])
def test_a_field_in_the_middle_of_a_topic(topic, jobs):
    usual, rare = enveloped(a=(INT32, 1)), enveloped(a=(INT64, 2**40), b=(TEXT, "rare"))
    topic.write([usual] * 50, [usual] * 300 + [rare] + [usual] * 300, per_batch=50)
    assert topic.replay("-q", "--portable", *EACH, "--jobs", jobs) == ""
    assert query(topic)[350] == {"a": 2**40, "b": "rare"}
    said = topic.replay("-q", "--portable", *EACH, "-X", "columns.read.ahead=false", to="blind")
    assert query(topic, "value.b", suggested(said))[350] == "rare"


@pytest.mark.parametrize(
    "limit", [("--until", 100), ("-c", 100), ("--until", "@1700000000100"), ("-o", 400)]
)
def test_only_the_records_of_the_replay_are_read_ahead(topic, limit):
    usual, rare = enveloped(a=(INT32, 1)), enveloped(b=(TEXT, "rare"))
    values = [usual] * 300 + [rare] + [usual] * 300
    topic.write(
        [Record(it, timestamp=1700000000000 + i) for i, it in enumerate(values)], per_batch=50
    )
    topic.replay("--portable", *EACH, *limit)
    assert query(topic)[0] == {"a": 1}


def outbox(count):
    """As Debezium's outbox router, which derives the schema from each payload."""
    rng = random.Random(1)
    kinds = [(INT32, 1), (TEXT, "a"), (INT64, 2**40)]
    for _ in range(count):
        chosen = [i for i in range(20) if rng.random() < 0.5]
        yield {f"field{i}": rng.choice(kinds) if i < 2 else kinds[i % 3] for i in chosen}


def test_a_schema_follows_each_payload(topic):
    payloads = [*outbox(1000), {"late": ({"type": "array", "items": TEXT}, ["x"])}]
    topic.write([enveloped(**it) for it in payloads], per_batch=100)
    assert topic.replay("-q", "--portable", *EACH) == ""
    rows = [{k.split("__")[0]: v for k, v in filled(row).items()} for row in query(topic)]
    assert rows == [{name: value for name, (_, value) in it.items()} for it in payloads]
    assert streamed(topic, portable=True)[-1]["late"] == ["x"]
    topic.replay("--portable", *EACH, "--until", 500, to="steps")
    topic.replay("--portable", *EACH, to="steps")
    assert contents(topic.work / "steps") == contents(topic.out)


def test_memory_does_not_follow_the_number_of_schemas(topic):
    """They have 20 MB of text, and three times as much as shapes."""
    topic.write([enveloped(**it) for it in outbox(30_000)], per_batch=500)
    with open(KRC, "rb") as program:
        is_sanitized = b"__asan_init" in program.read()  # its shadow memory counts as data
    limit = (resource.RLIM_INFINITY if is_sanitized else 48 << 20,) * 2
    topic.replay(
        "--portable",
        "--rotate",
        "8MiB",
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_DATA, limit),
    )
    assert query(topic, "value_error") == [None] * 30_000


# ---- Kafka Connect


@pytest.mark.parametrize("flags", [[], ["--portable"], ["-X", "decode.connect.types=true"]])
@pytest.mark.parametrize("step", [1, -1])
def test_a_timestamp_of_the_same_unit_stays_in_its_column(topic, flags, step):
    topic.subject = "unlisted"
    types = of_debezium("long", "Timestamp"), MILLIS | {"connect.name": CONNECT + "Timestamp"}
    values = [with_x(topic, type, 1000) for type in types[::step]]
    topic.write(values[:1]).replay(*flags)
    topic.write(values).replay(*flags)
    old, new = (pyarrow.parquet.read_table(it)["value"][0] for it in parquet_files(topic.out))
    assert new["x"] == old["x"] and len(filled(new.as_py())) == 2


def test_a_decimal_that_gains_scale_stays_in_its_column_if_it_fits(topic):
    def price(scale, number):
        type = {"type": "bytes", "name": CONNECT + "Decimal", "parameters": {"scale": str(scale)}}
        return enveloped(x=(type, b64encode(number.to_bytes(16, signed=True)).decode()))

    numbers = 12300, 12345, -500, 0, 7 * 10**25, 1 - 10**25
    values = [price(2, 1), *(price(4, it) for it in numbers)]
    topic.write(values[:1]).replay("--portable")
    topic.write(values).replay("--portable")
    assert pyarrow.parquet.read_table(parquet_files(topic.out)[1])["value"].to_pylist() == [
        {"x": None if it % 100 else Decimal(it) / 10**4, "x__decimal_38_4": Decimal(it) / 10**4}
        for it in numbers
    ]


def test_the_converter_stops_sending_schemas(topic):
    price = {"type": "bytes", "name": CONNECT + "Decimal", "parameters": {"scale": "2"}}
    first = enveloped(id=(INT32, 1), price=(price, "BNI="), x=(INT64, 1))
    second = enveloped(id=(INT32, 2), x=(INT64 | {"name": CONNECT + "Timestamp"}, 1000))
    plain = [b'{"id":3,"price":"BNI="}', b'{"id":4,"x":1000}', b'{"ping":1}', b"null"]
    said = topic.write([first, second, *plain]).replay("-q", "--portable", *EACH, status=3)
    assert said.count("some values have no schema") == 1
    assert query(topic, "value.id, value.price, value_bytes, value_error")[2:] == [
        (3, Decimal("12.34"), plain[0], None),
        (4, None, plain[1], "value.x: it has no schema, and the field has had several types"),
        (None, None, plain[2], "the record has no schema, and no field of the columns"),
        (None, None, None, None),
    ]


def test_times_of_mysql_may_exceed_a_day(topic):
    type = INT64 | {"name": "io.debezium.time.MicroTime"}
    hours = [36 * 3600 * 10**6, -(838 * 3600 + 59 * 60 + 59) * 10**6, -1, 1]
    assert topic.write([enveloped(t=(type, it)) for it in hours]).replay("-q", "--portable") == ""
    assert query(topic, "value.t") == [
        "36:00:00.000000",
        "-838:59:59.000000",
        "-00:00:00.000001",
        "00:00:00.000001",
    ]


# ---- Null fields


def test_each_topic_has_a_finding_and_a_metric(topic):
    bad = enveloped(a=(INT32, "x"), b=(INT32, "y"))
    for name, values in {"t-0": [bad, bad], "u-0": [bad], "v-0": [enveloped(a=(INT32, 1))]}.items():
        write_log(topic.logs, [*map(Record, values)], name)
    metrics = topic.work / "metrics"
    said = topic.replay("-q", "--portable", "--log-format", "json", "--metrics-file", metrics,
                        status=3)
    found = sorted((it["finding"], it["topic"]) for it in map(json.loads, said.splitlines()))
    assert found == [("null-fields", "t"), ("null-fields", "u")]
    for name, count in ("t", 4), ("u", 2), ("v", 0):
        labels = f'reader="metrics",topic="{name}",partition="0"'
        assert f"krc_partition_null_fields_total{{{labels}}} {count}\n" in metrics.read_text()


def test_a_long_list_of_faults_says_what_it_leaves_out(topic):
    topic.write([enveloped(**{f"f{i}": (INT32, "x") for i in range(30)})])
    topic.replay("--portable", status=3)
    *named, rest = query(topic, "value_error")[0].split("; ")
    assert named == [f"value.f{i}: it is not an integer of 32 bits" for i in range(len(named))]
    assert rest == f"and {30 - len(named)} more"
