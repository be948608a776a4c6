"""An archive is a source: all commands, by formats, by places."""

import random
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path
from threading import Event

import pyarrow.parquet
import pytest
from archived import (
    BACKUPS,
    FIELDS,
    FORMATS,
    LOGS,
    PLACES,
    TXNS,
    files_of,
    in_c,
    in_python,
    make_archive,
    put,
    rows,
    run,
    store_with,
)
from conftest import Prefix, numbers
from logs import FIXTURES, TIME, Record, krc, write_log

SMALL = ["--rotate", "4KiB"]
BOTH = pytest.mark.parametrize("format", ["segment", "jsonl"])


@pytest.fixture
def archive(minio, tmp_path, monkeypatch):
    monkeypatch.setenv("AWS_ENDPOINT_URL", minio.url)
    return lambda *how, **named: make_archive(minio, tmp_path / f"{next(numbers)}", *how, **named)


def offsets(*flags, status=0):
    return [row["offset"] for row in rows("read", *flags, status=status)]


def planned(cluster, *flags, status=0):
    plan = rows("restore", *flags, "-b", cluster.bootstrap, "--topic-prefix", "no.", status=status)
    return sum(row.get("records", 0) for row in plan)


def sixty(tmp_path, format):
    """The flags for three files of 20 records."""
    records = [Record(b"%d" % (100 + i), timestamp=TIME + i) for i in range(60)]
    log = write_log(tmp_path / "log", records, per_batch=20)
    return ["-d", log, "--format", format, "--rotate", 1]


def name_of(format, offset):
    return f"t-0/{offset:020}.log" if format == "segment" else f"t-0.{offset:020}.jsonl"


# ---- The table


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("format", BACKUPS)
def test_all_commands(archive, cluster, tmp_path, monkeypatch, format, place):
    path = archive(place, *TXNS, *SMALL, *FORMATS[format].split())
    monkeypatch.setenv("TMPDIR", str(tmp_path / "none"))
    ours, records = ["-d", path, "-t", "txns"], rows("read", *TXNS)
    assert rows("read", *ours) == records and len(records) == 228
    time = f"@{records[60]['timestamp']}"
    for limits in (["-o", 80, "--until", 130], ["-o", time], ["--until", time], ["-c", 7]):
        assert rows("read", *ours, *limits) == rows("read", *TXNS, *limits)
    for consumer in (in_c(path), in_python(path, "txns")):
        assert consumer.returncode == 0, consumer.stderr
        assert consumer.stdout == krc("read", *TXNS, *FIELDS).stdout

    krc("replay", *ours, "--to", tmp_path / "table", "--format", "parquet", "--jobs", 2)
    table = pyarrow.parquet.read_table(tmp_path / "table/txns")
    assert table["offset"].to_pylist() == [record["offset"] for record in records]
    krc("replay", *ours, "--to", tmp_path / "again", "--format", "segment")
    assert rows("read", "-d", tmp_path / "again") == records

    assert b"fault:" not in krc("verify", *ours).stdout
    for mine, wanted in zip(rows("topics", *ours), rows("topics", *TXNS), strict=True):
        for field in ("lastStableOffset", "logStartOffset", "logEndOffset"):
            assert mine[field] == wanted[field]
    group = store_with(tmp_path / "group.db", "txns", 80)
    assert (
        rows("offsets", "lag", *ours, *group)[0]["lag"]
        == rows("offsets", "lag", *TXNS, *group)[0]["lag"]
    )
    for sides in ([*ours, "--to-log-dir", LOGS], [*TXNS, "--to-log-dir", path]):
        assert [row["verdict"] for row in rows("compare", *sides)] == ["equal"] * 2
        (moved,) = rows("offsets", "migrate", *sides, *group, "--to-store", tmp_path / "new.db")
        assert (moved["toOffset"], moved["verdict"]) == (81, "exact")

    target = ["--to-bootstrap-server", cluster.bootstrap, "--topic-prefix", f"{format}.{place}."]
    krc("restore", *ours, *target, "--execute")
    assert sum(row["equal"] for row in rows("compare", *TXNS, *target)) == 228


@pytest.mark.parametrize("place", PLACES)
@pytest.mark.parametrize("format", ["parquet", "raw"])
def test_other_formats_are_listed_and_verified(archive, format, place):
    path = archive(place, *TXNS, *SMALL, *FORMATS[format].split())
    assert re.findall(rb"records (\d+)", krc("verify", "-d", path).stdout) == [b"106", b"122"]
    assert len(rows("topics", "-d", path)) == 2
    assert f"with --format {format}".encode() in krc("read", "-d", path, status=1).stderr


@pytest.mark.parametrize("logs", sorted(FIXTURES.glob("kafka-*")), ids=lambda path: path.name)
def test_lines_give_back_the_records_of_all_versions(archive, logs):
    source = ["-d", logs, *["--kafka-0.7"] * ("-0.7" in logs.name)]
    status = 3 if (logs / "txns-open-0").exists() else 0  # its transaction is stuck
    path = archive("directory", *source, "--rotate", "32KiB", status=status)
    wanted = krc("read", *source, "-J", status=status).stdout
    assert krc("read", "-d", path, "-J").stdout == wanted != b""


def test_markers_decide_if_the_replay_has_not(archive):
    uncommitted = ["--isolation-level", "read_uncommitted"]
    source = [*TXNS, "-t", "txns-open"]
    path = archive(
        "bucket", *source, "-t", "__transaction_state", *SMALL, *uncommitted, "--format", "segment"
    )
    for flags in ([], uncommitted, ["-o", 50]):
        status = 0 if flags is uncommitted else 3  # the transaction is stuck
        wanted = rows("read", *source, *flags, status=status)
        assert rows("read", "-d", path, *flags, status=status) == wanted
    assert rows("txns", "-d", path, "-t", "txns") == rows("txns", *TXNS) != []
    path = archive("directory", *source, *uncommitted)
    assert rows("read", "-d", path, *uncommitted) == rows("read", *source, *uncommitted)
    assert b"aborted records" in krc("read", "-d", path, status=1).stderr


@pytest.mark.parametrize("release", sorted(Path("tests/data/releases").glob("*.tar.gz")), ids=str)
def test_files_of_releases_are_unchecked(archive, minio, tmp_path, release):
    subprocess.run(["tar", "-xf", release, "-C", tmp_path], check=True)
    wanted = rows("read", *TXNS)
    paths = [
        p.parent for p in tmp_path.rglob("krc.db") if re.match("segment|jsonl|zstd", p.parent.name)
    ]
    assert len(paths) >= 3
    for path in paths:
        uploaded = put(Prefix(minio), files_of(path))
        records = rows("read", "-d", uploaded, "-t", "txns")
        assert records == rows("read", "-d", path, "-t", "txns") != []
        assert all(record in wanted for record in records)
        is_unchecked = b"are unchecked" in krc("verify", "-d", uploaded).stdout
        assert is_unchecked == (release.name.split(".")[0] in ("b05461f", "6145e273", "a43ab9e3"))


# ---- What is fetched


def watch(proxy, monkeypatch):
    """The ranges of data that are fetched from now on."""
    fetched = []

    def answer(request):
        if request.kind == "get" and "_krc" not in request.path:
            fetched.append((request.path.split("/archive/")[1], request.headers["Range"]))
        return proxy.forward(request)

    proxy.answer = answer
    monkeypatch.setenv("AWS_ENDPOINT_URL", proxy.url)
    return fetched


@BOTH
def test_only_the_files_of_the_range(archive, cluster, proxy, tmp_path, monkeypatch, format):
    path = archive("bucket", *sixty(tmp_path, format))
    fetched = watch(proxy, monkeypatch)
    krc("topics", "-d", path)
    assert fetched == []
    for limits in (["-o", 25, "--until", 40], ["-o", f"@{TIME + 25}", "--until", f"@{TIME + 40}"]):
        assert offsets("-d", path, *limits) == [*range(25, 40)]
        assert planned(cluster, "-d", path, *limits) == 15
    assert offsets("-d", path, "-o", 39, "-c", 1) == [39]
    assert {name for name, _ in fetched} == {name_of(format, 20)}


@BOTH
def test_large_files(archive, cluster, proxy, tmp_path, monkeypatch, format):
    """Each byte is fetched once, and none is handed out before its checksum has matched."""
    dice = random.Random(1)
    records = [Record(dice.randbytes(5000).hex().encode()) for _ in range(700)]
    for name in ("t-0", "t-1"):
        log = write_log(tmp_path / "log", records, name, per_batch=10)
    path, wanted = archive("bucket", "-d", log, "--format", format), krc("read", "-d", log).stdout
    fetched = watch(proxy, monkeypatch)
    assert krc("read", "-d", path).stdout == wanted
    assert len(fetched) == len(set(fetched)) > 4
    krc("verify", "-d", path)
    assert len(fetched) == 2 * len(set(fetched))
    krc("restore", "-d", path, "-b", cluster.bootstrap, "--topic-prefix", format, "--execute")
    assert len(fetched) == 4 * len(set(fetched))
    name, value = name_of(format, 0), records[500].value
    put(path, {name: path.read(name).replace(value, value[::-1])})
    damaged = krc("read", "-d", path, "-p", 0, status=1)
    assert name.encode() in damaged.stderr
    assert wanted.startswith(damaged.stdout) and damaged.stdout.count(b"\n") > 350
    rest = krc("read", "-d", path, "-p", 0, "--skip-corrupt", status=3).stdout
    assert value[::-1] not in rest and (format == "jsonl" or rest.count(b"\n") == 690)


# ---- What is missing


def test_a_missing_file_is_lost_for_every_reader(archive, tmp_path):
    flags = ["-d", LOGS, "-t", "txns", "--format", "segment", *SMALL]
    path, intact, name = (
        archive("directory", *flags),
        archive("directory", *flags),
        f"txns-0/{78:020}.log",
    )
    put(path, {name: None})
    group = [*store_with(tmp_path / "group.db", "txns", 80), "--to-store", tmp_path / "new.db"]
    for reader in (
        run("offsets", "migrate", "-d", path, "--to-log-dir", intact, *group),
        run("replay", "-d", path, "--to", tmp_path / "copy"),
        in_c(path),
        in_python(path, "txns"),
    ):
        assert reader.returncode == 3 and name.encode() in reader.stdout + reader.stderr
    assert b"78 to" in krc("read", "-d", tmp_path / "copy", status=3).stderr
    assert offsets("-d", path, "-o", 120) == offsets(*TXNS, "-o", 120)


def test_no_group_is_moved_past_what_a_replay_left_out(archive, tmp_path):
    group = [*store_with(tmp_path / "group.db", "txns", 80), "--to-store", tmp_path / "new.db"]
    for flags in (["--key", "k31"], ["-o", 100]):
        path = archive("directory", *TXNS, *flags)
        krc("offsets", "migrate", "-d", path, "--to-log-dir", LOGS, *group, status=3)


def test_groups_in_an_archive_of_their_topic(archive):
    path = archive("bucket", *TXNS, "-t", "__consumer_offsets", "--format", "segment")
    export = ["offsets", "export", "-g", "billing", "-t", "txns", "-d"]
    assert krc(*export, path).stdout == krc(*export, LOGS).stdout != b""
    put(path, {path.names()[0]: None})
    assert b".log is missing" in krc(*export, path, status=1).stderr


def test_a_consumer_goes_on_after_ctrl_c(archive, proxy, tmp_path, monkeypatch):
    path, is_waiting, may_go_on = archive("bucket", *sixty(tmp_path, "jsonl")), Event(), Event()

    def answer(request):
        if name_of("jsonl", 20) in request.path and not is_waiting.is_set():
            is_waiting.set()
            may_go_on.wait()
        return proxy.forward(request)

    proxy.answer = answer
    monkeypatch.setenv("AWS_ENDPOINT_URL", proxy.url)
    code = f"""if True:
        import krc, signal
        signal.signal(signal.SIGINT, signal.default_int_handler)
        consumer = krc.Consumer({{"log.dirs": "{path}"}})
        consumer.assign("t", 0)
        for _ in range(2):
            try:
                for batch in consumer:
                    print(len(batch))
            except KeyboardInterrupt:
                print("interrupted")
        import pyarrow
        print(len(pyarrow.table(krc.read({{"log.dirs": "{path}"}}, "t"))))"""
    with subprocess.Popen([sys.executable, "-Bc", code], stdout=subprocess.PIPE) as python:
        try:
            assert is_waiting.wait(60)
            python.send_signal(signal.SIGINT)
            assert python.communicate(timeout=60)[0].split() == b"20 interrupted 20 20 60".split()
        finally:
            may_go_on.set()


def as_if_killed(path):
    """No checkpoints, no end markers, and a file that is not committed."""
    for file in rows("files", path):
        Path(file["path"]).write_bytes(Path(file["path"]).read_bytes()[: file["bytes"]])
    put(path, {p.name: None for p in path.glob("*checkpoint")})
    return put(path, {f"txns-0/{150:020}.log": b"torn"})


def test_a_killed_replay_has_all_its_commits(archive):
    path = archive("directory", *TXNS, "--format", "segment", "--until", 50)
    before = offsets("-d", path)
    assert offsets("-d", as_if_killed(path)) == before and len(before) > 40


def test_a_program_without_the_code_reads_or_refuses(archive):
    def segments(place="directory"):
        return archive(place, *TXNS, "--format", "segment", *SMALL)

    plain = in_c(segments(), "plain_consumer")
    assert (plain.returncode, plain.stdout) == (0, krc("read", *TXNS, *FIELDS).stdout)
    last = max(segments().glob("txns-0/*"))
    last.write_bytes(bytes(last.stat().st_size))
    holed = put(segments(), {f"txns-0/{78:020}.log": None})
    others = [segments("bucket"), segments("downloaded"), archive("directory", *TXNS)]
    for path in (holed, last.parents[1], as_if_killed(segments()), *others):
        plain = in_c(path, "plain_consumer")
        assert plain.returncode == 1 and b"krc_use_archives()" in plain.stderr, path


@BOTH
@pytest.mark.parametrize("place", PLACES)
def test_all_places_give_the_same_answers(archive, cluster, tmp_path, format, place):
    path, name = archive(place, *sixty(tmp_path, format)), name_of(format, 20)
    cold = put(tmp_path / "cold", {name: files_of(path)[name]})
    put(path, {name: None})
    assert planned(cluster, "-d", path, status=3) == 40
    assert f"{name} is missing".encode() in krc("verify", "-d", path, status=3).stdout
    assert offsets("-d", path, "-o", f"@{TIME + 25}", status=3) == [*range(40, 60)]
    assert offsets("-d", path, "--until", f"@{TIME + 25}", status=3) == [*range(20)]
    assert planned(cluster, "-d", path, "-o", f"@{TIME + 40}") == 20
    assert planned(cluster, "-d", path, "-d", cold) == 60
    flat = put(tmp_path / "flat", {Path(name).name: (cold / name).read_bytes()})
    assert offsets("-d", flat, "-d", path) == [*range(60)]
    krc("verify", "-d", path, "-d", cold)


def test_a_changed_digit_is_refused(archive, cluster, tmp_path):
    path, name = archive("directory", *sixty(tmp_path, "jsonl")), name_of("jsonl", 0)
    put(path, {name: files_of(path)[name].replace(b'"105"', b'"905"')})
    for command in (["restore", "-b", cluster.bootstrap, "--jsonl"], ["read", "-c", 6, "-d"]):
        refused = krc(*command, path, status=1)
        assert name.encode() in refused.stderr and refused.stdout == b""


@pytest.mark.parametrize("has_checksums", [True, False])
def test_a_last_segment_of_zeros(archive, cluster, tmp_path, has_checksums):
    path, name = archive("directory", *sixty(tmp_path, "segment")), name_of("segment", 40)
    put(path, {name: bytes(len(files_of(path)[name]))})
    with closing(sqlite3.connect(path / "krc.db")) as db, db:
        db.execute("UPDATE files SET checksum = NULL WHERE NOT ?", [has_checksums])
    plan = krc("restore", "-d", path, "-b", cluster.bootstrap, status=1 if has_checksums else 3)
    assert name.encode() in plan.stderr


@pytest.mark.parametrize(("format", "flag"), [("segment", "-d"), ("jsonl", "--jsonl")])
def test_without_its_manifest(archive, cluster, tmp_path, format, flag):
    path = archive("directory", *sixty(tmp_path, format))
    store = shutil.move(path / "krc.db", tmp_path)
    assert planned(cluster, flag, path) == 60
    assert run("verify", "-d", path).returncode != 0
    krc("verify", "-d", path, "-X", f"archive.store.file={store}")
    assert (
        format == "segment"
        or b"no krc.db" in run("restore", "-d", path, "-b", cluster.bootstrap).stderr
    )
    put(path, {name_of(format, 20): None, "krc.lock": None})
    plan = krc("restore", flag, path, "-b", cluster.bootstrap, status=3)
    assert re.search(b"20 to 39 .*krc.db", plan.stderr)


@BOTH
def test_a_copy_of_a_running_archive(archive, cluster, tmp_path, format):
    flags = sixty(tmp_path, format)
    running = archive("bucket", *flags, "--until", 40)
    copy = put(tmp_path / "copy", files_of(running))
    krc("replay", *flags, "--to", running)
    put(copy, running.contents())
    assert offsets("-d", copy, status=3) == [*range(40)]
    assert planned(cluster, "-d", copy, status=3) == 40
    assert name_of(format, 40).encode() in krc("verify", "-d", copy, status=3).stdout
    assert offsets("-d", put(copy, files_of(running))) == [*range(60)]


def test_no_position_passes_a_file_that_is_not_published(archive, tmp_path):
    path, name = archive("bucket", *sixty(tmp_path, "jsonl")), name_of("jsonl", 40)
    whole, flags = files_of(path), ["-d", path, "--store", tmp_path / "reader.db"]
    put(path, {min(path.names(own=True)): None, name: None})
    assert offsets(*flags, status=3) == [*range(40)]
    put(path, whole)
    assert offsets(*flags) == [*range(40, 60)]


def test_an_uploaded_store_with_its_write_ahead_log(archive, minio, tmp_path):
    flags = sixty(tmp_path, "jsonl")
    path = archive("directory", *flags, "--until", 20)
    with closing(sqlite3.connect(path / "krc.db")) as reader:  # keeps commits in the log
        reader.executescript("BEGIN; SELECT * FROM files")
        krc("replay", *flags, "--to", path)
        uploaded = put(Prefix(minio), files_of(path))
    assert offsets("-d", uploaded) == [*range(60)]
    put(uploaded, {"krc.db-wal": uploaded.read("krc.db-wal")[:5000]})
    assert offsets("-d", uploaded, status=3) == [*range(20)]


def test_lines_of_several_places_are_merged(archive, cluster, tmp_path):
    flags = sixty(tmp_path, "jsonl")
    parts = [archive("directory", *flags, "-o", at, "--until", at + 20) for at in (0, 20, 40)]
    assert offsets("-d", parts[2], "-d", parts[0], "-d", parts[1]) == [*range(60)]
    assert len(offsets("-d", parts[2], "-d", parts[0], status=3)) == 40
    put(parts[0], {"krc.db": None})
    assert planned(cluster, *(f"--jsonl={part}" for part in parts)) == 60


@BOTH
def test_histories(archive, tmp_path, format):
    flags = sixty(tmp_path, format)
    path = archive("directory", *flags)
    for count, status in ((40, 3), (50, 0)):
        write_log(tmp_path / "log", [Record(b"new")] * count, per_batch=10)
        krc("replay", *flags, "--to", path, "--new-history", status=status)
    first = krc("read", "-q", "-d", path, status=3)
    assert len(first.stdout.split()) == 60 and b"archive.history=2" in first.stderr
    now = krc("read", "-d", path, "-X", "archive.history=2")
    assert now.stdout.split() == first.stdout.split()[:40] + [b"new"] * 10
    krc("read", "-d", path, "-X", "archive.history=3", status=1)
    assert b"t-0.h2: offsets 0 to 50" in krc("verify", "-d", path).stdout
    krc("verify", "-d", put(path, {name_of(format, 40): None}), status=3)


def test_the_members_of_a_group_make_one_log(cluster, tmp_path):
    cluster.helper("create", "by-turns", 1)
    for turn, member in enumerate("aba"):
        cluster.helper("send", "by-turns", 0, 10 * turn, 10, 10)
        krc(
            "replay",
            "-b",
            cluster.bootstrap,
            "-t",
            "by-turns",
            "--to",
            tmp_path / member,
            "--join",
            "-g",
            "by-turns",
        )
    both = ["-d", tmp_path / "a", "-d", tmp_path / "b"]
    assert offsets(*both) == [*range(30)] and planned(cluster, *both) == 30
    assert offsets(*both[:2], status=3) == [*range(10), *range(20, 30)]
    krc("verify", *both)


def test_a_stretch_that_is_too_large_to_keep(archive, minio, proxy, tmp_path, monkeypatch):
    log = write_log(
        tmp_path / "log", [Record(b"%d" % i * 20000) for i in range(100, 400)], per_batch=5
    )
    path = archive("directory", "-d", log, "--format", "segment")
    with closing(sqlite3.connect(path / "krc.db")) as db, db:
        db.execute("UPDATE files SET marks = NULL")
    fetched = watch(proxy, monkeypatch)
    assert (
        krc("read", "-d", put(Prefix(minio), files_of(path))).stdout
        == krc("read", "-d", log).stdout
    )
    assert max(map(fetched.count, fetched)) == 2
