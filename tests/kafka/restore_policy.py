"""A restore into a broker that has policies for creating and altering topics."""
import json
import tempfile
import time
from pathlib import Path

from common import attempt, check, differ, krc, run
from kafka import Broker, Helper
from processes import wait_until

DAY_MS = 86_400_000
WEEK = f"retention.ms={7 * DAY_MS}"
POLICIES = "alter.config.policy.class.name=Policies\ncreate.topic.policy.class.name=Policies\n"


class Cases:
    def __init__(self, folder, broker, helper):
        self.folder, self.cluster, self.helper = folder, ["-b", broker.bootstrap], helper
        helper("create", "state", 1, "cleanup.policy=compact", WEEK)
        self.fill("state", "--force", days=30)  # JSON lines do not say that it was compacted
        self.back_up("state")

    def fill(self, topic, *flags, days, has_keys=True):
        lines = Path(self.folder, "lines")
        record = {"topic": topic, "partition": 0, "value": "v",
                  "timestamp": int(time.time() * 1000) - days * DAY_MS}
        lines.write_text("".join(json.dumps(record | {"key": str(i) if has_keys else None}) + "\n"
                                 for i in range(20)))
        krc("restore", *self.cluster, "--jsonl", lines, "--execute", *flags)

    def back_up(self, topic):
        krc("replay", *self.cluster, "-t", topic, "--to", f"{self.folder}/of-{topic}", "--format",
            "segment", "--with-groups")

    def restore(self, prefix, topic, *flags):
        return run("restore", *self.cluster, "-d", f"{self.folder}/of-{topic}", "--topic-prefix",
                   prefix, "--execute", *flags)

    def records(self, topic):
        return krc("read", *self.cluster, "-t", topic, "-e", "-f", "%T %k %s\n").splitlines()

    def configure(self, topic, pair):
        self.helper("config", topic, *pair.split("="))

    def expect_settings(self, prefix, topic):
        wait_until(f"the saved settings of {prefix}{topic}", lambda: self.helper(
            "settings", prefix + topic) == self.helper("settings", topic))

    def expect_copy(self, prefix, topic, *flags):
        self.restore(prefix, topic, *flags).expect(0)
        self.expect_settings(prefix, topic)
        check(prefix + topic, differ(self.records(topic), self.records(prefix + topic)))

    def check_old_records(self):
        self.fill("old", days=30)
        self.back_up("old")
        self.configure("old", WEEK)
        self.back_up("old")
        self.restore("finite.", "old").expect(0).expect_word("--force")
        self.restore("plain.", "state").expect(3).expect_word("POLICY_VIOLATION").expect_word(
            "saved retention.ms: without")
        self.expect_copy("fixed.", "state")
        for canary in ("first", "second"):  # then retention has visited every log
            self.fill(canary, days=30)
            self.configure(canary, WEEK)
            wait_until("retention", lambda topic=canary: self.helper("start", topic, 0) != "0")
        for topic in ("finite.old", "plain.state", "fixed.state"):
            check(f"the records of {topic} stay", differ([20], [len(self.records(topic))]))
        self.restore("finite.", "old", "--force").expect(0)
        self.expect_settings("finite.", "old")

    def check_growing_archive(self):
        self.helper("create", "live", 1, WEEK, "message.timestamp.type=LogAppendTime",
                    "message.timestamp.before.max.ms=1")
        for first in (0, 10):
            self.helper("send", "live", 0, first, 10, 8)
            self.back_up("live")
            self.expect_copy("finite.", "live")
            self.expect_copy("bare.", "live", "--no-transactions")

    def check_records_without_keys(self):
        self.fill("keyless", days=0, has_keys=False)
        self.configure("keyless", "cleanup.policy=compact")
        self.back_up("keyless")
        self.expect_copy("any.", "keyless")

    def check_point_of_an_interrupted_restore(self):
        """The compacted target interrupts it, because the records have no keys."""
        archive = f"{self.folder}/of-twice"
        self.fill("twice", days=0, has_keys=False)
        krc("backup", *self.cluster, "-t", "twice", "--to", archive)
        first, point = self.records("twice"), json.loads(krc("points", archive, "-J"))["id"]
        self.helper("create", "own.twice", 1, "cleanup.policy=compact")
        chosen = "own.", "twice", "--point", str(point)
        self.restore(*chosen).expect(1).expect_word("nothing changed")
        self.restore(*chosen, "--force").expect(1)
        self.helper("send", "twice", 0, 0, 10, 8)
        krc("backup", *self.cluster, "-t", "twice", "--to", archive)
        self.configure("own.twice", "cleanup.policy=delete")
        # A broker shows a setting before its log has it, but applies changes in order.
        self.helper("create", "afterwards", 1)
        for wanted in first, self.records("twice"):
            self.restore("own.", "twice").expect(0)
            check("the records of its point", differ(wanted, self.records("own.twice")))
        check("no group is left", krc("offsets", "groups", *self.cluster, "-J") or None)

    def check_topic_of_the_user(self):
        self.helper("create", "own.state", 1, "retention.ms=-1")
        before = self.helper("settings", "own.state").split()
        self.restore("own.", "state", "--force").expect(0).expect_word("cleanup.policy is delete")
        check("its settings", differ(before, self.helper("settings", "own.state").split()))


def check_restore_policy():
    with tempfile.TemporaryDirectory() as folder, Broker(folder, more=POLICIES) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        cases = Cases(folder, broker, helper)
        for name in vars(Cases):
            if name.startswith("check_"):
                attempt(f"restore-policy: {name}", getattr(cases, name))
