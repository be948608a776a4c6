"""A summary knows where the records of a lost commit were, but not its markers and gaps.

Each seed makes a backup whose files end in different ways, and repairs copies of it that have lost
some commits and files. SEEDS=FIRST:END chooses others."""

import os
import random
import shutil
import time

import pytest
from scene import Scene, finish, krc

SEEDS = range(*map(int, os.environ.get("SEEDS", "0:4").split(":")))
RUNS, COPIES = 6, 8
PLAIN, COMPACTED = ("a", 0), ("b", 0)


def back_up_often(s, chance, place):
    """Returns the state of each point."""
    states, how = {}, chance.choice(["zstd", "none"])
    for _ in range(RUNS):
        producers = chance.choice([[0], [0, 0], [7], [7], [7, 8], [8, 0]])
        for producer in producers:
            s.cluster.produce(place, "kl", producer=producer, padding=chance.choice([0, 9000]))
        for producer in filter(None, producers):
            s.cluster.end_transaction(producer, commits=chance.random() < 0.7)
        if place == COMPACTED:
            s.cluster.compact(place)
        s.back_up("--compress", how)
        states[s.points()[-1]["id"]] = s.cluster.snapshot()
    return states


@pytest.mark.parametrize("seed", SEEDS)
def test_a_repair_brings_back_each_offset_once(s, seed):
    """Only a log that is unchanged can replace files and the newest commit."""
    chance, place = random.Random(seed), COMPACTED if seed % 4 == 3 else PLAIN
    states = back_up_often(s, chance, place)
    sound, name, is_unchanged = s.archive, f"{place[0]}-0", seed % 4 < 2
    if seed % 4 == 2:
        s.cluster.trim(place, s.cluster.log(place).end)
    for copy in range(COPIES):
        s.archive = shutil.copytree(sound, s.folder / f"copy{copy}")
        newest, *older = s.files(f"_krc/commits/{name}/*/*")
        gone = chance.sample(older, chance.choice([1, 2, 4]))
        needs_cluster = is_unchanged and chance.random() < 0.6
        if needs_cluster:
            gone += chance.sample([newest, *s.files(f"{name}/*")], chance.choice([1, 2]))
        print("without", *gone, sep="\n")
        for path in gone:
            path.unlink()
        cluster = ("-b", s.source.address) if needs_cluster or chance.random() < 0.4 else ()
        for execute in (), ("--execute",):
            krc("repair", s.archive, *cluster, *execute, status=0)
        krc("verify", "-d", s.archive, status=0)
        point = chance.choice(sorted(states))
        s.check_restore("--point", point, state=states[point])
        s.check_restore(state=states[max(states)])


@pytest.mark.parametrize("how", ["zstd", "none"])
def test_a_topic_returns_after_its_files_expired_and_a_commit_was_lost(s: Scene, how: str) -> None:
    for _ in range(2):
        s.cluster.create("c")
        s.cluster.produce(("c", 0), "klm")
        s.back_up("--compress", how)
        s.cluster.delete("c")
    for _ in range(2):
        s.produce_everywhere()
        s.back_up()
    time.sleep(1)
    s.produce_everywhere()
    s.back_up("--keep", "1s")
    assert not s.files("c-0*/*")
    s.files("_krc/commits/c-0/*/*")[0].write_text("")
    s.repair("--execute", status=0)
    s.cluster.create("c")
    s.cluster.produce(("c", 0), "no")
    s.back_up()
    s.check_restore()


def test_a_topic_returns_after_its_files_expired_and_only_an_empty_commit_is_left(s):
    follower = s.follow("--compress", "none", "-X", "commit.max.delay.ms=200")
    s.wait_for_point()
    follower.terminate()
    assert finish(follower).returncode == 0
    s.cluster.delete("a")
    for _ in range(2):
        s.produce_everywhere()
        s.back_up()
    time.sleep(1)
    s.produce_everywhere()
    s.back_up("--keep", "1s")
    assert not s.files("a-0/*")
    for commit in s.files("_krc/commits/a-0/*/*")[:-1]:
        commit.unlink()
    s.repair("--execute", status=0)
    s.cluster.create("a")
    s.cluster.produce(("a", 0), "n")
    s.back_up()
    s.check_restore()


def test_a_log_that_is_all_in_its_point_needs_no_journal(s):
    s.cluster.create("c")
    s.cluster.produce(("c", 0), producer=7)
    s.cluster.produce(("c", 0), "lm")
    s.back_up()
    point, state = s.points()[-1]["id"], s.cluster.snapshot()
    shutil.rmtree(s.archive / "_krc/commits/c-0")
    s.cluster.end_transaction(7)
    s.cluster.delete("c")
    s.cluster.create("c")
    s.back_up()
    krc("verify", "-d", s.archive, status=0)
    for flags in [], ["--as-it-was"]:
        s.check_restore("--point", point, *flags, state=state)


def test_a_repair_marks_the_points_that_need_what_a_backup_has_lost_since(s):
    s.back_up()
    commits = set(s.files("_krc/commits/a-0/*/*"))
    s.cluster.produce(("a", 0), producer=7)
    s.cluster.end_transaction(7, commits=False)
    s.back_up()
    for path in set(s.files("_krc/commits/a-0/*/*")) - commits | set(s.files("a-0/*")[1:]):
        path.unlink()
    s.cluster.trim(("a", 0), 3)
    s.produce_everywhere()
    s.back_up(status=3)
    krc("verify", "-d", s.archive, status=3)
    assert "put a note into point" in s.repair("--execute").stderr
    krc("verify", "-d", s.archive, status=0)
    assert s.check_points() == [True, False, True]


@pytest.mark.parametrize("batches", [0, 1, 3])
@pytest.mark.parametrize(
    "when", ["before the loss", "before the repair", "after it", "after a run"]
)
def test_a_topic_is_recreated_around_the_loss_of_all_metadata(s, when, batches):
    def recreate_if(now):
        if now == when:
            s.cluster.delete("a")
            s.cluster.create("a", 2)

    s.back_up()
    recreate_if("before the loss")
    s.back_up()
    shutil.rmtree(s.archive / "_krc")
    assert "krc repair" in s.back_up(status=1).stderr
    assert "krc repair" in krc("status", s.archive, status=None).stderr
    recreate_if("before the repair")
    assert "--keep will delete" in s.repair("--execute", status=0).stderr
    recreate_if("after it")
    if when == "after a run":
        assert "saved 0 new records" in s.back_up().stderr
        recreate_if(when)
    for _ in range(batches):
        s.produce_everywhere()
    s.back_up()
    s.check_restore("--point", s.points()[-1]["id"])
    krc("verify", "-d", s.archive, status=0)


def test_the_saved_file_of_a_later_topic_does_not_vouch_for_earlier_records(s):
    s.back_up()
    s.cluster.delete("a")
    s.cluster.create("a")
    s.back_up()
    for path in s.files("krc-topics/id=*"):  # as if the first run was killed before it saved any
        path.unlink()
    shutil.rmtree(s.archive / "_krc")
    s.repair("--execute", status=0)
    s.cluster.produce(("a", 0), "klm")
    assert "counts as recreated" in s.back_up().stderr
    s.check_restore()


@pytest.mark.parametrize("lost", [0, 2])
def test_a_topic_that_has_deleted_all_saved_records_is_continued_after_a_repair(s, lost):
    s.back_up()
    shutil.rmtree(s.archive / "_krc")
    s.repair("--execute", status=0)
    s.cluster.produce(("a", 0), "klm")
    s.cluster.trim(("a", 0), 2 + lost)
    said = s.back_up(status=3 if lost else 0).stderr
    assert "recreated" not in said
    assert ("offsets 2 to 3 are lost" in said) == bool(lost)
    s.restore(status=0)
    assert len(s.target.dump()["a"][1][0][0]) == 5 - lost


@pytest.mark.parametrize("byte", [0, 15], ids=["offset", "leader epoch"])
@pytest.mark.parametrize("number", [0, 1])
def test_a_repair_notices_damage_that_no_batch_checksum_covers(s, byte, number):
    for _ in range(2):
        s.produce_everywhere()
        s.back_up("--compress", "none")
        s.produce_everywhere()
    shutil.rmtree(s.archive / "_krc/commits/a-0")
    file = s.files("a-0/*")[number]
    content = bytearray(file.read_bytes())
    content[12 + int.from_bytes(content[8:12], "big") + byte] ^= 0x10  # of the second batch
    file.write_bytes(content)
    s.repair("--execute", status=0)
    assert s.check_points() == [True, True]
    s.back_up()
    s.check_restore()


@pytest.mark.parametrize("has_two_batches", [False, True])
def test_a_repair_notices_a_last_batch_whose_offset_has_grown_a_little(s, has_two_batches):
    if has_two_batches:
        s.produce_everywhere()
    s.back_up("--compress", "none")
    shutil.rmtree(s.archive / "_krc/commits/a-0")
    (file,) = s.files("a-0/*")
    content = bytearray(file.read_bytes())
    last_at = 12 + int.from_bytes(content[8:12], "big") if has_two_batches else 0
    content[last_at + 6] ^= 0x10
    file.write_bytes(content)
    s.repair("--execute", status=3)
    s.back_up()
    assert s.check_points() == [False, True]
    s.check_restore()


def test_a_repair_keeps_the_records_behind_an_abort_at_the_last_point(s):
    s.cluster.produce(("a", 0), producer=7)
    s.cluster.end_transaction(7, commits=False)
    krc(*s.replay_words(), status=0)
    s.produce_everywhere()
    krc(*s.replay_words(), status=0)
    for path in s.files("_krc/points/*/*")[0], *s.files("_krc/newest-point"), *s.files("krc.db*"):
        path.unlink()
    s.repair("--execute", status=0)
    s.back_up()
    s.check_restore()


def test_the_commit_of_a_move_is_lost_with_the_settings(s):
    s.cluster.create("c")
    s.source.tell("identify first")
    s.back_up()
    s.source.tell("identify second")
    s.source.tell("topic-id c 200")
    for producer in 7, 0:  # only the point gets the record behind the open transaction
        s.cluster.produce(("c", 0), producer=producer)
    before = set(s.files("_krc/commits/c-0/*/*"))
    s.back_up("--moved-cluster")
    for path in set(s.files("_krc/commits/c-0/*/*")) - before | {s.archive / "_krc/settings"}:
        path.write_text("")
    s.repair("--execute", status=0)
    s.check_restore()
    s.produce_everywhere()
    s.back_up()
    s.check_restore()
