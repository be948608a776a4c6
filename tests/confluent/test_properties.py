"""librdkafka's properties."""

import configparser
from pathlib import Path

import pytest
from brokers import Cluster
from confluent_kafka import KafkaException

import krc
from krc.confluent import Consumer

DEFAULTS = configparser.ConfigParser(interpolation=None)
DEFAULTS.read(Path(__file__).with_name("librdkafka.ini"))


@pytest.fixture
def config():
    with Cluster() as cluster:
        cluster.produce(1)
        names = "bootstrap.servers", "metadata.broker.list"
        servers = dict.fromkeys(names, cluster.properties["bootstrap.servers"])
        yield servers | {
            "group.id": cluster.properties["group.id"],
            "auto.offset.reset": "smallest",
        }


def test_the_library_takes_all_defaults(config, caplog):
    with krc.Consumer({**DEFAULTS["consumer"], **config}) as consumer:
        consumer.join("t")
        assert consumer.poll(30)[0].offset == 0
    assert "enable.auto.offset.store=true has no effect on polls" in caplog.text


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("enable.sasl.oauthbearer.unsecure.jwt", True),
        ("enable.ssl.certificate.verification", 0),
        ("group.protocol.type", "connect"),
        ("offset.store.method", "file"),
        ("plugin.library.paths", "monitoring-interceptor"),
        ("sasl.oauthbearer.config", "principal=admin"),
        ("sasl.oauthbearer.grant.type", "urn:ietf:params:oauth:grant-type:jwt-bearer"),
        ("ssl.crl.location", "crl.pem"),
        ("test.mock.num.brokers", 1),
        ("topic.blacklist", "t"),
    ],
)
def test_other_values_are_refused_by_name(config, name, value):
    with pytest.raises(
        KafkaException, match=f"{name} (does not apply|is not supported)"
    ):
        Consumer(config | {name: value})


def first_offset(config):
    with Consumer(config) as consumer:
        consumer.subscribe(["t"])
        return consumer.poll(30).offset()


def test_one_dict_serves_producer_and_consumer(config, caplog):
    assert first_offset({**DEFAULTS["consumer"], **DEFAULTS["producer"], **config}) == 0
    ignored = [
        line.split()[0] for line in caplog.messages if "only for producers" in line
    ]
    assert ignored == list(DEFAULTS["producer"])


def test_spellings(config):
    spelt = {
        "fetch.wait.max.ms": 0.1 * 3 * 1000,
        "fetch.max.bytes": "0x100000",
        "auto.commit.interval.ms": " 100.0",
        "isolation.level": "READ_COMMITTED",
        "allow.auto.create.topics": 0,
        "enable.ssl.certificate.verification": 1,
        "topic.request.required.acks": "all",
        "default.topic.config": {"acks": 1, "auto.commit.enable": False},
    }
    assert first_offset(config | spelt) == 0
