"""on_bad with stand-ins for Kafka and the clock: the blame, the search, the limit and the logs."""

import asyncio
import contextlib
import random
import sqlite3
import ssl
from types import SimpleNamespace

import pytest
from sql_stage import A, B, Batch, Stage, deadlock, error_in
from test_sql_transaction import ABORTED, DEADLOCK, ENDED, GONE, Server, of_driver, raising, state

from krc import errors
from krc.sql._blame import blames_record
from krc.sql._deferred import deferred_check
from krc.sql._failures import Doubt, WrongFunction
from krc.sql._handler import Calls, Savepoint
from krc.sql._search import Search

# ---- The blame


def linked(error, **links):
    for name, value in links.items():
        setattr(error, name if name == "orig" else f"__{name}__", value)
    return error


def group(*members):
    return BaseExceptionGroup("several", members)


def test_errors_that_blame_a_record():
    for error in (
        *(ValueError(), KeyError(), TypeError(), errors.DecodeError()),
        *(sqlite3.DataError(), sqlite3.IntegrityError(), of_driver("pymysql", 3819)),
        *(state("44000"), state("54001"), of_driver("pymysql", 1369), of_driver("pymysql", 1526)),
        *(linked(Exception(), orig=kind()) for kind in (ValueError, LookupError, TypeError)),
        linked(RuntimeError(), cause=errors.DecodeError()),
        linked(RuntimeError(), cause=sqlite3.DataError()),
        *(linked(ValueError(), cause=it) for it in (state("P0001"), of_driver("pymysql", 1644))),
        linked(
            of_driver("django", 4025, name="IntegrityError"), context=of_driver("MySQLdb", 4025)
        ),
        group(sqlite3.DataError(), linked(Exception(), orig=state(ABORTED)), ValueError()),
    ):
        assert blames_record(error), repr(error)


def test_errors_that_blame_no_record():
    others = errors.InvalidError(), errors.UnknownSchemaError(), errors.SchemaError()
    others += ConnectionError(), WrongFunction(), state(DEADLOCK), state("42P01")
    others += TimeoutError(), ssl.SSLError(), ssl.SSLCertVerificationError()  # it is a ValueError
    others += of_driver("psycopg", name="DataError", sqlstate="2200H"), of_driver("pymysql", 167)
    for error in (
        *others,
        *(linked(ValueError(), context=it, suppress_context=True) for it in others),
        *(group(ValueError(), it) for it in (*others, IndexError())),
        group(sqlite3.DataError(), state(DEADLOCK)),
        group(sqlite3.DataError(), state(ABORTED), IndexError()),
        group(linked(state(ABORTED), context=sqlite3.DataError())),
        linked(RuntimeError(), cause=ValueError()),
        linked(RuntimeError(), context=sqlite3.DataError()),
        linked(of_driver("app", "other", name="IntegrityError"), context=sqlite3.DataError()),
    ):
        assert not blames_record(error), repr(error)


def test_only_an_error_that_may_be_that_of_a_record_gets_advice(caplog):
    for error in ValueError(), ConnectionError(), errors.InvalidError(), state("42P01"):
        blames_record(error)
    assert not caplog.text
    for error in AttributeError(), state("P0001"):
        assert not blames_record(error)
        assert f"sets no record aside for {type(error).__name__}: " in caplog.messages[-1]


def test_the_reason_of_a_schema_error_is_given_once(caplog):
    for error in errors.SchemaError("why"), linked(KeyError(), cause=errors.SchemaError("why")):
        blames_record(error)
    assert [message.startswith("why; ") for message in caplog.messages] == [False, True]


# ---- The search


class Numbers(list):
    topic = "t"

    def __getitem__(self, index):
        found = super().__getitem__(index)
        return Numbers(found) if isinstance(index, slice) else found

    @property
    def partition(self):
        return self[0] // 100

    def offsets(self):
        return [n % 100 for n in self]


def search_through(batches, error_of, part_max=999, begins_again=False, distance=None):
    """Returns the saved and the bad records, and the size of each call."""
    search, index, saved, sizes = Search([*map(Numbers, batches)], part_max, distance), 0, [], []
    while index < search.count:
        if index in search.bad:
            index += 1
            continue
        assert all(given := search.batches_of(part := search.part_at(index)))
        sizes.append(len(numbers := sum(given, [])))
        if error := error_of(numbers):
            search.note_failure(part, error)
            index, saved = (0, []) if begins_again else (index, saved)
        else:
            index, saved = part.stop, saved + numbers
    return saved, sorted(map(search.record_at, search.bad)), sizes


@pytest.mark.parametrize("begins_again", [False, True])
def test_the_search_keeps_the_order_and_ends_even_if_only_pairs_fail(begins_again):
    def error_of(numbers):
        misleading = error_in(A, errors.DecodeError, chance.randrange(30))
        return (bad & {*numbers} or pair <= {*numbers}) and chance.choice([KeyError(), misleading])

    chance = random.Random(1)
    for _ in range(30):
        bad, pair, cuts = (set(chance.sample(range(24), k)) for k in (chance.randrange(6), 2, 5))
        cuts, part_max = sorted(cuts | {0, 24}), chance.randint(1, 30)
        batches = map(range, cuts[:-1], cuts[1:], strict=True)
        saved, found, sizes = search_through(batches, error_of, part_max, begins_again)
        assert saved == sorted({*range(24)} - bad) and found == sorted(bad)
        assert max(sizes) <= part_max


def test_the_search_halves_and_then_expects_the_average_distance():
    *_, sizes = search_through([range(40)], lambda it: {7, 8} & {*it} and ValueError())
    assert sizes == [40, 20, 10, 5, 2, 1, 8, 4, 2, 1, 4, 6, 11, 10]


def test_the_search_begins_with_the_distance_of_the_last_transaction():
    *_, sizes = search_through([range(40)], lambda it: 13 in it and ValueError(), distance=4)
    assert sizes == [4, 4, 8, 4, 2, 1, 1, 14, 12]


def test_a_decode_error_leads_straight_to_its_record():
    error = error_in(B, errors.DecodeError, 7)
    *_, sizes = search_through([range(10), range(100, 110)], lambda it: 107 in it and error)
    assert sizes == [20, 17, 1, 2]
    named = {n: error_in(A, errors.DecodeError, n) for n in (9, 14)}
    *_, sizes = search_through([range(20)], lambda it: next(filter(None, map(named.get, it)), None))
    assert sizes == [20, 9, 1, 10, 4, 1, 5]


@pytest.mark.parametrize("fails_in_loop", [True, False])
def test_the_record_in_hand_is_tried_first_until_that_is_wrong(monkeypatch, fails_in_loop):
    def error_of(numbers):
        try:
            for n in numbers:
                record = SimpleNamespace(topic="t", partition=0, offset=n)
                assert not fails_in_loop or record.offset not in (9, 12)
            assert not {9, 12} & {*numbers}
        except AssertionError as error:
            return error

    monkeypatch.setattr("krc.sql._search.Record", SimpleNamespace)
    _, bad, sizes = search_through([range(20)], error_of)
    expected = [20, 9, 1, 10, 2, 1] if fails_in_loop else [20, 19, 9, 5, 2, 1]
    assert bad == [9, 12] and sizes[:6] == expected


# ---- Undoing a call


def test_each_further_call_costs_one_round_trip():
    server = Server(can_check_label=True)
    server.takes_label, calls = True, Calls(server.database)
    server.before_handler = lambda: server.execute("call")
    server.undo_handler = lambda: server.execute("undo")
    for error in None, ValueError(), None:
        assert calls.call(raising(error) if error else id, bool) is error
    assert server.words() == "SAVEPOINT call RELEASE call undo ROLLBACK call"


@pytest.mark.parametrize(
    ("error", "facts", "schema", "outcome"),
    [
        (ValueError(), {"has_committed": False}, [], None),
        (ValueError(), {"has_committed": True}, [], errors.StateError),
        (ValueError(), {"is_lost": True}, [], Doubt),
        (ValueError(), {"has_committed": False, "seen_errors": [state(DEADLOCK)]}, [], Doubt),
        (sqlite3.IntegrityError(), {"family": "sqlite"}, [(1,)], None),
        (sqlite3.IntegrityError(), {"family": "sqlite"}, [], errors.StateError),
        (sqlite3.IntegrityError(), {}, [(1,)], errors.StateError),
        (ValueError(), {"family": "sqlite"}, [(1,)], errors.StateError),
    ],
)
def test_the_search_begins_again_only_after_a_known_rollback(error, facts, schema, outcome):
    calls = Calls(Server(GONE | {"SELECT 1 FROM": schema}, **facts).database)
    with pytest.raises(outcome) if outcome else contextlib.nullcontext():
        calls.call(raising(error), bool)
    assert (calls.savepoint is Savepoint.LOST) == (outcome is None)


def test_a_stack_may_refuse_to_undo():
    (server := Server()).undo_handler = raising(errors.StateError("not with me"))
    with pytest.raises(errors.StateError, match="not with me"):
        Calls(server.database).call(raising(ValueError()), bool)


def test_postgresql_checks_deferred_constraints_under_a_savepoint():
    deferred_check((server := Server()).database, ValueError())()
    assert server.words() == "SAVEPOINT SET ROLLBACK"


@pytest.mark.parametrize("fails_in", ["handler", "UPDATE"])
def test_no_statement_follows_while_tasks_of_the_handler_go_on(fails_in):
    server, answers = Server({"UPDATE": DEADLOCK}), [True, False]
    server.database._wait_for_tasks = answers.pop
    with pytest.raises(Doubt):
        server.save(raising(state(DEADLOCK)) if fails_in == "handler" else None)
    assert server.words().split()[2:] == ["shutdown", "discard"]


# ---- The loop


class Sorting(Stage):
    """Partition A has a record for each letter: good, bad, or a tombstone that passes or fails."""

    def __init__(self, monkeypatch):
        def record_of(batch, index, plain=Batch.__getitem__):
            record = plain(batch, index)
            record.value = None if self.letters[record.offset] in "tT" else b""
            return record

        super().__init__(monkeypatch)
        monkeypatch.setattr(Batch, "__getitem__", record_of)
        self.db.executescript("""PRAGMA foreign_keys = OFF; CREATE TABLE aside (o);
            CREATE TABLE tree (id PRIMARY KEY, up REFERENCES tree DEFERRABLE INITIALLY DEFERRED);
            INSERT INTO tree VALUES (1, 'an old orphan'); PRAGMA foreign_keys = ON""")
        self.set_rows({A: 0, B: 0})
        self.letters, self.ends, self.counted, self.commits = "", {A: 0, B: 0}, [], []
        self.stats = SimpleNamespace(count_commit=self.commits.append, set_saved=lambda *_: None)
        self.stats.count_bad_record = lambda: self.counted.append(1)

    def add(self, letters):
        self.letters += letters
        self.ends[A] = len(self.letters)
        return self

    def orphan(self):
        self.db.execute("INSERT INTO tree VALUES (NULL, 'nobody')")

    def fail(self, offset):
        raise ValueError(offset)

    def handler(self, db, batches):
        bad = [offset for (offset,) in batches if self.letters[offset] in "bT"]
        super().handler(db, batches)
        for offset in bad:
            self.fail(offset)

    def on_bad(self, db, record, error):
        db.execute("INSERT INTO aside VALUES (?)", [record.offset])
        self.error = error
        self.moment("on_bad")

    def aside(self):
        return [offset for (offset,) in self.query("SELECT * FROM aside")]

    def sort(self, *steps, **settings):
        return self.open(stats=self.stats).run(*steps, **{"on_bad": self.on_bad} | settings)

    def is_complete(self):
        bad = [offset for offset, letter in enumerate(self.letters) if letter in "bT"]
        good = [offset for offset in range(len(self.letters)) if offset not in bad]
        return (self.aside(), self.saved().get(A, []), self.rows()) == (bad, good, self.ends)


@pytest.fixture
def stage(monkeypatch):
    with contextlib.closing((made := Sorting(monkeypatch)).db):
        yield made


def test_good_records_and_tombstones_cost_no_further_statement(stage):
    plain, stage.moments = stage.add("ttggg").sort(on_bad=None, records=2).moments, []
    stage.set_rows({A: 0})
    stage.offsets.clear()
    assert stage.sort(records=2).moments == plain


def test_only_the_transaction_after_bad_records_begins_with_a_part(stage):
    assert stage.add("bgggggbg" + "g" * 16).sort(records=8).is_complete()
    assert stage.sizes[-3:] == [4, 4, 8]


@pytest.mark.parametrize("moment", ["ROLLBACK", "on_bad", "UPDATE", "COMMIT", "response"])
def test_a_record_is_set_aside_and_counted_once_through_a_cut(stage, caplog, moment):
    stage.add("gbg").at(moment, stage.cut)
    assert stage.sort().is_complete() and stage.counted == [1]
    assert caplog.text.count("t-0: the record at offset 1 is set aside: ValueError: 1") == 1


def test_nothing_is_counted_for_a_partition_that_another_member_takes(stage):
    stage.add("gb").at("COMMIT", lambda: (stage.announce("REVOKED", A), deadlock()))
    assert not stage.sort().counted


@pytest.mark.parametrize("moment", ["on_bad", "handler"])
def test_other_errors_end_the_run(stage, caplog, moment):
    error = sqlite3.DataError() if moment == "on_bad" else errors.SchemaError("edition 2023")
    stage.add("gb").at(moment, error)
    with pytest.raises(type(error)):
        stage.sort()
    assert not stage.saved() and not stage.aside() and not stage.counted
    assert ("may be sound" in str(error)) == bool(caplog.text) == (moment == "handler")


def test_a_run_may_begin_while_the_last_failure_is_handled(stage):
    try:
        raise errors.StoreError
    except errors.StoreError:
        assert stage.add("gb").sort().is_complete()


def test_a_deferred_constraint_is_blamed_on_its_record_but_not_on_on_bad(stage):
    stage.add("gbg").fail = lambda _: stage.orphan()
    stage.at("on_bad", stage.orphan)
    with pytest.raises(sqlite3.IntegrityError):
        stage.sort()
    assert stage.sort().is_complete() and isinstance(stage.error, sqlite3.IntegrityError)


@pytest.mark.parametrize("failures", [[sqlite3.IntegrityError] * 2, [sqlite3.DatabaseError]])
def test_a_commit_that_no_record_explains_ends_the_run(stage, failures):
    stage.add("g").at("COMMIT", *(kind() for kind in failures))
    with pytest.raises(errors.StoreError, match="cannot commit"):
        stage.sort()


def test_a_handler_that_commits_is_not_called_again(stage):
    stage.add("gb").at("handler", stage.db.commit)
    with pytest.raises(errors.StateError, match=ENDED):
        stage.sort()
    assert stage.sizes == [2]


def test_a_task_that_goes_on_costs_the_connection_but_no_record(stage, monkeypatch):
    async def handler(db, batches):
        tasks.append(asyncio.create_task(asyncio.Event().wait()))
        stage.handler(db, batches)

    async def on_bad(*given):
        stage.on_bad(*given)

    tasks = []
    monkeypatch.setattr("krc.sql._bridge.TASKS_SECONDS", 0)
    asyncio.run(stage.add("gb").open().service.run_async(handler, on_bad=on_bad))
    assert stage.is_complete() and stage.count("discard") == 2


# ---- The limit


@pytest.mark.parametrize("records", [1, 2, 500])
@pytest.mark.parametrize("letters", ["bbgbbgbb", "gbTTTtbg", "bb", "b" + "tg" * 3 + "bb"])
def test_fewer_bad_records_in_a_row_pass(stage, letters, records):
    assert stage.add(letters).sort(records=records, max_bad_in_a_row=3).is_complete()
    assert len(stage.counted) == len(stage.aside()) and all(stage.commits) and stage.now < 1


def test_the_limit_spans_transactions_and_tombstones(stage, caplog):
    with pytest.raises(ValueError, match="5"):
        stage.add("gbbttbg").sort(records=1, max_bad_in_a_row=3)
    assert stage.aside() == [1, 2] and stage.rows()[A] == 5 and "=None lifts" in caplog.text
    assert "aside: t-0 at offset 5. Already set aside: t-0 at offsets 1 to 2." in caplog.text


@pytest.mark.parametrize("records", [1, 3, 500])
def test_restarts_do_not_drain_a_backlog(stage, caplog, records):
    stage.add("t" + "b" * 21)
    for _ in range(2):
        with pytest.raises(ValueError, match="20"):
            stage.sort(records=records)
    assert not stage.aside() and max(stage.sizes) < 2 * records
    assert "t-0 at offsets 1 to 20. Already set aside: none" in caplog.text


@pytest.mark.parametrize(("letters", "tries"), [("bttttttg", 4), ("bg" + "t" * 9, 2)])
def test_a_postponed_transaction_doubles_until_it_has_a_good_record(stage, letters, tries):
    assert stage.add(letters).sort(records=1).is_complete() and stage.count("on_bad") == tries
    assert len(stage.commits) == stage.count("COMMIT")


@pytest.mark.parametrize("letters", ["gbgg", "tgbb" + "g" * 4])
def test_nothing_is_postponed_with_or_after_a_good_record(stage, letters):
    assert stage.add(letters).sort(records=2).count("on_bad") == letters.count("b")


@pytest.mark.parametrize("why", ["the end", "a revocation"])
def test_the_lag_of_a_partition_that_will_not_be_read_is_no_backlog(stage, why):
    stage.add("b").leaderless.add(B)
    stage.at("on_bad", None if why == "the end" else lambda: stage.reader.at.pop(B))
    assert stage.sort(*[None] * (why != "the end")).count("on_bad") == 1


def test_a_postponed_transaction_has_not_failed(stage):
    stage.add("bg").at("poll", None, None, errors.RefusedError())
    with pytest.raises(errors.RefusedError):
        stage.sort()
    assert stage.count("on_bad") == 1 and not stage.commits and not stage.aside()


def test_a_postponed_transaction_has_a_largest_size(stage, monkeypatch):
    monkeypatch.setattr("krc.sql._bad_records.POSTPONED_RECORDS_MAX", 2)
    assert stage.add("btttt").sort(records=1).is_complete() and stage.count("on_bad") == 2


@pytest.mark.parametrize("has_leader", [False, True])
def test_a_first_bad_record_waits_only_for_a_backlog_and_not_for_ever(stage, has_leader):
    def check():
        assert bool(stage.aside()) == has_leader
        stage.now = 5

    stage.leaderless = set() if has_leader else {B}
    assert stage.add("b").sort(check).is_complete()


@pytest.mark.parametrize("count", [21, 22])
def test_none_lifts_the_limit_and_warnings_have_a_limit_of_their_own(stage, caplog, count):
    stage.add("b" * count).sort(lambda: stage.add("b").later(60), max_bad_in_a_row=None)
    assert stage.is_complete() and len(stage.counted) == count + 1
    assert [it[:4] for it in caplog.messages] == ["t-0:"] * 20 + ["more", "t-0:"]


def test_wrong_arguments(stage):
    with pytest.raises(TypeError, match="on_bad"):
        stage.sort(on_bad="table")
    for limit, kind in ("1", TypeError), (0, errors.InvalidError):
        with pytest.raises(kind, match="max_bad_in_a_row"):
            stage.sort(max_bad_in_a_row=limit)
    assert stage.add("g").sort(max_bad_in_a_row=1).is_complete()
