"""Continues the columns and saved schemas that releases wrote: tests/data/releases/README.md."""

import shutil

import pyarrow.parquet
import pytest
from judges import parquet_files, query
from logs import krc
from released import RELEASES
from topics import counts_by_name, finer_times, orders_with_choices, payments, timestamps_of_both


@pytest.fixture(params=sorted(RELEASES.glob("*-schemas.tar.xz")), ids=lambda path: path.name[:8])
def released(request, topic):
    shutil.unpack_archive(request.param, topic.work)
    return payments(topic)


@pytest.mark.parametrize("name, flags", [("exact", []), ("portable", ["--portable"])])
def test_new_files_get_the_stored_columns(released, name, flags):
    assert released.replay("-q", *flags, to=name) == ""
    tables = [*map(pyarrow.parquet.read_table, parquet_files(released.work / name))]
    assert all(table.schema == tables[0].schema for table in tables)
    assert [row["kg"] for table in tables for row in table["value"].to_pylist()] == [1, 1, 2.4, 2.4]


def test_saved_schemas_decode_without_the_registry(released):
    archive = released.work / "segments"
    krc("replay", "-d", released.logs, "--to", archive, "--format=segment")
    krc("verify", "-d", archive)
    decoded = krc("read", "-d", archive, "--decode", "value=avro").stdout
    assert decoded == krc("read", "-d", released.logs, *released.decode).stdout
    assert decoded.count(b'"kg"') == 4


@pytest.fixture(params=sorted(RELEASES.glob("*-changes.tar.xz")), ids=lambda path: path.name[:8])
def begun(request, topic):
    shutil.unpack_archive(request.param, topic.work)
    topic.subject = "unlisted"
    return topic


def joined(topic, name, what):
    files = topic.work / name / "t/*.parquet"
    return query(topic, what, f"FROM read_parquet('{files}', union_by_name = true)")


@pytest.mark.parametrize("old", [1, 2])
def test_a_stored_column_has_the_unit_of_its_records(begun, old):
    """Also if the type has changed since the release's last record."""
    begun.write(finer_times(begun)[2 - old :]).replay("--portable", to="finer_times")
    rows = joined(begun, "finer_times", "value.at, value.at__int64_timestamp_us")
    assert rows == [(1000, None)] * old + [(None, 10**6)]


def test_an_archive_keeps_the_columns_of_its_schema_file(begun):
    begun.write(orders_with_choices(begun))
    said = begun.replay("--portable", to="orders_with_choices", status=3)
    assert "get no columns: card, cash;" in said
    assert joined(begun, "orders_with_choices", "value.state") == ['"paid"', '"open"']


@pytest.mark.parametrize("path", sorted(RELEASES.glob("*-variants.tar.xz")), ids=lambda p: p.name)
def test_stored_variants_get_later_values(topic, path):
    shutil.unpack_archive(path, topic.work)
    assert topic.write(finer_times(topic) * 2).replay("-q", "--portable", to="variants") == ""
    rows = joined(topic, "variants", "value.at, value.at__int64_timestamp_us")
    assert rows == [(1000, None), (1000, None), (None, 10**6)] * 2


def test_a_stored_column_keeps_both_timestamps_of_its_unit(topic):
    shutil.unpack_archive(RELEASES / "6632b9bf-timestamps.tar.xz", topic.work)
    topic.write(timestamps_of_both(topic) * 2).replay("--portable")
    assert joined(topic, "out", "value.at") == [1000] * 6


def test_an_archive_without_additional_properties_stays_so(topic):
    shutil.unpack_archive(RELEASES / "414b8e9b-counts.tar.xz", topic.work)
    said = topic.write(counts_by_name(topic) * 2).replay("--portable", status=3)
    assert "get no columns: *;" in said and "--new-schema" in said
    assert joined(topic, "out", "value") == [{"all": 3, "new": 1}] * 2
    for count, flags in (3, ["--new-schema"]), (4, []):
        topic.write(counts_by_name(topic) * count).replay("--portable", *flags)
    assert joined(topic, "out", "value.additionalProperties") == [None] * 2 + [{"red": 2}] * 2


def test_the_column_of_additional_properties_is_continued(topic):
    shutil.unpack_archive(RELEASES / "c47c2c46-counts.tar.xz", topic.work)
    topic.write(counts_by_name(topic) * 2).replay("--portable")
    old, new = joined(topic, "out", "value.additionalProperties")
    assert old == new and "red" in old
