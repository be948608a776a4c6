"""A real broker with tiered storage, and exports of windows of time, judged by Java's consumer."""

import glob
import json
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from common import Running, attempt, check, compare, java_read, read, records_of, run, same
from kafka import Broker, Helper
from processes import wait_until
from tiered.store import Store, tier

AS_JSON = "-J", "--encoding", "base64"
QUIET, EXPORTS = 40, 50
HASTY = "-X", "default.api.timeout.ms=8000"


class Site:
    """The segments of "txns" end after a few milliseconds, so transactions span them.  In
    "backfill", a marker has a later time than the records that follow it."""

    def __init__(self, folder, store, broker, helper):
        self.folder, self.store, self.helper = folder, store, helper
        self.cluster = "-b", broker.bootstrap
        helper("create", "txns", 3, "segment.ms=1")
        for topic, partitions in ("quiet", QUIET), ("backfill", 1), ("live", 1):
            helper("create", topic, partitions)
        helper("open-old", "long", "txns", 0)
        for number, how in enumerate(("once", "never", "later", "same")):
            helper("attempt", "txns", 3, number, 20, how)
        helper("abort-twice", "txns", 1)
        helper("commit-end", "long")
        helper("fill", "quiet", QUIET, 50)
        self.time = now_ms()
        helper("open-old", "old", "backfill", 0)
        helper("commit-end", "old")
        helper("await-markers")
        helper("fill", "backfill", 1, 1500)
        self.at_time = int(helper("send", "backfill", 0, 0, 1, 10))
        self.truth = self.judge("txns", "quiet")
        self.committed = self.truth["txns", 0][30]["offset"]
        helper("commit", "g", "txns", 0, self.committed)
        helper("commit", "g", "quiet", 0, 10)
        self.copy = f"{folder}/copy"
        self.run("replay", "-ttxns", "-tquiet", "--format=segment", "--to", self.copy).expect(0)
        tier(helper, broker.logs, "txns", "quiet", "backfill")
        compare("Java, from remote storage", self.truth, self.judge("txns", "quiet"))

    def judge(self, *topics):
        self.helper("read", "read_committed", f"{self.folder}/java", *topics)
        return java_read(f"{self.folder}/java")[0]

    def run(self, *words):
        return run(*words, *self.cluster)

    def reset(self, *more):
        return self.run("offsets", "reset", "-gr", "-tbackfill", "--execute", "--to-datetime",
                        time.strftime("%FT%TZ", time.gmtime(self.time / 1000)), *more)

    def migrate(self, group, *more):
        """From a copy that has the same offsets into the tiered topics."""
        store = f"{self.folder}/{group}.db"
        copy = "-d", self.copy, "--store", store, "-g", group
        run("read", *copy, "-ttxns:0", "--until", self.committed).expect(0)
        return run("offsets", "migrate", *copy, "--to-bootstrap-server", self.cluster[1],
                   "--execute", *more)

    def offsets(self, group):
        return rows_of(self.run("offsets", "list", "-g", group, "-J"), "committedOffset")


def now_ms():
    return int(time.time() * 1000)


def rows_of(done, field):
    return [json.loads(line).get(field) for line in done.out.splitlines()]


def check_results(site, name, *manner):
    site.store.behave(*manner)
    topics, out = ("-ttxns", "-tquiet"), f"{site.folder}/{name}"
    done = site.run("read", *topics, "-e", "--strict", *AS_JSON).expect(0)
    compare(f"{name}: read", site.truth, done.records())
    for verb in "replay", "backup", "backup":
        site.run(verb, *topics, "--to", f"{out}-{verb}").expect(0)
        compare(f"{name}: {verb}", site.truth, read(f"{out}-{verb}", "read_committed"))
    done = site.run("read", "-tquiet", "-o@1700000000010", "--until=@1700000000020", *AS_JSON)
    window = {place: all[10:20] for place, all in site.truth.items() if place[0] == "quiet"}
    compare(f"{name}: a window", window, done.expect(0).records())
    site.reset().expect(0)
    same(f"{name}: the offset for a time", [site.at_time], site.offsets("r"))
    done = site.run("offsets", "lag", "-gg", "-J", "--exact").expect(0)
    same(f"{name}: lag", [40, len(site.truth["txns", 0]) - 30], rows_of(done, "lagRecords"))
    site.migrate(name).expect(0)
    same(f"{name}: the migrated offset", [site.committed], site.offsets(name))


def check_fetches(site):
    site.store.behave(100)
    done = site.run("read", "-tquiet", "-e", "--trace", "fetch").expect(0)
    fetches = sum("Fetch request" in line for line in done.err.decode().splitlines())
    check("quiet partitions share fetches", None if 0 < fetches < QUIET / 2 else f"{fetches}")


def check_outage(site, name, *manner):
    """Readers wait, and all other jobs end without a wrong result."""
    site.store.behave(*manner)
    live = int(site.helper("end", "live", 0))
    reader = Running(site.folder, name, "read", *site.cluster, "-ttxns", "-tquiet", "-tlive",
                     "-obeginning", *AS_JSON)
    (hasty := Path(site.folder, "hasty")).write_text(HASTY[1])
    with ThreadPoolExecutor(4) as pool:
        reset = pool.submit(site.reset, *HASTY)
        migration = pool.submit(site.migrate, name, "--to-command-config", hasty)
        backup = pool.submit(site.run, "backup", "-ttxns", "-tquiet", *HASTY,
                             "--to", f"{site.folder}/slow-backup")
        lag = site.run("offsets", "lag", "-gg", "-J").expect(0).expect_word("remote storage")
        same(f"{name}: lag", [True, True], rows_of(lag, "lagIsUpperBound"))
        site.helper("send", "live", 0, 0, 5, 10)
        reader.wait_for("a live topic beside the backlog", live + 5)
        reset.result().expect(1).expect_word("timed out")
        backup.result().expect(1).expect_word("remote storage")
        row = migration.result().expect(3).out.decode()
        check(f"{name}: the migration says why", None if "did not answer" in row else row)
    same(f"{name}: no offset has moved", [site.at_time], site.offsets("r") + site.offsets(name))
    site.store.behave()
    reader.wait_for("the backlog", live + 5 + sum(map(len, site.truth.values())))
    compare(name, site.truth | site.judge("live"), reader.interrupt().expect(0).records())


def check_exports(site):
    """Each export begins while the records of its last moments are in an open transaction, which
    ends only when krc has said that it waits."""
    helper, lines = site.helper, b""
    helper("create", "busy", 3)
    start = now_ms()
    for number in range(EXPORTS):
        helper("attempt", "busy", 3, number, 5, ("once", "never", "same")[number % 3])
        helper("attempt", "busy", 3, number, 5, "open")
        time.sleep(0.002)
        until, out = now_ms(), f"{site.folder}/export-{number}"
        export = Running(site.folder, "export", "replay", *site.cluster, "-tbusy", "--strict",
                         f"-o@{start}", f"--until=@{until}", "--to", out, *AS_JSON[1:])
        wait_until("its wait", lambda export=export: b"waiting up to" in export.done().err)
        helper("attempt-end", "abort" if number % 5 == 4 else "commit")
        helper("attempt", "busy", 3, number, 5 * (number < EXPORTS - 1), "once")
        export.wait().expect(0)
        lines += b"".join(Path(path).read_bytes() for path in glob.glob(f"{out}/*.jsonl"))
        start = until
    compare(f"{EXPORTS} consecutive exports", site.judge("busy"), records_of(lines))


def check_local_window(store, broker, helper):
    """The check for deleted records looks up the first record, which is remote."""
    store.behave()
    helper("create", "sized", 1, "retention.bytes=1000000")
    helper("send", "sized", 0, 0, 5, 10)
    helper("trim", "sized", 0, 1)
    tier(helper, broker.logs, "sized")
    helper("config", "sized", "local.retention.ms", -2)
    start = now_ms()
    helper("send", "sized", 0, 5, 3, 10)
    store.behave(0, 1)
    done = run("read", "-qb", broker.bootstrap, "-tsized", f"-o@{start}", "-ef%o ", "--strict")
    store.behave()
    same("local records, without a warning", (b"5 6 7 ", b""), (done.expect(0).out, done.err))


def check_tiered():
    with tempfile.TemporaryDirectory() as folder:
        store = Store(f"{folder}/remote")
        with (
            Broker(folder, more=store.properties) as broker,
            Helper(broker.bootstrap, folder) as helper,
        ):
            site = Site(folder, store, broker, helper)
            attempt("a slow store", check_results, site, "slow", 50)
            attempt("the number of fetches", check_fetches, site)
            attempt("a flaky store", check_results, site, "flaky", 25, 0.15, 0.05)
            attempt("a store beyond the deadline", check_outage, site, "late", 700)
            attempt("a store that is down", check_outage, site, "down", 0, 1)
            attempt("a window of local records", check_local_window, store, broker, helper)
            attempt("consecutive exports", check_exports, site)
