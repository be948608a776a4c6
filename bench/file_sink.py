"""Measures krc replay beside Kafka Connect's file sink.  Prints Markdown.

BENCH_RECORDS=2000000 make bench-connect
"""

import os
import shutil
import statistics
import tempfile
from pathlib import Path

from connect import Connect
from kafka import Broker, Helper
from measure import BUILD, Runs, both, table
from processes import end_all, wait_until

RECORDS = int(os.environ.get("BENCH_RECORDS", "600000"))
SIZE, PARTITIONS, RUNS = 1000, 4, 3
BYTES = RECORDS // PARTITIONS * PARTITIONS * (SIZE + 1)
JVM = ("-Xms256M", "-Xmx2G", "-XX:+UseG1GC", "-XX:MaxGCPauseMillis=20")
TEXT = f"""
## Beside Kafka Connect

`make bench-connect`. Both write {RECORDS:,} values of {SIZE} bytes from {PARTITIONS} partitions as
lines to disk. Connect runs `FileStreamSinkConnector` in a standalone worker with G1 and a heap of
256 MB to 2 GB. Its CPU time leaves out the JVM's start. A warm worker has copied the topic before.
krc's time is that of the whole process, with checksums and `fdatasync`; the file sink has neither.
Minimum / median of {RUNS} runs.
"""


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_megabytes(pid: int) -> float:
    return int(Path(f"/proc/{pid}/status").read_text().split("VmHWM:")[1].split()[0]) / 1024


def copy_with_connect(worker: Connect, file: Path, runs: Runs) -> None:
    before = cpu_seconds(worker.process.pid)
    worker.add_file_sink(file.name, "bench", file)
    wait_until("Connect's file", lambda: file.exists() and file.stat().st_size == BYTES, 600)
    runs.cpu.append(cpu_seconds(worker.process.pid) - before)
    runs.peak.append(peak_megabytes(worker.process.pid))
    worker.call("DELETE", f"/connectors/{file.name}")
    file.unlink()


def copy_with_krc(bootstrap: str, to: Path, runs: Runs) -> None:
    command = [f"{BUILD}/krc", "replay", "-q", "-b", bootstrap, "-t", "bench", "--format", "raw"]
    runs.run([*command, "--to", str(to)], to.parent)
    if sum(file.stat().st_size for file in to.glob("*.raw")) != BYTES:
        raise SystemExit(f"krc has not written {BYTES} bytes")
    shutil.rmtree(to)


def row(name: str, runs: Runs, ours: Runs) -> list[str]:
    cpu = statistics.median(runs.cpu) / statistics.median(ours.cpu)
    memory = statistics.median(runs.peak) / statistics.median(ours.peak)
    return [name, both(runs.cpu), f"{cpu:.1f}", both(runs.peak, "{:.0f}"), f"{memory:.1f}"]


def main() -> None:
    ours, first, warm = Runs(), Runs(), Runs()
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/broker") as broker:
        with Helper(broker.bootstrap, work) as helper:
            helper("create", "bench", PARTITIONS)
            for partition in range(PARTITIONS):
                helper("send", "bench", partition, 0, RECORDS // PARTITIONS, SIZE)
        for run in range(RUNS):
            with Connect(f"{work}/connect", broker.bootstrap, JVM) as worker:
                copy_with_connect(worker, Path(work, f"first-{run}"), first)
                copy_with_connect(worker, Path(work, f"warm-{run}"), warm)
            copy_with_krc(broker.bootstrap, Path(work, "krc"), ours)
    writers = {"krc replay --format raw": ours, "Connect, first copy": first, "Connect, warm": warm}
    rows = [row(name, runs, ours) for name, runs in writers.items()]
    print(TEXT)
    print(table(["writer", "CPU s", "× krc", "peak MB", "× krc"], rows), end="")


try:
    main()
finally:
    end_all()
