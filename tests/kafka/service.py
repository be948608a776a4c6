"""Members inside services, under both protocols: slow, stalled, cut off, with changing topics,
and with offsets elsewhere.  They mostly wait, so they all run at once."""

import contextlib
import importlib
import os
import sqlite3
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from common import KRC, attempt, check, differ
from kafka import Broker, Helper
from pool import EXAMPLES, HANDLER, PEER, SESSION, SETTINGS, committed, produce
from processes import PATIENCE, start, wait_until
from proxy import Switchable
from secure import OAUTH_MODULE, token

BEARER = f"""\
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT,\
BEARER:SASL_PLAINTEXT
sasl.enabled.mechanisms=OAUTHBEARER
listener.name.bearer.oauthbearer.sasl.jaas.config={OAUTH_MODULE} required;
listener.name.bearer.connections.max.reauth.ms=60000
"""


class Case:
    """A topic and a group of its own, with one name."""

    def __init__(self, broker, helper, name, protocol):
        self.broker, self.helper, self.name = broker, helper, f"{name}-{protocol}"
        self.krc = importlib.import_module("krc")
        self.properties = {
            "bootstrap.servers": broker.bootstrap,
            "group.id": self.name,
            "group.protocol": protocol,
            "session.timeout.ms": SESSION * 1000,
        }
        if protocol == "classic":
            self.properties["heartbeat.interval.ms"] = 500
        self.settings = [f"{key}={value}" for key, value in self.properties.items()]
        self.flags = [word for setting in self.settings for word in ("-X", setting)]

    def fill(self, batches, value="v", partitions=1, suffix=""):
        self.helper("create", self.name + suffix, partitions)
        produce(
            self.broker.bootstrap,
            self.name + suffix,
            [(p, value) for p in range(partitions)] * batches,
        )

    def consumer(self, more=None, **named):
        return self.krc.Consumer(self.properties | (more or {}), **named)

    def expect(self, what, want, got):
        check(f"{self.name}: {what}", differ([want], [got]))

    def committed(self):
        return committed(self.helper, self.name, self.name, 0)


def slow_handler(case, seconds=HANDLER, batches=2, more=None):
    case.fill(batches)
    with case.consumer(more) as consumer:
        consumer.join([case.name])
        for _ in range(batches):
            consumer.ack(consumer.poll(PATIENCE))
            time.sleep(seconds)
        consumer.leave()
    case.expect("committed", batches, case.committed())


def slow_handler_without_a_thread(case):
    slow_handler(case, SESSION * 0.55, 6, {"heartbeat.thread": False})


def stalled_pipe(case, command=None):
    case.fill(300, "v" * 2000)
    reader = start(
        *command or [KRC, "read", "-q", "--join", "-t", case.name, *case.flags],
        stdout=subprocess.PIPE,
        stderr=subprocess.DEVNULL,
    )
    reader.stdout.readline()
    time.sleep(HANDLER)
    for _ in range(299):
        reader.stdout.readline()
    wait_until("the commit", lambda: case.committed() == 300)
    reader.terminate()
    case.expect("no repeats, and its status", (0, 0), (len(reader.stdout.read()), reader.wait()))


def stalled_example(case):
    stalled_pipe(case, [EXAMPLES / "member", case.name, *case.settings])


def unwritten_records(case):
    case.fill(3)
    for example in ("member", "worker_pool"):
        with open("/dev/full", "wb") as full:
            status = start(
                EXAMPLES / example, case.name, *case.settings, stdout=full, stderr=full
            ).wait(PATIENCE)
        case.expect(f"{example}'s status and offset", (1, 0), (status, case.committed()))


def long_commit(case):
    case.fill(5)
    to = Path(case.broker.folder, case.name)
    subprocess.run(
        ["cc", "-shared", "-fPIC", "tests/kafka/slow_flush.c", "-o", f"{to}.so"], check=True
    )
    replay = start(
        KRC,
        "replay",
        "-q",
        "--join",
        "-t",
        case.name,
        "--to",
        to,
        "--format",
        "parquet",
        *case.flags,
        env=os.environ | {"LD_PRELOAD": f"{to}.so", "SLOW_SECONDS": str(HANDLER)},
        stderr=subprocess.PIPE,
    )
    flushes = replay.communicate(timeout=PATIENCE)[1].count(b"a slow flush")
    case.expect(
        "status, flushes, files and offset",
        (0, 1, 1, 5),
        (replay.returncode, flushes, len([*to.rglob("*.parquet")]), case.committed()),
    )


def changing_topics(case):
    case.fill(2)
    case.fill(1, suffix=".gone")
    case.fill(1, suffix=".next")
    with case.consumer() as consumer:
        consumer.join(case.name, f"{case.name}.gone")
        batches = sorted(
            (consumer.poll(PATIENCE) for _ in range(3)), key=lambda batch: -len(batch.topic)
        )
        case.helper("delete", f"{case.name}.gone")
        time.sleep(1)
        for batch in batches:
            consumer.commit(batch)
        case.expect("committed beside a deleted topic", 2, case.committed())
        consumer.set_topics(f"^{case.name}.n")
        case.expect("the new topic", f"{case.name}.next", consumer.poll(PATIENCE).topic)
        case.expect("the assignment", [(f"{case.name}.next", 0)], consumer.assignment())


def added_partition(case):
    """A classic group rebalances when another member comes; its leader's metadata is old then."""
    case.fill(1)
    with case.consumer() as first, case.consumer() as second:
        first.join(case.name)
        first.commit(first.poll(PATIENCE))
        first.poll(11)
        case.helper("partitions", case.name, 2)
        produce(case.broker.bootstrap, case.name, [(1, "v")])
        second.join(case.name)
        case.expect(
            "partition",
            1,
            wait_until("its record", lambda: first.poll(0.1) or second.poll(0.1)).partition,
        )


def offsets_in_a_database(case):
    case.fill(300, partitions=4)
    path = f"{case.broker.folder}/{case.name}.db"

    def begin():
        return start(
            EXAMPLES / "member_database", case.name, path, *case.settings, stderr=subprocess.DEVNULL
        )

    def total(column):
        with (
            contextlib.closing(sqlite3.connect(path)) as db,
            contextlib.suppress(sqlite3.OperationalError),
        ):
            return db.execute(f"SELECT sum({column}) FROM totals").fetchone()[0]

    killed, other = begin(), begin()
    wait_until("some records", lambda: total("records"))
    killed.kill()
    produce(case.broker.bootstrap, case.name, [(p, "v") for p in range(4)])
    wait_until("all records", lambda: total("next_offset") == 1204)
    other.terminate()
    case.expect(
        "status, count and offset",
        (0, 1204, 301),
        (other.wait(), total("records"), case.committed()),
    )
    case.helper("delete", case.name)
    case.fill(450, partitions=4)
    member = begin()
    wait_until("the new topic's records", lambda: total("records") >= 3004)
    member.terminate()
    case.expect("a recreated topic", (3, 3004), (member.wait(PATIENCE), total("records")))


def transactional_producer(case):
    """librdkafka commits the offsets.  A member stalls with a batch; a static one takes over."""
    case.fill(3)
    case.helper("create", f"{case.name}.out", 1)
    peer = start(
        *PEER,
        "transact",
        case.name,
        f"bootstrap.servers={case.broker.bootstrap}",
        stdin=subprocess.PIPE,
        stdout=subprocess.PIPE,
        text=True,
    )
    peer.stdout.readline()

    def transact(batch, metadata, outcome="commit"):
        print(outcome, batch[0].offset, metadata.to_librdkafka().hex(), file=peer.stdin, flush=True)
        return peer.stdout.readline().strip()

    def refusal(consumer):
        try:
            return consumer.group_metadata()
        except case.krc.errors.FencedError as error:
            return str(error).replace(case.name, "G")

    with (
        case.consumer({"max.poll.interval.ms": SESSION * 1000}) as zombie,
        case.consumer({"group.instance.id": "heir"}) as heir,
    ):
        zombie.join(case.name)
        held, stale = zombie.poll(PATIENCE), zombie.group_metadata()
        heir.join(case.name)
        transact(heir.poll(PATIENCE), heir.group_metadata())
        case.expect("the zombie's commit", "UNKNOWN_MEMBER_ID", transact(held, stale))
        case.expect("the zombie", "not a member of group G at present: poll again", refusal(zombie))
        for offset in (case.krc.STORED, 2):
            transact(heir.poll(PATIENCE), heir.group_metadata(), "abort")
            heir.seek(case.name, 0, offset)
            transact(heir.poll(PATIENCE), heir.group_metadata())
        heir.leave()
        case.expect("after leaving", "the consumer has left group G", refusal(heir))
    peer.communicate()
    wait_until("the commit", lambda: case.committed() == 3)
    with case.consumer() as reader:
        reader.subscribe(f"{case.name}.out")
        values = [reader.poll(PATIENCE).value_bytes() for _ in range(3)]
    case.expect("the output", [[b"0"], [b"1"], [b"2"]], values)


def tokens_of_the_application(case):
    """The first call fails, and the second token expires during the handler."""
    case.fill(1)
    tokens = [lambda: 1 / 0, lambda: (token(SESSION), time.time() + SESSION), lambda: token(3600)]
    bearer = {
        "bootstrap.servers": f"127.0.0.1:{case.broker.ports['BEARER']}",
        "security.protocol": "SASL_PLAINTEXT",
        "sasl.mechanism": "OAUTHBEARER",
    }
    with case.consumer(bearer, token=lambda: tokens.pop(0)()) as consumer:
        consumer.join(case.name)
        batch = consumer.poll(PATIENCE)
        time.sleep(HANDLER)
        consumer.commit(batch)
    case.expect("unused tokens, and offset", (0, 1), (len(tokens), case.committed()))
    for source, reason in ((sys.exit, "SystemExit"), (lambda: b"abc", "must return a str")):
        with case.consumer(bearer | {"default.api.timeout.ms": 3000}, token=source) as consumer:
            try:
                result = consumer.partitions()
            except case.krc.Error as error:
                result = reason if reason in str(error) else error
        case.expect("why there is no token", reason, result)


def cut_off(case, network):
    """It has fetched more than it can finish within a session."""
    case.fill(400)
    with (
        case.consumer({"bootstrap.servers": f"127.0.0.1:{case.broker.proxy}"}) as consumer,
        case.consumer() as other,
    ):
        consumer.join(case.name)
        consumer.poll(PATIENCE)
        network.fault, network.directions = "black hole", ("requests", "responses")
        other.join(case.name)
        wait_until("the other member's records", lambda: other.poll(0) or consumer.poll(0) and None)
        case.expect("a batch after that", None, consumer.poll(1))
        case.expect("the assignment", [], consumer.assignment())
        network.fault = None


def check_service():
    sys.path.insert(0, str(Path(KRC).parent / "python"))
    with (
        tempfile.TemporaryDirectory() as folder,
        Broker(folder, more=SETTINGS + BEARER, listeners=["BEARER"]) as broker,
        Helper(broker.bootstrap, folder) as java,
        Switchable(broker.proxy, broker.proxied) as network,
        ThreadPoolExecutor(22) as threads,
    ):
        lock = threading.Lock()

        def helper(*words):
            with lock:
                return java(*words)

        for protocol in ("classic", "consumer"):
            attempt("cut off", cut_off, Case(broker, helper, "cut_off", protocol), network)
            for part in (
                slow_handler,
                slow_handler_without_a_thread,
                stalled_pipe,
                stalled_example,
                unwritten_records,
                long_commit,
                changing_topics,
                added_partition,
                offsets_in_a_database,
                transactional_producer,
                tokens_of_the_application,
            ):
                case = Case(broker, helper, part.__name__, protocol)
                threads.submit(attempt, case.name, part, case)
