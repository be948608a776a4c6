"""Measures reading an archive in a distant bucket, beside boto3's download.  Prints Markdown.

make bench-s3-read
"""

import os
import shutil
import subprocess
import tempfile
import time

from boto3.s3.transfer import TransferConfig, create_transfer_manager
from kafka import free_ports, listens
from measure import BUILD, Runs, both, ratio, table
from processes import end_all, start, wait_until
from servers import BUCKET, Minio, client

ROUNDS = int(os.environ.get("ROUNDS", "3"))
RECORDS, DELAY_MS = 300_000, 30
ARCHIVES = {
    "large segments": "--format segment",
    "small segments": "--format segment --rotate 1MiB",
    "JSON lines": "--rotate 32MiB",
}


def download(work: str, url: str, prefix: str) -> tuple[float, list[int]]:
    """As `aws s3 cp --recursive` does, but without _krc/. Python's start is not counted."""
    s3 = client(url)
    os.mkdir(f"{work}/copy")
    began = time.monotonic()
    pages = s3.get_paginator("list_objects_v2").paginate(Bucket=BUCKET, Prefix=f"{prefix}/bench")
    objects = [entry for page in pages for entry in page["Contents"]]
    with create_transfer_manager(s3, TransferConfig()) as manager:
        for got in [
            manager.download(BUCKET, entry["Key"], f"{work}/copy/{i}")
            for i, entry in enumerate(objects)
        ]:
            got.result()
    seconds = time.monotonic() - began
    shutil.rmtree(f"{work}/copy")
    return seconds, [entry["Size"] for entry in objects]


def compare(work: str, url: str, prefix: str) -> list[object]:
    os.environ["AWS_ENDPOINT_URL"] = url
    read = [f"{BUILD}/krc", "read", "-q", "-d", f"s3://{BUCKET}/{prefix}", "-t", "bench"]
    runs, downloads = Runs(), []
    for _ in range(ROUNDS):
        seconds, sizes = download(work, url, prefix)
        downloads.append(seconds)
        runs.run(read, work, subprocess.DEVNULL)
    times = [both(downloads), both(runs.wall), ratio(runs.wall, downloads)]
    return [len(sizes), f"{sum(sizes) / 1e6:.0f}", *times, f"{max(runs.peak):.0f}"]


def main(work: str, minio: Minio) -> None:
    (port,) = free_ports(1)
    start(f"{BUILD}/bench/delay", str(DELAY_MS), str(port), str(minio.port))
    wait_until("the delay", lambda: listens(port))
    generate = [f"{BUILD}/bench/generate", f"{work}/log", "none", str(RECORDS), "1000", "4"]
    subprocess.run(generate, check=True, stdout=subprocess.DEVNULL)
    rows = []
    for prefix, (name, flags) in enumerate(ARCHIVES.items()):
        os.environ["AWS_ENDPOINT_URL"] = minio.url
        replay = [f"{BUILD}/krc", "replay", "-q", "-d", f"{work}/log", *flags.split()]
        subprocess.run([*replay, "--to", f"s3://{BUCKET}/{prefix}"], check=True)
        rows.append([name, *compare(work, f"http://127.0.0.1:{port}", str(prefix))])
    print(f"""
## From a bucket

`krc read` checks and prints records of 1 KB in 4 partitions, from MinIO behind a delay of
{DELAY_MS} ms (`make bench-s3-read`). boto3 downloads the same files, with 10 threads. Seconds are
the minimum and the median. The goal is a ratio of at most 1.3, in 64 MB.
""")
    print(table(["archive", "files", "MB", "boto3 s", "krc s", "ratio", "peak MB"], rows), end="")


try:
    with tempfile.TemporaryDirectory() as folder, Minio(folder) as server:
        main(folder, server)
finally:
    end_all()
