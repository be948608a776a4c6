"""Consumer and Batch are partly written in C, but programs can treat them as any other class."""
import asyncio
import contextvars
import inspect
import select
import time
from collections.abc import Iterator
from typing import Any
from unittest import mock

import pytest
from brokers import Cluster, committed

import krc

Properties = dict[str, Any]


@pytest.fixture
def group() -> Iterator[Properties]:
    with Cluster() as cluster:
        cluster.produce(3)
        yield cluster.properties


@pytest.fixture
def consumer(group: Properties) -> Iterator[krc.Consumer]:
    with krc.Consumer(group) as opened:
        opened.assign("t", 0)
        yield opened


def test_commit_async_calls_the_commit_of_a_subclass(group: Properties) -> None:
    loop, flushed = contextvars.ContextVar("loop"), []

    class Flushing(krc.Consumer):
        async def flush(self, batch: krc.Batch) -> None:
            flushed.append((batch.next_offset, self.position("t", 0).committed))
            self.ack(batch)

        def commit(self, done: Any = None) -> None:
            asyncio.run_coroutine_threadsafe(self.flush(done), loop.get()).result()
            super().commit()

    async def main() -> None:
        loop.set(asyncio.get_running_loop())
        await asyncio.gather(*[flushing.commit_async(flushing.poll()) for _ in range(3)])

    with Flushing(group) as flushing:
        flushing.assign("t", 0)
        asyncio.run(main())
    assert flushed == [(10, None), (20, 10), (30, 20)] and committed(group) == 30


class Awaiting(krc.Consumer):
    async def commit(self, done: Any = None) -> None:
        await self.commit_async(done)


class Returning(krc.Consumer):
    def commit(self, done: Any = None) -> Any:
        return self.commit_async(done)


class Scheduling(krc.Consumer):
    def commit(self, done: Any = None) -> Any:
        return asyncio.get_running_loop().create_task(self.commit_async(done))


class Blocking(krc.Consumer):
    def commit(self, done: Any = None) -> None:
        asyncio.run(self.commit_async(done))


class WithoutParameter(krc.Consumer):
    flushes = 0

    def commit(self) -> None:
        self.flushes += 1
        super().commit()


class WithMoreParameters(krc.Consumer):
    def commit(self, topic: str, offset: int) -> None:
        super().commit({(topic, 0): offset})


@pytest.mark.parametrize(
    "kind", [Awaiting, Returning, Scheduling, Blocking, WithoutParameter, WithMoreParameters]
)
def test_commit_async_commits_whatever_commit_looks_like(group: Properties, kind: type) -> None:
    async def main() -> None:
        await derived.commit_async(derived.poll())
        assert committed(group) == 10
        derived.ack(derived.poll())
        await derived.commit_async()
        assert committed(group) == 20
        if kind in (Awaiting, Returning, Scheduling):
            await derived.commit(derived.poll())
            assert committed(group) == 30

    with kind(group) as derived:
        derived.assign("t", 0)
        asyncio.run(main())
    assert kind is not WithoutParameter or derived.flushes == 2


def test_commit_async_calls_a_patched_commit(consumer: krc.Consumer) -> None:
    for target in consumer, krc.Consumer:
        with mock.patch.object(target, "commit", side_effect=OSError), pytest.raises(OSError):
            asyncio.run(consumer.commit_async())


@pytest.mark.parametrize("library", ["gevent", "eventlet"])
def test_a_poll_waits_where_greenlets_can_switch(
    consumer: krc.Consumer, monkeypatch: pytest.MonkeyPatch, library: str
) -> None:
    assert [consumer.poll() for _ in range(3)] and consumer.poll(0.1) is None
    wait = mock.Mock(side_effect=lambda *_: time.sleep(0.01) or consumer.stop())
    monkeypatch.setattr(select, "select", wait)
    monkeypatch.setattr(select, "poll", lambda: mock.Mock(poll=wait))
    if library == "eventlet":
        monkeypatch.delattr(select, "poll")
    assert consumer.poll(10) is None
    monkeypatch.undo()
    wait.assert_called_once()


def test_mock_restores_the_attributes_of_a_batch(consumer: krc.Consumer) -> None:
    batch = consumer.poll()
    for name in "topic", "partition", "leader_epoch", "next_offset", "timestamp_type":
        before = getattr(batch, name)
        with mock.patch.object(batch, name, "other"):
            assert getattr(batch, name) == "other"
        assert getattr(batch, name) == before


def test_ack_reads_the_attribute_next_offset(consumer: krc.Consumer) -> None:
    batch = consumer.poll()
    batch.next_offset = 4
    consumer.ack(batch)
    assert consumer.position("t", 0).acknowledged == 4


def test_the_methods_of_a_batch_have_signatures(consumer: krc.Consumer) -> None:
    batch = consumer.poll()
    for name in "offsets", "timestamps_ms", "keys", "values", "key_bytes", "value_bytes":
        assert not inspect.signature(getattr(batch, name)).parameters


@pytest.mark.parametrize("mixin", [type("Slotted", (), {"__slots__": ("count",)}), dict, object])
def test_a_subclass_has_mixins_and_private_names(group: Properties, mixin: type) -> None:
    names = "_backlog _bind _commit_of _fetched _finish _reader _retry _using _wait".split()
    with type("Derived", (krc.Consumer, mixin), dict.fromkeys(names))(group) as derived:
        vars(derived).update(dict.fromkeys(names, "mine"))
        derived.assign("t", 0)
        derived.retry(derived.poll())
        derived.done(derived.poll())
        asyncio.run(derived.commit_async())
    assert committed(group) == 10
