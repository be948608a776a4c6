#!/bin/sh
# Commands that only read a log folder, while one call fails: they print the same as without the
# fault, or fail and name the cause.  A disk error must never pass for a missing or corrupt file.

me=tests/fault/reading.sh
. tests/cli/common

# With a deleted partition, and two folders that only look like one.
mkdir "$dir/data" "$dir/data/gone-0.1-delete" "$dir/data/a.1-delete" "$dir/data/a-b.1-stray"
cp -r "$LOGS/txns-open-0" "$LOGS/meta.properties" "$dir/data"
printf '0\n1\ngone 0 5\n' >"$dir/data/recovery-point-offset-checkpoint"

# with FAULT ARGUMENTS...
with() {
    fault=$1
    shift
    KRC_FAULT=$fault KRC_FAULT_LOG=$dir/calls LD_PRELOAD=$SHIM "$KRC" "$@" >"$dir/out" 2>&1
}

# sweep ACTION KIND CAUSE ARGUMENTS...; without a fault, the status is $usual_status
sweep() {
    action=$1 kind=$2 cause=$3
    shift 3
    : >"$dir/calls"
    with count "$@"
    same "exit status of $*" $usual_status $?
    usual=$(cat "$dir/out")
    calls=$(grep -cx "$kind" "$dir/calls")
    same "$* has calls of the kind $kind" 0 $?
    for call in $(seq "$calls"); do
        with "$action:$call:$kind" "$@"
        status=$?
        if grep -qE "$cause" "$dir/out"; then
            same "exit status of $* with $fault" 1 $status
        else
            same "$* with $fault" "$usual_status $usual" "$status $(cat "$dir/out")"
        fi
    done
}

for calls_of in open stat list read; do
    usual_status=3 # the transaction is stuck
    sweep fail $calls_of 'Input/output error' read -d "$dir/data/txns-open-0" -o 130 -f '%o\n'
    usual_status=0
    sweep fail $calls_of 'Input/output error' verify -d "$dir/data"
done
sweep eintr read 'a read is repeated, so no cause is expected' verify -d "$dir/data"
sweep fail malloc 'out of memory|Cannot allocate memory|cannot load PCRE2' verify -d "$dir/data" -t '^txns'
