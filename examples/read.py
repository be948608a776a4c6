#!/usr/bin/env python3
"""Prints offset and key of each record of a topic, up to its present end.

    read.py HOST:PORT|LOG-FOLDER TOPIC
"""
import sys

import krc

source, topic = sys.argv[1:]
with krc.Consumer({"bootstrap.servers" if ":" in source else "log.dirs": source}) as consumer:
    consumer.subscribe(topic, until=krc.PRESENT_END)
    for batch in consumer:
        for record in batch:
            print(record.offset, None if record.key is None else bytes(record.key))
