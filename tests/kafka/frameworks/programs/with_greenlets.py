"""with_greenlets.py gevent|eventlet only polls, until it has seen a commit and statistics."""

import importlib
import os
import sys

if sys.argv[1] == "gevent":
    importlib.import_module("gevent.monkey").patch_all()
else:
    importlib.import_module("eventlet").monkey_patch()

from confluent_kafka import Consumer  # noqa: E402

servers, topic, count = os.environ["SERVERS"], os.environ["TOPIC"], int(os.environ["COUNT"])
config = {"bootstrap.servers": servers, "group.id": topic, "auto.offset.reset": "earliest"}
reports, commits = [], []
consumer = Consumer(
    config | {"statistics.interval.ms": 1000},
    stats_cb=reports.append,
    on_commit=lambda _, partitions: commits.extend(one.offset for one in partitions),
)
consumer.subscribe([topic])
while not (reports and count in commits):
    if (message := consumer.poll(0.5)) is not None:
        print(int(message.value()))
