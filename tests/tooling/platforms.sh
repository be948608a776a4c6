#!/bin/sh
# Where krc cannot be built, make says so at once.

me=tests/tooling/platforms.sh
. tests/cli/common

mkdir "$dir/bin"
printf '#!/bin/sh\necho Darwin\n' >"$dir/bin/uname" && chmod +x "$dir/bin/uname"
PATH=$dir/bin:$PATH make -s BUILD="$dir/build" deps 2>"$dir/err"
same 'macOS' '2 1' "$? $(grep -c 'does not build on macOS.*Containerfile' "$dir/err")"

printf 'Name: SQLite\nDescription: of RHEL 9\nVersion: 3.34.1\n' >"$dir/sqlite3.pc"
make -s BUILD="$dir/build" PKG_CONFIG_PATH="$dir" deps 2>"$dir/err"
same 'an old SQLite' '2 1' "$? $(grep -c 'needs SQLite 3.37, but this system has 3.34.1' "$dir/err")"
