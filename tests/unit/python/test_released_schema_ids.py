"""Continues what releases have stored with released_schema_ids.py."""

import json
import shutil

import pytest
from released_references import RELEASES
from released_schema_ids import cluster_with_gap, replay, replay_gap

SAMPLES = sorted(RELEASES.glob("*-schema-ids.tar.xz"))


@pytest.fixture(params=SAMPLES, ids=lambda path: path.name[:8])
def sample(request, tmp_path):
    shutil.unpack_archive(request.param, tmp_path)
    return tmp_path


def test_its_output_remembers_the_first_schema_id(sample):
    assert "schema id" not in replay(sample, "first", ids=[1, 1], id="int").stderr
    assert "avro:FILE:1,2" in replay(sample, "first", ids=[1, 1, 2], status=3, id="int").stderr


def test_its_output_continues_with_the_new_schema_only(sample):
    assert "--new-schema" in replay(sample, "replaced", ids=[1, 2, 2], status=1, id="int").stderr
    said = replay(sample, "replaced", ids=[1, 2, 2], id="int", age="int").stderr
    assert "schema id" not in said
    assert len(list(sample.glob("replaced/t/*.parquet"))) == 3


def test_its_unproven_gap_stays_absent(sample):
    with cluster_with_gap() as cluster:
        cluster.tell("spoil grown")
        done = replay_gap(cluster, sample)
    (account,) = json.loads(done.stderr.splitlines()[-1])["partitions"]
    assert (done.returncode, account["absent"], account["lost"], account["to"]) == (0, 2, 0, 33)
