"""The last point of a topic has what a following backup has saved of it."""

import json
import os
import signal
import time

import pytest
from processes import wait_until
from scene import Scene, finish, krc

C0 = "c", 0


def fetched(s: Scene) -> int:
    return int(s.source.tell("count").split()[1])


@pytest.mark.parametrize("is_recreated", [False, True])
def test_records_that_were_read_just_before_the_deletion(s: Scene, is_recreated: bool) -> None:
    s.cluster.create("c")
    s.cluster.produce(C0)
    s.follow("-X", "commit.max.delay.ms=3600000")
    s.wait_for_point()
    s.cluster.produce(C0, padding=50_000)
    wait_until("a fetch", lambda: fetched(s) > 50_000)
    state = s.cluster.snapshot()
    s.cluster.delete("c")
    if is_recreated:
        s.cluster.create("c")
    wait_until("the last point with the topic, and the next", lambda: len(s.points()) >= 3)
    s.check_restore("--point", s.points()[1]["id"], state=state)


@pytest.mark.parametrize("responses", range(4, 17, 4))
def test_a_deletion_while_a_follower_ends_its_round(s: Scene, responses: int) -> None:
    s.cluster.create("c")
    follower = s.follow()
    s.wait_for_point()
    s.source.tell("trap", follower.pid, int(signal.SIGSTOP), responses)
    follower.terminate()
    os.waitid(os.P_PID, follower.pid, os.WEXITED | os.WSTOPPED | os.WNOWAIT)
    s.cluster.delete("c")
    follower.send_signal(signal.SIGCONT)
    assert "cannot save the groups" not in finish(follower).stderr


def is_published(s: Scene, partition: str) -> bool:
    newest = s.files(f"_krc/commits/{partition}/*/???")[0]
    head = json.loads(newest.read_bytes().split(b"\n")[0])
    return head["published"] == head["number"]


def test_a_topic_is_not_deleted_because_an_overtaken_point_lacks_it(s: Scene) -> None:
    """The follower's first points wait for a transaction, while another run saves a new topic."""
    for producer in 7, 0:
        s.cluster.produce(("b", 0), producer=producer)
    s.cluster.create("d")
    s.follow("-X", "commit.max.delay.ms=200")
    wait_until("its settings", (s.archive / "krc-topics/d.json").exists)
    s.cluster.delete("d")
    created_ms = time.time() * 1000
    s.cluster.create("c")
    s.cluster.produce(C0)
    wait_until("the new topic", lambda: s.files("c-0/*.zst"))
    wait_until("its commit, so that the run fences nobody", lambda: is_published(s, "c-0"))
    s.back_up()
    s.cluster.produce(C0)
    wait_until("its next record", lambda: len(s.files("c-0/*.zst")) == 2)
    ended_ms = time.time() * 1000
    s.cluster.end_transaction(7)
    s.cluster.produce(C0)
    s.wait_for_point(after=ended_ms)
    with_topic = krc("points", s.archive, "-t", "c", "-J").stdout.splitlines()
    assert min(json.loads(point)["time"] for point in with_topic) >= int(created_ms)


def test_a_follower_names_the_last_point_of_a_topic_that_was_hidden(s: Scene) -> None:
    follower = s.follow("-X", "commit.max.delay.ms=3600000")
    s.wait_for_point()
    s.cluster.produce(("a", 0), padding=50_000)
    wait_until("a fetch", lambda: fetched(s) > 50_000)
    s.source.tell("deny Describe a")
    follower.terminate()
    said = finish(follower).stderr
    last = [point["id"] for point in s.points() if point["consistent"]][-1]
    assert f"the last consistent restore point is {last}" in said
