"""JSON and Protobuf become the objects that json.loads makes of their text."""

import json
import math
import random
import struct

import pytest
from messages import All, fill
from test_objects import ALL, SEEDS, damaged, outcome
from topics import field

TOKENS = r"""null true false NaN Infinity -Infinity 0 -0 -0.0 1E2 1e-400 1e400 1e0000000001 5e-324
    9223372036854775807 9223372036854775808 -9223372036854775808 -9223372036854775809
    9007199254740993.0 0.00000000000000000000001234 123456789012345678901234.5""".split()
LETTERS = r"a größe 한 😀 a_rather_long_name \n \" \\ \/ \u0000 \u00DF \ud83d \ude00 \ud55c".split()


def random_real(rng):
    whole = float(rng.getrandbits(rng.randint(1, 64)))
    return rng.choice([whole, -whole / 100, rng.gauss(0, 1), -0.0, 10.0 ** rng.randint(-45, 38)])


def random_json(rng, depth):
    def string():
        return '"' + "".join(rng.choices(LETTERS, k=rng.randrange(4))) + '"'

    if depth == 0:
        return rng.choice([string(), rng.choice(TOKENS), repr(random_real(rng))])
    blank = rng.choice(["", "", " ", "\r\n\t"])
    items = [random_json(rng, rng.randrange(depth)) + blank for _ in range(rng.randrange(5))]
    if rng.random() < 0.5:
        return f"{blank}[{blank}{','.join(items)}]"
    return "{" + ",".join(f"{blank}{string()}{blank}:{blank}{item}" for item in items) + "}"


def by_python(text):
    try:
        return repr(json.loads(text.decode("utf-8-sig")))
    except ValueError:
        return None


def test_json_loads_agrees(topic):
    rng = random.Random(1)
    texts = [random_json(rng, 3).encode() for _ in range(10 * SEEDS)]
    texts += [text[:1] + damaged(rng, text[1:]) for text in texts * 3]
    texts += [b"\xef\xbb\xbf{}", b"[" * 500 + b"]" * 500, b"[1,]", b"[-NaN]", b"[01]", b"1\0"]
    texts += [b'"\xed\xa0\x80"', b'"\\n\xed\xa0\x80"', b"0." + b"1" * 2000, b"{1:2}", b'"\\']
    for text, one in zip(texts, topic.batch(texts), strict=True):
        assert outcome(one) == by_python(text), text


def test_nan_is_only_for_python_and_never_alone(topic):
    batch = topic.batch([b"NaN", b"Infinity", b" -Infinity", b'\0\0\0\0\7{"a": NaN}'])
    assert [*map(outcome, batch)] == [None, None, None, "{'a': nan}"]
    assert [text for text, _, _ in topic.in_c()] == [None] * 4


def assert_like_text(topic, values):
    """Returns the objects."""
    objects = topic.batch(values).decoded_values()
    for value, (text, _, _) in zip(objects, topic.in_c(), strict=True):
        assert repr(value) == repr(json.loads(text))
    return objects


def test_the_numbers_of_protobuf(topic):
    rng = random.Random(1)
    reals = [math.nan, -math.inf, *(random_real(rng) for _ in range(10 * SEEDS))]
    framed = topic.protobuf("message M { repeated float f = 1; repeated double d = 2; }")
    packed = [field(1, struct.pack("<f", it)) + field(2, struct.pack("<d", it)) for it in reals]
    assert assert_like_text(topic, [*map(framed, packed)])[0] == {"f": ["NaN"], "d": ["NaN"]}


def assert_like_libprotobuf(topic, values):
    """An unknown field makes krc leave the whole message to libprotobuf."""
    objects = assert_like_text(topic, values + [value + field(9999, 1) for value in values])
    for direct, parsed in zip(objects[: len(values)], objects[len(values) :], strict=True):
        assert repr(direct) == repr(parsed)
    return objects[: len(values)]


def test_random_messages(topic):
    topic.type, rng = ALL, random.Random(1)
    assert_like_libprotobuf(topic, [fill(rng, All()).SerializeToString() for _ in range(SEEDS)])


def test_fields_in_the_schemas_order_and_sorted_keys(topic):
    framed = topic.protobuf(
        "message M { repeated int32 r = 4; optional M o = 3; bool b = 2; map<int32, int32> m = 1; }"
    )
    entries = field(1, 9) + field(2, 1), field(1, 10), b"", field(1, 9) + field(2, 2)
    data = b"".join(field(1, entry) for entry in entries) + field(4, 5) + field(4, b"\6\7")
    (value,) = assert_like_libprotobuf(topic, [framed(data)])
    assert repr(value) == repr({"r": [5, 6, 7], "b": False, "m": {"0": 0, "10": 0, "9": 2}})


def any_of(url):
    return field(1, url.encode()) + field(2, b"\xff"), {"@type": url, "valueBase64": "/w=="}


@pytest.mark.parametrize(
    "name, data, expected",
    [
        ("any", *any_of("x/Unknown")),
        ("any", *any_of("x/shop.Order")),
        ("time", field(1, 1_700_000_000_000), {"seconds": 1_700_000_000_000, "nanos": 0}),
        ("time", field(2, -1), {"seconds": 0, "nanos": -1}),
        ("time", field(1, -62135596800), "0001-01-01T00:00:00Z"),
        ("time", field(1, 253402300799) + field(2, 1000), "9999-12-31T23:59:59.000001Z"),
        ("duration", field(1, 1) + field(2, -1), {"seconds": 1, "nanos": -1}),
        ("mask", field(1, b"orderId"), {"paths": ["orderId"]}),
    ],
)
def test_an_odd_field_does_not_condemn_its_record(topic, name, data, expected):
    topic.type, message = ALL, field(3, 7) + field(All.DESCRIPTOR.fields_by_name[name].number, data)
    (value,) = assert_like_libprotobuf(topic, [message])
    assert (value["a_int32"], value[name]) == (All.FromString(message).a_int32, expected)


def test_only_proto2_allows_any_bytes_in_a_string(topic):
    text, data = "message M { repeated string s = 1; }", field(1, b"\xff") + field(1, "ß".encode())
    assert outcome(topic.batch([topic.protobuf(text)(data)])[0]) is None
    frame = topic.registry.register("t-value", text, schemaType="PROTOBUF") + b"\0"
    assert assert_like_libprotobuf(topic, [frame + data]) == [{"s": [{"valueBase64": "/w=="}, "ß"]}]


def test_defaults_do_not_make_a_short_message_too_large(topic):
    names = [f"measurement_number_{number}" for number in range(1, 201)]
    fields = "".join(f"int32 {name} = {number};" for number, name in enumerate(names, 1))
    framed = topic.protobuf(f"message M {{ repeated W w = 1; }} message W {{ {fields} }}")
    (value,) = assert_like_libprotobuf(topic, [framed(field(1, b"") * 200)])
    assert value == {"w": [dict.fromkeys(names, 0)] * 200}
