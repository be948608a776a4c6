"""Waits that let asyncio's other tasks run."""
import asyncio
import contextlib
import threading
from collections.abc import AsyncIterator, Awaitable, Callable, Sized

from ._batch import Batch


@contextlib.asynccontextmanager
async def holding(lock: "threading.RLock", backlog: Sized) -> AsyncIterator[None]:
    while backlog or not lock.acquire(blocking=False):
        await asyncio.sleep(0.002)
    try:
        yield
    finally:
        lock.release()


async def readable(descriptor: int | None, seconds: float) -> None:
    if descriptor is None:
        return await asyncio.sleep(seconds)
    loop, ready = asyncio.get_running_loop(), asyncio.Event()
    loop.add_reader(descriptor, ready.set)
    timer = loop.call_later(seconds, ready.set)
    try:
        await ready.wait()
    finally:
        timer.cancel()
        loop.remove_reader(descriptor)


class Batches:
    """Unlike an asynchronous generator, it goes on after a timeout has cancelled a step."""

    def __init__(self, poll: Callable[[], Awaitable[Batch | None]]) -> None:
        self._poll, self._is_closed = poll, False

    def __aiter__(self) -> "Batches":
        return self

    async def __anext__(self) -> Batch:
        if self._is_closed or (batch := await self._poll()) is None:
            raise StopAsyncIteration
        return batch

    async def aclose(self) -> None:
        self._is_closed = True
