"""A running Admin may look at the cluster that has taken over its address, but not change it."""

import time

import pytest

import krc


def rebuild(brokers, name, topic="t"):
    for line in f"identify {name}", "clear", f"create {topic} 1", f"produce {topic} 0 0 0 k v k v":
        brokers.tell(line)


@pytest.mark.parametrize("pause", [0, 2.1])
def test_an_admin_looks_at_the_new_cluster_but_changes_nothing(brokers, caplog, pause):
    """No broker advertises the bootstrap address, as behind a load balancer."""
    if not pause:
        brokers.tell("shrink")  # so that krc has already asked each broker for its id
    servers = {"bootstrap.servers": brokers.address.replace("127.0.0.1", "localhost")}
    rebuild(brokers, "old")
    with krc.Admin(servers) as admin:
        assert admin.fetch_offsets("g").to_dict() == {}
        time.sleep(pause)
        rebuild(brokers, "new", "u")
        with krc.Admin(servers) as fresh:
            fresh.plan_reset("g", to=2, partitions="u").apply()
            assert admin.fetch_offsets("g").to_dict() == {"g": {("u", 0): 2}}
            assert "leads to cluster" not in caplog.text
            with pytest.raises(krc.errors.MismatchError, match='now have "new"'):
                admin.plan_reset("g", to=1, partitions="u").apply()
            assert fresh.fetch_offsets("g").to_dict() == {"g": {("u", 0): 2}}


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
