"""Starts the programs of the manual and of examples/, and their peers, and counts what they do."""

import contextlib
import os
import re
import sqlite3
import sys
import textwrap
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path

from measure import BUILD
from processes import start

SUM, ROWS = "SELECT sum(records) FROM totals", "SELECT max(rowid) FROM records"
# Whatever the caller has set, Python buffers its output, and keeps bytecode as after pip install.
ENVIRONMENT = {name: value for name, value in os.environ.items() if not name.startswith("PYTHON")}
ENVIRONMENT["PYTHONPYCACHEPREFIX"] = os.path.abspath(f"{BUILD}/bench/pycache")
AROUND_ASYNCIO = """import asyncio, sys, krc
async def save(values):
    sys.stdout.buffer.write(b"\\n".join([*values, b""]))
    sys.stdout.flush()
async def main():
{}
asyncio.run(main())"""
BEFORE_SQL = """import sqlite3
sqlite3.connect("{}").execute("CREATE TABLE records (value)")
"""


@dataclass
class Site:
    """Where one run reads and writes.  The programs are those of the checkout around `build`."""

    build: str
    servers: str
    registry: str
    topic: str
    folder: str
    group: str = field(default_factory=lambda: os.urandom(8).hex())

    @property
    def database(self) -> str:
        return f"{self.folder}/app.db"

    @property
    def settings(self) -> list[str]:
        return [f"bootstrap.servers={self.servers}", f"group.id={self.group}"]

    def example(self, name: str, *arguments: str) -> list[str]:
        if name.endswith(".py"):
            return [sys.executable, f"{self.build}/../../examples/{name}", *arguments]
        return [f"{self.build}/examples/{name}", *arguments]

    def program_of(self, page: str) -> str:
        """Returns a page's first Python program, with this run's addresses and names."""
        text = Path(self.build, "../..", page).read_text()
        code = re.findall(r"(?ms)^```python\n(.*?)^```", text)[0]
        names = {"kafka1:9092": self.servers, "http://registry:8081": self.registry,
                 "orders|payments": self.topic, "billing|ledger": self.group}
        for old, new in names.items():
            code = re.sub(f'"({old})"', f'"{new}"', code)
        return code


def daemon(site: Site) -> list[str]:
    Path(properties := f"{site.folder}/properties").write_text("\n".join(site.settings))
    return site.example("daemon", site.database, properties, site.topic)


def with_asyncio(site: Site) -> list[str]:
    code = textwrap.indent(site.program_of("docs/consume/python.md"), "    ")
    return [sys.executable, "-c", AROUND_ASYNCIO.format(code)]


def sql_on_sqlite(site: Site) -> list[str]:
    code = site.program_of("README.md").replace("psycopg", "sqlite3").replace("%s", "?")
    code = code.replace("dbname=shop", site.database).replace("INTO orders", "INTO records")
    return [sys.executable, "-c", BEFORE_SQL.format(site.database) + code]


@dataclass
class Program:
    work: str  # its name in bench/peers/usual_loop.*
    command: Callable[[Site], list[str]]
    query: str = ""  # counts its records; without a query, it prints a line for each
    is_peer_in_c: bool = False
    values: str = "json"

    def peer(self, site: Site) -> list[str]:
        arguments = [self.work, site.servers, site.topic, site.group, site.database]
        if self.is_peer_in_c:
            return [f"{BUILD}/peers/usual-loop", *arguments]
        return [sys.executable, "bench/peers/usual_loop.py", *arguments, site.registry]


PROGRAMS = {
    "`own_database.c`": Program(
        "own_database", lambda s: s.example("own_database", s.servers, s.topic, s.database),
        SUM, is_peer_in_c=True),
    "`daemon.c`": Program("daemon", daemon, ROWS, is_peer_in_c=True),
    "`member.c`": Program(
        "member", lambda s: s.example("member", s.topic, *s.settings), is_peer_in_c=True),
    "`json_database.c`": Program(
        "json_database",
        lambda s: s.example("json_database", s.topic, s.database, "decode.value=json", *s.settings),
        ROWS),
    "`worker_pool.c`": Program(
        "worker_pool", lambda s: s.example("worker_pool", s.topic, *s.settings)),
    "`worker_service.py`": Program(
        "worker_service",
        lambda s: s.example("worker_service.py", s.topic, f"{s.folder}/dead", *s.settings)),
    "the workers of `service.md`": Program(
        "service",
        lambda s: [sys.executable, "-c", s.program_of("docs/consume/service.md"), s.servers]),
    "asyncio in `python.md`": Program("asyncio", with_asyncio),
    "Avro in `decode.md`": Program(
        "decode", lambda s: [sys.executable, "-c", s.program_of("docs/consume/decode.md")],
        values="avro"),
    "the README's `krc.sql`, on SQLite": Program("sql", sql_on_sqlite, ROWS),
}


class Running(contextlib.ExitStack):
    def __init__(self, command: list[str], site: Site, query: str) -> None:
        super().__init__()
        self.site, self.query, self.done = site, query, 0
        output, self.errors = Path(site.folder, "output"), Path(site.folder, "errors")
        paths = {"PYTHONPATH": f"{site.build}/python", "LD_LIBRARY_PATH": site.build}
        with output.open("w") as out, self.errors.open("w") as errors:
            self.process = start(*command, stdout=out, stderr=errors, env=ENVIRONMENT | paths)
        self.output = self.enter_context(output.open("rb"))
        self.callback(self.process.wait)
        self.callback(self.process.kill)

    def count(self) -> int:
        """Returns how many records are done.  It takes no lock, which would slow the program."""
        if self.process.poll():
            raise SystemExit(f"{self.process.args} has failed: {self.errors.read_text()[-1000:]}")
        if not self.query:
            self.done += self.output.read().count(b"\n")
            return self.done
        with contextlib.suppress(sqlite3.DatabaseError):  # no table yet, or a commit in progress
            uri = f"file:{self.site.database}?immutable=1&mode=ro"
            with contextlib.closing(sqlite3.connect(uri, uri=True)) as db:
                self.done = db.execute(self.query).fetchone()[0] or 0
        return self.done
