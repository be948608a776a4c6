#!/bin/sh
# krc offsets with several groups: on the command line, and in one file.

me=tests/cli/groups.sh
. tests/cli/common

store="--store $dir/krc.db"
both="$store -d $LOGS"
printf '%s\n' a,txns,0,10 b,txns,0,20 c,logappend,0,30 >"$dir/all.csv"

# has ROWS: the offsets of the store, which then gets its first ones again
has() {
    same 'the store' "$1" "$("$KRC" offsets export $store | xargs)"
    rm -f "$dir"/krc.db*
    run 0 offsets import $both "$dir/all.csv"
}

# ---- -g selects a group of a file, or renames its only one
run 1 offsets import $both -g other "$dir/all.csv"
run 0 offsets import $both -g b "$dir/all.csv"
has b,txns,0,20

# ---- lag
lag_of() {
    status=$1 groups=$2
    shift 2
    run "$status" offsets lag -J "$@"
    same "lag $*" "$groups" "$(jq -r .group "$dir/out" | xargs)"
}
lag_of 0 'a c' $both -g a -g c -g a
lag_of 0 'a b c' $both --all-groups
lag_of 1 b $both -g none -g b
lag_of 0 'b c' -d "$LOGS" --from-file "$dir/all.csv" -g b -g c
lag_of 2 '' $both -g a --all-groups
lag_of 2 '' $both -g a -X group.id=b

# ---- reset
run 0 offsets reset $both -g a -g c -g a --shift-by 1 --execute
same 'one table' 'GROUP a c' "$(cut -d ' ' -f 1 "$dir/out" | xargs)"
has 'a,txns,0,11 b,txns,0,20 c,logappend,0,31'
run 0 offsets reset $both --all-groups -t txns --to-offset 5 --execute
has 'a,txns,0,5 a,txns,1,5 b,txns,0,5 b,txns,1,5 c,logappend,0,30'
run 0 offsets reset $both --all-groups -t txns:0 -t logappend --to-earliest --execute
run 0 offsets reset $both -g a -g c --from-file "$dir/all.csv" --execute
has 'a,txns,0,10 b,txns,0,0 c,logappend,0,30'

# a dry run, or a mistake in any name, changes no group
run 0 offsets reset $both --all-groups --to-earliest
run 1 offsets reset $both -g a -g none --to-earliest --execute
run 1 offsets reset $both --all-groups -t txns -t none --to-earliest --execute
run 1 offsets reset $both -g a -g none --from-file "$dir/all.csv" --execute
has 'a,txns,0,10 b,txns,0,20 c,logappend,0,30'

# ---- rpk group describe, for stopped groups
described() {
    cat <<END
GROUP        $1
COORDINATOR  0
STATE        Empty
BALANCER
MEMBERS      0
TOTAL-LAG    7

TOPIC   PARTITION  CURRENT-OFFSET  LOG-START-OFFSET  LOG-END-OFFSET  LAG   MEMBER-ID  CLIENT-ID  HOST
txns    0          $2              0                 15              5
txns    1          -               0                 6               -

END
}
{ described a 11 && described b 12; } >"$dir/rpk.txt"
run 0 offsets import $both "$dir/rpk.txt"
has 'a,txns,0,11 b,txns,0,12 c,logappend,0,30'
run 0 offsets import $both -g b "$dir/rpk.txt"
has 'a,txns,0,10 b,txns,0,12 c,logappend,0,30'
for offset in '  ' '1 234'; do # the cells are not in their columns
    described a "$offset" >"$dir/rpk.txt"
    run 1 offsets import $both "$dir/rpk.txt"
done
