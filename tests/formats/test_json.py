"""JSON gets columns by its schema.  Python's json and decimal judge the values."""
import json
import random
from datetime import date, datetime, timezone
from decimal import Decimal

import pytest

from judges import query, streamed, suggested
from logs import krc
from topics import enveloped

CONNECT, DEBEZIUM = "org.apache.kafka.connect.data.", "io.debezium."
INTEGER, STRING, NUMBER = ({"type": type} for type in ("integer", "string", "number"))


def object_of(**properties):
    return {"type": "object", "properties": properties}


def decoded(topic, values, what="value"):
    output = "--to", topic.out, "--format=parquet", "--portable", *topic.decode
    done = krc("replay", "-d", topic.write(values, per_batch=100).logs, *output, status=None)
    has_errors = any(query(topic, "value_error"))
    assert done.returncode == (3 if has_errors else 0), done.stderr
    assert streamed(topic, portable=True, has_errors=has_errors) == query(topic)
    return query(topic, what)


def test_keywords(topic):
    topic.registry.add(3, json.dumps({"$defs": {"a/b c": object_of(id=INTEGER)}}),
                       schemaType="JSON")
    base = {"$ref": "n3#/$defs/a~1b%20c"}
    typed = {"list": ({"type": "array", "items": {"type": ["null", "boolean"]}}, [True, None]),
             "map": ({"type": "object", "additionalProperties": NUMBER}, {"é\n": 1.5}),
             "maybe": ({"oneOf": [{"type": "null"}, base]}, {"id": 1}),
             "both": ({"allOf": [base, object_of(n=STRING, id={})]}, {"id": 2, "n": "😀"}),
             'sym"bol': ({"enum": ["A", None]}, "A")}
    open_ended = {"mixed": {"type": ["string", "object"]}, "any": True, "self": {"$ref": "#"},
                  "free": {"type": "object"}, "far": {"$ref": "urn:nowhere"}}
    write = topic.json(object_of(**{name: it[0] for name, it in typed.items()}, **open_ended), 3)
    value = {name: it[1] for name, it in typed.items()}
    assert decoded(topic, [write(dict.fromkeys(open_ended, {"a": ["}"]}) | value)],
                   "value, value_bytes") == [
        (value | dict.fromkeys(open_ended, '{"a":["}"]}'), None)]


def test_what_does_not_fit_is_kept(topic):
    write = topic.json(object_of(n=INTEGER, s=STRING, o=object_of(x=NUMBER)))
    cases = [(b'{"n":"1","s":"a"}', {"s": "a"}, "value.n: it is not an integer of 64 bits"),
             (b'{"n":9223372036854775808}', {}, "value.n: it is not an integer of 64 bits"),
             (rb'{"s":"\ud83d","n":1.0e1}', {"n": 10}, "value.s: a string is not valid UTF-8"),
             (b'{"s":1,"o":[{}]}', {}, "value.s: it is not a string; value.o: it is not an object"),
             (b'{"o":{"x":9007199254740993}}', {"o": {"x": 2.0**53}}, None),
             (b'{"o":{"x":1},"n":1,"more":[],"o":{},"n":null}', {"o": {"x": None}}, None),
             (b'{"o":{"x":1e-999}}', {"o": {"x": 0}}, None), (b'{"n":1,"n":2}', {"n": 2}, None),
             (b'{"s":"a","s":null}', {}, None),
             (b'{"n":1,}', None, "not valid JSON"), (b"[]", None, "it is not an object")]
    assert decoded(topic, [write(it[0]) for it in cases], "value_bytes, value, value_error") == [
        (write(text), None if value is None else dict.fromkeys("nso") | value, why)
        for text, value, why in cases]


@pytest.mark.parametrize("old", [{"type": "object"}, object_of(o={"type": "object"})])
def test_an_open_object_gets_the_columns_of_a_newer_version(topic, old):
    values = [*map(topic.json(old), [{}, {"o": {"a b": [1]}}, {"o": {"more": 2}}])]
    topic.json(object_of(o=object_of(**{"a b": {"type": "array", "items": INTEGER}})))
    assert decoded(topic, values, "value.o, value_bytes") == [
        (None, None), ({"a_b": [1]}, None), ({"a_b": None}, values[2])]


def test_an_object_that_was_opened_stays_whole(topic):
    topic.json(object_of(a=INTEGER))
    assert decoded(topic, [topic.json({"type": "object"})({"b": 1})]) == ['{"b":1}']


def test_names_that_differ_in_case_beyond_ascii(topic):
    data = enveloped(**{name: (STRING, name) for name in "ÉéèяЯ"})
    assert decoded(topic, [data]) == [{"É_1": "É", "é": "é", "è": "è", "я": "я", "Я_1": "Я"}]


def test_numbers(topic):
    rng = random.Random(1)
    texts = [f"{rng.choice(['', '-'])}{rng.randrange(10**rng.randint(1, 20))}" +
             rng.choice(["", ".0", f".{rng.randrange(10**rng.randint(1, 9)):03}"]) +
             rng.choice(["", "", f"e{rng.randint(-3, 3)}", "E+02"]) for _ in range(3000)]
    write = topic.json(object_of(i=INTEGER, f=NUMBER, d=NUMBER | {
        "title": CONNECT + "Decimal", "connect.parameters": {"scale": "12"}}))
    rows = decoded(topic, [write(f'{{"i":{it},"f":{it},"d":{it}}}'.encode()) for it in texts])
    assert rows == [{"i": n if n == int(n) and -2**63 <= n < 2**63 else None, "f": float(n), "d": n}
                    for n in map(Decimal, texts)]


def test_dropped_digits_stay_in_the_bytes(topic):
    rng, write = random.Random(1), topic.json(object_of(x=NUMBER))
    kept = [repr(rng.random() * 10**rng.randint(-9, 14)) for _ in range(1000)]
    kept += ["0.10000000000000001", "9007199254740992", "0." + "0" * 30 + "1"]
    rounded = ["12345678901234.567", "9007199254740993.0", "9.007199254740993e15",
               "0.1000000000000000001", f"0.{2**64 + 1}", str(2**64 + 1)]
    values = [write(b'{"x":%s}' % text.encode()) for text in kept + rounded]
    assert decoded(topic, values, "value_bytes") == [None] * len(kept) + values[len(kept):]


@pytest.mark.parametrize("is_late", [False, True])
def test_a_field_gets_several_types(topic, is_late):
    old = topic.json(object_of(n=INTEGER, o=object_of(s=STRING)))({"n": 1})
    if is_late:
        topic.write([old]).replay("--portable")
    new = topic.json(object_of(n={"type": ["integer", "string"]}, o={}))
    topic.write([old, old, old, new({"n": 4, "o": {"s": "a"}}), new({"n": "x"})])
    said = topic.replay("--portable")
    assert query(topic, "value.n, value.o, value_error")[2:] == (
        [(1, None, None), (4, {"s": "a"}, None), (None, None, None)] if is_late else
        [("1", None, None), ("4", '{"s":"a"}', None), ('"x"', None, None)])
    assert not is_late or query(topic, "value.n__json", suggested(said))[3:] == [None, '"x"']


def test_a_string_of_several_types_is_not_taken_for_base64(topic):
    price = NUMBER | {"title": CONNECT + "Decimal", "connect.parameters": {"scale": "2"}}
    topic.write([old := topic.json(object_of(n=price))({"n": 1})]).replay("--portable")
    new = topic.json(object_of(n={"type": ["number", "string"]}))({"n": "1234"})
    said = topic.write([old, new]).replay("--portable")
    assert query(topic, "value.n, value.n__string", suggested(said)) == [(1, None), (None, "1234")]


def test_damaged_text_is_judged_as_python_does(topic):
    rng, text = random.Random(1), rb'{"s": "a long\t\u00e9 text", "l":[-1.5e3, 0,null],"x":{"y":1}}'
    write = topic.json(object_of(s=STRING, l={"type": "array", "items": NUMBER}))
    texts = [text[:at] + bytes(rng.choices(b'{}[]",:\\0-.e \t\0x', k=rng.randrange(2))) +
             text[at + rng.choice([0, 1, 1, 99]):] for at in rng.choices(range(len(text)), k=3000)]
    for text, row in zip(texts, decoded(topic, map(write, texts)), strict=True):
        try:
            value = json.loads(text)
        except ValueError:
            value = None
        assert row == (value and {name: value.get(name) for name in "sl"}), text


def test_the_envelope_of_connect(topic):
    price = {"type": "bytes", "name": CONNECT + "Decimal", "parameters": {"scale": "2"}}
    fields = {
        "price": (price, "BNI=", Decimal("12.34")), "numeric": (price, -1.5, Decimal("-1.5")),
        "own": ({"type": "struct", "name": DEBEZIUM + "data.VariableScaleDecimal"},
                {"scale": 3, "value": "BNI="}, "1.234"),
        "day": ({"type": "int32", "name": DEBEZIUM + "time.Date"}, 1, date(1970, 1, 2)),
        "clock": ({"type": "int64", "name": DEBEZIUM + "time.NanoTime"}, 1, "00:00:00.000000001"),
        "local": ({"type": "int64", "name": DEBEZIUM + "time.MicroTimestamp"}, 1,
                  datetime(1970, 1, 1, microsecond=1)),
        "at": ({"type": "int64", "name": CONNECT + "Timestamp"}, 1000,
               datetime.fromtimestamp(1, timezone.utc)),
        "data": ({"type": "array", "items": {"type": "bytes"}}, ["/w==", ""], [b"\xff", b""]),
        "map": ({"type": "map", "keys": STRING, "values": {"type": "float"}}, {"a": "-Infinity"},
                {"a": float("-inf")}),
        "pairs": ({"type": "map", "keys": {"type": "int8"}, "values": STRING}, [[1, ""]],
                  '[[1,""]]')}
    data = enveloped(**{name: it[:2] for name, it in fields.items()})
    reordered = json.dumps(json.loads(data), sort_keys=True, indent=1).encode() + b"\n"
    assert decoded(topic, [data, reordered, b"{}"], "value, value_bytes") == [
        ({name: it[2] for name, it in fields.items()}, None)] * 2 + [(None, b"{}")]
    assert topic.registry.asked == []


def test_envelopes_that_change_after_tombstones(topic):
    values = [enveloped(**{f"f{i}": ({"type": "int32"}, i)}) for i in range(12)] * 2
    said = topic.write([None], values).replay("--portable", "--rotate", 1)
    assert query(topic, "value.f11")[::12] == [None, 11, 11]
    assert "a new version" not in said


def test_nothing_is_inferred(topic):
    texts = ['{"a":1}', '{"schema":"v1","payload":{}}', '{"schema":null,"payload":1}']
    assert decoded(topic, [text.encode() for text in texts]) == texts


@pytest.mark.parametrize("flags", [[], ["--portable"]])
def test_text_without_portable_or_a_registry(topic, flags):
    topic.write([topic.json(object_of(a=INTEGER))({"a": 1})])
    if flags:
        topic.registry.url = ""
    said = topic.replay(*flags)
    assert (query(topic), topic.registry.asked) == (['{"a":1}'], [])
    assert ("JSON without a schema gets no columns" in said) == bool(flags)


def test_a_schema_in_files(topic):
    main, part = topic.work / "a.json", topic.work / "b.json"
    topic.write([b'{"b": {"n": 1}, "c": 2}']).type = f"json:{main}"
    main.write_text('{"type": "record", "fields": []}')
    assert 'it has no "properties"' in topic.replay("--portable", status=2)
    main.write_text(json.dumps(object_of(b={"$ref": "./b.json"})))
    assert "b.json: No such file" in topic.replay("--portable", status=1)
    for schema, status in (INTEGER, 3), (INTEGER | {"minimum": 0}, 0), (STRING, 1):
        part.write_text(json.dumps(object_of(n=schema)))
        topic.replay("--portable", status=status)
    assert query(topic) == [{"b": {"n": 1}}]
    assert krc("read", "-d", topic.logs, *topic.decode).stdout == b'{"b":{"n":1},"c":2}\n'
