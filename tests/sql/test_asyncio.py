"""run_async(): the caller's event loop, cancellation, pools and timeouts."""

import asyncio
import contextlib
import json

import asyncpg
import psycopg_pool
import pytest
from sites import numbers, on

from krc import errors

ASYNCPG, PSYCOPG = "postgresql: asyncpg", "postgresql: async psycopg"
SESSIONS = "postgresql: asyncpg in AsyncSession", "postgresql: psycopg in AsyncSession"


@on(ASYNCPG, PSYCOPG, *SESSIONS)
def test_cancelling_ends_the_present_transaction_first(app):
    async def main():
        async def note_loop(_):
            loops.append(asyncio.get_running_loop())

        async def handler(db, batches):
            await note_loop(db)
            for _ in range(2):
                task.cancel()
                await asyncio.sleep(0.01)
            await app.save(db, batches)

        async with app.join(on_event=note_loop) as consumer:
            task, loops = asyncio.create_task(consumer.run_async(handler, 7)), []
            with pytest.raises(asyncio.CancelledError):
                await task
            assert len(app.saved()) == app.position() == 7
            await consumer.run_async(app.save)
        assert len(loops) > 1 and set(loops) == {asyncio.get_running_loop()}

    asyncio.run(main())
    assert app.saved() == [*range(30)]


@on(ASYNCPG, PSYCOPG, *SESSIONS)
def test_the_end_of_the_event_loop_rolls_back(app):
    async def handler(db, batches):
        await app.save(db, batches)
        has_saved.set()
        await asyncio.Event().wait()

    async def main():
        task = asyncio.create_task(consumer.run_async(handler))
        await has_saved.wait()
        return task

    has_saved = asyncio.Event()
    with app.join() as consumer:
        assert asyncio.run(main()).cancelled() and app.saved() == []
    app.saves_each_once()


@on(ASYNCPG)
def test_async_with_waits_for_a_run_in_another_task(app):
    async def handler(db, batches):
        has_begun.set()
        await asyncio.sleep(0.05)
        await app.save(db, batches)

    async def main():
        async with app.join() as consumer:
            task = asyncio.create_task(consumer.run_async(handler, 7))
            await has_begun.wait()
        assert app.position() == 7
        await task

    has_begun = asyncio.Event()
    asyncio.run(main())


@on(*SESSIONS)
@pytest.mark.parametrize("fault", ["40P01", "lost"])
def test_a_swallowed_failure_repeats_the_transaction(app, fault):
    async def handler(db, batches):
        with contextlib.suppress(Exception):
            await app.save(db, batches)
        await db.rollback()

    app.fail_inserts_once(fault)
    app.saves_each_once(handler)


@on(ASYNCPG, PSYCOPG)
def test_a_pool_of_one_and_transactions_inside_the_handler(app):
    async def handler(db, batches):
        async with db.transaction():
            await app.save(db, batches)

    async def add_codec(db):
        await db.set_type_codec(
            "jsonb", encoder=json.dumps, decoder=json.loads, schema="pg_catalog"
        )

    async def main():
        if app.name == "asyncpg":
            pool = asyncpg.create_pool(app.server.url, min_size=1, max_size=1, init=add_codec)
            app.connect, give_back = pool.acquire, pool.release
        else:
            pool = psycopg_pool.AsyncConnectionPool(app.server.url, min_size=1, open=False)
            app.connect, give_back = pool.getconn, pool.putconn
        async with pool, app.join() as consumer:
            await consumer.run_async(handler, 7)
            await give_back(await app.connect(timeout=60))

    app.fail_inserts_once("lost")
    asyncio.run(main())
    assert app.saved() == [*range(30)]


@on(ASYNCPG)
def test_the_transaction_of_a_test_is_not_committed(app):
    async def connect(plain=app.connect):
        await (db := await plain()).transaction().start()
        await db.execute("INSERT INTO saved VALUES (99)")
        return db

    app.connect = connect
    with pytest.raises(errors.StoreError, match="a database of its own"):
        app.run()
    assert app.saved() == []


@on(ASYNCPG)
def test_only_a_timeout_of_the_database_is_retried(app):
    async def handler(db, batches):
        await app.save(db, batches)
        if timeouts:
            await db.execute("SELECT pg_sleep(60)", timeout=timeouts.pop())

    with pytest.raises(asyncio.TimeoutError):
        app.run(lambda *_: asyncio.wait_for(asyncio.Event().wait(), 0.01))
    timeouts = [0.01]
    app.saves_each_once(handler)


@on(ASYNCPG, PSYCOPG, SESSIONS[0], "postgresql: psycopg")
def test_a_mixture_of_plain_and_asynchronous_parts_loses_nothing(app):
    async def forget_await(db, batches):
        return app.save(db, batches)

    for handler in (forget_await, lambda *_: None) if app.stack.is_async else ():
        with pytest.raises(TypeError, match="run_async"):
            app.run(handler)
    app.stack.is_async = not app.stack.is_async
    with pytest.raises(TypeError, match="run_async"):
        app.run()
    app.configure()
    app.saves_each_once()


@on(ASYNCPG, PSYCOPG, *SESSIONS)
@pytest.mark.parametrize("fault", ["deadlock", "bad record"])
@pytest.mark.parametrize("patience", [0, 60])
def test_no_task_of_gather_writes_after_the_rollback(app, monkeypatch, fault, patience):
    async def write(db, n):
        async with lock:
            await asyncio.sleep(0.003)
            await app.stack.execute(db, f"INSERT INTO saved VALUES ({n})")
            if "Session" in app.name:
                await db.commit()
        if (n, fault) == (12, "bad record"):
            raise ValueError

    async def handler(db, batches):
        await asyncio.gather(*(write(db, n) for n in numbers(batches)))

    lock = asyncio.Lock()
    monkeypatch.setattr("krc.sql._bridge.TASKS_SECONDS", patience)
    if fault == "deadlock":
        app.fail_inserts_once("40P01")
        app.saves_each_once(handler, records=10)
    else:
        app.sets_aside([12], handler, records=10)


@on(PSYCOPG)
def test_other_tasks_cost_no_connection_and_a_pool_gets_its_own_back_once(app):
    async def main():
        pool = psycopg_pool.AsyncConnectionPool(app.server.url, min_size=1, open=False)
        async with pool, pool.connection() as db:  # its workers are other tasks
            app.connect = lambda: db
            async with app.join() as consumer:
                await consumer.run_async(app.save)

    app.fail_inserts_once("40P01")
    asyncio.run(main())
    assert app.saved() == [*range(30)]


@on(*SESSIONS)
def test_an_exception_may_close_an_async_session(app):
    async def handler(db, batches):
        with contextlib.suppress(ValueError):
            async with db:
                await app.stack.execute(db, "INSERT INTO saved VALUES (99)")
                raise ValueError
        await app.save(db, batches)

    app.saves_each_once(handler)


@on(SESSIONS[0])
@pytest.mark.parametrize("is_of_handler", [False, True])
def test_only_the_stray_writes_of_the_handler_get_a_warning(app, caplog, is_of_handler):
    async def helper():
        await has_begun.wait()
        async with app.connect.begin() as own:
            await app.stack.execute(own, "DELETE FROM other")

    async def main():
        async def handler(db, batches):
            has_begun.set()
            await (helper() if is_of_handler else of_server)
            await app.save(db, batches)

        of_server = asyncio.create_task(helper())
        async with app.join() as consumer:
            await consumer.run_async(handler, 7)
        await of_server

    has_begun = asyncio.Event()
    asyncio.run(main())
    line = f"{__file__}:{helper.__code__.co_firstlineno + 3}: "
    assert [message.startswith(line) for message in caplog.messages] == [True] * is_of_handler
