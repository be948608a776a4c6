"""Records that only the copy has, in krc offsets migrate and translate."""

import json
import re
from dataclasses import replace

import krc
import logs
import pytest
from logs import krc as command
from written_logs import Log, Record, batch, write_logs

A = [Record(f"a{i}", i) for i in range(120)]
MOVED = [Record(f"m{i}", 99 + i / 100) for i in range(50)]
LATE = [replace(record, second=1000) for record in MOVED]


def log(*records, start=0, compacted=()):
    whole = Log(start=start).add(*records)
    whole.entries = [None if at in compacted else one for at, one in enumerate(whole.entries)]
    return whole


def as_state(state, records):
    return [replace(record, state=state) for record in records]


class Sides:
    def __init__(self, folder, source, copy):
        self.folder = folder
        self.old = write_logs(folder / "old", {"t": source})
        self.new = write_logs(folder / "new", {"t": copy})

    def run(self, verb, *words, text=""):
        return command("offsets", verb, "-d", self.old, *words, input=text, text=True, status=None,
                       timeout=60)

    def migrate(self, offset, *words):
        store = "--store", self.folder / "old.db"
        assert self.run("import", *store, "-", text=f"t,0,{offset}").returncode == 0
        return self.run("migrate", *store, "--to-log-dir", self.new, "--to-store",
                        self.folder / "new.db", "-J", *words)

    def translate(self, offset, *words):
        return self.run("translate", "--from-file", "-", "--to-log-dir", self.new, *words,
                        text=f"t,0,{offset}")

    def find(self, *offsets, **options):
        with krc.Admin({"log.dirs": self.old}) as old, krc.Admin({"log.dirs": self.new}) as new:
            text = "".join(f"g{at},t,0,{at}\n" for at in offsets)
            return [row.migration for row in old.translate_offsets(new, text=text, **options)]


@pytest.fixture
def rolling(tmp_path):
    return Sides(tmp_path, log(*A), log(*A[:100], *MOVED, *A[100:]))


def summary(text):
    line = json.loads(text.splitlines()[0])
    return [line.get(name) for name in ("toOffset", "passed", "again", "verdict")]


def stored(sides):
    with krc.Admin({"offset.store.file": sides.folder / "new.db"}) as new:
        return new.fetch_offsets("default").to_dict()["default"]


def test_migrate_takes_the_safe_offset(rolling, tmp_path):
    for _ in "searched", "recalled":
        done = rolling.migrate(120, "--execute", "--report", tmp_path / "report")
        assert (done.returncode, summary(done.stdout)) == (0, [100, None, 20, "by timestamp"])
    assert stored(rolling) == {("t", 0): 100}


def test_an_earlier_release_has_committed_an_offset_that_skips_records(rolling, tmp_path):
    words = "--execute", "--report", (report := tmp_path / "report")
    rolling.migrate(120, *words)
    old = '"toOffset":170,"passed":50,"safeOffset":100'
    report.write_text(report.read_text().replace('"toOffset":100', old))
    command("offsets", "import", "--store", tmp_path / "new.db", "-", input="t,0,170", text=True)
    done = rolling.migrate(120, *words)
    assert done.returncode == 3 and "--force moves it back" in done.stderr
    assert rolling.migrate(120, *words, "--force").returncode == 0
    assert stored(rolling) == {("t", 0): 100}


def test_translate_does_the_same(rolling):
    done = rolling.translate(120, "-q")
    assert (done.returncode, done.stdout) == (3, "t,0,100")
    assert "at most 20 records are read again" in done.stderr
    assert rolling.translate(120, "--same-offsets").stdout == "t,0,120"


def test_each_group_has_its_own_result(rolling):
    found = rolling.find(50, 99, 100, 110, 120)
    assert [m.offset for m in found] == [50, 99, 100, 100, 100]
    assert not any(m.is_incomplete for m in found)


def test_a_group_is_left_alone_if_the_copy_has_a_hole(tmp_path):
    sides = Sides(tmp_path, log(*A), log(*A[:80], *A[90:]))
    done = sides.migrate(50, "--execute")
    assert done.returncode == 3 and not json.loads(done.stdout)["committed"]
    assert "is left alone" in done.stderr and "--force" in done.stderr
    assert sides.migrate(50, "--execute", "--force").returncode == 3
    assert stored(sides) == {("t", 0): 50}


def count_passed(m):
    """How many records that only the copy has have moved the offset back."""
    count = re.search(r"earlier, because (\d+) unread", m.evidence)
    return int(count[1]) if count else m.passed


ABORTED = as_state("aborted", [Record(f"x{i}", 99) for i in range(50)])
WITH_ABORTED = log(*A[:100], *ABORTED, *A[100:])


@pytest.mark.parametrize(("source", "copy", "passed", "safe"), [
    (WITH_ABORTED, [*A[:100], *as_state("plain", ABORTED), *A[100:]], 0, 170),
    (WITH_ABORTED, [*A[:100], *MOVED, *A[100:]], 50, 100),
    (log(*as_state("committed", A)), [*A[:100], MOVED[0], *A[100:]], 1, 100),
    (log(*A, compacted=range(20, 90)), A, 0, 120),
    (log(*A, compacted=range(20, 90)), [*A[:100], *MOVED, *A[100:]], 50, 100),
    (log(*A, compacted=range(20, 100)), [*A[:100], *LATE, *A[100:]], 50, 100),
    (log(*A, compacted=range(90, 100)), [*A[:100], *MOVED, *A[100:]], 50, 90),
    (log(*A, start=100), A, 0, 120),
    (log(*A, start=100), [*A[:110], *A], 0, 230),
    (log(*A, start=100), [*A[:100], *MOVED, *A[100:]], 50, 0),
    (log(*A, start=100), [*A[90:100], *LATE, *A[100:]], 50, 10),
    (log(*A), [*MOVED, *A], 50, 0),
    (log(*A), [*A, *MOVED], 0, 120),
    (log(*A[10:]), A, None, 120),
])
def test_copies_of_what_the_source_no_longer_delivers_do_not_count(tmp_path, source, copy, passed,
                                                                   safe):
    m, = Sides(tmp_path, source, log(*copy)).find(len(source.entries))
    assert (count_passed(m), m.offset, m.is_incomplete) == (passed, safe, False), m.evidence
    assert (m.verdict == krc.Verdict.EXACT) == (not passed)


@pytest.mark.parametrize("masked", [[0], [20], [20, 21, 22, 50]])
@pytest.mark.parametrize("moved", [0, 2])
def test_a_masked_record_that_was_processed_does_not_count(tmp_path, masked, moved):
    copy = [replace(one, prefix=b"***") if at in masked else one for at, one in enumerate(A)]
    sides = Sides(tmp_path, log(*A), log(*copy[:21], *MOVED[:moved], *copy[21:]))
    done = sides.translate(110)
    assert (done.returncode, done.stdout) == (3 if moved else 0, f"t,0,{21 if moved else 110}")
    assert count_passed(sides.find(110)[0]) == moved


def by(writer, records):
    return [replace(record, writer=writer) for record in records]


EARLY = [replace(record, second=95) for record in MOVED[:5]]
AFTER = [Record("after", 121)]


@pytest.mark.parametrize(("writer", "copy", "passed", "safe"), [
    # sound copies that began late
    (None, A[90:], 0, 30),
    (1, A[90:], 0, 30),
    (1, [*by(8, A[90:95]), *by(9, A[95:])], 0, 30),
    (1, [*by(2, A[90:92]), *by(1, A[92:95]), *by(2, A[95:97]), *by(1, A[97:])], 0, 30),
    # a producer has moved, but the count or the ids vouch for the copies
    (None, [*A, *AFTER], 0, 120),
    (1, [*A[90:], *by(2, AFTER)], 0, 30),
    (None, [*by(9, A[90:]), *AFTER], 0, 30),
    # the ids show whose they are
    (1, [*A[90:95], *by(2, EARLY), *A[95:]], 5, 5),
    (1, [*A[:95], *by(2, EARLY), *A[95:]], 5, 95),
    (1, [*by(9, A[90:95]), *by(2, EARLY), *by(9, A[95:]), *by(2, AFTER)], 5, 5),
    # there are only signs
    (None, [*A[90:95], *EARLY, *A[95:], *AFTER], None, 35),
    (None, [*A[90:95], Record("m", 101), *A[95:]], None, 31),
    (None, [*A[90:93], *EARLY, *A[93:]], None, 35),
    (1, [*by(2, EARLY), *A[95:]], None, 30),
    (1, [*by(9, A[90:95]), *by(2, EARLY), *by(9, A[95:])], None, 35),
])
def test_moved_records_are_told_from_copies_of_expired_ones(tmp_path, writer, copy, passed, safe):
    m, = Sides(tmp_path, log(*by(writer, A), start=100), log(*copy)).find(120)
    assert (count_passed(m), m.offset, m.is_incomplete) == (passed, safe, False), m.evidence


def test_a_safe_offset_that_may_still_pass_records_is_unproven(tmp_path):
    sides = Sides(tmp_path, log(*A, start=100),
                  log(*A[90:95], *EARLY, *A[95:110], MOVED[9], *A[110:]))
    done = sides.translate(120, "-q")
    assert (done.returncode, done.stdout) == (3, "t,0,25")
    assert "from offset 0 of the target, the group skips records that are" in done.stderr
    assert sides.migrate(120).returncode == 0
    assert sides.migrate(120, "--strict").returncode == 3


def test_old_records_that_cannot_be_read_are_a_doubt(tmp_path):
    records = [Record(f"a{i}", 10 * i) for i in range(500)]
    sides = Sides(tmp_path, log(*records, start=1), log(*records))
    (sides.old / f"t-0/{0:020}.log").write_bytes(batch(0, 0, b"not", b"gzip", attributes=1))
    done = sides.translate(500, "-q")
    assert (done.returncode, done.stdout) == (0, "t,0,500")
    assert "cannot tell for 1 of 1 offsets" in done.stderr


NEW = [Record(f"n{i}", 120 + i) for i in range(5)]
ABORTED = as_state("aborted", [Record("x", 117.5)])


@pytest.mark.parametrize("source", [log(*A, start=110), log(*A[:118], *ABORTED, *A[118:])])
def test_new_records_after_a_caught_up_group_are_no_repeats(tmp_path, source):
    """The partition is quiet, so most of it has expired; or it has an aborted transaction."""
    done = Sides(tmp_path, source, log(*A, *NEW)).translate(len(source.entries), "--strict", "-J")
    assert (done.returncode, done.stdout) == (0, "t,0,120"), done.stderr
    assert json.loads(done.stderr)["again"] == 0


def test_but_copies_of_expired_records_are(tmp_path):
    done = Sides(tmp_path, log(*A, start=110), log(*A, *A[100:105])).translate(120)
    assert done.returncode == 3 and "may reprocess up to 5 records" in done.stderr


def test_a_producer_may_commit_in_the_target_what_it_has_aborted_in_the_source(tmp_path):
    source = log(*A, *as_state("aborted", NEW[:2]))
    sides = Sides(tmp_path, source, log(*A, *as_state("committed", NEW)))
    assert sides.find(len(source.entries))[0].offset == 120


def test_without_timestamps_a_new_record_may_equal_an_old_one(tmp_path):
    sides = Sides(tmp_path, log(*A), log(*A, replace(A[7], second=3600), *NEW))
    assert sides.find(120, ignore_timestamps=True)[0].offset == 120


def test_many_new_records_are_no_repeats(tmp_path):
    sides = Sides(tmp_path, log(*A), log(*A))
    new = [logs.Record(b"%d" % i, None, logs.TIME + 10**7) for i in range(70000)]
    (sides.new / f"t-0/{120:020}.log").write_bytes(logs.batch(120, new, leader_epoch=0))
    (sides.new / "replication-offset-checkpoint").unlink()
    done = sides.translate(100)
    assert (done.returncode, done.stdout) == (0, "t,0,100"), done.stderr
