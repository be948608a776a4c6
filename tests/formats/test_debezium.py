"""The records of a real Debezium (debezium.py), also converted to Avro with Connect's names."""

import json
import lzma
from base64 import b64decode

import pytest
from altered import OLD_ROWS, RECORDING, assert_tables, new_archive, read_with, replay, topic_of
from logs import Record, write_log

RECORDED = json.loads(lzma.decompress(RECORDING.read_bytes()))
PRIMITIVES = {"int16": "int", "int32": "int", "int64": "long"}


def avro_type(schema, named):
    """`named`: the records that are defined already."""
    type = {"type": PRIMITIVES.get(schema["type"], schema["type"])}
    if schema["type"] == "array":
        type["items"] = avro_type(schema["items"], named)
    if "name" in schema:
        type["connect.name"] = schema["name"]
    if type.get("connect.name") == "org.apache.kafka.connect.data.Decimal":
        parameters = schema["parameters"]
        precision, scale = (int(parameters[it]) for it in ("connect.decimal.precision", "scale"))
        type |= {"logicalType": "decimal", "precision": precision, "scale": scale}
    if schema["type"] == "struct" and schema["name"] in named:
        type = schema["name"]
    elif schema["type"] == "struct":
        named.add(schema["name"])
        fields = [{"name": it["field"], "type": avro_type(it, named)} for it in schema["fields"]]
        type |= {"type": "record", "name": schema["name"], "fields": fields}
    return ["null", type] if schema["optional"] else type


def avro_value(schema, value):
    if value is not None and schema["type"] == "struct":
        return {it["field"]: avro_value(it, value[it["field"]]) for it in schema["fields"]}
    return b64decode(value) if value is not None and schema["type"] == "bytes" else value


def as_avro(topic, table, texts):
    topic.subject, writers = f"{topic_of(table)}-value", {}
    for envelope in map(json.loads, texts):
        schema = envelope["schema"]
        if str(schema) not in writers:
            writers[str(schema)] = topic.avro(avro_type(schema, set()))
        yield writers[str(schema)](avro_value(schema, envelope["payload"]))


def write_rows(topic, converter, count):
    """Returns the flags that read them."""
    for table, records in RECORDED["records"].items():
        texts = [value for _, value in records[:count]]
        values = as_avro(topic, table, texts) if converter == "avro" else map(str.encode, texts)
        write_log(topic.logs, [*map(Record, values)], f"{topic_of(table)}-0", per_batch=1)
    return "-d", topic.logs, *topic.decode, "-X", "decode.connect.types=true"


@pytest.mark.parametrize(
    "converter, flags",
    [("json", ["--portable"]), ("json", ["--portable", "--rotate", 1]), ("avro", [])],
)
def test_a_new_archive(topic, converter, flags):
    archive = new_archive(topic.out, *write_rows(topic, converter, 2 * OLD_ROWS), *flags)
    assert_tables(RECORDED["selected"], read_with("duckdb", archive))


@pytest.mark.parametrize("converter", ["json", "avro"])
def test_a_continued_archive(topic, converter):
    for count, findings in (OLD_ROWS, set()), (2 * OLD_ROWS, {"columns-changed"}):
        assert replay(topic.out, *write_rows(topic, converter, count), "--portable") == findings
    assert_tables(RECORDED["selected"], read_with("duckdb_by_name", topic.out))
