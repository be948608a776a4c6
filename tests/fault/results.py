"""The result of a command, as a dictionary: all that must not depend on a fault."""
import functools
import gzip
import json
import os
import re
import sqlite3
import subprocess
from collections import defaultdict
from contextlib import closing

from logs import crc64
from machine import ENVIRONMENT, KRC, Wrong, clear, put_files, write

CLOCKS = ("commit_time_ms", "time_ms")


def rows(db, table):
    columns = "sum(records)" if table == "throughput" else "*"  # the clock decides its rows
    found = db.execute(f"SELECT {columns} FROM {table}")
    names = [column[0] for column in found.description]
    return [{name: value is not None if name in CLOCKS else value
             for name, value in zip(names, row)} for row in sorted(found, key=repr)]


@functools.lru_cache(16)
def tables(database, wal, journal):
    """Opens a copy, because SQLite repairs what a crash has left."""
    os.makedirs("copy", exist_ok=True)
    clear("copy")
    for suffix, data in ("", database), ("-wal", wal), ("-journal", journal):
        if data is not None:
            write("copy/db" + suffix, data)
    try:
        with closing(sqlite3.connect("copy/db")) as db:
            names = db.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall()
            return {"integrity": db.execute("PRAGMA integrity_check").fetchall(),
                    **{name: rows(db, name) for name, in names}}
    except sqlite3.DatabaseError as error:
        raise Wrong(f"the store is damaged: {error}") from error


def group_of(state):
    """Each run has a directory of its own, whose path a replay commits as metadata."""
    return re.sub(r"output=[^;]*/disk/", "output=disk/", state.offsets)


def exact(state):
    """Every byte of every file, every row of the store, and the group's offsets."""
    files, result = dict(state.files), {"group": group_of(state)}
    points = sorted(path for path in files if re.search(r"/_krc/points/.*\.json$", path))
    for path, data in state.files:
        if path.endswith(".db"):
            result.update(tables(data, files.get(path + "-wal"), files.get(path + "-journal")))
        elif path in points:  # the name and the first line have the time
            result[f"point {points.index(path)}"] = data.partition(b"\n")[2]
        elif path.endswith("/_krc/newest-point"):
            result[path] = path.replace("_krc/newest-point", data.decode().split("\n")[0]) in files
        elif not re.search(r"\.db-(wal|shm|journal)$|[.-]lock$|/_krc/points/\d+$", path):
            result[path] = data
    if "settings" in result:  # a fault may put off the check of --drop until the first record
        result["settings"] = [s for s in result["settings"] if s["name"] != "record.drop.unchecked"]
    return result


def with_wrong_checksums(result):
    """For results whose bytes may differ from run to run."""
    return {**result, "wrong checksums": [
        row["name"] for row in result.get("files", [])
        if row.get("checksum") != crc64(result.get("disk/to/" + row["name"], b"")[:row["bytes"]])]}


def decompressed(state):
    """A replay that follows also commits when it stops, and each commit ends a gzip member."""
    result = with_wrong_checksums(exact(state))
    for path in [path for path in result if path.endswith(".gz")]:
        result[path] = gzip.decompress(result[path])
    result["files"] = [{**row, "bytes": None, "checksum": None} for row in result.get("files", [])]
    return {**result, "sinks": [{**row, "length": None} for row in result.get("sinks", [])]}


def without_boundaries(result):
    """Of Parquet files that may end anywhere: their records by partition, and their list."""
    files, counts = {path for path in result if path.endswith(".parquet")}, defaultdict(int)
    listed = {("disk/to/" + row["name"], row["bytes"]) for row in result["files"]}
    for row in result["files"]:
        counts[row["topic"], row["partition"]] += row["records"]
    return {**{key: result[key] for key in result.keys() - files - {"sinks"}},
            "files": dict(counts), "not as listed": listed ^ {(p, len(result[p])) for p in files}}


def joined(state):
    """A member has random ids, and begins a file and an account with each assignment."""
    result, sums = with_wrong_checksums(exact(state)), defaultdict(int)
    listed = {("disk/to/" + row["name"], row["bytes"], row["records"])
              for row in result.pop("files", [])}
    for path in [path for path in result if ".jsonl" in path]:
        partition, stored = re.match(r"disk/to/.*t-\d", path)[0], result.pop(path)
        data = gzip.decompress(stored) if path.endswith(".gz") else stored
        result[partition] = result.get(partition, b"") + data
        listed ^= {(path, len(stored), data.count(b"\n"))}
    result["not as listed"] = listed
    result.pop("pending_files", None)  # it counts only with a row in "pending"
    for row in result.pop("histories", []) + result.pop("stretches", []):
        for name in "delivered", "aborted", "control", "absent", "lost", "skipped":
            sums[row["partition"], row["history"], name] += row[name]
    settings = {row["name"]: row["value"] for row in result.pop("settings", [])}
    settings.pop("member.id", None)
    result.pop("sinks", None)
    result.pop("throughput", None)  # it also counts commits that the group has refused
    group = re.sub(rf"( {settings.pop('sink.id', None)}@)(\d+)(\1\d+)*", r" @\2", state.offsets)
    return {**result, "accounts": dict(sums), "settings": settings, "group": group}


def migrated(state):
    """Each run appends to the report; the last complete line of a partition counts."""
    result = exact(state)
    line = rb'^\{"group"[^{\0\n]*"partition":(\d+)([^{\0\n]*"committed":\w+)[^{\0\n]*\}$'
    result["disk/report"] = dict(re.findall(line, result.get("disk/report", b""), re.M))
    return result


def pruned(state):
    """A prune that ends the work of another one records the expiry again; the newest record counts."""
    result = exact(state)
    paths = sorted(path for path in result if re.search(r"/_krc/expired/\d+/\d+$", path))
    newest_first = [json.loads(result.pop(path))["expired"] for path in paths]
    return {**result, "expired": newest_first[:1]}


def unpruned(result, pruned_result):
    """Leaves out what the pruning would have deleted, and its record of expiry."""
    return {key: result.get(key, "nothing") for key in pruned_result if "expired" not in key}


def objections(state, *lines):
    """What an undisturbed krc has against a copy of the disk."""
    put_files(state, "judged")
    for line in lines:
        run = subprocess.run([KRC, *line.split()], cwd="judged", env=ENVIRONMENT, check=False,
                             capture_output=True)
        yield line, run.returncode and run.stdout + run.stderr


def without(pattern, state):
    return state._replace(files=[file for file in state.files if not re.search(pattern, file[0])])


def saved(state):
    """Commits have random owners, and a run that has failed may leave a point.  So krc judges those."""
    result = pruned(without("/_krc/(commits|runs)/", state))
    result["expired"] = [[{**row, "origin": None} for row in rows] for rows in result["expired"]]
    return {**{key: value for key, value in result.items() if not re.match("point [1-9]", key)},
            **dict(objections(state, "verify -d disk/to", "status disk/to"))}


def repaired(state):
    """Of a file that several repairs have set aside, the last copy counts.  The store may be damaged."""
    aside = {re.sub(r".*/_krc/damaged/\d+/", "", path): data
             for path, data in state.files if "/_krc/damaged/" in path and data}
    return {**exact(without("/_krc/(commits|runs|damaged)/|/krc.db", state)),
            "set aside": aside, **dict(objections(state, "verify -d disk/to"))}


def records(*outputs):
    """The complete lines of `read -J`, by partition.  A run may repeat the end of the last one."""
    result = defaultdict(list)
    for output in outputs:
        new = defaultdict(list)
        for line in output.split(b"\n")[:-1]:
            new[line.partition(b',"offset"')[0]].append(line)
        for partition, lines in new.items():
            old = result[partition]
            at = old.index(lines[0]) if lines[0] in old else len(old)
            old += lines[len(old) - at:] if old[at:at + len(lines)] == lines[:len(old) - at] \
                else lines
    return dict(result)


def restored(state):
    """The new topic's settings, its committed records, and those that the group will read."""
    return {"topic": state.offsets.split("|")[1:2]}
