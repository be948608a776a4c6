"""Expired is not lost, whoever has removed the files, and whenever a prune is killed."""

import itertools
import json
import os
import random
import re
import sqlite3
import time
from contextlib import closing
from pathlib import Path

import pytest
from archived import FORMATS, PLACES, TXNS, files_of, make_archive, put, rows, run, store_with
from conftest import Prefix
from logs import FIXTURES, TIME, Record, batch, krc, write_log
from servers import BUCKET, error
from test_commits import BY_HOUR, Held, identify, killed_after, nth_request

HOUR = 3600000


def at(hour):
    return f"@{TIME + hour * HOUR}"


def log_of(directory, hours, per_batch=10):
    records = [Record(b"%d" % i, timestamp=TIME + hour * HOUR) for i, hour in enumerate(hours)]
    return write_log(directory / "log", records, per_batch=per_batch)


@pytest.fixture
def hourly(tmp_path):
    """Ten hours, each with one batch of ten records."""
    return log_of(tmp_path, [i // 10 for i in range(100)])


def grow(log, archive, ends, *flags):
    """Each run has commits of its own."""
    for end in ends:
        krc("replay", "-d", log, "--to", archive, "--until", end, *flags)


def offsets(archive, *flags, status=0):
    done = krc("read", "-d", archive, "-f", "%o\n", *flags, status=status)
    return [int(line) for line in done.stdout.split()]


def prune(archive, hour, *flags, status=0):
    return rows("prune", archive, "--before", at(hour), "--execute", *flags, status=status)


def data_of(archive):
    return sorted(name for name in files_of(archive) if name.startswith("t"))


@pytest.mark.parametrize("format, place", [*zip([*FORMATS] * 2, PLACES * 3, strict=True)])
def test_a_plan_and_then_the_prune(minio, proxy, hourly, tmp_path, format, place):
    flags = ["-d", hourly, "--rotate", 1, *FORMATS[format].split()]
    archive = make_archive(minio, tmp_path / "archive", place, *flags, "--until", 80)
    before, data = files_of(archive), data_of(archive)
    (plan,) = rows("prune", archive, "--before", at(3))
    assert (plan["files"], plan["records"], plan["lastOffset"]) == (3, 30, 29)
    assert before.items() <= files_of(archive).items()
    assert prune(archive, 3) == [plan | {"executed": True}]
    assert data_of(archive) == data[3:] and prune(archive, 3) == []
    assert [file["firstOffset"] for file in rows("files", archive)] == [*range(30, 80, 10)]
    krc("verify", "-d", archive)
    if place != "uploaded":
        prune(archive, 99)
        krc("replay", "--to", archive, *flags)
        krc("verify", "-d", archive)
    if format not in ("parquet", "raw"):
        files = rows("files", archive)
        assert offsets(archive) == [*range(files[0]["firstOffset"], files[-1]["lastOffset"] + 1)]


@pytest.mark.parametrize("flags", [[], ["--missing-only"]])
def test_a_store_does_not_grow_with_expired_files(hourly, tmp_path, flags):
    archive = tmp_path / "archive"
    for hour in 4, 8:
        grow(hourly, archive, [10 * hour + 20], "--rotate", 1)
        put(archive, dict.fromkeys(data_of(archive)[:-2] if flags else []))
        prune(archive, hour, *flags)
        with closing(sqlite3.connect(archive / "krc.db")) as db:
            assert [n for (n,) in db.execute("SELECT records FROM files")] == [10 * hour, 10, 10]
    krc("verify", "-d", archive)
    put(archive, {name: None for name in files_of(archive) if "/expired/" in name})
    assert offsets(archive, "-o", 55, status=3) == [*range(80, 100)]


def test_joined_rows_with_an_older_record_of_expiry(hourly, tmp_path):
    """As a copy has them that was made during a prune."""
    archive = tmp_path / "archive"
    grow(hourly, archive, [100], "--rotate", 1)
    prune(archive, 4)
    older = {name: data for name, data in files_of(archive).items() if "/expired/" in name}
    prune(archive, 8)
    put(archive, {name: None for name in files_of(archive) if "/expired/" in name} | older)
    assert offsets(archive, "-o", 55, status=3) == [*range(80, 100)]
    prune(archive, 8)
    assert offsets(archive) == [*range(80, 100)]


def test_a_stored_position_is_out_of_range(prefix, hourly, tmp_path):
    grow(hourly, prefix, [30, 100])
    prune(prefix, 3)
    stored = store_with(tmp_path / "store", "t", 29)
    assert offsets(prefix, *stored, "--auto-offset-reset", "none", status=1) == []
    for start in stored, ["-o", at(0)]:
        assert offsets(prefix, *start, status=3) == [*range(30, 100)]
    assert offsets(prefix, *store_with(tmp_path / "other", "t", 30)) == [*range(30, 100)]


@pytest.mark.parametrize("format", ["segment", "jsonl"])
def test_a_wrong_clock_keeps_only_its_own_file(prefix, tmp_path, format):
    log = log_of(tmp_path, [999 if i == 15 else i // 10 for i in range(60)])
    grow(log, prefix, range(10, 61, 10), "--format", format)
    prune(prefix, 4)
    kept = [*range(10, 20), *range(40, 60)]
    assert offsets(prefix) == kept and offsets(prefix, "-o", at(5)) == kept[5:]
    krc("verify", "-d", prefix)
    krc("replay", "-d", prefix, "--to", tmp_path / "copy")
    group = store_with(tmp_path / "store", "t", 25)
    to = ["--to-log-dir", log, "--to-store", tmp_path / "to"]
    assert run("offsets", "migrate", "-d", prefix, *group, *to).returncode == 3
    assert b"20 to 39: they have expired" in krc("read", "-d", prefix, "-o", 12, status=3).stderr


@pytest.mark.parametrize("format", ["segment", "jsonl"])
def test_a_position_between_kept_files_is_out_of_range(prefix, tmp_path, format):
    log = log_of(tmp_path, [999 if i == 15 else i // 10 for i in range(60)])
    grow(log, prefix, range(10, 61, 10), "--format", format)
    prune(prefix, 4)
    for policy, first in ("none", 60), ("earliest", 40), ("latest", 60), ("by_duration:P9999D", 40):
        flags = *store_with(tmp_path / policy, "t", 25), "--auto-offset-reset", policy
        assert offsets(prefix, *flags, status=1 if policy == "none" else 3) == [*range(first, 60)]


@pytest.mark.parametrize("new_id", ["B", "C"], ids=["truncated", "recreated"])
def test_a_history_that_has_wholly_expired(prefix, hourly, tmp_path, new_id):
    identify(hourly, "one", "B")
    grow(hourly, prefix, [100])
    stored = "--store", tmp_path / "store"
    offsets(prefix, *stored, "-c", 45)
    for count, status in (40, 3), (50, 0):
        identify(log_of(tmp_path, [99] * count), "one", new_id)
        krc("replay", "-d", hourly, "--to", prefix, "--new-history", status=status)
    prune(prefix, 20)
    assert offsets(prefix) == [*range(40 if new_id == "B" else 0, 50)]
    if new_id == "B":
        done = krc("read", "-d", prefix, *stored, "-c", 1, status=1)
        assert b"may be from history 1" in done.stderr and not done.stdout
    else:
        assert offsets(prefix, *stored, status=3) == [*range(50)]
    assert offsets(prefix, "-o", 45, "-X", "archive.history=2") == [*range(45, 50)]
    assert offsets(prefix, "-X", "archive.history=1") == []


@pytest.mark.parametrize("seed", range(int(os.environ.get("ROUNDS", "2"))))
def test_random_times_and_prunes(minio, proxy, tmp_path, seed):
    """Against a list of files that the test keeps."""
    dice, prefix = random.Random(seed), Prefix(minio)
    hours = [dice.randrange(30) if dice.random() < 0.08 else i // 6 for i in range(150)]
    log, files, end = log_of(tmp_path, hours, 1), [], 0
    while end < 150:
        new = range(end, end := min(150, end + dice.randrange(1, 12)))
        grow(log, prefix, [end], *(BY_HOUR if seed % 2 else ["--format", "segment"]))
        by_hour = [[i for i in new if hours[i] == hour] for hour in {hours[i] for i in new}]
        files += by_hour if seed % 2 else [new]
        hour = dice.randrange(end // 6 + 2)
        if dice.random() < 0.3:
            prune(prefix, hour)
            files = [file for file in files if any(hours[i] >= hour for i in file)]
            assert len(data_of(prefix)) == len(files)
            assert offsets(prefix) == sorted(itertools.chain(*files))
        kept = sorted(itertools.chain(*files))
        first = min((i for i in kept if hours[i] >= hour), default=end)
        done = krc("read", "-d", prefix, "-f", "%o\n", "-o", at(hour), status=None)
        may_be_short = any(hours[i] >= hour for i in {*range(end)} - {*kept})
        assert done.returncode in (0, 3 * may_be_short), done.stderr
        assert [*map(int, done.stdout.split())] == [i for i in kept if i >= first]
    prune(prefix, 99)
    assert len([name for name in prefix.names(own=True) if "/commits/" in name]) == 2


def test_killed_at_every_request(minio, proxy, prefix, hourly):
    grow(hourly, prefix, [10, 20, 30, 100])
    files = files_of(prefix)
    prune(prefix, 2)
    for n in itertools.count():
        copy = put(Prefix(minio), files)
        flags = ["--before", at(2), "--execute", "-q", "-X", "s3.connections=1"]
        status = killed_after(proxy, n, ["GET"], "prune", copy.url, *flags)
        assert offsets(copy) == [*range(20, 100)]
        prune(copy, 2)
        assert all("/expired/" in name for name in files_of(copy).keys() ^ files_of(prefix))
        if status == 0:
            break
    assert n == 8


def test_two_prunes_at_once(proxy, prefix, hourly):
    grow(hourly, prefix, [10, 20, 100])

    def come_between(request):
        if request.kind == "put":
            proxy.answer = proxy.forward
            prune(prefix, 1)
        return proxy.forward(request)

    proxy.answer = come_between
    prune(prefix, 2, status=1)
    assert offsets(prefix) == [*range(10, 100)]


def test_without_the_right_to_delete(proxy, prefix, hourly):
    grow(hourly, prefix, [10, 100])
    proxy.answer = lambda r: error(403, "AccessDenied") if r.kind == "delete" else proxy.forward(r)
    done = krc("prune", prefix, "--before", at(1), "--execute", status=1)
    assert b"s3:DeleteObject" in done.stderr and offsets(prefix) == [*range(10, 100)]


@pytest.mark.parametrize("place", ["directory", "bucket"])
def test_files_that_a_person_has_removed(minio, proxy, hourly, tmp_path, place):
    flags = ["-d", hourly, "--rotate", 1, "--format", "segment"]
    archive = make_archive(minio, tmp_path / "archive", place, *flags)
    files, data = files_of(archive), data_of(archive)
    cold = put(tmp_path / "cold", {name: files[name] for name in [*data[:2], data[6]]})
    put(archive, dict.fromkeys(files_of(cold)))
    assert offsets(archive, "-o", at(7)) == [*range(70, 100)]
    assert prune(archive, 5, "--missing-only")[0]["missing"] == 2
    assert files.keys() - files_of(archive).keys() == files_of(cold).keys()
    assert offsets(archive, status=3) == [*range(20, 60), *range(70, 100)]
    assert offsets(archive, "-d", cold) == [*range(20, 100)]


def test_a_rule_that_expires_everything_old(prefix, hourly, tmp_path):
    grow(hourly, prefix, [10, 20, 30])
    old = files_of(prefix)
    grow(hourly, prefix, [40, 50, 60])
    put(prefix, dict.fromkeys(old))
    for archive in put(tmp_path / "copy", files_of(prefix)), prefix:
        assert offsets(archive, "-o", at(3)) == offsets(archive, status=3) == [*range(30, 60)]
        assert b"lacks commit 9 of t-0" in krc("files", archive, status=3).stderr
        prune(archive, 3, "--missing-only")
        krc("verify", "-d", archive)
        krc("replay", "-d", hourly, "--to", archive, "--format", "raw", status=1)
        grow(hourly, archive, [100])
        assert offsets(archive) == [*range(30, 100)] and "_krc/settings" in files_of(archive)


def test_a_journal_that_is_begun_again_has_nothing_expired(prefix, hourly):
    grow(hourly, prefix, [50])
    prune(prefix, 99)
    put(prefix, {name: None for name in files_of(prefix) if "/commits/" in name})
    grow(hourly, prefix, [100])
    assert offsets(prefix) == [*range(100)]


def test_a_writer_that_is_suspended_until_its_number_is_free(minio, proxy, hourly):
    for n in itertools.count():
        prefix = Prefix(minio)
        grow(hourly, prefix, [10])
        first = Held(proxy, hourly, prefix, nth_request(n), "--until", "75")
        if not first.has_arrived:
            break
        for end in 20, 30:  # the suspended writer may have committed its 75 records
            done = krc("replay", "-d", hourly, "--to", prefix, "--until", end, status=None)
            assert done.returncode == 0 or b"already continues at 75" in done.stderr
        grow(hourly, prefix, [80, 90, 100])
        prune(prefix, 8)
        first.release()
        said = "" if first.run.wait(60) == 0 else first.run.stderr.read()
        assert not said or "has taken over" in said or "already continues at 100" in said
        assert prefix.offsets() == offsets(prefix) == [*range(80, 100)]
    assert n > 10


def test_the_rule_of_the_guide(prefix, hourly):
    """MinIO says of each object when it will expire."""
    guide = Path("docs/archive/prune.md").read_text()
    rules = json.loads(re.search("```json(.*?)```", guide, re.S)[1])["Rules"]
    prefix.client.put_bucket_lifecycle_configuration(
        Bucket=BUCKET, LifecycleConfiguration={"Rules": rules[:1]}
    )
    tags = re.search("-X (s3.tags=.*?)`", guide)[1]
    grow(hourly, prefix, [100], "--format", "segment", "-X", f"{tags}&by=a b")
    for name in files_of(prefix):
        assert ("Expiration" in prefix.call("head_object", name)) == name.endswith(".log")
    prefix.client.delete_bucket_lifecycle(Bucket=BUCKET)


def test_no_tombstone_goes_before_its_key(tmp_path):
    records = {0: Record(b"other"), 2: Record(b"v", b"k", TIME + 2 * HOUR), 3: Record(None, b"k")}
    data = b"".join(batch(offset, [record]) for offset, record in records.items())
    log = put(tmp_path / "log", {f"t-0/{0:020}.log": data})
    grow(log, tmp_path / "out", [4], *BY_HOUR, "-X", "log.gaps=compacted")
    assert prune(tmp_path / "out", 1, "--force") == []
    assert prune(tmp_path / "out", 3, "--force")[0]["files"] == 2


def test_markers_alone_have_no_age(prefix):
    krc("replay", *TXNS, "-p", 0, "--to", prefix, "--format", "segment", "--until", 186)
    krc("replay", *TXNS, "-p", 0, "--to", prefix, "--format", "segment")
    krc("prune", prefix, "--before", "@now", "--not-compacted", "--execute")
    assert [file["records"] for file in prefix.files()] == [0]


def test_a_wrong_clock_among_commits_that_are_gone(prefix, tmp_path):
    log = log_of(tmp_path, [0, 999, 2, 3], 1)
    grow(log, prefix, [1, 2])
    old = files_of(prefix)
    grow(log, prefix, [3, 4])
    put(prefix, dict.fromkeys(old))
    assert prune(prefix, 2, "--missing-only") == []
    prune(prefix, 2, "--missing-only", "--force")
    assert offsets(prefix) == [2, 3]


def test_traces_of_compaction(tmp_path):
    krc("replay", "-d", FIXTURES / "kafka-4.3.1", "--to", tmp_path, "--rotate", "4KiB", status=3)
    spared, forced = (
        {row["topic"] for row in rows("prune", tmp_path, "--before", "@now", *flags)}
        for flags in (["--not-compacted"], ["--force"])
    )
    assert forced - spared and all("compact" in topic for topic in forced - spared)


def test_a_backup(cluster, minio, prefix, hourly, tmp_path):
    servers = ["-b", cluster.bootstrap]
    cluster.helper("create", "aging.kept", 1, "cleanup.policy=compact", "retention.ms=-1")
    cluster.helper("create", "aging.t", 1, "retention.ms=-1")
    keyed = [Record(b"v", key=b"k", timestamp=TIME)]
    write_log(hourly, keyed, "kept-0")
    backup = [*servers, "-t", "^aging[.]", "--to", prefix, "--format", "segment", "--with-groups"]
    for end in (20, 40, 100):
        target = *servers, "--topic-prefix=aging.", "--force"  # one topic is compacted
        krc("restore", "-d", hourly, *target, "--until", end, "--execute")
        cluster.helper("commit", "tardy", "aging.t", 0, 15)
        krc("replay", *backup)
    krc("replay", *servers, "-t", "^aging[.]", "--to", tmp_path / "lake", "--format", "parquet")
    krc("replay", *servers, "-t", "aging.kept", "--to", lines := Prefix(minio))
    for plain in tmp_path / "lake", lines:
        assert b"aging.kept is spared" in krc("prune", plain, "--before", at(99)).stderr
    for flags in [tmp_path / "lake", "--before", at(99), *servers], [prefix, "--before", at(4)]:
        said = krc("prune", *flags, "--execute", "-t", "^aging").stderr.decode()
        assert "group tardy has not read" in said and "topic aging.kept is spared" in said
    restore = ["restore", "-d", prefix, *servers, "--topic-prefix", "again.", "--point"]
    assert b"expired" in krc(*restore, rows("points", prefix)[0]["id"], status=3).stderr
    assert b"group tardy" in krc(*restore, "latest", "--execute").stderr
    values = krc("read", *servers, "-t", "again.aging.t", "-e").stdout.split()
    assert values == [b"%d" % i for i in range(40, 100)]
    krc("prune", prefix, "--before", f"@{time.time_ns() // 10**6}", "--execute", "--force")
    assert len(rows("points", prefix)) == 1 and not any(f["records"] for f in prefix.files())
    krc("verify", "-d", prefix)


def test_wrong_usage(prefix, hourly):
    grow(hourly, prefix, [100])
    for flags in [], ["--before", "90"], ["--before", at(1), "--before", at(2)]:
        assert b"--before" in krc("prune", prefix, "--execute", *flags, status=2).stderr
    for flags in ["-t", "t", "-t", "u"], ["-t", "^u"], ["-p", "1"]:
        prune(prefix, 99, *flags, status=1)
    assert len(prefix.names()) == 1
