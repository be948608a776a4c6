#!/bin/sh
# A broker that sends names, addresses and texts which none should (tests/cli/hostile.c): they are
# reported once, never used, and never reach the terminal as they are.

me=tests/cli/hostile.sh
. tests/cli/common
broker=
# by SIGKILL, for a test's runner hands any other on to all of its process group
on_exit='{ kill -9 $broker; wait $broker; } 2>/dev/null'
serve() { # serve MODE: the broker is at $b
    [ -z "$broker" ] || { kill -9 $broker; wait $broker; } 2>/dev/null
    : >"$dir/address"
    "${HOSTILE:-build/release/tests/cli/hostile}" "$1" >"$dir/address" &
    broker=$!
    while [ ! -s "$dir/address" ]; do kill -0 $broker || exit 1; sleep 0.1; done
    b=$(cat "$dir/address")
}

serve names
to=$dir/a/b/to
mkdir -p "$to"
bad='"../../victim", which is not a valid topic name'
echo precious >"$dir/a/victim-0.jsonl"

# what stands outside of DIR: what stood there before
untouched() {
    same "$1: outside" 'victim-0.jsonl' "$(cd "$dir/a" && find . -path ./b -prune -o -type f -print |
        sed 's#^./##')"
    same "$1: outside" precious "$(cat "$dir/a/victim-0.jsonl")"
    rm -rf "$to"
    mkdir "$to"
}
# how often the last run has reported something
told() {
    same "reports of $2" "$1" "$(grep -cF -- "$2" "$dir/err")"
}

# ---- topics
for format in jsonl raw segment; do
    run 0 replay -b "$b" -t '^[^u]' --to "$to" --format $format
    told 1 "$bad"
    same "$format: partitions" t "$(sed -n 's/^\([a-z./]*\) *0 .*/\1/p' "$dir/err")"
    untouched $format
done
run 0 replay -b "$b" -t '^[^u]' --to "sqlite:$to/records.db"
told 1 "$bad"
same 'sqlite' '5|t' "$(sqlite3 "$to/records.db" 'SELECT count(*), min(topic) FROM records')"
untouched sqlite
run 0 replay -b "$b" -t '^[^u]' --to "$to" -g g --join
told 1 "$bad"
untouched join
run 0 read -b "$b" -t '^[^u]' -e
told 1 "$bad"
same 'records of t' 5 "$(wc -l <"$dir/out")"
for command in topics txns 'offsets list -g g' 'offsets lag -g g' 'offsets export -g g' \
    'offsets groups -g g'; do
    run 0 $command -b "$b" -t '^[^u]'
    told 1 "the cluster lists a topic $bad"
    case $command in offsets*) told 1 'offsets of topics without a valid name, such as "../../victim"' ;; esac
    same "$command" 0 "$(grep -c victim "$dir/out")"
done
same 'export of g, although the leader of u cannot be reached' 't,0,5 u,0,3' \
    "$("$KRC" offsets export -b "$b" -g g -X default.api.timeout.ms=3000 2>/dev/null | xargs)"

# ---- an end that is to come
run 1 replay -b "$b" -t t --to "$to" --until @2200-01-01 --timeout-ms 300
told 1 'will not be read: add --follow'
untouched 'an end to come'

# ---- the command line
rule="not a valid topic name: use 1 to 249 letters, digits, '.', '_' and '-', but not \".\" or \"..\""
for topic in ../../x .. . /tmp/x 'a b' ''; do
    for command in "replay --to $to" 'replay --join -g g --to '"$to" read topics txns \
        'offsets list' 'offsets migrate'; do
        [ -z "$topic" ] && rule='use TOPIC, TOPIC:0,3 or ^REGEX'
        expect 2 '' "krc: -t \"$topic\": $rule$more" $command -b "$b" -t "$topic"
    done
done
untouched 'the command line'

# ---- addresses
run 1 read -b "$b" -t u -e --timeout-ms 2000
told 1 'broker 2 advertises "127.0.0.1", port '
same 'records of u' 0 "$(wc -l <"$dir/out")"

# ---- texts
serve texts
bad="$(printf '\033]0;x\007\nkrc: forged\302\2332J\342\200\256\303\251\346\274\242')"
shown="$(printf '%s' '\x1b]0;x\x07\x0akrc: forged\xc2\x9b2J\xe2\x80\xae'; printf '\303\251\346\274\242')"
export LC_ALL=C.UTF-8

# nothing but visible ASCII, what is visible of the texts, and line ends; and no line of theirs
fit() {
    sed "s/$(printf '\303\251\346\274\242')//g" "$dir/out" "$dir/err" | LC_ALL=C tr -d '\n -~' >"$dir/rest"
    same "what does not belong on a terminal: $1" 0 "$(wc -c <"$dir/rest")"
    same "forged lines: $1" 0 "$(cat "$dir/out" "$dir/err" | grep -c '^krc: forged')"
}
for command in 'topics' 'topics -J' 'txns' 'txns -J' 'offsets list' 'offsets list -J' 'offsets lag' \
    'offsets groups' 'offsets groups -J' 'offsets at' 'txns abort -t t --include-open' \
    'offsets export -J' "replay --to $dir/texts -t t" 'read -e -t t -q' 'read -e -t t -O'; do
    run 0 $command -b "$b"
    fit "$command"
done
for value in topics:.rack txns:.transactionalId 'txns:.coordinatorState' 'offsets list:.group' \
    'offsets groups:.assignor' 'offsets list:.memberId' 'offsets list:.clientId' 'offsets list:.host' 'offsets list:.metadata'; do
    run 0 ${value%%:*} -J -b "$b"
    same "$value ends so" "$bad" "$(jq -r "${value#*:}" "$dir/out" | sed '1s/^[a-zO]*//')"
done
run 0 topics -b "$b"
same 'the rack' "rack$shown" "$(awk 'NR == 2 { print substr($0, index($0, "rack")) }' "$dir/out" |
    sed 's/ *[0-9]* *[0-9]* *[0-9]* *[-0-9]*$//')"
same 'lines are of one width' 1 "$(while IFS= read -r line; do printf '%s' "$line" | wc -L
    done <"$dir/out" | sort -u | wc -l)"

# exports hold the texts as they are, and are read again
run 0 offsets export -b "$b"
same 'CSV' "\"group$bad\",t,0,3" "$(cat "$dir/out")"
run 0 offsets export -J -b "$b"
cp "$dir/out" "$dir/export.json"
run 0 offsets import "$dir/export.json" --store "$dir/texts.db"
run 0 offsets list --store "$dir/texts.db"
fit 'a store'
same 'the group of a store' "group$bad" \
    "$(sqlite3 "$dir/texts.db" 'SELECT group_id FROM offsets' 2>/dev/null || echo none)"

# ---- a commit that is pending in a transaction that nobody ends
serve pending
run 0 read -b "$b" -t t -g g --commit -o earliest -e --timeout-ms 1900 -f %o
same 'a given start does not need the offset' 01234 "$(cat "$dir/out")"
serve pending
pending='a newer commit is pending in an open transaction; offset 3 is the last stable one'
run 1 read -b "$b" -t t -g g -e --timeout-ms 1000
told 1 'the committed offset of t-0 is pending in an open transaction'
run 0 offsets list -b "$b" -g g
same 'list' 'g t 0 0 3 5 5 - 2 0 - - Empty pending in a transaction' \
    "$(sed -n '2s/  */ /gp' "$dir/out")"
run 0 offsets list -b "$b" -g g -J
same 'list -J' '3 2 true in the log' \
    "$(jq -r '"\(.committedOffset) \(.lag) \(.pending) \(.range)"' "$dir/out")"
expect 0 't,0,3' "krc: group g: t-0: $pending" offsets export -b "$b" -g g
run 0 offsets export -b "$b" -g g -J
same 'export -J' '3 true' "$(jq -r '.[] | "\(.offset) \(.pending)"' "$dir/out")"
run 0 offsets reset -b "$b" -g g --shift-by 1 -t t
told 1 "$pending"

# ---- offsets that are none
printf 't,0,10070\n' >"$dir/beyond.csv"
run 1 offsets import "$dir/beyond.csv" -b "$b" -g g
told 1 'offset 10070 of group "g" is beyond the end of the log, 5'
run 1 offsets import "$dir/beyond.csv" -b "$b" --store "$dir/beyond.db"
told 1 'is beyond the end of the log, 5'
run 0 offsets import "$dir/beyond.csv" --store "$dir/beyond.db"
told 1 'offsets were not checked against the log: name it with -b or -d'
run 0 offsets lag --store "$dir/beyond.db" -b "$b"
same 'lag' 'default t 0 0 10070 5 5 - - 0 beyond the end' "$(sed -n '2s/  */ /gp' "$dir/out")"
run 0 offsets lag --store "$dir/beyond.db" -b "$b" -J
same 'lag -J' 'null beyond the end' "$(jq -r '"\(.lag) \(.range)"' "$dir/out")"
expect 0 't,0,10070' 'krc: group default: t-0: offset 10070 is beyond the end of the log, 5' \
    offsets export --store "$dir/beyond.db" -b "$b" -g default

# ---- no topics, and those that are not there
serve empty
expect 0 'TOPIC PARTITION LEADER PREFERRED REPLICAS IN-SYNC ELIGIBLE RACK LOG-START LAST-STABLE HIGH-WATERMARK LOG-END' \
    '' topics -b "$b"
expect 0 '' '' topics -J -b "$b"
run 0 txns -b "$b"
serve orders
source="-b $b" called='the cluster has'
for command in 'read -e' topics txns 'offsets list' 'offsets lag -g g' 'offsets export -g g' \
    'offsets reset -g g --to-latest' "replay --to $dir/none"; do
    missing 'topic "odrers"; the nearest is "orders"' -t odrers
    case $command in
    read* | replay*) missing 'topic "nope"' -t nope -t none ;; # they would read a topic that exists
    *) missing 'topic "nope"' -t t -t nope ;;
    esac
    case $command in offsets*) continue ;; esac
    missing 'topics that match "^nope" (internal ones match with -X exclude.internal.topics=false)' \
        -t '^nope'
    missing 'partition 1,7 of topic "t"; there is partition 0' -t t -p 1,7
done
for command in list lag export; do
    run 1 offsets $command -b "$b" -g g -t orders -t t -t '^o'
    same "what $command misses" 'krc: group "g" has no committed offset of topic "orders"
krc: group "g" has no committed offset of topics that match "^o"' "$(cat "$dir/err")"
    same "what $command has" 1 "$(grep -c '^g *t \|^t,0,3' "$dir/out")"
done

# ---- an API that the broker lacks: said in a sentence, and no wait
lacks() { # lacks TEXT ARGUMENTS...: and nothing but that
    text=$1
    shift
    timeout 20 "$KRC" "$@" -b "$b" >"$dir/out" 2>"$dir/err" </dev/null
    same "$*: exit status" 1 $?
    same "$*" "krc: $text" "$(grep -v '^krc: t-0: assigned by' "$dir/err")"
}
serve without-ListOffsets
old='ListOffsets failed: UNSUPPORTED_VERSION (the broker does not support this version of the request)'
for command in 'read -q -e' 'read -q -e -o -2' "replay -q --to $dir/old" topics txns 'offsets lag -g g' \
    'offsets list -g g' 'offsets reset -g g --to-latest'; do
    lacks "t-0: $old" $command -t t
done
for api in JoinGroup SyncGroup; do
    serve without-$api
    lacks "cannot join group g: the broker is too old for $api" \
        read -q -t t -g g --join
done
serve without-OffsetFetch
lacks "t-0: OffsetFetch failed: UNSUPPORTED_VERSION (the broker does not support this version of the request)" read -q -t t -g g --commit -e
lacks 'group g: the broker is too old for OffsetFetch' offsets list -g g
serve without-Fetch
lacks "cannot reach the cluster: $b: older than Kafka 0.11, or not a broker: no common version of Fetch" read -q -t t -e

# ---- many partitions, half of them without a leader
serve many
for json in '' -J; do
    run 1 topics -b "$b" $json
    same "partitions $json" 2500 "$(grep -c . "$dir/out" | awk -v j="$json" '{ print $1 - (j == "") }')"
    same "offsets $json" 1250 "$(grep -cE ' 7 +7 +7|:7,.*:7,.*:7,' "$dir/out")"
    told 500 'ListOffsets timed out: no leader'
    told 750 'not asked for its offsets: it has no leader'
done
same 'in their order' "$(seq 0 2499 | cksum)" "$(jq .partition "$dir/out" | cksum)"
run 1 topics -b "$b" -t t -p 1999-2501
same 'some of them' 1999,2499 "$(awk 'NR > 1 { print $2 }' "$dir/out" | sed -n '1p;$p' | paste -sd,)"
told 1 'the cluster has no partition'

# ---- an aborted transaction that the broker does not list
serve unlisted
run 0 read -b "$b" -t t -e -f '%o '
same 'with the marker in the same response' '0 1 2 3 4 7 8 9 ' "$(cat "$dir/out")"
for command in 'read -e' "replay --to $dir/unlisted"; do
    run 3 $command -q -b "$b" -t t -X max.partition.fetch.bytes=1
    told 1 't-0: misjudged: a transaction from offset 5 on, by its marker at 10'
done
run 3 read -b "$b" -t t -e -X max.partition.fetch.bytes=1 --account json
same 'in the account' '[{"topic":"t","partition":0,"from":5,"marker":10}]' \
    "$(tail -n 1 "$dir/err" | jq -c .misjudged)"

# ---- a new partition
serve grows
"$KRC" replay -q -b "$b" -t t --to "$dir/grows" --follow -X metadata.max.age.ms=100 &
follower=$!
for _ in $(seq 600); do
    [ -s "$dir/grows/t-1.jsonl" ] && break
    sleep 0.1
done
kill -INT $follower
wait $follower
same 'a new partition is followed' '0 5' "$? $(wc -l <"$dir/grows/t-1.jsonl")"
