#!/bin/sh
# Takes the steps of the Containerfile in chroots, without a container engine, and replays a topic
# with the result.  Needs root.
#
#     image.sh ROOT        a minimal Debian 13, which stands in for debian:13-slim, and together with
#                          this machine's GCC for gcc:16-trixie

me=tests/tooling/install/image.sh
. tests/cli/common
. tests/tooling/install/common
base=$1

# inside COMMAND...: in the present stage
inside() {
    # shellcheck disable=SC2016
    chroot --userspec="$user" "$root" env -i PATH=/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin \
        sh -c 'cd "$0" && exec "$@"' "$workdir" "$@" </dev/null
}

lend_gcc() {
    prefix=$(realpath "$(dirname "$(gcc -print-libgcc-file-name)")/../../../..")
    [ "$prefix" != /usr ] || { echo "this test needs a GCC 16 that is installed outside /usr" && return 1; }
    cp -a --parents "$prefix" "$root" &&
        cp --remove-destination "$(command -v gcc)" "$(command -v g++)" "$root/usr/local/bin" &&
        ln -sf gcc "$root/usr/local/bin/cc"
}

step() { # step INSTRUCTION ARGUMENTS
    # shellcheck disable=SC2086 # the words of the arguments
    case "$1 $2" in
    'FROM debian:13-slim' | 'FROM gcc:16-trixie AS '*)
        root=$dir/stage-${2##* } workdir=/ user=0:0
        cp -a "$base" "$root" && { [ "$2" = debian:13-slim ] || lend_gcc; }
        ;;
    'WORKDIR /'*) workdir=$2 && mkdir -p "$root$2" ;;
    'COPY . .') tar -c --anchored --exclude-from="$dir/ignored" . | tar -x -C "$root$workdir" ;;
    'COPY --from='*) set -- $2 && mkdir -p "$root${3%/*}" && cp -p "$dir/stage-${1#--from=}$2" "$root$3" ;;
    'RUN '*) inside sh -c "$2" ;;
    'USER '*) user=$2 ;;
    'ENTRYPOINT '*) entrypoint=$(echo "$2" | jq -er '.[]') ;;
    *) echo "this test does not know the step" && false ;;
    esac
}

sed 's#^#./#' .dockerignore >"$dir/ignored"
sed -e :a -e '/\\$/{N; s/\\\n//; ba' -e '}' -e '/^#/d; /^$/d' Containerfile >"$dir/steps"
while read -r instruction arguments; do
    succeeds step "$instruction" "$arguments"
    [ "$failed" = 0 ] || exit 1
done <"$dir/steps"
echo "the image has $(du -sm "$root" | cut -f 1) MB, of which $(du -sm "$base" | cut -f 1) are Debian"

cp -R "$LOGS" "$root/logs"
replays 'the image' "$root/tmp/to" inside "$entrypoint" replay -d /logs --to /tmp/to
same 'its parts' 1 "$(inside "$entrypoint" --version | grep -c '(ISA-L, libcurl, Kerberos)')"
for library in libcurl.so.4 libssl.so.3 libpcre2-8.so.0 libgssapi_krb5.so.2; do
    same "$library, which krc loads" 1 "$(inside ldconfig -p | grep -c "$library ")"
done
same 'what the module for Protobuf lacks' '' \
    "$(inside ldd /usr/local/libexec/krc/krc-protobuf.so 2>&1 | grep -E 'not found|No such file')"
succeeds inside grep -q 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt
same 'a compiler' '' "$(inside sh -c 'command -v cc')"
