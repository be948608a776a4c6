"""A condition compares typed values: what krc prints finds its record, and jq and DuckDB agree."""

import contextlib
import json
import random
import sqlite3
import subprocess
import uuid
from base64 import b64encode
from datetime import UTC, datetime, timedelta
from decimal import Decimal

import krc as package
import pyarrow
import pytest
from judges import connect
from logs import TIME, Record, krc, write_log
from test_fields import SEED, offsets, table
from topics import array, decimal_type, enveloped, field, logical, of_debezium, record

STATES = {"type": "enum", "name": "State", "symbols": ["NEW", "PAID", "SENT"]}
PRICE = {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal"}
PRICE |= {"parameters": {"scale": "2"}}
SOLD_AT = {"type": "int64", "name": "io.debezium.time.MicroTimestamp"}
ZONED = {"type": "string", "name": "io.debezium.time.ZonedTimestamp"}
TEXTS = ["", "null", "a", "A", '"a"', "7", "7.0", "é\n", "a,b", "x=y", "true", "True"]


def selects(source, cases, *flags):
    """Each case is one condition, or several with " & " between them, and its offsets."""
    found = {
        text: offsets(source, *flags, *(f"--where={one}" for one in text.split(" & ")))
        for text in cases
    }
    assert found == cases


def unscaled(cents):
    return cents.to_bytes(cents.bit_length() // 8 + 1, "big", signed=True)


def refusal(*words):
    done = krc(*words, status=2)
    assert not done.stdout
    return done.stderr.decode()


# ---- What krc prints finds its record


def avro_rows(topic, rng):
    micros = logical("long", "timestamp-micros")
    kinds = {
        "text": ("string", lambda: rng.choice(TEXTS)),
        "long": ("long", lambda: 2**62 + rng.randrange(3)),
        "float": ("float", lambda: rng.choice([0.1, 0.1000001, -1e-30, 3.0, float("inf")])),
        "double": ("double", lambda: rng.choice([0.1, 0.1 + 2**-56, 1e300, 2.0**53])),
        "flag": ("boolean", lambda: rng.random() < 0.5),
        "price": (decimal_type(30, 2), lambda: Decimal(rng.choice([100, -5, 10**25 + 1])) / 100),
        "day": (logical("int", "date"), lambda: rng.choice([-1, 0, 19675, 19676])),
        "clock": (logical("int", "time-millis"), lambda: rng.randrange(3) * 43_200_001 // 2),
        "at": (micros, lambda: rng.choice([-1, TIME * 1000]) + rng.randrange(2)),
        "sold": (of_debezium("long", "NanoTimestamp"), lambda: TIME * 10**6 + rng.randrange(3)),
        "id": (logical("string", "uuid"), lambda: str(uuid.UUID(int=0xAB + rng.randrange(3)))),
        "state": (STATES, lambda: rng.choice(STATES["symbols"])),
    }
    write = topic.avro(record("R", **{name: type for name, (type, _) in kinds.items()}))
    rows = [{name: make() for name, (_, make) in kinds.items()} for _ in range(12)]
    return rows, [*map(write, rows)]


def envelope_rows(_topic, rng):
    day = {"type": "int32", "name": "io.debezium.time.Date"}
    kinds = {
        "text": ({"type": "string"}, lambda: rng.choice(TEXTS)),
        "long": ({"type": "int64"}, lambda: 2**62 + rng.randrange(3)),
        "price": (PRICE, lambda: b64encode(unscaled(rng.choice([1230, -1, 0, 123]))).decode()),
        "day": (day, lambda: rng.choice([-1, 19675, 19676])),
        "at": (SOLD_AT, lambda: TIME * 1000 + rng.randrange(3)),
        "zoned": (ZONED, lambda: f"2023-11-14T22:13:20.00000{rng.randrange(3)}Z"),
    }
    rows = [{name: make() for name, (_, make) in kinds.items()} for _ in range(12)]
    return rows, [enveloped(**{n: (kinds[n][0], v) for n, v in row.items()}) for row in rows]


def protobuf_rows(topic, rng):
    imports = "google/protobuf/timestamp", "google/type/date", "confluent/type/decimal"
    write = topic.protobuf(
        "".join(f'import "{name}.proto";' for name in imports)
        + "enum State { NEW = 0; PAID = 5; } message M { uint64 long = 1; State state = 2;"
        "google.protobuf.Timestamp at = 3; google.type.Date day = 4;"
        "confluent.type.Decimal price = 5; }"
    )
    kinds = {
        "long": lambda: field(1, 2**64 - 1 - rng.randrange(3)),
        "state": lambda: field(2, rng.choice([5, 7])),
        "at": lambda: field(3, field(1, TIME // 1000) + field(2, rng.choice([1, 1000, 10**6]))),
        "day": lambda: field(4, field(1, 2023) + field(2, 11) + field(3, rng.randint(13, 15))),
        "price": lambda: field(5, field(1, unscaled(rng.choice([1230, -1, 123]))) + field(3, 2)),
    }
    rows = [{name: make() for name, make in kinds.items()} for _ in range(12)]
    return rows, [write(b"".join(row.values())) for row in rows]


def printed_forms(topic, names):
    """Returns the texts of each field per record: in CSV, in JSON, and of Parquet in DuckDB."""
    cells = table(topic.logs, ",".join(f"value.{name}" for name in names), *topic.decode)[1:]
    lines = krc("read", "-qd", topic.logs, *topic.decode).stdout.splitlines()
    shown = [json.loads(line) for line in lines]
    topic.replay(*["--portable"] * (topic.type == "json"))
    texts = ", ".join(f'value."{name}"::VARCHAR' for name in names)
    query = f"""SELECT {texts} FROM '{topic.out}/**/*.parquet' ORDER BY "offset" """
    for cell, one, column in zip(cells, shown, connect().sql(query).fetchall(), strict=True):
        tokens = [json.dumps(one.get("payload", one)[name], ensure_ascii=False) for name in names]
        yield dict(zip(names, zip(cell, tokens, column, strict=True), strict=True))


@pytest.mark.parametrize("rows_of", [avro_rows, envelope_rows, protobuf_rows])
def test_what_krc_prints_finds_its_record_and_no_other(topic, rows_of):
    rows, values = rows_of(topic, random.Random(SEED))
    topic.write(values)
    cases = {}
    for row, forms in zip(rows, printed_forms(topic, [*rows[0]]), strict=True):
        for name, (cell, token, column) in forms.items():
            # A text in quotes also finds what has those quotes, and DuckDB drops nanoseconds.
            equal = [row[name], json.dumps(row[name])] if name == "text" else [row[name]]
            cases[f"value.{name}={token}"] = [i for i, r in enumerate(rows) if r[name] in equal]
            if name == "text" and cell.startswith('"'):
                continue
            same = [i for i, other in enumerate(rows) if other[name] == row[name]]
            cases[f"value.{name}={cell}"] = same
            if (rows_of, name) != (protobuf_rows, "at") and column != "inf":
                cases[f"value.{name}={column}"] = same
    selects(topic.logs, cases, *topic.decode)


# ---- The operators


@pytest.fixture
def documents(tmp_path):
    rng = random.Random(SEED)
    scalars = [None, True, -1, 0, 2, 2.5, 10, 1e3, "", "10", "a", "ab", "B", "é", "z"]

    def some(make):
        return [make() for _ in range(rng.randrange(4))]

    def item():
        return {"n": rng.choice(scalars), "l": some(lambda: rng.choice(scalars))}

    values = [item() | {"o": rng.choice([None, {}, some(item)])} for _ in range(400)]
    texts = [
        json.dumps(v, ensure_ascii=rng.random() < 0.5, indent=i % 2 or None)
        for i, v in enumerate(values)
    ]
    return (rng, texts, write_log(tmp_path / "logs", [Record(text.encode()) for text in texts]))


def random_condition(rng):
    """Returns a condition, and the same for jq."""
    path = rng.choice([".n", ".l[]", ".o[].n", ".o[].l[]", ".l[1]"])
    sign = rng.choice(["=", "!=", "<", "<=", ">", ">=", "~"])
    operand = rng.choice(["^a", "^.$", "(?i)b"] if sign == "~" else [-1, 2, 2.25, 1000, "a", "é"])
    literal = json.dumps(operand)
    if sign == "~":
        test = f". != null and (tostring | test({literal}))"
    elif sign in ("=", "!="):
        test = f". == {literal}"
    else:
        test = f"type == ({literal} | type) and . {sign} {literal}"
    program = f"any({path.replace('[]', ' | arrays | .[] | .').replace('..', '.')}; {test})"
    return path, sign, operand, f"({program} | not)" if sign == "!=" else program


def test_operators_are_those_of_jq(documents):
    rng, texts, logs = documents
    cases = {}
    while len(cases) < 60:
        pair = [random_condition(rng) for _ in range(rng.randint(1, 2))]
        are_alternatives = {(path, sign) for path, sign, *_ in pair} == {(pair[0][0], "=")}
        text = " & ".join(f"value{path}{sign}{operand}" for path, sign, operand, _ in pair)
        cases[text] = (" or " if are_alternatives else " and ").join(one[3] for one in pair)
    program = ", ".join(f"[to_entries[] | select(.value | {c}) | .key]" for c in cases.values())
    done = subprocess.run(
        ["jq", "-sc", program], input="\n".join(texts), capture_output=True, text=True, check=True
    )
    wanted = [json.loads(line) for line in done.stdout.splitlines()]
    assert sum(0 < len(found) < len(texts) for found in wanted) > 40
    selects(logs, dict(zip(cases, wanted, strict=True)))


def test_typed_comparisons_are_those_of_duckdb(topic):
    rng, start = random.Random(SEED), datetime(2023, 11, 14, tzinfo=UTC)
    line = record("Line", price=decimal_type(10, 2), sku="string")
    write = topic.avro(record("R", at=logical("long", "timestamp-micros"), lines=array(line)))

    def row():
        lines = [
            {"price": Decimal(rng.randrange(-200, 2000)) / 100, "sku": f"é{rng.randrange(30)}"}
            for _ in range(rng.randrange(3))
        ]
        return {"at": start + timedelta(hours=rng.randrange(-30, 30)), "lines": lines}

    def any_line(test):
        return f"len(list_filter(value.lines, lambda l: {test})) > 0"

    topic.write([write(row()) for _ in range(200)]).replay()
    queries = {
        "value.at>=2023-11-14": "value.at >= TIMESTAMPTZ '2023-11-14 00:00:00Z'",
        "value.at<2023-11-14T09:00+09:00": "value.at < TIMESTAMPTZ '2023-11-14 00:00:00Z'",
        "value.at>1699920000 & value.at<=20231114120000": (
            "epoch(value.at) BETWEEN 1699920001 AND 1699963200"
        ),
        "value.lines[].price>9.995": any_line("l.price > 9.995"),
        "value.lines[].price<-1e-1 & value.lines[].price>5": (
            f"{any_line('l.price < -0.1')} AND {any_line('l.price > 5')}"
        ),
        "value.lines[].sku>é2": any_line("l.sku > 'é2'"),
        "value.lines[].sku~^.[12]$": any_line("regexp_matches(l.sku, '^.[12]$')"),
        "value.lines[].sku!=é1 & value.lines[].sku!=é2": "NOT " + any_line("l.sku IN ('é1', 'é2')"),
    }
    select = f"""SELECT list("offset" ORDER BY "offset") FROM '{topic.out}/**/*.parquet' WHERE """
    cases = {
        text: connect().sql(select + query).fetchall()[0][0] for text, query in queries.items()
    }
    selects(topic.logs, cases, *topic.decode)


def test_quotes_nulls_and_items(tmp_path):
    values = ['"u"', '"\\"u\\""', "null", '"null"', "true", "42", "[]", "[null]", '[1],"a":[2]']
    logs = write_log(tmp_path, [Record(b'{"a":%s}' % value.encode()) for value in values])
    cases = {"value.a=u": [0], 'value.a="u"': [0, 1], "value.a='u'": [0], "value.a=null": [2, 3]}
    cases |= {'value.a="null"': [3], "value.a=TRUE": [4], 'value.a="42"': [5], "value.a=[ ]": [6]}
    cases |= {'value.a=u & value["a"]=42': [0, 5], "value.a[]=null": [7], "value.a[]=1": []}
    selects(logs, cases | {"value.a[]!=2 & value.a[]!=null": [0, 1, 2, 3, 4, 5, 6]})


def test_texts_without_a_schema(tmp_path):
    values = [b'{"t":"2023-11-14T23:00:00+09:00","n":"9"}', b'{"t":"2023-11-14 15:00","n":"10"}']
    records = [Record(value, b"%d" % (9 + i), TIME + i) for i, value in enumerate(values)]
    logs = write_log(tmp_path, records)
    cases = {"value.t>2023-11-14T14:30Z": [1], 'value.n>"10"': [0], "key>9": [1], "offset>0": [1]}
    cases |= {"timestamp=2023-11-14T22:13:20.001Z": [1], f"timestamp<={TIME // 1000}": [0]}
    selects(logs, cases)
    assert b"another kind" in krc("read", "-qd", logs, "--where=value.n>9").stderr


def test_a_pattern_keeps_quotes_that_do_not_enclose_it(tmp_path):
    logs = write_log(tmp_path, [Record(b'{"op":"%s"}' % op) for op in (b"d", b"delete")])
    selects(logs, {'value~"op":"d"': [0], r'value~"\"d\""': [0], 'value.op~"^de"': [1]})


def test_a_blank_after_a_comparison(tmp_path):
    logs = write_log(tmp_path, [Record(b'{"a":" 5"}')])
    assert "no blanks" in refusal("read", "-qd", logs, "--where=value.a> 10")
    selects(logs, {'value.a>" 10"': [0], "value.a= 5": [0]})


def test_the_match_limit_is_an_error(tmp_path):
    logs = write_log(tmp_path, [Record(b'{"a":["%sb"]}' % (b"a" * 60))])
    for path in "value.a[0]", "value.a[]":
        said = krc("read", "-qd", logs, f"--where={path}~^(a|aa)+$", status=1).stderr
        assert b"offset 0" in said and b"match limit" in said


# ---- Schemas


def test_typed_fields_of_avro(topic):
    id, day = logical("string", "uuid"), of_debezium("int", "Date")
    write = topic.avro(record("R", id=id, state=STATES, price=decimal_type(9, 2), day=day))
    rows = [
        {"id": str(uuid.UUID(int=0xA + i)), "state": state, "price": Decimal(i), "day": 19675 + i}
        for i, state in enumerate(["NEW", "PAID"])
    ]
    topic.write([*map(write, rows)])
    texts = (f"id={rows[1]['id'].upper()}", "state=1", "price=1", "day=2023-11-15", "day=19676")
    selects(topic.logs, {f"value.{text}": [1] for text in texts}, *topic.decode)


def test_a_string_of_a_schema_is_not_compared_with_a_number(topic):
    write = topic.avro(record("R", price="string"))
    topic.write([write({"price": price}) for price in ("9.50", "100.00")])
    assert "quotes" in refusal("read", "-qd", topic.logs, *topic.decode, "--where=value.price>50")
    selects(topic.logs, {'value.price>"50"': [0], "value.price=9.50": [0]}, *topic.decode)


def test_durations_of_protobuf(topic):
    write = topic.protobuf(
        'import "google/protobuf/duration.proto"; message M { google.protobuf.Duration d = 1; }'
    )
    topic.write([write(field(1, field(1, s) + field(2, 5 * 10**8))) for s in (9, 100)])
    cases = {"value.d>10s": [1], "value.d<10": [0], "value.d=9.5s": [0], "value.d=9.500s": [0]}
    selects(topic.logs, cases, *topic.decode)


def test_the_defaults_of_proto2(tmp_path):
    (file := tmp_path / "m.proto").write_text(
        'syntax = "proto2"; enum E { A = 1; B = 2; } message M { optional int32 plain = 3;'
        "optional int32 n = 1 [default = 7]; optional E e = 2 [default = B]; }"
    )
    values = b"", field(1, 0) + field(2, 1), field(2, 1) + field(1, 7)
    logs = write_log(tmp_path / "logs", [*map(Record, values)])
    decode = f"--decode=value=bare-protobuf:{file}:M"
    cases = {"value.n=7": [0, 2], "value.e=B": [0], "value.e=2": [0], "value.plain=null": [0, 1, 2]}
    selects(logs, cases, decode)
    assert table(logs, "value.n,value", decode)[1] == ["7", "{}"]


def change(op, id, price):
    row = [{"field": "id", "type": "int32"}, SOLD_AT | {"field": "at"}, PRICE | {"field": "price"}]
    after = None if op == "d" else {"id": id, "at": TIME * 1000, "price": price}
    return enveloped(after=({"type": "struct", "fields": row}, after), op=({"type": "string"}, op))


@pytest.fixture
def changes(tmp_path):
    values = change("c", 1, "BM4="), change("c", 2, "A2s="), change("d", 1, None)
    return write_log(tmp_path / "logs", [*map(Record, values)])


@pytest.mark.parametrize("root", ["value", "value.payload"])
def test_envelopes(changes, tmp_path, root):
    cases = {"after=null": [2], "after.price=12.3": [0], "after.price<10": [1], "op!='d'": [0, 1]}
    selects(changes, {f"{root}.{text}": found for text, found in cases.items()})
    whole = '{"id":2,"at":"2023-11-14T22:13:20.000000","price":"8.75"}'
    assert table(changes, f"{root}.after.price,{root}.after")[2] == ["8.75", whole]
    assert offsets(changes, f"--where={root}.after={whole}") == [1]
    portable = "--format=parquet", "--portable", "--decode=value=json"
    for index, flags in enumerate([["--format=jsonl"], ["--decode=value=json"], portable]):
        out = tmp_path / f"out-{index}"
        krc("replay", "-d", changes, "--to", out, *flags, f"--where={root}.after.price>10")
        files = f"{out}/**/t*.{'parquet' if flags is portable else 'jsonl'}"
        query = f"""SELECT "offset" FROM '{files}'"""
        assert connect().sql(query).fetchall() == [(0,)]


def test_a_payload_that_has_a_payload(tmp_path):
    inner = {"type": "struct", "fields": [{"field": name, "type": "int32"} for name in "ab"]}
    value = enveloped(
        a=({"type": "int32"}, 1), c=({"type": "int32"}, 4), payload=(inner, {"a": 2, "b": 3})
    )
    logs = write_log(tmp_path, [Record(value)])
    paths = "value.payload.a,value.payload.b,value.payload.c,value.schema.name"
    portable = "--decode=value=json", "-Xcolumns.portable=true"
    assert table(logs, paths)[1] == ["1", "3", "4", "shop.Value"]
    assert table(logs, paths, *portable)[1] == ["2", "3", "4", "shop.Value"]


def test_a_text_that_no_schema_allows(topic):
    def version(*symbols):
        state = STATES | {"symbols": symbols}
        return topic.avro(record("R", state=state, n=["null", "int"], tags=array("string")))

    topic.write([version("NEW", "PAID")({"state": "NEW", "n": None, "tags": []})])
    version("NEW", "PAID", "SENT")
    read = "read", "-qd", topic.logs, *topic.decode
    replay = "replay", *read[1:], "--to", topic.out
    for text, advice in (("state!=PAYED", "NEW, PAID"), ("n>many", "number"), ("tags=a", "[]")):
        for command in read, replay:
            assert advice in refusal(*command, f"--where=value.{text}")
    assert not topic.out.exists()
    cases = {"value.state!=SENT": [0], "value.state=null": [], "value.state~^N": [0]}
    selects(topic.logs, cases, *topic.decode)
    krc(*replay, "--where=value.state=PAYED", "-Xrecord.filter.check.paths=false")
    krc(*replay, "--where=value.state=PAYED")
    properties = {"log.dirs": topic.logs, "schema.registry.url": topic.registry.url}
    properties |= {"decode.value": "avro", "record.filter": "where=value.state=PAYED"}
    with pytest.raises((OSError, ValueError), match="NEW, PAID"):
        pyarrow.table(package.read(properties, "t"))


def test_any_envelope_in_the_range_may_allow_a_text(tmp_path):
    old, new = (enveloped(n=({"type": "int32"}, 1)), enveloped(n=({"type": "string"}, "one")))
    logs = write_log(tmp_path / "a", [*map(Record, [old, new, *[old] * 200])])
    selects(logs, {"value.n=one": [1], "value.n=two": []})
    assert "a number" in refusal("read", "-qd", logs, "-o2", "--where=value.n!=two")


# ---- Outputs and consumers


def test_an_output_of_1_0_continues_in_the_new_meaning(changes, tmp_path):
    def stored_filter(text=None):
        with contextlib.closing(sqlite3.connect(tmp_path / "out/krc.db")) as store, store:
            query = "UPDATE settings SET value = coalesce(?, value) WHERE name = 'filter'"
            return store.execute(query + " RETURNING value", [text]).fetchone()[0]

    replay = "replay", "-d", changes, "--to", tmp_path / "out", "--where=value.op=c"
    krc(*replay, "--where=value.op=d", "--until=1")
    unmarked = "where=value.op%3Dc&where=value.op%3Dd"
    assert stored_filter() == f"{unmarked} (version 2)"  # which 1.0.0 refuses
    stored_filter(unmarked)
    krc(*replay, status=1)
    assert b"new meaning" in krc(*replay, "--where=value.op=d").stderr
    assert (stored_filter(), offsets(tmp_path / "out")) == (f"{unmarked} (version 2)", [0, 1, 2])


def test_a_consumer_does_not_ignore_its_filter(changes):
    with package.Consumer({"log.dirs": changes, "record.filter": "where=value.op=d"}) as consumer:
        consumer.subscribe("t")
        batches = [*consumer]
    assert pyarrow.concat_tables(map(pyarrow.table, batches))["offset"].to_pylist() == [2]
    batch = batches[0]
    names = [name for name in dir(package.Batch) if not name.startswith("_")]
    lists = [getattr(batch, name) for name in names if callable(getattr(batch, name))]
    assert len(lists) >= 8
    for call in *lists, lambda: [*batch], lambda: batch[0], lambda: [*batch[:1]]:
        with pytest.raises(package.errors.InvalidError, match=r"record\.filter"):
            call()
