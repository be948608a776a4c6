"""Each judge returns the rows of Parquet files, with timestamps as numbers."""
import json
import subprocess
from base64 import b64decode

import duckdb
import polars
import pyarrow
import pyarrow.parquet
import pytest

from krc import read
from logs import krc

JAVA = "java", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC", "-XX:-UsePerfData"


def parquet_files(directory):
    return sorted(map(str, directory.rglob("*.parquet")))


def connect():
    return duckdb.connect(config={"autoinstall_known_extensions": False})


def by_pyarrow(files):
    table = pyarrow.concat_tables(
        pyarrow.parquet.ParquetFile(file, page_checksum_verification=True).read() for file in files)
    table.validate(full=True)
    return table.set_column(3, "timestamp", table["timestamp"].cast("int64")).to_pylist()


def by_duckdb(files):
    found = connect().execute(
        "SELECT * REPLACE (epoch_ms(timestamp) AS timestamp) "
        "FROM read_parquet(?, hive_partitioning = false, union_by_name = true)", [files])
    names = [column[0] for column in found.description]
    return [dict(zip(names, row, strict=True)) for row in found.fetchall()]


def by_polars(files):
    frame = polars.read_parquet(files, hive_partitioning=False)
    return frame.with_columns(polars.col("timestamp").cast(polars.Int64)).to_dicts()


def from_base64(text):
    return None if text is None else b64decode(text)


def java_rows(files, offset=0):
    run = subprocess.run([*JAVA, "ReadParquet", str(offset), *files], capture_output=True)
    assert run.returncode == 0, run.stderr.decode()
    return [json.loads(line) for line in run.stdout.splitlines()]


def by_java(files, offset=0):
    def decoded(row, texts):
        row = {name: b64decode(v) if isinstance(v, str) else v for name, v in row.items()}
        return row | {name: row[name].decode() for name in texts}
    return [decoded(row, ["topic", "timestamp_type"]) |
            {"headers": [decoded(item["element"], ["key"]) for item in row["headers"]["list"]]}
            for row in java_rows(files, offset)]


JUDGES = [by_pyarrow, by_duckdb, by_polars, by_java]
INVALID = dict.fromkeys(range(0xDC80, 0xDD00), "\ufffd")


def header_of(header):
    key = b64decode(header["key"])
    text = key.decode(errors="surrogateescape").translate(INVALID)
    return {"key": text, "value": from_base64(header["value"]),
            "key_bytes": None if text.encode() == key else key}


def by_krc_read(*source, status=0):
    lines = krc("read", *source, "-J", "--encoding", "base64", status=status).stdout.splitlines()
    return [{"topic": r["topic"], "partition": r["partition"], "offset": r["offset"],
             "timestamp": None if r["timestamp"] == -1 else r["timestamp"],
             "timestamp_type": r["timestampType"], "leader_epoch": r["leaderEpoch"],
             "key": from_base64(r["key"]), "value": from_base64(r["value"]),
             "headers": [header_of(header) for header in r["headers"]]}
            for r in map(json.loads, lines)]


def assert_same(expected, got):
    def ordered(rows):
        return sorted(rows, key=lambda row: (row["topic"], row["partition"], row["offset"]))
    assert len(got) == len(expected) > 0, (len(got), len(expected))
    for one, other in zip(ordered(expected), ordered(got), strict=True):
        assert one == other, f"{str(one)[:500]}\n{str(other)[:500]}"


def range_of(properties, has_errors):
    """The topic t, which needs allow_loss exactly if its replay has rows with errors."""
    if has_errors:
        with pytest.raises(OSError, match="pass allow_loss=True"):
            pyarrow.table(read(properties, "t"))
    return read(properties, "t", allow_loss=has_errors)


def assert_same_as_arrow(file, logs, flags):
    """krc.read has the columns and the values of a replay with these flags."""
    portable, flags = "--portable" in flags, [flag for flag in flags if flag != "--portable"]
    flags = dict(zip(flags[::2], flags[1::2], strict=True))
    field, _, type = flags["--decode"].rpartition("=")
    stored = pyarrow.parquet.ParquetFile(file).read()
    properties = {"log.dirs": logs, "decode.value": type, "columns.portable": portable,
                  "decode.key": "bytes" if field else type,
                  "schema.registry.url": flags.get("--registry", "")}
    has_errors = any(stored[name].drop_null() for name in ("key_error", "value_error"))
    table = pyarrow.table(records := range_of(properties, has_errors))
    table.validate(full=True)
    assert table.schema == stored.schema, table.schema
    assert str(table.to_pylist()) == str(stored.to_pylist())  # as text, because of NaN
    assert len(polars.DataFrame(records)) == len(table)
    assert len(connect().sql("FROM records").fetchall()) == len(table)


def query(topic, what="value", source=None):
    """DuckDB's plain read."""
    source = source or f"FROM '{topic.out}/t/*.parquet'"
    rows = connect().sql(f'SELECT {what} {source} ORDER BY partition, "offset"').fetchall()
    return [row[0] if len(row) == 1 else row for row in rows]


def suggested(said):
    """The query in krc's note of new columns."""
    return said.partition("together with ")[2].partition(" in DuckDB")[0] or None


def streamed(topic, portable=False, has_errors=False):
    return values_of(pyarrow.table(range_of({
        "log.dirs": topic.logs, "decode.value": topic.type, "columns.portable": portable,
        "schema.registry.url": topic.registry.url}, has_errors)))


def values_of(table):
    table.validate(full=True)
    table = table.sort_by([("partition", "ascending"), ("offset", "ascending")])
    return table["value"].to_pylist(maps_as_pydicts="strict")
