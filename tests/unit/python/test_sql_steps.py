"""The loop of krc.sql, with a fault, a rebalance or a loss at each of its steps."""

import asyncio
import contextlib
import logging
import sqlite3
import sys
from pathlib import Path
from types import SimpleNamespace

import pytest
from sql_stage import A, B, Connection, Stage, U, collision, deadlock, error_in, of_kind

import krc.sql
from krc import EventType, Kind, errors
from krc.sql._failures import Cause, Doubt, Overtaken
from krc.sql._retries import Retries, names_of
from krc.sql._sizes import Sizes


@pytest.fixture
def stage(monkeypatch):
    with contextlib.closing((made := Stage(monkeypatch)).db):
        made.set_rows({A: 0, B: 0})
        yield made


def watch(stage):
    """Returns the outcomes of the commits, and the saved offsets, as the metrics get them."""
    commits, saved = [], []
    stats = SimpleNamespace(count_commit=commits.append, set_saved=lambda *it: saved.append(it))
    stage.open(stats=stats)
    return commits, saved


# ---- Failures of the database


def test_a_run_without_faults(stage):
    commits, saved = watch(stage)
    assert stage.run(records=3).is_complete() and stage.group() == stage.ends
    assert (stage.sizes, commits, stage.now) == ([3, 1], [True, True], 0)
    assert sorted(saved) == [(*A, 0), (*A, 2), (*B, 0), (*B, 1), (*B, 2)]
    counts = {"batch": 4, "seek": 2, "read": 4, "hooks": 2, "connect": 1, "close": 1, "leave": 0}
    assert {name: stage.count(name) for name in counts} == counts
    assert stage.reader.max_poll_records == 3 and not stage.reader.options["caught_up_events"]


@pytest.mark.parametrize("moment", ["SAVEPOINT", "handler", "RELEASE", "UPDATE", "COMMIT"])
@pytest.mark.parametrize("is_lost", [False, True])
def test_a_failed_transaction_is_read_again(stage, moment, is_lost):
    commits, _ = watch(stage)
    stage.at(moment, stage.cut if is_lost else deadlock)
    assert stage.run().is_complete() and commits == [False, True] and stage.now == 0
    assert (stage.count("discard"), stage.count("hooks"), stage.count("batch")) == (is_lost, 1, 8)


def test_the_rows_tell_the_outcome_of_a_commit_without_a_response(stage):
    stage.at("response", stage.cut)
    assert stage.run(records=1).is_complete() and stage.sizes == [1] * 4
    assert stage.count("seek") == 2 + 1


def test_a_connection_whose_commit_has_failed_is_not_used_again(stage):
    stage.at("COMMIT", sqlite3.OperationalError("disk I/O error"))
    assert stage.run().is_complete() and stage.count("discard") == 1


def test_a_connection_whose_rollback_has_failed_is_not_used_again(stage):
    commits, _ = watch(stage)
    stage.at("handler", lambda: (stage.at("rollback", OSError()), deadlock()))
    assert stage.run().is_complete() and stage.count("discard") == 1 and commits == [False, True]


def test_a_member_that_is_overtaken_continues_at_the_rows(stage):
    commits, _ = watch(stage)
    stage.at("batch", lambda: stage.set_rows({B: 1}))
    assert stage.run().saved() == {A: [0, 1], B: [1]} and commits == [True]


@pytest.mark.parametrize("end", ["commit", "rollback"])
def test_a_handler_that_ends_the_transaction_moves_no_row(stage, end):
    stage.at("handler", getattr(stage.db, end))
    with pytest.raises(errors.StateError, match="has ended inside the handler"):
        stage.run()
    assert stage.rows() == {A: 0, B: 0} and stage.sizes == [4]


def test_the_run_after_an_exception_goes_back_to_the_rows(stage):
    commits, _ = watch(stage)
    stage.at("handler", None, ZeroDivisionError())
    with pytest.raises(ZeroDivisionError):
        stage.run(records=1)
    assert stage.group() == stage.rows() == {A: 1, B: 0} and commits == [True, False]
    assert stage.run().is_complete() and stage.count("batch") == 2 + 1 + 3


def test_a_hook_that_fails_repeats_nothing(stage):
    commits, _ = watch(stage)
    stage.at("hooks", ZeroDivisionError())
    with pytest.raises(ZeroDivisionError):
        stage.run()
    assert stage.run().is_complete() and commits == [True]


def test_only_the_first_connection_must_succeed(stage):
    stage.at("connect", OSError(), None, OSError())
    with pytest.raises(OSError):
        stage.run()
    stage.at("prepare", stage.cut, deadlock)
    assert stage.run().is_complete() and stage.count("discard") == 2


def test_a_connection_that_cannot_be_prepared_is_discarded(stage):
    stage.at("prepare", ValueError())
    with pytest.raises(errors.StoreError, match="cannot set up"):
        stage.run()
    assert stage.moments[-1] == "discard"


@pytest.mark.parametrize("is_first_run", [False, True])
def test_a_first_run_stays_on_probation_after_a_new_connection(stage, caplog, is_first_run):
    stage.query("DELETE FROM krc_checkpoints WHERE ?", is_first_run)
    stage.handler = lambda db, batches: None
    stage.at("SAVEPOINT", stage.cut)
    stage.run(records=1)
    assert ("written nothing" in caplog.text) == is_first_run


@pytest.mark.parametrize("wrapped", [None, ValueError()])
def test_a_handler_cannot_hide_an_outage_of_the_registry(stage, wrapped):
    def catch():
        stage.reader.options["on_registry_failure"](errors.RegistryDownError())
        stage.moment("caught")

    stage.at("handler", catch)
    stage.at("caught", None, wrapped)
    stage.at("connect", catch)  # outside the handler, it does not count
    assert stage.run().is_complete() and stage.sizes == [4, 4]


# ---- Pauses, and the end of the retries


def outage(stage, *during):
    """The first transaction loses its connection, and a pause of half a second follows."""
    stage.at("COMMIT", stage.cut)
    stage.at("connect", None, lambda: (stage.later(1), stage.at("poll", *during), deadlock()))


def test_what_is_polled_during_an_outage_is_read_again(stage):
    outage(stage, None, None, error_in(B))
    assert stage.run(records=1).is_complete() and stage.sleeps == [0.1] * 5


def test_a_pause_after_a_lost_connection_is_followed_by_polls(stage):
    stage.at("COMMIT", stage.cut, lambda: (stage.later(1), stage.cut()))
    moments = stage.run().moments
    assert moments[moments.index("sleep") + len(stage.sleeps)] == "poll"


def test_the_polls_of_an_outage_end_in_time_or_with_the_records(stage):
    for polls, during in (1, stage.later), (4, None):
        stage.set_rows({A: 0, B: 0})
        stage.moments.clear()
        outage(stage, during)
        stage.at("connect", lambda: stage.moments.append("back"))
        moments = stage.open().run(records=1).moments
        assert moments[moments.index("sleep") : moments.index("back")].count("poll") == polls


def test_an_error_of_the_whole_consumer_ends_an_outage(stage):
    outage(stage, errors.RefusedError())
    with pytest.raises(errors.RefusedError):
        stage.run()


def test_stop_ends_a_pause(stage):
    outage(stage)
    stage.at("sleep", stage.stop)
    assert not stage.run().saved() and stage.sleeps == [0.1] and stage.count("connect") == 2


def test_retries_end_though_the_rounds_between_them_succeed(stage):
    stage.at("handler", *[lambda: (stage.later(1), deadlock())] * 9)
    with pytest.raises(errors.StoreError, match=r"2 s \(retry_seconds\): t-0: database is locked"):
        stage.run(records=1, retry_seconds=2)
    assert stage.count("handler") == 3 and stage.count("seek") == 2 + 2 and not stage.saved()


def test_each_success_renews_the_time_for_retries(stage):
    stage.ends = {A: 4, B: 0}
    stage.at("handler", *[deadlock, stage.later] * 4)
    assert stage.run(records=1, retry_seconds=0).is_complete()


def test_a_revocation_ends_the_clock_of_a_row(stage):
    stage.ends[B] = 0
    stage.at("handler", lambda: (stage.announce("REVOKED", A), deadlock()), deadlock)
    stage.run(lambda: stage.announce("ASSIGNED", A), records=1, retry_seconds=0)
    assert stage.is_complete()


def test_the_clock_of_a_row_ends_when_nothing_is_left_to_save(stage):
    stage.at("handler", lambda: (stage.ends.update({A: 0, B: 0}), deadlock()), deadlock)
    assert stage.run(lambda: stage.produce(A, 2), records=1, retry_seconds=0).is_complete()


def test_the_clock_of_a_row_runs_while_only_markers_are_unsaved(stage):
    def markers():
        stage.ends[A] = stage.reader.at[A] = 1
        stage.leaderless.clear()

    stage.ends = {A: 0, B: 0}
    stage.at("COMMIT", lambda: (stage.leaderless.add(A), deadlock()), deadlock)
    with pytest.raises(errors.StoreError, match="t-0"):
        stage.run(*[markers, stage.later] * 2, retry_seconds=1)


def test_the_pauses_grow_and_only_lasting_trouble_is_a_warning(stage, caplog):
    caplog.set_level(logging.INFO, "krc")
    retries, conflict = Retries(9), Doubt("locked", Cause.CONFLICT)
    assert [retries.fail(conflict, {}, now) for now in (10, 11, 13, 19)] == [0, 0.5, 1, 1]
    for now in 20, 40:
        assert retries.fail(Overtaken("late"), {A: "row"}, now) == 0
    retries.fail(Doubt("lost", Cause.CONNECTION), {A: "row"}, 40)
    assert "".join(it.levelname[0] for it in caplog.records) == "IIWWIIW"
    with pytest.raises(errors.StoreError, match=": t-0: locked"):
        retries.fail(conflict, {A: "row", B: "row"}, 50)


def test_a_stuck_partition_may_go_without_a_further_event(stage):
    stage.at("handler", deadlock)
    stage.at("seek", *[None] * 3, lambda: stage.reader.at.pop(A))
    assert stage.run().saved() == {B: [0, 1]}


def test_the_clock_of_a_row_ends_when_it_moves_though_a_rewind_may_bring_it_back(stage):
    stage.at("handler", deadlock, lambda: stage.leaderless.add(A), *[None] * 2, deadlock)
    steps = lambda: (stage.set_rows({A: 0}), stage.later()), stage.leaderless.clear
    assert stage.run(*steps, records=1, retry_seconds=0).rows() == stage.ends


def test_chances_are_counted_for_each_row_while_it_is_stuck():
    retries, conflict = Retries(0), Doubt("locked", Cause.CONFLICT)
    for now in range(6):
        retries.succeed(lambda *_, now=now: now != 3)
        retries.fail(conflict, {A: "row"}, now, shrinks=True)
    with pytest.raises(errors.StoreError, match=": t-0: locked"):
        retries.fail(conflict, {A: "row", B: "row"}, 6, shrinks=True)


def test_all_connections_of_a_run_share_its_warnings(stage, monkeypatch, caplog):
    monkeypatch.setattr("sql_stage.Connection.use_warnings", lambda _, it: it.give("take care"))
    stage.at("COMMIT", stage.cut)
    assert stage.run().run().count("connect") == 3 and caplog.text.count("take care") == 2


@pytest.mark.parametrize("fault", [collision, deadlock])
def test_transactions_shrink_after_a_conflict_and_grow_back(stage, fault):
    limits = []
    stage.ends = {A: 56, B: 0}
    stage.at("handler", fault, lambda: limits.append(stage.reader.max_poll_records))
    assert stage.run(records=16).sizes == [16, 2, 2, 2, 2, 4, 4, 8, 16, 16] and limits == [2]


def test_a_lost_connection_shrinks_nothing(stage):
    stage.at("handler", stage.cut)
    assert stage.run(records=4).sizes == [4, 4]


@pytest.mark.parametrize(("fault", "singles"), [(deadlock, 4), (collision, 16)])
def test_timeouts_in_a_row_do_not_slow_the_growth(stage, fault, singles):
    stage.ends = {A: 64, B: 0}
    stage.at("handler", fault, fault)
    assert stage.run(records=64).sizes[: singles + 3] == [64, 8, *[1] * singles, 2]


def test_each_conflict_slows_the_growth():
    for conflicts, commits in (1, 4), (2, 16), (5, 1024), (6, 1024):
        sizes = Sizes(8)
        for _ in range(conflicts):
            sizes.note_commit()
            sizes.note_conflict()
        for _ in range(commits):
            assert sizes.records == 1
            sizes.note_commit()
        assert sizes.records == 2


def test_a_row_gets_three_chances_in_smaller_transactions(stage):
    stage.ends = {A: 2, B: 0}
    stage.at("handler", *[lambda: (stage.later(), collision())] * 4)
    with pytest.raises(errors.StoreError, match="retry_seconds"):
        stage.run(records=9999, retry_seconds=1)
    assert stage.sizes == [2] * 4


def test_a_single_record_gets_no_further_chance(stage):
    stage.at("handler", *[lambda: (stage.later(), collision())] * 2)
    with pytest.raises(errors.StoreError, match="retry_seconds"):
        stage.run(records=1, retry_seconds=1)
    assert stage.sizes == [1] * 2


def test_a_message_names_six_partitions():
    none, six, seven = (names_of([("t", n) for n in range(count)]) for count in (0, 6, 7))
    assert not none and six.endswith("t-5: ") and seven.endswith("t-5 and 1 more: ")


# ---- Errors of polls


@pytest.mark.parametrize("fault", [None, deadlock])
def test_the_error_of_a_partition_comes_after_the_records_before_it(stage, fault):
    stage.damaged.add(B)
    stage.at("handler", fault)
    with pytest.raises(errors.CorruptError):
        stage.run()
    assert stage.saved() == {A: [0, 1]}


@pytest.mark.parametrize("place", [(None, None), ("t", None)])
@pytest.mark.parametrize("fault", [None, deadlock])
def test_no_retry_drops_an_error_that_would_not_come_again(stage, place, fault):
    stage.at("poll", None, None, error_in(place, errors.RefusedError))
    stage.at("handler", fault)
    with pytest.raises(errors.RefusedError):
        stage.run()
    assert stage.run().is_complete()


def test_an_error_or_a_loss_before_the_seek_does_not_count(stage):
    stage.at("poll", error_in(A))
    assert stage.open("subscribe").run().is_complete()
    stage.announce("RESET", A, 0, 1)
    assert stage.run().is_complete() and not stage.losses()


@pytest.mark.parametrize(
    ("until", "is_cluster", "saved"),
    [
        (krc.NO_END, True, {}),
        (krc.PRESENT_END, True, {B: [0, 1]}),
        (krc.NO_END, False, {B: [0, 1]}),
    ],
)
def test_only_a_run_with_an_end_reads_on_after_a_partition_fails(stage, until, is_cluster, saved):
    if not is_cluster:
        stage.properties = {"log.dirs": "logs", "group.id": "g"}
    stage.service = krc.sql.Consumer(stage.properties, lambda: Connection(stage))
    stage.service.subscribe("t", until=until)
    stage.damaged.add(A)
    with pytest.raises(errors.CorruptError):
        stage.run()
    assert stage.saved() == saved


@pytest.mark.parametrize("place", [U, (None, None)])
@pytest.mark.parametrize("is_in_outage", [False, True])
def test_an_incomplete_end_is_raised_after_all_records_are_saved(stage, place, is_in_outage):
    error = of_kind(error_in(place, errors.IncompleteError), Kind.END_INCOMPLETE)
    if is_in_outage:
        outage(stage, error)
    else:
        stage.at("poll", None, None, error)
    with pytest.raises(errors.IncompleteError):
        stage.run(records=1)
    assert stage.is_complete()


# ---- Rebalances


@pytest.mark.parametrize("name", ["REVOKED", "FENCED"])
@pytest.mark.parametrize("is_set", [False, True])
def test_the_records_and_losses_of_a_lost_partition_are_dropped(stage, name, is_set):
    def lose():
        stage.announce("RESET", A, 1, 2)
        stage.announce("RESET", B, 0, 1)
        stage.announce(name, A)
        if is_set:
            stage.events[-1] = krc.Rebalance(EventType[name], "", *[None] * 4, "", partitions=(A,))

    stage.at("batch", lose)
    assert stage.run().saved() == {B: [1]} and stage.losses() == [(*B, 0, 1, "deleted")]
    assert stage.rows() == {A: 0, B: 2} and not stage.reader.paused


def test_a_partition_that_comes_back_continues_at_its_row_at_once(stage):
    def come_back():
        stage.announce("REVOKED", B)
        stage.announce("ASSIGNED", B)

    stage.at("batch", None, None, come_back)
    assert stage.run(None).is_complete() and stage.sizes == [2, 2]


def test_a_revocation_copies_to_the_group_what_is_new(stage):
    def revoke():
        assert stage.group() == {A: 0, B: 0}
        stage.moments.clear()
        stage.announce("REVOKED", A)
        stage.announce("REVOKED", B)

    def check():
        assert stage.group() == stage.ends and stage.count("committed") == 1

    stage.run(lambda: stage.announce("NOTE", ("", None)), revoke, check)


def test_a_revocation_before_any_transaction_asks_nobody(stage):
    stage.open().announce("REVOKED", A)
    assert stage.run().moments[stage.moments.index("poll") + 1] == "BEGIN"


def test_a_partition_that_goes_and_comes_without_an_event_is_placed_again(stage):
    def come_back():
        stage.reader.at[A] = 0
        stage.produce()

    steps = lambda: stage.reader.at.pop(A), stage.later, come_back
    assert stage.open("subscribe").run(*steps).is_complete()


def test_a_subscription_is_placed_before_any_wait(stage):
    assert stage.open("subscribe", [b"t", Path("u")]).run(None).is_complete()
    assert stage.moments.index("seek") < stage.moments.index("idle")


def test_a_partition_that_comes_during_the_last_transaction_is_read_too(stage):
    stage.at("handler", lambda: (stage.create("u", 1), stage.announce("ASSIGNED", U)))
    assert stage.run().is_complete()


def test_the_first_partitions_of_a_subscription_need_no_event(stage):
    def appear():
        assert stage.count("read") == 2
        stage.reader.at = found

    found, stage.reader.at = stage.open("subscribe").reader.at, {}
    assert stage.run(None, appear).is_complete()


# ---- Losses and markers


@pytest.mark.parametrize("moment", ["COMMIT", "response"])
def test_a_loss_without_records_is_recorded_once(stage, moment):
    def trim():
        if stage.rows()[A] == 0:
            stage.announce("RESET", A, 0, 2)

    stage.ends[B] = 0
    stage.at("seek", trim, None, trim)
    stage.at(moment, stage.cut)
    assert stage.run(None).losses() == [(*A, 0, 2, "deleted")] and not stage.sizes


def test_a_loss_that_on_event_refuses_is_not_passed(stage):
    def on_event(event):
        if event.type is EventType.RESET:
            raise errors.StateError("not with me")

    stage.at("batch", lambda: stage.announce("RESET", A, 1, 2))
    with pytest.raises(errors.StateError, match="not with me"):
        stage.open(on_event=on_event).run()
    assert stage.rows() == {A: 0, B: 0} and not stage.losses()


def test_only_a_placed_partition_has_caught_up(stage):
    events = []
    stage.open(on_event=lambda it: events.append((it.type.name, it.partition)))
    stage.announce("CAUGHT_UP", A)
    assert stage.run(lambda: stage.announce("CAUGHT_UP", B)).reader.options["caught_up_events"]
    assert events == [("ASSIGNED", 0), ("ASSIGNED", 1), ("CAUGHT_UP", 1)]


def test_markers_are_saved_at_a_review_and_at_the_stop(stage):
    def marker():
        seen.append(stage.rows()[A])
        stage.ends[A] = stage.reader.at[A] = stage.ends[A] + 1

    seen = []
    stage.run(marker, lambda: stage.later(2), marker, lambda: stage.later(1), marker, marker)
    assert seen == [2, 2, 4, 4] and stage.group() == stage.rows() == {A: 6, B: 2}
    assert stage.count("COMMIT") == 3 and stage.sizes == [4]


def test_a_review_follows_a_rewind(stage):
    stage.run(lambda: stage.set_rows({A: 1}), stage.later)
    assert stage.saved() == {A: [0, 1, 1], B: [0, 1]}


def test_a_rewind_at_the_end_is_read_too(stage):
    stage.at("hooks", lambda: stage.set_rows({A: 1}))
    assert stage.run().saved()[A] == [0, 1, 1]


def recreate(stage, *ends):
    stage.create("t", *ends, topic_id="t2")
    stage.announce("RECREATED", A, stage.reader.at[A], 0)


def test_partitions_that_a_recreated_topic_lacks_are_lost_once(stage):
    def shrink():
        recreate(stage, 0)
        stage.reader.at.pop(B, None)

    stage.set_rows({("t", 2): 7, ("v", 1): 1})
    stage.at("batch", None, None, lambda: recreate(stage, 0))
    stage.run(shrink)
    ends = [(0, 0), (0, 2), (1, 1), (2, 7)]
    assert stage.losses() == [("t", *end, None, "recreated") for end in ends]
    assert stage.rows() == {A: 0, B: 0, ("t", 2): 0, ("v", 1): 1}


def test_a_vanished_partition_starts_at_0_when_it_comes_back(stage):
    def grow():
        stage.ends[B] = 3

    stage.run(lambda: recreate(stage, 0), grow)
    assert stage.saved()[B] == [0, 1, 0, 1, 2]


def test_a_late_member_cannot_save_the_records_of_a_vanished_partition(stage):
    stage.at("batch", None, None, lambda: (stage.set_rows({B: 2}), recreate(stage, 0)))
    assert B not in stage.run().saved()


@pytest.mark.parametrize("why", ["a directory", "another loss"])
def test_other_partitions_do_not_vanish(stage, why):
    stage.set_rows({("t", 2): 7})
    if why == "a directory":
        stage.properties = {"log.dirs": "logs", "group.id": "g"}
        with pytest.raises(errors.LostError):
            stage.run(lambda: stage.announce("RECREATED", A, 2, 0))
    else:
        stage.run(lambda: stage.announce("RECREATED", B, 2, 0))
    assert stage.rows()["t", 2] == 7


@pytest.mark.parametrize("position", [0, 1])
def test_an_unread_row_stays_so_until_its_partition_moves(stage, position):
    stage.ends = {A: 0, B: 0}
    stage.query("UPDATE krc_checkpoints SET checkpoint = iif(partition_id, '', 'outdated')")
    stage.run(lambda: stage.reader.at.update({B: position}))
    assert stage.group() == ({A: 0, B: 1} if position else {A: 0})
    assert not stage.query("SELECT * FROM krc_checkpoints WHERE checkpoint = 'outdated'")


# ---- The pace


def test_live_traffic_commits_once_in_each_interval(stage):
    times = []
    stage.at("handler", *[lambda: (times.append(round(stage.now, 3)), stage.produce())] * 4)
    stage.at("sleep", *[stage.produce] * 8)
    assert stage.run(None, interval_seconds=0.08).is_complete()
    assert times == [0, 0.08, 0.16, 0.24] and stage.sleeps == [0.05, 0.03] * 4


def test_a_backlog_takes_no_nap_between_its_fetches(stage):
    stage.at("poll", *[None] * 4, lambda: "nothing yet")
    stage.ends = {A: 2, B: 3}
    assert stage.run(records=2, interval_seconds=1).sizes == [2, 1, 2] and not stage.sleeps


def test_lag_that_arises_during_a_nap_is_no_backlog(stage):
    stage.at("handler", stage.produce)
    stage.at("sleep", lambda: (stage.produce(), stage.at("poll", lambda: "nothing yet")))
    assert stage.run(None, interval_seconds=0.2).sizes == [4, 2]


@pytest.mark.parametrize("why", ["end", "retry", "rebalance", "stop"])
def test_what_does_not_wait_for_the_interval(stage, why):
    faults = {"retry": deadlock, "rebalance": lambda: stage.announce("ASSIGNED", U)}
    stage.open().create("u", 0)
    stage.at("handler", faults.get(why))
    stage.at("batch", *[None] * 3, stage.stop if why == "stop" else None)
    steps = [None] * (why in faults)
    stage.run(*steps, records=99 if why == "retry" else 3, interval_seconds=1)
    assert stage.saved() == {A: [0, 1], B: [0, 1]} and not stage.sleeps


def test_an_idle_member_does_nothing_between_reviews(stage):
    def check():
        assert stage.moments == ["poll", "idle", "poll", "poll", "idle"]

    stage.run(stage.moments.clear, lambda: stage.announce("NOTE", ("t", None)), check)


# ---- Calls of the application


@pytest.mark.parametrize("name", ["records", "retry_seconds", "interval_seconds"])
def test_wrong_settings(stage, name):
    for value in "1", *[True, 1.5] * (name == "records"):
        with pytest.raises(TypeError, match=name):
            stage.run(**{name: value})
    with pytest.raises(errors.InvalidError, match=name):
        stage.run(**{name: 0 if name == "records" else -1})


@pytest.mark.parametrize(
    ("given", "line", "merged"),
    [
        (None, None, 500),
        (0, None, 0),
        (None, "# batch.merge.records=0", 500),
        (None, " batch.merge.records = 0", None),
        (None, "batch.merge.records=7", None),
    ],
)
def test_batches_are_merged_unless_the_program_has_chosen(stage, tmp_path, given, line, merged):
    stage.properties |= {} if given is None else {"batch.merge.records": given}
    (tmp_path / "file").write_text(f"client.id=a\n{line}\n")
    stage.open(config_file=line and tmp_path / "file")
    assert stage.reader.properties.get("batch.merge.records") == merged


def test_wrong_calls(stage):
    for connect in None, stage.db:
        with pytest.raises(TypeError, match="connect"):
            krc.sql.Consumer(stage.properties, connect)
    with pytest.raises(errors.InvalidError, match="group_offsets"):
        stage.open(group_offsets="yes")
    with pytest.raises(TypeError, match="topic"):
        stage.open(topics=1)
    with pytest.raises(errors.StateError, match="join"), stage.service:
        stage.run()
    assert stage.moments == ["leave"]
    with pytest.raises(TypeError, match="handler"):
        stage.open().service.run(None)


@pytest.mark.parametrize("version", ["1.4.54", "2.0.0"])
def test_a_failure_names_a_library_that_is_too_old(stage, monkeypatch, caplog, version):
    module = SimpleNamespace(__name__="sqlalchemy", __version__=version)
    monkeypatch.setitem(sys.modules, "sqlalchemy", module)
    stage.at("connect", AttributeError())
    with pytest.raises(AttributeError):
        stage.run()
    advice = "SQLAlchemy 1.4.54 is too old for krc.sql: upgrade it to 2.0 or later"
    assert caplog.messages == [advice] * (version < "2")


def test_a_second_run_at_once_is_refused(stage):
    stage.at("handler", stage.run)
    with pytest.raises(errors.StateError, match="in progress"):
        stage.run()


def test_a_member_that_is_closed_leaves_after_its_transaction(stage):
    stage.at("handler", stage.open().service.close)
    assert stage.run(records=1).saved() == {A: [0]} and stage.group() == {A: 1, B: 0}
    assert stage.moments.index("leave") == len(stage.moments) - 1
    with pytest.raises(errors.StateError, match="closed"):
        stage.run()
    assert stage.count("connect") == 1


def test_a_scoped_session_is_a_function_that_connects(stage, monkeypatch):
    monkeypatch.setattr("krc.sql._consumer.is_scoped_session", lambda it: it is stage.db)
    with krc.sql.Consumer(stage.properties, stage.db):
        assert stage.reader.properties["group.id"] == "g"


# ---- asyncio


def test_run_async_awaits_the_handler_and_on_event(stage):
    async def handler(db, batches):
        stage.handler(db, batches)

    async def on_event(event):
        events.append(event.partition)

    events, service = [], stage.open(on_event=on_event).service
    stage.at("connect", asyncio.get_running_loop)
    with pytest.raises(TypeError, match="async def"):
        asyncio.run(service.run_async(stage.handler))
    stage.at("handler", ValueError())
    with pytest.raises(ValueError):
        asyncio.run(service.run_async(handler))
    asyncio.run(service.run_async(handler))
    service.close()
    asyncio.run(service.run_async(handler))
    assert stage.is_complete() and events == [0, 1]


def test_a_cancelled_run_ends_after_its_transaction(stage):
    async def main():
        async def handler(db, batches):
            task.cancel()
            await asyncio.sleep(0)
            stage.handler(db, batches)

        await (task := asyncio.create_task(stage.open().service.run_async(handler, 1)))

    with pytest.raises(asyncio.CancelledError):
        asyncio.run(main())
    assert stage.saved() == {A: [0]} and stage.rows() == {A: 1, B: 0}
