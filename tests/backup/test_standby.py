"""A standby is restored again after each backup, always with the same store."""

import pytest
from scene import Scene, krc

A0, B0 = ("a", 0), ("b", 0)


def update(s: Scene, *flags: str, status: int = 0) -> str:
    s.back_up()
    return krc(*s.restore_words("--store", s.folder / "standby.db", *flags), status=status).stderr


@pytest.mark.parametrize("keys_instead", ["", "x", "xyz"])
def test_it_notices_a_truncation_behind_an_open_transaction(s: Scene, keys_instead: str) -> None:
    s.cluster.produce(A0, producer=1)
    s.cluster.produce(A0)
    update(s)
    s.cluster.truncate(A0, 3)
    if keys_instead:
        s.cluster.produce(A0, keys_instead)
    s.cluster.end_transaction(1)
    assert "differs" in update(s, status=1)


def test_records_behind_an_open_transaction_may_be_compacted(s: Scene) -> None:
    s.cluster.produce(B0, "t", producer=1)
    s.cluster.produce(B0, "x")
    update(s)
    s.cluster.end_transaction(1)
    s.cluster.produce(B0, "x")
    s.cluster.compact(B0)
    update(s)
    assert sorted(s.target.dump()["b"][1][0][0]) == sorted(s.cluster.log(B0).records())


def test_one_of_two_open_transactions_ends(s: Scene) -> None:
    s.cluster.produce(A0, producer=1)
    s.cluster.produce(A0)
    update(s)
    s.cluster.produce(A0, producer=2)
    s.cluster.end_transaction(1)
    for _ in range(2):
        update(s)
    assert sorted(s.target.dump()["a"][1][0][0]) == sorted(s.cluster.log(A0).records())


def test_an_outdated_value_is_reported_until_it_is_replaced(s: Scene) -> None:
    s.cluster.produce(B0, "x", producer=1)
    s.cluster.produce(B0, "x")
    update(s)
    s.cluster.end_transaction(1)
    for _ in range(2):
        assert "outdated value" in update(s, status=3)
    s.cluster.produce(B0, "x")
    update(s)
    assert "transaction" not in update(s)


def test_it_may_delete_all_records_that_were_given_up(s: Scene) -> None:
    s.cluster.configure("a", "retention.ms", 1000)
    update(s, "--saved-retention")
    s.target.tell("trim", *A0, 2)
    before = s.target.dump()
    update(s, "--saved-retention")
    assert s.target.dump() == before
    assert "were deleted, up to offset 2" in update(s, status=3)


def test_a_new_copy_with_as_many_other_records_is_reported(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    for key, producer in ("x", 0), ("t", 1), ("x", 0):
        s.cluster.produce(B0, key, producer=producer)
    update(s)
    s.cluster.end_transaction(1)
    for _ in range(2):
        s.cluster.produce(B0, "y")
    s.cluster.compact(B0)
    s.back_up("--full-every", "30d")
    assert "delete topic b" in update(s, status=3)


def test_it_follows_a_log_that_was_once_truncated(s: Scene) -> None:
    s.cluster.produce(A0, "xyz", time=2**42)
    s.back_up()
    s.cluster.truncate(A0, 2)
    s.cluster.produce(A0)
    s.back_up(status=3)
    for start in 2, 3, 4:
        assert "after its latest point" not in update(s, "--as-it-was")
        assert s.target.dump()["a"][1][0][0] == s.cluster.log(A0).records()
        s.cluster.produce(A0)
        s.cluster.trim(A0, start)


def test_a_deleted_topic_does_not_stop_it(s: Scene) -> None:
    s.cluster.create("c")
    update(s)
    s.cluster.produce(("c", 0))
    s.back_up()
    s.cluster.delete("c")
    assert "unfinished" not in update(s)


def test_progress_after_a_checkpoint_does_not_count_without_it(s: Scene) -> None:
    for _ in range(2):
        update(s)
        s.cluster.produce(A0, "xy")
    s.cluster.produce(A0)
    s.back_up()
    s.cluster.truncate(A0, 6)
    s.cluster.trim(A0, 2)
    s.back_up(status=3)
    assert "a-0 is not empty" in update(s, "--as-it-was", status=1)


def test_a_group_in_a_gap_is_not_ahead_of_a_new_copy(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    for _ in range(3):
        s.cluster.produce(B0, "x")
        s.cluster.commit(B0, 3)
        update(s)
    s.target.tell("drop", *B0, 0)
    s.target.tell("drop", *B0, 3)
    for _ in range(2):
        s.cluster.produce(B0, "y")
    for offset in 0, 2, 5:
        s.source.tell("drop", *B0, offset)
    assert "anew" in s.back_up("--full-every", "30d").stderr
    assert "further on" not in update(s)


def test_a_gap_does_not_explain_a_tombstone_that_it_never_got(s: Scene) -> None:
    s.cluster.configure("b", "delete.retention.ms", 1)
    s.source.tell("produce b 0 1 1 k TOMBSTONE")
    s.source.tell("ongoing 1")
    for _ in range(2):
        s.cluster.produce(B0, "x")
        update(s)
    s.target.tell("drop", *B0, 0)
    s.source.tell("mark b 0 1 1")
    s.source.tell("ongoing")
    for _ in range(2):
        s.cluster.produce(B0, "y")
    for offset in 0, 3, 6:
        s.source.tell("drop", *B0, offset)
    assert "anew" in s.back_up("--full-every", "30d").stderr
    assert "delete topic b" in update(s, status=1)
