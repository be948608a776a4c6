"""Runs the commands of docs/migrate/cutover.md with two clusters and MirrorMaker 2. Kafka's
consumer says what each side has, and what each group would read."""
import json
import os
import random
import tempfile

from common import Running, check, differ, krc
from guide import COMPARE, MOVE, MOVE_BACK, PLAN, UNDO, type_in
from kafka import Broker, Helper
from mirror import PARTITIONS, TOPIC, Scenario
from processes import wait_until

NAMES = TOPIC, f"old.{TOPIC}"
GROUPS = [f"group-{i}" for i in range(8)]
OLD, NEW = 0, 1


class Cutover(Scenario):
    def shell(self, command, status):
        return type_in(command, self.folder, self.brokers).expect(status)

    def compare(self, verdict, *kinds):
        """The copy must have differences of these kinds."""
        here, there = self.read()
        lines = self.shell(COMPARE + " -J", 3 if kinds else 0).out.splitlines()
        for p, row in zip(range(PARTITIONS), map(json.loads, lines), strict=True):
            committed, copied = here.count("read_committed", p), there.count("read_committed", p)
            extra = (copied - committed).items()
            wanted = {"verdict": verdict, "missing": 0, "changed": 0,
                      "equal": (committed & copied).total(),
                      "notCopied": (committed - copied).total(),
                      "duplicates": sum(n for record, n in extra if record in committed),
                      "aborted": sum(n for record, n in extra if record not in committed)}
            check(f"compare, {verdict}", differ([row | wanted], [row]))
            check(f"compare, {kinds}", None if all(map(row.get, kinds)) else repr(row))

    def offsets(self, side, groups=GROUPS):
        return {(group, p): int(self.helpers[side]("committed", NAMES[side], p, group))
                for group in groups for p in range(PARTITIONS)}

    def check_unread(self, name):
        here, there = self.read()
        moved = self.offsets(NEW)
        for (group, p), offset in self.offsets(OLD).items():
            check(f"{name}, {group}", differ(
                [True, here.count("read_committed", p, offset)],
                [moved[group, p] >= 0, there.count("read_committed", p, moved[group, p])]))

    def member(self, side, group):
        servers = self.brokers[side].bootstrap
        self.helpers[side]("create", "idle", 1)
        member = Running(self.folder, group, "read", "-b", servers, "-t", "idle", "-g", group,
                         "--join")
        wait_until("a member", lambda: b"Stable" in krc("offsets", "groups", "-b", servers))
        return member

    def move(self):
        for p, end in enumerate(self.read()[OLD].ends):
            for i, group in enumerate(GROUPS):
                self.helpers[OLD]("commit", group, TOPIC, p,
                                  [0, end][i] if i < 2 else self.chance.randint(0, end))
        self.helpers[NEW]("commit", GROUPS[1], NAMES[NEW], 0, 3)
        before = self.offsets(NEW)
        self.shell(PLAN, 0).expect_word("8 to move").expect_word("16 exact")
        check("a plan changes nothing", differ([before], [self.offsets(NEW)]))
        members = self.member(OLD, GROUPS[2]), self.member(NEW, GROUPS[3])
        done = self.shell(MOVE, 3).expect_word("6 moved")
        done.expect_word("group-2 is left alone: it has active members in the source")
        done.expect_word("group-3 is left alone: it has active members in the target")
        check("groups with members", differ([{-1}], [{*self.offsets(NEW, GROUPS[2:4]).values()}]))
        for side, member in enumerate(members):
            member.interrupt().expect(0)
            self.helpers[side]("delete", "idle")
        wait_until("the deletion", lambda: b"idle" not in krc(
            "offsets", "export", "-b", self.brokers[OLD].bootstrap))
        self.shell(MOVE, 0).expect_word("8 moved")
        self.check_unread("moved")
        return before

    def roll_back(self, before):
        self.helpers[NEW]("commit", GROUPS[0], NAMES[NEW], 1, 17)
        self.shell(MOVE_BACK, 0).expect_word("8 moved")  # group-1 is only a marker further
        self.check_unread("moved back")
        self.shell(UNDO.replace("--force", ""), 3).expect_word("1 of 16 offsets have changed")
        self.shell(UNDO, 0)
        check("undone", differ([before], [self.offsets(NEW)]))

    def run(self):
        self.helpers[OLD]("create", TOPIC, PARTITIONS)
        self.produce()
        self.mirror(flush_ms=3600000)
        self.compare("equal")
        self.roll_back(self.move())
        self.produce()
        self.compare("behind", "notCopied")
        self.level = "read_uncommitted"  # and it begins again, because it has stored no offsets
        self.mirror(flush_ms=3600000)
        self.compare("different", "duplicates", "aborted")


def check_cutover():
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    with tempfile.TemporaryDirectory() as folder, Broker(f"{folder}/1") as old, \
            Broker(f"{folder}/2") as new, Helper(old.bootstrap, f"{folder}/1") as helper, \
            Helper(new.bootstrap, f"{folder}/2") as other:
        Cutover(folder, (old, new), (helper, other), "read_committed", random.Random(seed)).run()
