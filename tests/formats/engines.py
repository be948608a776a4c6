"""Reads directories of Parquet files, each in the engine's default way, in a process of its own.

    engines.py ENGINE RESULT DIRECTORY...      pickles the rows, or an error, for each directory
"""
import functools
import os
import pickle
import shutil
import sys
from glob import glob


def rows_of(table):
    import pyarrow
    return pyarrow.table(table).to_pylist(maps_as_pydicts="strict")


def duckdb(directory, options=""):
    import duckdb
    connection = duckdb.connect(config={"autoinstall_known_extensions": False})
    return rows_of(connection.sql(f"FROM read_parquet('{directory}/*.parquet'{options})"))


def duckdb_by_name(directory):
    return duckdb(directory, ", union_by_name = true")


def polars(directory):
    import polars
    return polars.read_parquet(directory).to_dicts()


def pyarrow(directory):
    import pyarrow.parquet
    return rows_of(pyarrow.parquet.read_table(directory))


@functools.cache
def session():
    from pyspark.sql import SparkSession
    os.environ.pop("CLASSPATH", None)
    os.environ |= {"SPARK_LOCAL_IP": "127.0.0.1", "SPARK_LOCAL_HOSTNAME": "localhost",
                   "PYSPARK_PYTHON": sys.executable}
    return SparkSession.builder.master("local[1]").config(map={
        "spark.ui.enabled": "false",
        "spark.driver.extraJavaOptions": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC"}).getOrCreate()


def rows_by(reader, directory):
    return [row.asDict(recursive=True) for row in reader.parquet(directory).collect()]


def spark4(directory):
    return rows_by(session().read, directory)


def spark4_merged(directory):
    return rows_by(session().read.option("mergeSchema", True), directory)


def spark4_by_newest(directory):
    newest = max(glob(f"{directory}/*.parquet"), key=os.path.getmtime)
    return rows_by(session().read.schema(session().read.parquet(newest).schema), directory)


spark3 = spark4


def datafusion(directory):
    import datafusion
    return rows_of(datafusion.SessionContext().read_parquet(directory))


def fastparquet(directory):
    """It has a column "a.b" for the field b of a struct a."""
    import fastparquet
    frame = fastparquet.ParquetFile(directory).to_pandas()
    return frame.astype(object).where(frame.notna(), None).to_dict("records")


def iceberg(directory):
    import pyarrow.parquet
    from pyiceberg.catalog.sql import SqlCatalog
    files, name = sorted(glob(f"{directory}/*.parquet")), directory.split("/")[-3]
    catalog = SqlCatalog("c", uri="sqlite:///catalog.db", warehouse=f"file://{os.getcwd()}")
    catalog.create_namespace(name)
    table = catalog.create_table(f"{name}.t", pyarrow.parquet.read_schema(files[0]))
    table.add_files(files)
    return rows_of(table.scan().to_arrow())


def delta(directory):
    import deltalake
    copy = shutil.copytree(directory, os.path.abspath(directory.split("/")[-3]))
    deltalake.convert_to_deltalake(copy)
    return rows_of(deltalake.DeltaTable(copy).to_pyarrow_table())


def attempt(directory):
    try:
        return globals()[sys.argv[1]](directory)
    except Exception as error:
        return f"{type(error).__name__}: {error}"[:2000]


with open(sys.argv[2], "wb") as result:
    pickle.dump([*map(attempt, sys.argv[3:])], result)
