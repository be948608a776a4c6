"""krc offsets translate and Admin.translate_offsets, with what Spark and Kafka Connect have written
(tests/data/spark). The records of both logs say which offsets are right."""

import functools
import json
import os
import re
import shutil
import struct
import zlib
from pathlib import Path

import krc
import pytest
from logs import krc as command
from written_logs import Log, Record, write_logs

DATA = Path("tests/data/spark")
SOURCE, COPY = DATA / "source", DATA / "copy"
SIDES = "-d", SOURCE, "--to-log-dir", COPY
MIRRORED = *SIDES, "--topic-prefix", "old."


def run(*words, text=b"", status=0):
    done = command(*words, input=text, status=status, timeout=60)
    return done.stdout.decode(), done.stderr.decode()


def translate(path, *words, **how):
    return run("offsets", "translate", "--from-file", path, *words, **how)


@functools.cache
def records(logs, topic, partition):
    lines = run("read", "-d", logs, "-t", f"{topic}:{partition}", "-f", r"%o %k %s\n")[0]
    return {line.split(" ", 1)[1]: int(line.split()[0]) for line in lines.splitlines()}


def moved(offset, partition=0, topic="old.orders"):
    record = next(r for r, at in records(SOURCE, "orders", partition).items() if at >= offset)
    return records(COPY, topic, partition)[record]


def tree(root):
    return {str(p.relative_to(root)): p.read_bytes() for p in root.rglob("*") if p.is_file()}


def sums_of(name):
    return str(Path(name).with_name(f".{Path(name).name}.crc"))


def checksums(data):
    sums = (zlib.crc32(data[at : at + 512]) for at in range(0, len(data), 512))
    return b"crc\0" + b"".join(struct.pack(">I", word) for word in (512, *sums))


def translated(root, topic="old.orders"):
    def source(match):
        offsets = {p: moved(at, int(p), topic) for p, at in json.loads(match[1]).items()}
        return json.dumps({topic: offsets}, separators=(",", ":")).encode()

    files = tree(root)
    for name in [name for name in files if re.fullmatch(r"offsets/\d+|sources/\d/0", name)]:
        files[name] = re.sub(rb'{"orders":({.*})}', source, files[name])
        if sums_of(name) in files:
            files[sums_of(name)] = checksums(files[name])
    return files


def edit(root, name, pattern, new):
    (root / name).write_bytes(re.sub(pattern, new, (root / name).read_bytes(), count=1))
    (root / sums_of(name)).unlink(missing_ok=True)


@pytest.fixture
def checkpoint(tmp_path):
    return shutil.copytree(DATA / "planned", tmp_path / "in")


@pytest.fixture
def out(tmp_path):
    return tmp_path / "out"


@pytest.fixture
def admins():
    with krc.Admin({"log.dirs": SOURCE}) as old, krc.Admin({"log.dirs": COPY}) as new:
        yield old, new


# ---- Files

ENTRY = '{"partition":{"kafka_partition":%d,"kafka_topic":"@T"},"offset":%s}'
FORMS = [
    '{"@T":{"0":@O,"1":-1,"2":-2}}',
    "// start\r\n{ '@T' /* 40 */ : { '0': '@O', }, }\r\n",
    '{"offsets":[' + ENTRY % (0, '{"kafka_offset":@O}') + "," + ENTRY % (1, "null") + "]}",
    '{ // start\n"@T": {0: @O}}',
    "@T,0,@O\n\n",
    'a,@T,0,@O\nb, "@T" ,0,"@O"',
    "# orders 40\njob;topic;partition;offset;note\nä;@T;0;@O;40\nb;@T;0;@O;orders\n",
    "GROUP TOPIC PARTITION CURRENT-OFFSET\ng  @T  0  @O\ng  @T  1  -\n",
    '{"topics":[{"partitions":[{"offset":@O,"partition":0,"metadata":"40"}],"topic":"@T"}]}',
    " topic | partition | offset\n-------+-----------+-------\n @T | 0 | @O\n(1 row)\n\n",
    "topic|partition|offset\r\n@T|0|@O\r\n(12 rows)\r\n",
    "topic,kafka_partition,offset\n@T,0,@O\n",
    "KAFKA_TOPIC,KAFKA_PARTITION,KAFKA_OFFSET\n@T,0,@O\n",
    "topic,partition,kafka_offset,offset\n@T,0,7,@O\n",
    '{"kafka_topic":"@T","kafka_partition":0,"kafka_offset":@O}',
]


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-32"])
@pytest.mark.parametrize("form", FORMS)
def test_only_offsets_and_names_change(form, encoding):
    text = form.replace("@T", "orders").replace("@O", "40").encode(encoding)
    assert moved(40) != 40
    wanted = form.replace("@T", "old.orders").replace("@O", str(moved(40)))
    assert translate("-", *MIRRORED, "-q", text=text) == (wanted, "")


def test_connect(out):
    wanted = json.loads((DATA / "connect.json").read_text())
    for entry in wanted["offsets"]:
        offset, partition = entry["offset"], entry["partition"]["kafka_partition"]
        offset["kafka_offset"] = moved(offset["kafka_offset"], partition, "orders")
    printed, verdicts = translate(DATA / "connect.json", *SIDES, "--to-file", out, "-J")
    assert (printed, json.loads(out.read_text())) == ("", wanted)
    assert [json.loads(line)["verdict"] for line in verdicts.splitlines()] == ["exact"] * 2
    assert "exists already" in translate(out, *SIDES, "--to-file", out, status=1)[1]


def test_mirror_maker_keeps_the_last_copied_offset(tmp_path):
    def document(offset):
        partition = {"cluster": "x", "partition": 0, "topic": "orders"}
        return {"offsets": [{"partition": partition, "offset": offset}]}

    def translated_offset(offset, *sides, status=0):
        return translate("-", *sides, text=json.dumps(document(offset)).encode(), status=status)

    wanted = document({"offset": moved(40, 0, "orders") - 1})
    assert json.loads(translated_offset({"offset": 39}, *SIDES)[0]) == wanted
    assert "MirrorMaker" in translated_offset(7, *SIDES, status=1)[1]
    a, b = Record("a", 1), Record("b", 2)
    later = ("-d", write_logs(tmp_path / "old", {"orders": Log().add(a, b)}),
             "--to-log-dir", write_logs(tmp_path / "new", {"orders": Log().add(b)}))
    assert json.loads(translated_offset({"offset": 0}, *later)[0]) == document(None)


@pytest.mark.parametrize("blanks", [0, 100, 200])
def test_initial_offsets_of_spark_2_1(checkpoint, out, blanks):
    def with_length(topic, offset):
        text = b'{"%s":%s{"0":%d}}' % (topic, b" " * blanks, offset)
        return bytes([len(text)]) + text

    edit(checkpoint, "sources/0/0", rb"(?s).*", b"")
    (checkpoint / "sources/0/0").write_bytes(with_length(b"orders", 12))
    translate(checkpoint, *MIRRORED, "--to-file", out)
    assert (out / "sources/0/0").read_bytes() == with_length(b"old.orders", moved(12))


def test_epoch_and_id_of_the_source_do_not_stay():
    old, new = ((d / "orders-0/partition.metadata").read_text().split()[-1] for d in (SOURCE, COPY))
    row = {"topic": "orders", "partition": 0, "offset": 0, "leaderEpoch": 3, "topicId": old}
    text = translate("-", *SIDES, text=json.dumps(row).encode())[0]
    assert json.loads(text) == row | {"leaderEpoch": None, "topicId": new}
    assert "recreated" in translate("-", *SIDES, text=text.encode(), status=3)[1]


@pytest.mark.parametrize(
    "text, status, message",
    [
        ('{"orders":{"0":4,\n"1":9999}}', 3, "line 2, column 5: orders-1, offset 9999: not found"),
        ('{"orders":{"0":4},"none":{"0":4}}', 3, "1 of 2 offsets were not found"),
        ('{"orders":{"0":-3}}', 1, 'line 1, column 16: "-3" is not a valid offset'),
        ('{"orders":{"x":3}}', 1, '"x" is not a valid partition'),
        ('{"orders":{"0":3,"0":4}}', 1, "duplicate partition"),
        ('{"orders":{"0":3}', 1, "line 1, column 18"),
        ('{"offsets":[{"partition":{"file":"a"},"offset":{"position":3}}]}', 1, "source connector"),
        ('v1\n{}\n{"orders":{"0":3}}', 1, "name the checkpoint's directory"),
        pytest.param('{"a":' * 501, 1, "nested too deeply", id="deep"),
        ("# a\0\norders,0,3", 1, "NUL byte"),
        ('```json\n{"orders":{"0":3}}\n```', 1, "remove the lines"),
        ("{}", 1, '"topic" is missing'),
        ("", 1, "no offsets"),
    ],
)
def test_no_output_after_a_fault(text, status, message, out):
    for to in (), ("--to-file", out):
        printed, said = translate("-", *SIDES, "-q", *to, text=text.encode(), status=status)
        assert (printed, os.listdir(out.parent)) == ("", []) and message in said


def test_a_source_that_cannot_be_searched_is_one_error(out):
    run("replay", "-d", SOURCE, "--to", out, "--format", "parquet")
    said = translate("-", "-d", out, *SIDES[2:], text=b"orders,0,4\norders,1,5", status=1)[1]
    assert said.count("--format parquet") == 1


def test_quiet_still_reports_an_inexact_offset(tmp_path):
    """The logs repeat one batch, so no record can be identified."""
    log = min(Path("tests/data/fixtures/kafka-4.3.1/codec-none-0").glob("*.log")).read_bytes()
    length, last = struct.unpack_from(">i11xi", log, 8)
    for side, count in ("a", 100), ("b", 90):
        (tmp_path / side / "t-0").mkdir(parents=True)
        (tmp_path / side / f"t-0/{0:020}.log").write_bytes(
            b"".join(struct.pack(">q", i * (last + 1)) + log[8 : 12 + length] for i in range(count))
        )
    sides = "-d", tmp_path / "a", "--to-log-dir", tmp_path / "b"
    assert "by timestamp" in translate("-", *sides, "-q", text=b"t,0,%d" % (100 * (last + 1)))[1]


def test_only_the_target_can_have_another_name():
    said = translate("-", *SIDES, "-q", text=b"orders,7,0", status=3)[1]
    assert "in the source: partition orders-7 does not exist\n" in said
    said = translate("-", *SIDES, "--topic-prefix", "x", text=b"orders,0,0", status=3)[1]
    assert "in the target: partition xorders-0 does not exist (see --map-topic)" in said


def test_sizes_are_limited(checkpoint, out):
    (checkpoint / sums_of("offsets/1")).unlink()
    os.truncate(checkpoint / "offsets/1", 65 << 20)
    for path in checkpoint, checkpoint / "offsets/1":
        assert "64 MiB" in translate(path, *SIDES, "--to-file", out, status=1)[1]


def test_a_selection():
    text = b'{"orders":{"0":40,"1":-2},"other":{"0":40}}'
    printed, said = translate("-", *MIRRORED, "-t", "^ord.*", text=text)
    assert json.loads(printed) == {"old.orders": {"0": moved(40), "1": -2}, "other": {"0": 40}}
    assert "other is not selected" in said
    for flags, message in [
        ("-t orders:1", "a part of topic"),
        ("-t order", "nearest"),
        ("-p 7", "none of the selected"),
        ("-t orders --map-topic orders=other", "both be other"),
    ]:
        assert message in translate("-", *SIDES, *flags.split(), text=text, status=1)[1]


def test_a_copy_that_is_behind(out):
    run("replay", "-d", SOURCE, "-t", "orders", "--to", out, "--format", "segment", "--until", "25")
    text, said = translate("-", "-d", SOURCE, "--to-log-dir", out, text=b"orders,0,60", status=3)
    assert int(text.split(",")[2]) <= 25 and "behind" in said


# ---- Checkpoints


@pytest.mark.parametrize("topic", ["old.orders", "orders"])
@pytest.mark.parametrize("name, batches", [("planned", "111222"), ("committed", "111")])
def test_checkpoint(admins, name, batches, topic, out):
    old, new = admins
    before = tree(DATA / name)
    result = old.translate_offsets(new, DATA / name, out, map_topic={"orders": topic})
    assert result.is_complete and result.text is None
    assert [row.place.split(",")[0] for row in result] == [f"offsets/{n}" for n in batches]
    assert tree(out) == translated(DATA / name, topic) != before == tree(DATA / name)
    assert os.listdir(out.parent) == ["out"]


def test_a_planned_first_batch_begins_at_the_initial_offsets(checkpoint, out):
    shutil.rmtree(checkpoint / "commits")
    for batch in "12":
        (checkpoint / "offsets" / batch).unlink()
    edit(checkpoint, "sources/0/0", b'"0":0', b'"0":12')
    assert "sources/0/0, line 2" in translate(checkpoint, *MIRRORED, "--to-file", out)[1]
    assert tree(out) == translated(checkpoint)
    assert positions(checkpoint) == [12, 0]


@pytest.mark.parametrize("uncommitted, name", [("1", "offsets/0"), ("01", "sources/0/0")])
def test_the_last_commit_must_be_found_however_old(checkpoint, out, uncommitted, name):
    """The continuous and the real-time trigger resume there."""
    for batch in uncommitted:
        (checkpoint / "commits" / batch).unlink()
    start = int(re.search(rb'"0":(\d+)', (checkpoint / name).read_bytes())[1])
    assert positions(checkpoint)[0] == start < positions(DATA / "planned")[0]
    assert name in translate(checkpoint, *MIRRORED, "--to-file", out)[1]
    assert tree(out) == translated(checkpoint)
    shutil.rmtree(out)
    edit(checkpoint, name, b'{"orders"', b'{"deleted":{"0":7},"orders"')
    said = translate(checkpoint, *SIDES, "--to-file", out, "-q", status=3)[1]
    assert name in said and "not found" in said and os.listdir(out.parent) == ["in"]


def test_old_batches_need_not_be_found(checkpoint, out):
    edit(checkpoint, "offsets/0", b'{"orders"', b'{"deleted":{"0":7},"orders"')
    assert "do not rewind" in translate(checkpoint, *SIDES, "--to-file", out)[1]
    assert b'"deleted":{"0":0}' in tree(out)["offsets/0"]


def test_old_batches_may_have_expired(checkpoint, tmp_path, out):
    start = min(positions(checkpoint))
    logs = shutil.copytree(SOURCE, tmp_path / "logs")
    starts = f"0\n2\norders 0 {start}\norders 1 {start}\n"
    (logs / "log-start-offset-checkpoint").write_text(starts)
    said = translate(checkpoint, "-d", logs, *MIRRORED[2:], "--to-file", out)[1]
    assert "do not rewind" in said
    for name in "offsets/1", "offsets/2":
        assert tree(out)[name] == translated(checkpoint)[name]


def test_a_checkpoint_as_editors_save_it(checkpoint, out):
    edit(checkpoint, "offsets/2", rb"(?s).*", lambda m: m[0].replace(b"\n", b"\r\n") + b"\r\n")
    wanted = translated(checkpoint)
    edit(checkpoint, "offsets/2", rb"(?s).*", lambda m: m[0].decode().encode("utf-16"))
    translate(checkpoint, *MIRRORED, "--to-file", out)
    assert tree(out) == wanted


@pytest.mark.parametrize(
    "name, pattern, new, status, message",
    [
        ("offsets/2", rb'"0":\d+', b'"0":9999', 3, "not found"),
        ("offsets/1", rb'"0":\d+', b'"0":9999', 3, "not found"),
        ("offsets/0", b"v1", b"v3", 1, 'unknown version "v3"'),
        ("offsets/2", b"v1", b"v2", 1, "a source's name"),
        ("commits/1", b"v1", b"v4", 1, "unknown version"),
        ("sources/3/0", b"v1", b"v2", 1, "unknown version"),
        ("sources/3/0", b"\0", b"", 1, "zero byte"),
        ("offsets/2", b"}}$", b"", 1, "line 6"),
        ("offsets/2", b"\n.*$", b"", 1, "a source are missing"),
        ("offsets/2", b"\n.*$", b"\n7", 1, "only some"),
        ("offsets/2", b"(?s).*", b"", 1, "expected a version"),
        ("metadata", b"}", b"", 1, "not valid JSON"),
    ],
)
def test_a_faulty_checkpoint(checkpoint, out, name, pattern, new, status, message):
    edit(checkpoint, name, pattern, new)
    said = translate(checkpoint, *SIDES, "--to-file", out, "-q", status=status)[1]
    assert name in said and message in said and os.listdir(out.parent) == ["in"]


@pytest.mark.parametrize(
    "harm, message",
    [
        (lambda root: os.truncate(root / "offsets/2", 512), ".2.crc"),
        (lambda root: os.truncate(root / "state/0/0/1.delta", 20), ".1.delta.crc"),
        (lambda root: (root / "commits/3").touch(), "offsets/3 is missing"),
        (lambda root: os.mkfifo(root / "state/pipe"), "not a regular file"),
        (lambda root: (root / "state/loop").symlink_to("."), "nested"),
    ],
)
def test_a_faulty_directory(checkpoint, out, harm, message):
    harm(checkpoint)
    assert message in translate(checkpoint, *SIDES, "--to-file", out, status=1)[1]
    assert os.listdir(out.parent) == ["in"]


def test_where_a_checkpoint_goes(checkpoint, out):
    out.mkdir()
    assert "--to-file" in translate(checkpoint, *SIDES, status=2)[1]
    assert "exists" in translate(checkpoint, *SIDES, "--to-file", out, status=1)[1]
    assert "inside" in translate(checkpoint, *SIDES, "--to-file", checkpoint / "x", status=1)[1]
    assert "not a checkpoint" in translate(out, *SIDES, status=1)[1]
    translate(f"{checkpoint}/", *MIRRORED, "--to-file", f"{out}/new/")
    assert tree(out / "new") == translated(checkpoint)


def test_a_running_query(admins, checkpoint, out):
    old, new = admins
    commit = (checkpoint / "commits/2").touch
    with pytest.raises(krc.errors.BusyError):
        old.translate_offsets(new, checkpoint, out, on_progress=lambda _: commit())
    assert os.listdir(out.parent) == ["in"]


# ---- Other uses


def test_a_text(admins):
    old, new = admins
    result = old.translate_offsets(new, text="orders,0,40", topic_prefix="old.")
    assert (result.text, result[0].migration.offset) == (f"old.orders,0,{moved(40)}", moved(40))
    result = old.translate_offsets(new, text="orders,0,9999")
    assert (result.text, result.has_output, result.is_complete) == (None, False, False)
    with pytest.raises(krc.errors.NotFoundError):
        old.translate_offsets(new, text="orders,0,40", topics="other")
    with pytest.raises(krc.errors.InvalidError, match="an end of the log"):
        krc.Offsets.from_text('{"orders":{"0":-2}}')


def positions(path, **how):
    lines = run("offsets", "lag", "--from-file", path, "-d", SOURCE, "-J", **how)[0]
    return [json.loads(line)["committedOffset"] for line in lines.splitlines()]


def test_lag_and_import(admins, checkpoint, out):
    ends = json.loads((checkpoint / "offsets/1").read_text().splitlines()[2])["orders"]
    assert positions(checkpoint) == positions(DATA / "committed") == [ends["0"], ends["1"]]
    assert [moved(at) for at in positions(DATA / "connect.json")] == [moved(ends["0"])] * 2
    after_marker = max(records(SOURCE, "orders", 1).values()) + 2
    assert positions("-", text=b'{"orders":{"0":-2,"1":-1}}') == [0, after_marker]
    edit(checkpoint, "offsets/1", rb"\d+}}$", b"3}}")
    assert "several sources" in run("offsets", "import", "--store", out, "-g", "g", checkpoint)[1]
    wanted = {"g": {("orders", 0): ends["0"], ("orders", 1): 3}}
    with krc.Admin({"offset.store.file": out}) as store:
        assert store.fetch_offsets().to_dict() == wanted
    assert admins[0].read_offsets(checkpoint, group="g").to_dict() == wanted
    said = run("offsets", "import", "--store", out, text=b'{"t":{"0":-1}}', status=1)[1]
    assert "name a cluster" in said
    said = run("offsets", "reset", "--store", out, "-g", "g", "--from-file", "-", status=1)[1]
    assert said == "krc: standard input has no offsets to reset to\n"
