"""The bucket is the only state, whatever is killed, suspended, deleted or started twice."""

import itertools
import subprocess
import threading
from concurrent.futures import Future

import pytest
from conftest import Prefix
from logs import KRC, Record, krc, write_log
from processes import start, wait_until
from servers import error
from test_client import ALL, replay

BY_HOUR = ("--partition-by", "hour")


class Held:
    """A replay with one connection, up to the first request for which `when` holds."""

    def __init__(self, proxy, log, prefix, when, *flags):
        self.has_arrived, self.go, self.done = False, threading.Event(), threading.Event()

        def hold(request):
            if not when(request):
                return proxy.forward(request)
            proxy.answer, self.has_arrived = proxy.forward, True
            self.go.wait()
            response = proxy.forward(request)
            self.done.set()
            return response

        proxy.answer = hold
        self.run = start(
            KRC,
            "replay",
            "-d",
            log,
            "--to",
            prefix.url,
            "-X",
            "s3.connections=1",
            *flags,
            stderr=subprocess.PIPE,
            text=True,
        )
        wait_until(
            "the request, or the end", lambda: self.has_arrived or self.run.poll() is not None
        )

    def kill(self):
        self.run.kill()
        self.run.wait()

    def release(self):
        self.go.set()
        assert self.done.wait(60)


def nth_request(n):
    counter = itertools.count()
    return lambda _: next(counter) == n


def killed_after(proxy, n, uncounted, *words):
    """Kills krc once the server has served its request n, and returns the exit status.
    `uncounted` names HTTP methods."""
    is_due, running = nth_request(n), Future()  # a request may come before start() returns

    def kill(request):
        response = proxy.forward(request)
        if request.command not in uncounted and is_due(request):
            running.result().kill()
        return response

    proxy.answer = kill
    running.set_result(start(KRC, *words))
    status, proxy.answer = running.result().wait(60), proxy.forward
    return status


@pytest.mark.parametrize("fate", ["killed", "killed, and its request arrives late", "suspended"])
def test_at_every_request(minio, proxy, log, fate):
    for n in itertools.count():
        prefix = Prefix(minio)
        first = Held(proxy, log, prefix, nth_request(n), *BY_HOUR, "--until", "150")
        if not first.has_arrived:
            break
        if fate != "suspended":
            first.kill()
        if fate == "killed":
            first.release()
        seen = prefix.contents()
        # It writes other files than the first one, unless that has already committed.
        said = replay(log, prefix, *BY_HOUR, "--until", 100, status=None)
        assert "already continues at 150" in said or prefix.offsets() == ALL[:100]
        assert not prefix.uploads()
        first.release()
        if fate == "suspended":
            assert (
                first.run.wait(60) == 0
                or "another replay has taken over" in first.run.stderr.read()
            )
        replay(log, prefix, *BY_HOUR)
        assert prefix.offsets() == ALL and seen.items() <= prefix.contents().items()
        assert sum(file["records"] for file in prefix.files()) == 200
    assert n == 14


def test_started_three_times_at_once(prefix, log):
    runs = [
        start(
            KRC,
            "replay",
            "-d",
            log,
            "--to",
            prefix.url,
            "--rotate",
            "1",
            stderr=subprocess.PIPE,
            text=True,
        )
        for _ in range(3)
    ]
    assert all(
        run.wait(60) == 0 or "another replay has taken over" in run.stderr.read() for run in runs
    )
    assert prefix.offsets() == ALL


def test_published_objects_may_be_deleted(prefix, log):
    replay(log, prefix, "-c", 70)
    for path in krc("files", prefix, "--finished").stdout.decode().split():
        prefix.call("delete_object", path.removeprefix(f"{prefix}/"))
    replay(log, prefix, "-c", 120)
    assert prefix.offsets() == ALL[70:120]
    assert [file["state"] for file in prefix.files(status=3)] == ["missing", "present"]


def test_starting_takes_the_same_requests_after_more_commits(prefix, proxy, log):
    runs = []
    for until in range(10, 201, 10):
        proxy.kinds = []
        replay(log, prefix, "--until", until)
        runs.append(proxy.kinds)
    assert runs[1] == runs[-1] and len(prefix.read(prefix.names(own=True)[0])) < 2500


def test_a_server_without_conditions_is_refused(prefix, proxy, log):
    def ignore(request):
        del request.headers["If-None-Match"]
        return proxy.forward_as_root(request)

    proxy.answer = ignore
    for _ in range(2):
        assert "ignores If-None-Match" in replay(log, prefix, status=1)
    assert prefix.names() == []


def test_uploads_of_a_replay_below_are_left_alone(prefix, log):
    replay(log, prefix, *BY_HOUR)
    prefix.call("create_multipart_upload", "below/" + prefix.names()[0])
    replay(log, prefix, *BY_HOUR)
    assert len(prefix.uploads()) == 1


def test_what_does_not_fit_is_refused(prefix, log, tmp_path):
    assert "no other store" in replay(log, prefix, "--store", tmp_path / "db", status=2)
    assert b"no _krc/settings" in krc("files", prefix, status=1).stderr
    prefix.call("put_object", "notes", Body=b"")
    assert "use an empty prefix" in replay(log, prefix, status=1)
    prefix.call("delete_object", "notes")
    prefix.call("put_object", "", Body=b"")
    replay(log, prefix, "--until", 100)
    assert 'was started with format "jsonl"' in replay(log, prefix, "--format", "raw", status=1)
    prefix.call("put_object", f"t-0.{100:020}.jsonl", Body=b"mine")
    assert "another object has that name" in replay(log, prefix, status=1)
    prefix.call("delete_object", f"t-0.{100:020}.jsonl")
    replay(log, prefix)
    assert prefix.offsets() == ALL


def test_damaged_commits(prefix, log):
    replay(log, prefix)
    newest, older = prefix.names(own=True)[:2]
    text = prefix.read(newest)
    for damaged, word in [
        (b"", "damaged"),
        (text[:-9], "damaged"),
        (text.replace(b":200", b":100"), "damaged"),
        (text.replace(b'"version":2', b'"version":3'), "newer krc"),
    ]:
        prefix.call("put_object", newest, Body=damaged)
        assert word in replay(log, prefix, status=1)
    prefix.call("put_object", newest, Body=text)
    replay(log, prefix)
    prefix.call("delete_object", older)  # its successor has the same files
    assert len(prefix.files()) == 1
    prefix.call("delete_object", newest)
    assert b"lacks commit 3 of t-0" in krc("files", prefix, status=3).stderr


@pytest.mark.parametrize("format", ["jsonl", "segment", "parquet"])
def test_objects_whose_commits_are_gone(prefix, log, format):
    replay(log, prefix, "--format", format, "--until", 100)
    older = {name for name in prefix.names(own=True) if "/commits/" in name}
    replay(log, prefix, "--format", format)
    krc("files", prefix)
    newer = {name for name in prefix.names(own=True) if "/commits/" in name} - older
    for names in (newer, older):
        for name in names:
            prefix.call("delete_object", name)
        assert b"lacks the commit of t" in krc("files", prefix, status=1).stderr


@pytest.mark.parametrize("is_listed", [True, False])
def test_commits_around_the_one_listing_of_objects(prefix, proxy, log, is_listed):
    replay(log, prefix, *BY_HOUR, "--until", 100)
    before, listings = prefix.files(), []
    write_log(log, [Record(b"of a new partition")], "t-1")

    def commit_meanwhile(request):
        response = proxy.forward(request)
        if request.kind != "list" or "max-keys=1000" not in request.path or "_krc" in request.path:
            return response
        listings.append(request.path)
        proxy.answer = proxy.forward
        replay(log, prefix, *BY_HOUR)
        proxy.answer = commit_meanwhile
        return proxy.forward(request) if is_listed else response

    proxy.answer = commit_meanwhile
    assert (prefix.files(), len(listings), len(prefix.names())) == (before, 1, 5)


def test_another_replay_below_the_prefix(prefix, log):
    replay(log, prefix, "--until", 100)
    listed = krc("files", prefix).stdout
    replay(log, f"{prefix}/t", "-o", 150)
    assert krc("files", prefix).stdout == listed


def test_the_account_has_only_what_the_bucket_has(prefix, proxy, log, tmp_path):
    account = replay(log, prefix, "--until", 100).splitlines()[-1]
    proxy.answer = lambda r: error(403, "AccessDenied") if r.kind == "part" else proxy.forward(r)
    assert account in replay(log, prefix, status=1).splitlines()


def identify(log, cluster, topic):
    (log / "meta.properties").write_text(f"version=1\ncluster.id={cluster}\nnode.id=1\n")
    (log / "t-0/partition.metadata").write_text(f"version: 0\ntopic_id: {topic * 21}A\n")


def test_topic_id_and_cluster_come_from_the_bucket(prefix, log):
    identify(log, "one", "B")
    replay(log, prefix, "--until", 100)
    identify(log, "two", "C")
    assert "--moved-cluster" in replay(log, prefix, status=1)
    replay(log, prefix, "--moved-cluster", "--until", 100)
    replay(log, prefix)
    assert prefix.offsets() == ALL
    identify(write_log(log, [Record(b"new")] * 300), "two", "D")
    assert "was recreated" in replay(log, prefix, status=1)
    replay(log, prefix, "--new-history", status=3)
    assert [(file["history"], file["records"]) for file in prefix.files()] == [
        (1, 100),
        (1, 100),
        (2, 300),
    ]
