#!/bin/sh
# Follows the manual's recipe for a static program with musl, and reads over TLS in an empty root.
# The libraries are Debian's static ones (tests/tooling/arch/glibc_names.c).  It needs root.
# shellcheck disable=SC2086 # lists of flags

me=tests/tooling/hosts/musl.sh
. tests/cli/common
. tests/tooling/hosts/common
machine=$(gcc -print-multiarch)

mkdir -p "$dir/lib" "$dir/root/etc/pki/tls/certs"
cp tests/tooling/hosts/host.c "$dir/reader.c"
cp build/amalgamation/krc-core.c build/amalgamation/krc.h "$dir"
for name in uv_a uv sqlite3 zstd lz4 z ssl crypto pcre2-8; do
    [ ! -e "/usr/lib/$machine/lib$name.a" ] || ln -sf "/usr/lib/$machine/lib$name.a" "$dir/lib/lib${name%_a}.a"
done
succeeds musl-gcc -O2 -fno-builtin -c tests/tooling/arch/glibc_names.c -o "$dir/names.o"

recipe=$(sed -n 's/^    cc \(-static .*\)/\1/p' docs/start/install.md)
build() {
    succeeds env -C "$dir" musl-gcc -Wall -Wextra -Werror -idirafter /usr/include \
        -idirafter "/usr/include/$machine" -Llib names.o "$@" -o root/reader
}

build $recipe
same 'no authority' 1 "$(env -i "$(command -v chroot)" "$dir/root" /reader "$server" probe | grep -c self-signed)"
cp "$ca" "$dir/root/etc/pki/tls/certs/ca-bundle.crt"
same "Red Hat's authorities" read "$(env -i "$(command -v chroot)" "$dir/root" /reader "$server" probe)"
same 'a named authority' read "$("$dir/root/reader" "$server" "$ca")"

build $recipe -O0 -UKRC_LINK_OPENSSL
same 'without the macro' "cannot load OpenSSL, which TLS needs: the program is linked statically; compile \
krc with -DKRC_LINK_OPENSSL (make: LINK_OPENSSL=1), and link -lssl -lcrypto" "$("$dir/root/reader" "$server" "$ca")"
