#!/usr/bin/env python3
"""Prints offset and key of each record of a topic, up to its present end.

    read.py HOST:PORT|LOG-FOLDER TOPIC
"""
import sys

import krc

source, topic = sys.argv[1:]
properties = {"bootstrap.servers" if ":" in source else "log.dirs": source,
              "batch.merge.records": "500"}
try:
    with krc.Consumer(properties) as consumer:
        consumer.subscribe(topic, until=krc.PRESENT_END)
        for batch in consumer:
            for record in batch:
                print(record.offset, None if record.key is None else bytes(record.key))
except (krc.errors.LostError, krc.errors.IncompleteError):
    sys.exit(3)  # krc has logged which records are missing
except krc.Error as error:
    sys.exit(str(error))
