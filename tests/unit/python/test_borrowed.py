"""An application's properties file tells a tool how to connect, and does not change its result."""

import functools
import json
import os
import subprocess

import krc
import logs
import pytest
from krc._read import Reading
from logs import TIME

command = functools.partial(logs.krc, text=True)
APPLICATION = "group.id=g\nisolation.level=read_uncommitted\nauto.offset.reset=latest\n"


def produce(brokers, count, producer=0):
    brokers.tell("produce t 0", producer, TIME, *"kv" * count)


def produce_some(brokers):
    """Adds ten committed records, and three aborted ones."""
    produce(brokers, 3, 7)
    brokers.tell("mark t 0 7 0")
    produce(brokers, 10)


@pytest.fixture
def file(brokers, tmp_path):
    """The topic has 20 committed records, and the application has read 6 of them."""
    brokers.tell("create t 1")
    produce(brokers, 10)
    produce_some(brokers)
    brokers.tell("commit t 0 6")
    path = tmp_path / "app.properties"
    path.write_text(f"bootstrap.servers={brokers.address}\n{APPLICATION}")
    return path


def add(file, lines):
    file.write_text(file.read_text() + lines)


def printed(*words, **how):
    return len(command("read", "-et", "t", *words, **how).stdout.split())


def written(output):
    offsets = [json.loads(line)["offset"] for line in (output / "t-0.jsonl").read_text().split()]
    assert offsets == sorted(set(offsets))
    return len(offsets)


def unread(brokers):
    return printed("-b", brokers.address, "-gg")


def test_read_ignores_the_file(file):
    done = command("read", "-et", "t", "-F", file)
    assert len(done.stdout.split()) == 20
    assert "not from a file: group.id, isolation.level, auto.offset.reset" in done.stderr
    assert command("read", "-qet", "t", "-F", file).stderr == ""
    assert printed(env=os.environ | {"KRC_CONFIG": str(file)}) == 20


def test_flags_apply(file):
    assert printed("-F", file, "-gg") == printed("-Xgroup.id=g", "-F", file) == 14
    assert printed("-F", file, "--isolation-level", "read_uncommitted") == 23


@pytest.mark.parametrize("flag", ["--commit", "--join", "-Xcommit.to.group=true"])
def test_only_a_flag_names_the_group_to_move(flag, file, brokers, tmp_path):
    for job in ("read", "-c1"), ("replay", "--to", tmp_path / "out"):
        assert command(*job, "-tt", "-F", file, flag, status=None).returncode in (1, 2)
    assert unread(brokers) == 14 and not (tmp_path / "out").exists()


def test_a_backup_does_not_join_the_group(file, brokers, tmp_path):
    said = command("backup", "-F", file, "--to", tmp_path / "out", "--join", status=None)
    assert said.returncode in (1, 2) and "name the group with -g" in said.stderr
    assert unread(brokers) == 14


def test_a_member_by_pattern_refuses_a_misspelt_path(file, brokers, tmp_path):
    brokers.tell("create json 1")
    brokers.tell("produce json 0 0", TIME, "k", '{"id":1}')
    replay = "replay", "-t^js", "-F", file, "--join", "-gg", "--to", tmp_path / "out"
    assert "value.di" in command(*replay, "--where=value.di=1", status=2).stderr


def test_a_file_does_not_turn_on_commits(file, brokers, tmp_path):
    add(file, "commit.to.group=true\n")
    command("replay", "-tt", "-F", file, "-gg", "--to", tmp_path / "out")
    printed("-F", file, "-gg", "--store", tmp_path / "db")
    assert unread(brokers) == 14


@pytest.mark.parametrize("name", ["auto.offset.reset", "topic.auto.offset.reset"])
def test_a_replay_starts_at_the_beginning_and_loses_the_least(name, file, brokers, tmp_path):
    file.write_text(file.read_text().replace("auto.offset.reset", name))
    replay = "replay", "-qtt", "-F", file, "--to", tmp_path / "out"
    assert command(*replay).stderr == "" and written(tmp_path / "out") == 20
    produce(brokers, 2)
    produce(brokers, 8)
    brokers.tell("trim t 0 26")
    command(*replay, status=3)
    assert written(tmp_path / "out") == 28


def test_the_group_of_a_file_names_the_rows(file, brokers, tmp_path):
    assert printed("-b", brokers.address, "-gg", "--store", tmp_path / "db", "-c2") == 2
    assert printed("-F", file, "--store", tmp_path / "db") == 18
    assert printed("-F", file, "--store", tmp_path / "db") == 0
    command("replay", "-tt", "-b", brokers.address, "-gg", "-c2", "--to", tmp_path / "out")
    command("replay", "-tt", "-F", file, "--to", tmp_path / "out")
    assert written(tmp_path / "out") == 20


@pytest.mark.parametrize("jobs", [1, 2])
def test_an_output_keeps_its_isolation_level(jobs, file, brokers, tmp_path):
    replay = "replay", "-qtt", "-F", file, "--to", tmp_path / "out", "--jobs", jobs
    command(*replay, "--isolation-level", "read_uncommitted")
    produce_some(brokers)
    assert command(*replay).stderr == "" and written(tmp_path / "out") == 36
    produce(brokers, 2, 8)  # its transaction stays open
    krc.replay({}, "t", config_file=file, to=tmp_path / "out")
    assert written(tmp_path / "out") == 38
    said = command(*replay, "--isolation-level", "read_committed", status=1).stderr
    assert 'was started with isolation.level "read_uncommitted"' in said


def test_read_leaves_the_store_of_an_application_alone(file, tmp_path):
    add(file, f"offset.store.file={tmp_path / 'db'}\n")
    assert "name it with --store" in command("read", "-et", "t", "-F", file, status=2).stderr
    assert printed("-F", file, "--store", "") == 20 and not (tmp_path / "db").exists()
    assert printed("-F", file, "--store", tmp_path / "db") == 20


def test_a_file_creates_no_topic(file, brokers):
    add(file, "allow.auto.create.topics=true\n")
    command("read", "-et", "mistyped", "-F", file, status=1)
    assert int(brokers.tell("creations")) == 0


def test_verify_accepts_the_file(tmp_path, source):
    (file := tmp_path / "app.properties").write_text(APPLICATION)
    verify = "verify", "-d", source["log.dirs"], "-t", "txns", "--records"
    with_file = command(*verify, "-qF", file, stderr=subprocess.STDOUT)
    assert with_file.stdout == command(*verify, "-q", stderr=subprocess.STDOUT).stdout


@pytest.mark.parametrize("is_property", [False, True])
def test_python(is_property, file, brokers, tmp_path):
    properties = {"config.file": file} if is_property else {}
    how = {} if is_property else {"config_file": file}
    for more, count in ({}, 20), ({"isolation.level": "read_uncommitted"}, 23):
        (result,) = krc.replay(properties | more, "t", to=tmp_path / str(count), **how)
        assert result.account.delivered == count
        reading = Reading(krc.read(properties | more, "t", **how))
        while reading.fill():
            pass
        assert reading.range.accounts["t", 0].delivered == count
    with pytest.raises(krc.errors.InvalidError, match="only a properties file names it"):
        krc.replay(properties, "t", to=tmp_path / "member", join=True, **how)
    assert unread(brokers) == 14


@pytest.mark.parametrize("in_code", [None, False, True])
def test_the_advice_about_a_file_of_librdkafka_works(file, caplog, in_code):
    add(file, "enable.auto.commit=true\nauto.commit.interval.ms=9\nenable.auto.offset.store=false")
    properties = {} if in_code is None else {"enable.auto.commit": in_code}
    with krc.Consumer(properties, config_file=file) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        for batch in consumer:
            consumer.done(batch)
    told = [message for message in caplog.messages if "auto." in message]
    assert ["in code" in message for message in told] == [True] * (in_code is None)
    with krc.Consumer(properties, config_file=file) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        assert sum(map(len, consumer)) == (0 if in_code else 17)


def test_a_consumer_obeys_its_file(file):
    with krc.Consumer({}, config_file=file) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        assert sum(map(len, consumer)) == 17
