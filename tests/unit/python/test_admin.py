"""Admin, with a log directory that Kafka has written, and with offset stores."""
import dataclasses
import datetime
import json
import os
import pickle
import runpy
import shutil
import signal
import subprocess
import sys
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest

import krc
from krc import ChangeStatus, Committed, Offsets, errors

BILLING = {"billing": {("txns", 0): 57, ("txns", 1): 33}}


@pytest.fixture
def logs(source):
    with krc.Admin(source) as admin:
        yield admin


@pytest.fixture
def store(stored):
    with krc.Admin(stored) as admin:
        yield admin


@pytest.fixture
def billing(store):
    store.set_offsets(BILLING)
    return store


# ---- Groups and offsets

def test_a_consumer_does_not_load_it(source):
    program = f"import krc, sys\nkrc.Consumer({source})\nprint(*sys.modules)"
    loaded = subprocess.check_output([sys.executable, "-c", program], text=True).split()
    assert "krc._consumer" in loaded and not [name for name in loaded if "admin" in name]
    assert all(getattr(krc, name) is not None and name in dir(krc) for name in krc.__all__)
    assert not hasattr(krc, "Admn")


def test_groups(logs):
    groups = logs.list_groups()
    assert [group.id for group in groups] == ["audit", "behind", "billing", "manual", "modern"]
    assert logs.describe_group("modern") == groups[-1] == krc.Group(
        id="modern", type="consumer", state="Empty", assignor=None, coordinator=None, members=(),
        error=None)
    with pytest.raises(errors.NotFoundError, match="nobody"):
        logs.describe_group("nobody")


def test_fetch_and_check(logs):
    offsets = logs.fetch_offsets("billing")
    assert offsets.to_dict() == BILLING and offsets.left_out is None
    assert [(row.leader_epoch, row.range, row.pending_offset) for row in offsets] \
        == [(0, None, None), (None, None, None)]
    everything = logs.fetch_offsets()
    assert len(everything) == 7 and everything.groups["modern"].type == "consumer"
    behind, = logs.check_offsets(everything[1:2])
    assert (behind.offset, behind.range, behind.nearest_offset) \
        == (7, krc.OffsetRange.BELOW_START, 52)
    assert logs.check_offsets("behind")[0] == behind and everything[1].range is None
    with pytest.raises(errors.StateError, match="only reads"):
        logs.set_offsets(offsets)


def test_set_and_delete(store, stored):
    store.set_offsets(BILLING | {"audit": {("txns", 1): 1000}})
    with krc.Consumer(stored | {"group.id": "billing"}) as consumer:
        consumer.assign("txns", 0)
        assert consumer.poll()[0].offset >= 57
    with pytest.raises(errors.MismatchError):
        store.delete_offsets("billing", {("txns", 0): 58})
    store.delete_offsets("billing", [("txns", 0)])
    store.delete_group("audit")
    assert store.fetch_offsets().to_dict() == {"billing": {("txns", 1): 33}}


@pytest.mark.parametrize("offsets, error, words", [
    ({("txns", 0): 5}, TypeError, "need a group"),
    ("billing", TypeError, "rows of krc.Committed"),
    ({"g": {("txns", 0): krc.LATEST}}, errors.InvalidError, "0 or greater"),
    ({"g": {("txns", 2**32): 5}}, errors.InvalidError, "out of range"),
    ({"g\0": {("txns", 0): 5}}, errors.InvalidError, "NUL"),
    ({"g": {("a b", 0): 5}}, errors.InvalidError, "topic name"),
    ([Committed("g", "txns", 0, None)], errors.InvalidError, "no offset"),
    ([Committed("g", "txns", 0, 1)] * 2, errors.InvalidError, "already"),
    ([Committed("g", "txns", 0, 1, topic_id="x")], errors.InvalidError, "not a topic id"),
    ([Committed("g", "txns", 0, 1, topic_id="B" * 22)], errors.MismatchError, "txns"),
])
def test_offsets_that_are_refused(billing, offsets, error, words):
    with pytest.raises(error, match=words):
        billing.set_offsets(offsets)
    assert billing.fetch_offsets().to_dict() == BILLING


def test_names_that_are_not_utf8(store):
    group, metadata = (b.decode(errors="surrogateescape") for b in (b"caf\xe9", b"\xff\xc3\xa9"))
    store.set_offsets([Committed(group, "txns", 0, 5, metadata=metadata)])
    offsets = store.fetch_offsets(store.list_groups()[0].id)
    for rows in offsets, Offsets.from_text(offsets.to_text()), pickle.loads(pickle.dumps(offsets)):
        assert [(row.group, row.metadata) for row in Offsets(rows)] == [(group, metadata)]
    with pytest.raises(errors.InvalidError, match="is not UTF-8"):
        Offsets.from_text(offsets.to_text("csv"))
    assert Offsets.from_text(offsets.to_text("csv"), group=group).to_dict() \
        == {group: {("txns", 0): 5}}


def test_text(billing, stored):
    offsets = billing.fetch_offsets()
    assert offsets.to_text("csv") == "billing,txns,0,57\nbilling,txns,1,33\n\n"  # as Kafka ends it
    with open(stored["log.dirs"] + "/txns-0/partition.metadata") as file:
        assert json.loads(offsets.to_text())[0]["topicId"] == offsets[0].topic_id \
            == file.read().split()[-1]
    changed = Offsets([dataclasses.replace(offsets[0], offset=58)])
    assert json.loads(changed.to_text()) == [json.loads(offsets.to_text())[0] | {"offset": 58}]
    assert Offsets.from_text(offsets.to_text("csv-one-group").encode(), group="billing") \
        == Offsets(BILLING)
    assert "\x1b" not in Offsets({"\x1b": {("t", 0): 1}}).to_text("csv", printable=True)
    with pytest.raises(errors.InvalidError, match="line 2"):
        Offsets.from_text("t,0,1\nt,x,2\n")
    with pytest.raises(errors.InvalidError, match="not one of"):
        offsets.to_text("xml")


def test_rows_without_a_group_do_not_reach_a_cluster(silent):
    row, = Offsets.from_text("txns,0,5")
    with krc.Admin(silent) as admin:
        for rows in ([row], [dataclasses.replace(row, offset=6)]):
            with pytest.raises(errors.InvalidError, match="has no group"):
                admin.set_offsets(rows)


def test_lag(logs):
    assert [(lag.offsets, lag.records) for lag in logs.measure_lag("billing", exact=True)] \
        == [(132, 67), (179, 97)]
    gone, beyond = logs.measure_lag({"g": {("txns", 0): 500, ("gone", 0): 1}}, read_max=10)
    assert isinstance(gone.error, errors.NotFoundError) and (gone.log, gone.offsets) == (None, None)
    assert (beyond.range, beyond.offsets, beyond.log.last_stable_offset, beyond.error) \
        == (krc.OffsetRange.BEYOND_END, None, 189, None)
    with pytest.raises(errors.InvalidError, match="exact= and read_max= exclude"):
        logs.measure_lag("billing", exact=True, read_max=10)


# ---- Plans

@pytest.mark.parametrize("how, expected", [
    ({"to": krc.EARLIEST}, [0, 0]), ({"to": krc.LATEST}, [189, 212]), ({"to": 189}, [189, 189]),
    ({"to": krc.STORED}, [57, 33]), ({"shift_by": -40}, [17, 0]), ({"to_time_ms": 0}, [0, 0]),
    ({"to": 9, "partitions": [("txns", 1)]}, [57, 9]), ({"to": 9, "partitions": "txns"}, [9, 9]),
])
def test_reset(billing, how, expected):
    plan = billing.plan_reset("billing", **how)
    assert billing.fetch_offsets().to_dict() == plan.old_offsets.to_dict() == BILLING
    assert {change.status for change in plan} == {ChangeStatus.PLANNED}
    plan.apply()
    assert {change.status for change in plan} == {ChangeStatus.APPLIED} and plan.is_complete
    assert [row.offset for row in billing.fetch_offsets()] == expected
    with pytest.raises(errors.StateError, match="applied already"):
        plan.apply()
    billing.set_offsets(plan.old_offsets)
    assert billing.fetch_offsets().to_dict() == BILLING


def test_reset_to_a_datetime(billing, source):
    with krc.Consumer(source) as consumer:
        consumer.assign("txns", 0, start=100)
        ms = consumer.poll()[0].timestamp_ms
        expected = consumer.offset_for_time("txns", 0, ms)
    zone = datetime.timezone(datetime.timedelta(hours=-7))
    time = datetime.datetime.fromtimestamp(ms // 1000, zone).replace(microsecond=ms % 1000 * 1000)
    for to in (time, time.astimezone().replace(tzinfo=None)):
        assert billing.plan_reset("billing", to=to)[0].new_offset == expected > 0


@pytest.mark.parametrize("how", [
    {}, {"to": 0, "shift_by": 1}, {"to": "earliest"}, {"to": -9}, {"to": 0, "partitions": []},
    {"to": 0, "partitions": [("txns", -1)]}], ids=str)
def test_resets_that_are_refused(billing, how):
    with pytest.raises(errors.InvalidError):
        billing.plan_reset("billing", **how)


def test_a_reset_does_not_overwrite_a_newer_commit(billing):
    plan = billing.plan_reset("billing", to=0)
    billing.set_offsets({"billing": {("txns", 0): 60}})
    with pytest.raises(errors.MismatchError):
        plan.apply()
    assert plan[0].status is ChangeStatus.PLANNED


def test_import(store):
    offsets = {"g": {("gone", 0): 1, ("txns", 0): 189}}
    unchecked, moved = plan = store.plan_import(offsets)
    assert unchecked.warning and (moved.old_offset, moved.new_offset, moved.wanted_offset) \
        == (None, 189, 189)
    plan.apply()
    assert store.fetch_offsets().to_dict() == {"g": {("gone", 0): 1, ("txns", 0): 189}}
    with pytest.raises(errors.NotFoundError):
        store.plan_import(offsets, reset=True)


@pytest.fixture
def copy(stored, tmp_path):
    """Has the records of txns, under another topic id."""
    for name in ("txns-0", "txns-1"):
        shutil.copytree(f"{stored['log.dirs']}/{name}", tmp_path / "copy" / name)
        (tmp_path / "copy" / name / "partition.metadata").write_text(
            "version: 0\ntopic_id: BBBBBBBBBBBBBBBBBBBBBA")
    with krc.Admin(stored | {"log.dirs": tmp_path / "copy"}) as admin:
        yield admin


def test_migration(logs, copy, tmp_path):
    def plan(**more):
        return logs.plan_migration(copy, "billing", to_group="new", report=tmp_path / "r", **more)
    seen = []
    first = plan(on_progress=seen.append, ignore_header="h1", window_ms=0, unread_max=5)
    assert [(p.done, p.total, p.change.partition, p.transaction) for p in seen] \
        == [(1, 2, 0, None), (2, 2, 1, None)]
    found = first[0].migration
    assert (found.verdict, found.committed, found.is_partial) == (krc.Verdict.EXACT, 57, True)
    first.apply()
    assert copy.fetch_offsets().to_dict() \
        == {"new": {("txns", change.partition): change.new_offset for change in first}}
    assert {change.status for change in plan()} == {ChangeStatus.APPLIED_EARLIER}


def test_a_migration_drops_metadata(logs, store):
    def metadata(**more):
        rows = krc.Offsets.from_text('{"topic":"txns","partition":0,"offset":57,"metadata":"m"}')
        logs.plan_migration(store, rows, same_offsets=True, **more).apply()
        return store.fetch_offsets()[0].metadata
    assert metadata() == "m" and not metadata(drop_metadata=True)


def test_a_migration_that_is_not_complete(logs, store, caplog):
    store.set_offsets({"billing": {("txns", 0): 150}})
    ahead = logs.plan_migration(store, BILLING, same_offsets=True, map_topic={"other": "x"})
    assert [change.status for change in ahead] == [ChangeStatus.AHEAD, ChangeStatus.PLANNED]
    assert not ahead.is_complete and "map_topic= other" in caplog.text
    assert logs.plan_migration(store, BILLING, force=True).is_complete
    lost = logs.plan_migration(store, BILLING, topic_prefix="us.")
    assert (lost[0].topic, lost[0].status, lost[0].new_offset, lost.is_complete) \
        == ("us.txns", ChangeStatus.NOT_FOUND, None, False)


def test_a_migration_within_one_handle(billing):
    billing.plan_migration(billing, "billing", to_group="new", same_offsets=True).apply()
    assert billing.fetch_offsets("new").to_dict() == {"new": BILLING["billing"]}


# ---- Transactions

def test_transactions(logs):
    seen = []
    found = logs.list_transactions(["txns-open", ("txns", 1)], on_progress=seen.append)
    one, = found
    assert (one.topic, one.state, one.first_offset, one.marker_offset, one.id.name) \
        == ("txns-open", krc.TransactionState.OPEN, 136, None, "txns-open-tx-0")
    assert {p.topic: (p.committed, p.aborted, p.transactions) for p in found.partitions} \
        == {"txns": (15, 11, ()), "txns-open": (7, 5, (one,))}
    assert found.is_complete and not found.id_errors
    assert sum(p.transaction.state is krc.TransactionState.ABORTED for p in seen if p.transaction) \
        == 16
    with pytest.raises(errors.StateError):
        logs.abort_transaction("txns-open", 0, 136)


def test_transactions_of_a_damaged_log(source, tmp_path):
    shutil.copytree(source["log.dirs"], tmp_path / "logs")
    with open(tmp_path / "logs/txns-0/00000000000000000000.log", "r+b") as log:
        log.write(b"\xff" * 100)
    with krc.Admin({"log.dirs": tmp_path / "logs"}) as admin:
        found = admin.list_transactions("txns")
    assert [type(p.error) for p in found.partitions] == [errors.CorruptError, type(None)]
    assert not found.is_complete


# ---- Callbacks, signals, threads and forks

@pytest.mark.parametrize("error", [ZeroDivisionError, KeyboardInterrupt])
def test_an_exception_in_a_callback_ends_the_call(logs, store, tmp_path, error):
    def fail(progress):
        seen.append(progress)
        raise error
    seen = []
    with pytest.raises(error):
        logs.plan_migration(store, "billing", report=tmp_path / "report", on_progress=fail)
    with pytest.raises(error):
        logs.list_transactions(on_progress=fail)
    assert len(seen) == 2 and len((tmp_path / "report").read_text().splitlines()) == 1
    assert logs.plan_migration(store, "billing").is_complete


@pytest.mark.parametrize("side", [0, 1], ids=["source", "target"])
def test_a_callback_may_only_close(logs, store, side):
    used, other = (logs, store)[side], (store, logs)[side]
    with pytest.raises(errors.StateError, match="in a call"):
        logs.plan_migration(store, "billing", on_progress=lambda _: used.list_groups())
    with pytest.raises(errors.InterruptError):
        logs.plan_migration(store, "billing", on_progress=lambda _: used.close())
    with pytest.raises(errors.StateError, match="closed"):
        used.list_groups()
    assert other.measure_lag(BILLING)[0].offsets == 132


WAITS = {
    "list_groups": lambda admin, _: admin.list_groups(),
    "fetch_offsets": lambda admin, _: admin.fetch_offsets("g"),
    "set_offsets": lambda admin, _: admin.set_offsets(BILLING),
    "delete_group": lambda admin, _: admin.delete_group("g"),
    "measure_lag": lambda admin, _: admin.measure_lag(BILLING),
    "plan_reset": lambda admin, _: admin.plan_reset("g", to=0),
    "plan_migration": lambda admin, logs: logs.plan_migration(admin, BILLING),
    "list_transactions": lambda admin, _: admin.list_transactions(),
    "abort_transaction": lambda admin, _: admin.abort_transaction("t", 0, 0),
}


@pytest.mark.parametrize("wait", WAITS)
def test_ctrl_c(silent, logs, wait):
    signal.signal(signal.SIGALRM, signal.default_int_handler)
    with krc.Admin(silent) as admin, pytest.raises(KeyboardInterrupt):
        signal.setitimer(signal.ITIMER_REAL, 0.05)
        WAITS[wait](admin, logs)
    assert logs.measure_lag(BILLING)[0].offsets == 132


def test_closing_the_source_ends_a_wait_for_the_target(silent, logs):
    with krc.Admin(silent) as target, pytest.raises((errors.InterruptError, errors.StateError)):
        threading.Timer(0.1, logs.close).start()
        logs.plan_migration(target, BILLING)


def test_threads_migrate_in_both_directions(billing, stored, tmp_path):
    def migrate(i):
        source, target = (billing, other) if i % 2 else (other, billing)
        source.plan_migration(target, BILLING, to_group=f"g{i}").apply()
    with krc.Admin(stored | {"offset.store.file": tmp_path / "other.db"}) as other:
        with ThreadPoolExecutor(4) as pool:
            list(pool.map(migrate, range(12)))
        assert (len(billing.list_groups()), len(other.list_groups())) == (7, 6)


def test_results_outlive_the_handle(billing):
    offsets, plan = billing.fetch_offsets(), billing.plan_reset("billing", to=0)
    billing.close()
    assert offsets.to_text("csv") == plan.old_offsets.to_text("csv") != ""
    with pytest.raises(errors.StateError, match="closed"):
        plan.apply()


@pytest.mark.filterwarnings("ignore:.*multi-threaded")
def test_a_forked_child_cannot_apply_a_plan(billing):
    plan = billing.plan_reset("billing", to=0)
    if (child := os.fork()) == 0:
        try:
            plan.apply()
        except errors.StateError:
            billing.close()
            os._exit(0)
        finally:
            os._exit(1)
    assert os.waitpid(child, 0)[1] == 0 and billing.fetch_offsets().to_dict() == BILLING


# ---- Arguments

def test_selected_offsets(logs):
    assert [row.offset for row in logs.fetch_offsets("billing", partitions=[("txns", 1)])] == [33]
    with pytest.raises(errors.NotFoundError, match="plain"):
        logs.fetch_offsets("billing", partitions=["txns", "plain"])


@pytest.mark.parametrize("use, says", [
    (lambda a: krc.Admin("host:9092"), "properties are a mapping"),
    (lambda a: a.plan_migration({}, "billing"), "must be a krc.Admin"),
    (lambda a: a.plan_migration(a, "billing", map_topic="a=b"), "map_topic must be"),
    (lambda a: a.plan_migration(a, "billing", map_topic={"txns": None}), "map_topic must be"),
    (lambda a: a.plan_reset("billing", to=0, partitions=("txns", 1)), "a list of topics"),
    (lambda a: a.plan_reset("billing", to=True), "must be an int"),
    (lambda a: a.delete_offsets("billing", ("txns", 1)), "a list of such pairs"),
    (lambda a: a.set_offsets({"g": {"txns": 1}}), "not a pair"),
    (lambda a: a.set_offsets({"g": {("txns", 0): "1"}}), "must be an int"),
    (lambda a: a.set_offsets([1]), "offset}}, not 1")])
def test_wrong_types(billing, use, says):
    with pytest.raises(TypeError, match=says):
        use(billing)


def test_a_negative_time_is_not_the_end(billing):
    with pytest.raises(errors.InvalidError, match="to=LATEST"):
        billing.plan_reset("billing", to_time_ms=-1)


def test_the_error_of_a_migrated_partition(logs, store):
    assert logs.plan_migration(store, "audit")[0].migration.error_code == 0
    found = logs.plan_migration(store, "audit", topic_prefix="none.")[0].migration
    assert found.error_code == errors.NotFoundError.code


# ---- The example

def test_move_group_without_arguments(monkeypatch):
    monkeypatch.setattr(sys, "argv", ["move_group.py"])
    with pytest.raises(SystemExit, match="usage"):
        runpy.run_path("examples/move_group.py")


def test_move_group(source, stored, store, monkeypatch, capsys):
    """A log directory and a store stand in for the clusters; test_cluster.py has a real one."""
    def status(group):
        monkeypatch.setattr(sys, "argv", ["move_group.py", group, "old", "new"])
        with pytest.raises(SystemExit) as end:
            runpy.run_path("examples/move_group.py")
        return end.value.code
    places, real = {"old": source, "new": stored}, krc.Admin
    monkeypatch.setattr(krc, "Admin", lambda cluster: real(places[cluster["bootstrap.servers"]]))
    assert status("audit") == 0 and "codec-zstd 0 101 APPLIED" in capsys.readouterr().out
    assert store.fetch_offsets().to_dict() == {"audit": {("codec-zstd", 0): 101}}
    store.set_offsets({"billing": {("txns", 0): 150}})
    assert status("billing") == 3 and "AHEAD" in capsys.readouterr().out
    with pytest.raises(errors.NotFoundError):
        status("nobody")


def test_metadata_may_contain_nul():
    offsets = krc.Offsets([krc.Committed("g", "t", 0, 5, metadata="m\0")])
    assert offsets[0].metadata == "m\0"
    assert '"metadata":"m\\u0000"' in offsets.to_text("json")
