"""A run with an end gives up on a cluster that makes no progress, and only on such a cluster."""

import functools
import sqlite3
import time

import krc
import krc.sql
import logs
import pytest

command = functools.partial(logs.krc, text=True, timeout=120)
TIMEOUT_MS = 300
SOON = "-X", f"default.api.timeout.ms={TIMEOUT_MS}"
LONG_SECONDS = 7 * TIMEOUT_MS / 1000
GIVEN_UP = "five times default.api.timeout.ms"


@pytest.fixture
def healthy(brokers):
    brokers.tell("create t 2")
    for partition in 0, 1:
        brokers.tell("produce t", partition, "0 0 k v k v k v")
    return brokers


@pytest.fixture
def leaderless(healthy):
    healthy.tell("lead t 1 -1")
    return healthy


def properties(brokers, **more):
    return {
        "bootstrap.servers": brokers.address,
        "default.api.timeout.ms": TIMEOUT_MS,
        "fetch.max.wait.ms": 20,
        **more,
    }


def save(given, path):
    def handler(db, batches):
        db.executemany("INSERT INTO saved VALUES (?)", [(r.offset,) for b in batches for r in b])

    with sqlite3.connect(path) as db:
        db.executescript(f"{krc.sql.schema('sqlite')} CREATE TABLE IF NOT EXISTS saved (at)")
    db.close()
    given = given | {"group.id": "g", "auto.offset.reset": "earliest"}
    with krc.sql.Consumer(given, lambda: sqlite3.connect(path)) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        consumer.run(handler)


# ---- A cluster that is dead at the start


def test_a_consumer_fails_and_then_ends(silent):
    consumer = krc.Consumer(silent | {"default.api.timeout.ms": TIMEOUT_MS})
    consumer.subscribe("t", until=krc.PRESENT_END)
    with pytest.raises(krc.errors.TimedOutError, match=f"not responded for {TIMEOUT_MS} ms"):
        consumer.poll()
    with pytest.raises(krc.errors.IncompleteError):
        consumer.poll()
    assert consumer.ended
    consumer.close()


def test_so_does_a_job_of_krc_sql(silent, tmp_path):
    with pytest.raises(krc.errors.TimedOutError, match="not responded"):
        save(silent | {"default.api.timeout.ms": TIMEOUT_MS}, tmp_path / "db")


def test_a_consumer_without_an_end_keeps_waiting(silent):
    with krc.Consumer(silent | {"default.api.timeout.ms": TIMEOUT_MS}) as consumer:
        consumer.subscribe("t")
        assert consumer.poll(LONG_SECONDS) is None and not consumer.ended


# ---- A partition without a leader


def test_read_prints_the_other_partitions(leaderless):
    done = command("read", "-e", "-t", "t", "-b", leaderless.address, *SOON, status=3)
    assert done.stdout == "v\n" * 3 and GIVEN_UP in done.stderr and "no leader" in done.stderr


@pytest.mark.parametrize("flags", [(), ("-g", "g", "--join")])
def test_the_next_replay_completes_the_output(leaderless, tmp_path, flags):
    job = "replay", "-t", "t", "-b", leaderless.address, "--to", tmp_path, *flags

    def count():
        return sum(len(file.read_text().splitlines()) for file in tmp_path.rglob("*.jsonl"))

    assert GIVEN_UP in command(*job, *SOON, status=3).stderr
    assert count() == 3
    leaderless.tell("lead t 1 1")
    command(*job)
    assert count() == 6


def test_a_replay_commits_an_unfinished_partition_first(healthy, tmp_path):
    def on_progress(_):
        healthy.tell("lead t 0 -1")
        healthy.tell("lead t 1 -1")

    with pytest.raises(krc.errors.IncompleteError, match=GIVEN_UP):
        krc.replay(
            properties(healthy),
            "t",
            to=tmp_path,
            format="parquet",
            until=5,
            on_progress=on_progress,
        )
    assert any(tmp_path.rglob("*.parquet"))


def test_a_first_start_of_krc_sql_gives_up(leaderless, tmp_path):
    with pytest.raises(krc.errors.IncompleteError, match=GIVEN_UP):
        save(properties(leaderless), tmp_path / "db")


def test_failing_commits_do_not_keep_a_run_alive(healthy):
    timed = {"group.id": "g", "auto.offset.reset": "earliest", "enable.auto.commit": True}
    consumer = krc.Consumer(properties(healthy) | timed | {"auto.commit.interval.ms": 50})
    consumer.assign("t", 0, until=9)
    batch = consumer.poll()
    for node in 1, 2:
        healthy.tell("mute", node, 1)
    consumer.done(batch)
    with pytest.raises(krc.errors.IncompleteError, match=GIVEN_UP):
        consumer.poll(60)
    assert consumer.ended
    consumer.close()


# ---- Waits that do not count


def test_a_pause_does_not_count(leaderless):
    with krc.Consumer(properties(leaderless)) as consumer:
        consumer.assign("t", 1, until=krc.PRESENT_END)
        consumer.pause("t", 1)
        assert consumer.poll(LONG_SECONDS) is None
        leaderless.tell("lead t 1 1")
        consumer.resume("t", 1)
        assert sum(map(len, consumer)) == 3


def test_the_time_of_the_program_does_not_count(leaderless):
    with krc.Consumer(properties(leaderless)) as consumer:
        consumer.subscribe("t", until=krc.PRESENT_END)
        assert len(consumer.poll()) == 3
        assert consumer.poll(0.05) is None
        time.sleep(LONG_SECONDS)
        assert consumer.poll(0.05) is None
        leaderless.tell("lead t 1 1")
        assert sum(map(len, consumer)) == 3


@pytest.mark.parametrize("is_time", [False, True])
def test_an_end_that_has_not_come_is_awaited(healthy, is_time):
    end = krc.until_time(int(time.time() * 1000) + 3_600_000) if is_time else 4
    with krc.Consumer(properties(healthy)) as consumer:
        consumer.subscribe("t", until=end)
        assert len(consumer.poll()) + len(consumer.poll()) == 6
        assert consumer.poll(LONG_SECONDS) is None and not consumer.ended


# ---- Members with an end


@pytest.mark.parametrize("protocol", ["classic", "consumer"])
def test_a_pattern_without_a_topic_fails_as_without_a_group(healthy, tmp_path, protocol):
    job = ("replay", "-t", "^none", "-b", healthy.address, "-X", f"group.protocol={protocol}")
    for flags in (("--to", tmp_path / "alone"), ("--to", tmp_path / "member", "-g", "g", "--join")):
        assert (
            'the cluster has no topics that match "^none"' in command(*job, *flags, status=1).stderr
        )


def test_a_member_reads_its_other_topics_before_it_fails(healthy, tmp_path):
    done = command(
        "replay",
        "-t",
        "t",
        "-t",
        "none",
        "-b",
        healthy.address,
        "--to",
        tmp_path,
        "-g",
        "g",
        "--join",
        status=3,
    )
    assert "none: the topic was not read" in done.stderr
    assert len(list(tmp_path.rglob("*.jsonl"))) == 2


# ---- A second subscription


@pytest.mark.parametrize("has_ended", [True, False])
@pytest.mark.parametrize("name", ["t", "^t"])
def test_a_second_subscription_reads_the_new_records(healthy, name, has_ended):
    with krc.Consumer(properties(healthy)) as consumer:
        consumer.subscribe(name, until=krc.PRESENT_END)
        assert len(consumer.poll()) + len(consumer.poll()) == 6
        assert not has_ended or (consumer.poll() is None and consumer.ended)
        healthy.tell("grow t 3")
        for partition in range(3):
            healthy.tell("produce t", partition, "0 0 k v")
        consumer.subscribe(name, until=krc.PRESENT_END)
        read = sorted((record.partition, record.offset) for batch in consumer for record in batch)
    assert read == [(0, 3), (1, 3), (2, 0)]
