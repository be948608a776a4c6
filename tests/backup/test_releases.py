"""Continues the backups and the interrupted restores that releases wrote with released.py."""

import tarfile

import pytest
from model import fault_of
from released import RELEASES, history, latest_words, policy_words, recent_words, standby_words
from scene import Scene, krc


@pytest.fixture(params=sorted(RELEASES.glob("*-backups.tar.xz")), ids=lambda path: path.name[:8])
def s(request, tmp_path):
    with Scene(tmp_path) as scene, tarfile.open(request.param) as tar:
        tar.extractall(tmp_path)
        scene.states = list(history(scene.cluster))
        yield scene


def test_each_point_restores_and_the_backup_goes_on(s):
    assert s.files("b-0.h2/*.log*"), "the full copy"
    krc("verify", "-d", s.archive, status=0)
    first, second = s.states  # the second run has a point before its full copy, and one after it
    for point, state in zip(s.points(), (first, second, second), strict=True):
        s.check_restore("--point", point["id"], state=state)
    s.cluster.produce(("a", 0))
    s.back_up()
    s.status()
    s.check_restore()


def test_its_anchors_show_a_return_to_a_snapshot(s):
    s.cluster.roll_back(("a", 0), 6)
    s.cluster.produce(("a", 0), "xy")
    assert "a-0: the log has other records than were read" in s.back_up(status=3).stderr


def test_its_marks_choose_the_point(s):
    s.restore("--point", s.points()[0]["id"], status=0)
    for mark in (s.folder / "marks").read_text().splitlines():
        s.target.tell("restore-mark", mark)
    assert "unfinished restore of point" in krc(*s.restore_words(), status=0).stderr
    assert not fault_of(s.target.dump(), s.states[:1])


@pytest.mark.parametrize("path", sorted(RELEASES.glob("*-standby.tar.xz")), ids=lambda p: p.name)
@pytest.mark.parametrize("flags", [(), ("--standby",)])
def test_its_verification_counts_and_its_standby_goes_on(path, flags, tmp_path):
    with Scene(tmp_path) as s, tarfile.open(path) as tar:
        tar.extractall(tmp_path)
        next(history(s.cluster))
        assert s.files("a-1/*")[0].name in krc("status", s.archive, status=3).stdout
        s.repair("--execute", status=0)
        s.status()
        s.restore(status=0)  # the target as the release has left it
        s.produce_everywhere()
        s.cluster.commit(("a", 0), 3)
        if flags:
            s.cluster.grow("a")
            s.cluster.configure("a", "flush.messages", 77)
            s.cluster.commit(("a", 0), 0)
        s.back_up()
        krc(*s.restore_words("--store", tmp_path / "standby.db", *flags), status=0)
        assert not fault_of(s.target.dump(), [s.cluster.topics])


@pytest.fixture(params=sorted(RELEASES.glob("*-following.tar.xz")), ids=lambda path: path.name[:8])
def following(request, tmp_path):
    with Scene(tmp_path) as scene, tarfile.open(request.param) as tar:
        tar.extractall(tmp_path)
        list(history(scene.cluster))
        yield scene


def test_its_damaged_range_spoils_only_the_later_point(following):
    assert [point["consistent"] for point in following.points()] == [True, False]


def test_its_standby_follows_settings_and_rewound_groups(following):
    s = following
    s.repair("--execute", status=0)
    s.restore(status=0)  # the target as the release has left it
    assert s.target.dump()["a"][0]["flush.messages"] == "5"
    s.cluster.configure("a", "flush.messages", 77)
    s.cluster.commit(("a", 0), 0)
    s.produce_everywhere()
    s.back_up()
    assert krc(*standby_words(s), "-q", "--strict", status=0).stderr == ""
    assert not fault_of(s.target.dump(), [s.cluster.topics])


def test_its_replay_knows_which_partition_was_added(following):
    following.cluster.grow("a")
    following.produce_everywhere("k")
    krc(*recent_words(following), status=0)
    read = krc("read", "-qd", following.folder / "recent", "-f%p:%o ", status=0)
    assert sorted(read.stdout.split()) == ["0:8", "2:0"]


@pytest.fixture(params=sorted(RELEASES.glob("*-policies.tar.xz")), ids=lambda path: path.name[:8])
def policies(request, tmp_path):
    with Scene(tmp_path) as scene, tarfile.open(request.param) as tar:
        tar.extractall(tmp_path)
        list(history(scene.cluster))
        yield scene


@pytest.mark.parametrize("name", ["store", "journals"])
def test_its_unconfirmed_policy_spares_the_topic_until_a_run_confirms_it(policies, name):
    archive = policies.folder / name
    prune = "prune", archive, "--before", "@now", "-J"
    assert "--not-compacted" in krc(*prune, status=3).stderr
    policies.cluster.configure("a", "cleanup.policy", "delete")
    policies.produce_everywhere("k")
    krc(*policy_words(policies, name), status=0)
    assert krc(*prune, status=0).stdout
    read = krc("read", "-qd", archive, "-f%p:%o ", status=0)
    assert sorted(read.stdout.split()) == [f"{p}:{o}" for p in range(2) for o in range(9)]


def test_its_consumer_knows_which_partition_was_added(policies):
    policies.cluster.grow("a")
    policies.produce_everywhere("k")
    assert sorted(krc(*latest_words(policies), status=0).stdout.split()) == ["0:8", "1:8", "2:0"]
