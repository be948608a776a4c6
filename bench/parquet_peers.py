"""The other ways to a Parquet file.  Each prints its CPU seconds, without imports.

    parquet_peers.py write DIRECTORY FILE            pyarrow alone, with the rows in memory
    parquet_peers.py consume SERVER TOPIC FILE       confluent-kafka and pyarrow
"""
import sys
import time

import confluent_kafka
import pyarrow
import pyarrow.parquet

ZSTD = {"compression": "zstd", "compression_level": 1}
ROWS = 100_000


def write(directory: str, file: str) -> float:
    table = pyarrow.parquet.read_table(directory).combine_chunks()
    before = time.process_time()
    pyarrow.parquet.write_table(table, file, **ZSTD)
    return time.process_time() - before


def consume(server: str, topic: str, file: str) -> float:
    """It leaves out headers, and commits nothing."""
    before = time.process_time()
    consumer = confluent_kafka.Consumer({
        "bootstrap.servers": server, "group.id": "bench", "enable.auto.commit": False,
        "enable.partition.eof": True, "fetch.queue.backoff.ms": 10, "fetch.wait.max.ms": 10})
    consumer.assign([confluent_kafka.TopicPartition(topic, 0, 0)])
    schema = pyarrow.schema({"topic": "string", "partition": "int32", "offset": "int64",
                             "timestamp": "timestamp[ms]", "key": "binary", "value": "binary"})
    with pyarrow.parquet.ParquetWriter(file, schema, **ZSTD) as writer:
        end = None
        while end is None:
            got = consumer.consume(ROWS, 0.5)
            end = got.pop() if got and got[-1].error() else None
            writer.write_table(pyarrow.table([
                [topic] * len(got), [0] * len(got), [m.offset() for m in got],
                [m.timestamp()[1] for m in got], [m.key() for m in got],
                [m.value() for m in got]], schema=schema))
    if end.error().code() != confluent_kafka.KafkaError._PARTITION_EOF:
        raise SystemExit(end.error())
    return time.process_time() - before


pyarrow.set_cpu_count(1)
print(write(*sys.argv[2:]) if sys.argv[1] == "write" else consume(*sys.argv[2:]))
