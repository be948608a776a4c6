"""A commit names uploads that cannot be completed."""

import base64
import io

import pyarrow.parquet as pq
import pytest
from conftest import Prefix
from logs import Record, krc, write_log
from servers import error
from test_client import ALL, replay
from test_commits import BY_HOUR, Held, identify, nth_request

REREAD, SKIP = ("-X", "s3.missing.files=reread"), ("-X", "s3.missing.files=skip")


def damage(minio, upload):
    """What MinIO leaves if its client dies during CompleteMultipartUpload."""
    name = base64.urlsafe_b64decode(upload + "==").decode().partition(".")[2]
    (part,) = minio.data.glob(f".minio.sys/multipart/*/{name}/*/part.1.meta")
    part.unlink()


def interrupted(proxy, log, prefix, *flags):
    """The uploads of a replay that was killed after its commit, by their names."""
    Held(proxy, log, prefix, lambda r: r.kind == "complete", *flags).kill()
    return sorted(prefix.uploads().items(), key=lambda item: item[1])


def damaging(minio, proxy):
    def answer(request):
        if request.kind == "complete":
            proxy.answer = proxy.forward
            damage(minio, request.path.partition("uploadId=")[2])
        return proxy.forward(request)

    proxy.answer = answer


def lost(stderr):
    head, row = (line.split() for line in stderr.splitlines()[-2:])
    return int(row[head.index("LOST")])


def records(prefix):
    return {
        name: pq.read_table(io.BytesIO(data)) if name.endswith(".parquet") else data
        for name, data in prefix.contents().items()
    }


@pytest.mark.parametrize(
    "flags",
    [
        "--format parquet --partition-by hour --rotate 1 --decode value=json",
        "--partition-by hour --compress zstd --grep 1 -c 70",
        "--format segment --rotate 1",
        "--format segment -o 20",
    ],
)
def test_a_damaged_upload_is_written_again(minio, prefix, proxy, log, flags):
    flags, undisturbed = flags.split(), Prefix(minio)
    account = replay(log, undisturbed, *flags).splitlines()[-1]
    damage(minio, interrupted(proxy, log, prefix, *flags)[0][0])
    said = replay(log, prefix, *flags)
    assert "again, because its upload" in said and said.splitlines()[-1] == account
    assert records(prefix) == records(undisturbed) and not prefix.uploads()
    for file in prefix.files():
        assert file["bytes"] == len(prefix.read(file["path"].removeprefix(f"{prefix}/")))


def test_segments_keep_their_markers(minio, prefix, proxy):
    log, undisturbed, names = "tests/data/fixtures/kafka-4.3.1", Prefix(minio), set()
    flags = ["--format", "segment", "--rotate", "4KiB", "-t", "txns-segments", "--until", "200"]

    def damage_each_once(request):
        name, _, upload = request.path.partition("?uploadId=")
        if request.kind == "complete" and name not in names:
            names.add(name)
            damage(minio, upload)
        return proxy.forward(request)

    replay(log, undisturbed, *flags)
    proxy.answer = damage_each_once
    replay(log, prefix, *flags, "--jobs", 2)
    assert len(names) > 2 and prefix.contents() == undisturbed.contents()


@pytest.mark.parametrize("fate", ["killed", "suspended"])
@pytest.mark.parametrize("step", range(5))
def test_a_repair_is_interrupted(minio, prefix, proxy, log, fate, step):
    damage(minio, interrupted(proxy, log, prefix, *BY_HOUR)[0][0])
    proxy.kinds, is_step = [], nth_request(step)
    first = Held(proxy, log, prefix, lambda r: "create" in proxy.kinds and is_step(r), *BY_HOUR)
    if fate == "killed":
        first.kill()
    replay(log, prefix, *BY_HOUR)
    first.release()
    assert first.run.wait(60) < 0 or "another replay has taken over" in first.run.stderr.read()
    assert prefix.offsets() == ALL and sum(file["records"] for file in prefix.files()) == 200


def test_a_completion_that_was_only_slow(prefix, proxy, log):
    first = Held(proxy, log, prefix, lambda r: r.kind == "complete")
    first.kill()

    def answer(request):
        if request.kind == "part":
            first.release()
        is_busy = request.kind == "complete" and not first.done.is_set()
        return error(400, "InvalidPart") if is_busy else proxy.forward(request)

    proxy.answer = answer
    assert "again, because its upload" in replay(log, prefix)
    assert prefix.offsets() == ALL and len(prefix.files()) == 1


@pytest.mark.parametrize(
    ("topic", "flags"), [("limited", "-c 500"), ("joined", "--join -g repair --format segment")]
)
def test_from_a_cluster(minio, cluster, prefix, proxy, topic, flags):
    cluster.helper("create", topic, 1)
    cluster.helper("send", topic, 0, 0, 500, 100)
    command = ["replay", "-b", cluster.bootstrap, "-t", topic, "--to", prefix, *flags.split()]
    damaging(minio, proxy)
    assert b"again, because its upload" in krc(*command).stderr
    assert [(file["state"], file["records"]) for file in prefix.files()] == [("present", 500)]


def test_skip_gives_up_no_damaged_upload(minio, prefix, proxy, log):
    damaging(minio, proxy)
    replay(log, prefix, *SKIP)
    assert prefix.offsets() == ALL


@pytest.mark.parametrize("start", [50, 200])
def test_retention_came_first(minio, prefix, proxy, log, start):
    damage(minio, interrupted(proxy, log, prefix, *BY_HOUR)[0][0])
    (log / "log-start-offset-checkpoint").write_text(f"0\n1\nt 0 {start}\n")
    assert "the log no longer has them all" in replay(log, prefix, *BY_HOUR, status=1)
    said = replay(log, prefix, *BY_HOUR, *REREAD, "-X", "auto.offset.reset=none", status=3)
    assert lost(said) == start // 2 and prefix.offsets() == ALL[1:start:2] + ALL[start:]


def test_records_of_another_topic_are_no_replacement(minio, prefix, proxy, log):
    identify(log, "one", "B")
    damage(minio, interrupted(proxy, log, prefix)[0][0])
    identify(write_log(log, [Record(b"new")] * 200), "one", "C")
    assert "truncated or recreated since" in replay(log, prefix, status=1)
    said = replay(log, prefix, *REREAD, "--new-history", status=3)
    assert "200 records at offsets 0 to 199 count as lost" in said
    assert [file["state"] for file in prefix.files(status=3)] == ["missing", "present"]


@pytest.mark.parametrize(
    ("expired", "policy", "left"),
    [(2, REREAD, ALL), (1, REREAD, ALL), (2, SKIP, ALL[:100]), (1, SKIP, ALL[:100] + ALL[101::2])],
)
def test_expired_uploads(prefix, proxy, log, expired, policy, left):
    replay(log, prefix, *BY_HOUR, "--until", 100)
    uploads = interrupted(proxy, log, prefix, *BY_HOUR)
    assert [file["state"] for file in prefix.files()] == ["present"] * 2 + ["staged"] * 2
    for upload, name in uploads[:expired]:
        prefix.call("abort_multipart_upload", name, UploadId=upload)
    assert f"offsets 100 to {197 + expired} of t-0" in replay(log, prefix, *BY_HOUR, status=1)
    status = 0 if left == ALL else 3
    for flags in (policy, ()):
        assert lost(replay(log, prefix, *BY_HOUR, *flags, status=status)) == 200 - len(left)
    assert prefix.offsets() == left and len(prefix.files(status=status)) == 4


@pytest.mark.parametrize("flags", ["", "--format parquet --partition-by hour", "--format segment"])
def test_publishing_needs_no_source(prefix, proxy, log, flags):
    uploads = interrupted(proxy, log, prefix, *flags.split())
    prefix.call("create_multipart_upload", uploads[0][1])
    krc("replay", "--recover", "--to", prefix)
    assert prefix.names() == [name for _, name in uploads] and not prefix.uploads()
    assert all(file["finished"] for file in prefix.files())


def test_publishing_in_a_directory_needs_no_source(log, tmp_path):
    replay(log, tmp_path / "out", "--format", "parquet")
    (file,) = tmp_path.glob("out/t/*")
    file.rename(tmp_path / "out" / f"{file.name}.tmp")
    krc("replay", "--recover", "--to", tmp_path / "out")
    assert file.exists()


@pytest.mark.parametrize("failure", [(409, "ConditionalRequestConflict"), (500, "InternalError")])
def test_a_completion_that_only_seems_to_fail(prefix, proxy, log, failure):
    def answer(request):
        response = proxy.forward(request)
        return error(*failure) if request.kind == "complete" else response

    proxy.answer = answer
    replay(log, prefix)
    assert prefix.offsets() == ALL and proxy.kinds.count("complete") == 1


def test_a_conflict_ends_the_upload(prefix, proxy, log):
    def answer(request):
        if request.kind != "complete":
            return proxy.forward(request)
        proxy.answer = proxy.forward
        ((upload, name),) = prefix.uploads().items()
        prefix.call("abort_multipart_upload", name, UploadId=upload)
        return error(409, "ConditionalRequestConflict")

    proxy.answer = answer
    assert "again, because its upload" in replay(log, prefix)
    assert prefix.offsets() == ALL


def test_conflicts_without_end(prefix, proxy, log):
    conflict = error(409, "ConditionalRequestConflict")
    proxy.answer = lambda r: conflict if r.kind == "complete" else proxy.forward(r)
    assert "repairs that commit" in replay(log, prefix, status=1)
    assert b"next replay that reads" in krc("replay", "--recover", "--to", prefix, status=1).stderr


def test_a_repair_keeps_the_limit_and_one_account(minio, prefix, proxy, log):
    write_log(log, [Record(b"other")] * 200, "t-1")
    flags, undisturbed = ["-c", 330, "--rotate", 1], Prefix(minio)
    account = replay(log, undisturbed, *flags).splitlines()[-3:]
    damaging(minio, proxy)
    assert replay(log, prefix, *flags).splitlines()[-3:] == account
    assert prefix.contents() == undisturbed.contents()
