"""A commit that succeeds has stored what the program has finished, in a group or in a store."""
import asyncio
import pickle
import time

import pytest
from brokers import Cluster, committed, until

import krc

PLACE = "t", 0
TIMED = {"enable.auto.commit": True, "auto.commit.interval.ms": 20}


@pytest.fixture
def cluster():
    with Cluster() as started:
        yield started


@pytest.fixture
def group(cluster):
    cluster.produce(10)
    return cluster.properties


@pytest.fixture(params=["group", "store"])
def either(request, group, tmp_path):
    return group | ({"offset.store.file": tmp_path / "db"} if request.param == "store" else {})


def reading(properties):
    consumer = krc.Consumer(properties)
    (consumer.subscribe if "offset.store.file" in properties else consumer.join)("t")
    return consumer


@pytest.mark.parametrize("polls", [0, 1, 3])
def test_an_old_copy_does_not_cancel_a_retry(either, polls):
    with reading(either) as consumer:
        first, second = consumer.poll(), consumer.poll()
        consumer.retry(first)
        again = [consumer.poll() for _ in range(polls)]
        consumer.commit(second)
        assert committed(either) == 0
        assert [*again, consumer.poll()][0][0].offset == 0


def test_it_has_not_ended_while_a_retry_is_due(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign("txns", 0)
        consumer.retry(list(consumer)[-1])
        assert not consumer.ended


def test_polls_commit_after_a_stop(either):
    with reading(either | TIMED | {"auto.commit.interval.ms": 500}) as consumer:
        consumer.ack(consumer.poll())
        consumer.stop()
        until(lambda: consumer.poll() is None and committed(either) == 10)


def test_finished_batches_keep_a_member_in_its_group(group):
    with reading(group | {"max.poll.interval.ms": 3000}) as consumer:
        batches = [consumer.poll() for _ in range(10)]
        consumer.stop()
        for batch in batches:
            time.sleep(0.35)
            consumer.done(batch)
        consumer.leave()
    assert committed(group) == 100


@pytest.mark.parametrize("target, offset", [(krc.LATEST, 100), (krc.EARLIEST, 0)])
def test_a_seek_to_an_end_is_committed(either, target, offset):
    with reading(either) as consumer:
        consumer.commit(consumer.poll())
        consumer.seek(*PLACE, target)
        consumer.commit()
        assert committed(either) == offset


@pytest.mark.parametrize("target, offset", [(krc.LATEST, 100), (35, 35)])
def test_a_seek_before_the_first_poll_is_committed(either, target, offset):
    with krc.Consumer(either) as consumer:
        consumer.assign(*PLACE)
        consumer.seek(*PLACE, target)
        consumer.commit()
        assert committed(either) == offset


def test_a_commit_fails_if_the_target_of_a_seek_is_unknown(cluster, either):
    with reading(either | {"default.api.timeout.ms": 1500}) as consumer:
        consumer.ack(consumer.poll())
        cluster.tell("lead t 0 -1")
        consumer.seek(*PLACE, krc.LATEST)
        with pytest.raises(TimeoutError, match="target of a seek"):
            consumer.commit()
        assert committed(either) == 10


def test_leaving_after_a_seek_to_the_end_commits_the_work(group):
    with reading(group) as consumer:
        consumer.ack(consumer.poll())
        consumer.seek(*PLACE, krc.LATEST)
        consumer.leave()
    assert committed(group) == 10


@pytest.mark.parametrize("copy", [lambda it: it, lambda it: pickle.loads(pickle.dumps(it))])
def test_a_record_is_committed_after_another_poll(either, copy):
    with reading(either) as consumer:
        record = copy(consumer.poll()[7])
        consumer.poll()
        consumer.commit(record)
        assert committed(either) == consumer.position(*PLACE).committed == 8


def test_each_record_of_a_compacted_topic_after_the_last_poll(stored):
    with krc.Consumer(stored) as consumer:
        consumer.assign("compacted", 0)
        for count, record in enumerate([record for batch in consumer for record in batch], 1):
            consumer.commit(record)
            at = consumer.position("compacted", 0)
            assert at.committed > record.offset and at.account.delivered == count


def test_a_note_says_that_a_store_cannot_count_a_released_batch(stored, caplog):
    with krc.Consumer(stored) as consumer:
        consumer.assign("compacted", 0)
        batches = pickle.loads(pickle.dumps(list(consumer)))
        consumer.poll()
        consumer.commit(next(b for b in batches if b[-1].offset - b[0].offset >= len(b))[0])
        consumer.poll()
    assert "can no longer be counted" in caplog.text


def test_timed_commits_go_on_during_a_long_batch(either):
    with reading(either | TIMED) as consumer:
        for record in list(consumer.poll())[:3]:
            until(lambda it=record: consumer.ack(it) or committed(either) == it.next_offset)


@pytest.mark.parametrize("interval", [20, 600_000])
@pytest.mark.parametrize("finishes", [False, True])
def test_a_loop_that_finishes_nothing_is_warned(either, caplog, interval, finishes):
    with reading(either | TIMED | {"auto.commit.interval.ms": interval}) as consumer:
        (consumer.done if finishes else len)(consumer.poll())
        if interval == 20 and not finishes:
            until(lambda: "has finished none" in caplog.text, lambda: consumer.poll(0.01))
    assert caplog.text.count("has finished none") == (not finishes)


def test_asynchronous_commits_keep_their_order(either):
    async def main(consumer):
        await asyncio.gather(*(consumer.commit_async({PLACE: at}) for at in range(1, 101)))
    with reading(either) as consumer:
        assert [consumer.poll() for _ in range(10)]
        asyncio.run(main(consumer))
    assert committed(either) == 100


def test_offsets_of_many_transactions_in_flight(cluster, either):
    cluster.produce(200, size=2, commits=True)
    with reading(either) as consumer:
        ends = [consumer.poll().next_offset for _ in range(210)]
        for end in ends[10::37]:
            consumer.commit({PLACE: end})
            assert committed(either) in (end, end + 1)  # its marker may be included


def test_exactly_these_offsets(cluster, either):
    cluster.tell("grow t 2")
    with reading(either) as consumer:
        consumer.ack([consumer.poll() for _ in range(3)][-1])
        consumer.seek(*PLACE, 25)
        consumer.seek("t", 1, 1)
        for offset in 15, 80, 15:
            consumer.commit_exactly({PLACE: offset})
            assert committed(either) == offset
            assert committed(either, ("t", 1)) in (None, 0)  # at most its idle start
        with pytest.raises(krc.errors.NotFoundError):
            consumer.commit_exactly({PLACE: 16, ("t", 7): 0})
        with pytest.raises(krc.errors.InvalidError):
            consumer.commit_exactly({PLACE: krc.LATEST})
        assert committed(either) == 15 and consumer.poll()[0].offset == 25


@pytest.mark.parametrize("target, commits, offset",
                         [(30, False, 0), (30, True, 40), (10, False, 20), (6, False, 10)])
def test_a_seek_past_the_first_batch_of_a_worker(group, target, commits, offset):
    with reading(group) as consumer:
        held = consumer.poll()
        consumer.seek(*PLACE, target)
        if commits:
            consumer.commit()
        consumer.done(consumer.poll())
        consumer.leave()
    assert held and committed(group) == offset


@pytest.mark.parametrize("index", [1, 4], ids=["passed", "repeated"])
def test_an_ack_that_finishes_nothing_is_no_poll(group, index):
    with reading(group | {"max.poll.interval.ms": 2000}) as consumer:
        consumer.ack((batch := consumer.poll())[4])
        with pytest.raises(krc.errors.FencedError):
            until(lambda: consumer.ack(batch[index]) or not consumer.group_metadata())
