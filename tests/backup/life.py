"""A backup's life, by a seed: the cluster changes, and krc backs up, prunes and repairs.

    PYTHONPATH=tests/kafka python3 tests/backup/life.py [--released] FIRST-SEED [LAST-SEED]

After each step, the points that krc calls consistent restore to what the model had. Without a fault
every status is 0, and a fault is reported. `--released` uses only what earlier releases have.
"""

import random
import shutil
import signal
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

from model import NOW_MS, SETTING, fault_of
from scene import Scene, finish, krc, start

NAMES = "abc"
DAY_MS = 86_400_000
TIMES = [NOW_MS] * 4 + [1, NOW_MS - 400 * DAY_MS, NOW_MS + 4000 * DAY_MS]
STEPS = 30


@dataclass
class Saved:
    """How far the archive has a log, at least and at most; None: it may not have begun it."""

    log: object
    least: int | None
    most: int


class Life(Scene):
    def __init__(self, folder, seed, *, is_released=False):
        super().__init__(folder)
        self.random, self.is_released = random.Random(seed), is_released
        self.trace, self.states, self.saved = [], {}, {}
        self.may_lose = self.must_lose = self.has_run = self.was_killed = False
        self.lost_logs = []
        self.cluster.create("a", 2)
        self.cluster.create("b", 1, compacted=True)

    def note(self, *words):
        self.trace.append(" ".join(map(str, words)))

    # ---- The cluster changes

    def place(self, *, compacted=None):
        topics = self.cluster.topics
        places = [
            p for p in self.cluster.places() if compacted in (None, topics[p[0]].is_compacted)
        ]
        return self.random.choice(places) if places else None

    def produce(self):
        keys = self.random.choices("klm", k=self.random.randint(1, 3))
        producer = self.random.choice([0, 0, 0, 7, 8])
        self.cluster.produce(self.place(), keys, producer=producer, time=self.random.choice(TIMES))

    def end_transaction(self):
        self.cluster.end_transaction(self.random.choice([7, 8]), commits=self.random.random() < 0.7)

    def commit(self):
        log = self.cluster.log(place := self.place())
        self.cluster.commit(place, self.random.randint(log.start, log.stable))

    def retain(self):
        if (place := self.place(compacted=False)) is None:
            return
        log = self.cluster.log(place)
        saved = self.saved.get(id(log))
        limit = log.stable if not saved or self.random.random() < 0.2 else saved.least or 0
        starts = [b.offset for b in log.batches] + [log.end]
        self.cluster.trim(place, max(s for s in [log.start, *starts] if s <= max(limit, log.start)))
        if saved and log.start > (saved.least or 0):
            self.may_lose = True
            self.lost_logs += [log] * (saved.least is not None and log.start > saved.most)

    def compact(self):
        if place := self.place(compacted=True):
            self.cluster.compact(place)

    def create_or_delete(self):
        name, topics = self.random.choice(NAMES), self.cluster.topics
        creates = name not in topics or len(topics) == 1 or self.random.random() < 0.5
        if name in topics:
            gone = {id(log) for log in topics[name].logs}
            self.lost_logs = [log for log in self.lost_logs if id(log) not in gone]
            self.cluster.delete(name)
        if creates:
            self.cluster.create(name, self.random.randint(1, 3), compacted=name == "b")

    def reconfigure(self):
        name = self.place()[0]
        if self.random.random() < 0.3 and len(self.cluster.topics[name].logs) < 4:
            self.cluster.grow(name)
        else:
            self.cluster.configure(name, SETTING, self.random.randint(1, 99))

    def change(self):
        steps = [self.produce] * 8 + [self.end_transaction, self.commit, self.retain] * 2
        step = self.random.choice([*steps, self.compact, self.create_or_delete, self.reconfigure])
        step()
        self.note(step.__name__, {p: (g.start, g.stable, g.end) for p, g in self.logs()})
        return step

    def logs(self):
        return [(place, self.cluster.log(place)) for place in self.cluster.places()]

    # ---- Runs

    def words(self):
        if self.is_released:
            return self.replay_words()
        return self.backup_words(*self.random.choice([(), ("--keep", "1s"), ("--jobs", "2")]))

    def begin_run(self):
        for _, log in self.logs():
            self.saved.setdefault(id(log), Saved(log, None, log.stable)).most = log.stable
        return self.cluster.snapshot(), [(log, log.stable) for _, log in self.logs()]

    def end_run(self, done, states, stable):
        self.note("backup:", done)
        for point in self.points() if self.archive.exists() else ():
            self.states.setdefault(point["id"], states)
        self.was_killed = done.returncode == -signal.SIGKILL
        if self.was_killed:
            return
        right = {3} if self.must_lose else {0, 3} if self.may_lose else {0}
        assert done.returncode in right, done
        self.may_lose, self.has_run, self.lost_logs = False, True, []
        for log, offset in stable:
            self.saved[id(log)].least = offset
            self.may_lose |= log.start > offset
        self.check_point(self.points()[-1], states)
        if not self.is_released:
            assert self.status("--max-age", "1h", status=done.returncode)["consistent"]

    def run(self):
        self.must_lose = bool(self.lost_logs)
        before, stable = self.begin_run()
        self.end_run(krc(*self.words(), status=None), [before], stable)

    def run_killed(self):
        self.must_lose = bool(self.lost_logs)
        before, stable = self.begin_run()
        self.end_run(self.trapped(self.words(), self.random.randint(1, 60)), [before], stable)
        if self.was_killed and self.has_run and not self.is_released:
            assert "killed" in self.status(status=3)["failure"]

    def run_disturbed(self):
        """A deleted topic is a loss if the run has seen records that it has not saved."""

        def meanwhile():
            step = self.random.choice([self.change, self.change, self.create_or_delete])
            self.note("meanwhile:", step.__name__)
            step()
            self.may_lose |= any(all(log is not g for _, g in self.logs()) for log, _ in stable)
            states.append(self.begin_run()[0])

        before, stable = self.begin_run()
        states, self.must_lose = [before], False
        self.end_run(
            self.trapped(self.words(), self.random.randint(1, 60), meanwhile), states, stable
        )

    def run_with_others(self):
        if not self.has_run or self.is_released:
            return
        self.must_lose = bool(self.lost_logs)
        before, stable = self.begin_run()
        prune = "prune", self.archive, "--keep", "1s", "--execute"
        others = [start(*words) for words in (prune, ("verify", "-d", self.archive))]
        done = krc(*self.backup_words(), status=None)
        for other in map(finish, others):
            assert other.returncode == 0, other
        self.end_run(done, [before], stable)

    # ---- What is done to the archive

    def check_point(self, point, states=None):
        """After a kill, the newest point is chosen by its id."""
        assert point["consistent"], point
        done = self.restore("--point", point["id"])
        self.note("restore", point["id"], done.returncode)
        assert done.returncode == 0, done
        assert not (fault := fault_of(self.target.dump(), states or self.states[point["id"]])), (
            fault
        )

    def check_some_point(self):
        if self.has_run:
            self.check_point(self.random.choice([p for p in self.points() if p["consistent"]]))

    def prune(self):
        if self.has_run:
            how = ("--before", "@-90d") if self.is_released else ("--keep", "1s")
            self.note("prune:", krc("prune", self.archive, *how, "--execute", status=0))
            consistent = [point for point in self.points() if point["consistent"]]
            self.check_point(consistent[-1 if self.is_released else 0])

    def verify(self):
        if self.has_run:
            self.note("verify:", krc("verify", "-d", self.archive, status=0))
        if self.has_run and not self.is_released and not self.was_killed:
            assert "needs no repair" in (done := self.repair(status=0)).stderr, done

    def check_no_wrong_restore(self, archive):
        """Verify may pass only if all points restore."""
        verified = krc("verify", "-d", archive, status=None)
        self.note("verify:", verified)
        for point in [p for p in self.points(archive) if p["consistent"]][-3:]:
            done = self.restore("--point", point["id"], archive=archive)
            assert done.returncode == 0 or verified.returncode != 0, done
            fault = done.returncode == 0 and fault_of(self.target.dump(), self.states[point["id"]])
            assert not fault, fault

    def copy(self):
        if not self.has_run:
            return
        copy, files = self.folder / "copy", self.files()
        self.random.shuffle(files)
        left = files[: self.random.choice([0, 1, 1, 2, len(files) // 2])]
        self.note("copy without", left)
        shutil.rmtree(copy, ignore_errors=True)
        shutil.copytree(
            self.archive, copy, ignore=lambda d, ns: [n for n in ns if Path(d, n) in left]
        )
        if not left:
            krc("verify", "-d", copy, status=0)
        self.check_no_wrong_restore(copy)

    def spoil(self):
        pattern = self.random.choice(["**/*", "*/*.log*", "_krc/commits/**/*"])
        path = self.random.choice(self.files(pattern) or self.files())
        how = self.random.choice(["flip", "truncate", "empty", "delete", "stray"])
        data = bytearray(path.read_bytes())
        self.note(how, path)
        if how == "stray":
            path.with_name(self.random.choice([".DS_Store", path.name + ".bak"])).write_bytes(data)
        elif how == "delete" or not data:
            path.unlink()
        elif how == "flip":
            data[self.random.randrange(len(data))] ^= 0x10
            path.write_bytes(data)
        else:
            path.write_bytes(data[: len(data) // 2 if how == "truncate" else 0])

    def damage_and_repair(self):
        if not self.has_run or self.is_released:
            return
        for _ in range(self.random.choice([1, 1, 3])):
            self.spoil()
        self.check_no_wrong_restore(self.archive)
        plan = self.repair()
        done = self.repair("--execute", status=plan.returncode)
        self.note("repair:", done)
        assert done.returncode in (0, 3), done
        self.may_lose, self.lost_logs = True, []
        self.run()
        self.verify()
        for point in [p for p in self.points() if p["consistent"]][-4:]:
            self.check_point(point)

    def live(self):
        steps = [self.run] * 4 + [self.run_disturbed] * 3 + [self.run_killed, self.run_with_others]
        steps += [self.check_some_point, self.prune, self.verify, self.copy]
        steps += [self.damage_and_repair] * 2
        for _ in range(STEPS):
            for _ in range(self.random.randint(0, 8)):
                self.change()
            self.random.choice(steps)()


def live(folder, seed, **how):
    with Life(folder, seed, **how) as life:
        try:
            life.live()
        except BaseException:
            (folder / "trace").write_text("\n".join(life.trace) + "\n")
            print(f"seed {seed}:", *life.trace[-3:], sep="\n")
            raise


def main(*words):
    seeds = [int(word) for word in words if word != "--released"]
    failed = []
    for seed in range(seeds[0], seeds[-1] + 1):
        folder = Path(tempfile.mkdtemp(prefix=f"krc-life-{seed}-"))
        try:
            live(folder, seed, is_released="--released" in words)
            shutil.rmtree(folder)
        except AssertionError as error:
            print(f"FAILED in {folder}: {str(error)[:300]}\n...{str(error)[-1500:]}\n")
            failed.append(seed)
    print("failed seeds:", failed)
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
