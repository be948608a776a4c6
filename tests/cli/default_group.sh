#!/bin/sh
# A reader that gains a group is refused while its offsets are under "default", and each fix that the
# error or the manual suggests works.

me=tests/cli/default_group.sh
. tests/cli/common
db="$dir/it's a store.db"

krc() {
    "$KRC" "$@"
}

# reads COUNT ARGUMENTS...: how many records a run with the store prints
reads() {
    count=$1
    shift
    run 0 read -d "$LOGS" -t txns:0 --store "$db" -f '%o\n' "$@"
    same "records of $*" "$count" "$(wc -l <"$dir/out")"
}

all=$(krc read -q -d "$LOGS" -t txns:0 -f '%o\n' | wc -l)
reads 5 -c 5
run 1 read -d "$LOGS" -t txns --store "$db" -g 'billing team'
said 'txns-0: the store has its offset under the group "default"'
same "the only message" 1 "$(wc -l <"$dir/err")"
suggested=$(sed -n 's/.*, run: //p' "$dir/err")
reads 5 -c 5
eval "$suggested" >/dev/null 2>&1
reads $((all - 10)) -g 'billing team'

run 1 read -d "$LOGS" -t txns:0 --store "$db" -g second
run 0 offsets reset --store "$db" -d "$LOGS" -g second -t txns --to-earliest --execute
reads "$all" -g second

run 0 offsets delete --store "$db" -g default --execute
reads "$all" -g third

run 1 read -d "$LOGS" -t txns:0 --store "$db" -X commit.to.group=true
said 'commit.to.group has no group to commit to'
run 2 replay -d "$LOGS" -t txns:0 --to "$dir/copy" -X commit.to.group=true
said 'commit.to.group has no group to commit to'
