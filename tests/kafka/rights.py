"""Runs each command with only the rights that docs/operate/permissions.md lists for it, and without
each of them. A principal is the subject of an unsigned token."""
import itertools
import json
import os
import re
import tempfile
import time

import traces
from broker import compacted
from common import Running, attempt, check, differ, krc, run, same
from kafka import Helper, Node, free_ports
from processes import wait_until
from secure import OAUTH_MODULE, token
from txns import STRANGER, produce

PAGE = "docs/operate/permissions.md"
SETTINGS = f"""\
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,\
PROXIED:PLAINTEXT,USERS:SASL_PLAINTEXT,SHORT:SASL_PLAINTEXT
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.users.oauthbearer.sasl.jaas.config={OAUTH_MODULE} required;
listener.name.short.oauthbearer.sasl.jaas.config={OAUTH_MODULE} required;
listener.name.short.connections.max.reauth.ms=2500
transaction.partition.verification.enable=false
offset.metadata.max.bytes=1024
"""
GROUPS = 150  # each has committed offset 10 of t-0, which has 50 records
UNCHANGED = "t,0,10"
BOUND = b'"lagIsUpperBound":true|is an upper bound|<=40|&le;40'
COMPARE = "compare -t t --map-topic t=copy --ignore-timestamps -J "
MIGRATE = "offsets migrate -t t --map-topic t=copy --execute -g "

# COMMAND -> its arguments, a pattern of its output, and the group's offsets afterwards. USER and
# ADMIN stand for the cluster as these principals.
COMMANDS = {
    "read": ("read USER -t t -e -f %o,", "^0,.*,49,$", UNCHANGED),
    "replay": ("replay USER -t t --to DIR", "", UNCHANGED),
    "read -g": ("read USER -t t -e -g GROUP -o stored -f %o,", "^10,.*,49,$", UNCHANGED),
    "read --commit": ("read USER -t t -e -g GROUP --commit -f %o,", "^10,.*,49,$", "t,0,50"),
    "read --join": ("read USER -t t -c 40 -g GROUP --join -f %o,", "^10,.*,49,$", "t,0,50"),
    "replay --join": ("replay USER -t t -g GROUP --join --to DIR", "", "t,0,50"),
    "replay --commit": ("replay USER -t t -g GROUP --commit --to DIR", "", "t,0,50"),
    "topics": ("topics USER -t t -J", '"lastStableOffset":50', UNCHANGED),
    "offsets at": ("offsets at USER -t t", r"\b50\b", UNCHANGED),
    "offsets list": ("offsets list USER -t t -g GROUP -J", '"lag":40,', UNCHANGED),
    "offsets lag": ("offsets lag USER -t t -g GROUP -J", '"lag":40,', UNCHANGED),
    "offsets groups": ("offsets groups USER -t t -g GROUP -J", '"lag":40', UNCHANGED),
    "offsets export": ("offsets export USER -t t -g GROUP", UNCHANGED, UNCHANGED),
    "watch": ("watch USER -t t -g GROUP --once --interval-ms 100", "<=40 ", UNCHANGED),
    "report": ("report USER -t t -g GROUP --html -", "&le;40<", UNCHANGED),
    "offsets lag --exact": ("offsets lag USER -t t -g GROUP --exact -J", '"lagRecords":40,',
                            UNCHANGED),
    "offsets import": ("offsets import USER -g GROUP CSV", "", "t,0,20"),
    "offsets reset": ("offsets reset USER -t t -g GROUP --to-latest --execute", "", "t,0,50"),
    "offsets delete": ("offsets delete USER -g GROUP --execute", "", ""),
    "offsets delete -t": ("offsets delete USER -t t -g GROUP --execute", "", ""),
    "offsets migrate at the source": (MIGRATE + "GROUP USER TO-ADMIN --ignore-timestamps", "",
                                      "copy,0,10 t,0,10"),
    "offsets migrate at the target": (MIGRATE + "GROUP ADMIN TO-USER --ignore-timestamps", "",
                                      "copy,0,10 t,0,10"),
    "offsets migrate --all-groups at the target": (
        "offsets migrate --all-groups --store STORE --same-offsets TO-USER --execute", "^GROUP",
        "t,0,20"),
    "offsets migrate --undo": ("offsets migrate --undo MOVED TO-USER --execute", "undone", "t,0,5"),
    "offsets migrate --undo where the group had no offset": (
        "offsets migrate --undo CREATED TO-USER --execute", "undone", ""),
    "compare at the source": (COMPARE + "USER TO-ADMIN", '"equal":50,', UNCHANGED),
    "compare at the target": (COMPARE + "ADMIN TO-USER", '"equal":50,', UNCHANGED),
    "txns": ("txns USER -t open -J", '"firstOffset":0', UNCHANGED),
    "txns abort": ("txns abort USER -t open --include-open --execute -J", '"firstOffset":0',
                   UNCHANGED),
}
RESOURCES = ("TOPIC", "GROUP", "CLUSTER")


def tables():
    """The rows of each table of the page, without titles, as lists of cells."""
    with open(PAGE) as page:
        found = re.findall(r"(?:^\|.*\n)+", page.read(), re.M)
    return [[[cell.strip().replace("`", "") for cell in line.split("|")[1:-1]]
             for line in table.splitlines()[2:]] for table in found]


def needs():
    """COMMAND -> RESOURCE -> operation."""
    return {command: {resource: right
                      for resource, right in zip(RESOURCES, rights, strict=True) if right}
            for commands, *rights in tables()[0] for command in commands.split(", ")}


def weakened(rights, resource):
    """With the next weaker right on a resource: Describe, or none."""
    return {name: right if name != resource else "Describe" for name, right in rights.items()
            if name != resource or right != "Describe"}


class Rights:
    def __init__(self, folder):
        self.folder, self.helper = folder, None
        names = ("PLAINTEXT", "CONTROLLER", "USERS", "SHORT", "PROXIED")
        self.unreachable, = free_ports(1)  # the port that PROXIED advertises
        ports = dict(zip(names, free_ports(len(names)), strict=True))
        self.addresses = {name: f"127.0.0.1:{port}" for name, port in ports.items()}
        self.admin = self.addresses["PLAINTEXT"]
        self.node = Node(f"{folder}/broker", 1, "broker,controller",
                         f"1@{self.addresses['CONTROLLER']}", ports, 1, more=SETTINGS,
                         proxy=self.unreachable)
        self.numbers = itertools.count()
        self.acls = []

    def __enter__(self):
        self.node.begin()
        self.node.ready()
        return self

    def __exit__(self, *_):
        self.node.kill()

    def write(self, name, text):
        with open(f"{self.folder}/{name}", "w") as file:
            file.write(text)
        return file.name

    def prepare(self, helper):
        self.helper = helper
        for topic in ("t", "copy", "open", "old", "hanging"):
            helper("create", topic, 1)
        helper("create", "thin", 1, "cleanup.policy=compact")
        for topic in ("t", "copy"):
            helper("send", topic, 0, 0, 50, 8)
        helper("open", "open", 0, 3)
        helper("commit-groups", "g", 0, GROUPS, "t", 1, 10, 0)
        self.write("offsets.csv", "t,0,20\n")

    # ---- Principals: gN has the group of its name

    def principal(self, rights, *more):
        """`more`: PERMISSION,OPERATION,RESOURCE,NAME. Call grant() before it is used."""
        name = f"g{next(self.numbers)}"
        names = {"TOPIC": "*", "GROUP": name, "CLUSTER": "kafka-cluster"}
        self.acls += [f"{name},ALLOW,{right},{resource},{names[resource]}"
                      for resource, right in rights.items()] + [f"{name},{acl}" for acl in more]
        self.write(f"{name}.properties",
                   "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=OAUTHBEARER\n"
                   "sasl.oauthbearer.token.endpoint.url=file://" +
                   self.write(f"{name}.token", token(3600, name)) + "\n")
        return name

    def grant(self):
        self.helper("acls", *self.acls)
        self.acls = []

    def user(self, rights, *more):
        name = self.principal(rights, *more)
        self.grant()
        return name

    def run(self, name, line):
        users, properties = self.addresses["USERS"], f"{self.folder}/{name}.properties"
        words = {"USER": ["-b", users, "-F", properties], "ADMIN": ["-b", self.admin],
                 "TO-USER": ["--to-bootstrap-server", users, "--to-command-config", properties],
                 "TO-ADMIN": ["--to-bootstrap-server", self.admin, "--to-command-config",
                              "/dev/null"],
                 "GROUP": [name], "DIR": [f"{self.folder}/{name}"],
                 "CSV": [f"{self.folder}/offsets.csv"]}
        for word, previous in (("MOVED", 5), ("CREATED", None)):
            words[word] = [self.write(word, json.dumps(
                {"group": name, "to": users, "toGroup": name, "topic": "t", "partition": 0,
                 "toOffset": 10, "committed": True, "previousOffset": previous},
                separators=(",", ":")))]
        if "STORE" in line.split():
            words["STORE"] = [f"{self.folder}/{name}.db"]
            krc("offsets", "import", "-g", name, "--store", *words["STORE"], *words["CSV"])
        return run(*(word for each in line.split() for word in words.get(each, [each])))

    def offsets(self, group):
        done = run("offsets", "export", "-b", self.admin, "-g", group)
        return " ".join(done.out.decode().split())

    def stable(self, topic):
        return json.loads(krc("topics", "-b", self.admin, "-t", topic, "-J"))["lastStableOffset"]

    # ---- The rights that are needed

    def check_needed(self):
        table = needs()
        check("the commands of the page", differ(sorted(COMMANDS), sorted(table)))
        runs = [(command, resource, self.principal(weakened(rights, resource)))
                for command, rights in table.items() for resource in (*rights, None)]
        self.grant()
        for command, resource, name in runs:
            if resource is None:
                self.check_allowed(command, name)
            else:
                self.check_denied(command, name, resource, table[command][resource])
        self.check_denied("offsets migrate at the target", self.user({"GROUP": "Read"}), "TOPIC",
                          "Read")

    def check_allowed(self, command, name):
        line, pattern, offsets = COMMANDS[command]
        out = self.run(name, line).expect(0).out.decode()
        check(f"{command}, output", None if re.search(pattern, out) else out[-1000:])
        check(f"{command}, offsets", differ([offsets], [self.offsets(name)]))

    def check_denied(self, command, name, resource, right):
        done = self.run(name, COMMANDS[command][0]).expect(1, *[3] * ("migrate" in command))
        said = (done.err + done.out).decode()
        advice = f"{resource}.*grant {right} on|grant {right} on {resource}"
        check(f"{command} without {right} on the {resource}",
              None if re.search(advice, said, re.I) else said[-1000:])
        check(f"{command} without {right}, offsets", differ([UNCHANGED], [self.offsets(name)]))

    # ---- Further rights

    def check_further(self):
        parts = {"DescribeConfigs on the topic": self.check_configs,
                 "Read on the topic": self.check_bounds,
                 "Describe on a transactional id": self.check_timeout,
                 "Describe on all transactional ids": self.check_ids}
        check("the further rights of the page",
              differ(list(parts), [row[0] for row in tables()[1]]))
        for right, commands, _ in tables()[1]:
            attempt(f"rights: {right}", parts[right], commands.split(", "))

    def check_configs(self, commands):
        """Compaction has removed whole batches, which leaves no traces."""
        self.helper("config", "thin", "segment.ms", 1)
        self.helper("config", "thin", "min.cleanable.dirty.ratio", 0)
        for key in "abbbc":
            self.helper("send-key", "thin", key)
            time.sleep(0.01)
        wait_until("compaction", lambda: compacted(self.node.logs, "thin"))
        for command in commands:
            line = COMMANDS[command][0].replace("-t t", "-t thin")
            reader = {"TOPIC": "Read"}
            self.run(self.user(reader), line + " --strict").expect(0)
            self.run(self.user(reader), line + " -X log.gaps=lost").expect(3)
            self.run(self.user(reader, "ALLOW,DESCRIBE_CONFIGS,TOPIC,thin"), line).expect(0)

    def check_bounds(self, commands):
        describer = self.user({"TOPIC": "Describe", "GROUP": "Describe"})
        reader = self.user({"TOPIC": "Read", "GROUP": "Describe"})
        for command in commands:
            for line in {COMMANDS[command][0], COMMANDS[command][0].replace(" -J", "")}:
                for name in (describer, reader):
                    done = self.run(name, line).expect(0)
                    mark = re.search(BOUND, done.out)
                    check(f"{done.line}, the mark", differ([name == describer], [bool(mark)]))
        self.helper("open-old", "reported", "copy", 0)
        line = "report USER -t copy --html -"
        self.run(describer, line).expect(0).expect_word("open transactions of topic copy")
        check("a report with Read", None if b"copy-0" in self.run(reader, line).expect(0).out
              .partition(b"id='transactions'")[2].partition(b"</section>")[0] else "none is open")

    def check_hidden_group(self):
        """A dry run shows the plan, unless the group was named."""
        name = self.user({"TOPIC": "Read"})
        line = "offsets import USER --dry-run " + self.write("groups.csv", f"{name},t,0,20\n")
        self.run(name, line).expect(0).expect_word("grant Describe")
        self.run(name, line + " -g GROUP").expect(1)

    def check_timeout(self, _):
        """A transaction that is older than transaction.stuck.ms, but within its own timeout."""
        self.helper("create", "slow", 1)
        self.helper("open-old", "patient", "slow", 0)
        self.helper("send", "slow", 0, 0, 1, 8)
        line = "read USER -t slow -e -X transaction.stuck.ms=1000 -X window.wait.ms=1000"
        self.run(self.user(needs()["read"]), line).expect(3)
        seeing = self.user(needs()["read"], "ALLOW,Describe,TRANSACTIONAL_ID,patient")
        self.run(seeing, line).expect(0)
        self.helper("commit-end", "patient")

    def check_ids(self, _):
        """A transaction that has just begun, with a record of an hour ago; and one that hangs."""
        rights, everything = needs()["txns abort"], "ALLOW,Describe,TRANSACTIONAL_ID,*"
        self.helper("open-old", "alive", "old", 0)
        produce(self.admin, "hanging", 0, STRANGER, 0, 3_600_000)
        seeing = self.user(rights, everything)
        self.run(seeing, "txns abort USER -t old --execute").expect(1).expect_word("going to end")
        self.run(seeing, "txns abort USER -t hanging --execute").expect(0)
        check("what hangs is aborted", differ([2], [self.stable("hanging")]))
        for acls in ([], ["ALLOW,Describe,TRANSACTIONAL_ID,other..."],
                     [everything, "DENY,Describe,TRANSACTIONAL_ID,alive"],
                     [everything, "DENY,Describe,TRANSACTIONAL_ID,al..."]):
            name = self.user({**rights, "GROUP": "Describe"}, *acls)
            self.run(name, "txns USER -t old").expect(0).expect_word("may not be hanging")
            self.run(name, "report USER -t old -g GROUP --html -").expect(0).expect_word(
                "may be alive")
            self.run(name, "txns abort USER -t old --execute").expect(1).expect_word(
                "grant Describe on all").expect_word("--include-open")
        self.helper("commit-end", "alive")
        wait_until("the commit", lambda: self.stable("old") > 0)
        check("the live transaction's record",
              differ([b"old\n"], [krc("read", "-b", self.admin, "-t", "old", "-e")]))

    # ---- What else needs such a broker

    def check_new_subject(self):
        """The broker refuses to renew a session for another principal."""
        first, second = self.user({"TOPIC": "Read"}), self.user({"TOPIC": "Read"})
        self.helper("create", "renewed", 1)
        self.helper("send", "renewed", 0, 0, 1, 8)
        reader = Running(self.folder, "renewed", "read", "-b", self.addresses["SHORT"], "-F",
                         f"{self.folder}/{first}.properties", "-t", "renewed", "-f", "%o\n",
                         "-X", "fetch.max.wait.ms=20")  # else the session may expire first
        reader.wait_for("the first record", 1)
        os.replace(f"{self.folder}/{second}.token", f"{self.folder}/{first}.token")
        time.sleep(3.5)  # more than a session
        self.helper("send", "renewed", 0, 1, 1, 8)
        reader.wait_for("the second record", 2)
        check("a new subject", differ([b"0\n1\n"], [reader.interrupt().expect(0).out]))

    def check_owners(self):
        """Two outputs take turns, until their lineage exceeds offset.metadata.max.bytes."""
        self.helper("create", "turns", 1)
        for turn in range(60):
            self.helper("send", "turns", 0, turn, 1, 8)
            krc("replay", "-b", self.admin, "-t", "turns", "-g", "turns", "--join", "--to",
                f"{self.folder}/turns-{turn % 2}")
        row = json.loads(krc("offsets", "list", "-b", self.admin, "-g", "turns", "-J"))
        check("60 changes of owner", differ([60, "krc1 ... "],
                                            [row["committedOffset"], row["metadata"][:9]]))

    def check_backup(self):
        """With the ACLs of its page.  Without one of them, it must not claim success.
        Transactional ids matter only while producers commit, as in drill.py."""
        with open("docs/archive/backup.md") as page:
            rows = re.findall(r"^\| (topic|group|transactional id|cluster).* \| (.*) \|$",
                              page.read(), re.M)
        acls = [f"ALLOW,{right.replace('Configs', '_Configs')},{kind.upper().replace(' ', '_')},"
                + ("kafka-cluster" if kind == "cluster" else "*")
                for kind, rights in rows for right in rights.split(", ")]
        same("the ACLs of a backup", 5, len(acls))
        line = "backup USER -t t -t open --to DIR -X default.api.timeout.ms=3000"
        for lacking in [None, *(acl for acl in acls if "TRANSACTIONAL_ID" not in acl)]:
            name = self.user({}, *(acl for acl in acls if acl != lacking))
            self.run(name, line).expect(*((1, 3) if lacking else (0,)))

    def check_follower(self):
        """A topic that it may not read does not hold up the other."""
        self.helper("create", "closed", 1)
        self.helper("send", "closed", 0, 0, 50, 8)
        name = self.user({"CLUSTER": "Describe"}, "ALLOW,Describe_Configs,TOPIC,*",
                         "ALLOW,Describe,TOPIC,*", "ALLOW,Describe,GROUP,*", "ALLOW,Read,TOPIC,t")
        archive = f"{self.folder}/{name}"
        follower = Running(self.folder, name, "backup", "-b", self.addresses["USERS"], "-F",
                           f"{archive}.properties", "-t", "t", "-t", "closed", "--to", archive,
                           "--follow")
        try:
            wait_until("a point", lambda: b"closed cannot be saved" in run("status", archive).out)
            run("status", archive).expect(3)
            run("status", archive, "-t", "t").expect(0)
            self.helper("acls", f"{name},ALLOW,Read,TOPIC,closed")
            wait_until("a good point", lambda: run("status", archive).status == 0)
        finally:
            follower.process.kill()
            follower.process.wait()
        same("saved records", b"100\n", krc("read", "-d", archive, "--count"))

    def check_traces(self):
        name = self.user({"TOPIC": "Describe", "GROUP": "Describe"})
        user = "-b", self.addresses["USERS"], "-F", f"{self.folder}/{name}.properties"
        traces.check_missing_acls(user, name)
        traces.check_advertised(self.folder, self.addresses["PROXIED"],
                                f"127.0.0.1:{self.unreachable}")
        traces.check_open_transaction(self.folder, self.admin, self.helper)
        traces.check_rebalance_loop(self.folder, self.admin)


def check_rights():
    with tempfile.TemporaryDirectory() as folder, Rights(folder) as it, \
            Helper(it.admin, folder) as helper:
        it.prepare(helper)
        for part in (it.check_needed, it.check_further, it.check_hidden_group,
                     it.check_new_subject, it.check_owners, it.check_backup, it.check_follower,
                     it.check_traces):
            attempt(f"rights: {part.__name__}", part)
