#!/bin/sh
# krc replay: that its files hold what `krc read` prints (which is judged elsewhere), each record
# once, however often it was stopped; and how it accounts and refuses.  jq, zstd, gzip and sqlite3
# judge.

me=tests/cli/replay.sh
. tests/cli/common
to=$dir/to

# the files of a folder without the store's
files() {
    (cd "$1" && find . -type f ! -name 'krc.*' | LC_ALL=C sort | xargs cksum)
}

# ---- every format holds what was read
partitions=$("$KRC" read -q -d "$LOGS" --digest | cut -d' ' -f1,2 | tr ' ' -)
records() { # records TOPIC-PARTITION READ-ARGUMENTS...
    partition=$1
    shift
    "$KRC" read -q -d "$LOGS" -t "${partition%-*}" -p "${partition##*-}" "$@"
}
each() { # each SUFFIX FILTER READ-ARGUMENTS...: all files of $to against what is read
    suffix=$1 filter=$2
    shift 2
    for partition in $partitions; do
        records "$partition" "$@" >"$dir/want"
        [ -s "$dir/want" ] || [ -e "$to/$partition$suffix" ] || continue
        $filter <"$to/$partition$suffix" >"$dir/got"
        cmp "$dir/want" "$dir/got" >&2
        same "$partition$suffix" 0 $?
    done
    rm -rf "$to"
}
# The topic txns-open has a stuck transaction, so a replay of all topics is incomplete.
stuck=$(records txns-open-0 -f '' 2>&1)
expect 3 '' "$stuck" replay -q -d "$LOGS" --to "$to"
each .jsonl cat -J
run 3 replay -q -d "$LOGS" --to "$to" --jobs 4
each .jsonl cat -J
run 3 replay -q -d "$LOGS" --to "$to" --encoding base64 --compress gzip
each .jsonl.gz 'gzip -dc' -J --encoding base64
run 3 replay -q -d "$LOGS" --to "$to" --compress zstd -X commit.interval.bytes=4000
each .jsonl.zst 'zstd -qdc' -J
run 3 replay -q -d "$LOGS" --to "$to" --format raw -D '\x00|'
each .raw cat -D '\x00|'

# rotated: the parts in the order of their names are the whole
run 0 replay -q -d "$LOGS" --to "$to" --rotate 10KiB -t txns-segments
"$KRC" read -q -d "$LOGS" -t txns-segments -J >"$dir/want"
same 'by size' true "$([ "$(ls "$to"/*.jsonl | wc -l)" -gt 5 ] && echo true)"
same 'by size' "$(cksum <"$dir/want")" "$(cat "$to"/*.jsonl | cksum)"
rm -rf "$to"
run 0 replay -q -d "$LOGS" --to "$to" --rotate 1h -t txns -p 0
same 'by the hour' 'txns-0.00000000000000000003.jsonl txns-0.00000000000000000004.jsonl' \
    "$(cd "$to" && echo *.jsonl)"
for span in 40000h 100000h 4166d; do # which begin with 1970
    rm -rf "$to"
    run 0 replay -q -d "$LOGS" --to "$to" --rotate $span -t txns -p 0
    ls "$to" | grep -c jsonl
done >"$dir/spans"
same 'by spans of hours and days' '2 1 1' "$(xargs <"$dir/spans")"
rm -rf "$to"
run 0 replay -q -d "$LOGS" --to "$to" --rotate 1h -t txns -p 0
same 'by the hour' 3 "$(jq .offset "$to/txns-0.00000000000000000003.jsonl")"

rm -rf "$to"
run 0 replay -q -d "$LOGS" --to "$to" --rotate 15m -t txns -p 0
same 'by minutes' 2 "$(ls "$to" | grep -c jsonl)"

# values that are not UTF-8 have another field: a note says so once, and never
# for text or with --encoding base64
notes() {
    rm -rf "$to"
    run 0 replay -d "$LOGS" --to "$to" "$@"
    sed -n 's/.* so its line has "\([a-zA-Z64]*\)" instead .* may be mixed.*/\1/p' "$dir/err" | sort | xargs
}
same 'notes about base64' valueBase64 "$(notes -t '^codec-' --jobs 3)"
same 'notes about text' '' "$(notes -t compacted)"
same 'notes with one form' '' "$(notes -t '^codec-' --encoding base64)"
same 'notes about raw values' '' "$(notes -t '^codec-' --format raw -D END-OF-VALUE)"

# segments: krc reads the same records from them; first and next differ, for what was aborted and
# left out at the ends is no offset of theirs
counts() {
    "$KRC" read -q -d "$1" --digest | grep -v ' 0 00000000$' | cut -d' ' -f1,2,5,6
}
rm -rf "$to"
run 3 replay -q -d "$LOGS" --to "$to" --format segment
same 'segments' "$(counts "$LOGS")" "$(counts "$to")"
run 0 replay -q -d "$to" --to "$dir/again" --format segment
same 'segments of segments' "$(counts "$LOGS")" "$(counts "$dir/again")"
rm -rf "$to" "$dir/again"

# SQLite, against the JSON lines in base64
db=$dir/records.db
expect 3 '' "$stuck" replay -q -d "$LOGS" --to "sqlite:$db"
"$KRC" read -q -d "$LOGS" -J >"$dir/text"
"$KRC" read -q -d "$LOGS" -J --encoding base64 | jq -r '[.topic, .partition, 1, .offset, .timestamp,
    .timestampType, .leaderEpoch, (.key // "null"), (.value // "null")] | map(tostring) |
    join(",")' >"$dir/want"
jq -r '[.topic, .partition, .offset, (.headers | tojson)] | map(tostring) | join(" ")' \
    "$dir/text" >"$dir/headers"
sqlite3 "$db" "SELECT topic, partition, history, offset, timestamp, timestamp_type, leader_epoch,
    CASE WHEN key IS NULL THEN 'null' ELSE lower(hex(key)) END,
    CASE WHEN value IS NULL THEN 'null' ELSE lower(hex(value)) END FROM records" -separator , \
    >"$dir/rows"
perl -ne '
    sub hex_of {
        my $text = shift;
        return $text if $text eq "null";
        $text =~ tr|A-Za-z0-9+/||cd;
        $text =~ tr|A-Za-z0-9+/| -_|;
        return unpack "H*", join "", map { unpack "u", chr(32 + int(length($_) * 3 / 4)) . $_ }
            $text =~ /.{1,60}/g;
    }
    chomp;
    @f = split /,/, $_, -1;
    print join(",", @f[0 .. 6], hex_of($f[7]), hex_of($f[8])), "\n"' "$dir/want" >"$dir/hex"
cmp "$dir/hex" "$dir/rows" >&2
same 'rows' 0 $?
sqlite3 "$db" 'SELECT topic, partition, offset, headers FROM records' -separator ' ' >"$dir/got"
cmp "$dir/headers" "$dir/got" >&2
same 'headers' 0 $?
same 'blobs' 0 "$(sqlite3 "$db" "SELECT count(*) FROM records WHERE typeof(key) NOT IN ('blob', 'null')
    OR typeof(value) NOT IN ('blob', 'null')")"
sqlite3 "$db" .dump >"$dir/whole"
run 3 replay -q -d "$LOGS" --to "sqlite:$db"
same 'again changes nothing' "$(cksum <"$dir/whole")" "$(sqlite3 "$db" .dump | cksum)"

# ---- stopped and started again, the result is that of one run
# a limit counts what the output holds: again changes nothing, and without it the rest follows
limited=$dir/limited
whole=$dir/unlimited
run 0 replay -q -d "$LOGS" -t txns --to "$whole"
for n in 7 7 150 150; do
    run 0 replay -q -d "$LOGS" -t txns -c "$n" --to "$limited"
    same "records with -c $n" "$n" "$(cat "$limited"/*.jsonl | wc -l)"
done
run 0 replay -q -d "$LOGS" -t txns --to "$limited"
for p in 0 1; do
    same "txns-$p after limits" "$(cksum <"$whole/txns-$p.jsonl")" "$(cksum <"$limited/txns-$p.jsonl")"
done
run 0 replay -q -d "$LOGS" -t txns -c 100 --format segment --to "$dir/limited-segment"
run 0 read -q -d "$dir/limited-segment" -f '%t %p %o\n'
same 'segments end before a batch that holds too many' \
    "$(jq -r '"\(.topic) \(.partition) \(.offset)"' "$whole/txns-0.jsonl" | head -n "$(wc -l <"$dir/out")")" \
    "$(cat "$dir/out")"
[ "$(wc -l <"$dir/out")" -gt 90 ] || same 'nearly 100 records' more "$(wc -l <"$dir/out")"

for flags in '--format jsonl' '--format raw -D END-OF-VALUE' '--format segment' '--compress zstd' \
    '--compress gzip' '--rotate 1h' '--rotate 9KiB --compress zstd'; do
    rm -rf "$to" "$dir/whole"
    for until in 4 40 41 53 140 141 1000; do
        run 0 replay -q -d "$LOGS" -t txns -t trimmed --to "$to" $flags --until "$until"
    done
    run 0 replay -q -d "$LOGS" -t txns -t trimmed --to "$dir/whole" $flags
    case $flags in
    *zstd*) # frames end where each run ended
        same "$flags, in steps" "$(cd "$dir/whole" && cat *.zst | zstd -qdc | cksum)" \
            "$(cd "$to" && cat *.zst | zstd -qdc | cksum)" ;;
    *gzip*)
        same "$flags, in steps" "$(cd "$dir/whole" && cat *.gz | gzip -dc | cksum)" \
            "$(cd "$to" && cat *.gz | gzip -dc | cksum)" ;;
    *) same "$flags, in steps" "$(files "$dir/whole")" "$(files "$to")" ;;
    esac
done

# killed, wherever that comes: each batch is committed, so that there is much to kill
size() {
    cat $1 2>/dev/null | wc -c
}
killed() { # killed TARGET FILES: three times, when the files have grown, then to the end
    for round in 1 2 3; do
        begun=$(size "$2")
        "$KRC" replay -q -d "$LOGS" --to "$1" -X commit.interval.bytes=1 &
        pid=$!
        while kill -0 $pid 2>/dev/null && [ "$(size "$2")" -lt $((begun + 500000)) ]; do
            :
        done
        kill -9 $pid 2>/dev/null
        wait $pid 2>/dev/null
    done
    run 3 replay -q -d "$LOGS" --to "$1" -X commit.interval.bytes=1
}
rm -rf "$to" "$dir/whole"
run 3 replay -q -d "$LOGS" --to "$dir/whole"
killed "$to" "$to/*.jsonl" 2>/dev/null
same 'killed: files' "$(files "$dir/whole")" "$(files "$to")"
same 'killed: positions and accounts' "$(dump_store "$dir/whole/krc.db")" \
    "$(dump_store "$to/krc.db")"
rm -f "$db"*
run 3 replay -q -d "$LOGS" --to "sqlite:$dir/whole.db"
killed "sqlite:$db" "$db*" 2>/dev/null
same 'killed: tables' "$(sqlite3 "$dir/whole.db" .dump | cksum)" "$(sqlite3 "$db" .dump | cksum)"

# ---- where it starts, and accounts
rm -rf "$to"
run 3 replay -d "$LOGS" -t trimmed -o 3 --until 55 --to "$to" --account json
same 'lost' '3 55 3 0 0 0 49 0 0' "$(account trimmed 0)"
run 1 replay -d "$LOGS" -t trimmed -o 80 --to "$to"
run 3 replay -d "$LOGS" -t trimmed -o 3 --to "$to" --account json
same 'goes on where it was' '3 90 38 0 0 0 49 0 0' "$(account trimmed 0)"
same 'all from there' "$(seq 52 89)" "$(jq .offset "$to/trimmed-0.jsonl")"
run 3 replay -d "$LOGS" --to "$to" --account json
same 'undecided' '0 136 78 48 10 0 0 0 63' "$(account txns-open 0)"
same 'sorted' true "$(tail -n 1 "$dir/err" | jq '[.partitions[] | [.topic, .partition]] | . == sort')"
rm -rf "$to"
expect 0 '' 'TOPIC   PARTITION FROM TO DELIVERED ABORTED CONTROL COMPACTED LOST SKIPPED IN-OPEN-TXN
trimmed         0   85 90         5       0       0         0    0       0           0' \
    replay -d "$LOGS" -t trimmed -o -5 --to "$to" --jobs 2
rm -rf "$to"
run 0 replay -q -d "$LOGS" -t trimmed --to "$to" --store "$dir/else.db" -g mine
same '--store' 'mine|90' "$(sqlite3 "$dir/else.db" 'SELECT group_id, offset FROM offsets')"
same 'no other store' '' "$(ls "$to" | grep 'krc\.db')"

# ---- damage
rm -rf "$to"
cp -r "$LOGS" "$dir/damaged"
damage "$dir/damaged/codec-zstd-0/00000000000000000000.log" 3000
damage "$dir/damaged/codec-none-0/00000000000000000000.log" 3000
run 1 replay -d "$dir/damaged" --to "$to" --account json
same 'each is told' 'krc: codec-none-0 is corrupt
krc: codec-zstd-0 is corrupt' "$(grep -o '^krc: .* is corrupt' "$dir/err")"
same 'what lies before is written' 19 "$(wc -l <"$to/codec-zstd-0.jsonl")"
same 'and accounted for' '0 19 19 0 0 0 0 0 0' "$(account codec-zstd 0)"
same 'others are' 600 "$(wc -l <"$to/txns-segments-0.jsonl")"
run 3 replay -d "$dir/damaged" --to "$to" --skip-corrupt --account json
same 'skipped' '0 750 736 0 0 0 0 14 0' "$(account codec-zstd 0)"
same 'the rest' "$("$KRC" read -q -d "$dir/damaged" -t codec-zstd --skip-corrupt -J 2>/dev/null |
    cksum)" "$(cksum <"$to/codec-zstd-0.jsonl")"

# ---- another history
rm -rf "$to"
run 1 replay -q -d "$LOGS" -t trimmed -o 1000 --to "$dir/beyond"
same 'a start beyond the end' 1 "$(grep -c 'trimmed-0 ends before the start offset' "$dir/err")"
mkdir "$dir/cut"
cp -r "$LOGS/codec-none-0" "$LOGS/trimmed-0" "$LOGS"/*checkpoint "$dir/cut"
run 0 replay -q -d "$dir/cut" -t codec-none -t trimmed --to "$to"
cksum <"$to/codec-none-0.jsonl" >"$dir/want"
truncate -s 2387 "$dir/cut/codec-none-0/00000000000000000000.log" # behind offset 13
run 1 replay -d "$dir/cut" --to "$to" --account json
same 'truncated' 'krc: codec-none-0 was truncated after offsets up to 750 were replayed: use --new-history to go on in new files; existing output stays' \
    "$(grep 'was truncated' "$dir/err")"
same 'and the end before the high watermark' 1 "$(grep -c 'its checkpoints say 750' "$dir/err")"
same 'the account stays' '0 750 750 0 0 0 0 0 0' "$(account codec-none 0)"
same 'the others go on' '52 90 38 0 0 0 0 0 0' "$(account trimmed 0)"
run 3 replay -q -d "$dir/cut" --to "$to" --new-history
cp "$LOGS/codec-none-0/00000000000000000000.log" "$dir/cut/codec-none-0"
run 0 replay -q -d "$dir/cut" -t codec-none -t trimmed --to "$to" --new-history
same 'the old files stay' "$(cat "$dir/want")" "$(cksum <"$to/codec-none-0.jsonl")"
same 'the new ones' "$(seq 14 749)" "$(jq .offset "$to/codec-none-0.h2.jsonl")"

# ---- segments stay readable, whatever becomes of their source
archive() { "$KRC" read -q -d "$to" -t txns -p 0 -f '%o %s\n'; echo "exit status $?"; }
copy_txns() {
    rm -rf "$dir/txns" "$to"
    mkdir "$dir/txns"
    cp -r "$LOGS"/txns-[01] "$dir/txns"
}
copy_txns
segments="replay -q -d $dir/txns --to $to --format segment"
run 0 $segments -t txns:0 --until 50
archive >"$dir/want"
sed -i 's/^topic_id: ..../topic_id: ABCD/' "$dir/txns/txns-0/partition.metadata"
run 1 $segments -t txns:0 --until 50
same 'end markers after a refusal' "$(cat "$dir/want")" "$(archive)"
run 3 $segments -t txns:0 --new-history
same 'the first history after a new one' "$(sed '$s/0$/3/' "$dir/want")" "$(archive)"
copy_txns
run 0 $segments -t txns:0 --until 50
"$KRC" read -q -d "$to" -t txns -p 0 -f '%o\n' >"$dir/want"
printf '0\n1\ntxns 0 165\n' >"$dir/txns/log-start-offset-checkpoint"
run 3 $segments -t txns:0
same 'end markers after retention' "$(cat "$dir/want")" \
    "$("$KRC" read -q -d "$to" -t txns -p 0 -f '%o\n' | awk '$1 < 50')"
copy_txns
run 0 $segments -t txns:0 --until 50
archive >"$dir/want"
truncate -s 10009 "$dir/txns/txns-0/00000000000000000000.log" # between the markers at 60 and 62
run 0 $segments -t txns:0 --until 50
same 'end markers after a run from a shorter copy' "$(cat "$dir/want")" "$(archive)"
for flag in -q --skip-corrupt; do
    copy_txns
    run 0 $segments -t txns:0 --until 50
    "$KRC" read -q -d "$to" -t txns -p 0 -f '%o\n' >"$dir/want"
    damage "$dir/txns/txns-0/00000000000000000000.log" 10150 # the marker at 62
    run "$([ $flag = -q ] && echo 1 || echo 3)" $segments -t txns:0 $flag
    same "an end marker that is corrupt in the log, with $flag" "$(cat "$dir/want")" \
        "$("$KRC" read -q -d "$to" -t txns -p 0 -f '%o\n' | awk '$1 < 50')"
done
copy_txns
damage "$dir/txns/txns-1/00000000000000000000.log" 3000
run 1 $segments
same 'one partition after another has failed' \
    "$("$KRC" read -q -d "$LOGS" -t txns -p 0 -f '%o %s\n'; echo 'exit status 0')" "$(archive)"
rm -rf "$to"

# ---- another cluster
mkdir "$dir/moved"
cp -r "$LOGS/trimmed-0" "$LOGS/meta.properties" "$dir/moved"
sed -i 's/^cluster.id=.*/cluster.id=elsewhere/' "$dir/moved/meta.properties"
rm -rf "$to"
run 0 replay -q -d "$LOGS" -t trimmed --until 70 --to "$to"
expect 1 '' 'krc: DIR/to was started with cluster.id "MkU3OEVBNTcwNTJENDM2Qg", and this run has "elsewhere": change the source, or use another target; --moved-cluster continues at the same offsets, and so skips or repeats records unless the topics were moved with their offsets' \
    replay -q -d "$dir/moved" --to "$to"
run 0 replay -q -d "$dir/moved" --to "$to" --moved-cluster
same 'all of it' "$("$KRC" read -q -d "$LOGS" -t trimmed -J | cksum)" "$(cksum <"$to/trimmed-0.jsonl")"
run 0 replay -q -d "$dir/moved" --to "$to"

# ---- what does not go together
refused() { # refused NAME NOW ADVICE ARGUMENTS...
    was=$1 now=$2 advice=$3
    shift 3
    expect 1 '' "krc: DIR/to was started with $was, and this run has \"$now\": change $advice, or use another target" \
        replay -q -d "$LOGS" -t trimmed --to "$to" "$@"
}
rm -rf "$to"
run 0 replay -q -d "$LOGS" -t trimmed --to "$to"
refused 'format "jsonl"' raw --format --format raw
refused 'compression "none"' zstd --compress --compress zstd
refused 'rotation "none"' 1024 --rotate --rotate 1KiB
refused 'rotation "none"' 2000000 --rotate --rotate 2MB
refused 'rotation "none"' 20001 --rotate --rotate 20001
refused 'rotation "none"' 15m --rotate --rotate 15m
refused 'rotation "none"' 2h --rotate --rotate 120m
refused 'rotation "none"' 1h --rotate --rotate 1h
refused 'rotation "none"' 1500ms --rotate -X rotate.interval.ms=1500
refused 'rotation "none"' 48h --rotate --rotate 2d
refused 'rotation "none"' '1024, 6h' --rotate --rotate 6h --rotate 1KiB
refused 'isolation.level "read_committed"' read_uncommitted --isolation-level \
    --isolation-level read_uncommitted
refused 'encoding "text"' base64 --encoding --encoding base64
refused 'partition.by "none"' day --partition-by -X partition.by=DAY
refused 'partition.time.field "none"' value.at --time-field --partition-by day --time-field value.at
expect 2 '' "krc: replay: --portable (columns.portable) is only for Parquet: add --format parquet$more" \
    replay -q -d "$LOGS" -t trimmed --to "$to" --portable
echo 4711 >"$to/krc.lock"
flock "$to/krc.lock" "$KRC" replay -d "$LOGS" --to "$to" 2>"$dir/err"
same 'exit status of a busy target' 1 $?
same 'busy' "krc: process 4711 is writing to $to: wait for its end, or use another target" \
    "$(cat "$dir/err")"
mkdir "$dir/links"
ln -s links/real.db "$dir/link.db"
ln -s link.db "$dir/link2.db"
run 0 replay -q -d "$LOGS" -t trimmed --to "sqlite:$dir/link.db"
same 'the lock lies beside what a link leads to' 'real.db real.db-lock' \
    "$(cd "$dir/links" && echo * ../link*-lock | sed 's/ \.\.\/link\*-lock$//')"
for name in link.db link2.db links/real.db links/../links/real.db; do
    flock "$dir/links/real.db-lock" "$KRC" replay -q -d "$LOGS" --to "sqlite:$dir/$name" 2>"$dir/err"
    same "busy by the name $name" "1 1" "$? $(grep -c 'is writing to' "$dir/err")"
done
mkdir "$dir/planted"
ln -s ../victim.db "$dir/planted/krc.db"
expect 1 "" "krc: DIR/planted/krc.db is a symbolic link: to use a store elsewhere, name it with --store" \
    replay -d "$LOGS" --to "$dir/planted"
same 'nothing is written through the link' '' "$(find "$dir" -name 'victim*')"
for name in krc.lock txns-0 'txns-0/*.log'; do
    rm -rf "$dir/planted" "$dir/victim" "$dir/unharmed"
    run 0 replay -q -d "$LOGS" -t txns:0 --until 20 --format segment --to "$dir/planted"
    set -- "$dir"/planted/$name
    echo x >"$dir/planted/txns-0/00000000000000099999.log" # as if it was not committed
    mv "$1" "$dir/victim" && ln -s "$dir/victim" "$1" && cp -R "$dir/victim" "$dir/unharmed"
    run 1 replay -q -d "$LOGS" -t txns:0 --format segment --to "$dir/planted"
    same "what a link at $name leads to" '' "$(diff -r "$dir/unharmed" "$dir/victim")"
done
mkdir "$dir/full"
echo x >"$dir/full/x"
expect 1 "" "krc: DIR/full has x, but no replay was started there (DIR/full/krc.db has none, or krc.lock is missing): use an empty directory" \
    replay -d "$LOGS" --to "$dir/full"
same 'a folder of other things' 'x' "$(cd "$dir/full" && echo *)"
mv "$dir/full/x" "$dir/full/x-0.jsonl"
run 1 replay -q -d "$LOGS" --to "$dir/full" --store "$dir/else.db"
same 'though its store was begun for another' 'x-0.jsonl' "$(cd "$dir/full" && echo *)"
for time in first second; do
    run 0 replay -q -d "$LOGS" -t trimmed --to "$dir/own" --store "$dir/own/store.db"
done

# what fails before anything was written leaves nothing behind, and what was there stays
mkdir "$dir/empty"
cp -R "$LOGS/codec-none-0" "$dir/broken-0"
damage "$dir/broken-0/00000000000000000000.log" 17
before=$(ls -A "$dir")
for at in "$dir/new" "$dir/empty" "sqlite:$dir/new.db"; do
    run 1 replay -q -d "$dir/broken-0" --to "$at"
    same "left by $at" "$before" "$(ls -A "$dir")"
    same "left in $dir/empty" '' "$(ls -A "$dir/empty")"
done
: >"$dir/mine.db"
run 1 replay -q -d "$dir/broken-0" --to "sqlite:$dir/mine.db"
same 'an empty file' mine.db "$(cd "$dir" && ls mine.db)"
expect 1 '' 'krc: cannot open DIR/none/new.db: No such file or directory' \
    replay -q -d "$LOGS" --to "sqlite:$dir/none/new.db"
expect 1 '' 'krc: cannot make the directory DIR/none/new (create its parent first, with mkdir -p): No such file or directory' \
    replay -q -d "$LOGS" --to "$dir/none/new"
run 0 replay -q -d "$LOGS" -t never --to "$dir/new"
same 'what has succeeded' 'krc.db krc.lock' "$(cd "$dir/new" && echo *)"
run 1 replay -q -d "$dir/broken-0" --to "$dir/new"
same 'what was begun before' 'krc.db krc.lock' "$(cd "$dir/new" && echo *)"
rm -rf "$dir/new"

usage() { # usage MESSAGE ARGUMENTS...
    message=$1
    shift
    expect 2 '' "krc: $message$more" replay -d "$LOGS" "$@"
}
usage 'replay: no output: name a directory or sqlite:FILE with --to'
usage 'replay: unexpected argument "x"; did you mean -t x?' --to "$to" x
usage '--format "xml": use jsonl, raw, segment or parquet' --format xml
run 2 replay --format csv
said 'for CSV, use krc read --csv'
usage '--compress "xz": use gzip, zstd, lz4 or none' --compress xz
usage '--compress "xz": use gzip, zstd, lz4 or none' --compress xz:1
for value in zstd: zstd:0 zstd:-1 zstd:fast zstd:1:2 zstd:4294967297; do
    usage "--compress \"$value\": not a valid level; use one such as zstd:6" --compress $value
done
for value in gzip:10 zstd:20; do
    usage 'replay: the compression level is out of range: use 1 to 9 with gzip, or 1 to 19 with zstd' \
        --to "$dir/no" --compress $value
done
for value in 0 -1 -1h 0d 0m 15M 1MiBx x 9999999TiB 99999999999h 99999999999999999999 '' GiB 1gib; do
    usage "--rotate \"$value\": use a size (bytes, or KiB, MiB, GiB, TiB, KB, MB, GB, TB) or a time \
(s, min, h, d, w), such as 1GiB, 15min or 1d" --rotate "$value"
done
for value in 0 -1 x 2000; do
    usage "--jobs \"$value\": must be from 1 to 1024" --jobs "$value"
done
usage 'replay: -D needs --format raw' --to "$to" -D x
usage 'replay: the delimiter is too long: use at most 32 bytes' --to "$to" --format raw -D "$(seq -s. 20)"
usage 'replay: --encoding base64 needs --format jsonl' --to "$to" --format raw --encoding base64
usage 'replay: --encoding base64 needs --format jsonl' --to sqlite:x --encoding base64
usage 'replay: a record limit (-c) needs a single job: with several jobs, each run could write different records' \
    --to "$to" -c 1 --jobs 2
usage 'replay: --follow needs a cluster: krc cannot wait for new records in a log directory' --to "$to" --follow
together='a SQLite file has its own offsets and one writer: use neither another store nor more jobs'
usage "replay: $together" --to "sqlite:$dir/no.db" --jobs 2
usage "replay: $together" --to "sqlite:$dir/no.db" --store "$dir/other.db"
usage 'replay: format, compression and rotation are for files: a SQLite table has none' \
    --to "sqlite:$dir/no.db" --compress zstd
usage 'replay: segments keep batches as they are: they cannot be compressed, or come from Kafka 0.7' \
    --to "$dir/no" --format segment --compress zstd
member() { # member MESSAGE ARGUMENTS...
    message=$1
    shift
    expect 2 '' "krc: replay: $message$more" \
        replay -b 127.0.0.1:1 -t t --to "$dir/no" --join "$@"
}
group='--join needs a cluster'"'"'s group: name both with -b and -g'
member "$group"
usage "replay: $group" --to "$dir/no" --join -g g
usage "replay: --commit needs a cluster's group: name both with -b and -g" \
    --to "$dir/no" --commit -g g
member '--join commits to the group: leave out --commit' -g g --commit
member "--join starts at the group's offsets and reads partitions to their end: leave out -o, -e and --until, or use --commit instead of --join" \
    -g g -o 5
member "--join gets its partitions from the group: leave out -p, or use --commit instead of --join" -g g -p 0
member "a member's output has its own offsets: use no other store" \
    -g g --store "$dir/other.db"
member "a member of a group cannot write segments: the marker that ends a transaction may be in another member's output" \
    -g g --format segment
member 'a member of a group runs as one job: leave out --jobs, -c and (except in a bucket) --new-history' -g g --jobs 2
same 'nothing was made' '' "$(ls "$dir" | grep -e '^no' -e '^other')"
expect 2 '' "krc: replay: no source: name a cluster with -b or a log directory with -d$more" replay --to "$to"
expect 2 '' "krc: replay: unknown flag --nope$more" replay --nope
expect 1 '' 'krc: the log directories have no topic "nope"' \
    replay -q -d "$LOGS" -t nope --to "$dir/new"
run 0 replay --help
