"""Lets a release store a partition's first schema id, replace its setting `decode`, and count an
unproven gap as absent.

    KRC=ITS-KRC BUILD=build/release PYTHONPATH=tests/kafka \\
        python3 tests/unit/python/released_schema_ids.py COMMIT

It writes tests/data/releases/COMMIT-schema-ids.tar.xz, which test_released_schema_ids.py continues.
"""

import shutil
import sys
import tempfile
from pathlib import Path

import logs
from released_references import RELEASES, schema
from scripted import Scripted


def replay(folder, to, *flags, ids, status=0, **fields):
    """Replays a log with one record per schema id, and with a schema file of these fields."""
    values = [b"\0" + schema_id.to_bytes(4, "big") + b"\2" * len(fields) for schema_id in ids]
    logs.write_log(folder / "logs", [logs.Record(value) for value in values], per_batch=1)
    (folder / "user.avsc").write_text(schema("User", **fields))
    words = f"replay -d logs --to {to} --format parquet --decode value=avro:user.avsc".split()
    return logs.krc(*words, *flags, cwd=folder, text=True, status=status)


def cluster_with_gap():
    cluster = Scripted(logs.BUILD / "tests/fault/cluster", "none", "none")
    cluster.tell("spoil hidden-gap")
    return cluster


def replay_gap(cluster, folder):
    words = "replay", "-b", cluster.address, "-t", "t", "-p", 0, "--strict", "--account=json"
    return logs.krc(*words, "--to", folder / "gap", text=True, status=None)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as name, cluster_with_gap() as brokers:
        samples = Path(name)
        replay(samples, "first", ids=[1], id="int")
        replay(samples, "replaced", ids=[1], id="int")
        replay(samples, "replaced", "--new-schema", ids=[1, 2], id="int", age="int")
        assert replay_gap(brokers, samples).returncode == 3
        shutil.rmtree(samples / "logs")
        shutil.make_archive(RELEASES / f"{sys.argv[1]}-schema-ids", "xztar", samples)
