#!/bin/sh
# The library as one file: a program is built with it in an empty folder, and reads.

me=tests/tooling/amalgamation.sh
. tests/cli/common

make --no-print-directory amalgamation >"$dir/out" 2>&1
same 'exit status of make amalgamation' 0 $?
cp "${BUILD:-build/release}"/packaging/krc.c "${BUILD:-build/release}"/packaging/*.h examples/checksum.c "$dir"
libs=$(pkg-config --libs libuv sqlite3 libzstd liblz4 zlib openssl libpcre2-8)
# shellcheck disable=SC2086
(cd "$dir" && ${CC:-cc} -std=c23 -O0 -Wall -Wextra -Werror -DNDEBUG -D_GNU_SOURCE -I. krc.c checksum.c -o checksum $libs -pthread 2>err)
same 'what the compiler says' '' "$(cat "$dir/err")"
same 'the program' 1 "$("$dir/checksum" "$LOGS" txns 2>/dev/null | grep -c '^228 records')"
