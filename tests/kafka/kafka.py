"""Apache Kafka's brokers and clients on free local ports."""
import base64
import itertools
import os
import random
import select
import signal
import socket
import subprocess

from common import check
from processes import BROKERS, NEWEST, PATIENCE, java, start, wait_until
from tools import tool

CLUSTER = base64.urlsafe_b64encode(b"krc check-broker").decode()[:22]
LAG_MS = os.environ.get("LAG_MS")  # see lag/Lag.java
COMMON = """\
process.roles={roles}
node.id={node}
controller.quorum.voters={voters}
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT
connections.max.idle.ms=5000
log.dirs={folder}/logs
auto.create.topics.enable=false
offsets.topic.num.partitions=2
offsets.topic.replication.factor={replication}
transaction.state.log.replication.factor={replication}
transaction.state.log.num.partitions=2
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
log.retention.ms=-1
log.retention.check.interval.ms=300
log.initial.task.delay.ms=300
log.message.timestamp.before.max.ms=9223372036854775807
log.cleaner.backoff.ms=200
log.cleaner.dedupe.buffer.size=16000000
metadata.max.idle.interval.ms=2000
"""
FAILOVER = """\
broker.session.timeout.ms=3000
broker.heartbeat.interval.ms=500
replica.lag.time.max.ms=3000
replica.selector.class=org.apache.kafka.common.replica.RackAwareReplicaSelector
broker.rack=rack-{node}
"""


reservations = []


def reserve(port):
    """A port is unused before its server starts, and while that is down.  So a name in Linux's
    abstract namespace keeps other tests from it, until this process ends."""
    name = socket.socket(socket.AF_UNIX)
    try:
        name.bind(f"\0krc-test-port-{port}")
        # The probe must not listen.  A child that another thread forks keeps it until its exec, and
        # the server could not bind meanwhile.
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            probe.bind(("127.0.0.1", port))
    except OSError:
        name.close()
        return False
    reservations.append(name)
    return True


def free_ports(n):
    """Below the ephemeral ports, which clients may take first."""
    drawn = random.Random().sample(range(15000, 32000), 500)
    return list(itertools.islice(filter(reserve, drawn), n))


def listens(port):
    with socket.socket() as s:
        return s.connect_ex(("127.0.0.1", port)) == 0


class Server:
    """A process with a port, a folder, and a file for its output."""

    def __init__(self, folder, port, command):
        self.folder, self.port, self.command = folder, port, command
        self.logs = f"{folder}/logs"
        self.process = None

    def begin(self):
        self.process = self.run(self.command)

    def run(self, command):
        with open(f"{self.folder}/output", "ab") as output:
            return start(*command, stdin=subprocess.DEVNULL, stdout=output, stderr=output)

    def ready(self):
        """Several JVMs that start at once on a busy machine can take minutes."""
        wait_until("a server that listens", self.listening, 5 * PATIENCE)

    def running(self):
        return self.process is not None and self.process.poll() is None

    def listening(self):
        if not self.running():
            with open(f"{self.folder}/output") as output:
                raise SystemExit(f"the server ended: {output.read()[-2000:]}")
        return listens(self.port)

    def stop(self):
        self.process.send_signal(signal.SIGTERM)
        status = self.process.wait(PATIENCE)
        check("the server stops cleanly", None if status == 143 else f"exit status {status}")

    def kill(self):
        if self.running():
            self.process.kill()
            self.process.wait()


class Node(Server):
    """The properties of a broker, a controller, or both, without ZooKeeper. `more` overrides
    others."""

    def __init__(self, folder, node, roles, voters, listeners, replication, metrics=None,
                 version=NEWEST, proxy=None, more=""):
        os.makedirs(folder, exist_ok=True)
        properties = f"{folder}/server.properties"
        port = listeners.get("PLAINTEXT", listeners.get("CONTROLLER"))
        options = [] if metrics is None else [
            f"-Dcom.sun.management.jmxremote.{name}" for name in (
                f"port={metrics}", f"rmi.port={metrics}", "host=127.0.0.1", "ssl=false",
                "authenticate=false")] + ["-Djava.rmi.server.hostname=127.0.0.1"]
        if LAG_MS:
            options.append(f"-javaagent:{BROKERS}/lag/agent.jar={LAG_MS}")
        super().__init__(folder, port, java("700m" if "broker" in roles else "200m", *options,
                                            "kafka.Kafka", properties, version=version))
        self.node, self.metrics, self.version = node, metrics, version
        with open(properties, "w") as out:
            out.write(COMMON.format(roles=roles, node=node, voters=voters, folder=folder,
                                    replication=replication))
            out.write("listeners=" + ",".join(f"{name}://127.0.0.1:{port}"
                                              for name, port in listeners.items()) + "\n")
            if proxy is not None:
                out.write("advertised.listeners=" + ",".join(
                    f"{name}://127.0.0.1:{proxy if name == 'PROXIED' else port}"
                    for name, port in listeners.items() if name != "CONTROLLER") + "\n")
            if replication > 1:
                out.write(FAILOVER.format(node=node))
            out.write(more)
        self.format = ["kafka.tools.StorageTool", "format", "-t", CLUSTER, "-c", properties]

    def begin(self):
        if not os.path.exists(f"{self.logs}/meta.properties"):
            tool(*self.format, version=self.version)
        super().begin()


class Broker:
    """A broker that is also its controller. At port `proxied` it advertises the port `proxy`."""

    def __init__(self, folder, version=NEWEST, more="", listeners=()):
        self.folder = folder
        port, self.controller, self.proxied, self.proxy, *ports = free_ports(4 + len(listeners))
        self.ports = dict(zip(listeners, ports, strict=True))
        self.node = Node(folder, 1, "broker,controller", f"1@127.0.0.1:{self.controller}",
                         {"PLAINTEXT": port, "CONTROLLER": self.controller,
                          "PROXIED": self.proxied, **self.ports}, 1, version=version,
                         proxy=self.proxy, more=more)
        self.logs = self.node.logs
        self.bootstrap = f"127.0.0.1:{port}"

    def start(self):
        self.node.begin()
        self.node.ready()

    def stop(self):
        self.node.stop()

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self.node.kill()


class Cluster:
    """A controller, and brokers 1 to 3, each in its own rack. The third is not started."""

    def __init__(self, folder):
        quorum, *ports = free_ports(7)
        voters = f"100@127.0.0.1:{quorum}"
        self.controller = Node(f"{folder}/100", 100, "controller", voters,
                               {"CONTROLLER": quorum}, 2)
        self.brokers = {i: Node(f"{folder}/{i}", i, "broker", voters, {"PLAINTEXT": ports[i - 1]},
                                2, metrics=ports[i + 2]) for i in (1, 2, 3)}
        self.bootstrap = ",".join(f"127.0.0.1:{b.port}" for b in self.brokers.values())
        self.first = [self.controller, self.brokers[1], self.brokers[2]]

    def __enter__(self):
        for node in self.first:
            node.begin()
        for node in self.first:
            node.ready()
        return self

    def __exit__(self, *_):
        for node in (self.controller, *self.brokers.values()):
            node.kill()


class ProxiedCluster(Cluster):
    """All three brokers are started. `proxies` has two ports for each: the one that it
    advertises for a proxy, and the one that the proxy connects to."""

    def __init__(self, folder, more):
        quorum, *ports = free_ports(10)
        voters = f"100@127.0.0.1:{quorum}"
        self.controller = Node(f"{folder}/100", 100, "controller", voters,
                               {"CONTROLLER": quorum}, 3, more=more)
        self.proxies = {i: (ports.pop(), ports.pop()) for i in (1, 2, 3)}
        self.brokers = {i: Node(f"{folder}/{i}", i, "broker", voters,
                                {"PLAINTEXT": ports.pop(), "PROXIED": proxied}, 3, proxy=proxy,
                                more=more) for i, (proxy, proxied) in self.proxies.items()}
        self.bootstrap = ",".join(f"127.0.0.1:{b.port}" for b in self.brokers.values())
        self.proxied = ",".join(f"127.0.0.1:{proxy}" for proxy, _ in self.proxies.values())
        self.first = [self.controller, *self.brokers.values()]


class Refused(Exception):
    """The answer to a command of the helper."""


class Helper:
    """java/Helper.java: Kafka's own clients."""

    def __init__(self, bootstrap, folder, version=NEWEST):
        self.output = open(f"{folder}/helper-output", "ab")
        self.process = start(*java("400m", "Helper", bootstrap, version=version),
                             stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=self.output)

    def __call__(self, *words):
        """Returns the answer. An error ends all tests unless it is caught."""
        self.process.stdin.write(" ".join(map(str, words)).encode() + b"\n")
        self.process.stdin.flush()
        if not select.select([self.process.stdout], [], [], 3 * PATIENCE)[0]:
            raise Refused(f"{' '.join(map(str, words))}: no answer")
        answer = self.process.stdout.readline().decode().rstrip("\n")
        if not answer.startswith("ok "):
            raise Refused(f"{' '.join(map(str, words))}: {answer}")
        return answer[3:]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.output.close()
