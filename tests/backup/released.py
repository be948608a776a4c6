"""Lets a release write a backup with a full copy and anchors, and interrupts its restore.

    KRC=build/release/krc PYTHONPATH=tests/kafka python3 tests/backup/released.py COMMIT ITS-KRC

It writes tests/data/releases/COMMIT-backups.tar.xz, and COMMIT-standby.tar.xz with a standby's
store and a saved verification.  COMMIT-following.tar.xz has the store of --standby, a replay
with a relative start, and a verification with a damaged range.  COMMIT-policies.tar.xz has replays
whose cleanup policy is unconfirmed, and a consumer's number of partitions.  test_releases.py
continues them.
"""

import sys
import tarfile
import tempfile
import time
from pathlib import Path

import logs
from scene import Scene, krc

RELEASES = Path("tests/data/releases")


def history(cluster):
    """Changes the cluster in the same way each time, and yields where the release backed it up."""
    cluster.create("a", 2)
    cluster.create("b", compacted=True)
    for _ in range(2):
        for place in cluster.places() * 2:
            cluster.produce(place, "kl")
        cluster.compact(("b", 0))
        cluster.commit(("a", 0), 1)
        yield cluster.snapshot()


def marks_of_interrupted_restore(s):
    for responses in range(10, 100):
        s.target.tell("clear")
        s.trapped(s.restore_words("--point", s.points()[0]["id"]), responses, at=s.target)
        marks = [f"{t} 0 {s.target.tell('restore-mark', t, 0)}\n" for t in s.target.dump()]
        if sum("chosen" in mark for mark in marks) == 2:
            return "".join(marks)
    raise SystemExit("the restore has left no marks")


def without_owner(member):
    member.uname = member.gname = ""
    member.uid = member.gid = 0
    return member


def pack(folder, name):
    with tarfile.open(RELEASES / f"{name}.tar.xz", "w:xz") as tar:
        tar.add(folder, ".", filter=without_owner)


def standby_words(s):
    return s.restore_words("--standby", "--store", s.folder / "standby.db")


def recent_words(s):
    return "replay", "-b", s.source.address, "-ta", "-oend", "--to", s.folder / "recent", "--strict"


def record_following(commit):
    with tempfile.TemporaryDirectory() as folder, Scene(Path(folder)) as s:
        for _ in history(s.cluster):
            s.cluster.configure("a", "flush.messages", 5)
            s.back_up("--compress", "none")
        krc(*standby_words(s), status=0)
        krc(*recent_words(s), "-p0", status=0)
        damaged = s.files("a-1/*")[-1]
        damaged.write_bytes(damaged.read_bytes()[:-2] + b"XX")
        krc("verify", "-d", s.archive, "--save-result", status=1)
        pack(folder, f"{commit}-following")


def policy_words(s, name):
    return "replay", "-b", s.source.address, "-ta", "--to", s.folder / name, "--rotate", 1


def latest_words(s):
    how = "-gg", "--store", s.folder / "latest.db", "-X", "auto.offset.reset=latest"
    return "read", "-b", s.source.address, "-ta", "-e", "-f%p:%o ", *how


def record_policies(commit):
    """The second run writes records with keys while it may not read the topic's settings."""
    with tempfile.TemporaryDirectory() as folder, Scene(Path(folder)) as s:
        (s.folder / "journals/_krc/commits").mkdir(parents=True)
        for _ in history(s.cluster):
            s.cluster.configure("a", "cleanup.policy", "delete")
            for name in "store", "journals":
                krc(*policy_words(s, name), status=0)
            s.source.tell("deny DescribeConfigs a")
        krc(*latest_words(s), status=0)
        pack(folder, f"{commit}-policies")


def main(commit, command):
    logs.KRC = command
    with tempfile.TemporaryDirectory() as folder, Scene(Path(folder)) as s:
        for _ in history(s.cluster):
            s.back_up("--full-every", "1s")
            time.sleep(1.1)
        Path(folder, "marks").write_text(marks_of_interrupted_restore(s))
        pack(folder, f"{commit}-backups")
    with tempfile.TemporaryDirectory() as folder, Scene(Path(folder)) as s:
        next(history(s.cluster))
        s.back_up("--compress", "none")
        s.restore("--store", s.folder / "standby.db", status=0)
        damaged = s.files("a-1/*")[0]
        damaged.write_bytes(damaged.read_bytes()[:-2] + b"XX")
        krc("verify", "-d", s.archive, "--save-result", status=1)
        pack(folder, f"{commit}-standby")
    record_following(commit)
    record_policies(commit)


if __name__ == "__main__":
    main(*sys.argv[1:])
