"""One suite of faults for every stack, in a group on a real broker.  `pytest -v` shows the table.

The faults come from outside, so a member may be any program: COMMAND... URL TOPIC PROPERTY=VALUE...
Its handler inserts each record's partition and offset into `saved`, and then adds the number of
records to `n` in the rows 1, 2 and 3 of `counters`, with one UPDATE each.  It exits with 0 after
SIGTERM, and with another status if its handler fails for good.

For the members in Python, every seventh record is bad, and goes into `aside`.  The handler and the
database reject these in turn.  A record that violates a foreign key waits, in both languages.
"""

import contextlib
import signal
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from databases import Sqlite
from logs import BUILD
from processes import PATIENCE, start, wait_until
from relay import Relay
from stacks import url_of

IN_PYTHON = {
    "postgresql": [
        *("psycopg", "psycopg2", "psycopg2 in Connection", "psycopg in Session"),
        *("psycopg in Django", "async psycopg", "asyncpg", "asyncpg in AsyncSession"),
    ],
    "pgbouncer": ["psycopg", "psycopg in AsyncSession"],
    "mariadb": ["pymysql", "MySQLdb in Session", "aiomysql in AsyncSession"],
    "mysql8": ["MySQLdb", "pymysql in Session", "MySQLdb in Django"],
    "sqlite": ["sqlite3", "sqlite3 in Session", "sqlite3 in Django", "aiosqlite in AsyncSession"],
}
COMMANDS = {
    (server, name): [sys.executable, "tests/sql/stacks.py", name]
    for server, names in IN_PYTHON.items()
    for name in names
}
for server in "postgresql", "pgbouncer", "sqlite":
    COMMANDS[server, "C"] = [BUILD / f"tests/sql/{'SQLITE' if server == 'sqlite' else 'POSTGRES'}"]
COMMANDS["postgresql", "batches in C"] = [*COMMANDS["postgresql", "C"], "--batches"]
FAULTS = "cuts_during_commit", "deadlock", "kills", "failing_handler", "frozen_member", "sigterm"
OF_POSTGRESQL = "race", "changed_column", "late_parent"  # sound records that it refuses at first
WITHOUT_SERVER = "kill_at_work", "failing_handler", "sigterm"  # SQLite has no socket, and one lock
PARTITIONS = 3

producing = threading.Lock()


class Trial:
    """One row of the table, with a database, a topic and a group of its own."""

    def __init__(self, name, command, server, broker, cleanup):
        self.name, self.command, self.broker, self.cleanup = name, command, broker, cleanup
        self.members, self.end, self.server = [], 0, server
        self.is_postgres = server.dialect == "postgresql"
        if server.dialect == "sqlite":
            self.server, self.where = cleanup.enter_context(Sqlite()), {}
            self.url = url_of(self.server)
        else:
            server.query(f"CREATE DATABASE {name}", autocommit=True)
            self.where = {"dbname" if self.is_postgres else "database": name}
            self.relay = cleanup.enter_context(Relay(server.address))
            self.url = url_of(server, name, self.relay.port)
        self.judges_connection = self.connect()
        self.has_bad_records = command[0] == sys.executable
        check = ", CHECK (part = 9 OR at % 14 <> 9)" * self.has_bad_records
        self.query(f"CREATE TABLE saved (part INTEGER, at BIGINT{check})")
        self.query("CREATE TABLE aside (part INTEGER, at BIGINT)")
        self.query("CREATE TABLE counters (id INTEGER PRIMARY KEY, n INTEGER)")
        self.query("INSERT INTO counters VALUES (1, 0), (2, 0), (3, 0)")
        with producing:
            broker.helper("create", name, PARTITIONS)
        self.start_member()

    def connect(self):
        direct = getattr(self.server, "postgres", self.server)
        return self.cleanup.enter_context(contextlib.closing(direct.connect(**self.where)))

    def query(self, statement):
        (cursor := self.judges_connection.cursor()).execute(statement)
        rows = list(cursor.fetchall()) if cursor.description else None
        self.judges_connection.commit()
        return rows

    def start_member(self):
        """As a static member, it replaces a dead one at once."""
        properties = f"""bootstrap.servers={self.broker.bootstrap} group.id={self.name}
            group.instance.id=m{len(self.members)} group.protocol=classic session.timeout.ms=6000
            heartbeat.interval.ms=1000 auto.offset.reset=earliest"""
        command = *self.command, self.url, self.name, *properties.split()
        with open(f"{self.broker.folder}/{self.name}.log", "a") as log:
            self.members.append(start(*command, stderr=log))
        self.cleanup.callback(self.members[-1].kill)

    def replace_member(self):
        status = self.members.pop().wait(PATIENCE)
        self.start_member()
        return status

    def produce(self, count=7):
        with producing:
            for partition in range(PARTITIONS):
                self.broker.helper("send", self.name, partition, self.end, count, 8)
        self.end += count

    def judge(self):
        def has_caught_up():
            assert [member.poll() for member in self.members] == [None] * len(self.members)
            rows = "SELECT next_offset FROM krc_checkpoints"
            has_tables = self.query("SELECT * FROM saved LIMIT 1")
            return has_tables and self.query(rows) == [(self.end,)] * PARTITIONS

        wait_until("the rows at the end", has_caught_up, 2 * PATIENCE)
        expected = [(part, at) for part in range(PARTITIONS) for at in range(self.end)]
        bad = [row for row in expected if self.has_bad_records and row[1] % 7 == 2]
        expected = sorted(set(expected) - set(bad))
        assert sorted(self.query("SELECT * FROM saved")) == expected
        assert sorted(self.query("SELECT * FROM aside")) == bad
        assert self.query("SELECT n FROM counters") == [(len(expected),)] * 3

    def at_the_next_commit(self, delivers, number=None):
        def trap(deliver):
            if delivers:
                deliver()
            if number:
                self.members[0].send_signal(number)
            has_struck.set()
            return number == signal.SIGSTOP

        has_struck = threading.Event()
        self.relay.traps.append(trap)
        self.produce()
        assert has_struck.wait(PATIENCE)

    def await_blocked(self, count):
        waiting = (
            f"pg_stat_activity WHERE datname = '{self.name}' AND wait_event_type = 'Lock'"
            if self.is_postgres
            else f"information_schema.processlist WHERE db = '{self.name}' AND "
            "info REGEXP '^UPDATE counters .*(id = 2|n = 0)'"
        )
        wait_until("a lock", lambda: self.query(f"SELECT count(*) FROM {waiting}") == [(count,)])

    # ---- The faults

    def cuts_during_commit(self):
        for delivers in False, True:
            self.at_the_next_commit(delivers)
            self.judge()

    def kills(self):
        for delivers in False, True:
            self.at_the_next_commit(delivers, signal.SIGKILL)
            assert self.replace_member() == -signal.SIGKILL
            self.judge()

    def kill_at_work(self):
        self.produce(300)
        self.members[0].kill()
        assert self.replace_member() == -signal.SIGKILL
        self.judge()

    def deadlock(self):
        """The gate holds the member at row 2 until the rival, who has row 3, waits for row 1."""
        gate, rival = self.connect(), self.connect()
        spare_the_rival = "SET deadlock_timeout = '1h'"
        if not self.is_postgres:  # InnoDB rolls the smaller transaction back
            spare_the_rival = f"INSERT INTO saved VALUES {', '.join(['(9, 9)'] * 200)}"
        rival.cursor().execute(spare_the_rival)
        rival.cursor().execute("UPDATE counters SET n = 0 WHERE id = 3")
        gate.cursor().execute("UPDATE counters SET n = 0 WHERE id = 2")
        self.produce()
        self.await_blocked(1)
        with ThreadPoolExecutor(1) as pool, contextlib.ExitStack() as opening:
            opening.callback(gate.rollback)
            update = pool.submit(rival.cursor().execute, "UPDATE counters SET n = 0 WHERE id = 1")
            self.await_blocked(2)
        update.result()
        rival.rollback()
        self.judge()

    def failing_handler(self):
        before = self.query("SELECT count(*) FROM saved")
        self.query("ALTER TABLE counters RENAME TO hidden")
        self.produce()
        assert self.members[0].wait(PATIENCE) > 0
        assert self.query("SELECT count(*) FROM saved") == before
        self.query("ALTER TABLE hidden RENAME TO counters")
        self.replace_member()
        self.judge()

    def race(self):
        """The member looks for a customer, and inserts it just before a rival commits the same."""
        self.query("""CREATE TABLE customers (id integer PRIMARY KEY);
            CREATE FUNCTION meet() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
                INSERT INTO customers SELECT 1 WHERE NOT EXISTS (SELECT FROM customers);
                RETURN NEW; END $$;
            CREATE TRIGGER meet BEFORE INSERT ON saved FOR EACH ROW EXECUTE FUNCTION meet()""")
        (rival := self.connect()).cursor().execute("INSERT INTO customers VALUES (1)")
        with producing:
            self.broker.helper("send", self.name, 0, self.end, 1, 8)
        self.await_blocked(1)
        rival.commit()
        with producing:
            for partition in range(1, PARTITIONS):
                self.broker.helper("send", self.name, partition, self.end, 1, 8)
        self.end += 1
        self.produce(6)
        self.judge()

    def changed_column(self):
        for kind in "smallint", "bigint":
            self.query(f"ALTER TABLE saved ALTER at TYPE {kind}")
            self.produce()
            self.judge()

    def late_parent(self):
        late, count = self.end + 4, "SELECT count(*) FROM saved"
        self.query(f"""CREATE TABLE parents (at bigint PRIMARY KEY);
            INSERT INTO parents SELECT generate_series(0, {late - 1});
            ALTER TABLE saved ADD FOREIGN KEY (at) REFERENCES parents""")
        before = self.query(count)
        self.produce()
        wait_until("the records before the orphan", lambda: self.query(count) > before)
        self.query(f"INSERT INTO parents SELECT generate_series({late}, 999)")
        self.judge()

    def frozen_member(self):
        """It holds the locks of krc's rows, until the server ends its session."""
        self.at_the_next_commit(False, signal.SIGSTOP)
        self.start_member()
        self.judge()
        self.members[0].send_signal(signal.SIGCONT)
        self.produce()
        self.judge()
        self.members.pop().terminate()  # the member that has woken must do the rest
        self.produce()
        self.judge()

    def sigterm(self):
        self.members[0].terminate()
        assert self.members[0].wait(PATIENCE) == 0


def go_through(faults, passed, *arguments):
    with contextlib.ExitStack() as cleanup:
        trial = Trial(*arguments, cleanup)
        trial.produce()
        trial.judge()
        for fault in faults:
            getattr(trial, fault)()
            passed.append(fault)


@pytest.fixture(scope="module")
def trials(request, servers, broker):
    """The selected rows mostly wait, so they run side by side."""
    chosen, started = {}, {}
    for item in request.session.items:
        if item.module is request.module:
            server, stack, fault = (item.callspec.params[it] for it in ("server", "stack", "fault"))
            chosen.setdefault((server, stack), []).append(fault)
    with ThreadPoolExecutor(8) as pool:
        for number, (row, faults) in enumerate(chosen.items()):
            server, passed = servers.get(row[0]) or request.getfixturevalue(row[0]), []
            arguments = f"trial{number}", COMMANDS[row], server, broker
            (log := Path(broker.folder, f"trial{number}.log")).touch()
            started[row] = passed, log, pool.submit(go_through, faults, passed, *arguments)
        yield started


def faults_of(server, stack):
    if server == "sqlite":
        return WITHOUT_SERVER
    return OF_POSTGRESQL * (server == "postgresql" and stack != "batches in C") + FAULTS


@pytest.mark.parametrize(
    ("server", "stack", "fault"), [(*row, it) for row in COMMANDS for it in faults_of(*row)]
)
def test_each_record_is_saved_once(trials, server, stack, fault):
    passed, log, outcome = trials[server, stack]
    error = outcome.exception()
    if fault not in passed:
        raise AssertionError(f"this row has passed only {passed}:\n{log.read_text()}") from error
