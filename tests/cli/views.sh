#!/bin/sh
# krc watch and krc report.  Arguments choose tests by name.
exec python3 -B tests/cli/views/commands.py "$@"
