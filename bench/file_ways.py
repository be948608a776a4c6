"""Jobs of file_jobs.py in Python.  Each prints its CPU seconds, without imports, and its number of
rows: file_ways.py WAY PATH
"""
import sys
import time
from collections.abc import Callable

import duckdb
import pandas  # noqa: F401 (DuckDB and pyarrow would import it while they are timed)
import pyarrow

import krc

LATEST = """SELECT * FROM records WHERE "offset" IN (SELECT max("offset") FROM records GROUP BY key)
            AND value IS NOT NULL ORDER BY "offset" """


def duckdb_latest(log: str) -> pyarrow.Table:
    database = duckdb.connect(config={"threads": 1})
    database.register("records", pyarrow.table(krc.read({"log.dirs": log}, "t")))
    return database.sql(LATEST).to_arrow_table()


def krc_json(log: str) -> pyarrow.Table:
    return pyarrow.table(krc.read({"log.dirs": log, "decode.value": "json"}, "t"))


def duckdb_json(lines: str) -> pyarrow.Table:
    return duckdb.connect(config={"threads": 1}).read_json(lines).to_arrow_table()


WAYS: dict[str, Callable[[str], pyarrow.Table]] = {
    way.__name__: way for way in (duckdb_latest, krc_json, duckdb_json)}

began = time.process_time()
table = WAYS[sys.argv[1]](sys.argv[2])
print(time.process_time() - began, table.num_rows)
