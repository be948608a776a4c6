#!/bin/sh
# The core by itself: it builds without the other folders, also as one file of valid C11; it needs only the
# libraries that the manual names; the consuming examples pass their tests with it; and it refuses what it lacks.
# shellcheck disable=SC2086 # lists of flags

me=tests/tooling/core.sh
. tests/cli/common
. tests/tooling/install/common
BUILD=${BUILD:-build/release}
tree=$dir/tree
libs="$(pkg-config --libs libuv sqlite3 libzstd liblz4 zlib) -ldl -pthread"

mkdir -p "$tree/$BUILD"
cp -pR LICENSE Makefile include base kafka offsets txnfilter store consumer scripts packaging "$tree"

# ---- As one file
succeeds make -C "$tree" core-amalgamation
same 'what is compiled for it' '' "$(find "$tree/build" -name '*.o')"
same 'its files' 'krc-bindings.h krc-core.c krc.h' "$(cd "$tree/build/amalgamation" && echo *)"
one=$tree/build/amalgamation/krc-core.c
same 'its licence' 1 "$(grep -c '^ \* Redistribution and use' "$one")"
# Only a pedantic compiler refuses what a later standard has added.
succeeds clang -std=c11 -Wall -Wextra -Wpedantic -Werror -DNDEBUG -D_GNU_SOURCE -fsyntax-only "$one"
# Some warnings come only from the optimiser.
succeeds ${CC:-cc} -std=c11 -O2 -Wall -Wextra -Wpedantic -Werror -I"$tree/build/amalgamation" "$one" \
    examples/checksum.c -o "$dir/one_file" $libs
same 'a program with it' 1 "$("$dir/one_file" "$LOGS" txns 2>/dev/null | grep -c '^228 records')"
case $(uname -m) in x86_64 | aarch64)
    same 'it has CRC instructions' 1 "$(objdump -d "$dir/one_file" | grep -Ecm1 '[[:space:]]crc32(q|cx)?[[:space:]]')" ;;
esac
same 'it has no archives' 1 "$("$dir/one_file" s3://bucket txns 2>&1 | grep -c 'libkrc-core does not have')"

# ---- As a library.  All sources have just compiled, so it may reuse the objects that libkrc has, too.
(cd "$BUILD" && cp -pR options base kafka offsets txnfilter store consumer "$tree/$BUILD")
succeeds make -C "$tree" core
core=$tree/$BUILD/libkrc-core.a
[ -z "$(make -s print-LINK_OPENSSL)" ] || libs="$libs $(pkg-config --libs openssl)"
[ -z "$(make -s print-LINK_PCRE2)" ] || libs="$libs $(pkg-config --libs libpcre2-8)"

# With all of its objects, so that none can lack a name.
succeeds ${CC:-cc} $TEST_CFLAGS -Iinclude tests/tooling/install/open.c -o "$dir/open" \
    -Wl,--whole-archive "$core" -Wl,--no-whole-archive $libs

mkdir "$dir/examples"
for source in examples/*.c examples/*.cc; do
    name=$(basename "${source%.*}")
    [ "$name" != member_postgres ] || continue # it needs libpq, and calls what member_database calls
    if grep -Eq 'krc-admin.h|krc_decoder_new' "$source"; then
        ln -s "$PWD/$BUILD/examples/$name" "$dir/examples"
    else
        succeeds ${CXX:-c++} $TEST_CFLAGS "$BUILD/examples/$name.o" "$core" -o "$dir/examples/$name" $libs
    fi
done
succeeds env EXAMPLES="$dir/examples" sh tests/tooling/examples/check.sh

# ---- What needs the tools
lacks="krc's tools, which libkrc-core does not have"
for setting in decode.value=avro record.filter=key=a s3.connections=2 archive.history=2 \
    rotate.interval.ms=1000 schema.registry.url=http://127.0.0.1:1; do
    same "$setting" "${setting%%=*} needs $lacks: remove the property, or link libkrc instead" \
        "$("$dir/open" log.dirs "$LOGS" "${setting%%=*}" "${setting#*=}")"
done
same 'a default value' opened "$("$dir/open" log.dirs "$LOGS" decode.value bytes strict true)"
run 0 replay -d "$LOGS" -t txns --to "$dir/archive"
for archive in "$dir/archive" s3://bucket/prefix; do
    same "$archive" "cannot read $archive: archives need $lacks; link libkrc" "$("$dir/open" log.dirs "$archive")"
done
