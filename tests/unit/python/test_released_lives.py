"""Continues what releases have stored with released_lives.py."""

import json
import shutil

import pytest
from brokers import Cluster, committed, until
from released_lives import RELEASES, T0, age, export, serving
from sql_life import Life


@pytest.fixture(params=sorted(RELEASES.glob("*-lives.tar.xz")), ids=lambda path: path.name[:8])
def sample(request, tmp_path):
    shutil.unpack_archive(request.param, tmp_path / "sample")
    return tmp_path / "sample"


@pytest.mark.parametrize("kind", ["moved", "reset"])
def test_a_service_follows_its_move_but_not_its_reset(sample, tmp_path, kind):
    with Life(tmp_path) as life:
        life.produce()
        life.produce()
        shutil.copy(sample / "service.db", life.path)
        if kind == "moved":
            life.mirror("sales")
        for mark in json.loads((sample / "marks.json").read_text())[kind]:
            life.cluster.tell("commit", *mark)
        life.run(group_offsets="follow")
        assert life.is_complete()


def test_its_deleted_topic_is_not_recorded_again(sample, tmp_path, monkeypatch):
    monkeypatch.setattr("krc.sql._run.REVIEW_SECONDS", 0)
    with Life(tmp_path) as life:
        shutil.copy(sample / "deleted.db", life.path)
        losses = life.query("SELECT * FROM krc_losses")
        life.cluster.tell("delete sales")
        with serving(life):
            for end in range(1, 5):
                life.append(life.cluster, "t", 0, [end])
                until(lambda end=end: committed(life.cluster.properties) == end)
        assert life.query("SELECT * FROM krc_losses") == losses != []


def test_its_backup_knows_what_has_expired_and_what_was_open(sample):
    read = "read", "-d", sample / "backup", "-f%o "
    sound = export(*read, start=1, end=3)
    assert (sound.stdout, sound.returncode) == ("1 2 ", 0)
    assert export(*read, start=0, end=3).returncode == 3
    last_run = max(json.loads(it.read_text())["id"] for it in sample.glob("backup/_krc/points/*/*"))
    assert "open transaction" in export(*read, start=1, end=last_run - T0).stderr


def test_its_replay_remembers_a_doubted_start(sample):
    with Cluster() as cluster:
        list(age(cluster))
        cluster.tell("set t retention.ms -1")  # the cluster itself no longer raises a doubt
        replay = "replay", "-b", cluster.address, "--to"
        assert export(*replay, sample / "new", end=2).returncode == 0
        assert export(*replay, sample / "doubted", end=2).returncode == 3
