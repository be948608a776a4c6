#!/bin/sh
# Missing offsets: exit statuses, messages and log.gaps, for a cluster and for log directories.

me=tests/cli/gaps.sh
. tests/cli/common
"${HOSTILE:-build/release/tests/cli/hostile}" gaps >"$dir/address" &
on_exit="{ kill -9 $!; wait $!; } 2>/dev/null"
while [ ! -s "$dir/address" ]; do sleep 0.1; done
b=$(cat "$dir/address")

says() {
    same "reports of $1" 1 "$(grep -cF -- "$1" "$dir/err")"
}

# ---- a gap, without the right to describe the topic's configuration
run 0 read -b "$b" -t t -e -q
says 'offsets 5 to 6 are missing'
says DescribeConfigs
run 3 read -b "$b" -t t -e -q --strict
says 'count as compacted'
run 0 read -b "$b" -t t -e -X log.gaps=compacted --account json
same 'compacted' '0 10 8 0 0 2 0 0 0' "$(account t 0)"
run 3 read -b "$b" -t t -e -X log.gaps=lost --account json
same 'lost' '0 10 8 0 0 0 2 0 0' "$(account t 0)"
run 2 read -b "$b" -t t -e -X log.gaps=maybe
run 0 read -b "$b" -t v -e -q --strict
same 'lines about gaps within a segment' 0 "$(wc -l <"$dir/err")"
run 3 read -b "$b" -t v -e -q -X log.gaps=lost
same 'lines about 30 gaps' 21 "$(wc -l <"$dir/err")"
says '--log-level debug lists them'
run 3 read -b "$b" -t v -e --log-level debug -X log.gaps=lost
same 'the same with --log-level debug' 30 "$(grep -c 'log.gaps is lost' "$dir/err")"

# ---- a replay that continues still finds that the log was compacted
run 0 replay -b "$b" -t w --to "$dir/w" --until 9
run 0 replay -b "$b" -t w --to "$dir/w" --account json
same 'continued' '0 11 8 0 0 3 0 0 0' "$(account w 0)"

# ---- a later run of a replay says why its status is 3
run 3 replay -b "$b" -t t --to "$dir/lost" -q -X log.gaps=lost
same 'the first run' 0 "$(grep -c 'earlier runs' "$dir/err")"
expect 3 '' 'krc: t-0: earlier runs counted 2 offsets as lost and 0 as skipped; only a replay into a new output counts them anew, and with --new-losses-only they fail no further run' \
    replay -b "$b" -t t --to "$dir/lost" -q

# ---- an empty tail: the position stays, and what came before is committed
# Each command takes five seconds, so they run side by side.
begin() { # begin NAME ARGUMENTS...
    name=$1
    shift
    { "$KRC" "$@" -b "$b" >"$dir/$name.out" 2>"$dir/$name.err"; echo $? >"$dir/$name.status"; } &
    running="$running $!"
}
ended() { # ended NAME STATUS
    cp "$dir/$1.err" "$dir/err"
    same "exit status of $1" "$2" "$(cat "$dir/$1.status")"
}
running=
printf 'at,u,0,5\nbefore,u,0,3\n' >"$dir/lag.csv"
run 0 offsets import "$dir/lag.csv" --store "$dir/lag.db"
begin replay replay -t u:0 --to "$dir/to" -q --account json
begin read read -t u:0 -e -q --store "$dir/s.db" -g g
begin join replay -t u -g g --join --to "$dir/joined" -q
begin lag offsets lag --store "$dir/lag.db" -J
"${HOSTILE:-build/release/tests/cli/hostile}" gaps >"$dir/own" &
on_exit="$on_exit; { kill -9 $!; wait $!; } 2>/dev/null"
while [ ! -s "$dir/own" ]; do sleep 0.05; done
b=$(cat "$dir/own")
begin tail read -t u:0 -e -q --tail 3 -f '%o\n'
wait $running

ended replay 3
says 'offsets 5 to 7 were not read'
says DescribeConfigs
same 'the account' '0 5 5 0 0 0 0 0 0' "$(account u 0)"
same 'the records' 5 "$(cat "$dir"/to/*.jsonl | wc -l)"
ended read 3
says 'offsets 5 to 7 were not read'
same 'the position' 5 "$(sqlite3 "$dir/s.db" 'SELECT offset FROM offsets')"
ended tail 3
same 'the last records' '2 3 4' "$(xargs <"$dir/tail.out")"
# the search and the reading probe once each, and the refusal is remembered
same 'denied requests of --tail' 1 "$(grep -c refused "$dir/own")"
ended join 3
says 'u-0: offsets 5 to 7 were not read'
says 'u-1: offsets 5 to 7 were not read'
ended lag 0
says 'upper bound: the broker returns no records'
same 'lags' '["at",3,true] ["before",5,null]' \
    "$(jq -c '[.group, .lag, .lagIsUpperBound]' "$dir/lag.out" | paste -sd ' ')"

# ---- a log directory without a segment, and without traces of compaction
mkdir "$dir/one" "$dir/two"
log=$dir/two/txns-segments-0
cp -r "$LOGS/txns-segments-0" "$log"
chmod -R u+w "$log"
set -- "$log"/*.log
mv "$2" "$dir/second"
run 3 read -d "$dir/two" -f ''
says 'set log.gaps=compacted'
run 0 read -d "$dir/two" -f '' -X log.gaps=compacted
mv "$dir/second" "$2"

# ---- the log starts before its first segment; only the broker's first disk shows remote storage
rm "${1%.log}".*
printf '0\n1\ntxns-segments 0 0\n' >"$dir/two/log-start-offset-checkpoint"
run 3 read -d "$dir/two" -f '' # only a tiered topic is listed with 0
says 'they may be in remote storage'
printf '0\n1\ntxns-segments 0 1\n' >"$dir/two/log-start-offset-checkpoint"
cp "$LOGS/meta.properties" "$dir/one"
run 0 read -d "$dir/one" -d "$dir/two" -f ''
run 3 read -d "$dir/two" -f '' -X log.gaps=lost
mkdir "$dir/one/remote-log-index-cache"
run 3 read -d "$dir/one" -d "$dir/two" -f ''
says 'they may be in remote storage'
run 3 read -d "$dir/two" -d "$dir/one" -f ''
mkdir "$dir/two/__remote_log_metadata-0"
run 3 read -d "$dir/two" -t txns-segments -f ''
