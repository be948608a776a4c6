"""Consecutive windows of time add up to the log, or a run has failed."""

import contextlib
import itertools
import json
import logging
import random
import sqlite3
import subprocess
import time
from datetime import datetime, timedelta, timezone

import krc
import krc._read
import pytest
from logs import BUILD, KRC
from logs import krc as command
from scripted import Scripted

HOUR = 3_600_000
T0 = int(time.time()) * 1000 - 100 * HOUR
WAYS = "read", "replay", "krc.replay"


class Topic:
    """One partition of scripted brokers, and a model of it."""

    def __init__(self, brokers, folder):
        self.tell, self.address = brokers.tell, brokers.address
        self.outputs = (folder / str(i) for i in itertools.count())
        self.end, self.times, self.open = 0, {}, {}
        self.tell("create t 1")
        self.retain(HOUR)

    def retain(self, ms, size=-1):
        self.tell("set t retention.ms", ms)
        self.tell("set t retention.bytes", size)

    def produce(self, ms, producer=0):
        self.tell("produce t 0", producer, ms, "k v")
        self.times[self.end] = ms
        if producer:
            self.open.setdefault(producer, []).append(self.end)
        self.end += 1

    def finish(self, producer, commits=True):
        self.tell("mark t 0", producer, int(commits))
        self.end += 1
        for offset in self.open.pop(producer):
            if not commits:
                del self.times[offset]

    def stable(self):
        return min((offsets[0] for offsets in self.open.values()), default=self.end)

    def export(self, way, start, until, meanwhile=None, to=None):
        """The offsets of a window, and whether it has warned.  It waits only for `meanwhile`."""
        to = to or next(self.outputs)
        properties = {"bootstrap.servers": self.address} | (
            {} if meanwhile else {"window.wait.ms": 0}
        )
        if way == "krc.replay":
            has_warned = replay_in_python(properties, start, until, to, meanwhile)
            return offsets_in(to), has_warned
        words = [KRC, way, "-tt", f"-o@{start}", f"--until=@{until}"]
        words += [f"-X{name}={value}" for name, value in properties.items()]
        words += ["-f%o "] if way == "read" else ["--to", to]
        pipes = dict.fromkeys(("stdout", "stderr"), subprocess.PIPE)
        with subprocess.Popen(words, text=True, **pipes) as process:
            if meanwhile:
                assert any("waiting up to" in line for line in process.stderr)
                meanwhile()
            out, self.said = process.communicate(timeout=120)
        assert process.returncode in (0, 3), self.said
        offsets = [*map(int, out.split())] if way == "read" else offsets_in(to)
        return offsets, process.returncode == 3


def offsets_in(folder, partition=0):
    paths = folder.glob(f"t-{partition}.jsonl")
    return [json.loads(line)["offset"] for p in paths for line in p.read_text().splitlines()]


def moment(ms):
    return datetime.fromtimestamp(0, timezone.utc) + timedelta(milliseconds=ms)


def replay_in_python(properties, start, until, to, meanwhile):
    def watch(record):
        if "waiting up to" in record.getMessage():
            meanwhile()

    findings, logger = krc.Findings(), logging.getLogger("krc")
    logger.setLevel(logging.INFO)
    logger.addFilter(watch)
    try:
        bounds = {"start": moment(start), "until": moment(until)}
        krc.replay(properties, "t", to=to, findings=findings, **bounds)
    except krc.errors.IncompleteError:
        return True
    finally:
        logger.removeFilter(watch)
    assert findings.verdict() == 0
    return False


@pytest.fixture
def t(tmp_path):
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        yield Topic(brokers, tmp_path)


@pytest.mark.parametrize("way", WAYS)
@pytest.mark.parametrize("commits", [True, False])
@pytest.mark.parametrize("start", [0, 2])
def test_both_bounds_are_found_after_the_wait(t, way, commits, start):
    for ms, producer in enumerate((0, 7, 0, 7, 0, 0)):
        t.produce(T0 + ms, producer)
    got = t.export(way, T0 + start, T0 + 5, lambda: t.finish(7, commits))
    assert got == ([offset for offset in t.times if start <= offset < 5], False)


def test_the_wait_outlasts_a_new_leader(t):
    def elect_and_commit():
        t.tell("lead t 0 2")
        t.finish(7)

    t.produce(T0)
    t.produce(T0, 7)
    assert t.export("read", T0, T0 + 1, elect_and_commit) == ([0, 1], False)


def test_the_wait_ends_although_backfills_keep_overlapping(t):
    t.produce(T0, 7)
    words = KRC, "read", "-qtt", "-b", t.address, f"-o@{T0}", f"--until=@{T0 + 1}", "-f%o "
    with subprocess.Popen(words, stdout=subprocess.PIPE) as run:
        for producer in itertools.takewhile(lambda _: run.poll() is None, itertools.count(7)):
            t.produce(T0, producer + 1)
            t.finish(producer)
            time.sleep(0.02)
        got = [*map(int, run.stdout.read().split())]
    assert run.returncode == 0 and got and got == [*t.times][:len(got)]


def test_the_wait_is_for_all_records_of_a_transaction(t):
    def commit_behind_another():
        t.produce(T0 + 99, 8)
        t.produce(T0, 7)
        t.finish(7)
        time.sleep(0.5)
        t.finish(8, commits=False)

    t.produce(T0, 7)
    assert t.export("read", T0, T0 + 1, commit_behind_another) == ([0, 2], False)


def test_an_end_to_come_waits_when_it_has_come(t):
    t.produce(T0, 7)
    soon = int(time.time() * 1000) + 300
    assert t.export("read", T0, soon, lambda: t.finish(7)) == ([0], False)


def test_a_transaction_that_stays_open_fails_the_run(t):
    t.produce(T0, 7)
    words = "read", "-qtt", "-b", t.address, f"-o@{T0 + 1}", f"--until=@{T0 + 2}"
    said = command(*words, "-Xwindow.wait.ms=200", text=True, status=3).stderr
    assert said.count("open transaction") == 1
    assert not command(*words, "--isolation-level=read_uncommitted", "--strict").stderr


@pytest.mark.parametrize("way", WAYS)
def test_deleted_records_fail_a_run_only_if_they_may_belong_to_the_window(t, way, tmp_path):
    for ms in range(4):
        t.produce(T0 + ms)
    assert t.export(way, T0, T0 + 2, to=tmp_path / "begun") == ([0, 1], False)
    t.tell("trim t 0 2")
    assert t.export(way, T0, T0 + 9) == ([2, 3], True)
    assert t.export(way, T0 + 3, T0 + 9) == ([3], False)
    assert t.export(way, T0, T0 + 9, to=tmp_path / "begun")[1] == (way == "read")
    for ms, size in (200 * HOUR, -1), (-1, -1), (200 * HOUR, 100):
        t.retain(ms, size)
        assert t.export(way, T0, T0 + 9) == ([2, 3], size > 0)
    t.tell("deny DescribeConfigs t")
    assert t.export(way, T0, T0 + 9) == ([2, 3], False)
    assert way == "krc.replay" or "DescribeConfigs" in t.said


@pytest.mark.parametrize("way", WAYS)
def test_a_size_limit_counts_only_if_the_log_may_have_reached_it(t, way):
    for ms in range(4):
        t.produce(T0 + ms)
    for log_start, policy, hours, size, warns in (
        (2, "delete", 200, 1 << 30, False),
        (2, "delete", 200, 141, False),
        (2, "delete", 200, 140, True),
        (2, "compact,delete", 200, 141, False),
        (2, "compact,delete", 200, 140, True),
        (2, "compact", 1, 1, False),
        (4, "compact,delete", 200, 1, False),
        (4, "delete", 1, 1001, True),
    ):
        t.tell("trim t 0", log_start)
        t.tell("set t cleanup.policy", policy)
        t.retain(hours * HOUR, size)
        assert t.export(way, T0, T0 + 9) == ([*range(log_start, 4)], warns)


@pytest.mark.parametrize("size", [-1, 1 << 20])
def test_a_quiet_trimmed_topic_has_the_whole_time_of_its_retention(t, size):
    t.produce(T0)
    t.tell("trim t 0 1")
    t.produce(int(time.time() * 1000))
    t.retain(HOUR, size)
    assert command("read", "-qett", "-b", t.address, "-o@-1h").stderr == b""
    command("read", "-qett", "-b", t.address, "-o@-61m", status=3)


def test_krc_read_fails_if_the_start_is_gone(t):
    for ms in range(4):
        t.produce(T0 + ms)
    t.tell("trim t 0 2")

    def read(**how):
        properties = {"bootstrap.servers": t.address}
        reading = krc._read.Reading(krc.read(properties, "t", start=moment(T0), **how))
        while reading.fill():
            pass
        return reading.range.accounts["t", 0].delivered

    with pytest.raises(krc.errors.IncompleteError, match="before offset 2 were deleted"):
        read()
    assert read(allow_loss=True) == 2


@pytest.mark.parametrize("way", ["read", "replay", "krc.replay"])
@pytest.mark.parametrize("form", ["segment", "jsonl"])
@pytest.mark.parametrize("has_end", [False, True])
def test_a_prune_has_deleted_the_start(t, way, form, has_end, tmp_path):
    def export(start, status):
        to = next(t.outputs)
        if way == "krc.replay":
            failure = pytest.raises(krc.errors.IncompleteError, match="were deleted")
            with failure if status else contextlib.nullcontext():
                end = {"until": moment(T0 + 3 * HOUR)} if has_end else {}
                krc.replay({"log.dirs": archive}, "t", to=to, start=moment(start), **end)
            return
        more = [f"--until=@{T0 + 3 * HOUR}"] * has_end + ["--to", to] * (way == "replay")
        command(way, "-qd", archive, f"-o@{start}", *more, status=status)

    archive = str(tmp_path / "archive")
    for hour in range(4):
        t.produce(T0 + hour * HOUR)
    command("replay", "-tt", "-b", t.address, "--to", archive, "--format", form, "--rotate=1")
    command("prune", archive, f"--before=@{T0 + HOUR + 1}", "--execute", "--force")
    export(T0 + HOUR, 3)
    export(T0 + HOUR + 1, 0)


@pytest.mark.parametrize("way", ["read", "replay"])
def test_local_records_are_read_although_the_check_needs_remote_storage(t, way):
    for ms in range(5):
        t.produce(T0 + ms)
        if ms == 1:
            t.tell("trim t 0 1")
            t.tell("tier t 0 -1")
    assert t.export(way, T0 + 3, T0 + 9) == ([3, 4], False)
    assert "cannot check whether" in t.said and t.said.count("krc: ") == 1, t.said


@pytest.mark.parametrize("way", ["read", "replay"])
def test_the_search_for_a_tail_uses_up_the_wait(t, way, tmp_path):
    t.produce(T0)
    for _ in range(6):
        t.produce(T0, 8)
        t.finish(8, commits=False)
    t.produce(T0, 7)
    words = way, "-tt", "-b", t.address, "--tail=1", "--until=@now", "-Xwindow.wait.ms=1000"
    output = ["--to", tmp_path / "out"] * (way == "replay")
    said = command(*words, *output, "--strict", status=3, text=True).stderr
    assert said.count("waiting up to") <= 1 and said.count("open transaction") <= 2, said


@pytest.mark.parametrize("seed", range(12))
def test_windows_add_up_or_warn(t, seed):
    """The log is ahead of each export by a random time.  Its timestamps ascend."""
    chance, now, log_start, windows = random.Random(seed), T0, 0, []
    for start in range(T0, T0 + 120, 10):
        until = start + 10
        while now < until or chance.random() < 0.4:
            t.produce(now, chance.choice((0, 0, 0, 7, 8)))
            now += chance.randrange(5)
            if t.open and chance.random() < 0.5:
                t.finish(chance.choice([*t.open]), chance.random() < 0.7)
        if chance.random() < 0.2:
            t.tell("trim t 0", log_start := chance.randint(log_start, t.stable()))
        may_be_hidden = t.open and t.times[t.stable()] < until
        has_older = any(at >= log_start and ms < start for at, ms in t.times.items())
        offsets, has_warned = t.export(chance.choice(WAYS), start, until)
        assert not has_warned or may_be_hidden or (log_start > 0 and not has_older)
        windows.append((start, offsets, has_warned))
    for producer in [*t.open]:
        t.finish(producer)
    for start, offsets, has_warned in windows:
        expected = [at for at, ms in t.times.items() if start <= ms < start + 10]
        assert set(offsets) <= set(expected) if has_warned else offsets == expected


@pytest.mark.parametrize("start", ["-oend", "-o@now", "-o-1", "-Xauto.offset.reset=latest"])
def test_a_continued_replay_has_all_of_an_added_partition(t, start, tmp_path):
    replay = "replay", "-tt", "-b", t.address, "--to", tmp_path / "out", start
    t.tell("grow t 2")
    command(*replay, "-p0")
    t.tell("grow t 3")
    for partition in 1, 2:
        t.tell("produce t", partition, 0, T0, "k v k v k v")
    t.produce(T0)
    command(*replay, "-p0")
    command(*replay)
    assert offsets_in(tmp_path / "out", 1) == [2] * (start == "-o-1")
    assert offsets_in(tmp_path / "out", 2) == [0, 1, 2]


@pytest.mark.parametrize("first", [[], ["--from-beginning"]])
def test_a_later_relative_start_does_not_shorten_an_added_partition(t, first, tmp_path):
    replay = "replay", "-qtt", "-b", t.address, "--to", tmp_path / "out", "--strict"
    t.produce(T0)
    command(*replay, *first)
    t.tell("grow t 2")
    t.tell("produce t 1 0", T0, "k v k v")
    assert not command(*replay, "-o@-1h").stderr
    assert offsets_in(tmp_path / "out", 1) == [0, 1]


@pytest.mark.parametrize("start", ["-oend", "-o@-1h"])
@pytest.mark.parametrize("is_killed_again", [False, True])
def test_without_a_stored_count_a_missing_partition_keeps_the_start(
    t, start, is_killed_again, tmp_path
):
    out = tmp_path / "out"
    replay = "replay", "-qtt", "-b", t.address, "--to", out, start, "--strict"
    t.tell("grow t 2")
    t.tell("produce t 1 0", T0, "k v")
    command(*replay, "-p0")
    with contextlib.closing(sqlite3.connect(out / "krc.db")) as db, db:
        assert db.execute("UPDATE offsets SET metadata = ''").rowcount == 1  # as in 0.5.0
    if is_killed_again:
        t.produce(T0)
        command(*replay, "-p0")
    assert "t-1: the output does not have" in command(*replay, status=3, text=True).stderr
    t.tell("grow t 3")
    t.tell("produce t 2 0", T0, "k v")
    assert not command(*replay).stderr
    assert (offsets_in(out, 1), offsets_in(out, 2)) == ([], [0])


@pytest.mark.parametrize("way", ["replay", "krc.replay"])
@pytest.mark.parametrize("log_start", [2, 4])
def test_a_second_try_repeats_the_finding_of_a_deleted_start(t, way, log_start, tmp_path):
    for ms in range(4):
        t.produce(T0 + ms)
    t.tell("trim t 0", log_start)
    for until, warns in (9, True), (9, True), (9, True), (20, False):
        assert t.export(way, T0, T0 + until, to=tmp_path / "out") == ([*range(log_start, 4)], warns)


@pytest.mark.parametrize("way", ["read", "replay"])
def test_a_backup_has_only_the_windows_before_its_last_run_and_in_its_history(t, way, tmp_path):
    def export(start, until, *more, status=0):
        words = way, "-d", tmp_path / "backup", "--strict", f"-o@{start}", f"--until=@{until}"
        output = ["--to", next(t.outputs)] * (way == "replay")
        return command(*words, *more, *output, status=status, text=True).stderr

    back_up = "backup", "-b", t.address, "--to", tmp_path / "backup"
    t.produce(T0)
    command(*back_up)
    later = int(time.time() * 1000) + 1
    assert "last complete run" in export(T0, later, "-q", status=3)
    assert "last complete run" in export(T0, "now") and not export(T0, "now", "-q")
    command(*back_up)
    assert not export(T0, later, "-q")
    t.tell("delete t")
    t.tell("create t 1")
    t.produce(T0 + 10)
    command(*back_up, status=None)
    assert "reaches into" not in export(T0, T0 + 10)
    assert "archive.history=2" in export(T0 + 10, T0 + 20, "-q", status=3)
    assert not export(T0 + 10, T0 + 20, "-q", "-Xarchive.history=2")


@pytest.mark.parametrize("date", ["20261231", "202612312359", "20261231235900"])
def test_a_date_without_hyphens_is_refused(t, date):
    done = command("read", "-qett", "-b", t.address, f"-o@{date}", status=2)
    assert b"use @2026-12-31" in done.stderr
