#!/bin/sh
# ssl.* for schema registries and token servers, with the mocks of tests/kafka.

PYTHONPATH=tests/kafka exec python3 -B tests/cli/decode/https.py
