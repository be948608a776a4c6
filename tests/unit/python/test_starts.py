"""krc says where it starts, if that is not where it was asked to, and which losses are new."""
import functools
import shutil
import sqlite3
from contextlib import closing
from subprocess import DEVNULL, PIPE, Popen

import logs
import pytest
from krc import errors
from krc import replay as replay_in_python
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
    assert "cannot start at offset 0" in replay("-q", "--from-beginning", status=1)
    assert "began at offset 20" in replay("-qo", 5, status=1)
    assert "lacks offsets 5 to 19" in replay("-q", "--tail", 25)
    brokers.tell("trim t 0 20")
    assert "ignored" not in replay("--from-beginning")


def test_a_start_before_the_output_of_a_log_directory(tmp_path):
    words = ("replay", "-qd", logs.write_log(tmp_path / "log", [logs.Record(b"v")] * 30), "--to",
             tmp_path / "out")
    assert krc(*words, "-o", 20).stderr == krc(*words, "-o", 20).stderr == ""
    assert "cannot start at offset 0" in krc(*words, "--from-beginning", status=1).stderr


def test_a_later_start_is_refused_only_if_more_would_be_written(replay):
    replay("--until", 10)
    assert "cannot start at offset 20" in replay("-qo", 20, status=1)
    replay()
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


def test_a_reset_policy_without_a_group(topic):
    words = "read", *topic, "-qeXauto.offset.reset=latest"
    assert "name the start with -o" in krc(*words, status=2).stderr
    for more, count in ("-gg", 5), ("-o5", 25):
        done = krc(*words, more)
        assert (len(done.stdout.split()), done.stderr) == (count, "")


def test_a_replay_obeys_its_reset_policy(replay, tmp_path):
    assert replay("-q", "--auto-offset-reset", "latest") == ""
    assert not any(file.read_text() for file in (tmp_path / "out").glob("*.jsonl"))


def test_a_refused_commit_fails(replay, brokers, tmp_path):
    brokers.tell("deny-commits")
    for _ in range(2):
        assert "no longer committed to group g" in replay("-gg", "--commit", status=1)
    assert len((tmp_path / "out/t-0.jsonl").read_text().split()) == 30
    properties = {"bootstrap.servers": brokers.address, "group.id": "g", "commit.to.group": True}
    with pytest.raises(errors.RefusedError, match="GROUP_AUTHORIZATION_FAILED"):
        replay_in_python(properties, "t", to=tmp_path / "python")


def test_a_refusal_leaves_no_digest(topic, brokers):
    brokers.tell("create u 1")
    brokers.tell("deny Read t")
    assert krc("read", *topic, "-tu", "-e", "--digest", status=1).stdout == ""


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
