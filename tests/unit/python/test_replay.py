"""replay() writes what the command writes."""
import pytest

import krc
from logs import contents
from logs import krc as command


@pytest.mark.parametrize("options, flags", [
    ({"jobs": 2}, ""), ({"format": "segment"}, "--format segment"),
    ({"format": "raw", "delimiter": b"||"}, "--format raw -D ||"),
    ({"compression": "zstd", "compression_level": 5}, "--compress zstd:5"),
    ({"compression": "gzip", "base64": True}, "--compress gzip --encoding base64"),
    ({"start": 20, "until": 150, "rotate_bytes": 4096}, "-o 20 --until 150 --rotate 4KiB")])
def test_as_the_command(source, tmp_path, options, flags):
    command("replay", "-qd", source["log.dirs"], "-t", "txns", "--to", tmp_path / "a",
            *flags.split())
    krc.replay(source, "txns", to=tmp_path / "b", **options)
    assert contents(tmp_path / "a") == contents(tmp_path / "b") != {}


def test_an_exception_in_a_callback_stops_it_and_the_next_call_continues(source, stored, tmp_path):
    with pytest.raises(ZeroDivisionError):
        krc.replay(stored, "txns", to=tmp_path / "a", max_records=50, on_progress=lambda _: 1 / 0)
    assert krc.replay(stored, "txns", to=tmp_path / "a") \
        == krc.replay(source, "txns", to=tmp_path / "b")
    assert contents(tmp_path / "a") == contents(tmp_path / "b")


def test_a_corrupt_batch(damaged, tmp_path):
    events, to = [], tmp_path / "out"
    with pytest.raises(krc.errors.CorruptError):
        krc.replay(damaged, "txns", to=to)
    first, _ = krc.replay(damaged | {"skip.corrupt.batches": True}, "txns", to=to,
                          on_event=events.append)
    assert first.account.skipped > 0 and krc.EventType.SKIPPED in [event.type for event in events]


def test_before_the_partitions_are_known(silent, source, tmp_path):
    assert krc.replay(silent, "t", to=tmp_path, follow=True, stop=lambda: True) == []
    with pytest.raises(krc.errors.NotFoundError):
        krc.replay(source, "t", to=tmp_path)


@pytest.mark.parametrize("format", ["jsonl", "segment"])
def test_the_transactions_of_an_archive_are_merged(source, tmp_path, format):
    def read(merged):
        properties = {"log.dirs": str(tmp_path / "a"), "batch.merge.records": merged}
        with krc.Consumer(properties) as consumer:
            consumer.assign("txns", 0)
            return [[(it.offset, it.key, it.value) for it in batch] for batch in consumer]

    krc.replay(source, "txns", to=tmp_path / "a", format=format)
    stored, merged = read(0), read(500)
    assert sum(merged, []) == sum(stored, []) and len(merged) < len(stored) / 4
