"""Follows both ways that a message offers: the safe one, and the flag that deletes or overrides."""

import time

import pytest
from scene import krc

A0, A1, B0 = ("a", 0), ("a", 1), ("b", 0)


def names_first(said, safe, risky):
    return any(0 <= line.find(safe) < line.find(risky) for line in said.splitlines())


def prune(s, *words):
    return krc("prune", s.archive, *words, "--execute", status=0).stderr


def test_keep_leaves_the_point_whole_and_ignore_points_does_not(s):
    s.back_up()
    time.sleep(1.05)
    s.produce_everywhere()
    s.back_up()
    assert names_first(prune(s, "--before", "@now"), "--keep", "--ignore-points")
    prune(s, "--keep", "1s")
    s.check_restore()
    prune(s, "--before", "@now", "--ignore-points")
    s.restore(status=0)
    assert [records for records, _ in s.target.dump()["a"][1]] == [[], []]


def test_full_every_frees_the_files_of_a_compacted_topic(s):
    s.back_up()
    old = s.files("b-0/*.log*")
    said = prune(s, "-t", "b", "--before", "@now", "--ignore-points")
    assert names_first(said, "--full-every", "--force")
    assert old and all(file.exists() for file in old)
    for _ in range(3):
        s.cluster.produce(B0, "kl")
        s.cluster.compact(B0)
        time.sleep(1.05)
        s.back_up("--full-every", "1s", "--keep", "1s")
    assert not any(file.exists() for file in old)
    s.check_restore()


@pytest.mark.parametrize("forces", [False, True])
def test_a_reset_rewinds_only_what_it_names_and_force_rewinds_all(s, forces):
    def unread():
        return [len(rest) for _, rest in s.target.dump()["a"][1]]

    for place in A0, A1:
        s.cluster.commit(place, 1)
    s.back_up()
    s.check_restore()
    for place in A0, A1:
        s.target.tell("commit", *place, 2)
    said = krc(*s.restore_words(), status=0).stderr
    assert names_first(said, "krc offsets reset", "--force") and unread() == [0, 0]
    if forces:
        krc(*s.restore_words("--force"), status=0)
    else:
        group = said.split(" is further on")[0].split()[-1]
        place = "-b", s.target.address, "-g", group, "-t", "a:0"
        krc("offsets", "reset", *place, "--to-offset", 1, "--execute", status=0)
    assert unread() == ([1, 1] if forces else [1, 0])
