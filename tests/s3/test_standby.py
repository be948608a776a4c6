"""A restore with a store follows a backup, point after point."""

import json

import pytest
from backups import back_up, fill, orders, restore, trim, values
from logs import krc
from processes import wait_until


@pytest.fixture
def follow(cluster, tmp_path):
    def step(topic, *flags, **options):
        back_up(cluster, topic, tmp_path / "backup")
        store = "--store", tmp_path / "store"
        return restore(cluster, tmp_path / "backup", "spare.", *store, *flags, **options)

    return step


def next_value(cluster, topic, group):
    offset = cluster.helper("committed", topic, 0, group).split()[0]
    command = "read", "-b", cluster.bootstrap, "-t", f"{topic}:0", "-o", offset, "-c", 1, "-e", "-q"
    return krc(*command).stdout


def agrees(cluster, topic, group):
    return next_value(cluster, topic, group) == next_value(cluster, f"spare.{topic}", group)


def test_after_an_open_transaction(cluster, follow):
    helper, topic = cluster.helper, "opened"
    helper("create", topic, 1)
    helper("send", topic, 0, 0, 3, 2)
    helper("open-old", "slow", topic, 0)
    for first in 3, 6:
        helper("send", topic, 0, first, 3, 2)
        follow(topic)
        assert values(cluster, f"spare.{topic}") == [b"%d." % i for i in range(first + 3)]
    helper("commit-end", "slow")
    helper("send", topic, 0, 9, 1, 2)
    helper("commit", "before", topic, 0, 2)
    helper("commit", "after", topic, 0, 11)
    wait_until("the commit", lambda: len(values(cluster, topic)) == 11)
    assert b"after other producers' later records" in follow(topic).stderr
    for _ in range(2):
        assert values(cluster, f"spare.{topic}")[8:] == [b"8.", b"old", b"9."]
        assert agrees(cluster, topic, "before") and agrees(cluster, topic, "after")
        assert b"other producers" not in follow(topic).stderr


def test_groups_that_lag_behind_a_prune(cluster, follow, tmp_path):
    """Markers are in other places on both sides, and the target has lost what is pruned."""
    helper, topic = cluster.helper, "lagged"
    helper("create", topic, 1)
    for night in range(3):
        for number in range(3):
            helper("attempt", topic, 1, 10 * night + number, 2, "later")
        helper("await-markers")
        follow(topic)
        if night == 0:
            first_end, spare_end = (int(helper("end", t, 0)) for t in (topic, f"spare.{topic}"))
            krc("prune", tmp_path / "backup", "--before", "@now", "--ignore-points", "--execute")
            trim(cluster, topic, first_end)
            trim(cluster, f"spare.{topic}", spare_end)
    assert values(cluster, f"spare.{topic}") == values(cluster, topic)
    for offset in range(first_end, int(helper("end", topic, 0)), 5):
        helper("commit", "laggards", topic, 0, offset)
        follow(topic)
        assert agrees(cluster, topic, "laggards"), offset


def test_a_target_that_has_lost_a_part_of_the_last_batch(cluster, follow, tmp_path):
    """As compaction takes it, but without the wait for a cleaner."""
    topic = "table"
    records = orders(300)
    fill(cluster, tmp_path / "log", {"table-0": records[:100]})
    follow(topic)
    trim(cluster, f"spare.{topic}", 95)
    fill(cluster, tmp_path / "log", {"table-0": records})
    row = json.loads(follow(topic, "-J").stdout.splitlines()[0])
    assert (row["records"], row["found"], row["restored"]) == (300, 100, 300)
    assert values(cluster, f"spare.{topic}") == values(cluster, topic)[95:]


def test_a_store_vouches_for_no_other_topic_or_point(cluster, follow, tmp_path):
    helper, topic = cluster.helper, "vouched"
    helper("create", topic, 1)
    for first in 0, 3:
        helper("send", topic, 0, first, 3, 2)
        follow(topic)
    ids = sorted(
        json.loads(p)["id"]
        for p in krc("points", tmp_path / "backup", "-J").stdout.split(b"\n")[:-1]
    )
    assert b"and others from offset" in follow(topic, "--point", ids[0], status=3).stderr
    follow(topic)
    helper("delete", f"spare.{topic}")
    wait_until(
        "the deletion",
        lambda: b"spare.vouched" not in krc("topics", "-b", cluster.bootstrap).stdout,
    )
    follow(topic)
    assert values(cluster, f"spare.{topic}") == values(cluster, topic)
    helper("send", f"spare.{topic}", 0, 77, 1, 2)
    helper("send", topic, 0, 6, 1, 2)
    follow(topic, status=1)
