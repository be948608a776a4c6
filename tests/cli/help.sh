#!/bin/sh
# What krc says to those who ask, and to those who mistype.  KRC names the command.

me=tests/cli/help.sh
. tests/cli/common

# ---- --help, krc help, krc COMMAND --help
run 0 --help
commands=$(sed -n 's/^  krc \([a-z]*\) .*/\1/p' "$dir/out")
same 'commands' 'read replay backup status files points prune repair restore verify topics txns watch report compare offsets' "$(echo $commands)"
cp "$dir/out" "$dir/whole"
same 'groups, each with an example' '4 4' "$(grep -c '^[A-Z].*:$' "$dir/out") $(grep -c '^  \$ krc ' "$dir/out")"
same 'width of --help' '' "$(awk 'length > 80' "$dir/out")"
run 0 -h
same '-h' '' "$(cmp "$dir/whole" "$dir/out")"
run 0 help
same 'only krc help has the terms' '0 1' "$(grep -c '^  history' "$dir/whole") $(grep -c '^  history' "$dir/out")"
for command in offsets txns; do
    run 0 help $command
    actions="$actions $(sed -n "s/^  krc $command \([a-z]*\)  .*/$command-\1/p" "$dir/out")"
done
same 'an action of txns' 1 "$(echo "$actions" | grep -c 'txns-abort')"
for command in $commands $actions; do
    command=$(echo "$command" | tr - ' ')
    run 0 $command --help
    cp "$dir/out" "$dir/whole"
    same "$command --help begins with the command" "krc $command " "$(head -c $((5 + ${#command})) "$dir/out")"
    same "width of $command --help" '' "$(awk 'length > 80' "$dir/out")"
    same "flags that $command --help lists twice" '' \
        "$(grep -o '^  \(-.,\|   \) --[a-z-]*' "$dir/out" | grep -o -e '--.*' | sort | uniq -d)"
    run 0 help $command
    same "help $command" '' "$(cmp "$dir/whole" "$dir/out")"
    run 0 $command -h
    same "$command -h is short" '' "$(awk 'length > 80 || NR > 35' "$dir/out")"
    same "$command -h has an example" 1 "$(grep -A 1 '^Examples:' "$dir/out" | grep -c "^  krc $command ")"
    [ "$command" = offsets ] && continue
    same "$command -h has the flags that its table names" \
        "$(cat cmd/*.c cmd/offsets/*.c | tr -d '\n' | sed 's/" *"//g; s/\.name = /\n/g' |
            sed -n "s/^\"$command\",.*\.common = *\"\([^\"]*\)\".*/\1/p")" \
        "$(sed -n 's/^  \(-[a-zA-Z]\)[, ].*/\1/p; s/^      \(--[a-z-]*\).*/\1/p' "$dir/out" | paste -s -d '|')"
    same "examples of $command" 'krc' \
        "$(sed '1,/^Examples:/d; /\\$/N; s/^  \(krc\) .*/\1/' "$dir/whole" | sort -u)"
done
run 0 -V
same '-V' "$("$KRC" --version)" "$(cat "$dir/out")"

# ---- Mistakes: what is said, and what was typed
while IFS='|' read -r typed message; do
    [ -n "$typed" ] || continue
    expect 2 '' "krc: $message$more" $typed
done <<'END'
raed|unknown command "raed"; did you mean "read"?
consume|unknown command "consume": use one of read, replay, backup, status, files, points, prune, repair, restore, verify, topics, txns, watch, report, compare, offsets
help topic|unknown command "topic"; did you mean "topics"?
-b x:1 -t y|no command before -b: use krc read -b ...
-L -b x:1|unknown flag -L: krc topics lists topics; krc offsets groups lists groups
-Q -b x:1|unknown flag -Q: use krc offsets at, such as krc offsets at @-1h
-C -b x:1|unknown flag -C: krc read always consumes
offsets lsit|offsets: unknown action "lsit"; did you mean "list"?
offsets -b x:1|offsets: no action: use one of list, lag, export, import, reset, migrate, translate, delete, groups, at
read --tpoic x|read: unknown flag --tpoic; did you mean --topic?
read --isolation-levle=x|read: unknown flag --isolation-levle; did you mean --isolation-level?
read -y|read: unknown flag -y
read -Jy|read: unknown flag -y
read -t|read: -t needs a value: TOPIC
read --topic|read: --topic needs a value: TOPIC
read --json=1|read: --json takes no value
help read x|read: unexpected argument "x"
read --help=x|read: --help takes no value
read --m 5|read: --m is ambiguous: it could mean --max-messages, --moved-cluster, --metrics-listen, --metrics-file
read -G g t|read: unknown flag -G: krc read -g GROUP -t TOPIC reads from the group's offsets; with --join it also becomes a member, and moves the group
read --property print.key=true|read: unknown flag --property: use -J for keys, headers and timestamps, -K DELIMITER for keys, or -f FORMAT
read -b x:1 orders|read: unexpected argument "orders"; did you mean -t orders?
read —topic orders|read: "—topic" begins with a typographic dash: type - or --
read -b -t orders|read: -b needs a value, not the flag -t
topics /var/lib/kafka|topics: unexpected argument "/var/lib/kafka"; did you mean -d /var/lib/kafka?
read -b x/y:1 -t y|bootstrap.servers: invalid entry "x/y:1": use HOST:PORT
read -b x:1 -t ord.*|-t "ord.*": not a valid topic name: as a regular expression, write '^(?:ord.*)$'
read -b x:1 -t *ord\w*s*|-t "*ord\w*s*": not a valid topic name: as a regular expression, write '^(?:.*ord\w*s.*)$'
read -b x:1 -t a,b|-t "a,b": repeat -t for each topic
--Version|unknown flag --Version
help offsets rest|offsets: unknown action "rest"; did you mean "reset"?
read --tail 1 -o 5|--tail and -o exclude each other
read -X lunar.calendar.offset=1|unknown property "lunar.calendar.offset"
read --include x|read: unknown flag --include: use -t ^REGEX
read --consumer.config x|read: unknown flag --consumer.config: use -F FILE
replay -follow|replay: unknown flag -follow; did you mean --follow?
read --compress zstd|read: does not use --compress, which is a flag of krc replay
verify --deep-iteration|verify: unknown flag --deep-iteration: use krc verify --records
offsets at -d x 5|offsets at "5": use earliest, latest, max-timestamp, earliest-local, latest-tiered, @MS, @YYYY-MM-DD[Thh:mm:ss], @now or @-10m
offsets at|offsets at: needs the log: name it with -b or -d
verify --offsets-decoder|verify: unknown flag --offsets-decoder: krc verify --records decodes the topics that -t names
offsets list --reset-offsets|offsets list: unknown flag --reset-offsets: use krc offsets reset
offsets list --delete-offsets|offsets list: unknown flag --delete-offsets: use krc offsets delete
txns abort -b x:1|txns abort: no topic: name one with -t, or all that match with -t ^REGEX
txns abort -d x -t t|txns abort: unknown flag -d: a log directory cannot be changed; name a cluster with -b
txns abort -b x:1 -t t --execute --dry-run|txns abort: --execute and --dry-run exclude each other
status -d backup orders|status: unexpected argument "orders"; did you mean -t orders?
status --to backup|status: name the backup without a flag, as in krc status DIR
repair --to backup|repair: name the backup without a flag, as in krc repair DIR
repair . --log-dir=other|repair: --log-dir is given twice, as "other" and ".": give one DIR
repair backup --until 3 --execute|repair: does not use --until, which is a flag of krc read
repair backup -g billing|repair: does not use -g, which is a flag of krc read
offsets lag --execute|offsets lag: does not use --execute, which is a flag of krc offsets import
END

# ---- An action may come after its flags
expect 1 '' "krc: no offset store DIR/none: nothing was committed to it yet" \
    offsets --store "$dir/none" list
expect 1 '' "krc: no offset store DIR/none: nothing was committed to it yet" \
    offsets -g list --store="$dir/none" list

# ---- The environment names a source where no flag does
refused='krc: cannot reach the cluster: 127.0.0.1:1: cannot connect: connection refused'
export KRC_BOOTSTRAP=127.0.0.1:1
expect 1 '' "$refused" topics
expect 2 '' "krc: replay: --commit needs a cluster's group: name both with -b and -g$more" \
    replay --to "$dir/x" --commit
expect 1 '' "krc: no offset store DIR/none: nothing was committed to it yet" \
    offsets list --store "$dir/none"
expect 0 0 '' read -q -d "$LOGS" -t codec-none -c 1 -f %o
export KRC_BOOTSTRAP=x KRC_CONFIG="$dir/krc.properties"
echo 'bootstrap.servers=127.0.0.1:1' >"$KRC_CONFIG"
expect 1 '' "$refused" topics
expect 0 0 '' read -q -d "$LOGS" -t codec-none -c 1 -f %o
export KRC_CONFIG="$dir/none"
expect 2 '' "krc: cannot open DIR/none: No such file or directory$more" topics
expect 2 '' "krc: cannot open DIR/none: No such file or directory$more" repair "$dir"
expect 0 0 '' read -q -d "$LOGS" -F /dev/null -t codec-none -c 1 -f %o
