"""What records become.  Objects are compared by their repr(), which also shows types and order."""

import contextlib
import ctypes
import doctest
import gc
import io
import json
import os
import pickle
import random
import subprocess
import sys
import tracemalloc
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import date
from decimal import Decimal, localcontext

import fastavro
import logs
import pytest
from google.protobuf import json_format
from krc.errors import DecodeError, StateError
from logs import Record, sized, write_log, zigzag
from messages import PROTO, All, fill
from random_avro import Schemas, branch_name
from topics import array, decimal_type, field, logical, of_debezium, record

SEEDS = int(os.environ.get("SEEDS") or 300)
ALL = f"bare-protobuf:{PROTO}/shop/all.proto:shop.All"


def frame_of(topic, schema):
    topic.type = "avro"
    return topic.registry.register("t-value", json.dumps(schema))


def samples(topic, seeds):
    """Yields a frame, the parsed schema and the data."""
    for seed in seeds:
        schema, make = Schemas(random.Random(seed)).any(4)
        if not isinstance(schema, list) and branch_name(schema) == "bytes":
            schema = record("R", it=schema)  # Confluent's frame has no length for plain bytes
        frame, parsed = frame_of(topic, schema), fastavro.parse_schema(schema)
        yield from ((frame, parsed, make()) for _ in range(10))


def by_fastavro(schema, data):
    return fastavro.schemaless_reader(io.BytesIO(data), schema)


def outcome(one):
    try:
        return repr(one.decoded_value())
    except DecodeError as error:
        assert (error.topic, error.partition, error.offset) == ("t", 0, one.offset)
        return None


def by_command(topic):
    printed = logs.krc("read", "-d", topic.logs, "-J", *topic.decode).stdout
    return [json.loads(line)["value"] for line in printed.splitlines()]


def test_fastavro_agrees(topic):
    cases = list(samples(topic, range(SEEDS)))
    batch = topic.batch([frame + data for frame, _, data in cases])
    with localcontext() as context:
        context.prec = 3  # the program's own context rounds nothing
        values = batch.decoded_values()
    for (_, schema, data), value, one in zip(cases, values, batch, strict=True):
        assert repr(value) == outcome(one) == repr(by_fastavro(schema, data)), (schema, data)


def test_c_gets_the_commands_json(topic):
    topic.write([frame + data for frame, _, data in samples(topic, range(40))], per_batch=100)
    assert [json.loads(text) for text, _, _ in topic.in_c()] == by_command(topic)


def test_a_uuid_is_like_any_other(topic):
    one = uuid.UUID(int=2**127 + 5)
    (ours,) = topic.batch([topic.avro(logical("string", "uuid"))(one)]).decoded_values()
    assert (ours, hash(ours), pickle.dumps(ours)) == (one, hash(one), pickle.dumps(one))


@pytest.mark.parametrize(
    "schema, data, theirs, ours",
    [
        ("int", b"\2\2", 1, None),
        ("int", zigzag(2**31), 2**31, None),
        ("boolean", b"\2", True, None),
        (["null", "int"], b"\1\2", 1, None),
        (decimal_type(2, 1), sized(b""), Decimal(0), None),
        (decimal_type(2, 1), sized(b"\x7b"), Decimal(12), "{'it': Decimal('12.3')}"),
    ],
)
def test_the_differences_that_the_reference_lists(topic, schema, data, theirs, ours):
    schema = record("R", it=schema)
    assert by_fastavro(schema, data) == {"it": theirs}
    assert outcome(topic.batch([frame_of(topic, schema) + data])[0]) == ours


LONG_SYMBOL = {"type": "enum", "name": "E", "symbols": ["S" * 10_000]}
BAD = {
    "years 1 to 9999": (logical("long", "timestamp-millis"), zigzag(-(2**63))),
    "2932897 is outside": (logical("int", "date"), zigzag(2932897)),
    "outside the day": (logical("int", "time-millis"), zigzag(86_400_000)),
    "UUID": (logical("string", "uuid"), sized(b"sixteen letters!")),
    "utf-8": ({"type": "map", "values": "null"}, b"\2" + sized(b"\xff") + b"\0"),
    "magnitude|too large": (logical("fixed", "duration", size=12) | {"name": "D"}, b"\xff" * 12),
    "too many values": (array("null"), zigzag(2**60)),
    "would be too large": (array(LONG_SYMBOL), zigzag(1000) + bytes(1001)),
    "nested 500 deep": (record("R", r="R"), b""),
    "ends too early": (record("R", a=array("int")), b"\4\2"),
}


@pytest.mark.parametrize("why", BAD)
def test_a_bad_record_is_an_error_and_never_none(topic, why):
    schema, data = BAD[why]
    batch = topic.batch([None, frame_of(topic, schema) + data, topic.avro("int")(7)])
    with pytest.raises(ValueError, match=f"^t-0: cannot decode the value at offset 1: .*({why})"):
        batch.decoded_values()
    assert [*map(outcome, batch)] == ["None", None, "7"]


def test_topics_types_and_versions(topic):
    """As columns of Arrow, all but the first would be null, or lack a field."""
    order, refund, newer = {"id": 1}, {"cents": 5}, {"id": 2, "note": "new"}
    first = topic.avro(record("Order", id="int"))(order)
    other = topic.avro(record("Refund", cents="int"))(refund)
    topic.write([first, other, topic.avro(record("Order", id="long", note="string"))(newer)])
    write_log(topic.logs, [Record(other), Record(first)], "u-0")
    batches = sorted(topic.batches("t", "u"), key=lambda batch: batch.topic)
    values = [value for batch in batches for value in batch.decoded_values()]
    assert values == [order, refund, newer, refund, order]


def test_keys_headers_and_passed_types(topic):
    data = topic.avro("string")("tea")
    in_header = Record(data[5:], b"[1]", headers=[(b"__value_schema_id", data[:5])])
    batch = topic.batch([in_header, Record(frame_of(topic, "bytes") + b"raw")], decode_key="json")
    assert batch.decoded_values() == ["tea", b"raw"]
    assert batch.decoded_keys() == [[1], None]
    assert batch.decoded_keys("string") == [batch[0].decoded_key(type="string"), None]
    with pytest.raises(DecodeError, match="the key at offset 0"):
        batch[0].decoded_key("q")
    assert topic.batch([Record(None, data)]).decoded_keys("avro") == ["tea"]
    assert topic.registry.asked[-1].endswith("?subject=t-key")


def test_connect_types(topic):
    values = [topic.avro(of_debezium("int", "Date"))(1)]
    assert topic.batch(values).decoded_values() == [1]
    assert topic.batch(values, decode_connect_types=True).decoded_values() == [date(1970, 1, 2)]


@pytest.mark.parametrize(
    "schema, first, last",
    [
        (of_debezium("int", "Date"), -719162, 2932896),
        (of_debezium("long", "MicroTime"), 0, 86_399_999_999),
        (of_debezium("long", "Timestamp"), -62135596800_000, 253402300799_999),
        (of_debezium("long", "MicroTimestamp"), -62135596800_000000, 253402300799_999999),
    ],
)
def test_a_time_of_connect_beyond_pythons_range_is_its_number(topic, schema, first, last):
    beyond = [first - 1, last + 1, 9223372036825200000 if schema["type"] == "long" else 2**31 - 1]
    values = [*map(topic.avro(schema), [first, last, *beyond])]
    least, most, *rest = topic.batch(values, decode_connect_types=True).decoded_values()
    assert least == least.min < most and rest == beyond


def test_a_huge_decimal_of_debezium_stays_as_it_was_written(topic):
    schema = record("io.debezium.data.VariableScaleDecimal", scale="int", value="bytes")
    numbers = [{"scale": s, "value": v} for s, v in [(1, b"\1"), (1001, b"\1"), (0, bytes(417))]]
    batch = topic.batch([*map(topic.avro(schema), numbers)], decode_connect_types=True)
    assert batch.decoded_values() == [Decimal("0.1"), *numbers[1:]]
    assert topic.in_c(decode_connect_types=True)[1][0] == '{"scale":1001,"value":"AQ=="}'


@pytest.mark.parametrize(
    "type, good, bad",
    [
        ("json", b' {"a": [1, 1.0, 1e400, "\\u00df", 123456789012345678901]}', b"NaN"),
        ("json", b"\0\0\0\0\7[null]", b"[" * 501 + b"]" * 501),
        ("json", b"null", b""),
        ("string", "größe".encode(), b"\xff"),
        ("uuid", bytes(range(16)), b"short"),
        ("Qf", b"\xff" * 8 + b"\x3d\xcc\xcc\xcd", b"short"),
        ("protobuf", b"\0\0\0\0\7\0\x08\1", b"short"),
    ],
)
def test_other_types_are_what_the_command_prints(topic, type, good, bad):
    topic.type = type
    (printed,) = by_command(topic.write([good]))
    assert [*map(outcome, topic.batch([good, bad], columns_portable=True))] == [repr(printed), None]
    assert topic.registry.asked == []


def with_integers(value):
    """Google prints 64-bit integers as strings.  No other string of the samples is a number."""
    if isinstance(value, dict):
        return {name: with_integers(member) for name, member in value.items()}
    if isinstance(value, list):
        return [*map(with_integers, value)]
    return int(value) if value in ("0", "7", str(-(2**63)), str(2**64 - 1)) else value


def test_googles_library_agrees(topic):
    topic.type, messages = ALL, [fill(random.Random(seed), All()) for seed in range(SEEDS)]
    how = {"preserving_proto_field_name": True, "always_print_fields_with_no_presence": True}
    values = topic.batch([message.SerializeToString() for message in messages]).decoded_values()
    for message, value, (text, _, _) in zip(messages, values, topic.in_c(), strict=True):
        assert value == json.loads(text) == with_integers(json_format.MessageToDict(message, **how))


def test_protobuf_from_the_registry(topic, caplog):
    framed = topic.protobuf("message M { int64 id = 1; optional int32 n = 2; }")
    batch = topic.batch([framed(b""), *[framed(field(1, 2**62) + field(9, 1))] * 2])
    assert batch.decoded_values() == [{"id": 0}, {"id": 2**62}, {"id": 2**62}]
    assert caplog.text.count("fields that their schema lacks") == 1


def damaged(rng, data):
    at = rng.randint(0, len(data))
    return data[:at] + rng.randbytes(rng.randrange(3)) + data[at + rng.choice([0, 1, 1, 10**6]) :]


def damaged_batch(topic, type):
    rng, topic.type = random.Random(1), type
    if type == "avro":
        cases = [(frame, data) for frame, _, data in samples(topic, range(60))]
    else:
        messages = [fill(rng, All()) for _ in range(100)]
        encode = All.SerializeToString
        if type == "json":
            messages, encode = map(json_format.MessageToJson, messages), str.encode
        cases = [(b"", encode(message)) for message in messages]
    return topic.batch([frame + damaged(rng, data) for frame, data in cases * 3])


@pytest.mark.parametrize("type", ["avro", "json", ALL])
def test_damaged_records_in_several_threads(topic, type):
    batch, interval = damaged_batch(topic, type), sys.getswitchinterval()
    sys.setswitchinterval(1e-5)
    with ThreadPoolExecutor(4) as pool:
        results = list(pool.map(lambda _: [*map(outcome, batch)], range(4)))
    sys.setswitchinterval(interval)
    assert results == [[*map(outcome, batch)]] * 4
    assert 0 < results[0].count(None) < len(batch)
    assert len(topic.registry.asked) == len(set(topic.registry.asked))
    for (text, error, data), value in zip(topic.in_c(), batch.value_bytes(), strict=True):
        assert (text, data) == (None, value) if error else text and data is None


def allocated_bytes():
    """ASan also counts the memory of libkrc."""
    gc.collect()
    sys._clear_internal_caches()  # they keep the names of methods that C has called
    with contextlib.suppress(AttributeError):
        return ctypes.CDLL(None)["__sanitizer_get_current_allocated_bytes"]()
    return tracemalloc.get_traced_memory()[0]


@pytest.mark.parametrize("type", ["avro", "json", ALL])
def test_nothing_leaks(topic, type):
    """Python's own caches settle after some rounds, but a leak grows in each."""
    batch, growth = damaged_batch(topic, type), []
    assert any([*map(outcome, batch)])
    tracemalloc.start()
    while len(growth) < 10 and min(growth, default=500) >= 500:
        before = allocated_bytes()
        assert not all([*map(outcome, batch)])
        with contextlib.suppress(DecodeError):
            batch.decoded_values()
        growth.append(allocated_bytes() - before)
    tracemalloc.stop()
    assert min(growth) < 500, growth


def test_the_guide():
    failed, tried = doctest.testfile("docs/consume/decode.md", module_relative=False)
    assert tried and not failed


def test_an_unpickled_batch_needs_a_type(topic):
    batch = pickle.loads(pickle.dumps(topic.batch([b"[1]"])))
    assert batch.decoded_values("json") == [[1]]
    with pytest.raises(StateError, match="unpickled"):
        batch.decoded_values()


@pytest.mark.skipif("asan" in logs.KRC, reason="a child process lacks ASan's runtime")
def test_a_plain_consumer_loads_none_of_this(topic):
    program = """if True:
        import krc, sys
        consumer = krc.Consumer({"log.dirs": sys.argv[1]})
        consumer.subscribe("t")
        assert consumer.poll().value_bytes() == [b"1"]
        print(*sys.modules, open("/proc/self/maps").read())"""
    command = sys.executable, "-S", "-c", program, topic.write([b"1"]).logs
    loaded = subprocess.check_output(command, text=True)
    assert not {"krc._decoding", "decimal", "uuid", "json"} & set(loaded.split())
    assert "libcurl" not in loaded and "protobuf" not in loaded
