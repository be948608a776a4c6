#!/usr/bin/env python3
"""Prints offset and key of each record of a topic, up to its present end.

    read.py HOST:PORT|LOG-FOLDER TOPIC
"""
import sys

import krc

HARMLESS = {krc.EventType.CAUGHT_UP, krc.EventType.NOTE, krc.EventType.ASSIGNED}

source, topic = sys.argv[1:]
properties = {"bootstrap.servers" if ":" in source else "log.dirs": source,
              "batch.merge.records": "500"}
events: set[krc.EventType] = set()  # krc also logs their messages
try:
    with krc.Consumer(properties, on_event=lambda event: events.add(event.type)) as consumer:
        consumer.subscribe(topic, until=krc.PRESENT_END)
        for batch in consumer:
            for record in batch:
                print(record.offset, None if record.key is None else bytes(record.key))
except krc.Error as error:
    sys.exit(str(error))
sys.exit(3 if events - HARMLESS else 0)
