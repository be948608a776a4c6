"""compare --allow-cleanup, with an archive as either side."""

import json

import pytest
from scene import Scene, krc

A0, B0 = ("a", 0), ("b", 0)


def compare(*words: object, status: int = 0) -> dict:
    return json.loads(krc("compare", "--allow-cleanup", "-J", *words, status=status).stdout)


@pytest.mark.parametrize("is_replay", [False, True])
def test_an_archive_keeps_what_the_cluster_has_cleaned_up(s: Scene, is_replay: bool) -> None:
    s.cluster.configure("a", "retention.bytes", 1)
    s.cluster.produce(A0, "kl")
    s.cluster.produce(B0, "kl")
    s.cluster.produce(B0, "kl")
    krc(*(s.replay_words() if is_replay else s.backup_words()), status=0)
    s.cluster.trim(A0, 2)
    s.cluster.compact(B0)
    to_archive = "-b", s.source.address, "--to-log-dir", s.archive
    from_archive = "-d", s.archive, "--to-bootstrap-server", s.source.address

    assert compare(*to_archive, "-ta:0")["expired"] == 2
    for sides in to_archive, from_archive:
        row = compare(*sides, "-tb")
        assert (row["verdict"], row["compacted"], row["notExcused"]) == ("cleaned up", 4, None)
    assert compare(*from_archive, "-ta:0")["overdue"] == 2


def test_the_retention_of_the_copy_excuses_nothing(s: Scene) -> None:
    s.cluster.produce(A0, "kl")
    s.cluster.configure("a", "retention.bytes", 1)
    krc("replay", "-b", s.source.address, "-ta", "--to", s.archive, status=0)
    s.cluster.trim(A0, 2)
    row = compare("-d", s.archive, "-ta:0", "--to-bootstrap-server", s.source.address, status=3)
    assert "retention is unknown" in row["notExcused"]


def test_a_key_that_is_too_young_to_have_expired_is_named(s: Scene) -> None:
    s.cluster.configure("b", "cleanup.policy", "compact,delete")
    s.cluster.configure("b", "retention.ms", -1)
    for keys in "x", "kl", "kl":
        s.cluster.produce(B0, keys)
    s.back_up()
    s.cluster.compact(B0)
    s.cluster.trim(B0, s.cluster.log(B0).end - 4)
    words = "compare", "--allow-cleanup", "-b", s.source.address, "--to-log-dir", s.archive, "-tb"
    assert "too young to have expired" in krc(*words, status=0).stderr
    s.cluster.configure("b", "retention.ms", 1)
    assert "too young" not in krc(*words, status=0).stderr


def test_a_copy_that_will_delete_what_the_source_keeps_is_a_warning(s: Scene) -> None:
    s.back_up()
    s.target.tell("identify other")
    s.restore(status=0)
    sides = "-b", s.source.address, "--to-bootstrap-server", s.target.address, "-ta", "-tb"
    s.target.tell("set a retention.ms 1000")
    for policy, ms, warnings in ("compact", 1000, 0), ("delete", -1, 0), ("delete", 1000, 1):
        s.target.tell("set b cleanup.policy", policy)
        s.target.tell("set b retention.ms", ms)
        said = krc("compare", "--allow-cleanup", "-q", *sides, status=0).stderr
        assert said.count("set cleanup.policy=compact") == warnings
