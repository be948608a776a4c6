#!/bin/sh
# krc compare of log directories.  How records are paired is in tests/unit/migrate/compare/.

me=tests/cli/compare.sh
. tests/cli/common

# finds STATUS FIELDS VALUES ARGUMENTS...
finds() {
    wanted=$1 fields=$2 values=$3
    shift 3
    run "$wanted" compare -J "$@"
    same "$fields of $*" "$values" "$(jq -r "$fields" "$dir/out" | paste -sd ' ')"
}
archive() {
    name=$1
    shift
    run 0 replay -q -d "$LOGS" -t txns --format segment --to "$dir/$name" "$@"
}
count() {
    "$KRC" read -q -d "$LOGS" -t txns:0 -f '%o\n' "$@" | wc -l
}

run 2 compare --to-log-dir "$LOGS"
run 2 compare -d "$LOGS"
run 2 compare -d "$LOGS" --to-log-dir "$LOGS" --to-bootstrap-server 127.0.0.1:1
expect 1 '' 'krc: the log directories have no topic "txn"; the nearest is "txns"' \
    compare -d "$LOGS" -t txn --to-log-dir "$LOGS"
expect 1 '' 'krc: --map-topic typo=odd: no such topic is compared' \
    compare -d "$LOGS" -t txns --to-log-dir "$LOGS" --map-topic typo=odd

archive whole
finds 0 .verdict,.equal,.firstDifference "equal $(count) null" -d "$LOGS" -t txns:0 --to-log-dir "$dir/whole"
expect 0 '' '' compare -q -d "$dir/whole" --to-log-dir "$LOGS"
finds 3 .verdict,.missing,.inTarget "different $(count) false" \
    -d "$LOGS" -t txns:0 --to-log-dir "$LOGS" --topic-prefix none.

archive early --until 100
copied=$("$KRC" read -q -d "$dir/early" -p 0 -f '%o\n' | wc -l)
finds 3 .verdict,.missing,.notCopied "behind 0 $(($(count) - copied))" \
    -d "$LOGS" -t txns:0 --to-log-dir "$dir/early"
archive late -o 100
finds 3 .verdict,.missing,.beforeStart "begins later 0 $(count --until 100)" \
    -d "$LOGS" -t txns:0 --to-log-dir "$dir/late"
finds 3 .verdict,.earlier "begins earlier $(count --until 100)" -d "$dir/late" -p 0 --to-log-dir "$LOGS"

# Both readers stop at an open transaction by themselves.
finds 3 .verdict,.undecided 'uncertain 63' -d "$LOGS" -t txns-open --to-log-dir "$LOGS"
same 'a stuck transaction is named' 1 "$(grep -c 'txns-open-0: reading has stopped' "$dir/err")"
echo transaction.stuck.ms=999999999999999 >"$dir/patient"
finds 0 .verdict,.undecided 'equal 63' -d "$LOGS" -t txns-open --to-log-dir "$LOGS" \
    -F "$dir/patient" --to-command-config "$dir/patient"

# An archive that lacks a file is not even equal to itself.
archive holed --rotate 4096
rm "$(find "$dir/holed/txns-0" -name '*.log' | sort | sed -n 2p)"
finds 3 .verdict 'uncertain equal' -d "$dir/holed" --to-log-dir "$dir/holed"
finds 3 .verdict 'different equal' -d "$LOGS" -t txns --to-log-dir "$dir/holed"
same 'the file is named' 1 "$(grep -c 'in the target, .*txns-0/.*log is missing' "$dir/err")"
finds 0 .verdict equal -d "$dir/holed" -p 1 --to-log-dir "$LOGS"
damage "$dir/whole/krc.db" 0
run 1 compare -d "$LOGS" -t txns --to-log-dir "$dir/whole"
same 'a list of files that cannot be read' 1 "$(grep -c 'whole/krc.db is not a krc' "$dir/err")"

damaged_logs
finds 1 .verdict 'failed equal' -d "$LOGS" -t txns --to-log-dir "$dir/corrupt"
finds 3 '.doubt!=null' 'true false' -d "$dir/corrupt" -t txns --to-log-dir "$LOGS" -X skip.corrupt.batches=true

# ---- a warning names its partition
run 3 compare -d "$dir/short" -t txns --to-log-dir "$dir/short"
same 'a log that ends early' 1 "$(grep -c -m 1 '^krc: txns-0: the log ends at offset 122' "$dir/err")"

# ---- --allow-cleanup; the cleaner's checkpoint shows that the topic is compacted
finds 3 .verdict,.behind 'behind true' --allow-cleanup -d "$LOGS" -t txns:0 --to-log-dir "$dir/early"
run 3 compare --allow-cleanup -d "$LOGS" -t txns:0 --to-log-dir "$dir/late"
same 'no settings' 1 "$(grep -c 'begins later not excused: .*cleanup.policy is unknown' "$dir/out")"
run 0 replay -q -d "$LOGS" -t compacted -o 560 --format segment --to "$dir/newest"
finds 3 '.verdict,.differentKeys>0' 'different true' --allow-cleanup -d "$LOGS" -t compacted --to-log-dir "$dir/newest"
run 3 compare -d "$LOGS" -t compacted --to-log-dir "$dir/newest"
same 'the hint' 1 "$(grep -c 'add --allow-cleanup' "$dir/err")"
