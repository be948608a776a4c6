#!/bin/sh
# krc files, and finished files that are shipped between the runs of a replay.

me=tests/cli/files.sh
. tests/cli/common

ship() {
    run 0 files "$dir/to" --finished
    while read -r path; do
        same "$path is shipped once" '' "$(ls "$dir/cold/${path#"$dir"/to/}" 2>/dev/null)"
        install -D "$path" "$dir/cold/${path#"$dir"/to/}" && rm "$path"
    done <"$dir/out"
    find "$dir/to" -type d -empty -delete
}

ships() {
    rm -rf "$dir/to" "$dir/kept" "$dir/cold"
    for until in 40 41 100 160 hwm; do
        for to in to kept; do
            run 0 replay -d "$LOGS" -t txns --to "$dir/$to" --rotate 2KiB --until $until "$@"
        done
        ship
    done
    run 3 files "$dir/to" -J
    same "$*: what is missing" "$(find "$dir/cold" -type f | wc -l)" "$(grep -c missing "$dir/out")"
    cp -r "$dir/cold/." "$dir/to"
    same "$*: the files together" '' "$(diff -r -x 'krc.*' "$dir/to" "$dir/kept")"
    run 0 files "$dir/to/" -J
    same "$*: the records" 228 "$(jq -s 'map(.records) | add' "$dir/out")"
    same "$*: the names and sizes" \
        "$(find "$dir/to" -type f -path '*txns*' -printf '%p %s\n' | sort)" \
        "$(jq -r '"\(.path) \(.bytes)"' "$dir/out" | sort)"
}

ships --format raw -D '<end>' --compress zstd
ships --format parquet
ships --format raw -D '<end>' --partition-by day --compress gzip
ships --partition-by hour
ships
same 'the offsets' "$(for file in "$dir"/to/*.jsonl; do jq -sc 'map(.offset) | [min, max]' "$file"; done)" \
    "$(jq -c '[.firstOffset, .lastOffset]' "$dir/out")"
run 0 files "$dir/to" -t txns:1 -J
same 'a selection' 1 "$(jq .partition "$dir/out" | uniq)"

# ---- an archive that lacks a segment is not taken for complete
ships --format segment
run 0 read -d "$dir/to"
rm "$("$KRC" files "$dir/to" --finished | sed -n 2p)"
run 3 read -d "$dir/to"
same 'the message' 1 "$(grep -c "offsets .* are lost, because .*txns-0/.*log is missing" "$dir/err")"
run 3 verify -d "$dir/to"
run 3 read -d "$dir/to/txns-0/"
run 0 read -d "$dir/to/txns-1"
run 0 read -d "$dir/to" -t txns:1

# ---- an archive is a source; tests/s3/test_sources.py has all commands and places
"$KRC" read -q -d "$LOGS" -t txns -t compacted -t txns-segments -J -o 20 >"$dir/want"
for flags in '--format segment' '--compress gzip' '--partition-by day --encoding base64'; do
    rm -rf "$dir/source"
    # shellcheck disable=SC2086
    run 0 replay -d "$LOGS" -t txns -t compacted -t txns-segments --to "$dir/source" --rotate 8KiB $flags
    run 0 read -d "$dir/source" -J -o 20
    same "$flags: the records" "$(cksum <"$dir/want")" "$(cksum <"$dir/out")"
    run 0 verify -d "$dir/source"
    path=$("$KRC" files "$dir/source" --finished | sed -n 2p)
    damage "$path" 12 # in a segment, no batch's CRC covers that
    for command in read verify; do
        run 1 $command -d "$dir/source"
        same "$flags: $command names the file" 1 "$(cat "$dir/out" "$dir/err" | grep -acF "$path is corrupt")"
    done
done

# ---- a file that is not finished; one that is committed, but not published
run 0 replay -d "$LOGS" -t txns --to "$dir/one" --store "$dir/one.db"
expect 0 '' '' files "$dir/one" --store "$dir/one.db" --finished
expect 0 '' '' files "$dir/one" --store "$dir/one.db" -q
truncate -s 1 "$dir/one/txns-1.jsonl"
expect 3 '' 'krc: DIR/one lacks 1 of its 2 committed files: txns-1.jsonl is too short' \
    files "$dir/one" --store "$dir/one.db" --finished
run 0 replay -d "$LOGS" -t txns:0 --to "$dir/days" --partition-by day -c 1
path=$("$KRC" files "$dir/days" --finished)
mv "$path" "$dir/days/${path##*/}.tmp"
expect 0 '' '' files "$dir/days" --finished
run 0 replay -d "$LOGS" -t txns:0 --to "$dir/days" --partition-by day -c 1
same 'the next run publishes it' "$path" "$(find "$dir/days" -name 'txns-*')"

# ---- the store of a release has no list, and gets one
for format in jsonl segment; do
    run 0 replay -d "$LOGS" -t txns --to "$dir/$format" --format $format --rotate 2KiB --until 100
    listed=$("$KRC" files "$dir/$format" -J | jq -c '[.path, .bytes]')
    sqlite3 "$dir/$format/krc.db" 'DROP TABLE files; DROP TABLE pending_files' \
        'DROP TABLE file_schemas; DROP TABLE causes; DROP TABLE losses; PRAGMA user_version = 2'
    for notes in 1 0; do
        run 0 files "$dir/$format" -J
        same "$format, with $notes notes" "$listed $notes" \
            "$(jq -c '[.path, .bytes]' "$dir/out") $(grep -c 'kept no list' "$dir/err")"
        run 0 replay -d "$LOGS" -t txns --to "$dir/$format" --format $format --rotate 2KiB --until 100
    done
done

# ---- errors
run 1 replay -d "$LOGS" -t txns:0 --to "$dir/days" --partition-by hour
for flags in '--format segment --partition-by day' '--compress lz4' '--partition-by week'; do
    # shellcheck disable=SC2086
    run 2 replay -d "$LOGS" --to "$dir/never" $flags
done
run 2 replay -d "$LOGS" --to "sqlite:$dir/never" --partition-by day
run 2 replay -d "$LOGS" -t txns --to s3a://lake/a
same 'another scheme' 1 "$(grep -c 'for a bucket, use --to s3://' "$dir/err")"
run 2 files
run 1 files "$dir/one"
run 1 files "$dir/days" -t tnxs
sqlite3 "$dir/days/krc.db" "UPDATE files SET name = '../one.db'"
run 1 files "$dir/days" --finished
same 'no name leads outside' '' "$(cat "$dir/out")"
