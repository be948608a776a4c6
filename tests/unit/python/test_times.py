"""Each caller turns a time into the offset that a plain scan finds, in each kind of source."""
import contextlib
import json
import random
import time

import logs
import pytest
from logs import TIME
from timed_logs import Log, backfill, random_log

import krc

UNCOMMITTED = "--isolation-level", "read_uncommitted"
ARCHIVES = {"lines": ("--rotate", 1500), "segments": ("--format", "segment", "--rotate", 700),
            "all-segments": ("--format", "segment", "--rotate", 700, *UNCOMMITTED)}


def sources_of(log, brokers, directory, archives=ARCHIVES):
    """Small fetches make a search take several."""
    brokers.tell("create t 1")
    brokers.tell("load t 0", log.write(directory / "log"), log.end)
    for name in archives:
        run({"log.dirs": directory / "log"}, "replay", "--to", directory / name, *ARCHIVES[name],
            status=(0, 3) if is_blocked(log) else 0)
    return {"cluster": {"bootstrap.servers": brokers.address, "max.partition.fetch.bytes": 1024,
                        "window.wait.ms": 0},
            **{name: {"log.dirs": directory / name} for name in ("log", *archives)}}


def run(source, *words, status=0):
    flags = [f"-X{name}={value}" for name, value in source.items()]
    allowed = status if isinstance(status, tuple) else (status,)
    done = logs.krc(*words, "-t", "t", *flags, text=True, status=None)
    assert done.returncode in allowed, done.stderr
    return done


def is_blocked(log):
    """A run may then end incomplete, at the open transaction."""
    return log.visible_end() < log.end


def read(source, *words, status=0):
    return [int(line) for line in run(source, "read", "-ef", "%o\n", *words,
                                      status=status).stdout.split()]


def consume(consumer, **bounds):
    consumer.assign("t", 0, **bounds)
    offsets = [record.offset for batch in consumer for record in batch]
    consumer.unassign("t", 0)
    return offsets


@pytest.mark.parametrize("seed", range(8))
def test_consumers_agree_with_a_scan(seed, brokers, tmp_path):
    log, draw, committed = random_log(seed), random.Random(seed), seed % 4 != 3
    level = {} if committed else {"isolation.level": "read_uncommitted"}
    sources = sources_of(log, brokers, tmp_path, ARCHIVES if committed else ["all-segments"])
    for name, source in sources.items():
        accepted = [krc.errors.IncompleteError] * (committed and is_blocked(log))
        with contextlib.suppress(*accepted), krc.Consumer(source | level) as consumer:
            consumer.partitions("t")
            for moment in (TIME - 99, *draw.sample(range(TIME, TIME + 420), 10), TIME + 5000):
                first, found = log.first_at(moment, committed), consumer.offset_for_time(
                    "t", 0, moment)
                assert not log.between(*sorted([found, first]), committed), (name, moment)
                assert name in ARCHIVES or found == log.offset_for(moment, committed), name
                start = draw.choice([0, draw.randrange(log.visible_end())])
                assert consume(consumer, start=start, until=krc.until_time(moment)) \
                    == log.between(start, first, committed), (name, moment, start)


@pytest.mark.parametrize("log", [backfill(), random_log(5), random_log(9)])
def test_commands_agree_with_a_scan(log, brokers, tmp_path):
    start, until = TIME + 180, TIME + 240
    wanted = log.between(log.first_at(start), log.first_at(until))
    rest = log.between(log.first_at(start), log.end)
    bounds = "-o", f"@{start}", "--until", f"@{until}"
    status = (0, 3) if is_blocked(log) else 0
    for name, source in sources_of(log, brokers, tmp_path).items():
        store, output = ("--store", tmp_path / f"{name}.db", "-g", "g"), tmp_path / f"{name}.out"
        assert wanted and read(source, *bounds, status=status) == wanted, name
        run(source, "replay", *bounds, "--strict", "--to", output, status=status)
        assert read({"log.dirs": output}) == wanted, name
        found = json.loads(run(source, "offsets", "at", f"@{start}", "-J").stdout)["offset"]
        assert log.between(found, log.end) == rest, name
        read(source, *store, "-c1")
        run(source, "offsets", "reset", *store, "--to-datetime", "2023-11-14T22:13:20.180Z",
            "--execute")
        assert read(source, *store, status=status) == rest, name


def test_a_restore_of_a_range(brokers, tmp_path):
    backfill().write(tmp_path)
    logs.krc("restore", "-d", tmp_path, "-b", brokers.address, "-o", f"@{TIME + 180}", "--until",
             f"@{TIME + 240}", "--execute", "--force")
    assert len(read({"bootstrap.servers": brokers.address})) == 60


def test_a_migration_into_a_backfill(brokers, tmp_path):
    source, copy = Log(), backfill()
    source.append([logs.Record(b"lost" if 245 < i < 255 else b"v", None, TIME + i)
                   for i in range(300)], "committed", 0, 0)
    source.write(tmp_path / "source")
    with krc.Admin({"log.dirs": tmp_path / "source"}) as old, \
            krc.Admin(sources_of(copy, brokers, tmp_path, ())["cluster"]) as new:
        offsets = krc.Offsets.from_text("g,t,0,250\n")
        change, = old.plan_migration(new, offsets, window_ms=10)
        assert change.new_offset == copy.first_at(TIME + 246)


def test_a_reset_by_duration(brokers, tmp_path):
    log, now = Log(), int(time.time() * 1000)
    for hours in 9, 7, 5, 3, 1:
        log.produce([now - hours * 3_600_000], producer=1)
        log.mark(1, now)
    for name, source in sources_of(log, brokers, tmp_path).items():
        assert read(source, "--store", tmp_path / f"{name}.db", "--auto-offset-reset",
                    "by_duration:PT4H") == [6, 8], name


def test_offsets_at_looks_into_an_open_transaction(brokers, tmp_path):
    log = Log()
    log.produce([TIME, TIME + 1, TIME + 2], producer=1)
    for source in sources_of(log, brokers, tmp_path, ()).values():
        assert json.loads(run(source, "offsets", "at", f"@{TIME + 2}", "-J").stdout)["offset"] == 2


def test_a_range_includes_the_lost_offsets_that_its_search_meets(brokers, tmp_path):
    log = Log()
    log.mark(1, TIME + 1000)
    log.produce([TIME, TIME])
    log.end += 10
    log.produce([TIME + 1, TIME + 9])
    for source in sources_of(log, brokers, tmp_path, ()).values():
        assert read(source, "-o", f"@{TIME + 5}", status=3) == [13, 14]
        assert read(source, "--until", f"@{TIME + 5}", status=3) == [1, 2, 13]
        assert read(source, "-o", f"@{TIME + 5}", "-Xlog.gaps=compacted") == [14]
    brokers.tell("set t cleanup.policy compact")
    assert read({"bootstrap.servers": brokers.address}, "-o", f"@{TIME + 5}") == [14]
