#!/bin/sh
# Continues the offset stores and half-finished replays that releases wrote: tests/data/releases/README.md.

me=tests/cli/releases.sh
. tests/cli/common
. tests/fault/common
. tests/data/releases/common

# contents NAME FOLDER: names and contents of the files; compressed ones may have other frames
contents() {
    case $1 in
    sqlite) sqlite3 "$2/krc.db" '.mode quote' 'SELECT * FROM records ORDER BY partition, offset' ;;
    gzip) cat "$2"/*.gz | gzip -dc ;;
    zstd) cat "$2"/*.zst | zstd -qdc ;;
    pending*) cat "$2"/*.jsonl ;;
    *) (cd "$2" && find . -type f ! -name 'krc.*' | sort | xargs cksum) ;;
    esac | cksum
}

upgrades() {
    grep -c 'upgraded the offset store .* from version 1 to 2' "$dir/err"
}

# continued WHAT NAME FOLDER UPGRADES FLAGS...
continued() {
    what=$1 name=$2 to=$3 upgrades=$4
    shift 4
    whole=$(contents "$name" "$dir/whole/$name")
    run 0 replay -q --to "$(target "$name" "$to")" --account json "$@"
    same "$what: the records" "$whole" "$(contents "$name" "$to")"
    same "$what: the account" "$(cat "$dir/whole/$name.account")" "$(tail -n 1 "$dir/err")"
    same "$what: notes of an upgrade" "$upgrades" "$(upgrades)"
}

# uninterrupted NAME FLAGS...
uninterrupted() {
    name=$1
    shift
    mkdir -p "$dir/whole/$name"
    run 0 replay --to "$(target "$name" "$dir/whole/$name")" --account json "$@"
    tail -n 1 "$dir/err" >"$dir/whole/$name.account"
}

echo "$REPLAYS" >"$dir/replays"
while read -r name flags; do
    uninterrupted "$name" $FOLDER $flags
done <"$dir/replays"
start_cluster
tell "begin classic $NO_OFFSETS"
uninterrupted pending -b "$address" $MEMBER
"$KRC" read -q -d "$LOGS" -t txns -J | tail -n +51 >"$dir/rest"

for archive in tests/data/releases/*.tar.gz; do
    release=$(basename "$archive" .tar.gz)
    data=$dir/$release
    mkdir "$data" && tar -xzf "$archive" -C "$data"
    old=$(sqlite3 "$data/offsets.db" 'SELECT user_version = 1 FROM pragma_user_version')

    run 1 replay --to "$data/jsonl" $FOLDER --rotate 1h
    same "$release, a refused replay" "1 $old" "$(grep -c 'was started with' "$dir/err") $(
        sqlite3 "$data/jsonl/krc.db" 'SELECT user_version = 1 FROM pragma_user_version')"

    while read -r name flags; do
        [ "$release $name" = '6145e273 bytes' ] ||
            continued "$release, $name" "$name" "$data/$name" "$old" $FOLDER $flags
    done <"$dir/replays"

    for name in pending-lost pending-taken; do
        tell "begin classic $(cat "$data/$name.group")"
        continued "$release, $name" pending "$data/$name" "$old" -b "$address" $MEMBER
    done

    # looking at a store does not upgrade it; each command that writes does, once
    store="--store $data/copy.db -g billing"
    for command in "offsets reset -t txns:0 --to-offset 0 --execute" "offsets delete --execute" \
        "read -q -d $LOGS -t txns -J"; do
        cp "$data/offsets.db" "$data/copy.db"
        run 0 offsets list $store
        same "$release, offsets list" 0 "$(upgrades)"
        run 0 $command $store
        same "$release, $command: notes of an upgrade" "$old" "$(upgrades)"
    done
    same "$release, the rest of the records" "$(cksum <"$dir/rest")" "$(cksum <"$dir/out")"
    run 0 read -d "$LOGS" -t txns $store
    same "$release, read again" '0 0' "$(upgrades) $(wc -l <"$dir/out")"
done
