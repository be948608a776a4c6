"""A Kafka broker with generated logs: millions of records in seconds, and the same bytes for every
reader."""
import ctypes
import glob
import os
import shutil
import subprocess
import time

from kafka import CLUSTER, Helper, Refused, Server, free_ports
from processes import BROKERS, NEWEST, libc, wait_until

PROPERTIES = """\
process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller}
log.dirs={folder}/logs
offsets.topic.num.partitions=1
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.num.partitions=1
transaction.state.log.min.isr=1
group.initial.rebalance.delay.ms=0
log.retention.ms=-1
"""
# The same with more listeners: for TLS, and behind the proxies of far.py.
TLS = """\
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,TLS:SSL,{protocols}
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller},TLS://127.0.0.1:{tls},{far}
advertised.listeners=PLAINTEXT://127.0.0.1:{port},TLS://127.0.0.1:{tls},{proxies}
ssl.keystore.type=PEM
ssl.keystore.location={certificate}
sasl.enabled.mechanisms=PLAIN
listener.name.far_sasl_ssl.plain.sasl.jaas.config=\
org.apache.kafka.common.security.plain.PlainLoginModule required user_bench="bench";
"""
FAR_PROTOCOLS = ("PLAINTEXT", "SSL", "SASL_SSL")
LEFT_BY_THE_BROKER = ("*.log", "*.index", "*.timeindex", "*.snapshot", "leader-epoch-checkpoint")
LOAD_SECONDS = 300  # thousands of partitions on a slow disk


def java(*arguments):
    """Runs Java as for a broker, with the optimising compiler."""
    return ["java", "-Xmx1g", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
            "-cp", f"{BROKERS}/{NEWEST}/libs/*", *arguments]


class Broker(Server):
    """`topics`: name to the folders of its partitions' segments.

    The topics are made by a broker that is then killed, and get their segments while none runs.
    As it did not stop cleanly, the next one goes through the logs, and makes of them the indexes
    and the list of aborted transactions."""

    def __init__(self, folder, topics, certificate=None, more=""):
        os.makedirs(folder)
        port, controller, tls, *far = free_ports(3 + 2 * len(FAR_PROTOCOLS))
        self.far_ports = {name: (far.pop(), far.pop()) for name in FAR_PROTOCOLS}
        self.topics, self.properties = topics, f"{folder}/server.properties"
        self.bootstrap, self.secure = f"127.0.0.1:{port}", f"127.0.0.1:{tls}"
        with open(self.properties, "w") as out:
            out.write((PROPERTIES + more).format(folder=folder, port=port, controller=controller))
            if certificate is not None: # of two settings the last one counts
                proxies, own = (",".join(f"FAR_{name}://127.0.0.1:{ports[i]}"
                                         for name, ports in self.far_ports.items()) for i in (0, 1))
                out.write(TLS.format(port=port, controller=controller, tls=tls, far=own, proxies=proxies,
                                     protocols=",".join(f"FAR_{name}:{name}" for name in FAR_PROTOCOLS),
                                     certificate=certificate))
        super().__init__(folder, port, java("kafka.Kafka", self.properties))

    def __enter__(self):
        self.run(java("kafka.tools.StorageTool", "format", "-t", CLUSTER, "-c",
                      self.properties)).wait()
        self.begin()
        self.ready()
        with Helper(self.bootstrap, self.folder) as helper:
            for topic, partitions in self.topics.items():
                helper("create", topic, len(partitions))
        wait_until("the partitions' folders", self.made, LOAD_SECONDS)
        self.kill()
        for partition, source in self.partitions():
            self.fill(partition, source)
        self.begin()
        wait_until("a broker that has loaded its logs", self.listening, LOAD_SECONDS)
        with Helper(self.bootstrap, self.folder) as helper:
            wait_until("the partitions' records", lambda: self.filled(helper), LOAD_SECONDS)
        os.sync()  # or the kernel would write the logs during the measurements
        return self

    def __exit__(self, *_):
        self.kill()
        shutil.rmtree(self.folder)

    def partitions(self):
        """Each folder, with the one whose segments it gets."""
        return [(f"{self.logs}/{topic}-{i}", source)
                for topic, sources in self.topics.items() for i, source in enumerate(sources)]

    def made(self):
        return all(os.path.exists(f"{folder}/partition.metadata")
                   for folder, _ in self.partitions())

    def filled(self, helper):
        """Whether the last partition of each topic has its records."""
        try:
            return all(helper("end", topic, len(sources) - 1) != "0"
                       for topic, sources in self.topics.items() if sources[-1] is not None)
        except Refused:
            return False

    @staticmethod
    def fill(partition, source):
        """Moves the segments of the folder `source`; None: none."""
        if source is None:
            return
        for pattern in LEFT_BY_THE_BROKER:
            for path in glob.glob(f"{partition}/{pattern}"):
                os.unlink(path)
        for path in os.listdir(source):
            shutil.move(f"{source}/{path}", partition)

    def cpu(self):
        """CPU seconds used so far."""
        clock = ctypes.c_int()
        if libc.clock_getcpuclockid(self.process.pid, ctypes.byref(clock)) != 0:
            raise SystemExit("the broker has ended")
        return time.clock_gettime(clock.value)


def generate(build, folder, codec, records, value_bytes, partitions=1):
    """The folders of generated partitions."""
    subprocess.run([f"{build}/bench/generate", folder, codec, str(records), str(value_bytes),
                    str(partitions)], check=True)
    return [f"{folder}/bench-{i}" for i in range(partitions)]
