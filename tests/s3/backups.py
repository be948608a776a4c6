"""What the tests of krc backup in a bucket share."""

import json
import random
import threading
import time
from collections import Counter

from logs import Record, krc, write_log
from processes import wait_until

WRITES = ("commit", "put", "part", "create", "complete", "list")


def orders(count, first=0):
    """Records as an application writes them."""
    dice, now = random.Random(first), int(time.time() * 1000)
    return [
        Record(
            json.dumps(
                {
                    "order": i,
                    "customer": f"c-{dice.randrange(10**5)}",
                    "state": dice.choice(["new", "paid", "sent"]),
                    "cents": dice.randrange(10**5),
                }
            ).encode(),
            b"%d" % i,
            now,
        )
        for i in range(first, first + count)
    ]


def fill(cluster, directory, partitions, *flags):
    """Creates topics, or continues them: `partitions` has all records of each, by its name."""
    for name, records in partitions.items():
        write_log(directory, records, name)
    krc("restore", "-d", directory, "-b", cluster.bootstrap, "--execute", *flags)


def back_up(cluster, topics, to, *flags, **options):
    return krc("backup", "-b", cluster.bootstrap, "-t", topics, "--to", to, *flags, **options)


def restore(cluster, archive, to, *flags, **options):
    target = "-b", cluster.bootstrap, "--topic-prefix", to, "--execute"
    return krc("restore", "-d", archive, *target, *flags, **options)


def values(cluster, topic):
    return krc("read", "-b", cluster.bootstrap, "-t", topic, "-e", "-q").stdout.splitlines()


def segments(prefix):
    return [name for name in prefix.names() if ".log" in name]


def trim(cluster, topic, offset):
    cluster.helper("trim", topic, 0, offset)
    wait_until("the new start", lambda: cluster.helper("start", topic, 0) == str(offset))


class Rounds:
    """Holds requests until no more come, and so counts those that wait for each other."""

    def __init__(self, proxy):
        self.proxy, self.count, self.waiting, self.active, self.last = proxy, 0, 0, 0, 0.0
        self.changed, self.downloaded = threading.Condition(), Counter()
        proxy.answer = self.answer

    def answer(self, request):
        with self.changed:
            mine, self.last = self.count, time.monotonic()
            self.waiting += 1
            if self.waiting == 1:
                while self.active or time.monotonic() - self.last <= 0.05:
                    self.changed.wait(0.02)
                self.count, self.waiting = mine + 1, 0
                self.changed.notify_all()
            self.changed.wait_for(lambda: self.count > mine)
            self.active += 1
        response = self.proxy.forward(request)
        with self.changed:
            self.active, self.last = self.active - 1, time.monotonic()
            if request.kind == "get" and ".log" in request.path:
                self.downloaded[request.path] += len(response[2])
        return response
