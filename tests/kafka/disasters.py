"""Two disasters in a row on three brokers, under a follower and cron. Java judges the records."""

import base64
import json
import shutil
import tempfile

from common import Running, krc, run, same
from kafka import Helper, ProxiedCluster
from processes import wait_until
from restore import content, read

TOPICS = "plain", "transactional"
REPLICAS = "1,2,3;2,3,1"


def replace(cluster: ProxiedCluster, number: int) -> None:
    cluster.__exit__()
    name = base64.urlsafe_b64encode(b"replacement %4d" % number).decode()[:22]
    for node in cluster.first:
        shutil.rmtree(node.logs)
        node.format[node.format.index("-t") + 1] = name
    cluster.__enter__()


class Site:
    """The follower and cron have an archive each."""

    def __init__(self, folder: str, cluster: ProxiedCluster) -> None:
        self.folder, self.brokers = folder, ("-b", cluster.bootstrap)
        self.archives = f"{folder}/follower", f"{folder}/cron"
        self.states: list[tuple[str, int, list]] = []

    def cron(self, status: int, *flags: str) -> None:
        run("backup", *self.brokers, "--to", self.archives[1], *flags).expect(status)

    def follow(self, *flags: str) -> Running:
        words = "backup", *self.brokers, "--to", self.archives[0], "--follow", *flags
        return Running(self.folder, "follower", *words)

    def records(self, helper: Helper, prefix: str = "") -> list:
        found = content(read(helper, self.folder, [prefix + topic for topic in TOPICS])[0])
        return [found[place] for place in sorted(found)]

    def newest_point(self, archive: str) -> int:
        lines = run("points", archive, "-J").out.splitlines()
        return json.loads(lines[-1])["id"] if lines else 0

    def work_and_back_up(self, helper: Helper, day: int, *flags: str) -> Running:
        for number in range(10 * day, 10 * day + 5):
            helper("send", "plain", number % 2, 10 * number, 10, 10)
            helper("attempt", "transactional", 2, number, 10, "later")
        wait_until("markers", lambda: sum(map(len, self.records(helper))) == 150 * (day + 1))
        self.cron(0, *flags)
        before = self.newest_point(self.archives[0])
        follower = self.follow(*flags)
        wait_until("a point", lambda: self.newest_point(self.archives[0]) > before)
        self.states += [(a, self.newest_point(a), self.records(helper)) for a in self.archives]
        return follower

    def recover(self, helper: Helper, follower: Running) -> None:
        helper("create", "plain", REPLICAS)
        follower.wait().expect(1).expect_word("--moved-cluster")
        self.cron(1)
        run("restore", *self.brokers, "-d", self.archives[0], "--execute").expect(0)
        same("the restored cluster", self.states[-1][2], self.records(helper))

    def check_all_points(self, helper: Helper) -> None:
        for i, (archive, point, state) in enumerate(self.states):
            choice = "-d", archive, "--point", point, "--topic-prefix", f"{i}."
            krc("restore", *self.brokers, *choice, "--execute")
            same(f"point {point} of {archive}", state, self.records(helper, f"{i}."))
        for archive in self.archives:
            run("verify", "-d", archive).expect(0)
            run("status", archive).expect(0)


def check_disasters() -> None:
    with tempfile.TemporaryDirectory() as folder, ProxiedCluster(folder, "") as cluster:
        site = Site(folder, cluster)
        with Helper(cluster.bootstrap, folder) as helper:
            for topic in TOPICS:
                helper("create", topic, REPLICAS)
            follower = site.work_and_back_up(helper, 0)
        for day in 1, 2:
            replace(cluster, day)
            with Helper(cluster.bootstrap, folder) as helper:
                site.recover(helper, follower)
                follower = site.work_and_back_up(helper, day, "--moved-cluster")
        follower.interrupt().expect(0)
        with Helper(cluster.bootstrap, folder) as helper:
            site.check_all_points(helper)
