"""--partition-by sorts records into directories by their times and their fields."""

import contextlib
import json
import os
import random
import re
import resource
import shutil
import signal
import sqlite3
import subprocess

import krc as package
import pandas
import polars
import pytest
from judges import connect
from logs import BUILD, KRC, TIME, Record, contents, krc, write_log
from processes import wait_until
from scripted import Scripted
from tenants import (
    BY_TENANT,
    HOUR,
    NONE,
    OF_CONNECT,
    assert_each_once_with_its_tenant,
    tenants,
)
from topics import logical, record

SEED = int(os.environ.get("SEED", "1"))


def with_tenants(*names):
    return [Record(json.dumps({"tenant": name}).encode()) for name in names]


def replay(work, records, levels, *flags, status=0):
    """Returns krc's messages."""
    logs = write_log(work / "logs", records)
    words = "replay", "-d", logs, "--to", work / "out", "--partition-by", levels, *flags
    return krc(*words, status=status).stderr.decode()


def directories(out):
    """Returns the directory of each line, in the order of the offsets."""
    found = {}
    for file in out.rglob("*.jsonl"):
        for line in file.read_bytes().splitlines():
            found[json.loads(line)["offset"]] = str(file.parent.relative_to(out / "t"))
    return [found[offset] for offset in sorted(found)]


def assert_sound(out):
    done = krc("verify", "-q", "--strict", "-d", out)
    assert done.stdout.count(b"\n") == done.stdout.count(b"faults 0, notes 0") and not done.stderr


def stored_levels(out):
    with contextlib.closing(sqlite3.connect(out / "krc.db")) as store:
        return dict(store.execute("SELECT name, value FROM settings"))["partition.by"]


@pytest.mark.parametrize(
    ("levels", "stored", "directory"),
    [
        ("DAY", "day", "dt=2023-11-14"),
        ("Day,Hour", "hour", "dt=2023-11-14/hour=22"),
        ("year, month, day", "year,month,day", "year=2023/month=11/day=14"),
        ("year,month,day,hour", None, "year=2023/month=11/day=14/hour=22"),
        ('a=value["a"],hour', "value.a,hour", "a=x/dt=2023-11-14/hour=22"),
        ("day,value.a,hour", None, "dt=2023-11-14/a=x/hour=22"),
        ("partition", None, "partition=0"),
        ("topic,key,headers.h", None, "topic=t/key=k/h=%25ff"),
        ('value.l[1],n=value["b,c"],again=value.l[1]', None, "l=true/n=1.50/again=true"),
    ],
)
def test_levels(tmp_path, levels, stored, directory):
    records = [Record(b'{"a":"x","l":[0,true],"b,c":1.50}', b"k", headers=[(b"h", b"\xff")])] * 2
    replay(tmp_path, records, levels, "--until=1")
    assert stored_levels(tmp_path / "out") == (stored or levels)
    replay(tmp_path, records, stored or levels)
    assert directories(tmp_path / "out") == [directory] * 2
    assert "change --partition-by" in replay(tmp_path, records, "value.other", status=1)


@pytest.mark.parametrize(
    ("levels", "says"),
    [
        ("", "--partition-by is empty"),
        ("week", 'invalid level "week"'),
        ("day,", "invalid level"),
        ("date=day", "only a path may have a NAME="),
        ("year,month", "year,month,day"),
        ("month,day", "year,month,day"),
        ("hour,day", "year,month,day"),
        ("year,day,month", "year,month,day"),
        ("DT=value.a,day", "two levels"),
        ("value.a,value.b.a", "two levels"),
        ("value._a", "begins with _"),
        (".a=value.a", "begins with ."),
        ("a/b=value.a", "invalid name"),
        ("=value.a", "is empty"),
        ("value.l[]", "name one item"),
        ("offset", "its own directory"),
        ("a=key,b=key,c=key,d=key,e=key,f=key,g=key,hour", "at most 8"),
        ("value.tennant", "the path value.tennant of --partition-by: check its spelling"),
        ("value.user", "an object or an array"),
    ],
)
def test_mistakes_leave_nothing(tmp_path, levels, says):
    assert says in replay(tmp_path, [Record(b'{"a":1,"user":{"id":1}}')], levels, status=2)
    assert not (tmp_path / "out").exists()


def test_options_that_do_not_fit(tmp_path):
    records = with_tenants("a")
    said = replay(tmp_path, records, "value.tenant", "--time-field=value.t", status=2)
    assert "add --partition-by day or hour" in said
    replay(tmp_path, records, "value.later", "-Xrecord.filter.check.paths=false")
    assert directories(tmp_path / "out") == [f"later={NONE}"]


def test_a_time_field_decides_all_levels_of_time(tmp_path):
    records = [Record(b'{"a":"x","t":"2027-01-09T07:30:00Z"}')]
    replay(tmp_path, records, "year,month,value.a,day,hour", "--time-field=value.t")
    assert directories(tmp_path / "out") == ["year=2027/month=01/a=x/day=09/hour=07"]


ESCAPED = {
    "Acme-1.example_com": "Acme-1.example_com",
    "../../x": "..%2F..%2Fx",
    "..": ".%2E",
    "a=b%c d+e\0": "a%3Db%25c%20d%2Be%00",
    "Zürich 中": "Zürich%20中",
    "\u2028": "%E2%80%A8",
    "NULL": "NUL%4C",
    NONE: "__null_%5F",
    "a.tmp": "a.tm%70",
    "x" * 248: "x" * 248,
}
LACKING = [None, "", "__HIVE_DEFAULT_PARTITION__", "x" * 249, "/" * 83, [1], {}]


def test_values(tmp_path):
    records = [*with_tenants(*ESCAPED, *LACKING), Record(b"{}"), Record(None)]
    said = replay(tmp_path, records, "value.tenant")
    assert "4 records went to a directory NAME=__null__: the field" in said
    wanted = [*ESCAPED.values(), *[NONE] * (len(LACKING) + 2)]
    assert directories(tmp_path / "out") == [f"tenant={value}" for value in wanted]
    listed = krc("files", tmp_path / "out").stdout.decode()
    assert all(f"/tenant={value}/" in listed for value in wanted)


@pytest.mark.parametrize("names", [list(ESCAPED), [1, 2], ["2027-01-09"], [True]])
def test_engines_read_the_values(tmp_path, names):
    replay(tmp_path, with_tenants(*names, *LACKING), "value.tenant,day", "--format=parquet")
    lake = tmp_path / "out/t"
    query = f"""SELECT tenant FROM '{lake}/*/*/*.parquet' ORDER BY "offset" """
    wanted = [name if isinstance(name, str) else json.dumps(name) for name in names]
    for found in (
        [tenant for (tenant,) in connect().sql(query).fetchall()],
        pandas.read_parquet(lake).sort_values("offset")["tenant"],
        polars.read_parquet(lake).sort("offset")["tenant"],
    ):
        assert list(found) == wanted + [NONE] * len(LACKING)


def test_a_schema_gives_the_text(topic):
    encode = topic.avro(record("R", d=logical("int", "date"), tenant=["null", "string"]))
    topic.write([encode({"d": 19675, "tenant": "a"}), encode({"d": 0, "tenant": None}), b"?"])
    words = "replay", "-d", topic.logs, "--to", topic.out, *topic.decode
    krc(*words, "--partition-by=value.tenant,value.d", status=3)
    wanted = ["tenant=a/d=2023-11-14", f"tenant={NONE}/d=1970-01-01", f"tenant={NONE}/d={NONE}"]
    assert directories(topic.out) == wanted


def test_unreadable_values_give_status_3(tmp_path):
    records = [*with_tenants("a"), Record(b'{"tenant":"secret'), Record(b"?")]
    said = replay(tmp_path, records, "value.tenant", "-q", status=3)
    assert "offset 1 of t-0" in said and "2 records went" in said and "secret" not in said
    assert directories(tmp_path / "out") == ["tenant=a", *[f"tenant={NONE}"] * 2]


def test_a_disk_that_ignores_case(tmp_path):
    records = with_tenants("a", "a", "A", "é", "É")
    replay(tmp_path, records, "value.tenant", "--until=1")
    (tmp_path / "out/KRC.LOCK").symlink_to("krc.lock")
    replay(tmp_path, records, "value.tenant")
    wanted = "a", "a", "%41", "%C3%A9", "%C3%89"
    assert directories(tmp_path / "out") == [f"tenant={value}" for value in wanted]


def test_long_names_share_the_room(tmp_path):
    topic, levels = "t" * 100, ",".join(f"n{i}=value.tenant" for i in range(8))
    logs, out = write_log(tmp_path, with_tenants("x" * 28, "x" * 29), f"{topic}-0"), tmp_path / "o"
    krc("replay", "-d", logs, "--to", out, "--partition-by", levels)
    assert {path.name for path in out.glob("*/n0=*")} == {f"n0={'x' * 28}", f"n0={NONE}"}
    assert len(krc("read", "-d", next(out.rglob("n7=x*"))).stdout.splitlines()) == 1
    assert_sound(out)


def test_too_many_values(tmp_path):
    records = with_tenants(*range(1001))
    said = replay(tmp_path, records, "partition,value.tenant", status=2)
    assert "more than 1000 values" in said and not (tmp_path / "out").exists()
    few = "value.tenant", "-q", "-Xpartition.values.max=7"
    replay(tmp_path, records[:8], *few, status=2)
    assert replay(tmp_path, records[:7], *few) == ""
    # An existing output goes on.  It commits at the end of the batch that has its 70th directory.
    said = replay(tmp_path, records[:300], *few)
    assert said.count("writes files for") == 1 and "for 93 values" in said
    assert directories(tmp_path / "out") == [f"tenant={i}" for i in range(300)]


@pytest.mark.parametrize("form", ["parquet", "jsonl"])
def test_hostile_values_and_kills(tmp_path, form):
    records = list(tenants(random.Random(SEED), 600, 90))
    for partition in range(2):
        write_log(tmp_path / "logs", records[partition::2], f"t-{partition}")
    words = "replay", "-q", "-d", tmp_path / "logs", "--format", form, "--rotate=4KB", *BY_TENANT
    whole, out, kills = tmp_path / "whole", tmp_path / "a/b/out", 0
    out.mkdir(parents=True)

    def limit_files():
        resource.setrlimit(resource.RLIMIT_NOFILE, (40, 40))

    def count_files():
        return len(list(out.glob("t/*/*/*/*/*")))

    krc(*words, "--to", whole, "-Xspool.memory.bytes=0", preexec_fn=limit_files)
    while (count := count_files()) < len(contents(whole)):
        run = subprocess.Popen([KRC, *words, "--to", out, f"--jobs={1 + kills % 2}"])
        while run.poll() is None and count_files() == count:
            pass
        run.kill()
        assert run.wait() in (0, -signal.SIGKILL)
        kills += 1
    krc(*words, "--to", out)
    assert_sound(out)
    assert contents(out) == contents(whole)
    assert [*(tmp_path / "a").iterdir(), *out.parent.iterdir()] == [out.parent, out]
    assert_each_once_with_its_tenant(out, len(records))
    if form == "jsonl":
        printed = krc("read", "-d", out).stdout.splitlines()
        assert sorted(printed) == sorted(record.value for record in records)


def test_a_busy_partition_keeps_the_order_of_each_directory(tmp_path):
    """A large backlog is sorted as it grows, except for its later directories."""
    values = [b'{"id":%d,"tenant":%d,"":"%0200d"}' % (i, i * 7 % 300, 0) for i in range(2000)]
    replay(tmp_path, [*map(Record, values)], "value.tenant", "-Xspool.memory.bytes=100000")
    assert directories(tmp_path / "out") == [f"tenant={i * 7 % 300}" for i in range(2000)]
    assert len(contents(tmp_path / "out")) == 300
    assert krc("read", "-d", tmp_path / "out").stdout.splitlines() == values


def test_a_prune_removes_empty_directories(tmp_path):
    old = [Record(b'{"tenant":"%s"}' % name, timestamp=0) for name in (b"gone", b"stays", b"mixed")]
    replay(tmp_path, [*old, *with_tenants("stays")], "value.tenant,day", "--format=raw")
    out = tmp_path / "out"
    (out / "t/tenant=mixed/dt=1970-01-01/_SUCCESS").touch()
    krc("prune", out, "--before=@1000", "--execute")
    left = {str(path.relative_to(out / "t")) for path in out.glob("t/*/*")}
    assert left == {"tenant=mixed/dt=1970-01-01", "tenant=stays/dt=2023-11-14"}
    assert not (out / "t/tenant=gone").exists()


def test_an_old_store_is_noticed(tmp_path):
    records, out = with_tenants("a", "b/"), tmp_path / "out"
    replay(tmp_path, records, "value.tenant", "--until=1")
    old = {name: (out / name).read_bytes() for name in ("krc.db", "krc.lock")}
    replay(tmp_path, records, "value.tenant")
    for name, data in old.items():
        (out / name).write_bytes(data)
    assert b"tenant=b%2F" in krc("verify", "-d", out, status=3).stdout
    assert "_krc/aside/1" in replay(tmp_path, records, "value.tenant", status=None)
    assert len(krc("read", "-d", out).stdout.splitlines()) == 2


@pytest.mark.parametrize("form", ["parquet", "jsonl"])
def test_beside_the_files_of_kafka_connect(tmp_path, form):
    out, records = tmp_path / "out", [Record(b"%d" % i, timestamp=TIME + i) for i in range(4)]
    for name in OF_CONNECT:
        (out / name).parent.mkdir(parents=True, exist_ok=True)
        (out / name).write_text(name)
    foreign, flags = contents(out), ("year,month,day,hour", "-q", f"--format={form}")
    replay(tmp_path, records, "value.misspelt", status=2)
    assert {path.name for path in out.glob("krc.*")} == set()
    assert replay(tmp_path, records, *flags, "--until=2") == ""
    (own,) = (out / HOUR).glob("t-0.*")
    for name in f"t+2+0000000000.{form}", f"part-0.{form}":
        foreign[f"{HOUR}/{name}"] = b"x" * own.stat().st_size
        (out / HOUR / name).write_bytes(foreign[f"{HOUR}/{name}"])
    assert replay(tmp_path, records, *flags) == ""
    assert_sound(out)
    assert len(krc("files", out, "--finished").stdout.split()) == 2
    if form == "jsonl":
        for source in out, out / "t", out / HOUR:
            read = krc("read", "-q", "--strict", "-d", source)
            assert (read.stdout, read.stderr) == (b"0\n1\n2\n3\n", b"")
    copy = shutil.copy(own, out / HOUR / f"copy.{form}")
    assert b"looks like a copy" in krc("verify", "-d", out, status=3).stdout
    copy.unlink()

    # Without their manifest, krc's own files would get their records again.
    lost = shutil.copytree(out, tmp_path / "lost/out", ignore=shutil.ignore_patterns("krc.*"))
    assert "no replay was started there" in replay(lost.parent, records, *flags, status=1)
    assert not krc("prune", "-q", out, "--before=@now", "--execute").stderr
    assert contents(out).items() >= foreign.items() and not list(out.rglob("t-0.*"))


def test_python(tmp_path):
    source = {"log.dirs": str(write_log(tmp_path / "logs", with_tenants("a")))}
    package.replay(source, "t", to=tmp_path / "out", partition_by="value.tenant,day")
    assert directories(tmp_path / "out") == ["tenant=a/dt=2023-11-14"]


@contextlib.contextmanager
def following(brokers, out, *flags):
    source = "-b", brokers.address, "-t", "t", "--follow"
    with subprocess.Popen([KRC, "replay", "-q", *source, "--to", out, *flags]) as run:
        try:
            yield
        finally:
            run.terminate()
    assert run.returncode == 0


@pytest.mark.parametrize(
    ("flags", "seconds"),
    [
        ("--format=parquet", 600),
        ("--format=parquet --rotate=1h", 4500),
        ("--partition-by=day --rotate=1d", 4500),
        ("--format=parquet --rotate=4min", 300),
        ("--format=parquet --rotate=1h -Xcommit.max.delay.ms=7000", 7),
        ("--rotate=1h", 5),
    ],
)
def test_rotation_lengthens_the_wait_for_a_commit(tmp_path, flags, seconds):
    """A commit begins after four fifths of the delay."""
    metrics = tmp_path / "metrics"
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        brokers.tell("create t 1")
        with following(brokers, tmp_path / "out", *flags.split(), "--metrics-file", metrics):
            wait_until("the output", (tmp_path / "out/krc.db").exists)
    (delay,) = re.findall(r"^krc_sink_commit_delay_seconds\S* (.*)", metrics.read_text(), re.M)
    assert float(delay) == seconds


@pytest.mark.parametrize("flags", [[], ["--join", "-gg", "--auto-offset-reset=earliest"]])
def test_an_hour_has_one_file_for_each_value(tmp_path, flags):
    out, hour = tmp_path / "out", 3_600_000
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        brokers.tell("create t 1")
        for time in 0, 1000, 2000, hour:
            brokers.tell("produce t 0 0", TIME + time, 'k {"a":1} k {"a":2}')
        with following(brokers, out, "--partition-by=value.a,hour", "--rotate=1h", *flags):
            wait_until("the first hour", lambda: len(list(out.rglob("*.jsonl"))) == 2)
    lines = {file.parent.relative_to(out / "t"): file.read_text() for file in out.rglob("*.jsonl")}
    assert len(lines) == len(contents(out))
    assert [text.count("\n") for _, text in sorted(lines.items())] == [3, 1, 3, 1]
