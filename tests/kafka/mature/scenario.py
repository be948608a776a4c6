"""Follows the cutover guide with MirrorMaker 2, and topics that have expired and were compacted on
both sides.  The only change to a command is that it names all topics.  confluent-kafka judges."""

import glob
import json
import os
import random
import re
import sys
import tempfile
import time

import guide
from common import check, same
from kafka import Broker
from mirror import MirrorMaker
from processes import wait_until

from mature.ageing import NEW, OLD, TOPICS, age, await_copy, create_topics, new_records

# Kafka's default.  With the tests' five seconds, calls of librdkafka's admin client time out.
BROKER = "connections.max.idle.ms=600000\n"
# These let the copy's segments roll, and its cleaner stop, where ageing.py wants them to.
COPIER = "new.producer.batch.size=4096\nsync.topic.configs.enabled=false\n"
# Where each group is in each log, as a share of its offsets.
GROUPS = {"billing": 1, "search": 0.97, "reports": 0.7, "audit": 0.4}
BUSY = [name for name in TOPICS if name not in ("purged", "idle")]
OVERTAKEN = "missing in the target|were deleted in the source|has deleted unread offsets"


def last_values(records):
    return {key: value for key, value in {r.key: r.value for r in records}.items() if value}


class Operator:
    def __init__(self, folder, sides, chance):
        self.folder, self.sides, self.chance = folder, sides, chance
        self.old, self.new = sides

    def type_in(self, command, status=0):
        for_all = guide.for_topics(command, TOPICS)
        return guide.type_in(for_all, self.folder, self.sides).expect(status)

    def rows(self, command, status=0):
        return [json.loads(line) for line in self.type_in(command + " -J", status).out.splitlines()]

    def reset(self, command, row):
        self.type_in(command.replace("billing", row["group"]).replace("orders", row["topic"]))

    def produce_and_copy(self):
        for name in BUSY:
            self.old.send(name, new_records(self.chance, int(time.time() * 1000), 40))
            await_copy(self.sides, name)

    def place_groups(self):
        for name in TOPICS:
            for group, share in GROUPS.items():
                self.old.commit(group, name, int(self.old.ends(name)[1] * share))

    def check_no_offsets(self, when):
        same(when, {None}, {self.new.committed(g, name) for g in GROUPS for name in TOPICS})

    def check_unread(self, source, target, may_lack):
        """No group skips a record.  If `may_lack`, the target's cleanup may have removed some."""
        for name, topic in TOPICS.items():
            for group in GROUPS:
                gets = list(target.unread(group, name).values())
                wanted = list(source.unread(group, name).values())
                skipped = {*wanted} - {*gets}
                if may_lack:
                    skipped &= {*target.read(name).values()}
                elif topic.policy == "delete":
                    same(f"{group} reads nothing twice in {name}", len(wanted), len(gets))
                same(f"{group} skips nothing in {target.prefix}{name}", 0, len(skipped))
                if topic.policy == "compact":
                    is_current = last_values(wanted).items() <= last_values(gets).items()
                    same(f"{group} gets the last values of {name}", True, is_current)

    # ---- The guide's steps

    def rehearse(self):
        self.produce_and_copy()
        self.type_in(guide.COMPARE)
        self.type_in(guide.REHEARSE, 3).expect_word("would read the whole copy in old.purged")
        for name in TOPICS:
            self.new.consume("billing", name, 31)
        self.type_in(guide.END_REHEARSAL)
        self.check_no_offsets("the rehearsal leaves nothing behind")

    def compare(self):
        strict = self.rows(guide.COMPARE.replace("--allow-cleanup", ""), 3)
        same("cleanup has acted", [], [r["topic"] for r in strict if r["verdict"] == "equal"])
        self.type_in(guide.COMPARE).expect_word("apart from retention and compaction")
        for row in self.rows(guide.COMPARE):
            here, there = ({*side.read(row["topic"]).values()} for side in self.sides)
            same(f"the verdict of {row['topic']}", "cleaned up", row["verdict"])
            if TOPICS[row["topic"]].policy == "delete":
                wanted = len(there - here), len(here - there)
                same(f"excused in {row['topic']}", wanted, (row["expired"], row["overdue"]))

    def move(self, may_lack):
        """The status is 3 in any case, because only the copy of "purged" still has records."""
        plan = self.rows(guide.PLAN, 3)
        same("whether records are missing", may_lack, any(row["incomplete"] for row in plan))
        self.type_in(guide.MOVE, 3).expect_word("would read the whole copy in old.purged")
        staying = [row for row in plan if row["incomplete"] or row["verdict"] == "not found"]
        for group in {row["group"] for row in staying}:
            self.type_in(guide.MOVE.replace("--all-groups", f"-g {group} --force"), 3)
        for row in plan:
            if "the log end is right" in row["evidence"]:
                self.reset(guide.TO_LOG_END, row)
            elif row["verdict"] == "not found":
                self.reset(guide.TO_LOG_START, row)
            elif row["verdict"] != "exact":
                is_covered = re.search(f"{OVERTAKEN}|has read everything", row["evidence"])
                check("the guide covers the verdict", None if is_covered else repr(row))
        self.check_unread(self.old, self.new, may_lack=may_lack)

    def catch_up(self):
        for row in self.rows(guide.PLAN, 3):
            if re.search(f"{OVERTAKEN}|none of the records around", row["evidence"]):
                self.old.commit(row["group"], row["topic"], self.old.ends(row["topic"])[1])

    def check_lag(self):
        def records(command):
            head, *lines = map(str.split, self.type_in(command).out.decode().splitlines())
            return [int(line[head.index("RECORDS")]) for line in lines]

        wanted = [len(self.old.unread("billing", name)) for name in sorted(TOPICS)]
        same("RECORDS", [wanted, wanted], [records(guide.OLD_LAG), records(guide.NEW_LAG)])

    def roll_back(self):
        """The group "reports" has unread records that only the old cluster has compacted."""
        for name in TOPICS:
            for group in GROUPS:
                self.new.consume(group, name, 7)
        self.type_in(guide.MOVE_BACK, 3).expect_word("group reports is left alone")
        self.type_in(guide.MOVE_BACK + " --force", 3).expect_word(" 0 left alone")
        self.check_unread(self.new, self.old, may_lack=True)
        self.type_in(guide.UNDO)

    # ---- Faulty copies

    def verdicts(self):
        return {row["topic"]: row["verdict"] for row in self.rows(guide.COMPARE, 3)}

    def spoil(self):
        """Stands in for a copier that stops, and then loses a record of each topic."""
        now = int(time.time() * 1000)
        lost = dict.fromkeys(BUSY, ("another key", "lost", now))
        for name, value in ("users", "newer"), ("prices", None), ("carts", None):
            lost[name] = list(last_values(self.old.read(name).values()))[-1], value, now
        for name, record in lost.items():
            self.old.send(name, [record, ("last key", "copied", now + 1)])
        sound = dict.fromkeys(TOPICS, "cleaned up")
        same("a copier that has stopped", sound | dict.fromkeys(BUSY, "behind"), self.verdicts())
        for name in BUSY:
            self.new.send(name, [("last key", "copied", now + 1)])
        same("a lost record", sound | dict.fromkeys(BUSY, "different"), self.verdicts())
        for side in self.sides:
            side.send("users", [(*lost["users"][:2], now + 2)])
        same("a key that was written again", "cleaned up", self.verdicts()["users"])
        self.new.configure("purged", {"retention.ms": 1})
        wait_until("an empty copy", lambda: not self.new.read("purged"))
        same("both sides are empty", "equal", self.verdicts()["purged"])

    def follow_guide(self):
        self.place_groups()
        self.rehearse()
        self.compare()
        self.catch_up()
        self.move(may_lack=False)
        self.check_lag()
        self.roll_back()
        self.check_no_offsets("the next attempt starts anew")

        self.place_groups()  # this time, they cannot catch up
        self.produce_and_copy()
        self.type_in(guide.COMPARE)
        self.move(may_lack=True)
        self.roll_back()


def check_mature():
    sys.path += glob.glob("build/judges/lib/python*/site-packages")
    from mature.clients import Side

    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    chance = random.Random(seed)
    with (
        tempfile.TemporaryDirectory() as folder,
        Broker(f"{folder}/1", more=BROKER) as old,
        Broker(f"{folder}/2", more=BROKER) as new,
    ):
        sides = Side(old.bootstrap, ""), Side(new.bootstrap, "old.")
        operator = Operator(folder, sides, chance)
        create_topics(sides[OLD])
        more = guide.SETTINGS + COPIER  # the guide must override the isolation level
        maker = MirrorMaker(folder, sides, "read_uncommitted", 1000, ",".join(TOPICS), more)
        maker.begin()
        try:
            age(sides, chance)
            operator.follow_guide()
            maker.kill()
            operator.spoil()
        finally:
            maker.kill()
            sides[OLD].consumer.close()
            sides[NEW].consumer.close()
