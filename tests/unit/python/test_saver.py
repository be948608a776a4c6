"""Where examples/saver continues, beside krc.sql.  tests/sql/test_faults.py has its faults."""

import contextlib
import subprocess

import pytest
from brokers import until
from logs import BUILD
from sql_life import Life


class Counter(Life):
    def start(self, *more):
        settings = [f"{name}={value}" for name, value in self.cluster.properties.items()]
        program = BUILD / "examples/member_database", self.topic, self.path, *settings, *more
        process = self.enter_context(subprocess.Popen(program, stderr=subprocess.PIPE, text=True))
        self.callback(process.kill)
        return process

    def counted(self):
        has_table = self.query("SELECT 1 FROM sqlite_master WHERE name = 'totals'")
        return has_table and self.query("SELECT sum(records) FROM totals")[0][0]

    @contextlib.contextmanager
    def running(self, *more, status=0):
        yield (process := self.start(*more))
        process.terminate()
        assert process.wait(60) == status, process.stderr.read()

    def counts(self, expected, *more, status=0):
        with self.running(*more, status=status) as process:
            until(lambda: self.counted() == expected or process.poll() is not None)
        return self.counted() == expected

    def refuses_in_c(self, words):
        before = self.group(), self.query("SELECT * FROM krc_checkpoints")
        process = self.start()
        assert process.wait(60) == 1 and words in process.stderr.read()
        assert (self.group(), self.query("SELECT * FROM krc_checkpoints")) == before


@pytest.fixture
def life(tmp_path):
    with Counter(tmp_path) as started:
        started.produce()
        yield started


def test_it_starts_at_the_group_or_by_the_policy_and_shows_its_lag(life):
    life.cluster.tell("commit sales 0 1")
    assert life.counts(2, "auto.offset.reset=latest")
    assert {(at.offset, at.metadata) for at in life.group().values()} == {(4, "krc.sql")}
    life.produce()
    life.run()
    assert len(life.saved()) == 6


def test_an_idle_member_passes_aborted_records_and_follows_its_rows(life):
    with life.running():
        until(lambda: life.counted() == 6)
        life.produce(commits=False)
        until(lambda: life.query("SELECT next_offset FROM krc_checkpoints") == [(8,), (8,)])
        life.query("UPDATE krc_checkpoints SET next_offset = 0")
        until(lambda: life.counted() == 12)


def test_a_loss_is_recorded(life):
    life.run()
    life.produce()
    life.cluster.tell("trim sales 0 6")
    assert life.start("auto.offset.reset=none").wait(60) == 1
    assert life.counts(4, "auto.offset.reset=latest", status=3)
    losses = life.query("SELECT reason, from_offset, to_offset FROM krc_losses")
    assert losses == [("deleted", 4, 6)] and len(life.query("SELECT * FROM losses")) == 1


def test_it_continues_where_an_older_version_has_counted(life):
    columns = "topic, partition, next_offset, checkpoint, token, records"
    life.query(f"CREATE TABLE totals ({columns}, PRIMARY KEY (topic, partition))")
    life.query("INSERT INTO totals VALUES ('sales', 0, 2, '', 77, 102), ('sales', 1, 0, '', 0, 0)")
    assert life.counts(106)
    life.produce()
    life.query("UPDATE totals SET next_offset = 6, token = 78, records = records + 2")
    assert life.counts(112)
    life.produce()
    assert life.counts(118, "group.id=renamed")


@pytest.mark.parametrize("event", ["restore", "cutover", "prefix", "no migration"])
def test_it_refuses_a_copy_until_its_rows_are_translated(life, event):
    assert life.counts(6)
    life.produce()
    if event == "restore":
        life.back_up()
        life.restore(is_in_place=True)
    else:
        life.mirror("sales" if event == "cutover" else "old.sales")
    if event in ("cutover", "prefix"):
        life.migrate()
    life.refuses_in_c("krc offsets translate")
    life.translate()
    assert life.counts(12)


@pytest.mark.parametrize(("cure", "count"), [("next_offset = 6", 2), ("checkpoint = NULL", 6)])
def test_it_refuses_after_another_client(life, cure, count):
    life.run()
    life.produce()
    for partition in 0, 1:
        life.cluster.tell("commit sales", partition, 6)
    life.refuses_in_c("another client has committed offset 6")
    life.query(f"UPDATE krc_checkpoints SET {cure}")
    assert life.counts(count)


def test_it_refuses_without_its_rows(life):
    life.run()
    life.produce()
    life.query("DELETE FROM krc_checkpoints")
    life.refuses_in_c("krc offsets reset -g 'g' -t 'sales' --to-current --execute")
    life.offsets("reset", "-gg", "-tsales", "--to-current", "--execute")
    assert life.counts(6)


def test_another_clients_offsets_in_a_copy_get_a_warning(life):
    assert life.counts(6)
    life.mirror("old.sales")
    life.look()
    life.produce()
    with life.running() as process:
        until(lambda: life.counted() == 12)
    assert "has another client's offsets" in process.stderr.read()


def test_they_are_refused_if_the_group_has_a_mark_in_another_topic(life):
    assert life.counts(6)
    life.mirror("old.sales")
    life.cluster.tell("commit t 0 0 krc.sql")
    life.look()
    life.refuses_in_c("is a copy")
    life.offsets("reset", "-gg", "-told.sales", "--to-current", "--execute")
    life.produce()
    assert life.counts(12)
