"""A mock broker with thousands of partitions, each with one record, and a coordinator for groups of
one member.  It checks nothing; tests/support has the mock that does.

The name of a group decides what happens once its member has read all partitions: "revoked..." takes
every second partition from it, and "lost..." fences it.  Then the command gets SIGINT.
"""
import io
import os
import signal
import socketserver
import struct
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from typing import TypeVar

from many import batch, string, varint

T = TypeVar("T")
Partition = tuple[str, int]
RECORD = batch(0, [(b"key", b"value")])
UNKNOWN_MEMBER_ID, REBALANCE_IN_PROGRESS = 25, 27
HEARTBEAT_MS = 100
CLASSIC = ["-X", f"heartbeat.interval.ms={HEARTBEAT_MS}", "-X"]
PROTOCOLS = {"eager": [*CLASSIC, "partition.assignment.strategy=range"],
             "cooperative": [*CLASSIC, "partition.assignment.strategy=cooperative-sticky"],
             "consumer": ["-X", "group.protocol=consumer"]}


def pack(form: str, *values: int) -> bytes:
    return struct.pack(f">{form}", *values)


def array(items: Iterable[bytes], is_compact: bool = False) -> bytes:
    parts = list(items)
    return (varint(len(parts) + 1) if is_compact else pack("i", len(parts))) + b"".join(parts)


def compact(text: str) -> bytes:
    return varint(len(text) + 1) + text.encode()


def blob(data: bytes) -> bytes:
    return pack("i", len(data)) + data


def by_topic(partitions: Iterable[Partition]) -> dict[str, list[int]]:
    topics: dict[str, list[int]] = {}
    for topic, number in partitions:
        topics.setdefault(topic, []).append(number)
    return topics


class Request(io.BytesIO):
    def take(self, form: str) -> tuple[int, ...]:
        return struct.unpack(f">{form}", self.read(struct.calcsize(f">{form}")))

    def string(self) -> str:
        return self.read(max(self.take("h")[0], 0)).decode()

    def blob(self) -> bytes:
        return self.read(self.take("i")[0])

    def varint(self) -> int:
        byte = self.read(1)[0]
        return byte if byte < 0x80 else byte & 0x7F | self.varint() << 7

    def compact(self) -> str:
        return self.read(max(self.varint() - 1, 0)).decode()

    def each(self, read: Callable[[], T]) -> Iterator[T]:
        return (read() for _ in range(self.take("i")[0]))

    def answer_each(self, form: str, answer: Callable[..., bytes]) -> bytes:
        """Passes the topic and the fields of each partition to `answer`."""
        return array(string(topic) + array(answer(topic, *fields)
                                           for fields in self.each(lambda: self.take(form)))
                     for topic in self.each(self.string))


class Broker:
    def __init__(self, partitions: list[Partition], port: int) -> None:
        self.partitions, self.port, self.topics = partitions, port, by_topic(partitions)
        self.ids = {topic: pack("qq", 1, i) for i, topic in enumerate(self.topics)}
        self.apis = {1: (4, self.fetch), 2: (2, self.list_offsets), 3: (10, self.metadata),
                     8: (3, self.commit), 9: (7, self.committed), 10: (0, self.coordinator),
                     11: (2, self.join), 12: (1, self.heartbeat), 13: (1, self.leave),
                     14: (1, self.sync), 18: (3, self.versions), 68: (0, self.consumer_heartbeat)}
        self.on_rebalanced: Callable[[], None] = lambda: None
        self.reset()

    def reset(self) -> None:
        self.offsets: dict[Partition, int] = {}
        self.read_to_end: set[Partition] = set()
        self.assigned, self.epoch, self.has_rebalanced = self.partitions, 1, False

    def versions(self, _: Request) -> bytes:
        ranges = (pack("hhhb", key, version, version, 0) for key, (version, _) in self.apis.items())
        return pack("h", 0) + array(ranges, True) + pack("ib", 0, 0)

    def describe(self, topic: str) -> bytes:
        replicas = array([pack("i", 1)], True)
        partitions = (pack("hiii", 0, number, 1, 0) + 2 * replicas + b"\1\0"
                      for number in self.topics[topic])
        return (b"\0\0" + compact(topic) + self.ids[topic] + b"\0" + array(partitions, True) +
                bytes(5))

    def metadata(self, request: Request) -> bytes:
        count = request.varint() - 1
        named = [(request.read(16), request.compact(), request.read(1))[1] for _ in range(count)]
        broker = pack("i", 1) + compact("127.0.0.1") + pack("ibb", self.port, 0, 0)
        return (bytes(4) + array([broker], True) + compact("crowd") + pack("i", 1) +
                array(map(self.describe, self.topics if count < 0 else named), True) + bytes(5))

    def list_offsets(self, request: Request) -> bytes:
        request.take("ib")
        return bytes(4) + request.answer_each(
            "iq", lambda _, number, when: pack("ihqq", number, 0, -1, when == -1))

    def fetch(self, request: Request) -> bytes:
        def answer(topic: str, number: int, offset: int, _: int) -> bytes:
            if offset > 0:
                self.read_to_end.add((topic, number))
            return pack("ihqqi", number, 0, 1, 1, 0) + blob(b"" if offset > 0 else RECORD)

        wait_ms = request.take("iiiib")[1]
        topics = request.answer_each("iqi", answer)
        if RECORD not in topics:
            time.sleep(wait_ms / 1000)
        return bytes(4) + topics

    def coordinator(self, _: Request) -> bytes:
        return pack("hi", 0, 1) + string("127.0.0.1") + pack("i", self.port)

    def commit(self, request: Request) -> bytes:
        def answer(topic: str, number: int, offset: int) -> bytes:
            request.string()
            self.offsets[topic, number] = offset
            return pack("ih", number, 0)

        request.string(), request.take("i"), request.string(), request.take("q")
        return bytes(4) + request.answer_each("iq", answer)

    def committed(self, request: Request) -> bytes:
        def answer(topic: str) -> bytes:
            numbers = request.take(f"{request.varint() - 1}ib")[:-1]
            partitions = (pack("iqibhb", number, self.offsets.get((topic, number), -1), -1, 1, 0, 0)
                          for number in numbers)
            return compact(topic) + array(partitions, True) + b"\0"

        request.compact()
        topics = (answer(request.compact()) for _ in range(request.varint() - 1))
        return bytes(4) + array(topics, True) + bytes(3)

    def disturb(self, group: str) -> int:
        """The error of a classic heartbeat."""
        if self.has_rebalanced:
            self.on_rebalanced()
        if (self.epoch > 1 or len(self.read_to_end) < len(self.partitions) or
                not group.startswith(("revoked", "lost"))):
            return 0
        self.assigned, self.epoch = self.partitions[::2], 2
        return UNKNOWN_MEMBER_ID if group.startswith("lost") else REBALANCE_IN_PROGRESS

    def join(self, request: Request) -> bytes:
        """The member is the leader, but its assignment is ignored."""
        request.string(), request.take("ii"), request.string(), request.string(), request.take("i")
        protocol, subscription = request.string(), request.blob()
        return (pack("ihi", 0, 0, self.epoch) + string(protocol) + 2 * string("m") +
                array([string("m") + blob(subscription)]))

    def sync(self, _: Request) -> bytes:
        self.has_rebalanced = self.epoch > 1
        topics = array(string(topic) + array(pack("i", number) for number in numbers)
                       for topic, numbers in by_topic(self.assigned).items())
        return bytes(6) + blob(bytes(2) + topics + pack("i", -1))

    def heartbeat(self, request: Request) -> bytes:
        return pack("ih", 0, self.disturb(request.string()))

    def leave(self, _: Request) -> bytes:
        return bytes(6)

    def consumer_heartbeat(self, request: Request) -> bytes:
        group, member, (epoch,) = request.compact(), request.compact(), request.take("i")
        lists_partitions = len(request.read()) > 16  # more than its other fields take
        self.has_rebalanced |= epoch == 2 and lists_partitions
        if self.disturb(group) == UNKNOWN_MEMBER_ID:
            return pack("ihbbiibb", 0, UNKNOWN_MEMBER_ID, 0, 0, 0, 0, -1, 0)
        topics = (self.ids[topic] + array((pack("i", number) for number in numbers), True) + b"\0"
                  for topic, numbers in by_topic(self.assigned).items())
        assignment = b"\1" + array(topics, True) + b"\0" if 0 <= epoch < self.epoch else b"\xff"
        return (bytes(7) + compact(member) +
                pack("ii", self.epoch if epoch >= 0 else epoch, HEARTBEAT_MS) + assignment + b"\0")


class Connection(socketserver.StreamRequestHandler):
    server: "Crowd"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        try:
            while len(size := self.rfile.read(4)) == 4:
                request = Request(self.rfile.read(int.from_bytes(size, "big")))
                self.wfile.write(blob(self.answer(request)))
        except ConnectionError:
            pass  # krc has exited

    def answer(self, request: Request) -> bytes:
        key, _, correlation = request.take("hhi")
        request.string()
        tags = request.read(1) if key in (3, 9, 68) else b""
        return pack("i", correlation) + tags + self.server.broker.apis[key][1](request)


class Crowd(socketserver.ThreadingTCPServer):
    """Serves on loopback until the process exits."""
    daemon_threads = True

    def __init__(self, partitions: list[Partition]) -> None:
        super().__init__(("127.0.0.1", 0), Connection)
        self.address = f"127.0.0.1:{self.server_address[1]}"
        self.broker = Broker(partitions, self.server_address[1])
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def commands(self, krc: str, work: str) -> dict[str, list[str]]:
        """Each names all topics with -t, and needs `prepare`."""
        source = ["-q", "-b", self.address, *(f"-t{topic}" for topic in self.broker.topics)]
        found = {"read -b": [krc, "read", *source, "-e"],
                 "replay -b": [krc, "replay", *source, "--to", f"{work}/plain"]}
        for protocol, settings in PROTOCOLS.items():
            for group in "revoked", "lost":
                member = [*source, "--join", "-g", group, *settings]
                found[f"read --join, {protocol}, {group}"] = [krc, "read", *member]
                found[f"replay --join, {protocol}, {group}"] = [
                    krc, "replay", *member, "--follow", "--to", f"{work}/{protocol}-{group}"]
        return found

    def prepare(self, command: list[str], work: str) -> list[str]:
        """Empties the groups, and returns a command that can be stopped after its rebalance."""
        def stop() -> None:
            if "replay" in command and not self.broker.offsets.keys() >= {*self.broker.assigned}:
                return  # it might not commit them all in the seconds that SIGINT leaves it
            self.broker.on_rebalanced = lambda: None
            with open(f"{work}/pid") as file:
                os.kill(int(file.read()), signal.SIGINT)

        self.broker.reset()
        self.broker.on_rebalanced = stop
        return ["sh", "-c", 'echo $$ >"$0" && exec "$@"', f"{work}/pid", *command]
