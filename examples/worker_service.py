"""A member of a group with four threads, which print each JSON value at least once.  A record that
fails three times goes to a dead-letter file.  SIGTERM and Ctrl-C end it cleanly.

    worker_service.py TOPIC DEAD_LETTERS bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...

With log.dirs instead of bootstrap.servers, it reads a log directory to its end.
"""
import json
import logging
import os
import signal
import sys
import threading
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait
from itertools import dropwhile, takewhile

import krc

WORKERS, QUEUED_RECORDS_MAX, ATTEMPTS_MAX = 4, 300, 3
# Handing a batch to a thread costs more than a quick record, so small batches are merged.  But a
# stop or a rebalance waits for the batches that have begun, so no batch may be large.
BATCH_RECORDS = "25"

writing, stopped, incomplete = threading.Lock(), threading.Event(), threading.Event()
jobs: dict[Future[None], krc.Batch] = {}  # in the order of their batches


def process(record: krc.Record) -> str:
    value = record.decoded_value("json")
    return f"{record.partition} {record.offset} {json.dumps(value)}\n"


def process_or_bury(record: krc.Record, dead_letters: str) -> str:
    for _ in range(ATTEMPTS_MAX):
        try:
            return process(record)
        except ValueError as error:  # other errors are not the record's fault, and end the service
            reason = str(error)
    letter = {"topic": record.topic, "partition": record.partition, "offset": record.offset,
              "value": (record.value_bytes() or b"").hex(), "error": reason}
    with writing, open(dead_letters, "a") as file:
        print(json.dumps(letter), file=file, flush=True)
        os.fsync(file.fileno())
    return ""


def give_up(queued: list[Future[None]]) -> None:
    """Cancels the newest jobs until one has begun, and waits for the others.  Cancelling an older
    one would leave a gap, and the next run would repeat the batches after it."""
    wait([*dropwhile(Future.cancel, reversed(queued))])


def on_event(event: krc.Event) -> None:
    if event.level >= logging.ERROR:
        incomplete.set()  # krc has logged which records are missing
    if event.type in (krc.EventType.REVOKED, krc.EventType.FENCED):
        place = event.topic, event.partition
        give_up([job for job, batch in jobs.items() if (batch.topic, batch.partition) == place])


def collect(timeout: float) -> None:
    """Forgets the jobs that have ended.  A worker's exception ends the service.  A job can overtake
    one whose thread is still waking up; it then stays, so that give_up() stops at it."""
    ended = wait(jobs, timeout, FIRST_COMPLETED).done
    begun = takewhile(lambda job: job.running() or job.done(), jobs)
    for job in ended.intersection(begun):
        del jobs[job]
        if not job.cancelled():
            job.result()


def serve(consumer: krc.Consumer, dead_letters: str) -> None:
    def work(batch: krc.Batch) -> None:
        lines = [process_or_bury(record, dead_letters) for record in batch]
        with writing:
            print("".join(lines), end="", flush=True)
        consumer.done(batch)

    with ThreadPoolExecutor(WORKERS) as pool:
        try:
            # A log directory ends by itself, and its queued batches are still processed.
            while not stopped.is_set() and (jobs or not consumer.ended):
                has_room = sum(map(len, jobs.values())) < QUEUED_RECORDS_MAX and not consumer.ended
                if has_room and (batch := consumer.poll(1)) is not None:
                    jobs[pool.submit(work, batch)] = batch
                collect(0 if has_room else 1)
        finally:
            give_up([*jobs])
    collect(0)


def main(topic: str, dead_letters: str, *settings: str) -> None:
    def stop(*_: object) -> None:
        stopped.set()
        consumer.stop()

    properties = {"enable.auto.commit": "true", "batch.merge.records": BATCH_RECORDS,
                  "max.poll.records": BATCH_RECORDS}
    properties |= dict(one.split("=", 1) for one in settings)
    if "log.dirs" in properties:
        properties.setdefault("group.id", "default")
    with krc.Consumer(properties, on_event=on_event, caught_up_events=False) as consumer:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, stop)
        consumer.join(topic)
        try:
            serve(consumer, dead_letters)
        finally:
            consumer.leave()


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    try:
        main(*sys.argv[1:])
    except krc.errors.IncompleteError as error:
        print(error, file=sys.stderr)
        incomplete.set()
    sys.exit(3 if incomplete.is_set() else 0)
