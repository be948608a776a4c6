"""Restores into topics from which Kafka removes records: by compaction, or by retention."""

import pytest
from scene import Scene, krc

B0 = "b", 0


@pytest.mark.parametrize(("removed", "status"), [(0, 0), (1, 1)])
def test_a_restore_continues_after_compaction_but_not_after_a_loss(
    s: Scene, removed: int, status: int
) -> None:
    s.cluster.produce(B0, "kmn")
    s.cluster.commit(B0, 2)
    s.back_up()
    saved = s.cluster.log(B0).records()
    s.target.tell("create b 1")
    s.target.tell("set b cleanup.policy compact")
    for until in 1, 2, 3:
        krc(*s.restore_words("-tb", "--no-groups", "--until", until), status=0)
    s.target.tell("drop", *B0, removed)
    krc(*s.restore_words("-tb"), status=status)
    expected = (saved[1:], saved[2:]) if status == 0 else ([saved[0], saved[2]], None)
    assert s.target.dump()["b"][1] == [expected]
