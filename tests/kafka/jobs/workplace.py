"""A cluster with SASL_SSL and ACLs, and the producers that its batch jobs read from."""

import contextlib
import time

import pyarrow
from common import check, run
from confluent_kafka import Producer
from kafka import Broker, Helper
from processes import PATIENCE, wait_until
from sound.security import Security

MINUTE_MS, DAY_MS = 60_000, 86_400_000
SETTINGS = "log.retention.check.interval.ms=1000\n"

# Besides its login, the file of a typical application of Spring and Confluent's serializers.
APPLICATION = """\
group.id=app-billing
client.id=billing
enable.auto.commit=true
auto.commit.interval.ms=1000
auto.offset.reset=earliest
key.deserializer=org.apache.kafka.common.serialization.StringDeserializer
value.deserializer=io.confluent.kafka.serializers.KafkaAvroDeserializer
specific.avro.reader=true
spring.json.trusted.packages=*
acks=all
linger.ms=5
"""


def expect_line(done, status, *texts, when=""):
    """Standard error must be one line with all these texts, or else empty if there are none."""
    lines = done.expect(status).err.decode().splitlines()
    is_right = len(lines) == bool(texts) and all(text in lines[0] for text in texts)
    check(when + done.line, None if is_right else f"{texts} expected, got {lines}")


class Workplace:
    """The user "app" has a consumer's ACLs on the topics and groups that begin with "app-"."""

    def __init__(self, folder, broker, helper, security):
        self.folder, self.helper, self.security = folder, helper, security
        self.address = f"127.0.0.1:{broker.ports['SECURE']}"
        self.settings = {"bootstrap.servers": broker.bootstrap, "log_level": 0, "linger.ms": 0}
        self.plain = Producer(self.settings)
        helper("acls", *(f"app,ALLOW,Read,{kind},app-..." for kind in ("TOPIC", "GROUP")))

    def properties(self, user="app"):
        pairs = (line.split("=", 1) for line in self.security.properties(user))
        return {"bootstrap.servers": self.address, **dict(pairs)}

    def file(self, user="app", more=""):
        path = self.folder / f"{user}{len(more)}.properties"
        path.write_text("".join(f"{k}={v}\n" for k, v in self.properties(user).items()) + more)
        path.chmod(0o600)
        return path

    def run(self, line, **words):
        """{app} and {operator} log in as these users, and {billing} with the application's file."""
        files = {"app": self.file(), "operator": self.file("operator")}
        files["billing"] = self.file(more=APPLICATION)
        flags = {name: f"-F {path}" for name, path in files.items()}
        return run(*line.format(**flags, dir=self.folder, **words).split())

    @staticmethod
    def count_rows(table):
        return pyarrow.table(table).num_rows

    def send(self, topic, keys, partition=0, age_ms=0, producer=None):
        """Sends one batch per key.  A key may be None."""
        producer = self.plain if producer is None else producer
        for key in keys:
            stamp = int(time.time() * 1000) - age_ms
            producer.produce(topic, '{"n":1}', key, partition, timestamp=stamp)
            assert producer.flush(PATIENCE) == 0

    def begin_transaction(self, name):
        how = {"transactional.id": name, "transaction.timeout.ms": 900_000}
        producer = Producer(self.settings | how)
        producer.init_transactions(PATIENCE)
        producer.begin_transaction()
        return producer

    def offset(self, which, topic, partition=0):
        return int(self.helper(which, topic, partition))

    def end_transaction(self, producer, topic):
        end = self.offset("end", topic)
        producer.commit_transaction(PATIENCE)
        wait_until("the marker", lambda: self.offset("end", topic) > end)


@contextlib.contextmanager
def running_workplace(folder):
    security = Security(folder)
    settings = SETTINGS + security.broker_settings()
    with Broker(f"{folder}/broker", more=settings, listeners=["SECURE"]) as broker:
        with Helper(broker.bootstrap, folder) as helper:
            yield Workplace(folder, broker, helper, security)
