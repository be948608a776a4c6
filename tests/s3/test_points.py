"""Restore points of a backup that follows into a bucket."""

import json
import os
from contextlib import contextmanager

from logs import krc
from processes import start, wait_until


def backup_of(cluster, topics, prefix):
    source = "-b", cluster.bootstrap, "-t", topics
    return "replay", *source, "--to", str(prefix), "--format=segment", "--with-groups"


def points(prefix):
    names = [name for name in prefix.names(own=True) if name.startswith("_krc/points/")]
    return b"".join(map(prefix.read, names))


@contextmanager
def following(cluster, topics, prefix, **pipes):
    flags = "--follow", "--jobs=2", "-X", "commit.max.delay.ms=1000"
    backup = start(os.environ["KRC"], *backup_of(cluster, topics, prefix), *flags, **pipes)
    try:
        wait_until("a point", lambda: points(prefix))
        yield
    finally:
        backup.kill()
        backup.wait()


def test_a_new_topic_joins_the_points_with_its_settings(cluster, prefix):
    helper, servers = cluster.helper, ["-b", cluster.bootstrap]
    helper("create", "grown-old", 2)
    with following(cluster, "^grown-.*", prefix):
        helper("send", "grown-old", 0, 0, 20, 10)
        helper("commit", "growers", "grown-old", 0, 7)
        helper("create", "grown-new", 1)
        wait_until("a point with the new topic", lambda: b"grown-new" in points(prefix))
    assert "krc-topics/grown-new.json" in prefix.names()
    assert json.loads(krc("points", prefix, "-J").stdout.splitlines()[-1])["consistent"]
    krc("restore", "-d", prefix, *servers, "--point=latest", "--topic-prefix=re", "--execute")
    assert krc("read", *servers, "-t", "regrown-old", "-e").stdout.count(b"\n") == 20
    assert helper("committed", "regrown-old", 0, "growers").split()[0] == "7"


def test_a_partition_that_holds_up_all_points_is_named(cluster, prefix, tmp_path):
    helper, errors = cluster.helper, tmp_path / "errors"
    for topic in ("held-a", "held-b"):
        helper("create", topic, 1)
        helper("send", topic, 0, 0, 5, 10)
    with errors.open("w") as out, following(cluster, "^held-.*", prefix, stderr=out):
        helper("delete", "held-b")
        helper("create", "held-b", 1)
        wait_until("a warning", lambda: "no new restore point: held-b-0" in errors.read_text())


def test_a_saved_topic_that_looks_internal_is_named(cluster, prefix):
    for topic in ("app_offsets", "__app_offsets"):
        cluster.helper("create", topic, 1)
    krc(*backup_of(cluster, "^_*app_offsets", prefix))
    plan = "restore", "-d", prefix, "-b", cluster.bootstrap
    assert b"topic __app_offsets is left out" in krc(*plan).stderr
    assert b"__app_offsets" in krc(*plan, "-t", "__app_offsets").stdout
