"""Compares the builds of krc with each other, and with their peers.  headlines.py runs this."""
import subprocess
from statistics import median

from measure import BUILD, table
from readers import CORE, KRC, RECORDS, Topic, in_turns, readers, same_records

SIZES = {"107 bytes": (RECORDS, 93), "1 KB": (RECORDS // 8, 1000), "10 KB": (RECORDS // 80, 10_000)}
TOPICS = {(size, codec): Topic(records, value_bytes=value_bytes, codec=codec)
          for size, (records, value_bytes) in SIZES.items() for codec in ("none", "lz4")}
COMMANDS = {"from `make`": f"{BUILD}/krc", "in the wheel": f"{BUILD}/bench/wheel/bin/krc",
            "static": "build/static/krc"}


def core_section(server: str, work: str, rounds: int) -> str:
    rows = []
    for title, topic in TOPICS.items():
        taken = in_turns(readers(server, topic, [KRC, CORE]), work, rounds)
        same_records(taken)
        pairs = zip(taken[CORE].cpu, taken[KRC].cpu, strict=True)
        rows.append([*title, *(f"{median(runs.cpu):.3f}" for runs in taken.values()),
                     f"{median(core / whole for core, whole in pairs):.2f}"])
    head = ["records", "codec", "`libkrc`", "`libkrc-core`", "core ÷ `libkrc`"]
    return f"""## The core

Median CPU seconds for about {RECORDS // 8000} MB of records in full batches \
(`make bench-headlines`). The same program is linked
with either library, and the two take {rounds} turns; the ratio is the median of those pairs.
`libkrc` computes checksums with ISA-L, and the core with its own code.

{table(head, rows)}"""


def command_section(server: str, work: str, rounds: int) -> str:
    rows = []
    for size in SIZES:
        flags = ["-b", server, "-t", TOPICS[size, "none"].name, "-e", "-q", "-f", "%s\\n"]
        commands = {name: [krc, "read", *flags] for name, krc in COMMANDS.items()}
        commands["kcat"] = ["kcat", "-C", *flags, "-X", "fetch.wait.max.ms=10"]
        taken = in_turns(commands, work, rounds, subprocess.DEVNULL)
        rows.append([size, *(f"{median(runs.cpu):.2f}" for runs in taken.values())])
    return f"""## The command

`krc read` and Debian's `kcat -C` print the values of the uncompressed topics above to `/dev/null`
(`make bench-headlines`). The figures are CPU seconds, and medians of {rounds} runs.

{table(["records", *(f"krc, {name}" for name in COMMANDS), "kcat"], rows)}"""
