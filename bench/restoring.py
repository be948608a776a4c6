"""Measures krc restore beside kcat -P.  Prints Markdown.

    BENCH_CODECS="zstd gzip" BENCH_RECORDS=5000000 make bench-restore
"""
import os
import subprocess
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from kafka import Broker, Helper  # noqa: E402
from measure import BUILD, Runs, both, ratio, table  # noqa: E402
from processes import end_all  # noqa: E402

CODECS = os.environ.get("BENCH_CODECS", "zstd lz4").split()
RECORDS = int(os.environ.get("BENCH_RECORDS", "1600000"))
PARTITIONS = int(os.environ.get("BENCH_PARTITIONS", "4"))
RUNS = 3
KRC = f"{BUILD}/krc"
TEXT = f"""
## Restoring an archive

`make bench-restore`. The archive has values of 100 bytes in {PARTITIONS} partitions, in batches of
about 16 KB before compression. `krc restore` checks it, creates the topic, and writes in
transactions. `kcat -P -z CODEC`, otherwise at its defaults, gets the same keys and values as lines
of a plain file. Minimum / median of {RUNS} runs.
"""


def krc(*arguments: str) -> bytes:
    return subprocess.run([KRC, *arguments, "-q"], check=True, stdout=subprocess.PIPE).stdout


def make_archive(work: str, codec: str) -> int:
    """Returns the number of its records."""
    logs = f"{work}/{codec}-logs"
    subprocess.run([f"{BUILD}/bench/generate", logs, codec, str(RECORDS), "100", str(PARTITIONS)],
                   check=True, stdout=subprocess.DEVNULL)
    krc("replay", "-d", logs, "--format", "segment", "--to", f"{work}/{codec}")
    lines = krc("read", "-d", f"{work}/{codec}", "-f", "%k|%s\n")
    with open(f"{work}/lines", "wb") as out:
        out.write(lines)
    return lines.count(b"\n")


def measure(work: str, broker: Broker, helper: Helper, codec: str) -> list[list[str]]:
    count, restore, kcat = make_archive(work, codec), Runs(), Runs()
    for run in range(RUNS):
        ours, theirs = f"krc-{codec}-{run}", f"kcat-{codec}-{run}"
        helper("create", theirs, PARTITIONS)
        kcat.run(["kcat", "-P", "-b", broker.bootstrap, "-t", theirs, "-z", codec, "-K", "|", "-l",
                  f"{work}/lines"], work)
        restore.run([KRC, "restore", "-q", "-d", f"{work}/{codec}", "--map-topic", f"bench={ours}",
                     "--to-bootstrap-server", broker.bootstrap, "--execute"], work)
        for topic in (ours, theirs):
            if len(krc("read", "-b", broker.bootstrap, "-t", topic, "-e", "-f", ".")) != count:
                raise SystemExit(f"{topic} does not have {count} records")
    return [[codec, f"{count:,}", name, both(runs.cpu), ratio(runs.cpu, kcat.cpu), both(runs.wall),
             f"{max(runs.peak):.0f}"]
            for name, runs in (("krc restore", restore), ("kcat -P", kcat))]


def main() -> None:
    with tempfile.TemporaryDirectory() as work, Broker(f"{work}/broker") as broker, \
            Helper(broker.bootstrap, work) as helper:
        rows = [row for codec in CODECS for row in measure(work, broker, helper, codec)]
    print(TEXT)
    print(table(["codec", "records", "writer", "CPU s", "× kcat", "wall s", "peak MB"], rows),
          end="")


try:
    main()
finally:
    end_all()
