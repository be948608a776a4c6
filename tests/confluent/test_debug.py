"""librdkafka's `debug`, and timeouts that cover several requests."""

import logging
import time

import pytest
from brokers import Cluster
from confluent_kafka import OFFSET_INVALID, KafkaError, KafkaException, TopicPartition

from krc._native import lib
from krc.confluent import Consumer


@pytest.mark.parametrize("debug", ["cgrp", "queue, CGRP,no-such-context", "consumer,eos"])
def test_debug_traces_to_the_logger(debug: str, caplog: pytest.LogCaptureFixture) -> None:
    caplog.set_level(logging.DEBUG, "mine")
    more = {"debug": debug, "logger": logging.getLogger("mine"), "auto.offset.reset": "earliest"}
    with Cluster() as cluster, Consumer(cluster.properties | more) as consumer:
        cluster.produce()
        consumer.subscribe(["t"])
        assert consumer.poll(30).offset() == 0
    assert "JoinGroup response" in caplog.text
    assert "] Fetch response" not in caplog.text


def test_committed_of_a_missing_topic() -> None:
    with Cluster() as cluster, Consumer(cluster.properties) as consumer:
        found = consumer.committed([TopicPartition("missing", i) for i in range(500)], timeout=30)
    assert {one.offset for one in found} == {OFFSET_INVALID}


def test_the_steps_of_a_call_share_its_timeout(monkeypatch: pytest.MonkeyPatch) -> None:
    load = lib.krc_load_topics

    def load_slowly(*arguments: object) -> int:
        time.sleep(0.6)
        return int(load(*arguments))

    monkeypatch.setattr(lib, "krc_load_topics", load_slowly)
    with Cluster() as cluster, Consumer(cluster.properties) as consumer:
        with pytest.raises(KafkaException) as raised:
            consumer.get_watermark_offsets(TopicPartition("t", 0), timeout=0.5)
        assert raised.value.args[0].code() == KafkaError._TIMED_OUT
        assert consumer.get_watermark_offsets(TopicPartition("t", 0)) == (0, 0)
