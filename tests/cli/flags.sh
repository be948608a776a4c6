#!/bin/sh
# A command shows a flag in its help, or refuses it, or says that it has no effect.

me=tests/cli/flags.sh
. tests/cli/common
. tests/fault/common

start_cluster
run 0 backup -b "$address" -t t --to "$dir/backup"

for command in $("$KRC" --help | sed -n 's/^  krc \([a-z]*\) .*/\1/p'); do
    [ "$command" = offsets ] || echo "$command"
    "$KRC" help "$command" | sed -n "s/^  krc \($command [a-z]*\)  .*/\1/p"
done >"$dir/commands"
while read -r command; do
    "$KRC" $command --help | sed -n 's/^  \(-., \|    \)\(--[a-z0-9.-]*\).*/\2/p; s/^  \(-.\) .*/\1/p' \
        >"$dir/shown $command"
done <"$dir/commands"

# valid COMMAND FLAG: sets $line to arguments that work, and $value to one for the flag
valid() {
    case $1 in
    files | points) line=$dir/backup ;;
    prune) line="$dir/backup --before @2001-01-01" ;;
    'txns abort') line="-b $address -t t" ;;
    *) line="-d $LOGS -t txns" ;;
    esac
    case $2 in
    --offset | --tail | --until | --max-messages | --partition | --group) value=1 ;;
    --timeout-ms) value=60000 ;;
    --store | --log-dir) value=$dir/other ;;
    --bootstrap-server) value=$address ;;
    --auto-offset-reset) value=none ;;
    --isolation-level) value=read_uncommitted ;;
    --account) value=json ;;
    *) value= ;;
    esac
}

# ---- All pairs.  The beginning of a flag that is shown is an abbreviation.
sort -u "$dir"/shown* >"$dir/flags"
unused=0
while read -r command; do
    shown=" $(paste -sd ' ' "$dir/shown $command")"
    while read -r flag; do
        case $shown in *" $flag"*) continue ;; esac
        valid "$command" "$flag"
        "$KRC" $command "$flag" $value $line >"$dir/out" 2>"$dir/err" </dev/null
        status=$?
        read -r message <"$dir/err"
        case "$status $message" in
        *"$flag has no effect on krc $command"*) unused=$((unused + 1)) ;;
        2*"$flag"* | 2*'leave out'* | 2*'no other range'* | 2*' -d'* | 2*'without a flag'*) ;;
        *) same "$command $flag" 'a message about the flag' "$message" ;;
        esac
    done <"$dir/flags"
done <"$dir/commands"
same 'flags that are accepted only because a release did' 76 "$unused"

# ---- The result stays.  Only an ignored selection passes -q.
all=$("$KRC" files "$dir/backup" --finished | sed "s#$dir#DIR#")
expect 0 "$all" 'krc: warning: --until has no effect on krc files, so it does not limit the result; krc files --help lists the flags that do' \
    files "$dir/backup" --finished --until @2020-01-01 -q
expect 0 "$all" 'krc: -e has no effect on krc files: leave it out' files -d "$dir/backup" --finished -e
expect 0 "$all" '' files "$dir/backup" --finished -e -o earliest --until end -q
run 0 read -d "$LOGS" -t txns -J -K :
said '-K has no effect with --json'
