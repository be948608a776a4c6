#!/bin/sh
# Continues and restores the stores, archives and half-finished replays that releases wrote: tests/data/releases/README.md.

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
    parquet) # without the writer's version, its length, and the footer's length
        find "$2" -type f ! -name 'krc.*' | sort | xargs head -qc -8 | LC_ALL=C sed 's/.krc version [0-9.]*//' ;;
    pending*) cat "$2"/*.jsonl ;;
    *) (cd "$2" && find . -type f ! -name 'krc.*' | sort | xargs cksum) ;;
    esac | cksum
}

upgrades() {
    grep -c 'upgraded the offset store .* from version [12] to [23]' "$dir/err"
}

# status_of FOLDER: some values contain the delimiter of the raw format, unless all are already written
status_of() {
    case $1 in */finished/raw) echo 0 ;; */raw) echo 3 ;; *) echo 0 ;; esac
}

# continued WHAT NAME FOLDER UPGRADES FLAGS...
continued() {
    what=$1 name=$2 to=$3 upgrades=$4
    shift 4
    [ "$name" = sqlite ] || has "$release" version3 || upgrades=1 # only archives have a version 3
    whole=$(contents "$name" "$dir/whole/$name")
    run "$(status_of "$to")" replay -q --to "$(target "$name" "$to")" --account json "$@"
    same "$what: the records" "$whole" "$(contents "$name" "$to")"
    same "$what: the account" "$(cat "$dir/whole/$name.account")" "$(tail -n 1 "$dir/err")"
    # Releases read it from the main file's header.
    same "$what: the version" "$([ "$name" = sqlite ] && echo 2 || echo 3)" \
        "$(od -An -j63 -N1 -tu1 "$to/krc.db" | tr -d ' ')"
    same "$what: notes of an upgrade" "$upgrades" "$(upgrades)"
}

# uninterrupted NAME FLAGS...
uninterrupted() {
    name=$1
    shift
    mkdir -p "$dir/whole/$name"
    run "$(status_of "$dir/whole/$name")" replay --to "$(target "$name" "$dir/whole/$name")" --account json "$@"
    tail -n 1 "$dir/err" >"$dir/whole/$name.account"
}

# restored STATUS FLAGS...: sets $restored to the new topic's settings, records, and those left for the group
restored() {
    wanted_status=$1
    shift
    run "$wanted_status" restore -b "$address" --map-topic t=new --execute "$@"
    tell expire
    restored=$(echo "$offsets" | cut -d '|' -f 2)
}

# same_as_restored WHAT: the order of the settings means nothing
same_as_restored() {
    same "$1" "$(tr , '\n' <"$data/restored" | sort)" "$(echo "$restored" | tr , '\n' | sort)"
}

# The archives of $release in $data.
finished() {
    run 0 read -q -d "$data/finished/segment" -J
    same "$release, reading segments" "$("$KRC" read -q -d "$LOGS" -t txns -J | cksum)" "$(cksum <"$dir/out")"
    run 0 verify -d "$data/finished/segment"
    while read -r name flags; do
        if [ "$name" != sqlite ]; then
            run 0 files -J "$data/finished/$name"
            same "$release, records in the files of $name" 228 "$(jq -s 'map(.records) | add' "$dir/out")"
        fi
        continued "$release, finished $name" "$name" "$data/finished/$name" 0 $FOLDER $flags
    done <"$dir/replays"

    tell "begin classic $NO_OFFSETS"
    restored 0 --jsonl "$data/backup-lines"
    same "$release, restored lines" "$(sed 's/.*,//' "$data/restored" | cut -d ';' -f 1,3)" \
        "$(echo "${restored##*,}" | cut -d ';' -f 1,3)"
    tell "begin classic $NO_OFFSETS"
    has "$release" version3 && doubt='' || doubt='no restore point'
    for progress in "" "--store $data/progress.db"; do
        restored 0 -d "$data/backup" $progress # without a point, it warns that nothing proves its transactions whole
        same "$release, the only doubt" "$doubt" \
            "$(grep -v -e '^krc: restored' -e 'need krc offsets translate' "$dir/err" | sed 's/.*\(no restore point\).*/\1/')"
        same_as_restored "$release, restored backup $progress"
    done
    tell "begin classic $NO_OFFSETS"
    run 0 offsets import -b "$address" "$data/backup/krc-topics/t.json"
    tell expire
    same "$release, imported groups" "$SAVED_OFFSETS" "$offsets"
    run 0 replay -b "$address" -t t --to "$data/backup" --format segment --with-groups
    restored 0 -d "$data/backup"
    same_as_restored "$release, continued backup"
}

# all_offsets FLAGS...
all_offsets() {
    { "$KRC" read -q -f '%p %o\n' "$@" || echo "status $?"; } | sort
}

# Its restore point, checksums, records of expiry and report of a migration.
version3() {
    run 0 points -J "$data/backup"
    same "$release, its point" "$(jq -c '[.id, .consistent]' "$data/points")" "$(jq -c '[.id, .consistent]' "$dir/out")"
    tell "begin classic $NO_OFFSETS"
    restored 0 -d "$data/backup" --point latest
    same_as_restored "$release, restored point"
    run 0 verify -d "$data/backup"
    cp -r "$data/backup" "$data/edited" && sed -i 's/"five"/"nine"/' "$data/edited/krc-topics/t.json"
    run 1 verify -d "$data/edited"
    same "$release, edited groups" 1 "$(grep -c 't.json: the checksum is wrong' "$dir/out")"

    sort -k 2n "$data/pruned.offsets" | while read -r partition offset; do
        [ -e "$dir/kept-$partition" ] || all_offsets -d "$LOGS" -t "txns:$partition" -o "$offset" >"$dir/kept-$partition"
    done
    same "$release, pruned" "$(cat "$data/pruned.offsets")" "$(all_offsets -d "$data/pruned")"
    run 0 replay -q --to "$data/pruned" $FOLDER $PRUNED
    run 0 verify -d "$data/pruned"
    same "$release, pruned and continued" "$(sort "$dir"/kept-* && rm "$dir"/kept-*)" \
        "$(all_offsets -d "$data/pruned")"

    run 0 replay -q --to "$data/apart" --store "$data/apart.db" $FOLDER --format segment
    same "$release, with a store apart" "$(all_offsets -d "$LOGS" -t txns)" \
        "$(all_offsets -d "$data/apart" -X "archive.store.file=$data/apart.db")"

    sed -i "s#[^\"]*/migrated.db#$data/migrated.db#" "$data/report" # it names its target
    run 0 offsets migrate --store "$data/offsets.db" --to-store "$data/migrated.db" $MIGRATION \
        --report "$data/report" --execute
    same "$release, its report" 1 "$(grep -c 'an earlier run has committed it' "$dir/out")"
}

# The tables that it has added to an application's database, with CHECK instead of STRICT.
checked() {
    run 0 offsets reset --store "$data/app.db" -g billing -t txns:0 --shift-by 1 --execute
    same "$release, tables with CHECK" \
        "$(sqlite3 "$data/offsets.db" 'SELECT offset + 1, 1 FROM offsets WHERE partition = 0')" \
        "$(sqlite3 "$data/app.db" "SELECT offset, sql LIKE '%typeof%' FROM krc_offsets, sqlite_schema
                                   WHERE partition = 0 AND name = 'krc_offsets'")"
}

# Its compressed segments, and its records of runs and repairs.
backups() {
    for name in compressed repaired; do
        for state in 'as it was' continued; do
            run 0 verify -d "$data/$name"
            run 0 status "$data/$name"
            tell "begin classic $NO_OFFSETS"
            restored 0 -d "$data/$name"
            same_as_restored "$release, $name, $state"
            tell "begin classic $SAVED_OFFSETS"
            run 0 backup -b "$address" -t t --to "$data/$name"
        done
    done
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
        ! has "$release" "$name" ||
            continued "$release, $name" "$name" "$data/$name" "$old" $FOLDER $flags
    done <"$dir/replays"

    for name in pending-lost pending-taken; do
        tell "begin classic $(cat "$data/$name.group")"
        continued "$release, $name" pending "$data/$name" "$old" -b "$address" $MEMBER
    done

    ! has "$release" version3 || version3
    ! has "$release" finished || finished
    ! has "$release" backup || backups
    ! has "$release" checked || checked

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
