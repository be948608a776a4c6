#!/bin/sh
# On a terminal, a replay that follows shows that it has caught up, and tables fit the width.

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

# A narrow table has every value of the wide one.
values() {
    grep -v '^krc: ' | tr -s ' ' '\n' | grep -v '^[A-Z:-]*$' | sort -u
}
run 0 backup -b "$address" -t t --to "$dir/b"
while read -r command; do
    "$KRC" $command >"$dir/piped" 2>&1
    for width in 80 50; do
        on_terminal $width $command
        same "$command: wider than $width" '' "$(awk -v w=$width 'length > w && NF > 1 && !/^krc: /' "$dir/out")"
        same "$command: values at $width" "$(values <"$dir/piped")" "$(values <"$dir/out")"
    done
done <<END
read -d $LOGS --count
topics -b $address
files $dir/b
points $dir/b
offsets list -d $LOGS
offsets at -d $LOGS
compare -d $LOGS -t txns --to-log-dir $LOGS
END

on_terminal 200 offsets lag -d "$LOGS" -g billing
same 'a wide terminal' "$("$KRC" offsets lag -d "$LOGS" -g billing)" "$(cat "$dir/out")"
on_terminal 60 offsets lag -d "$LOGS" -g billing
same 'a narrow one' 'GROUP: billing  IN-OPEN-TXN: 0
                 LOG-            LAST-     HIGH- LOG-
TOPIC PARTITION START COMMITTED STABLE WATERMARK  END LAG
txns          0     0        57    189       189  189 132
txns          1     0        33    212       212  212 179' "$(cat "$dir/out")"
