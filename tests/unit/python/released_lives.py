"""Lets a release store the marks of a service's moves, and what its checks of time ranges need.

    KRC=ITS-KRC PYTHONPATH=ITS-PACKAGE:tests/kafka \
        python3 tests/unit/python/released_lives.py COMMIT

It writes tests/data/releases/COMMIT-lives.tar.xz, which test_released_lives.py continues.
"""

import json
import shutil
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import logs
from brokers import Cluster, until
from released_consumers import RELEASES
from sql_life import Life, save

import krc.sql

T0 = 1_700_000_000_000


def marks_of(life):
    return [[*place, at.offset, at.metadata] for place, at in life.group().items()]


@contextmanager
def serving(life):
    properties = life.cluster.properties
    with ThreadPoolExecutor() as pool, krc.sql.Consumer(properties, life.connect) as consumer:
        consumer.subscribe("sales", "t")
        running = pool.submit(consumer.run, save)
        yield
    running.result()


def record_service(life, out):
    life.produce()
    life.run()
    life.produce()
    shutil.copy(life.path, out / "service.db")
    first = life.cluster
    life.mirror("sales")
    life.migrate()
    marks = {"moved": marks_of(life)}
    life.cluster = first
    life.offsets("reset", "-gg", "-tsales", "--to-latest", "--execute")
    (out / "marks.json").write_text(json.dumps(marks | {"reset": marks_of(life)}))
    first.tell("delete sales")
    with serving(life):
        until(lambda: life.query("SELECT * FROM krc_losses"))
    shutil.copy(life.path, out / "deleted.db")


def age(cluster):
    """Offset N has the time T0 + N.  Offset 0 is deleted, and offset 3 is in an open transaction.
    It yields where the release ran its backup."""
    cluster.tell("set t retention.ms 1000")
    cluster.tell("set t retention.bytes -1")
    for offset in range(4):
        cluster.tell("produce t 0", 7 * (offset == 3), T0 + offset, "k v")
        cluster.tell("trim t 0", min(offset, 1))
        cluster.tell("ongoing", *[7] * (offset == 3))
        yield


def export(*words, start=0, end):
    times = f"-o@{T0 + start}", f"--until=@{T0 + end}"
    return logs.krc(*words, "-qtt", "--strict", *times, status=None, text=True)


def record_ranges(cluster, out):
    for _ in age(cluster):
        logs.krc("backup", "-b", cluster.address, "--to", out / "backup", status=None)
    logs.krc("prune", out / "backup", f"--before=@{T0 + 1}", "--ignore-points", "--execute")
    done = export("replay", "-b", cluster.address, "--to", out / "doubted", end=2)
    assert done.returncode == 3, done.stderr


if __name__ == "__main__":
    krc.sql._run.REVIEW_SECONDS = 0.05
    with tempfile.TemporaryDirectory() as work, Life(Path(work)) as service, Cluster() as brokers:
        (samples := Path(work, "samples")).mkdir()
        record_service(service, samples)
        record_ranges(brokers, samples)
        shutil.make_archive(RELEASES / f"{sys.argv[1]}-lives", "xztar", samples)
