"""Counts the files and requests of the backup guide's recipes for 1,000 busy partitions, and
multiplies them to a month.  Prints Markdown.

    make bench-recipes
"""

import os
import tempfile
from collections import Counter
from pathlib import Path

from confluent_kafka import Consumer, Producer, TopicPartition
from confluent_kafka.admin import AdminClient, NewTopic
from kafka import Broker
from logs import KRC, krc
from measure import table
from processes import end_all, start, wait_until
from servers import BUCKET, Minio, Proxy

TOPICS, PARTITIONS = [f"busy{number}" for number in range(100)], 10
PLACES = [(topic, partition) for topic in TOPICS for partition in range(PARTITIONS)]
VALUE_BYTES = 70_000  # a commit of up to 64 KiB would need fewer requests
DAYS, KEPT_DAYS, RUNS_A_DAY, COMMITS_A_DAY = 30, 37, 4, 24
TEXT = f"""
## The recipes for backups

`make bench-recipes`. Before each step, each of {len(PLACES):,} partitions in {len(TOPICS)} topics
gets {VALUE_BYTES:,} random bytes, and a group moves in all of them. A proxy in front of MinIO
counts the requests. Writes are PUT, POST and LIST; reads are GET and HEAD.

{{}}
A month is calculated as {DAYS} days with {RUNS_A_DAY} runs or {COMMITS_A_DAY} commits each.
In the bucket, each run also expires the files of one run, and each day has a check of the files of
{KEPT_DAYS} days, which is `--keep 30d` and a week of retention.

{{}}"""


class Traffic:
    """The applications of the cluster."""

    def __init__(self, bootstrap: str) -> None:
        config = {"bootstrap.servers": bootstrap, "log_level": "2"}
        self.admin, self.producer = AdminClient(config), Producer(config)
        self.group, self.end = Consumer(config | {"group.id": "readers"}), 0
        for done in self.admin.create_topics([NewTopic(t, PARTITIONS) for t in TOPICS]).values():
            done.result()

    def advance(self) -> None:
        for topic, partition in PLACES:
            self.producer.produce(topic, os.urandom(VALUE_BYTES), partition=partition)
        self.producer.flush()
        self.end += 1
        self.group.commit(offsets=self.ends(), asynchronous=False)

    def ends(self) -> list[TopicPartition]:
        return [TopicPartition(*place, self.end) for place in PLACES]

    def delete_records(self) -> None:
        for done in self.admin.delete_records(self.ends()).values():
            done.result()


def files_in(directory: Path) -> int:
    return sum(len(names) for _, _, names in os.walk(directory))


def cost_of_run(traffic: Traffic, backup: list[str], to: Path) -> Counter[str]:
    traffic.advance()
    krc(*backup, to)
    before = files_in(to)
    traffic.advance()
    krc(*backup, to)
    return Counter(files=files_in(to) - before)


def cost_of_commit(traffic: Traffic, backup: list[str], to: Path) -> Counter[str]:
    """The count does not depend on the time between commits, so that is short here."""

    def has_point() -> bool:
        newest = to / (to / "_krc/newest-point").read_text().split()[0]
        return newest.read_text().count(f'"until":{traffic.end}') == len(PLACES)

    follower, counts = start(KRC, *backup, str(to), "--follow", "-Xcommit.max.delay.ms=10000"), []
    for _ in range(2):
        traffic.advance()
        wait_until("a point", has_point)
        counts.append(files_in(to))
    follower.terminate()
    follower.wait()
    return Counter(files=counts[1] - counts[0])


def costs_in_bucket(traffic: Traffic, backup: list[str], minio: Minio) -> list[Counter[str]]:
    """Returns those of a run, of checking one run's files, and of expiring them."""
    to, kinds = f"s3://{BUCKET}/kafka", {"get": "reads", "head": "reads", "delete": "deletes"}

    def objects() -> int:
        return sum("xl.meta" in names for _, _, names in os.walk(minio.data / BUCKET))

    def cost(*words: str) -> Counter[str]:
        before = objects()
        with Proxy(minio.port) as proxy:
            os.environ["AWS_ENDPOINT_URL"] = proxy.url
            krc(*words)
        requests = Counter(kinds.get(kind, "writes") for kind in proxy.kinds)
        return requests + Counter(files=objects() - before)

    traffic.delete_records()
    traffic.advance()
    cost(*backup, to)
    first_check = cost("files", to)  # this looks the files up as a run's check does
    traffic.delete_records()
    traffic.advance()
    run = cost(*backup, to)
    check = cost("files", to) - first_check
    traffic.group.commit(offsets=[TopicPartition(*PLACES[0], 0)], asynchronous=False)
    cost(*backup, to)  # a later point lets the first one expire
    return [run, check, cost("prune", to, "--keep", "1s", "--execute")]


def times(count: int, cost: Counter[str]) -> Counter[str]:
    return Counter({kind: count * number for kind, number in cost.items()})


def table_of(title: str, costs: dict[str, Counter[str]]) -> str:
    kinds = "files", "writes", "reads", "deletes"
    rows = [[name, *(f"{cost[kind]:,}" for kind in kinds)] for name, cost in costs.items()]
    return table([title, "new files", *kinds[1:]], rows)


def main() -> None:
    with (
        tempfile.TemporaryDirectory() as work,
        Broker(f"{work}/broker") as broker,
        tempfile.TemporaryDirectory() as objects,
        Minio(objects) as minio,
    ):
        traffic = Traffic(broker.bootstrap)
        backup = ["backup", "-q", "-b", broker.bootstrap, "--to"]
        run = cost_of_run(traffic, backup, Path(work, "backup"))
        commit = cost_of_commit(traffic, backup, Path(work, "backup"))
        upload, check, expiry = costs_in_bucket(traffic, backup, minio)
        traffic.group.close()
    steps = {
        "a run into a directory": run,
        "a follower's commit into a directory": commit,
        "a run into a bucket": upload,
        "checking the files of one such run": check,
        "expiring them": expiry,
    }
    month = {
        "cron": times(DAYS * RUNS_A_DAY, run),
        "systemd": times(DAYS * COMMITS_A_DAY, commit),
        "Kubernetes": times(DAYS * RUNS_A_DAY, upload + expiry + times(KEPT_DAYS, check)),
    }
    print(TEXT.format(table_of("step", steps), table_of("a month of", month)), end="")


try:
    main()
finally:
    end_all()
