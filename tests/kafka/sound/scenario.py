"""On an old but sound cluster, each kind of consumer and each guide's routine command succeeds
without a warning.  Every new warning has to pass here.

As in production, krc uses SASL_SSL, and has only a consumer's ACLs unless a job needs more.

check.py runs this with the judges' Python.
"""

import contextlib
import json
import re
import sqlite3
import sys
import tempfile
import time
from pathlib import Path

from aging import LONG_TRANSACTION_SECONDS, SIZE_LIMIT, TOPICS, OldCluster
from common import KRC, attempt, check, run, same, summary
from kafka import Broker, Helper, Node, free_ports
from processes import PATIENCE, end_all, start, wait_until
from ranges import export_ranges
from security import LOG_DENIALS, Security, denials
from taught import run_taught_programs

ALL = f"^({'|'.join(TOPICS)})$"
EXAMPLES = Path(KRC).parent / "examples"
SETTINGS = "connections.max.idle.ms=600000\nlog.retention.check.interval.ms=1000\n"

# The examples log notes without their levels.  The other consumers show that these are no warnings.
NOTES = "^daemon: reading |: (assigned|revoked) by the group|an open transaction has blocked"

# With --strict, a time range in trimmed logs needs DescribeConfigs, which only the operator has.
ALWAYS = """\
topics {old}
txns {operator}
watch {operator} --once
report {operator} --html {dir}/report.html
offsets groups {old}
offsets lag {old} -g billing --exact
offsets lag {old} --all-groups
offsets at @-1h {old} -t {all}
offsets export {old} -g billing
offsets reset {old} -g billing --to-datetime -1h --rewind-only
read {old} -t {all} -e --strict
read {old} -t {all} -e --tail 1 --strict
read {operator} -t {all} -o @-1h --count --strict
read {old} -t prices --latest-per-key -e --strict
read {old} -t {all} -g audit --commit -e --strict
read {old} -t {all} -g audit --store {dir}/audit.db -e --strict
replay {operator} -t {all} --to {dir}/recent -o @-1h --strict
replay {old} -t {all} --to {dir}/lake --format parquet --portable --partition-by hour --strict
replay {old} -t {all} --to {dir}/archive --strict
verify -d {dir}/archive --strict
files {dir}/lake
backup {operator} --to {dir}/backup --keep 30d --full-every 7d
status {dir}/backup --max-age 7h
points {dir}/backup
verify -d {dir}/backup --save-result --strict
repair {dir}/backup {operator} --strict
prune {dir}/backup --keep 30d --execute --strict
read -d {dir}/backup -o @-1h --count --strict
restore -d {dir}/backup {new} --exclude wide --standby --store {dir}/standby.db --as-it-was \
--saved-retention --execute --strict
"""
WITHOUT_OPEN_TRANSACTIONS = """\
replay {operator} -t {all} --to {dir}/hour-{night} -o @-1h --until @now --strict
compare {operator} -t {all} --to-log-dir {dir}/archive --allow-cleanup
compare {operator} {narrow} {new} --allow-cleanup
offsets migrate {old} -g billing {new} --strict
"""


def is_warning(line):
    """The reminder of a dry run is a note that -q must not hide, so it has the level "warn"."""
    said = json.loads(line)
    return said.get("severity", said.get("level", "info")) not in ("note", "info")


class Service:
    """A consumer that runs until it is stopped.  It prints its values, or saves them."""

    def __init__(self, folder, name, *command, notes=None):
        self.name, self.command, self.notes = name, command, notes
        self.out, self.err, self.db = (folder / f"{name}.{end}" for end in ("out", "err", "db"))

    def start(self):
        with self.out.open("ab") as out, self.err.open("wb") as err:
            self.process = start(*self.command, stdout=out, stderr=err)

    def values(self):
        if self.name != "daemon":
            return self.out.read_bytes().split()
        with contextlib.closing(sqlite3.connect(self.db, timeout=PATIENCE)) as db:
            return [value for (value,) in db.execute("SELECT value FROM records")]

    def has(self, values):
        assert self.process.poll() is None, self.err.read_text()
        return values <= {*self.values()}

    def stop_after(self, values):
        try:
            wait_until(f"the records of {self.name}", lambda: self.has(values))
        finally:
            self.process.terminate()
        same(f"{self.name}, exit status", 0, self.process.wait(PATIENCE))
        same(f"{self.name}, no duplicates", len({*self.values()}), len(self.values()))
        lines = self.err.read_text().splitlines()
        warnings = [line for line in lines if not (self.notes and re.search(self.notes, line))]
        check(f"{self.name}, warnings", "\n".join(warnings[:5]) or None)


def list_services(folder, address, security):
    properties = f"bootstrap.servers={address}", "auto.offset.reset=earliest"
    properties += security.properties("app")
    (file := folder / "daemon.properties").write_text("\n".join(properties))
    file.chmod(0o600)
    script = sys.executable, "-B", Path(__file__).with_name("consumer.py")
    read = KRC, "read", "-qF", file, "-t", ALL, "--strict", "-gcommand", "--join"
    daemon = EXAMPLES / "daemon", folder / "daemon.db", file, ALL
    return [
        Service(folder, "c", EXAMPLES / "member", ALL, *properties, "group.id=c", notes=NOTES),
        Service(folder, "daemon", *daemon, notes=NOTES),
        Service(folder, "command", *read),
        *(
            Service(folder, kind, *script, kind, file, ALL, folder / "sql.db")
            for kind in ("python", "confluent", "sql")
        ),
    ]


class Story:
    def __init__(self, folder, cluster, standby, security, address):
        self.folder, self.cluster, self.standby = folder, cluster, standby
        self.security, self.address = security, address
        self.services = list_services(folder, address, security)

    def flags(self, user):
        return f"-b {self.address} -F {self.security.file(user)}"

    def read_plainly(self, nodes):
        """Each denied request is a line in the brokers' audit log.  Small fetches hide evidence."""
        for more in "", "-Xmax.partition.fetch.bytes=1":
            before = len(denials(nodes, "reader"))
            self.run_commands(f"read {self.flags('reader')} -t {ALL} -e --strict {more}", "plain")
            lines = denials(nodes, "reader")[before:]
            counts = {topic: sum(f":{topic} " in line for line in lines) for topic in TOPICS}
            is_modest = max(counts.values()) == counts["prices"] == 1
            is_modest &= len(lines) == sum(counts.values())
            complaint = None if is_modest else "\n".join(["", *lines])
            check(f"denied requests of a read {more}", complaint)

    def run_commands(self, lines, night):
        words = {
            "old": self.flags("app"),
            "operator": self.flags("operator"),
            "new": f"--to-bootstrap-server {self.standby.bootstrap}",
            "narrow": " ".join(f"-t {topic}" for topic in TOPICS if topic != "wide"),
        }
        for line in lines.format(**words, dir=self.folder, all=ALL, night=night).splitlines():
            done = run(*line.split(), "--log-format=json").expect(0)
            warnings = [said for said in done.err.decode().splitlines() if is_warning(said)]
            check(f"night {night}: krc {line}, warnings", "\n".join(warnings[:5]) or None)

    def have_groups_caught_up(self):
        """A group that has yet to read overdue records would rightly make a restore warn."""
        return all(
            int(self.cluster.helper("committed", topic, 0, service.name))
            == self.cluster.offset("end", topic)
            for service in self.services
            for topic in ("orders", "clicks")
            if service.name != "daemon"
        )

    @contextlib.contextmanager
    def running_services(self):
        for service in self.services:
            service.start()
        wait_until("the groups", self.have_groups_caught_up, 3 * PATIENCE)
        yield
        values = {message.value() for topic in TOPICS for message in self.cluster.read(topic)}
        for service in self.services:
            attempt(f"sound: {service.name}", service.stop_after, values)

    def tell(self, nodes):
        self.cluster.grow_old()
        self.read_plainly(nodes)
        run_taught_programs(self.folder, self.cluster, self.address, self.security.file("app"))
        with self.running_services():
            self.run_commands(ALWAYS + WITHOUT_OPEN_TRANSACTIONS, 1)
        self.cluster.pass_a_night()
        with self.running_services():
            self.cluster.begin_transaction()
            begun = time.monotonic()
            self.run_commands(ALWAYS, 2)
            time.sleep(max(0, begun + LONG_TRANSACTION_SECONDS - time.monotonic()))
            self.cluster.end_transaction()
            self.cluster.work()
            self.run_commands(ALWAYS + WITHOUT_OPEN_TRANSACTIONS, 3)
        with Helper(self.standby.bootstrap, self.folder) as helper:
            settings = helper("settings", "clicks")
        same("the standby's size limit", True, f"retention.bytes={SIZE_LIMIT}" in settings)
        export_ranges(self)


def main(folder):
    security = Security(folder)
    settings = SETTINGS + security.broker_settings()
    first = Broker(f"{folder}/1", more=settings, listeners=["SECURE"])
    standby = Broker(f"{folder}/standby", more=SETTINGS)
    standby.node.format[standby.node.format.index("-t") + 1] = "c3RhbmRieS1vZi1zb3VuZA"
    listeners = dict(zip(("PLAINTEXT", "SECURE"), free_ports(2), strict=True))
    voters = f"1@127.0.0.1:{first.controller}"
    second = Node(f"{folder}/2", 2, "broker", voters, listeners, 1, more=settings)
    for node in first.node, second:
        node.command.insert(1, LOG_DENIALS)
    for step in Node.begin, Node.ready:
        for node in first.node, second, standby.node:
            step(node)
    with Helper(first.bootstrap, folder) as helper:
        security.grant(helper)
        cluster, address = OldCluster(first.bootstrap, helper), f"127.0.0.1:{first.ports['SECURE']}"
        Story(folder, cluster, standby, security, address).tell([first.node, second])
    return summary()


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as work:
        try:
            sys.exit(main(Path(work)))
        finally:
            end_all()
