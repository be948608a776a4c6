"""A record is set aside only for good reasons: the second attempt, max_bad_share and TryLater."""

import contextlib
import logging
import sqlite3
from types import SimpleNamespace

import pytest
from sql_stage import A, B, Batch, Connection, deadlock
from test_sql_bad_records import Sorting, group
from test_sql_transaction import ENDED, Server, of_driver, state

from krc import Checkpoint, errors
from krc.sql import TryLater
from krc.sql._dialects import MYSQL
from krc.sql._handler import Calls, Savepoint
from krc.sql._later import Waits
from krc.sql._progress import part_before
from krc.sql._sequences import has_run_out_of_ids
from krc.sql._tables import Row


class Proving(Sorting):
    """The database refuses "x" always, and "r" in the first transaction that tries it.  "c" is bad
    without the record before it, and "w" waits until B is saved."""

    def __init__(self, monkeypatch):
        super().__init__(monkeypatch)
        self.first_tries = {}
        monkeypatch.setattr("krc.sql._progress.Record", SimpleNamespace)
        monkeypatch.setattr(Batch, "offsets", list.copy, raising=False)
        monkeypatch.setattr(Connection, "forget_statements", lambda _: self.moment("forget"))

    def has_saved(self, *place_and_offset):
        query = "SELECT 1 FROM saved WHERE (t, p, o) = (?, ?, ?)"
        return self.db.execute(query, place_and_offset).fetchall()

    def handler(self, db, batches):
        records = [batch[0] for batch in batches if batch.partition == 0]
        super().handler(db, [it for it in batches if it.partition == 0])
        db.executemany(
            "INSERT INTO saved VALUES ('t', 1, ?)", [[*b] for b in batches if b.partition]
        )
        for record in records:
            letter, transaction = self.letters[record.offset], self.count("BEGIN")
            is_first = self.first_tries.setdefault(record.offset, transaction) == transaction
            if letter == "x" or (letter == "r" and is_first):
                raise sqlite3.IntegrityError(f"refused in transaction {transaction}")
            if letter == "c" and not self.has_saved(*A, record.offset - 1):
                raise KeyError("no parent")
            if letter == "w" and not self.has_saved(*B, 0):
                self.wait(record)

    def wait(self, record):
        raise TryLater(record)


@pytest.fixture
def stage(monkeypatch):
    with contextlib.closing((made := Proving(monkeypatch)).db):
        yield made


# ---- The second attempt


@pytest.mark.parametrize("records", [1, 2, 500])
@pytest.mark.parametrize("letters", ["r", "grgr", "rcg", "r" * 25, "rbrc"])
def test_a_record_that_loses_a_race_is_saved(stage, letters, records):
    assert stage.add(letters).sort(records=records).is_complete()
    assert stage.count("on_bad") == letters.count("b") and all(stage.commits)


def test_one_new_transaction_with_fresh_statements_tries_all_suspects(stage):
    stage.add("gxggxxg").sort()
    assert stage.aside() == [1, 4, 5] and stage.saved() == {A: [0, 2, 3, 6]}
    assert [it for it in stage.moments if it in ("forget", "on_bad")] == ["forget"] + ["on_bad"] * 3
    assert stage.sizes[-6:] == [1, 1, 2, 1, 1, 1] and len(stage.counted) == 3
    assert str(stage.error) == f"refused in transaction {stage.first_tries[1] + 1}"


def test_an_error_of_python_needs_no_second_attempt(stage):
    assert stage.add("gbg").sort().is_complete() and not stage.count("forget")


def test_a_refusal_that_the_handler_hides_gets_its_second_attempt_too(stage):
    def hide(_offset):
        with contextlib.suppress(sqlite3.Error):
            raise sqlite3.IntegrityError if stage.count("forget") else sqlite3.DataError
        try:
            raise sqlite3.DataError
        except sqlite3.Error:
            raise ValueError from None

    stage.add("b").fail = hide
    assert stage.sort().is_complete() and stage.count("forget") == 1


@pytest.mark.parametrize(("letters", "calls"), [("b", 2), ("bg", 4), ("bbg", None), ("rbg", None)])
def test_a_refusal_that_ends_the_transaction_is_tried_twice(stage, letters, calls):
    stage.query("CREATE TABLE harsh (n NOT NULL ON CONFLICT ROLLBACK)")
    stage.add(letters).fail = lambda _: stage.db.execute("INSERT INTO harsh VALUES (NULL)")
    assert stage.sort().is_complete() and calls in (len(stage.sizes), None)


def test_no_failure_in_a_rehearsal_is_final_even_if_it_ends_the_transaction(stage, monkeypatch):
    def undo(calls, error, plain=Calls._undo):
        return Savepoint.LOST if isinstance(error, KeyError) else plain(calls, error)

    monkeypatch.setattr(Calls, "_undo", undo)
    assert stage.add("rc").sort().is_complete()


@pytest.mark.parametrize("limit", [20, None])
def test_the_first_rehearsal_ends_early_if_everything_fails(stage, limit):
    with pytest.raises(sqlite3.IntegrityError) if limit else contextlib.nullcontext():
        stage.add("xg" + "x" * 45).sort(max_bad_in_a_row=limit)
    alone = stage.sizes.count(1)
    assert (stage.count("forget"), len(stage.aside())) == ((1, 0) if limit else (2, 46))
    assert alone == (44 if limit else 116)


@pytest.mark.parametrize(
    ("message", "values"),
    [
        ("'127' for key 'sales.PRIMARY'", ("sales", "PRIMARY", True, "tinyint", False)),
        ("'65535' for key 'sales.PRIMARY'", ("sales", "PRIMARY", True, "smallint", True)),
        ("'8388607' for key 'sales.PRIMARY'", ("sales", "PRIMARY", True, "mediumint", False)),
        ("'2147483647' for key 'PRIMARY'", ("", "PRIMARY", True, "int", False)),
        (f"'{2**64 - 1}' for key 'a.PRIMARY'", ("a", "PRIMARY", True, "bigint", True)),
        ("'126' for key 'sales.PRIMARY'", None),
        ("'127-5' for key 'sales.id'", ("sales", "id", True, "tinyint", False)),
        ("'2020-01-01-127' for key 'sales.id'", ("sales", "id", False, "tinyint", False)),
    ],
)
def test_mysql_is_asked_whether_a_duplicate_is_the_largest_id(message, values):
    error = of_driver("pymysql", 1062, f"Duplicate entry {message}")
    server, asked = Server(family="mysql"), []
    server.execute = lambda _, given: asked.append(given) or SimpleNamespace(rows=[(1,)])
    assert not has_run_out_of_ids(server.database, error)
    server.database.dialect = MYSQL
    assert has_run_out_of_ids(server.database, error) == bool(values)
    assert asked == [values] * bool(values)
    server.execute = lambda *_: SimpleNamespace(rows=[])
    assert not has_run_out_of_ids(server.database, error)


def test_an_error_that_may_be_of_the_statement_sets_no_record_aside(stage, caplog):
    error = of_driver("pymysql", 1271, "Illegal mix of collations for operation 'in'")
    stage.at("handler", error, error)
    with pytest.raises(type(error)):
        stage.add("g").sort()
    assert stage.count("handler") == 2 and not stage.count("on_bad")
    assert "the same collation" in caplog.text


@pytest.mark.parametrize("is_duplicate", [False, True])
def test_an_exhausted_sequence_ends_the_run(stage, monkeypatch, is_duplicate):
    error = of_driver("psycopg", name="DataError", sqlstate="2200H")
    if is_duplicate:
        error = sqlite3.IntegrityError()
        monkeypatch.setattr("krc.sql._bad_records.has_run_out_of_ids", lambda *_: True)
    stage.at("handler", *[error] * (1 + is_duplicate))
    with pytest.raises(type(error)):
        stage.add("g").sort()
    assert not stage.count("on_bad")


# ---- max_bad_share


@pytest.fixture
def small_window(monkeypatch):
    monkeypatch.setattr("krc.sql._share.WINDOW", 10)
    monkeypatch.setattr("krc.sql._share.SEEN_MIN", 5)


@pytest.mark.usefixtures("small_window")
@pytest.mark.parametrize("records", [1, 3, 500])
@pytest.mark.parametrize(
    ("letters", "excess"),
    [
        ("bTbg", None),
        ("bTggg", "2 of the last 5"),
        ("gxgggggggg", None),
        ("gxggggggggxgggggggggx", None),
        ("gxgggggggxx", "3 of the last 10"),
        ("xgggggggggxx", None),
        ("xggggggggxx", None),
        ("tttttbT", "2 of the last 7"),
        ("rrrrrrx", None),
        ("bbrgg", "2 of the last 5"),
    ],
)
def test_too_large_a_share_ends_the_run(stage, caplog, letters, excess, records):
    failing = pytest.raises((ValueError, sqlite3.IntegrityError))
    with failing if excess else contextlib.nullcontext():
        stage.add(letters).sort(records=records, max_bad_share=0.2)
    assert (f"{excess} records have failed" in caplog.text) == bool(excess)
    assert (stage.rows() == stage.ends) == (not excess)


@pytest.mark.parametrize(("count", "share"), [(99, 0.2), (100, 0.2), (100, 0.5), (100, None)])
def test_good_records_between_bad_ones_do_not_hide_their_share(stage, count, share):
    ends = (count, share) == (100, 0.2)
    with pytest.raises(ValueError) if ends else contextlib.nullcontext():
        stage.add(("gb" * 50)[:count]).sort(max_bad_share=share)
    assert len(stage.aside()) == (0 if ends else count // 2)


@pytest.mark.usefixtures("small_window")
def test_a_rehearsal_does_not_count_for_the_share(stage):
    assert stage.add("bggrrrrgb").sort(max_bad_share=0.25).is_complete()
    assert stage.add("ggggggb").sort(max_bad_share=None).is_complete()


def test_a_wrong_share(stage):
    for share, kind in ("0.2", TypeError), (1.1, errors.InvalidError), (-0.1, errors.InvalidError):
        with pytest.raises(kind, match="max_bad_share"):
            stage.sort(max_bad_share=share)
    assert stage.add("g").sort(max_bad_share=0).sort(max_bad_share=1).is_complete()


# ---- TryLater


def check_later(stage, saved, **settings):
    """The parent of "w" arrives when the service is idle for the third time."""

    def arrive():
        assert stage.saved() == saved and stage.rows()[A] == stage.letters.index("w")
        stage.produce(B)

    stage.sort(None, None, arrive, *[None] * 9, **settings)
    assert stage.saved() == {A: [*range(stage.ends[A])], B: [0]} and all(stage.commits)
    assert stage.rows() == stage.ends and not stage.aside()


@pytest.mark.parametrize("how", ["plain", "with on_bad", "in on_bad", "in a group"])
def test_only_the_partition_waits_and_only_from_its_record(stage, caplog, how):
    def on_bad(_db, record, _error):
        raise TryLater(record)

    def wait(record):
        if how == "in on_bad":
            raise sqlite3.IntegrityError("FOREIGN KEY constraint failed")
        error = group(ValueError(), TryLater(record))
        raise error if how == "in a group" else TryLater(record)

    stage.add("ggwg").wait = wait
    settings = {"plain": {"on_bad": None}, "in on_bad": {"on_bad": on_bad}}.get(how, {})
    check_later(stage, {A: [0, 1]}, **settings)
    assert not caplog.text


def test_the_end_of_the_logs_does_not_end_a_wait(stage):
    stage.add("wg").ends[B] = 1
    assert stage.sort(records=1).saved() == {A: [0, 1], B: [0]}


def test_a_wait_ends_after_retry_seconds_although_other_partitions_move(stage, caplog):
    def wait(record):
        times.append(stage.now)
        raise TryLater(record) from KeyError("customer")

    times = []
    caplog.set_level(logging.INFO, "krc")
    stage.add("gw").wait = wait
    with pytest.raises(errors.StoreError, match="t-0: the record at offset 1 has waited for 5 s"):
        stage.sort(*[None] * 99, retry_seconds=5)
    assert stage.saved() == {A: [0]} and stage.group()[A] == 1
    pauses = [round(b - a, 1) for a, b in zip(times, times[1:], strict=False)]
    assert len(pauses) == 7 and pauses[0] == 0.1 and pauses[-1] in (2, 2.1)
    assert "".join(it.levelname[0] for it in caplog.records) == "I" * 6 + "W"
    assert caplog.messages[0].endswith("offset 1 waits: TryLater after 'customer'")


def test_each_record_has_its_own_time(stage):
    def wait(record):
        if record.offset not in waited:
            waited.add(record.offset)
            raise TryLater(record)

    def rewind():
        assert stage.saved() == {A: [0, 1]}
        waited.discard(1)
        stage.set_rows({A: 1})
        stage.later()

    waited = set()
    stage.add("ww").wait = wait
    assert stage.sort(*[None] * 4, rewind, None, None, retry_seconds=0).saved() == {A: [0, 1, 1]}


def test_a_loss_before_a_waiting_record_is_recorded_once(stage):
    def trim():
        if stage.rows()[A] == 0:
            stage.announce("RESET", A, 0, 1)

    stage.add("ggw").ends[B] = 1
    stage.at("seek", trim, None, trim)
    stage.at("batch", lambda: stage.announce("LOST", B, 0, 0))
    stage.sort(*[None] * 3, records=2)
    assert stage.losses() == [(*A, 0, 1, "deleted")] and stage.saved() == {A: [1, 2], B: [0]}


def test_a_record_may_wait_at_an_offset_that_recurs(stage):
    def truncate():
        if stage.rows()[A] == 3:
            stage.announce("TRUNCATED", A, 3, 1)

    stage.add("gwg").set_rows({A: 3})
    stage.at("seek", truncate, None, truncate)
    stage.sort(lambda: stage.produce(B), *[None] * 3)
    assert stage.saved() == {A: [1, 2], B: [0]} and len(stage.losses()) == 1


@pytest.mark.parametrize("has_loss", [False, True])
def test_the_records_and_losses_of_other_partitions_are_saved_meanwhile(stage, has_loss):
    def lose():
        stage.announce("LOST", B, 0, 1)
        if has_loss:
            stage.announce("LOST", A, 0, 1)

    def check():
        assert stage.saved() == ({B: [1, 2, 3]} | ({} if has_loss else {A: [0]}))
        assert stage.losses() == [(*B, 0, 1, "lost")] and stage.commits == [True]

    stage.add("gw").ends[B] = 4
    stage.at("seek", None, lose)
    stage.sort(check)


def test_a_waiting_partition_is_no_backlog_for_a_first_bad_record(stage):
    def handler(_db, batches):
        for batch in batches:
            raise ValueError if batch.partition else TryLater(batch[0])

    stage.add("g").ends[B], stage.handler = 1, handler
    assert stage.sort(None).aside() == [0] and stage.count("on_bad") == 1


def test_a_wait_is_no_failed_commit_and_names_its_reason(stage, caplog):
    def wait(record):
        try:
            raise KeyError("customer")
        except KeyError:
            raise TryLater(record)  # noqa: B904

    caplog.set_level(logging.INFO, "krc")
    stage.add("w").wait = wait
    stage.at("idle", errors.RefusedError())
    with pytest.raises(errors.RefusedError):
        stage.open(stats=stage.stats).service.run(stage.handler)
    assert not stage.commits and caplog.messages[0].endswith("after 'customer'")


@pytest.mark.parametrize("event", ["REVOKED", "a deadlock"])
def test_a_waiting_partition_may_be_lost(stage, event):
    def wait(record):
        stage.announce("REVOKED", A) if event == "REVOKED" else stage.at("COMMIT", deadlock)
        stage.wait = lambda _: None
        raise TryLater(record)

    stage.add("gw").wait = wait
    assert stage.sort(None, None).saved() == {A: [0] if event == "REVOKED" else [0, 1]}


@pytest.mark.parametrize("change", [None, "text", {"offset": 7}, {"partition": 1}])
def test_try_later_needs_a_record_of_the_transaction(stage, change):
    def wait(record):
        other = SimpleNamespace(**vars(record) | change) if isinstance(change, dict) else change
        raise TryLater(other) if other else TryLater

    stage.add("w").wait = wait
    with pytest.raises(TypeError, match="one of the handler's records"):
        stage.sort()
    assert not stage.aside()


def test_a_handler_that_has_committed_cannot_wait(stage):
    stage.add("w").at("handler", stage.db.commit)
    with pytest.raises(errors.StateError, match=ENDED):
        stage.sort()


def test_a_failure_of_the_database_outranks_try_later():
    def work(_db):
        raise TryLater from state("40P01")

    with pytest.raises(Exception, match="40P01"):
        Server().save(work)


def test_the_pause_of_a_partition(caplog):
    caplog.set_level(logging.INFO, "krc")
    waits, row = Waits(9), Row(Checkpoint(0), "old")
    record = SimpleNamespace(topic="t", partition=0, offset=5)
    assert repr(TryLater("record")) == "TryLater('record')" and not waits.is_paused(A)
    waits.begin(record, row, TryLater(), now=0)
    assert waits.is_paused(A) and not waits.take_due(0.04, {A: row})
    assert waits.take_due(0.05, {}) == [A] and not waits.is_paused(A) and not waits.take_due(1, {})
    waits.begin(record, row, TryLater(), now=3)
    assert waits.take_due(3, {A: Row(Checkpoint(6), "new")}) == [A] and not waits.is_paused(A)
    assert [it.levelname for it in caplog.records] == ["INFO", "WARNING"]
    assert caplog.messages[0].endswith("waits: TryLater")


def test_a_batch_is_cut_before_the_record():
    batch = type("Numbers", (list,), {"topic": "t", "partition": 0, "offsets": list.copy})([3, 5])
    records = (SimpleNamespace(topic="t", partition=0, offset=at) for at in (3, 5, 6))
    assert [part_before(it, batch) for it in records] == [None, [3], [3, 5]]
