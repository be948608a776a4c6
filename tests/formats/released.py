"""Lets the release in KRC archive the first records of `payments`: released.py COMMIT."""

import sys
import tarfile
import tempfile
from pathlib import Path

from logs import krc
from topics import Registry, Topic, counts_by_name, finer_times, payments

RELEASES = Path("tests/data/releases")


def anonymous(member):
    member.uid = member.gid = member.mtime = 0
    member.uname = member.gname = ""
    return member


def main(commit):
    with tempfile.TemporaryDirectory() as folder, Registry() as registry:
        topic = payments(Topic(Path(folder), registry))
        topic.replay("--until", 1, to="exact")
        topic.replay("--until", 1, "--portable", to="portable")
        flags = "--until", 1, "--format=segment", "--registry", registry.url
        krc("replay", "-d", topic.logs, "--to", topic.work / "segments", *flags)
        with tarfile.open(RELEASES / f"{commit}-schemas.tar.xz", "w:xz") as tar:
            for name in "exact", "portable", "segments":
                tar.add(topic.work / name, name, filter=anonymous)


def portable(commit, records, name, folder_name):
    with tempfile.TemporaryDirectory() as folder, Registry() as registry:
        topic = Topic(Path(folder), registry)
        topic.write(records(topic)).replay("--portable")
        with tarfile.open(RELEASES / f"{commit}-{name}.tar.xz", "w:xz") as tar:
            tar.add(topic.out, folder_name, filter=anonymous)


if __name__ == "__main__":
    main(sys.argv[1])
    portable(sys.argv[1], finer_times, "variants", "variants")
    portable(sys.argv[1], counts_by_name, "counts", "out")
