"""From a bucket back into a cluster."""

import pytest
from logs import krc


@pytest.mark.parametrize(
    ("topic", "flags", "source"),
    [
        ("segments", "--format segment --with-groups", "-d"),
        ("lines", "--partition-by day", "--jsonl"),
    ],
)
@pytest.mark.three_brokers
def test_restore(cluster, prefix, tmp_path, monkeypatch, topic, flags, source):
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    helper, servers = cluster.helper, ["-b", cluster.bootstrap]
    helper("create", topic, 2)
    helper("send", topic, 0, 0, 500, 5000)
    helper("commit", "readers", topic, 0, 123)
    krc("replay", *servers, "-t", topic, "--to", prefix, "--rotate", "2MB", *flags.split())
    restore = [
        "restore",
        source,
        prefix,
        "--to-bootstrap-server",
        cluster.bootstrap,
        "--topic-prefix",
    ]
    krc(*restore, "new-", "--execute")
    old, new = (krc("read", *servers, "-t", name, "-e").stdout for name in (topic, f"new-{topic}"))
    assert old == new and new.count(b"\n") == 500 and helper("end", f"new-{topic}", 1) == "0"
    if topic == "segments":
        assert helper("committed", "new-segments", 0, "readers").split()[0] == "123"
    first = prefix.files()[0]["path"]
    prefix.call("delete_object", first.removeprefix(f"{prefix}/"))
    run = krc(*restore, "other-", status=3)
    assert f"{first} is missing".encode() in run.stdout + run.stderr
    assert list(tmp_path.iterdir()) == []


def test_each_history_has_its_own_groups(cluster, prefix):
    helper, servers = cluster.helper, ["-b", cluster.bootstrap]
    replay = ["replay", *servers, "-t", "reborn", "--to", prefix, "--format", "segment"]
    records = {}
    for history in (1, 2):
        helper("create", "reborn", 1)
        helper("send", "reborn", 0, 100 * history, 50 * history, 10)
        helper("commit", "readers", "reborn", 0, 10 * history)
        krc(*replay, "--with-groups", "--new-history", status=0 if history == 1 else 3)
        records[history] = krc("read", *servers, "-t", "reborn", "-e").stdout
        helper("delete", "reborn")
    for history, flags in ((1, ["--history", "1"]), (2, [])):
        krc("restore", "-d", prefix, *servers, "--topic-prefix", f"{history}.", "--execute", *flags)
        assert krc("read", *servers, "-t", f"{history}.reborn", "-e").stdout == records[history]
        assert helper("committed", f"{history}.reborn", 0, "readers") == str(10 * history)


def test_a_restored_group_is_not_ahead_by_a_marker(cluster, log, tmp_path):
    servers, copy = ["-b", cluster.bootstrap], ["--topic-prefix", "marked."]
    krc("restore", "-d", log, *servers, *copy, "--execute")
    cluster.helper("commit", "marked", "marked.t", 0, 201)
    group = ["--store", tmp_path / "store", "-g", "marked"]
    for offset, status in (199, 3), (200, 0):
        krc("offsets", "import", *group, input=b"t,0,%d\n" % offset)
        to = ["--to-bootstrap-server", cluster.bootstrap, *copy]
        krc("offsets", "migrate", "-d", log, *group, *to, status=status)
