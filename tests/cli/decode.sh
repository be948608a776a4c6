#!/bin/sh
# --decode, with the schema registry of tests/kafka.

PYTHONPATH=tests/kafka exec python3 -B tests/cli/decode/command.py
