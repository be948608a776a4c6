"""What --keep and --before delete in a backup."""

import json
import time

import pytest
from logs import crc64
from model import NOW_MS
from scene import krc

A0, B0 = ("a", 0), ("b", 0)
DAY_MS = 86_400_000


def nights(s, count, *more):
    """Each is a second after the last, and the cluster keeps only the records of one."""
    for _ in range(count):
        s.cluster.trim(A0, s.cluster.log(A0).end)
        s.produce_everywhere()
        s.cluster.compact(B0)
        time.sleep(1.05)
        s.back_up(*more)


def move_point(path, by_ms, fields=("id", "time")):
    """As if the clock had been so far ahead when the point was taken."""
    text = path.read_text()
    point = json.loads(text)
    head, _, rest = text.partition(point["checksum"])
    for field in fields:
        rest = rest.replace(f'"{field}":{point[field]}', f'"{field}":{point[field] + by_ms}', 1)
    digits = f"{9_999_999_999_999 - point['id'] - by_ms:013}"
    moved = path.parent.parent / digits[:4] / f"{digits[4:]}.json"
    moved.parent.mkdir(exist_ok=True)
    moved.write_text(f"{head}{crc64(rest.encode())}{rest}")
    path.unlink()


def test_keep_levels_off_and_spares_compacted_topics(s):
    s.back_up()
    nights(s, 3, "--keep", "1s")
    assert (len(s.points()), len(s.files("a-0/*")), len(s.files("b-0/*"))) == (2, 2, 4)
    s.check_restore()
    krc("verify", "-d", s.archive, status=0)


def test_a_deleted_topic_goes_with_the_last_point_that_has_it(s):
    s.cluster.create("c")
    s.produce_everywhere()
    s.back_up()
    s.cluster.delete("c")
    nights(s, 1, "--keep", "1s")
    assert s.files("c-0/*")
    nights(s, 1, "--keep", "1s")
    assert not s.files("c-0/*")
    s.check_restore()


def test_an_excluded_topic_is_not_taken_for_deleted(s):
    s.back_up()
    nights(s, 2, "--keep", "1s", "--exclude", "b")
    assert s.files("b-0/*")


def test_a_run_that_fails_prunes_nothing(s):
    s.back_up()
    nights(s, 2)
    s.cluster.produce(A0)
    s.cluster.trim(A0, s.cluster.log(A0).end)
    s.back_up("--keep", "1s", status=3)
    assert len(s.points()) == 4


@pytest.mark.parametrize("before", ["@-90d", "@now", "@-6m"])
def test_before_spares_what_the_newest_point_needs(s, before):
    s.cluster.produce(A0, time=NOW_MS - 400 * DAY_MS)
    s.back_up()
    krc("prune", s.archive, "--before", before, "--execute", status=0)
    s.check_restore()
    krc("prune", s.archive, "--before", "@now", "--ignore-points", "--execute", status=0)
    assert not s.files("a-*/*")


@pytest.mark.parametrize(
    ("before", "advice"),
    [("@1790000000", "seconds"), ("@20200101000000", "2020-01-01"), ("@+1h", "in the future")],
)
def test_a_mistaken_time_is_refused(s, before, advice):
    s.back_up()
    files = s.files()
    words = "prune", s.archive, "--before", before, "--ignore-points", "--execute"
    assert advice in krc(*words, status=2).stderr
    assert s.files() == files


def test_every_printed_time_chooses_its_point(s):
    s.back_up()
    state = s.cluster.snapshot()
    nights(s, 1)
    line = krc("points", s.archive, status=0).stdout.splitlines()[1].split()
    printed = next(word for word in line if word.count("-") == 2)
    s.check_restore("--point", printed, state=state)


def test_a_clock_that_has_jumped_does_not_empty_the_window(s):
    for _ in range(3):
        s.produce_everywhere()
        s.back_up()
    move_point(s.files("_krc/points/*/*")[0], 400 * DAY_MS)
    krc("prune", s.archive, "--keep", "30d", "--execute", status=0)
    assert len(s.points()) == 3
    krc("prune", s.archive, "--keep", "6d", "--execute", status=0)
    assert [point["consistent"] for point in s.points()] == [True, True]


@pytest.mark.parametrize("is_deleted", [False, True], ids=["purged", "deleted"])
def test_keep_spares_the_records_of_an_overtaken_point(s, is_deleted):
    """A slow run gives its point the next free id."""
    s.back_up()
    state = s.cluster.snapshot()
    if is_deleted:
        s.cluster.delete("a")
    else:
        s.cluster.trim(A0, 2)
    s.back_up()
    slow, fast = (point["id"] for point in s.points())
    move_point(s.files("_krc/points/*/*")[1], fast + 1 - slow, fields=["id"])
    s.produce_everywhere()
    s.back_up("--keep", "1d")
    assert len(s.files("a-0/*")) == (1 if is_deleted else 2)
    s.check_restore("--point", fast + 1, state=state)


@pytest.mark.parametrize("is_deleted", [False, True])
def test_keep_spares_the_files_of_a_first_run_whose_point_is_yet_to_come(s, is_deleted):
    s.back_up()
    state, [point] = s.cluster.snapshot(), s.points()
    texts = {path: path.read_bytes() for path in s.files("_krc/points/*/*")}
    for path in texts:
        path.unlink()
    if is_deleted:
        s.cluster.delete("a")
    else:
        s.cluster.trim(A0, 2)
    s.produce_everywhere()
    s.back_up("--keep", "1d")
    for path, text in texts.items():
        path.write_bytes(text)
    s.check_restore("--point", point["id"], state=state)
