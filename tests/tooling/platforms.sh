#!/bin/sh
# The flags follow the system for which the compiler builds.  Where krc cannot be built, make says so at once.

me=tests/tooling/platforms.sh
. tests/cli/common

# links TARGET: the commands that would link the command and the library
links() {
    make -n BUILD="$dir/build" VARIANT=release CC="clang --target=$1" all | grep -E ' -o [^ ]*/(krc|libkrc[.a-z]*) ' >"$dir/out"
}
count() {
    grep -cE -e "$1" "$dir/out"
}
links arm64-apple-macos
same 'macOS' '0 1 2' "$(count '-z,|-soname') $(count '-install_name.*/libkrc.dylib') $(count '-lssl.*-lpcre2-8')"
links aarch64-linux-gnu
same 'Linux' '2 1 0' "$(count -z,relro) $(count '-soname.*/libkrc.so') $(count -lpcre2-8)"
same 'the iconv of the C library' 0 "$(count -liconv)"
touch "$dir/libiconv.so"
LDFLAGS=-L$dir links aarch64-linux-gnu
same 'GNU libiconv' 2 "$(count -liconv)"
packaging=$(make -s BUILD="$dir/build" print-P)
make -s BUILD="$dir/build" LDFLAGS="-L$dir" "$packaging/krc.pc" "$packaging/krcConfig.cmake"
cat "$packaging/krc.pc" "$packaging/krcConfig.cmake" >"$dir/out"
same 'GNU libiconv for pkg-config, krc::static and krc::core' 3 "$(count -liconv)"

printf 'Name: SQLite\nDescription: of RHEL 8\nVersion: 3.26.0\n' >"$dir/sqlite3.pc"
make -s BUILD="$dir/build" PKG_CONFIG_PATH="$dir" deps 2>"$dir/err"
same 'an old SQLite' '2 1' "$? $(grep -c 'needs SQLite 3.34, but this system has 3.26.0' "$dir/err")"
