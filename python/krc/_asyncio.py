"""Waits that let asyncio's other tasks run."""
import asyncio
import contextlib
import threading
from collections.abc import AsyncIterator


@contextlib.asynccontextmanager
async def holding(lock: "threading.RLock") -> AsyncIterator[None]:
    await asyncio.sleep(0)  # also if records are always ready
    while not lock.acquire(blocking=False):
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
