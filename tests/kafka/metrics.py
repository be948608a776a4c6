"""The metrics of running readers and replays agree with what was done to the broker."""
import json
import os
import tempfile
import time
from http.client import HTTPConnection
from pathlib import Path

from common import Running, attempt, check
from kafka import Broker, Helper, free_ports, listens
from processes import PATIENCE, wait_until


def sums(text):
    """The name of a metric, without its prefix -> the sum of its samples."""
    found = {}
    for line in text.splitlines():
        if not line.startswith("#"):
            name = line.split()[0].split("{")[0].removeprefix("krc_").removeprefix("partition_")
            found[name] = found.get(name, 0) + float(line.split()[1])
    return found


class Scraped(Running):
    def __init__(self, broker, name, command, *flags):
        self.name, self.port = name, free_ports(1)[0]
        self.file = Path(f"{broker.folder}/{name}.prom")
        to = ["--to", f"{broker.folder}/{name}", "--follow"] if command == "replay" else []
        super().__init__(broker.folder, name, command, *flags, *to, "-b", broker.bootstrap,
                         "--metrics-listen", f"127.0.0.1:{self.port}", "--metrics-file", self.file,
                         "--log-format", "json", "-X", "auto.commit.interval.ms=200")
        wait_until("its port", lambda: listens(self.port))

    def scrape(self):
        connection = HTTPConnection("127.0.0.1", self.port, timeout=PATIENCE)
        connection.request("GET", "/metrics")
        return sums(connection.getresponse().read().decode())

    def wait_until(self, what, condition):
        try:
            wait_until(what, lambda: condition(self.scrape()))
        except SystemExit as late:
            raise SystemExit(f"{self.name}: {late}: {self.scrape()}") from late
        check(what, None)

    def shows(self, **wanted):
        self.wait_until(wanted, lambda m: all(m.get(name) == wanted[name] for name in wanted))

    def end(self, status):
        for line in self.interrupt().expect(status).err.splitlines():
            check(f"{self.name}: a line of JSON", None if "level" in json.loads(line) else line)


def losses(helper, readers):
    for reader in readers:
        reader.shows(lost_offsets_total=30, delivered_offsets_total=70, resets_total=1,
                     log_start_offset=30, lag_offsets=0, undecided_age_seconds=None,
                     stalled_clients=0, committed_offset=int(helper("end", "t", 0)))


def an_open_transaction(helper, readers):
    """Its age is between what the test's own clock allows, however slow the machine is."""
    before = time.monotonic()
    helper("open", "t", 0, 5)
    for reader in readers:
        reader.shows(undecided_offsets=5)
    seen = time.monotonic()
    time.sleep(2)
    helper("send", "t", 0, 0, 10, 10)
    for reader in readers:
        reader.shows(undecided_offsets=15, last_stable_offset=100, end_offset=115, lag_offsets=0)
        least = time.monotonic() - seen - 0.002
        age = reader.scrape()["undecided_age_seconds"]
        most = time.monotonic() - before
        check("undecided age", None if least <= age <= most else f"{age}, not {least} to {most}")


def a_blocked_output(broker, helper):
    helper("create", "large", 1)
    helper("send", "large", 0, 0, 2000, 1000)
    os.mkfifo(f"{broker.folder}/blocked.out")
    with open(f"{broker.folder}/blocked.out", "r+b", buffering=0):
        reader = Scraped(broker, "blocked", "read", "-t", "large", "-o", 0)
        reader.wait_until("its lag", lambda m: m["poll_age_seconds"] > 2 and
                          0 < m.get("lag_offsets", 0) == 2000 - m["delivered_offsets_total"])
        reader.kill()


def a_rebalance(broker, helper):
    """Only the owner reports the offsets of a partition."""
    helper("create", "shared", 2)
    for partition in (0, 1):
        helper("send", "shared", partition, 0, 10, 10)
    flags = ["-t", "shared", "--join", "-X", "group.protocol=classic", "-X",
             "heartbeat.interval.ms=200", "-X", "auto.offset.reset=earliest"]
    for command in ("read", "replay"):
        first = Scraped(broker, f"{command}-1", command, *flags, "-g", command)
        first.shows(group_assigned_partitions_total=2, committed_offset=20)
        first.wait_until("a commit", lambda m: m["group_commits_total"] > 0)
        second = Scraped(broker, f"{command}-2", command, *flags, "-g", command)
        for member, delivered in ((first, 20), (second, 0)):
            member.shows(group_stable_members=1, group_owned_partitions=1, position=10,
                         delivered_offsets_total=delivered)
        first.end(0)
        second.end(0)


def a_broker_that_is_down(broker, readers):
    for reader in readers:
        reader.wait_until("idle fetches count", lambda m: m["fetch_age_seconds"] < 2)
        wait_until("the file", lambda: sums(reader.file.read_text()).get("end_offset") == 115)
    broker.node.kill()
    for reader in readers:
        reader.wait_until("it is stalled, not blocked", lambda m: (
            m["connections"] == 0 and m["stalled_clients"] > 0 and
            m["connection_failures_total"] > 0 and
            m["fetch_age_seconds"] > 2 > m["poll_age_seconds"]))
        reader.end(3)


def check_metrics():
    with tempfile.TemporaryDirectory() as folder, Broker(folder) as broker, \
            Helper(broker.bootstrap, folder) as helper:
        helper("create", "t", 1)
        helper("send", "t", 0, 0, 100, 10)
        helper("trim", "t", 0, 30)
        readers = [Scraped(broker, "read", "read", "-t", "t", "-o", 0, "--store", f"{folder}/db"),
                   Scraped(broker, "replay", "replay", "-t", "t", "-o", 0, "--jobs", 2)]
        for part, *arguments in ((losses, helper, readers), (an_open_transaction, helper, readers),
                                 (a_blocked_output, broker, helper), (a_rebalance, broker, helper),
                                 (a_broker_that_is_down, broker, readers)):
            attempt(f"metrics: {part.__name__}", part, *arguments)
