"""Runs the loop in a thread, while the handler and all SQL run in one task of the event loop."""

import asyncio
import contextlib
import contextvars
import inspect
import threading
from collections.abc import Awaitable, Callable
from concurrent.futures import Future
from typing import Any

Job = tuple[Callable[[], Any], "Future[Any]"]

TASKS_SECONDS = 1.0  # how long a rollback waits for the tasks that the handler has left running

# Each call of the handler has a value of its own, which the tasks that it starts inherit.
present_call: contextvars.ContextVar[object] = contextvars.ContextVar("krc.sql call")


class Bridge:
    def __init__(self, run: Callable[["Bridge"], None]) -> None:
        self.is_cancelled = False
        self._loop = asyncio.get_running_loop()
        self._jobs: asyncio.Queue[Job | None] = asyncio.Queue()  # None: the thread has ended
        self._error: BaseException | None = None
        self._call = object()
        self._task = asyncio.create_task(self._serve(run), name="krc.sql")

    # ---- In the thread

    def wait(self, work: Callable[[], Any]) -> Any:
        """Calls `work` in the event loop, and awaits its result if that is awaitable."""
        outcome: Future[Any] = Future()
        self._loop.call_soon_threadsafe(self._jobs.put_nowait, (work, outcome))
        return outcome.result()

    def call_handler(self, start: Callable[[], Awaitable[object]]) -> object:
        async def call() -> object:
            self._call = object()
            present_call.set(self._call)
            try:
                return await start()
            finally:
                present_call.set(None)

        return self.wait(call)

    def wait_for_tasks(self) -> bool:
        """Returns whether all tasks of the handler's last call have ended.  asyncio.gather() raises
        the first error while its other tasks go on, and these must not write after a rollback."""
        return bool(self.wait(self._wait_for_tasks))

    def _run(self, run: Callable[["Bridge"], None]) -> None:
        try:
            run(self)
        except BaseException as error:
            self._error = error
        with contextlib.suppress(RuntimeError):  # the event loop was closed without waiting
            self._loop.call_soon_threadsafe(self._jobs.put_nowait, None)

    # ---- In the event loop

    async def _serve(self, run: Callable[["Bridge"], None]) -> None:
        threading.Thread(target=self._run, args=[run], name="krc.sql", daemon=True).start()
        while job := await self._next_job():
            work, outcome = job
            try:
                result = work()
                outcome.set_result(await result if inspect.isawaitable(result) else result)
            except GeneratorExit:
                raise
            except BaseException as error:
                self.is_cancelled |= isinstance(error, asyncio.CancelledError)
                outcome.set_exception(error)

    async def _wait_for_tasks(self) -> bool:
        call, self._call = self._call, object()
        deadline = self._loop.time() + TASKS_SECONDS
        while tasks := [
            task for task in asyncio.all_tasks() if task.get_context().get(present_call) is call
        ]:
            if (left := deadline - self._loop.time()) <= 0:
                return False
            await asyncio.wait(tasks, timeout=left)
        return True

    async def _next_job(self) -> Job | None:
        """asyncio.run() ends by cancelling all tasks, but the thread needs this one to clean up."""
        while True:
            try:
                return await self._jobs.get()
            except asyncio.CancelledError:
                self.is_cancelled = True

    async def ended(self) -> None:
        if asyncio.current_task() is not self._task and not self._task.done():
            await asyncio.wait([self._task])

    async def result(self) -> None:
        """If this is cancelled, it stops the loop, and still waits for its end."""
        cancellation = None
        while not self._task.done():
            try:
                await self.ended()
            except asyncio.CancelledError as error:
                self.is_cancelled, cancellation = True, error
        self._task.result()
        if self._error is not None:
            raise self._error
        if self.is_cancelled:
            raise cancellation or asyncio.CancelledError
