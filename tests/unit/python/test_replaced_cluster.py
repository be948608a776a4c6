"""A running Admin goes on in the cluster that has taken over its bootstrap address."""

import time

import pytest

import krc


@pytest.mark.parametrize("pause", [0, 2.1])
def test_an_admin_changes_groups_in_the_new_cluster(brokers, caplog, pause):
    """No broker advertises the bootstrap address, as behind a load balancer."""
    brokers.tell("create t 1")
    brokers.tell("produce t 0 0 0 k v k v k v")
    if not pause:
        brokers.tell("shrink")  # so that krc has already asked each broker for its id
    alias = brokers.address.replace("127.0.0.1", "localhost")
    with krc.Admin({"bootstrap.servers": alias}) as admin:
        for offset in 1, 2:
            time.sleep(pause * (offset - 1))
            brokers.tell("identify", f"cluster-{offset}")
            admin.plan_reset("g", to=offset, partitions="t").apply()
            assert admin.fetch_offsets("g").to_dict() == {"g": {("t", 0): offset}}
    assert "leads to cluster" not in caplog.text
