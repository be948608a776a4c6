"""What a backup and its restore ask of a bucket, and how many of those requests wait for others."""

import itertools
import random
import subprocess

import pytest
from archived import rows
from backups import WRITES, Rounds, back_up, fill, orders, restore, segments, values
from conftest import Prefix
from logs import KRC, TIME, Record, krc
from processes import start, wait_until
from servers import error
from test_client import ALL, replay
from test_commits import nth_request
from test_missing import REREAD, interrupted

TOPICS = 100


def writes(proxy):
    count, proxy.kinds = sum(kind in WRITES for kind in proxy.kinds), []
    return count


@pytest.mark.three_brokers
def test_a_hundred_small_topics(cluster, prefix, proxy, tmp_path):
    def round_trips(job, *arguments):
        rounds = Rounds(proxy)
        job(cluster, *arguments)
        return rounds.count

    names, records = [f"many.{i}-0" for i in range(TOPICS)], orders(2)
    fill(cluster, tmp_path, dict.fromkeys(names, records[:1]))
    assert round_trips(back_up, "^many\\..*", prefix) <= 60
    commits = [name for name in prefix.names(own=True) if "/commits/" in name]
    writes(proxy)
    assert round_trips(back_up, "^many\\..*", prefix) <= 60
    unchanged = writes(proxy)
    assert unchanged < 25 and commits == [n for n in prefix.names(own=True) if "/commits/" in n]
    fill(cluster, tmp_path, dict.fromkeys(names, records))
    assert round_trips(back_up, "^many\\..*", prefix) <= 60
    assert writes(proxy) <= unchanged + 3 * TOPICS + 5
    assert round_trips(restore, prefix, "so.") <= 60
    read = rows("read", "-b", cluster.bootstrap, "-t", "^so\\.many.*", "-e")
    assert sorted(row["offset"] for row in read) == [0] * TOPICS + [1] * TOPICS

    proxy.answer, proxy.kinds = proxy.forward, []
    krc("verify", "-d", prefix, "-t", "many.7")
    assert len(proxy.kinds) < 30


@pytest.mark.three_brokers
def test_large_partitions_are_restored_side_by_side(cluster, prefix, proxy, tmp_path):
    dice = random.Random(1)
    records = [Record(dice.randbytes(10000), b"%d" % i) for i in range(450)]
    cluster.helper("create", "wide", 16, "cleanup.policy=compact")
    fill(cluster, tmp_path / "log", {f"wide-{p}": records for p in range(16)}, "--force")
    back_up(cluster, "wide", prefix)
    size, store = sum(file["bytes"] for file in prefix.files()), tmp_path / "store"
    rounds = Rounds(proxy)
    restore(cluster, prefix, "as.", "--store", store)
    assert rounds.count <= 40 and rounds.downloaded.total() == 2 * size
    rounds = Rounds(proxy)
    again = restore(cluster, prefix, "as.", "--store", store, "-J")
    assert not rounds.downloaded and b'"found":450' in again.stdout


class HeldBackup:
    """Runs up to its n-th request about a partition."""

    def __init__(self, cluster, proxy, topic, prefix, n):
        self.request, is_nth = None, nth_request(n)

        def hold(request):
            if f"{topic}-0" not in request.path or not is_nth(request):
                return proxy.forward(request)
            proxy.answer, self.request = proxy.forward, request
            self.run.wait()
            return None

        proxy.answer = hold
        line = "backup", "-b", cluster.bootstrap, "-t", topic, "--to", prefix.url
        self.run = start(KRC, *line, stderr=subprocess.DEVNULL)
        wait_until("the request, or the end", lambda: self.request or self.run.poll() is not None)
        self.run.kill()
        self.run.wait()
        proxy.answer = proxy.forward


@pytest.mark.parametrize("arrives", ["never", "before the next commit", "afterwards"])
def test_a_kill_at_every_request(cluster, prefix, proxy, arrives):
    topic = "killed-" + arrives[0]
    cluster.helper("create", topic, 1)
    cluster.helper("send", topic, 0, 0, 1, 10)
    back_up(cluster, topic, prefix)
    for n in itertools.count():
        cluster.helper("send", topic, 0, 2 * n + 1, 1, 10)
        late = [HeldBackup(cluster, proxy, topic, prefix, n).request]
        if late == [None]:
            break
        cluster.helper("send", topic, 0, 2 * n + 2, 1, 10)

        def answer(request, late=late):
            if request.kind == "commit" and late and arrives == "before the next commit":
                proxy.forward(late.pop())
            return proxy.forward(request)

        proxy.answer = answer
        back_up(cluster, topic, prefix)
        if arrives == "afterwards":
            proxy.forward(late.pop())
        krc("verify", "-d", prefix)
        assert krc("read", "-d", prefix).stdout.splitlines() == values(cluster, topic)
    assert n == 4


def test_a_carried_file_comes_back_unless_it_has_expired(cluster, prefix, tmp_path):
    fill(cluster, tmp_path, {"carried-0": [Record(b"secret", timestamp=TIME)]})
    back_up(cluster, "carried", prefix, "-X", "s3.tags=kind=records")
    (name,) = segments(prefix)
    assert prefix.call("get_object_tagging", name)["TagSet"] == [
        {"Key": "kind", "Value": "records"}
    ]
    data = prefix.read(name)
    for cure in ["replay", "--recover"], ["backup", "-b", cluster.bootstrap, "-t", "carried"]:
        prefix.call("delete_object", name)
        assert b"is missing, but its commit" in krc("read", "-d", prefix, status=3).stderr
        krc(*cure, "--to", prefix)
        assert prefix.read(name) == data
        cluster.helper("send", "carried", 0, 0, 1, 10)
        back_up(cluster, "carried", prefix)
        name = segments(prefix)[-1]
        data = prefix.read(name)
    for _ in range(2):
        krc("prune", prefix, "--before", "@now", "--ignore-points", "--execute")
        back_up(cluster, "carried", prefix)
    assert not segments(prefix)
    assert not [n for n in prefix.names(own=True) if b'"carried":true' in prefix.read(n)]


def test_lost_commits_stop_a_partition_before_it_commits(cluster, prefix):
    cluster.helper("create", "strayed", 1)
    for first in 0, 1:
        cluster.helper("send", "strayed", 0, first, 1, 10)
        back_up(cluster, "strayed", prefix)
    newest = min(name for name in prefix.names(own=True) if "/commits/" in name)
    prefix.call("delete_object", newest)
    assert b"no commit names" in back_up(cluster, "strayed", prefix, status=1).stderr
    assert newest not in prefix.names(own=True)


def test_a_server_that_fails_for_an_upload_that_is_gone(minio, proxy, log):
    def as_ceph(request):
        response = proxy.forward(request)
        is_gone = request.kind == "complete" and b"NoSuchUpload" in response[2]
        return error(500, "UnknownError") if is_gone else response

    prefix = Prefix(minio)
    ((upload, name),) = interrupted(proxy, log, prefix)
    prefix.call("abort_multipart_upload", name, UploadId=upload)
    proxy.answer = as_ceph
    assert "neither an upload nor an object" in replay(log, prefix, status=1)
    replay(log, prefix, *REREAD)
    assert prefix.offsets() == ALL
