#!/bin/sh
# The project of docs/start/cmake.md fetches the last commit with FetchContent, and reads with
# krc::core.  A second program in it replays with krc::krc.

me=tests/tooling/install/cmake.sh
. tests/cli/common
. tests/tooling/install/common

# shown LANGUAGE: prints the page's block in this language
shown() {
    sed -n "/^\`\`\`$1\$/,/^\`\`\`\$/p" docs/start/cmake.md | sed '/^```/d'
}

project=$dir/project
mkdir "$project"
ln -s "$PWD" "$dir/krc"
shown cmake >"$project/CMakeLists.txt"
# The command has the project's own flags, and only krc::krc to link with.
cat >>"$project/CMakeLists.txt" <<'END'
file(GLOB_RECURSE sources "${krc_SOURCE_DIR}/cmd/*.c")
add_executable(command ${sources})
target_compile_definitions(command PRIVATE _GNU_SOURCE)
target_include_directories(command PRIVATE "${krc_SOURCE_DIR}" "${krc_SOURCE_DIR}/tools")
target_link_libraries(command krc::krc)
END
shown sh | sed "s#~/krc#'$dir/krc'#g" >"$dir/commands"
succeeds env -C "$project" CMAKE_GENERATOR=Ninja sh -e "$dir/commands"
same 'the example' 1 "$(grep -c '^228 records' "$dir/out")"
replays FetchContent "$dir/to" "$project/build/command" replay -d "$LOGS" --to "$dir/to"
