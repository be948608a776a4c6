#!/bin/sh
# A compiler that is too old gets one message before anything is compiled, and can still build the core.
# pip/quick.sh checks the same for Python's package.

me=tests/tooling/compiler.sh
. tests/cli/common
. tests/tooling/install/common
unset MAKEFLAGS MAKELEVEL BUILD VARIANT C_STD
export CC="$PWD/tests/tooling/install/old-cc"
tree=$dir/project/krc
small_tree "$tree"
# The module for Protobuf has its own compiler, which must not start either.
mkdir -p "$tree/tools/output/decode/protobuf"
echo '#error' >"$tree/tools/output/decode/protobuf/module.cc"

refuses() { # refuses COMMAND...
    "$@" >"$dir/out" 2>&1
    same "failure of $*" 1 $(($? > 0))
    same "the message of $*" '1 1' \
        "$(grep -c 'this compiler is too old' "$dir/out") $(grep -c 'export CC=clang-22$' "$dir/out")"
    same "what $* has compiled" '' "$(grep -E 'compiling|error:' "$dir/out")"
}

# ---- make
for arguments in '' -k core 'all C_STD=c11' 'core all C_STD=c11' 'install C_STD=c11' static deb; do
    # shellcheck disable=SC2086 # a list of arguments
    refuses make -C "$tree" DESTDIR="$dir/installed" $arguments
done
succeeds make -C "$tree" core C_STD=c11

# Some compilers accept the option, but lack features.
printf '#!/bin/sh\nexec cc "$@" -std=c17\n' >"$dir/partial-cc"
chmod +x "$dir/partial-cc"
refuses make -C "$tree" CC="$dir/partial-cc"

make -C "$tree" core CC='cc --no-such-flag' >"$dir/out" 2>&1
same 'another fault of the compiler' '2 0' "$? $(grep -c 'too old' "$dir/out")"

# ---- CMake
refuses cmake -S "$tree" -B "$dir/alone" -DKRC_OPTIONS=C_STD=c11
cat >"$dir/project/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(program C)
add_subdirectory(krc)
add_executable(program program.c)
target_link_libraries(program krc::${LIBRARY})
END
echo 'extern int extra; int main(void) { return extra - 1; }' >"$dir/project/program.c"
refuses cmake -S "$dir/project" -B "$dir/build" -DLIBRARY=krc
succeeds cmake "$dir/build" -DKRC_OPTIONS=C_STD=c11
refuses cmake --build "$dir/build"
succeeds cmake "$dir/build" -DLIBRARY=core
succeeds cmake --build "$dir/build"
succeeds "$dir/build/program"
