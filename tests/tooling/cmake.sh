#!/bin/sh
# CMakeLists.txt, with a few sources in place of krc's; install/cmake.sh builds the real library.

me=tests/tooling/cmake.sh
. tests/cli/common
. tests/tooling/install/common
tree="$dir/with space/krc"
small_tree "$tree"
printf '#!/bin/sh\necho "$*" >>"%s"\nexec cc "$@"\n' "$dir/calls" >"$dir/compiler"
chmod +x "$dir/compiler"
cat >"$tree/../CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(program C)
add_subdirectory(krc EXCLUDE_FROM_ALL)
add_executable(program program.c)
target_link_libraries(program krc::krc)
END
cat >"$tree/../program.c" <<'END'
#include <krc-admin.h>
#include <krc.h>
#include <stdio.h>
extern int extra;
int main(void) { return printf("%d\n", extra) < 0; }
END
files=$(find "$tree")

for generator in 'Unix Makefiles' Ninja; do
    build="$dir/with space/$generator"
    echo 'int extra = FIRST;' >"$tree/store/extra.c"
    : >"$dir/calls"
    succeeds cmake -S "$tree/.." -B "$build" -G "$generator" -DCMAKE_C_COMPILER="$dir/compiler" \
        -DCMAKE_C_FLAGS='-DFIRST=1 -DSECOND=2'
    succeeds cmake --build "$build"
    same "$generator: the program" 1 "$("$build/program")"
    same "$generator: the project's compiler" 1 "$(grep -c ' -c store/extra.c' "$dir/calls")"

    : >"$dir/calls"
    succeeds cmake --build "$build"
    same "$generator: a build without a change" '' "$(grep -e ' -o ' "$dir/calls" | grep -v '/probe.o ')"

    echo 'int extra = SECOND;' >"$tree/store/extra.c"
    age "$build/krc/tree/build"
    succeeds cmake --build "$build"
    same "$generator: the program after a change" 2 "$("$build/program")"
done
same 'the source tree' "$files" "$(find "$tree")"

# A project that links only the core builds none of the tools.
mkdir -p "$tree/tools/admin"
echo '#error' >"$tree/tools/admin/broken.c"
sed -i 's/krc::krc/krc::core/; s/ EXCLUDE_FROM_ALL//' "$tree/../CMakeLists.txt"
rm -f "$build/program" "$build/.ninja_deps" # Ninja remembers what the last link has read
succeeds cmake "$build"
succeeds cmake --build "$build"
same 'the program with krc::core' 2 "$("$build/program")"

PKG_CONFIG_LIBDIR=$dir PKG_CONFIG_PATH='' cmake -S "$tree" -B "$dir/lacking" >"$dir/out" 2>&1
same 'a missing library is named' '1 1' "$? $(grep -c 'missing libraries.* libzstd ' "$dir/out")"
same 'the line that installs it is whole' 1 "$(grep -cF "$(scripts/setup show)" "$dir/out")"
