"""What points, verify and restore say about damaged backups, dumps and old stores."""

import contextlib
import sqlite3

import pytest
from scene import krc

A0 = "a", 0


def damage(path):
    path.write_bytes(path.read_bytes()[:-2] + b"XX")


def test_points_show_the_damage_that_verify_has_saved(s):
    for _ in range(3):
        s.produce_everywhere()
        s.back_up("--compress", "none")
    damage(path := s.files("a-0/*")[1])
    krc("verify", "-d", s.archive, "--save-result", status=1)
    krc("verify", "-d", s.archive, "--save-result", "-tb", status=0)
    assert [point["consistent"] for point in s.points()] == [True, False, False]
    for point in s.points():
        assert (s.restore("--point", point["id"]).returncode == 0) == point["consistent"]
    assert path.name in krc("points", s.archive, status=0).stderr
    s.repair("--execute", status=0)
    assert all(s.check_points()) and not krc("points", s.archive, status=0).stderr


@pytest.mark.parametrize("harm", [damage, lambda path: path.unlink()], ids=["damaged", "missing"])
def test_aborted_offsets_beside_a_damaged_file_are_not_called_compacted(s, harm):
    for _ in range(3):
        for commits in True, False, True:
            s.cluster.produce(A0, "klm", producer=7)
            s.cluster.end_transaction(7, commits=commits)
        s.back_up()
    harm(s.files("a-0/*")[1])
    table = krc("verify", "-d", s.archive, "-ta:0", "-J", status=None).stderr.splitlines()
    row = dict(zip(*map(str.split, table), strict=True))
    assert row["COMPACTED"] == "0" and int(row["ABORTED"]) + int(row["CONTROL"]) == 12
    assert int(row["ABORTED"]) >= 6


@pytest.mark.parametrize("partitions", [2, 3])
def test_a_dump_in_more_partitions(s, partitions):
    dump = krc("read", "-b", s.source.address, "-ta", "-eJ", status=0).stdout
    s.target.tell("create a", partitions)
    done = krc("restore", "--jsonl", "-", "-b", s.target.address, "-q", input=dump, status=0)
    assert ("keys to other partitions" in done.stderr) == (partitions == 3)


def test_the_progress_of_0_4_0_in_a_second_history(s):
    """Its store lacks the row with the history's number."""
    s.back_up()
    s.cluster.delete("a")
    s.cluster.create("a")
    for _ in range(4):
        s.cluster.produce(A0, "kl")
    s.back_up(status=None)
    line = s.restore_words("-ta", "--store", s.folder / "db")
    krc(*line, status=0)
    with contextlib.closing(sqlite3.connect(s.folder / "db")) as db, db:
        for row in "% history", "% trail 0":  # without its checkpoint, the restore is unfinished
            assert db.execute("DELETE FROM settings WHERE name LIKE ?", [row]).rowcount == 1
    s.target.tell("trim", *A0, 2)
    s.cluster.produce(A0, "kl")
    s.back_up()
    krc(*line, status=0)
    assert s.target.dump()["a"][1][0][0][-8:] == s.cluster.log(A0).records(2)
