"""replay --columns writes flat rows, with the values that the nested form has."""

import json
import os
import random
from decimal import Decimal

import krc as package
import pandas
import polars
import pyarrow.parquet
import pytest
from judges import connect, parquet_files
from logs import TIME, Record, contents, krc, write_log
from random_avro import Schemas
from topics import array, enveloped, field, record

SEED = int(os.environ.get("SEED", "1"))
FORMATS = pytest.mark.parametrize("format", ["parquet", "jsonl"])
STRING, INT32 = {"type": "string"}, {"type": "int32"}
MONEY = {
    "type": "bytes",
    "name": "org.apache.kafka.connect.data.Decimal",
    "parameters": {"scale": "2"},
}


def table_in(directory):
    files = [pyarrow.parquet.ParquetFile(file).read() for file in parquet_files(directory)]
    table = pyarrow.concat_tables(files, promote_options="permissive")
    table.validate(full=True)
    return table


def rows_in(directory):
    """As an engine shows them, with nulls for the members that a line does not have."""
    if parquet_files(directory):
        return table_in(directory).to_pylist()
    texts = [
        line for f in sorted(directory.rglob("*.jsonl")) for line in f.read_text().splitlines()
    ]
    rows = [json.loads(text, object_pairs_hook=without_repeats) for text in texts]
    return [{name: None for row in rows for name in row} | row for row in rows]


def without_repeats(members):
    assert len(dict(members)) == len(members), members
    return dict(members)


def replay(topic, format, columns, *flags, status=0, to="out"):
    words = "--to", topic.work / to, "--format", format, "--columns", columns, *flags
    decode = topic.decode if topic.type else ()
    return krc("replay", "-d", topic.logs, *decode, *words, status=status).stderr.decode()


def column_at(table, names):
    column = table["value"].combine_chunks()
    for name in names:
        column = column.flatten()[column.type.get_field_index(name)]
    return column


def struct_paths(type, names=()):
    for member in type if pyarrow.types.is_struct(type) else ():
        if "." not in member.name:
            yield (*names, member.name)
            yield from struct_paths(member.type, (*names, member.name))


@pytest.mark.parametrize("portable", [[], ["--portable"]])
def test_flat_columns_equal_the_nested_ones(tmp_path, portable):
    tried = 0
    for seed in range(SEED * 1000, SEED * 1000 + 20):
        rng = random.Random(seed)
        schema, make = Schemas(rng).record(3)
        (work := tmp_path / str(seed)).mkdir()
        (work / "s.avsc").write_text(json.dumps(schema))
        values = [rng.choice([make(), make(), make(), None]) for _ in range(40)]
        logs = write_log(work / "logs", [Record(rng.choice(values)) for _ in range(1300)])
        words = "replay", "-d", logs, "--format", "parquet", *portable
        words += "--decode", f"value=bare-avro:{work}/s.avsc"
        status = krc(*words, "--to", work / "nested", status=None).returncode
        nested = table_in(work / "nested")
        paths = [p for p in struct_paths(nested["value"].type) if "shop_" not in "".join(p)]
        if not paths:
            continue
        named = {f"n{i}": path for i, path in enumerate(rng.choices(paths, k=4))}
        listed = [f"{name}=value.{'.'.join(path)}" for name, path in named.items()]
        krc(
            *words,
            "--to",
            work / "flat",
            "--columns",
            ",".join(["offset", *listed, "value.*"]),
            status=status,
        )
        flat = table_in(work / "flat")
        named |= {member.name: (member.name,) for member in nested["value"].type}
        assert flat.column_names == ["offset", *named]
        for name, path in named.items():
            got, wanted = flat[name].combine_chunks(), column_at(nested, path)
            assert got.type == wanted.type, (seed, path)
            assert got.to_string(window=2000) == wanted.to_string(window=2000), (seed, path)
        tried += 1
    assert tried > 10


def orders(topic):
    line = record("Line", sku="string", count="int")
    after = record("Row", id="long", city=["null", "string"], lines=array(line))
    write = topic.avro(record("Change", op="string", after=["null", after]))
    row = {"id": 7, "city": "Köln", "lines": [{"sku": "a", "count": 2}]}
    first = Record(write({"op": "c", "after": row}), b"k", TIME, [(b"trace", b"\xff")])
    return topic.write([first, write({"op": "d", "after": None}), None])


@FORMATS
def test_a_row_has_only_the_listed_columns(topic, format):
    listed = "offset, key,kind=value.op,value.after.*,n=value.after.lines[0].count,headers.trace"
    assert "warning" not in replay(orders(topic), format, listed)
    nulls = dict.fromkeys(["key", "id", "city", "lines", "n", "trace"])
    first = {"offset": 0, "key": "k", "kind": "c", "id": 7, "city": "Köln"}
    first |= {"lines": [{"sku": "a", "count": 2}], "n": 2, "trace": "base64:/w=="}
    rows = rows_in(topic.out)
    assert rows == [first, nulls | {"offset": 1, "kind": "d"}, nulls | {"offset": 2, "kind": None}]
    assert [*rows[0]] == [*first]


def test_engines_read_flat_parquet(topic):
    replay(orders(topic), "parquet", "topic,partition,timestamp,value.after.*")
    assert connect().sql(
        f"SELECT id, epoch_ms(timestamp) FROM '{topic.out}/t/*.parquet'"
    ).fetchall()[0] == (7, TIME)
    assert polars.read_parquet(topic.out / "t")["city"].to_list() == ["Köln", None, None]
    assert pandas.read_parquet(topic.out / "t")["topic"].tolist() == ["t"] * 3


@FORMATS
def test_such_an_output_is_verified_and_pruned_but_is_no_source(topic, format):
    replay(orders(topic), format, "value.*", "--rotate", "1")
    krc("verify", topic.out)
    assert b"--columns" in krc("read", "-d", topic.out, status=1).stderr
    before = len(contents(topic.out))
    krc("prune", topic.out, "--before", "@now", "--not-compacted", "--execute")
    assert len(contents(topic.out)) < before
    assert "change --columns" in replay(topic, format, "value.op", "--rotate", "1", status=1)


@FORMATS
@pytest.mark.parametrize("path", ["value", "value.payload"])
def test_an_envelope_gives_its_types(topic, format, path):
    topic.write([enveloped(id=(INT32, 1), price=(MONEY, "A2s="))])
    replay(topic, format, f"{path}.*,again={path}.price")
    price = Decimal("8.75") if format == "parquet" else "8.75"
    assert rows_in(topic.out) == [{"id": 1, "price": price, "again": price}]


@pytest.mark.parametrize("type", [None, "json"])
def test_json_without_a_schema(topic, type):
    topic.type = type
    topic.write([b'{ "id": 12345678901234567890, "a": {"b": [1.50, "\\u00e9"]}, "": 1}', b"[1]"])
    replay(topic, "jsonl", "value.*")
    assert (topic.out / "t-0.jsonl").read_text().splitlines() == [
        '{"id":12345678901234567890,"a":{"b":[1.50,"\\u00e9"]},"":1}',
        '{"value":[1]}',
    ]
    replay(topic, "parquet", "value.id,value.a,value.a.b[1]", to="text")
    first = {"id": "12345678901234567890", "a": '{"b":[1.50,"\\u00e9"]}', "b": "é"}
    assert rows_in(topic.work / "text") == [first, dict.fromkeys(first)]
    assert "needs a schema" in replay(topic, "parquet", "value.*", to="none", status=2)


def test_a_line_keeps_only_the_blanks_inside_strings(tmp_path):
    value = rb'{ "a b" : [ 1 ,' + b"\r\n\t" + rb'"x \" \\" , { } ] , "c" : { "d" : 1.50 } }'
    logs = write_log(tmp_path / "logs", [Record(value)])
    words = "--to", tmp_path / "out", "--decode", "value=json", "--columns", "value.*"
    krc("replay", "-d", logs, *words)
    (file,) = (tmp_path / "out").rglob("*.jsonl")
    assert file.read_bytes() == rb'{"a b":[1,"x \" \\",{}],"c":{"d":1.50}}' + b"\n"


@FORMATS
def test_protobuf_has_its_defaults(topic, format):
    write = topic.protobuf("message R { int64 id = 1; string name = 2; string email = 3; }")
    topic.write([write(field(2, b"x") + field(3, b"e"))])
    replay(topic, format, "value.*", "--drop", "value.email")
    assert rows_in(topic.out) == [{"id": 0, "name": "x"}]


@FORMATS
@pytest.mark.parametrize("kind", ["avro", None])
def test_an_undecodable_record_has_nulls_and_status_3(topic, format, kind):
    write = topic.avro(record("R", id="string")) if kind else lambda v: json.dumps(v).encode()
    topic.type = kind
    topic.write([write({"id": "a"}), *[b"junk"] * 5])
    said = replay(topic, format, "value.id,value_bytes,why=value_error", status=3)
    assert all(f"value at offset {offset}:" in said for offset in range(1, 6))
    first, second, *_ = rows_in(topic.out)
    assert first == {"id": "a", "value_bytes": None, "why": None}
    assert second.pop("why")
    assert second == {"id": None, "value_bytes": b"junk" if format == "parquet" else "anVuaw=="}


def test_only_a_listed_field_can_be_missing(topic):
    declared = {"id": {"type": "integer"}, "n": {"type": "integer"}}
    (file := topic.work / "s.json").write_text(json.dumps({"properties": declared}))
    topic.type = f"json:{file}"
    topic.write([Record(b'{"id":1,"n":"no number","extra":2}', key=b"\xff")])
    assert "warning" not in replay(topic, "parquet", "value.id,value.extra", "-skey=json")
    assert rows_in(topic.out) == [{"id": 1, "extra": "2"}]
    assert "value.n" in replay(topic, "parquet", "value.n", to="unfit", status=3)
    assert "value.extra" in replay(topic, "parquet", "value.*", to="all", status=3)


def test_an_undeclared_member_may_be_listed_beside_its_star(topic):
    schema = {"properties": {"user": {"properties": {"id": STRING}}}}
    (file := topic.work / "s.json").write_text(json.dumps(schema))
    topic.type = f"json:{file}"
    topic.write([b'{"user":{"id":"1","email":"b"},"email":"a"}'])
    assert "no column" not in replay(topic, "parquet", "value.*,value.email,own=value.user.email")
    assert rows_in(topic.out) == [{"user": {"id": "1"}, "email": "a", "own": "b"}]
    said = replay(topic, "parquet", "value.*,value.email", status=3, to="other")
    assert "value.user.email" in said


@FORMATS
def test_a_star_follows_the_schema_and_a_later_clash_renames_the_member(topic, format):
    first = topic.avro(record("R", id="int"))({"id": 1})
    replay(topic.write([first]), format, "offset,value.*")
    second = topic.avro(record("R", id="int", Offset="string", value_offset="int"))
    topic.write([first, second({"id": 2, "Offset": "x", "value_offset": 3})])
    assert "its column is value_Offset_" in replay(topic, format, "offset,value.*")
    assert rows_in(topic.out) == [
        {"offset": 0, "id": 1, "value_Offset_": None, "value_offset": None},
        {"offset": 1, "id": 2, "value_Offset_": "x", "value_offset": 3},
    ]
    assert 'name "Offset"' in replay(topic, format, "offset,value.*", to="new", status=2)
    replay(topic, format, "offset,value.*", "--drop", "value.Offset", to="new")


def test_members_of_two_stars_are_both_renamed(topic):
    topic.type = None
    topic.write([Record(b'{"id":1,"a":2}', key=b'{"id":3}')])
    replay(topic, "jsonl", "key.*,value.*", "-Xrecord.filter.check.paths=false")
    assert rows_in(topic.out) == [{"key_id": 3, "value_id": 1, "a": 2}]


def test_default_threads_do_not_decide_the_types(topic):
    first, second = (topic.avro(record("R", id=type)) for type in ("int", "string"))
    topic.write([first({"id": 1})] * 50_000, [second({"id": "a"})], per_batch=500)
    replay(topic, "parquet", "value.*")
    assert table_in(topic.out).schema.field("id").type == pyarrow.int32()


def test_a_changed_type_gets_its_extra_column(topic):
    first = topic.avro(record("R", x="int", y="int"))({"x": 1, "y": 1})
    replay(topic.write([first]), "parquet", "n=value.x")
    other = topic.avro(record("R", x="int", y="string", z="int"))({"x": 2, "y": "", "z": 0})
    assert "warning" not in replay(topic.write([first, other]), "parquet", "n=value.x")
    third = topic.avro(record("R", x="string"))({"x": "three"})
    assert "union_by_name" in replay(topic.write([first, other, third]), "parquet", "n=value.x")
    assert [(r["n"], r["n__string"]) for r in rows_in(topic.out)] == [
        (1, None),
        (2, None),
        (None, "three"),
    ]


@FORMATS
def test_a_column_with_the_name_of_a_directory_is_kept(topic, format):
    topic.write([topic.avro(record("R", tenant="string", day="int"))({"tenant": "a", "day": 9})])
    replay(
        topic,
        format,
        "partition,value.*",
        "--partition-by",
        "partition,value.tenant,year,month,day",
    )
    assert rows_in(topic.out) == [{"record_partition": 0, "value_tenant": "a", "value_day": 9}]


def test_a_usual_column_with_the_name_of_a_directory_is_kept(topic):
    topic.write([topic.avro(record("R", topic="string"))({"topic": "news"})])
    topic.replay("--partition-by", "value.topic")
    row = pandas.read_parquet(topic.out / "t").iloc[0]
    assert (row["topic"], row["record_topic"]) == ("news", "t")
    words = "replay", "-d", topic.logs, *topic.decode, "--to", topic.work / "lines"
    assert b"NAME=PATH" in krc(*words, "--partition-by", "value.topic", status=2).stderr
    krc(*words, "--partition-by", "partition")


def test_a_file_of_only_tombstones(topic):
    topic.type = "avro"
    replay(topic.write([None]), "parquet", "value.*")
    assert rows_in(topic.out) == [{"value": None}]


@pytest.mark.parametrize(
    "columns, flags, said",
    [
        ("value.op,Op=offset", "", 'have the name "Op"'),
        ("value.*,value.*", "", "have the name"),
        ("id=offset,value.after.*", "", 'have the name "id"'),
        ("all=value.*", "", "takes no name"),
        ("value.*.id", "", "* can only end"),
        ("headers.*", "", "* can only end"),
        ("value.after.lines[].sku", "", "[] is only for"),
        ("value.po", "", "no record and no schema has the path value.po"),
        ("value.op,", "", "invalid path"),
        ("=value.op", "", "is empty"),
        ("value.op.*", "", "needs a schema"),
        ("value.op", "--decode value=json", "none of the sampled values"),
        ("value.op", "--format segment", "--columns (replay.columns)"),
        ("value.op", "--format jsonl --encoding base64", "--encoding base64"),
    ],
)
def test_a_mistake_is_refused_before_anything_is_written(topic, columns, flags, said):
    orders(topic)
    words = ["--to", topic.out, "--columns", columns, *flags.split()]
    words += ["--format", "parquet"] * ("--format" not in flags)
    words += topic.decode * (not flags)
    assert said in krc("replay", "-d", topic.logs, *words, status=2).stderr.decode()
    assert not topic.out.exists()


def test_csv_takes_names(topic):
    words = "read", "-qd", orders(topic).logs, *topic.decode, "--csv", "--columns"
    assert krc(*words, "the kind=value.op,offset", "-c1").stdout == b"the kind,offset\r\nc,0\r\n"
    assert b"krc replay --columns" in krc(*words, "value.*", status=2).stderr


def test_python_writes_the_same_files(topic):
    replay(orders(topic), "parquet", "offset,value.after.*")
    properties = {
        "log.dirs": topic.logs,
        "decode.value": "avro",
        "schema.registry.url": topic.registry.url,
    }
    package.replay(
        properties, "t", to=topic.work / "py", format="parquet", columns="offset,value.after.*"
    )
    assert contents(topic.work / "py") == contents(topic.out)
