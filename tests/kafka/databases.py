"""Debian's PostgreSQL and MariaDB on free local ports, and SQLite with the same methods."""

import contextlib
import glob
import os
import shutil
import signal
import sqlite3
import subprocess
import tempfile

from kafka import free_ports
from processes import PATIENCE, start, wait_until


class Database:
    def __enter__(self):
        self.folder = tempfile.mkdtemp(prefix="krc-sql-")
        self.data = f"{self.folder}/data"
        self.create()
        return self

    def __exit__(self, *_):
        self.crash()
        shutil.rmtree(self.folder)

    def query(self, *statements):
        """Returns the rows of the last statement."""
        with contextlib.closing(self.connect()) as db:
            cursor = db.cursor()
            for statement in statements:
                cursor.execute(statement)
            rows = list(cursor.fetchall()) if cursor.description else None
            db.commit()
            return rows


class Sqlite(Database):
    dialect = "sqlite"

    def create(self):
        self.address = self.data
        self.query("PRAGMA journal_mode = WAL")

    def connect(self, **options):
        return sqlite3.connect(self.data, timeout=PATIENCE, **options)

    def crash(self):
        """There is no server."""

    def crash_and_copy(self):
        self.copy = sqlite3.connect(":memory:")
        with contextlib.closing(self.connect()) as db:
            db.backup(self.copy)

    def return_to_copy(self):
        with contextlib.closing(self.connect()) as db, contextlib.closing(self.copy):
            self.copy.backup(db)


class Server(Database):
    """Neither server runs as root."""

    def create(self):
        (self.address,) = free_ports(1)
        self.how = {"cwd": "/", "stdout": subprocess.DEVNULL}
        if os.getuid() == 0:
            shutil.chown(self.folder, self.user)
            self.how["user"] = self.user
        subprocess.run(self.installer(), check=True, **self.how)
        self.start()

    def start(self):
        with open(f"{self.folder}/output", "ab") as output:
            self.process = start(*self.command(), stderr=output, **self.how)
        wait_until(self.dialect, self.is_ready)

    def is_ready(self):
        if self.process.poll() is not None:
            with open(f"{self.folder}/output") as output:
                raise SystemExit(f"the server has ended: {output.read()[-2000:]}")
        with contextlib.suppress(Exception):
            return self.query("SELECT 1")

    def crash(self):
        self.process.send_signal(self.fatal_signal)
        self.process.wait(PATIENCE)

    def crash_and_copy(self):
        self.crash()
        subprocess.run(["cp", "-a", self.data, f"{self.folder}/copy"], check=True)
        self.start()

    def return_to_copy(self):
        self.crash()
        shutil.rmtree(self.data)
        os.rename(f"{self.folder}/copy", self.data)
        self.start()


class Postgres(Server):
    dialect, user, fatal_signal = "postgresql", "postgres", signal.SIGQUIT

    def __init__(self, *settings):
        self.programs, self.settings = max(glob.glob("/usr/lib/postgresql/*/bin")), settings

    @property
    def url(self):
        return f"postgresql://krc@127.0.0.1:{self.address}/postgres"

    def installer(self):
        how = "-U krc -A trust -E UTF8 --no-locale --no-sync".split()
        return f"{self.programs}/initdb", "-D", self.data, *how

    def command(self):
        where = "-h", "127.0.0.1", "-p", str(self.address), "-k", self.folder
        return f"{self.programs}/postgres", "-D", self.data, *where, *self.settings

    def connect(self, **options):
        import psycopg

        return psycopg.connect(self.url, **options)


class MariaDB(Server):
    dialect, user, fatal_signal = "mariadb", "mysql", signal.SIGKILL

    def options(self):
        return "--no-defaults", f"--datadir={self.data}", "--innodb-log-file-size=8M"

    def installer(self):
        return "mariadb-install-db", *self.options(), "--auth-root-authentication-method=normal"

    def command(self):
        where = "--bind-address=127.0.0.1", f"--port={self.address}", f"--socket={self.folder}/s"
        return "/usr/sbin/mariadbd", *self.options(), *where, "--skip-name-resolve"

    def connect(self, **options):
        import pymysql

        usual = {"user": "root", "database": "test", "ssl_disabled": True}
        return pymysql.connect(host="127.0.0.1", port=self.address, **usual | options)
