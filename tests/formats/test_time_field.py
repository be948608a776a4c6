"""--time-field sorts records into directories by a time in their values."""

import contextlib
import json
import os
import random
import re
import resource
import signal
import sqlite3
import subprocess
from base64 import b64encode
from datetime import UTC, datetime, timedelta, timezone
from decimal import Decimal

import krc as package
import pandas
import polars
import pytest
from events import BY_FIELD, assert_each_once_in_its_hour, events
from judges import connect
from logs import BUILD, KRC, TIME, Record, contents, krc, write_log
from processes import wait_until
from scripted import Scripted
from test_debezium import write_rows
from topics import array, decimal_type, enveloped, field, logical, of_debezium, record

SEED = int(os.environ.get("SEED", "1"))
SECONDS, HOUR, DAY = TIME // 1000, "2023-11-14 22", "2023-11-14 00"
DAYS = SECONDS // 86400
OWN = "2001-09-09 01"  # the hour of the records' timestamps in assert_hours
OWN_TIME = 10**12


def hours_in(out):
    """Returns the directory of each record, in the order of the offsets."""
    files = [str(file) for file in out.glob("t/*/*/*")]
    reader = "read_parquet" if files[0].endswith(".parquet") else "read_json"
    rows = connect().execute(
        f"""SELECT dt || ' ' || hour FROM {reader}(?, hive_types_autocast = false,
            union_by_name = true) ORDER BY "offset" """,
        [files],
    )
    return [hour for (hour,) in rows.fetchall()]


def assert_hours(work, cases, *flags, path="value.t"):
    """Each case is a value and its hour; None is OWN, with status 3.  Returns krc's messages."""
    out = work / f"out-{len(list(work.iterdir()))}"
    logs = write_log(work / "logs", [Record(value, timestamp=OWN_TIME) for value, _ in cases])
    by_field = "--partition-by=hour", "--time-field", path
    done = krc("replay", "-q", "-d", logs, "--to", out, *by_field, *flags, status=None)
    said = done.stderr.decode()
    has_fault = "cannot decode" in said or "have null" in said or None in dict(cases).values()
    assert done.returncode == 3 * has_fault, said
    found = list(zip([value for value, _ in cases], hours_in(out), strict=True))
    assert found == [(value, hour or OWN) for value, hour in cases]
    reported = re.findall(r"(\d+) records? \w+ no (?:field|usable time in) .*, first at", said)
    assert sum(map(int, reported)) == [hour for _, hour in cases].count(None), said
    return said


@pytest.fixture(params=["jsonl", "parquet"])
def check(request, topic):
    def check(cases, *flags, **more):
        flags = "--format", request.param, *topic.decode, *flags
        return assert_hours(topic.work, cases, *flags, **more)

    return check


FIELDS = {
    "99999999": None,
    "100000000": "1973-03-03 09",
    "99999999999": "5138-11-16 09",
    "100000000000": "1973-03-03 09",
    "99999999999999": "5138-11-16 09",
    "100000000000000": "1973-03-03 09",
    "99999999999999999": "5138-11-16 09",
    "100000000000000000": "1973-03-03 09",
    "253402300799999999999": "9999-12-31 23",
    "253402300800000000000": None,
    "1700002799.99999999999": HOUR,
    "1700002799999999999": HOUR,
    "1700002800000000000": "2023-11-14 23",
    "1.7e9": HOUR,
    "0.0017E+15": HOUR,
    "17000000000e-1": HOUR,
    "0e10": None,
    "1e99999999999": None,
    "-1700000000": None,
    "1700000000x": None,
    '"1700000000000"': HOUR,
    '"00000001700000000"': HOUR,
    '"20231114"': DAY,
    "202311142213": HOUR,
    '"202311142213"': HOUR,
    "20231114221320": HOUR,
    '"20231114221320123"': HOUR,
    '"20231114221320.123"': HOUR,
    '"20231114221320123456"': HOUR,
    "20231314221320": "2611-02-08 17",
    '"1700000000.648"': HOUR,
    '"2023-11-14 22:13:20,157"': HOUR,
    '"2023/11/14 22:13:20"': HOUR,
    '"2023/11-14"': None,
    '"20231114T221320Z"': HOUR,
    '"2023-11-14t22:13:20z"': HOUR,
    '"20231114t221320z"': HOUR,
    '"20231114T2313+0100"': HOUR,
    '"2023-11-14T23:13:20+01:00[Europe/Paris]"': HOUR,
    '"2023-11-14T23:13:20[Europe/Paris]"': None,
    '"2023-11-14Z"': DAY,
    '"2023-11-14"': DAY,
    '"2023-11-14T22:13"': HOUR,
    '"2023-11-14 22:59:59.999999999"': HOUR,
    '"2023-11-14T22:13:20.0123456789Z"': HOUR,
    '"2023-11-15T07:13:20\\u002b09:00"': HOUR,
    '"2023-11-14T19:13:20-0300"': HOUR,
    '"2023-11-14 22:13:20+00"': HOUR,
    '"2000-02-29T00:00:00Z"': "2000-02-29 00",
    '"2100-02-29T00:00:00Z"': None,
    "0": OWN,
    '"1970-01-01T00:00:00Z"': OWN,
    '"1970-01-01T01:00:00.000000+01:00"': OWN,
    '"1970-01-01"': OWN,
    '"1970-01-01T00:00:00.000001Z"': "1970-01-01 00",
    '"1969-12-31T23:59:59.999Z"': None,
    '"1969-12-31T23:30:00-01:00"': "1970-01-01 00",
    '"9999-12-31T23:59:59Z"': "9999-12-31 23",
    '"9999-12-31T23:59:59-01:00"': None,
    '"2023-11-14\\u0000"': None,
    '"now"': None,
    '""': None,
    "null": OWN,
    "true": None,
    "[1700000000]": None,
    '{"t":1700000000}': None,
}
DOCUMENTS = {
    ' { "a" : "t" , "t" : 1700000000 }\n': HOUR,
    '{"\\u0074":1700000000}': HOUR,
    '{"\\ud800":"\\ud800","tt":1,"t":1700000000}': HOUR,
    '{"t":1,"t":1700000000}': HOUR,
    '{"a":{"t":1700000000},"b":"\\"t\\":1700000000"}': None,
    '[{"t":1700000000}]': None,
    '{"t":1700000000': None,
    '{"t":1700000000,"a":{}': None,
    '{"t":1700000000}}': None,
    "": None,
}


@pytest.mark.parametrize("decode", ["key=string", "value=bytes", "value=json", "value=string"])
def test_what_json_means(tmp_path, decode):
    texts = {f'{{"t":{text}}}': hour for text, hour in FIELDS.items()} | DOCUMENTS
    cases = [(None, OWN), *((text.encode(), hour) for text, hour in texts.items())]
    said = assert_hours(tmp_path, cases, "--format=parquet", "--decode", decode)
    assert "have no field value.t" in said and "have no usable time in value.t" in said


def random_json(rng, depth=0):
    """Names and texts consist of the characters that a search could misread."""

    def text():
        return "".join(rng.choices('té\\"{}[]:, ', k=rng.choice([1, 1, 2, 40])))

    kind = 0 if depth == 0 else rng.randrange(5) if depth < 4 else 4
    if kind <= 1:
        names = [rng.choice(["t", "é", text()]) for _ in range(rng.randrange(6))]
        return {name: random_json(rng, depth + 1) for name in names}
    if kind == 2:
        return rng.choice([text(), [random_json(rng, depth + 1), "t"]])
    zone = timezone(timedelta(minutes=rng.randrange(-720, 840)))
    return datetime.fromtimestamp(rng.randrange(SECONDS * 100), zone).isoformat()


def hour_by_python(text):
    with contextlib.suppress(LookupError, TypeError, ValueError):
        time = datetime.fromisoformat(json.loads(text)["t"]["é"])
        return time.astimezone(UTC).strftime("%Y-%m-%d %H")
    return None


def test_random_documents(tmp_path):
    rng, texts = random.Random(SEED), []
    for _ in range(3000):
        style = {"ensure_ascii": rng.random() < 0.5, "indent": rng.choice([None, 1])}
        text = json.dumps({"t": random_json(rng, 1)} | random_json(rng), **style).encode()
        texts.append(text[: rng.randrange(len(text))] if rng.random() < 0.1 else text)
    cases = [(text, hour_by_python(text)) for text in texts]
    assert sum(hour is not None for _, hour in cases) > 50
    assert_hours(tmp_path, cases, "--format=parquet", path="value.t.é")


@pytest.mark.parametrize("has_connect_types", ["false", "true"])
def test_avro(topic, check, has_connect_types):
    types = [
        ("long", TIME, HOUR),
        ("int", DAYS, None),
        ("double", SECONDS + 0.5, HOUR),
        ("double", float("nan"), None),
        ("string", "2023-11-14T22:13:20Z", HOUR),
        (decimal_type(15, 3), Decimal(SECONDS), HOUR),
        (logical("int", "date"), DAYS, DAY),
        (logical("int", "date"), 2**31 - 1, None),
        (logical("long", "timestamp-millis"), SECONDS, "1970-01-20 16"),
        (logical("long", "timestamp-millis"), TIME * 1000, None),
        (logical("long", "local-timestamp-micros"), -1, None),
        (logical("long", "local-timestamp-micros"), 0, OWN),
        (logical("long", "timestamp-micros"), 1, "1970-01-01 00"),
        (of_debezium("int", "Date"), 0, OWN),
        (logical("long", "timestamp-nanos"), TIME * 10**6, HOUR),
        (logical("long", "time-micros"), SECONDS, None),
        (of_debezium("int", "Date"), DAYS, DAY),
        (of_debezium("long", "MicroTimestamp"), TIME, "1970-01-20 16"),
        (of_debezium("long", "MicroTime"), SECONDS, None),
        (["null", "long"], None, OWN),
        (["null", "string", "long"], TIME, HOUR),
        (array("long"), [TIME], None),
    ]
    other = record("Other", t="long")
    cases = [
        (topic.avro(record("R", a=other, t=type, z="int"))({"a": {"t": 1}, "t": t, "z": 1}), hour)
        for type, t, hour in types
    ]
    truncated = cases[0][0][:-1], None
    said = check([*cases, truncated], f"-Xdecode.connect.types={has_connect_types}")
    assert "9 records have no usable time" in said


def test_paths_through_avro(topic, check):
    inner = record("shop.Inner", t="long")
    union = topic.avro(record("R", a=["null", "string", inner]))({"a": {"t": TIME}})
    map = topic.avro(record("R", a={"type": "map", "values": "long"}))({"a": {"t": TIME, "u": 1}})
    assert check([(union, HOUR), (map, HOUR)], path="value.a.t") == ""
    check([(union, HOUR), (map, None)], path="value.a.Inner.t")
    either = ["string", of_debezium("int", "Date")]
    nested = topic.avro(record("R", a={"type": "map", "values": array(either)}))
    check([(nested({"a": {"x.y": ["", DAYS]}}), DAY)], path='value.a["x.y"][1]')


def test_protobuf(topic, check):
    imports = "google/protobuf/timestamp", "google/protobuf/wrappers", "google/type/date"
    head = "".join(f'import "{name}.proto";' for name in imports)
    types = [
        ("int64", TIME, HOUR),
        ("uint64", 10**19, "2286-11-20 17"),
        ("string", b"2023-11-14", DAY),
        ("google.protobuf.Timestamp", field(1, 3600), "1970-01-01 01"),
        ("google.protobuf.Timestamp", field(1, 253402300799), "9999-12-31 23"),
        ("google.protobuf.Int64Value", field(1, TIME), HOUR),
        ("google.type.Date", field(1, 2023) + field(2, 11) + field(3, 14), DAY),
        ("repeated int64", TIME, None),
    ]
    cases = []
    for type, t, hour in types:
        write = topic.protobuf(f"{head} message M {{ A a = 1; }} message A {{ {type} t = 1; }}")
        cases.append((write(field(1, field(1, t))), hour))
    struct = topic.protobuf(
        'import "google/protobuf/struct.proto"; message M { google.protobuf.Struct a = 1; }'
    )
    entry = field(1, b"t") + field(2, field(3, b"2023-11-14"))
    check([*cases, (struct(field(1, field(1, entry))), DAY), (write(b""), None)], path="value.a.t")


def test_json_with_a_schema(topic):
    date = {"type": "integer", "title": "io.debezium.time.Date", "connect.type": "int32"}
    write = topic.json({"properties": {"t": date}})
    decimal = {"type": "bytes", "name": "org.apache.kafka.connect.data.Decimal"}
    unscaled = b64encode(TIME.to_bytes(6, "big")).decode()
    cases = [
        (write({"t": DAYS}), DAY),
        (write({"t": "2023-11-14"}), DAY),
        (write({"t": None}), OWN),
        (topic.json({"properties": {"other": date}})({"t": TIME}), HOUR),
        (enveloped(t=({"type": "int32", "name": "io.debezium.time.Date"}, DAYS)), DAY),
        (enveloped(t=(decimal | {"parameters": {"scale": "3"}}, unscaled)), HOUR),
    ]
    assert_hours(topic.work, cases, "--format=parquet", "--portable", *topic.decode)
    assert_hours(
        topic.work, [(enveloped(t=({"type": "int64"}, TIME)), HOUR)], path="value.payload.t"
    )
    (file := topic.work / "schema.json").write_text(json.dumps({"properties": {"t": date}}))
    assert_hours(topic.work, cases[:3], "--decode", f"value=json:{file}")


@pytest.mark.parametrize("converter", ["json", "avro"])
def test_the_records_of_a_real_debezium(topic, converter):
    source = write_rows(topic, converter, 2)
    by_field = "--partition-by=day", "--time-field=value.source.ts_ms"
    krc("replay", *source, "--to", topic.out, "--format=parquet", "--portable", *by_field)
    days = list(topic.out.glob("*/dt=*"))
    assert days
    for day in days:
        query = f"SELECT DISTINCT epoch_ms(value.source.ts_ms)::DATE = dt FROM '{day}/*.parquet'"
        assert connect().sql(query).fetchall() == [(True,)]


def test_the_whole_value_is_the_time(tmp_path):
    cases = [(TIME.to_bytes(8, "big"), HOUR)]
    assert assert_hours(tmp_path, cases, "--decode", "value=q", path="value") == ""


def test_a_failing_registry_fails_the_run(topic):
    topic.write([topic.avro(record("R", t="long"))({"t": TIME})])
    replay = "replay", "-d", topic.logs, "--to", topic.out, "--decode", "value=avro"
    by_field = "--partition-by=hour", "--time-field=value.t"
    topic.registry.faults = [(403, {})]
    krc(*replay, *by_field, "--registry", topic.registry.url, status=1)
    krc(*replay, *by_field, "--registry", topic.registry.url)
    assert hours_in(topic.out) == [HOUR]


def test_the_output_remembers_its_field(tmp_path):
    logs = write_log(tmp_path / "logs", [Record(b'{"t":1700000000}')] * 2, per_batch=1)
    replay = "replay", "-d", logs, "--partition-by=hour", "--to"
    krc(*replay, tmp_path / "field", "--time-field=value.t", "--until=1")
    krc(*replay, tmp_path / "plain", "--until=1")
    for out, *flags in (
        ["field"],
        ["field", "--time-field=value.u"],
        ["plain", "--time-field=value.t"],
    ):
        assert b"change --time-field" in krc(*replay, tmp_path / out, *flags, status=1).stderr
    krc(*replay, tmp_path / "field", "-Xpartition.time.field=value.t", "--until=1")
    krc(*replay, tmp_path / "field", '--time-field=value.u,value["t"]')
    for paths in "value.t", "value.t,value.u":
        krc(*replay, tmp_path / "field", "--time-field", paths, status=1)
    assert hours_in(tmp_path / "field") == [HOUR] * 2
    # Release 0.9.0 refuses this rotation, and finds the files by partition.by.
    with contextlib.closing(sqlite3.connect(tmp_path / "field/krc.db")) as store:
        settings = dict(store.execute("SELECT name, value FROM settings"))
    assert (settings["rotation"], settings["partition.by"]) == ("none by value.t", "hour")


def test_the_first_path_with_a_time_decides(tmp_path):
    def value(**fields):
        return json.dumps(fields).encode()

    cases = [(value(a=TIME, b="2023-11-14"), HOUR), (value(a="?", b="2023-11-14"), DAY)]
    cases += [(value(a=None, b=None), OWN), (value(b=None), OWN), (None, OWN)]
    assert assert_hours(tmp_path, cases, path="value.a,value.b") == ""
    cases += [(value(), OWN), (b"?", OWN)]
    assert assert_hours(tmp_path, cases, path="value.a, value.b,timestamp") == ""
    replay = "replay", "-d", tmp_path / "logs", "--to", tmp_path / "noted", "--partition-by=day"
    assert b"2 records have no" in krc(*replay, "--time-field=value.a,value.b,timestamp").stderr


def test_keys_and_headers_have_times_too(tmp_path):
    records = [Record(None, b'{"t":%d}' % TIME, 0), Record(b"", None, 0, [(b"t", b"2023-11-14")])]
    logs, out = write_log(tmp_path / "logs", records), tmp_path / "out"
    krc("replay", "-d", logs, "--to", out, "--partition-by=hour", "--time-field=key.t,headers.t")
    assert hours_in(out) == [HOUR, DAY]


def test_a_misspelt_path_is_refused(tmp_path):
    values = [b"{}"] * 3000 + [enveloped(t=({"type": "int64"}, TIME))]
    logs, out = write_log(tmp_path / "logs", [*map(Record, values)]), tmp_path / "out"
    replay = "replay", "-d", logs, "--to", out, "--partition-by=day", "--rotate=1KB", "--time-field"
    assert b"spelling" in krc(*replay, "value.tiem,timestamp", status=2).stderr
    assert not out.exists()
    krc(*replay, "value.t,timestamp")  # only the newest record has it


def test_the_first_path_must_give_a_time(tmp_path):
    """Later paths would otherwise hide a misspelt column, or one whose unit is unknown."""
    insert = {"after": {"sold_at": TIME, "sold_on": DAYS}, "source": {"ts_ms": TIME}}
    delete = {"before": {"sold_at": 0}, "after": None, "source": {"ts_ms": TIME}}
    for name, values in ("sales", [delete, insert]), ("deletes", [delete]):
        records = [*(Record(json.dumps(value).encode()) for value in values), Record(None)]
        write_log(tmp_path / "logs", records, f"{name}-0")

    def replay(first_path, *flags, status=0):
        to = tmp_path / f"out-{len(list(tmp_path.iterdir()))}"
        by_field = "--partition-by=day", f"--time-field={first_path},value.source.ts_ms"
        done = krc("replay", "-qd", tmp_path / "logs", "--to", to, *by_field, *flags, status=status)
        assert to.exists() == (status == 0)
        return done.stderr

    assert b"have value.after.soldat" in replay("value.after.soldat", status=2)
    assert b"usable time in value.after.sold_on" in replay("value.after.sold_on", status=2)
    assert not replay("value.after.soldat", "-Xrecord.filter.check.paths=false")
    assert not replay("value.after.sold_at")
    assert not replay("value.after.sold_at", "-t", "deletes")
    assert not replay("value.before.sold_at", "-t", "deletes")


@pytest.mark.parametrize("flags", [[], ["--time-field=value.t"]])
def test_pandas_opens_a_lake_with_records_that_have_no_time(tmp_path, flags):
    records = [Record(b'{"t":%d}' % TIME), Record(b"{}"), Record(b"{}", timestamp=-1)]
    logs, out = write_log(tmp_path / "logs", records), tmp_path / "out"
    replay = "replay", "-d", logs, "--to", out, "--format=parquet", "--partition-by=hour"
    krc(*replay, *flags, status=3 if flags else 0)
    days = pandas.read_parquet(out / "t").sort_values("offset")["dt"]
    assert [*map(str, days)] == ["2023-11-14", "2023-11-14", "1970-01-01"]


def test_only_selected_records_count_in_the_check(tmp_path):
    clicks, refund = [Record(b'{"a":1}', b"c")] * 500, Record(b'{"t":%d}' % TIME, b"r")
    logs = write_log(tmp_path / "logs", [*clicks, refund, *clicks])
    replay = "replay", "-d", logs, "--to", tmp_path / "out", "--partition-by=hour", "--rotate=1KB"
    krc(*replay, "--key=r", "--time-field=value.a", status=2)
    krc(*replay, "--key=r", "--time-field=value.t")
    assert hours_in(tmp_path / "out") == [HOUR]


@pytest.mark.parametrize("flags", [[], ["--follow"], ["--join", "-gg"]])
def test_mistakes_are_refused_in_a_cluster_too(tmp_path, flags):
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        brokers.tell("create t 2")
        brokers.tell("produce t 1 0", TIME, '{"id":1} {"t":1700000000}')
        replay = "replay", "-b", brokers.address, "-tt", "--to", tmp_path / "out", *flags
        krc(*replay, "--partition-by=day", "--time-field=value.u", status=2, timeout=60)
        krc(*replay, "--where=value.u=1", status=2, timeout=60)
        krc(*replay, "--key=1", "--decode=json", status=2, timeout=60)
    assert not (tmp_path / "out").exists()


def test_a_follower_warns_again_at_each_tenfold_count(tmp_path):
    said, out = tmp_path / "said", tmp_path / "out"
    with Scripted(BUILD / "tests/backup/cluster") as brokers, said.open("w") as file:
        brokers.tell("create t 1")
        brokers.tell("produce t 0 0", TIME, "k", f'{{"event":{{"time":{TIME}}}}}')
        source = "-b", brokers.address, "-t", "t", "-Xcommit.max.delay.ms=50"
        words = KRC, "replay", "-q", *source, "--follow", "--to", out, *BY_FIELD
        with subprocess.Popen(words, stderr=file) as run:
            try:
                total = 1
                for more, warnings in (0, 0), (1, 1), (8, 1), (1, 2):
                    for _ in range(more):
                        brokers.tell("produce t 0 0", TIME, "k {}")
                    total += more
                    wait_until("a commit", lambda total=total: count_lines(out) == total)
                    assert said.read_text().count("so far") == warnings
            finally:
                run.terminate()


def count_lines(out):
    return sum(len(file.read_bytes().splitlines()) for file in out.glob("t/*/*/[!.]*.jsonl"))


def test_the_recipe_for_debezium(tmp_path):
    def change(op, before, after, name="sold_at"):
        rows = [None if days is None else {name: days * 86400 * 10**6} for days in (before, after)]
        return json.dumps(
            {"op": op, "before": rows[0], "after": rows[1], "source": source}
        ).encode()

    source = {"ts_ms": TIME}
    values = [change("r", None, DAYS - 9), change("c", None, DAYS - 1), change("d", DAYS - 2, None)]
    values += [change("d", 0, None), None, change("c", None, DAYS - 3, name="paid_at")]
    logs, out = write_log(tmp_path / "logs", [*map(Record, values)]), tmp_path / "out"
    replay = "replay", "-qd", logs, "--to", out, "--format=parquet", "--partition-by=day"
    paths = "value.after.sold_at,value.before.sold_at,{}value.source.ts_ms"
    krc(*replay, "--time-field", paths.format(""), "--until=5")
    assert not krc(*replay, "--time-field", paths.format("value.after.paid_at,")).stderr
    wanted = [f"2023-11-{day:02}" for day in (5, 13, 12, 14, 14, 11)]
    rows = connect().sql(f"""SELECT dt FROM '{out}/t/*/*.parquet' ORDER BY "offset" """).fetchall()
    by_pandas = pandas.read_parquet(out / "t").sort_values("offset")["dt"]
    by_polars = polars.read_parquet(out / "t").sort("offset")["dt"]
    for days in [day for (day,) in rows], by_pandas, by_polars:
        assert [*map(str, days)] == wanted


def test_invalid_options_create_nothing(tmp_path):
    replay = "replay", "-d", write_log(tmp_path / "logs", [Record(b"")]), "--to", tmp_path / "out"
    assert b"add --partition-by" in krc(*replay, "--time-field=value.t", status=2).stderr
    for path in "t", "offset", "timestamp,value.t", "value.", "value..t", "value" + ".t" * 98:
        krc(*replay, "--partition-by=day", "--time-field", path, status=2)
    assert not (tmp_path / "out").exists()


def test_python(tmp_path):
    logs, seen = write_log(tmp_path / "logs", [Record(b'{"t":1700000000}'), Record(b"{}")]), []
    options = {"partition_by": "hour", "time_field": "value.t", "on_event": seen.append}
    with pytest.raises(package.errors.IncompleteError, match="has no field value.t"):
        package.replay({"log.dirs": str(logs)}, "t", to=tmp_path / "out", **options)
    assert hours_in(tmp_path / "out") == [HOUR, HOUR]
    assert [event.kind for event in seen].count(package.Kind.NO_TIME) == 1


def test_kills_change_no_byte(tmp_path):
    values = list(events(random.Random(SEED), 3000))
    for partition in range(3):
        write_log(tmp_path / "logs", [*map(Record, values[partition::3])], f"t-{partition}")
    replay = "replay", "-q", "-d", tmp_path / "logs", "--format=parquet", "--rotate=8KB", *BY_FIELD
    whole, out, kills = tmp_path / "whole", tmp_path / "out", 0

    def limit_files():
        resource.setrlimit(resource.RLIMIT_NOFILE, (40, 40))

    assert b"tiny" not in krc(*replay, "--to", whole, preexec_fn=limit_files).stderr
    while (count := len(list(out.rglob("*.parquet")))) < len(contents(whole)):
        run = subprocess.Popen([KRC, *replay, "--to", out, f"--jobs={1 + kills % 3}"])
        while run.poll() is None and len(list(out.rglob("*.parquet"))) == count:
            pass
        run.kill()
        assert run.wait() in (0, -signal.SIGKILL)
        kills += 1
    krc(*replay, "--to", out)
    krc("verify", "-d", out)
    assert contents(out) == contents(whole)
    assert_each_once_in_its_hour([out], len(values))


def test_readers_and_prunes_use_the_timestamps(tmp_path):
    values = list(events(random.Random(SEED), 300))
    records = [Record(value, timestamp=1000 * i) for i, value in enumerate(values)]
    logs, out = write_log(tmp_path / "logs", records), tmp_path / "out"
    for until in 100, 200, 300:
        krc("replay", "-d", logs, "--to", out, *BY_FIELD, "--until", f"@{until * 1000}")
    krc("replay", "-d", logs, "--to", tmp_path / "raw", *BY_FIELD, "--format=raw")
    assert {file.parent.relative_to(out) for file in out.glob("t/*/*/*")} == {
        file.parent.relative_to(tmp_path / "raw") for file in tmp_path.glob("raw/t/*/*/*")
    }
    assert len(krc("files", out, "--finished").stdout.split()) == len(contents(out))
    assert krc("read", "-d", out).stdout.splitlines() == values
    assert (
        krc("read", "-d", out, "-o@150000", "--until=@250000").stdout.splitlines()
        == values[150:250]
    )
    krc("prune", out, "--before=@100000", "--execute")
    krc("verify", "-d", out)
    assert krc("read", "-d", out).stdout.splitlines() == values[100:]
