#!/bin/sh
# --metrics-file, --metrics-listen and --log-format json.

me=tests/cli/metrics.sh
. tests/cli/common
mkdir "$dir/metrics"
file=$dir/metrics/m.prom

# value NAME: the sum of its samples
value() {
    awk -F '[{ ]' -v name="krc_$1" '$1 == name { sum += $NF } END { print sum }' "$file"
}

# agrees STATUS ARGUMENTS...: the metrics of each partition are those of its account
agrees() {
    run "$@" -d "$LOGS" --account json --metrics-file "$file"
    tail -n 1 "$dir/err" | jq -r '.partitions[] | . as $p |
        "{reader=\"m\",topic=\"\(.topic)\",partition=\"\(.partition)\"}" as $labels |
        "position\($labels) \(.to)", "lag_offsets\($labels) 0",
        (("delivered", "aborted", "control", "absent", "lost", "skipped") |
            "\(.)_offsets_total\($labels) \($p[.])") | "krc_partition_" + .' >"$dir/wanted"
    same "metrics of $*" "$(sort "$dir/wanted")" \
        "$(grep -E '^krc.*(position|lag_offsets|offsets_total)' "$file" | sort)"
}

# ---- The file

agrees 0 read -t txns --tail 20
same 'no loss' '' "$(value partition_loss_timestamp_seconds)"
agrees 3 read -o 0
same 'undecided' 63 "$(value partition_undecided_offsets)"
same 'no age after the end' '' "$(value partition_undecided_age_seconds)"
same 'resets' 2 "$(value partition_resets_total)"
same 'times of losses' 2 "$(grep -c '^krc_partition_loss' "$file")"
same 'a loss is not an error' 0 "$(value errors_total)"
agrees 0 read -t txns --isolation-level read_uncommitted --store "$dir/store"
same 'read bytes' "$(cat "$LOGS"/txns-[01]/*.log | wc -c)" "$(value partition_read_bytes_total)"
same 'committed' 401 "$(value partition_committed_offset)"
agrees 3 replay --to "sqlite:$dir/table"
agrees 3 replay -o 0 --to "$dir/to" --jobs 3 --rotate 64KiB
same 'written' "$(cat "$dir"/to/*.jsonl | wc -c)" "$(value sink_written_bytes_total)"
same 'all is committed' "$(value sink_written_bytes_total) 0" \
    "$(value sink_committed_bytes_total) $(value sink_uncommitted_bytes)"

mkdir -p $(seq -f "$dir/many/t-%g" 100)
touch $(seq -f "$dir/many/t-%g/00000000000000000000.log" 100)
run 0 read -d "$dir/many" --metrics-file "$file"
same 'a long text is whole' 100 "$(grep -c '^krc_partition_resets_total' "$file")"

cp -r "$LOGS/codec-none-0" "$dir/bad-0"
damage "$dir/bad-0/00000000000000000000.log" 100
run 3 read -d "$dir/bad-0" --skip-corrupt --metrics-file "$file" --account json
same 'skipped' "$(account bad 0 | cut -d ' ' -f 8) 1" \
    "$(value partition_skipped_offsets_total) $(grep -c '^krc_partition_loss' "$file")"
cp -r "$dir/bad-0" "$dir/bad-1"
for command in read "replay --to $dir/bad"; do
    run 1 $command -d "$dir/bad-0" -d "$dir/bad-1" --metrics-file "$file"
    same "errors of $command" 2 "$(value errors_total)"
done
ln "$file" "$dir/former"
run 1 read -d "$dir/none" --metrics-file "$file"
same 'an error before reading' 1 "$(value errors_total)"
same 'the file is replaced, not overwritten' 2 "$(file=$dir/former value errors_total)"
same 'nothing else stays' m.prom "$(ls -A "$dir/metrics")"

ln -s former "$dir/link"
expect 1 '' 'krc: cannot write metrics to "DIR/link": not a regular file' \
    read -d "$LOGS" --metrics-file "$dir/link"
expect 1 '' 'krc: cannot write metrics to "DIR/no/m": No such file or directory' \
    read -d "$LOGS" --metrics-file "$dir/no/m"

# ---- The server

for address in 9464 :9464 '[]:1' host: host:65536; do
    expect 2 '' "krc: --metrics-listen \"$address\": use HOST:PORT, such as 127.0.0.1:9464$more" \
        read -d "$LOGS" --metrics-listen "$address"
done
KRC=$KRC LOGS=$LOGS build/test-tools/bin/python -B tests/cli/metrics/scrape.py 2>"$dir/err"
scraped=$?
same "tests/cli/metrics/scrape.py: $(cat "$dir/err")" 0 $scraped

# ---- Messages

# logs STATUS FILTER EXPECTED ARGUMENTS...: each line on stderr is JSON
logs() {
    status=$1 filter=$2 expected=$3
    shift 3
    run "$status" "$@" --log-format json
    same "messages of $*" "$expected" "$(jq -Rc "fromjson | $filter" "$dir/err" 2>&1)"
}

for command in read "replay --to $dir/logged"; do
    logs 3 '[.level, .event, .topic, .partition, .from, .to, .lost]' \
        '["warn","reset","trimmed",0,0,52,null]
["debug","caught up","trimmed",0,90,90,null]
["info","account","trimmed",0,0,90,52]' $command -d "$LOGS" -t trimmed -o 0 --log-level debug
done
logs 1 '[.level, .code, .topic, .offset]' '["error","KRC_E_CORRUPT","bad",0]' \
    read -q -d "$dir/bad-0"
logs 2 '.time | test("^[-0-9]{10}T[:.0-9]{12}Z$")' true read --unknown
logs 1 .level '"error"' read -d "$(printf 'a"\\\n\377')"
logs 0 .level '"info"' verify -q -d "$LOGS" -t trimmed --batches
logs 1 '[.level, .code]' '["error","KRC_E_NOT_FOUND"]' offsets lag -d "$dir/none"
for action in list export import reset at delete groups migrate; do
    logs 2 '.message | contains("log-format")' false offsets $action
done
