"""A restore does not write a topic that a running service on krc.sql would save again."""

import pytest
from processes import wait_until
from scene import finish, krc, start


@pytest.mark.parametrize(
    ("subscribed", "more", "status"),
    [
        ("a", [], 1),
        ("a", ["--allow-members"], 0),
        ("b", [], 0),  # the service has once read the topic, but no longer does
        ("b", ["--map-topic", "a=b2"], 0),
        ("a2", ["--map-topic", "a=a2"], 1),
    ],
)
def test_only_a_member_that_subscribes_to_the_topic_stops_a_restore(s, subscribed, more, status):
    s.produce_everywhere()
    s.source.tell("commit a 0 1 krc.sql")
    s.back_up()
    s.target.tell("create other 1")
    s.target.tell("produce other 0 0 0 k ready")
    topics = "-t", "other", "-t", subscribed, "-X", "group.protocol=classic"
    member = start("read", "-b", s.target.address, "--join", "-g", "g", "-u", *topics)
    s.callback(lambda: (member.kill(), finish(member)))
    wait_until("the member", member.stdout.readline)
    done = krc(*s.restore_words("-t", "a", "--no-groups", *more), status=status)
    assert ("is a running service" in done.stderr) == (status == 1)
