"""krc_read and the manual's pools of workers, with records that take time, in each group protocol.
The members have only the ACLs that kafka-acls --consumer grants.  All cases run at once."""

import os
import signal
import subprocess
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from itertools import cycle
from pathlib import Path

import rights
from common import KRC, attempt, same
from kafka import Helper, Node, free_ports
from members import Members, slow_workers
from pool import PROTOCOLS, SESSION, SETTINGS, SHORT_SESSION, committed, produce
from processes import PATIENCE, wait_until
from secure import token

BUILD = os.path.dirname(os.path.abspath(KRC))
RECORD_MS = 20
WAYS = "automatic", "manual", "flush", "queue", "poll", "leave", "close"  # of porting.c
# A member that joins right after another one has left gets nothing for several heartbeats.
LATE_ASSIGNMENTS = "group.consumer.assignment.interval.ms=3000\n"
BEYOND_A_SESSION = (SESSION + 1) * 1000 // RECORD_MS  # so many records, all of one batch


class Case:
    """A topic, a group and a user, which all have one name."""

    def __init__(self, folder, addresses, helper, name, protocol):
        self.folder, self.addresses, self.helper = Path(folder), addresses, helper
        self.name = f"{name}-{protocol}"
        (self.folder / f"{self.name}.token").write_text(token(3600, self.name))
        self.properties = dict(it.split("=") for it in PROTOCOLS[protocol]) | {
            "bootstrap.servers": addresses["USERS"],
            "group.id": self.name,
            "security.protocol": "SASL_PLAINTEXT",
            "sasl.mechanism": "OAUTHBEARER",
            "sasl.oauthbearer.token.endpoint.url": f"file://{self.folder}/{self.name}.token",
            "auto.commit.interval.ms": "500",
        }
        self.properties |= dict([SHORT_SESSION.split("=")])

    def acls(self):
        allowed = "Read,TOPIC", "Describe,TOPIC", "Read,GROUP"
        return [f"{self.name},ALLOW,{what},{self.name}" for what in allowed]

    def fill(self, partitions, records):
        self.helper("create", self.name, partitions)
        for partition in range(partitions):
            self.helper("send", self.name, partition, 0, records, 8)

    def members(self, record_ms=RECORD_MS):
        properties = [word for pair in self.properties.items() for word in pair]
        command = self.folder / "slow_member", self.name, str(record_ms), *properties
        return Members(self.folder / self.name, command)

    def expect(self, what, want, got):
        same(f"{self.name}: {what}", want, got)

    def committed(self):
        return committed(self.helper, self.name, self.name, 0)


def hand_over(case):
    records = BEYOND_A_SESSION + 150
    case.fill(2, records)
    members = case.members()
    _, statuses = members.hand_over(2 * records, head_start=BEYOND_A_SESSION)
    case.expect("exit statuses and warnings", ([0, 0], ""), (statuses, members.text("*.err")))
    case.expect("each record once", 2 * records, members.records().total())


def kill(case):
    case.fill(1, 300)
    members = case.members()
    killed = members.start()
    wait_until("a commit", case.committed)
    killed.kill()
    killed.wait()
    case.expect(
        "only flushed records are committed", True, case.committed() <= len(members.records())
    )
    heir = members.start()
    members.wait_for(300)
    heir.terminate()
    case.expect(
        "all records", (0, 300, 300), (heir.wait(), len(members.records()), case.committed())
    )


def loss(case):
    case.fill(1, 700)
    case.helper("commit", case.name, case.name, 0, 100)
    case.helper("trim", case.name, 0, 600)
    members = case.members(0)
    case.expect("the first run", (3, 600), (members.start().wait(PATIENCE), case.committed()))
    case.expect("its warning", 1, members.text("1.err").count("offsets 100 to 599 are lost"))
    second = members.start()
    wait_until("the end", lambda: "caught up" in members.text("2.out"))
    second.terminate()
    case.expect("the second run", (0, ""), (second.wait(), members.text("2.err")))
    lines = [f"0 {offset}" for offset in range(600, 700)]
    case.expect("its records", [*lines, "caught up"], members.text("*.out").splitlines())


def spare(case):
    """A member catches up even if the group has no partition for it."""
    case.fill(1, 10)
    members = case.members(0)
    started = []
    for output in "1.out", "2.out":
        started.append(members.start())
        wait_until(f"the end in {output}", lambda it=output: "caught up" in members.text(it))
    for member in started:
        member.terminate()
    statuses = [member.wait(PATIENCE) for member in started]
    case.expect("exit statuses and warnings", ([0, 0], ""), (statuses, members.text("*.err")))
    case.expect("each record once", 10, members.records().total())


def ported(case, way):
    """Each way of committing on the porting page is killed in the middle, and then continues."""
    total, fail_at = 400, 330
    case.fill(1, total)
    file = case.folder / f"{case.name}.properties"
    properties = case.properties | {"auto.commit.interval.ms": "100"}
    properties |= {"enable.auto.commit": "false"} if way in ("manual", "close") else {}
    file.write_text("".join(f"{name}={value}\n" for name, value in properties.items()))
    more = ["enable.auto.commit", "true", "max.poll.records", "2"] if way == "poll" else []
    program = [case.folder / "porting", way, case.name, str(fail_at), "config.file", file, *more]
    members = Members(case.folder / case.name, program)
    case.expect("the first run", -signal.SIGKILL, members.start().wait(PATIENCE))
    offset, saved = case.committed(), len(members.records())
    case.expect(f"{offset} of {saved} saved records are committed", True, 0 < offset <= saved)
    if way == "leave":
        case.expect("the committed offset", fail_at, offset)
    program[3] = "-1"
    heir = members.start()
    members.wait_for(total)
    heir.terminate()
    case.expect("the second run", (0, total), (heir.wait(PATIENCE), case.committed()))
    case.expect("warnings", "", members.text("*.err"))


def newcomer(case):
    """A member that joins before the coordinator may compute targets again gets its records."""
    case.fill(2, 20)
    members = case.members(0)
    started = []
    for output in "1.out", "2.out":
        started.append(members.start())
        wait_until(f"the end in {output}", lambda it=output: "caught up" in members.text(it))
        if output == "1.out":
            started[0].send_signal(signal.SIGSTOP)  # it gives no partition up for now
            for partition in range(2):
                case.helper("send", case.name, partition, 20, 20, 8)
    started[0].kill()
    started[1].terminate()
    first_line = members.text("2.out").splitlines()[0]
    case.expect("records come before the end", True, first_line != "caught up")
    for member in started:
        member.wait(PATIENCE)


def workers(case, program):
    case.helper("create", case.name, 2)
    produce(case.addresses["PLAINTEXT"], case.name, [(0, "sleep 0.02"), (1, "sleep 0.02")] * 1000)
    members = Members(
        case.folder / case.name, slow_workers(BUILD, case.name, case.properties)[program]
    )
    case.expect("exit statuses", [0, 0], members.hand_over(2000)[1])
    case.expect("each record once", 2000, members.records().total())


def run_all(folder, addresses, shared_helper):
    lock = threading.Lock()

    def helper(*words):
        with lock:
            return shared_helper(*words)

    parts = hand_over, kill, loss, spare
    jobs = [(part.__name__, it, part) for part in parts for it in PROTOCOLS]
    jobs += [(f"ported-{way}", it, ported, way) for way, it in zip(WAYS, cycle(PROTOCOLS))]
    jobs += [("newcomer", "consumer", newcomer)]
    programs = "worker_pool.c", "worker_service.py", "service.md"
    jobs += [(name, it, workers, name) for name, it in zip(programs, PROTOCOLS, strict=True)]
    cases = [Case(folder, addresses, helper, name, protocol) for name, protocol, *_ in jobs]
    helper("acls", *[acl for case in cases for acl in case.acls()])
    with ThreadPoolExecutor(len(jobs)) as pool:
        for case, (_, _, part, *more) in zip(cases, jobs, strict=True):
            pool.submit(attempt, case.name, part, case, *more)


def check_reading():
    names = "PLAINTEXT", "CONTROLLER", "USERS"
    ports = dict(zip(names, free_ports(len(names)), strict=True))
    addresses = {name: f"127.0.0.1:{port}" for name, port in ports.items()}
    with tempfile.TemporaryDirectory() as folder:
        library = f"-L{BUILD}", "-lkrc", f"-Wl,-rpath,{BUILD}"
        for name in "slow_member", "porting":
            source = "-Iinclude", "-pthread", f"tests/kafka/{name}.c"
            subprocess.run(["cc", *source, "-o", f"{folder}/{name}", *library], check=True)
        voters = f"1@{addresses['CONTROLLER']}"
        settings = SETTINGS + LATE_ASSIGNMENTS + rights.SETTINGS
        node = Node(f"{folder}/broker", 1, "broker,controller", voters, ports, 1, more=settings)
        node.begin()
        try:
            node.ready()
            with Helper(addresses["PLAINTEXT"], folder) as helper:
                run_all(folder, addresses, helper)
        finally:
            node.kill()
