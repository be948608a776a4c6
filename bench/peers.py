#!/usr/bin/env python3
"""Compares how soon krc and other clients get a record from a real broker, and prints Markdown.

    peers.py first      round trips until the first record (make bench-first)
    peers.py latency    the time from a commit to the reader (make bench-latency)
"""
import os
import signal
import statistics
import sys
import tempfile

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, f"{HERE}/../tests/kafka")

from certificates import Certificates  # noqa: E402
from first import SHORT, measure_first  # noqa: E402
from loaded import Broker  # noqa: E402
from measure import Runs, both, table  # noqa: E402
from processes import end_all, start, wait_until  # noqa: E402
from readers import JAVA, NATIVE, RUNS, Topic, readers  # noqa: E402

LATENCY_SECONDS = 5
TRANSACTIONS_A_SECOND = 100
EMPTY = Topic(0)


def follow(broker, topic, seconds, work, runs=min(RUNS, 2)):
    commands = readers(broker.bootstrap, topic, NATIVE, str(seconds))
    taken = {name: Runs(broker) for name in commands}
    for name in [*commands] * runs:
        taken[name].run(commands[name], work)
    return taken


def times(text):
    """From offset to time (bench/arrival.h)."""
    return {int(offset): float(at) for offset, at in map(str.split, text.splitlines())}


def latency_row(name, runs, commits):
    """Leaves out the first second of each run, in which the reader catches up."""
    delays = [1000 * (at - commits[offset]) for said, began in zip(runs.said, runs.began)
              for offset, at in times(said).items() if commits.get(offset, 0) > began + 1]
    percentiles = statistics.quantiles(delays, n=100)
    return [name, len(delays), f"{percentiles[49]:.2f}", f"{percentiles[98]:.2f}",
            both(runs.cpu, "{:.3f}")]


def measure_latency(broker, work):
    with open(f"{work}/commits", "w+") as log:
        producer = start(*JAVA, "-XX:TieredStopAtLevel=1", "Committer", broker.bootstrap,
                         EMPTY.name, str(TRANSACTIONS_A_SECOND), stdout=log)
        wait_until("the first commit", lambda: os.path.getsize(log.name))
        follow(broker, EMPTY, LATENCY_SECONDS, work)  # until the broker has compiled its commits
        taken = follow(broker, EMPTY, LATENCY_SECONDS, work, RUNS)
        producer.kill()
        producer.wait()
        log.seek(0)
        commits = times(log.read())
    print(f"## Latency\n\nKafka's producer commits up to {TRANSACTIONS_A_SECOND} transactions of one "
          f"record a second. Milliseconds from its call of\n`commitTransaction` until the reader has "
          f"the record; that includes the broker's work for the commit.\n"
          f"`make bench-latency` makes {RUNS} runs of "
          f"{LATENCY_SECONDS} s each, without their first second.\n")
    print(table(["reader", "transactions", "p50 ms", "p99 ms", "CPU s"],
                [latency_row(name, runs, commits) for name, runs in taken.items()]))


def main(name):
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    run, topic = {"first": (measure_first, SHORT), "latency": (measure_latency, EMPTY)}[name]
    with tempfile.TemporaryDirectory() as work:
        try:
            with Broker(f"{work}/broker", {topic.name: topic.folders(work)},
                        Certificates(f"{work}/certificates").path("server.pem")) as broker:
                run(broker, work)
        finally:
            end_all()


main(sys.argv[1])
