"""Replays with --time-field write each record once, whichever of them is killed."""

import itertools
import random

import pytest
from confluent_kafka import Producer
from conftest import Prefix
from events import BY_FIELD, assert_each_once_in_its_hour, events
from logs import KRC, Record, krc, write_log
from processes import start, wait_until
from test_commits import killed_after
from test_members import QUICK, SHORT_SESSION, has_no_lag

FLAGS = "--format=parquet", *BY_FIELD


def test_kills_in_a_bucket(minio, proxy, tmp_path):
    log = write_log(tmp_path / "log", [*map(Record, events(random.Random(1), 300))])
    for n in itertools.count(3, 11):
        prefix = Prefix(minio)
        replay = "replay", "-d", log, "--to", prefix.url, "--rotate=8KB", *FLAGS
        if killed_after(proxy, n, (), *replay) == 0:
            break
        krc(*replay)
        krc("verify", "-d", prefix)
        assert_each_once_in_its_hour([prefix.download(tmp_path / str(n))], 300)
    assert n > 20
    assert b"change --time-field" in krc(*replay[:-2], status=1).stderr


@pytest.mark.parametrize("place", ["bucket", "disk"])
def test_kills_in_a_group(cluster, prefix, tmp_path, place):
    topic, producer = f"events-{place}", Producer({"bootstrap.servers": cluster.bootstrap})
    values, outs = events(random.Random(1), 900), [tmp_path / "a", tmp_path / "b"]
    cluster.helper("create", topic, 3)

    def member(i):
        to = prefix.url if place == "bucket" else outs[i]
        source = "-b", cluster.bootstrap, "-t", topic, "-g", topic, *QUICK, SHORT_SESSION
        return [KRC, "replay", *source, "--join", "--follow", "--to", to, *FLAGS]

    def count_files():
        return len(prefix.names() if place == "bucket" else list(tmp_path.rglob("*.parquet")))

    members = [start(*member(0)), start(*member(1))]
    for i in 0, 1, 0:
        before = count_files()
        for n, value in enumerate(itertools.islice(values, 300)):
            producer.produce(topic, value, partition=n % 3)
        assert producer.flush(60) == 0
        wait_until("a new file", lambda before=before: count_files() > before)
        members[i].kill()
        members[i].wait()
        members[i] = start(*member(i))
    wait_until("the group's offsets", lambda: has_no_lag(cluster.helper, topic, 3))
    for i, run in enumerate(members):
        run.kill()
        run.wait()
        krc(*member(i)[1:], "--recover")
    assert_each_once_in_its_hour([prefix.download(outs[0])] if place == "bucket" else outs, 900)


def test_a_misspelt_path_leaves_nothing_and_paths_may_be_added(prefix, tmp_path):
    log = write_log(tmp_path / "log", [*map(Record, events(random.Random(1), 300))])
    replay = "replay", "-d", log, "--to", prefix.url, *FLAGS[:-1]
    krc(*replay, "value.event.tiem", status=2)
    assert not prefix.names()
    krc(*replay, "value.event.time", "--until=100")
    krc(*replay, "value.event.time,timestamp")
    krc(*replay, "value.event.time", status=1)
    assert_each_once_in_its_hour([prefix.download(tmp_path / "copy")], 300)
