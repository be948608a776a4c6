#!/bin/sh
# Builds krc for other machines, and runs its tests there.  README.md lists them.
#
#     check.sh MACHINE
set -eu
machine=$1
build=build/arch/$machine
root=$PWD/$build/root
packages="libc6-dev libstdc++-12-dev libuv1-dev libsqlite3-dev libzstd-dev liblz4-dev zlib1g-dev
    libssl-dev libpcre2-dev libxxhash-dev libsnappy-dev check sqlite3"

# Unpacks Debian's libraries for an architecture into $root.  apt gets a state of its own, so nothing
# is installed.
make_root() { # make_root ARCHITECTURE
    [ ! -e "$root/complete" ] || return 0
    mkdir -p "$root/apt/lists/partial" "$root/apt/archives/partial"
    set -- -qq -o "APT::Architecture=$1" -o "APT::Architectures=$1" -o "Dir::State=$root/apt" \
        -o "Dir::Cache=$root/apt" -o Dir::State::status=/dev/null -o Debug::NoLocking=1 \
        -o Acquire::Languages=none -o Acquire::GzipIndexes=false -o "APT::Sandbox::User=$(id -un)"
    apt-get "$@" update || true # an unavailable source may not be Debian's
    # shellcheck disable=SC2086
    apt-get "$@" install --download-only --no-install-recommends $packages
    for package in "$root"/apt/archives/*.deb; do
        dpkg-deb -x "$package" "$root"
    done
    [ -e "$root/lib" ] || ln -s usr/lib "$root/lib"
    find "$root" -lname '/*' | while read -r link; do
        ln -sfnr "$root$(readlink "$link")" "$link"
    done
    rm -r "$root/apt"
    touch "$root/complete"
}

run_tests() { # run_tests VARIABLE=VALUE...
    CK_TIMEOUT_MULTIPLIER=10 exec make --no-print-directory BUILD="$build" WERROR=1 CFLAGS=-g0 \
        WITHOUT_ISAL=1 WITHOUT_CURL=1 WITHOUT_KERBEROS=1 WITHOUT_PROTOBUF=1 "$@" portable
}

emulate() { # emulate ARCHITECTURE TRIPLE EMULATOR
    make_root "$1"
    libs=$root/usr/lib/$2
    loader=$(find "$root/lib/$2/" -maxdepth 1 -name 'ld*.so.*')
    run="$3 $loader --library-path $libs:$root/lib/$2"
    # Processes that share a store need the same byte order.
    mkdir -p "$root/wrappers"
    printf '#!/bin/sh\nexec %s "$@"\n' "$run $root/usr/bin/sqlite3" >"$root/wrappers/sqlite3"
    chmod +x "$root/wrappers/sqlite3"
    PATH=$root/wrappers:$PATH
    export OPENSSL_MODULES="$libs/ossl-modules" # for old PKCS12 files
    export GCONV_PATH="$libs/gconv"             # for UTF-16
    export PKG_CONFIG_LIBDIR="$libs/pkgconfig" PKG_CONFIG_SYSROOT_DIR="$root"
    run_tests CC="clang-22 --target=$2 --sysroot=$root" EMULATOR="$run" \
        LDFLAGS="-fuse-ld=lld -Wl,-rpath-link,$libs:$root/lib/$2"
}

# The headers of the libraries, without those of this machine's C library.
link_headers() {
    mkdir -p "$root/include"
    (cd /usr/include && cp -rsf "$PWD"/uv* "$PWD"/sqlite3.h "$PWD"/zstd*.h "$PWD"/lz4*.h \
        "$PWD"/zlib.h "$PWD"/zconf.h "$PWD"/xxhash.h "$PWD"/snappy-c.h "$PWD"/check*.h \
        "$PWD"/pcre2.h "$PWD"/openssl "$root/include")
    (cd "/usr/include/$(gcc -print-multiarch)" && cp -rsf "$PWD"/openssl "$PWD"/curl "$root/include")
}

use_musl() {
    export REALGCC=gcc # musl-gcc would run Debian's own, which may be too old
    link_headers
    mkdir -p "$root/lib"
    ln -sf "/usr/lib/$(gcc -print-multiarch)"/lib*.a "$root/lib"
    rm -f "$root"/lib/libc.a "$root"/lib/libm.a "$root"/lib/libdl.a "$root"/lib/libpthread.a "$root"/lib/librt.a
    [ ! -e "$root/lib/libuv_a.a" ] || mv "$root/lib/libuv_a.a" "$root/lib/libuv.a"
    ln -sf "$(gcc -print-file-name=libstdc++.a)" "$root/lib"
    musl-gcc -O2 -fPIC -fno-builtin -c tests/tooling/arch/glibc_names.c -o "$root/glibc_names.o"
    # Like the static command, these programs cannot load Debian's modules of OpenSSL.
    musl-gcc -O2 -fPIC -I. -isystem "$root/include" -c packaging/static.c -o "$root/static.o"
    static="$root/static.o -Wl,--wrap=EVP_rc2_40_cbc,--wrap=getaddrinfo"
    # Before musl 1.2.5, string.h and libgen.h declare basename in ways that conflict in C23.
    mkdir -p "$root/mended" && echo 'char *dirname(char *);' >"$root/mended/libgen.h"
    run_tests CC="musl-gcc -I$root/mended -isystem $root/include" LINK_OPENSSL=1 LINK_PCRE2=1 \
        LDFLAGS="-L$root/lib $root/glibc_names.o $static" \
        LIBS="-luv -lsqlite3 -lzstd -llz4 -lz -lssl -lcrypto -lpcre2-8 -lstdc++"
}

# Zig comes with the headers of these systems, and knows the names in their C libraries.
use_zig() { # use_zig TARGET
    zig=build/arch/zig
    [ -e $zig ] || python3 -m pip install -q --root-user-action=ignore --only-binary :all: \
        --target $zig ziglang==0.15.2
    link_headers
    export ZIG_GLOBAL_CACHE_DIR="$root/cache"
    cc="$zig/ziglang/zig cc -target $1"
}

make_with_zig() { # make_with_zig ARGUMENT...
    make --no-print-directory BUILD="$build" WERROR=1 CFLAGS="-O0 -g0 -fno-sanitize=all" CC="$cc" \
        AR="$zig/ziglang/zig ar" DEPS_CFLAGS="-isystem $root/include -DKRC_WITH_CURL" "$@"
}

# Debian has no libraries for macOS.  The linker gets one that has only the names which Debian's export,
# so it still finds each name that is neither there nor in macOS.
stand_in() { # stand_in PACKAGE LIBRARY...
    package=$1
    shift
    for library; do
        nm -DP --defined-only "$(gcc -print-file-name="lib$library.so")"
    done | awk '$2 != "A" { sub(/@.*/, "", $1); if (!seen[$1]++) print "void " $1 "(void) {}" }' >"$root/lib/$1.c"
    $cc -O0 -g0 -dynamiclib "$root/lib/$1.c" -o "$root/lib/lib$1.dylib"
    printf 'Name: %s\nDescription: names only\nVersion: %s\nLibs: -L%s -l%s\n' "$package" \
        "$(pkg-config --modversion "$package")" "$root/lib" "$1" >"$root/lib/$package.pc"
}

link_for_macos() {
    use_zig aarch64-macos
    mkdir -p "$root/lib" "$root/python"
    stand_in libuv uv
    stand_in sqlite3 sqlite3
    stand_in libzstd zstd
    stand_in liblz4 lz4
    stand_in zlib z
    stand_in openssl ssl crypto
    stand_in libpcre2-8 pcre2-8
    stand_in libxxhash xxhash
    printf 'void %s(void) {}\n' iconv iconv_open iconv_close >"$root/lib/iconv.c" # Zig lacks Apple's libiconv
    $cc -O0 -g0 -dynamiclib "$root/lib/iconv.c" -o "$root/lib/libiconv.dylib"
    cp -rsf "$(python3 -c 'import sysconfig; print(sysconfig.get_path("include"))')"/* "$root/python"
    export PKG_CONFIG_LIBDIR="$root/lib" PKG_CONFIG_PATH=
    set -- "$build/krc" "$build/libkrc.dylib" "$build/extension/_lists.abi3.so" "$build/examples/checksum"
    make_with_zig PYTHON_INCLUDE="$root/python" all "$@"
    for file; do
        [ "$(od -An -tx1 -N8 "$file")" = ' cf fa ed fe 0c 00 00 01' ] ||
            { echo "check-arch: $file is not a Mach-O file for Arm" >&2 && exit 1; }
    done
}

case $machine in
s390x) emulate s390x s390x-linux-gnu qemu-s390x ;;
armhf) emulate armhf arm-linux-gnueabihf qemu-arm ;;
arm64) emulate arm64 aarch64-linux-gnu qemu-aarch64 ;;
i386) emulate i386 i386-linux-gnu "" ;;
musl) use_musl ;;
macos) link_for_macos ;;
freebsd)
    use_zig "x86_64-freebsd -mcpu=x86_64_v2"
    make_with_zig objects
    ;;
*) echo "check-arch: unknown machine \"$machine\"; see tests/tooling/arch/README.md" >&2 && exit 2 ;;
esac
