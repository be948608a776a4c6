"""A run that writes null or wrong values exits with 3, and the next run continues after them."""

import json
import uuid

import krc as library
import pyarrow
import pytest
from logs import Record, krc, write_log
from test_schema_files import FIRST, Replay, avro_schema, framed, of_glue

NEWER = FIRST | {"note": "new"}
FORMATS = {"jsonl": [], "parquet": ["--format=parquet"], "jobs": ["--format=parquet", "--jobs=2"]}


def outcome(*words, status=3):
    """Returns the findings that are not notes."""
    said = krc(*words, "-q", "--log-format=json", status=status, text=True).stderr
    return {json.loads(line)["finding"] for line in said.splitlines()}


def total(file, metric):
    lines = file.read_text().splitlines()
    return sum(int(line.split()[-1]) for line in lines if line.startswith(metric))


@pytest.fixture
def avro(tmp_path):
    (file := tmp_path / "order.avsc").write_text(avro_schema(price="long", count="long"))
    return f"avro:{file}"


@pytest.mark.parametrize("format", [*FORMATS, "sqlite"])
def test_only_the_run_with_a_bad_record_fails(tmp_path, avro, format):
    records, metrics = [], tmp_path / "metrics"
    to = ("sqlite:" if format == "sqlite" else "") + str(tmp_path / "out")
    flags = "--to", to, "--decode", f"value={avro}", "--metrics-file", metrics
    for value, count in (framed(1, 5, 3), 0), (b"bad", 2), (framed(1, 6, 4), 0), (None, 0):
        records += [Record(value)] * 2
        logs = write_log(tmp_path / "logs", records, per_batch=1)
        found = outcome("replay", "-d", logs, *flags, *FORMATS.get(format, []), status=count and 3)
        assert found == ({"null-fields"} if count else set())
        assert total(metrics, "krc_partition_null_fields_total") == count


@pytest.mark.parametrize("command", ["read", *FORMATS])
def test_a_bad_record_that_is_not_asked_for(tmp_path, avro, command):
    records = [Record(framed(2, 3, 5), b"b"), Record(b"bad", b"b"), Record(framed(1, 5, 3), b"a")]
    logs = write_log(tmp_path / "logs", records, per_batch=3)
    for i, (flags, status) in enumerate([((), 3), (("--key", "a"), 0), (("--until", 1), 0)]):
        to = ("replay", "--to", tmp_path / str(i), *FORMATS[command]) if command in FORMATS else ()
        words = *(to or ["read"]), "-d", logs, "--decode", f"value={avro}", *flags
        assert outcome(*words, status=status) == ({"null-fields"} if status else set())


@pytest.mark.parametrize(
    ("type", "format"),
    [("protobuf:{}", "jsonl"), ("bare-protobuf:{}:R", "parquet"), ("json:{}", "parquet")],
)
def test_an_outdated_file(tmp_path, type, format):
    metrics = tmp_path / "metrics"
    replay = Replay(tmp_path, type, "--format", format, "--metrics-file", metrics)
    replay.declare(FIRST)
    replay.add(2, NEWER)
    assert '"values-wrong"' in replay.run("--log-format=json", status=3)
    assert total(metrics, "krc_partition_wrong_values_total") == 1
    replay.add(1, FIRST)
    assert replay.run() == ""
    source, type = tmp_path / "logs", type.format(replay.file)
    status = 0 if type.startswith("json") else 3  # the text of JSON has all members
    krc("read", "-d", source, "--decode", f"value={type}", status=status)
    with pytest.raises(OSError, match="get no columns"):
        pyarrow.table(library.read({"log.dirs": source, "decode.value": type}, "t"))


def test_a_field_that_gets_no_column(topic):
    json_of = topic.json({"properties": {"a": {}}, "patternProperties": {"^x": {"type": "string"}}})
    assert topic.write([json_of({"a": 1})]).replay("--portable", "-q") == ""
    topic.write([json_of({"a": 1}), json_of({"a": 1, "x1": "one"})])
    said = topic.replay("--portable", "-q", status=3)
    assert "value.x1, first at offset 1 of partition 0, gets no column" in said


def test_a_member_that_the_own_schema_allows(topic):
    json_of = topic.json({"properties": {"a": {"type": "integer"}}})
    assert topic.write([json_of({"a": 1, "b": 2})]).replay("--portable", "-q") == ""


@pytest.mark.parametrize(
    ("value", "delimiter", "count"),
    [(b"a\nb", r"\n", 2), (b"a\nb", r"\x00", 0), (b"a|", "||", 2), (b"|a", "||", 0)],
)
def test_the_delimiter_in_a_raw_value(tmp_path, value, delimiter, count):
    records, metrics = [Record(value)] * 2, tmp_path / "metrics"
    flags = "--to", tmp_path / "out", "--format=raw", "-D", delimiter, "--metrics-file", metrics
    logs = write_log(tmp_path / "logs", records, per_batch=1)
    found = outcome("replay", "-d", logs, *flags, status=count and 3)
    assert found == ({"values-wrong"} if count else set())
    assert total(metrics, "krc_partition_wrong_values_total") == count
    write_log(logs, [*records, Record(b"c"), Record(None), Record(b"")], per_batch=1)
    assert outcome("replay", "-d", logs, *flags, status=0) == set()


def test_what_is_not_printed_need_not_be_decodable(tmp_path, avro):
    logs = write_log(tmp_path / "logs", [Record(framed(1, 5, 3), b"plain key")])
    assert outcome("read", "-d", logs, "--decode", avro, status=0) == set()
    assert outcome("read", "-d", logs, "--decode", avro, "-K=") == {"null-fields"}


@pytest.mark.parametrize("how", [{"format": "raw"}, {"format": "parquet"}, {"jobs": 2}])
def test_a_replay_in_python_raises_once(tmp_path, avro, how):
    properties = {"log.dirs": write_log(tmp_path / "logs", [Record(b"a\nb")])}
    properties["decode.value"] = "bytes" if how.get("format") == "raw" else avro
    with pytest.raises(library.errors.IncompleteError, match="null or wrong"):
        library.replay(properties, "t", to=tmp_path / "out", **how)
    (result,) = library.replay(properties, "t", to=tmp_path / "out", **how)
    assert result.account.delivered == 1


# ---- A second schema id.  Schema 2 has the fields of schema 1 in the other order.


def prices(*words, status):
    lines = krc("read", "-qJ", *words, status=status).stdout.splitlines()
    return [json.loads(line).get("value", {}).get("price") for line in lines]


def test_the_first_id_is_that_of_the_topic(tmp_path, avro):
    logs = write_log(tmp_path / "logs", [Record(framed(9, 1)), Record(framed(1, 500, 3))])
    write_log(logs, [Record(framed(2, 3, 500))], "t-1")
    write_log(logs, [Record(framed(3, 600, 4))], "u-0")
    assert prices("-d", logs, "--decode", f"value={avro}", status=3) == [None, 500, None, 600]


def test_another_partition_expects_the_stored_id(tmp_path, avro):
    logs = write_log(tmp_path / "logs", [Record(framed(2, 3, 500))])
    write_log(logs, [Record(framed(1, 500, 3))], "t-1")
    words = "replay", "-d", logs, "-t", "t", "--to", tmp_path / "out", "--decode", f"value={avro}"
    assert outcome(*words, "-p", 1, status=0) == set()
    assert outcome(*words, "-p", 0) == {"null-fields"}


@pytest.mark.parametrize(("frame", "name"), [(framed, str), (of_glue, lambda i: uuid.UUID(int=i))])
def test_named_ids(tmp_path, avro, frame, name):
    logs = write_log(tmp_path / "logs", [Record(frame(id, id, 0)) for id in (2, 1, 3)])
    named = f"--decode=value={avro}:{name(1)},{name(3)}"
    assert prices("-d", logs, named, status=3) == [None, 1, 3]
    assert prices("-d", logs, f"{named},{name(2)},key=string", status=0) == [2, 1, 3]


@pytest.mark.parametrize("ids", ["", "1,", "-1", "1 2", "latest"])
def test_invalid_ids(tmp_path, avro, ids):
    logs = write_log(tmp_path / "logs", [Record(None)])
    done = krc("read", "-d", logs, f"-Xdecode.value={avro}:{ids}", status=None)
    assert done.returncode in (1, 2) and b"invalid schema id" in done.stderr


def test_a_file_whose_name_looks_like_an_id(tmp_path):
    (file := tmp_path / "order:2").write_text(avro_schema(price="long"))
    logs = write_log(tmp_path / "logs", [Record(framed(1, 500))])
    assert prices("-d", logs, f"-Xdecode.value=avro:{file}", status=0) == [500]


def test_an_output_continues_with_named_ids(tmp_path, avro):
    records = []
    for id, ids, status in (1, "", 0), (2, "", 3), (2, ":1,2", 0), (3, ":1,2,3", 0):
        records.append(Record(framed(id, id, 0)))
        source = "-qd", write_log(tmp_path / "logs", records, per_batch=1), "--to", tmp_path / "out"
        said = krc("replay", *source, f"-Xdecode.value={avro}{ids}", status=status).stderr
        assert (b"avro:FILE:1,2" in said) == bool(status)
    lines = map(json.loads, (tmp_path / "out/t-0.jsonl").read_text().splitlines())
    assert [line.get("value", {}).get("price") for line in lines] == [1, None, 2, 3]


@pytest.mark.parametrize("convert", [lambda batch: batch.decoded_values(), pyarrow.table])
def test_a_consumer_stops_at_a_second_id(tmp_path, avro, convert):
    records = [Record(framed(1, 500, 3)), Record(framed(2, 3, 500))]
    properties = {"log.dirs": write_log(tmp_path / "logs", records, per_batch=1)}
    with library.Consumer(properties | {"decode.value": avro}) as consumer:
        consumer.subscribe("t")
        assert len(convert(consumer.poll(5))) == 1
        with pytest.raises(library.errors.SchemaError, match=r"offset 1.*avro:FILE:1,2"):
            convert(consumer.poll(5))
