#!/bin/sh
# Runs the examples with a log folder; twice, if they store a position.  EXAMPLES is their folder.

me=tests/tooling/examples/check.sh
. tests/cli/common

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

# status EXPECTED PROGRAM ARGUMENTS...: it also says why
status() {
    expected=$1 program=$2
    shift 2
    timeout 60 "$EXAMPLES/$program" "$@" >"$output" 2>"$dir/err"
    same "exit status of $program $*" "$expected $((expected > 0))" "$? $(grep -c -m 1 . "$dir/err")"
}
damaged_logs
for program in checksum to_csv raii own_database; do
    output=$dir/out database=
    [ $program != own_database ] || database=:memory:
    status 0 $program "$LOGS" txns $database
    status 1 $program "$dir/corrupt" txns $database
    status 3 $program "$dir/short" txns $database
    status 1 $program "$LOGS" misspelt $database
    output=/dev/full
    status 1 $program "$LOGS" txns $database
done

# those that need a cluster
on_exit='[ -z "$broker" ] || { kill -9 $broker; wait $broker; } 2>/dev/null'
serve() { # serve MODE: a broker of tests/cli/hostile.c at $b
    eval "$on_exit"
    : >"$dir/address"
    "$HOSTILE" "$1" >"$dir/address" &
    broker=$!
    while [ ! -s "$dir/address" ] && kill -0 $broker; do sleep 0.05; done
    b=$(cat "$dir/address")
}
output=$dir/out
serve corrupt
status 1 embedded "$b" t
status 1 follow "$b" t "$dir/follow.db"
serve lost
status 3 embedded "$b" t
status 1 embedded "$b" 'not a name'
output=/dev/full
status 1 follow "$b" t "$dir/full.db"
same 'what follow commits of unwritten records' '' "$(sqlite3 "$dir/full.db" 'SELECT * FROM offsets')"

# from the broker's group g to the same offsets there
output=$dir/out
serve orders
status 0 move_group g "$b" "$b"
same 'what move_group says' 't-0: 3 -> 3, moved: the target has the same offsets' "$(cat "$output")"
status 2 move_group g "$b"
status 1 move_group g "$b" 'not an address'
output=/dev/full
status 1 move_group g "$b" "$b"
