"""Measures krc backup and its restore: what compression saves and costs, and a whole cluster in a
bucket that is far away.  Prints Markdown.

    make bench-backup
"""

import os
import shutil
import subprocess
import tempfile
from pathlib import Path

from kafka import Broker, Helper, free_ports, listens
from logs import Record, krc, write_log
from measure import BUILD, Runs, both, table
from processes import end_all, start, wait_until
from servers import BUCKET, Minio

RECORDS, SINGLE_RECORDS, ROUNDS = 2_133_000, 100_000, 3  # one transaction in 16 is aborted
TOPICS, PARTITIONS, EACH, DELAY_MS = 500, 4, 1000, 30
KRC = f"{BUILD}/krc"
TEXT = f"""
## Backups

`make bench-backup`. The values are JSON of 100 bytes, which no producer has compressed. The backup
is a directory. Seconds are the minimum and the median of {ROUNDS} runs.

{{}}
A whole cluster has {TOPICS * PARTITIONS:,} partitions in {TOPICS} topics, with {EACH:,} such
records in each partition, and {TOPICS} groups.
MinIO is {DELAY_MS} ms away. Each job ran once.

{{}}"""


def backup_of(broker: Broker, topics: str, to: str) -> list[str]:
    return [KRC, "backup", "-q", "-b", broker.bootstrap, "-t", topics, "--to", to]


def restore_of(broker: Broker, archive: str, prefix: str) -> list[str]:
    target = ["-b", broker.bootstrap, "--topic-prefix", prefix]
    return [KRC, "restore", "-q", "-d", archive, *target, "--execute"]


def compare(work: str, broker: Broker, topic: str, name: str) -> list[list[object]]:
    rows: list[list[object]] = []
    sizes: list[int] = []
    for codec in "none", "zstd":
        saving, restoring, to = Runs(), Runs(), f"{work}/archive"
        for number in range(ROUNDS):
            shutil.rmtree(to, ignore_errors=True)
            saving.run([*backup_of(broker, topic, to), "--compress", codec], work)
            restoring.run(restore_of(broker, to, f"{codec}{number}."), work)
        sizes.append(sum(path.stat().st_size for path in Path(to).rglob("*") if path.is_file()))
        size = f"{sizes[-1] / 1e6:.1f}", f"{sizes[-1] / sizes[0]:.0%}"
        rows.append([name, codec, *size, both(saving.cpu), both(restoring.cpu)])
    return rows


def compression(work: str, broker: Broker, helper: Helper) -> str:
    generate = [f"{BUILD}/bench/generate", f"{work}/log", "none", str(RECORDS), "100", "4"]
    subprocess.run(generate, check=True, stdout=subprocess.DEVNULL)
    krc("restore", "-d", f"{work}/log", "-b", broker.bootstrap, "--execute")
    lines = krc("read", "-d", f"{work}/log", "-c", SINGLE_RECORDS, "-f", "%k|%s\n").stdout
    helper("create", "single", 1)
    produce = ["kcat", "-P", "-b", broker.bootstrap, "-t", "single", "-K|"]
    subprocess.run([*produce, "-X", "batch.num.messages=1"], input=lines, check=True)
    rows = compare(work, broker, "bench", "2,000,000, in batches of 16 KB")
    rows += compare(work, broker, "single", f"{SINGLE_RECORDS:,}, a batch each")
    return table(["records", "--compress", "MB", "size", "backup CPU s", "restore CPU s"], rows)


def fill_cluster(work: str, broker: Broker, count: int) -> None:
    """All partitions have the same first `count` records."""
    values = krc("read", "-d", f"{work}/log", "-c", count).stdout.splitlines()
    model = write_log(Path(work, "model"), [Record(value) for value in values]) / "t-0"
    for number in range(TOPICS * PARTITIONS):
        name = f"all{number // PARTITIONS}-{number % PARTITIONS}"
        shutil.copytree(model, Path(work, "cluster", name), dirs_exist_ok=True)
    krc("restore", "-d", f"{work}/cluster", "-b", broker.bootstrap, "--execute")


def whole_cluster(work: str, broker: Broker, helper: Helper) -> str:
    archive, runs = f"s3://{BUCKET}/cluster", Runs()
    fill_cluster(work, broker, EACH)
    for number in range(TOPICS):
        helper("commit-groups", "g", number, 1, f"all{number}", PARTITIONS, EACH // 2, 0)
    for _ in range(2):
        runs.run(backup_of(broker, "^all.*", archive), work)
    fill_cluster(work, broker, EACH + 1)
    runs.run(backup_of(broker, "^all.*", archive), work)
    runs.run(restore_of(broker, archive, "new."), work)
    restored = krc("read", "-b", broker.bootstrap, "-t", "^new\\..*", "-e", "-f", ".").stdout
    if len(restored) != TOPICS * PARTITIONS * (EACH + 1):
        raise SystemExit(f"{len(restored)} records were restored")
    jobs = "first backup", "nothing is new", "a new record in each partition", "restore"
    figures = zip(jobs, runs.wall, runs.cpu, runs.peak, strict=True)
    rows = [[job, f"{wall:.1f}", f"{cpu:.1f}", f"{peak:.0f}"] for job, wall, cpu, peak in figures]
    return table(["job", "seconds", "CPU s", "peak MB"], rows)


def main() -> None:
    with (
        tempfile.TemporaryDirectory() as work,
        Broker(f"{work}/broker") as broker,
        Helper(broker.bootstrap, work) as helper,
        tempfile.TemporaryDirectory() as objects,
        Minio(objects) as minio,
    ):
        (port,) = free_ports(1)
        start(f"{BUILD}/bench/delay", str(DELAY_MS), str(port), str(minio.port))
        wait_until("the proxy", lambda: listens(port))
        os.environ["AWS_ENDPOINT_URL"] = f"http://127.0.0.1:{port}"
        tables = compression(work, broker, helper), whole_cluster(work, broker, helper)
    print(TEXT.format(*tables), end="")


try:
    main()
finally:
    end_all()
