"""Tests the note for a reset policy that cannot choose the start."""

import pytest

import krc
from krc.testing import write_log


@pytest.mark.parametrize(
    ("policy", "start", "notes"),
    [("latest", None, 1), ("latest", krc.EARLIEST, 0), ("earliest", None, 0)],
)
def test_a_policy_without_a_group(tmp_path, caplog, policy, start, notes):
    for topic in "ab":
        write_log(tmp_path, topic, [b"old"])
    with krc.Consumer({"log.dirs": str(tmp_path), "auto.offset.reset": policy}) as consumer:
        consumer.subscribe("a", "b", start=start)
        assert [record.value for batch in consumer for record in batch] == [b"old"] * 2
    assert caplog.text.count("starting at the earliest offset") == notes
