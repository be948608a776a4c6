#!/bin/sh
# Runs the command and the examples with SQLite 3.34, and hands their files to the system's SQLite and back.
# shellcheck disable=SC2034,SC2086 # tests/cli/common uses the variables; flags are lists of words

me=tests/old_sqlite/check.sh
KRC=$BUILD/krc
. tests/cli/common

NEW=$KRC OLD=$dir/krc
printf '#!/bin/sh\nLD_LIBRARY_PATH="%s" exec "%s" "$@"\n' "$OLD_LIBRARY" "$NEW" >"$OLD"
chmod +x "$OLD"

count=0
for flags in '' '--format segment' '--format parquet' '--rotate 1h' '--grep 1'; do
    to=$dir/replay$((count += 1))
    for step in "$OLD --until 40" "$NEW --until 100" "$OLD -q"; do
        KRC=${step%% *}
        run 0 replay -d "$LOGS" -t txns --to "$to" $flags ${step#* }
    done
    run 0 verify -d "$to"
    same "records with $flags" 228 "$(sqlite3 "$to/krc.db" 'SELECT sum(delivered) FROM histories')"
done
run 0 prune "$dir/replay3" --before @now --not-compacted --execute
run 0 replay -d "$LOGS" -t txns --to "sqlite:$dir/table.db"
same 'rows of a table' 228 "$(sqlite3 "$dir/table.db" 'SELECT count(*) FROM records')"

"$NEW" read -q -d "$LOGS" -t txns -c 1 --store "$dir/strict.db" >/dev/null
"$NEW" replay -q -d "$LOGS" -t txns --to "$dir/strict"
before=$(cksum "$dir/strict.db")
for command in "offsets list --store $dir/strict.db" "read -d $LOGS --store $dir/strict.db" \
    "read -d $dir/strict" "replay -d $LOGS -t txns --to $dir/strict"; do
    run 1 $command
    said 'its STRICT tables need SQLite 3.37 or later, but this process has loaded 3.34'
done
same 'a refused store' "$before" "$(cksum "$dir/strict.db")"

sqlite3 "$dir/imported.db" 'CREATE TABLE own (x)'
echo txns,0,0 | "$NEW" offsets import --store "$dir/imported.db" --add-tables >/dev/null
for name in fresh imported; do
    LD_LIBRARY_PATH=$OLD_LIBRARY "$BUILD/examples/own_database" "$LOGS" txns "$dir/$name.db" >/dev/null
    same "own_database with $name.db" 228 "$(sqlite3 "$dir/$name.db" 'SELECT sum(records) FROM totals')"
done
