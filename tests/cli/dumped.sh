#!/bin/sh
# A store that went through .dump is refused with a command that repairs it.

me=tests/cli/dumped.sh
. tests/cli/common

# repairs STORE ARGUMENTS...: the arguments make krc write to that store
repairs() {
    store=$1
    shift
    run 0 "$@"
    version=$(sqlite3 "$store" 'PRAGMA user_version')
    sqlite3 "$store" .dump >"$dir/dump"
    rm -f "$store" "$store-wal" "$store-shm"
    sqlite3 "$store" <"$dir/dump"
    before=$(cksum <"$store")
    run 1 offsets list --store "$store"
    same 'the cure in a listing' 1 "$(grep -c 'to repair it' "$dir/err")"
    run 1 "$@"
    same 'the refused file' "$before" "$(cksum <"$store")"
    sqlite3 "$store" "$(sed -n 's/.*sqlite3 FILE "\(.*\)".*/\1/p' "$dir/err")"
    same 'its version' "$version" "$(sqlite3 "$store" 'PRAGMA user_version')"
    run 0 "$@"
    same 'records that are read again' '' "$(cat "$dir/out")"
}

repairs "$dir/offsets.db" read -d "$LOGS" -t txns --store "$dir/offsets.db"
repairs "$dir/to/krc.db" replay -q -d "$LOGS" -t txns --to "$dir/to" --format parquet
