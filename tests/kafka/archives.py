"""When replays that follow finish their files, and that these can be shipped meanwhile."""
import json
import os
import sqlite3
import time
from contextlib import closing

from common import Running, attempt, check, differ, run
from outputs import parquet_rows
from processes import wait_until

IDLE = ("-X", "rotate.idle.ms=500")


def follow(online, topic, to, *flags):
    return Running(online.folder, os.path.basename(to), "replay", *online.source, "-t", topic,
                   "--to", to, "--follow", *flags)


def finished(to):
    return [json.loads(line) for line in run("files", to, "--finished", "-J").out.splitlines()]


def wait_for_finished(to, records):
    wait_until(f"{records} records in finished files of {to}",
               lambda: sum(file["records"] for file in finished(to)) == records)
    return finished(to)


def stored_offsets(to):
    try:
        with closing(sqlite3.connect(f"file:{to}/krc.db?mode=ro", uri=True)) as db:
            return [offset for offset, in db.execute("SELECT offset FROM offsets")]
    except sqlite3.Error:
        return []


def idle_files(online, name, *flags):
    topic, to = f"idle-{name}", f"{online.folder}/idle-{name}"
    online.helper("create", topic, 1)
    replay = follow(online, topic, to, *flags)
    for first in 0, 10, 20:
        online.helper("send", topic, 0, first, 10, 20)
        files = wait_for_finished(to, 10)
        check(f"{name}: the offsets of finished files",
              differ([first, first + 9], [files[0]["firstOffset"], files[-1]["lastOffset"]]))
        for file in files:
            os.unlink(file["path"])
        if first == 10:
            replay.kill()
            replay = follow(online, topic, to, *flags)
    replay.interrupt().expect(0)


def pauses_end_no_file(online):
    """Records are produced before the replay begins, so only its start can have been committed."""
    to = f"{online.folder}/pauses"
    online.helper("create", "pauses", 1)
    online.helper("send", "pauses", 0, 0, 30, 20)
    replay = follow(online, "pauses", to, "--format", "parquet", "--tail", 10)
    wait_until("the stored start", lambda: stored_offsets(to) == [20])
    time.sleep(2)
    replay.kill()
    check("a pause ends no Parquet file", differ([], finished(to)))
    online.helper("send", "pauses", 0, 30, 30, 20)
    run("replay", *online.source, "-t", "pauses", "--to", to, "--format", "parquet",
        "--tail", 10).expect(0)
    check("a start near the end survives a kill",
          differ([*range(20, 60)], [json.loads(row)["offset"] for row in parquet_rows(to)]))


def files_of_other_members(online):
    """A member that no longer has a partition finishes its file of it."""
    to, join = f"{online.folder}/unowned", ("--join", "-g", "unowned")
    online.helper("create", "unowned", 1)
    run("replay", *online.source, "-t", "pauses", "--to", to, *join).expect(0)
    check("a member's last file is not finished", differ([], finished(to)))
    replay = follow(online, "unowned", to, *join, *IDLE)
    wait_for_finished(to, 60)
    replay.interrupt().expect(0)


def check_archives(online):
    for name, *flags in (("jsonl", "--rotate", "1GiB", "--compress", "zstd", *IDLE),
                         ("segment", "--format", "segment", *IDLE),
                         ("member", "--join", "-g", "idle", *IDLE),
                         ("period", "-X", "rotate.interval.ms=1000"),
                         ("parquet", "--format", "parquet", "-X", "commit.max.delay.ms=500")):
        attempt(f"idle files: {name}", idle_files, online, name, *flags)
    attempt("pauses", pauses_end_no_file, online)
    attempt("files of other members", files_of_other_members, online)
