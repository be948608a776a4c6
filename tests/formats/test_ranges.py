"""krc.read gives a whole table, or fails."""

import pyarrow
import pytest
from logs import BUILD
from scripted import Scripted

import krc


@pytest.fixture
def brokers():
    """The topic t has ten records."""
    with Scripted(BUILD / "tests/backup/cluster") as scripted:
        scripted.tell("create t 1")
        scripted.tell("produce t 0 0 0", *["k", "v"] * 10)
        scripted.properties = {"bootstrap.servers": scripted.address, "window.wait.ms": 200}
        yield scripted


@pytest.mark.parametrize("end", [krc.PRESENT_END, 21])
@pytest.mark.parametrize("decoding", [{}, {"decode.value": "string"}])
def test_a_table_behind_a_stuck_transaction_needs_allow_loss(brokers, end, decoding):
    brokers.tell("produce t 0 7 0 k v")
    brokers.tell("produce t 0 0 0", *["k", "v"] * 10)
    properties, findings = brokers.properties | decoding, krc.Findings()
    with pytest.raises(OSError, match=r"transaction.*allow_loss"):
        pyarrow.table(krc.read(properties, "t", until=end))
    rest = krc.read(properties, "t", until=end, allow_loss=True, findings=findings)
    assert len(pyarrow.table(rest)) == 10 and findings.verdict() is krc.Outcome.INCOMPLETE


def test_a_range_that_is_used_again_has_an_added_partition(brokers):
    records = krc.read(brokers.properties, "t")
    assert len(pyarrow.table(records)) == 10
    brokers.tell("grow t 2")
    brokers.tell("produce t 1 0 0 k v")
    assert len(pyarrow.table(records)) == 11 and len(records.accounts) == 2
