"""krc read over slow and unreliable links, and from a broker that sets limits.  Prints Markdown,
and fails if a result is wrong."""
import os
import subprocess
import sys
import tempfile
import threading
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, f"{os.path.dirname(os.path.abspath(__file__))}/../tests/kafka")

from certificates import Certificates  # noqa: E402
from kafka import Helper  # noqa: E402
from measure import BUILD, Runs, table  # noqa: E402
from processes import end_all, java  # noqa: E402
from wire import BROKER_HOST, DEAD_HOST, WiredBroker, own_network, wire  # noqa: E402

KRC = os.environ.get("KRC", f"{BUILD}/krc")
SERVER, PARTITIONS, NAT_IDLE_S = "broker.test:9092", 12, 50
PROPERTIES = """\
message.max.bytes=6000000
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:SASL_SSL
ssl.keystore.type=PEM
ssl.keystore.location={work}/certificates/broker.pem
sasl.enabled.mechanisms=PLAIN
listener.name.proxied.plain.sasl.jaas.config=\
org.apache.kafka.common.security.plain.PlainLoginModule required user_bench="bench";
"""


def opened_connections() -> int:
    names, values = (line.split() for line in Path("/proc/thread-self/net/snmp").read_text()
                     .splitlines() if line.startswith("Tcp:"))
    return int(values[names.index("ActiveOpens")])


def read_far(work: str, flags: list[str], hosts: tuple[str, ...] = (BROKER_HOST,)) -> Runs:
    """In a mount namespace of its own, where the broker's name has these addresses."""
    Path(work, "hosts").write_text("".join(f"{host} broker.test\n" for host in hosts))
    runs, with_hosts = Runs(), 'mount --bind "$0" /etc/hosts && exec "$@"'
    runs.run(["unshare", "--mount", "sh", "-c", with_hosts, f"{work}/hosts", KRC, "read", "-b",
              SERVER, "-Xsecurity.protocol=SASL_SSL", "-Xsasl.mechanism=PLAIN",
              "-Xsasl.username=bench", "-Xsasl.password=bench",
              f"-Xssl.truststore.location={work}/certificates/authority.crt", *flags], work)
    return runs


def read_near(broker: WiredBroker, flags: list[str]) -> list[str]:
    command = [KRC, "read", "-q", "-e", "-b", broker.bootstrap, *flags]
    return sorted(subprocess.check_output(command, text=True).splitlines())


def cells(runs: Runs) -> list[object]:
    return [f"{runs.wall[0]:.1f}", opened_connections(), f"{runs.peak[0]:.0f}"]


def digest(broker: WiredBroker, topic: str, *more: str, bits_per_s: float = 0, loss: float = 0,
           hosts: tuple[str, ...] = (BROKER_HOST,)) -> list[object]:
    flags = ["-t", topic, "--digest"]
    expected = read_near(broker, flags)
    with wire(40, bits_per_s, loss):
        runs = read_far(broker.folder, ["-e", *flags, *more], hosts)
        if sorted(runs.said[0].splitlines()) != expected:
            raise SystemExit(f"{topic} has other records at a distance")
        return cells(runs)


def commit_behind_nat(broker: WiredBroker, helper: Helper) -> list[object]:
    flags = ["-t", "few", "-g", "nat", "-o", "stored"]
    with wire(40, nat_idle_s=NAT_IDLE_S):
        threading.Timer(NAT_IDLE_S + 10, helper, ("send", "few", 0, 5, 5, 100)).start()
        row = cells(read_far(broker.folder, [*flags, "--commit", "-c", "10"]))
    if read_near(broker, flags):
        raise SystemExit("records were printed, but not committed")
    return row


def configure(broker: WiredBroker, entity: str, setting: str) -> None:
    subprocess.run(java("200m", "kafka.admin.ConfigCommand", "--bootstrap-server", broker.bootstrap,
                        "--alter", *entity.split(), "--add-config", setting),
                   check=True, stdout=subprocess.DEVNULL)


def rows(broker: WiredBroker, helper: Helper) -> Iterator[list[object]]:
    configure(broker, "--client limited", "consumer_byte_rate=1500000")
    yield ["24 MB", *digest(broker, "backlog")]
    yield ["24 MB, `fetch.connections.max=1`",
           *digest(broker, "backlog", "-Xfetch.connections.max=1")]
    yield ["24 MB at 20 Mbit/s", *digest(broker, "backlog", bits_per_s=20e6)]
    yield ["24 MB with 1 % loss", *digest(broker, "backlog", loss=0.01)]
    yield ["24 MB under a quota of 1.5 MB/s", *digest(broker, "backlog", "-Xclient.id=limited")]
    yield ["a record of 5 MB at 1 Mbit/s", *digest(broker, "large", bits_per_s=1e6)]
    yield ["5 records", *digest(broker, "few")]
    yield ["5 records, dead first address", *digest(broker, "few", hosts=(DEAD_HOST, BROKER_HOST))]
    yield [f"a commit after {NAT_IDLE_S + 10} idle seconds; a NAT forgets after {NAT_IDLE_S}",
           *commit_behind_nat(broker, helper)]
    configure(broker, "--broker 1",
              "max.connections.per.ip=4,max.connections.per.ip.overrides=127.0.0.1:99")
    yield ["24 MB, `max.connections.per.ip=4`", *digest(broker, "backlog")]


def fill(broker: WiredBroker, helper: Helper) -> None:
    for topic, count in ("backlog", PARTITIONS), ("large", 1), ("few", 1):
        helper("create", topic, count)
    for partition in range(PARTITIONS):
        helper("send", "backlog", partition, 0, 2000, 1000)
    helper("send", "few", 0, 0, 5, 100)
    subprocess.run(["kcat", "-P", "-b", broker.bootstrap, "-t", "large", "-X",
                    "message.max.bytes=6000000"], input=b"x" * 5_000_000, check=True)


def main(work: str) -> None:
    Certificates(f"{work}/certificates").sign("broker", "DNS:broker.test")
    with own_network(), WiredBroker(work, PROPERTIES.format(work=work), SERVER) as broker, \
            Helper(broker.bootstrap, work) as helper:
        fill(broker, helper)
        print(f"""## Reading over difficult links

`make bench-links`: one run of `krc read` with TLS and SASL, 40 ms away. The 24 MB are in
{PARTITIONS} partitions.

{table(["reading", "wall s", "connections", "peak MB"], [*rows(broker, helper)])}""", end="")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as folder:
        try:
            main(folder)
        finally:
            end_all()
