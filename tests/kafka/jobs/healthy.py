"""Runs each job that the manual puts into cron or a timer on three nights.  Cron mails any output,
so each must exit with 0, and print nothing on standard error."""

import contextlib
import logging
import threading

import krc
from common import same
from kafka import Broker
from processes import wait_until
from workplace import DAY_MS, MINUTE_MS, expect_line

REPARTITION = "app-nightly-KSTREAM-0-repartition"
QUIET, BACKFILLS = "app-nightly-quiet", "app-nightly-backfills"
TOPICS = {
    "app-nightly-orders": (3, f"retention.ms={7 * DAY_MS}"),  # the last partition is idle
    "app-nightly-prices": (
        1,
        "cleanup.policy=compact",
        "segment.ms=100",
        "min.cleanable.dirty.ratio=0",
    ),
    "app-nightly-imports": (1, "retention.ms=-1"),
    REPARTITION: (1, "retention.ms=-1"),
    QUIET: (2, f"retention.ms={7 * DAY_MS}", "retention.bytes=1000000"),
    BACKFILLS: (1, "retention.ms=-1"),
}
ORDERS, PRICES, IMPORTS = list(TOPICS)[:3]
PLAIN = "^app-nightly-(orders|prices|imports|quiet|backfills)$"
# Without DescribeConfigs, a time range warns of a topic whose only records follow deleted ones.
BUSY = PLAIN.replace("quiet|", "")

# A consumer's ACLs suffice for {billing}, which is an application's properties file.
JOBS = """\
replay -q {billing} -t {plain} --to {dir}/nightly --new-losses-only --strict
replay -q {billing} -t {plain} --to {dir}/nightly-lake --format parquet --partition-by day
replay -q {billing} -t {plain} --to {dir}/nightly-seen -g app-nightly-seen --commit
replay -q {billing} -t {plain} --to {dir}/nightly-member -g app-nightly-member --join
read -q {billing} -t {plain} -e -g app-nightly-audit --commit --strict
read -q {billing} -t {plain} -e --from-beginning --count
read -q {billing} -t {plain} -e
read -q {billing} -t {busy} -e -o @-1d
read -q {operator} -t {plain} -e -o @-7d --count
replay -q {billing} -t {busy} --to {dir}/nightly-recent -o @-1d
replay -q {operator} -t {plain} --to {dir}/nightly-week -o @-7d
verify -q -d {dir}/nightly --strict
prune -q {dir}/nightly-lake -t app-nightly-orders --before @-90d --execute {billing}
prune -q {dir}/nightly-lake -t app-nightly-orders --before @-90d --missing-only --execute {billing}
backup -q {operator} -t ^app-nightly --to {dir}/nightly-backup --keep 30d --full-every 7d
status -q {dir}/nightly-backup --max-age 7h
verify -q -d {dir}/nightly-backup --save-result
prune -q {dir}/nightly-backup --keep 30d --execute
restore -q -d {dir}/nightly-backup -b {standby} --standby --store {dir}/standby.db --as-it-was \
--saved-retention --execute
report {operator} -t ^app-nightly --html {dir}/kafka.html
"""


@contextlib.contextmanager
def importing_history(place, name, topic):
    """Keeps transactions going whose records are a month old, but which commit at once."""
    producer, stop = place.begin_transaction(name), threading.Event()

    def work():
        while not stop.is_set():
            place.send(topic, "h", age_ms=30 * DAY_MS, producer=producer)
            stop.wait(0.1)
            producer.commit_transaction()
            producer.begin_transaction()

    (thread := threading.Thread(target=work)).start()
    try:
        yield
    finally:
        stop.set()
        thread.join()
        producer.abort_transaction()


def compact_prices(place):
    end = place.offset("end", PRICES)
    place.send(PRICES, "abab")

    def is_compacted():
        place.send(PRICES, "z")
        first = place.run(f"read {{operator}} -q -t {PRICES} -o {end} -c 1 -f%o").out
        return int(first) > end

    wait_until("compaction", is_compacted)


def pass_a_day(place):
    """Kafka Streams purges what it has read, before the backup has seen it."""
    place.send(ORDERS, "abc")
    compact_prices(place)
    place.send(REPARTITION, "abcdef")
    end = place.offset("end", REPARTITION)
    place.helper("commit", "app-nightly", REPARTITION, 0, end)
    place.helper("trim", REPARTITION, 0, end - 1)


def read_in_python(place):
    """With Python's default logging, warnings go to standard error."""
    said = []
    handler = logging.Handler(logging.WARNING)
    handler.emit = lambda record: said.append(record.getMessage())
    logging.getLogger("krc").addHandler(handler)
    properties = place.properties() | {"group.id": "app-billing", "enable.auto.commit": True}
    rows = place.count_rows(krc.read(properties, ORDERS, PRICES, IMPORTS, QUIET, BACKFILLS))
    logging.getLogger("krc").removeHandler(handler)
    same("krc.read", (True, []), (rows > 0, said))


def three_nights_are_silent(place):
    for name, settings in TOPICS.items():
        place.helper("create", name, *settings)
    place.send(ORDERS, "abc", age_ms=30 * DAY_MS)
    wait_until("retention", lambda: place.offset("start", ORDERS) == 3)
    for partition in 0, 1:
        place.send(QUIET, "abc", partition, 30 * DAY_MS)
        wait_until("retention", lambda p=partition: place.offset("start", QUIET, p) == 3)
    place.send(QUIET, "abc")  # the other partition stays empty
    standby = Broker(f"{place.folder}/standby")
    standby.node.format[standby.node.format.index("-t") + 1] = "c3RhbmRieS1vZi1qb2JzLg"
    words = {"plain": PLAIN, "busy": BUSY, "standby": standby.bootstrap}
    with (
        standby,
        importing_history(place, "imports", IMPORTS),
        importing_history(place, "backfill-a", BACKFILLS),
        importing_history(place, "backfill-b", BACKFILLS),
    ):
        for night in range(3):
            pass_a_day(place)
            slow = place.begin_transaction("slow")
            place.send(ORDERS, "tt", 1, 10 * MINUTE_MS, slow)
            for job in JOBS.splitlines():
                expect_line(place.run(job, **words), 0, when=f"night {night}: ")
            read_in_python(place)
            slow.commit_transaction()


PARTS = (three_nights_are_silent,)
