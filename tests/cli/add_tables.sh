#!/bin/sh
# Tests krc offsets import into an application's database that has no tables of krc yet.

# shellcheck disable=SC2034 # tests/cli/common uses it
me=tests/cli/add_tables.sh
. tests/cli/common

# Old versions of kafka-consumer-groups.sh print the second row for a member without partitions.
cat >"$dir/offsets" <<'END'
TOPIC  PARTITION  CURRENT-OFFSET  LOG-END-OFFSET  LAG  CONSUMER-ID   HOST        CLIENT-ID
txns   0          24              30              6    consumer-1-a  /127.0.0.1  consumer-1
-      -          -               -               -    consumer-2-b  /127.0.0.1  consumer-2
END

sqlite3 "$dir/app.db" 'CREATE TABLE own (x); PRAGMA user_version = 7'
run 1 offsets import -g billing --store "$dir/app.db" "$dir/offsets"
said 'with --add-tables'
: >"$dir/empty.db"
for name in app app empty; do
    run 0 offsets import -g billing --store "$dir/$name.db" --add-tables "$dir/offsets"
    same "the offsets in $name.db" 'txns|0|24' \
        "$(sqlite3 "$dir/$name.db" 'SELECT topic, partition, offset FROM krc_offsets')"
    same 'STRICT tables' 0 "$(sqlite3 "$dir/$name.db" .schema | grep -c STRICT)"
done
same "the application's settings" '7|delete' \
    "$(sqlite3 "$dir/app.db" 'SELECT * FROM pragma_user_version, pragma_journal_mode')"

run 1 offsets import -g billing --store "$dir/misspelt.db" --add-tables "$dir/offsets"
said "create the application's database first"
run 2 offsets import -b 127.0.0.1:1 --add-tables "$dir/offsets"
said 'name it with --store'
run 2 offsets migrate -d "$LOGS" -g g --to-bootstrap-server 127.0.0.1:1 --add-tables
said 'name it with --to-store'
