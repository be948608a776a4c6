"""Lets a release's package write checkpoints and the tables of krc.sql.

    PYTHONPATH=ITS-PACKAGE:tests/kafka python3 tests/unit/python/released_consumers.py COMMIT

It writes tests/data/releases/COMMIT-consumers.json, which test_releases.py continues.
"""

import contextlib
import json
import sqlite3
import sys
import tempfile
from pathlib import Path

from brokers import Cluster

import krc.sql

RELEASES = Path("tests/data/releases")
DIALECTS = "postgresql", "mariadb", "mysql8", "sqlite"
FIXTURES = {"log.dirs": "tests/data/fixtures/kafka-4.3.1", "group.id": "g"}


def fill(cluster):
    """The group has lost offsets 5 to 9, and the log ends at 21, in its second leader epoch."""
    cluster.produce()
    cluster.tell("lead t 0 2")
    cluster.produce(commits=True)
    cluster.tell("commit t 0 5")
    cluster.tell("trim t 0 10")


def catch_up(properties, path, topic="t", until=krc.PRESENT_END):
    """Returns the offsets that the handler has got."""
    offsets = []
    with krc.sql.Consumer(properties, lambda: sqlite3.connect(path)) as consumer:
        consumer.subscribe(topic, until=until)
        consumer.run(lambda _, batches: offsets.extend(o for b in batches for o in b.offsets()))
    return offsets


def dump(path):
    with contextlib.closing(sqlite3.connect(path)) as db:
        return [*db.iterdump()]


def record(cluster, folder):
    fill(cluster)
    with contextlib.suppress(krc.errors.LostError):  # it is raised after all records are saved
        catch_up(cluster.properties, folder / "cluster.db")
    catch_up(FIXTURES, folder / "files.db", "txns", until=100)
    with krc.Admin({"bootstrap.servers": cluster.address}) as admin:
        (committed,) = admin.fetch_offsets("g")
    with krc.Consumer(cluster.properties) as consumer:
        consumer.assign("t", 0, start=10, until=15)
        checkpoints = [consumer.checkpoint("t", 0) for _ in consumer]
    rows = [line for line in dump(folder / "files.db") if line.startswith('INSERT INTO "krc_')]
    return {
        "checkpoint": checkpoints[-1],
        "mark": [committed.offset, committed.metadata],
        "sqlite": dump(folder / "cluster.db"),
        "schemas": {name: krc.sql.schema(name) for name in DIALECTS},
        "rows": [row.replace('"', "", 2) for row in rows],
    }


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work, Cluster() as brokers:
        text = json.dumps(record(brokers, Path(work)), indent=1)
    (RELEASES / f"{sys.argv[1]}-consumers.json").write_text(text + "\n")
