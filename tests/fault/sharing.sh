#!/bin/sh
# Threads that share a partition, and partitions that share a commit.
#
# SHIM is the built shim/, GENERATE the built bench/generate.c.  RECORDS are compared among numbers of
# threads; ThreadSanitizer needs fewer to see a race.

me=tests/fault/sharing.sh
. tests/cli/common

# ---- Any number of threads writes the same, and says the same
outcome() { # outcome FLAGS...
    rm -rf "$dir/to"
    "$KRC" replay -d "$dir/log" --to "$dir/to" "$@" 2>&1
    echo "status $?"
    cksum "$dir"/to/bench-*
    dump_store "$dir/to/krc.db"
}
whatever_the_jobs() { # whatever_the_jobs STATUS FLAGS...
    wanted=$1
    shift
    one=$(outcome "$@")
    same "$codec $*" "status $wanted" "$(echo "$one" | grep ^status)"
    for jobs in 2 5; do
        same "$codec $*, $jobs jobs" "$one" "$(outcome "$@" --jobs $jobs)"
    done
}
for codec in zstd gzip; do
    rm -rf "$dir/log"
    "$GENERATE" "$dir/log" $codec "${RECORDS:-60000}" 93 1 || exit 1
    records=$("$KRC" read -q -d "$dir/log" -J | cksum)
    whatever_the_jobs 0
    whatever_the_jobs 0 --compress $codec --rotate 1MiB
    same "$codec, decompressed" "$records" "$(cat "$dir"/to/bench-* | $codec -dc | cksum)"
    fastest=$(cat "$dir"/to/bench-* | wc -c)
    whatever_the_jobs 0 --compress $codec:8
    same "$codec:8, decompressed" "$records" "$(cat "$dir"/to/bench-* | $codec -dc | cksum)"
    same "$codec:8 is smaller" 1 $(($(cat "$dir"/to/bench-* | wc -c) < fastest))
    damage "$dir/log/bench-0/00000000000000000000.log" $((${RECORDS:-60000} * 50 / 3))
    whatever_the_jobs 1 --compress $codec
    whatever_the_jobs 3 -X skip.corrupt.batches=true
done

# ---- A write that fails in a helping thread is reported, and nothing of it is committed
rm -rf "$dir/log"
"$GENERATE" "$dir/log" zstd 60000 93 1 || exit 1
records=$("$KRC" read -q -d "$dir/log" -J | cksum)
for room in 1000000 5000000 9000000; do
    rm -rf "$dir/to"
    KRC_FAULT=room:$room KRC_FAULT_BELOW=$dir LD_PRELOAD=$SHIM \
        "$KRC" replay -q -d "$dir/log" --to "$dir/to" --jobs 2 2>"$dir/err"
    same "full after $room" '1 1' "$? $(grep -c 'cannot write .*No space left' "$dir/err")"
    run 0 replay -q -d "$dir/log" --to "$dir/to" --jobs 2
    same "continued after $room" "$records" "$(cksum <"$dir/to/bench-0.jsonl")"
done

# ---- Small partitions share the flushes of the folder and of the store
"$GENERATE" "$dir/small" none 3000 93 300 || exit 1
records=$("$KRC" read -q -d "$dir/small" -J | sort | cksum)
mkdir "$dir/base"
KRC_FAULT=none KRC_FAULT_BELOW=$dir/base KRC_FAULT_TRACE=$dir/trace LD_PRELOAD=$SHIM \
    "$KRC" replay -q -d "$dir/small" --to "$dir/base/to"
same 'small partitions' "$records" "$(sort "$dir"/base/to/bench-* | cksum)"
# Every 16th partition has only an aborted transaction, and so nothing to flush.
same 'flushes of files' 282 "$(grep -ac '^flush .*jsonl$' "$dir/trace")"
same 'few other flushes' 1 $(($(grep -ac '^flush ' "$dir/trace") < 340))

(ulimit -n 40 && "$KRC" replay -q -d "$dir/small" --to "$dir/few" --format segment --jobs 2)
same 'few descriptors' "$records" "$("$KRC" read -q -d "$dir/few" -J | sort | cksum)"

# ---- With a limit of records, partitions are committed in their order
limited() { # limited FAULT
    KRC_FAULT=$1 KRC_FAULT_BELOW=$dir LD_PRELOAD=$SHIM "$KRC" replay -q -d "$dir/two" --to "$dir/to" \
        -c 110 -X commit.interval.bytes=10000
}
"$GENERATE" "$dir/two" none 400 93 2 && cp "$dir"/small/bench-0/* "$dir/two/bench-0" || exit 1
for call in 1000 $(seq 50 4 110); do
    rm -rf "$dir/to"
    limited kill:$call 2>/dev/null || limited none
    dump=$(dump_store "$dir/to/krc.db")
    same "-c, killed at $call" "${undisturbed:=$dump}" "$dump"
done
