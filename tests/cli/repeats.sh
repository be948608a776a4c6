#!/bin/sh
# No command drops a group, a cluster, a store, a directory or a file that its command line names.

me=tests/cli/repeats.sh
. tests/cli/common

# Each flag that --help shows with such a value is repeatable, or says something about a second value.
# --help ends the command before it uses any of them.
: >"$dir/a"
: >"$dir/b"
for command in $("$KRC" --help | sed -n 's/^  krc \([a-z]*\) .*/\1/p'); do
    echo "$command"
    "$KRC" help "$command" | sed -n "s/^  krc \($command [a-z]*\)  .*/\1/p"
done >"$dir/commands"
same 'commands' 'offsets migrate,read,txns abort,watch' \
    "$(grep -x 'read\|watch\|txns abort\|offsets migrate' "$dir/commands" | sort | paste -sd ,)"
while read -r command; do
    "$KRC" $command --help | sed -n 's/^  \(-., \|    \)\(--[a-z-]*\) \(GROUP\|HOST\|FILE\|DIR\|URL\).*/\2 \3/p' >"$dir/flags"
    while read -r flag kind; do
        case $flag in
        *log-dir | *command-config) continue ;; # all are used
        --from-file) continue ;;                # like any second target of a reset, it is refused
        esac
        case "$command $flag" in
        "offsets migrate --group" | "offsets lag --group" | "offsets reset --group") continue ;;
        esac
        case $kind in
        HOST) a=127.0.0.1:1 b=127.0.0.1:2 ;;
        URL) a=http://127.0.0.1:1 b=http://127.0.0.1:2 ;;
        *) a=$dir/a b=$dir/b ;;
        esac
        case "$command $flag" in
        *--html | *--report | *--metrics-*) status=0 ;;
        *) status=2 ;;
        esac
        run $status $command "$flag" "$a" "$flag" "$b" --help
        same "$command $flag twice" 1 "$(grep -c -- "$flag is given" "$dir/err")"
        run 0 $command "$flag" "$a" "$flag" "$a" --help
        same "$command $flag twice the same" '' "$(cat "$dir/err")"
    done <"$dir/flags"
done <"$dir/commands"

A=127.0.0.1:1 B=127.0.0.1:2
expect 2 '' "krc: offsets migrate: --to-group is given twice, as \"a\" and \"b\": give one GROUP$more" \
    offsets migrate --to-group a --to-group b
expect 2 '' "krc: watch: --bootstrap-server is given twice, as \"$A\" and \"$B\": give one HOST:PORT[,...]$more" \
    watch -b $A -b $B

# the same by the names of properties
for flags in '-g a -X group.id=b' '-X group.id=a -X group.id=b' "-X bootstrap.servers=$A -b $B" \
    "--store $dir/a -X offset.store.file=$dir/b" "-d $LOGS -X log.dirs=$dir" \
    "-d $LOGS -X bootstrap.servers=$A" "-b $A -X log.dirs=$LOGS"; do
    run 2 read -t txns -e $flags
    same "read $flags" 1 "$(grep -c 'given twice\|would replace\|exclude each other' "$dir/err")"
done

# what scripts rely on
expect 0 '3
4' '' read -q -d "$LOGS" -t txns:0 -f '%k' -f '%o\n' -c 1 -c 2 -X client.id=a -X client.id=b \
    --store "$dir/krc.db" -g a -X group.id=a
expect 0 3 '' read -q -d "$LOGS" -t txns:0 --from-beginning -o earliest -o e@2090-01-01 -c 1 -f %o

# a second selection does not replace the first
for flags in '-p 0 -p 1' '--from-beginning -o end' '--until 3 --until 5' '-o e@now --until 5' \
    '--rotate 15m --rotate 1h' '--rotate 1h -X rotate.interval.ms=900000' \
    '--partition-by day --partition-by hour'; do
    run 2 replay -d "$LOGS" -t txns --to "$dir/to" $flags
    same "replay $flags" 1 "$(grep -c 'given twice\|contradicts' "$dir/err")"
done

# a later file, or a flag, overrides; that is said
echo group.id=a >"$dir/a"
echo group.id=b >"$dir/b"
one="-q -d $LOGS -t txns:0 -c 1"
expect 0 3 'krc: warning: DIR/b overrides group.id of an earlier file' read $one --store "$dir/krc.db" -o 0 -f %o -F "$dir/a" -F "$dir/b"
expect 0 3 '' read $one --store "$dir/krc.db" -o 0 -f %o -F "$dir/a" -F "$dir/a"
expect 0 3 '' read $one --store "$dir/krc.db" -o 0 -f %o -g c -F "$dir/a" -F "$dir/b"
echo rotate.interval.ms=900000 >"$dir/a"
expect 0 '' '' replay $one --to "$dir/to" --rotate 1h -F "$dir/a"
expect 2 '' "krc: --to-offset is given twice: give one target$more" offsets reset --to-offset 3 --to-offset 5
