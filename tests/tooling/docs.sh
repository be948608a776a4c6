#!/bin/sh
# The documentation: commands that it shows print what it shows, the README's program works, links lead
# somewhere, and every code of an error is explained.

me=tests/tooling/docs.sh
. tests/cli/common
PREFIX=$dir/usr
make --no-print-directory install PREFIX="$PREFIX" >/dev/null 2>&1
export PKG_CONFIG_PATH="$PREFIX/lib/pkgconfig" LD_LIBRARY_PATH="$PREFIX/lib"

# The other sections of the guides to services need a cluster or a database server.
for page in README.md docs/*/*.md docs/consume/service-c.md#keep-offsets-in-your-sqlite-database; do
    [ "$page" != docs/archive/lakehouse.md ] || continue # make check-engines runs it
    [ "$page" != docs/archive/backup.md ] || continue # it needs brokers: make backups runs it
    [ "$page" != docs/archive/query.md ] || continue # it needs DuckDB: make check-formats runs it
    [ "$page" != docs/archive/pandas.md ] || continue # make check-formats runs it
    [ "$page" != docs/consume/epoll.md ] || continue # it needs brokers: make python runs it
    [ "$page" != docs/consume/confluent.md ] || continue # make check-confluent runs it
    [ "$page" != docs/consume/recipes.md ] || continue # the scenario sql runs it
    [ "$page" != docs/archive/kafka-connect.md ] || continue # the scenario takeover runs it
    ! grep -q "\"${page}[\"#]" tests/kafka/pages.py || continue # it needs a cluster
    python3 -B tests/tooling/docs.py "$KRC" "$page" >"$dir/out" 2>&1
    same "$page" 0 $?
    grep -v '^docs: .* 0 failed$' "$dir/out" >&2
done

sed -n '/^```c$/,/^```$/p' README.md | sed '/^```/d' >"$dir/reader.c"
same "the README's program has under 30 lines" 1 "$(($(wc -l <"$dir/reader.c") < 30))"
# shellcheck disable=SC2046
${CC:-cc} -std=c11 -Wall -Wextra -Wpedantic -Werror "$dir/reader.c" -o "$dir/reader" \
    $(pkg-config --cflags --libs krc)

# readme LOGS STATUS [TOPIC]: the README's program, reading a log directory instead of a cluster
readme() {
    echo "log.dirs=$1" >"$dir/reader.properties"
    "$dir/reader" "$dir/reader.properties" "${3:-txns}" >"$dir/out" 2>"$dir/err"
    same "the README's program with $1" "$2 $(($2 > 0))" "$? $(grep -c -m 1 . "$dir/err")"
}
damaged_logs
readme "$LOGS" 0
readme "$LOGS" 1 misspelt
readme "$dir/corrupt" 1
readme "$dir/short" 3

# The scenario secure logs in with the properties of connect.md.
login() {
    sed -n '/^```properties$/,/^```$/{p;/^```$/q;}' "$1"
}
same "the README's login file" "$(login docs/operate/connect.md)" "$(login README.md)"

same 'links that lead nowhere' '' "$(python3 -B tests/tooling/links.py 2>&1)"

for code in $(sed -n 's/^    X(\(KRC_E_[A-Z_]*\), -.*/\1/p' include/krc.h); do
    grep -q "^| \`$code\` |" docs/reference/errors.md || echo "$code"
done >"$dir/codes"
same 'errors that docs/reference/errors.md lacks' '' "$(cat "$dir/codes")"

if command -v systemd-analyze >/dev/null; then
    touch "$dir/default"
    sed "s#/etc/default/krc#$dir/default#; /^Documentation/d" packaging/krc-replay@.service \
        >"$dir/krc-replay@.service"
    same 'the unit file' '' "$(systemd-analyze verify "$dir/krc-replay@orders.service" 2>&1 | grep krc-replay)"
fi
