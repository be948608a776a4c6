"""A replay of more partitions than it may have file descriptors writes the same files.

    descriptors.py KRC FOLDER PARTITIONS LIMIT
"""
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, "bench")

from crowd import Crowd  # noqa: E402
from many import mixed  # noqa: E402

KRC, WORK, COUNT, LIMIT = sys.argv[1:]
CROWD = Crowd(mixed(int(COUNT)))


def replay(name, flags, limit):
    to = Path(WORK, name)
    CROWD.broker.reset()
    subprocess.run(["sh", "-c", f'{limit} exec "$@"', "sh", KRC, "replay", "-q",
                    "-b", CROWD.address, "-t", "^t", "--to", to, *flags.split()], check=True)
    return {path.relative_to(to): path.read_bytes()
            for path in [*to.glob("t*.*"), *to.glob("t*/*.log")]}


for i, flags in enumerate(["", "--jobs 3 --compress zstd", "--format segment",
                           f"--follow -c {COUNT}", "--join -g g --compress gzip"]):
    wanted = replay(f"{i}.free", flags, "")
    limited = replay(f"{i}.limited", flags, f"ulimit -n {LIMIT} &&")
    if len(wanted) != int(COUNT) or limited != wanted:
        sys.exit(f"replay {flags}: files are missing, or differ")
