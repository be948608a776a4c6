#!/bin/sh
# No command searches all partitions for each partition.  This counts comparisons of names, which,
# unlike times (bench/growth.py), are the same in each run.

me=tests/cli/growth.sh
[ ! -d /dev/shm ] || export TMPDIR=/dev/shm
. tests/cli/common
COMPARISONS=${COMPARISONS:-build/release/tests/cli/comparisons.so}
ASSIGN=${ASSIGN:-build/release/bench/assign}
FEW=250 MANY=2000

# comparisons COUNT COMMAND: per partition; % in the command stands for the count, and
# EACH_TOPIC for a -t flag for each topic of one partition
comparisons() {
    # shellcheck disable=SC2046
    env ASAN_OPTIONS=verify_asan_link_order=0 LD_PRELOAD="$COMPARISONS" \
        $(echo "$2" | sed "s/%/$1/g; s/EACH_TOPIC/$(seq -s ' ' -f -tt%g 0 $(($1 / 2 - 1)))/") \
        >"$dir/out" 2>"$dir/err"
    same "exit status of $2" 0 $?
    each=$(($(sed -n 's/^comparisons //p' "$dir/err") / $1))
}

# flat COMMAND: sorting and binary searches need 1.4 times as many, a linear search up to 8 times
flat() {
    comparisons $FEW "$1"
    few=$each
    comparisons $MANY "$1"
    same "$1: $few, then $each comparisons per partition" 1 $((each <= 2 * few))
}

echo transaction.stuck.ms=1000000000000 >"$dir/old" # the logs have an open transaction of 2023
for count in $FEW $MANY; do
    python3 -B bench/many.py "$dir/$count" $count || exit 1
done
for command in "read --store $dir/%.db" 'read --tail 1' verify topics txns 'offsets lag' \
    'read EACH_TOPIC' 'report --html -' "replay --to $dir/%.out"; do
    flat "$KRC $command -d $dir/%"
done
flat "$KRC compare -d $dir/% --to-log-dir $dir/% -F $dir/old --to-command-config $dir/old"
flat "$KRC offsets list --store $dir/%.db EACH_TOPIC"
migrate="$KRC offsets migrate --store $dir/%.db -d $dir/% --to-log-dir $dir/% --to-store $dir/%.to"
flat "$migrate --report $dir/%.report"
flat "$migrate --report $dir/%.report --execute" # continues the report
flat "$ASSIGN %"
