"""One set of tests for the fence of the saver and of krc.sql, with the members of test_faults.py.

A rival holds a member in its handler, and changes the member's row meanwhile.
"""

import contextlib
import itertools
import sys

import pytest
from logs import BUILD
from processes import PATIENCE, start, wait_until
from stacks import url_of

COMMANDS = {
    "save in C": [BUILD / "tests/sql/POSTGRES"],
    "handle in C": [BUILD / "tests/sql/POSTGRES", "--batches"],
    "psycopg": [sys.executable, "tests/sql/stacks.py", "psycopg"],
    "asyncpg": [sys.executable, "tests/sql/stacks.py", "asyncpg"],
}
numbers = itertools.count()


class Member(contextlib.ExitStack):
    def __init__(self, command, postgres, broker):
        super().__init__()
        self.name, self.broker, self.ends = f"fence{next(numbers)}", broker, [0]
        self.command = *command, url_of(postgres, self.name), self.name
        postgres.query(f"CREATE DATABASE {self.name}", autocommit=True)
        self.db = self.enter_context(postgres.connect(dbname=self.name, autocommit=True))
        self.rival = self.enter_context(postgres.connect(dbname=self.name))
        self.db.execute("CREATE TABLE saved (part int, at bigint, began timestamptz DEFAULT now())")
        self.db.execute("CREATE TABLE counters AS SELECT generate_series(1, 3) AS id, 0 AS n")
        self.db.execute("CREATE VIEW aside AS SELECT part, at FROM saved")  # for rejected records
        broker.helper("create", self.name, 1)

    def column(self, query):
        return [value for (value,) in self.db.execute(query)]

    def start(self):
        properties = f"bootstrap.servers={self.broker.bootstrap} group.id={self.name}"
        self.process = start(*self.command, *properties.split(), "auto.offset.reset=latest")
        self.callback(self.process.kill)
        wait_until("the tables", lambda: self.column("SELECT to_regclass('krc_checkpoints')")[0])
        self.has_saved_each_once()

    def stop(self):
        self.process.terminate()
        assert self.process.wait(PATIENCE) == 0

    def produce(self, partition=0):
        self.broker.helper("send", self.name, partition, self.ends[partition], 1, 8)
        self.ends[partition] += 1

    def has_saved_each_once(self):
        rows = "SELECT next_offset FROM krc_checkpoints ORDER BY partition_id"
        wait_until("the rows at the end", lambda: self.column(rows) == self.ends)
        expected = [(part, at) for part, end in enumerate(self.ends) for at in range(end)]
        assert sorted(self.db.execute("SELECT part, at FROM saved")) == expected

    def commits_after(self, *changes):
        """Returns whether the transaction commits during which the rival makes these changes."""
        blocked = f"pg_stat_activity WHERE datname = '{self.name}' AND wait_event_type = 'Lock'"
        with self.rival.transaction():
            self.rival.execute("LOCK counters")
            self.produce()
            wait_until("the handler", lambda: self.column(f"SELECT 1 FROM {blocked}"))
            (began,) = self.column(f"SELECT xact_start FROM {blocked}")
            for change in changes:
                self.rival.execute(change)
        self.produce()
        self.has_saved_each_once()
        return began in self.column("SELECT began FROM saved")


@pytest.fixture(scope="module", params=COMMANDS)
def member(request, servers, broker):
    with Member(COMMANDS[request.param], servers["postgresql"], broker) as it:
        it.start()
        yield it


def test_an_unchanged_row_lets_it_commit(member):
    assert member.commits_after("UPDATE krc_checkpoints SET token = token")


def test_another_offset_stops_it(member):
    assert not member.commits_after(
        f"INSERT INTO saved VALUES (0, {member.ends[0]})",
        "UPDATE krc_checkpoints SET next_offset = next_offset + 1 WHERE partition_id = 0",
    )


def test_another_token_stops_it_although_the_offset_has_recurred(member):
    assert not member.commits_after("UPDATE krc_checkpoints SET token = 'of a successor'")


def test_each_write_has_a_new_token_also_at_the_same_offset(member):
    token = "SELECT token FROM krc_checkpoints WHERE partition_id = 0"
    member.produce()
    member.has_saved_each_once()
    before = member.column(token)
    member.stop()
    member.db.execute("TRUNCATE saved; UPDATE krc_checkpoints SET next_offset = 0")
    member.start()
    assert member.column(token) != before


def test_an_added_partition_starts_at_its_beginning_whatever_the_policy(member):
    member.stop()
    member.broker.helper("partitions", member.name, 2)
    member.ends.append(0)
    member.produce(1)
    member.start()
    assert member.column("SELECT at FROM saved WHERE part = 1") == [0]
