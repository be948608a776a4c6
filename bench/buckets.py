"""Measures a replay into MinIO, beside the same replay to disk and boto3's upload of its files,
and its memory with 1,000 partitions.  Prints Markdown.

    make bench-s3
"""

import itertools
import os
import shutil
import statistics
import subprocess
import tempfile
import time
from pathlib import Path

from boto3.s3.transfer import TransferConfig, create_transfer_manager
from kafka import Broker, Helper, free_ports, listens
from measure import BUILD, Runs, table
from processes import end_all, start, wait_until
from servers import BUCKET, Minio, client

ROUNDS = int(os.environ.get("ROUNDS", "3"))
RECORDS, PARTITIONS = 4_000_000, 1000
prefixes = itertools.count()


def replay(work: str, runs: Runs, flags: list[str], url: str | None) -> None:
    to = f"s3://{BUCKET}/{next(prefixes)}" if url else f"{work}/out"
    if url:
        os.environ["AWS_ENDPOINT_URL"] = url
    else:
        shutil.rmtree(to, ignore_errors=True)
    runs.run([f"{BUILD}/krc", "replay", "-q", "--to", to, *flags], work)


def upload(work: str, url: str) -> float:
    """All files at once, as `aws s3 cp --recursive` does. Python's start is not counted."""
    s3, prefix = client(url), next(prefixes)
    files = [path for path in Path(work, "out").rglob("*") if path.is_file() and path.stem != "krc"]
    began = time.monotonic()
    with create_transfer_manager(s3, TransferConfig()) as manager:
        for sent in [
            manager.upload(str(path), BUCKET, f"{prefix}/{i}") for i, path in enumerate(files)
        ]:
            sent.result()
    return time.monotonic() - began


def compare(work: str, name: str, flags: list[str], urls: dict[int, str]) -> list[list[object]]:
    rows: list[list[object]] = []
    disk = Runs()
    for _ in range(ROUNDS):
        replay(work, disk, flags, None)
    megabytes = sum(path.stat().st_size for path in Path(work, "out").rglob("*")) / 1e6
    for delay, url in urls.items():
        bucket, uploads = Runs(), []
        for _ in range(ROUNDS):
            uploads.append(upload(work, url))
            replay(work, bucket, flags, url)
        times = [statistics.median(wall) for wall in (disk.wall, uploads, bucket.wall)]
        rows.append(
            [
                name,
                f"{megabytes:.0f}",
                delay,
                *(f"{t:.2f}" for t in times),
                f"{times[2] / max(times[:2]):.2f}",
                f"{min(disk.cpu):.2f} / {min(bucket.cpu):.2f}",
                f"{max(bucket.peak):.0f}",
            ]
        )
    return rows


def main(work: str, minio: Minio) -> None:
    (port,) = free_ports(1)
    start(f"{BUILD}/bench/delay", "30", str(port), str(minio.port))
    wait_until("the delay", lambda: listens(port))
    urls = {0: minio.url, 30: f"http://127.0.0.1:{port}"}
    subprocess.run(
        [f"{BUILD}/bench/generate", f"{work}/log", "lz4", str(RECORDS), "100", "4"],
        check=True,
        stdout=subprocess.DEVNULL,
    )
    rows = []
    for name, flags in [
        ("Parquet", "--format parquet"),
        ("JSON lines, zstd", "--compress zstd"),
        ("raw", "--format raw"),
    ]:
        rows += compare(work, name, ["-d", f"{work}/log", *flags.split()], urls)
    with Broker(work) as broker, Helper(broker.bootstrap, work) as helper:
        helper("create", "many", PARTITIONS)
        helper("fill", "many", PARTITIONS, 1500)
        rows += compare(
            work,
            f"raw, {PARTITIONS:,} partitions",
            ["-b", broker.bootstrap, "-t", "many", "--format", "raw"],
            {30: urls[30]},
        )
    print(f"""
## Into a bucket

{RECORDS:,} records of 100 bytes from a log directory with 4 partitions;
the last row reads a broker (`make bench-s3`).
MinIO runs on the same machine. boto3 uploads the files of the replay to disk, with 10 threads.
The ratio is to the slower of those two.
""")
    print(
        table(
            [
                "output",
                "MB",
                "delay ms",
                "to disk s",
                "boto3 s",
                "to bucket s",
                "ratio",
                "CPU s, disk / bucket",
                "peak MB",
            ],
            rows,
        ),
        end="",
    )


try:
    with tempfile.TemporaryDirectory() as folder, Minio(folder) as server:
        main(folder, server)
finally:
    end_all()
