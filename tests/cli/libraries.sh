#!/bin/sh
# krc starts and reads without OpenSSL, PCRE2, libsnappy and libcurl, and says when it needs one of them.

me=tests/cli/libraries.sh
. tests/cli/common

# without LIBRARY...: the loader finds an empty file first
without() {
    for library; do : >"$dir/$library"; done
    LD_LIBRARY_PATH=$dir
    export LD_LIBRARY_PATH
}

# refused MESSAGE ARGUMENTS...: the loader's own words are left out
refused() {
    message=$1
    shift
    run 1 topics -b 127.0.0.1:1 "$@"
    same "errors of $*" "krc: $message" "$(sed 's/ (.*);/;/' "$dir/err")"
}

without libsnappy.so.1 libcurl.so.4
run 0 read -d "$LOGS" -t codec-snappy
typed=tests/data/decode
run 0 read -d $typed/logs -t orders --decode value=avro:$typed/order.avsc
run 1 read -d $typed/logs -t orders --decode value=avro --registry http://127.0.0.1:1
same 'a registry without libcurl' 1 "$(grep -c 'libcurl, which gets' "$dir/err")"

if [ -z "${LINK_PCRE2:-}" ]; then
    without libpcre2-8.so.0
    run 0 read -d "$LOGS" -t txns
    run 1 read -d "$LOGS" -t ^txns
    unset LD_LIBRARY_PATH # grep needs PCRE2, too
    same 'a pattern without PCRE2' 1 "$(grep -c 'cannot load PCRE2.*libpcre2-8-0' "$dir/err")"
    rm "$dir/libpcre2-8.so.0"
fi

[ -z "${LINK_OPENSSL:-}" ] || exit 0
without libssl.so.3 libcrypto.so.3
run 0 read -d "$LOGS" -t txns
refused 'cannot load OpenSSL, which TLS needs; install OpenSSL 3 (Debian: libssl3)' \
    -X security.protocol=SSL
refused 'cannot load OpenSSL, which computes digests; install OpenSSL 3 (Debian: libssl3)' \
    -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=SCRAM-SHA-256 -X sasl.username=u \
    -X sasl.password=p
