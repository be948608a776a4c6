#!/bin/sh
# krc prune, in a directory with a store and in one with journals.  tests/s3/ has buckets and kills.

me=tests/cli/prune.sh
. tests/cli/common

replay_until() {
    until=$1
    shift
    run 0 replay -d "$LOGS" -t txns:0 --to "$dir/to" --rotate 2KiB --until "$until" "$@"
}

prunes() {
    for until in 20 40 60 100 160; do
        replay_until $until "$@"
    done
    run 0 files "$dir/to" -J
    count=$(wc -l <"$dir/out")
    before=$(sed -n '4s/.*"maxTimestamp":\([0-9]*\).*/\1/p' "$dir/out")
    old=$(sed 's/.*"maxTimestamp"://' "$dir/out" | awk -F, -v before="$before" '$1 < before' | wc -l)
    first=$(sed -n "$((old + 1))"'s/.*"firstOffset":\([0-9]*\).*/\1/p' "$dir/out")
    same "$*: some files are old" 1 $((old > 0))
    run 0 prune "$dir/to" --before "@$before" --not-compacted
    same "$*: a plan deletes nothing" "$count" "$(find "$dir"/to/txns* -type f | wc -l)"
    run 0 prune "$dir/to" --before "@$before" --not-compacted --execute
    same "$*: files left" $((count - old)) "$(find "$dir"/to/txns* -type f | wc -l)"
    [ -d "$dir/to/_krc/commits" ] || same "$*: the rows of old files become one" $((count - old + 1)) \
        "$(sqlite3 "$dir/to/krc.db" 'SELECT count(*) FROM files')"
    replay_until hwm "$@"
    run 0 verify -d "$dir/to"
    for start in "beginning $first" "@$before @$before"; do
        run 0 read -d "$dir/to" -J -o "${start% *}"
        same "$*: from $start" "$("$KRC" read -d "$LOGS" -t txns:0 -Jq -o "${start#* }")" "$(cat "$dir/out")"
    done
    sed -i 's/"to":/&1/' "$dir"/to/_krc/expired/*/*
    run 1 read -d "$dir/to"
    same "$*: a damaged record is named" 1 "$(grep -c '_krc/expired/.*damaged' "$dir/err")"
    rm -r "$dir/to/_krc/expired"
    run 3 read -d "$dir/to"
    run 0 prune "$dir/to" --before "@$before" --missing-only --execute
    run 0 read -d "$dir/to"
    rm -r "$dir/to"
}

for format in jsonl segment; do
    prunes --format $format
    mkdir -p "$dir/to/_krc/commits"
    prunes --format $format -q
done
