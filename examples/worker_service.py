"""A member of a group with four threads, which print each JSON value at least once.  A record that
fails three times goes to a dead-letter file.  SIGTERM and Ctrl-C end it cleanly.

    worker_service.py TOPIC DEAD_LETTERS bootstrap.servers=HOST:PORT group.id=GROUP [NAME=VALUE]...

With log.dirs instead of bootstrap.servers, it reads a log directory to its end.
"""
import json
import os
import signal
import sys
import threading
from concurrent.futures import FIRST_COMPLETED, Future, ThreadPoolExecutor, wait

import krc

WORKERS, QUEUE_MAX, ATTEMPTS_MAX = 4, 16, 3
writing = threading.Lock()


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


def serve(consumer: krc.Consumer, dead_letters: str) -> None:
    def work(batch: krc.Batch) -> None:
        lines = [process_or_bury(record, dead_letters) for record in batch]
        with writing:
            print("".join(lines), end="", flush=True)
        consumer.done(batch)

    jobs: set[Future[None]] = set()
    with ThreadPoolExecutor(WORKERS) as pool:
        while jobs or not consumer.ended:  # after a stop, polls still commit and serve rebalances
            if len(jobs) < QUEUE_MAX and (batch := consumer.poll(1)) is not None:
                jobs.add(pool.submit(work, batch))
            must_wait = len(jobs) >= QUEUE_MAX or consumer.ended
            finished, jobs = wait(jobs, 1 if must_wait else 0, FIRST_COMPLETED)
            for job in finished:
                job.result()


def main(topic: str, dead_letters: str, *settings: str) -> None:
    properties = {"enable.auto.commit": "true", "batch.merge.records": "500",
                  "max.poll.records": "500"}
    properties |= dict(one.split("=", 1) for one in settings)
    if "log.dirs" in properties:
        properties.setdefault("group.id", "default")
    with krc.Consumer(properties) as consumer:
        for number in (signal.SIGINT, signal.SIGTERM):
            signal.signal(number, lambda *_: consumer.stop())
        consumer.join(topic)
        try:
            serve(consumer, dead_letters)
        finally:
            consumer.leave()


if __name__ == "__main__":
    if len(sys.argv) < 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
