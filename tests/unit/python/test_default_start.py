"""A reset policy that cannot choose the start is refused."""

import pytest

import krc
from krc.testing import write_log


@pytest.mark.parametrize(("policy", "start"), [("latest", krc.EARLIEST), ("earliest", None)])
def test_a_policy_without_a_group(tmp_path, caplog, policy, start):
    for topic in "ab":
        write_log(tmp_path, topic, [b"old"])
    with krc.Consumer({"log.dirs": str(tmp_path), "auto.offset.reset": policy}) as consumer:
        consumer.subscribe("a", "b", start=start)
        assert [record.value for batch in consumer for record in batch] == [b"old"] * 2
    assert not caplog.text


@pytest.mark.parametrize("policy", ["latest", "by_duration:PT1H"])
def test_a_policy_that_skips_records_needs_a_start(source, policy):
    with krc.Consumer(source | {"auto.offset.reset": policy}) as consumer:
        with pytest.raises(krc.errors.InvalidError, match="pass start="):
            consumer.subscribe("txns")
        assert consumer.assignment() == []
