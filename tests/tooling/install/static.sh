#!/bin/sh
# The static command, KRC, in a root that has nothing else but the fixtures.  Needs root.
# tests/kafka/static.py tests it with a broker.

me=tests/tooling/install/static.sh
. tests/cli/common
. tests/tooling/install/common
root=$dir/root
mkdir "$root" && cp "$KRC" "$root/krc" && cp -R "$LOGS" "$root/logs" || exit 1

for topic in txns codec-gzip codec-lz4 codec-snappy codec-zstd; do
    replays 'the static command' "$root/to" chroot "$root" /krc replay -d /logs --to /to
done
succeeds chroot "$root" /krc replay -d /logs -t txns --to /packed --compress zstd --jobs 2
succeeds chroot "$root" /krc replay -d /logs -t txns --to sqlite:/txns.db
succeeds chroot "$root" /krc --version
same 'what it lacks' '(no ISA-L, no libcurl, no Kerberos)
static build' "$(sed '1d; s/^libkrc [^ ]* //; s/:.*//' "$dir/out")"

# refuses LIBRARY ARGUMENTS...
refuses() {
    library=$1
    shift
    unshare --net chroot "$root" /krc read -t orders "$@" 2>"$dir/err"
    same "refusal of $*" 1 "$(grep -c "without $library.*instead of the static one" "$dir/err")"
}
cp -R tests/data/decode/logs "$root/avro"
refuses libcurl -d /avro --decode value=avro --registry http://localhost:8081
refuses Kerberos -b localhost:9092 -X security.protocol=SASL_PLAINTEXT -X sasl.mechanism=GSSAPI \
    -X sasl.kerberos.service.name=kafka

succeeds unshare --net python3 -B tests/tooling/install/names.py "$root"
echo "$KRC has $(wc -c <"$KRC") bytes"
