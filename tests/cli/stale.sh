#!/bin/sh
# Manifests that are old, copied in part, or another archive's.  tests/s3/test_stale.py has those that need a cluster.
# shellcheck disable=SC2034,SC2154
me=tests/cli/stale.sh
# shellcheck source=/dev/null
. tests/cli/common

to=$dir/to

# grow UNTIL FLAGS...
grow() {
    until=$1
    shift
    run 0 replay -d "$LOGS" -t txns:0 --to "$to" --until "$until" "$@"
}

said() {
    same "$1" "$2" "$(cat "$dir/out" "$dir/err" | grep -aoF -- "$2" | head -n 1)"
}

# The checksums of the files of records, wherever they are.
sums() {
    find "$1" -type f -path '*txns*' -exec cksum {} + | cut -d ' ' -f 1,2 | sort
}

# two_days NAMES FLAGS...: puts yesterday's files of those names back
two_days() {
    names=$1
    shift
    rm -rf "$to" "$dir/old"
    grow 40 "$@"
    cp -r "$to" "$dir/old"
    grow 100 "$@"
    sums "$to" >"$dir/sums"
    for name in $names; do
        cp "$dir/old/$name" "$to"
    done
}

# A log that has dropped the offsets before 150.
mkdir "$dir/later" && cp -r "$LOGS/txns-0" "$dir/later"
printf '0\n1\ntxns 0 150\n' >"$dir/later/log-start-offset-checkpoint"

old_store() {
    two_days "$@"
    shift
    run 3 verify -d "$to"
    said "$*: verify names a file" 'lacks the commit of'
    run 0 files "$to"
    said "$*: so does the list of files" 'lacks the commit of'
    run 3 replay -d "$dir/later" -t txns:0 --to "$to" --auto-offset-reset earliest -q "$@"
    said "$*: the replay tells where" '_krc/aside/1'
    same "$*: no file is gone" '' "$(sums "$to" | comm -13 - "$dir/sums")"
    run 3 verify -d "$to"
    said "$*: verify names them" '_krc/aside/1/txns'
}

for flags in '--format segment' '--format segment --rotate 2KiB' '' '--compress zstd' '--format parquet'; do
    # shellcheck disable=SC2086
    old_store krc.db $flags
done
old_store 'krc.db krc.lock' --format segment
old_store 'krc.db krc.lock' --format raw -D '<end>'

# A file whose first bytes are damaged still has records.
two_days krc.db --rotate 2KiB
damage "$(find "$to" -name 'txns*' | sort | tail -n 1)" 0
sums "$to" >"$dir/sums"
run 3 replay -d "$dir/later" -t txns:0 --to "$to" --auto-offset-reset earliest --rotate 2KiB
same 'a damaged file is kept, too' '' "$(sums "$to" | comm -13 - "$dir/sums")"

# The lock of an earlier release says nothing, but the checkpoint does.
two_days krc.db --format segment
echo 4711 >"$to/krc.lock"
run 3 read -d "$to"

# What the source still has is written again, and then nothing stays aside.
for format in segment jsonl; do
    two_days krc.db --format $format --rotate 2KiB
    grow 60 --format $format --rotate 2KiB
    run 3 read -d "$to"
    grow 100 --format $format --rotate 2KiB
    same "$format: the same files again" "$(cat "$dir/sums")" "$(sums "$to")"
    run 0 verify -d "$to" --strict
done

# The log now begins inside a batch, so the same segment comes back with records that count as lost.
rm -r "$to" "$dir/old"
cp -r "$LOGS/codec-none-0" "$dir/later"
whole_batches="replay -t codec-none --to $to --format segment --rotate 1 -q"
# shellcheck disable=SC2086
{
    run 0 $whole_batches -d "$LOGS" --until 7
    cp "$to/krc.db" "$dir/old.db"
    run 0 $whole_batches -d "$LOGS" --until 14
    cp "$dir/old.db" "$to/krc.db"
    printf '0\n2\ntxns 0 150\ncodec-none 0 10\n' >"$dir/later/log-start-offset-checkpoint"
    run 3 $whole_batches -d "$dir/later" --until 14
}
same 'its first copy stays aside' 1 "$(find "$to/_krc/aside" -name '*7.log' | wc -l)"

# A second copy over a first leaves the first one's write-ahead log.
two_days '' --format segment
offsets=$("$KRC" read -d "$to" -qf '%o ')
sqlite3 "$dir/old/krc.db" 'VACUUM' ".shell cp $dir/old/krc.db-wal $to" >/dev/null
cp "$to/krc.db" "$dir/sound.db"
run 0 read -d "$to" -f '%o '
same 'an old log hides nothing' "$offsets" "$(cat "$dir/out")"
run 1 replay -d "$LOGS" -t txns:0 --to "$to" --format segment
said 'the replay names it' 'krc.db-wal is left from an earlier copy'
same 'the store stays as it was' "$(cksum <"$dir/sound.db")" "$(cksum <"$to/krc.db")"

# Such a copy may also have an early state of a staged file.
two_days '' --format parquet
file=$(find "$to/txns" -type f | sort | tail -n 1)
head -c 100 "$file" >"$to/${file##*/}.tmp"
grow 100 --format parquet
same 'a staged file replaces no published one' "$(cat "$dir/sums")" "$(sums "$to")"

# Two archives in one directory.
rm -r "$to"
run 0 replay -d "$LOGS" -t trimmed --to "$to" --format segment
run 0 replay -d "$LOGS" -t txns:0 --to "$dir/other" --format segment
cp -r "$dir/other/." "$to"
run 0 read -d "$to" -t trimmed -J -q
said 'an unknown topic is read with a warning' 'no krc.db lists these segments'
same 'its last record' "$("$KRC" read -d "$LOGS" -t trimmed -Jq | tail -n 1)" "$(tail -n 1 "$dir/out")"
run 3 verify -d "$to" --strict
sum=$(cat "$to"/trimmed-0/*.log | cksum)
grow hwm --format segment
same 'a replay keeps it' "$sum" "$(cat "$to"/_krc/aside/1/trimmed-0/*.log | cksum)"
run 3 read -d "$to"

# A store elsewhere.
for format in jsonl segment; do
    rm -rf "$to" "$dir/copy" "$dir/named.db"
    grow 100 --format $format --rotate 2KiB --store "$dir/named.db"
    cp -r "$to" "$dir/copy"
    run 0 verify -d "$dir/copy" --strict
    grow hwm --format $format --rotate 2KiB --store "$dir/named.db"
    run 0 read -d "$to" --strict
    rm "$(find "$to" -type f -path '*txns*' | sort | tail -n 1)"
    run 3 verify -d "$to"
done
run 0 read -d "$dir/copy" -q
said 'a copy whose store has moved on' 'cannot tell whether some are missing'
run 3 read -d "$dir/copy" --strict
run 3 verify -d "$dir/copy"
run 1 replay -d "$LOGS" -t txns:0 --to "$dir/copy" --format segment --store "$dir/other/krc.db"
said "another archive's store" 'check --store'

# A copy is synchronised, without deletions, before and after a prune of the original.
for manifest in . _krc/commits; do
    rm -rf "$to" "$dir/copy"
    mkdir -p "$to/$manifest"
    for until in 20 40 60 100; do
        grow $until --format segment --rotate 2KiB
    done
    cp -r "$to" "$dir/copy"
    run 0 prune "$to" --before @now --not-compacted --execute
    cp -r "$to/." "$dir/copy"
    sums "$dir/copy" >"$dir/sums"
    for command in read verify; do
        run 0 $command -d "$dir/copy"
        said "$manifest: $command names expired files" 'present but left out'
    done
    run 0 files "$dir/copy"
    said "$manifest: the list of files names them" 'present but left out'
    run 0 prune "$dir/copy" --before @2000-01-01 --execute
    same "$manifest: a prune keeps to its cutoff" "$(cat "$dir/sums")" "$(sums "$dir/copy")"
done

# A row does not speak for another file of that name and size.
two_days '' --rotate 2KiB
file=$(find "$to" -name 'txns*' | sort | head -n 1)
damage "$file" 100
run 0 prune "$to" --before @now --not-compacted --execute
said 'a prune names the file that it keeps' "$file is kept"
same 'and keeps it' "$file" "$(ls "$file")"
