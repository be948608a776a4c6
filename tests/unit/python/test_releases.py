"""Continues the checkpoints and the tables that releases wrote with released_consumers.py."""

import contextlib
import json
import sqlite3

import pytest
from brokers import Cluster
from released_consumers import RELEASES, catch_up, dump, fill

import krc


@pytest.fixture(params=sorted(RELEASES.glob("*-consumers.json")), ids=lambda path: path.name[:8])
def sample(request):
    return json.loads(request.param.read_text())


@pytest.fixture
def cluster(sample):
    with Cluster() as started:
        fill(started)
        started.tell("commit t 0", *sample["mark"])
        started.produce()
        yield started


def test_its_tables_go_on_and_keep_their_losses(sample, cluster, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "db")) as db:
        db.executescript("\n".join(sample["sqlite"]))
    assert catch_up(cluster.properties, tmp_path / "db") == [*range(21, 31)]
    assert catch_up(cluster.properties, tmp_path / "db") == []
    (loss,) = (line for line in dump(tmp_path / "db") if 'INTO "krc_losses"' in line)
    assert loss in sample["sqlite"]


def test_its_mark_shows_that_the_tables_are_lost(cluster, tmp_path):
    with pytest.raises(krc.errors.MismatchError):
        catch_up(cluster.properties, tmp_path / "db")


def read_on(sample, cluster):
    events = []
    with krc.Consumer(cluster.properties, on_event=events.append) as consumer:
        consumer.assign("t", 0)
        consumer.seek_checkpoint("t", 0, tuple(sample["checkpoint"]))
        return consumer.poll().offsets()[0], {event.type.name for event in events}


def test_its_checkpoint_knows_its_log(sample, cluster):
    assert read_on(sample, cluster)[0] == 15
    cluster.tell("truncate t 0 10")
    cluster.produce()
    assert read_on(sample, cluster)[0] == 10
    cluster.tell("topic-id t 99")
    assert "RECREATED" in read_on(sample, cluster)[1]
    cluster.tell("identify another")
    with pytest.raises(krc.errors.MismatchError):
        read_on(sample, cluster)
