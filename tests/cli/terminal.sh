#!/bin/sh
# On a terminal, a replay that follows shows that it has caught up.

me=tests/cli/terminal.sh
. tests/cli/common
. tests/fault/common

start_cluster
same 'the last line' '40 records, caught up' "$(timeout 60 python3 - "$KRC" "$address" "$dir/to" <<'PYTHON'
import os, pty, re, subprocess, sys

krc, address, to = sys.argv[1:]
screen, terminal = pty.openpty()
with subprocess.Popen([krc, "replay", "-b", address, "-t", "t", "--to", to, "--follow",
                       "--timeout-ms", "30000"], stderr=terminal) as replay:
    os.close(terminal)
    shown = b""
    while not shown.endswith(b"caught up"):
        shown += os.read(screen, 4096)
    replay.terminate()
print(re.sub(", .*,", ",", shown.decode().split("\033[K")[-1]))
PYTHON
)"
