"""Reading JSON lines: from more overlapping files than krc keeps open, and from a late offset."""

import json
import random
import resource

import pytest
from logs import TIME, Record, write_log
from scene import krc

DAYS, DAY_MS = 300, 86_400_000


def few_descriptors():
    resource.setrlimit(resource.RLIMIT_NOFILE, (DAYS - 50, DAYS - 50))


def read(*source):
    return krc("read", *source, "-e", "-f", "%o %T %s\n", status=0).stdout.splitlines()


def make_lake(folder, *flags):
    """Returns the log and the lake."""
    rng = random.Random(1)
    times = [TIME + rng.randrange(DAYS) * DAY_MS for _ in range(6000)]
    values = [b"%d " % i * rng.randrange(40) for i in range(len(times))]
    records = [Record(value, None, time) for value, time in zip(values, times, strict=True)]
    log, lake = write_log(folder / "log", records), folder / "lake"
    krc("replay", "-d", log, "--to", lake, "--partition-by", "day", *flags, status=0)
    assert len(list(lake.rglob("*.jsonl*"))) >= DAYS
    return log, lake


@pytest.mark.parametrize("codec", ["none", "gzip", "zstd"])
def test_each_reader_gets_the_records_in_order(s, codec):
    log, lake = make_lake(s.folder, "--compress", codec)
    records = read("-d", log)
    assert read("-d", lake) == records
    assert read("-d", lake, "-o", 4321) == records[4321:]
    assert read("-d", lake, "--tail", 10) == records[-10:]
    krc("verify", "-d", lake, status=0)
    (lake / "krc.db").unlink()
    krc("restore", "--jsonl", lake, "-b", s.target.address, "--execute", status=0,
        preexec_fn=few_descriptors)
    assert read("-b", s.target.address, "-tt") == records


def test_a_missing_file_loses_only_its_records(tmp_path):
    log, lake = make_lake(tmp_path)
    path = sorted(lake.rglob("*.jsonl"))[100]
    lost = {json.loads(line)["offset"] for line in path.read_text().splitlines()}
    path.unlink()
    done = krc("read", "-d", lake, "-f", "%o\n", "-X", "auto.offset.reset=earliest", status=3)
    assert [*map(int, done.stdout.split())] == [i for i in range(6000) if i not in lost]


def test_damage_in_any_file_is_reported(tmp_path):
    _, lake = make_lake(tmp_path)
    for path in sorted(lake.rglob("*.jsonl"))[::50]:
        whole = path.read_bytes()
        path.write_bytes(whole[:-20] + b"X" + whole[-19:])
        assert path.name in krc("read", "-d", lake, status=1).stderr
        path.write_bytes(whole)


def make_long_file(folder, *flags):
    """Three stretches, of which the last has only a few lines.  Some offsets are filtered out."""
    records = [Record(b"%d" % i * 200, b"k" if i % 7 else None) for i in range(2845)]
    log = write_log(folder / "log", records)
    krc("replay", "-d", log, "--to", folder / "lines", "--key", "k", *flags, status=0)
    return read("-d", log, "--key", "k"), folder / "lines"


@pytest.mark.parametrize("codec", ["none", "zstd"])
def test_any_start_near_the_end(tmp_path, codec):
    records, lines = make_long_file(tmp_path, "--compress", codec)
    for start in (1, 2, 1000, *range(2760, 2846, 5), 2844):
        assert read("-d", lines, "-o", start) == [r for r in records if int(r.split()[0]) >= start]


def test_a_late_start_still_checks_the_whole_file(tmp_path):
    _, lines = make_long_file(tmp_path)
    (path,) = lines.glob("*.jsonl")
    whole = path.read_bytes()
    last_stretch = len(whole) - len(whole) % (1 << 20)
    for at, has_records in (1 << 19, False), (len(whole) - 20, True):
        path.write_bytes(whole[:at] + b"X" + whole[at + 1:])
        start = json.loads(whole[:last_stretch].splitlines()[-2])["offset"]
        done = krc("read", "-d", lines, "-o", start, status=1)
        assert "do not match their checksum" in done.stderr and bool(done.stdout) == has_records
