"""Sentry's arroyo and quixstreams, with krc's class instead of confluent-kafka's.

While records arrive, instances join, push back, leave and are killed.  confluent-kafka reads their
output and their offsets.  The arguments are names of RUNS, or of the CHECKS of other
frameworks in unchanged.py; none: all.
"""

import itertools
import json
import signal
import sys
import tempfile
from contextlib import closing
from pathlib import Path

from common import attempt, check, differ, same, summary
from confluent_kafka import OFFSET_BEGINNING, Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from kafka import Broker
from processes import PATIENCE, end_all, start, wait_until
from unchanged import CHECKS

PARTITIONS, KEYS = 4, 20
CLASSIC = {"session.timeout.ms": 6000, "heartbeat.interval.ms": 500}
RUNS = {
    "arroyo-eager": CLASSIC,
    "arroyo-kip848": {"group.protocol": "consumer", "arroyo.enable.auto.commit": True},
    "quixstreams-eager": CLASSIC,
}
ONLY_IN_KRC = "buffered.max.bytes"  # so an instance that runs has krc's class
BROKER = """connections.max.idle.ms=600000
group.consumer.min.session.timeout.ms=6000
group.consumer.session.timeout.ms=6000
group.consumer.min.heartbeat.interval.ms=500
group.consumer.heartbeat.interval.ms=500
transaction.abort.timed.out.transaction.cleanup.interval.ms=1000
"""


class Topics:
    """The input and output of a group."""

    def __init__(self, bootstrap, group):
        servers = {"bootstrap.servers": bootstrap}
        self.input, output = f"{group}-in", f"{group}-out"
        admin = AdminClient(servers)
        topics = [NewTopic(self.input, PARTITIONS), NewTopic(output, 1)]
        for created in admin.create_topics(topics).values():
            created.result()
        self.producer = Producer(servers | {"transactional.id": group})
        self.producer.init_transactions(PATIENCE)
        self.judge = Consumer(
            servers | {"group.id": group, "enable.auto.commit": False}
        )
        self.judge.assign([TopicPartition(output, 0, OFFSET_BEGINNING)])
        self.ids, self.transactions = itertools.count(), 0
        self.sent, self.got, self.ends = [], [], {}

    def feed(self):
        """One transaction; each fifth is aborted.  A record has its number within its key."""
        values, ends = [], {}

        def delivered(_, message):
            ends[message.partition()] = message.offset() + 1

        self.producer.begin_transaction()
        for place in range(len(self.sent), len(self.sent) + 5 * KEYS):
            number, key = divmod(place, KEYS)
            values.append(value := {"id": next(self.ids), "number": number})
            self.producer.produce(
                self.input, json.dumps(value), str(key), key % PARTITIONS, delivered
            )
        self.producer.flush(PATIENCE)
        self.transactions += 1
        if self.transactions % 5 == 0:
            self.producer.abort_transaction(PATIENCE)
        else:
            self.producer.commit_transaction(PATIENCE)
            self.sent, self.ends = self.sent + values, ends

    def read(self):
        self.got += [
            json.loads(message.value()) for message in self.judge.consume(10**5, 0.01)
        ]
        return self.got

    def is_committed(self):
        places = [TopicPartition(self.input, partition) for partition in self.ends]
        found = self.judge.committed(places, PATIENCE)
        return {one.partition: one.offset for one in found} == self.ends

    def close(self):
        self.judge.close()


class Service:
    def __init__(self, broker, group):
        self.framework = group.split("-")[0]
        self.folder = Path(broker.folder, group)
        self.folder.mkdir()
        self.running = {}
        self.config = RUNS[group] | {
            "bootstrap.servers": broker.bootstrap,
            "group.id": group,
            "auto.offset.reset": "earliest",
            ONLY_IN_KRC: 1 << 26,
        }

    def begin(self, name, library="krc.confluent"):
        program = Path(__file__).with_name(f"{self.framework}_service.py")
        command = (
            f"build/{self.framework}/bin/python",
            program,
            library,
            name,
            self.folder,
        )
        with open(self.folder / f"{name}.log", "w") as log:
            self.running[name] = start(
                *command, json.dumps(self.config), stdout=log, stderr=log
            )

    def log(self, name):
        return (self.folder / f"{name}.log").read_text()

    def end(self, name, signal_number, status):
        process = self.running.pop(name)
        process.send_signal(signal_number)
        check(
            f"{name} ends",
            None if process.wait(PATIENCE) == status else self.log(name)[-2000:],
        )

    def is_sound(self):
        for name, process in self.running.items():
            if process.poll() is not None:
                raise SystemExit(f"{name} has ended: {self.log(name)[-2000:]}")
        return True


def work(topics, service):
    """Until each instance has put out more."""
    before = len(topics.read())

    def is_enough():
        topics.feed()
        authors = [value["by"] for value in topics.read()[before:]]
        return service.is_sound() and all(
            authors.count(name) >= 1000 for name in service.running
        )

    wait_until(f"output of {', '.join(service.running)}", is_enough, 2 * PATIENCE)


def judge(topics, service, may_repeat):
    wait_until("the last commit", lambda: service.is_sound() and topics.is_committed())
    wait_until(
        "all output", lambda: len({v["id"] for v in topics.read()}) >= len(topics.sent)
    )
    want, got = (
        [(v["id"], v["number"]) for v in values] for values in (topics.sent, topics.got)
    )
    check("the output", differ(want, sorted(set(got) if may_repeat else got)))
    print(f"{len(want)} records, {len(got) - len(want)} repeated", flush=True)


def check_run(broker, group):
    service = Service(broker, group)
    with closing(Topics(broker.bootstrap, group)) as topics:
        service.begin("original", "confluent_kafka")
        service.end("original", 0, 1)
        same(
            "librdkafka refuses",
            True,
            f'property: "{ONLY_IN_KRC}"' in service.log("original"),
        )
        for name in "first", "second":
            service.begin(name)
            work(topics, service)
        service.end("first", signal.SIGTERM, 0)
        same("back pressure", True, "back pressure" in service.log("first"))
        work(topics, service)
        judge(topics, service, may_repeat=False)
        for victim, heir in ("second", "third"), ("third", "fourth"):
            service.begin(heir)
            work(topics, service)
            service.end(victim, signal.SIGKILL, -signal.SIGKILL)
        work(topics, service)
        judge(topics, service, may_repeat=service.framework == "arroyo")
        service.end("fourth", signal.SIGTERM, 0)
        same("the offsets at the end", True, topics.is_committed())


def main():
    with tempfile.TemporaryDirectory() as folder, Broker(folder, more=BROKER) as broker:
        try:
            for group in sys.argv[1:] or [*CHECKS, *RUNS]:
                attempt(group, CHECKS.get(group, check_run), broker, group)
        finally:
            end_all()
    return summary()


if __name__ == "__main__":
    sys.exit(main())
