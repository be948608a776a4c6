#!/bin/sh
# --decode, with the schema registry of tests/broker.

PYTHONPATH=tests/broker exec python3 -B tests/decode/command.py
