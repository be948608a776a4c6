"""Commits that the network delays until their sender has gone, or has continued."""
import contextlib
import json
import signal
import socket
import struct
import threading

from common import Running, attempt, check, differ, krc, run
from outputs import places
from processes import PATIENCE, wait_until
from proxy import Network

OFFSET_COMMIT, API_VERSIONS = 8, 18
PING = struct.pack(">ihhih", 10, API_VERSIONS, 0, -1, 0)  # with a correlation id that krc never has
PARTITIONS, RECORDS = 3, 2000
NUMBER = 5  # which commit is held back


def frames(connection):
    """Requests or responses, each with its size, until the connection ends."""
    with contextlib.suppress(OSError), connection.makefile("rb") as stream:
        while len(size := stream.read(4)) == 4:
            yield size + stream.read(struct.unpack(">i", size)[0])


class Carrier:
    """A connection, and the request that is delayed on it.  Responses to earlier requests may be on
    their way when krc's side closes, so the broker's side outlives it."""

    def __init__(self, network, near, far):
        self.network, self.near, self.far = network, near, far
        self.held_id = None  # a correlation id

    def begin(self):
        for carry in (self.ask, self.answer):
            threading.Thread(target=carry, daemon=True).start()

    def ask(self):
        with contextlib.suppress(OSError):  # the broker has closed its side
            for request in frames(self.near):
                if self.network.is_the_one(request[4:]):
                    self.held_id = request[8:12]
                    self.network.hold(self.near, self.far)
                self.far.sendall(request)
            if self.held_id is None:
                self.far.shutdown(socket.SHUT_RDWR)

    def answer(self):
        for response in frames(self.far):
            if response[4:8] == self.held_id:
                self.network.is_delivered.set()
            elif self.held_id is None:
                with contextlib.suppress(OSError):
                    self.near.sendall(response)
        with contextlib.suppress(OSError):
            self.near.shutdown(socket.SHUT_RDWR)


class SlowNetwork(Network):
    """Delays one OffsetCommit, even after its connection has closed; `cuts` closes the
    connection at once."""

    def __init__(self, broker, cuts):
        super().__init__(broker.proxy, broker.proxied)
        self.cuts, self.bootstrap = cuts, f"127.0.0.1:{broker.proxy}"
        self.lock, self.commits = threading.Lock(), 0
        self.is_held, self.may_go, self.is_delivered = (threading.Event() for _ in range(3))

    def begin(self, near, far):
        Carrier(self, near, far).begin()

    def is_the_one(self, request):
        if struct.unpack(">h", request[:2])[0] != OFFSET_COMMIT:
            return False
        with self.lock:
            self.commits += 1
            return self.commits == NUMBER

    def hold(self, near, far):
        if self.cuts:
            near.shutdown(socket.SHUT_RDWR)
        self.is_held.set()
        while not self.may_go.wait(0.5):
            far.sendall(PING)  # else the broker closes the connection as idle

    def wait(self):
        wait_until("a commit that is held back", self.is_held.is_set)

    def deliver(self):
        self.may_go.set()
        check("what was held back is answered",
              None if self.is_delivered.wait(PATIENCE) else "it is not")

    def __exit__(self, *how):
        self.may_go.set()
        super().__exit__(*how)


def check_each_once(what, *outputs):
    want = [(p, o) for p in range(PARTITIONS) for o in range(RECORDS)]
    check(f"each record once, {what}",
          differ(want, sorted(place for to in outputs for place in places(to))))


def flags(network, group, to, protocol):
    return ["replay", "-q", "-b", network.bootstrap, "-t", "late", "-g", group, "--join", "--to",
            to, "-X", "commit.interval.bytes=20000", "-X", "fetch.max.bytes=20000", *protocol]


def lags(network, group):
    rows = krc("offsets", "lag", "-J", "-b", network.bootstrap, "-g", group).splitlines()
    return [json.loads(row)["lag"] for row in rows]


def check_killed(folder, broker, name, protocol):
    """The replay was killed, and the next run has recovered before its commit arrives."""
    to = f"{folder}/late-{name}-killed"
    with SlowNetwork(broker, False) as network:
        command = flags(network, f"late-{name}-killed", to, protocol)
        sender = Running(folder, f"late-{name}", *command)
        network.wait()
        sender.kill()
        run(*command, "--recover").expect(0)
        network.deliver()
        run(*command).expect(0)
    check_each_once(f"{name}, after a kill", to)


def check_cut_off(folder, broker, name, protocol):
    """The replay lost the connection, and has ended when its commit arrives; another member
    continues."""
    one, other = (f"{folder}/late-{name}-{i}" for i in "ab")
    with SlowNetwork(broker, True) as network:
        group = f"late-{name}-cut"
        sender = Running(folder, f"late-{name}-cut", *flags(network, group, one, protocol),
                         "--follow")
        network.wait()
        wait_until("all to be committed", lambda: lags(network, group) == [0] * PARTITIONS)
        wait_until("all to be read", lambda: len(places(one)) == PARTITIONS * RECORDS)
        network.deliver()
        sender.process.send_signal(signal.SIGKILL)
        sender.wait()
        run(*flags(network, group, other, protocol)).expect(0)
        run(*flags(network, group, one, protocol), "--recover").expect(0)
    check_each_once(f"{name}, after a connection was lost", one, other)


def check_late_commits(folder, broker, helper, protocols):
    helper("create", "late", PARTITIONS)
    for partition in range(PARTITIONS):
        helper("send", "late", partition, 0, RECORDS, 20)
    for name in ("consumer", "range"):
        for part in (check_killed, check_cut_off):
            attempt(f"a commit that comes late, {name}", part, folder, broker, name,
                    protocols[name][0])
