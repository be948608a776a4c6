"""The replays of a bucket share a topic's columns."""

import io
import json

import pyarrow.parquet
import pytest
from archived import put
from logs import Record, krc, write_log
from topics import Registry, Topic, aliased, record


@pytest.fixture
def topic(tmp_path):
    with Registry() as registry:
        yield Topic(tmp_path, registry)


def replay(topic, prefix, partition, *flags, status=0):
    source = ("-d", topic.logs, "-t", f"t:{partition}", *topic.decode)
    target = ("--to", prefix, "--format", "parquet", "--portable")
    return krc("replay", "-q", *source, *target, *flags, status=status).stderr.decode()


def values(prefix):
    files = [pyarrow.parquet.ParquetFile(io.BytesIO(data)) for data in prefix.contents().values()]
    return [value for file in files for value in file.read()["value"].to_pylist()]


def objects(prefix, *kinds):
    return [name for name in prefix.names(own=True) if name.split("/")[1] in kinds]


def test_the_loser_of_a_race_extends_the_winners_columns(topic, prefix, proxy):
    topic.subject = "unlisted"
    topic.write(*([topic.avro(record("R", **{name: "int"}))({name: 1})] for name in "ab"))

    def overtake(request):
        if request.command == "PUT" and "/_krc/topics/" in request.path:
            proxy.answer = proxy.forward
            replay(topic, prefix, 0)
        return proxy.forward(request)

    proxy.answer = overtake
    assert "union_by_name" in replay(topic, prefix, 1)
    assert json.dumps(values(prefix)) == '[{"a": 1}, {"a": null, "b": 1}]'
    assert len(objects(prefix, "topics")) == 2


@pytest.mark.parametrize("expired", [[], ["topics"], ["schemas"], ["topics", "schemas"]])
@pytest.mark.parametrize("is_renamed", [False, True])
def test_expired_objects_are_written_again(topic, prefix, expired, is_renamed):
    data = topic.avro(record("R", a="int"))({"a": 1})
    replay(topic.write([data], [data]), prefix, 0)
    before = objects(prefix, "topics", "schemas")
    put(prefix, dict.fromkeys(objects(prefix, *expired)))
    if is_renamed:
        topic.avro(aliased(record("R", b="int"), b=["a"]))
    said = replay(topic, prefix, 1)
    if is_renamed and len(expired) == 2:
        assert "has changed its columns" in said
    else:
        assert (said, values(prefix)) == ("", [{"a": 1}] * 2)
        assert objects(prefix, "topics", "schemas") == before


def test_a_damaged_object_is_named(topic, prefix):
    data = topic.avro(record("R", a="int"))({"a": 1})
    replay(topic.write([data], [data]), prefix, 0)
    (name,) = objects(prefix, "topics")
    put(prefix, {name: prefix.read(name).replace(b'"a"', b'"b"')})
    assert f"{name}: it is damaged" in replay(topic, prefix, 1, status=1)


def test_a_changed_schema_file_and_a_second_id(prefix, tmp_path):
    """The bucket keeps the new schema's checksum, and each partition's first schema id."""
    file, records = tmp_path / "schema.avsc", []

    def run(id, names, *flags, status=0):
        file.write_text(json.dumps(record("R", **dict.fromkeys(names, "long"))))
        records.append(Record(b"\0" + id.to_bytes(4, "big") + b"\2" * len(names)))
        source = "-qd", write_log(tmp_path / "logs", records, per_batch=1)
        target = "--to", prefix, "--format=parquet", "--decode", f"value=avro:{file}"
        return krc("replay", *source, *target, *flags, status=status).stderr.decode()

    assert run(1, "a") == ""
    assert "second schema id" in run(2, "a", status=3)
    assert "--new-schema" in run(3, "ab", status=1)
    assert "union_by_name" in run(3, "ab", "--new-schema")
    assert run(3, "ab") == ""
    files = [pyarrow.parquet.read_table(io.BytesIO(data)) for data in prefix.contents().values()]
    kept = [data for file in files for data in file["value_bytes"].to_pylist()]
    assert kept == [None, records[1].value, None, None, None]
    assert values(prefix) == [{"a": 1}, None] + [{"a": 1, "b": 1}] * 3
