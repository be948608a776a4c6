"""What krc.sql concludes from each answer of a server.  tests/sql/ asks the real ones."""

import asyncio
import contextlib
import sqlite3

import pytest

from krc import Checkpoint, errors
from krc.sql import TryLater
from krc.sql._database import Action, Database
from krc.sql._dialects import IF_LABELLED, MARIADB, MYSQL, SET_LABEL, TABLES
from krc.sql._failures import Cause, Doubt, cause_of, driver_errors
from krc.sql._handler import Probation, call_handler
from krc.sql._registry import RegistryGuard
from krc.sql._tables import Loss, Row, Tables
from krc.sql._watchdog import Watchdog
from krc.sql.stacks.base import Result, Stack

ENDED = "has ended inside the handler"


def of_driver(module, *arguments, name="Error", **fields):
    return type(name, (Exception,), {"__module__": module, **fields})(*arguments)


def state(code):
    return of_driver("psycopg", code, sqlstate=code)


DEADLOCK, STANDBY, ABORTED, NO_SAVEPOINT = "40P01", "25006", "25P02", "3B001"


def raising(error):
    def work(*_):
        raise error

    return work


class Server(Stack):
    """`answers` has rows, a SQLSTATE or a function for the statements that begin with each key."""

    def __init__(self, answers=None, family="postgresql", **facts):
        super().__init__(None)
        self.family, self.answers, self.sent = family, answers or {}, []
        vars(self).update({name: lambda fact=fact: fact for name, fact in facts.items()})
        self.database = Database(self, Watchdog(bool))
        self.database.tables = {name: name for name in TABLES}
        self.tables = Tables(self.database, "g")

    def execute(self, statement, values=()):
        self.sent.append(statement)
        answer = next((it for key, it in self.answers.items() if statement.startswith(key)), [])
        if isinstance(answer, str):
            raise state(answer)
        return answer(statement) if callable(answer) else Result(answer, 1)

    def prepare(self):
        self.execute("prepare")

    def begin(self):
        self.execute("begin")

    def commit(self):
        self.execute("commit")

    def rollback(self):
        self.execute("rollback")

    def close(self, is_reusable):
        self.execute("close" if is_reusable else "discard")

    def fileno(self):
        self.sent.append("shutdown")
        raise OSError("it has no socket")

    def is_lost(self):
        return False

    def save(self, work=lambda db: None):
        moves = {("t", 0): (Row(Checkpoint(0), "token"), Checkpoint(1))}
        self.tables.save(work and (lambda: call_handler(self.database, work)), moves, [])

    def words(self):
        """Returns the first words of the statements since the last call."""
        sent, self.sent = self.sent, []
        return " ".join(statement.split()[0] for statement in sent)


# ---- A handler that fails

GONE = {"ROLLBACK TO": NO_SAVEPOINT}
IN_ANOTHER = GONE | {"SELECT 1": ABORTED}  # the handler has gone on in another transaction


@pytest.mark.parametrize(
    ("error", "answers", "facts", "is_retried", "logged"),
    [
        (ValueError(), {}, {}, False, None),
        (ValueError(), GONE, {}, False, ENDED),
        (ValueError(), GONE, {"family": "mysql"}, False, ENDED),
        (ValueError(), GONE, {"is_lost": True}, False, None),
        (state("26000"), {}, {}, False, "behind a pooler"),
        (state(DEADLOCK), {"SELECT 1": ABORTED}, {}, True, None),
        (state(DEADLOCK), IN_ANOTHER, {}, False, ENDED),
        (state(DEADLOCK), GONE, {}, True, "leave the rollback to krc"),
        (state(DEADLOCK), GONE, {"has_committed": False}, True, None),
        (state(DEADLOCK), {}, {"has_committed": True}, False, ENDED),
        (state(STANDBY), GONE, {}, True, None),
        (of_driver("pymysql", 1213), GONE, {"family": "mysql"}, True, None),
        (errors.RegistryDownError(), {}, {}, True, None),
        (errors.RegistryDownError(), GONE, {}, False, ENDED),
    ],
)
def test_no_retry_follows_a_commit(caplog, error, answers, facts, is_retried, logged):
    server = Server(answers, **facts)
    with pytest.raises(Doubt if is_retried else type(error)):
        server.save(raising(error))
    assert server.sent[-1] == "rollback" and "commit" not in server.sent
    assert [logged in message for message in caplog.messages] == [True] * bool(logged)


def test_a_failure_of_the_database_outranks_one_of_the_registry():
    with pytest.raises(Doubt) as raised:
        Server(seen_errors=[state(STANDBY)]).save(raising(errors.RegistryDownError()))
    assert raised.value.cause is Cause.CONNECTION


def test_the_registry_fails_neither_a_later_handler_nor_ctrl_c():
    (guard := RegistryGuard()).take_failure(errors.RegistryDownError())
    with guard:
        pass
    with pytest.raises(KeyboardInterrupt), guard:
        guard.take_failure(errors.RegistryDownError())
        raise KeyboardInterrupt


# ---- A handler that returns


@pytest.mark.parametrize(
    ("answers", "facts", "raised", "words"),
    [
        ({}, {"has_committed": True}, errors.StateError, ENDED),
        (GONE | {"RELEASE": NO_SAVEPOINT}, {}, errors.StateError, ENDED),
        ({"RELEASE": ABORTED}, {}, errors.StateError, "has ignored a database error"),
        ({}, {"seen_errors": [state(DEADLOCK)]}, Doubt, DEADLOCK),
        (IN_ANOTHER, {"seen_errors": [state(DEADLOCK)]}, errors.StateError, ENDED),
    ],
)
def test_no_row_moves_without_the_work_of_the_handler(answers, facts, raised, words):
    with pytest.raises(raised, match=words):
        (server := Server(answers, **facts)).save()
    assert "UPDATE" not in server.words()


def test_a_framework_flushes_and_a_handler_may_catch_errors_and_return_a_value():
    server = Server(seen_errors=[state("23505")])
    server.after_handler = lambda: server.execute("flush")
    server.save(lambda db: 1)
    assert SET_LABEL not in server.sent[1]
    assert server.words() == "begin SAVEPOINT flush RELEASE UPDATE commit"


def test_a_handler_that_has_not_run_is_refused():
    async def both():
        yield

    coroutine = asyncio.sleep(0)
    for result, cure in (coroutine, "run_async"), ((x for x in ()), "yield"), (both(), "yield"):
        with pytest.raises(TypeError, match=cure):
            Server().save(lambda db, result=result: result)
    assert coroutine.cr_frame is None


@pytest.mark.parametrize("result", [TryLater(), TryLater])
def test_a_returned_try_later_commits_nothing(result):
    with pytest.raises(errors.StateError, match="use `raise`"):
        (server := Server()).save(lambda db: result)
    assert "commit" not in server.words()


def test_a_label_saves_a_round_trip_but_the_savepoint_decides():
    server = Server(can_check_label=True)
    server.takes_label = True
    server.save()
    assert SET_LABEL in server.sent[1] and server.words() == "begin SAVEPOINT UPDATE commit"
    server.answers["UPDATE"] = lambda statement: Result((), IF_LABELLED not in statement)
    server.save(None)
    assert server.words() == "begin UPDATE commit"
    server.save()
    assert server.words() == "begin SAVEPOINT UPDATE RELEASE UPDATE commit"
    server.answers |= GONE | {"RELEASE": NO_SAVEPOINT}
    with pytest.raises(errors.StateError, match=ENDED):
        server.save()
    assert server.words() == "begin SAVEPOINT UPDATE RELEASE ROLLBACK rollback"


@pytest.mark.parametrize(
    ("writes", "questions", "warnings"),
    [("00010", 3, 1), ("001001000", 9, 1), ("00100", 5, 0), ("1" * 20 + "000", 20, 0)],
)
def test_the_probation_of_a_handler(caplog, writes, questions, warnings):
    server, probation = Server(), Probation(is_first_run=True)
    for count in writes:
        server.answers["SELECT count"] = [(count,)]
        probation.call(server.database, lambda db: None)
    assert (server.words().count("SELECT"), len(caplog.records)) == (questions, warnings)


# ---- krc's own statements


@pytest.mark.parametrize("statement", ["begin", "SAVEPOINT", "UPDATE", "commit"])
def test_a_failed_statement_is_never_passed_over(statement):
    with pytest.raises(errors.StoreError, match="XX000; no record is lost or saved twice$"):
        (server := Server({statement: "XX000"})).save()
    assert server.words().endswith(f"{statement} rollback")
    with pytest.raises(Doubt):
        Server({statement: raising(ValueError())}, is_lost=True).save()


@pytest.mark.parametrize(("code", "cure"), [("42501", "grant it"), ("42P01", "restore the table")])
def test_an_error_names_its_cure(code, cure):
    with pytest.raises(errors.StoreError, match=cure):
        Server({"": code}).database.execute(Action("ask", "grant it"), "SELECT")


@pytest.mark.parametrize(
    ("code", "is_lost", "is_cut"),
    [(STANDBY, False, True), (STANDBY, True, False), (DEADLOCK, False, False)],
)
def test_no_rollback_waits_for_a_server_that_has_failed(code, is_lost, is_cut):
    server = Server({"UPDATE": code}, is_lost=is_lost)
    for _ in range(2):
        with pytest.raises(Doubt):
            server.save(None)
        assert server.words() == f"begin UPDATE {'shutdown ' * is_cut}rollback"


def test_nothing_follows_a_failed_rollback():
    with pytest.raises(ValueError):
        (server := Server({"rollback": "XX000"})).save(raising(ValueError()))
    with pytest.raises(Doubt):
        server.save()
    server.database.close(is_reusable=True)
    assert server.words().endswith("rollback discard")


def test_the_idle_time_is_limited_only_while_rows_are_locked():
    server = Server(family="mysql")
    server.tables.insert({("t", 0): Checkpoint(0)})
    assert server.words() == "begin SET UPDATE INSERT commit SET"
    server.tables.read()
    assert server.words() == "begin SELECT rollback"
    with pytest.raises(ValueError), server.database.transaction():
        server.database.before_update()
        server.database.before_update()
        raise ValueError
    assert server.words() == "begin SET rollback SET"


def test_an_open_end_is_no_null_in_json_which_early_versions_of_mysql_8_refuse():
    server, sent = Server(family="mysql"), []
    server.execute = lambda _, values=(): sent.extend(values) or Result((), 0)
    server.tables.save(None, {}, [Loss("t", 0, 2, None, "truncated", "")])
    assert '[["t", 0, 2, -1, "truncated", ""]]' in sent


# ---- Tables


def mysql(*listings, version="8.0.30"):
    """Each listing has the tables that the next look finds."""
    left = list(listings)
    answers = {"SELECT V": [(version.encode(),)], "SELECT table_": lambda _: Result(left.pop(0), 0)}
    server = Server(answers, "mysql")
    server.database.tables = {}
    server.tables.prepare()
    return server


SOUND = [(name, f"db.{name}", 1, 1) for name in TABLES]


def test_only_missing_tables_are_created():
    server, look = mysql(SOUND, version="10.11-MariaDB"), "begin SELECT rollback"
    assert server.words() == f"prepare {look} {look} begin INSERT rollback"
    assert server.database.dialect is MARIADB
    server = mysql([], SOUND[:1])  # the other one is a view
    assert "begin CREATE CREATE commit" in server.words() and server.database.dialect is MYSQL
    assert [*server.database.tables.values()] == ["db.krc_checkpoints", "krc_losses"]


@pytest.mark.parametrize("flaw", [(0, 1), (1, 0)])
def test_krcs_tables_need_transactions_and_exact_names(flaw):
    with pytest.raises(errors.StoreError, match="ALTER TABLE krc_checkpoints"):
        mysql([("krc_checkpoints", "", *flaw)])


def test_a_change_that_no_rollback_undoes_is_refused():
    server = mysql([*SOUND, ("old", "", 0, 0)])
    server.answers["SHOW WARNINGS"] = warnings = [("Note", 1, "")]
    server.save()
    warnings.append(("Warning", 1196, ""))
    with pytest.raises(errors.StateError, match="InnoDB for old$"):
        server.save()


# ---- The errors of the drivers


def test_the_causes_of_errors():
    conflicts = 1020, 1205, 1213, 1317, 1969, 3024, 3101, 3572
    outages = 1047, 1053, 1290, 1792, 1836, 1927, 4031
    causes = {
        Cause.CONFLICT: [of_driver("MySQLdb", n) for n in conflicts],
        Cause.CONNECTION: [of_driver("pymysql", n) for n in outages],
        Cause.DENIED: [of_driver("pymysql", n) for n in (1044, 1142, 1143)],
        Cause.NO_TABLE: [of_driver("pymysql", 1146), of_driver("psycopg2", pgcode="42P01")],
        Cause.NO_COLUMN: [of_driver("pymysql", 1054), sqlite3.Error("no such column: x")],
        Cause.OTHER: [of_driver("pymysql"), sqlite3.Error()],
    }
    for cause, samples in causes.items():
        assert {*map(cause_of, samples)} == {cause}
    assert [str(Doubt(it)) for it in (OSError(), "one\ntwo")] == ["OSError", "one"]


def test_only_deadlocks_and_serialization_failures_are_collisions():
    collisions = state(DEADLOCK), state("40001"), of_driver("psycopg2", pgcode="40001")
    collisions += of_driver("asyncpg", sqlstate=DEADLOCK), of_driver("MySQLdb", 1213)
    collisions += (of_driver("pymysql", 3101),)
    others = state("55P03"), state("57014"), of_driver("pymysql", 1205), ValueError(1213), "text"
    assert all(Doubt(it).is_collision for it in (*collisions, of_driver("pymysql", 1020)))
    assert not any(Doubt(it).is_collision for it in others)


@pytest.mark.parametrize(("module", "causes"), [("asyncpg.pool", [Cause.CONNECTION]), ("app", [])])
def test_only_a_timeout_inside_the_driver_is_one_of_the_database(module, causes):
    with contextlib.suppress(TimeoutError):
        exec("raise error", {"__name__": module, "error": (error := TimeoutError())})
    assert [*map(cause_of, driver_errors(error))] == causes


def test_wrapped_errors_are_found_once_unless_they_are_suppressed():
    inner, other, outer = state(DEADLOCK), state(ABORTED), ValueError()
    outer.__context__ = inner
    group = BaseExceptionGroup("several", [inner])
    for wrapper in outer, group, of_driver("sqlalchemy", orig=inner):
        assert [*driver_errors(wrapper, other, other)] == [other, inner]
    outer.__suppress_context__ = True
    assert not [*driver_errors(outer, of_driver("app", exceptions=[inner]))]
