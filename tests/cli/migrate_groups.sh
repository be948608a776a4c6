#!/bin/sh
# krc offsets migrate of several groups, and --undo.

me=tests/cli/migrate_groups.sh
. tests/cli/common

migrate() {
    wanted=$1
    shift
    run "$wanted" offsets migrate --store "$dir/from.db" -d "$LOGS" --to-store "$dir/to.db" \
        --to-log-dir "$dir/copy" "$@"
}
undo() {
    wanted=$1 report=$2
    shift 2
    run "$wanted" offsets migrate --undo "$dir/$report" --to-store "$dir/to.db" "$@"
}
import() {
    printf '%b' "$2" >"$dir/rows"
    run 0 offsets import --store "$dir/$1.db" "$dir/rows"
}
target() {
    same "the target $1" "$2" "$("$KRC" offsets export --store "$dir/to.db" -J |
        jq -r '.[] | "\(.group // .groupBase64):\(.offset)\(.metadata // "")"' | paste -sd ' ')"
}

run 0 replay -q -d "$LOGS" -t txns --to "$dir/copy" --format segment
import from 'a,txns,0,57\na,txns,1,33\nb,txns,0,10\nc,txns,0,57\n'
import from '{"groupBase64":"/w==","topic":"txns","partition":1,"offset":33}'
import to '{"group":"a","topic":"txns","partition":0,"offset":3,"metadata":"mine"}'

migrate 2 --all-groups -g a
migrate 2 -g a -g b --to-group x
migrate 2 -g a -X group.id=b
migrate 1 -g a -g none

for group in a b c; do
    migrate 0 -g $group -J
    cat "$dir/out"
done >"$dir/alone"
migrate 0 -g c -g a -g b -g a -J
same 'together as alone' "$(cat "$dir/alone")" "$(cat "$dir/out")"
b=$(jq 'select(.group == "b").toOffset' "$dir/out")

migrate 0 --all-groups --report "$dir/report" --execute
same 'the first column' 'GROUP a a b c' "$(head -n 5 "$dir/out" | cut -d ' ' -f 1 | paste -sd ' ')"
same 'the summary' "krc: groups: 4 moved, 0 in part, 0 left alone; offsets: 5 exact, 0 by timestamp, \
0 same, 0 not found" "$(cat "$dir/err")"
moved="a:58 a:33 b:$b c:58 /w==:33"
target 'after the move' "$moved"

undo 1 none
same 'no report is made' '' "$(find "$dir" -name none)"
undo 1 report -g none
undo 2 report -t txns
run 1 offsets migrate --undo "$dir/report" --to-store "$dir/other.db" --execute
undo 0 report
target 'after a dry run' "$moved"
undo 0 report -g b --execute
target 'without b' 'a:58 a:33 c:58 /w==:33'
undo 0 report --execute
target 'as before' a:3mine
undo 0 report --execute -J
same 'a second undo' 'already undone' "$(jq -r .status "$dir/out" | sort -u)"
migrate 0 --all-groups --report "$dir/report" --execute
target 'moved again with the same report' "$moved"
migrate 0 --all-groups --report "$dir/again" --execute -J
same 'the lines are those of the report' "$(tail -n 5 "$dir/again")" "$(cat "$dir/out")"
migrate 0 --all-groups --report "$dir/again" -J
same 'also those of an earlier run' "$(tail -n 5 "$dir/again" | jq -c 'del(.evidence)')" \
    "$(jq -c 'del(.evidence)' "$dir/out")"

# A run was killed before it noted its commits; the next one found its offsets there.
head -n 5 "$dir/report" >"$dir/killed"
migrate 0 --all-groups --report "$dir/killed" --execute
import to 'c,txns,0,70\n'
undo 3 killed --execute
target 'where c has read on' 'a:3mine c:70'
migrate 3 --all-groups
same 'who is ahead' 1 "$(grep -c '^krc: group c: txns-0 stays at offset 70' "$dir/err")"
undo 0 killed --execute --force
target 'after --force' a:3mine

# The releases did not note previous offsets.
migrate 0 --all-groups --report "$dir/new" --execute
jq -c 'del(.previousOffset)' "$dir/new" >"$dir/old"
undo 3 old --execute --force
target 'after an old report' "$moved"

import from 'a,x,0,1\na,y,0,1\nb,x,0,1\nb,y,0,1\n'
migrate 0 --all-groups -t txns
same 'each topic is named once' 1 "$(grep -c '^krc: left out x, y: ' "$dir/err")"

# Metadata with a NUL, as confluent-kafka for Python commits it, is moved and put back.
metadata() {
    same "the metadata $1" "$2" "$("$KRC" offsets export --store "$dir/to.db" -g nul -J | jq '.[].metadata')"
}
import from '{"group":"nul","topic":"txns","partition":0,"offset":57,"metadata":"new\\u0000"}'
import to '{"group":"nul","topic":"txns","partition":0,"offset":3,"metadata":"\\u0000o\\u0000\\u0000ld"}'
migrate 0 -g nul --report "$dir/nul" --execute
metadata 'after the move' '"new\u0000"'
undo 0 nul --execute
metadata 'after the undo' '"\u0000o\u0000\u0000ld"'

# A topic that no group reads may be named, but not one that does not exist.
migrate 0 -g c -t txns -t trimmed --map-topic trimmed=other
same 'no word of an unread topic' 0 "$(grep -c trimmed "$dir/err")"
migrate 1 -g c -t txns -t trimed
migrate 1 -g c -t trimmed

# An undo names the offsets that the report does not have, but not old ones of other topics.
import from 'd,txns,0,57\n'
import to 'd,own,0,9\n'
migrate 0 -g d --report "$dir/d" --execute
undo 0 d
same 'no word of an old offset' 0 "$(grep -c own "$dir/err")"
import to 'd,txns,1,40\n'
undo 0 d --execute
said 'group d keeps its offsets of txns:1,'
PATH=$(dirname "$KRC"):$PATH sh -c "$(sed -n 's/.*remove them with //p' "$dir/err")" >"$dir/out"
same 'after the suggested command' own,0,9 "$("$KRC" offsets export --store "$dir/to.db" -g d)"
