#!/bin/sh
# Takes a release out of git, and runs its tests against today's build.  releases.mk sets the environment.
#
#     run.sh COMMIT
set -eu
release=$1
here=$PWD/tests/releases
tree=$TODAY/releases/$release

if ! git cat-file -e "$release^{commit}" 2>/dev/null; then
    echo "check-releases: cannot run the tests of $release, which this checkout's history lacks;" \
        "use a full clone (git fetch --unshallow)" >&2
    exit 1
fi

if [ ! -d "$tree" ]; then
    rm -rf "$tree.new" && mkdir -p "$tree.new/build/release/bench" "$tree.new/build/release/tests/cli"
    git archive -o "$tree.tar" "$release"
    tar -xf "$tree.tar" -C "$tree.new" && rm "$tree.tar"
    # shellcheck disable=SC2016 # for the script that reads it
    echo '. "$HARNESS/go_on.sh"' >>"$tree.new/tests/cli/common"
    mv "$tree.new" "$tree"
fi
for built in krc krc-protobuf.so libkrc.so libkrc.so.0 python bench/assign tests/cli/comparisons.so; do
    ln -sfn "$TODAY/$built" "$tree/build/release/$built"
done
for tool in brokers judges spark minio seaweedfs arroyo quixstreams unchanged sql mysql; do
    ln -sfn "$PWD/build/$tool" "$tree/build/$tool"
done

python3 -B "$here/judge.py" "$release" "$tree"
exec make --no-print-directory -C "$tree" -f "$here/suites.mk" RELEASE="$release" HARNESS="$here" \
    BUILD=build/release
