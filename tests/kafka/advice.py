"""Follows the advice of messages that name a flag which moves a group or overrides a check, and
then checks the groups and the records.  The topic has 100 records, and the group billing is at 70.
"""

import json
import sqlite3
import tempfile
from pathlib import Path

from common import attempt, check, krc, run, same
from kafka import CLUSTER, Broker, Helper


class Site:
    def __init__(self, folder, old, new, java):
        self.folder, self.old, self.new, self.java = Path(folder), old, new, java
        self.orders = "-b", old, "-t", "orders"

    def group(self, name):
        return int(self.java("committed", "orders", 0, name))

    def export(self):
        file = self.folder / "billing.csv"
        file.write_bytes(krc("offsets", "export", "-b", self.old, "-g", "billing"))
        return file


def numbers(output):
    return [int(line.strip(b".")) for line in output.splitlines()]


def a_new_store_rewinds_its_group(s):
    s.java("commit", "victim", "orders", 0, 70)
    read = "read", "-q", *s.orders, "--store", s.folder / "new.db", "--commit", "-c", 5
    run(*read, "-g", "victim").expect(0).expect_word("moves group victim back from offset 70 to 5")
    same("the released result", 5, s.group("victim"))
    for offset in 5, 10:
        same("no warning for a group of its own", b"", run(*read, "-g", "own").expect(0).err)
        same("that group", offset, s.group("own"))


def a_replay_starts_at_a_copy_of_the_group(s):
    said = run("replay", *s.orders, "-g", "billing", "--to", s.folder / "all").expect(0)
    said.expect_word("krc offsets import -g COPY, and replay with -g COPY --join")
    krc("offsets", "import", "-b", s.old, "-g", "copy", s.export())
    krc("replay", *s.orders, "-g", "copy", "--join", "--to", s.folder / "rest")
    same("the records", list(range(70, 100)), numbers(krc("read", "-d", s.folder / "rest")))
    same("the copy", 100, s.group("copy"))


def commit_moves_only_the_named_group(s):
    read = "read", *s.orders, "-g", "reader", "-c", 3
    run(*read).expect(0).expect_word("if no application uses that group, add --commit")
    for first in 0, 3:
        same("the records", list(range(first, first + 3)), numbers(krc(*read, "--commit")))


def join_commits_despite_a_file(s):
    for value in "false", "true":
        (file := s.folder / "client.properties").write_text(f"enable.auto.offset.store={value}\n")
        said = run("read", *s.orders, "-F", file, "-g", value, "--join", "-c", 1).expect(0).err
        same(f"a warning for {value}", False, b"warning" in said)
    same("without --join", [70], numbers(krc("read", *s.orders, "-g", "billing", "-c", 1)))


def a_store_moves_to_a_copy_of_its_topic(s):
    """The copy lacks the first 30 records, so offset 70 is offset 40 there."""
    krc("replay", *s.orders, "-o", 30, "--to", s.folder / "copied")
    krc("restore", "-d", s.folder / "copied", "-b", s.new, "--no-transactions", "--execute")
    old, new = s.folder / "old.db", s.folder / "migrated.db"
    krc("read", *s.orders, "--store", old, "-c", 70)
    read = "read", "-b", s.new, "-t", "orders", "-e", "--store"
    said = run(*read, old).expect(1).expect_word("skips or repeats records").err
    same("the safe way is first", True, said.index(b"offsets migrate") < said.index(b"--moved"))
    target = "--to-bootstrap-server", s.new, "--to-store", new
    krc("offsets", "migrate", "--store", old, "-b", s.old, *target, "--execute")
    same("the records", list(range(70, 100)), numbers(krc(*read, new)))


def offsets_go_into_an_applications_database(s):
    migrate = "migrate", "-b", s.old, "--to-bootstrap-server", s.old, "--to-store"
    for words in ("import", s.export(), "--store"), migrate:
        database = sqlite3.connect(path := s.folder / f"{words[0]}.db")
        database.executescript("CREATE TABLE own (x); INSERT INTO own VALUES (7)")
        before, command = path.read_bytes(), ("offsets", *words, path, "-g", "billing")
        run(*command, "--execute").expect(1).expect_word("--add-tables")
        run(*command, "--add-tables", "--dry-run").expect(0)
        same("a refusal and a plan change nothing", before, path.read_bytes())
        run(*command, "--add-tables", "--execute").expect(0)
        same("the rows", [(7, 70)], [*database.execute("SELECT x, offset FROM own, krc_offsets")])
        check("no table is STRICT", "STRICT" in json.dumps([*database.iterdump()]) or None)


def of_another_cluster(broker):
    broker.node.format[broker.node.format.index(CLUSTER)] = "YW5vdGhlciBjbHVzdGVyIQ"
    return broker


def check_advice():
    with (
        tempfile.TemporaryDirectory() as folder,
        tempfile.TemporaryDirectory() as second,
        Broker(folder) as old,
        of_another_cluster(Broker(second)) as new,
        Helper(old.bootstrap, folder) as java,
    ):
        java("create", "orders", 1)
        java("send", "orders", 0, 0, 100, 4)
        java("commit", "billing", "orders", 0, 70)
        site = Site(folder, old.bootstrap, new.bootstrap, java)
        for part in (
            a_new_store_rewinds_its_group,
            a_replay_starts_at_a_copy_of_the_group,
            commit_moves_only_the_named_group,
            join_commits_despite_a_file,
            a_store_moves_to_a_copy_of_its_topic,
            offsets_go_into_an_applications_database,
        ):
            attempt(part.__name__, part, site)
            same(f"billing after {part.__name__}", 70, site.group("billing"))
