"""Follows the cutover guide between two clusters with different logins.  The operator has exactly
the ACLs that the guide lists, and pastes each command that a warning suggests."""

import json
import re
import shlex
import sys
import tempfile
import time
from pathlib import Path

import guide
from common import Running, check, krc, same
from kafka import Broker, Helper
from processes import wait_until

PLAIN = "org.apache.kafka.common.security.plain.PlainLoginModule required"
SETTINGS = f"""\
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT,\
USERS:SASL_PLAINTEXT
sasl.enabled.mechanisms=PLAIN
listener.name.users.plain.sasl.jaas.config={PLAIN} user_{{0}}="{{0}}-secret";
"""
LOGIN = """\
security.protocol=SASL_PLAINTEXT
sasl.mechanism=PLAIN
sasl.username={0}
sasl.password={0}-secret
"""
TERMINAL = "import os, pty, sys; sys.exit(os.waitstatus_to_exitcode(pty.spawn(sys.argv[1:])))"

RECORDS = 40  # in each partition
TOPICS = {"orders": 3, "unread": 1, "expired": 2, "aging": 1}
PARTLY = "tom's-job"  # a shell needs it quoted
GROUPS = {
    "billing": {("orders", p): 25 for p in range(3)} | {("expired", p): RECORDS for p in (0, 1)},
    PARTLY: {("orders", 0): 10},
    "running": {("orders", p): 30 for p in range(3)},
    "slow": {("aging", 0): 5},
}


class Side:
    def __init__(self, name, broker, helper, prefix):
        self.name, self.helper, self.prefix = name, helper, prefix
        self.folder, self.admin = broker.folder, broker.bootstrap
        self.bootstrap = f"127.0.0.1:{broker.ports['USERS']}"
        self.login = f"{broker.folder}/{name}.properties"
        Path(self.login).write_text(LOGIN.format(name))

    def grant(self):
        names = {"cluster": ["kafka-cluster"], "group": GROUPS}
        names["topic"] = [self.prefix + topic for topic in TOPICS]
        acls = [
            f"{self.name},ALLOW,{re.sub('(?<=.)(?=[A-Z])', '_', operation)},{resource},{name}"
            for side, resource, operation in guide.ACLS
            if side in ("both", self.name)
            for name in names[resource]
        ]
        self.helper("acls", *acls)

    def offsets(self, group):
        places = [(topic, p) for topic, count in TOPICS.items() for p in range(count)]
        found = {
            (topic, p): int(self.helper("committed", self.prefix + topic, p, group))
            for topic, p in places
        }
        return {place: offset for place, offset in found.items() if offset >= 0}

    def commit(self, group, offsets):
        for (topic, p), offset in offsets.items():
            self.helper("commit", group, self.prefix + topic, p, offset)

    def start_member(self, group):
        self.helper("create", "idle", 1)
        flags = "-b", self.admin, "-g", group
        member = Running(self.folder, group, "read", *flags, "-t", "idle", "--join")
        wait_until("a member", lambda: b"Stable" in krc("offsets", "groups", *flags))
        return member


class Operator:
    def __init__(self, folder, old, new):
        self.folder, self.old, self.new = folder, old, new

    def paste(self, command, status=0):
        sides = self.old, self.new
        return guide.type_in(command, self.folder, sides, [it.login for it in sides]).expect(status)

    def type_in(self, command, status=0):
        return self.paste(guide.for_topics(command, TOPICS), status)

    def on_terminal(self, command, status=0):
        line = "stty cols 80; " + guide.for_topics(command, TOPICS)
        words = sys.executable, "-c", TERMINAL, "sh", "-c", line
        return self.paste(f"{shlex.join(words)} </dev/null", status).out.decode()

    def follow_advice(self, done, count):
        commands = re.findall(r" (krc offsets .* --execute)$", done.err.decode(), re.M)
        same(f"the suggestions of {done.line}", count, len(commands))
        for command in commands:
            self.paste(command)

    def check_offsets(self, what, side, wanted):
        same(what, wanted, {group: side.offsets(group) for group in wanted})

    def prepare(self):
        now = int(time.time() * 1000)
        lines = [
            {"topic": topic, "partition": p, "timestamp": now + i, "value": f"{topic} {p} {i}"}
            for topic, count in TOPICS.items()
            for p in range(count)
            for i in range(RECORDS)
        ]
        Path(path := f"{self.folder}/records").write_text("\n".join(map(json.dumps, lines)))
        for side in self.old, self.new:
            for topic, count in TOPICS.items():
                side.helper("create", side.prefix + topic, count)
            prefix = ["--topic-prefix", side.prefix] if side.prefix else []
            krc("restore", "--jsonl", path, "-b", side.admin, *prefix, "--no-transactions",
                "--execute")  # fmt: skip
            side.grant()
        for group, offsets in GROUPS.items():
            self.old.commit(group, offsets)
        for p in range(TOPICS["expired"]):
            self.old.helper("trim", "expired", p, RECORDS)

    # ---- The guide's steps

    def rehearse(self):
        for _ in range(2):  # the second run takes its results from the report
            done = self.type_in(guide.REHEARSE + " -J", 3).expect_word("the whole copy")
        done.expect_word("committed 0 of 5 offsets; 5 were already committed")
        self.type_in(guide.REHEARSE.replace("billing", shlex.quote(PARTLY))).expect_word(
            "committed 1 of 1 offset"
        )
        self.new.commit(PARTLY, {("orders", 1): 20, ("orders", 2): 20})
        self.new.commit("billing", {("orders", 0): 30, ("unread", 0): 20})
        self.follow_advice(self.type_in(guide.END_REHEARSAL, 3), 2)
        self.check_offsets("after the rehearsal", self.new, dict.fromkeys(GROUPS, {}))

    def move(self):
        member = self.old.start_member("running")
        self.type_in(guide.COMPARE)
        rows = self.type_in(guide.PLAN, 3).out.decode().splitlines()
        same("rows in a pipe", [it for it in rows if it.startswith("running")],
             [it for it in rows if "left alone: it has active members" in it])  # fmt: skip
        screen = self.on_terminal(guide.MOVE, 3)
        same("rows on a terminal", 3, len(re.findall(r"^running .* left alone ", screen, re.M)))
        check("one group is missing", None if " 1 groups-missing" in screen else screen)
        member.interrupt()
        self.follow_advice(self.type_in(guide.MOVE, 3).expect_word("4 moved"), 1)
        self.type_in(guide.MOVE)
        self.check_offsets("after the move", self.new, GROUPS)
        for command in guide.OLD_LAG, guide.NEW_LAG, guide.TO_LOG_START, guide.TO_LOG_END:
            self.paste(command)

    def roll_back(self):
        progress = {PARTLY: {("orders", 0): 12, ("orders", 1): 20}, "running": GROUPS["running"]}
        self.new.commit(PARTLY, progress[PARTLY])
        self.old.helper("trim", "aging", 0, RECORDS)  # the only offset of "slow"
        member = self.new.start_member("running")
        self.type_in(guide.MOVE_BACK, 3).expect_word("active members")
        member.interrupt()
        said = self.type_in(guide.MOVE_BACK, 3).expect_word("1 not found").err.decode()
        check("no further run is asked for", said if re.search("members|map-topic", said) else None)
        self.check_offsets("after the rollback", self.old, progress)
        self.follow_advice(self.type_in(guide.UNDO, 3), 1)
        self.check_offsets("after the undo", self.new, dict.fromkeys(GROUPS, {}))

    def migrate_again(self):
        """Whoever ignores the warning of the undo gets another chance."""
        self.new.commit(PARTLY, {("orders", 2): 20})
        plan = guide.PLAN.replace("--all-groups", f'-g "{PARTLY}"')
        self.follow_advice(self.type_in(plan, 3), 1)
        self.check_offsets("after the advice", self.new, {PARTLY: {}})


def check_logins():
    def broker(name):
        return Broker(f"{folder}/{name}", more=SETTINGS.format(name), listeners=["USERS"])

    with tempfile.TemporaryDirectory() as folder, broker("old") as old, broker("new") as new:
        with Helper(old.bootstrap, old.folder) as one, Helper(new.bootstrap, new.folder) as two:
            operator = Operator(folder, Side("old", old, one, ""), Side("new", new, two, "old."))
            operator.prepare()
            operator.rehearse()
            operator.move()
            operator.roll_back()
            operator.migrate_again()
