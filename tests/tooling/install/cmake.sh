#!/bin/sh
# A project fetches the last commit with FetchContent, reads with krc::core, and replays with krc::krc.

me=tests/tooling/install/cmake.sh
. tests/cli/common
. tests/tooling/install/common

mkdir "$dir/project"
git archive -o "$dir/krc.tar" HEAD || exit 1
cp examples/checksum.c "$dir/project"
# The command has the project's own flags, and only krc::krc to link with.
cat >"$dir/project/CMakeLists.txt" <<END
cmake_minimum_required(VERSION 4.4)
project(reader C)
include(FetchContent)
FetchContent_Declare(krc URL "$dir/krc.tar")
FetchContent_MakeAvailable(krc)
add_executable(checksum checksum.c)
target_link_libraries(checksum krc::core)

file(GLOB_RECURSE sources "\${krc_SOURCE_DIR}/cmd/*.c")
add_executable(command \${sources})
target_compile_definitions(command PRIVATE _GNU_SOURCE)
target_include_directories(command PRIVATE "\${krc_SOURCE_DIR}" "\${krc_SOURCE_DIR}/tools")
target_link_libraries(command krc::krc)
END
succeeds cmake -S "$dir/project" -B "$dir/build" -G Ninja
succeeds cmake --build "$dir/build"
same 'an example' 1 "$("$dir/build/checksum" "$LOGS" txns 2>/dev/null | grep -c '^228 records')"
replays FetchContent "$dir/to" "$dir/build/command" replay -d "$LOGS" --to "$dir/to"
