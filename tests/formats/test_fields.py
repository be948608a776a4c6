"""--where, --columns and --key find the fields that jq and DuckDB find."""

import csv
import io
import json
import os
import random
import subprocess

import krc as package
import pyarrow
import pytest
from judges import connect
from logs import TIME, Record, krc, write_log
from topics import array, enveloped, field, logical, record

SEED = int(os.environ.get("SEED", "1"))
NAMES = ["a", "b", "é", "x.y", "@t", "a-b", 'q"', ""]
SCALARS = [None, True, False, 0, 7, -7, 7.5, "7", "", "null", "a,b", 'é"\n', "x=y"]


def offsets(logs, *flags, status=0):
    return [*map(int, krc("read", "-qd", logs, "-f%o ", *flags, status=status).stdout.split())]


def table(logs, columns, *flags, status=0):
    done = krc("read", "-qd", logs, "--csv", "--columns", columns, *flags, status=status)
    return list(csv.reader(io.StringIO(done.stdout.decode(), newline="")))


def random_value(rng, depth):
    kind = rng.randrange(4) if 0 < depth < 3 else 0 if depth == 0 else 3
    if kind == 0:
        return {name: random_value(rng, depth + 1) for name in rng.sample(NAMES, rng.randrange(7))}
    if kind == 1:
        return [random_value(rng, depth + 1) for _ in range(rng.randrange(3))]
    return rng.choice(SCALARS)


def random_steps(rng):
    return [rng.choice(NAMES), *rng.choices([*NAMES, 0, 0, 1, 1], k=rng.randrange(3))]


def path_of(steps):
    def is_plain(step):
        return isinstance(step, str) and step and "." not in step

    return "value" + "".join(f".{s}" if is_plain(s) else f"[{json.dumps(s)}]" for s in steps)


@pytest.fixture
def documents(tmp_path):
    rng = random.Random(SEED)
    texts = [
        json.dumps(random_value(rng, 0), ensure_ascii=i % 2, indent=rng.choice([None, 1]))
        for i in range(1500)
    ]
    return rng, texts, write_log(tmp_path / "logs", [Record(text.encode()) for text in texts])


def by_jq(texts, paths):
    program = "[$paths[] as $p | try getpath($p) catch null]"
    words = ["jq", "-c", "--argjson", "paths", json.dumps(paths), program]
    done = subprocess.run(words, input="\n".join(texts), capture_output=True, text=True, check=True)
    return [json.loads(line) for line in done.stdout.splitlines()]


def text_of(value):
    compact = {"separators": (",", ":"), "ensure_ascii": False}
    return value if isinstance(value, str) else json.dumps(value, **compact)


@pytest.mark.parametrize("decode", ["value=bytes", "value=json"])
def test_columns_are_those_of_jq(documents, decode):
    rng, texts, logs = documents
    for count in 1, 2, 5, 30:
        paths = [random_steps(rng) for _ in range(count)]
        header, *rows = table(logs, ",".join(map(path_of, paths)), "--decode", decode)
        assert header == [*map(path_of, paths)]
        for row, wanted in zip(rows, by_jq(texts, paths), strict=True):
            for cell, value in zip(row, wanted, strict=True):
                if isinstance(value, list | dict):
                    assert json.loads(cell) == value
                else:
                    assert cell == ("" if value is None else text_of(value))


def test_conditions_are_those_of_jq(documents):
    rng, texts, logs = documents
    matches = 0
    for _ in range(40):
        paths = [random_steps(rng) for _ in range(rng.randint(1, 2))]
        terms = [(rng.choice(["=", "!="]), text_of(rng.choice(SCALARS))) for _ in paths]
        flags = [f"--where={path_of(p)}{''.join(t)}" for p, t in zip(paths, terms, strict=True)]
        wanted = [
            offset
            for offset, row in enumerate(by_jq(texts, paths))
            if all((text_of(v) == t[1]) == (t[0] == "=") for v, t in zip(row, terms, strict=True))
        ]
        assert offsets(logs, *flags) == wanted, flags
        matches += 0 < len(wanted) < len(texts)
    assert matches > 10


def test_duckdb_reads_the_columns_and_agrees(documents, tmp_path):
    _, texts, logs = documents
    words = "read", "-qd", logs, "--csv", "--columns=offset,value.a[1]", "--where=value.b=7.50"
    (tmp_path / "a.csv").write_bytes(krc(*words).stdout)
    query = 'SELECT "offset"::INT, "value.a[1]" IS NULL FROM read_csv(?, all_varchar = true)'
    found = connect().execute(query, [str(tmp_path / "a.csv")]).fetchall()
    query = """SELECT i - 1, coalesce(text->>'$.a[1]', '') = ''
               FROM unnest(?) WITH ORDINALITY AS t(text, i)
               WHERE (text->>'$.b') = '7.5' ORDER BY i"""
    assert found and found == connect().execute(query, [texts]).fetchall()


def test_numbers_are_compared_with_all_their_digits(tmp_path):
    numbers = [
        "9007199254740993",
        "9007199254740992",
        "1.50",
        "15e-1",
        "-0",
        "0.0",
        '"1.50"',
        "150",
    ]
    logs = write_log(tmp_path, [Record(b'{"n":%s}' % number.encode()) for number in numbers])
    cases = {"9007199254740993": [0], "1.5": [2, 3], "1.50": [2, 3, 6], "0": [4, 5], "1.5e2": [7]}
    assert {text: offsets(logs, f"--where=value.n={text}") for text in cases} == cases


def test_the_other_parts_of_a_record(tmp_path):
    headers = [(b"h", b"old"), (b"h", b"=1+1"), (b"a.b", None)]
    logs = write_log(tmp_path, [Record(b"text", b'{"id":1}', headers=headers), Record(None)])
    paths = 'topic,partition,offset,timestamp,headers.h,headers["a.b"], key.id,value'
    time = "2023-11-14T22:13:20.000Z"
    assert table(logs, paths)[1:] == [
        ["t", "0", "0", time, "'=1+1", "", "1", "text"],
        ["t", "0", "1", time, "", "", "", ""],
    ]
    for condition in "headers.h!=null", "value=text", "key.id!=null", "offset=0":
        assert offsets(logs, "--where", condition, f"--where=timestamp={TIME}") == [0]
    assert table(logs, "key.id", "--latest-per-key", "--where=topic=t") == [["key.id"], ["1"]]
    assert table(logs, "key.id")[2] == [""]


def test_avro(topic):
    inner = record("shop.Inner", t="long", day=logical("int", "date"))
    either = ["null", "string", inner]
    schema = record(
        "R", u=either, m={"type": "map", "values": array(["int", "shop.Inner"])}, z="int"
    )
    one = {"t": 5, "day": 1}
    write = topic.avro(schema)
    topic.write([write({"u": u, "m": {"k": [3, one]}, "z": 9}) for u in (one, "s", None)])
    paths = 'value.u.t,value.u.Inner.t,value.u["shop.Inner"].day,value.u,value.m.k[1].t,value.z'
    whole = '{"t":5,"day":"1970-01-02"}'
    assert table(topic.logs, paths, *topic.decode)[1:] == [
        ["5", "5", "1970-01-02", whole, "5", "9"],
        ["", "", "", "s", "5", "9"],
        ["", "", "", "", "5", "9"],
    ]
    shown = krc("read", "-qd", topic.logs, *topic.decode).stdout.decode().splitlines()
    rows = table(topic.logs, "value,value.m,value.m.k[0]", *topic.decode)[1:]
    assert rows == [[text, text_of(json.loads(text)["m"]), "3"] for text in shown]
    assert offsets(topic.logs, "--where=value.u=s", *topic.decode) == [1]


def test_protobuf(topic):
    write = topic.protobuf(
        'import "google/protobuf/timestamp.proto"; '
        "message M { int64 big_id = 1; repeated A rows = 2;"
        "map<string, int32> m = 3; } message A { google.protobuf.Timestamp at = 1; string s = 2; }"
    )
    rows = field(2, field(2, b"x")) + field(2, field(1, field(1, 60)))
    topic.write(
        [write(field(1, 2**60) + rows + field(3, field(1, b"k") + field(2, 4))), write(b"")]
    )
    shown = krc("read", "-qd", topic.logs, *topic.decode).stdout.decode().splitlines()
    name = next(iter(json.loads(shown[0])))
    paths = f"value.{name},value.rows[1].at,value.rows[0],value.m.k"
    assert table(topic.logs, paths, *topic.decode)[1:] == [
        [str(2**60), "1970-01-01T00:01:00Z", '{"s":"x"}', "4"],
        ["0", "", "", ""],
    ]
    assert offsets(topic.logs, f"--where=value.{name}=0", *topic.decode) == [1]
    assert offsets(topic.logs, f"--where=value.{name}={2**60}", *topic.decode) == [0]


def test_json_with_a_schema(topic):
    write = topic.json({"properties": {"id": {"type": "integer"}}})
    topic.write([write({"id": 1}), write({"id": 2}), enveloped(id=({"type": "int64"}, 2))])
    assert offsets(topic.logs, "--where=value.id=2", *topic.decode) == [1, 2]
    topic.replay("--portable", "--where=value.id=2")
    query = f"SELECT \"offset\" FROM '{topic.out}/**/*.parquet' ORDER BY 1"
    assert connect().sql(query).fetchall() == [(1,), (2,)]


@pytest.fixture
def mixed(tmp_path):
    values = [b'{"a":1}', b"not JSON", None, b'{"a":2}']
    return write_log(tmp_path / "logs", [Record(v, b"%d" % i) for i, v in enumerate(values)])


def test_unreadable_data_gives_status_3(mixed, tmp_path):
    assert offsets(mixed, "--where=value.a!=1", status=3) == [2, 3]
    assert offsets(mixed, "--where=value.a!=1", "--where=key!=1") == [2, 3]
    assert table(mixed, "key,value.a", status=3)[1:] == [
        ["0", "1"],
        ["1", ""],
        ["2", ""],
        ["3", "2"],
    ]
    assert table(mixed, "value.a", "--where=key=3") == [["value.a"], ["2"]]
    for to in tmp_path / "out", f"sqlite:{tmp_path}/out.db":
        for status in 3, 0:
            krc("replay", "-d", mixed, "--to", to, "--where=value.a=2", status=status)
    assert offsets(tmp_path / "out") == [3]


def test_python(mixed, tmp_path):
    properties = {"log.dirs": mixed, "record.filter": "where=value.a=2"}
    with pytest.raises(OSError, match="value at offset 1: not valid JSON"):
        pyarrow.table(package.read(properties, "t"))
    assert pyarrow.table(package.read(properties, "t", allow_loss=True))["offset"].to_pylist() == [
        3
    ]
    with pytest.raises(package.errors.IncompleteError):
        package.replay(properties, "t", to=tmp_path / "out")
    assert offsets(tmp_path / "out") == [3]


def test_rejected_records_do_not_choose_the_columns(topic):
    click = topic.avro(record("Click", kind="string"))({"kind": "click"})
    order = record("Order", kind="string", id="int")
    ordered = topic.avro(order)({"kind": "order", "id": 5})
    topic.write([Record(click, b"1")] * 50 + [Record(ordered, b"2")])
    properties = {"log.dirs": topic.logs, "schema.registry.url": topic.registry.url}
    properties |= {"decode.value": "avro", "decode.key": "json"}
    for term in "where=value.kind=order", "key=2":
        rows = pyarrow.table(package.read(properties | {"record.filter": term}, "t"))
        assert rows["value"].to_pylist() == [{"kind": "order", "id": 5}]
    (file := topic.work / "order.avsc").write_text(json.dumps(order))
    decode = "--decode=key=json", f"--decode=value=avro:{file}"
    krc("replay", "-d", topic.logs, "--to", topic.out, "--key=2", *decode)


def test_a_nightly_read_does_not_miss_an_optional_field(tmp_path):
    logs = write_log(tmp_path / "logs", [Record(b'{"rare":1}'), Record(b'{"id":1}')])
    read = "read", "-qd", logs, "--store", tmp_path / "db", "--where=value.rare=1"
    assert krc(*read, "-c1").stdout
    assert not krc(*read).stderr


def test_a_misspelt_path(tmp_path):
    values = [b'{"id":1}'] * 500 + [b'{"rare":1}'] + [b'{"id":1}'] * 500
    logs, out = write_log(tmp_path / "logs", [*map(Record, values)]), tmp_path / "out"
    for flags in ["--where=value.di=1"], ["--csv", "--columns=value.di"]:
        assert b"no record has the" in krc("read", "-qd", logs, *flags).stderr
    assert not krc("read", "-qd", logs, "--where=value.di=null", "--count").stderr
    replay = "replay", "-qd", logs, "--to", out
    assert b"value.di" in krc(*replay, "--where=value.di!=1", status=2).stderr
    assert not out.exists()
    krc(*replay[:-1], tmp_path / "later", "--where=value.di=1", "-Xrecord.filter.check.paths=false")
    krc(*replay, "--where=value.rare=1", "-c1")
    assert offsets(out) == [500]
    assert b"--where" in krc(*replay, "--where=value.rare=2", status=1).stderr


@pytest.mark.parametrize(
    "text",
    [
        "id=1",
        "value.a",
        "value.a<>1",
        "value.a > 1",
        "value.a!~1",
        "value.a~(",
        "offset=first",
        "timestamp>yesterday",
        "value.a==1",
        "value.[=1",
        "value[-1]=1",
        'value["a=1',
        "value[0]x=1",
    ]
    + ["headers=1", "topic.a=1", "value..a=1", "value.a!1", "value" + ".a" * 100 + "=1", ""],
)
def test_invalid_conditions(mixed, tmp_path, text):
    assert b"--where" in krc("read", "-d", mixed, "--where", text, status=2).stderr
    krc("replay", "-d", mixed, "--to", tmp_path / "out", "--where", text, status=2)
    assert not (tmp_path / "out").exists()


def test_invalid_columns(mixed):
    too_many = ",".join(f"value[{i}]" for i in range(65))
    for paths in "", "value.a,", "value.a=1", "id", "value.a[]", too_many:
        assert not krc("read", "-d", mixed, "--csv", "--columns", paths, status=2).stdout
    assert b"needs --csv" in krc("read", "-d", mixed, "--columns=key", status=2).stderr


def test_a_decoded_key(tmp_path):
    logs = write_log(tmp_path / "a", [Record(b"", n.to_bytes(4, "big")) for n in (7, 42)])
    assert offsets(logs, "--key=42", "--decode=key=i") == [1]
    assert offsets(logs, "-Xrecord.filter=key=%00%00%00%07", "--decode=key=i") == [0]
    logs = write_log(tmp_path / "c", [Record(b"", b' "ab"')])
    for key in "ab", '"ab"':
        assert offsets(logs, "--key", key, "--decode=key=json") == [0]
    logs = write_log(tmp_path / "b", [Record(b"1", b'{"id": %d}' % n) for n in (7, 42)])
    for command in ["read"], ["replay", "--to", tmp_path / "out"]:
        done = krc(*command, "-d", logs, "--key=42", "--decode=json", status=None)
        assert done.returncode in (1, 2) and b"--where key.id=42" in done.stderr
    assert not (tmp_path / "out").exists()
    for flag in "--where=key.id=42", '--key={"id":42}', '--key={"id": 42}':
        assert offsets(logs, flag, "--decode=json") == [1]


def test_a_decimal_of_variable_scale_in_avro(topic):
    name = "io.debezium.data.VariableScaleDecimal"
    number = record(name, scale="int", value="bytes") | {"connect.name": name}
    serialize = topic.avro(record("R", kg=["null", number]))
    parts = [(1, b"\5"), (1, b"\x0f"), (0, b"\x0a"), (0, b"")]
    logs = topic.write([serialize({"kg": {"scale": s, "value": v}}) for s, v in parts]).logs
    cases = {"=1.50": [1], ">1": [1, 2], "!=10": [0, 1, 3], ".scale=1": [0, 1]}
    for condition, wanted in cases.items():
        assert offsets(logs, *topic.decode, f"--where=value.kg{condition}") == wanted
    cells = table(logs, "value.kg", *topic.decode)[1:]
    assert cells == [["0.5"], ["1.5"], ["10"], ['{"scale":0,"value":""}']]


@pytest.mark.parametrize("first", [b'"7"', b"null"])
def test_a_new_output_that_compares_only_other_kinds_is_refused(tmp_path, first):
    prices = [Record(b'{"price":%s}' % price) for price in (first, b'"12.5"')]
    logs, out = write_log(tmp_path / "logs", prices), tmp_path / "out"
    words = "replay", "-qd", logs, "--where=value.price>10", "--to"
    assert b"only values of another kind" in krc(*words, out, status=2).stderr
    assert not out.exists()
    krc(*words, tmp_path / "unchecked", "-Xrecord.filter.check.paths=false")
    write_log(logs, [*prices, Record(b'{"price":11}'), *prices * 60])
    assert not krc(*words, out).stderr
    assert offsets(out) == [2]
