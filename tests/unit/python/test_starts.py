"""krc says where it starts, if that is not where it was asked to, and which losses are new."""
import functools
import shutil
import sqlite3
from contextlib import closing
from subprocess import DEVNULL, PIPE, Popen

import logs
import pytest
from logs import TIME

krc = functools.partial(logs.krc, text=True)


def produce(brokers, batches):
    for _ in range(batches):
        brokers.tell("produce t 0 0", TIME, *"kv" * 10)


@pytest.fixture
def topic(brokers):
    """It has 30 records, and the group is at 25."""
    brokers.tell("create t 1")
    produce(brokers, 3)
    brokers.tell("commit t 0 25")
    return "-b", brokers.address, "-t", "t"


@pytest.fixture
def replay(topic, tmp_path):
    return lambda *words, **how: krc("replay", *topic, "--to", tmp_path / "out", *words,
                                     **how).stderr


def test_a_start_before_the_output(replay, brokers):
    assert replay("-qo", 20) == ""
    assert "lacks offsets 0 to 19" in replay("-q", "--from-beginning")
    assert "lacks offsets 5 to 19" in replay("-qo", 5)
    brokers.tell("trim t 0 20")
    assert "ignored" not in replay("--from-beginning")


def test_a_start_before_the_output_of_a_log_directory(tmp_path):
    words = ("replay", "-qd", logs.write_log(tmp_path / "log", [logs.Record(b"v")] * 30), "--to",
             tmp_path / "out")
    assert krc(*words, "-o", 20).stderr == krc(*words, "-o", 20).stderr == ""
    assert "lacks offsets 0 to 19" in krc(*words, "--from-beginning").stderr


def test_a_later_start_is_a_warning_only_if_more_is_written(replay):
    replay("--until", 10)
    assert "continues at 10; to start at 20" in replay("-qo", 20)
    assert replay("-qo", 20) == "" and "is ignored" in replay("-o", 20)


@pytest.mark.parametrize("start", ["earliest", "latest", "5", "-5", f"@{TIME}", "@-1h", "@now"])
def test_the_first_command_is_repeated_quietly(start, replay, brokers):
    replay("-o", start)
    produce(brokers, 2)
    brokers.tell("trim t 0 10")
    assert "ignored" not in replay("-o", start)


def test_a_replay_does_not_start_at_its_group(replay):
    assert "group g is at offset 25, but" in replay("-g", "g")
    assert "group" not in replay("-g", "g")


def test_a_group_moves_back(replay, brokers):
    words = "-qg", "g", "--commit"
    assert "moves group g back from offset 25 to 5" in replay(*words, "-c", 5)
    assert replay(*words, "-c", 5) == ""
    brokers.tell("commit t 0 25")
    assert replay(*words) == ""


def test_a_store_has_only_other_groups(topic, tmp_path):
    words = "read", *topic, "-e", "--store", tmp_path / "db"
    assert "group" not in krc(*words, "-g", "billing").stderr
    done = krc(*words)
    assert len(done.stdout.split()) == 30 and 'such as "billing"' in done.stderr
    assert "group" not in krc(*words).stderr


def test_a_group_in_a_file(topic, tmp_path):
    (file := tmp_path / "properties").write_text("group.id=g\n")
    words = "read", *topic, "-eF", file
    done = krc(*words)
    assert len(done.stdout.split()) == 5 and "a properties file sets group.id" in done.stderr
    assert "a properties file sets group.id" in krc(*words, "-q").stderr
    for more in "-gg", "-ostored", "--from-beginning", "--commit":
        assert "group.id" not in krc(*words, more).stderr


def test_a_reset_policy_without_a_group(topic, tmp_path):
    (file := tmp_path / "properties").write_text("auto.offset.reset=latest\n")
    done = krc("read", *topic, "-qeXauto.offset.reset=latest")
    assert len(done.stdout.split()) == 30 and "use -o latest" in done.stderr
    assert "use -o latest" in krc("read", *topic, "-eF", file).stderr
    for more in "-q", "-gg", "-o5":
        assert "latest" not in krc("read", *topic, "-eF", file, more).stderr


def test_an_end_beyond_the_log(topic, tmp_path):
    for words in ["read", *topic], ["replay", *topic, "--to", tmp_path / "out"]:
        assert "waiting" not in krc(*words, "--until", 30).stderr
        with Popen([logs.KRC, *words, "-e", "--until", "1000"], text=True,
                   stdout=DEVNULL, stderr=PIPE) as waiting:
            line = waiting.stderr.readline()
            waiting.kill()
        assert "ends at offset 30 for now: waiting for offset 1000" in line


def forget_reports(output):
    """As if the run had been killed after its last commit."""
    if (output / "_krc/reported").exists():
        shutil.rmtree(output / "_krc/reported")
        return
    with closing(sqlite3.connect(output / "krc.db")) as db, db:
        assert db.execute("DELETE FROM settings WHERE name LIKE 'reported/%'").rowcount == 1


@pytest.mark.parametrize("kind", ["lines", "with groups", "journals"])
def test_new_losses_only(kind, replay, topic, brokers, tmp_path):
    how = {"lines": (), "with groups": ("--format", "segment", "--with-groups"),
           "journals": ("--format", "segment")}[kind]
    new_only = *how, "--new-losses-only"
    brokers.tell("commit t 0 -1")
    if kind == "journals":
        krc("backup", *topic, "--to", tmp_path / "out", "--compress", "none")
    replay(*how)
    for start, first in (40, how), (60, new_only):
        produce(brokers, 2)
        brokers.tell("trim t 0", start)
        replay(*first, status=3)
        assert "earlier" not in replay(*new_only, "-q")
        assert "--new-losses-only" in replay(*how, status=3)
    forget_reports(tmp_path / "out")
    replay(*new_only, status=3)
    assert "earlier runs counted 20 offsets as lost" in replay(*new_only)
