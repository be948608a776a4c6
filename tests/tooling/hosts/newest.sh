#!/bin/sh
# Builds the core strictly with the newest gcc, clang and OpenSSL, and reads over TLS with each.
# shellcheck disable=SC2086 # lists of flags

me=tests/tooling/hosts/newest.sh
. tests/cli/common
. tests/tooling/hosts/common
newest=${NEWEST_SYSTEM:-$PWD/build/newest}

for cc in gcc clang; do
    echo "$("$newest/bin/$cc" --version | head -n 1), $("$newest/bin/openssl" version)"
    succeeds "$newest/bin/$cc" -O2 -Wall -Wextra -Werror -isystem "$newest/include" $host \
        build/amalgamation/krc-core.c -o "$dir/$cc" -L"$newest/lib" -Wl,-rpath,"$newest/lib" \
        -luv -lsqlite3 -lzstd -llz4 -lz -lssl -lcrypto -liconv -ldl -pthread
    same "a program by $cc" read "$("$dir/$cc" "$server" "$ca")"
    same "a broker's name, with $cc" read "$("$dir/$cc" "localhost:${server##*:}" "$ca")"
    same "an unknown authority, with $cc" 1 "$("$dir/$cc" "$server" probe | grep -c 'self-signed')"
done
