"""The library finds a run's topics and starts, so Python gets what the command gets."""

import json
from datetime import UTC, datetime

import krc
import pytest
from logs import TIME


def produce(brokers, topic, count):
    for _ in range(count):
        brokers.tell("produce", topic, 0, 0, TIME, "k", "v")


def offsets_in(output):
    return {
        path.stem: [json.loads(line)["offset"] for line in path.read_text().splitlines()]
        for path in output.glob("*.jsonl")
    }


@pytest.fixture
def cluster(brokers):
    for topic, count in ("orders-1", 3), ("orders-2", 2), ("payments", 9):
        brokers.tell("create", topic, 1)
        produce(brokers, topic, count)
    return {"bootstrap.servers": brokers.address}


def test_a_pattern(cluster, tmp_path):
    krc.replay(cluster, "^orders", to=tmp_path)
    assert offsets_in(tmp_path) == {"orders-1-0": [0, 1, 2], "orders-2-0": [0, 1]}


@pytest.mark.parametrize(
    "topic, error", [("^none", "no topics that match"), ("order-1", 'the nearest is "orders-1"')]
)
def test_nothing_to_read_leaves_no_output(topic, error, cluster, tmp_path):
    with pytest.raises(krc.errors.NotFoundError, match=error):
        krc.replay(cluster, topic, to=tmp_path / "out")
    with pytest.raises(krc.errors.NotFoundError, match=error):
        krc.read(cluster, topic)
    assert not (tmp_path / "out").exists()


def test_one_missing_topic_does_not_stop_the_others(cluster, tmp_path):
    findings = krc.Findings()
    with pytest.raises(krc.errors.IncompleteError, match='no topic "gone"'):
        krc.replay(cluster, "orders-2", "gone", to=tmp_path, findings=findings)
    assert offsets_in(tmp_path) == {"orders-2-0": [0, 1]}
    assert [one.name for one in findings] == ["end-not-reached"]


def test_a_follower_reads_a_later_topic_of_its_pattern(cluster, brokers, tmp_path):
    properties = {**cluster, "metadata.max.age.ms": 50, "commit.max.delay.ms": 50}
    steps = [lambda: brokers.tell("create orders-3 1"), lambda: produce(brokers, "orders-3", 1)]

    def stop():
        if steps and offsets_in(tmp_path).get("orders-1-0"):
            steps.pop(0)()
        return offsets_in(tmp_path).get("orders-3-0") == [0]

    krc.replay(properties, "^orders", to=tmp_path, follow=True, stop=stop)
    assert sorted(offsets_in(tmp_path)) == ["orders-1-0", "orders-2-0", "orders-3-0"]


def test_a_start_that_would_leave_a_hole(cluster, tmp_path):
    krc.replay(cluster, "payments", to=tmp_path, until=2)
    with pytest.raises(krc.errors.MismatchError, match="cannot start at offset 6"):
        krc.replay(cluster, "payments", to=tmp_path, start=6)
    assert offsets_in(tmp_path) == {"payments-0": [0, 1]}
    krc.replay(cluster, "payments", to=tmp_path, start=krc.LATEST)
    assert offsets_in(tmp_path) == {"payments-0": [*range(9)]}


@pytest.mark.parametrize(
    "wrong, error",
    [
        ({"start": 5, "until": 4}, "start is after until"),
        ({"start": datetime.now(UTC), "until": datetime(2020, 1, 1, tzinfo=UTC)}, "is after until"),
        ({"start": krc.EARLIEST, "join": True}, "join cannot be combined"),
    ],
)
def test_a_range_that_makes_no_sense(wrong, error, cluster, tmp_path):
    with pytest.raises(krc.errors.InvalidError, match=error):
        krc.replay({**cluster, "group.id": "g"}, "payments", to=tmp_path / "out", **wrong)
    assert not (tmp_path / "out").exists()
