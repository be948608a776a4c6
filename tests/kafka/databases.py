"""PostgreSQL, PgBouncer, MariaDB and MySQL on local ports, and SQLite with the same methods."""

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

    def query(self, *statements, **options):
        """Returns the rows of the last statement."""
        with contextlib.closing(self.connect(**options)) as db:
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
    """PostgreSQL and PgBouncer refuse to run as root."""

    def create(self):
        (self.address,) = free_ports(1)
        self.how = {"cwd": "/", "stdout": subprocess.DEVNULL}
        if os.getuid() == 0:
            shutil.chown(self.folder, self.user)
            self.how["user"] = self.user
        self.install()
        self.start()

    def install(self):
        subprocess.run(self.installer(), check=True, **self.how)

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


class PgBouncer(Postgres):
    """In transaction mode.  It resets the session after each transaction, as a change would."""

    fatal_signal = signal.SIGKILL

    def __init__(self, postgres):
        self.postgres = postgres

    def install(self):
        with open(self.data, "w") as file:
            file.write(f"""[databases]
* = host=127.0.0.1 port={self.postgres.address} user=krc
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {self.address}
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_reset_query_always = 1
""")

    def command(self):
        return "/usr/sbin/pgbouncer", self.data


class MariaDB(Server):
    dialect, user, fatal_signal = "mariadb", "mysql", signal.SIGKILL

    def options(self):
        return *self.places(), "--innodb-log-file-size=8M"

    def places(self):
        """A server that starts deletes all temporary tables in its tmpdir, also those of others."""
        return "--no-defaults", f"--datadir={self.data}", f"--tmpdir={self.folder}"

    def installer(self):
        return "mariadb-install-db", *self.options(), "--auth-root-authentication-method=normal"

    def command(self):
        where = "--bind-address=127.0.0.1", f"--port={self.address}", f"--socket={self.folder}/s"
        return "/usr/sbin/mariadbd", *self.options(), *where, "--skip-name-resolve"

    def connect(self, **options):
        import pymysql

        usual = {"user": "root", "database": "test", "ssl_disabled": True}
        return pymysql.connect(host="127.0.0.1", port=self.address, **usual | options)


class MySQL(MariaDB):
    """That of conda-forge: scripts/setup mysql.  Other users may be unable to reach its files."""

    dialect, user = "mysql8", "root"
    program = os.path.realpath(os.environ.get("MYSQLD", "build/mysql/bin/mysqld"))

    def options(self):
        lean = "--skip-log-bin", "--performance-schema=OFF", "--innodb-flush-log-at-trx-commit=2"
        return *self.places(), "--user=root", *lean

    def installer(self):
        with open(script := f"{self.folder}/init.sql", "w") as file:
            file.write("CREATE DATABASE test;\nRENAME USER root@localhost TO root@'127.0.0.1';\n")
        return self.program, *self.options(), "--initialize-insecure", f"--init-file={script}"

    def command(self):
        return self.program, *super().command()[1:], "--mysqlx=OFF", "--tls-version="
