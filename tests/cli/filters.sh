#!/bin/sh
# --key, --header, --grep and --latest-per-key; jq makes the same selections.

me=tests/cli/filters.sh
. tests/cli/common
log="-d $LOGS -t txns:0"
# shellcheck disable=SC2086 # $log is a list of flags
with() {
    status=$1 command=$2
    shift 2
    run "$status" "$command" $log --account json "$@"
}
counts() {
    tail -n 1 "$dir/err" | jq -r '.partitions[] | "\(.delivered) \(.filtered)"'
}

with 0 read -J
cp "$dir/out" "$dir/all"
all=$(wc -l <"$dir/all")
same 'an account without filters' "$all null" "$(counts)"

# selects CONDITION FLAGS...: in a read, and in replays that are continued
selects() {
    wanted=$(jq "select($1) | .offset" "$dir/all")
    shift
    left_out=$((all - $(echo "$wanted" | grep -c .)))
    same "$* selects some" 1 $((left_out > 0 && left_out < all))
    with 0 read -f '%o\n' "$@"
    same "read $*" "$wanted $all $left_out" "$(cat "$dir/out") $(counts)"
    rm -rf "$dir"/to*
    for to in "$dir/to" "sqlite:$dir/to.db"; do
        with 0 replay --to "$to" "$@" --until 90
        with 0 replay --to "$to" "$@"
        same "the account of $to $*" "$all $left_out" "$(counts)"
    done
    same "replay $*" "$wanted" "$(jq .offset "$dir"/to/*.jsonl)"
    same "the table of $*" "$wanted" "$(sqlite3 "$dir/to.db" 'SELECT offset FROM records')"
}

header=$(jq -sc '[.[].headers[] | select(.value // "" | test("^[!-~]+$"))][0]' "$dir/all")
name=$(echo "$header" | jq -r .key) value=$(echo "$header" | jq -r .value)
selects '.key == "k31"' --key k31
selects "any(.headers[]; .key == \"$name\")" --header "$name"
selects "any(.headers[]; . == $header)" --header "$name=$value" --header "$name=other"
selects '.value // "" | contains("3s s,5v")' --grep '3s s,5v'
selects '.value // "" | contains("1p}hp") or contains("qbwqz")' --grep '1p}hp' --grep qbwqz
selects '.key == "k31" and (.value // "" | contains("sofcab"))' --key k31 --grep sofcab
selects '.key == "k31" or .key == "k3"' --key k31 --key 'a&b=%' --key k3
with 0 read --header "$name" --header other
same 'all names of headers must be there' '' "$(cat "$dir/out")"

# ---- a replay remembers its filters, in any order and spelling
with 0 replay --to "$dir/to" -X 'record.filter=key=k3&key=%6b31' --key k3 --key 'a&b=%'
with 1 replay --to "$dir/to"
same 'other filters' "krc: $dir/to was started with filter \"key=a%26b%3D%25&key=k3&key=k31\", \
and this run has \"none\": change --key, --header, --grep and --where, or use another target" \
    "$(grep 'was started' "$dir/err")"

# ---- -c counts what is selected
with 0 read --grep a -c 9 -J
cp "$dir/out" "$dir/nine"
for count in 1 4 9; do
    with 0 replay --to "$dir/limited" --grep a -c $count --partition-by day
    same "-c $count" "$(head -n $count "$dir/nine" | sort)" "$(sort "$dir"/limited/txns/*/*)"
done

# ---- the last record of each key
latest='map(select(.key // .keyBase64)) | group_by([.partition, .key, .keyBase64]) | map(last) |
    sort_by(.partition, .offset)[] | select(.value // .valueBase64)'
for topic in txns compacted; do
    log="-d $LOGS -t $topic"
    with 0 read -J
    jq -sc "$latest" "$dir/out" >"$dir/latest"
    with 0 read -J --latest-per-key
    same "the latest of $topic" "$(cat "$dir/latest")" "$(jq -c . "$dir/out")"
    same 'their account' "$(wc -l <"$dir/latest")" "$(counts | awk '{ n += $1 - $2 } END { print n }')"
done
log="-d $LOGS -t txns:0"
with 0 read -J --latest-per-key --header "$name" -c 3
same 'an older record that matches is not the latest' \
    "$(jq -sc "$latest | select(any(.headers[]; .key == \"$name\"))" "$dir/all" | head -n 3)" \
    "$(jq -c . "$dir/out")"
damaged_logs
run 1 read -d "$dir/corrupt" --latest-per-key
same 'without the end, nothing is the latest' '' "$(cat "$dir/out")"

# ---- wrong usage
expect 2 '' "krc: read: --latest-per-key needs an end: add -e or --until$more" \
    read -b 127.0.0.1:1 -t t --latest-per-key
with 2 read --latest-per-key --store "$dir/store"
with 2 replay --to "$dir/segments" --format segment --key k31
for filter in key 'value=1' 'key=%4' 'key=a&'; do
    with 2 read -X "record.filter=$filter"
    with 2 replay --to "$dir/never" -X "record.filter=$filter"
done
with 2 read --key k31 -X record.filter=key=k3
