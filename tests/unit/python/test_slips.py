"""Slips of short programs get an error or a warning, and similar sound programs get neither."""

import asyncio
import threading

import pytest

import krc


def warnings_in(caplog):
    return [record.message for record in caplog.records if record.levelname == "WARNING"]


@pytest.mark.parametrize("name", ["start", "until"])
@pytest.mark.parametrize("offset", [-4, -10, -1_700_000_000_000])
def test_a_negative_offset_is_refused(source, tmp_path, name, offset):
    bound, message = {name: offset}, f"{name}={offset} is not an offset"
    with pytest.raises(krc.errors.InvalidError, match=message):
        krc.read(source, "txns", **bound)
    with pytest.raises(krc.errors.InvalidError, match=message):
        krc.replay(source, "txns", to=tmp_path / "out", **bound)
    with krc.Consumer(source) as consumer, pytest.raises(krc.errors.InvalidError, match=message):
        consumer.subscribe("txns", **bound)


@pytest.mark.parametrize("until", [krc.PRESENT_END, krc.until_time(2**62), 10**6])
def test_constants_and_times_are_ends(source, caplog, until):
    with krc.Consumer(source) as consumer:
        consumer.subscribe("txns", start=krc.EARLIEST, until=until)
        assert sum(map(len, consumer)) == 228
    assert warnings_in(caplog) == []


def batches_of(consumer):
    yield from consumer


@pytest.mark.parametrize("wrap", [iter, batches_of, lambda it: (batch for batch in it)])
def test_a_generator_that_outlives_its_with_fails(source, wrap):
    with krc.Consumer(source) as consumer:
        consumer.subscribe("txns")
        batches = wrap(consumer)
    for read in lambda: list(batches), consumer.poll, lambda: aiter(consumer):
        with pytest.raises(krc.errors.StateError, match="the consumer is closed"):
            read()


def test_an_asynchronous_generator_fails_too(source):
    async def main():
        async with krc.Consumer(source) as consumer:
            consumer.subscribe("txns")
            batches = (batch async for batch in consumer)
        return [batch async for batch in batches]

    with pytest.raises(krc.errors.StateError, match="the consumer is closed"):
        asyncio.run(main())


def test_closing_may_end_a_loop(source, caplog):
    with krc.Consumer(source) as consumer:
        consumer.subscribe("txns")
        other = threading.Thread(target=list, args=[iter(consumer)])
        for _ in consumer:
            consumer.close()
    other.start()
    other.join()
    assert consumer.ended and warnings_in(caplog) == []


@pytest.mark.parametrize("finish", [None, "ack", "done", "last"])
def test_commits_without_a_finished_batch_get_a_warning(stored, caplog, finish):
    with krc.Consumer(stored) as consumer:
        consumer.assign("txns", 0)
        for batch in consumer:
            list(batch)
            if finish in ("ack", "done"):
                getattr(consumer, finish)(batch)
            consumer.commit()
        if finish == "last":
            consumer.commit(batch)
    assert ["has finished none" in it for it in warnings_in(caplog)] == [True] * (finish is None)


def test_config_file_is_a_property(source, tmp_path, caplog):
    file = tmp_path / "client.properties"
    file.write_text(f"log.dirs={source['log.dirs']}\nenable.auto.commit=false\nclient.id=file\n")
    properties = {"client.id": "code", "config.file": file}
    with krc.Consumer(properties) as consumer:
        assert consumer.partitions("txns") == [("txns", 0), ("txns", 1)]
    assert krc.resolve_properties(properties, ["client.id"]) == {"client.id": "code"}
    assert warnings_in(caplog) == []


def test_read_is_silent_about_the_commits_of_a_service(stored, caplog):
    service = stored | {"enable.auto.commit": True, "enable.auto.offset.store": True}
    reading = krc._read.Reading(krc.read(service, "txns"))
    while reading.fill():
        pass
    assert sum(account.delivered for account in reading.range.accounts.values()) == 228
    assert warnings_in(caplog) == []
