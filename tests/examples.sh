#!/bin/sh
# Runs the examples with a log folder; twice, if they store a position.  EXAMPLES is their folder.

me=tests/examples.sh
. tests/cmd/common

same 'checksum' 1 "$("$EXAMPLES/checksum" "$LOGS" txns 2>/dev/null | grep -c '^228 records')"
for run in first second; do
    same "own_database, its $run run" 1 \
        "$("$EXAMPLES/own_database" "$LOGS" txns "$dir/totals.db" | grep -c '^txns-1: 122 records')"
done

run() { # run EXPECTED COMMAND...: how many lines match
    expected=$1
    shift
    same "$1" "$expected" "$("$@" 2>/dev/null | grep -c "$pattern")"
}
pattern='^[01],[0-9]*,[0-9]*,'
run 228 "$EXAMPLES/to_csv" "$LOGS" txns
pattern='^[0-9]* '
run 228 "$EXAMPLES/raii" "$LOGS" txns
same 'an error in C++' 1 "$("$EXAMPLES/raii" "$dir/none" txns 2>&1 | grep -c "^cannot find $dir/none")"
