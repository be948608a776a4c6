"""A following replay that is refused, taken over, stopped, or continued by a group."""

import json
import sqlite3
import time
from contextlib import closing

import pytest
from common import Running
from logs import krc
from processes import wait_until
from servers import error
from test_members import QUICK, has_no_lag


class Topic:
    def __init__(self, cluster, name, folder):
        self.helper, self.name, self.folder, self.count = cluster.helper, name, folder, 0
        self.replay = ["replay", "-b", cluster.bootstrap, "-t", name, *QUICK]
        self.join, self.followers = ["-g", name, "--join"], []
        self.helper("create", name, 2)
        self.grow()

    def grow(self):
        self.helper("fill", self.name, 2, 10)
        self.count += 10

    def offsets(self):
        return sorted(list(range(self.count)) * 2)

    def follow(self, to, *flags):
        arguments = [*self.replay, "--to", to, "--follow", "--log-level", "debug", *flags]
        self.followers.append(Running(self.folder, len(self.followers), *arguments))
        return self.followers[-1]

    def arrives_in(self, prefix):
        wait_until("all records", lambda: prefix.offsets() == self.offsets())


@pytest.fixture
def topic(cluster, tmp_path):
    made = Topic(cluster, tmp_path.name, tmp_path)
    yield made
    for follower in made.followers:
        follower.kill()
        print(follower.done().err.decode())


def says(follower, text, times=1):
    wait_until(text, lambda: follower.done().err.decode().count(text) >= times)


def stop(follower):
    follower.process.terminate()
    assert follower.wait().status == 0
    return follower.done()


def deny(proxy, is_denied):
    proxy.answer = lambda r: error(403, "AccessDenied") if is_denied(r) else proxy.forward(r)


@pytest.mark.parametrize("joins", [False, True])
def test_a_refusal_at_each_step_holds_up_one_partition(topic, proxy, prefix, joins):
    follower = topic.follow(prefix, "--account", "json", *topic.join * joins)
    topic.arrives_in(prefix)
    for done, kind in enumerate(("create", "part", "commit", "complete"), 1):
        deny(proxy, lambda r, kind=kind: r.kind == kind and f"{topic.name}-1" in r.path)
        topic.grow()
        says(follower, "not archived until this passes", done)
        wait_until("the other partition", lambda: len(prefix.offsets()) == 2 * topic.count - 10)
        proxy.answer = proxy.forward
        says(follower, "has resumed", done)
        topic.arrives_in(prefix)
    rows = json.loads(stop(follower).err.splitlines()[-1])["partitions"]
    assert [row["delivered"] for row in rows] == [50, 50] and not prefix.uploads()


@pytest.mark.parametrize("joins", [False, True])
def test_server_errors_for_some_keys_hold_up_no_others(topic, proxy, prefix, joins):
    flags = "-Xs3.connections=1", "-Xrequest.timeout.ms=2000", *topic.join * joins
    follower, failure = topic.follow(prefix, *flags), error(500, "InternalError")
    topic.arrives_in(prefix)
    proxy.answer = lambda r: failure if f"{topic.name}-1" in r.path else proxy.forward(r)
    for _ in range(3):
        topic.grow()
        wait_until("the other partition", lambda: len(prefix.offsets()) == topic.count + 10)
    proxy.answer = proxy.forward
    topic.arrives_in(prefix)
    stop(follower)


def test_throttled_writes_keep_their_buffer(topic, proxy, prefix):
    follower, refused = topic.follow(prefix, "-Xrequest.timeout.ms=1000"), []
    topic.arrives_in(prefix)

    def throttle(request):
        if request.command in ("GET", "HEAD"):
            return proxy.forward(request)
        refused.append(request.path)
        return error(503, "SlowDown")

    proxy.answer = throttle
    topic.grow()
    wait_until("a long wait for one key", lambda: max(map(refused.count, refused), default=0) > 6)
    proxy.answer = proxy.forward
    topic.arrives_in(prefix)
    said = stop(follower).err.decode()
    assert "waiting for the bucket" in said
    assert not [line for line in said.splitlines() if "not archived" in line and "SlowDown" in line]


def test_a_start_at_the_end_survives_a_refusal(topic, proxy, prefix):
    deny(proxy, lambda r: r.kind == "commit" and b"to_offset" in r.body)
    follower = topic.follow(prefix, "-o", "end")
    says(follower, "not archived until this passes", 2)
    topic.grow()
    proxy.answer = proxy.forward
    wait_until("the new records", lambda: prefix.offsets() == topic.offsets()[20:])


def test_a_writer_that_was_taken_over_exits(topic, prefix):
    follower = topic.follow(prefix)
    topic.arrives_in(prefix)
    krc(*topic.replay, "--to", prefix)
    topic.helper("send", topic.name, 0, 0, 1, 1)
    assert follower.wait().status == 1 and prefix.offsets() == topic.offsets()


def test_a_retry_takes_no_journal_back(topic, minio, proxy, prefix, monkeypatch):
    first = topic.follow(prefix)
    topic.arrives_in(prefix)
    deny(proxy, lambda _: True)
    topic.grow()
    says(first, "not archived until this passes", 2)
    monkeypatch.setenv("AWS_ENDPOINT_URL", minio.url)
    second = topic.follow(prefix)
    topic.arrives_in(prefix)
    proxy.answer = proxy.forward
    assert first.wait().status == 1
    topic.grow()
    topic.arrives_in(prefix)
    stop(second)


def test_a_stop_waits_for_a_slow_bucket(topic, proxy, prefix):
    flags = ["--format", "segment", "--with-groups", "-X", "commit.max.delay.ms=600000"]
    follower = topic.follow(prefix, *flags)
    says(follower, "at offset 10", 2)
    slow = ("create", "part", "commit", "complete")
    proxy.answer = lambda r: time.sleep(1.2 * (r.kind in slow)) or proxy.forward(r)
    stop(follower)
    assert sum(file["records"] for file in prefix.files()) == 20


def test_a_stop_leaves_a_dead_bucket_to_the_next_run(topic, proxy, prefix):
    follower = topic.follow(prefix, "-X", "commit.max.delay.ms=600000")
    says(follower, "at offset 10", 2)
    proxy.answer = lambda r: r.rfile.read() or None
    assert b"the next run writes the rest" in stop(follower).err
    proxy.answer = proxy.forward
    krc(*topic.replay, "--to", prefix)
    assert prefix.offsets() == topic.offsets()


def test_one_writer_becomes_a_group(topic, prefix):
    single = topic.follow(prefix)
    topic.arrives_in(prefix)
    members = [topic.follow(prefix, *topic.join) for _ in range(2)]
    wait_until("the group", lambda: has_no_lag(topic.helper, topic.name, 2))
    topic.grow()
    topic.arrives_in(prefix)
    assert single.wait().status == 1
    for member in members:
        stop(member)
    krc("verify", "-d", prefix)
    assert b"was started with" in krc(*topic.replay, "--to", prefix, status=1).stderr


def offsets_in(output):
    if output.is_dir():
        lines = [line for p in output.rglob("*.jsonl") for line in p.read_text().splitlines()]
        return [json.loads(line)["offset"] for line in lines]
    with closing(sqlite3.connect(output)) as db:
        return [offset for (offset,) in db.execute("SELECT offset FROM records")]


@pytest.mark.parametrize("way", ["--rotate=1GB --to=", "--partition-by=day --to=", "--to=sqlite:"])
def test_a_directory_founds_a_group(topic, tmp_path, way):
    first, second = ([*topic.replay, *f"{way}{tmp_path / name}".split()] for name in "ab")
    krc(*first)
    krc(*first, *topic.join)
    for member in (second, first):
        topic.grow()
        krc(*member, *topic.join)
    assert sorted(offsets_in(tmp_path / "a") + offsets_in(tmp_path / "b")) == topic.offsets()


def test_directories_that_no_group_can_continue(topic, tmp_path):
    plain, late, early = ([*topic.replay, "--to", tmp_path / name] for name in "abc")
    krc(*plain)
    assert b"do not rotate" in krc(*plain, *topic.join, status=1).stderr
    krc(*late, "--rotate=1h")
    krc(*early, *topic.join)
    assert b"start this member first" in krc(*late, "--rotate=1h", *topic.join, status=1).stderr
    krc(*late, "--rotate=1h")
