"""A repair cuts the damaged end off an object, and its sound part never leaves its place."""

import itertools

import pytest
from archived import files_of, put
from backups import back_up, segments
from conftest import Prefix
from logs import krc
from servers import error
from test_commits import killed_after

JUNK = b"no batch"


def lengthen(cluster, topic, prefix):
    """Returns the name of the only segment, and its sound content."""
    cluster.helper("create", topic, 1)
    cluster.helper("send", topic, 0, 0, 10, 10)
    back_up(cluster, topic, prefix, "--compress", "none")
    (name,) = segments(prefix)
    sound = prefix.read(name)
    put(prefix, {name: sound + JUNK})
    return name, sound


@pytest.mark.parametrize("commits", ["kept", "gone"])
def test_killed_at_every_change(minio, cluster, proxy, prefix, commits):
    name, sound = lengthen(cluster, f"long-{commits}", prefix)
    if commits == "gone":
        put(prefix, {own: None for own in prefix.names(own=True) if "/commits/" in own})
    files = files_of(prefix)
    for n in itertools.count():
        copy = put(Prefix(minio), files)
        status = killed_after(proxy, n, ["GET", "HEAD"], "repair", copy.url, "--execute", "-q")
        krc("repair", copy, "--execute")
        assert copy.read(name) == sound
        assert copy.read(f"_krc/damaged/1/{name}") == sound + JUNK
        krc("verify", "-d", copy)
        if status >= 0:
            break
    assert status == 0 and n >= 6


@pytest.mark.parametrize("arrives", [False, True])
def test_the_replacement_gets_no_answer(cluster, proxy, prefix, arrives):
    name, sound = lengthen(cluster, f"long-{arrives}", prefix)

    def fail_once(request):
        if request.kind != "complete" or "damaged" in request.path:
            return proxy.forward(request)
        proxy.answer = proxy.forward
        if arrives:
            proxy.forward(request)
        return error(503, "SlowDown")

    proxy.answer = fail_once
    krc("repair", prefix, "--execute")
    assert proxy.answer == proxy.forward and prefix.read(name) == sound
