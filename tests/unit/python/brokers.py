"""Scripted brokers whose topics a test fills: tests/backup/cluster.c."""

import time

from logs import BUILD
from scripted import Scripted

import krc


def until(condition, step=lambda: time.sleep(0.01)):
    deadline = time.monotonic() + 30
    while not (result := condition()):
        assert time.monotonic() < deadline, "it does not happen"
        step()
    return result


class Cluster(Scripted):
    """It has the topic t, with one partition.  Each record's value is its offset."""

    def __init__(self):
        super().__init__(BUILD / "tests/backup/cluster")
        self.tell("create t 1")
        self.end, self.records = 0, []
        self.properties = {"bootstrap.servers": self.address, "group.id": "g",
                           "group.protocol": "classic", "fetch.max.wait.ms": 5,
                           "heartbeat.interval.ms": 50, "retry.backoff.ms": 5}

    def produce(self, batches=1, size=10, commits=None):
        """`commits`: the outcome of each batch's transaction; None: it has none."""
        for _ in range(batches):
            offsets = range(self.end, self.end + size)
            self.tell("produce t 0", int(commits is not None), 0, *(f"k {at}" for at in offsets))
            if commits is not None:
                self.tell("mark t 0 1", int(commits))
            self.records += offsets if commits is not False else ()
            self.end += size + (commits is not None)


def committed(properties, place=("t", 0)):
    """As another program sees it, in the store or else in the group."""
    where = "offset.store.file" if "offset.store.file" in properties else "bootstrap.servers"
    with krc.Admin({where: properties[where]}) as admin:
        try:
            offsets = admin.fetch_offsets(group := properties["group.id"]).to_dict()
        except krc.errors.NotFoundError:
            return None
        return offsets.get(group, {}).get(place)
