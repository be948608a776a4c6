#!/bin/sh
# Targets that krc cannot write to: a full disk, a read-only one, or one that another process uses.
# The error must be one line, nothing may be lost, and the next run must continue once the cause is
# gone.  Disks are small tmpfs mounts; without permission to mount, only faults.py tests full disks.
#
# SHIM is the built shim/.

me=tests/fault/limits.sh
. tests/cli/common
disk=$dir/disk

# ---- one owner
hold() { # hold TARGET: suspends a replay; its process is $owner
    KRC_FAULT=stop:60 KRC_FAULT_BELOW=$dir LD_PRELOAD=$SHIM \
        "$KRC" replay -q -d "$LOGS" --to "$1" -X commit.interval.bytes=1000 &
    owner=$!
    until grep -qs '^State:.[TZ]' "/proc/$owner/status" || ! kill -0 $owner 2>/dev/null; do
        sleep 0.01
    done
}
for target in "$dir/to" "sqlite:$dir/to.db"; do
    hold "$target"
    expect 1 '' "krc: process $owner is writing to DIR/to${target##*/to}: wait for its end, or use another target" \
        replay -q -d "$LOGS" --to "$target" -X commit.interval.bytes=1000
    kill -9 $owner
    wait $owner 2>/dev/null
    run 3 replay -q -d "$LOGS" --to "$target" -X commit.interval.bytes=1000
done
"$KRC" replay -q -d "$LOGS" --to "$dir/whole"
same 'after a killed owner' '' "$(diff -r -x 'krc.*' "$dir/whole" "$dir/to")"

# ---- full disks
mkdir "$disk"
if ! mount -t tmpfs -o size=400k none "$disk" 2>/dev/null; then
    echo "$me: no check on a full disk: mounting one is not allowed here"
    exit 0
fi
on_exit='umount "$disk"'
anew() { # anew SIZE: mounts an empty disk
    umount "$disk" && mount -t tmpfs -o "size=$1" none "$disk"
}
larger() {
    mount -o remount,size=64m "$disk"
}
full() { # full FILE ARGUMENTS...: the run must fail, and name a matching file
    file=$1
    shift
    run 1 "$@"
    same "$* says what" 1 \
        "$(grep -Ec "^krc: cannot .*$disk/$file.*(No space left|room on the disk|disk is full)" "$dir/err")"
    same "$* says no more" 1 "$(grep -vc '^krc: txns-open-0: ' "$dir/err")" # it may have read that log
}

full 'to/.*jsonl' replay -q -d "$LOGS" --to "$disk/to"
larger
run 3 replay -q -d "$LOGS" --to "$disk/to"
same 'files after a full disk' '' "$(diff -r -x 'krc.*' "$dir/whole" "$disk/to")"
same 'offsets after a full disk' "$(dump_store "$dir/whole/krc.db")" \
    "$(dump_store "$disk/to/krc.db")"

anew 400k
full 'to.db' replay -q -d "$LOGS" --to "sqlite:$disk/to.db"
larger
run 3 replay -q -d "$LOGS" --to "sqlite:$disk/to.db"
run 3 replay -q -d "$LOGS" --to "sqlite:$dir/whole.db"
same 'rows after a full disk' "$(sqlite3 "$dir/whole.db" .dump | cksum)" \
    "$(sqlite3 "$disk/to.db" .dump | cksum)"

# only the store is full: nothing is committed, and the records are read again
reading="read -q -d $LOGS -t txns -p 0 -o stored --store $disk/store.db -f %o\n"
anew 200k
run 0 $reading --until 50
dd if=/dev/zero of="$disk/fill" bs=1k 2>/dev/null
full store.db $reading
full store.db offsets reset --store "$disk/store.db" --to-earliest -d "$LOGS" -t txns --execute
rm "$disk/fill"
run 0 $reading
same 'goes on where it was' "$("$KRC" read -q -d "$LOGS" -t txns -p 0 -o 50 -f '%o\n')" \
    "$(cat "$dir/out")"

# ---- read-only disks
anew 4m
run 0 replay -q -d "$LOGS" -t txns --to "$disk/to"
run 0 $reading
mount -o remount,ro "$disk"
expect 1 '' 'krc: cannot make a file in DIR/disk/to, which locks it: Read-only file system' \
    replay -q -d "$LOGS" -t txns --to "$disk/to"
expect 1 '' 'krc: cannot make the directory DIR/disk/new: Read-only file system' \
    replay -q -d "$LOGS" -t txns --to "$disk/new"
expect 1 '' 'krc: cannot open DIR/disk/new.db: Read-only file system' \
    replay -q -d "$LOGS" -t txns --to "sqlite:$disk/new.db"
for begun in "replay -q -d $LOGS -t txns --to $dir/other --store $disk/store.db" "$reading"; do
    run 1 $begun
    same "$begun says what" 1 \
        "$(grep -c "^krc: cannot begin a transaction in the offset store $disk/store.db: .*permissions of the directory$" "$dir/err")"
done
mount -o remount,rw,size=64m "$disk"
run 3 replay -q -d "$LOGS" --to "$disk/to"
same 'files after a disk that could only be read' '' "$(diff -r -x 'krc.*' "$dir/whole" "$disk/to")"
