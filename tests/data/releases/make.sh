#!/bin/sh
# Lets a release write offset stores, archives and half-finished replays, and packs them into
# tests/data/releases/COMMIT.tar.gz.  See README.md.
#
#     sh tests/data/releases/make.sh COMMIT [ITS-KRC]
set -eu
commit=$1
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
LOGS=tests/data/fixtures/kafka-4.3.1
SHIM=build/release/tests/fault/shim.so
. tests/fault/common
. tests/data/releases/common

make -s $CLUSTER $SHIM
krc=${2:-$dir/source/build/release/krc}
if [ $# = 1 ]; then
    mkdir "$dir/source"
    git archive "$commit" | tar -x -C "$dir/source"
    make -s -C "$dir/source"
fi

# kill_when NAME KIND SQL ARGUMENTS...: kills a replay at its first call of a kind (tests/fault/shim)
# after which the query of its store is true
kill_when() {
    to=$dir/data/$1 kind=$2 sql=$3 target=$(target "$1" "$dir/data/$1")
    shift 3
    for call in $(seq 200); do
        rm -rf "$to" "$dir/copy" && mkdir -p "$to"
        [ -z "${address:-}" ] || tell "begin classic $NO_OFFSETS"
        KRC_FAULT=kill:$call:$kind KRC_FAULT_BELOW=$to LD_PRELOAD=$SHIM \
            "$krc" replay -q --to "$target" "$@" </dev/null 2>/dev/null && break
        cp -r "$to" "$dir/copy" # reading a store would repair it
        [ "$(sqlite3 "$dir/copy/krc.db" "$sql" 2>/dev/null)" != 1 ] || return 0
    done
    echo "$to was not killed in time" >&2
    exit 1
}

echo "$REPLAYS" | while read -r name flags; do
    has "$commit" "$name" || continue
    kill_when "$name" flush 'SELECT sum(offset) > 130 FROM offsets' $FOLDER $flags
done

"$krc" read -q -d $LOGS -t txns -g billing --store "$dir/data/offsets.db" -c 50 >/dev/null

# A member with a pending commit that the group has not got, and one with a commit that it has.
start_cluster
for pair in pending-lost:send pending-taken:receive; do
    name=${pair%:*} found=
    while [ "$found" != "$name" ]; do # the number of calls varies
        kill_when "$name" "${pair#*:}" 'SELECT count(*) > 0 FROM pending' -b "$address" $MEMBER
        tell expire
        [ "$offsets" = "$NO_OFFSETS" ] && found=pending-lost || found=pending-taken
    done
    echo "$offsets" >"$dir/data/$name.group"
done

if has "$commit" finished; then
    echo "$REPLAYS" | while read -r name flags; do
        mkdir -p "$dir/data/finished/$name"
        "$krc" replay -q --to "$(target "$name" "$dir/data/finished/$name")" $FOLDER $flags ||
            [ "$name:$?" = raw:3 ] # some values contain the delimiter
    done
    tell "begin classic $SAVED_OFFSETS"
    "$krc" replay -q -b "$address" -t t --to "$dir/data/backup" --format segment --with-groups
    "$krc" replay -q -b "$address" -t t --to "$dir/data/backup-lines" --compress zstd
    "$krc" restore -q -b "$address" -d "$dir/data/backup" --map-topic t=new --execute \
        --store "$dir/data/progress.db"
    tell expire
    echo "$offsets" | cut -d '|' -f 2 >"$dir/data/restored"
fi

if has "$commit" version3; then
    for until in 60 100; do
        "$krc" replay -q --to "$dir/data/pruned" $FOLDER $PRUNED --until $until
    done
    before=$("$krc" files -J "$dir/data/pruned" | jq -s '.[2].maxTimestamp')
    "$krc" prune -q "$dir/data/pruned" --before "@$before" --not-compacted --execute >/dev/null
    "$krc" read -q -d "$dir/data/pruned" -f '%p %o\n' | sort >"$dir/data/pruned.offsets"
    "$krc" replay -q --to "$dir/data/apart" --store "$dir/data/apart.db" $FOLDER --format segment --until 100
    "$krc" points -J "$dir/data/backup" >"$dir/data/points"
    "$krc" offsets migrate --store "$dir/data/offsets.db" --to-store "$dir/data/migrated.db" $MIGRATION \
        --report "$dir/data/report" --execute >/dev/null
fi

if has "$commit" backup; then
    tell "begin classic $SAVED_OFFSETS"
    for name in compressed repaired; do
        "$krc" backup -q -b "$address" -t t --to "$dir/data/$name"
    done
    find "$dir/data/repaired" -path '*t-0/*.log*' | sort | head -n 1 | xargs rm
    "$krc" repair -q "$dir/data/repaired" -b "$address" --execute
fi

if has "$commit" checked; then
    sqlite3 "$dir/data/app.db" 'CREATE TABLE saved (x)'
    "$krc" offsets export --store "$dir/data/offsets.db" -g billing |
        "$krc" offsets import -g billing --store "$dir/data/app.db" --add-tables >/dev/null
fi

find "$dir/data" -name '*-shm' -delete
tar -C "$dir/data" --sort=name --owner=0 --group=0 --numeric-owner --mtime=@0 -c . |
    gzip -9n >"tests/data/releases/$commit.tar.gz"
