"""pyarrow, Polars, pandas and DuckDB take krc.read() and a consumer's batches."""
import contextlib
import doctest
import json
import os
import random
import re
import shutil
import subprocess
import sys
from datetime import datetime, timezone
from pathlib import Path

import duckdb
import pandas
import polars
import pyarrow
import pytest

import krc
from judges import assert_same, by_krc_read, connect
from logs import BUILD, FIXTURES, TIME, Record, write_log
from scripted import Scripted
from test_parquet import some_records
from topics import enveloped, record

LOGS = FIXTURES / "kafka-4.3.1"
LENIENT = {"arrow.strict": False}
READERS = {
    "pyarrow": pyarrow.table,
    "polars": lambda records: polars.DataFrame(records).to_arrow(),
    "pandas": lambda records: pyarrow.table(pandas.DataFrame.from_arrow(records)),
    "duckdb": lambda records: pyarrow.table(connect().sql("FROM records")),
}
RAISED = {"pyarrow": OSError, "pandas": OSError, "polars": polars.exceptions.ComputeError,
          "duckdb": duckdb.InvalidInputException}  # as the guide says
GUIDE = Path("docs/consume/python.md").read_text().split("\n## Arrow tables\n")[1]


def rows(table):
    table.validate(full=True)
    times = table["timestamp"].cast(pyarrow.timestamp("ms", "UTC")).cast("int64")
    return table.set_column(3, "timestamp", times).to_pylist()


@pytest.mark.parametrize("reader", READERS)
def test_a_topic(reader):
    records = krc.read({"log.dirs": LOGS}, "txns", "compacted")
    expected = by_krc_read("-d", LOGS, "-t", "txns", "-t", "compacted")
    for _ in range(2):
        assert_same(expected, rows(READERS[reader](records)))
    assert sum(account.delivered for account in records.accounts.values()) == len(expected)


def test_several_arrays_and_streams(tmp_path):
    for partition in range(8):
        write_log(tmp_path, some_records(random.Random(partition), 2000, 6000), f"t-{partition}")
    records, expected = krc.read({"log.dirs": tmp_path}, "t"), by_krc_read("-d", tmp_path)
    streams = [pyarrow.RecordBatchReader.from_stream(records) for _ in range(2)]
    for arrays in zip(*zip(*streams, strict=True), strict=True):
        assert len(arrays) > 1 and max(array.nbytes for array in arrays) < 10 << 20
        assert_same(expected, rows(pyarrow.Table.from_batches(arrays)))


def test_batches_outlive_their_consumer():
    with krc.Consumer({"log.dirs": LOGS}) as consumer:
        consumer.subscribe("txns")
        batches = [*consumer]
    del consumer
    assert_same(by_krc_read("-d", LOGS, "-t", "txns"),
                rows(pyarrow.concat_tables(map(pyarrow.table, batches))))


@pytest.mark.parametrize("reader", READERS)
def test_a_part(reader):
    records = krc.read({"log.dirs": LOGS, "record.filter": "key=k31"}, "txns", start=5, until=160)
    assert_same(by_krc_read("-d", LOGS, "-t", "txns", "-o", 5, "--until", 160, "--key", "k31"),
                rows(READERS[reader](records)))
    assert READERS[reader](krc.read({"log.dirs": LOGS}, "txns", until=0)).shape == (0, 9)


@pytest.mark.parametrize("reader", READERS)
def test_loss_is_never_silent(tmp_path, reader, caplog):
    shutil.copytree(LOGS / "txns-0", tmp_path / "txns-0")
    with open(next(tmp_path.rglob("*.log")), "r+b") as log:
        os.pwrite(log.fileno(), b"XXXX", 15000)
    with pytest.raises(RAISED[reader], match="CorruptError"):
        READERS[reader](krc.read({"log.dirs": tmp_path}, "txns", allow_loss=True))
    skipping = {"log.dirs": tmp_path, "skip.corrupt.batches": True}
    with pytest.raises(RAISED[reader], match="pass allow_loss=True"):
        READERS[reader](krc.read(skipping, "txns"))
    caplog.clear()
    records = krc.read(skipping, "txns", allow_loss=True)
    assert len(READERS[reader](records)) == records.accounts["txns", 0].delivered
    assert records.accounts["txns", 0].skipped > 0 and "txns-0" in caplog.text


def test_an_archive_that_lacks_a_segment(tmp_path, caplog):
    krc.replay({"log.dirs": LOGS}, "txns", "compacted", to=tmp_path, format="segment",
               rotate_bytes=2000)
    sorted(tmp_path.glob("txns-0/*.log"))[1].unlink()
    krc.Consumer({"log.dirs": tmp_path}).close()
    assert "was committed, but is missing" in caplog.text
    with pytest.raises(OSError, match="txns-0/.* is missing"):
        pyarrow.table(krc.read({"log.dirs": tmp_path}, "txns"))
    assert len(pyarrow.table(krc.read({"log.dirs": tmp_path}, "compacted"))) == 26


def test_ctrl_c_beside_polars():
    run = subprocess.run([sys.executable, "-B", "-c", """if True:
        import krc, os, signal, socket, threading
        signal.signal(signal.SIGINT, signal.default_int_handler)
        import polars
        silent = socket.create_server(("127.0.0.1", 0))
        threading.Timer(0.5, os.kill, [os.getpid(), signal.SIGINT]).start()
        krc.read({"bootstrap.servers": "%s:%d" % silent.getsockname(),
                  "default.api.timeout.ms": 600_000}, "t")"""], capture_output=True, timeout=60)
    assert run.stderr.endswith(b"KeyboardInterrupt\n")


def test_a_list_of_topics():
    assert_same(by_krc_read("-d", LOGS, "-t", "txns", "-t", "compacted"),
                rows(pyarrow.table(krc.read({"log.dirs": LOGS}, ["txns", "compacted"], "txns"))))


@pytest.mark.parametrize("zone", [None, timezone.utc])
@pytest.mark.parametrize("kind", [datetime, pandas.Timestamp])
def test_a_range_of_time(tmp_path, kind, zone):
    def at(second):
        return kind.fromtimestamp(TIME / 1000 + second, zone)

    def offsets(**range):
        return pyarrow.table(krc.read({"log.dirs": tmp_path}, "t", **range))["offset"].to_pylist()
    write_log(tmp_path, [Record(b"", timestamp=TIME + 1000 * i) for i in range(5)], per_batch=2)
    assert offsets(start=at(1), until=at(3)) == offsets(start=1, until=at(3)) == [1, 2]
    assert offsets(start=at(2.0005)) == [3, 4]
    assert offsets(start=at(9)) == offsets(start=at(3), until=1) == []
    with pytest.raises(krc.errors.InvalidError, match="is after until"):
        offsets(start=at(3), until=at(1))


def test_each_use_counts_its_own_undecodable_values(tmp_path, caplog):
    write_log(tmp_path, [Record(b"{"), Record(b"1"), Record(b"}")])
    records = krc.read({"log.dirs": tmp_path, "decode.value": "json"}, "t", allow_loss=True)
    for uses in 1, 2, 3:
        pyarrow.table(records)
        assert caplog.text.count("0 keys and 2 values could not be decoded") == uses
    del records
    assert caplog.text.count("could not be decoded") == 3


def test_mistakes_are_raised_at_once():
    with pytest.raises(TypeError, match="a topic must be a str, not 0"):
        krc.read({"log.dirs": LOGS}, ("txns", 0))
    with pytest.raises(TypeError, match="start, if not a datetime, must be an int, not 'today'"):
        krc.read({"log.dirs": LOGS}, "txns", start="today")
    with pytest.raises(krc.errors.InvalidError, match="is after until"):
        krc.read({"log.dirs": LOGS}, "txns", start=9, until=5)
    with pytest.raises(krc.errors.NotFoundError):
        krc.read({"log.dirs": LOGS}, "tnxs")
    with pytest.raises(krc.errors.InvalidError, match="needs an end"):
        krc.read({"log.dirs": LOGS}, "txns", until=krc.NO_END)
    with pytest.raises(krc.errors.InvalidError, match="schema.registry.url"):
        krc.read({"log.dirs": LOGS, "decode.value": "avro"}, "txns")


def test_a_window_waits_for_a_transaction_or_fails(caplog):
    def offsets(more, allow_loss=False):
        start, until = (datetime.fromtimestamp(s, timezone.utc) for s in (2, 9))
        records = krc.read({"bootstrap.servers": brokers.address, **more}, "t", start=start,
                           until=until, allow_loss=allow_loss,
                           findings=(findings := krc.Findings()))
        column = pyarrow.table(records)["offset"].to_pylist()
        return column, findings.count("end-not-reached") > 0

    def commit_when_awaited(record):
        if "waiting up to" in record.getMessage():
            brokers.tell("mark t 0 7 1")

    with Scripted(BUILD / "tests/backup/cluster") as brokers, caplog.at_level("INFO", "krc"):
        brokers.tell("create t 1")
        for ms in 1000, 2000, 3000:
            brokers.tell("produce t 0 7", ms, "k v")
        with pytest.raises(OSError, match="open transaction"):
            offsets({"window.wait.ms": 0})
        assert offsets({"window.wait.ms": 0}, allow_loss=True) == ([], True)
        caplog.handler.addFilter(commit_when_awaited)
        try:
            assert offsets({}) == ([1, 2], False)
        finally:
            caplog.handler.removeFilter(commit_when_awaited)


def test_python_ends_with_an_unfinished_stream(tmp_path):
    write_log(tmp_path, [Record(bytes(100_000))] * 200, per_batch=5)
    subprocess.run([sys.executable, "-B", "-c", f"""if True:
        import duckdb, krc, pyarrow
        records = krc.read({{"log.dirs": "{tmp_path}"}}, "t")
        stream = pyarrow.RecordBatchReader.from_stream(records)
        array, unused = next(stream), records.__arrow_c_stream__()
        assert duckdb.sql('SELECT "offset" FROM records LIMIT 1').fetchall() == [(0,)]"""],
        check=True, timeout=60)


def test_guide(tmp_path):
    (tmp_path / "guide").write_text(GUIDE)
    failed, tried = doctest.testfile(str(tmp_path / "guide"), module_relative=False)
    assert tried and not failed


def test_the_guide_keeps_ids_exact_in_pandas(tmp_path):
    long_id = 2**53 + 1
    write_log(tmp_path, [Record(enveloped(id=({"type": "int64"}, long_id))), Record(None)])
    properties = {"log.dirs": tmp_path, "decode.value": "json", "columns.portable": True}
    records = krc.read(properties, "t")
    frame = eval(re.search(">>> frame = (.*)", GUIDE)[1], globals(), {"records": records})
    assert frame["value"][0] == {"id": long_id} and frame["value"][1] is pandas.NA


@pytest.mark.parametrize("reader", READERS)
def test_only_duckdb_replaces_the_error_of_a_batch(tmp_path, reader):
    write_log(tmp_path, [Record(b"{")])
    with krc.Consumer({"log.dirs": tmp_path, "decode.value": "json"}) as consumer:
        consumer.subscribe("t")
        (batch,) = consumer
    raised = RAISED[reader] if reader == "duckdb" else krc.errors.DecodeError
    with pytest.raises(raised, match="cannot decode the value at offset 0"):
        READERS[reader](batch)


@pytest.fixture
def batches(topic):
    """Returns a function that reads the topic.  Its consumer stays open for the registry."""

    def read():
        decoding = {"decode.value": "avro", "schema.registry.url": topic.registry.url}
        consumer = stack.enter_context(krc.Consumer({"log.dirs": topic.logs, **decoding}))
        consumer.subscribe("t")
        return [*consumer]

    with contextlib.ExitStack() as stack:
        yield read


def values(records):
    return pyarrow.table(records)["value"].to_pylist()


@pytest.mark.parametrize("name", ["Order", "Refund"])
def test_a_batch_that_does_not_fit_the_columns_gets_others(topic, batches, caplog, name):
    order = {"id": 1, "note": "new"}
    schemas = record("Order", id="int"), record(name, id="int", note="string")
    topic.write([topic.avro(schema)(order) for schema in schemas])
    topic.registry.resources["/subjects/t-value/versions?deleted=true"].pop()  # it comes later
    first, second = batches()
    waiting = pyarrow.RecordBatchReader.from_stream(first)
    tables = pyarrow.table(first), pyarrow.table(second)
    assert [*map(values, tables)] == [[{"id": 1}], [order]]
    assert waiting.read_all() == tables[0]
    assert values(pyarrow.concat_tables(tables, promote_options="permissive"))[1] == order
    requests = len(topic.registry.asked)
    assert values(second) == [order] and len(topic.registry.asked) == requests
    assert "null" not in caplog.text


def test_a_record_without_an_envelope_does_not_change_later_columns(tmp_path):
    schema = b'{"type":"struct","fields":[{"type":"int32","field":"a"}]}'
    envelope = b'{"schema":%s,"payload":{"a":1}}' % schema
    write_log(tmp_path, [Record(text) for text in (envelope, b'{"b":2}', envelope)], per_batch=1)
    properties = {"log.dirs": tmp_path, "decode.value": "json", "columns.portable": True}
    with krc.Consumer(properties) as consumer:
        consumer.subscribe("t")
        assert [*map(values, consumer)] == [[{"a": 1}], ['{"b":2}'], [{"a": 1}]]


def test_json_keeps_the_columns_of_a_later_schema(tmp_path, monkeypatch):
    def envelope(*names):
        fields = [{"type": "int32", "field": name} for name in names]
        schema = {"type": "struct", "fields": fields}
        return json.dumps({"schema": schema, "payload": dict.fromkeys(names, 1)}).encode()

    write_log(tmp_path, [Record(envelope(*names)) for names in ("a", "ab", "ab", "a")], per_batch=1)
    properties = {"log.dirs": tmp_path, "decode.value": "json", "columns.portable": True}
    with krc.Consumer(properties) as consumer:
        consumer.subscribe("t")
        first, second, *rest = consumer
    assert [values(first), values(second)] == [[{"a": 1}], [{"a": 1, "b": 1}]]
    monkeypatch.delattr("krc._batch.Builder")  # no further one is needed
    assert [*map(values, rest)] == [[{"a": 1, "b": 1}], [{"a": 1, "b": None}]]


def test_a_field_that_the_proto_file_does_not_declare_raises(tmp_path):
    (proto := tmp_path / "m.proto").write_text('syntax = "proto3"; message M { int32 a = 1; }')
    write_log(tmp_path / "logs", [Record(b"\x08\1"), Record(b"\x08\2\x10\3")], per_batch=2)
    properties = {"log.dirs": tmp_path / "logs", "decode.value": f"bare-protobuf:{proto}:M"}
    with pytest.raises(BaseException, match="offset 1 .*get no columns.*allow_loss=True"):
        pyarrow.table(krc.read(properties, "t"))
    table = pyarrow.table(krc.read(properties, "t", allow_loss=True))
    assert table["value_bytes"].to_pylist() == [None, b"\x08\2\x10\3"]
    with krc.Consumer(properties) as strict, krc.Consumer(properties | LENIENT) as lenient:
        strict.subscribe("t")
        lenient.subscribe("t")
        with pytest.raises(krc.errors.MismatchError, match=r"offset 1 .*get no columns"):
            pyarrow.table(*strict)
        assert values(*lenient) == [{"a": 1}, {"a": 2}]


def test_two_types_in_a_batch_are_not_bad_records(topic, batches):
    topic.write([topic.avro(record(name, id="int"))({"id": 1}) for name in "AB"], per_batch=2)
    (batch,) = batches()
    with pytest.raises(krc.errors.MismatchError, match="the columns are for .*decoded_values"):
        pyarrow.table(batch)
    assert values(batch[:1]) == values(batch[1:]) == [{"id": 1}]


@pytest.mark.parametrize("field", ["key", "value"])
def test_a_bad_record_in_a_batch_raises(tmp_path, caplog, field):
    write_log(tmp_path, [Record(text, key=text) for text in (b"1", b"{", b"3")], per_batch=3)
    with krc.Consumer({"log.dirs": tmp_path, f"decode.{field}": "json"}) as consumer:
        consumer.subscribe("t")
        (batch,) = consumer
    with pytest.raises(krc.errors.DecodeError, match=f"the {field} at offset 1"):
        pyarrow.table(batch)
    assert [pyarrow.table(part)[field].to_pylist() for part in (batch[:1], batch[2:])] == [
        ["1"], ["3"]]
    assert "null" not in caplog.text


def test_an_unusable_schema_in_a_batch_is_not_a_bad_record(topic, batches):
    topic.registry.add(70, "no schema")
    topic.write([b"\0\0\0\0\x46\0"])
    with pytest.raises(krc.errors.SchemaError):
        pyarrow.table(*batches())


@pytest.mark.parametrize("reader", READERS)
def test_a_bad_record_in_a_range_raises(tmp_path, reader, caplog):
    write_log(tmp_path, [Record(b"1"), Record(b"{"), Record(None)])
    properties = {"log.dirs": tmp_path, "decode.value": "json"}
    records = krc.read(properties, "t")
    for _ in range(2):
        with pytest.raises(RAISED[reader], match="value at offset 1 .*JSON.*pass allow_loss=True"):
            READERS[reader](records)
    assert "null" not in caplog.text
    assert values(krc.read(properties, "t", start=2)) == [None]
    assert values(krc.read(properties, "t", allow_loss=True)) == ["1", None, None]
