#!/bin/sh
# krc restore: what it refuses before it connects to a cluster.
# shellcheck disable=SC2034,SC2154
me=tests/cli/restore.sh
# shellcheck source=/dev/null
. tests/cli/common

# A port of our own, which accepts no connection.
mkfifo "$dir/port"
python3 -c 'import socket, time
s = socket.socket()
s.bind(("127.0.0.1", 0))
print(s.getsockname()[1], flush=True)
time.sleep(600)' >"$dir/port" &
on_exit="kill $!"
read -r port <"$dir/port"

# refused STATUS TEXT ARGUMENTS...
refused() {
    wanted=$1 text=$2
    shift 2
    run "$wanted" restore --to-bootstrap-server "127.0.0.1:$port" --execute "$@"
    same "errors of $*" "$text" "$(grep -oF -- "$text" "$dir/err" || cat "$dir/err")"
}

refused 2 "one kind of backup"
refused 2 "one kind of backup" -d "$LOGS" --jsonl -
refused 2 "-o takes" -d "$LOGS" -o -5
refused 2 "need -d" --jsonl - --skip-corrupt
refused 1 "has no records" --jsonl -
refused 1 'no topic "txn"' -d "$LOGS" -t txn -t txns
refused 1 'no partition txns-2' -d "$LOGS" -t txns:0,2
refused 1 'no partition txns-7' -d "$LOGS" -t txns -p 7
refused 1 "no such topic" -d "$LOGS" --map-topic txn=new
refused 1 "would both be" -d "$LOGS" --map-topic txns=trimmed
refused 1 "only its brokers" -d "$LOGS" -t __consumer_offsets
run 2 restore -d "$LOGS"
run 2 replay -d "$LOGS" --to "$dir/to" --format segment --with-groups
refused 2 "use latest, an id" -d "$LOGS" --point newest
refused 2 "use latest, an id" -d "$LOGS" --point @noon
refused 2 "excludes -o and --until" -d "$LOGS" --point 1 --until 5
refused 1 "no such restore point" -d "$LOGS" --point @2030-01-01
refused 1 'no partition txns-7' -d "$LOGS" -t txns -p 7
refused 2 "--history" -d "$LOGS" --history 0
refused 1 "no selected partition has that history" -d "$LOGS" --history 2

# An application's properties must not empty a backup in silence.
for policy in latest LARGEST by_duration:PT1S; do
    echo "auto.offset.reset=$policy" >"$dir/app"
    run 2 replay -X "$(cat "$dir/app")" -b "127.0.0.1:$port" -t t --to "$dir/to" --format segment --with-groups
    said 'would leave existing records out of the backup'
    rm -rf "$dir/all"
    run 0 replay -q -F "$dir/app" -d "$LOGS" -t trimmed --to "$dir/all" --format segment
    same "records despite $policy" 38 "$("$KRC" read -q -d "$dir/all" -J | wc -l)"
done

run 0 points "$dir/all" -J
same 'no points' 1 "$(grep -c 'has no restore points' "$dir/err")"
run 1 points "$dir/all" -t mistyped
run 1 points "$LOGS"
run 2 points "$dir/all" -t trimmed:0
mkdir -p "$dir/all/_krc/points/9999" && echo '{}' >"$dir/all/_krc/points/9999/999999994.json"
run 3 points "$dir/all"
refused 1 "999999994.json: the checksum is wrong" -d "$dir/all" --point latest

mkdir "$dir/all/krc-topics"
run 1 offsets list -d "$dir/all"
same 'where the groups are' 1 "$(grep -c 'krc-topics, and krc restore commits them' "$dir/err")"

damaged_logs
refused 1 "of $dir/corrupt/txns-0/00000000000000000000.log" -d "$dir/corrupt"

for flags in --format=raw --format=parquet --decode=string --isolation-level=read_uncommitted; do
    case $flags in *=raw | *=string) wanted=3 ;; *) wanted=0 ;; esac # some values are binary
    run $wanted replay -d "$LOGS" -t txns --to "$dir/$flags" "$flags"
    refused 1 "was written with ${flags%=*}" --jsonl "$dir/$flags"
done
refused 1 "was written with --decode" --jsonl "$dir/--decode=string/txns-0.jsonl"
refused 1 "was written with --format parquet" -d "$dir/--format=parquet"

run 0 replay -d "$LOGS" -t txns --to "$dir/text"
refused 1 "not written in base64: leave out --encoding base64" --jsonl "$dir/text" --encoding base64

mkdir "$dir/dumps" && echo '{"topic":"t"}' >"$dir/dumps/t.json"
refused 1 'dumps/t.json, line 1: "partition" is missing' --jsonl "$dir/dumps"
refused 1 'dumps/t.json, line 1: "partition" is missing' --jsonl "$dir/text" --jsonl "$dir/dumps"
: >"$dir/dumps/t.jsonl"
refused 1 'dumps/t.json is left out' --jsonl "$dir/dumps"
echo '{"topic":"t","partition":0,' >"$dir/dumps/u.json"
refused 1 'dumps/u.json, line 1' --jsonl "$dir/dumps"

refused 1 "has segments: name it with -d" --jsonl "$dir/all"

for codec in gzip zstd; do
    run 0 replay -d "$LOGS" -t txns:0 --to "$dir/$codec" --compress $codec
    refused 1 "no selected partition has that history" -d "$dir/$codec" --history 2
    head -c 3000 "$dir/$codec"/txns-0.* >"$dir/cut"
    refused 1 "is truncated" --jsonl "$dir/cut"
done

while IFS='|' read -r line message; do
    printf '{"topic":"t","partition":0,"offset":5,"value":""}\n\n{"topic":"t",%s\n' "$line" >"$dir/lines"
    refused 1 "$dir/lines, line 3: $message" --jsonl "$dir/lines"
done <<'END'
"partition":0,"value":"cut|not valid JSON at column 40
"value":""}|"partition" is missing
"partition":0,"body":"x"}|the record has neither
"partition":0,"offset":6,"timestamp":1}|the record has neither
"value_size":1,"timestamp":1,"partition":0,"offset":6}|the record has neither
"value":"\ufffd","timestamp":1,"partition":0,"offset":6}|rpk has written
"partition":0,"payload":"x","timestamp":1}|use "timestamp" with "value"
"partition":0,"payload":"x","value_schema_id":1}|"value_schema_id" shows
"partition":0,"payload":null,"payload_error":"x"}|"payload_error" shows
"partition":0,"payload":"x","headers":["h"]}|"headers" must have names and values
"partition":0,"value":{"id":1}}|"value" shows that the record was decoded
"partition":0,"value":"x","valueSchemaId":1}|"valueSchemaId" shows
"partition":0,"valueBase64":"x"}|"valueBase64" is not valid base64
"partition":0,"value":"","timestamp":1.5}|"timestamp" is not an integer
"partition":0,"value":"","headers":{}}|"headers" is not an array
"partition":0,"value":"","headers":[{"value":""}]}|a header has no "key"
"partition":0,"value":"","offset":4}|offset 4 follows offset 5
END
