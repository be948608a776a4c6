"""A replay outlives a changed schema file, and a second schema id.  DuckDB judges the files."""

import json

import pytest
from judges import connect, suggested
from logs import Record, contents, krc, write_log, zigzag


def avro_schema(**fields):
    fields = [{"name": name, "type": type} for name, type in fields.items()]
    return json.dumps({"type": "record", "name": "R", "fields": fields})


def avro_data(*values):
    return b"".join(
        zigzag(len(v)) + v.encode() if isinstance(v, str) else zigzag(v) for v in values
    )


def framed(id, *values):
    return b"\0" + id.to_bytes(4, "big") + avro_data(*values)


def of_glue(id, *values):
    return b"\3\0" + id.to_bytes(16, "big") + avro_data(*values)


def json_schema(**fields):
    types = {"long": "integer", "string": "string"}
    properties = {name: {"type": types[type]} for name, type in fields.items()}
    return json.dumps({"type": "object", "properties": properties})


NUMBERS = {"qty": 1, "cents": 2, "note": 3}


def proto_schema(**fields):
    types = {name: kind.replace("long", "sint64") for name, kind in fields.items()}
    lines = [f"optional {kind} {name} = {NUMBERS[name]};" for name, kind in types.items()]
    return f'syntax = "proto3"; message R {{ {" ".join(lines)} }}'


def proto_data(row):
    return b"".join(
        bytes([NUMBERS[name] << 3 | 2, len(v)]) + v.encode()
        if isinstance(v, str)
        else bytes([NUMBERS[name] << 3]) + zigzag(v)
        for name, v in row.items()
    )


# The type of --decode -> the text of a schema, and the value for a schema id and a row.
TYPES = {
    "avro:{}": (avro_schema, lambda id, row: framed(id, *row.values())),
    "json:{}": (json_schema, lambda _, row: json.dumps(row).encode()),
    "protobuf:{}": (proto_schema, lambda id, row: framed(id) + b"\0" + proto_data(row)),
    "bare-protobuf:{}:R": (proto_schema, lambda _, row: proto_data(row)),
}
FIRST = {"qty": 1, "cents": 500}
CHANGES = {
    "added": {"qty": 2, "cents": 600, "note": "new"},
    "removed": {"cents": 600},
    "retyped": {"qty": "two", "cents": 600},
}


class Replay:
    def __init__(self, folder, type, *flags):
        self.folder, self.type, self.flags, self.values = folder, type, flags, []
        self.out, self.file = folder / "out", folder / "schema.proto"

    def declare(self, row):
        fields = {name: "string" if isinstance(v, str) else "long" for name, v in row.items()}
        self.file.write_text(TYPES[self.type][0](**fields))

    def add(self, id, row):
        self.values.append(TYPES[self.type][1](id, row))

    def run(self, *flags, status=0):
        logs = write_log(self.folder / "logs", [Record(v) for v in self.values], per_batch=1)
        decode = "--decode", "value=" + self.type.format(self.file)
        words = "-qd", logs, "--to", self.out, *decode, *self.flags, *flags
        return krc("replay", *words, status=status, text=True).stderr

    def select(self, what, source=None):
        source = source or f"FROM read_parquet('{self.out}/t/*.parquet', union_by_name = true)"
        rows = connect().sql(f'SELECT {what} {source} ORDER BY "offset"').fetchall()
        return [row[0] for row in rows]


@pytest.mark.parametrize("change", CHANGES)
@pytest.mark.parametrize("type", TYPES)
def test_a_changed_file(tmp_path, type, change):
    replay, row = Replay(tmp_path, type, "--format", "parquet", "--portable"), CHANGES[change]
    replay.declare(FIRST)
    replay.add(1, FIRST)
    replay.run()
    replay.declare(row)
    replay.add(2, row)
    before = contents(replay.out)
    assert "--new-schema" in replay.run(status=1) and contents(replay.out) == before
    said = replay.run("--new-schema")
    replay.add(2, row)
    assert replay.run() == "" and before.items() <= contents(replay.out).items()
    assert suggested(said) or (type, change) == ("protobuf:{}", "removed")

    source = suggested(said) and suggested(said).replace("TOPIC", "t")
    found = [
        {name.removesuffix("__string"): str(v) for name, v in value.items() if v is not None}
        for value in replay.select("value", source)
    ]
    assert found == [{name: str(v) for name, v in it.items()} for it in (FIRST, row, row)]
    assert replay.select("value_bytes") == [None] * 3
    krc("verify", "-d", replay.out)


def test_lines_continue_in_their_file(tmp_path):
    replay = Replay(tmp_path, "avro:{}")
    for id, row in enumerate([FIRST, CHANGES["added"]], 1):
        replay.declare(row)
        replay.add(id, row)
        assert replay.run("--new-schema") == ""
    lines = (replay.out / "t-0.jsonl").read_text().splitlines()
    assert [json.loads(line)["value"] for line in lines] == [FIRST, CHANGES["added"]]


def test_the_flag_allows_no_other_change(tmp_path):
    replay = Replay(tmp_path, "json:{}")
    replay.declare(FIRST)
    replay.add(1, FIRST)
    replay.run()
    replay.declare(CHANGES["added"])
    assert "--new-schema" not in replay.run("--new-schema", "--decode", "key=string", status=1)
    assert "--compress" in replay.run("--new-schema", "--compress", "zstd", status=1)
    replay.run("--new-schema", "--partition-by", "day", status=1)
    assert "--new-schema" in replay.run(status=1)


def test_a_key_file_beside_a_stored_layout(tmp_path):
    key, value, keys = tmp_path / "key.avsc", tmp_path / "value.proto", []
    value.write_text(proto_schema(qty="long"))
    for fields in {"a": "long"}, {"a": "long", "b": "long"}:
        key.write_text(avro_schema(**fields))
        keys.append(avro_data(*[7] * len(fields)))
        records = [Record(framed(1) + b"\0", it) for it in keys]
        logs = write_log(tmp_path / "logs", records, per_batch=1)
        decode = "--decode", f"key=bare-avro:{key}", "--decode", f"value=protobuf:{value}"
        output = "--to", tmp_path / "out", "--format=parquet"
        krc("replay", "-d", logs, *output, *decode, "--new-schema")
    assert Replay(tmp_path, "").select("key") == [{"a": 7, "b": None}, {"a": 7, "b": 7}]


@pytest.mark.parametrize("frame", [framed, of_glue])
@pytest.mark.parametrize("format", ["parquet", "jsonl"])
def test_a_second_id(tmp_path, frame, format):
    """The second version is {cents, discount}, and decodes without an error."""
    values = [frame(1, 2, 300), frame(2, 500, 10), frame(1, 3, 400), frame(2, 600, 20)]
    outputs = []
    for steps in [4], [1, 2, 3, 4]:
        (folder := tmp_path / str(len(steps))).mkdir()
        replay = Replay(folder, "avro:{}", "--format", format, "--rotate", 1)
        replay.declare(FIRST)
        for count in steps:
            replay.values = values[:count]
            assert ("second schema id" in replay.run(status=0 if count % 2 else 3)) != count % 2
        outputs.append(contents(replay.out))
    assert outputs[0] == outputs[1]
    if format == "parquet":
        assert replay.select("value_bytes") == [None, values[1], None, values[3]]
        assert replay.select("value.qty") == [2, None, 3, None]
    read = krc("read", "-qJd", folder / "logs", "--decode", f"value=avro:{replay.file}", status=3)
    assert ["value" in json.loads(line) for line in read.stdout.splitlines()] == [True, False] * 2


def test_records_of_the_former_schema_keep_their_bytes(tmp_path):
    replay = Replay(tmp_path, "avro:{}", "--format", "parquet")
    replay.declare(FIRST)
    replay.add(1, FIRST)
    replay.run()
    replay.declare(second := {"cents": 500, "discount": 10})
    replay.add(1, FIRST)
    replay.add(2, second)
    assert "former schema file" in replay.run("--new-schema", status=3)
    assert replay.select("value_bytes") == [None, replay.values[1], None]
    assert replay.select("value.cents") == [500, None, 500]
