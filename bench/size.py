"""Measures the code and the memory of a plain consumer, which reads from a real broker.  Prints
Markdown.

    make bench-size
"""
import os
import re
import subprocess
import sys
import tempfile
from statistics import median

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, table  # noqa: E402
from processes import NEWEST, end_all, start  # noqa: E402

READER, OF_README = f"{BUILD}/readme/plain", f"{BUILD}/readme/reader"
RECORDS, RECORD_BYTES, RUNS = 200_000, 200, 9
BUFFERED = 1000  # at most so many of the last lines wait in the program's stdout


def code_kb(program: str = READER) -> float:
    """What `size` calls text: code, constants, and the tables for unwinding and relocation."""
    lines = subprocess.check_output(["size", program], text=True).splitlines()
    return int(lines[1].split()[0]) / 1000


def peak_mb(bootstrap: str) -> float:
    """The program follows the topic for ever, so it is measured while it runs."""
    reader = start("env", f"BROKERS={bootstrap}", READER, stdout=subprocess.PIPE)
    for _ in range(RECORDS - BUFFERED):
        if not reader.stdout.readline():
            raise SystemExit(f"{READER} has ended too early")
    with open(f"/proc/{reader.pid}/status") as status:
        peak = int(re.findall(r"VmHWM:\s*(\d+)", status.read())[0])
    reader.kill()
    reader.wait()
    return peak / 1024


def main() -> None:
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        helper("create", "orders", 1)
        helper("send", "orders", 0, 0, RECORDS, RECORD_BYTES)
        peaks = [peak_mb(broker.bootstrap) for _ in range(RUNS)]
    print(f"""
## A plain consumer

A C program that assigns a partition and polls, linked with `libkrc.a` and no special flags
(`make bench-size`). Code is the text that `size` reports; other libraries are shared.
It reads {RECORDS:,} records of {RECORD_BYTES} bytes from Apache Kafka {NEWEST}, {RUNS} times.
A broker that is slow to answer can seem far away; krc then fetches a few MB more at once.
The README's program has {code_kb(OF_README):.0f} KB of code, because it also links the commits of
`krc_read` and the discovery of partitions.
""")
    print(table(["code KB", "peak MB, median", "highest"],
                [[f"{code_kb():.0f}", f"{median(peaks):.1f}", f"{max(peaks):.1f}"]]), end="")


try:
    main()
finally:
    end_all()
