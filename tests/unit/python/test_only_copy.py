"""The records that a replay has read stay in its output when the log no longer contains them."""

import json
import threading

import krc
import pytest
from brokers import Cluster, committed

CHANGES = {"recreated": "recreate t", "truncated": "truncate t 0 5", "deleted": "delete t"}
ERRORS = {"recreated": krc.errors.RecreatedError, "truncated": krc.errors.TruncatedError}


@pytest.fixture
def cluster():
    with Cluster() as cluster:
        cluster.produce(batches=2, size=5)
        yield cluster


def follow(cluster, target, change, **options):
    """Changes the log when ten records are read.  Whole files are committed only after minutes."""
    changed = threading.Event()

    def on_progress(progress):
        if progress.records == 10 and not changed.is_set():
            cluster.tell(CHANGES[change])
            changed.set()

    def stop():
        return change == "deleted" and any(target.rglob("*.jsonl"))

    properties = cluster.properties | options.pop("properties", {})
    krc.replay(
        properties,
        "t",
        to=target,
        partition_by="day",
        follow=True,
        stop=stop,
        on_progress=on_progress,
        on_event=lambda _: None,
        **options,
    )


def offsets_in(target):
    lines = [line for file in target.rglob("*.jsonl") for line in file.read_text().splitlines()]
    return sorted(json.loads(line)["offset"] for line in lines)


@pytest.mark.parametrize("join", [False, True])
@pytest.mark.parametrize("change", ["recreated", "truncated"])
def test_a_follower_commits_before_it_refuses_a_new_history(cluster, tmp_path, change, join):
    with pytest.raises(ERRORS[change], match=change):
        follow(cluster, tmp_path / "out", change, join=join)
    assert offsets_in(tmp_path / "out") == list(range(10))
    # A truncated topic is still the group's, and other members must not write its records again.
    assert committed(cluster.properties) == (10 if join and change == "truncated" else None)


@pytest.mark.parametrize("change", ["recreated", "truncated"])
def test_so_does_one_that_may_not_reset_its_offset(cluster, tmp_path, change):
    with pytest.raises(ERRORS[change]):
        follow(cluster, tmp_path / "out", change, properties={"auto.offset.reset": "none"})
    assert offsets_in(tmp_path / "out") == list(range(10))


@pytest.mark.parametrize("join", [False, True])
def test_a_follower_commits_when_its_topic_is_deleted(cluster, tmp_path, join):
    follow(cluster, tmp_path / "out", "deleted", join=join)
    assert offsets_in(tmp_path / "out") == list(range(10))


def test_the_next_run_continues_with_a_new_history(cluster, tmp_path):
    with pytest.raises(krc.errors.RecreatedError, match="after offsets up to 10 were replayed"):
        follow(cluster, tmp_path / "out", "recreated")
    cluster.produce(size=3)
    with pytest.raises(krc.errors.RecreatedError):
        krc.replay(cluster.properties, "t", to=tmp_path / "out", partition_by="day")
    krc.replay(
        cluster.properties,
        "t",
        to=tmp_path / "out",
        partition_by="day",
        new_history=True,
        on_event=lambda _: None,
    )
    assert offsets_in(tmp_path / "out") == sorted([*range(10), *range(3)])
