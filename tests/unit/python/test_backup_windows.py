"""A window of time from a backup has exactly the cluster's records, or the run has warned."""

import itertools
import random
import shutil
import time

import krc
import pytest
from logs import BUILD
from logs import krc as command
from scripted import Scripted
from test_windows import HOUR, T0, Topic, moment, offsets_in

each_way = pytest.mark.parametrize("way", ["read", "replay"])


def tick():
    """A time that no record and no run shares."""
    time.sleep(0.002)
    now = int(time.time() * 1000)
    time.sleep(0.002)
    return now


class SavedTopic(Topic):
    def __init__(self, brokers, folder):
        super().__init__(brokers, folder)
        self.backup = folder / "backup"
        self.tell("create other 1")

    def back_up(self, *words):
        self.tell("ongoing", *self.open)
        command("backup", "-b", self.address, "--to", self.backup, *words, status=None)

    def saved(self, way, start, until, to=None):
        """The offsets of a window in the backup, and whether it has warned."""
        to = to or next(self.outputs)
        words = way, "-qtt", "-d", self.backup, "--strict", f"-o@{start}", f"--until=@{until}"
        output = ["-f%o "] if way == "read" else ["--to", to]
        done = command(*words, *output, status=None, text=True)
        self.said = done.stderr
        assert done.returncode in (0, 3), self.said
        offsets = [*map(int, done.stdout.split())] if way == "read" else offsets_in(to)
        return offsets, done.returncode == 3


@pytest.fixture
def t(tmp_path):
    with Scripted(BUILD / "tests/backup/cluster") as brokers:
        yield SavedTopic(brokers, tmp_path)


@each_way
@pytest.mark.parametrize("behind", [0, 1])
def test_a_transaction_that_was_open_at_the_last_run(t, way, behind):
    for ms, producer in enumerate([0, 7] + [0] * behind):
        t.produce(T0 + ms, producer)
    t.back_up()
    assert t.saved(way, T0, T0 + 1) == ([0], False)
    assert t.saved(way, T0, T0 + 9) == ([0], True) and "open transaction" in t.said
    t.finish(7)
    t.back_up()
    assert t.saved(way, T0, T0 + 9) == ([*t.times], False)


@each_way
@pytest.mark.parametrize("event", ["left out", "deleted", "recreated"])
def test_a_run_vouches_only_for_its_topics(t, way, event):
    t.produce(T0)
    t.back_up()
    t.produce(tick())
    end = tick()
    if event != "left out":
        t.tell("delete t")
    if event == "recreated":
        t.tell("create t 1")
    selection = ["-tother"] * (event == "left out")
    t.back_up(*selection)
    assert t.saved(way, T0, T0 + 9) == ([0], False)
    assert t.saved(way, T0, end) == ([0], event == "left out")
    if event != "left out":
        read = command("read", "-tt", "-d", t.backup, f"-o@{T0}", f"--until=@{end}", text=True)
        assert "the topic was deleted" in read.stderr
    later = tick(), tick()
    t.back_up(*selection)
    assert t.saved(way, *later) == ([], event == "left out")
    t.back_up()
    assert t.saved(way, T0, end) == ([0, 1] if event == "left out" else [0], False)


@each_way
def test_a_restore_spoils_only_the_windows_that_have_later_records(t, way):
    start = tick()
    t.produce(tick())
    inside = tick()
    t.produce(tick())
    idle, saved = tick(), tick()
    t.back_up()
    t.tell("delete t")
    command("restore", "-d", t.backup, "-tt", "-b", t.address, "--execute", status=None)
    t.produce(tick())
    end = tick()
    t.back_up()
    assert t.saved(way, start, inside) == ([0], False), t.said
    read = command("read", "-tt", "-d", t.backup, f"-o@{start}", f"--until=@{inside}", text=True)
    assert "only repeats" in read.stderr and "to get its records" not in read.stderr
    assert t.saved(way, start, saved) == ([0, 1], False)
    assert t.saved(way, idle, saved) == ([], False)
    assert t.saved(way, start, end) == ([0, 1], True) and "archive.history=2" in t.said
    assert t.saved(way, "-1h", saved) == ([0, 1], False)
    assert t.saved(way, start, "-0s") == ([0, 1], True)
    with pytest.raises(krc.errors.IncompleteError, match="archive.history=2"):
        krc.replay({"log.dirs": t.backup}, "t", to=next(t.outputs), start=moment(start))
    command("read", "-tt", "-d", t.backup, f"-o@{start}", status=3)


@pytest.mark.parametrize("source", ["saved", "export"])
@pytest.mark.parametrize("later_records", [0, 1])
def test_a_finished_window_stays_sound_before_aborted_records(t, source, later_records, tmp_path):
    t.produce(T0)
    window = tick(), tick()
    for _ in range(3):
        t.back_up()
        assert getattr(t, source)("replay", *window, to=tmp_path / "out") == ([], False)
        assert source == "export" or t.said == ""
        t.produce(tick(), 7)
        t.finish(7, commits=False)
        for _ in range(later_records):
            t.produce(tick())


@each_way
@pytest.mark.parametrize(("hours", "size"), [(1, -1), (200, -1), (200, 1000)])
def test_a_backup_judges_a_deleted_start_as_its_cluster_does(t, way, hours, size, tmp_path):
    for ms in range(4):
        t.produce(T0 + ms)
    t.tell("trim t 0 2")
    t.retain(hours * HOUR, size)
    t.back_up()
    offsets, is_short = t.export(way, T0, T0 + 9)
    for _ in range(2):  # only a cluster tells how many bytes retention.bytes has counted
        assert t.saved(way, T0, T0 + 9, tmp_path / "out") == (offsets, is_short or size > 0)
    assert t.saved(way, T0 + 3, T0 + 9) == ([3], False)
    start = tick()
    t.produce(tick())
    end = tick()
    t.back_up()
    assert t.saved(way, start, end) == ([4], False)


@each_way
def test_a_pruned_start_is_a_warning_unless_the_output_has_it(t, way, tmp_path):
    t.retain(-1)
    t.produce(T0)
    t.back_up()
    assert t.saved(way, T0, T0 + 1, tmp_path / "out") == ([0], False)
    t.tell("trim t 0 1")
    t.back_up()
    start = tick()
    t.produce(tick())
    end = tick()
    t.back_up()
    command("prune", t.backup, f"--before=@{T0 + 1}", "--ignore-points", "--execute")
    assert t.saved(way, T0, end) == ([1], True)
    assert t.saved(way, start, end) == t.saved(way, T0 + 1, end) == ([1], False)
    assert way == "read" or t.saved(way, T0, end, tmp_path / "out") == ([0, 1], False)


def test_an_archive_does_not_mend_an_output_that_lacks_its_start(t, tmp_path):
    for ms in range(4):
        t.produce(T0 + ms)
    t.back_up()
    t.tell("trim t 0 2")
    assert t.export("replay", T0, T0 + 9, to=tmp_path / "out") == ([2, 3], True)
    window = f"-o@{T0}", f"--until=@{T0 + 9}"
    done = command("replay", "-tt", "-d", t.backup, *window, "--to", tmp_path / "out", status=1)
    assert b"replay into a new output" in done.stderr
    assert t.saved("replay", T0, T0 + 9) == ([0, 1, 2, 3], False)


@pytest.mark.parametrize("earlier", [0, 1])
def test_a_second_try_warns_if_the_first_one_began_too_early(t, earlier, tmp_path):
    t.produce(T0)
    t.back_up()
    for _ in range(earlier):
        t.produce(tick())
    start = tick()
    t.produce(tick())
    end = tick()
    assert t.saved("replay", start, end, tmp_path / "out") == ([], True)
    t.back_up()
    for _ in range(2):
        assert t.saved("replay", start, end, tmp_path / "out") == ([*t.times][1:], earlier > 0)
    assert t.saved("replay", start, end) == ([1 + earlier], False)


@pytest.mark.parametrize("is_first_run", [True, False])
def test_a_run_that_has_not_reached_its_point_proves_nothing(t, is_first_run):
    t.produce(T0)
    if not is_first_run:
        t.back_up("-tother")
    finished = [*t.backup.glob("_krc/points/*/*")]
    t.back_up()
    shutil.rmtree(t.backup / "_krc/runs")
    assert t.saved("read", T0, T0 + 1) == ([0], False)
    for point in {*t.backup.glob("_krc/points/*/*")} - {*finished}:
        point.unlink()
    (t.backup / "_krc/newest-point").unlink()
    assert t.saved("read", T0, T0 + 1) == ([0], True)


@pytest.mark.parametrize("right", ["DescribeConfigs t", "Read other", "Read t"])
def test_a_missing_right_matters_only_if_it_hides_the_records(t, right):
    t.produce(T0)
    t.tell("produce other 0 0", T0, "k v")
    t.back_up()
    t.tell("deny", right)
    t.produce(tick())
    t.tell("produce other 0 0", T0, "k v")
    end = tick()
    t.back_up()
    assert t.saved("read", T0, end) == (([0], True) if right == "Read t" else ([0, 1], False))


def test_records_are_read_although_the_record_of_runs_is_damaged(t):
    t.produce(T0)
    t.back_up()
    for path in t.backup.glob("_krc/runs/*/*"):
        path.write_text("?")
    done = command("read", "-tt", "-d", t.backup, f"-o@{T0}", f"--until=@{T0 + 1}", text=True)
    assert done.stdout == "v\n" and "cannot check whether" in done.stderr


@pytest.mark.parametrize("seed", range(8))
def test_each_try_of_a_window_is_right_or_warns(t, seed):
    """A scheduler exports the last two windows, each into its own output, after random runs."""
    chance, bounds, tries = random.Random(seed), [tick()], []
    t.back_up()
    for _ in range(8):
        for _ in range(chance.randrange(3)):
            t.produce(tick(), chance.choice((0, 0, 7, 8)))
        if t.open and chance.random() < 0.7:
            t.finish(chance.choice([*t.open]), chance.random() < 0.7)
        bounds.append(tick())
        selection = chance.choice(([], [], ["-tother"], None))
        if selection is not None:
            t.back_up(*selection)
        for start, end in itertools.pairwise(bounds[-3:]):
            is_whole = selection == [] and (not t.open or t.times[t.stable()] >= end)
            for way in "read", "replay":
                offsets, has_warned = t.saved(way, start, end, t.backup.with_name(str(start)))
                assert not (has_warned and is_whole) or "begins too early" in t.said, t.said
                tries += [(start, end, offsets)] * (not has_warned)
    assert tries
    for start, end, offsets in tries:
        assert offsets == [at for at, ms in t.times.items() if start <= ms < end]
