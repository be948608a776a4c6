#!/bin/sh
# A replay from a broker needs no file descriptor for each partition.

me=tests/cli/descriptors.sh
[ ! -d /dev/shm ] || export TMPDIR=/dev/shm
. tests/cli/common

python3 -B tests/cli/descriptors.py "$KRC" "$dir" "${PARTITIONS:-200}" "${LIMIT:-80}"
same 'the same files with few descriptors' 0 $?
