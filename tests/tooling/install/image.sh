#!/bin/sh
# Takes the steps of the Containerfile in chroots, without a container engine, and replays a topic
# with the result.  Needs root.
#
#     image.sh ROOT        a minimal Debian 12, which stands in for debian:12-slim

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

step() { # step INSTRUCTION ARGUMENTS
    # shellcheck disable=SC2086 # the words of the arguments
    case "$1 $2" in
    'FROM debian:12-slim' | 'FROM debian:12-slim AS '*)
        root=$dir/stage-${2##* } workdir=/ user=0:0
        cp -a "$base" "$root"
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
succeeds inside grep -q 'BEGIN CERTIFICATE' /etc/ssl/certs/ca-certificates.crt
same 'a compiler' '' "$(inside sh -c 'command -v cc')"
