#!/bin/sh
# A command shows a flag in its help, or refuses it.

me=tests/cli/flags.sh
. tests/cli/common

for command in $("$KRC" --help | sed -n 's/^  krc \([a-z]*\) .*/\1/p'); do
    [ "$command" = offsets ] || echo "$command"
    "$KRC" help "$command" | sed -n "s/^  krc \($command [a-z]*\)  .*/\1/p"
done >"$dir/commands"
while read -r command; do
    "$KRC" $command --help | sed -n 's/^  \(-., \|    \)\(--[a-z0-9.-]*\).*/\2/p; s/^  \(-.\) .*/\1/p' \
        >"$dir/shown $command"
done <"$dir/commands"

# ---- All pairs.  The beginning of a flag that is shown is an abbreviation.  If the command accepted
# the flag, it would print its help, or complain about the flag's value.
sort -u "$dir"/shown* >"$dir/flags"
while read -r command; do
    shown=" $(paste -sd ' ' "$dir/shown $command")"
    while read -r flag; do
        case $shown in *" $flag"*) continue ;; esac
        "$KRC" $command "$flag" --help >"$dir/out" 2>"$dir/err" </dev/null
        status=$?
        read -r message <"$dir/err"
        case "$status $message" in
        2*"unknown flag $flag"* | 2*"does not use $flag,"* | 2*"without $flag"*) message=refused ;;
        esac
        same "$command $flag" refused "$message"
    done <"$dir/flags"
done <"$dir/commands"

expect 2 '' "krc: files: does not use --until, which is a flag of krc read$more" files "$dir" --until @2020-01-01 -q
expect 2 '' "krc: read: --he is ambiguous: it could mean --header, --help$more" read --he
run 0 read -d "$LOGS" -t txns -J -K :
said '-K has no effect with --json'
