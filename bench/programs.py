"""How fast the manual's programs catch up, beside the usual loop.  Prints Markdown.

make bench-programs; BENCH_BEFORE=DIR adds the programs of the checkout that has this build folder.
"""

import json
import os
import random
import socket
import struct
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path
from statistics import median

from confluent_kafka import Producer, libversion
from kafka import Helper
from loaded import LOAD_SECONDS, Broker
from measure import BUILD, Runs, table
from processes import end_all, wait_until
from taught import PROGRAMS, SUM, Program, Running, Site
from topics import Registry, Topic, record
from traffic import repeat_log

RUNS, BEFORE = int(os.environ.get("BENCH_RUNS", 3)), os.environ.get("BENCH_BEFORE")
PARTITIONS, TOTAL, FULL, SAMPLE = 12, 120_000, 500, 10
UNFLUSHED = 100  # so many lines may still be in a program's buffer
SECONDS_MAX, LIVE_RATE, LIVE_SECONDS = 2, 5000, 10
TEXTS = [f"field_{number}" for number in range(8)]
ORDER = record("shop.Order", amount="long", **dict.fromkeys(TEXTS, "string"))
SHAPES = {"single": "single records", "txn": "transactions of one", "full": f"batches of {FULL}"}
FORMATS = "jsonl", "raw", "segment", "parquet"
COMMANDS = ["read -e", "read -e --store DIR/db", "read -e --commit -g GROUP",
            *(f"replay --to DIR/out --format {it}" for it in FORMATS),
            "replay --to sqlite:DIR/db"]


class Bench:
    def __init__(self, broker: Broker, registry: Registry) -> None:
        self.broker, self.registry = broker, registry
        as_avro = Topic(Path(broker.folder), registry).avro(ORDER)
        self.encoders: dict[str, Callable[..., str | bytes]] = {"json": json.dumps, "avro": as_avro}

    def value(self, kind: str) -> str | bytes:
        texts: dict[str, object] = {name: random.randbytes(4).hex() for name in TEXTS}
        return self.encoders[kind]({"amount": random.randrange(10_000), **texts})

    def produce_sample(self, kind: str, shape: str) -> None:
        settings = {"bootstrap.servers": self.broker.bootstrap, "linger.ms": 1000, "log_level": 3}
        producer = Producer(settings | ({"transactional.id": "t"} if shape == "txn" else {}))
        producer.list_topics(topic := f"{kind}-{shape}")
        if shape == "txn":
            producer.init_transactions()
        for number in range(PARTITIONS * (1 if shape == "full" else SAMPLE)):
            if shape == "txn":
                producer.begin_transaction()
            for _ in range(FULL if shape == "full" else 1):
                producer.produce(topic, self.value(kind), os.urandom(8).hex(), number % PARTITIONS)
            (producer.commit_transaction if shape == "txn" else producer.flush)()

    def fill(self) -> None:
        topics = [(kind, shape) for kind in self.encoders for shape in SHAPES]
        with Helper(self.broker.bootstrap, self.broker.folder) as helper:
            for topic in "live", *map("-".join, topics):
                helper("create", topic, PARTITIONS)
        for kind, shape in topics:
            self.produce_sample(kind, shape)
        self.broker.stop()
        for kind, shape in topics:
            for folder in Path(self.broker.logs).glob(f"{kind}-{shape}-*"):
                repeat_log(folder, TOTAL // PARTITIONS // (FULL if shape == "full" else SAMPLE))
        self.broker.begin()
        wait_until("a broker that has loaded its logs", self.broker.listening, LOAD_SECONDS)

    @contextmanager
    def site(self, topic: str, build: str = BUILD) -> Iterator[Site]:
        with tempfile.TemporaryDirectory(dir=BUILD) as folder:  # on a disk, so that flushes count
            yield Site(build, self.broker.bootstrap, self.registry.url, topic, folder)

    def rate(self, program: Program, command: Callable[[Site], list[str]], shape: str,
             build: str = BUILD) -> float:
        with self.site(f"{program.values}-{shape}", build) as site:
            began = time.monotonic()
            with Running(command(site), site, program.query) as running:
                while (done := running.count()) < TOTAL - UNFLUSHED:
                    if done > 0 and time.monotonic() > began + SECONDS_MAX:
                        break
                    time.sleep(0.01)
                seconds = time.monotonic() - began
        return done / seconds

    def rates(self, program: Program) -> list[str]:
        jobs = [(it, shape) for shape in SHAPES for it in (program.command, program.peer)][:-1]
        rounds = [[self.rate(program, *job) for job in jobs] for _ in range(RUNS)]
        rates = [median(it) for it in zip(*rounds, strict=True)]
        if BEFORE:
            rates.append(self.rate(program, program.command, "single", BEFORE))
        return [f"{rate / 1000:,.{1 if rate < 10_000 else 0}f}" for rate in rates]

    def command_seconds(self, command: str, shape: str) -> str:
        runs = Runs()
        for _ in range(RUNS):
            with self.site(f"json-{shape}") as site, open(os.devnull, "w") as nowhere:
                words = command.replace("DIR", site.folder).replace("GROUP", site.group).split()
                source = "-b", site.servers, "-t", site.topic
                runs.run([f"{BUILD}/krc", *words, *source], site.folder, nowhere)
        return f"{median(runs.wall):.2f}"

    def live_request(self) -> bytes:
        """Returns a Produce request with one record for each partition, as Java's producer would
        send it.  librdkafka makes a request for each, which a small broker cannot take so fast."""
        log = next(Path(self.broker.logs).glob("json-single-0/*.log")).read_bytes()
        batch = log[: 12 + int.from_bytes(log[8:12], "big")]
        header = struct.pack(">hhih", 0, 7, 0, -1)  # key, version, correlation id, client id
        body = struct.pack(">hhi", -1, 1, 10_000)  # transactional id, acks, timeout
        body += struct.pack(">ih4si", 1, 4, b"live", PARTITIONS)
        body += b"".join(struct.pack(">ii", it, len(batch)) + batch for it in range(PARTITIONS))
        return struct.pack(">i", len(header + body)) + header + body

    def live_lag(self) -> tuple[float, float]:
        """Returns the producer's rate, and the seconds of traffic that own_database is behind."""
        request, sent, behind = self.live_request(), 0, 0
        address = "127.0.0.1", self.broker.port
        with self.site("live") as site, socket.create_connection(address) as producer:
            command = site.example("own_database", site.servers, "live", site.database, "--follow")
            with Running(command, site, SUM) as running, producer.makefile("rb") as responses:
                began = time.monotonic()
                while sent < LIVE_RATE * LIVE_SECONDS:
                    time.sleep(max(0, began + sent / LIVE_RATE - time.monotonic()))
                    producer.sendall(request)
                    responses.read(int.from_bytes(responses.read(4), "big"))
                    if (sent := sent + PARTITIONS) % (20 * PARTITIONS) == 0:
                        behind = max(behind, sent - running.count())
                seconds = time.monotonic() - began
        return sent / seconds, behind / LIVE_RATE


def programs_section(bench: Bench) -> str:
    for program in [PROGRAMS["asyncio in `python.md`"]] * 10:  # a new broker is slow at first
        bench.rate(program, program.command, "single")
    single, txn, full = SHAPES.values()
    head = ["program", single, "usual loop", txn, "usual loop", full, *["before"] * bool(BEFORE)]
    rates = [[name, *bench.rates(program)] for name, program in PROGRAMS.items()]
    seconds = [[f"`krc {it}`", *(bench.command_seconds(it, shape) for shape in SHAPES)]
               for it in COMMANDS]
    live_rate, lag = bench.live_lag()
    return f"""## The manual's programs

Each program catches up with {TOTAL:,} records of about 200 bytes in {PARTITIONS} partitions \
(`make bench-programs`).
The figures are thousands of records a second, from the start of the process until it is done \
or has run for {SECONDS_MAX} seconds,
as medians of {RUNS} runs. The databases are on a disk.

The *usual loop* does the same work with the same number of workers, and commits after each 500 \
records; beside `member.c`, a timer commits.
It uses librdkafka {libversion()[0]} in the first three rows, and confluent-kafka in the others.
It is spared joining a group, and librdkafka's long pause after a full queue.

{table(head, rates)}
While a producer writes {live_rate:,.0f} single records a second for {LIVE_SECONDS} seconds, \
`own_database.c --follow` is at most {lag:.2f} seconds behind.

The command commits by time or by size, so it needs no merging. It takes these seconds for the \
same topics:

{table(["command", *SHAPES.values()], seconds)}"""


if __name__ == "__main__":
    try:
        with tempfile.TemporaryDirectory() as work, Registry() as schemas:
            with Broker(f"{work}/broker", {}) as server:
                (prepared := Bench(server, schemas)).fill()
                print(programs_section(prepared), end="")
    finally:
        end_all()
