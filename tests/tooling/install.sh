#!/bin/sh
# make install: programs are built against what it installs, by pkg-config and by CMake, shared and static,
# and run once the line was typed that it prints.  BUILD is what is installed, TEST_CFLAGS how that was
# built.

me=tests/tooling/install.sh
. tests/cli/common
. tests/tooling/install/common
PREFIX=$dir/usr

make --no-print-directory install PREFIX="$PREFIX" >"$dir/out" 2>"$dir/err"
same 'exit status of make install' 0 $?
line="export LD_LIBRARY_PATH=$PREFIX/lib"
same 'its last line' "to let programs find libkrc.so.1, type: $line" "$(tail -n 1 "$dir/out")"
same 'the command' "$(sed -n 's/^#define KRC_VERSION "\(.*\)"/krc \1/p' include/krc.h)" \
    "$("$PREFIX/bin/krc" --version | head -n 1)"
replays 'make install' "$dir/to" "$PREFIX/bin/krc" replay -d "$LOGS" --to "$dir/to"

# ---- pkg-config
PKG_CONFIG_PATH=$PREFIX/lib/pkgconfig
export PKG_CONFIG_PATH
count() { # count PROGRAM [SOURCE]: the records that it reads, 1: all
    "$1" "${2:-$LOGS}" txns 2>/dev/null | grep -c '^228 records'
}
# shellcheck disable=SC2046,SC2086
${CC:-cc} $TEST_CFLAGS examples/checksum.c $(pkg-config --cflags --libs krc) -o "$dir/checksum"
same 'exit status of the compiler' 0 $?
static=$(pkg-config --cflags --static --libs krc | sed 's/-lkrc /-l:libkrc.a /')
# shellcheck disable=SC2086
${CC:-cc} $TEST_CFLAGS examples/checksum.c $static -o "$dir/static" &&
    ${CC:-cc} $TEST_CFLAGS -DKRC_WITHOUT_ARCHIVES examples/checksum.c $static -o "$dir/small"
same 'exit status with the static library' 0 $?
# A bucket that was downloaded has its manifest in _krc/commits.
mkdir -p "$dir/to/_krc/commits"
run 0 replay -d "$LOGS" -t txns --to "$dir/to" --format segment
same 'a static program reads an archive' 1 "$(count "$dir/static" "$dir/to")"
same 'a small one reads logs, and refuses it' '1 1' \
    "$(count "$dir/small") $("$dir/small" "$dir/to" txns 2>&1 | grep -c 'linked without archives')"
unset LD_LIBRARY_PATH
"$dir/checksum" "$LOGS" txns >/dev/null 2>&1
same 'the program before the line' 127 $?
same 'the static program before the line' 1 "$(count "$dir/static")"
eval "$line"
same 'the program after it' 1 "$(count "$dir/checksum")"

# ---- CMake
if command -v cmake >/dev/null; then
    mkdir "$dir/project"
    cp examples/checksum.c "$dir/project"
    cat >"$dir/project/CMakeLists.txt" <<'END'
cmake_minimum_required(VERSION 4.4)
project(reader C)
foreach(version 0.10 1.999 2.0)
  find_package(krc ${version} QUIET)
  if(krc_FOUND)
    message(FATAL_ERROR "find_package has accepted the version ${version}")
  endif()
endforeach()
find_package(krc REQUIRED)
find_package(krc 1.0 REQUIRED)
add_executable(shared checksum.c)
target_link_libraries(shared krc::krc)
add_executable(static checksum.c)
target_link_libraries(static krc::static)
add_executable(core checksum.c)
target_link_libraries(core krc::core)
END
    cmake -S "$dir/project" -B "$dir/project/build" -DCMAKE_PREFIX_PATH="$PREFIX" \
        -DCMAKE_C_FLAGS="$TEST_CFLAGS" >"$dir/out" 2>&1 &&
        cmake --build "$dir/project/build" >>"$dir/out" 2>&1
    same 'exit status of CMake' 0 $?
    same 'the programs of CMake' '1 1' \
        "$(count "$dir/project/build/shared") $(count "$dir/project/build/static" "$dir/to")"
    same 'the program with krc::core' 1 "$(count "$dir/project/build/core")"
fi

# ---- The manual, and what shells complete
for page in krc.1 krc-read.1 krc-offsets-reset.1; do
    same "$page" 1 "$(grep -c '^.SH NAME' "$PREFIX/share/man/man1/$page")"
done
for name in krc krc-admin krc-bindings; do
    sed 's/\\//g' "$PREFIX/share/man/man3/lib$name.3" >"$dir/manual"
    for function in $(sed -n 's/^KRC_API .*\<\(krc_[a-z_]*\)(.*/\1/p' "$PREFIX/include/$name.h" 2>&1); do
        grep -q "^ *[a-z].*\<$function(" "$dir/manual" || echo "$function"
    done >"$dir/missing"
    same "functions that lib$name(3) lacks" '' "$(cat "$dir/missing")"
done
if command -v mandoc >/dev/null; then
    same 'what mandoc finds in the manual' '' "$(mandoc -T lint -W error "$PREFIX"/share/man/man?/*)"
fi

completed() { # completed LINE: what bash completes the line to
    PATH=$PREFIX/bin:$PATH bash -c '. "$0"; COMP_LINE=$1 COMP_POINT=${#1}
        _krc krc "${1##* }" ""; echo "${COMPREPLY[@]}"' "$PREFIX/share/bash-completion/completions/krc" "$1"
}
if command -v bash >/dev/null; then
    same 'commands' 'read replay repair restore report' "$(completed 'krc re')"
    same 'actions' 'reset' "$(completed 'krc offsets re')"
    same 'flags' '--to-earliest' "$(completed 'krc offsets reset --to-e')"
    same 'values' 'jsonl' "$(completed 'krc replay --format j')"
    same 'properties' 'isolation.level=' "$(completed 'krc read -X isol')"
    same 'help' 'offsets' "$(completed 'krc help of')"
    same 'help of an action' 'reset' "$(completed 'krc help offsets re')"
    same 'topics of a folder' 'txns txns-open txns-segments' "$(completed "krc read -d $LOGS -t tx")"
fi
if command -v bash >/dev/null; then # who names a group does not name a command
    printf '$(touch${IFS}%s/pwned),t,0,1\ngood,t,0,1\n' "$dir" >"$dir/groups.csv"
    "$PREFIX/bin/krc" offsets import --store "$dir/groups.db" "$dir/groups.csv" >/dev/null 2>&1
    same 'groups' good "$(completed "krc offsets lag --store $dir/groups.db -g ")"
    same 'a name that is a command' '' "$(ls "$dir" | grep pwned)"
fi
if command -v zsh >/dev/null; then
    for pair in 'repl=replay' 'offsets lis=list' 'read --isol=--isolation-level' "read -d $LOGS -t txns-o=txns-open"; do
        same "zsh: ${pair%=*}" "${pair#*=}" \
            "$(timeout 20 zsh -f tests/tooling/completed.zsh "$PREFIX" "krc ${pair%=*}" | sed 's/ *$//; s/.* //')"
    done
fi
if command -v fish >/dev/null; then
    same 'flags in fish' --isolation-level "$(PATH=$PREFIX/bin:$PATH fish -c \
        "source $PREFIX/share/fish/vendor_completions.d/krc.fish; complete -C 'krc read --isol'" | cut -f 1)"
fi

# ---- make uninstall leaves nothing
make --no-print-directory uninstall PREFIX="$PREFIX" >"$dir/out" 2>&1
same 'what make uninstall leaves' '' "$(find "$PREFIX" ! -type d)"

# ---- into a package nothing is to be typed for
make --no-print-directory install DESTDIR="$dir/package" PREFIX=/usr LIBDIR=/usr/lib/x >"$dir/out" 2>"$dir/err"
same 'exit status with DESTDIR' 0 $?
same 'nothing is said' '' "$(grep 'to let programs' "$dir/out")"
same 'the library' libkrc.so.1 "$(readlink "$dir/package/usr/lib/x/libkrc.so")"
# shellcheck disable=SC2016
same 'its folder' 'libdir=${prefix}/lib/x' "$(grep '^libdir' "$dir/package/usr/lib/x/pkgconfig/krc.pc")"

# ---- where the loader looks
mkdir "$dir/bin"
stub() {
    printf '#!/bin/sh\n%s\n' "$2" >"$dir/bin/$1"
    chmod +x "$dir/bin/$1"
}
loader() { # loader OUT LIB
    same "the loader, $2" "$1" "$(PATH=$dir/bin:$PATH packaging/loader "$2")"
}
stub ldconfig 'case "$*" in "-N -X -v") echo "/opt/lib: (from somewhere)" ;; *) echo "ran$*" ;; esac'
stub id 'echo 0'
loader 'ran' /opt/lib
loader 'to let programs find libkrc.so.1, type: export LD_LIBRARY_PATH=/opt' /opt
stub id 'echo 1000'
loader 'to let programs find libkrc.so.1, type: sudo ldconfig' /opt/lib
