"""Runs the commands of docs/archive/restore.md with two clusters; the old one is killed before the
restore.  Kafka's consumer then has to read what it would have read there."""
import json
import os
import random
import re
import shlex
import shutil
import subprocess
import tempfile
from pathlib import Path

from broker import compacted
from common import KRC, Running, attempt, check, compare, differ, java_read, krc, run
from kafka import Broker, Helper
from processes import java, start, wait_until
from rights import Rights, tables

BACK_UP, RESTORE, *_ = re.findall(r"^```sh\nkrc (.*?)\n```",
                                  Path("docs/archive/restore.md").read_text(), re.M | re.S)
TOPICS = ("mixed", "compacted", "trimmed", "appended", "large")
RANDOM_GROUPS = 8
LINES = {"zstd": ["--compress", "zstd", "--rotate", "16KiB"],
         "base64": ["--compress", "gzip", "--encoding", "base64"],
         "hours": ["--partition-by", "hour"]}


def guide(line, folder, cluster):
    words = {"archive": f"{folder}/archive", "old:9092": cluster, "new:9092": cluster}
    return run(*(words.get(word, word) for word in shlex.split(line)))


def read(helper, folder, topics, level="read_committed"):
    helper("read", level, f"{folder}/read", *topics)
    return java_read(f"{folder}/read")


def content(records, since=None, prefix=""):
    return {(prefix + topic, p): [(r["timestamp"], r["key"], r["value"], r["headers"])
                                  for r in rows if since is None or r["offset"] >= since[topic, p]]
            for (topic, p), rows in records.items()}


def commit_groups(helper, offsets, chance):
    """At both ends, and anywhere between: on markers, in aborted transactions, in gaps."""
    picks = {"first": min, "last": max} | {f"any-{i}": chance.randint for i in range(RANDOM_GROUPS)}
    groups = {group: {p: pick(o["logStart"], o["end"]) for p, o in offsets.items()}
              for group, pick in picks.items()}
    for group, committed in groups.items():
        for partition, offset in committed.items():
            helper("commit", group, *partition, offset)
    return groups


def compare_groups(helper, groups, records, restored, prefix=""):
    for group, before in groups.items():
        after = {(prefix + topic, p): int(helper("committed", prefix + topic, p, group))
                 for topic, p in before}
        check(f"{group} has offsets", None if min(after.values()) >= 0 else after)
        compare(f"left for {group}", content(records, before, prefix), content(restored, after))


def check_following(folder, cluster):
    """A replay that never ends has saved the groups, too."""
    replay = Running(folder, "follow", "replay", "-b", cluster, "-t", "trimmed", "--follow", "--to",
                     f"{folder}/followed", "--format", "segment", "--with-groups")
    saved = Path(f"{folder}/followed/krc-topics/trimmed.json")
    wait_until("saved groups", saved.exists)
    replay.interrupt().expect(0)
    check("saved groups",
          differ([RANDOM_GROUPS + 2], [len(json.loads(saved.read_text())["offsets"])]))


def back_up(folder, seed):
    with Broker(f"{folder}/old", more="log.flush.start.offset.checkpoint.interval.ms=100\n") \
            as old, Helper(old.bootstrap, folder) as helper:
        helper("scenario", "begin", seed)
        helper("scenario", "end")
        helper("scenario", "commit")
        helper("abort-twice", "mixed", 0)  # the archive ends before the group "last"
        helper("await-markers")
        helper("create", "large", 2, "max.message.bytes=3000000", "retention.ms=86400000")
        helper("send-large", "large", 2_000_000)
        wait_until("compaction", lambda: compacted(old.logs))
        helper("config", "compacted", "min.compaction.lag.ms", 1 << 50)  # on both sides
        records, offsets = read(helper, folder, TOPICS)
        groups = commit_groups(helper, offsets, random.Random(seed))
        guide(BACK_UP, folder, old.bootstrap).expect(0)
        check_following(folder, old.bootstrap)
        for name, flags in LINES.items():
            krc("replay", "-b", old.bootstrap, "-t", "^.*", "--to", f"{folder}/{name}", *flags)
        return records, groups, {topic: helper("settings", topic).split() for topic in TOPICS}


def rights_to_restore():
    rows = {}
    for right, status, _ in tables()[2]:
        operation, resource = re.fullmatch(r"(\w+) on (?:the|each) (.*)", right).groups()
        acl = f"{operation.replace('Configs', '_CONFIGS')},{resource.replace(' ', '_')}"
        rows[f"ALLOW,{acl},*"] = operation, int(status)
    return rows


class Target:
    def __init__(self, it, records, groups, settings):
        self.it, self.helper, self.folder = it, it.helper, it.folder
        self.records, self.groups, self.settings = records, groups, settings
        self.archive = ["-d", f"{it.folder}/archive"]

    def restore(self, prefix, *flags):
        return run("restore", "--to-bootstrap-server", self.it.admin, "--topic-prefix", prefix,
                   "--execute", *flags)

    def compare(self, prefix, topics=TOPICS, keeps=lambda _: True):
        """Nothing has disturbed these restores, so they have no aborted records either."""
        restored, _ = read(self.helper, self.folder, [prefix + topic for topic in topics],
                           "read_uncommitted")
        wanted = {p: [*filter(keeps, rows)] for p, rows in self.records.items() if p[0] in topics}
        compare("restored", content(wanted, None, prefix), content(restored))
        return restored

    def check_guide(self):
        guide(RESTORE.replace("--execute", ""), self.folder, self.it.admin).expect(0)
        run("topics", "-b", self.it.admin, "-t", "mixed").expect(1)
        guide(RESTORE, self.folder, self.it.admin).expect(0)
        compare_groups(self.helper, self.groups, self.records, self.compare(""))
        for topic in TOPICS:
            check(f"settings of {topic}",
                  differ(self.settings[topic], self.helper("settings", topic).split()))
        onward = f"{self.folder}/onward"
        member = start(*java("200m", "Onward", self.it.admin, "any-0", onward, *TOPICS))
        check("a member's exit status", member.wait(120) or None)
        compare("a member continues", content(self.records, self.groups["any-0"]),
                content(java_read(onward)[0]))
        guide(RESTORE, self.folder, self.it.admin).expect(0).expect_word("restored 0 records")

    def check_other_backups(self):
        self.restore("dead.", "-d", f"{self.folder}/old/logs").expect(0)
        for name in LINES:
            self.restore(f"{name}.", "--jsonl", f"{self.folder}/{name}").expect(0)
        subprocess.run([KRC, "restore", "--jsonl", "-", "-b", self.it.admin, "--topic-prefix",
                        "piped.", "--execute"], input=krc("read", "-J", *self.archive), check=True,
                       capture_output=True)
        for name in ("dead", "piped", *LINES):
            self.compare(f"{name}.")

    def check_range(self):
        for prefix, backup in (("a.", self.archive), ("b.", ["--jsonl", f"{self.folder}/zstd"])):
            # Whether the range tears a transaction depends on the seed; either way it is unproven.
            how = ["--strict"] if backup is self.archive else []
            self.restore(prefix, *backup, "-t", "mixed", "-o", 33, "--until", 177, *how).expect(
                3 if how else 0)
            self.compare(prefix, ["mixed"], lambda record: 33 <= record["offset"] < 177)
            self.restore(prefix, *backup, "-t", "mixed", "-o", 33).expect(0)
            self.compare(prefix, ["mixed"], lambda record: record["offset"] >= 33)

    def check_obstacles(self):
        cases = {"too few partitions": [2], "delete old records": [3, "retention.ms=1000"],
                 "LogAppendTime": [3, "message.timestamp.type=LogAppendTime"],
                 "reject old records": [3, "message.timestamp.before.max.ms=1000"],
                 "is not empty": [3]}
        for i, (word, how) in enumerate(cases.items()):
            self.helper("create", f"{i}.mixed", *how)
            if word == "is not empty":
                self.helper("send", f"{i}.mixed", 2, 0, 1, 8)
            self.restore(f"{i}.", *self.archive, "-t", "mixed").expect(1).expect_word(word)
            check(f"{word}: nothing is written",
                  differ(["0"], [self.helper("end", f"{i}.mixed", 0)]))

    def check_small_batches(self):
        """The broker decompresses them, so krc learns only from its rejections what fits."""
        self.helper("create", "plain", 1)
        self.helper("send", "plain", 0, 0, 3000, 100)
        self.records |= read(self.helper, self.folder, ["plain"])[0]
        lines = self.it.write("plain",
                              krc("read", "-b", self.it.admin, "-t", "plain", "-eJ").decode())
        for i, more in enumerate((["max.message.bytes=2000"],
                                  ["max.message.bytes=100000", "compression.type=uncompressed"])):
            self.helper("create", f"{i}.plain", 1, *more)
            self.restore(f"{i}.", "--jsonl", lines).expect(0)
            self.compare(f"{i}.", ["plain"])

    def check_missing_file(self):
        shutil.copytree(f"{self.folder}/archive", f"{self.folder}/partial")
        shutil.rmtree(f"{self.folder}/partial/mixed-2")
        self.restore("partial.", "-d", f"{self.folder}/partial", "-t", "mixed").expect(3)
        self.compare("partial.", ["mixed"], lambda record: record["partition"] < 2)

    def check_histories(self):
        """A topic is recreated between two backups."""
        archive = Path(self.folder, "histories")
        replay = ["replay", "-b", self.it.admin, "-t", "re", "--to", archive, "--format", "segment",
                  "--with-groups"]

        def fill(first, offset):
            self.helper("create", "re", 1)
            self.helper("send", "re", 0, first, 50, 10)
            self.helper("commit", "rg", "re", 0, offset)
            return read(self.helper, self.folder, ["re"])[0], {"rg": {("re", 0): offset}}

        old = fill(0, 10)
        run(*replay).expect(0)
        saved = (archive / "krc-topics/re.json").read_text()
        self.helper("delete", "re")
        new = fill(100, 37)
        run(*replay).expect(1)
        check("the groups stay", differ([saved], [(archive / "krc-topics/re.json").read_text()]))
        run(*replay, "--new-history").expect(3)
        for prefix, (records, groups), flags in (("old.", old, ["--history", 1]),
                                                 ("new.", new, [])):
            self.restore(prefix, "-d", archive, *flags).expect(0).expect_word("recreated")
            self.records |= records
            compare_groups(self.helper, groups, records, self.compare(prefix, ["re"]), prefix)

    def run_with(self, acls, *flags):
        name = self.it.user({}, *acls)
        line = f"restore TO-USER -d {self.archive[1]} -t appended --topic-prefix {name}. "
        return name, self.it.run(name, line + " ".join(flags))

    def check_rights(self):
        """With those of docs/operate/permissions.md, and without each; the plan already says what to grant."""
        rows = rights_to_restore()
        name, done = self.run_with(rows, "--execute", "-q")
        check("with all rights", done.expect(0).err or None)
        _, without_any = self.run_with(["ALLOW,Describe,GROUP,other"])
        without_any.expect(1).expect_word("on transactional id")
        for acl, (operation, status) in rows.items():
            without_any.expect_word(f"grant {operation} on")
            others = [other for other in rows if other != acl]
            self.run_with(others)[1].expect(status).expect_word(f"grant {operation} on")
            name, done = self.run_with(others, "--execute")
            if done.expect(status).status != 1:
                self.compare(f"{name}.", ["appended"])
        name = self.it.user({"TOPIC": "Write"})
        self.helper("create", f"{name}.mixed", 3)
        self.it.run(name, f"restore TO-USER --jsonl {self.folder}/zstd -t mixed --execute "
                          f"--topic-prefix {name}.").expect(0).expect_word("grant DescribeConfigs")
        self.compare(f"{name}.", ["mixed"])

    def check_rights_to_save(self):
        line = "replay USER -t trimmed --to DIR --format segment --with-groups"
        rights = {"TOPIC": "Read", "CLUSTER": "Describe"}, "ALLOW,Describe,GROUP,*"
        self.it.run(self.it.user(*rights), line).expect(3).expect_word("grant DescribeConfigs")
        saver = self.it.user(*rights, "ALLOW,DESCRIBE_CONFIGS,TOPIC,*")
        self.it.run(saver, line).expect(0)
        name = self.it.user({}, *rights_to_restore())
        self.it.run(name, f"restore TO-USER -d {self.folder}/{saver} --point latest --execute "
                          f"--topic-prefix {name}.").expect(0)
        self.compare(f"{name}.", ["trimmed"])

    def check_hidden_groups(self):
        """The user may describe one group.  Only a right on the cluster shows the others."""
        acls = "ALLOW,Describe,GROUP,first", "ALLOW,DESCRIBE_CONFIGS,TOPIC,*"
        for rights, word in (({}, "grant Describe on the cluster"),
                             ({"CLUSTER": "Describe"}, "any-1")):
            name = self.it.user({"TOPIC": "Read"} | rights, *acls)
            for line in ("replay USER -t trimmed --to DIR --format segment --with-groups -q",
                         "offsets migrate USER -t trimmed --all-groups --same-offsets "
                         f"--to-store {self.folder}/{name}.db"):
                self.it.run(name, line).expect(3).expect_word(word)
            saved = json.loads(Path(f"{self.folder}/{name}/krc-topics/trimmed.json").read_text())
            check("visible groups", differ(["first"], [row["group"] for row in saved["offsets"]]))
            self.restore(f"{name}.", "-d", f"{self.folder}/{name}").expect(3).expect_word(
                "may lack groups")


def choose_seed():
    seed = int(os.environ.get("SEED", random.randrange(1 << 31)))
    print(f"check-brokers: SEED={seed} makes this scenario again", flush=True)
    return seed


def check_restore():
    with tempfile.TemporaryDirectory() as folder:
        saved = back_up(folder, choose_seed())
        with Rights(folder) as it, Helper(it.admin, folder) as it.helper:
            target = Target(it, *saved)
            for name in vars(Target):
                if name.startswith("check_"):
                    attempt(f"restore: {name}", getattr(target, name))
