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

# Two files may have the same private names, however C23 declares them.
mkdir "$dir/tree" "$dir/tree/out" && cp -R LICENSE include "$dir/tree"
for name in one two; do
    cat >"$dir/tree/$name.c" <<END
constexpr int limit = 1'000;
enum size : unsigned char { SMALL, LARGE };
[[nodiscard]] static enum size size_of(int count) { return count > limit ? LARGE : SMALL; }
int $name(int count) { return size_of(count + 1'000) + size_of('a'); }
END
done
env -C "$dir/tree" "$PWD/packaging/amalgamate" out/krc.c . one.c two.c
same 'private names of C23' '' "$(${CC:-cc} -std=c23 -Wall -Wextra -fsyntax-only "$dir/tree/out/krc.c" 2>&1)"
