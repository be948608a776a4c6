"""The fast paths of the decoders and of the writer, on both sides of where they end."""
import json
import random
import struct

import pyarrow.parquet
import pytest

from judges import parquet_files, query, streamed
from logs import zigzag
from topics import array, record

FORMS = pytest.mark.parametrize("form", [[], ["--portable"]], ids=["exact", "portable"])


def value_chunk(topic):
    group = pyarrow.parquet.read_metadata(*parquet_files(topic.out)).row_group(0)
    return next(it for it in map(group.column, range(group.num_columns))
                if it.path_in_schema == "value")


@FORMS
@pytest.mark.parametrize("width", [3, 63, 64, 65, 200])
def test_runs_of_fields_in_avro(topic, form, width):
    rng = random.Random(width)

    def integer(bits):
        return rng.choice([-1, 1]) * rng.getrandbits(bits if rng.random() < 0.02 else 20)

    def text():
        return rng.choice(["", "é", "a" * 63] * 20 + ["a" * 64])
    kinds = [("int", lambda: integer(31)), ("long", lambda: integer(63)), ("double", rng.random),
             ("string", text), (["null", "string"], lambda: rng.choice([None, text()])),
             (["long", "null"], lambda: rng.choice([None, integer(56)]))]
    fields = {f"f{i}": rng.choice(kinds) for i in range(width)}
    if width > 100:
        fields |= {"f70": (array("int"), lambda: [1]), "f73": ("boolean", lambda: True)}
    types = [(name, it[0]) for name, it in fields.items()]
    writers = [topic.avro(record("R", **dict(order))) for order in (types, types[::-1])]
    values = [{name: it[1]() for name, it in fields.items()} for _ in range(300)]
    assert topic.write([rng.choice(writers)(it) for it in values]).replay("-q", *form) == ""
    assert query(topic) == streamed(topic, bool(form)) == values


def test_damage_inside_a_run_of_avro(topic):
    topic.type, schema = "avro", record("R", a="int", b=["null", "int"], c="string", d="string")
    frame, tail = topic.registry.register("t-value", json.dumps(schema)), b"\x14" + b"z" * 10
    invalid = [b"\2" + zigzag(2**31) + b"\0", b"\4\0", b"\1\0", b"\0\x7e", b"\0\1"]
    records = [frame + b"\2" + it + tail for it in [*invalid, b"\0\2\xff", b"\x82\0\2\2c"]]
    topic.write(records).replay(status=3)
    assert query(topic, "value, value_bytes") == [(None, it) for it in records[:5]] + [
        ({"a": 1, "b": None, "c": None, "d": "z" * 10}, records[5]),
        ({"a": 1, "b": 1, "c": "c", "d": "z" * 10}, None)]


def test_runs_of_members_in_json(topic):
    rng = random.Random(1)
    tokens = {"integer": ["0", "-0", "-7", "01", "1e3", "1E3", "2.0", "9" * 18, "9" * 19, "null",
                          str(2**63 - 1), str(2**64 + 1), '"1"', "1 2", ""],
              "string": ['""', r'"a\"b"', r'"\u00e9"', '"é"', '"\t"', '"open', "null", "1"]}
    usual = {"integer": "12", "string": '"a longer text"'}
    fields = {f"f{i}": rng.choice([*tokens]) for i in range(70)}
    write = topic.json({"properties": {name: {"type": type} for name, type in fields.items()}})

    def text():
        names = [rng.choice([*fields]) if rng.random() < 0.01 else name for name in fields]
        members = (f'"{name}"{rng.choice([":", " : "])}' + (
            rng.choice(tokens[fields[name]]) if rng.random() < 0.02 else usual[fields[name]])
            for name in names)
        return "{" + rng.choice([",", " ,\n"]).join(members) + "}"

    def fitting(value, type):
        if type == "string":
            return value if isinstance(value, str) else None
        return value if isinstance(value, int | float) and value < 2**63 else None
    texts = [text() for _ in range(1000)]
    topic.write([write(it.encode()) for it in texts], per_batch=100).replay("--portable", status=3)
    for it, row in zip(texts, query(topic), strict=True):
        try:
            value = json.loads(it)
        except ValueError:
            value = None
        assert row == (value and {n: fitting(value.get(n), t) for n, t in fields.items()}), it


@pytest.mark.parametrize("type", ["int", "long", "float", "double"])
@pytest.mark.parametrize("different, has_dictionary", [(1, True), (100, True), (101, False)])
def test_few_numbers_get_a_dictionary(topic, type, different, has_dictionary):
    values = [i % different - 50 for i in range(1600)]
    topic.write(map(topic.avro(type), values), per_batch=100).replay("--portable")
    chunk = value_chunk(topic)
    assert query(topic) == values and chunk.has_dictionary_page == has_dictionary
    assert (chunk.statistics.min, chunk.statistics.max) == (-50, different - 51)


@FORMS
def test_a_dictionary_keeps_every_bit_of_a_double(topic, form):
    values = [0.0, -0.0, float("nan"), float("-inf"), 5e-324] * 100
    topic.write(map(topic.avro("double"), values), per_batch=100).replay(*form)
    assert value_chunk(topic).has_dictionary_page
    assert struct.pack("500d", *query(topic)) == struct.pack("500d", *values)


def test_a_dictionary_tells_similar_bytes_apart(topic):
    values = [bytes(at == one for at in range(n)) for n in range(20) for one in range(n + 1)] * 3
    topic.write(map(topic.avro(["null", "bytes"]), values), per_batch=100).replay()
    assert query(topic) == values and value_chunk(topic).has_dictionary_page


@pytest.mark.parametrize("prefix", ["", "seven..", "eight..."])
def test_bounds_of_strings_that_begin_alike(topic, prefix):
    rng = random.Random(1)
    values = [prefix + "".join(rng.choices("\0aé", k=rng.randint(6, 12))) for _ in range(3000)]
    topic.write(map(topic.avro("string"), values), per_batch=100).replay("--portable")
    found = value_chunk(topic).statistics
    assert (found.min, found.max) == (min(values), max(values))
