"""Restores from what is left after a disaster: brokers' disks, and dumps of other programs."""

import json
import re
import resource
import shutil
import struct
import subprocess
import uuid

import pytest
from archived import BACKUPS, TXNS, rows
from logs import TIME, Record, batch, krc, write_log


class Target:
    """Topic t of a backup, under a new name."""

    def __init__(self, cluster):
        self.servers, self.topic = ["-b", cluster.bootstrap], uuid.uuid4().hex
        self.logs = cluster.log_dirs

    def plan(self, *flags, **options):
        """Returns the number of records, and keeps the messages."""
        done = krc("restore", "-J", *self.servers, "--topic-prefix", self.topic, *flags, **options)
        self.said = done.stderr.decode()
        return sum(json.loads(line)["records"] for line in done.stdout.splitlines())

    def restore(self, *flags, **options):
        count = self.plan(*flags, "--execute", **options)
        return records_of(*self.servers, "-t", f"{self.topic}t", "-c", count)

    def codecs(self):
        folders = [path for logs in self.logs for path in logs.glob(f"{self.topic}t-0")]
        dump = krc("verify", "-d", folders[0], "--batches").stdout.decode()
        return set(re.findall(r"compresscodec: (\w+)", dump))


@pytest.fixture
def target(cluster):
    return Target(cluster)


def records_of(*flags):
    lines = rows("read", *flags, "--encoding", "base64")
    return [[line[name] for name in ("timestamp", "key", "value", "headers")] for line in lines]


# ---- Disks


def disk(path, epochs, start=0, high_watermark=0, topic_id="A", name="t-0", value=b""):
    """Has a record for each digit of `epochs`, in segments of five."""
    folder, starts = path / name, {}
    folder.mkdir(parents=True)
    (folder / f"{start:020}.log").touch()
    for offset, epoch in enumerate(map(int, epochs), start):
        data = bytearray(batch(offset, [Record(b"%d of %d%s" % (offset, epoch, value))]))
        struct.pack_into(">i", data, 12, epoch)
        with open(folder / f"{offset // 5 * 5:020}.log", "ab") as segment:
            segment.write(data)
        starts.setdefault(epoch, f"{epoch} {offset}\n")
    (folder / "leader-epoch-checkpoint").write_text(f"0\n{len(starts)}\n{''.join(starts.values())}")
    (folder / "partition.metadata").write_text(f"version: 0\ntopic_id: B{topic_id}{'A' * 20}")
    (path / "replication-offset-checkpoint").write_text(f"0\n1\nt {name[2:]} {high_watermark}\n")
    return ["-d", path]


def test_the_longest_replica_of_each_partition(target, tmp_path):
    a, b, c = (disk(tmp_path / str(n), "0" * n, high_watermark=n % 15) for n in (10, 15, 5))
    assert target.plan(*a, *b, *c, "--until", "hwm") == 10
    assert target.restore(*a, *b, *c) == records_of(*b)
    assert f"takes {b[1]}/t-0" in target.said
    disk(b[1], "0", name="t-1")
    disk(c[1], "000", name="t-1")
    assert target.plan(*c, *b, *a, "--map-topic", f"t={target.topic}") == 18


@pytest.mark.parametrize("high_watermark, status", [(3, 0), (4, 3)])
@pytest.mark.parametrize("old, new", [("00000000", "00022"), ("00011111", "00002")])
def test_a_later_epoch_beats_a_longer_log(target, tmp_path, old, new, high_watermark, status):
    old, new = disk(tmp_path / "a", old, high_watermark=high_watermark), disk(tmp_path / "b", new)
    assert target.plan(*old, *new, status=status) == 5
    assert f"offsets 3 to 7 of {old[1]}/t-0 are left out" in target.said


@pytest.mark.parametrize("harmed", "ab")
@pytest.mark.parametrize("base, keep", [(0, None), (5, None), (5, 100), (10, 100)])
def test_an_intact_replica_is_preferred(target, tmp_path, harmed, base, keep):
    disks = disk(tmp_path / "a", "0" * 15) + disk(tmp_path / "b", "0" * 15)
    segment = tmp_path / harmed / f"t-0/{base:020}.log"
    if keep is None:
        segment.unlink()
    else:
        segment.write_bytes(segment.read_bytes()[:keep])
    assert target.plan(*disks) == 15


def test_a_stale_replica_revives_nothing(target, tmp_path):
    stale = disk(tmp_path / "stale", "0" * 8)
    assert target.plan(*stale, *disk(tmp_path / "empty", "")) == 8
    assert target.plan(*stale, *disk(tmp_path / "later", "11", start=20)) == 2
    assert "offsets 0 to 7" in target.said


def test_the_leader_has_lost_its_end(target, tmp_path):
    disks = disk(tmp_path / "a", "0" * 5, high_watermark=15) + disk(tmp_path / "b", "0" * 10)
    assert target.plan(*disks, status=3) == 10


def test_logs_that_are_no_replicas(target, tmp_path):
    one = disk(tmp_path / "a", "0" * 10)
    target.plan(*one, *disk(tmp_path / "b", "0", topic_id="B"), status=1)
    assert "different topic ids" in target.said
    target.plan(*one, *disk(tmp_path / "c", "0", topic_id="B", name="t-1"), status=3)
    assert "different topic ids" in target.said
    target.plan(*one, *disk(tmp_path / "d", "000", value=b"!"), status=3)
    assert "another record at offset 2" in target.said
    target.plan(*[f"--log-dir={path}" for path in one[1].glob("t-0/*.log")], status=1)
    assert "exists twice" in target.said


@pytest.mark.three_brokers
def test_the_disks_of_real_brokers(cluster, target, tmp_path):
    """They stop at 5, 10 and 15 records: each acknowledged one is on all three."""
    cluster.helper("create", "disks", "1,2,3")
    unfinished = shutil.ignore_patterns("*.tmp")  # brokers rename them in the background
    for i, logs in enumerate(target.logs):
        cluster.helper("send", "disks", 0, 5 * i, 5, 10)
        shutil.copytree(logs / "disks-0", tmp_path / f"{i}/t-0", ignore=unfinished)
        shutil.copy(logs / "meta.properties", tmp_path / f"{i}")
    disks = [f"--log-dir={tmp_path}/{i}" for i in (1, 2, 0)]
    assert [target.plan(one) for one in disks] == [10, 15, 5]
    assert target.restore(*disks) == records_of(*target.servers, "-t", "disks", "-c", 15)


def test_copies_of_a_real_disk(target, tmp_path):
    copy = shutil.copytree(TXNS[1], tmp_path / "copy")
    segment = copy / f"txns-0/{0:020}.log"
    segment.write_bytes(segment.read_bytes()[:20000])
    assert target.plan("-d", copy, *TXNS) == target.plan(*TXNS) == 228


def test_an_archive_without_manifest_and_first_segment(target, tmp_path):
    log, path = write_log(tmp_path / "log", [Record(b"x")] * 150), tmp_path / "archive"
    krc("replay", "-d", log, "--to", path, "--format", "segment", "--rotate", 1)
    for name in ("krc.db", f"t-0/{0:020}.log"):
        (path / name).unlink()
    assert target.plan("-d", path, status=3) == 100 and "begins at offset 50" in target.said
    assert target.plan("-d", path, "-o", 50) == 100 and "has no krc.db" in target.said


# ---- Dumps


def test_a_dump_of_kcat(cluster, target, tmp_path):
    odd = [None, b"", bytes(range(256)), "ä😀\ufffd\\u0000".encode()]
    records = [Record(v, k, TIME - 5, [(b"h", k), (b"h", v), (b"", v)]) for k in odd for v in odd]
    log, old = write_log(tmp_path, [*records, Record(b"no headers")]), Target(cluster)
    old.restore("-d", log)
    dump = subprocess.check_output(["kcat", "-CJq", "-c17", *old.servers, "-t", f"{old.topic}t"])
    renamed = ["--map-topic", f"{old.topic}t={target.topic}t"]
    assert target.restore("--jsonl", "-", *renamed, input=dump) == records_of("-d", log)
    assert "member" not in target.said


def as_rpk(offset, indent=None, **members):
    line = {"topic": "t", **members, "timestamp": TIME, "partition": 0, "offset": offset}
    return json.dumps(line, indent=indent, ensure_ascii=False).encode() + b"\n"


@pytest.mark.parametrize("indent", [None, 2])
def test_dumps_of_rpk(target, tmp_path, indent):
    text, dumps = "\ufffd \\ufffd\n}\n", tmp_path / "dumps"
    dumps.mkdir()
    first = as_rpk(0, indent, value=text, headers=[{"key": "h", "value": "1"}])
    (dumps / "a.jsonl").write_bytes(b"\n" + first + as_rpk(2, indent, value=""))
    (dumps / "b.json").write_bytes(as_rpk(1, indent, key="gone"))
    (dumps / "c.json").touch()
    wanted = [Record(text.encode(), headers=[(b"h", b"1")]), Record(None, b"gone"), Record(b"")]
    assert target.restore("--jsonl", dumps) == records_of("-d", write_log(tmp_path, wanted))
    assert "dump of rpk" in target.said and "c.json is left out" in target.said
    target.plan("--jsonl", "-", input=first + first[:-3], status=1)
    assert f"standard input, line {len(first.splitlines()) + 1}:" in target.said


def test_bytes_that_rpk_has_replaced(target):
    dump = as_rpk(0, value="?").replace(b"?", b"\\ufffd") + as_rpk(1, value="text")
    target.plan("--jsonl", "-", input=dump, status=1)
    assert target.plan("--jsonl", "-", "--force", input=dump, status=3) == 2
    assert target.plan("--jsonl", "-", "-o", 1, input=dump) == 1


def test_no_member_is_dropped_silently(target):
    line = b'{"topic":"t","partition":0,"value":"","ts":1,"value":"x","headers":[%s]}\n'
    assert target.plan("--jsonl", "-", input=line % b'{"key":"","value":"","type":1}' * 30) == 30
    assert re.findall(r'member "(\w+)"', target.said) == ["ts", "value", "type"]
    target.plan("--jsonl", "-", input=krc("read", *TXNS, "-J").stdout.replace(b'{"t', b'{ "t'))
    assert "member" not in target.said


@pytest.mark.parametrize("has_manifest", [True, False])
@pytest.mark.parametrize("size, codecs", [(20_000, {"none"}), (2_000_000, {"none", "gzip"})])
def test_lines_become_batches_that_all_can_read(target, tmp_path, has_manifest, size, codecs):
    log = write_log(tmp_path / "log", [Record(b"x" * 1000)] * 600 + [Record(b"y" * size)])
    krc("replay", "-d", log, "--to", tmp_path / "lines")
    if not has_manifest:
        (tmp_path / "lines/krc.db").unlink()
    assert target.restore("--jsonl", tmp_path / "lines") == records_of("-d", log)
    assert target.codecs() == codecs


def test_the_memory_for_a_huge_line(target):
    def limit():
        resource.setrlimit(resource.RLIMIT_DATA, (8 * 60_000_000,) * 2)

    line, options = b'{"topic":"t","partition":0,"value":%s}', {"preexec_fn": limit}
    numbers, text = b"[%s0]" % (b"0," * 30_000_000), b'"%s"' % (b"0," * 30_000_000)
    for comment in (b"", b'/* " */'):
        target.plan("--jsonl", "-", input=line % (comment + numbers), status=1, **options)
        assert "line 1: the line has more than 100000 JSON values" in target.said
    assert target.plan("--jsonl", "-", input=line % text, **options) == 1


# ---- A fast clock

UNTIL = ["--until", f"@{TIME + 911}"]


@pytest.fixture
def skewed(tmp_path):
    times = [TIME + (10**7 if i == 10 else i) for i in range(1200)]
    return write_log(tmp_path / "log", [Record(b"x", timestamp=t) for t in times], per_batch=200)


@pytest.mark.parametrize("kind", ["disk", "dump", *BACKUPS])
def test_until_counts_the_earlier_records_that_it_leaves_out(target, skewed, tmp_path, kind):
    path = tmp_path / kind
    if kind == "dump":
        path.write_bytes(krc("read", "-d", skewed, "-J").stdout)
    elif kind != "disk":
        krc("replay", "-d", skewed, "--to", path, "--rotate", 1, *BACKUPS[kind].split())
    backup = {"disk": ["-d", skewed], "dump": ["--jsonl", path]}.get(kind, ["-d", path])
    assert target.plan(*backup, *UNTIL, status=3) == 10
    assert "--until leaves out 900 earlier records, because" in target.said
    for ms, count in ((10, 10), (10**8, 1200)):
        assert target.plan(*backup, "--until", f"@{TIME + ms}") == count
        assert "leaves out" not in target.said


def test_that_count_reads_only_files_with_times_on_both_sides(target, skewed, tmp_path):
    path = tmp_path / "archive"
    krc("replay", "-d", skewed, "--to", path, "--rotate", 1, "--format", "segment")
    for base in (200, 400, 600, 1000, 800):
        segment = path / f"t-0/{base:020}.log"
        segment.write_bytes(bytes(segment.stat().st_size))
        assert target.plan("-d", path, *UNTIL, status=3) == 10
        wanted = "789 earlier records, and maybe" if base == 800 else "900 earlier records, because"
        assert wanted in target.said
