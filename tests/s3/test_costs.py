"""Requests follow the range, not the age, and are as many as the guide says."""

import json
import re
from pathlib import Path

import pytest
from archived import BACKUPS, TXNS, in_python, rows, run, store_with
from conftest import Prefix
from generated import DAY, RECORDS, Backup, commit_name, log_with, time_of
from logs import Record, krc, write_log
from test_client import replay
from test_commits import BY_HOUR


def test_the_generator_writes_what_krc_does(minio, prefix, tmp_path):
    """Each run adds a commit to take over, so only the numbers of commits differ."""
    made = Backup(Prefix(minio), tmp_path, 1, 7)
    for file in range(7):
        replay(log_with(tmp_path / str(file), 1, file), prefix, "--format", "segment")
    ours, its = (
        [json.loads(line) for line in data.splitlines()]
        for data in (made.read(commit_name("t-0", 15)), prefix.read(commit_name("t-0", 21)))
    )
    assert [s[:1] + s[2:] for s in ours[0]["summary"]] == [s[:1] + s[2:] for s in its[0]["summary"]]
    assert ours[2]["histories"] == its[2]["histories"]
    assert prefix.contents() == {name: made.read(name) for name in made.names_after("t")} | {
        name: data for name, data in prefix.contents().items() if name.endswith("checkpoint")
    }


@pytest.fixture
def backups(minio, proxy, tmp_path):
    return [Backup(Prefix(minio), tmp_path / str(days), 3, days * DAY) for days in (1, 365)]


def test_a_year_costs_what_a_day_does(cluster, proxy, backups):
    def costs(backup):
        proxy.answer, last, middle = backup.answer, backup.files - 8, backup.files // 3
        restore = ["restore", "-d", backup.url, "-b", cluster.bootstrap, "--topic-prefix", "old."]
        for command in [
            [*restore, "-o", f"@{time_of(last)}"],
            [*restore, "-o", last * RECORDS],
            [*restore, "-o", f"@{time_of(middle)}", "--until", f"@{time_of(middle + 8)}"],
            [*restore, "-o", middle * RECORDS, "--until", (middle + 8) * RECORDS],
            ["prune", backup.url, "--before", f"@{time_of(8)}"],
            ["read", "-d", backup.url, "-o", f"@{time_of(last)}"],
        ]:
            backup.requests.clear()
            assert sum(row.get("records", "offset" in row) for row in rows(*command)) == 240
            yield backup.requests.total()
        backup.requests.clear()
        replay(backup.source, backup.url, "--format", "segment")
        yield backup.requests.total()

    day, year = ([*costs(backup)] for backup in backups)
    assert all(old <= 2 * new for new, old in zip(day, year, strict=True)), (day, year)


def test_any_reader_looks_up_only_its_range(proxy, backups, tmp_path):
    def costs(backup):
        proxy.answer, work = backup.answer, tmp_path / f"of{backup.files}"
        last, middle = (backup.files - 8) * RECORDS, backup.files // 3
        work.mkdir()
        group, source = store_with(work / "store", "t", last), ["-d", backup.url]
        times = "-o", f"@{time_of(middle)}", "--until", f"@{time_of(middle + 8)}"
        for command in [
            ["read", "-c", 1],
            ["read", "-o", last],
            ["read", "-o", middle * RECORDS, "-c", 80],
            ["replay", *times, "--to", work / "copy", "--format", "segment"],
            ["offsets", "lag", *group],
            ["offsets", "migrate", *group, "--to-log-dir", backup.url, "--to-store", work / "to"],
            ["read", "-t", "t:0", *group],
            ["topics"],
        ]:
            backup.requests.clear()
            krc(*command, *source)
            yield backup.requests.total()
        assert sum(file["records"] for file in rows("files", work / "copy")) == 240

    day, year = ([*costs(backup)] for backup in backups)
    assert all(old <= 2 * new for new, old in zip(day, year, strict=True)), (day, year)


def test_what_is_not_looked_up_is_never_taken_for_empty(proxy, backups):
    proxy.answer, flags = backups[0].answer, ["read", "-d", Backup.url]
    read = rows(*flags, "-t", "t:0", "-X", f"archive.start.ms={time_of(DAY - 1)}")
    assert [row["offset"] for row in read] == [*range(DAY * RECORDS)]
    for stem in "t-1", "a-0", "u-0":
        backups[0].written[f"{stem}/{DAY * RECORDS:020}.log"] = b"of a commit that is gone"
        assert f"lacks the commit of {stem}" in krc(*flags, "-o", -1, status=3).stderr.decode()


def test_a_whole_read_notices_each_journal_that_is_gone(proxy, backups, tmp_path):
    proxy.answer = backups[0].answer
    for name in [f"other/{i}" for i in range(2000)] + [f"p-{p}/{0:020}.log" for p in (0, 1)]:
        backups[0].written[name] = b"of no commit"
    for command in ["read"], ["replay", "--to", tmp_path / "copy"]:
        assert b"lacks the commit of p-0" in krc(*command, "-d", Backup.url, status=3).stderr
    assert b"lacks the commit of p-0" in in_python(Backup.url, "p").stderr


@pytest.mark.parametrize("format", BACKUPS)
def test_looking_up_later_changes_no_result(prefix, format):
    def outcome(*command):
        done = run(*command, "-d", prefix)
        return done.returncode, done.stdout

    def check():
        times = [f"@{row['timestamp']}" for row in rows("read", *TXNS, "-p", 0)[5::25]]
        for command in [
            ["read", "-J", "-c", 999],
            ["txns", "-J"],
            ["offsets", "at", "-J"],
            *(["read", "--digest", "-o", offset] for offset in range(0, 189, 47)),
            *(["read", "--digest", "--until", time] for time in times),
            *(["offsets", "at", time] for time in times),
        ]:
            lazy = outcome(*command)
            assert lazy == outcome(*command, "-d", prefix) and lazy[0] != 2, command

    for end in range(7, 190, 7):
        krc("replay", *TXNS, "-p", 0, "--to", prefix, "--until", end, *BACKUPS[format].split())
    check()
    files = sorted(prefix.files(), key=lambda file: file["firstOffset"])
    prefix.call("delete_object", files[12]["path"].removeprefix(f"{prefix}/"))
    krc("prune", prefix, "--before", f"@{files[5]['maxTimestamp']}", "--execute",
        "--not-compacted")
    check()


def test_the_table_of_the_guide(minio, proxy, log, tmp_path):
    def cost(source, prefix, *flags):
        proxy.kinds = []
        replay(source, prefix, "--format", "raw", *flags)
        return complex(len(proxy.kinds) - proxy.kinds.count("get"), proxy.kinds.count("get"))

    prefix, large = Prefix(minio), write_log(tmp_path / "large", [Record(bytes(5 << 20))])
    first = cost(log, prefix, "--until", 100)
    start = cost(log, prefix, "--until", 100)
    counted = [
        cost(log, prefix) - start,
        cost(log, Prefix(minio), *BY_HOUR) - first,
        cost(large, Prefix(minio)) - first,
    ]
    cost(write_log(log, [Record(b"")], "t-1"), prefix)
    counted += [cost(log, prefix) - start, 0]  # test_points.py has the idle backup
    table = re.findall(r"\| (\d) \| (\d) \|\n", Path("docs/archive/buckets.md").read_text())
    assert counted == [complex(int(writes), int(reads)) for writes, reads in table]
