#!/bin/sh
# krc offsets: what it prints, what it leaves in the store, and how it refuses.
# KRC names the command; jq and sqlite3 judge.

me=tests/cli/offsets.sh
. tests/cli/common
db=$dir/krc.db

# expect STATUS OUT ERR ARGUMENTS...: what `krc offsets` with the arguments exits with and says.
# The folder's name, times and the width of columns are masked.
expect() {
    status=$1 out=$2 err=$3
    shift 3
    "$KRC" offsets "$@" >"$dir/out" 2>"$dir/err" </dev/null
    got=$?
    same "exit status of $*" "$status" "$got"
    same "output of $*" "$out" "$(sed -E "$mask" "$dir/out")"
    same "errors of $*" "$err" "$(sed "s#$dir#DIR#g" "$dir/err")"
}
mask='s/20[0-9]{2}-[0-9]{2}-[0-9]{2}T[0-9:.]{12}Z/TIME/; s/ +/ /g'

sql() {
    same "$1" "$2" "$(sqlite3 "$db" "$1")"
}

# ---- usage
expect 2 '' "krc: offsets: no action: use one of list, lag, export, import, reset, migrate, translate, delete, groups, at$more"
for action in list export; do
    expect 2 '' "krc: offsets $action: no offsets: name a store with --store, a cluster \
with -b, or a log directory with -d$more" $action
done
for action in import reset; do
    expect 2 '' "krc: offsets $action: no offsets: name a store with --store, a cluster \
with -b$more" $action
    expect 2 '' "krc: offsets $action: cannot change a log directory: name a store with \
--store, or a cluster with -b$more" $action -d "$LOGS"
done
expect 2 '' "krc: offsets lag: needs the log: name it with -b or -d$more" lag --store "$db"
expect 2 '' "krc: offsets list: does not use --exact, which is a flag of krc offsets lag$more" list --store "$db" --exact
expect 2 '' "krc: offsets: unknown action \"move\": use one of list, lag, export, import, reset, migrate, translate, delete, groups, at$more" \
    move --store "$db"
expect 2 '' "krc: offsets list: unexpected argument \"x\"; did you mean -t x?$more" list x --store "$db"
expect 2 '' "krc: offsets reset: no target: use one such as --to-offset N$more" \
    reset --store "$db"
for target in --to-earliest --to-latest "--to-datetime 2026-01-31T12:00" "--by-duration PT1H"; do
    expect 2 '' "krc: offsets reset: ${target%% *} needs the log: name it with -b or -d$more" \
        reset --store "$db" $target
done
expect 2 '' "krc: --to-offset and --to-current exclude each other$more" \
    reset --store "$db" --to-offset 1 --to-current
expect 2 '' "krc: --to-offset \"-1\": must be 0 or greater$more" reset --store "$db" --to-offset -1
expect 2 '' "krc: --shift-by \"1x\": must be a number, such as -10 or +10$more" reset --store "$db" --shift-by 1x
for time in 2026-02-29T00:00:00 2026-01-01T 2026-01-01T24:00 2026-01-01T00:00+25:00 -10 -m now- \
    2026-01-01T00:00:00. 26-01-01T00:00 2026-01-01T00:00Zx 2026-01-01T00:00+5 -10mm; do
    expect 2 '' "krc: --to-datetime \"$time\": must be a time such as 2026-01-31T12:00:00.000Z \
(default: UTC), 2026-01-31, or -10m$more" \
        reset --store "$db" --to-datetime $time
done
for duration in P PT 1H PT1D P1H P1M P1DT -PT1H; do
    expect 2 '' "krc: --by-duration \"$duration\": use a whole number with s, min, h, d or w, such as 15min or 30d, or a duration such as PT2H30M$more" \
        reset --store "$db" --by-duration $duration
done
expect 2 '' "krc: -p \"3-1\": use 0 or 0,3 or 0-7$more" list --store "$db" -p 3-1
expect 2 '' "krc: -t \"a:x\": use TOPIC, TOPIC:0,3 or ^REGEX$more" \
    list --store "$db" -t a:x
expect 2 '' "krc: -t \"^(\": invalid regular expression: missing closing parenthesis$more" list --store "$db" -t '^('
expect 2 '' "krc: offsets list: does not use --execute, which is a flag of krc offsets import$more" list --store "$db" --execute
expect 2 '' "krc: offsets list: does not use --dry-run, which is a flag of krc offsets import$more" list --store "$db" --dry-run
expect 2 '' "krc: offsets import: does not use --to-offset, which is a flag of krc offsets reset$more" \
    import --store "$db" --to-offset 1
expect 2 '' "krc: offsets reset: does not use --json, which is a flag of krc offsets list$more" reset --store "$db" --json
expect 2 '' "krc: offsets list: unknown flag --nope$more" list --nope
same 'nothing was made' '' "$(ls "$dir" | grep -v -e out -e err)"

for action in list lag groups; do
    expect 1 '' 'krc: the log directories have no group nope' $action -d "$LOGS" -g nope
    expect 1 '' 'krc: the log directories have no group biling; the nearest is "billing"' \
        $action -d "$LOGS" -g biling
done

# ---- import and export
unchecked='krc: offsets were not checked against the log: name it with -b or -d'
none='krc: no offset store DIR/krc.db: nothing was committed to it yet'
expect 1 '' "$none" list --store "$db"
expect 1 '' "$none" export --store "$db"
expect 1 '' "$none" reset --store "$db" --to-offset 1 -t t:0
three_new='krc: committed 3 offsets
krc: 3 offsets are new; to undo that, use krc offsets delete'
printf '\n' >"$dir/0.csv"
expect 1 '' 'krc: DIR/0.csv has no offsets to import' import "$dir/0.csv" --store "$db"
printf 'trimmed,0,60\ntxns-open,0,100\n"a-topic-of-more-than-24-characters",3,7\n\n' >"$dir/3.csv"
expect 0 'GROUP TOPIC PARTITION CURRENT-OFFSET NEW-OFFSET
default a-topic-of-more-than-24-characters 3 - 7
default trimmed 0 - 60
default txns-open 0 - 100' "$unchecked
krc: dry run: nothing imported" \
    import "$dir/3.csv" --store "$db" --dry-run
same 'a dry run makes no store' '' "$(ls "$dir" | grep krc.db)"
expect 0 'GROUP TOPIC PARTITION CURRENT-OFFSET NEW-OFFSET
default a-topic-of-more-than-24-characters 3 - 7
default trimmed 0 - 60
default txns-open 0 - 100' "$unchecked
$three_new" import "$dir/3.csv" --store "$db"
expect 0 '"a-topic-of-more-than-24-characters",3,7
trimmed,0,60
txns-open,0,100' '' export --store "$db" -g default
expect 0 'default,"a-topic-of-more-than-24-characters",3,7
default,trimmed,0,60
default,txns-open,0,100' '' export --store "$db"
sql "SELECT group_id, topic, partition, from_offset, to_offset, reason FROM resets ORDER BY topic" \
    'default|a-topic-of-more-than-24-characters|3||7|imported by the user
default|trimmed|0||60|imported by the user
default|txns-open|0||100|imported by the user'
sql 'SELECT DISTINCT settled, leader_epoch, commit_time_ms > 1700000000000 FROM offsets' '0||1'
"$KRC" offsets export --store "$db" | sed 's/^default/"my ""own"", group"/' >"$dir/4.csv"
run 0 offsets import "$dir/4.csv" --store "$db"
expect 0 'trimmed,0,60' '' export --store "$db" -t trimmed -g 'my "own", group'
"$KRC" offsets export --store "$db" -J >"$dir/all.json"
same 'export -J, as jq reads it' 'my "own", group trimmed 0 60 null' "$(jq -r '.[] |
    select(.group != "default" and .topic == "trimmed") |
    "\(.group) \(.topic) \(.partition) \(.offset) \(.leaderEpoch)"' "$dir/all.json")"
"$KRC" offsets export --store "$db" >"$dir/all.csv"
rm -f "$db"*
"$KRC" offsets import --store "$db" <"$dir/all.json" >"$dir/plan" 2>"$dir/err" || exit 1
same 'JSON there and back' "$(cat "$dir/all.csv")" "$("$KRC" offsets export --store "$db")"
expect 1 '' "krc: DIR/all.csv: line 4, column 1: groups \"my \"own\", group\" and \"default\" cannot both become group \"other\"" import "$dir/all.csv" --store "$db" -g other

echo '=1+1,t,0,5' | "$KRC" offsets import --store "$dir/formula.db" >"$dir/plan" 2>&1
expect 0 "'group,'topic,partition,offset
\"'=1+1\",t,0,5" '' \
    export --store "$dir/formula.db"
expect 0 't,0,5' '' export --store "$dir/formula.db" -g =1+1

# one group under another name, from a pipe; one JSON object a line
for file in '' -; do
    "$KRC" offsets export --store "$db" -J -g default | "$KRC" offsets import $file --store "$db" \
        -g other >"$dir/out" 2>"$dir/err"
    same 'a row for each' 'other trimmed 0 60' "$(awk '$2 == "trimmed" { print $1, $2, $3, $NF }' "$dir/out")"
    same 'under another name' "$("$KRC" offsets export --store "$db" -g default)" \
        "$("$KRC" offsets export --store "$db" -g other)"
done
jq -c '.[]' "$dir/all.json" >"$dir/lines.json"
rm -f "$db"*
run 0 offsets import "$dir/lines.json" --store "$db"
same 'JSON, a line each' "$(cat "$dir/all.csv")" "$("$KRC" offsets export --store "$db")"
(cat "$dir/lines.json" && echo '{"topic":"t","partition":0}') >"$dir/bad.json"
expect 1 '' "krc: DIR/bad.json: line 7: \"offset\" is missing or not a number from 0 to 9223372036854775807" import "$dir/bad.json" --store "$db"
expect 1 '' "krc: DIR/4.csv has offsets of group \"my \"own\", group\": name it with -g" \
    reset --store "$db" --from-file "$dir/4.csv"
printf 't,0,1\nt,1,x\n' >"$dir/bad.csv"
expect 1 '' "krc: DIR/bad.csv: line 2, column 5: \"x\" is not a valid offset (0 to 9223372036854775807)" import "$dir/bad.csv" --store "$db"
sql "SELECT count(*) FROM offsets WHERE topic = 't'" 0
expect 1 '' 'krc: cannot open DIR/none.csv: No such file or directory' \
    import "$dir/none.csv" --store "$db"
expect 1 '' 'krc: DIR is a directory, but not a checkpoint of Spark: it has no file offsets/N' import "$dir" --store "$db"
echo 'not a store at all' >"$dir/text"
expect 1 '' "krc: DIR/text is not a krc offset store (not a SQLite file); left unchanged" import "$dir/3.csv" --store "$dir/text"

# ---- list
title='GROUP TOPIC PARTITION LOG-START COMMITTED LAST-STABLE HIGH-WATERMARK LOG-END LAG IN-OPEN-TXN '\
'LEADER-EPOCH COMMIT-TIME HISTORY'
expect 0 "$title
default trimmed 0 - 60 - - - - - - TIME 1
default txns-open 0 - 100 - - - - - - TIME 1" '' list --store "$db" -g default -t '^t'
expect 0 "$title
default a-topic-of-more-than-24-characters 3 - 7 - - - - - - TIME 1
default trimmed 0 52 60 $(zcat "$EXPECTED/trimmed.read_committed.jsonl.gz" | tail -n 1 |
    jq -r '"\(.end) \(.end) \(.end) \(.end - 60)"') 0 - TIME 1
default txns-open 0 0 100 136 199 199 36 63 - TIME 1" '' list --store "$db" -g default -d "$LOGS"
"$KRC" offsets list --store "$db" -g default -d "$LOGS" -J >"$dir/list.json"
same 'list -J' '100 136 199 199 36 63 null 1' "$(jq -r 'select(.topic == "txns-open") |
    "\(.committedOffset) \(.lastStableOffset) \(.highWatermark) \(.logEndOffset) \(.lag) " +
    "\(.undecided) \(.leaderEpoch) \(.history)"' "$dir/list.json")"
expect 1 '' 'krc: DIR/krc.db has no group nobody' list --store "$db" -g nobody

# ---- lag
title='GROUP TOPIC PARTITION LOG-START COMMITTED LAST-STABLE HIGH-WATERMARK LOG-END LAG IN-OPEN-TXN'
expect 0 "$title
default txns-open 0 0 100 136 199 199 36 63" '' lag --store "$db" -g default -t txns-open -d "$LOGS"

# records TOPIC PARTITION FROM: how many Kafka's consumer read from there on
records() {
    zcat "$EXPECTED/$1.read_committed.jsonl.gz" |
        jq -s "map(select(.timestamp and .partition == $2 and .offset >= $3)) | length"
}

# last TOPIC PARTITION: the offset behind the last record that it read
last() {
    zcat "$EXPECTED/$1.read_committed.jsonl.gz" |
        jq -s "map(select(.timestamp and .partition == $2)) | .[-1].offset + 1"
}

# every number against what Kafka's consumer read: from the start, from the middle, from the last
# record, and from behind it, where nothing but markers and what was aborted is left
for partition in txns:0 txns:1 txns-open:0 txns-segments:0 compacted:0 trimmed:0; do
    topic=${partition%:*} p=${partition#*:}
    end=$(zcat "$EXPECTED/$topic.read_committed.jsonl.gz" |
        jq -s "map(select(.position and .partition == $p)) | .[0].end")
    behind=$(last $topic $p)
    for from in 0 60 $((behind - 1)) $behind; do
        rm -f "$dir/lag.db"*
        echo "$topic,$p,$from" | "$KRC" offsets import --store "$dir/lag.db" >"$dir/plan" 2>"$dir/err" || exit 1
        "$KRC" offsets lag --exact --store "$dir/lag.db" -d "$LOGS" -J >"$dir/out"
        start=$(jq .logStartOffset "$dir/out")
        count=$(records $topic $p $from)
        lag=$((count == 0 ? 0 : end - (from > start ? from : start)))
        same "lag of $topic-$p from $from" "$end $lag $count" \
            "$(jq -r '"\(.lastStableOffset) \(.lag) \(.lagRecords)"' "$dir/out")"
        same "lag of $topic-$p from $from, not exact" "$lag null" \
            "$("$KRC" offsets lag --store "$dir/lag.db" -d "$LOGS" -J 2>"$dir/err" |
                jq -r '"\(.lag) \(.lagRecords)"')"
    done
done

# groups that have a partition in common
left_out() {
    echo "krc: the lag leaves out $1 without a committed offset, first in topic txns of group \"$2\";" \
        "krc read -g GROUP -t TOPIC --count counts all unread records"
}
printf 'a,txns,0,57\nb,txns,0,5\nc,txns,0,189\nd,nowhere,3,1\n' |
    "$KRC" offsets import --store "$dir/four.db" >"$dir/plan" 2>"$dir/err"
expect 0 "$title
a txns 0 0 57 189 189 189 132 0
b txns 0 0 5 189 189 189 184 0
c txns 0 0 189 189 189 189 0 0
d nowhere 3 - 1 - - - - -" "$(left_out '3 partitions' a)" lag --store "$dir/four.db" -d "$LOGS"

deleted() {
    echo "krc: trimmed-0: group default gets the log start 52 instead of offset $1, because the" \
        'records between them were deleted; read those from an archive, if there is one'
}

# offsets that are none: said, marked, and no lag of 0
printf 'txns,0,10070\ntrimmed,0,7\nnowhere,3,1\n' >"$dir/none.csv"
expect 1 '' 'krc: txns-0: offset 10070 of group "default" is beyond the end of the log, 189; '\
'nothing changed; if the offset is from another cluster, translate it, and to skip all records, '\
'reset to the latest offset' import "$dir/none.csv" --store "$dir/inside.db" -d "$LOGS"
expect 3 'GROUP TOPIC PARTITION CURRENT-OFFSET NEW-OFFSET
default nowhere 3 - 1
default trimmed 0 - 52' "krc: nowhere-3: cannot check offset 1 against the log: the log \
directories have no partition nowhere-3
$(deleted 7)
krc: committed 2 offsets
krc: 2 offsets are new; to undo that, use krc offsets delete" \
    import "$dir/none.csv" --store "$dir/inside.db" -d "$LOGS" -t trimmed -t nowhere
"$KRC" offsets import "$dir/none.csv" --store "$dir/none.db" >"$dir/plan" 2>"$dir/err" || exit 1
expect 0 "$title NOTE
default nowhere 3 - 1 - - - - - -
default trimmed 0 52 7 90 90 90 38 0 below the start
default txns 0 0 10070 189 189 189 - 0 beyond the end" "$(left_out '1 partition' default)" \
    lag --store "$dir/none.db" -d "$LOGS"
"$KRC" offsets list --store "$dir/none.db" -d "$LOGS" -J >"$dir/list.json"
same 'list -J' 'null null false below the start 38 false beyond the end null false' \
    "$(jq -r '"\(.range) \(.lag) \(.pending)"' "$dir/list.json" | xargs)"
expect 0 'nowhere,3,1
trimmed,0,7
txns,0,10070' 'krc: group default: trimmed-0: offset 7 is below the start of the log, 52
krc: group default: txns-0: offset 10070 is beyond the end of the log, 189' \
    export --store "$dir/none.db" -d "$LOGS" -g default
same 'export -J' 'null below the start beyond the end' \
    "$("$KRC" offsets export --store "$dir/none.db" -d "$LOGS" -J 2>"$dir/err" |
        jq -r '.[].range' | xargs)"

# ---- a folder's own groups
zcat "$EXPECTED/groups.jsonl.gz" | jq -c '[.group, .topic, .partition, .offset, .metadata]' |
    sort >"$dir/wanted"
"$KRC" offsets list -d "$LOGS" -J |
    jq -c '[.group, .topic, .partition, .committedOffset, .metadata]' | sort >"$dir/got"
same 'list -d, and what the broker reported' "$(cat "$dir/wanted")" "$(cat "$dir/got")"
"$KRC" offsets export -d "$LOGS" -J 2>"$dir/err" |
    jq -c '.[] | [.group, .topic, .partition, .offset, .metadata]' | sort >"$dir/got"
same 'export -d, and what the broker reported' "$(cat "$dir/wanted")" "$(cat "$dir/got")"
expect 0 'txns,0,57
txns,1,33' '' export -d "$LOGS" -g billing
expect 0 "GROUP TOPIC PARTITION LOG-START COMMITTED LAST-STABLE HIGH-WATERMARK LOG-END LAG \
IN-OPEN-TXN LEADER-EPOCH COMMIT-TIME STATE
audit codec-zstd 0 0 101 750 750 750 649 0 - TIME Empty" '' list -d "$LOGS" -g audit
expect 0 "$title NOTE
behind trimmed 0 52 7 90 90 90 38 0 below the start" '' lag -d "$LOGS" -t trimmed
expect 0 '' '' export -d "$LOGS" -g gone
expect 1 '' 'krc: the log directories have no __consumer_offsets' list -d "$LOGS/txns-0"

# moved into a store: as CSV, and as JSON with all that goes with an offset
"$KRC" offsets export -d "$LOGS" 2>"$dir/err" | "$KRC" offsets import --store "$dir/moved.db" \
    >"$dir/plan" 2>"$dir/err" || exit 1
same 'CSV from a folder to a store' "$("$KRC" offsets export -d "$LOGS" 2>"$dir/err")" \
    "$("$KRC" offsets export --store "$dir/moved.db")"
rm -f "$dir/moved.db"*
"$KRC" offsets export -d "$LOGS" -J 2>"$dir/err" | "$KRC" offsets import --store "$dir/moved.db" \
    >"$dir/plan" 2>"$dir/err" || exit 1
same 'JSON from a folder to a store' "$("$KRC" offsets export -d "$LOGS" -J 2>"$dir/err" | jq 'map(del(.range))')" \
    "$("$KRC" offsets export --store "$dir/moved.db" -J | jq .)"
"$KRC" read -d "$LOGS" -t txns --store "$dir/moved.db" -g billing -J 2>"$dir/err" >"$dir/out"
same 'records from there on' "$(($(records txns 0 57) + $(records txns 1 33)))" \
    "$(wc -l <"$dir/out" | tr -d ' ')"
same 'topic ids went along' 0 "$(grep -c 'made again' "$dir/err")"

# an offset of a topic that was made again
sqlite3 "$dir/moved.db" "UPDATE histories SET topic_id = x'000102030405060708090a0b0c0d0e0f'
    WHERE group_id = 'audit'"
expect 0 "$title
audit codec-zstd 0 0 101 750 750 750 - 0" 'krc: group audit: topic codec-zstd was recreated since '\
'offset 101 of partition 0 was committed' \
    lag --store "$dir/moved.db" -d "$LOGS" -g audit
"$KRC" offsets export -d "$LOGS" -g audit -J |
    "$KRC" offsets import --store "$dir/moved.db" >"$dir/plan" 2>"$dir/err" || exit 1
same 'the new topic has a history of its own' '1|2' "$(sqlite3 "$dir/moved.db" \
    "SELECT group_concat(history, '|') FROM histories WHERE group_id = 'audit'")"

# ---- reset
dry='krc: dry run: nothing changed; use --execute to apply'
plan='GROUP TOPIC PARTITION CURRENT-OFFSET NEW-OFFSET'
expect 0 "$plan
default trimmed 0 60 9" "$unchecked
$dry" reset --store "$db" -t trimmed --to-offset 9
sql "SELECT offset FROM offsets WHERE topic = 'trimmed' AND group_id = 'default'" 60
expect 3 "$plan
default trimmed 0 60 52" "$(deleted 9)
$dry" reset --store "$db" -t trimmed --to-offset 9 -d "$LOGS"
expect 0 "$plan
default txns-open 0 100 0" "$dry" reset --store "$db" -t txns-open --to-earliest -d "$LOGS"
expect 0 "$plan
default txns-open 0 100 136" "$dry" reset --store "$db" -t txns-open --to-latest -d "$LOGS"
expect 0 "$plan
default txns-open 0 100 199" "$dry" reset --store "$db" -t txns-open --to-latest -d "$LOGS" \
    --isolation-level read_uncommitted
expect 0 "$plan
default txns-open 0 100 100" "$dry" reset --store "$db" -t txns-open --to-current
expect 0 "$plan
default txns-open 0 100 0" "$unchecked
$dry" reset --store "$db" -t txns-open --shift-by -1000
expect 0 "$plan
default txns-open 0 100 199" "krc: txns-open-0: the new offset stops at the end of the log, 199
$dry" reset --store "$db" -t txns-open --shift-by 1000 -d "$LOGS"
expect 1 '' 'krc: partition 5 of topic txns-open: the group has no committed offset there' \
    reset --store "$db" -t txns-open:5 --shift-by 1
expect 1 '' "krc: partition 0 of topic trimmed: no offset is that large" \
    reset --store "$db" -t trimmed --shift-by 9223372036854775807
for shift in 99999999999 9223372036854775807; do
    "$KRC" offsets reset --store "$db" -t trimmed --shift-by $shift -d "$LOGS" >"$dir/out" 2>&1
    same "as far as the end, by $shift" 'default trimmed 0 '"$(sqlite3 "$db" "SELECT offset FROM offsets
        WHERE group_id = 'default' AND topic = 'trimmed'") 90" "$(sed -n 's/  */ /g; /^default/p' "$dir/out")"
done
expect 1 '' 'krc: nothing to reset: group "x" has no committed offset of these partitions in '\
'DIR/krc.db' reset --store "$db" -g x --to-offset 1
expect 1 '' 'krc: partition 100000 of topic trimmed: too many partitions' \
    reset --store "$db" -t trimmed:0-2000000000 --to-offset 1
expect 2 '' "krc: offsets reset: --execute and --dry-run exclude each other$more" \
    reset --store "$db" --to-offset 1 --execute --dry-run

# by time: the first record at or after the time of one in the middle of what Kafka read
zcat "$EXPECTED/txns.read_committed.jsonl.gz" |
    jq -s 'map(select(.partition == 0 and .timestamp))' >"$dir/records"
time=$(jq '.[length / 2 | floor].timestamp' "$dir/records")
first=$(jq "map(select(.timestamp >= $time)) | .[0].offset" "$dir/records")
iso=$(date -u -d "@$((time / 1000))" +%Y-%m-%dT%H:%M:%S).$(printf %03d $((time % 1000)))
east=$(date -u -d "@$((time / 1000 + 19800))" +%Y-%m-%dT%H:%M:%S).$(printf %03d $((time % 1000)))
further=$(date -u -d "@$((time / 1000 + 18000))" +%Y-%m-%dT%H:%M:%S).$(printf %03d $((time % 1000)))
for text in "$iso" "${iso}Z" "${east}+05:30" "${east}000+0530" "$further+05"; do
    expect 0 "$plan
default txns 0 - $first" "$dry" reset --store "$db" -t txns -p 0 --to-datetime "$text" -d "$LOGS"
done
expect 0 "$plan
default txns 0 - 0" "$dry" reset --store "$db" -t txns:0 --by-duration P36500DT1H1M1.5S -d "$LOGS"
for text in -9999d 2000-01-01; do
    expect 0 "$plan
default txns 0 - 0" "$dry" reset --store "$db" -t txns:0 --to-datetime $text -d "$LOGS"
done
expect 1 '' 'krc: the log directories have no partition 9 of topic "txns"; there are partitions 0 to 1' \
    reset --store "$db" -t txns:9 --to-latest -d "$LOGS"

# acted on: several at once, and what the store then says
expect 0 "$plan
default t 0 - 4
default t 2 - 4
default t 3 - 4
default u 1 - 4" "$unchecked
krc: committed 4 offsets
krc: 4 offsets are new; to undo that, use krc offsets delete" \
    reset --store "$db" -t t:0,2-3 -t u:1 -t t:3 --to-offset 4 --execute
expect 0 "$plan
default t 0 4 5
default t 2 4 5
default t 3 4 5" "$unchecked
krc: committed 3 offsets: consumers skip up to 3 records, and read up to 0 again
krc: to undo it, import the table again without its column NEW-OFFSET" \
    reset --store "$db" -t '^t$' --shift-by +1 --execute
printf 'default,t,0,8\ndefault,t,2,5\n' >"$dir/plan.csv"
expect 0 "$plan
default t 0 5 8
default t 2 5 5" "$unchecked
krc: consumers skip up to 3 unread records; --rewind-only leaves alone each partition that would \
move forward
krc: committed 2 offsets: consumers skip up to 3 records, and read up to 0 again
krc: to undo it, run krc offsets reset with -g default -t t:0 --to-offset 5 --execute" \
    reset --store "$db" --from-file "$dir/plan.csv" --execute
sql "SELECT partition, from_offset, to_offset, lost_from = lost_to, reason FROM resets
     WHERE topic = 't' ORDER BY id" '0||4|1|reset by the user
2||4|1|reset by the user
3||4|1|reset by the user
0|4|5|1|reset by the user
2|4|5|1|reset by the user
3|4|5|1|reset by the user
0|5|8|1|reset by the user'
sql "SELECT partition, offset, settled, from_offset, to_offset FROM offsets
     JOIN histories USING (group_id, topic, partition, history) WHERE topic = 't'" '0|8|0|8|8
2|5|0|5|5
3|5|0|5|5'
sql 'PRAGMA integrity_check' ok

# ---- groups
title='GROUP TYPE STATE MEMBERS ASSIGNOR COORDINATOR LAG'
expect 0 "$title
audit classic Empty 0 - - 649
behind classic Empty 0 - - 38
billing classic Empty 0 - - 311
manual classic Empty 0 - - 184
modern consumer Empty 0 - - 0" "$(left_out '1 partition' manual)" groups -d "$LOGS"
expect 0 "$title
billing classic Empty 0 - - 132" '' groups -d "$LOGS" -g billing -t txns:0
expect 0 '{"group":"modern","type":"consumer","state":"Empty","members":0,"assignor":null,'\
'"coordinator":null,"lag":0}' '' groups -d "$LOGS" -g modern -J

# a total with unknown terms
mkdir "$dir/part" && cp -r "$LOGS"/__consumer_offsets-* "$LOGS"/txns-0 "$LOGS"/*checkpoint "$dir/part"
chmod -R u+w "$dir/part"
expect 0 "$title NOTE
billing classic Empty 0 - - 132 lag of 1 of 2 partitions" '' groups -d "$dir/part" -g billing -t txns
run 0 offsets groups -d "$dir/part" -g billing -t txns -J
same 'in JSON' '[132,1]' "$(jq -c '[.lag, .partitionsWithoutLag]' "$dir/out")"
cp -r "$LOGS"/txns-1 "$dir/part" && chmod -R u+w "$dir/part"
log=$dir/part/txns-1/00000000000000000000.log
for at in $(seq 0 500 "$(($(wc -c <"$log") - 4))"); do damage "$log" "$at"; done
run 1 offsets groups -d "$dir/part" -g billing -t txns -J
same 'with a partition that fails' null "$(jq .lag "$dir/out")"

# ---- offsets without a group
title='TOPIC PARTITION'
expect 0 "$title EARLIEST LATEST MAX-TIMESTAMP EARLIEST-LOCAL LATEST-TIERED
emptied 0 25 25 - 25 -
txns 0 0 189 188 0 -" '' at -d "$LOGS" -t txns:0 -t emptied
expect 0 "$title OFFSET
txns 0 $first" '' at "@$time" -d "$LOGS" -t txns:0
expect 0 '{"topic":"txns","partition":0,"offset":189}' '' at latest -J -d "$LOGS" -t txns:0
expect 0 '{"topic":"trimmed","partition":0,"earliest":52,"latest":90,"maxTimestamp":89,'\
'"earliestLocal":52,"latestTiered":null}' '' at -J -d "$LOGS" -t trimmed
expect 1 "$title OFFSET
txns 1 0" 'krc: the log directories have no topic "txn"; the nearest is "txns"' \
    at earliest -d "$LOGS" -t txn -t txns:1

# ---- offsets that are deleted
cp "$db" "$dir/delete.db"
expect 2 '' "krc: offsets delete: no group: name one with -g$more" delete --store "$dir/delete.db"
expect 0 "$plan
default t 0 8 -
default t 2 5 -" 'krc: dry run: nothing changed; use --execute to apply' \
    delete --store "$dir/delete.db" -g default -t t:0,2
expect 0 "$plan
default t 0 8 -" '' delete --store "$dir/delete.db" -g default -t t:0 --execute
expect 1 '' 'krc: group "default" has no committed offset of partition 0 of topic "t"; there are partitions 2 to 3' \
    delete --store "$dir/delete.db" -g default -t t:0 --execute
run_sql="SELECT (SELECT count(*) FROM offsets WHERE group_id = 'default'),
    (SELECT count(*) FROM offsets)"
others=$(sqlite3 "$db" "SELECT count(*) FROM offsets WHERE group_id <> 'default'")
same 'the group is there' 0 "$(sqlite3 "$dir/delete.db" "$run_sql" | grep -c '^0')"
"$KRC" offsets delete --store "$dir/delete.db" -g default --execute >/dev/null
same 'only the group is gone' "0|$others" "$(sqlite3 "$dir/delete.db" "$run_sql")"
expect 1 '' 'krc: nothing to delete: group "default" has no such offsets in DIR/delete.db' \
    delete --store "$dir/delete.db" -g default --execute

# ---- a sink's offsets stay
sqlite3 "$db" "INSERT INTO sinks VALUES ('t', 0, 1, 0, 100, NULL)"
expect 1 '' "$unchecked
krc: DIR/krc.db holds the position of a replay output; moving it would \
duplicate or lose records; replay into another target" \
    reset --store "$db" -t t:0 --to-offset 0 --execute
expect 1 '' "krc: DIR/krc.db holds the position of a replay output; moving it would \
duplicate or lose records; replay into another target" \
    delete --store "$db" -g default --execute
sql "SELECT offset FROM offsets WHERE topic = 't' AND partition = 0" 8

# ---- one long name does not widen every row
python3 -c "print('g' * 30000 + ',t,0,1'); [print(f'g,t,{p},1') for p in range(100)]" >"$dir/long.csv"
same 'a plan of less than 100 KB' 1 \
    $(($("$KRC" offsets import "$dir/long.csv" --store "$dir/long.db" 2>/dev/null | wc -c) / 50000 == 1))

# ---- what cannot be written is said
"$KRC" offsets list --store "$db" >/dev/full 2>"$dir/err"
same 'exit status of a full disk' 1 $?
same 'a full disk' 'krc: cannot write to standard output: No space left on device' \
    "$(cat "$dir/err")"
