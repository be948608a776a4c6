"""Compares krc txns with Kafka's own TransactionsCommand on a broker, and with the broker's
folder."""
import json
import re
import socket
import struct
import tempfile
import time

import tools
from blocked import Stuck
from common import attempt, check, differ, krc, run
from kafka import Broker, Helper
from logs import TRANSACTIONAL, Record, batch

SETTINGS = """\
transaction.partition.verification.enable=false
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
allow.everyone.if.no.acl.found=true
"""  # so that some can be left hanging, and others hidden
STRANGER = 777_777  # a producer id that no coordinator gave away
TIMEOUT = 900_000
PRODUCE = 0, 8  # the last version whose strings have fixed lengths


# ---- Kafka's own tool

def tool(bootstrap, *arguments):
    """The rows of its table, as lists of words."""
    lines = tools.tool("org.apache.kafka.tools.TransactionsCommand", "--bootstrap-server",
                       bootstrap, *arguments).splitlines()
    return [re.split(r"\s*\t\s*|\s+", line.strip()) for line in lines[1:] if line.strip()]


# ---- A producer that no coordinator knows of

def text(string):
    return struct.pack(">h", len(string)) + string.encode()


def produce(bootstrap, topic, partition, producer, epoch, age_ms=0):
    """Writes as a producer whose coordinator has forgotten the transaction; returns the offset."""
    record = Record(b"v", timestamp=int(time.time() * 1000) - age_ms)
    records = batch(0, [record], TRANSACTIONAL, (producer, epoch, 0), leader_epoch=-1)
    request = struct.pack(">hhi", *PRODUCE, 7) + text("check-brokers") + text("stray") \
        + struct.pack(">hii", -1, 10_000, 1) + text(topic) + struct.pack(">iii", 1, partition,
                                                                        len(records)) + records
    host, port = bootstrap.split(":")
    with socket.create_connection((host, int(port))) as s, s.makefile("rb") as answers:
        s.sendall(struct.pack(">i", len(request)) + request)
        answer = answers.read(struct.unpack(">i", answers.read(4))[0])
    error, offset = struct.unpack_from(">hq", answer, 4 + 4 + len(text(topic)) + 4 + 4)
    check("a batch of no coordinator's is taken", error or None)
    return offset


# ---- What krc says

def listed(*flags):
    return [json.loads(line) for line in krc("txns", *flags, "-J").decode().splitlines()]


def table(*flags):
    """PARTITION -> its row of the first table, by title."""
    lines = krc("txns", *flags).decode().split("\n\n")[0].splitlines()
    titles = lines[0].split()
    return {int(row[1]): dict(zip(titles, row)) for row in map(str.split, lines[1:])}


def fields(rows, *names):
    return sorted([row[name] for name in names] for row in rows)


PLACE = "topic", "partition", "producerId", "producerEpoch", "firstOffset"


class Transactions:
    def __init__(self, broker, helper):
        self.broker, self.helper = broker, helper
        self.source = ["-q", "-b", broker.bootstrap, "-t", "t"]
        self.rows = []

    def produce(self):
        """Open transactions after other records, one that began inside another, and two hanging
        ones, of which one has a known producer; and a partition without any."""
        self.helper("create", "t", 5)
        for partition in range(4):
            self.helper("send", "t", partition, 0, 10 + partition, 8)
        for partition, count in ((0, 5), (1, 3)):
            self.helper("open", "t", partition, count)
            self.helper("send", "t", partition, 0, 4, 8)
        self.helper("overlap", "t", 2)
        self.known = next(row for row in listed(*self.source) if row["partition"] == 0)
        self.helper("trim", "t", 3, 13)  # a recent record before them would prove them young
        self.hanging = [
            produce(self.broker.bootstrap, "t", 3, STRANGER, 0, age_ms=16 * 60_000),
            produce(self.broker.bootstrap, "t", 3, self.known["producerId"],
                    self.known["producerEpoch"])]
        self.rows = listed(*self.source)

    def check_open(self):
        want = [["open", 0, 10], ["open", 1, 11], ["open", 2, 13],
                ["hanging", 3, 13], ["hanging", 3, 14]]
        check("what is open", differ(want, [
            [row["state"], row["partition"], row["firstOffset"]] for row in self.rows]))
        check("what hangs", differ([13, 14], self.hanging))

    def check_reset(self):
        reset = ["offsets", "reset", "--to-latest", "-b", self.broker.bootstrap, "-g", "new", "-t"]
        run(*reset, "t").expect(0).expect_word("first in t-0 at 10; to skip them and go to 19")
        for flags in ["t:4"], ["t", "--isolation-level", "read_uncommitted"]:
            errors = run(*reset, *flags).expect(0).err
            check(f"no note for {flags}", errors if b"open transactions" in errors else None)

    def check_producers(self):
        want = []
        for partition in range(5):
            for producer, epoch, _, _, last, start in tool(
                    self.broker.bootstrap, "describe-producers", "--topic", "t",
                    "--partition", partition):
                if start != "None":
                    want.append(["t", partition, int(producer), int(epoch), int(start),
                                 int(last)])
        check("describe-producers", differ(sorted(want), fields(self.rows, *PLACE, "lastTime")))

    def check_listed(self):
        states = {name: [int(broker), int(producer), state] for name, broker, producer, state in
                  tool(self.broker.bootstrap, "list")}
        named = [row for row in self.rows if row["transactionalId"] is not None]
        check("only the stranger has no id", differ([STRANGER], [
            row["producerId"] for row in self.rows if row["transactionalId"] is None]))
        for row in named:
            check(f"list, {row['transactionalId']}", differ(
                states[row["transactionalId"]],
                [row["coordinator"], row["producerId"], row["coordinatorState"]]))
        check("list, all that are ongoing", differ(
            sorted(name for name, state in states.items() if state[2] == "Ongoing"),
            sorted({row["transactionalId"] for row in named})))

    def check_described(self):
        for row in self.rows:
            if row["state"] != "open":
                continue
            name = row["transactionalId"]
            [[broker, _, producer, epoch, state, timeout, start, _, where]] = tool(
                self.broker.bootstrap, "describe", "--transactional-id", name)
            check(f"describe, {name}", differ(
                [int(broker), int(producer), int(epoch), state, int(timeout), int(start), where],
                [row["coordinator"], row["producerId"], row["producerEpoch"],
                 row["coordinatorState"], row["timeoutMs"], row["startTime"],
                 f"t-{row['partition']}"]))
            check(f"the time-out of {name}", differ([TIMEOUT], [row["timeoutMs"]]))

    def check_hanging(self):
        want = [[topic, int(partition), int(producer), int(epoch), int(start), int(last)]
                for topic, partition, producer, epoch, _, start, last, _ in tool(
                    self.broker.bootstrap, "find-hanging", "--topic", "t",
                    "--max-transaction-timeout", 0)]
        got = [row for row in self.rows if row["state"] == "hanging"]
        check("find-hanging", differ(sorted(want), fields(got, *PLACE, "lastTime")))
        check("since when they hang", differ(fields(got, "lastTime"), fields(got, "startTime")))
        notes = run("txns", *self.source[1:]).expect(0).err.decode()
        check("doubts about the stranger alone", differ(
            [str(STRANGER)], re.findall(r"producer (\d+)", notes)))

    def check_ends(self):
        """Which transaction blocks the last stable offset, and that offset."""
        rows = table(*self.source)
        for line in krc("topics", "-b", self.broker.bootstrap, "-t", "t", "-J").splitlines():
            topic = json.loads(line)
            row = rows[topic["partition"]]
            check(f"the offsets of t-{topic['partition']}", differ(
                [str(topic[name]) for name in ("logStartOffset", "lastStableOffset",
                                               "highWatermark")],
                [row["LOG-START"], row["LAST-STABLE"], row["HIGH-WATERMARK"]]))
            holders = [r for r in self.rows if r["partition"] == topic["partition"]
                       and r["holdsLastStableOffset"]]
            check(f"what holds t-{topic['partition']} back", differ(
                [[str(r["producerId"]), r["firstOffset"]] for r in holders],
                [] if topic["lastStableOffset"] == topic["highWatermark"]
                else [[row["BLOCKED-BY"], topic["lastStableOffset"]]]))
        check("how many", differ(
            [["1", "0"], ["1", "0"], ["1", "0"], ["0", "2"], ["0", "0"]],
            [[rows[p]["OPEN"], rows[p]["HANGING"]] for p in range(5)]))

    def check_beside_folder(self):
        """The transactions in the folder, with transactional ids from the cluster."""
        rows = [row for row in listed("-q", "-b", self.broker.bootstrap, "-d", self.broker.logs,
                                      "-t", "t") if row["state"] == "open"]
        names = *PLACE, "transactionalId", "coordinator", "coordinatorState"
        check("-b and -d", differ(fields(
            [row for row in self.rows if row["producerId"] != STRANGER], *names), fields(
            [row for row in rows if row["producerId"] != STRANGER], *names)))

    def check_ended(self):
        """Kafka's tool aborts the hanging transactions at the offsets that krc shows."""
        for row in self.rows:
            if row["state"] == "hanging":
                tool(self.broker.bootstrap, "abort", "--topic", row["topic"],
                     "--partition", row["partition"], "--start-offset", row["firstOffset"])
        left = listed(*self.source)
        names = *PLACE, "state", "startTime", "holdsLastStableOffset"
        check("what is left", differ(fields(
            [row for row in self.rows if row["state"] == "open"], *names), fields(left, *names)))

    def check_abort(self):
        """krc aborts what hangs, and nothing else; Kafka's tool shows what is left."""
        self.helper("create", "u", 1)
        known, old, new = self.known["producerId"], STRANGER + 1, STRANGER + 2
        for producer, epoch, age_ms in ((old, 3, 3_600_000),
                                        (known, self.known["producerEpoch"], 0), (new, 0, 0)):
            produce(self.broker.bootstrap, "u", 0, producer, epoch, age_ms)

        def left():
            return sorted(int(row[0]) for row in tool(
                self.broker.bootstrap, "describe-producers", "--topic", "u", "--partition", 0)
                if row[5] != "None")
        abort = ["txns", "abort", "-b", self.broker.bootstrap]
        run(*abort, "-t", "t:0", "--execute").expect(1).expect_word(
            "its coordinator is going to end it")
        run(*abort, "-t", "u:0").expect(0).expect_word("dry run")
        check("a plan aborts nothing", differ(sorted([known, old, new]), left()))
        done = run(*abort, "-t", "u:0", "-J", "--execute").expect(0).expect_word(
            f"left out the transaction of producer {new}")
        check("what krc has aborted", differ(
            [old, known], [json.loads(line)["producerId"] for line in done.out.splitlines()]))
        check("the youngest is left", differ([new], left()))
        run(*abort, "-t", "u:0", "--start-offset", 2, "--include-open", "--execute").expect(0)
        check("nothing is left", differ([], left()))
        check("nothing hangs", differ([], tool(
            self.broker.bootstrap, "find-hanging", "--topic", "u",
            "--max-transaction-timeout", 0)))
        run(*abort, "-t", "u:0", "--execute").expect(1).expect_word("nothing to abort")
        [topic] = map(json.loads, krc("topics", "-b", self.broker.bootstrap, "-t", "u",
                                      "-J").splitlines())
        check("consumers go on", differ([6, 6], [topic["lastStableOffset"],
                                                 topic["highWatermark"]]))

    def check_denied(self):
        """No permission for a transactional id, or for a topic."""
        name, topic = "open-t-1", "closed"
        self.helper("create", topic, 1)
        rules = (f"ANONYMOUS,DENY,DESCRIBE,TRANSACTIONAL_ID,{name}",
                 f"ANONYMOUS,ALLOW,DESCRIBE,TOPIC,{topic}")
        self.helper("acls", *rules)
        done = run("txns", "-b", self.broker.bootstrap, "-J").expect(1)
        done.expect_word("closed-0: ").expect_word("TOPIC_AUTHORIZATION_FAILED")
        rows = {row["partition"]: row for row in map(json.loads, done.out.splitlines())}
        check("whose transaction it is is not told", differ(
            ["open", None], [rows[1]["state"], rows[1]["transactionalId"]]))
        check("the others are told", differ(
            ["open", "open-t-0"], [rows[0]["state"], rows[0]["transactionalId"]]))
        self.helper("delete-acls", *rules)

    def check_stopped(self):
        """Compares with the folder."""
        want = listed(*self.source)
        self.broker.stop()
        got = [row for row in listed("-d", self.broker.logs, "-t", "t") if row["state"] == "open"]
        names = *PLACE, "lastTime", "transactionalId", "holdsLastStableOffset"
        check("the folder's transactions", differ(fields(want, *names), fields(got, *names)))


def check_txns():
    with tempfile.TemporaryDirectory() as folder, Broker(folder, more=SETTINGS) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        it = Transactions(broker, helper)
        stuck = Stuck(broker.bootstrap, helper)
        stuck.begin()
        attempt("txns: why a consumer is stuck", stuck.check_answers)
        attempt("txns: the way out", stuck.check_way_out)
        offset = produce(broker.bootstrap, "stuck", 3, STRANGER + 3, 0, age_ms=3_600_000)
        helper("trim", "stuck", 3, offset)
        attempt("txns: stuck behind a hanging transaction", stuck.check_hanging)
        it.produce()
        for part in (it.check_open, it.check_producers, it.check_listed, it.check_described,
                     it.check_hanging, it.check_ends, it.check_beside_folder, it.check_ended,
                     it.check_abort, it.check_denied, it.check_reset, it.check_stopped):
            attempt(f"txns: {part.__name__}", part)
