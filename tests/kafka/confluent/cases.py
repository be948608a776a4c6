"""cases.py BOOTSTRAP LIBRARY PROTOCOL CASE SASL_PORT says all that one fixed program sees.

Without arguments, it lists the protocols and cases.
"""

import base64
import contextlib
import importlib
import json
import multiprocessing
import random
import socket
import sys
import tempfile
import time
import uuid
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor

import confluent_kafka
from confluent_kafka import OFFSET_END, OFFSET_STORED, KafkaError, KafkaException, Producer
from confluent_kafka import TopicPartition as At
from relay import Relay
from topics import EPOCH_MS, await_leaders
from transcript import PROTOCOLS, call, consumer_of, say, until

CASES = {}
PLAIN = At("plain", 0)


def under(*protocols):
    return lambda case: CASES.update({(one, case.__name__): case for one in protocols})


class Program:
    def __init__(self, bootstrap, library, protocol, sasl_port):
        self.library, self.protocol, self.name = library, protocol, f"own-{uuid.uuid4()}"
        self.cluster = {"bootstrap.servers": bootstrap}
        self.sasl = {
            "bootstrap.servers": f"127.0.0.1:{sasl_port}",
            "security.protocol": "SASL_PLAINTEXT",
        }
        self.rebalances = []

    def consumer(self, more=(), library=None, **callbacks):
        config = {"group.id": self.name, "auto.offset.reset": "earliest", **dict(more), **callbacks}
        return consumer_of(
            library or self.library, self.cluster | PROTOCOLS[self.protocol] | config
        )

    def subscribe(self, consumer, *topics):
        def callback(name):
            return lambda _, ps: self.rebalances.append([name, sorted(p.partition for p in ps)])

        names = "on_assign", "on_revoke", "on_lost"
        consumer.subscribe(list(topics), **{name: callback(name) for name in names})

    def as_bob(self, password="secret"):
        return self.sasl | {
            "sasl.mechanism": "PLAIN",
            "sasl.username": "bob",
            "sasl.password": password,
        }

    def create_topic(self, partitions=1):
        from confluent_kafka import admin

        client = admin.AdminClient(self.cluster)
        client.create_topics([admin.NewTopic(self.name, partitions)])[self.name].result()
        await_leaders(client, [(self.name, partition) for partition in range(partitions)])

    def allow_bob(self, kind, operation="READ"):
        from confluent_kafka import admin

        client = admin.AdminClient(self.cluster)
        rule = kind, self.name, "LITERAL", "User:bob", "*", operation, "ALLOW"
        [created] = client.create_acls([admin.AclBinding(*rule)]).values()
        created.result()
        until(lambda: client.describe_acls(admin.AclBindingFilter(*rule)).result(), nap)

    def produce(self, value, partition=0):
        producer = Producer(self.cluster)
        producer.produce(self.name, value, partition=partition, timestamp=EPOCH_MS)
        producer.flush()


def take(consumer, count=1):
    messages = []
    until(
        lambda: len(messages) == count,
        lambda: messages.extend(consumer.consume(count - len(messages), 0.1)),
    )
    return messages


def poll_until(consumer, condition):
    until(condition, lambda: [say(message) for message in consumer.consume(1, 0.1)])


def nap():
    time.sleep(0.1)


# ---- Arguments


@under("eager")
def wrong_configurations(program):
    call(lambda: consumer_of(program.library, program.cluster))
    for wrong in (
        {"no.such": 1},
        {"auto.offset.reset": "never"},
        {"enable.auto.commit": "perhaps"},
        {"auto.commit.interval.ms": -1},
        {"isolation.level": "x"},
        {"session.timeout.ms": "x"},
        {"partition.assignment.strategy": "x"},
        {"on_commit": 1},
        {"error_cb": 1},
    ):
        call(program.consumer, wrong, seen=lambda consumer: consumer.close())


@under("eager")
def wrong_arguments(program):
    with program.consumer({"enable.auto.offset.store": False}) as c:
        takes_lists = c.assign, c.incremental_assign, c.incremental_unassign, c.pause, c.resume
        for function in (*takes_lists, c.position, c.committed, c.offsets_for_times):
            for wrong in (None, PLAIN, (PLAIN,), ["plain"], []):
                call(function, wrong)
        for wrong in (None, "plain", [], [""], ["a", "a"], ["^("]):
            call(c.subscribe, wrong)
        call(c.subscribe, ["plain"], on_assign=1)
        for function in (
            c.seek,
            c.get_watermark_offsets,
            c.commit,
            c.store_offsets,
            c.poll,
            c.consume,
        ):
            call(function, "plain")
        for count in (-1, 0, 1_000_001, 1.5):
            call(c.consume, count, 0)
        call(c.poll, None)
        call(c.committed, [PLAIN], "1")
        call(c.list_topics, 1)
        call(c.store_offsets)
        call(c.seek, At("missing", 0, 0))
        for offsets in (
            [],
            [PLAIN],
            [At("plain", 0, -2), At("plain", 1, 4)],
            [At("plain", 1, 4), At("plain", 0, 2)],
        ):
            call(c.commit, offsets=offsets, asynchronous=False)
        call(c.commit, offsets=[At("plain", 0, 1, "x" * 5000)], asynchronous=False)
        for starts in ([PLAIN, PLAIN], [At("plain", 0, -7)], [PLAIN]):
            call(c.assign, starts)
        (message,) = take(c)
        call(c.incremental_assign, [PLAIN])
        call(c.incremental_unassign, [At("plain", 1)])
        for place in (At("plain", 0, OFFSET_STORED), At("plain", 1, 0), At("plain", 9, 0)):
            call(c.seek, place)
        for offsets in (
            [],
            [At("plain", 1, 1)],
            [At("missing", 0, 1)],
            [At("plain", 0, 9), At("plain", 1, 9)],
        ):
            call(c.store_offsets, offsets=offsets)
        call(c.commit, message, [PLAIN])
        call(c.commit, asynchronous=False)
        call(c.commit, asynchronous=False)
        call(c.unsubscribe)
        call(c.assignment)


@under("eager")
def closed(program):
    (c := program.consumer()).close()
    for function in (
        c.poll,
        c.consume,
        c.commit,
        c.unassign,
        c.unsubscribe,
        c.assignment,
        c.memberid,
        c.consumer_group_metadata,
        c.list_topics,
        c.store_offsets,
        c.close,
    ):
        call(function)
    for function in (
        c.assign,
        c.incremental_assign,
        c.incremental_unassign,
        c.position,
        c.committed,
        c.offsets_for_times,
    ):
        call(function, [PLAIN])
    call(c.subscribe, ["plain"])
    call(c.seek, PLAIN)
    call(c.get_watermark_offsets, PLAIN)


# ---- The cluster


@under("eager")
def metadata(program):
    def described(cluster):
        topics = [cluster.topics[name] for name in sorted(cluster.topics) if name[:4] != "own-"]
        return [cluster.cluster_id, cluster.brokers] + [
            (one.topic, one.error, list(map(vars, one.partitions.values()))) for one in topics
        ]

    with program.consumer() as c:
        call(c.cluster_id, 30)
        for topic in ("plain", "missing", "no name", None):
            call(c.list_topics, topic, 30, seen=described)
        for place in (At("missing", 0, 1), At("plain", 9, 1)):
            call(c.committed, [place, PLAIN], 30)
            call(c.position, [place])
            call(c.pause, [place])
            call(c.commit, offsets=[place], asynchronous=False)
            call(c.get_watermark_offsets, place, 30)
            call(c.offsets_for_times, [place], 30)
        call(c.get_watermark_offsets, PLAIN, cached=True)
        c.assign([trimmed := At("trimmed", 0)])
        take(c)
        say(c.get_watermark_offsets(trimmed, cached=True)[1])


@under("eager")
def uncommitted_records(program):
    with program.consumer({"isolation.level": "READ_UNCOMMITTED", "enable.partition.eof": 1}) as c:
        c.assign([place := At("transactions", 0)])
        say(take(c, 66))
        call(c.get_watermark_offsets, place)


@under("eager")
def a_missing_partition(program):
    with program.consumer(error_cb=(errors := []).append) as c:
        c.assign([At("plain", 9, 0)])
        poll_until(c, errors.copy)
        say(errors[0])


@under(*PROTOCOLS)
def a_topic_that_comes_later(program):
    with program.consumer({"topic.metadata.refresh.interval.ms": 1000}) as c:
        program.subscribe(c, program.name)
        if program.protocol == "consumer":
            call(c.poll, 3)
        else:
            (message,) = take(c)
            say(message.error(), message.topic() == program.name, message.partition())
        program.create_topic()
        program.produce("first")
        say(take(c)[0].value())
    say(program.rebalances)


@under("eager", "consumer")
def a_pattern(program):
    with program.consumer() as c:
        program.subscribe(c, "^trim+e.*")
        say(take(c), c.assignment())


@under("eager")
def a_pattern_matches_a_prefix(program):
    with program.consumer() as c:
        program.subscribe(c, "^trim")
        say(take(c))


@under("eager")
def the_end_is_found_without_reading(program):
    """What is written after that is read, also if the partition was paused meanwhile."""
    program.create_topic()
    program.produce("old")
    for start, is_paused in ((OFFSET_END, False), (OFFSET_STORED, False), (OFFSET_STORED, True)):
        with program.consumer({"auto.offset.reset": "latest", "enable.auto.commit": False}) as c:
            c.assign(places := [At(program.name, 0, start)])
            c.pause(places * is_paused)
            time.sleep(10)  # nothing tells that it was found
            program.produce("new")
            c.resume(places * is_paused)
            say(take(c)[0].offset())


@under("eager", "cooperative", "consumer")
def a_restart_skips_nothing(program):
    """krc stores the start of the idle partition.  With librdkafka, the program has to."""
    program.create_topic(2)
    program.produce("old")
    config = {"auto.offset.reset": "latest", "enable.auto.commit": False}
    with program.consumer(config | {"enable.partition.eof": True}) as c:
        c.subscribe([program.name])
        say([one.error() for one in take(c, 2)])
        program.produce("first", 1)
        say([one.offset for one in c.commit(take(c)[0], asynchronous=False)])
        if "krc" not in program.library:
            c.commit(offsets=[At(program.name, 0, 1)], asynchronous=False)
    for number in range(5):
        program.produce(f"meanwhile {number}")
    with program.consumer(config) as c:
        c.subscribe([program.name])
        say([one.value() for one in take(c, 5)])


@under("eager")
def worker_processes(program):
    if "krc" in program.library:
        importlib.import_module(program.library).install()
    config = program.cluster | {"group.id": program.name, "auto.offset.reset": "earliest"}
    for method in "forkserver", "spawn", "fork":
        with ProcessPoolExecutor(1, multiprocessing.get_context(method)) as pool:
            module, offset = pool.submit(read_in_worker, config).result()
        say(method, ("krc" in module) == ("krc" in program.library), offset)


def read_in_worker(config):
    with confluent_kafka.Consumer(config) as c:
        c.assign([PLAIN])
        return type(c).__module__, take(c)[0].offset()


@under("eager")
def each_new_end_is_reported(program):
    program.create_topic()
    with program.consumer({"enable.partition.eof": True}) as c:
        c.assign([At(program.name, 0)])
        for count in (1, 2, 2):
            say([(one.offset(), one.error()) for one in take(c, count)])
            program.produce("more")


# ---- The group


@under("eager", "consumer")
def commits_by_the_clock(program):
    commits = []
    with program.consumer(
        {"auto.commit.interval.ms": 200}, on_commit=lambda *both: commits.append(both)
    ) as c:
        c.subscribe(["shared"])
        take(c, 7)
        c.pause(c.assignment())
        c.poll(0)  # krc commits a message only from the next poll on
        until(lambda: c.committed([At("shared", 0)])[0].offset == 7, nap)
        poll_until(c, lambda: any(ps[0].offset == 7 for _, ps in commits if ps))
        time.sleep(1)
        c.poll(0.1)
        say(commits[-1])


@under("eager", "consumer")
def offsets_in_a_transaction(program):
    producer = Producer(program.cluster | {"transactional.id": program.name})
    producer.init_transactions()
    with program.consumer({"enable.auto.commit": False}) as c:
        c.subscribe(["shared"])
        for end in (producer.commit_transaction, producer.abort_transaction):
            take(c, 7)
            producer.begin_transaction()
            producer.send_offsets_to_transaction(
                c.position(c.assignment()), c.consumer_group_metadata()
            )
            end()
            call(c.committed, c.assignment())
        say(c.memberid().encode() in c.consumer_group_metadata())


@under(*PROTOCOLS)
def late_twice(program):
    session = {} if program.protocol == "consumer" else {"session.timeout.ms": 8000}
    with program.consumer(
        session | {"max.poll.interval.ms": 8000, "enable.auto.commit": False},
        on_commit=lambda *_: None,
    ) as c:
        program.subscribe(c, "shared")
        for _ in range(2):
            (message,) = take(c)
            c.commit(offsets=[])  # so the next poll begins with a callback
            time.sleep(11)
            if session:  # under KIP-848, librdkafka stays in the group until it polls
                call(c.commit, message, asynchronous=False)
            call(c.commit, asynchronous=False)
            call(c.poll, 30)
        say(take(c))
    say(program.rebalances)


@under("eager", "consumer")
def a_stranger_commits(program):
    with program.consumer() as member, program.consumer() as stranger:
        member.subscribe(["shared"])
        call(stranger.commit, *take(member), asynchronous=False)


@under("eager", "consumer")
def static_members(program):
    static = {"group.instance.id": "one", "auto.commit.interval.ms": 3_600_000}
    for _ in range(2):
        with program.consumer(static) as c:
            program.subscribe(c, "shared")
            say(take(c, 3))
    say(program.rebalances)
    if program.protocol == "consumer":  # krc waits for the first to go
        return
    with program.consumer(static) as first, program.consumer(static) as second:
        first.subscribe(["shared"])
        take(first, 54)
        second.subscribe(["shared"])
        say(take(first))


@under(*PROTOCOLS)
def the_same_subscription_again(program):
    with program.consumer() as c:
        program.subscribe(c, "shared")
        take(c, 3)
        c.unsubscribe()
        program.subscribe(c, "shared")
        say(take(c))
    say(program.rebalances)


@under("cooperative")
def fewer_topics(program):
    """krc takes one more round, with an empty set."""
    with program.consumer() as c:
        program.subscribe(c, "plain", "shared")
        take(c, 180)
        program.subscribe(c, "shared")
        poll_until(c, lambda: len(program.rebalances) > 2)
        say(program.rebalances[:3], c.committed([PLAIN], 60), c.assignment())


@under(*PROTOCOLS)
def assign_after_unsubscribe(program):
    with program.consumer() as c:
        program.subscribe(c, "shared")
        take(c, 3)
        c.unsubscribe()
        poll_until(c, lambda: not c.assignment())
        (c.assign if program.protocol == "eager" else c.incremental_assign)([At("shared", 0)])
        say(take(c, 2), program.rebalances)


@under("eager", "cooperative")
def a_member_without_partitions(program):
    with program.consumer({"client.id": "a"}) as first, program.consumer() as second:
        first.subscribe(["shared"])
        take(first)
        program.subscribe(second, "shared")
        until(program.rebalances.copy, lambda: (first.poll(0), second.poll(0.05)))
    say(program.rebalances)


@under("eager")
def callbacks_that_raise(program):
    """confluent-kafka turns these exceptions into SystemError."""
    import pytest  # here, because it is slow

    c = program.consumer()
    c.subscribe(["shared"], on_assign=lambda *_: 1 / 0, on_revoke=lambda *_: [][0])
    with pytest.raises((ZeroDivisionError, SystemError)):
        take(c)
    say(take(c))
    with pytest.raises((IndexError, SystemError)):
        c.close()
    with program.consumer() as c:
        call(c.committed, [At("shared", 0)])


@under(*PROTOCOLS)
def a_busy_group_skips_nothing(program):
    """Members come and go in the middle of batches.  One of them is always librdkafka."""

    def work(consumer, pick):
        consumer.subscribe([program.name])
        for _ in range(pick.randrange(60, 150)):
            seen.update(int(one.value()) for one in consumer.consume(pick.randrange(1, 30), 0.05))
            if len(seen) == count:
                return
            if pick.random() < 0.2 and "krc" in type(consumer).__module__:
                consumer.pause(places := consumer.assignment())
                consumer.commit()
                consumer.resume(places)
            time.sleep(0.02)

    def member(seed):
        def live():
            library = program.library if seed else "confluent_kafka"
            with program.consumer({"auto.commit.interval.ms": 100}, library) as consumer:
                work(consumer, pick)

        pick = random.Random(seed)
        until(lambda: len(seen) == count, live)

    seen, count = set(), 6000
    program.create_topic(6)
    producer = Producer(program.cluster | {"batch.num.messages": 40, "enable.idempotence": True})
    for n in range(count):
        producer.produce(program.name, str(n), partition=n % 6)
    producer.flush()
    with ThreadPoolExecutor() as pool:
        list(pool.map(member, range(3)))
    say(seen == set(range(count)))


@under("eager")
def statistics(program):
    def row():
        return reports and reports[-1]["topics"].get("trimmed", {}).get("partitions", {}).get("0")

    reports = []
    config = {"statistics.interval.ms": 100, "enable.auto.commit": False}
    with program.consumer(config, stats_cb=lambda text: reports.append(json.loads(text))) as c:
        c.subscribe(["trimmed"])
        c.commit(take(c, 47)[6], asynchronous=False)
        poll_until(c, lambda: row() and row()["committed_offset"] == 20)
        offsets = "app", "stored", "next", "lo", "ls", "hi"
        for name in (
            "partition",
            "consumer_lag",
            "consumer_lag_stored",
            "rxmsgs",
            *(f"{one}_offset" for one in offsets),
        ):
            say(name, row().get(name))
        last = reports[-1]
        say(
            [last[name] for name in ("name", "client_id", "type", "rxmsgs")],
            last["cgrp"]["assignment_size"],
        )
        (broker,) = (one for one in last["brokers"].values() if one["nodeid"] >= 0)
        for part in last, broker, broker["rtt"], last["topics"]["trimmed"], row(), last["cgrp"]:
            say(sorted((key, type(value).__name__) for key, value in part.items()))
        for part, names in (
            (last["cgrp"], "state join_state rebalance_cnt"),
            (broker, "name nodeid nodename source state toppars"),
            (row(), "broker leader leader_epoch desired unknown fetch_state fetchq_cnt msgs"),
        ):
            say([part[name] for name in names.split()])
        say(last["tx_bytes"] > last["tx"] >= broker["tx"] > 0, last["rx_bytes"] > row()["rxbytes"])


@under("eager")
def assign_right_after_subscribe(program):
    """Another member delays the first rebalance, in which librdkafka forgets the offset."""
    with program.consumer() as blocker, program.consumer({"client.id": "a"}) as c:
        blocker.subscribe(["plain"])
        take(blocker)
        c.subscribe(["shared"])
        call(c.assign, [At("shared", 0, 20)])
        call(c.assignment)
        got = c.consume(1, 3)
        until(got.copy, lambda: (blocker.poll(0), got.extend(c.consume(1, 0.1))))
        say(got)


@under("eager")
def one_bootstrap_server_is_dead(program):
    """librdkafka itself now and then reports that all brokers are down, so only krc is asked."""
    errors, far = [], Relay(program.cluster["bootstrap.servers"], delay=0.04)
    with socket.socket() as dead:
        dead.bind(("127.0.0.1", 0))
        servers = {"bootstrap.servers": f"127.0.0.1:{dead.getsockname()[1]},{far.address}"}
        for _ in range(8 if "krc" in program.library else 0):
            with program.consumer(servers, error_cb=errors.append) as c:
                c.assign([At("plain", 0, 0)])
                take(c)
    say(KafkaError._ALL_BROKERS_DOWN in errors)


# ---- Security


@under("eager")
def a_wrong_password(program):
    errors = []
    with program.consumer(program.as_bob("wrong"), error_cb=errors.append) as c:
        c.subscribe(["plain"])
        poll_until(c, lambda: KafkaError._ALL_BROKERS_DOWN in errors)
        poll_until(c, lambda: KafkaError._AUTHENTICATION in errors)
        say(sorted({error.name() for error in errors} - {"_TRANSPORT"}))


@under("eager")
def a_wrong_password_in_a_lookup(program):
    with program.consumer(program.as_bob("wrong"), error_cb=(errors := []).append) as c:
        with contextlib.suppress(KafkaException):
            c.list_topics(timeout=10)
        c.poll(0.1)
        say(KafkaError._AUTHENTICATION in errors)


@under("eager")
def throttling(program):
    """scenario.py gives this client a quota."""
    program.create_topic()
    program.produce("x" * 200_000)
    with program.consumer({"client.id": "throttled"}, throttle_cb=(events := []).append) as c:
        c.assign([At(program.name, 0, 0)])
        until(events.copy, lambda: c.poll(0.1))
        say(type(events[0]).__name__, events[0].broker_name, events[0].broker_id)
        say(0 < events[0].throttle_time < 1000)


@under("eager", "consumer")
def no_right_to_the_group(program):
    program.create_topic()
    program.allow_bob("TOPIC")
    program.produce("first")
    with program.consumer(program.as_bob()) as c:
        c.subscribe([program.name])
        say(take(c))
        program.allow_bob("GROUP")
        until(lambda: take(c)[0].value() == b"first", nap)


@under("eager")
def a_new_offset_store(program):
    """krc continues at the group's offset, like librdkafka without a store.  Without an ACL on the
    group it starts at the end.  librdkafka always needs that ACL, so it is sent to the end."""
    is_krc, latest = "krc" in program.library, {"auto.offset.reset": "latest"}
    program.create_topic()
    program.allow_bob("TOPIC")
    for value in "abc":
        program.produce(value)
    with program.consumer() as c:
        c.commit(offsets=[At(program.name, 0, 1)], asynchronous=False)
    for user, start in ({}, OFFSET_STORED), (program.as_bob(), OFFSET_END):
        with tempfile.TemporaryDirectory() as folder:
            config = latest | {"enable.partition.eof": True, "enable.auto.commit": False}
            config |= user | {"offset.store.file": f"{folder}/db"} if is_krc else {}
            with program.consumer(config) as c:
                c.assign([At(program.name, 0, OFFSET_STORED if is_krc else start)])
                say([(one.offset(), one.error()) for one in take(c)])


@under("eager", "consumer")
def no_right_to_the_topic(program):
    program.allow_bob("GROUP")
    program.create_topic()
    program.produce("first")
    with program.consumer(program.as_bob() | {"topic.metadata.refresh.interval.ms": 1000}) as c:
        call(c.list_topics, "plain", 30, seen=lambda cluster: cluster.topics["plain"].error)
        call(c.commit, offsets=[At("plain", 0, 1)], asynchronous=False)
        c.subscribe([program.name])
        say(take(c)[0].error())
        program.allow_bob("TOPIC")
        until(lambda: take(c)[0].value() == b"first", nap)


@under("eager")
def no_right_to_an_assigned_partition(program):
    program.allow_bob("GROUP")
    program.create_topic()
    program.allow_bob("TOPIC", "DESCRIBE")
    program.produce("first")
    with program.consumer(program.as_bob()) as c:
        c.assign([At(program.name, 0, 0)])
        say(take(c)[0].error())
        program.allow_bob("TOPIC")
        until(lambda: take(c)[0].value() == b"first", nap)


@under("eager")
def tokens(program):
    """Unsigned ones.  Each says that it ends soon, so the consumer asks for the next."""

    def oauth_cb(argument):
        asked.append(argument)
        parts = {"alg": "none"}, {"sub": "alice", "iat": time.time() - 1, "exp": time.time() + 8}
        coded = (base64.urlsafe_b64encode(json.dumps(part).encode()).decode() for part in parts)
        return ".".join(coded).replace("=", "") + ".", time.time() + 8, "alice", {"pool": "p"}

    asked = []
    config = program.sasl | {"sasl.mechanism": "OAUTHBEARER", "sasl.oauthbearer.config": "mine"}
    with program.consumer(config, oauth_cb=oauth_cb) as c:
        c.subscribe(["shared"])
        take(c, 60)
        poll_until(c, lambda: len(asked) > 1)
        c.seek(At("shared", 0, 5))
        say(take(c), set(asked))
    for broken in (lambda _: 1 / 0, lambda _: "token"):
        call(lambda function: program.consumer(config, oauth_cb=function), broken)


def main(bootstrap, library, protocol, case, sasl_port):
    CASES[protocol, case](Program(bootstrap, library, protocol, sasl_port))


if __name__ == "__main__":
    if sys.argv[1:]:
        main(*sys.argv[1:])
    else:
        print("\n".join(map(" ".join, CASES)))
