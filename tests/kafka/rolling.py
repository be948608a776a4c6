"""A rolling cutover: three producers move one by one while the real MirrorMaker 2 copies, and is
killed and started again. The copy gains partitions, and an idle one expires there. Kafka's consumer
says whether a group that is migrated or translated leaves a record unread."""
import json
import os
import random
import tempfile

from common import LEVELS, attempt, check, run
from kafka import Broker, Helper
from migrate import migrate, rows
from mirror import PARTITIONS, TOPIC, Logs, MirrorMaker
from processes import wait_until

COPY, PRODUCERS, GROUPS = f"old.{TOPIC}", 3, 8
BUSY, IDLE = range(PARTITIONS)


class Rolling:
    def __init__(self, folder, brokers, helpers, level, chance):
        self.folder, self.brokers, self.helpers = folder, brokers, helpers
        self.level, self.chance = level, chance  # of MirrorMaker's consumer
        self.sent = 0

    def read(self):
        return Logs(self.folder, self.helpers[0], TOPIC), Logs(self.folder, self.helpers[1], COPY)

    def produce(self, moved):
        """The first `moved` producers write to the copy. The last one has transactions."""
        for producer in [*range(PRODUCERS)] * 3:
            self.sent += 100
            side, count = int(producer < moved), self.chance.randint(1, 20)
            if producer == PRODUCERS - 1 and side == 0:
                for how in self.chance.choice(["never", "later"]), "once":
                    self.sent += 100
                    self.helpers[0]("attempt", TOPIC, 1, self.sent, count, how)
            else:
                self.helpers[side]("send", (TOPIC, COPY)[side], BUSY, self.sent, count, 10)

    def wait_for_copy(self, maker):
        def has_all():
            if not maker.running():
                raise SystemExit(open(f"{self.folder}/output").read()[-2000:])
            here, there = self.read()
            return not any(here.count(self.level, p) - there.count(self.level, p)
                           for p in range(PARTITIONS))
        wait_until("the copy", has_all, 180)

    def move_producers(self):
        """The first MirrorMaker never stores its offsets, so the second copies everything again."""
        self.helpers[0]("create", TOPIC, PARTITIONS)
        self.helpers[0]("send", TOPIC, IDLE, 0, 10, 10)
        for stages in (0, 1), (2, 3):
            maker = MirrorMaker(self.folder, self.brokers, self.level, flush_ms=3600000)
            maker.begin()
            try:
                for moved in stages:
                    self.produce(moved)
                    self.wait_for_copy(maker)
            finally:
                maker.kill()
        self.helpers[1]("partitions", COPY, 2 * PARTITIONS)
        self.helpers[1]("trim", COPY, IDLE, self.helpers[1]("end", COPY, IDLE))

    def translate(self, offsets, *flags):
        with open(f"{self.folder}/offsets.json", "w") as out:
            json.dump({TOPIC: offsets}, out)
        return run("offsets", "translate", "--from-file", out.name, "-b", self.brokers[0].bootstrap,
                   "--to-bootstrap-server", self.brokers[1].bootstrap, *flags)

    def check_group(self, group, offsets, logs):
        """Returns whether records that only the copy has have moved the offset back."""
        here, there = logs
        done = migrate(self.brokers, group, "--topic-prefix", "old.")
        found = {partition: row for (_, partition), row in rows(done).items()}
        translated = self.translate(offsets, "--topic-prefix", "old.")
        may_repeat = any(row["again"] != row["againUncommitted"] for row in found.values())
        moved = {COPY: {str(p): row["toOffset"] for p, row in found.items()}}
        wanted = max(done.status, 3 * may_repeat), moved
        got = translated.status, json.loads(translated.out or "null")
        check(f"{group}, translated alike", None if got == wanted else f"{got}, not {wanted}")
        check(f"{group}, idle", None if found[IDLE]["toOffset"] == there.ends[IDLE]
              and not found[IDLE]["incomplete"] else repr(found[IDLE]))

        row = found[BUSY]
        gets = there.count("read_committed", BUSY, row["toOffset"])
        own = set(there.count("read_committed", BUSY)) - set(here.count("read_uncommitted", BUSY))
        unread = here.count("read_committed", BUSY, offsets[BUSY])
        never = len((own | unread.keys()) - gets.keys())
        check(f"{group}, passed", f"{never} are never read: {row}" if never else None)
        had = here.count("read_committed", BUSY)
        again = sum(count - unread[record] for record, count in gets.items() if record in had)
        is_bounded = again <= row["again"]
        check(f"{group}, repeats", None if is_bounded else f"{again} are repeated: {row}")
        return "this offset is earlier" in row["evidence"]

    def run(self):
        self.move_producers()
        logs = self.read()
        ends, passing = logs[0].ends, 0
        for number in range(GROUPS):
            group = f"group-{number}"
            offsets = {BUSY: ends[BUSY] * (number + 1) // GROUPS, IDLE: ends[IDLE]}
            for partition, offset in offsets.items():
                self.helpers[0]("commit", group, TOPIC, partition, offset)
            passing += self.check_group(group, offsets, logs)
        check("some groups move back", None if 0 < passing < GROUPS else f"{passing} do")


def check_level(level, chance):
    with tempfile.TemporaryDirectory() as folder, Broker(f"{folder}/1") as here, \
            Broker(f"{folder}/2") as there, Helper(here.bootstrap, f"{folder}/1") as helper, \
            Helper(there.bootstrap, f"{folder}/2") as other:
        Rolling(folder, (here, there), (helper, other), level, chance).run()


def check_rolling():
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    for level in LEVELS:
        attempt(f"a rolling cutover with {level}", check_level, level, random.Random(seed))
