"""Replays from three real brokers. SEED and SECONDS_OF_CHAOS vary the last test."""

import os
import random
import signal
import threading
import time
from types import SimpleNamespace

import duckdb
import pytest
from logs import KRC, krc
from processes import start, wait_until
from servers import error

pytestmark = pytest.mark.three_brokers
QUICK = [
    word
    for setting in (
        "heartbeat.interval.ms=300",
        "commit.max.delay.ms=700",
        "retry.backoff.ms=20",
    )
    for word in ("-X", setting)
]
# Only for members that are killed or suspended: a busy machine ends such a session, too.
SHORT_SESSION = "-Xsession.timeout.ms=2000"


def has_no_lag(helper, topic, partitions):
    return all(
        helper("committed", topic, p, topic).split()[0] == helper("end", topic, p)
        for p in range(partitions)
    )


def replay(cluster, topic, prefix):
    return ["replay", "-b", cluster.bootstrap, "-t", topic, "-g", topic, "--to", prefix.url, *QUICK]


def test_follow_with_jobs(cluster, prefix):
    cluster.helper("create", "followed", 3)
    run = start(KRC, *replay(cluster, "followed", prefix), "--follow", "--jobs", "2", "--commit")
    for _ in range(2):
        cluster.helper("fill", "followed", 3, 50)
        wait_until("the group's offsets", lambda: has_no_lag(cluster.helper, "followed", 3))
    assert prefix.offsets() == sorted(list(range(100)) * 3)
    run.terminate()
    assert run.wait(60) == 0


def test_the_group_follows_the_bucket(cluster, proxy, prefix):
    helper, member = cluster.helper, [*replay(cluster, "led", prefix), "--join"]
    helper("create", "led", 1)
    helper("fill", "led", 1, 50)
    helper("commit", "led", "led", 0, 30)
    proxy.answer = lambda r: (
        error(403, "AccessDenied") if r.kind == "complete" else proxy.forward(r)
    )
    krc(*member, status=1)
    assert not has_no_lag(helper, "led", 1) and prefix.offsets() == []
    proxy.answer = proxy.forward
    krc(*member, "--recover")
    assert prefix.offsets() == list(range(30, 50))
    run = start(KRC, *member, "--follow")
    wait_until("the group's offset", lambda: has_no_lag(helper, "led", 1))
    krc(*member, "--recover")  # fences a member that still has the partition
    helper("fill", "led", 1, 50)
    wait_until("the member's return", lambda: has_no_lag(helper, "led", 1))
    run.terminate()
    assert run.wait(60) == 0 and prefix.offsets() == list(range(30, 100))


def unreliable(proxy, chance):
    def answer(request):
        (fate,) = chance.choices(
            ["passes", "dropped", "unanswered", "slow", "late", "refused"], [85, 3, 3, 4, 2, 3]
        )
        if fate == "late":
            copy = SimpleNamespace(**vars(request), kind=request.kind)
            threading.Timer(chance.uniform(0, 3), proxy.forward, [copy]).start()
        time.sleep(chance.uniform(0, 1) * (fate == "slow"))
        if fate in ("dropped", "late", "refused"):
            return error(503, "SlowDown") if fate == "refused" else None
        response = proxy.forward(request)
        return None if fate == "unanswered" else response

    return answer


def disturb(members, command, chance):
    """A suspension outlasts the session."""
    i = chance.randrange(3)
    assert members[i].poll() is None
    blow = chance.choice(
        [signal.SIGKILL, signal.SIGKILL, signal.SIGSTOP, signal.SIGSTOP, signal.SIGTERM]
    )
    members[i].send_signal(blow)
    if blow == signal.SIGSTOP:
        threading.Timer(chance.uniform(2, 5), members[i].send_signal, [signal.SIGCONT]).start()
    else:
        members[i] = start(*command)
    time.sleep(chance.uniform(1, 4))


def test_three_members_in_chaos(cluster, proxy, prefix, tmp_path):
    helper, seed = cluster.helper, int(os.environ.get("SEED", random.randrange(10**6)))
    print("SEED", seed)
    chance, seen = random.Random(seed), {}
    command = [
        KRC,
        *replay(cluster, "chaos", prefix),
        SHORT_SESSION,
        "--join",
        "--follow",
        "--format",
        "parquet",
        "--partition-by",
        "hour",
    ]
    helper("create", "chaos", "1,2;2,3;3,1;2,1;3,2;1,3")
    for name in "ab":
        helper(
            "load", name, "chaos", 6, 10**9, 100, 100, seed + ord(name), tmp_path / f"{name}.log"
        )
    proxy.answer = unreliable(proxy, random.Random(seed))
    members = [start(*command) for _ in range(3)]
    wait_until("a first file", prefix.names)
    end = time.monotonic() + int(os.environ.get("SECONDS_OF_CHAOS", 25))
    while time.monotonic() < end:
        disturb(members, command, chance)
        seen |= {name: prefix.read(name) for name in prefix.names() if name not in seen}
    for name in "ab":
        helper("unload", name)
    wait_until("the group's offsets", lambda: has_no_lag(helper, "chaos", 6))
    assert [member.poll() for member in members] == [None] * 3
    for member in members:
        member.kill()

    copy = prefix.download(tmp_path / "copy")
    found = duckdb.sql(
        f"""SELECT concat_ws(' ', partition, "offset", decode(value)) FROM '{copy}/**/*.parquet'"""
    ).fetchall()
    committed = [
        line for name in "ab" for line in (tmp_path / f"{name}.log").read_text().splitlines()
    ]
    assert sorted(line for (line,) in found) == sorted(committed) != []
    assert all((copy / name).read_bytes() == data for name, data in seen.items())
    assert sum(file["records"] for file in prefix.files()) == len(committed)
    print(len(committed), "records in", len(prefix.names()), "files")
