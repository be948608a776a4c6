"""Each stack as an application would set it up.  A name is DRIVER, or "DRIVER in FRAMEWORK".

As a program, it is the member of test_faults.py: stacks.py NAME URL TOPIC PROPERTY=VALUE...
"""

import asyncio
import importlib
import signal
import sys
from urllib.parse import urlsplit

import krc.sql

SQLALCHEMY_NAMES = {"sqlite3": "pysqlite", "MySQLdb": "mysqldb"}


def url_of(server, name=None, port=None):
    if server.dialect == "sqlite":
        return f"sqlite:///{server.data}"
    if server.dialect == "postgresql":
        return f"postgresql://krc@127.0.0.1:{port or server.address}/{name or 'postgres'}"
    return f"mysql://root@127.0.0.1:{port or server.address}/{name or 'test'}"


def django_connection(url):
    import django.conf
    import django.db

    at = urlsplit(url)
    database = {"ENGINE": f"django.db.backends.{at.scheme.replace('sqlite', 'sqlite3')}"}
    database |= {"NAME": at.path[1:], "USER": at.username, "HOST": at.hostname or ""}
    database |= {"PORT": at.port or ""}
    if not django.conf.settings.configured:
        django.conf.settings.configure()
        django.setup()
    connections = django.db.connections
    connections.settings.update(connections.configure_settings({"default": database}))
    connections["default"] = connections.create_connection("default")
    return lambda: django.db.connection


class Stack:
    def __init__(self, name, url, **options):
        self.driver, _, self.framework = name.partition(" in ")
        self.url, self.options = url, options
        self.is_async = "async" in name.lower()
        if self.framework == "Django":
            self.connect = django_connection(url)
        else:
            self.connect = self.with_sqlalchemy() if self.framework else self.with_the_driver

    def with_the_driver(self):
        api, at = importlib.import_module(self.driver.removeprefix("async ")), urlsplit(self.url)
        if at.scheme == "sqlite":
            return api.connect(at.path[1:], **self.options)
        if at.scheme == "mysql":
            return api.connect(host=at.hostname, port=at.port, user="root", database=at.path[1:])
        factory = api.AsyncConnection if self.driver == "async psycopg" else api
        return factory.connect(self.url, **self.options)

    def with_sqlalchemy(self):
        import sqlalchemy.orm

        url = self.url.replace(":", f"+{SQLALCHEMY_NAMES.get(self.driver, self.driver)}:", 1)
        options = {"poolclass": sqlalchemy.NullPool} | self.options
        if self.is_async:
            from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

            self.engine = (engine := create_async_engine(url, **options)).sync_engine
            return async_sessionmaker(engine)
        self.engine = sqlalchemy.create_engine(url, **options)
        is_session = self.framework == "Session"
        return sqlalchemy.orm.sessionmaker(self.engine) if is_session else self.engine.connect

    def enforce_foreign_keys(self):
        """For SQLite.  Django does so by itself."""

        def enforce(db, *_):
            db.cursor().execute("PRAGMA foreign_keys = ON")
            return db

        if hasattr(self, "engine"):
            sys.modules["sqlalchemy"].event.listen(self.engine, "connect", enforce)
        else:
            plain = importlib.import_module("sqlite3").Connection
            self.options["factory"] = lambda *given, **_: enforce(plain(*given))

    def execute(self, db, statement):
        if self.framework not in ("", "Django"):
            return db.execute(sys.modules["sqlalchemy"].text(statement))
        return (db if self.is_async else db.cursor()).execute(statement)

    def handler(self, statements_of):
        """With a Session, it commits after each statement, as many programs' helpers do."""

        def steps(db, *given):
            for statement in statements_of(*given):
                yield self.execute(db, statement)
                if "Session" in self.framework:
                    yield db.commit()

        async def awaiting(*given):
            for step in steps(*given):
                await step

        return awaiting if self.is_async else lambda *given: list(steps(*given))

    def run(self, consumer, handler, *arguments, **options):
        if self.is_async:
            return asyncio.run(consumer.run_async(handler, *arguments, **options))
        consumer.run(handler, *arguments, **options)


def save_and_count(batches):
    rows = [f"({batch.partition}, {offset})" for batch in batches for offset in batch.offsets()]
    yield f"INSERT INTO saved VALUES {', '.join(rows)}"
    for number in 1, 2, 3:  # the comment keeps psycopg from preparing the statement
        yield f"UPDATE counters SET n = n + {len(rows)} WHERE id = {number} -- {rows[0]}"
    if any(offset % 14 == 2 for batch in batches for offset in batch.offsets()):
        raise ValueError("the handler rejects this record, after its writes")


def set_aside(record, error):
    if "foreign key" in str(error).lower():
        raise krc.sql.TryLater(record)
    yield f"INSERT INTO aside VALUES ({record.partition}, {record.offset})"


def main(name, url, topic, *properties):
    stack = Stack(name, url)
    with krc.sql.Consumer(dict(it.split("=") for it in properties), stack.connect) as consumer:
        signal.signal(signal.SIGTERM, lambda *_: consumer.stop())
        consumer.join(topic)
        stack.run(consumer, stack.handler(save_and_count), 10, on_bad=stack.handler(set_aside))


if __name__ == "__main__":
    main(*sys.argv[1:])
