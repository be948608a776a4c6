"""A replay refuses a range that contradicts its output, and accepts its own command again."""

import functools
import shutil
from datetime import datetime, timezone

import krc
import logs
import pytest
from logs import TIME, Record, write_log

command = functools.partial(logs.krc, text=True)


def produce(brokers, partition, *seconds):
    for second in seconds:
        brokers.tell("produce t", partition, 0, TIME + 1000 * second, "k", "v")


def contents(output):
    files = (path for path in output.rglob("*") if path.suffix in (".jsonl", ".log"))
    return {path: path.read_bytes() for path in files}


@pytest.fixture
def replay(brokers, tmp_path):
    """Each of the two partitions has a record per second, for ten seconds."""
    brokers.tell("create t 2")
    for partition in 0, 1:
        produce(brokers, partition, *range(10))
    words = "replay", "-qb", brokers.address, "-tt", "--to", tmp_path / "out"
    return lambda *more, **how: command(*words, *more, **how).stderr


@pytest.mark.parametrize("jobs", [1, 2])
@pytest.mark.parametrize(
    "wrong",
    ["--from-beginning", "-o2", "-o-9", f"-o@{TIME}", "-o9", "--until=5",
     f"--until=@{TIME + 5000}"],
)
def test_no_partition_is_written(wrong, jobs, replay, tmp_path):
    replay("-p1", "-o4", "--until", 7)
    before = contents(tmp_path / "out")
    assert "t-1 cannot" in replay(wrong, "--jobs", jobs, status=1)
    assert contents(tmp_path / "out") == before
    assert replay() == ""


def test_an_output_with_journals(replay, brokers, tmp_path):
    command("backup", "-b", brokers.address, "--to", tmp_path / "out", "--compress", "none")
    produce(brokers, 0, 11)
    assert "cannot end at offset 5" in replay("--format", "segment", "--until", 5, status=1)
    assert replay("--format", "segment", "--from-beginning") == ""


@pytest.mark.parametrize(
    "words",
    ["--from-beginning", "-o4 --until=7", "-o-3", f"-o@{TIME + 3000} --until=@{TIME + 6000}",
     f"--until=@{TIME + 10500}", "--until=@-1h", "--until=hwm"],
)
def test_the_same_command_works_again(words, replay, brokers):
    assert replay(*words.split()) == replay(*words.split()) == ""
    produce(brokers, 0, 10, 11, 2)
    brokers.tell("trim t 0 3")
    assert replay(*words.split()) == replay(*words.split()) == ""


def test_a_later_end_continues(replay, tmp_path):
    for end in 3, f"@{TIME + 5000}", 8, "end":
        assert replay("--until", end) == ""
    assert [text.count(b"\n") for text in contents(tmp_path / "out").values()] == [10, 10]


def test_a_loss_may_pass_the_end(replay, brokers):
    replay("--until", 5, "-c2")
    brokers.tell("trim t 0 8")
    replay("--until", 5, "--new-losses-only", status=3)
    assert replay("--until", 5, "--new-losses-only") == ""


@pytest.mark.parametrize("form", ["jsonl", "segment"])
def test_an_end_inside_a_transaction_or_a_gap(form, source, tmp_path):
    words = "replay", "-qd", source["log.dirs"], "-ttxns", "-tcompacted", "--format", form
    for end in range(1, 100, 7):
        for _ in range(2):
            command(*words, "--to", tmp_path / "out", "--until", end)


def test_a_shorter_log_is_no_contradiction(tmp_path):
    words = "replay", "-qd", tmp_path / "log", "--to", tmp_path / "out", "--new-history"
    write_log(tmp_path / "log", [Record(b"v")] * 9)
    command(*words)
    shutil.rmtree(tmp_path / "log")
    write_log(tmp_path / "log", [Record(b"w")] * 3)
    assert "cannot end" not in command(*words, "--until", 3, status=3).stderr


def test_python(replay, brokers, tmp_path):
    run = functools.partial(
        krc.replay, {"bootstrap.servers": brokers.address}, "t", to=tmp_path / "out"
    )
    run(start=4, until=7)
    early = datetime.fromtimestamp(TIME / 1000 + 5, timezone.utc)
    for wrong in {"start": krc.EARLIEST}, {"until": 5}, {"until": early}:
        with pytest.raises(krc.errors.MismatchError, match="new output"):
            run(**wrong)
    assert [result.account.delivered for result in run()] == [6, 6]
