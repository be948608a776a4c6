#!/bin/sh
# The report of make coverage fails for a share that is too low, and names lines without a reason.

me=tests/tooling/coverage.sh
. tests/cli/common
script=$PWD/tests/tooling/coverage/report.py
rooms=$(ls -d kafka/* base/metrics consumer/config tools/* tools/output/decode tools/backup/verify &&
    sed -n 's/^CORE *:=//; T; s/kafka//; p' Makefile && echo cmd)
mkdir "$dir/base"
printf 'if (is_rare)\n    return 1;\n' >"$dir/base/a.c"

# counts ROOM LINES BRANCHES: a file of 100 lines with a branch each, of which so many were not run
counts() {
    jq -nc "{files: [{file: \"$1/a.c\", lines: [range(100) | {line_number: (. + 1),
        function_name: \"f\", count: (if . < $2 then 0 else 1 end),
        branches: [{count: (if . < $3 then 0 else 1 end)}]}]}]}"
}

for room in $rooms; do counts "$room" 0 0; done >"$dir/all"

# report STATUS RULE ROOM LINES BRANCHES
report() {
    printf 'a reason\n    %s\n' "$2" >"$dir/reasons"
    { grep -v "\"$3/a.c" "$dir/all" && counts "$3" "$4" "$5"; } |
        (cd "$dir" && python3 "$script" . reasons >out)
    same "exit status of $*" "$1" $?
}

report 0 '* *' base 2 50
same "the row" "base 100 2 98.0 98 100 50 50.0 -" "$(grep '^base ' "$dir/out" | tr -s ' ')"
same "the list" "    base/a.c:2: f: return 1;" "$(tail -n 1 "$dir/left.txt")"
same "each room has a row" "" "$(for r in $rooms; do grep -q "^$r " "$dir/out" || echo "$r"; done)"
report 1 '* *' base 3 0
report 0 '* *' offsets 0 10
report 1 '* *' offsets 0 11

# unexplained COUNT RULE
unexplained() {
    report 0 "$2" base 2 0
    same "lines that $2 leaves" "$1" "$(grep -c '^no test and no reason' "$dir/out")"
}

unexplained 0 'base/a.c g f ~ is_rare'
unexplained 1 'base/a.c f ~ return'
unexplained 2 'base/a.c g'
unexplained 2 'base/b.c f'
