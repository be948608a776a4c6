"""A replay that is stopped on a slow disk, and a member whose schema file has changed."""

import json
import os
import subprocess

import krc
import pytest
from logs import BUILD, TIME, Record, write_log
from logs import krc as command
from scripted import Scripted

# The first flush of a Parquet file brings SIGTERM, and takes five seconds.
SLOW_DISK = r"""
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static int flush(int fd, long call)
{
    static int has_waited;
    char link[40], path[4096] = "";
    sprintf(link, "/proc/self/fd/%d", fd);
    if (readlink(link, path, sizeof path - 1) > 0 && strstr(path, ".parquet") && !has_waited++) {
        kill(getpid(), SIGTERM);
        for (unsigned left = 5; left > 0;)
            left = sleep(left);
    }
    return syscall(call, fd);
}
int fsync(int fd) { return flush(fd, SYS_fsync); }
int fdatasync(int fd) { return flush(fd, SYS_fdatasync); }
int syncfs(int fd) { return flush(fd, SYS_syncfs); }
"""


def test_a_stop_waits_for_the_files_of_a_slow_disk(tmp_path):
    shim, out = tmp_path / "slow.so", tmp_path / "out"
    build = "cc", "-shared", "-fPIC", "-xc", "-", "-o", shim
    subprocess.run(build, input=SLOW_DISK.encode(), check=True)
    records = [Record(b"v", None, TIME + hour * 3_600_000) for hour in range(70)]
    logs = write_log(tmp_path / "logs", records)
    slow = os.environ | {"LD_PRELOAD": str(shim), "ASAN_OPTIONS": "verify_asan_link_order=0"}
    words = "-qd", logs, "--to", out, "--format=parquet", "--partition-by=hour"
    said = command("replay", *words, env=slow, status=1, text=True).stderr
    assert "interrupted: run the same command again" in said and "forced" not in said
    assert len(list(out.rglob("*.parquet"))) == 70


def test_a_member_continues_with_a_new_schema(tmp_path):
    file, out = tmp_path / "schema.json", tmp_path / "out"
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        properties = {"bootstrap.servers": brokers.address, "group.id": "g"}
        properties["decode.value"] = f"json:{file}"

        def replay(*names, **options):
            fields = {name: {"type": "integer"} for name in names}
            file.write_text(json.dumps({"type": "object", "properties": fields}))
            brokers.tell("produce t 0 0 1000 k", '{"a":1,"b":2}')
            (result,) = krc.replay(properties, "t", to=out, format="parquet", join=True, **options)
            return result.account.delivered

        brokers.tell("create t 1")
        with pytest.raises(krc.errors.IncompleteError, match="gets no column"):
            replay("a")
        with pytest.raises(krc.errors.MismatchError, match="replay.new.schema"):
            replay("a", "b")
        assert replay("a", "b", new_schema=True) == 3
        assert replay("a", "b") == 4
    assert len(list(out.rglob("*.parquet"))) == 3
