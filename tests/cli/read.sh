#!/bin/sh
# krc read: what it prints, judged by what Apache Kafka's own consumer read from the same logs, and
# how it accounts, commits and refuses.  jq, zcat, perl and
# sqlite3 judge.

me=tests/cli/read.sh
. tests/cli/common
db=$dir/krc.db

# ---- JSON lines against the reference, for both isolation levels
shape='select(.offset != null) | [.partition, .offset, .timestamp, .timestampType, .leaderEpoch,
       .key, .value, [.headers[] | if type == "object" then [.key, .value] else . end]]'
for level in read_committed read_uncommitted; do
    for file in "$EXPECTED"/*."$level".jsonl.gz; do
        topic=$(basename "$file" ".$level.jsonl.gz")
        [ "$topic $level" = 'txns-open read_committed' ] && wanted=3 || wanted=0
        run $wanted read -q -d "$LOGS" -t "$topic" -J --encoding base64 --isolation-level "$level"
        same "$topic, $level" "$(zcat "$file" | jq -c "$shape" | sort)" \
            "$(jq -c "$shape" "$dir/out" | sort)"
    done
done
old='select(.control | not) | [.offset, .timestamp, .timestampType, .key, .value]'
for folder in kafka-0.8.2 kafka-0.11-upgraded-from-0.10; do
    for file in "$FIXTURES/expected/$folder"/*.jsonl.gz; do
        topic=$(basename "$file" .jsonl.gz)
        run 0 read -q -d "$FIXTURES/$folder" -t "$topic" -J --encoding base64
        same "$folder, $topic" "$(zcat "$file" | jq -c "$old")" "$(jq -c "$old" "$dir/out")"
    done
done

# without --encoding: text where it is UTF-8, else ...Base64, and nothing is lost
run 0 read -q -d "$LOGS" -t txns -J
"$KRC" read -q -d "$LOGS" -t txns -J --encoding base64 >"$dir/base64"
text='[.offset, if has("valueBase64") then .valueBase64 elif .value == null then null else
      .value | @base64 end, [.headers[] | if has("valueBase64") then .valueBase64
      elif .value == null then null else .value | @base64 end]]'
same 'text and base64' "$(jq -c '[.offset, .value, [.headers[].value]]' "$dir/base64")" \
    "$(jq -c "$text" "$dir/out")"
same 'some values are no text' true "$(jq -s 'any(has("valueBase64"))' "$dir/out")"
same 'a line' '{"topic":"v0-gzip","partition":0,"offset":0,"timestamp":-1,"timestampType":"NoTimestampType","leaderEpoch":null,"key":"k1","value":"{\"id\":1040772936760,\"pkg\":\"0.0.0.0\",\"event\":\"cart\",\"ts\":1760000000000,\"qty\":7,\"ok\":true}","headers":[]}' \
    "$("$KRC" read -q -d $FIXTURES/kafka-0.8.2 -t v0-gzip -J -c 1)"

# ---- kcat's formats; the reference in the same shape
run 0 read -q -d "$LOGS" -t txns -f '%t %p %o %T %S %K %%\x41\65\n'
same 'format' "$(zcat "$EXPECTED/txns.read_committed.jsonl.gz" | jq -r 'def size: if . == null then
    -1 else gsub("="; "") | length * 3 / 4 | floor end; select(.offset != null) |
    "txns \(.partition) \(.offset) \(.timestamp) \(.value | size) \(.key | size) %AA"' | sort)" \
    "$(sort "$dir/out")"
one="$KRC read -q -d $LOGS -t txns -p 0 -o 3 -c 1"
value='ln53u5:g 3m6eg9lz:5bqv6lssmuu3f,0qt1h78jiq29}:st"1osms9r,l,ysstjxc:yr,cpqrw3vfk{,:1, 88zyqcsabiewn sxp,rh73l8uiwl{}7,ch"6zqq94dmxu60"n2y6dg3m1ne5u'
same 'value' "$value" "$($one)"
same '-f' "k32|$value|h2=ztf8pkc" "$($one -f '%k|%s|%h')"
same '-K -D' "k32	$value;A" "$($one -K '\t' -D ';\x41')"
same '%R' '000000920a' "$($one -f '%R\n' | od -An -tx1 | tr -d ' ')"
same '-f with a NUL' '6b333200' "$($one -f '%k\x00' | od -An -tx1 | tr -d ' ')"
same '-u' "$($one)" "$($one -u)"
nulls=$(zcat "$EXPECTED/txns.read_committed.jsonl.gz" | jq -s '[.[] | select(.offset != null and
    .value == null)] | length')
run 0 read -q -d "$LOGS" -t txns -f '%s|%k\n' -Z
same '-Z' "$nulls" "$(grep -c '^NULL|' "$dir/out")"
run 0 read -q -d "$LOGS" -t txns -f '%S %s\n'
same 'null without -Z' "$nulls" "$(grep -c '^-1 $' "$dir/out")"
run 0 read -q -d "$LOGS" -t txns -f '%h\n'
same 'null headers' "$(zcat "$EXPECTED/txns.read_committed.jsonl.gz" | jq -s '[.[].headers // [] |
    .[] | select(.[1] == null)] | length')" "$(grep -ao '=NULL' "$dir/out" | wc -l)"
run 3 read -q -d "$LOGS" -f ''
stuck=$(cat "$dir/err")
same 'a stuck transaction' 'krc: txns-open-0: reading has stopped at offset 136' "${stuck%%,*}"
expect 0 '' '' read -q -d "$LOGS" -f '' -t txns-open --until 136

# ---- digests: CRC-32C worked out here, bit by bit, from the reference
expect 0 'trimmed 0 52 90 38 42bf2972' '' read -q -d "$LOGS" -t trimmed --digest
expect 0 'emptied 0 25 25 0 00000000
never 0 0 0 0 00000000' '' read -q -d "$LOGS" -t emptied -t never --digest
run 0 read -q -d "$LOGS" -t txns -p 0 --digest
same 'digest' "$(zcat "$EXPECTED/txns.read_committed.jsonl.gz" |
    jq -r 'select(.partition == 0 and .offset != null) |
        "\(.offset),\(.timestamp),\(.key // "-"),\(.value // "-")"' |
    perl -ne '
        BEGIN {
            $crc = 0xffffffff;
            for $i (0 .. 255) {
                $c = $i;
                $c = $c >> 1 ^ ($c & 1 ? 0x82f63b78 : 0) for 1 .. 8;
                push @table, $c;
            }
        }
        sub part {
            my $text = shift;
            return pack("l>", -1) if $text eq "-";
            $text =~ tr|A-Za-z0-9+/||cd;
            $text =~ tr|A-Za-z0-9+/| -_|; # as uuencode has it
            my $data = join "", map { unpack "u", chr(32 + int(length($_) * 3 / 4)) . $_ }
                $text =~ /.{1,60}/g;
            return pack("l>", length $data) . $data;
        }
        chomp;
        ($offset, $time, $key, $value) = split /,/, $_, -1;
        $crc = $crc >> 8 ^ $table[($crc ^ $_) & 255]
            for unpack "C*", pack("q>q>", $offset, $time) . part($key) . part($value);
        END { printf "txns 0 0 189 %d %08x\n", $., $crc ^ 0xffffffff }')" "$(cat "$dir/out")"

# ---- which partitions
topics() {
    "$KRC" read -q -d "$LOGS" "$@" --digest | cut -d' ' -f1,2 | tr '\n' ','
}
same 'all but __*' "$(cd "$LOGS" && ls -d *-[0-9] | grep -v '^__' |
    sed -E 's/-([0-9]+)$/ \1/' | LC_ALL=C sort | tr '\n' ',')" "$(topics)"
same '^REGEX' '__consumer_offsets 0,__consumer_offsets 1,' "$(topics -t '^__con')"
same 'a pattern of Java' 'txns 0,txns 1,' "$(topics -t '^(?!_)(?<name>\Qtxns\E)$')"
run 1 read -d "$LOGS" -t '^(.?|){30}\1\d'
same 'a pattern that hits a limit' 1 "$(grep -c '^krc: cannot tell whether' "$dir/err")"
same '-p' 'txns 1,' "$(topics -t txns -p 1-1)"
same '-t TOPIC:LIST' 'trimmed 0,txns 1,' "$(topics -t txns:1 -t trimmed)"
same 'several -d' "trimmed 0,txns 1," "$("$KRC" read -q -d "$LOGS/txns-1" -d \
    "$LOGS/trimmed-0/00000000000000000000.log" --digest | cut -d' ' -f1,2 | tr '\n' ',')"

# ---- where to start and to stop
offsets() {
    "$KRC" read -q -d "$LOGS" -t trimmed -f '%o ' "$@"
}
all=$(seq 52 89 | tr '\n' ' ')
for where in earliest beginning @0 s@0 -38 -1000 52 @2020-01-01T00:00:00Z @2020-01-01 @-9999d; do
    same "-o $where" "$all" "$(offsets -o $where)"
done
same '--from-beginning' "$all" "$(offsets --from-beginning)"
for where in latest @now @+10m @-1s; do
    same "-o $where" '' "$(offsets -o $where)"
done
expect 2 '' "krc: -o @1760000000 is in milliseconds, which is 1970-01-21T08:53:20.000Z; for \
seconds, use @1760000000000$more" read -q -d "$LOGS" -t trimmed -o @1760000000 --until 52
for flag in -o --until; do
    expect 1 '' "krc: cannot find a time in v0-none-0: its records have no timestamps, as before \
Kafka 0.10; use offsets instead" read -q -d "$FIXTURES/kafka-0.8.2" -t v0-none $flag @2015-01-01
done
same '--until a time to come, of a folder' "$all" "$(offsets --until @+1d)"
same '--until a time before 1970' '' "$(offsets --until @1969-12-31)"
same '--until the last time there is' "$all" "$(offsets --until @9223372036854775807)"

# offset 126 is amid a compressed set of magic 1, whose header has only its last offset
amid() {
    "$KRC" read -q -d "$FIXTURES/kafka-0.11-upgraded-from-0.10" -t v1-gzip -f '%o\n' "$@"
}
same '--until @TIME amid a compressed set' 125 "$(amid --until @1795975650863 | tail -n 1)"
same '-o @TIME amid a compressed set' 126 "$(amid -o @1795975650863 | head -n 1)"
same '-o end' '' "$(offsets -o end)"
same '-o -3' '87 88 89 ' "$(offsets -o -3)"
same '-o N --until N' '60 61 ' "$(offsets -o 60 --until 62)"
same '--until end' '89 ' "$(offsets -o 89 --until end)"
same '-e beside another end' '88 ' "$(offsets -o 88 --until 89 -e)"
same '-e beside another end' '88 ' "$(offsets -o 88 -e --until 89)"
same '-e' '89 ' "$(offsets -o 89 -e)"
same '-c' '52 53 54 ' "$(offsets -c 3)"
same '-c over batches and partitions' 130 \
    "$("$KRC" read -q -d "$LOGS" -t txns -c 130 -f '\n' | wc -l)"
same '-o -1 in read_uncommitted' '198 ' "$("$KRC" read -q -d "$LOGS" -t txns-open -o -1 -f '%o ' \
    --isolation-level read_uncommitted)"
same '-o -1 in read_committed' '135 ' \
    "$("$KRC" read -q -d "$LOGS" -t txns-open -o -1 -f '%o ')"

# the first offset at or after a time is one whose record is: by the reference's timestamps
at=$(zcat "$EXPECTED/codec-none.read_committed.jsonl.gz" | jq -s -r '[.[] | select(.offset != null)] |
    .[400].timestamp')
first=$(zcat "$EXPECTED/codec-none.read_committed.jsonl.gz" | jq -s -r --argjson at "$at" '[.[] |
    select(.offset != null and .timestamp >= $at)] | .[0].offset')
for where in "@$at" "s@$at"; do
    same "-o $where" "$first" "$("$KRC" read -q -d "$LOGS" -t codec-none -o "$where" -c 1 -f %o)"
done
for until in "--until @$at" "--until e@$at" "-o e@$at"; do
    same "$until" "$first" "$("$KRC" read -q -d "$LOGS" -t codec-none $until -f '\n' | wc -l)"
done

# the high watermark, of a copy whose checkpoint says less than the log has
cp -r "$LOGS" "$dir/hwm"
sed 's/^trimmed 0 .*/trimmed 0 80/' "$LOGS/replication-offset-checkpoint" \
    >"$dir/hwm/replication-offset-checkpoint"
same '--until hwm' '78 79 ' "$("$KRC" read -q -d "$dir/hwm" -t trimmed -o 78 --until hwm -f '%o ')"
run 0 read -d "$dir/hwm" -t trimmed -f ''
same 'beyond the high watermark' 'krc: trimmed-0: 10 records are at or beyond the checkpointed high watermark 80: the broker may not have delivered them to consumers yet (--until hwm stops before them)' \
    "$(grep krc: "$dir/err")"
expect 0 '' '' read -q -d "$dir/hwm" -t trimmed -f ''
printf '0\n1\ntrimmed 0 95\n' >"$dir/hwm/replication-offset-checkpoint"
run 3 read -q -d "$dir/hwm" -t trimmed --until hwm -f '' --account json
same 'a high watermark beyond the end' '52 95 38 0 0 0 5 0 0' "$(account trimmed 0)"
run 3 read -d "$dir/hwm" -t trimmed -f ''
same 'is told' 1 "$(grep -c 'the log ends at offset 90, but its checkpoints say 95' "$dir/err")"

# what may be a loss is always said, whether or not notes are wanted
short='krc: trimmed-0: the log ends at offset 90, but its checkpoints say 95: the last segment is missing or incomplete, or the checkpoints are newer than the rest of a copy (--until hwm counts the missing offsets as lost)'
expect 3 '' "$short" read -q -d "$dir/hwm" -t trimmed -f ''
run 3 read --log-level warn -d "$dir/hwm" -t trimmed -f ''
same 'with --log-level warn, too' "$short" "$(grep krc: "$dir/err")"
expect 3 '' "$short" replay -q -d "$dir/hwm" -t trimmed --to "$dir/ends-early"
run 3 verify -q -d "$dir/hwm" -t trimmed
same 'by verify, too' "$short" "$(cat "$dir/err")"

# the lost end has a marker, so reading stops before committed records
cp -r "$LOGS" "$dir/cut"
truncate -s 20000 "$dir/cut/txns-1/00000000000000000000.log"
run 3 replay -q -d "$dir/cut" -t txns:1 --to "$dir/cut-saved"
same 'the advice' 1 "$(grep -c 'until hwm .* reads the committed records behind' "$dir/err")"
run 3 replay -q -d "$dir/cut" -t txns:1 --to "$dir/cut-saved" --strict
same 'without the advice' 60 "$(cat "$dir/cut-saved"/txns-1*.jsonl | wc -l)"
run 3 replay -q -d "$dir/cut" -t txns:1 --to "$dir/cut-saved" --until hwm
same 'with the advice' 62 "$(cat "$dir/cut-saved"/txns-1*.jsonl | wc -l)"

# a partition that the checkpoints list has no folder
mv "$dir/hwm/txns-0" "$dir/txns-0"
gone='krc: no directory for txns-0, but the checkpoints list records there: they are lost, unless they were deleted, or moved to another broker or disk (name all disks of a broker with -d)'
for command in read verify "replay --to $dir/without"; do
    run 3 $command -q -d "$dir/hwm" -t txns
    same "$command without a folder" "$gone" "$(cat "$dir/err")"
    run 0 $command -q -d "$dir/hwm" -t txns -p 1
    same "$command of another partition" '' "$(cat "$dir/err")"
done
run 3 verify -q -d "$dir/hwm"
same 'all partitions' 1 "$(grep -cFx "$gone" "$dir/err")"
run 1 read -q -d "$dir/hwm" -t txns -p 0
same 'alone' "$gone" "$(head -n 1 "$dir/err")"
touch "$dir/hwm/.kafka_cleanshutdown"
expect 3 '' "$gone" read -q -d "$dir/hwm" -t txns -f ''
rm "$dir/hwm/.kafka_cleanshutdown"
mv "$dir/txns-0" "$dir/hwm"
rm "$dir/hwm/replication-offset-checkpoint"
expect 1 '' 'krc: trimmed-0: no high watermark is checkpointed for it (replication-offset-checkpoint beside DIR/hwm/trimmed-0): choose another --until' \
    read -q -d "$dir/hwm" -t trimmed --until hwm

# ---- segments are missing: no record is delivered that was not, and none is gone uncounted
"$KRC" read -q -d "$LOGS" -t txns-segments -f '%o\n' | sort >"$dir/whole"
for log in "$LOGS"/txns-segments-0/*.log; do
    base=$(basename "$log" .log)
    [ "$base" -gt 0 ] && [ "$base" -lt 894 ] || continue
    mkdir -p "$dir/holes"
    cp -r "$LOGS/txns-segments-0" "$dir/holes"
    rm "$dir/holes/txns-segments-0/$base".*
    run 3 read -q -d "$dir/holes" -f '%o\n' --account json
    sort -o "$dir/out" "$dir/out"
    same "without $base, more" '' "$(comm -13 "$dir/whole" "$dir/out")"
    gone=$(comm -23 "$dir/whole" "$dir/out" | wc -l)
    same "without $base, less" true "$(tail -n 1 "$dir/err" | jq --argjson gone "$gone" \
        '.partitions[0] | .to == 980 and $gone > .skipped and $gone <= .lost + .skipped')"
    rm -r "$dir/holes"
done

# ---- accounts
run 3 read -d "$LOGS" -f '' --account json
same 'txns-open' '0 136 78 48 10 0 0 0 63' "$(account txns-open 0)"
same 'compacted' '0 566 26 0 27 513 0 0 0' "$(account compacted 0)"
same 'trimmed' '52 90 38 0 0 0 0 0 0' "$(account trimmed 0)"
same 'the sum' true "$(tail -n 1 "$dir/err" | jq '[.partitions[] | .to - .from == .delivered +
    .aborted + .control + .absent + .lost + .skipped] | all')"
expect 0 '' 'TOPIC   PARTITION FROM TO DELIVERED ABORTED CONTROL COMPACTED LOST SKIPPED IN-OPEN-TXN
trimmed         0   52 90        38       0       0         0    0       0           0' \
    read -d "$LOGS" -t trimmed -f ''
run 0 read -q -d "$LOGS" -t trimmed -c 2 -f '' --account json
same 'inside the first batch' '52 54 2 0 0 0 0 0 0' "$(account trimmed 0)"
expect 0 '' 'krc: trimmed-0: the end, at offset 90' \
    read --log-level debug -q -d "$LOGS" -t trimmed -f ''

# ---- resets, by policy
below='krc: trimmed-0: the offset is before the log start offset: reset from 3 to'
run 3 read -q -d "$LOGS" -t trimmed -o 3 -f '%o ' --account json
same 'nearest' "$all" "$(cat "$dir/out")"
same 'nearest tells' "$below 52; offsets 3 to 51 are lost" "$(head -n 1 "$dir/err")"
same 'nearest accounts' '3 90 38 0 0 0 49 0 0' "$(account trimmed 0)"
run 3 read -q -d "$LOGS" -t trimmed -o 3 -c 2 -f '%o ' --account json
same 'lost, and inside the first batch' '3 54 2 0 0 0 49 0 0' "$(account trimmed 0)"
run 3 read -q -d "$LOGS" -t trimmed -o 3 -f '%o ' --auto-offset-reset latest
same 'latest' '' "$(cat "$dir/out")"
run 3 read -q -d "$LOGS" -t trimmed -o 1000 -f '%o ' --auto-offset-reset earliest
same 'earliest' "$all" "$(cat "$dir/out")"
# nobody knows what was after the end: status 3, and a line that says so, although the account has no loss
run 3 read -q -d "$LOGS" -t trimmed -o 1000 -f '' --account json
same 'beyond the end' 'krc: trimmed-0: the offset is after the log end offset: reset from 1000 to 90; the loss is unknown, and a new history begins (see krc --help)' \
    "$(head -n 1 "$dir/err")"
same 'no loss is counted' '90 90 0 0 0 0 0 0 0' "$(account trimmed 0)"
run 3 read -q -d "$LOGS" -t trimmed -o 3 -f '%o ' --auto-offset-reset by_duration:PT1H
for policy in none error; do
    expect 1 '' 'krc: trimmed-0 at offset 3: the offset is before the log start offset (the log is 52 to 90), and auto.offset.reset is none: choose an offset or another policy' \
        read -q -d "$LOGS" -t trimmed -o 3 --auto-offset-reset "$policy"
done

# ---- -O
expect 3 'trimmed 0 52 - 90 90 90 90
txns-open 0 0 - 136 136 199 199' "$stuck" read -q -d "$LOGS" -t trimmed -t txns-open -f '' -O
expect 0 '{"topic":"trimmed","partition":0,"logStartOffset":52,"committedOffset":null,"position":90,"lastStableOffset":90,"highWatermark":90,"logEndOffset":90}' \
    '' read -q -d "$LOGS" -t trimmed -J -o latest -O

# ---- with a store: to the end in pieces, each record once
pieces=
while piece=$("$KRC" read -q -d "$LOGS" -t txns -c 17 --store "$db" -f '%p-%o ') &&
    [ -n "$piece" ]; do
    pieces=$pieces$piece
done
same 'in pieces' "$("$KRC" read -q -d "$LOGS" -t txns -f '%p-%o ')" "$pieces"
same 'what is committed' 'default|0|189|106|59|24
default|1|212|122|64|26' "$(sqlite3 "$db" 'SELECT o.group_id, o.partition, o.offset, delivered,
    aborted, control FROM offsets o JOIN histories USING (group_id, topic, partition, history)
    ORDER BY o.partition')"
expect 0 'txns 0 0 189 189 189 189 189
txns 1 0 212 212 212 212 212' '' read -q -d "$LOGS" -t txns --store "$db" -f '' -O
run 1 read -q -d "$LOGS" -t txns -p 0 --store "$db" -g other
said 'the store has its offset under the group "default"'
same 'another group' 3 \
    "$("$KRC" read -q -d "$LOGS" -t txns -p 0 --store "$db" -g other -o 0 -c 1 -f %o)"
same 'its next' 4 "$("$KRC" read -q -d "$LOGS" -t txns -p 0 --store "$db" -g other -c 1 -f %o)"
same '-o goes before what is stored' 60 \
    "$("$KRC" read -q -d "$LOGS" -t trimmed --store "$db" -o 60 -c 1 -f %o)"
same 'stored' 61 "$("$KRC" read -q -d "$LOGS" -t trimmed --store "$db" -o stored -c 1 -f %o)"

# a store remembers which cluster a group's rows were read from
mkdir "$dir/other"
cp -r "$LOGS/txns-0" "$LOGS/meta.properties" "$dir/other"
sed -i 's/^cluster.id=.*/cluster.id=elsewhere/' "$dir/other/meta.properties"
run 0 read -q -d "$LOGS" -t txns --store "$dir/mine.db" -g one -f ''
expect 1 '' 'krc: the offsets of group "one" in the offset store are from cluster "MkU3OEVBNTcwNTJENDM2Qg", and this is cluster "elsewhere": use another store or group; if the topics were copied, krc offsets migrate with --to-store finds the same records there; --moved-cluster (offset.store.moved.cluster=true) keeps the stored numbers, and so skips or repeats records unless the topics were moved with their offsets' \
    read -q -d "$dir/other" -t txns --store "$dir/mine.db" -g one
run 1 offsets lag --store "$dir/mine.db" -d "$dir/other" -g one
run 0 offsets lag --store "$dir/mine.db" -d "$LOGS" -g one
run 0 read -q -d "$dir/other" -t txns --store "$dir/mine.db" -g two -f ''
expect 0 'txns 0 0 189 189 189 - 189' '' \
    read -q -d "$dir/other" -t txns --store "$dir/mine.db" -g one -f '' -O --moved-cluster
same 'whose rows they are' 'one|elsewhere
two|elsewhere' "$(sqlite3 "$dir/mine.db" 'SELECT * FROM clusters')"
run 1 read -q -d "$LOGS" -t txns --store "$dir/mine.db" -g one
same 'the epochs that were read' '0|0' \
    "$(sqlite3 "$dir/mine.db" "SELECT leader_epoch, first_offset FROM epochs WHERE group_id = 'two'")"

# what stdout did not take is not committed
full='krc: cannot write to standard output: No space left on device'
"$KRC" read -q -d "$LOGS" -t codec-none --store "$db" >/dev/full 2>"$dir/err"
same 'exit status of a full disk' 1 $?
same 'a full disk' "$full" "$(cat "$dir/err")"
same 'nothing is committed' '' "$(sqlite3 "$db" "SELECT * FROM offsets WHERE topic = 'codec-none'")"
("$KRC" read -q -d "$LOGS" --store "$db" 2>"$dir/err"; echo $? >"$dir/status") | true
same 'exit status of a closed pipe' 1 "$(cat "$dir/status")"
same 'a closed pipe' '' "$(cat "$dir/err")"
# whatever writes: a pipe whose reader has gone
mkfifo "$dir/gone"
exec 7<>"$dir/gone" 8>"$dir/gone" 7<&-
for command in 'verify' 'verify --records' txns topics 'topics -J' 'offsets list' 'read --digest' \
    'read -f %o -O' 'read -X list' 'read --help'; do
    set -- $command
    name=$1
    shift
    [ "$name" != offsets ] || { name="offsets list" && shift; }
    "$KRC" $name -d "$LOGS" "$@" >&8 2>"$dir/err" 8>&-
    same "$command: a closed pipe" '1 ' "$? $(cat "$dir/err")"
done
"$KRC" replay -q -d "$LOGS" -t never --to "$dir/gone-to" >&8 2>"$dir/err" 8>&-
same 'what does not write: a closed pipe' '0 ' "$? $(cat "$dir/err")"
exec 8>&-
same 'nothing is committed' '' "$(sqlite3 "$db" "SELECT * FROM offsets WHERE topic = 'codec-none'")"

# Kafka 0.7 gives all of a compressed set one offset: what -c cuts in two comes again as a whole
mkdir "$dir/seven-0"
messages() { # messages ATTRIBUTES: a message of each line, or of all that comes where compressed
    perl -e '
        sub message {
            my ($attributes, $data) = @_;
            my $crc = 0xffffffff;
            for (unpack "C*", $data) {
                $crc ^= $_;
                $crc = $crc >> 1 ^ ($crc & 1 ? 0xedb88320 : 0) for 1 .. 8;
            }
            my $body = pack("CCN", 1, $attributes, $crc ^ 0xffffffff) . $data;
            print pack("N", length $body) . $body;
        }
        $/ = undef if $ARGV[0];
        while (<STDIN>) { chomp unless $ARGV[0]; message($ARGV[0], $_) }' "$1"
}
seven() {
    "$KRC" read -q -d "$dir/seven-0" --kafka-0.7 --store "$dir/seven.db" -f '%s ' "$@"
}
echo zero | messages 0 >"$dir/seven-0/00000000000000000000.kafka"
seq 1 4 | messages 0 | gzip -c | messages 1 >>"$dir/seven-0/00000000000000000000.kafka"
same 'as far as -c' 'zero 1 2 ' "$(seven -c 3)"
same 'the set again' '1 2 3 4 ' "$(seven)"
same 'and no more' '' "$(seven)"
run 1 read -d "$dir/seven-0"
same 'without the flag, the error names it' 1 "$(grep -c -- --kafka-0.7 "$dir/err")"

# a store that is none
printf 'no database at all, but long enough to be looked at' >"$dir/foreign.db"
run 1 read -q -d "$LOGS" -t trimmed --store "$dir/foreign.db"
same 'a foreign store is named' 1 "$(grep -c "$dir/foreign.db" "$dir/err")"
same 'and left alone' 'no database at all, but long enough to be looked at' \
    "$(cat "$dir/foreign.db")"

# ---- damage: told, the others go on; or skipped, and accounted for
cp -r "$LOGS" "$dir/damaged"
damage "$dir/damaged/codec-zstd-0/00000000000000000000.log" 3000
broken='codec-zstd-0 is corrupt at offsets 19 to 32, byte 2587 of DIR/damaged/codec-zstd-0/00000000000000000000.log: the batch'"'"'s checksum 0x53e6f7ee does not match its bytes'
expect 1 '' "krc: $broken
$stuck" read -q -d "$dir/damaged" -f ''
run 1 read -d "$dir/damaged" -f '' --account json
same 'holds before it' '0 19 19 0 0 0 0 0 0' "$(account codec-zstd 0)"
same 'others are read' '0 980 600 321 59 0 0 0 0' "$(account txns-segments 0)"
expect 3 '' "krc: codec-zstd-0: skipped up to offset 33: $broken
$stuck" \
    read -q -d "$dir/damaged" -f '' --skip-corrupt
run 3 read -d "$dir/damaged" -t codec-zstd -f '' --skip-corrupt --account json
same 'skipped' '0 750 736 0 0 0 0 14 0' "$(account codec-zstd 0)"
run 3 read -d "$dir/damaged" -t codec-zstd -f '' -X skip.corrupt.batches=true

# ---- closed standard streams
"$KRC" read -q -d "$LOGS" -t txns -p 0 -c 1 -f %o <&- >"$dir/closed"
same 'without standard input' '0 3' "$? $(cat "$dir/closed")"
"$KRC" read -q -d "$LOGS" -t txns -p 0 -c 1 -f %o 2>&- >"$dir/closed"
same 'without standard error' '0 3' "$? $(cat "$dir/closed")"
"$KRC" read -q -d "$LOGS" -t txns -c 1 >&- 2>"$dir/closed"
same 'without standard output' '1 krc: cannot write to standard output: Bad file descriptor' \
    "$? $(cat "$dir/closed")"

# ---- Values that are JSON
run 0 read -q -d "$LOGS" -t txns -J --encoding json
same '--encoding json' 228 \
    "$(jq -c 'select([has("value", "valueJson", "valueBase64") | select(.)] | length == 1)' "$dir/out" | wc -l)"
cp "$dir/out" "$dir/json"
run 0 read -q -d "$LOGS" -t txns -J
same 'values that are JSON' "$(jq -c '.value | try fromjson catch "none"' "$dir/out" | grep -vc '^"none"$')" \
    "$(grep -c valueJson "$dir/json")"

# ---- --tail N: the last records, not offsets
for count in 1 3 60 100000; do
    run 0 read -q -d "$LOGS" -t txns --tail $count -f '%p %o\n'
    cp "$dir/out" "$dir/tail"
    run 0 read -q -d "$LOGS" -t txns -f '%p %o\n'
    same "the last $count records" "$(for p in 0 1; do grep "^$p " "$dir/out" | tail -n $count; done)" \
        "$(cat "$dir/tail")"
done
run 0 read -q -d "$LOGS" -t txns -p 0 --tail 2 --until 100 -f '%o\n'
cp "$dir/out" "$dir/tail"
run 0 read -q -d "$LOGS" -t txns -p 0 --until 100 -f '%o\n'
same 'the last records before an offset' "$(tail -n 2 "$dir/out")" "$(cat "$dir/tail")"

# ---- usage
expect 2 '' "krc: read: no source: name a cluster with -b or a log directory with -d$more" read
expect 2 '' "krc: bootstrap.servers: invalid entry \"x:\": the port must be from 1 to 65535$more" read -b x:
expect 2 '' "krc: read: no topic: name one with -t, or all that match with -t ^REGEX$more" \
    read -b 127.0.0.1:1
expect 2 '' "krc: -b and -d exclude each other: read from a cluster or from log directories$more" \
    read -b 127.0.0.1:1 -d "$LOGS"
for names in fetch msg,fetch all; do
    expect 2 '' "krc: -d \"$names\": no such log directory; for debug messages use --trace all$more" \
        read -d $names
done
expect 1 '' 'krc: cannot find /nowhere/at/all: No such file or directory' read -d /nowhere/at/all
expect 2 '' "krc: read: unexpected argument \"txns\"; did you mean -t txns?$more" read -d "$LOGS" txns
member() { # member MESSAGE ARGUMENTS...
    message=$1
    shift
    expect 2 '' "krc: read: $message$more" read -b 127.0.0.1:1 -t t --join "$@"
}
member "--join needs a cluster's group: name both with -b and -g"
expect 2 '' "krc: read: --commit needs a cluster's group: name both with -b and -g$more" \
    read -d "$LOGS" -t txns -g g --commit
member "--join uses the group's committed offsets: leave out --store" -g g --store "$dir/x"
member "--join starts at the group's offsets and follows the topics: leave out -o, -e and --until, or use --commit instead of --join" \
    -g g -e
member '--join gets its partitions from the group: leave out -p, or use --commit instead of --join' -g g -p 0
expect 2 '' "krc: unknown property \"isolation.levl\"; the nearest is isolation.level$more" \
    read -d "$LOGS" -X isolation.levl=read_committed
expect 2 '' "krc: invalid isolation.level \"some\": must be one of: read_committed, read_uncommitted$more" \
    read -d "$LOGS" --isolation-level some
expect 2 '' "krc: --log-format \"0.6\": use text or json$more" \
    read -d "$LOGS" --log-format 0.6
expect 2 '' "krc: -X \"isolation.level\": use NAME=VALUE, or -X list$more" \
    read -d "$LOGS" -X isolation.level
expect 2 '' "krc: -X \"sasl.password\": use NAME=VALUE, or -X list$more" \
    read -d "$LOGS" -X sasl.password:secret
for where in x -x --1 1x '' @ @x s@ @2026-13-01T00:00 @-10 @10m; do
    expect 2 '' "krc: -o \"$where\": use stored, earliest, latest, N, -N, @MS, @YYYY-MM-DD[Thh:mm:ss], @now \
or @-10m$more" \
        read -d "$LOGS" -o "$where"
done
for where in x -3 @x e@ ''; do
    expect 2 '' "krc: --until \"$where\": use an offset, @TIME, end or hwm$more" \
        read -d "$LOGS" --until "$where"
done
for count in 0 -1 x 1x 99999999999999999999; do
    expect 2 '' "krc: -c \"$count\": must be 1 or greater$more" read -d "$LOGS" -c "$count"
done
expect 2 '' "krc: -o \"5\" is after --until \"2\"$more" \
    read -d "$LOGS" -o 5 --until 2
expect 2 '' "krc: -o \"@1970-01-01T00:00:05.000Z\" is after --until \"@1970-01-01T00:00:02.000Z\"$more" \
    read -d "$LOGS" -o @5000 --until @2000
expect 0 '' '' read -q -d "$LOGS" -t codec-none -o 5 --until 5
expect 2 '' "krc: --timeout-ms \"x\": must be from 0 to 2147483647$more" read -d "$LOGS" --timeout-ms x
expect 2 '' "krc: --account \"xml\": use json$more" read -d "$LOGS" --account xml
expect 2 '' "krc: --log-level \"x\": use warn, info or debug$more" read -d "$LOGS" --log-level x
expect 2 '' "krc: --encoding \"x\": use base64 or json$more" read -d "$LOGS" -J --encoding x
expect 2 '' "krc: read: --encoding needs --json$more" read -d "$LOGS" --encoding base64
expect 2 '' "krc: read: --json, --digest and -f exclude each other$more" read -d "$LOGS" -J -f %s
expect 2 '' "krc: -f \"%x\": after a % use one of: t p o k s h T I S K R %$more" \
    read -d "$LOGS" -f %x
expect 2 '' "krc: -f \"%\": after a % use one of: t p o k s h T I S K R %$more" read -d "$LOGS" -f %
expect 2 '' "krc: read: -o stored needs an offset store: name it with --store$more" \
    read -d "$LOGS" -o stored
expect 2 '' "krc: read: -g needs a cluster or an offset store: name it with --store$more" \
    read -d "$LOGS" -g g
expect 2 '' "krc: read: unknown flag --nope$more" read --nope
source="-d $LOGS" called='the log directories have'
for command in read topics txns verify "offsets list" "replay --to $dir/none"; do
    missing 'topic "nope"' -t nope
    missing 'topic "txn"; the nearest is "txns"' -t txn -p 0
    missing 'topic "codec-noen"; the nearest is "codec-none"' -t codec-noen
    [ "$command" = 'offsets list' ] && continue
    missing 'topics that match "^nope"' -t '^nope'
    missing 'partition 7-9 of topics that match "^txns"' -t '^txns' -p 7-9
    missing 'partition 7-9 of topic "txns"; there are partitions 0 to 1' -t txns:7-9
done
expect 1 '0' 'krc: the log directories have no topic "nope"' \
    read -q -d "$LOGS" -t never -t nope -t codec-none -c 1 -f '%o'
expect 1 '' 'krc: the log directories have no partition 5 of topic "never"; there is partition 0' read -q -d "$LOGS" -t never:0,5
expect 1 '' 'krc: the log directories have no such partition (topics named __* are read only where -t names them)' \
    read -q -d "$LOGS/__consumer_offsets-1"
expect 0 '' '' read -q -d "$LOGS" -t never --timeout-ms 0

run 0 read --help
same 'help' 1 "$(grep -c 'value  *payload' "$dir/out")"
run 0 read -X list
same '-X list' 1 "$(grep -c '^isolation.level = read_committed$' "$dir/out")"
