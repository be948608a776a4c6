"""A migration moves a group as a whole, unless it is told to move a part."""

from collections.abc import Iterator
from pathlib import Path

import pytest
from test_skipped_work import Move

T0, T1 = ("t", 0), ("t", 1)


@pytest.fixture
def m(tmp_path: Path) -> Iterator[Move]:
    """The copy has the records of t-0, and other records in t-1."""
    with Move(tmp_path) as move:
        for cluster, keys in (move.cluster, "klm"), (move.copy, "xyz"):
            cluster.create("t", 2)
            cluster.produce(T0, "abcde")
            cluster.produce(T1, keys)
        move.cluster.commit(T0, 2)
        move.cluster.commit(T1, 1)
        yield move


def committed(m: Move) -> list[bool]:
    return [unread is not None for _, unread in m.target.dump()["t"][1]]


def test_an_offset_that_is_not_found_keeps_its_group(m: Move) -> None:
    assert "group g is left alone: the offset of one" in m.migrate("--execute", status=3)
    assert committed(m) == [False, False]


@pytest.mark.parametrize(("flag", "status"), [("--force", 3), ("-tt:0", 0)])
def test_the_rest_is_moved_on_request(m: Move, flag: str, status: int) -> None:
    m.migrate("--execute", flag, status=status)
    assert committed(m) == [True, False]


def test_a_copy_that_lags_behind_the_unread_records_is_harmless(m: Move) -> None:
    m.cluster.produce(T0, "fg")
    assert "keep the copier running" in m.migrate("--execute", "-tt:0")
    assert committed(m) == [True, False]
