#!/bin/sh
# A changed option rebuilds what it affects, and nothing else does.

me=tests/tooling/rebuild.sh
. tests/cli/common
. tests/tooling/install/common
unset MAKEFLAGS MAKELEVEL BUILD VARIANT WERROR CC CFLAGS LDFLAGS LINK_OPENSSL LINK_PCRE2
small_tree "$dir/tree"
cd "$dir/tree" || exit 1

written() {
    find build/release -newer Makefile -type f \( -name '*.o' -o -name '*krc*' \) |
        sed 's#.*/##' | LC_ALL=C sort | xargs
}

# builds FILES ARGUMENTS...: what make writes
builds() {
    files=$1
    shift
    age .
    succeeds make -j2 "$@"
    same "what make $* writes" "$files" "$(written)"
}
linked='krc libkrc-core.a libkrc.a libkrc.so'
everything="extra.o $linked main.o version.o version.o" # the core has a version.o of its own

builds "$everything"
same 'its progress' 'compiling base/ (2 of 21)' "$(grep -o 'compiling base.*' "$dir/out")"
builds '' WERROR=1 V=1
builds "extra.o $linked version.o version.o" C_STD=c11 V=1
same 'what is compiled as C11' 3 "$(grep -c ' -std=c11 .* -c ' "$dir/out")"
set --
for option in LINK_OPENSSL=1 CPPFLAGS=-DNDEBUG "CC=cc -pipe" "CFLAGS=-DTEXT='\"a, #b\"'"; do
    set -- "$@" "$option"
    builds "$everything" "$@"
done
builds '' "$@"
builds "$linked" "$@" LDFLAGS=-Wl,-O1
builds "$everything" "$@" LESS_OPTIMISED=base
builds "$everything" "$@"

# sudo drops the environment.
age .
make -nk install 2>&1 | grep -e '-o build/release/krc ' -e ' -c base/version.c' >"$dir/again"
same 'what make install would build again' '' "$(cat "$dir/again")"
same 'make install with another option' 1 \
    "$(make -nk install LINK_OPENSSL= 2>&1 | grep -c ' -o build/release/base/version.o')"

# jobs_of ARGUMENTS...: the -j with which make runs
jobs_of() {
    echo 'jobs bench-nothing: ; @echo $(filter -j%,$(MAKEFLAGS))' |
        make -s -f Makefile -f - jobs "$@" | uniq
}
same 'make uses all processors' "-j$(nproc)" "$(jobs_of)"
same 'a given -j wins' '-j1 -j77 -j78' "$(jobs_of -j1) $(jobs_of -j77) $(export MAKEFLAGS=-j78 && jobs_of)"
same 'some goals do not overlap with others' '' "$(jobs_of bench-nothing)"

# Several makes in one folder.
make "$@" >"$dir/one" 2>&1 &
make "$@" >"$dir/two" 2>&1
wait $!
same 'two makes at once' '0 ' "$? $(written)"

# A library is installed later.
mkdir "$dir/packages"
for name in $(make -s print-REQUIRED) libxxhash; do
    printf 'Name: a\nDescription: a\nVersion: 99\n' >"$dir/packages/$name.pc"
done
export PKG_CONFIG_LIBDIR="$dir/packages" PKG_CONFIG_PATH=
builds "$everything"
cp "$dir/packages/zlib.pc" "$dir/packages/libcurl.pc"
builds "$everything"
builds "$everything" WITHOUT_CURL=1

rm store/extra.c
builds "$linked" WITHOUT_CURL=1
same 'libkrc.a without a source' version.o "$(ar t build/release/libkrc.a)"
