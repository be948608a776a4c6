"""Measures what the checksums of files add to a replay's CPU time.  Prints Markdown.

make bench-checksums
"""

import os
import shutil
import statistics
import subprocess
import tempfile

from measure import BUILD, Runs, both, table

ROUNDS = int(os.environ.get("ROUNDS", "7"))
BASELINE = f"{BUILD}/bench/krc-unchecked"
MEGABYTES = 200
OUTPUTS = {
    "JSON lines": "",
    "Parquet": "--format parquet",
    "raw": "--format raw",
    "segments": "--format segment",
}


def compare(work: str, flags: list[str]) -> list[str]:
    without, checked = Runs(), Runs()
    turns = [(without, BASELINE), (checked, f"{BUILD}/krc")]
    for _ in range(ROUNDS):
        turns.reverse()
        for runs, krc in turns:
            runs.run([krc, "replay", "-q", "--to", f"{work}/out", *flags], work)
            shutil.rmtree(f"{work}/out")
    added = statistics.median(a / b - 1 for a, b in zip(checked.cpu, without.cpu, strict=True))
    return [both(without.cpu, "{:.3f}"), both(checked.cpu, "{:.3f}"), f"{100 * added:.1f} %"]


def main(work: str) -> None:
    rows = []
    for codec, size in (("lz4", 100), ("none", 1000)):
        log, records = f"{work}/{codec}", MEGABYTES * 10**6 // size
        generate = [f"{BUILD}/bench/generate", log, codec, str(records), str(size), "4"]
        subprocess.run(generate, check=True, stdout=subprocess.DEVNULL)
        for name, flags in OUTPUTS.items():
            rows.append([f"{size} B, {codec}", name, *compare(work, ["-d", log, *flags.split()])])
    print(f"""
## Checksums of files

Replays of {MEGABYTES} MB of values from a log directory to disk, beside a build of krc that
computes no checksum (`make bench-checksums`). CPU seconds are the minimum and the median of
{ROUNDS} runs. The last column is the median of the pairs; the goal is at most 5 %.
""")
    print(table(["records", "output", "without", "with", "added"], rows), end="")


with tempfile.TemporaryDirectory() as folder:
    main(folder)
