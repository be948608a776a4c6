"""The usual loop on confluent-kafka, which krc.sql replaces: old_member.py URL PROPERTIES."""

import json
import signal
import sys

import psycopg
from confluent_kafka import Consumer

stops = []
signal.signal(signal.SIGTERM, lambda *_: stops.append(True))
with psycopg.connect(sys.argv[1]) as db:
    consumer = Consumer(json.loads(sys.argv[2]))  # it commits before it gives up a partition
    consumer.subscribe(["sales"])
    while not stops:
        if (message := consumer.poll(0.1)) is not None:
            assert message.error() is None, message.error()
            db.execute("INSERT INTO events VALUES (0, %s)", [message.value()])
            db.commit()
    consumer.close()
