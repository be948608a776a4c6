#!/bin/sh
# make demo is the first command of the README.

me=tests/tooling/demo.sh
. tests/cli/common

KRC=$KRC scripts/demo >"$dir/out" 2>&1
same 'its exit status' 0 $?
same 'its explanation of the open transaction' 1 "$(grep -c 'txns-open-0: reading has stopped' "$dir/out")"
same 'its verdict' 1 "$(grep -c 'records: equal$' "$dir/out")"
