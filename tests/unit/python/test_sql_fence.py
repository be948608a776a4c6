"""A transaction of krc.sql commits only if each of its rows is as the member has seen it."""

import contextlib
import sqlite3

import pytest

from krc import Checkpoint, errors
from krc.sql._database import Database
from krc.sql._failures import Cause, Doubt, Overtaken
from krc.sql._tables import Loss, Row, Tables
from krc.sql._watchdog import Watchdog
from krc.sql.stacks import open_stack

PLACES = [("t", 0), ("t", 1)]
NEXT = Checkpoint(5, "text")


class Member:
    def __init__(self, db):
        self.db = db
        self.query("CREATE TABLE saved (value UNIQUE)")
        self.tables = Tables(Database(open_stack(lambda: db), Watchdog(bool)), "g")
        self.tables.prepare()
        self.seen = self.tables.insert(dict.fromkeys(PLACES, Checkpoint(0)))

    def query(self, statement):
        with self.db:
            return self.db.execute(statement).fetchall()

    def work(self):
        self.db.execute("INSERT INTO saved VALUES (1)")

    def save(self, places=PLACES, work=None, **options):
        moves = {place: (self.seen[place], NEXT) for place in places}
        losses = [Loss("t", 0, 2, None, "truncated", "")]
        return self.tables.save(work or self.work, moves, losses, **options)

    def counts(self):
        return [len(self.query(f"SELECT * FROM {name}")) for name in ("saved", "krc_losses")]


@pytest.fixture
def member():
    with contextlib.closing(sqlite3.connect(":memory:")) as db:
        yield Member(db)


@pytest.mark.parametrize("places", [PLACES, PLACES[:1]])
def test_results_losses_and_rows_commit_together(member, places):
    token = member.save(places)
    assert member.tables.read() == member.seen | dict.fromkeys(places, Row(NEXT, token))
    assert token != member.seen["t", 0].token and member.counts() == [1, 1]
    assert member.query("SELECT from_offset, to_offset FROM krc_losses") == [(2, None)]


def test_after_a_conflict_the_write_lock_comes_before_the_handler(member):
    def fail():
        was_locked.append(statements[-1].startswith("UPDATE"))
        raise Doubt("the database is locked", Cause.CONFLICT)

    statements, was_locked = [], []
    member.db.set_trace_callback(statements.append)
    for _ in range(2):
        with pytest.raises(Doubt):
            member.save(work=fail)
    assert was_locked == [False, True]


@pytest.mark.parametrize("places", [PLACES, PLACES[:1]])
@pytest.mark.parametrize("change", ["next_offset = 1", "token = 'other'", "group_id = 'other'"])
def test_one_changed_row_undoes_all(member, places, change):
    member.query(f"UPDATE krc_checkpoints SET {change} WHERE partition_id = 0")
    before = member.tables.read()
    with pytest.raises(Overtaken):
        member.save(places)
    assert member.tables.read() == before and member.counts() == [0, 0]


@pytest.mark.parametrize("places", [PLACES, PLACES[:1]])
@pytest.mark.parametrize("key", [("other", "t", 0), ("g", "other", 0), ("g", "t", 2)])
def test_a_row_with_the_same_offset_and_token_stays(member, places, key):
    twin = *key, 0, "", member.seen["t", 0].token, 1
    member.query(f"INSERT INTO krc_checkpoints VALUES {twin}")
    member.save(places, new_name="copy")
    assert twin in member.query("SELECT * FROM krc_checkpoints")


def test_each_write_has_a_new_token_that_fits_its_column(member):
    tokens = {member.tables.save(None, {}, []) for _ in range(3)}
    assert [*map(len, tokens)] == [32] * 3


def test_only_a_changed_row_excuses_a_unique_key(member):
    def refuse():
        try:
            member.work()
        except sqlite3.IntegrityError as error:
            raise errors.StateError("the handler has committed") from error

    member.query("INSERT INTO saved VALUES (1)")
    with pytest.raises(sqlite3.IntegrityError):
        member.save()
    member.query("UPDATE krc_checkpoints SET token = ''")
    for work, raised in (None, Overtaken), (refuse, errors.StateError), ([].pop, IndexError):
        with pytest.raises(raised):
            member.save(work=work)


def test_a_second_member_cannot_insert_the_rows_again(member):
    with pytest.raises(Doubt):
        member.tables.insert({("t", 1): NEXT, ("t", 2): NEXT})
    assert member.tables.read() == member.seen


def test_a_takeover_renames_the_rows(member):
    moves = {place: (row, NEXT) for place, row in member.seen.items()}
    member.tables.save(None, moves, [], token="given", new_name="copy")
    assert member.tables.read() == {("copy", number): Row(NEXT, "given") for number in (0, 1)}


@pytest.mark.parametrize("change", ["format_version = 2", "next_offset = -1", "next_offset = 'x'"])
def test_an_unusable_row_is_refused(member, change):
    member.query(f"UPDATE krc_checkpoints SET {change}")
    with pytest.raises(errors.Error, match="the row of t-0"):
        member.tables.read()
