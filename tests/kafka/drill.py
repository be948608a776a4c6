"""Disasters of applications/payments.py.  Its backup and its broker are killed at random moments,
and it goes on from the latest restore point, in a new cluster.  KILLS says how often.
Every second backup is shared by two members, in a bucket."""

import json
import os
import random
import shutil
import subprocess
import tempfile
import time
from contextlib import contextmanager, nullcontext
from unittest.mock import patch

from common import Running, check, differ, krc, run
from gaps import AUTHORIZER
from kafka import Broker, Helper
from processes import PATIENCE, java, start, wait_until
from proxy import Gate

KILLS = int(os.environ.get("KILLS", "1"))
TOPICS = "orders", "carts", "debits", "credits", "paid", "receipts", "counts"
PAYMENTS = "build/judges/bin/python", "tests/kafka/applications/payments.py"
PIPES = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE}
BACKUP = "-t", "^[^.]*$", "--format=segment", "--with-groups"
REPARTITION, SPOILED = "counter-digits-repartition", "were deleted before they were saved"
MEMBER = "--join", "-g", "backup", "-Xcommit.max.delay.ms=2000", "-Xheartbeat.interval.ms=500"


def points(archive):
    return [json.loads(line) for line in run("points", archive, "-J").out.splitlines()]


def is_only_purged(point):
    return SPOILED in (point["reason"] or "").split(";")[0]


@contextmanager
def bucket_server(folder):
    paths = "env", "MINIO=build/minio/bin/minio", "PYTHONPATH=tests/kafka"
    with start(*paths, PAYMENTS[0], "-B", "tests/s3/serve.py", folder, **PIPES) as server:
        kept = {
            name: value
            for name, value in os.environ.items()
            if not name.startswith("AWS_") and not name.lower().endswith("_proxy")
        }
        with patch.dict(os.environ, kept | json.loads(server.stdout.readline()), clear=True):
            yield


class Site(Broker):
    """A cluster with its applications."""

    def __init__(self, folder):
        super().__init__(folder, more=AUTHORIZER + "connections.max.idle.ms=600000\n")
        self.cluster = "-b", self.bootstrap
        self.backup = "replay", *self.cluster, *BACKUP
        self.applications = {}

    def __exit__(self, *_):
        for name in list(self.applications):
            self.end(name)
        super().__exit__()

    def begin(self, name):
        command = [*PAYMENTS, self.bootstrap, name]
        if name == "java":
            command = java("300m", "Payments", self.bootstrap, self.folder, version="streams")
        self.applications[name] = start(*command)

    def end(self, name):
        process = self.applications.pop(name)
        check(f"{name} was running", process.poll())
        process.kill()
        process.wait()

    def work(self):
        """Until records have passed through all stages."""
        before = krc("topics", *self.cluster, "-t", "counts", "-J")
        for name in ("order", "book", "java"):
            self.begin(name)
        wait_until(
            "counts",
            lambda: krc("topics", *self.cluster, "-t", "counts", "-J") != before,
            3 * PATIENCE,
        )

    def judge(self, *prefix):
        return json.loads(subprocess.check_output([*PAYMENTS, self.bootstrap, "judge", *prefix]))

    def restore(self, archive, *flags):
        return run("restore", *self.cluster, "-d", archive, "--execute", *flags)


def check_exact(what, verdict):
    check(what, differ([{}, {}], [verdict["skipped"], verdict["doubled"]]))


def follow_until_killed(site, archive):
    """Returns by how many seconds the latest point is older than the newest durable record."""
    line = *site.backup, "--to", archive, "--follow"
    lines = [line + MEMBER] * 2 if archive.startswith("s3://") else [line]
    writers = [Running(site.folder, f"backup-{i}", *line) for i, line in enumerate(lines)]
    wait_until("a proven point", lambda: any(point["consistent"] for point in points(archive)))
    for writer in writers:
        time.sleep(random.uniform(0, 6 / len(writers)))
        check("the backup was running", writer.process.poll())
        writer.kill()
    # the status is 3 if a member was killed between a commit and its publication
    newest = max(map(int, run("read", "-d", archive, "-t", "orders", "-f", r"%T\n").out.split()))
    return (newest - points(archive)[-1]["time"]) / 1000


def back_up_while_purged(site, helper, archive):
    """Streams purges all that the point has of its topic, before the backup fetches a record.  That
    spoils the point unless Streams had read all of it by then."""

    def await_purge():
        ends = [int(helper("end", REPARTITION, partition)) for partition in (0, 1)]
        wait_until(
            "a purge",
            lambda: all(int(helper("start", REPARTITION, i)) >= ends[i] - 1 for i in (0, 1)),
        )

    with Gate(site.proxy, site.proxied) as gate:
        for _ in range(20):
            shutil.rmtree(archive, ignore_errors=True)
            gate.event = await_purge
            run("replay", "-b", f"127.0.0.1:{site.proxy}", *BACKUP, "--to", archive).expect(0)
            if any(is_only_purged(point) for point in points(archive)[-1:]):
                return
    check("a purge spoils a point", "never")


def await_bookings(helper):
    """Until the booker has committed further credits to partition 0."""

    def end():
        return int(helper("end", "credits", 0))

    # A transaction has at most 100 records, and each has a marker.
    before = end()
    wait_until("bookings", lambda: end() > before + 102)


def back_up_in_trouble(site, helper, folder):
    """Single runs beside the applications.  Returns their archives."""
    purged, blocked, denied = (f"{folder}/{name}" for name in ("purged", "blocked", "denied"))
    back_up_while_purged(site, helper, purged)
    blocker = start(*PAYMENTS, site.bootstrap, "block", **PIPES)
    blocker.stdout.readline()
    await_bookings(helper)
    run(*site.backup, "--to", blocked).expect(0)
    blocker.communicate()
    helper("acls", "ANONYMOUS,ALLOW,Describe,TOPIC,__consumer_offsets")
    run(*site.backup, "--to", denied).expect(0)
    return blocked, denied, purged


def check_single_runs(site, archives):
    for archive in archives:
        prefix, point = os.path.basename(archive) + ".", points(archive)[-1]
        done = site.restore(archive, "--point", point["id"], "--topic-prefix", prefix)
        verdict = site.judge(prefix)
        print(f"drill: {prefix} {point} {verdict}", flush=True)
        if point["consistent"]:
            done.expect(0)
            check_exact(f"the point of {archive}", verdict)
        elif SPOILED in point["reason"]:
            done.expect(3).expect_word(SPOILED)
            # With another doubt, offsets may be older than the output, which then lacks nothing.
            if is_only_purged(point):
                check("the judge sees what was purged", None if verdict["skipped"] else "no")
        else:
            done.expect(3).expect_word(point["reason"])
            verdict["skipped"].pop("carts", None)  # may be torn; no group has a say in that
            check(f"{archive} errs toward processing again", verdict["skipped"] or None)
    done = site.restore(archives[0], "--point", "none", "--topic-prefix", "all.")
    done.expect(3).expect_word("--point")
    check("the judge sees the lack of a point", None if site.judge("all.")["skipped"] else "no")


def check_end(site, archive):
    """The applications finish what was ordered.  At rest, a backup needs no point."""
    for name in ("book", "java"):
        site.begin(name)
    wait_until("all counts", lambda: (v := site.judge())["counted"] >= v["orders"], 3 * PATIENCE)
    check_exact("the end", verdict := site.judge())
    check("each order counts once", differ([verdict["orders"]], [verdict["counted"]]))
    krc(*site.backup, "--to", archive)
    run("restore", *site.cluster, "-d", archive, "--topic-prefix", "rest.").expect(0)
    return verdict["orders"]


def check_drill():
    with (
        tempfile.TemporaryDirectory() as folder,
        bucket_server(folder) if KILLS > 1 else nullcontext(),
    ):
        archive = f"{folder}/archive"
        with Site(f"{folder}/0") as site, Helper(site.bootstrap, folder) as helper:
            for topic in TOPICS:
                helper("create", topic, 2)
            site.work()
            ages = [follow_until_killed(site, archive)]
            single_runs = back_up_in_trouble(site, helper, folder)
        for kill in range(1, KILLS + 1):
            with Site(f"{folder}/{kill}") as site:
                site.restore(archive, "--point", "latest").expect(0)
                check_exact(f"kill {kill}", verdict := site.judge())
                print(f"drill: kill {kill}: {ages[-1]:.1f} s old, {verdict}", flush=True)
                shutil.rmtree(f"{folder}/{kill - 1}")
                if kill < KILLS:
                    archive = f"s3://lake/{kill}" if kill % 2 else f"{site.folder}/archive"
                    site.work()
                    ages.append(follow_until_killed(site, archive))
                else:
                    check_single_runs(site, single_runs)
                    orders = check_end(site, f"{folder}/last")
        print(f"drill: {orders} orders, {KILLS} kills, points at most {max(ages):.1f} s old")
