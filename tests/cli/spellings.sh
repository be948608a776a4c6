#!/bin/sh
# Times with and without an @, archives with and without -d, and stores that are none.

me=tests/cli/spellings.sh
. tests/cli/common
. tests/fault/common

PYTHONPATH=tests/kafka python3 -B - "$dir/logs" <<'PYTHON'
import pathlib, sys
from logs import Record, write_log

write_log(pathlib.Path(sys.argv[1]), [Record(b"v", None, 1700000000000 + ms) for ms in (0, 5, 9)])
PYTHON
logs="-d $dir/logs"
start_cluster
run 0 backup -b "$address" -t t --to "$dir/backup"
run 0 replay $logs --to "$dir/lake"

# ---- Times
run 0 read $logs -c 1 --store "$dir/krc.db"
while read -r time offset; do
    for typed in "$time" "@$time"; do
        expect 0 "{\"topic\":\"t\",\"partition\":0,\"offset\":$offset}" '' offsets at $logs -J "$typed"
        run 0 offsets reset $logs --store "$dir/krc.db" --to-datetime "$typed" --execute
        run 0 offsets export --store "$dir/krc.db" -g default
        same "--to-datetime $typed" "t,0,$offset" "$(cat "$dir/out")"
        run 0 prune "$dir/lake" --before "$typed"
    done
done <<'END'
2023-11-14 0
2023-11-14T22:13:20.005Z 1
1700000000009 2
now 3
-1h 3
END
run 0 offsets at -1h $logs
run 1 offsets at $logs -t -1h
said 'no topic "-1h"'
run 0 restore -d "$dir/backup" -b "$address" --topic-prefix r --point now

# ---- Archives
for command in verify files points status repair 'prune --keep 1d' "restore -b $address --topic-prefix r"; do
    run 0 $command -d "$dir/backup"
    flagged=$(tr -d 0-9 <"$dir/out") # ages change
    run 0 $command "$dir/backup"
    same "$command without -d" "$flagged" "$(tr -d 0-9 <"$dir/out")"
done
run 0 verify "$LOGS/txns-0" "$LOGS/txns-1"
same 'both directories' 2 "$(grep -c '^txns-[01]: offsets' "$dir/out")"
run 2 verify "$LOGS" txns
said 'did you mean -t txns?'

# ---- Stores
for command in 'offsets lag' 'offsets reset --to-earliest' read; do
    run 1 $command $logs --store s3://lake/kafka
    said 'cannot be in a bucket'
done
for store in "sqlite:$dir/krc.db" "file://$dir/krc.db"; do
    run 1 offsets list --store "$store"
    said 'by the plain path'
done
run 1 offsets list --store "$dir/lake"
said "krc.db in a replay's directory"
