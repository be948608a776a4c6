#!/bin/sh
# scripts/setup without root, sudo or apt.

me=tests/tooling/setup.sh
. tests/cli/common
mkdir "$dir/bin"

# stub NAME LINES: creates the only command on the PATH
stub() {
    printf '#!/bin/sh\n%s\n' "$2" >"$dir/bin/$1"
    chmod +x "$dir/bin/$1"
}

# setup STATUS OUT ERR ARGUMENTS...
setup() {
    status=$1 out=$2 err=$3
    shift 3
    PATH=$dir/bin /bin/sh scripts/setup "$@" >"$dir/out" 2>"$dir/err"
    same "exit status of setup $*" "$status" $?
    same "output of setup $*" "$out" "$(cat "$dir/out")"
    same "errors of setup $*" "$err" "$(cat "$dir/err")"
}

setup 1 '' 'setup: this machine has no apt; scripts/setup show names the packages on other systems' build

PATH=$dir/bin /bin/sh scripts/setup show >"$dir/out"
same 'setup show without a known package manager' 1 "$(grep -c 'Debian calls it: gcc ' "$dir/out")"
stub apk 'exit 1'
line='to install what the build needs: apk add build-base pkgconf libuv-dev sqlite-dev zstd-dev'
line="$line lz4-dev zlib-dev openssl-dev pcre2-dev isa-l-dev xxhash-dev curl-dev krb5-dev"
setup 0 "$line" '' show
setup 0 "$line python3-dev" '' show python

stub rpm 'echo 8'
setup 0 "this system's SQLite is older than 3.34: set PKG_CONFIG_PATH to a newer one, or use the Containerfile
$line" '' show
for version in 9 10 '%{rhel}'; do # the last is Fedora's answer
    stub rpm "echo '$version'"
    setup 0 "$line" '' show
done

rm "$dir/bin/apk"
stub brew 'exit 1'
line='to install what the build needs: brew install make pkgconf libuv sqlite zstd lz4 zlib openssl'
setup 0 "$line pcre2 isa-l xxhash" '' show

stub dpkg-query 'case $4 in libuv1-dev | jq) exit 1 ;; esac; echo installed'
stub id 'echo 1000'
setup 1 '' 'setup: missing packages: libuv1-dev
setup: neither root nor sudo; as root: apt-get install libuv1-dev' build
setup 1 '' 'setup: missing packages: libuv1-dev jq
setup: neither root nor sudo; as root: apt-get install libuv1-dev jq'
setup 0 '' '' brokers # nothing of it is missing

stub sudo 'echo "sudo $*" >&2'
setup 0 'installing: libuv1-dev' 'sudo apt-get update -qq
sudo apt-get install -y -qq --no-install-recommends libuv1-dev' build
stub id 'echo 0'
stub apt-get 'echo "apt-get $*" >&2'
setup 0 'installing: libuv1-dev' 'apt-get update -qq
apt-get install -y -qq --no-install-recommends libuv1-dev' build
