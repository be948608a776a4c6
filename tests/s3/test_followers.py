"""What a backup in a bucket requests while it follows, stops, and is restored as it was."""

import json
import signal
import threading
import time
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import Any

import pytest
from archived import rows
from backups import back_up, restore, trim, values
from common import Running
from conftest import Prefix
from processes import wait_until
from servers import Proxy, Request

Follow = Callable[[str], Running]


@pytest.fixture
def follow(cluster: Any, prefix: Prefix, tmp_path: Path) -> Iterator[Follow]:
    """Starts a follower of a new topic, and waits for its first point."""
    started = []

    def begin(topic: str) -> Running:
        cluster.helper("create", topic, 1)
        cluster.helper("send", topic, 0, 0, 10, 10)
        line = "backup", "-b", cluster.bootstrap, "-t", topic, "--to", prefix, "--follow"
        started.append(Running(tmp_path, topic, *line, "--compress=none", "--trace=group"))
        wait_until("a point", lambda: any("/points/" in name for name in prefix.names(own=True)))
        return started[0]

    yield begin
    for follower in started:
        follower.kill()


def await_next_point(follower: Running) -> None:
    """Waits until the follower has taken a whole point, for which it lists the groups."""

    def count() -> int:
        return follower.done().err.count(b"ListGroups")

    before = count()
    wait_until("two more requests, and their responses", lambda: count() >= before + 4)


def test_a_slow_stop_amid_new_records_is_no_failure(
    cluster: Any, proxy: Proxy, prefix: Prefix, follow: Follow
) -> None:
    follower = follow("slowly")
    cluster.helper("send", "slowly", 0, 10, 10, 10_000)
    await_next_point(follower)

    def delay(request: Request) -> Any:
        if request.kind == "part":
            cluster.helper("send", "slowly", 0, 20, 1, 10)
            time.sleep(11.5)  # longer than a small request may take
        return proxy.forward(request)

    proxy.answer = delay
    follower.process.terminate()
    assert follower.wait().status == 0
    assert rows("status", prefix)[0]["ok"]
    restore(cluster, prefix, "re")
    assert len(values(cluster, "reslowly")) == 20


def test_a_second_signal_ends_a_stop(proxy: Proxy, follow: Follow) -> None:
    follower, is_stopping = follow("twice"), threading.Event()

    def hang(request: Request) -> Any:
        if "krc-topics" not in request.path:
            return proxy.forward(request)
        is_stopping.set()
        return request.rfile.read() or None

    proxy.answer = hang
    follower.process.terminate()
    wait_until("the last saving", is_stopping.is_set)
    follower.process.terminate()
    assert follower.process.wait() == -signal.SIGTERM


def test_a_group_that_moves_gets_no_point_of_its_own_until_the_stop(
    cluster: Any, prefix: Prefix, follow: Follow
) -> None:
    follower = follow("spaced")
    cluster.helper("commit", "spacer", "spaced", 0, 7)
    await_next_point(follower)
    assert len(rows("points", prefix)) == 1
    follower.process.terminate()
    assert follower.wait().status == 0
    newest = min(name for name in prefix.names(own=True) if "/points/" in name)
    assert [row["offset"] for row in json.loads(prefix.read(newest))["offsets"]] == [7]


def test_as_it_was_skips_the_commits_of_deleted_records(
    cluster: Any, proxy: Proxy, prefix: Prefix
) -> None:
    cluster.helper("create", "aged", 1)
    for night in range(10):
        cluster.helper("send", "aged", 0, 10 * night, 10, 10)
        if night == 9:
            trim(cluster, "aged", 85)
        back_up(cluster, "aged", prefix)
    paths: list[str] = []
    proxy.answer = lambda request: paths.append(request.path) or proxy.forward(request)
    restore(cluster, prefix, "new-", "--as-it-was")
    assert values(cluster, "new-aged") == values(cluster, "aged")
    assert sum("/commits/aged-0/" in path for path in paths) == 2
    restore(cluster, prefix, "old-", "--as-it-was", "--point", rows("points", prefix)[4]["id"])
    assert len(values(cluster, "old-aged")) == 50
