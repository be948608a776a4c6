#!/bin/sh
# After Debian's package is installed: systemd finds its unit, and the unit's command replays a topic.
set -eu
problems=$(systemd-analyze verify --man=no krc-replay@txns.service 2>&1)
[ -z "$problems" ] || { echo "$problems" >&2; exit 1; }

# No systemd runs in a chroot, and no broker.
unit=/lib/systemd/system/krc-replay@.service
state=$(mktemp -d)
mkdir "$state/$(sed -n 's/^StateDirectory=//p' "$unit")"
command=$(sed -n "s#%i#txns#g; s#%S#$state#g; s/ --follow//; s/^ExecStart=//p" "$unit")
env -i PATH=/usr/local/bin:/usr/bin sh -c "$command -d tests/data/fixtures/kafka-4.3.1" 2>&1 |
    grep '^txns  *0  *0  *189  *106 '
find "$state/krc/txns" -name '*.jsonl.zst' | grep .
rm -r "$state"
