"""A reader of a backup with two full copies gets the same records when it repeats them."""

import subprocess
import time

import pytest
from brokers import Cluster
from logs import KRC

import krc


@pytest.fixture(scope="module")
def backup(tmp_path_factory):
    """The second copy lacks offsets 10 to 19."""
    folder = tmp_path_factory.mktemp("backup")
    with Cluster() as cluster:
        command = KRC, "backup", "-b", cluster.address, "-tt", "--to", folder, "--full-every", "1s"
        cluster.tell("set t cleanup.policy compact")
        cluster.produce(3)
        subprocess.run(command, check=True)
        cluster.tell("drop t 0 10")
        time.sleep(1.05)
        subprocess.run(command, check=True)
    return folder


@pytest.mark.parametrize("has_ended", [False, True])
@pytest.mark.parametrize("how", ["retry", "seek"])
def test_a_repeated_batch_is_the_same(backup, tmp_path, how, has_ended):
    properties = {"log.dirs": backup, "offset.store.file": tmp_path / "db"}
    with krc.Consumer(properties) as consumer:
        consumer.assign("t", 0, start=krc.STORED, until=10)
        consumer.done(consumer.poll())
        consumer.commit()
    with krc.Consumer(properties) as consumer:
        consumer.assign("t", 0, start=krc.STORED)
        batch = consumer.poll()
        assert batch.offsets() == list(range(10, 20))
        while has_ended and consumer.poll():
            pass
        if how == "retry":
            consumer.retry(batch)
        else:
            consumer.seek("t", 0, 10)
        assert consumer.poll().offsets() == list(range(10, 20))
