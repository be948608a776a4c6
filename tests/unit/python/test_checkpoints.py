"""Checkpoints in Python, and over log directories.  test_checkpoint.c has those of a cluster."""

import pickle
import shutil

import pytest
from krc.testing import write_log

import krc


def test_reading_continues_at_each_checkpoint(source):
    with krc.Consumer(source | {"max.poll.records": 9}) as consumer:
        consumer.assign("txns", 0)
        steps = [(batch.offsets(), consumer.checkpoint("txns", 0)) for batch in consumer]
        assert any(checkpoint.next_offset > offsets[-1] + 1 for offsets, checkpoint in steps)
        for i, (_, checkpoint) in enumerate(steps, 1):
            consumer.seek_checkpoint("txns", 0, checkpoint)
            assert [batch.offsets() for batch in consumer] == [offsets for offsets, _ in steps[i:]]


def test_a_batch_that_waits_behind_an_event_is_not_passed(tmp_path):
    properties, seen = {"log.dirs": tmp_path}, []
    write_log(tmp_path, "t", ["old"] * 3)
    with krc.Consumer(properties) as consumer:
        consumer.assign("t", 0)
        old, checkpoint = consumer.poll(), consumer.checkpoint("t", 0)
    assert (tmp_path / "t-0/partition.metadata").read_text().split()[-1] == old.topic_id
    assert pickle.loads(pickle.dumps(old)).topic_id == old.topic_id
    shutil.rmtree(tmp_path / "t-0")
    write_log(tmp_path, "t", ["new"] * 5)

    def on_event(event):
        seen.append((event.type.name, consumer.checkpoint("t", 0).next_offset))

    with krc.Consumer(properties, on_event=on_event) as consumer:
        consumer.assign("t", 0)
        consumer.seek_checkpoint("t", 0, checkpoint)
        assert [len(batch) for batch in consumer] == [5]
        assert seen == [("RECREATED", 0), ("CAUGHT_UP", 5)]
        consumer.seek_checkpoint("t", 0, (3, None))
        assert consumer.poll().offsets() == [3, 4]
    with krc.Consumer(properties, on_event=lambda _: consumer.stop()) as consumer:
        consumer.assign("t", 0)
        consumer.seek_checkpoint("t", 0, checkpoint)
        assert consumer.poll() is None and consumer.poll() is None
        assert consumer.checkpoint("t", 0).next_offset == 0


@pytest.mark.parametrize("wrong", [7, ("7", ""), (7, "x"), (7, "x" * 1024), (7, "\0"), (2**63, "")])
def test_what_is_no_checkpoint_is_refused(source, wrong):
    with krc.Consumer(source) as consumer:
        consumer.assign("txns", 0)
        with pytest.raises((TypeError, krc.errors.InvalidError)):
            consumer.seek_checkpoint("txns", 0, wrong)
        assert consumer.checkpoint("txns", 0).next_offset == 0
