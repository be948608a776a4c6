"""A stack in the test's own process, with the numbers 0 to 29 in a log directory."""

import pytest
from krc.testing import write_log
from stacks import Stack, url_of

import krc.sql


def on(*rows):
    """Each row is "SERVER: STACK"."""
    return pytest.mark.parametrize("app", rows, indirect=True)


def numbers(batches):
    return [int(value) for batch in batches for value in batch.value_bytes()]


def inserts(batches):
    return [f"INSERT INTO saved VALUES {', '.join(f'({n})' for n in numbers(batches))}"]


def into_other(record, _error):
    return [f"INSERT INTO other VALUES ({int(record.value_bytes())})"]


class App:
    def __init__(self, server, name, folder):
        self.server, self.query, self.name, self.folder = server, server.query, name, folder
        self.configure()
        self.query("CREATE TABLE saved (n INTEGER)", "CREATE TABLE other (n INTEGER PRIMARY KEY)")
        for number in range(3):
            write_log(folder, "t", [str(10 * number + i) for i in range(10)], number)

    def configure(self, port=None, **options):
        self.stack = Stack(self.name, url_of(self.server, port=port), **options)
        self.connect, self.save = self.stack.connect, self.stack.handler(inserts)

    def join(self, **options):
        self.consumer = krc.sql.Consumer({"log.dirs": self.folder}, self.connect, **options)
        self.consumer.join("t")
        return self.consumer

    def run(self, handler=None, records=7, **options):
        with self.join() as consumer:
            self.stack.run(consumer, handler or self.save, records, **options)

    def saved(self):
        return sorted(n for (n,) in self.query("SELECT n FROM saved"))

    def position(self):
        return self.query("SELECT sum(next_offset) FROM krc_checkpoints")[0][0]

    def saves_each_once(self, handler=None, **options):
        self.run(handler, **options)
        assert self.saved() == [*range(30)], self.saved()

    def sets_aside(self, bad, handler=None, **options):
        """The bad records go into `other`."""
        self.run(handler, on_bad=self.stack.handler(into_other), **options)
        assert sorted(n for (n,) in self.query("SELECT n FROM other")) == bad
        assert self.saved() == [n for n in range(30) if n not in bad], self.saved()

    def redefine(self, column):
        self.query("DROP TABLE saved", f"CREATE TABLE saved (n INTEGER {column})")

    def fail_inserts_once(self, how):
        """Makes PostgreSQL fail the INSERT of 12, with a SQLSTATE or by ending the session."""
        fault = f"RAISE SQLSTATE '{how}'"
        if how == "lost":
            fault = "PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60)"
        self.query(
            "DROP SEQUENCE IF EXISTS tries; CREATE SEQUENCE tries",
            "CREATE OR REPLACE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN "
            f"IF nextval('tries') = 1 THEN {fault}; END IF; RETURN NEW; END $$",
            "CREATE TRIGGER fail BEFORE INSERT ON saved FOR EACH ROW WHEN (NEW.n = 12) "
            "EXECUTE FUNCTION fail()",
        )
