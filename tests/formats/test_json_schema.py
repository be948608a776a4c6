"""Each field that a JSON Schema declares gets a column, or a note that names it."""

import json
import os
import re
import struct
from decimal import Decimal
from pathlib import Path

import pytest
from judges import query, streamed
from logs import krc

MODELS = json.loads(Path(os.environ.get("MODELS", "tests/data/decode/pydantic.json")).read_text())
INTEGER, STRING = {"type": "integer"}, {"type": "string"}


def object_of(**properties):
    return {"type": "object", "properties": properties}


A, B = object_of(a=INTEGER), object_of(b=STRING)


def in_file(topic, schema, name="main.json"):
    (topic.work / name).write_text(json.dumps(schema))
    topic.type = f"json:{topic.work}/main.json"
    return lambda value: json.dumps(value).encode()


def omitted(said):
    lists = re.findall(r"get no columns: (.*); their data", said)
    return [name for names in lists for name in names.split(", ")]


@pytest.fixture(params=["file", "registry"])
def declare(request, topic):
    return topic.json if request.param == "registry" else lambda schema: in_file(topic, schema)


@pytest.mark.parametrize(
    "more",
    [
        {"oneOf": [A, B]},
        {"anyOf": [A, {"allOf": [{"$ref": "#/$defs/b"}]}], "$defs": {"b": B}},
        {"if": {"properties": {"id": {"const": 1}}}, "then": A, "else": B},
        {"allOf": [{"if": A, "then": B}]},
        {"dependentSchemas": {"id": A}, "dependencies": {"a": B, "b": ["a"]}},
        {"allOf": [{"title": str(n)} for n in range(40)] + [A, B]},
    ],
    ids=range(6),
)
def test_fields_beside_properties(topic, declare, more):
    value = {"id": 1, "a": 2, "b": "x"}
    assert (
        topic.write([declare(object_of(id=INTEGER) | more)(value)]).replay("-q", "--portable") == ""
    )
    assert query(topic, "value, value_bytes") == [(value, None)]


@pytest.mark.parametrize("choice", [{"oneOf": [A, B]}, {"type": "object", "anyOf": [A, B]}])
def test_a_choice_stays_text_and_has_a_twin(topic, declare, choice):
    items, members = {"type": "array", "items": choice}, {"additionalProperties": choice}
    write = declare(object_of(x=choice, n=INTEGER, l=items, m=members | {"type": "object"}))
    topic.write([write({"x": {"a": 1}, "n": 2, "l": [{"b": "x"}, 3], "m": {"k": {"a": 4}}})])
    assert topic.replay("-q", "--portable") == ""
    assert streamed(topic, portable=True) == query(topic)
    assert query(topic) == [
        {"x": '{"a":1}', "n": 2, "l": ['{"b":"x"}', "3"], "m": {"k": '{"a":4}'}}
        | {"x__struct": {"a": 1, "b": None}, "l__list_struct": [{"a": None, "b": "x"}, None]}
        | {"m__map_struct": {"k": {"a": 4, "b": None}}}
    ]


def test_typed_additional_properties_are_a_map(topic, declare):
    more = "additionalProperties"
    write = declare(object_of(x=A | {more: INTEGER}, c={"oneOf": [A, B]}) | {more: B})
    first = {"é": {"b": "y"}, "x": {"k": 2, "a": 1, "l": "no integer"}, "c": {"a": 3}, "z": None}
    assert topic.write([write(first), write({"x": {"a": 4}})]).replay("-q", "--portable") == ""
    assert query(topic, f"value.x, value.c__struct.a, value.{more}, value_bytes") == [
        ({"a": 1, more: {"k": 2, "l": None}}, 3, {"é": {"b": "y"}, "z": None}, write(first)),
        ({"a": 4, more: None}, None, None, None),
    ]
    assert streamed(topic, portable=True) == query(topic)


def test_choices_give_one_field_all_their_types(topic, declare):
    one = object_of(kind={"const": "a"}, n=INTEGER, any=INTEGER, o=A)
    other = object_of(kind={"enum": ["b"]}, n={"type": "number"}, any=STRING, o=B)
    write = declare(object_of(id=INTEGER) | {"oneOf": [one, other]})
    topic.write([write({"kind": "b", "n": 1.5, "any": "x", "o": {"b": "y"}})]).replay("--portable")
    assert query(topic) == [
        {"id": None, "kind": "b", "n": 1.5, "any": '"x"', "o": {"a": None, "b": "y"}}
    ]


def test_a_record_that_is_a_choice(topic):
    """In a registry its column has been text, and it stays so."""
    said = topic.write([topic.json({"oneOf": [A, B]})({"a": 1})]).replay("--portable")
    assert (omitted(said), query(topic)) == (["a", "b"], ['{"a":1}'])
    in_file(topic, {"oneOf": [A, B]})
    assert streamed(topic, portable=True) == [{"a": 1, "b": None}]


def test_a_field_that_extends_its_record(topic, declare):
    schema = {"allOf": [{"$ref": "#/$defs/a"}, object_of(up={"$ref": "#/$defs/a"})]}
    topic.write([declare(schema | {"$defs": {"a": A}})({"up": {"a": 1}})]).replay("--portable")
    assert query(topic, "value.up, value.up__struct.a") == [('{"a":1}', 1)]


@pytest.mark.parametrize("form", [[], ["--portable"]])
def test_strings_have_no_quotes(topic, form):
    state = {"anyOf": [{"const": "paid"}, {"enum": ["open"]}, {"type": "null"}]}
    write = in_file(topic, object_of(state=state, sum={"anyOf": [{"type": "number"}, STRING]}))
    topic.write([write({"state": "paid", "sum": "12.30"}), b'{"sum":1.50}']).replay(*form)
    assert query(topic) == [{"state": "paid", "sum": "12.30"}, {"state": None, "sum": "1.50"}]


def test_numbers_keep_their_column_if_strings_are_allowed_later(topic):
    topic.write([old := topic.json(object_of(n={"type": "number"}))({"n": 1})]).replay("--portable")
    write = topic.json(object_of(n={"type": ["number", "string"]}))
    topic.write([old, write({"n": 2.5}), write({"n": "3.0"})]).replay("--portable")
    source = f"FROM read_parquet('{topic.out}/t/*', union_by_name = true)"
    assert query(topic, "value.n, value.n__string", source) == [
        (1, None),
        (2.5, None),
        (None, "3.0"),
    ]


@pytest.mark.parametrize(
    "limit, value",
    [
        ({"maximum": 2**64 - 1}, 2**63 + 1),
        ({"format": "uint64"}, 2**64 - 1),
        ({"exclusiveMinimum": -1e30}, -(10**29)),
    ],
)
def test_integers_beyond_64_bits(topic, declare, limit, value):
    write = declare(object_of(n=INTEGER | limit, after=INTEGER | {"maximum": 2**63 - 1}))
    topic.write([write({"n": n, "after": 1}) for n in (value, 5, "AAAA")])
    topic.replay("--portable", status=3)
    assert query(topic, "value, value_error IS NULL") == [
        ({"n": None, "after": 1, "n__decimal_38_0": value}, True),
        ({"n": 5, "after": 1, "n__decimal_38_0": 5}, True),
        ({"n": None, "after": 1, "n__decimal_38_0": None}, False),
    ]


@pytest.mark.parametrize("keyword", ["allOf", "oneOf"])
@pytest.mark.parametrize("start", ["", "file:", "file://{work}/", "https://shop.invalid/s/"])
def test_references_to_files(topic, keyword, start):
    references = [{"$ref": f"{start.format(work=topic.work)}{name}.json"} for name in "ab"]
    in_file(topic, A, "a.json")
    in_file(topic, B, "b.json")
    write = in_file(topic, {"$id": "https://shop.invalid/s/main.json", keyword: references})
    assert topic.write([write({"a": 1, "b": "x"})]).replay("-q") == ""
    assert query(topic) == [{"a": 1, "b": "x"}]


def test_a_registry_opens_no_file_and_no_url_is_fetched(topic):
    in_file(topic, B, "b.json")
    references = [f"{topic.work}/b.json", f"file://{topic.work}/b.json", f"{topic.registry.url}/b"]
    topic.type = "json"
    write = topic.json(
        object_of(**{f"f{i}": A | {"allOf": [{"$ref": it}]} for i, it in enumerate(references)})
    )
    said = topic.write([write({"f0": {"a": 1}})]).replay("--portable")
    assert omitted(said) == [
        f"f{i} (what it has from the unknown $ref {it})" for i, it in enumerate(references)
    ]
    assert "/b" not in topic.registry.asked


def nested(depth):
    return object_of(o=nested(depth - 1)) if depth else A


@pytest.mark.parametrize(
    "schema, names",
    [
        (object_of(additionalProperties=A) | {"additionalProperties": B}, ["*.b", "*"]),
        (A | {"patternProperties": {"^x": INTEGER}, "additionalProperties": True}, ["*"]),
        (object_of(t={"type": "array", "prefixItems": [A, B]}), ["t.a", "t.b"]),
        (object_of(t={"type": "array", "items": [A]}), ["t.a"]),
        (object_of(x={"anyOf": [A, {"type": "array", "items": B}]}), ["x.b"]),
        (
            A | {"oneOf": [B, {"$ref": "#far"}]},
            ["the record (what it has from the unknown $ref #far)"],
        ),
        (nested(16), ["o." * 16 + "a"]),
        (
            object_of(w=object_of(**{f"f{i}": INTEGER for i in range(4000)})),
            [f"w.f{i}" for i in range(4000)],
        ),
        (object_of(self={"$ref": "#"}), []),
        (A | {"additionalProperties": True}, ["*"]),
        (object_of(x=A | {"additionalProperties": {}}), ["x.*"]),
        (A | {"additionalProperties": False}, []),
    ],
    ids=range(12),
)
def test_a_note_names_the_others(topic, declare, schema, names):
    said = topic.write([declare(schema)({})] * 2).replay("--portable", "--log-format", "json")
    assert omitted(said) == names
    assert {json.loads(line)["level"] for line in said.splitlines()} == {"info"}


def test_references_cannot_make_a_schema_endless(topic):
    levels = {str(n): {"anyOf": [{"$ref": f"#/$defs/{n + 1}"}] * 2} for n in range(60)}
    schema = object_of(a=INTEGER, x={"$ref": "#/$defs/0"}) | {"$defs": levels | {"60": STRING}}
    topic.write([in_file(topic, schema)({"a": 1})]).replay()
    assert query(topic, "value.a") == [1]


def is_held(value, found):
    """Whether columns have all of a value.  JSON text counts only for what has no fields."""
    if isinstance(value, dict):
        return isinstance(found, dict) and all(
            any(is_held(it, found[column]) for column in found if column.split("__")[0] == name)
            for name, it in value.items()
        )
    if isinstance(value, list):
        return (
            isinstance(found, list)
            and len(value) == len(found)
            and all(map(is_held, value, found, strict=True))
        )
    return value == found or (isinstance(found, Decimal) and value == int(found))


@pytest.mark.parametrize("name", MODELS)
def test_models_of_pydantic(topic, name):
    in_file(topic, MODELS[name]["schema"])
    said = topic.write([it.encode() for it in MODELS[name]["records"]]).replay("--portable")
    assert omitted(said) == (["pair.item", "pair.price"] if name.startswith("Order") else [])
    assert query(topic, "value_bytes") == [None, None]
    for value, row in zip(map(json.loads, MODELS[name]["records"]), query(topic), strict=True):
        if name.startswith("Order"):
            assert json.loads(row["pair"]) == value.pop("pair")
            assert json.loads(row["category"]["parent"]) == value["category"].pop("parent")
            assert json.loads(row["gift"]) == value["gift"]
            value["gift"] = value["gift"] if isinstance(value["gift"], dict) else None
        assert is_held(value, row), (value, row)


# ---- Files that are not the schema itself

AVRO = json.dumps({"type": "record", "name": "R", "fields": [{"name": "a", "type": "int"}]})
PROTO = 'syntax = "proto3"; message M { int32 a = 1; }'
TYPES = {
    "AVRO": ("bare-avro:{}", AVRO, b"\2"),
    "JSON": ("json:{}", json.dumps(A), b'{"a":1}'),
    "PROTOBUF": ("bare-protobuf:{}:M", PROTO, b"\b\1"),
}


def with_file(topic, format, text):
    (topic.work / "schema").write_bytes(text if isinstance(text, bytes) else text.encode())
    topic.type = TYPES[format][0].format(topic.work / "schema")
    return topic.write([TYPES[format][2]])


@pytest.mark.parametrize("format", TYPES)
def test_a_response_of_a_registry_is_its_schema(topic, format):
    text = TYPES[format][1]
    response = {"subject": "t-value", "version": 1, "id": 7, "schemaType": format, "schema": text}
    for content in json.dumps(response), json.dumps({"schema": text}), json.dumps(text), text:
        assert with_file(topic, format, content).replay("-q") == ""
    assert query(topic) == [{"a": 1}]


@pytest.mark.parametrize(
    "format, text, cause",
    [
        ("AVRO", {"schema": AVRO, "references": [{"name": "x"}]}, "refers to other subjects"),
        ("AVRO", {"schema": PROTO, "schemaType": "PROTOBUF"}, "use protobuf:FILE"),
        ("AVRO", {"schema": "{}"}, "a type is missing"),
        ("JSON", {"error_code": 40401, "message": "not found"}, "a registry's error message"),
        ("PROTOBUF", [1, 2], "a registry's list"),
        ("JSON", {"schema": {"type": "struct"}, "payload": {}}, "a record of Kafka Connect"),
        ("AVRO", {"protocol": "P", "types": []}, "an Avro protocol"),
        ("AVRO", A, "use json:FILE"),
        ("JSON", AVRO, "use avro:FILE"),
        ("PROTOBUF", AVRO, "use avro:FILE"),
        ("AVRO", PROTO, "use protobuf:FILE"),
        ("AVRO", "record R { int a; }", "Avro IDL"),
        ("AVRO", b"Obj\1\2\x16avro.schema" + struct.pack("q", 1), "an Avro data file"),
        ("JSON", "<html></html>", "HTML"),
        ("AVRO", "HTTP/1.1 200 OK\r\n\r\n" + AVRO, "save only the body"),
    ],
    ids=range(15),
)
def test_a_refusal_says_what_the_file_is(topic, format, text, cause):
    content = text if isinstance(text, str | bytes) else json.dumps(text)
    assert cause in with_file(topic, format, content).replay(status=2)


@pytest.mark.parametrize("statement", ["reserved", "extensions"])
def test_many_ranges_of_numbers(topic, statement):
    """libprotobuf would compare 45 billion pairs of them."""
    ranges = "".join(f"{statement} {n};" for n in range(20_000, 620_000, 2))
    fields = "optional int32 a = 1; optional int32 b = 20001;"
    with_file(topic, "PROTOBUF", f'syntax = "proto2"; message M {{ {fields} {ranges} }}')
    assert krc("read", "-d", topic.logs, *topic.decode, timeout=600).stdout == b'{"a":1}\n'


def test_members_of_a_large_object(topic, declare):
    """Such objects have an index, in which two objects may have the same names."""
    numbers, texts = ({f"f{i}": type for i in range(100)} for type in (INTEGER, STRING))
    links = {name: {"$ref": f"#/$defs/{name}"} for name in texts}
    schema = object_of(a=object_of(**numbers), b=object_of(**links)) | {"$defs": texts}
    value = {"a": dict.fromkeys(numbers, 1), "b": dict.fromkeys(texts, "x")}
    assert topic.write([declare(schema)(value)]).replay("-q", "--portable") == ""
    assert query(topic, "value") == [value]


def test_too_many_properties(topic):
    encode = in_file(topic, object_of(**{f"f{i}": INTEGER for i in range(25_000)}))
    assert "they are more than 4000" in topic.write([encode({})]).replay(status=2)


def test_a_file_that_is_too_large(topic):
    encode = in_file(topic, A | {"description": "x" * 2**20})
    assert "larger than 1048576 bytes" in topic.write([encode({})]).replay(status=None)
