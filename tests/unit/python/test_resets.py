"""Resets and imports skip nothing by accident, and exported names stay text."""
import csv
import io
import shlex
import time

import logs
import pytest
from logs import TIME

import krc
from krc import errors

MINUTE = 60_000


@pytest.fixture
def group(brokers):
    """Both partitions have ten records, one per minute.  The group is at t-0:2."""
    brokers.tell("create t 2")
    for partition in range(2):
        for i in range(10):
            brokers.tell("produce t", partition, 0, TIME + i * MINUTE, "k v")
    brokers.tell("commit t 0 2")
    return "-b", brokers.address, "-g", "g"


@pytest.fixture
def admin(brokers, group):
    with krc.Admin({"bootstrap.servers": brokers.address}) as opened:
        yield opened


def assert_only_effects(done):
    first, *others = done.stderr.splitlines()
    assert first.startswith(b"krc: committed ")
    assert all(b"to undo" in line for line in others)


def committed(admin):
    return {row.partition: row.offset for row in admin.fetch_offsets("g")}


def at_minute(minute):
    return time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime((TIME + minute * MINUTE) // 1000))


@pytest.mark.parametrize(("command", "status"), [
    ("import", 1), ("import --dry-run", 1), ("reset --from-file - --execute", 1),
    ("reset --to-offset 11 --execute", 1), ("reset --to-datetime 2999-01-01 --execute", 2)])
def test_a_target_beyond_the_end_is_refused(command, status, group, admin):
    logs.krc("offsets", *command.split(), *group, input=b"t,0,5000\nt,1,1\n", status=status)
    assert committed(admin) == {0: 2}


def test_a_program_is_refused_too(brokers, admin):
    with pytest.raises(errors.OutOfRangeError, match="beyond the end of the log, 10"):
        admin.plan_import({"g": {("t", 0): 11}})
    with pytest.raises(errors.OutOfRangeError, match="future"):
        admin.plan_reset("g", to_time_ms=int(time.time() * 1000) + 60 * MINUTE)
    assert admin.plan_import({"g": {("t", 0): 10}}).is_complete
    assert [change.new_offset for change in admin.plan_reset("g", shift_by=99)] == [10]
    brokers.tell("commit t 0 5000")
    for target in {"to": krc.STORED}, {"shift_by": -1}:
        with pytest.raises(errors.OutOfRangeError):
            admin.plan_reset("g", **target)


@pytest.mark.parametrize("command", [
    "import", "reset --to-current --execute", "reset -t t:0 --to-offset 3 --execute",
    "reset --shift-by -9 --execute"])
def test_deleted_records_make_the_result_incomplete(command, brokers, group, admin):
    brokers.tell("trim t 0 6")
    assert not admin.plan_reset("g", to=krc.STORED).is_complete
    done = logs.krc("offsets", *command.split(), *group, input=b"t,0,3\n", status=3)
    assert b"the log start 6" in done.stderr
    assert committed(admin) == {0: 6}
    assert_only_effects(logs.krc("offsets", "reset", "--to-current", "--execute", *group))


@pytest.mark.parametrize(("minute", "retention", "status"), [(3, 10, 3), (7, 10, 0), (3, -1, 0)])
def test_a_time_before_the_retention(minute, retention, status, brokers, group, admin):
    brokers.tell("trim t 0 6")
    brokers.tell("set t retention.ms", retention)
    brokers.tell("set t retention.bytes -1")
    plan = admin.plan_reset("g", to_time_ms=TIME + minute * MINUTE)
    assert plan.is_complete == (status == 0)
    logs.krc("offsets", "reset", "--to-datetime", at_minute(minute), "--execute", *group,
             status=status)
    assert committed(admin) == {0: max(minute, 6), 1: minute}


def test_a_rewind_leaves_a_short_partition_alone(brokers, group, admin):
    logs.krc("offsets", "reset", "--rewind-only", "--to-offset", 11, "--execute", *group)
    assert committed(admin) == {0: 2}


def test_a_reset_covers_all_partitions_of_its_topics(brokers, group, admin):
    brokers.tell("create other 1")
    plan = admin.plan_reset("g", to=krc.EARLIEST)
    assert [(change.topic, change.partition) for change in plan] == [("t", 0), ("t", 1)]
    done = logs.krc("offsets", "reset", "--to-earliest", "--execute", *group)
    assert_only_effects(done)
    assert b"other" not in done.stdout
    assert committed(admin) == {0: 0, 1: 0}


def test_groups_may_be_hidden(brokers, group, admin):
    commands = ["export"], ["reset", "--all-groups", "--to-earliest", "--execute"]
    for status in 0, 3:
        for command in commands:
            logs.krc("offsets", *command, *group[:2], status=status)
        assert admin.may_hide_groups() == (status == 3)
        brokers.tell("deny-cluster")
    assert logs.krc("offsets", "export", *group).stderr == b""


def test_a_rewind_that_skips_says_how_to_undo_it(brokers, group, admin):
    brokers.tell("commit t 1 9")
    assert [c.skipped for c in admin.plan_reset("g", to_time_ms=TIME + 7 * MINUTE)] == [5, 0]
    named = *group[:3], "billing team"
    rewind = "offsets", "reset", "--to-datetime", at_minute(7), "-t", "t:0", *named
    assert b"would skip up to 5 unread records" in logs.krc(*rewind).stderr
    said = logs.krc(*rewind, "--execute").stderr.decode()
    assert "skip up to 5 unread records" in said and "--rewind-only" in said
    undo = shlex.split(said.split("krc offsets reset with ")[1])
    assert undo[:2] == ["-g", "billing team"]
    logs.krc("offsets", "reset", *undo, *group[:2])
    assert committed(admin) == {0: 2, 1: 9}


def test_rewind_only(brokers, group, admin):
    rewind = "offsets", "reset", "--rewind-only", "--execute", *group
    logs.krc(*rewind, "--to-datetime", at_minute(7))
    assert committed(admin) == {0: 2}
    brokers.tell("commit t 1 9")
    plan = admin.plan_reset("g", to=7, rewind_only=True)
    assert [(c.status.name, c.new_offset) for c in plan] == [("BEHIND", 2), ("PLANNED", 7)]
    plan.apply()
    assert plan.is_complete and committed(admin) == {0: 2, 1: 7}
    assert_only_effects(logs.krc(*rewind, "--from-file", "-", input=b"t,0,5\nt,1,5\n"))
    admin.plan_import({"g": {("t", 0): 1, ("t", 1): 8}}, rewind_only=True).apply()
    assert committed(admin) == {0: 1, 1: 5}


@pytest.mark.parametrize("name", ["krc.sqlite", "é %41.db"])
def test_a_copy_of_a_store_is_not_moved(name, group, admin, tmp_path):
    logs.krc("read", "-t", "t", "-e", "--store", name, "--commit", *group, cwd=tmp_path)
    assert "krc.sql" not in admin.fetch_offsets("g")[0].metadata
    for command in "reset --to-earliest --execute", "reset --to-earliest", "import":
        said = logs.krc("offsets", *command.split(), *group, input=b"t,0,1\n", status=1).stderr
        suggested = shlex.split(said.decode().split(" with ")[1].split(";")[0])
        assert suggested == ["--store", str(tmp_path.resolve() / name)]
    with pytest.raises(errors.StateError, match="only has a copy"):
        admin.plan_reset("g", to=0)
    logs.krc("offsets", "reset", "--to-earliest", "--execute", *group[:2], "--all-groups", status=1)
    assert committed(admin) == {0: 10, 1: 10}
    done = logs.krc("offsets", "reset", "--to-earliest", "--execute", *group, *suggested)
    assert_only_effects(done)


def test_a_copy_of_a_replay_is_not_moved_until_it_is_released(group, admin, tmp_path):
    logs.krc("replay", "-t", "t", "--to", tmp_path / "lake", "--commit", *group)
    done = logs.krc("offsets", "reset", "--to-earliest", "--execute", *group, status=1)
    assert b'/lake"' in done.stderr
    logs.krc(*done.stderr.decode().split("first: krc ")[1].split(), *group)
    logs.krc("offsets", "reset", "--to-earliest", "--execute", *group)
    assert committed(admin) == {0: 0, 1: 0}


NAMES = ["=1+1", "+a", "-old", "@x", " =pad", "\t=tab", '=HYPERLINK("a","b")', "'=1+1", "'", "g"]


@pytest.mark.parametrize("separator", ",;")
@pytest.mark.parametrize("quoting", [csv.QUOTE_MINIMAL, csv.QUOTE_ALL])
def test_names_stay_text_in_a_spreadsheet(separator, quoting):
    offsets = {name: {("-t", 0): 5, ("t", 1): 6} for name in NAMES}
    exported = io.StringIO(krc.Offsets(offsets).to_text("csv"))
    rows = [row for row in csv.reader(exported) if row]
    assert not [cell for row in rows for cell in row if cell.lstrip().startswith(tuple("=+-@"))]
    csv.writer(saved := io.StringIO(), delimiter=separator, quoting=quoting).writerows(rows)
    assert krc.Offsets.from_text(saved.getvalue()).to_dict() == offsets


def test_an_apostrophe_without_that_header_is_part_of_the_name():
    text = '"\'=1+1",t,0,5\n"=1+1",t,0,6\n\n'
    assert krc.Offsets.from_text(text).to_dict() == {"'=1+1": {("t", 0): 5}, "=1+1": {("t", 0): 6}}


def test_the_table_of_a_narrow_terminal_undoes_a_reset(brokers, group):
    topic = "orders.of.the.european.shops.version.2"
    brokers.tell("create", topic, 2)
    for partition in range(2):
        brokers.tell("produce", topic, partition, 0, TIME, *["k v"] * 10)
    logs.krc("offsets", "import", *group, input=f"{topic},0,1\n{topic},1,3\n".encode())
    before = logs.krc("offsets", "export", *group).stdout
    reset = "offsets", "reset", *group, "-t", topic, "--to-latest", "--execute"
    shown = logs.krc_on_terminal(*reset, size=(24, 80)).splitlines()
    assert any("skip up to 16 records, and read up to 0 again" in line for line in shown)
    table = [line.rsplit(maxsplit=1)[0] for line in shown if line.startswith(("GROUP ", "g "))]
    logs.krc("offsets", "import", *group, input="\n".join(table).encode())
    assert logs.krc("offsets", "export", *group).stdout == before
