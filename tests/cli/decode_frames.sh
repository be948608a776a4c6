#!/bin/sh
# Frames, contexts and references of --decode.

PYTHONPATH=tests/kafka exec python3 -B tests/cli/decode/frames.py
