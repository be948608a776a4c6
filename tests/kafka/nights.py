"""A backup that cron starts again and again, beside the applications of drill.py.  Topics come and
go, retention moves on, and on a few nights it deletes records too early.  NIGHTS says how many.

Streams purges twice a second here, and tombstones stay for a minute, so this scenario needs two
cores for itself.  On a busy machine the backup really loses records, and says so."""

import os
import random
import tempfile
import time
from pathlib import Path

from common import check, run, same
from drill import TOPICS, Site, check_exact, points
from kafka import Helper

NIGHTS = int(os.environ.get("NIGHTS", "60"))
CHANGELOG = "counter-digits-changelog"
COMPACTION = "segment.ms=2000", "delete.retention.ms=60000", "min.cleanable.dirty.ratio=0"
CLICKS = 200  # each night


class Nights:
    def __init__(self, site, helper, archive):
        self.site, self.helper, self.archive = site, helper, archive
        self.dice, self.visitors, self.sizes, self.seconds = random.Random(1), set(), [], []

    def change_visitor(self):
        name = f"visitor{self.dice.randrange(4)}"
        if name in self.visitors:
            self.helper("delete", name)
            self.visitors.remove(name)
        else:
            self.helper("create", name, 2)
            self.helper("send", name, 0, 0, 50, 100)
            self.visitors.add(name)

    def back_up(self, night, *, has_loss):
        self.helper("send", "clicks", 0, night * CLICKS, CLICKS, 100)
        self.helper("trim", "clicks", 0, night * CLICKS + has_loss * CLICKS // 2)
        if self.dice.random() < 0.3:
            self.change_visitor()
        began = time.monotonic()
        done = run("backup", *self.site.cluster, "--to", self.archive, "--keep", "10s")
        self.seconds.append(time.monotonic() - began)
        if done.expect(3 * has_loss).status != 3 * has_loss:  # later nights would repeat it
            raise SystemExit(f"night {night} has failed after {self.seconds[-1]:.0f} s")
        run("status", self.archive, "--max-age", "1min").expect(3 * has_loss)
        files = [*self.archive.glob("clicks-*/*"), *self.archive.glob("visitor*/*")]
        self.sizes.append(sum(file.stat().st_size for file in files))

    def go_by(self):
        for topic in *TOPICS, "clicks":
            self.helper("create", topic, 2)
        self.site.work()
        for setting in COMPACTION:
            self.helper("config", CHANGELOG, *setting.split("="))
        losses = set(self.dice.sample(range(1, NIGHTS - 1), 1 + NIGHTS // 100))
        for night in range(NIGHTS):
            self.back_up(night, has_loss=night in losses)
        first, second = max(self.sizes[: NIGHTS // 2]), max(self.sizes[NIGHTS // 2 :])
        check("the size levels off", None if second < 1.5 * first else f"{first}, then {second}")
        print(
            f"nights: {NIGHTS} runs of {sum(self.seconds) / NIGHTS:.1f} s, at most "
            f"{max(self.seconds):.1f} s; losses on {sorted(losses)}; the topics that expire take "
            f"at most {first} bytes in the first half, and {second} in the second"
        )


def check_nights():
    with tempfile.TemporaryDirectory() as folder:
        archive = Path(folder, "archive")
        with Site(f"{folder}/0") as site, Helper(site.bootstrap, folder) as helper:
            Nights(site, helper, archive).go_by()
        run("verify", "-d", archive).expect(0)
        kept = points(archive)
        same("all points are consistent", [], [p for p in kept if not p["consistent"]])
        with Site(f"{folder}/1") as site:
            for name, point in ("oldest.", kept[0]), ("newest.", kept[-1]):
                site.restore(archive, "--point", point["id"], "--topic-prefix", name).expect(0)
                check_exact(f"the point {name}", verdict := site.judge(name))
                print(f"nights: {name} {verdict}", flush=True)
