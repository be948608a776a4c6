"""A running Admin goes on in the cluster that has taken over its address, but no restore does."""

import time

import pytest

import krc


@pytest.mark.parametrize("pause", [0, 2.1])
def test_an_admin_changes_groups_in_the_new_cluster(brokers, caplog, pause):
    """No broker advertises the bootstrap address, as behind a load balancer."""
    if not pause:
        brokers.tell("shrink")  # so that krc has already asked each broker for its id
    alias = brokers.address.replace("127.0.0.1", "localhost")
    with krc.Admin({"bootstrap.servers": alias}) as admin:
        for offset, topic in (1, "t"), (2, "u"):
            time.sleep(pause * (offset - 1))
            brokers.tell("identify", f"cluster-{offset}")
            brokers.tell("clear")
            brokers.tell("create", topic, 1)
            brokers.tell("produce", topic, "0 0 0 k v k v k v")
            admin.plan_reset("g", to=offset, partitions=topic).apply()
            assert admin.fetch_offsets("g").to_dict() == {"g": {(topic, 0): offset}}
    assert "leads to cluster" not in caplog.text


def test_a_restore_writes_only_into_the_cluster_of_its_plan(brokers, tmp_path):
    servers = {"bootstrap.servers": brokers.address}
    brokers.tell("create t 1")
    brokers.tell("produce t 0 0 0 k v")
    krc.run_backup(servers, to=tmp_path)
    brokers.tell("clear")
    with krc.Admin(servers) as admin:
        restore = admin.plan_restore(log_dir=tmp_path, replication_factor=1)
        brokers.tell("identify", "elsewhere")
        with pytest.raises(krc.errors.MismatchError, match='now have "elsewhere"'):
            restore.apply()
    assert brokers.tell("dump") == ""
