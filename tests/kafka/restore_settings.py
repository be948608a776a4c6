"""A restore from Kafka 3.9 into a cluster with other defaults, and a controller of its own."""

import subprocess
import tempfile
import time

from common import KRC, attempt, check, differ, krc, run
from kafka import Broker, Cluster, Helper
from processes import start, wait_until

INHERITED = {
    "min.insync.replicas": "min.insync.replicas=2",
    "local.retention.ms": "log.local.retention.ms=3600000",
    "max.compaction.lag.ms": "log.cleaner.max.compaction.lag.ms=7200000",
}
ON_ALL_BROKERS = "log.segment.bytes=50000000\n"  # but not on the controller
EXPIRY = "offsets.retention.minutes=1\noffsets.retention.check.interval.ms=500\n"
OBSOLETE = "message.format.version=3.0", "message.downconversion.enable=false"


def back_up_old_cluster(folder):
    more = ON_ALL_BROKERS + "\n".join(INHERITED.values())
    with (
        Broker(f"{folder}/old", version="3.9.1", more=more) as old,
        Helper(old.bootstrap, folder) as helper,
    ):
        helper("create", "old", 1, "compression.type=zstd", *OBSOLETE)
        krc("backup", "-b", old.bootstrap, "--to", f"{folder}/old-backup")


class Cases:
    def __init__(self, folder, cluster, helper):
        self.folder, self.cluster, self.helper = folder, cluster, helper
        self.target = "-b", cluster.bootstrap

    def words(self, topic, *flags):
        return "restore", *self.target, "-d", f"{self.folder}/{topic}-backup", *map(str, flags)

    def back_up(self, topic):
        krc("backup", *self.target, "-t", topic, "--to", f"{self.folder}/{topic}-backup")

    def expect_setting(self, topic, pair):
        wait_until(pair, lambda: pair in self.helper("settings", topic).split())

    def times(self, topic):
        return sorted(krc("read", *self.target, "-t", topic, "-e", "-f", "%p/%T ").split())

    def check_settings(self):
        plan = run(*self.words("old")).expect(0)
        for word in *INHERITED, *OBSOLETE:
            plan.expect_word(word)
        check("an equal default is not named", plan.err if b"segment.bytes" in plan.err else None)
        for _ in range(2):
            run(*self.words("old", "--execute", "--strict")).expect(0)
        self.expect_setting("old", "compression.type=zstd")

    def check_parallel_runs(self):
        self.helper("create", "stamped", 2, "message.timestamp.type=LogAppendTime")
        for partition, count in enumerate((10, 20_000)):
            self.helper("send", "stamped", partition, 0, count, 1000)
        self.back_up("stamped")
        for prefix in "abcde":
            words = self.words("stamped", "--execute", "-q", "--topic-prefix", prefix)
            runs = [
                start(KRC, *words, "-p", p, "--transactional-id-prefix", p, stdout=subprocess.PIPE)
                for p in "10"
            ]
            check("both runs succeed", differ([0, 0], [process.wait() for process in runs]))
            check("timestamps", differ(self.times("stamped"), self.times(f"{prefix}stamped")))
            self.expect_setting(f"{prefix}stamped", "message.timestamp.type=LogAppendTime")

    def check_standby(self):
        """An offset that was committed after the standby's shows when that would have expired."""
        self.helper("create", "idle", 1)
        self.helper("send", "idle", 0, 0, 10, 8)
        self.helper("commit", "reader", "idle", 0, 4)
        self.back_up("idle")
        store = f"{self.folder}/standby.db"
        words = self.words("idle", "--topic-prefix", "standby.", "--store", store, "--execute")
        krc(*words)
        self.helper("commit", "canary", "idle", 0, 4)
        time.sleep(40)
        check("a standby is quiet", run(*words, "-q").expect(0).err or None)
        wait_until("expiry", lambda: self.helper("committed", "idle", 0, "canary") != "4")
        check("its offset", differ(["4"], [self.helper("committed", "standby.idle", 0, "reader")]))

    def check_broker_that_is_down(self):
        krc(*self.words("old", "--execute", "--map-topic", "old=two", "--replication-factor", 2))
        self.back_up("two")
        words = self.words("two", "--topic-prefix", "copy.")
        run(*words).expect(0)
        self.cluster.brokers[2].stop()
        run(*words).expect(3).expect_word("had 2 replicas, and gets 1")
        run(*words, "--replication-factor", 3).expect(1).expect_word("INVALID_REPLICATION_FACTOR")
        run(*words, "--replication-factor", 2, "--execute").expect(0)
        run(*words).expect(0)


def check_restore_settings():
    with tempfile.TemporaryDirectory() as folder:
        back_up_old_cluster(folder)
        cluster = Cluster(folder)
        for broker in cluster.brokers.values():
            with open(f"{broker.folder}/server.properties", "a") as properties:
                properties.write(ON_ALL_BROKERS + EXPIRY)
        with cluster, Helper(cluster.bootstrap, folder) as helper:
            cases = Cases(folder, cluster, helper)
            for name in vars(Cases):
                if name.startswith("check_"):
                    attempt(f"restore-settings: {name}", getattr(cases, name))
