#!/bin/sh
# CSV, counts and times of krc read; and the hints for guesses that do something else.

me=tests/cli/guesses.sh
. tests/cli/common
. tests/fault/common

PYTHONPATH=tests/kafka python3 -B - "$dir/logs" <<'PYTHON'
import pathlib, sys
from logs import Record, write_log

to = pathlib.Path(sys.argv[1])
values = [None, b"", b'a,"b"\nc', b"\xff", b"\xfe", b"=1+1", b"-2+3", b" @x", b"-1.5e3", b"+7", "é".encode()]
write_log(to, [Record(value) for value in values])
write_log(to, [Record(b'{"a": 1}', (14).to_bytes(8, "big"), -1, [(b"h", b"v")])], "keyed-0")
write_log(to.with_name("escapes"), [Record("\x1b[2J\x9b".encode())])
write_log(to.with_name("late"), [Record(b"v", None, 1700000000000 + ms) for ms in (0, 5, 1, 2, 9)])
PYTHON
logs="-d $dir/logs"

# ---- --csv and %I
header=topic,partition,offset,timestamp,key,value,headers
run 0 read $logs -t t --csv -q
same 'rows' "$header<"'
0,,,[]<
1,,"",[]<
2,,"a,""b""
c",[]<'"
3,,base64:/w==,[]<
4,,base64:/g==,[]<
5,,'=1+1,[]<
6,,'-2+3,[]<
7,,' @x,[]<
8,,-1.5e3,[]<
9,,+7,[]<
10,,é,[]<" "$(tr '\r' '<' <"$dir/out" | sed 's/^t,0,\([0-9]*\),2023-11-14T22:13:20.000Z/\1/')"
said 'base64:..., first in t-0 at offset 3'
said "a leading ', first in t-0 at offset 5"
same 'one warning of each' 2 "$(wc -l <"$dir/err")"
expect 0 "$(printf '%s\r\n' $header 'keyed,0,0,,14,"{""a"":1}","[{""key"":""h"",""value"":""v""}]"')" '' \
    read $logs -t keyed --csv --decode key=q,value=json -q
expect 0 "$(printf '%s\r' $header)" '' read $logs -t t --csv --key none -q
run 2 read $logs --csv -J
run 2 read $logs --csv -O
expect 0 2023-11-14T22:13:20.000Z '' read $logs -t t -c 1 -f %I -q
expect 0 NULL '' read $logs -t keyed -Z -f %I -q

# ---- --count
for flags in '' '-c 7' '--key k31' --latest-per-key '--tail 2' '--key none'; do
    expect 0 "$("$KRC" read -d "$LOGS" -t txns $flags -J -q | wc -l)" '' read -d "$LOGS" -t txns $flags --count -q
done
run 2 read $logs --count 5
said 'use -c 5'
start_cluster
expect 0 40 '' read -b "$address" -t t --count -q
run 2 read -b "$address" -t t --count -g g --commit
run 0 read $logs -t t -c 3 --store "$dir/krc.db"
expect 0 8 '' read $logs -t t --count --store "$dir/krc.db" -q
expect 0 11 '' read $logs -t t --count --store "$dir/krc.db" -o earliest -q
expect 0 8 '' read $logs -t t --count --store "$dir/krc.db" -q

# ---- Hints, whose advice works
for format in json jsonl parquet '{{.Value}}' csv; do
    run 2 read $logs -t t -c 2 --format "$format" --store "$dir/never.db"
    same "-f $format consumes nothing" '' "$(cat "$dir/out" "$dir/never.db" 2>/dev/null)"
done
said 'use --csv'
expect 0 14 '' read $logs -t keyed --decode key=q --key 14 -f %k -q
run 2 replay -b "$address" --to "$dir/all" --all-topics
said "use -t '^.*'"
run 0 replay -b "$address" --to "$dir/all" -t '^.*'
on_terminal 80 read -d tests/data/decode/logs -t orders
same 'Avro on a terminal' 1 "$(grep -ac 'add --decode value=avro' "$dir/out")"
on_terminal 80 read $logs -t keyed
same 'text on a terminal' 0 "$(grep -ac binary "$dir/out")"

on_terminal 80 read -d "$LOGS" -t __consumer_offsets -c 1
same 'commits on a terminal' 1 "$(grep -ac 'use krc offsets list' "$dir/out")"

# ---- Habits from kcat, kafkactl and rpk
run 0 read -d "$LOGS" -t txns -o -20
said 'use --tail 20'
run 0 read $logs -t keyed -f '%s{hex}'
said 'braces after %s as text'
run 0 read $logs -t t -o -3 -f '%t{partition=%p} %%s{hex}'
same 'no hint without a reason' 0 "$(grep -c '^krc: -' "$dir/err")"
"$KRC" read -b "$address" -t t --tail 1 --timeout-ms 2000 >"$dir/out" 2>"$dir/err"
said 'to exit, add -e'
run 0 read $logs -t t --grep 'p[12]'
said 'not a pattern'
run 1 read -d "$LOGS" -t txns:0 -p 1
said 'both -t txns:0 and -p 1'
run 0 offsets reset -b "$address" -t t -g a,b --to-latest
said 'for several groups, repeat -g'
for property in enable.auto.commit enable.auto.offset.store; do
    run 2 read -b "$address" -t t -g g --join -X $property=false -c 1
    said "--join always commits, which contradicts -X $property"
    same "$property is not called needless first" 1 "$(wc -l <"$dir/err")"
    echo "$property=false" >"$dir/application"
    tell "begin classic $NO_OFFSETS"
    run 0 read -b "$address" -t t -g g --join -F "$dir/application" -c 1 -q
    same "a file's $property is no contradiction" '' "$(cat "$dir/err")"
done
tell "begin classic $NO_OFFSETS"
run 0 read -b "$address" -t t -g g -X enable.auto.commit=true --join -c 1 -q
same '--join commits anyway' '' "$(cat "$dir/err")"
run 0 read --help
same "the headers of kcat 1.7" 1 "$(grep -cF 'headers [key, value, ...]' "$dir/out")"
while IFS='|' read -r typed cure; do
    run 2 $typed
    said "$cure"
done <<'END'
read -o 2:5|use -o 2 --until 5
read -o :end|use -o earliest --until end
read -o @-3h:end|use -o @-3h --until end
read -o @-3h:-1h|use -o @-3h --until @TIME
read -o @2026-01-01T10:00:00Z:2026-01-02|use -o @2026-01-01T10:00:00Z --until @2026-01-02
read -o @2026-01-01T10:00:99|use stored, earliest
read -o json|use -J
read -o 0=5|use -p PARTITION -o N
read -f %v|use %s for the value
read --from 2026-01-01T10:00|use -o @2026-01-01T10:00 instead
read --from @-2h|use -o @-2h instead
read --from 300|use -o 300 instead
read --from=300|use -o 300 instead
read --from -2h -e|use -o @-2h instead
replay --from yesterday|use -o N or -o @TIME instead
verify --from /var/lib/kafka|use -d DIR
read --no-commit|moves no group
count|use krc read -t TOPIC --count
import|an action of krc offsets
read --committed|that is the default
offsets reset --to-oldest|use --to-earliest
offsets reset --to-timestamp 5|use --to-datetime TIME
offsets migrate --from-bootstrap-server x|-b names the source
offsets migrate --save-offsets|--report FILE
prune --delete|--keep DURATION
txns list|krc txns alone
read --from-timestamp 5|use -o @TIME
offsets at -t t:0:1700000000000|use krc offsets at @MS
offsets reset --to-datetime 1700000000|for seconds, use @1700000000000
offsets reset --to-datetime @1700000000|for seconds, use @1700000000000
prune x --before 30|is not a time
verify -X sasl.password=two words|may contain a secret
offsets reset --to-earliest --export|not a plan
offsets reset --to-group g|krc offsets import -g NEW
offsets reset --offset 6|use --to-offset N
offsets reset --newest|use --to-latest
offsets reset --oldest|use --to-earliest
read --filter-key=k|use --key KEY
read -k|use -K DELIMITER
offsets lag -o json|use -J
offsets lag --total|krc offsets groups shows
offsets describe g|use krc offsets list -g GROUP
offsets lag billing|did you mean -g billing?
offsets lag -g billing orders|did you mean -t orders?
topics describe t|krc topics -t TOPIC
group list|use krc offsets groups
offsets copy a b|at once unless you add --dry-run
read --since 2h|such as -o @-2h
read -H a=b|use --header NAME=VALUE
replay --end-time 5|use --until
replay --out dump|use --to DIR
END

# never_said TEXT: no line of the last run's errors has it
never_said() {
    same "lines with \"$1\"" '' "$(grep -F -- "$1" "$dir/err")"
}

# ---- JSON in a pipe
piped_on_terminal() {
    python3 -c 'import pty, sys; pty.spawn(sys.argv[1:])' sh -c '"$@" | jq .payload' sh \
        "$KRC" read -b "$address" -t t -e "$@" </dev/null >"$dir/err"
}
piped_on_terminal -J
said 'where kcat has .payload'
for flags in --json '-J -q' '-J --account json' '-J --count'; do
    piped_on_terminal $flags
    never_said kcat
done
"$KRC" read -b "$address" -t t -e -J 2>"$dir/err" | cat >"$dir/out"
never_said kcat

# ---- Where CSV goes
on_terminal 80 read -d "$dir/escapes" --csv -q
same 'escape codes on a terminal' 1 "$(grep -cF '\x1b[2J\xc2\x9b' "$dir/out")"
run 0 read -d "$dir/escapes" --csv -q
same 'escape codes in a file' 1 "$(grep -cF "$(printf '\033[2J')" "$dir/out")"
python3 - "$KRC" read -b "$address" -t t --csv <<'PYTHON' >"$dir/err"
import os, subprocess, sys
screen, terminal = os.openpty()
with subprocess.Popen(sys.argv[1:], stdout=subprocess.PIPE, stderr=terminal) as krc:
    krc.stdout.readline()
    os.write(terminal, b"end\n")
    print(os.read(screen, 4096).decode())
    krc.kill()
PYTHON
said 'to end the CSV at the present end of the topic, add -e'
run 2 offsets lag -b "$address" --csv
said 'use -J for JSON lines'

for typed in 'read --no-commit' 'read --uncommit' 'offsets reset --no-execute' 'restore --transactions' \
    'txns abort --exclude-open' 'offsets import --no-dry-run' 'read --no-skip-corrupt' \
    'restore --keep-metadata' 'offsets translate --in-file' 'offsets migrate --from-command-config' \
    'read --encode' 'backup --decompress' 'compare --compare-timestamps' 'read --commited' \
    'offsets reset --no-latest' 'offsets undelete' restart; do
    run 2 $typed
    never_said 'did you mean'
done

# ---- Groups
group="-b $address -t t -g g"
tell "begin classic $NO_OFFSETS"
run 0 read $group -c 1
said 'add --commit'
said 'group "g" has no committed offsets'
expect 0 '' '' read $group -c 1 -f '' -q
run 0 read $group -c 1 --log-format json
same 'notes as JSON' 2 "$(jq -c 'select(.group == "g")' "$dir/err" | wc -l)"
run 0 read $group -p 1 -c 3 --commit --from-beginning
never_said 'group "g"'
run 0 read $group --count
never_said 'group "g"'
run 0 offsets lag $group
said 'leaves out 1 partition without'
for action in list groups; do
    on_terminal 80 offsets $action $group
    same "$action on a terminal" 1 "$(grep -c 'leaves out 1 partition' "$dir/out")"
done
run 0 offsets lag $group -p 1
never_said 'leaves out'
run 0 read $group -p 1 -c 1 --commit -o 3
never_said 'group "g"'
run 0 read $group -e --commit --from-beginning
said 'such as 4 in t-1, and --commit replaces them'
run 0 offsets lag $group
never_said 'leaves out'
run 2 offsets reset $group --to-datetime 2999-01-01T09:00+09:00
said 'is in the future'
run 0 offsets reset $group --to-datetime -1h
never_said future

on_terminal 80 read $group --join -e
same 'the cure of --join -e' 1 "$(grep -c 'use --commit instead' "$dir/out")"

# Offset 10 has no record.
shifted="-d tests/data/fixtures/kafka-4.3.1 -t txns:0 --store $dir/shift.db"
run 0 read $shifted -c 1
while read -r from by note; do
    run 0 offsets reset $shifted --to-offset "$from" --execute
    on_terminal 80 offsets reset $shifted --shift-by "$by"
    same "from $from by $by" "$note" "$(sed -n 's/.*so it \(.*\) of txns-0.*/\1/p' "$dir/out")"
done <<'END'
10 1 skips 0 records
11 -2 repeats 1 record
4 3
END

run 2 backup -b "$address" -to "$dir/backup"
said 'did you mean --to?'

# ---- Starts, ends and filters
run 0 read -d "$dir/late" -o @1700000000005
said 'offset 2 of t-0 is older than the start'
said 'older than'
run 0 read -d "$dir/late" -o @1700000000001
never_said 'older than'
run 0 read -d "$dir/late" --until @1700000000009 --count
said 'offset 2 of t-0 is 4 ms older than a record before it'
said 'may be missing at the end'
run 0 read $logs -t t --until @1700000000009
never_said 'older than'
run 0 read -b "$address" -t t --tail 2 -e
said 'each of the 2 partitions'
run 0 read -b "$address" -t t:0 --tail 2 -e
never_said --tail
run 0 read -b "$address" -t t -o -2 -c 1
said '-o -2 applies to each of the 2 partitions'
for flags in '-p 0 -c 1' -e; do
    run 0 read -b "$address" -t t -o -2 $flags
    never_said 'applies to each'
done
set -f
while IFS='#' read -r flags note; do
    for command in read "replay --to $(mktemp -d "$dir/XXXXXX")"; do
        run 0 $command $logs -t t $flags
        if [ -n "$note" ]; then said "$note"; else never_said 'matched' && never_said warning; fi
    done
done <<'END'
--tail 1 --key k#--latest-per-key
-o -2 --grep a#-o -2 applies before the filter
--header src:web#--header takes NAME=VALUE
--header a=1,b=2#repeat it
--grep z --grep a|b#not a pattern
--grep \d+#not a pattern
--key k*#not a pattern
--key k1,k2#repeat it
-o 3 --until 3#end it at the next offset
-o @2023-11-14 --until @2023-11-14#such as the next day
--header at=12:30#
--grep a --grep a|b#
--until @9223372036854775807#
-o @1970-01-21T08:53:20#
END
while IFS='#' read -r flags advice; do
    for command in read "replay --to $dir/never"; do
        run 2 $command $logs -t t $flags
        said "$advice"
    done
done <<'END'
--until @1700000000#for seconds, use @1700000000000
-o e@1700000000#for seconds, use @1700000000000
-o @20231114#for a date, use @2023-11-14
-o @1700000000000000#for microseconds, use @1700000000000
--until @1700000000000000000#for nanoseconds, use @1700000000000
--registry http://127.0.0.1:1#has no effect without --decode
END
set +f
run 0 read $logs -t t -o 3 --until 4
never_said 'is empty'
run 3 read -b "$address" -t t -o 1000 -e
said '-o 1000 is beyond the end of t-'
never_said 'nothing is lost'
run 3 read $logs -t t -o 1700000000000
said 'for a time, use -o @MS'
for command in "offsets at $logs" "prune $dir --before" "restore -d $dir --point"; do
    run 2 $command @1700000000000000
    said 'for microseconds'
done
for end in 6 @1700001200000; do
    replay="replay -b $address -t t --to $dir/until$end"
    for flags in "--until $end" "--until $end" -e; do
        run 0 $replay $flags
    done
    run 1 $replay --until $end
    said 'choose a later end'
done

KRC=$(realpath "$KRC")
cd "$dir" || exit 1
while read -r to cure; do
    run 0 replay $logs -t keyed --to "$to"
    said "$cure"
    run 0 replay $logs -t keyed --to "$to"
    same "--to $to again" 0 "$(grep -c 'will be' "$dir/err")"
done <<'END'
out.csv --csv
out.parquet --format parquet
out.jsonl for a single file
END
while read -r to cure; do
    run 2 replay $logs -t keyed --to "$to"
    said "$cure"
    mkdir -p "./$to"
    run 0 replay $logs -t keyed --to "$to"
done <<'END'
- use krc read
127.0.0.1:9092 krc restore
out.db sqlite:FILE
gs://lake/a s3://BUCKET
END
