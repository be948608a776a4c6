#!/bin/sh
# Python's packaging, without a network and without compiling: a wheel of the package that
# KRC_PACKAGE names, the contents of the source distribution, and builds that have to fail.

me=tests/tooling/pip/quick.sh
. tests/tooling/pip/common
hatchling=$PWD/build/test-tools/bin/hatchling
bin="$dir/an env/bin"

succeeds "$hatchling" build -d "$dir/dist"
succeeds python3 -m venv --without-pip "$dir/an env"
succeeds python3 -m pip --python "$bin/python" install --no-index --no-compile "$dir"/dist/*.whl
works "$bin"
package=$(realpath "$KRC_PACKAGE")
unset KRC_PACKAGE

# ---- python -m krc leaves no trace of Python
same 'a usage error' "$("$KRC" --no-such-flag 2>&1; echo $?)" \
    "$("$bin/python" -m krc --no-such-flag 2>&1; echo $?)"

mkdir "$dir/stub" && cp -r "$package" "$dir/stub"
printf '#!/bin/sh\ngrep SigIgn /proc/self/status; echo "${LC_CTYPE-unset}"\n' >"$dir/stub/krc/_command"
for locale in LANG=C LC_CTYPE=C LC_CTYPE=C.UTF-8; do
    same "what the command inherits with $locale" \
        "$(env -i --default-signal $locale "$dir/stub/krc/_command")" \
        "$(env -i --default-signal -C "$dir/stub" $locale "$bin/python" -m krc)"
done

# ---- The source distribution
mkdir "$dir/the source" && tar -xf "$dir"/dist/*.tar.gz -C "$dir/the source" --strip-components=1
cd "$dir/the source" || exit 1
same 'tests and their data' '' "$(find tests bench -type f ! -name '*.mk')"
succeeds env -u VARIANT MAKEFLAGS= make --dry-run build/release/python/krc/_lists.abi3.so
same 'warnings of make' '' "$(grep '^[^ ]*:[0-9]*: warning:' "$dir/log")"
same 'headers that it lacks' '' "$(cd "$root" && find . -name '*.h' | grep -Ev '^./(build|tests|bench|docs|examples)/' |
    while read -r header; do [ -e "$dir/the source/$header" ] || echo "$header"; done)"

# ---- Builds that have to fail
build_fails() { # build_fails PATTERN VARIABLE=VALUE...
    pattern=$1
    shift
    fails_with "$pattern" env "$@" "$hatchling" build -t wheel -d "$dir/none"
}
advice='what the build needs.* libuv'

build_fails 'missing libraries .*: libuv sqlite3' PKG_CONFIG_LIBDIR=/nowhere PKG_CONFIG_PATH= \
    VARIANT=none MAKEFLAGS=--dry-run
says "$advice"
build_fails 'missing program: no-cc' CC=no-cc
says "$advice"
build_fails 'this compiler is too old' CC="$root/tests/tooling/install/old-cc" C_STD=c11
says 'Install GCC 16'
build_fails 'missing: make' PATH=/nowhere
says "$advice.* python3-dev"
rm "$dir/stub/krc/libkrc.so.1"
build_fails 'the package was built, but does not run' KRC_PACKAGE="$dir/stub/krc"
fails_with 'is not installable' python3 -m pip --python "$bin/python" install --no-index --dry-run ./python
