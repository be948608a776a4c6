#!/bin/sh
# krc offsets migrate: what it prints, reports and commits, and how it goes on from a report.
# KRC names the command; jq and sqlite3 judge.  How places are found is in tests/unit/admin/.

me=tests/cli/migrate.sh
. tests/cli/common

# expect STATUS OUT ERR ARGUMENTS...
expect() {
    status=$1 out=$2 err=$3
    shift 3
    "$KRC" offsets migrate "$@" >"$dir/out" 2>"$dir/err" </dev/null
    got=$?
    same "exit status of $*" "$status" "$got"
    same "output of $*" "$out" "$(sed -E 's/ +/ /g' "$dir/out")"
    same "errors of $*" "$err" "$(sed "s#$dir#DIR#g; /^krc: left out /d; / attention: /d" "$dir/err")"
}

sql() {
    same "$2" "$3" "$(sqlite3 "$1" "$2")"
}

# ---- usage
expect 2 '' "krc: offsets migrate: no source: name a cluster with -b, a log directory with -d or a \
store with --store$more"
expect 2 '' "krc: offsets migrate: no target: name a cluster with --to-bootstrap-server or a store \
with --to-store$more" -d "$LOGS" --to-log-dir "$LOGS"
expect 2 '' "krc: offsets migrate: no group: name one with -g$more" -d "$LOGS" --to-store x
KRC_CONFIG=/dev/null "$KRC" offsets migrate -g g --to-store x 2>"$dir/err"
said 'ignores KRC_CONFIG'
logs="needs the logs on both sides to find the records: name"
expect 2 '' "krc: offsets migrate: $logs --to-bootstrap-server or --to-log-dir, or use \
--same-offsets$more" -d "$LOGS" -g g --to-store x
expect 2 '' "krc: offsets migrate: $logs --bootstrap-server or --log-dir, or use \
--same-offsets$more" --store x --to-store y --to-log-dir "$LOGS"
expect 2 '' "krc: offsets migrate: --bootstrap-server and --log-dir exclude each \
other$more" -b localhost:1 -d "$LOGS" -g g --to-store x
expect 2 '' "krc: offsets migrate: --execute and --dry-run exclude each other$more" \
    --execute --dry-run
expect 2 '' "krc: offsets migrate: unexpected argument \"x\"; did you mean -t x?$more" x
expect 2 '' "krc: --window-ms \"1s\": must be 0 or greater$more" --window-ms 1s
expect 2 '' "krc: offsets migrate: unknown flag --nope$more" --nope
same '--help' 0 "$("$KRC" offsets migrate --help >"$dir/out"; echo $?)"
same 'nothing was made' '' "$(ls "$dir" | grep -v -e out -e err)"

# ---- a copy of txns, as a copier makes it: without markers and what was aborted
copy=$dir/copy
"$KRC" replay -q -d "$LOGS" -t txns --to "$copy" --format segment 2>"$dir/err" || exit 1
rm -f "$copy"/krc.*
to="--to-store $dir/to.db --to-log-dir $copy"
dry='krc: dry run: nothing changed; use --execute to apply'
title='TOPIC PARTITION FROM-OFFSET TO-OFFSET VERDICT REPROCESSED EVIDENCE'
found='found the next record in the target; 8 records before it and 8 after it also match'
want() {
    "$KRC" read -q -d "$1" -t txns -p "$2" -o "$3" -c 1 -f '%o %s\n'
}

expect 1 '' 'krc: in the source: group "billing" has no committed offset of topic "txn"; the nearest is "txns"' \
    -d "$LOGS" -g billing $to -t txns -t txn
expect 1 '' 'krc: in the source: the log directories have no group none' \
    -d "$LOGS" -g none $to
expect 0 "$title
txns 0 57 58 exact 0 $found
txns 1 33 33 exact 0 $found" "$dry" -d "$LOGS" -g billing $to
expect 0 "$title
txns 1 33 33 exact 0 $found" "$dry" -d "$LOGS" -g billing $to -p 1
same 'a dry run makes no store' '' "$(ls "$dir" | grep to.db)"
same 'the record is the same' "$(want "$LOGS" 0 57)" "$(want "$copy" 0 58)"

"$KRC" offsets migrate -d "$LOGS" -g billing $to -J >"$dir/out" 2>"$dir/err"
same '-J' 'billing txns 0 57 58 exact false 58 8 8 false false 0' "$(jq -r 'select(.partition == 0) |
    "\(.group) \(.topic) \(.partition) \(.fromOffset) \(.toOffset) \(.verdict) \(.committed) " +
    "\(.recordOffset) \(.before) \(.after) \(.byNeighbours) \(.timestampsLeftOut) \(.again)"' \
    "$dir/out")"

# ---- the same log needs no search: its cluster and topic are the same by their ids
same='the target has the same offsets'
expect 0 "$title
txns 0 57 57 same 0 $same
txns 1 33 33 same 0 $same" "$dry" -d "$LOGS" -g billing --to-store "$dir/to.db" --to-log-dir "$LOGS"
expect 0 "$title
txns 0 57 57 same 0 $same
txns 1 33 33 same 0 $same" "$dry" -d "$LOGS" -g billing --to-store "$dir/to.db" --same-offsets

# ---- what is not found keeps its group from moving, and --force moves the rest
expect 3 "$title
trimmed 0 7 - not found - in the target: partition trimmed-0 does not exist (see --map-topic)" "$dry" -d "$LOGS" -g behind $to
printf 'billing,trimmed,0,7\nbilling,txns,0,57\nbilling,txns,1,33\n' |
    "$KRC" offsets import --store "$dir/from.db" >"$dir/plan" 2>"$dir/err" || exit 1
from="--store $dir/from.db -g billing -d $LOGS"
unfound='the offset of one of its partitions was not found in the copy'
expect 3 "$title
trimmed 0 7 - not found - in the target: partition trimmed-0 does not exist (see --map-topic)
txns 0 57 58 exact 0 $found; the group is left alone: $unfound
txns 1 33 33 exact 0 $found; the group is left alone: $unfound" \
    "krc: group billing is left alone: $unfound; remove the cause, and run this again; to move only its \
other offsets, select their partitions, or add --force" $from $to --report "$dir/report" --execute
same 'a report' 'trimmed not found false
txns exact false
txns exact false' "$(jq -r '"\(.topic) \(.verdict) \(.committed)"' "$dir/report")"

# ---- going on from a report: what it has not committed is searched again, the rest is left alone
sed -i 's/"toOffset":58/"toOffset":51/' "$dir/report"
printf '{"group":"billing","to' >>"$dir/report" # torn
earlier='an earlier run has committed it, and this run has not checked the target again'
expect 3 "$title
trimmed 0 7 - not found - in the target: partition trimmed-0 does not exist (see --map-topic)
txns 0 57 58 exact 0 $found
txns 1 33 33 exact 0 $found" 'krc: committed 2 of 3 offsets' $from $to --report "$dir/report" --execute --force
sql "$dir/to.db" 'SELECT group_id, topic, partition, offset FROM offsets ORDER BY partition' \
    'billing|txns|0|58
billing|txns|1|33'
same 'what was committed is in the report' '0 58 0
1 33 0' "$(grep '^{.*}$' "$dir/report" | jq -r 'select(.committed) | "\(.partition) \(.toOffset) \(.again)"')"
sqlite3 "$dir/to.db" 'UPDATE offsets SET offset = 40 WHERE partition = 0'
expect 3 "$title
trimmed 0 7 - not found - in the target: partition trimmed-0 does not exist (see --map-topic)
txns 0 57 58 exact 0 $earlier
txns 1 33 33 exact 0 $earlier" 'krc: committed 0 of 3 offsets; 2 were already committed' $from $to --report "$dir/report" --execute
sql "$dir/to.db" 'SELECT offset FROM offsets ORDER BY partition' '40
33'

# an offset that was committed since, and another place, are looked up
"$KRC" offsets reset --store "$dir/from.db" -g billing -t txns:0 --to-offset 72 --execute >/dev/null 2>"$dir/err"
expect 0 "$title
txns 0 72 72 exact 0 $found" "$dry" $from -t txns:0 $to --report "$dir/report"
expect 0 "$title
txns 1 33 33 exact 0 $found" "$dry" $from -t txns:1 $to --to-group other --report "$dir/report"
same 'what -t leaves out' 'krc: left out trimmed, txns: -t and -p do not select all partitions for which the group has offsets' \
    "$(head -n 1 "$dir/err")"

# topic ids are as Kafka's tools show them
same 'the id of txns' "$(sed -n 's/^topic_id: //p' "$LOGS/txns-1/partition.metadata")" \
    "$(tail -n 1 "$dir/report" | jq -r .topicId)"

# so is a topic that was made again, on either side
for other in 's/"topicId":"../"topicId":"00/' 's/"toTopicId":null/"toTopicId":"00"/'; do
    sed "$other" "$dir/report" >"$dir/again"
    expect 0 "$title
txns 1 33 33 exact 0 $found" "$dry" $from -t txns:1 $to --report "$dir/again"
done

# ---- a group that is further on stays, but by force
sqlite3 "$dir/to.db" 'UPDATE offsets SET offset = 100 WHERE partition = 0'
expect 3 "$title
txns 0 72 72 exact 0 $found" 'krc: txns-0 stays at offset 100 in the target, beyond the migrated offset 72; '\
'that is right if the group has already read the records in between; otherwise --force moves it back, so that it reads them' $from -t txns:0 $to --execute
run 3 offsets migrate $from -t txns:0 $to
same 'a dry run says so, too' 1 "$(grep -c 'stays at offset 100' "$dir/err")"
on_terminal 80 offsets migrate $from -t txns:0 $to
same 'so does its row' 1 "$(grep -c '^txns .* left alone ' "$dir/out")"
sql "$dir/to.db" 'SELECT offset FROM offsets WHERE partition = 0' 100
expect 0 "$title
txns 0 72 72 exact 0 $found" 'krc: committed 1 of 1 offset' $from -t txns:0 $to --execute --force
sql "$dir/to.db" 'SELECT offset FROM offsets WHERE partition = 0' 72
sql "$dir/to.db" "SELECT DISTINCT reason FROM resets" 'migrated by the user'

# ---- a report does not pass on what other flags have found; -J says what was committed
flags="offsets migrate $from -t txns:0 --to-log-dir $copy --to-store $dir/flags.db --report $dir/flags.report -J"
run 0 $flags --same-offsets
run 0 $flags --execute
same 'without --same-offsets' 'exact true' "$(jq -r '"\(.verdict) \(.committed)"' "$dir/out")"

# ---- what is read there is what would have been read here
"$KRC" read -q -d "$LOGS" -t txns --store "$dir/from.db" -g billing -f '%p %o %s\n' >"$dir/here"
"$KRC" read -q -d "$copy" -t txns --store "$dir/to.db" -g billing -f '%p %o %s\n' >"$dir/there"
same 'records' "$(cat "$dir/here")" "$(cat "$dir/there")"

echo hello >"$dir/hello"
expect 1 '' 'krc: DIR/hello is not a migration report; use another file' \
    $from $to --report "$dir/hello"
same 'and stays' 'hello' "$(cat "$dir/hello")"
expect 1 '' 'krc: cannot open the report DIR/none/report: No such file or directory' \
    $from $to --report "$dir/none/report"

# ---- topics that are called otherwise there, as MirrorMaker 2 does
mkdir "$dir/west"
for partition in 0 1; do
    cp -r "$copy/txns-$partition" "$dir/west/us-west.txns-$partition"
done
sed 's/^txns /us-west.txns /' "$copy/cleaner-offset-checkpoint" >"$dir/west/cleaner-offset-checkpoint"
to="--to-store $dir/west.db --to-log-dir $dir/west"
mapped='TOPIC TO-TOPIC PARTITION FROM-OFFSET TO-OFFSET VERDICT REPROCESSED EVIDENCE'
for how in '--topic-prefix us-west.' '--map-topic txns=us-west.txns' \
    '--topic-prefix x. --map-topic txns=us-west.txns'; do
    expect 0 "$mapped
txns us-west.txns 0 57 58 exact 0 $found
txns us-west.txns 1 33 33 exact 0 $found" "$dry" -d "$LOGS" -g billing $to $how
done
"$KRC" offsets migrate -d "$LOGS" -g billing $to --topic-prefix us-west. --execute -J \
    --report "$dir/west.report" >"$dir/out" 2>"$dir/err"
same '-J' 'txns us-west.txns 58 exact' "$(jq -r 'select(.partition == 0) |
    "\(.topic) \(.toTopic) \(.toOffset) \(.verdict)"' "$dir/out")"
sql "$dir/west.db" 'SELECT topic, partition, offset FROM offsets ORDER BY partition' \
    'us-west.txns|0|58
us-west.txns|1|33'
expect 0 "$mapped
txns us-west.txns 0 57 58 exact 0 $earlier
txns us-west.txns 1 33 33 exact 0 $earlier" "$dry" -d "$LOGS" -g billing $to \
    --topic-prefix us-west. --report "$dir/west.report"
expect 3 "$mapped
txns other 0 57 - not found - in the target: partition other-0 does not exist (see --map-topic)
txns other 1 33 - not found - in the target: partition other-1 does not exist (see --map-topic)" \
    "krc: --map-topic nobody: group \"billing\" has no committed offset of it
$dry" -d "$LOGS" -g billing $to --map-topic txns=other --map-topic nobody=x
printf 'two,txns,0,57\ntwo,trimmed,0,60\n' |
    "$KRC" offsets import --store "$dir/two.db" >"$dir/plan" 2>"$dir/err" || exit 1
expect 1 '' 'krc: topics trimmed and txns would both be us-west.txns in the target' --store "$dir/two.db" -g two \
    -d "$LOGS" $to --map-topic txns=us-west.txns --map-topic trimmed=us-west.txns
expect 2 '' "krc: --map-topic \"txns\": use OLD=NEW$more" --map-topic txns
expect 2 '' "krc: --map-topic \"txns=../x\": not two valid topic names; use OLD=NEW$more" \
    --map-topic txns=../x
expect 2 '' "krc: --map-topic \"txns=y\": the topic is mapped already$more" --map-topic txns=x --map-topic txns=y
expect 2 '' "krc: --topic-prefix \"a/\": not a valid prefix of topic names; use one such as us-west.$more" \
    --topic-prefix a/

# ---- a copy that lacks unread records: only --force commits the offset, and each run says what is missing
"$KRC" replay -q -d "$LOGS" -t txns:0 -o 72 --to "$dir/late" --format segment || exit 1
late="offsets migrate -d $LOGS -g billing -t txns:0 --to-log-dir $dir/late --to-store $dir/late.db"
first=$("$KRC" read -q -d "$dir/late" -t txns:0 -c 1 -f '%o')
missing=$("$KRC" read -q -d "$LOGS" -t txns:0 -o 57 --until "$first" -f '%o\n' | wc -l)
run 3 $late --report "$dir/late.report" --execute -J
same 'left alone' false "$(jq .committed "$dir/out")"
for again in first second; do
    run 3 $late --report "$dir/late.report" --execute --force -J
    jq -c 'del(.evidence)' "$dir/out" >"$dir/$again"
    same "the $again run" "by timestamp $missing true true" \
        "$(jq -r '"\(.verdict) \(.missing) \(.incomplete) \(.committed)"' "$dir/out")"
    same 'the total' "krc: the copy is incomplete in 1 of 1 partitions: it is missing \
$missing of the group's unread records" "$(grep 'it is missing' "$dir/err")"
done
same 'a committed line keeps its counts' "$(cat "$dir/first")" "$(cat "$dir/second")"
"$KRC" replay -q -d "$LOGS" -t txns:0 --until 30 --to "$dir/behind" --format segment || exit 1
behind="offsets migrate -d $LOGS -g billing -t txns:0 --to-log-dir $dir/behind --to-store $dir/behind.db"
run 3 $behind --report "$dir/behind.report" --execute --force
same 'a copy that is behind' 2 "$(grep -c -e 'is behind the group' -e 'keep the copier' "$dir/err")"
run 3 $behind --report "$dir/behind.report" --execute
same 'how to go on' "krc: the copy lacked records when an earlier run committed 1 of 1 partitions: \
to check and move them again, run without this report before the consumers start in the target" \
    "$(grep 'earlier run' "$dir/err")"

# ---- the copy loses records between the dry run and --execute
cp -r "$copy" "$dir/changing"
changing="offsets migrate -d $LOGS -g billing -t txns:0 --to-log-dir $dir/changing -J \
--to-store $dir/changing.db --report $dir/changing.report"
run 0 $changing
rm "$dir/changing/txns-0"/0*
cp "$dir/late/txns-0"/0* "$dir/changing/txns-0"
run 3 $changing --execute
same 'checked again' "by timestamp $missing" "$(jq -r '"\(.verdict) \(.missing)"' "$dir/out")"

# ---- a report of a later version is left alone
same 'the version' 1 "$(jq .version "$dir/late.report" | uniq)"
printf %s "$(sed '$s/"version":1/"version":2/' "$dir/late.report")" | tee "$dir/kept" >"$dir/new.report"
run 1 $late --report "$dir/new.report" --execute
same 'a later version' 1 "$(cmp "$dir/kept" "$dir/new.report"; grep -c 'has version 2' "$dir/err")"

# ---- reports of releases that did not count missing records
old='s/"againUncommitted".*"evidence"/"evidence"/; s/,"version":1//'
sed "$old"'; s/by timestamp/exact/; /"committed":true/d' "$dir/late.report" >"$dir/old.report"
run 3 $late --report "$dir/old.report" -J
same 'found by a release' "$missing" "$(jq -r .missing "$dir/out")"
sed "$old" "$dir/late.report" >"$dir/old.report"
run 0 $late --report "$dir/old.report" --execute -J
same 'committed by a release' "null null null $earlier" \
    "$(jq -r '"\(.again) \(.missing) \(.incomplete) \(.evidence)"' "$dir/out")"
whole="offsets migrate -d $LOGS -g billing --to-log-dir $copy --to-store $dir/old.db -J"
"$KRC" $whole 2>"$dir/err" | sed "$old"'; s/"toOffset":58/"toOffset":51/' >"$dir/old.report"
run 0 $whole --report "$dir/old.report" --execute
sql "$dir/old.db" 'SELECT offset FROM offsets ORDER BY partition' '58
33'

# ---- the flags that ignore fields
run 0 $whole -p 0 --ignore-timestamps
same --ignore-timestamps true "$(jq -r .timestampsLeftOut "$dir/out")"
run 0 $whole -p 0 --ignore-header a --ignore-header b --ignore-headers --unread-max 3
same '--unread-max' 'exact false null null null' \
    "$(jq -r '"\(.verdict) \(.timestampsLeftOut) \(.again) \(.missing) \(.incomplete)"' "$dir/out")"
same 'it is said' 1 "$(grep -c 'was cut short in 1 of 1 partitions' "$dir/err")"

# ---- a copy whose records lie in other partitions
mkdir "$dir/swapped"
cp -r "$copy/txns-0" "$dir/swapped/txns-1"
cp -r "$copy/txns-1" "$dir/swapped/txns-0"
cp "$copy/cleaner-offset-checkpoint" "$dir/swapped"
"$KRC" offsets migrate -d "$LOGS" -g billing --to-store "$dir/swapped.db" \
    --to-log-dir "$dir/swapped" --execute >"$dir/out" 2>"$dir/err"
same 'exit status of partitions that are swapped' 3 $?
same 'partitions that are swapped' 2 "$(grep -c 'not found' "$dir/out")"
same 'nothing is committed' '' "$(ls "$dir" | grep swapped.db)"

# ---- an archive has nothing of the aborted transactions at its end, where a group may be
"$KRC" replay -q -d "$LOGS" -t txns:0 --until 11 --to "$dir/archive" --format segment || exit 1
for case in '11 exact' '12 not found'; do
    echo "txns,0,${case%% *}" | "$KRC" offsets import --store "$dir/saved.db" -g g >"$dir/plan" 2>&1
    same "a group at ${case%% *} of an archive" "${case#* }" "$("$KRC" offsets migrate -J -g g \
        --store "$dir/saved.db" -d "$dir/archive" --to-store "$dir/none.db" --to-log-dir "$copy" \
        2>"$dir/err" | jq -r .verdict)"
done

# ---- a source that has lost offsets 78 to 108, which the copy has
run 0 replay -q -d "$LOGS" -t txns:0 --to "$dir/holed" --format segment --rotate 4KiB
run 0 replay -q -d "$LOGS" -t txns:0 --to "$dir/intact" --format segment
rm "$dir/holed/txns-0/00000000000000000078.log"

# across_hole STATUS COMMITTED RESULT
across_hole() {
    echo "txns,0,$2" >"$dir/hole.csv"
    run 0 offsets import --store "$dir/hole-$2.db" -g g "$dir/hole.csv"
    run "$1" offsets migrate --store "$dir/hole-$2.db" -g g -d "$dir/holed" --to-log-dir "$dir/intact" \
        --to-store "$dir/unused.db" -J
    same "a group at $2" "$3" "$(jq -r '"\(.toOffset) \(.verdict) \(.evidence | contains("078.log"))"' "$dir/out")"
}
across_hole 3 80 '78 by timestamp true'
across_hole 3 58 '58 by timestamp true'
across_hole 0 160 '160 exact false'

# ---- a corrupt source
damaged_logs
cp -r "$LOGS"/__consumer_offsets-* "$dir/corrupt"
set -- offsets migrate -d "$dir/corrupt" -g billing -t txns:0 --to-log-dir "$LOGS" --to-store "$dir/past.db" -J
run 3 "$@"
same 'an offset before a corrupt batch' 'not found' "$(jq -r .verdict "$dir/out")"
run 3 "$@" --skip-corrupt
same 'with --skip-corrupt' 58 "$(jq -r .toOffset "$dir/out")"
