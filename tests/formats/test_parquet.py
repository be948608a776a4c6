"""Four readers find in Parquet files what `krc read -J` prints.  SEED selects other records."""
import json
import os
import random
import resource
import signal
import subprocess
from datetime import datetime, timezone

import pyarrow.parquet
import pytest

from judges import JUDGES, assert_same, by_java, by_krc_read, by_pyarrow, connect, parquet_files
from logs import FIXTURES, KRC, TIME, Record, contents, krc, write_log

SEED = int(os.environ.get("SEED", 1))
PARQUET = ("--format", "parquet")
HOUR = 3_600_000
PAGE_ROWS = 16384


def some_bytes(rng, size):
    """A source of keys or values, whose kind changes now and then."""
    while True:
        nulls, distinct = rng.choice([0, 0, 0.02, 0.5, 1]), rng.choice([1, 3, 300, None, None])
        longest = rng.choice([0, size, size, size])
        known = [rng.randbytes(rng.randint(0, longest)) for _ in range(distinct or 0)]
        for _ in range(rng.choice([1, 8, 33, 1000, PAGE_ROWS])):
            value = rng.choice(known) if known else rng.randbytes(rng.randint(0, longest))
            yield None if rng.random() < nulls else value


def some_records(rng, count, size):
    keys, values, others = some_bytes(rng, 20), some_bytes(rng, size), some_bytes(rng, 9)
    names = [b"id", b"id", b"", "größe".encode(), b"\xff", b"a\xe2\x82", b"\xed\xa0\x80z", b"a\0b"]
    spread, headers = rng.choice([1, 1000, 1 << 40]), rng.choice([[0], [1], [0, 0, 0, 1, 5]])
    return [Record(next(values), next(keys),
                   -1 if rng.random() < 0.01 else TIME + i + rng.randrange(spread),
                   [(rng.choice(names), next(others)) for _ in range(rng.choice(headers))])
            for i in range(count)]


@pytest.fixture(scope="module")
def varied(tmp_path_factory):
    """Counts around the ends of packed groups, blocks of deltas and pages; each codec has some."""
    work, rng = tmp_path_factory.mktemp("varied"), random.Random(SEED)
    shapes = [(count, 40) for count in (1, 2, 7, 8, 9, 32, 33, 34, 128, 129, 130, 257)]
    shapes += [(PAGE_ROWS + more, 100) for more in (-1, 0, 1)] + [(1500, 5000)]
    logs = [some_records(rng, *shape) for shape in shapes]
    logs.append([Record(b""), Record(rng.randbytes(20 << 20), headers=[(b"h", bytes(1 << 20))]),
                 Record(None, b"", headers=[(b"%d" % i, None) for i in range(20000)])])
    # a page of nulls; and a dictionary that pays at first, and then overflows
    logs.append([Record(b"same" if i < PAGE_ROWS else rng.randbytes(500),
                        timestamp=-1 if i < PAGE_ROWS else TIME) for i in range(PAGE_ROWS + 4000)])
    rng.shuffle(logs)
    codecs = ["zstd", "gzip", "lz4", "none"]
    for i, records in enumerate(logs):
        write_log(work / "logs", records, f"{codecs[i % 4]}-{i}", rng.choice([1, 50, 700]))
    for codec in codecs:
        krc("replay", "-d", work / "logs", "-t", codec, "--to", work / codec, *PARQUET,
            "--compress", codec)
    return by_krc_read("-d", work / "logs"), parquet_files(work)


@pytest.mark.parametrize("judge", JUDGES)
def test_varied_records(varied, judge):
    assert_same(varied[0], judge(varied[1]))


def test_pages_are_found_by_their_indexes(varied):
    offset = PAGE_ROWS + 3000
    assert_same([row for row in varied[0] if row["offset"] >= offset], by_java(varied[1], offset))


def test_logs_of_real_brokers(tmp_path):
    expected = []
    for logs in sorted(FIXTURES.glob("kafka-*")):
        status = 3 if (logs / "txns-open-0").exists() else 0  # its transaction is stuck
        to = tmp_path / logs.name
        krc("replay", "-d", logs, "--to", to, *PARQUET, "--jobs", 2, status=status)
        expected += by_krc_read("-d", logs, status=status)
    for judge in JUDGES:
        assert_same(expected, judge(parquet_files(tmp_path)))


def test_metadata(tmp_path):
    logs = FIXTURES / "kafka-4.3.1"
    run = krc("replay", "-d", logs, "-t", "txns:0", "--to", tmp_path, *PARQUET, "--rotate", "2KiB",
              "--account", "json")
    whole, accounts = json.loads(run.stderr.splitlines()[-1])["partitions"][0], []
    for path in parquet_files(tmp_path):
        file, rows = pyarrow.parquet.read_metadata(path), by_pyarrow([path])
        said = {name.decode(): value.decode() for name, value in file.metadata.items()}
        accounts.append(json.loads(said["krc.account"]))
        assert said["krc.format.version"] == "1"
        assert f"topic_id: {said['krc.topic.id']}" == (
            logs / "txns-0/partition.metadata").read_text().splitlines()[1]
        assert accounts[-1]["delivered"] == len(rows)
        assert path.endswith(f"/txns/txns-0.{rows[0]['offset']:020}.parquet")
        assert int(said["krc.first.offset"]) == rows[0]["offset"]
        assert int(said["krc.last.offset"]) == rows[-1]["offset"]
        for i, name in (2, "offset"), (3, "timestamp"):
            chunk = file.row_group(0).column(i)
            assert chunk.has_column_index and chunk.has_offset_index and chunk.compression == "ZSTD"
            assert chunk.statistics.min_raw == min(row[name] for row in rows)
            assert chunk.statistics.max_raw == max(row[name] for row in rows)
    assert len(accounts) > 2
    assert [a["from"] for a in accounts[1:]] == [a["to"] for a in accounts[:-1]]
    assert sum(a["delivered"] for a in accounts) == whole["delivered"]


def test_row_groups(tmp_path):
    values = [b"%07d" % i * 10_000 for i in range(1100)]
    logs = write_log(tmp_path / "logs", [Record(value, b"key") for value in values], per_batch=5)
    (logs / "meta.properties").write_text("cluster.id=one\n")
    krc("replay", "-d", logs, "--to", tmp_path / "out", *PARQUET)
    file = pyarrow.parquet.ParquetFile(*parquet_files(tmp_path))
    assert (file.num_row_groups, file.metadata.metadata[b"krc.cluster.id"]) == (2, b"one")
    assert file.read()["value"].to_pylist() == values
    assert [row["value"] for row in by_java(parquet_files(tmp_path), 980)] == values[980:]


def test_pages_do_not_depend_on_batches(tmp_path):
    """Values get shorter, so each page has more lengths before its bytes than the last."""
    rng = random.Random(SEED)
    records = [Record(rng.randbytes(rng.randint(8, size)), b"%d" % rng.randrange(9000))
               for size in (20000, 2000, 500) for _ in range(2_000_000 // size)]
    for n in 7, 1000:
        logs = write_log(tmp_path / "logs", records, per_batch=n)
        krc("replay", "-d", logs, "--to", tmp_path / str(n), *PARQUET)
    assert contents(tmp_path / "7") == contents(tmp_path / "1000")
    file = pyarrow.parquet.ParquetFile(*parquet_files(tmp_path / "7"))
    assert file.read()["value"].to_pylist() == [record.value for record in records]


@pytest.mark.parametrize("size", [3, 7, 12, 40])
def test_only_repeats_get_a_dictionary(tmp_path, size):
    records = [Record(b"%0*d" % (size, i % 500), b"%0*d" % (size, i % 499)) for i in range(1000)]
    krc("replay", "-d", write_log(tmp_path / "logs", records), "--to", tmp_path / "out", *PARQUET)
    group = pyarrow.parquet.read_metadata(*parquet_files(tmp_path)).row_group(0)
    key, value = group.column(6), group.column(7)
    assert key.has_dictionary_page and not value.has_dictionary_page


def test_a_damaged_page_is_noticed(tmp_path):
    logs = write_log(tmp_path / "logs", [Record(b"original")])
    krc("replay", "-d", logs, "--to", tmp_path / "out", *PARQUET, "--compress", "none")
    path, = tmp_path.rglob("*.parquet")
    path.write_bytes(path.read_bytes().replace(b"original", b"0riginal"))
    with pytest.raises(OSError, match="CRC"):
        by_pyarrow([path])


@pytest.mark.parametrize("by, pattern", [("day", "dt=%Y-%m-%d"), ("hour", "dt=%Y-%m-%d/hour=%H")])
def test_each_record_is_in_the_directory_of_its_time(tmp_path, by, pattern):
    rng = random.Random(SEED)
    unusable = [-1, TIME * 1000]
    times = [TIME + rng.randrange(-5 * 8766 * HOUR, 5 * 8766 * HOUR) for _ in range(100)]
    times += [0, HOUR - 1, HOUR, 951_782_400_000, 253_402_300_799_999, *unusable]
    records = [Record(rng.randbytes(200), timestamp=TIME if i < 2000 else rng.choice(times))
               for i in range(6000)]
    logs, out = write_log(tmp_path / "logs", records), tmp_path / "out"
    krc("replay", "-d", logs, "--to", out, *PARQUET, "--partition-by", by, "--rotate", "1MB",
        preexec_fn=lambda: resource.setrlimit(resource.RLIMIT_NOFILE, (40, 40)))
    assert_same(by_krc_read("-d", logs), by_pyarrow(parquet_files(out)))
    for path in parquet_files(out):
        rows = by_pyarrow([path])
        assert rows == sorted(rows, key=lambda row: row["offset"])
        for time in {records[row["offset"]].timestamp for row in rows}:
            seconds = 0 if time in unusable else time // 1000
            directory = datetime.fromtimestamp(seconds, timezone.utc).strftime(pattern)
            assert path.endswith(f"{directory}/t-0.{rows[0]['offset']:020}.parquet")
    query = f"SELECT count(dt) FROM '{out}/t/**/*.parquet'"
    assert connect().sql(query).fetchall() == [(len(records),)]


@pytest.fixture
def busy(tmp_path):
    """A replay without its --to, and the files of an undisturbed run."""
    rng = random.Random(SEED)
    for partition in range(3):
        records = [Record(rng.randbytes(900), timestamp=TIME + i * 5000) for i in range(4000)]
        write_log(tmp_path / "logs", records, f"t-{partition}")
    replay = ["replay", "-d", tmp_path / "logs", *PARQUET, "--partition-by", "hour", "--rotate",
              "500KB"]
    krc(*replay, "--to", tmp_path / "whole")
    return replay, contents(tmp_path / "whole")


def test_bytes_depend_on_neither_kills_nor_memory_nor_shipping(tmp_path, busy):
    (replay, whole), out, shipped, kills = busy, tmp_path / "out", {}, 0
    while len(shipped) < len(whole):
        run = subprocess.Popen([KRC, *replay, "--to", out, "--jobs", str(1 + kills % 3), "-q",
                                "-X", f"spool.memory.bytes={kills % 2 * 100_000}"])
        while run.poll() is None and not parquet_files(out):
            pass
        run.kill()
        assert run.wait() in (0, -signal.SIGKILL)
        kills += 1
        visible = {f"t/{name}": data for name, data in contents(out / "t").items()}
        assert visible and not visible.keys() & shipped.keys()
        shipped |= visible
        finished = krc("files", out, "--finished", text=True).stdout.split()
        assert sorted(finished) == parquet_files(out)
        subprocess.run(["rm", "-r", out / "t"], check=True)
    krc(*replay, "--to", out)
    assert (shipped == whole, contents(out)) == (True, {})


@pytest.mark.parametrize("memory, named", [(0, b"scratch file"), (1 << 24, b".parquet.tmp")])
def test_no_room(tmp_path, busy, memory, named):
    def limit():
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (300_000, 300_000))
    (replay, whole), out = busy, tmp_path / "out"
    run = krc(*replay, "--to", out, "-X", f"spool.memory.bytes={memory}", status=1,
              preexec_fn=limit)
    assert named in run.stderr and b"File too large" in run.stderr
    krc(*replay, "--to", out)
    assert contents(out) == whole
