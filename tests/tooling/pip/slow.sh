#!/bin/sh
# Installs krc in each way that Python's tools offer, each time in a new environment.  The argument
# is the wheel of `make wheel`.  Needs an index of Python packages.

me=tests/tooling/pip/slow.sh
. tests/tooling/pip/common
wheel=$(realpath "$1")
tools=$dir/tools/bin
bin="$dir/an env/bin"
source="$dir/the source"
export UV_CACHE_DIR="$dir/uv" PIPX_HOME="$dir/pipx" PIPX_BIN_DIR="$dir/pipx/bin" \
    PIPX_MAN_DIR="$dir/pipx/man"

python3 -m venv "$dir/tools" && "$tools/pip" install -q build uv pipx || exit 1

# installs COMMAND...: into a new environment
installs() {
    python3 -m venv --clear "$dir/an env" || exit 1
    succeeds "$@"
    works "$bin"
}

# A repository of the working tree, with uncommitted changes.
mkdir "$source"
git ls-files -z --cached --others --exclude-standard |
    tar -c --null --ignore-failed-read -T - | tar -x -C "$source"
cd "$source" || exit 1
git init -q && git add -A && git -c user.name=test -c user.email=test@example.org commit -qm test
url="git+file://$dir/the%20source"

# ---- The wheel, which uses its own libraries
installs "$bin/pip" install "$wheel"
same "the command's own libraries" 3 \
    "$(ldd "$bin/krc" | grep -cE 'lib(uv|sqlite3|zstd)-.*/libexec/krc/')"
succeeds "$bin/pip" uninstall -y krc
same 'files left by pip uninstall' '' "$(find "$dir/an env" -type f -path '*env/*krc*')"
succeeds "$bin/pip" install --target "$dir/target" "$wheel"
export PYTHONPATH="$dir/target"
works "$dir/target/bin" "$bin/python"
unset PYTHONPATH
succeeds "$tools/pipx" install "$wheel"
works "$PIPX_BIN_DIR" "$PIPX_HOME/venvs/krc/bin/python"

# ---- Ways that have to fail
fails_with 'install without -e' "$bin/pip" install -e .
fails_with 'does not appear to be a Python project' "$bin/pip" install "$url#subdirectory=python"
fails_with 'missing libraries .*: libuv' env PKG_CONFIG_LIBDIR=/nowhere "$bin/pip" install .
says 'what the build needs.* libuv'
mkdir "$dir/no-headers"
ln -s "$("$bin/python" -c 'import sys; print(sys.base_prefix)')/lib" "$dir/no-headers"
fails_with 'missing: .*/Python.h' env PYTHONHOME="$dir/no-headers" "$bin/pip" install .
says 'what the build needs.* python'

# ---- From source
mkdir -p build/release && echo stale >build/release/libkrc.so
installs env VARIANT=asan WERROR=1 CFLAGS=-Wpadded MAKEFLAGS=--dry-run "$bin/pip" install .
installs "$bin/pip" install "$url"
succeeds "$tools/python" -m build --sdist -o "$dir/dist"
installs "$tools/uv" pip install --python "$bin/python" "$dir"/dist/krc-*.tar.gz
same 'changes to the checkout' '' "$(git status --short)"
