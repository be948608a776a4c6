"""Consumer.commit with a mapping, to a store.  test_cluster.py commits to a group."""
import asyncio
import pickle

import pytest

import krc
from krc import errors

PLAIN, TXNS = ("codec-none", 0), ("txns", 0)


@pytest.fixture
def consumer(stored):
    with krc.Consumer(stored) as consumer:
        yield consumer


@pytest.fixture
def committed(stored):
    with krc.Admin(stored) as admin:
        yield lambda: admin.fetch_offsets().to_dict().get("default", {})


def test_before_the_first_batch(consumer, committed):
    consumer.assign(*PLAIN)
    consumer.assign(*TXNS, start=100)
    for offsets in ({PLAIN: 1000, TXNS: 100}, {PLAIN: 700, TXNS: 0}):
        consumer.commit(offsets)
        assert committed() == offsets
    assert consumer.poll()[0].offset == 700


def test_each_record_after_its_batch_is_gone(consumer, committed):
    consumer.assign(*PLAIN, until=40)
    for record in [record for batch in consumer for record in batch]:
        asyncio.run(consumer.commit_async({PLAIN: record.offset + 1}))
        assert committed() == {PLAIN: record.offset + 1}
    assert consumer.position(*PLAIN).account.delivered == 40


def test_markers_and_aborted_records_are_committed_with_the_record_before(consumer, committed):
    consumer.assign(*TXNS)
    steps = []
    for batch in consumer:
        for record in batch:
            consumer.commit({TXNS: record.offset + 1})
            steps.append((record.offset, committed()[TXNS]))
    following = [offset for offset, _ in steps[1:]] + [189]
    assert len(steps) == 106
    assert all(offset < stored <= to for (offset, stored), to in zip(steps, following, strict=True))
    consumer.commit({TXNS: steps[-1][0] + 1})
    assert committed() == {TXNS: 189}


def test_backwards_and_forwards_need_a_seek(consumer, committed):
    consumer.assign(*PLAIN)
    consumer.commit(batch := consumer.poll())
    for offset in (0, 700):
        before = committed()
        with pytest.raises(errors.InvalidError, match="seek"):
            consumer.commit({PLAIN: offset})
        assert committed() == before and batch.next_offset < 700
        consumer.seek(*PLAIN, offset)
        consumer.commit({PLAIN: offset})
        assert committed() == {PLAIN: offset}


def test_errors_say_what_to_do(consumer):
    with pytest.raises(errors.NotFoundError, match="not assigned.*poll until.*Admin.set_offsets"):
        consumer.commit({TXNS: 1})
    with pytest.raises(TypeError, match="not a pair of topic and partition"):
        consumer.commit({"txns": 1})


@pytest.mark.parametrize("more, error", [
    ({("txns", 1): 5}, errors.NotFoundError), ({TXNS: krc.LATEST}, errors.InvalidError),
    ({TXNS: 2**63}, errors.InvalidError), ({TXNS: 1.5}, TypeError)], ids=str)
def test_one_bad_entry_changes_nothing(consumer, committed, more, error):
    consumer.assign(*PLAIN)
    consumer.assign(*TXNS)
    with pytest.raises(error):
        consumer.commit({PLAIN: 5} | more)
    assert committed() == {} and consumer.poll()[0].offset == 0


def test_an_offset_that_cannot_be_counted(consumer, committed):
    consumer.assign("compacted", 0)
    batches = list(consumer)
    batch = next(b for b in batches if b[-1].offset - b[0].offset >= len(b))
    index, batches = batches.index(batch), pickle.loads(pickle.dumps(batches))  # releases them
    batch = batches[index]
    with pytest.raises(errors.InvalidError, match="no longer be counted"):
        consumer.commit({("compacted", 0): batch[0].offset + 1})
    assert committed() == {}
    consumer.commit({("compacted", 0): batch.next_offset})
    following = batches[batches.index(batch) + 1]
    assert batch.next_offset <= committed()["compacted", 0] <= following[0].offset


def test_without_a_place_for_offsets(source):
    with krc.Consumer(source) as consumer, pytest.raises(errors.StateError, match="nothing to"):
        consumer.assign(*PLAIN)
        consumer.commit({PLAIN: 5})
