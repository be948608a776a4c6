"""A backup's life with the real command, by a seed. No step depends on timing.

    PYTHONPATH=tests/kafka python3 tests/backup/life.py FIRST-SEED [LAST-SEED]

After each step, the points that krc calls consistent restore to what the model had. Without a fault
every status is 0, and a fault is reported. tests/lives has kills, races and expiry.
"""

import random
import shutil
import sys
import tempfile
from pathlib import Path

from model import NOW_MS, SETTING, fault_of
from scene import Scene, krc

NAMES = "abc"
DAY_MS = 86_400_000
TIMES = [NOW_MS] * 4 + [1, NOW_MS - 400 * DAY_MS, NOW_MS + 4000 * DAY_MS]
STEPS = 20


class Life(Scene):
    def __init__(self, folder, seed):
        super().__init__(folder)
        self.random = random.Random(seed)
        self.trace, self.states, self.lost_logs = [], {}, []
        self.saved = {}  # by the id of a log: the log, and how far the archive has it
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
        _, saved = self.saved.get(id(log), (log, log.stable))
        limit = log.stable if self.random.random() < 0.2 else saved
        starts = [b.offset for b in log.batches] + [log.end]
        self.cluster.trim(place, max(s for s in [log.start, *starts] if s <= max(limit, log.start)))
        if log.start > saved:
            self.lost_logs.append(log)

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

    def logs(self):
        return [(place, self.cluster.log(place)) for place in self.cluster.places()]

    # ---- Runs

    def run(self, *, was_repaired=False):
        done = self.back_up(*self.random.choice([(), ("--jobs", "2")]), status=None)
        self.note("backup:", done)
        assert done.returncode in ((0, 3) if was_repaired else (3 if self.lost_logs else 0,)), done
        self.lost_logs, self.saved = [], {id(log): (log, log.stable) for _, log in self.logs()}
        state = self.cluster.snapshot()
        for point in self.points():
            self.states.setdefault(point["id"], [state])
        self.check_restore()
        assert self.status("--max-age", "1h", status=done.returncode)["consistent"]

    # ---- What is done to the archive

    def files(self, pattern="**/*"):
        """Runs leave more records of themselves if they are slow."""
        return [path for path in super().files(pattern) if "runs" not in path.parts]

    def check_point(self, point):
        self.note("restore", point["id"])
        self.check_restore("--point", point["id"], state=self.states[point["id"]][0])

    def check_some_point(self):
        self.check_point(self.random.choice([p for p in self.points() if p["consistent"]]))

    def verify(self):
        self.note("verify:", krc("verify", "-d", self.archive, status=0))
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
            data[int(self.random.random() * len(data))] ^= 0x10
            path.write_bytes(data)
        else:
            path.write_bytes(data[: len(data) // 2 if how == "truncate" else 0])

    def damage_and_repair(self):
        for _ in range(self.random.choice([1, 1, 3])):
            self.spoil()
        self.check_no_wrong_restore(self.archive)
        plan = self.repair()
        done = self.repair("--execute", status=plan.returncode)
        self.note("repair:", done)
        assert done.returncode in (0, 3), done
        self.run(was_repaired=True)
        self.verify()
        for point in [p for p in self.points() if p["consistent"]][-4:]:
            self.check_point(point)

    def live(self):
        steps = [self.run] * 5 + [self.check_some_point, self.verify, self.copy]
        steps += [self.damage_and_repair] * 2
        self.run()
        for _ in range(STEPS):
            for _ in range(self.random.randint(0, 8)):
                self.change()
            self.random.choice(steps)()


def live(folder, seed):
    with Life(folder, seed) as life:
        try:
            life.live()
        except BaseException:
            (folder / "trace").write_text("\n".join(life.trace) + "\n")
            print(f"seed {seed}:", *life.trace[-3:], sep="\n")
            raise


def main(*words):
    seeds = [int(word) for word in words]
    failed = []
    for seed in range(seeds[0], seeds[-1] + 1):
        folder = Path(tempfile.mkdtemp(prefix=f"krc-life-{seed}-"))
        try:
            live(folder, seed)
            shutil.rmtree(folder)
        except AssertionError as error:
            print(f"FAILED in {folder}: {str(error)[:300]}\n...{str(error)[-1500:]}\n")
            failed.append(seed)
    print("failed seeds:", failed)
    return bool(failed)


if __name__ == "__main__":
    sys.exit(main(*sys.argv[1:]))
