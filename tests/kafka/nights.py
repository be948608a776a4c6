"""A backup that cron starts again and again, beside the applications of drill.py.  Topics come and
go, retention moves on, and on a few nights it deletes records too early.  NIGHTS says how many."""

import json
import os
import random
import tempfile
import time
from pathlib import Path

from common import check, krc, run, same
from drill import TOPICS, Site, check_exact, points
from kafka import Helper

NIGHTS = int(os.environ.get("NIGHTS", "60"))
CHANGELOG = "counter-digits-changelog"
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
        run("backup", *self.site.cluster, "--to", self.archive, "--keep", "10s").expect(
            3 * has_loss
        )
        self.seconds.append(time.monotonic() - began)
        run("status", self.archive, "--max-age", "1min").expect(3 * has_loss)
        files = [*self.archive.glob("clicks-*/*"), *self.archive.glob("visitor*/*")]
        self.sizes.append(sum(file.stat().st_size for file in files))

    def check_point(self, name, point):
        self.site.restore(self.archive, "--point", point["id"], "--topic-prefix", name).expect(0)
        check_exact(f"the {name} point", verdict := self.site.judge(name))
        print(f"nights: {name} {verdict}", flush=True)


def check_nights():
    with (
        tempfile.TemporaryDirectory() as folder,
        Site(f"{folder}/0") as site,
        Helper(site.bootstrap, folder) as helper,
    ):
        for topic in *TOPICS, "clicks":
            helper("create", topic, 2)
        site.work()
        for setting in (
            "segment.ms=2000",
            "delete.retention.ms=60000",
            "min.cleanable.dirty.ratio=0",
        ):
            helper("config", CHANGELOG, *setting.split("="))
        it = Nights(site, helper, Path(folder, "archive"))
        losses = set(it.dice.sample(range(1, NIGHTS - 1), 1 + NIGHTS // 100))
        for night in range(NIGHTS):
            it.back_up(night, has_loss=night in losses)
        for name in list(site.applications):
            site.end(name)
        run("verify", "-d", it.archive).expect(0)
        kept = points(it.archive)
        same("all points are consistent", [], [p for p in kept if not p["consistent"]])
        it.check_point("oldest.", kept[0])
        it.check_point("newest.", kept[-1])
        middle, last = max(it.sizes[: NIGHTS // 2]), max(it.sizes[NIGHTS // 2 :])
        check("the size levels off", None if last < 1.5 * middle else f"{middle}, then {last}")
        status = json.loads(krc("status", it.archive, "-J"))
        print(
            f"nights: {NIGHTS} runs of {sum(it.seconds) / NIGHTS:.1f} s, at most "
            f"{max(it.seconds):.1f} s; losses on {sorted(losses)}; {len(kept)} points; expiring "
            f"topics at most {middle} bytes in the first half, {last} in the second; {status}"
        )
