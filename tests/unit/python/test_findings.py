"""Makes each kind of finding, and checks that the command, C and Python agree on it.

A row is a function with the name of the kind. It prepares an input, and returns the job.
"""

import contextlib
import functools
import http.server
import json
import os
import re
import tarfile
import time
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import krc
import pytest
from findings_jobs import Job, by_c, by_command, by_python
from logs import BUILD, TIME, krc_on_terminal, write_log
from logs import Record as Value
from logs import krc as command
from scripted import Scripted
from written_logs import Log, Record, write_logs

RECORDS = [Record(f"r{i}", i) for i in range(9)]
GENERAL = {"note", "warning", "error"}  # the command has such lines of its own, as for a dry run
ROWS = {}
run = functools.partial(command, text=True, timeout=60)


class Scene:
    def __init__(self, folder, stack):
        self.folder, self.stack, self.out = folder, stack, folder / "out"
        folder.mkdir()

    def logs(self, log=None, name="logs"):
        return write_logs(self.folder / name, {"t": log or Log().add(*RECORDS)})

    def archive(self, *words, log=None):
        """Of segments, with one record in each."""
        run(
            "replay",
            "-d",
            self.logs(log),
            "--to",
            self.out,
            "--format",
            "segment",
            "--rotate",
            1,
            *words,
        )
        return self.out

    def segment(self, offset):
        return self.out / f"t-0/{offset:020}.log"

    def released(self, commit):
        with tarfile.open(f"tests/data/releases/{commit}.tar.gz") as archive:
            archive.extractall(self.folder)
        return self.folder

    def cluster(self, *faults, committed=-1):
        """tests/fault/cluster.c"""
        brokers = self.stack.enter_context(Scripted(BUILD / "tests/fault/cluster", "none", "none"))
        self.tell = brokers.tell
        self.tell("begin classic " + f"{committed},-1,;" * 4)
        for fault in faults:
            self.tell(f"spoil {fault}")
        return {"bootstrap.servers": brokers.address}

    def backup(self, cluster, topic="t", how=("--rotate", 1)):
        run(
            "replay",
            "-b",
            cluster["bootstrap.servers"],
            "-t",
            topic,
            "--to",
            self.out,
            "--format",
            "segment",
            "--with-groups",
            *how,
        )
        return self.out


def now_ms():
    return time.time_ns() // 1_000_000


def row(status):
    def add(make):
        ROWS[make.__name__.replace("_", "-")] = make, status

    return add


def reading(logs, start=krc.EARLIEST, **properties):
    return Job("read", "t", start, {"log.dirs": logs} | properties)


def checkpoint(logs, name, *lines):
    (logs / f"{name}-offset-checkpoint").write_text("\n".join(["0", str(len(lines)), *lines, ""]))


def damage(path):
    with open(path, "r+b") as file:
        file.seek(-3, os.SEEK_END)
        file.write(b"XX")


# ---- Notes and warnings


@row(0)
def note(s):
    return Job("compare", "t", s.logs(name="copy"), {"log.dirs": s.logs()})


@row(0)
def warning(s):
    s.archive()
    with open(s.segment(8), "ab") as last:
        last.write(b"not committed")
    return Job("verify", s.out)


@row(0)
def stalled(s):
    return Job("jsonl", "t", s.out, s.cluster("stall"))


@row(0)
def store_upgraded(s):
    logs = {"log.dirs": "tests/data/fixtures/kafka-4.3.1"}
    old = s.released("b05461f") / "offsets.db"
    return Job("read", "txns", krc.EARLIEST, logs | {"offset.store.file": old})


class Registry(http.server.BaseHTTPRequestHandler):
    """The schema with the id N has N strings."""

    def do_GET(self):
        found = re.match(r"/schemas/ids/(\d)(\?|$)", self.path)
        fields = [{"name": f"f{i}", "type": "string"} for i in range(int(found[1]) if found else 0)]
        schema = json.dumps({"type": "record", "name": "R", "fields": fields})
        self.send_response(200 if found else 404)
        self.end_headers()
        self.wfile.write(
            json.dumps({"schema": schema} if found else {"error_code": 40401}).encode()
        )


@row(0)
def columns_changed(s):
    registry = s.stack.enter_context(http.server.HTTPServer(("127.0.0.1", 0), Registry))
    threading.Thread(target=registry.serve_forever, args=(0.01,)).start()
    s.stack.callback(registry.shutdown)
    url = f"http://127.0.0.1:{registry.server_port}"
    old, new = Record("a", 1, prefix=b"\0\0\0\0\1\2"), Record("b", 2, prefix=b"\0\0\0\0\2\0\2")
    logs = s.logs(Log().add(old).add(new))
    run(
        "replay",
        "-d",
        s.logs(Log().add(old), "earlier"),
        "--to",
        s.out,
        "--format",
        "parquet",
        "--decode",
        "value=avro",
        "--registry",
        url,
    )
    return Job(
        "parquet",
        "t",
        s.out,
        {"log.dirs": logs, "decode.value": "avro", "schema.registry.url": url},
    )


@row(0)
def file_unchecked(s):
    return Job("verify", s.released("a43ab9e3") / "finished/jsonl")


@row(0)
def offsets_purged(s):
    cluster = s.cluster("repartition")
    s.backup(cluster, "t-repartition", ())
    s.tell("spoil purged")
    return Job("backup", "t-repartition", s.out, cluster)


@row(0)
def target_differs(s):
    return Job("restore", s.logs(), "topic-prefix=r", s.cluster())


@row(0)
def group_offset(s):
    return Job("prune", s.backup(s.cluster(committed=0)), now_ms())


@row(0)
def files_spared(s):
    log = Log().add(*RECORDS)
    log.entries[2] = None
    return Job("prune", s.archive(log=log), now_ms())


@row(0)
def repair_step(s):
    with min(s.archive().glob("*/*.log")).open("ab") as file:
        file.write(b"more")
    return Job("repair", s.out)


# ---- Doubts


@row(0)
def archive_unproven(s):
    s.archive("--store", s.folder / "apart.db")
    (s.folder / "apart.db").unlink()
    return reading(s.out)


@row(3)
def no_point(s):
    return Job("backup", "t", s.out, s.cluster("hidden-groups"))


@row(0)
def restore_unproven(s):
    return Job("restore", s.released("a43ab9e3") / "backup", "topic-prefix=r", s.cluster())


@row(0)
def offset_unproven(s):
    (s.folder / "offsets.csv").write_text("t,0,2\n")
    copy = s.logs(Log().add(Record("older", -5), *RECORDS), "copy")
    return Job("translate", s.folder / "offsets.csv", copy, {"log.dirs": s.logs()})


@row(0)
def gap_unproven(s):
    return Job("jsonl", "t", s.out, s.cluster("hidden-gap"))


@row(0)
def start_unproven(s):
    brokers = s.stack.enter_context(Scripted(BUILD / "tests/backup/cluster"))
    brokers.tell("create t 1")
    brokers.tell("deny DescribeConfigs t")
    for later_ms in 0, 5:
        brokers.tell("produce t 0 0", TIME + later_ms, "k v")
    brokers.tell("trim t 0 1")
    return Job("moment", "t", TIME, {"bootstrap.servers": brokers.address})


# ---- Evidence


@row(3)
def offsets_lost(s):
    log = Log().add(*RECORDS)
    log.entries[4] = None
    checkpoint(logs := s.logs(log), "cleaner")
    return reading(logs, **{"log.gaps": "lost"})


@row(3)
def offsets_skipped(s):
    logs = s.logs()
    with open(logs / f"t-0/{0:020}.log", "r+b") as log:
        log.seek(67)
        log.write(b"X")
    return reading(logs, **{"skip.corrupt.batches": "true"})


@row(3)
def offset_reset(s):
    return reading(s.logs(Log(start=3).add(*RECORDS)), 1)


@row(3)
def history_changed(s):
    disks = [s.logs(name=name) for name in ("one", "two")]
    for disk, topic_id in zip(disks, ("A" * 21 + "Q", "B" * 21 + "Q"), strict=True):
        (disk / "t-0/partition.metadata").write_text(f"version: 0\ntopic_id: {topic_id}")
    (disks[1] / "t-0").rename(disks[0] / "t-1")
    return Job("restore", disks[0], "topic-prefix=r", s.cluster())


@row(3)
def transaction_misjudged(s):
    return Job("jsonl", "t", s.out, s.cluster("aborted-lists") | {"max.partition.fetch.bytes": 1})


@row(3)
def end_not_reached(s):
    return Job("jsonl", "t", s.out, s.cluster("hidden-end") | {"fetch.max.wait.ms": 10})


@row(3)
def left_out(s):
    logs = s.logs(Log([Record("open", 0, "committed"), *RECORDS]))  # without its marker
    return Job("restore", logs, "topic-prefix=r", s.cluster())


@row(3)
def log_unproven(s):
    checkpoint(logs := s.logs(), "replication", "t 0 12")
    return Job("jsonl", "t", s.out, {"log.dirs": logs})


@row(3)
def window_unproven(s):
    brokers = s.stack.enter_context(Scripted(BUILD / "tests/backup/cluster"))
    brokers.tell("create t 1")
    brokers.tell("set t retention.ms 3600000")
    brokers.tell("set t retention.bytes -1")
    for later_ms in 0, 5:
        brokers.tell("produce t 0 0", TIME + later_ms, "k v")
    brokers.tell("trim t 0 1")
    return Job("moment", "t", TIME, {"bootstrap.servers": brokers.address})


@row(3)
def null_fields(s):
    (s.folder / "value.avsc").write_text('"double"')
    return Job(
        "parquet", "t", s.out, {"log.dirs": s.logs(), "decode.value": f"avro:{s.folder}/value.avsc"}
    )


@row(3)
def values_wrong(s):
    (s.folder / "value.json").write_text('{"properties": {"a": {"type": "integer"}}}')
    logs = write_log(s.folder / "logs", [Value(b'{"a": 1, "b": 2}')])
    return Job(
        "parquet", "t", s.out, {"log.dirs": logs, "decode.value": f"json:{s.folder}/value.json"}
    )


@row(3)
def partition_missing(s):
    logs = s.logs()
    for name in "replication", "recovery-point":
        checkpoint(logs, name, "t 0 9", "t 1 9")
    (logs / ".kafka_cleanshutdown").touch()
    return Job("jsonl", "t", s.out, {"log.dirs": logs})


@row(3)
def file_missing(s):
    s.archive()
    s.segment(3).unlink()
    return Job("verify", s.out)


@row(3)
def manifest_outdated(s):
    s.archive("--until", 4)
    old = (s.out / "krc.db").read_bytes()
    run("replay", "-d", s.folder / "logs", "--to", s.out, "--format", "segment", "--rotate", 1)
    (s.out / "krc.db").write_bytes(old)
    return Job("verify", s.out)


@row(3)
def not_consistent(s):
    s.backup(s.cluster())
    return Job("restore", s.out, "until=8", s.cluster("repartition"))  # which frees the name


@row(3)
def point_damaged(s):
    damage(
        next(path for path in s.backup(s.cluster()).glob("_krc/points/*/**/*") if path.is_file())
    )
    return Job("points", s.out)


@row(3)
def run_failed(s):
    address = s.cluster()["bootstrap.servers"]
    run("backup", "-b", address, "--to", s.out, "-t", "t", "-t", "u", status=1)
    return Job("status", s.out, 3_600_000)


@row(3)
def backup_stale(s):
    s.archive()
    return Job("status", s.out, 1000)


@row(3)
def groups_missing(s):
    return Job("backup", "t", s.out, s.cluster("hidden-groups"))


@row(3)
def settings_missing(s):
    return Job("backup", "t", s.out, s.cluster("hidden-settings"))


@row(3)
def target_weaker(s):
    source, target = (
        s.stack.enter_context(Scripted(BUILD / "tests/backup/cluster")) for _ in range(2)
    )
    source.tell("create t 1")
    source.tell("produce t 0 0", now_ms(), "k v")
    run("backup", "-b", source.address, "--to", s.out)
    target.tell("create t 1")
    run("restore", "-d", s.out, "-b", target.address, "--execute")
    target.tell("set t cleanup.policy compact")
    return Job("restore", s.out, "map-topic=t=t", {"bootstrap.servers": target.address})


@row(3)
def policy_unknown(s):
    logs = write_log(s.folder / "logs", [Value(b"v", b"k")] * 2, per_batch=1)
    run("replay", "-d", logs, "--to", s.out, "--rotate", 1)
    return Job("prune", s.out, now_ms())


@row(3)
def records_differ(s):
    return Job("compare", "t", s.logs(Log().add(*RECORDS[::2]), "copy"), {"log.dirs": s.logs()})


@row(3)
def offset_unsafe(s):
    (s.folder / "offsets.csv").write_text("t,0,2\n")
    copy = s.logs(Log().add(*RECORDS[:4], *RECORDS[6:]), "copy")
    return Job("translate", s.folder / "offsets.csv", copy, {"log.dirs": s.logs()})


# ---- Failures


@row(1)
def file_damaged(s):
    s.archive()
    damage(s.segment(3))
    return Job("verify", s.out)


@row(1)
def target_refuses(s):
    return Job("restore", s.logs(), "until=5", s.cluster())


@row(1)
def error(s):
    return Job("files", s.folder / "nothing")


# ---- The table


def kinds():
    """name -> severity"""
    parts = re.findall(r"^(\w+): exit.*\n((?:  .*\n)+)", run("help", "findings").stdout, re.M)
    return {name: severity for severity, names in parts for name in names.split()}


def test_each_kind_has_a_row():
    assert list(ROWS) == list(kinds())


def results_of(name, folder, **more):
    def result_of(way):
        with contextlib.ExitStack() as stack:
            job = ROWS[name][0](Scene(folder / way.__name__, stack))
            job.properties |= more
            names, status = way(job)
        return names - (GENERAL - {name}), status

    with ThreadPoolExecutor(3) as pool:  # some rows wait for seconds
        return list(pool.map(result_of, (by_command, by_c, by_python)))


@pytest.mark.parametrize("name", ROWS)
def test_all_three_agree(name, tmp_path):
    command, c, python = results_of(name, tmp_path)
    assert name in command[0] and command[1] == ROWS[name][1]
    assert command == c == python
    assert run("help", name).stdout.startswith(f"{name} ({kinds()[name]}: ")


@pytest.mark.parametrize(
    "name", [name for name, severity in kinds().items() if severity == "unproven"]
)
def test_strict_counts_a_doubt(name, tmp_path):
    assert [status for _, status in results_of(name, tmp_path, strict="true")] == [3, 3, 3]


# ---- What a finding says, and how it is printed


@pytest.fixture
def scene(tmp_path):
    with contextlib.ExitStack() as stack:
        yield Scene(tmp_path / "scene", stack)


def test_the_place_of_a_missing_file(scene):
    ROWS["file-missing"][0](scene)
    place = {"topic": "t", "partition": 0, "from": 3, "to": 4, "file": str(scene.segment(3))}
    line = json.loads(run("verify", "-d", scene.out, "-J", status=3).stdout)
    assert line == place | {
        "finding": "file-missing",
        "severity": "incomplete",
        "message": line["message"],
    }
    krc.verify_archive(scene.out, findings=(findings := krc.Findings()))
    assert [(one.from_offset, one.to_offset, one.file, one.message) for one in findings] == [
        (3, 4, place["file"], line["message"])
    ]
    log = run("read", "-d", scene.out, "-q", "--log-format", "json", status=3).stderr
    lines = [json.loads(line) for line in log.splitlines()]
    assert [one["file"] for one in lines if one.get("finding") == "file-missing"] == [place["file"]]


@pytest.mark.parametrize(
    "name", ["what is missing", "a\tb is truncated", "x" * 160, "/".join(["y" * 200] * 2)]
)
def test_a_reader_names_a_missing_file_with_an_awkward_path(scene, name):
    scene.out = scene.folder / name
    scene.out.parent.mkdir(exist_ok=True)
    ROWS["file-missing"][0](scene)
    log = run("read", "-d", scene.out, "-q", "--log-format", "json", status=3).stderr
    files = [json.loads(line).get("file") for line in log.splitlines()]
    assert list(filter(None, files)) == [str(scene.segment(3))]


def test_only_what_was_asked_for_counts(scene):
    logs = write_logs(scene.folder / "logs", {topic: Log().add(*RECORDS) for topic in "tu"})
    run("replay", "-d", logs, "--to", scene.out, "--format", "segment", "--rotate", 1)
    scene.segment(3).unlink()
    for words in ("files", scene.out), ("verify", "-d", scene.out), ("read", "-d", scene.out):
        run(*words, "-t", "u")
        run(*words, "-t", "t", status=3)
    run("read", "-d", scene.out, "-t", "t", "-o", 4)


def test_an_absent_partition_is_an_event_in_python(scene):
    job, events = ROWS["partition-missing"][0](scene), []
    with pytest.raises(krc.errors.IncompleteError, match="no directory for t-1"):
        krc.replay(job.properties, "t", to=scene.out, on_event=events.append)
    assert [
        (one.topic, one.partition, one.to_offset)
        for one in events
        if one.type is krc.EventType.INCOMPLETE
    ] == [("t", 1, 9)]


def test_a_migration_of_all_groups_knows_that_some_may_be_hidden(scene):
    findings = krc.Findings()
    with krc.Admin(scene.cluster("hidden-groups", committed=4), findings=findings) as admin:
        offsets = admin.fetch_offsets()
        how = {"map_topic": {"t": "copy", "copy": "t"}, "same_offsets": True, "force": True}
        assert admin.plan_migration(admin, list(offsets), **how).is_complete
        assert not admin.plan_migration(admin, offsets, **how).is_complete
    assert findings.count("groups-missing") == 1


@pytest.mark.skipif(not Path("/dev/full").exists(), reason="no /dev/full")
@pytest.mark.parametrize("verb", ["files", "points", "prune"])
def test_a_full_output_fails(verb, scene):
    scene.backup(scene.cluster())
    with open("/dev/full", "w") as full:
        before = ["--before", f"@{now_ms()}"] * (verb == "prune")
        done = run(verb, scene.out, *before, status=1, stdout=full)
    assert "cannot write to standard output" in done.stderr


def test_a_format_that_means_json_is_refused(scene):
    done = run("read", "-q", "-d", scene.logs(), "--format", "json", status=2)
    assert done.stdout == "" and "use -J" in done.stderr


def test_a_prune_keeps_the_points_of_an_outdated_manifest(scene):
    cluster = scene.cluster()
    old = (scene.backup(cluster) / "krc.db").read_bytes()
    scene.tell("spoil grown")
    (scene.backup(cluster) / "krc.db").write_bytes(old)
    points = krc.list_points(scene.out)
    done = run("prune", scene.out, "--before", f"@{now_ms()}", "--execute")
    assert "no restore point expires" in done.stderr
    assert len(points) == 2 and krc.list_points(scene.out) == points


def test_a_dry_run_is_no_warning(scene):
    cluster = scene.cluster()
    words = "-d", scene.backup(cluster), "-b", cluster["bootstrap.servers"], "--topic-prefix", "r"
    last = run("restore", *words, "-q", "--log-format", "json").stderr.splitlines()[-1]
    assert "dry run" in last and json.loads(last)["severity"] == "note"


def test_a_mistyped_finding():
    assert "krc help findings" in run("help", "file_missing", status=2).stderr


def on_terminal(*words):
    return [line.rpartition("\x1b[K")[2] for line in krc_on_terminal(*words).split("\r\n")[:-1]]


def test_a_summary_counts_one_record_in_the_singular(scene):
    logs = write_logs(scene.folder / "logs", {"t": Log().add(RECORDS[0])})
    assert "checked 1 record in 1 partition;" in on_terminal("verify", "-d", logs)[-1]


def test_a_terminal_gets_a_summary_and_the_verdict(scene):
    logs = write_logs(scene.folder / "logs", {f"t{i}": Log().add(*RECORDS[:3]) for i in range(30)})
    run("replay", "-d", logs, "--to", scene.out, "--format", "segment", "--rotate", 1)
    assert on_terminal("verify", "-d", scene.out) == [
        "krc: complete: checked 90 records in 30 partitions; nothing is missing"
    ]
    for segment in scene.out.glob("*/*1.log"):
        segment.unlink()
    lines = on_terminal("verify", "-d", scene.out)
    assert [line.split(":")[0] for line in lines[:5]] == ["missing"] * 5
    assert lines[5:] == [
        "krc: 25 more of the kind file-missing; --log-level debug shows all",
        "krc: incomplete: checked 60 records in 30 partitions; found 30 file-missing "
        "(see krc help file-missing)",
    ]
    assert run("verify", "-d", scene.out, status=3).stdout.count("missing: t") == 30


def test_metrics_count_by_kind(scene):
    job = ROWS["offset-reset"][0](scene)
    metrics = scene.folder / "reader.prom"
    run("read", "-d", job.properties["log.dirs"], "-o", 1, "--metrics-file", metrics, status=3)
    samples = re.findall(
        r'^krc_findings_total{.*finding="(.*?)".*} (\d+)$', metrics.read_text(), re.M
    )
    assert {name: count for name, count in samples if name != "note"} == {
        name: str(int(name == "offset-reset")) for name in kinds() if name != "note"
    }
