#!/bin/sh
# krc replay, killed at random times: KILLS kills in replays of a generated log with RECORDS
# records, in rotation with four kinds of output.  Each replay is killed and continued until it
# ends.  The output must equal that of an uninterrupted run, and most kills must be between the
# first write and the last commit.
#
# GENERATE is the program that generates the log (bench/generate.c).

me=tests/fault/kill.sh
. tests/cli/common
kills=${KILLS:-200} records=${RECORDS:-2000000}
log=$dir/log run=
"$GENERATE" "$log" none "$records" 93 3 || exit 1

# use KIND: selects a kind of output
use() {
    kind=$1
    case $kind in
    jsonl) flags='--jobs 2' ;;
    zstd) flags='--compress zstd --jobs 4' ;;
    segment) flags='--format segment' ;;
    sqlite) flags= ;;
    esac
    whole=$dir/whole-$kind target=$dir/target
}

# replay TARGET: $run may be `exec`
replay() {
    to=$1
    [ "$kind" = sqlite ] && to=sqlite:$1
    # shellcheck disable=SC2086
    $run "$KRC" replay -q -d "$log" --to "$to" $flags -X commit.interval.bytes=65536 2>"$dir/err"
}

store() {
    [ "$kind" = sqlite ] && echo "$1" || echo "$1/krc.db"
}

# committed TARGET: the sum of the committed offsets
committed() {
    sum=$(sqlite3 -readonly "$(store "$1")" 'SELECT total(offset) FROM offsets' 2>/dev/null)
    sum=${sum%.*}
    echo "${sum:-0}"
}

dump() {
    if [ "$kind" = sqlite ]; then sqlite3 "$1" .dump; else dump_store "$1/krc.db"; fi | cksum
}

milliseconds() {
    echo $(($(date +%s%N) / 1000000))
}

undisturbed() {
    begun=$(milliseconds)
    replay "$whole"
    same "$kind: status of an undisturbed run" 0 $?
    eval "took_$kind=$(($(milliseconds) - begun)) end_$kind=$(committed "$whole")"
    eval "dump_$kind='$(dump "$whole")'"
}

# Pseudo-random, and the same in each run.
seed=1
random() { # random BELOW: in $drawn
    seed=$(((seed * 1103515245 + 12345) % 2147483648))
    drawn=$((seed / 256 % $1))
}

# One run, killed after some time; false: it had ended.
kill_one() {
    random $((took / 6 + 1))
    drawn=$((drawn + took / 20))
    run=exec
    replay "$target" &
    pid=$! run=
    sleep "$(printf '%d.%03d' $((drawn / 1000)) $((drawn % 1000)))"
    kill -9 $pid 2>/dev/null
    wait $pid 2>/dev/null
    status=$?
    [ $status = 0 ] && return 1
    same "$kind: status of a killed run" 137 $status
    killed=$((killed + 1))
    sum=$(committed "$target")
    [ "$sum" -gt 0 ] && [ "$sum" -lt "$end" ] && between=$((between + 1))
    return 0
}

# Replays to a new target until the end.
series() {
    eval "took=\$took_$kind end=\$end_$kind dump=\$dump_$kind"
    rm -rf "$target"*
    while [ $killed -lt "$kills" ] && kill_one; do
        :
    done
    replay "$target"
    same "$kind: status of the last run" 0 $?
    [ "$kind" = sqlite ] || diff -r -x 'krc.*' "$whole" "$target" >&2
    same "$kind: files as of an undisturbed run" 0 $?
    same "$kind: positions, accounts and rows" "$dump" "$(dump "$target")"
}

for kind in jsonl zstd segment sqlite; do
    use $kind
    undisturbed
done
killed=0 between=0 rounds=0
while [ $killed -lt "$kills" ]; do
    for kind in jsonl zstd segment sqlite; do
        use $kind
        series
    done
    rounds=$((rounds + 1))
done
same "of $killed kills, $between between the first write and the last commit: enough" true \
    "$([ $((between * 4)) -ge $((kills * 3)) ] && echo true)"

echo "$me: $killed kills, $between of them between first write and last commit"
