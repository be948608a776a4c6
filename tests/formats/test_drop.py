"""--drop keeps fields out of everything that krc writes, and changes nothing else."""

import gzip
import json
import os
import random
import signal
import sqlite3
import subprocess
import time
import zlib

import krc as package
import pyarrow
import pyarrow.parquet
import pytest
from judges import parquet_files
from logs import BUILD, KRC, TIME, Record, krc, write_log
from messages import PROTO, All, fill
from processes import wait_until
from random_avro import Schemas
from scripted import Scripted
from test_fields import random_value
from topics import aliased, array, enveloped, field, record

SEED = int(os.environ.get("SEED", "1"))
MARKER = "s3cr3t-marker"
UNCHECKED = "-Xrecord.filter.check.paths=false"
STRING = {"type": "string"}


def lines(*words, status=0):
    return [*map(json.loads, krc("read", "-qJ", *words, status=status).stdout.splitlines())]


def rows_in(directory):
    return [r for f in parquet_files(directory) for r in pyarrow.parquet.read_table(f).to_pylist()]


def path_of(names):
    return "value" + "".join(f"[{json.dumps(name)}]" for name in names)


def without(value, paths, is_branch=lambda name: False):
    """The model: a path is a list of names, which passes through arrays and branches of unions."""
    if isinstance(value, list):
        return [without(item, paths, is_branch) for item in value]
    if not isinstance(value, dict):
        return value
    return {
        name: without(
            member, paths if is_branch(name) else [p[1:] for p in paths if p[0] == name], is_branch
        )
        for name, member in value.items()
        if (name,) not in paths
    }


def paths_in(value, is_branch=lambda name: False):
    if isinstance(value, list):
        for item in value:
            yield from paths_in(item, is_branch)
    for name, member in value.items() if isinstance(value, dict) else ():
        own = () if is_branch(name) else (name,)
        yield from [own] * bool(own)
        yield from (own + inner for inner in paths_in(member, is_branch))


def some_paths(rng, values, is_branch=lambda name: False):
    found = sorted({p for value in values for p in paths_in(value, is_branch)})
    return rng.sample(found, min(len(found), rng.randint(1, 4)))


def dropping(paths):
    return "--drop", ",".join(map(path_of, paths)), UNCHECKED


# ---- What is removed


@pytest.mark.parametrize("decode", ["value=bytes", "value=json"])
def test_json_loses_exactly_the_dropped_members(tmp_path, decode):
    rng = random.Random(SEED)
    values = [random_value(rng, 0) for _ in range(300)]
    texts = [
        json.dumps(value, ensure_ascii=i % 2, indent=rng.choice([None, 1]))
        for i, value in enumerate(values)
    ]
    logs = write_log(tmp_path, [Record(text.encode()) for text in texts])
    for _ in range(15):
        paths = some_paths(rng, values[:3])
        got = [r["value"] for r in lines("-d", logs, "--decode", decode, *dropping(paths))]
        got = [*map(json.loads, got)] if decode == "value=bytes" else got
        assert got == [without(value, paths) for value in values], paths


def test_json_keeps_its_other_bytes_and_loses_every_repeat(tmp_path):
    cases = {
        b'{ "e":1, "a" : 1.50 ,"e":[2],"\\u0065":{}, "b":"\\/"}': b'{  "a" : 1.50 , "b":"\\/"}',
        b'{"e":1}': b"{}",
        b'[{"e":1,"e":2},[{"a":{"e":3}}]]': b'[{},[{"a":{"e":3}}]]',
        b' "e" ': b' "e" ',
    }
    logs = write_log(tmp_path, [*map(Record, cases)])
    assert krc("read", "-qd", logs, "--drop", "value.e").stdout.splitlines() == [*cases.values()]


def is_avro_branch(name):
    primitives = "boolean int long float double bytes string array map"
    return name.startswith("shop.") or name in primitives.split()


def test_avro_loses_exactly_the_dropped_fields(tmp_path):
    tried = 0
    for seed in range(SEED * 1000, SEED * 1000 + 60):
        rng = random.Random(seed)
        schema, make = Schemas(rng).record(3)
        (work := tmp_path / str(seed)).mkdir()
        (work / "s.avsc").write_text(json.dumps(schema))
        logs = write_log(work / "logs", [Record(make()) for _ in range(12)])
        source = "-d", logs, "--decode", f"value=bare-avro:{work}/s.avsc"
        values = [r["value"] for r in lines(*source)]
        units = {"months", "days", "milliseconds"}
        paths = some_paths(rng, values, is_avro_branch)
        if not (paths := [p for p in paths if p[-1] not in units and "\0" not in "".join(p)]):
            continue
        got = [r["value"] for r in lines(*source, *dropping(paths))]
        assert got == [without(value, paths, is_avro_branch) for value in values], (seed, paths)
        # The bytes are still Avro of that schema, and have nothing left to drop.
        krc("replay", *source, "--to", f"sqlite:{work}/t.db", *dropping(paths))
        kept = sqlite3.connect(work / "t.db").execute("SELECT value FROM records").fetchall()
        write_log(logs, [Record(value) for (value,) in kept])
        again = [r["value"] for r in lines(*source)]
        assert [without(value, paths, is_avro_branch) for value in again] == got, (seed, paths)
        tried += 1
    assert tried > 30


def without_empty_maps(value):
    """Protobuf's JSON leaves them out."""
    if not isinstance(value, dict):
        return value
    kept = {k: v for k, v in value.items() if v != {} or not k.startswith("by_")}
    return {name: without_empty_maps(member) for name, member in kept.items()}


def test_protobuf_loses_exactly_the_dropped_fields(tmp_path):
    rng = random.Random(SEED)
    messages = [fill(rng, All()) for _ in range(60)]
    logs = write_log(tmp_path, [Record(message.SerializeToString()) for message in messages])
    source = "-d", logs, "--decode", f"value=bare-protobuf:{PROTO}/shop/all.proto:shop.All"
    values = [r["value"] for r in lines(*source)]
    special = [("struct", "a", "b"), ("legacy", "part", "weight"), ("any", "customer", "name")]
    special += [("any", "value", "a", "b"), ("by_number", "7"), ("by_flag", "true")]
    for paths in [special, *(some_paths(rng, values[:9]) for _ in range(12))]:
        paths = [p for p in paths if p[-1] not in ("@type", "value") and "\0" not in "".join(p)]
        if paths:
            got = [r["value"] for r in lines(*source, *dropping(paths))]
            assert got == [without_empty_maps(without(value, paths)) for value in values], paths


def test_an_envelope_loses_the_field_by_either_path(tmp_path):
    inner = {"type": "struct", "fields": [STRING | {"field": "email"}]}
    values = [
        enveloped(id=(STRING, "1"), email=(STRING, MARKER), payload=(inner, {"email": "kept"})),
        json.dumps({"schema": None, "payload": {"id": "2", "email": MARKER}}).encode(),
        json.dumps(json.loads(enveloped(email=(STRING, MARKER))), sort_keys=True).encode(),
    ]
    logs = write_log(tmp_path, [*map(Record, values)])
    for path, rest in ("value.email", {"email": "kept"}), ("value.payload.email", {}):
        got = [r["value"]["payload"] for r in lines("-d", logs, "-svalue=json", "--drop", path)]
        assert got == [{"id": "1", "payload": rest}, {"id": "2"}, {}]


@pytest.mark.parametrize("flag", ["--columns", "--partition-by"])
def test_a_path_into_a_payload_needs_the_schema_of_its_envelope(tmp_path, flag):
    logs = write_log(tmp_path / "logs", [Record(enveloped(tenant=(STRING, "acme")))])
    words = "replay", "-d", logs, "--to", tmp_path / "out", "--drop", "value.schema", flag
    assert b"name payload" in krc(*words, "value.tenant", status=2).stderr
    krc(*words, "value.payload.tenant")
    (file,) = (tmp_path / "out").rglob("*.jsonl")
    assert "acme" in (file.read_text() if flag == "--columns" else file.parent.name)


def test_the_key_and_headers_are_dropped(tmp_path):
    headers = (b"a", b"1"), (b"who", MARKER.encode()), (b"b", None), (b"who", MARKER.encode())
    logs = write_log(tmp_path, [Record(b"v", MARKER.encode(), TIME, headers), Record(None)])
    got = lines("-d", logs, "--drop", "key,headers.who")
    assert [(r["key"], r["value"], [h["key"] for h in r["headers"]]) for r in got] == [
        (None, "v", ["a", "b"]),
        (None, None, []),
    ]


@pytest.mark.parametrize("portable", [[], ["--portable"]])
def test_parquet_has_no_column_for_a_dropped_field(topic, portable):
    contact = record("Contact", email="string", kind="int")
    only = record("Only", email="string")
    write = topic.avro(record("R", id="int", email="string", all=array(contact), only=only))
    secret = {"email": MARKER}
    value = {"id": 1, "all": [secret | {"kind": 2}], "only": secret} | secret
    topic.write([write(value), None])
    topic.replay("--drop", "value.email,value.all[].email,value.only.email", *portable)
    assert [r["value"] for r in rows_in(topic.out)] == [{"id": 1, "all": [{"kind": 2}]}, None]


def test_a_renamed_avro_field_is_dropped_by_its_alias(topic):
    old = topic.avro(record("R", id="int", email="string"))
    schema = record("R", id="int", mail="string")
    schema["fields"][1]["aliases"] = ["email"]
    topic.write([old({"id": 1, "email": MARKER}), topic.avro(schema)({"id": 2, "mail": MARKER})])
    topic.replay("--drop", "value.email")
    assert [r["value"] for r in rows_in(topic.out)] == [{"id": 1}, {"id": 2}]
    assert MARKER not in str(lines("-d", topic.logs, *topic.decode, "--drop", "value.email"))


def test_the_former_name_of_an_avro_field_must_be_listed(topic):
    old = topic.avro(record("R", all=array(record("C", id="int", email="string"))))
    topic.avro(aliased(record("R", each=array(record("C", email="string"))), each=["all"]))
    topic.write([old({"all": [{"id": 1, "email": MARKER}]})])
    flags = "--drop", "value.each[].email"
    assert "add value.all[].email to --drop" in topic.replay(*flags, status=1)
    assert lines("-d", topic.logs, *topic.decode, *flags, status=1) == []
    topic.replay("--drop", "value.each[].email,value.all[].email")
    assert_no_marker(topic.out)


def test_a_renamed_field_of_protobuf_stops_an_output_until_it_is_listed(topic):
    def run(*flags, status=0):
        words = "-d", topic.logs, *topic.decode, "--to", topic.out, "--drop", *flags
        return krc("replay", *words, status=status).stderr

    first = topic.protobuf("message R { string email = 1; string name = 2; }")
    renumbered = topic.protobuf("message R { string name = 1; }")
    values = [first(field(1, MARKER.encode())), renumbered(field(1, b"Ann"))]
    topic.write(values)
    run("value.email")
    renamed = topic.protobuf("message R { string mail = 1; string name = 2; }")
    topic.write([*values, renamed(field(1, MARKER.encode()))])
    assert b"add value.mail to --drop" in run("value.email", status=1)
    undo = answer_lists_with(topic, 503)
    assert b"cannot check whether" in run("value.email", status=1)
    undo()
    run("value.email,value.mail")
    assert_no_marker(topic.out)
    got = (topic.out / "t-0.jsonl").read_text().splitlines()
    assert [json.loads(line)["value"] for line in got] == [{}, {"name": "Ann"}, {}]


def test_a_renamed_field_is_noticed_in_the_values_of_a_map(topic):
    def schema(contact):
        return record("R", m={"type": "map", "values": contact})

    old = topic.avro(schema(record("C", mail="string")))
    new = topic.avro(schema(aliased(record("C", email="string"), email=["mail"])))
    topic.write([old({"m": {"at home": {"mail": MARKER}}}), new({"m": {"at home": {"email": ""}}})])
    path = 'value.m["at home"]'
    assert f"add {path}.mail to --drop" in topic.replay("--drop", f"{path}.email", status=1)
    topic.replay("--drop", f"{path}.email,{path}.mail")
    assert_no_marker(topic.out)


@pytest.mark.parametrize(
    "fields, name",
    [("string mail = 1; string email = 2;", "mail"), ("repeated string emails = 1;", "emails")],
)
def test_a_field_of_protobuf_is_known_by_its_number(topic, fields, name):
    topic.protobuf("message R { string email = 1; }")
    topic.write([topic.protobuf(f"message R {{ {fields} }}")(field(1, MARKER.encode()))])
    assert f"add value.{name} to --drop" in topic.replay("--drop", "value.email", status=1)
    topic.replay("--drop", f"value.email,value.{name}")
    assert_no_marker(topic.out)


def contact(name, *aliases, record_name="C", **others):
    return aliased(record(record_name, **{name: "string"}, **others), **{name: list(aliases)})


PERSON = record("Person", email="string")
# Each has the versions, a value of the first one, the path of the last one, and that of the first.
RENAMINGS = {
    "twice": (
        [contact("a"), contact("b", "a"), contact("c", "b"), contact("d", "c")],
        {"a": MARKER},
        "value.d",
        "value.a",
    ),
    "another branch has the name": (
        [record("R", c=[PERSON, it]) for it in (contact("mail"), contact("email", "mail"))],
        {"c": ("C", {"mail": MARKER})},
        "value.c.email",
        "value.c.mail",
    ),
    "another field had the name": (
        [contact("mail", email="boolean"), contact("email", "mail")],
        {"mail": MARKER, "email": True},
        "value.email",
        "value.mail",
    ),
    "became a branch": (
        [record("R", c=it) for it in (contact("mail"), ["string", contact("email", "mail")])],
        {"c": {"mail": MARKER}},
        "value.c.email",
        "value.c.mail",
    ),
}


@pytest.mark.parametrize("versions, value, new, old", RENAMINGS.values(), ids=RENAMINGS)
def test_a_former_name_is_found_in_any_history(topic, versions, value, new, old):
    first, *_ = [topic.avro(version) for version in versions]
    topic.write([first(value)])
    assert f"add {old} to --drop" in topic.replay("--drop", new, status=1)
    topic.replay("--drop", f"{new},{old}")
    assert_no_marker(topic.out)


def test_a_renamed_field_is_noticed_in_a_recursive_record(topic):
    versions = [f"message R {{ string {name} = 1; R parent = 2; }}" for name in ("email", "mail")]
    topic.write([topic.protobuf(it)(field(2, field(1, MARKER.encode()))) for it in versions])
    assert "add value.parent.mail to" in topic.replay("--drop", "value.parent.email", status=1)
    topic.replay("--drop", "value.parent.email,value.parent.mail")
    assert_no_marker(topic.out)


def test_an_alias_in_another_record_raises_no_alarm(topic):
    def schema(**fields):
        return record("R", a=contact("name", "title"), b=record("B", **fields))

    topic.avro(schema(name="string"))
    write = topic.avro(schema(name="string", title="string"))
    topic.write([write({"a": {"name": ""}, "b": {"name": MARKER, "title": "kept"}})])
    topic.replay("--drop", "value.b.name")
    assert rows_in(topic.out)[0]["value"]["b"] == {"title": "kept"}


def test_python_refuses_an_empty_list(topic):
    with pytest.raises(package.errors.InvalidError, match="drop is empty"):
        package.replay({"record.drop": "value.email"}, "t", to=topic.out, drop="")


def answer_lists_with(topic, status):
    """Returns what undoes that."""
    answer = topic.registry.answer
    topic.registry.answer = lambda path, login: (
        (status, {"message": "no"}) if path.startswith("/subjects") else answer(path, login)
    )
    return lambda: setattr(topic.registry, "answer", answer)


def test_a_denied_list_of_versions_stops_only_at_a_schema_that_lacks_a_path(topic):
    first = topic.protobuf("message R { string email = 1; }")
    renamed = topic.protobuf("message R { string mail = 1; }")
    topic.write([write(field(1, MARKER.encode())) for write in (first, renamed)])
    answer_lists_with(topic, 403)
    done = krc("read", "-qJd", topic.logs, *topic.decode, "--drop", "value.email", status=1)
    assert [json.loads(line)["value"] for line in done.stdout.splitlines()] == [{}]
    assert b"cannot check whether" in done.stderr and b"403" in done.stderr


def test_a_follower_waits_for_the_list_of_versions(topic):
    old = topic.avro(record("R", id="int"))
    new = topic.avro(record("R", id="int", email="string"))
    topic.write([old({"id": 1}), new({"id": 2, "email": MARKER})])
    undo = answer_lists_with(topic, 503)
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        brokers.tell("create t 1")
        brokers.tell("load t 0", next(topic.logs.glob("t-0/*.log")), 2)
        words = "replay", "-b", brokers.address, "-tt", "--to", topic.out, "--follow", *topic.decode
        words += "--drop", "value.email", "-Xcommit.max.delay.ms=10"
        with subprocess.Popen([KRC, *words], stderr=subprocess.PIPE) as run:
            try:
                assert any(b"cannot check whether" in line for line in run.stderr)
                undo()
                wait_until("the record", lambda: run.poll() is not None or has_lines(topic.out))
            finally:
                run.terminate()
    assert run.returncode == 0 and has_lines(topic.out)


def test_the_flag_adds_to_the_paths_of_a_file(tmp_path):
    logs = write_log(tmp_path / "logs", [Record(b'{"a":1,"b":2,"c":3}')])
    (file := tmp_path / "properties").write_text("record.drop=value.a")
    for flags in (["--drop", "value.b"], ["-X", "record.drop=value.b"]):
        for words in (["-F", file, *flags], [*flags, "-F", file]):
            assert [r["value"] for r in lines("-d", logs, *words)] == ['{"c":3}']
    for i, more in enumerate([{"config.file": file}, {"record.drop": "value.a"}]):
        package.replay({"log.dirs": logs} | more, "t", to=tmp_path / str(i), drop="value.b")
        assert json.loads((tmp_path / f"{i}/t-0.jsonl").read_text())["value"] == '{"c":3}'


def test_conditions_and_time_fields_may_use_a_dropped_field(tmp_path):
    values = [{"id": i, "born": f"200{i}-01-02"} for i in range(3)]
    logs = write_log(tmp_path / "logs", [Record(json.dumps(v).encode()) for v in values])
    flags = "--drop", "value.born", "--where", "value.born>2000-06-01"
    assert [r["value"] for r in lines("-d", logs, *flags)] == ['{"id": 1}', '{"id": 2}']
    done = krc("read", "-qd", logs, *flags, "--csv", "--columns", "all=value")
    assert done.stdout == b'all\r\n"{""id"": 1}"\r\n"{""id"": 2}"\r\n'
    by_day = "--partition-by", "day", "--time-field", "value.born"
    krc("replay", "-d", logs, "--to", tmp_path / "out", *flags, *by_day)
    days = sorted(path.parent.name for path in (tmp_path / "out").rglob("*.jsonl"))
    assert days == ["dt=2001-01-02", "dt=2002-01-02"]


# ---- No trace of the marker


def planted(topic, kind, rng, count):
    """Returns records with the marker in dropped places, and the offsets of undecodable ones."""
    types = {"id": "int", "email": "string", "pad": "string", "price": "int"}
    declared = {"id": {"type": "integer"}, "pad": STRING, "price": {"type": "integer"}}
    if kind == "avro":
        write = topic.avro(record("R", **types))
    elif kind == "protobuf":
        frame = topic.protobuf("message R { int32 id = 1; string email = 2; string pad = 3; }")

        def write(v):
            return frame(field(1, v["id"]) + field(2, MARKER.encode()) + field(3, b"x" * 99))
    elif kind == "json-schema":
        (topic.work / "s.json").write_text(json.dumps({"properties": declared}))
        topic.type = f"json:{topic.work}/s.json"
    if kind.startswith("json"):

        def write(value):
            # A price that does not fit puts the record into value_bytes.
            return json.dumps(value | {"price": rng.choice([1, 1, "free"])}).encode()

    records, bad = [], []
    for i in range(count):
        value = write({"id": i, "email": MARKER, "pad": "x" * 99, "price": 1})
        if i % 40 == 7:
            bad.append(i)
            value = rng.choice([value[:-3], b"\xff\xff" + value, value + b"\xff" + MARKER.encode()])
        headers = (b"who", MARKER.encode()), (b"n", b"1")
        records.append(Record(value, MARKER.encode(), TIME + i * 60_000, headers))
    return records, bad


def readable_forms(path):
    data = path.read_bytes()
    yield data
    if path.name.endswith(".gz") or data.startswith(b"\x1f\x8b"):
        yield (
            zlib.decompressobj(31).decompress(data) if "tmp" in path.name else gzip.decompress(data)
        )
    elif path.suffix == ".parquet":
        yield repr(pyarrow.parquet.read_table(path).to_pylist()).encode()


def assert_no_marker(directory, *texts):
    encodings = [MARKER.encode(), MARKER.encode().hex().encode()]
    encodings += [b"czNjcjN0LW1hcmtl", b"MzY3IzdC1tYXJrZX", b"zM2NyM3QtbWFya2"]  # in base64
    files = [path for path in directory.rglob("*") if path.is_file()]
    assert files
    for name, data in [
        *((f, form) for f in files for form in readable_forms(f)),
        *enumerate(texts),
    ]:
        assert not any(encoding in data for encoding in encodings), name


OUTPUTS = {
    "parquet": ["--format", "parquet", "--compress", "none"],
    "flat": ["--format", "parquet", "--columns", "offset,value.id,value_bytes,value_error"],
    "lines": ["--compress", "gzip"],
    "hours": ["--partition-by", "hour", "--columns", "offset,value.*,value_bytes,value_error"],
    "table": [],
}


@pytest.mark.parametrize("kind", ["avro", "protobuf", "json", "json-schema"])
def test_no_output_contains_the_marker(topic, kind):
    records, bad = planted(topic, kind, random.Random(SEED), 130)
    topic.write(records, per_batch=9)
    source = "-d", topic.logs, *topic.decode, "--drop", "value.email,key,headers.who"
    topic.out.mkdir()
    for name, flags in OUTPUTS.items():
        to = f"sqlite:{topic.out}/t.db" if name == "table" else topic.out / name
        done = krc("replay", *source, "--to", to, *flags, "--log-level", "debug", status=3)
        assert all(f"value at offset {offset}:".encode() in done.stderr for offset in bad), name
        assert_no_marker(topic.out, done.stderr)
    for flags in ["-J"], ["--csv"], ["-f", "%k %h %s"], ["--csv", "--columns", "value"]:
        done = krc("read", *source, *flags, status=3)
        assert_no_marker(topic.out, done.stdout, done.stderr)
    rows = rows_in(topic.out / "parquet")
    assert [r["offset"] for r in rows] == [*range(130)]
    assert [r["offset"] for r in rows if r["value"] is None] == bad
    assert all(rows[i]["value_error"] and rows[i]["value_bytes"] is None for i in bad)
    assert any(r["value_bytes"] for r in rows) == (kind == "json-schema")


def open_files_of(pid):
    """A spool has no name, so it can only be read while its process lives."""
    for entry in os.scandir(f"/proc/{pid}/fd"):
        if "(deleted)" in os.readlink(entry):
            with open(entry, "rb") as spool:
                yield spool.read()


@pytest.mark.parametrize("kind", ["avro", "json"])
def test_kills_leave_no_marker_in_spools_or_files(topic, kind):
    rng = random.Random(SEED)
    records, _ = planted(topic, kind, rng, 12_000)
    topic.write(records, per_batch=100)
    words = ["replay", "-d", topic.logs, "--to", topic.out, *topic.decode, "--format", "parquet"]
    words += [
        "--drop",
        "value.email,key,headers.who",
        "--partition-by",
        "day",
        "--compress",
        "none",
    ]
    words += ["-Xspool.memory.bytes=0", "-Xcommit.interval.bytes=300000"]
    spooled = 0
    for _ in range(5):
        with subprocess.Popen([KRC, *map(str, words)], stderr=subprocess.DEVNULL) as run:
            spools, stops = [], rng.randint(1, 3)
            while stops > 0 and run.poll() is None:
                time.sleep(0.002)
                os.kill(run.pid, signal.SIGSTOP)
                state = os.waitid(os.P_PID, run.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
                found = [*open_files_of(run.pid)] if state.si_code == os.CLD_STOPPED else []
                stops -= any(found)
                spools += found
                os.kill(run.pid, signal.SIGCONT if stops > 0 else signal.SIGKILL)
        spooled += sum(b"x" * 99 in spool for spool in spools)
        assert_no_marker(topic.out, *spools)
    krc(*words, status=None)
    assert spooled > 0
    assert_no_marker(topic.out)
    assert sorted(r["offset"] for r in rows_in(topic.out)) == [*range(12_000)]


def test_an_unknown_field_of_protobuf_may_be_the_dropped_one(topic):
    old = topic.protobuf("message R { int32 id = 1; }")
    new = topic.protobuf("message R { int32 id = 1; string email = 2; }")
    data = field(1, 5) + field(2, MARKER.encode())
    topic.write([old(data), new(data + field(9, b"other"))])
    topic.replay("--drop", "value.email")
    assert_no_marker(topic.out)
    assert rows_in(topic.out)[1]["value_bytes"] == new(field(1, 5) + field(9, b"other"))


def test_undecoded_data_that_is_not_json_becomes_empty(tmp_path):
    values = b'{"a":1,"e":2}', b'{"e":"' + MARKER.encode(), None
    logs = write_log(tmp_path / "logs", [*map(Record, values)])
    krc("replay", "-d", logs, "--to", tmp_path / "out", "--drop", "value.e", status=3)
    assert [r["value"] for r in lines("-d", tmp_path / "out")] == ['{"a":1}', "", None]
    krc("verify", tmp_path / "out")


# ---- Mistakes


@pytest.fixture
def people(tmp_path):
    values = b'{"id":1,"email":"a","phone":"b","all":[{"n":1}]}', b'{"id":2,"rare":1}'
    return write_log(tmp_path / "logs", [*map(Record, values)])


@pytest.mark.parametrize(
    "flags, said",
    [
        ("--drop value.emial", "no record and no schema has the path value.emial"),
        ("--drop headers.who", "no record and no schema has the path headers.who"),
        ("--drop value.all.n", "write [] after an array"),
        ("--drop value.all[0].n", "write [], which"),
        ("--drop=", "--drop is empty"),
        ("--columns=", "--columns is empty"),
        ("--drop value", "tombstone"),
        ("--drop value.*", "name each field"),
        ("--drop offset", "only key, headers.NAME"),
        ("--drop value.email --format segment", "--drop (record.drop)"),
        ("--drop value.email --decode value=i", "no named fields"),
        ("--drop value.email --decode value=bare-avro:{work}/s.avsc", "none of the sampled values"),
        ("--drop value.email --partition-by value.email", "--partition-by cannot use value.email"),
        ("--drop value.all --columns value.all[0].n", "--columns cannot use value.all[0].n"),
    ],
)
def test_a_mistake_is_refused_before_anything_is_written(people, tmp_path, flags, said):
    (tmp_path / "s.avsc").write_text(json.dumps(record("R", email="string")))
    words = flags.format(work=tmp_path).split()
    assert (
        said
        in krc("replay", "-d", people, "--to", tmp_path / "out", *words, status=2).stderr.decode()
    )
    assert not (tmp_path / "out").exists()


def test_read_prints_nothing_if_a_path_is_misspelt(people):
    assert krc("read", "-d", people, "--drop", "value.emial", status=2).stdout == b""
    assert len(lines("-d", people, "--drop", "value.rare,value.all[].n", "-c1")) == 1


@pytest.mark.parametrize("newest", [None, b'{"user":null}'])
def test_a_misspelt_path_does_not_pass_for_lack_of_records(tmp_path, newest):
    values = [b'{"user":{"email":"a"}}', *[newest] * 150]
    logs = write_log(tmp_path / "logs", [*map(Record, values)], per_batch=10)
    words = "replay", "-d", logs, "--to", tmp_path / "out", "--drop"
    assert b"no record and no schema has" in krc(*words, "value.user.emial", status=2).stderr
    krc(*words, "value.user.email")


@pytest.mark.parametrize("first", [[], [None]])
def test_an_output_that_began_without_values_is_checked_by_a_later_run(tmp_path, first):
    logs = write_log(tmp_path / "logs", [*map(Record, first)], per_batch=1)
    right, wrong = (
        ("replay", "-d", logs, "--to", tmp_path / name, "--drop", f"value.{name}")
        for name in ("email", "emial")
    )
    krc(*right)
    krc(*wrong)
    write_log(logs, [*map(Record, [*first, b'{"email":"%s"}' % MARKER.encode()])], per_batch=1)
    krc(*right)
    assert b"value.emial" in krc(*wrong, status=2).stderr
    assert krc("read", "-d", logs, "--drop", "value.emial", "-f%s", status=2).stdout == b""
    assert_no_marker(tmp_path / "emial")
    # Once it is checked, the field may disappear from the log.
    write_log(logs, [*map(Record, [*first, b"{}", b"{}"])], per_batch=1)
    krc(*right)


@pytest.mark.parametrize("flags", [[], ["--join", "-gg", "--auto-offset-reset=earliest"]])
@pytest.mark.parametrize("name", ["email", "emial"])
def test_a_follower_of_an_empty_topic_checks_its_first_record(tmp_path, name, flags):
    out = tmp_path / "out"
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        brokers.tell("create t 1")
        words = "replay", "-b", brokers.address, "-tt", "--to", out, "--follow", "-q", *flags
        words += "--drop", f"value.{name}", "-Xcommit.max.delay.ms=10"
        with subprocess.Popen([KRC, *words], stderr=subprocess.PIPE) as run:
            try:
                wait_until("the settings", lambda: has_settings(out))
                brokers.tell("produce t 0 0", TIME, f'k {{"id":7,"email":"{MARKER}"}}')
                wait_until("the record", lambda: run.poll() is not None or has_lines(out))
            finally:
                run.terminate()
            said = run.stderr.read()
    assert (run.returncode, b"value.emial" in said) == ((0, False), (2, True))[name == "emial"]
    assert has_lines(out) == (name == "email")
    assert not any(MARKER.encode() in file.read_bytes() for file in out.glob("*.*"))


@pytest.mark.parametrize("name", ["email", "emial"])
def test_the_first_record_is_in_a_topic_that_appears_later(tmp_path, name):
    out = tmp_path / "out"
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        brokers.tell("create t1 1")
        words = "replay", "-b", brokers.address, "-t^t.*", "--to", out, "-q", f"--drop=value.{name}"
        quick = "-Xcommit.max.delay.ms=10", "-Xtopic.metadata.refresh.interval.ms=100"
        with subprocess.Popen([KRC, *words, "--follow", *quick], stderr=subprocess.PIPE) as run:
            try:
                wait_until("the settings", lambda: has_settings(out))
                brokers.tell("create t2 1")
                brokers.tell("produce t2 0 0", TIME, f'k {{"id":7,"email":"{MARKER}"}}')
                wait_until("the record", lambda: run.poll() is not None or has_lines(out))
            finally:
                run.terminate()
            said = run.stderr.read()
        assert (run.returncode, b"new target" in said) == ((0, False), (2, True))[name == "emial"]
        assert not any(MARKER.encode() in file.read_bytes() for file in out.glob("*.*"))
        # The output remembers the check, so the field may disappear from the log.
        brokers.tell("produce t2 0 0", TIME, 'k {"id":8}')
        brokers.tell("trim t2 0 1")
        krc(*words, status=0 if name == "email" else 2)


def has_settings(out):
    return any(b"record.drop.unchecked" in file.read_bytes() for file in out.glob("krc.db*"))


def has_lines(out):
    return any(file.stat().st_size > 0 for file in out.glob("*.jsonl"))


def test_a_path_passes_if_it_only_meets_nulls_or_an_empty_topic_has_its_schema(topic):
    topic.write([b'{"before":null}']).replay("--drop", "value.before.email")
    topic.avro(record("R", email="string"))
    topic.write([]).replay("--drop", "value.email", to="empty")


def test_verify_does_not_print_dropped_fields(people):
    assert krc("verify", people, "--records", "-Xrecord.drop=value.email", status=2).stdout == b""


def test_a_path_of_any_version_of_the_schema_passes(topic):
    old = topic.avro(record("R", id="int"))
    topic.avro(record("R", id="int", email="string"))
    topic.write([old({"id": 1})]).replay("--drop", "value.email")
    assert [r["value"] for r in rows_in(topic.out)] == [{"id": 1}]


def test_a_later_run_may_add_paths_but_not_remove_any(people, tmp_path):
    def run(*flags, status=0):
        return krc("replay", "-d", people, "--to", tmp_path / "out", *flags, status=status).stderr

    run("--until", "1")
    run("--drop", "value.email", "--until", "1")
    assert b"value.phoen" in run("--drop", "value.email,value.phoen", status=2)
    run("--drop", 'value.rare, value["email"]')
    assert b"change --drop" in run("--drop", "value.email", status=1)
    assert b"change --drop" in run(status=1)
    assert lines("-d", tmp_path / "out")[1]["value"] == '{"id":2}'


def test_a_field_without_a_column_is_named(topic):
    (file := topic.work / "s.json").write_text(
        json.dumps(
            {"properties": {"all": {"type": "array", "items": {"properties": {"id": STRING}}}}}
        )
    )
    topic.type = f"json:{file}"
    topic.write([json.dumps({"all": [{"id": "1", "e'mail": MARKER}]}).encode()])
    said = topic.replay(status=3)
    assert "value_bytes keeps it" in said
    path = said.split("add --drop '")[1].split("'")[0]
    topic.replay("--drop", path, to="again")
    assert [r["value"] for r in rows_in(topic.work / "again")] == [{"all": [{"id": "1"}]}]
    assert_no_marker(topic.work / "again")


# ---- Python


def test_python_applies_the_property_or_refuses(people, tmp_path):
    properties = {"log.dirs": people, "record.drop": "value.email,value.all,value.rare"}
    kept = [b'{"id":1,"phone":"b"}', b'{"id":2}']
    assert pyarrow.table(package.read(properties, "t"))["value"].to_pylist() == kept
    with pytest.raises(OSError, match="value.emial"):
        pyarrow.table(package.read(properties | {"record.drop": "value.emial"}, "t"))
    with package.Consumer(properties) as consumer:
        consumer.assign("t", 0, start=0)
        batch = consumer.poll(10)
        assert pyarrow.table(batch)["value"].to_pylist() == kept
        with pytest.raises(package.errors.InvalidError, match="record.drop"):
            batch.values()
    out = tmp_path / "out"
    package.replay({"log.dirs": people}, "t", to=out, drop="value.email,value.all,value.rare")
    assert [r["value"].encode() for r in lines("-d", out)] == kept


@pytest.mark.parametrize("flag, setting", [("--drop", "delimiter"), ("--columns", "decode")])
def test_releases_without_the_flag_find_another_setting_changed(tmp_path, flag, setting):
    """1.0.0 ignores a setting that it does not know, and would write whole records."""

    def stored(name, *flags):
        krc("replay", "-d", logs, "--to", tmp_path / name, "-svalue=json", *flags)
        store = sqlite3.connect(tmp_path / name / "krc.db")
        return dict(store.execute("SELECT name, value FROM settings"))[setting]

    logs = write_log(tmp_path / "logs", [Record(b'{"a":1,"b":2}')])
    assert stored("with", flag, "value.a") == f"{stored('without')} {flag} value.a"
