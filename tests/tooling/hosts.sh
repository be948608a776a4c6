#!/bin/sh
# The core inside programs that have OpenSSL of their own: shared, static, or static and exported.
# shellcheck disable=SC2086 # lists of flags

me=tests/tooling/hosts.sh
. tests/cli/common
. tests/tooling/hosts/common

# These cases need a krc that has no sanitizer, and that loads OpenSSL.
case "${TEST_CFLAGS:-}" in *-fsanitize*) exit 0 ;; esac
[ -z "$(make -s print-LINK_OPENSSL)" ] || exit 0

# prints TEXT FLAGS...
prints() {
    text=$1
    shift
    succeeds ${CC:-cc} ${TEST_CFLAGS:-} $host "$BUILD/libkrc-core.a" -o "$dir/host" "$@" \
        -luv -lsqlite3 -lzstd -llz4 -lz -ldl -pthread
    same "a program with $*" "$text" "$("$dir/host" "$server" "$ca")"
}

own="-l:libssl.a -l:libcrypto.a"
prints read -lssl -lcrypto
prints read $own
prints read $own -rdynamic

# A sanitizer forbids what keeps the two copies apart.
prints "cannot load OpenSSL, which TLS needs: the program exports its own copy of OpenSSL; link it \
with -Wl,--exclude-libs,ALL, or compile krc with -DKRC_LINK_OPENSSL (make: LINK_OPENSSL=1), and link \
-lssl -lcrypto" $own -rdynamic -fsanitize=address
prints read $own -rdynamic -fsanitize=address -Wl,--exclude-libs,ALL
