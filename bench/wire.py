"""A broker behind a long, slow or lossy link, over the kernel's TCP (wire.c).  Needs root.

    with own_network():
        ...                             # start a broker that listens at FAR_SERVER
        with wire(round_trip_ms=40):
            ...                         # what starts here reaches only FAR_SERVER

Both ends are network namespaces of their own, so the machine's network is not touched.
"""
import contextlib
import fcntl
import itertools
import os
import struct
import subprocess
from collections.abc import Iterator
from pathlib import Path

from measure import BUILD
from processes import libc, start

NETWORK, BROKER_HOST = "198.18.0.0/24", "198.18.0.1"  # reserved for benchmarks
FAR_SERVER = f"{BROKER_HOST}:9092"
TUNED_BUFFERS = "socket.send.buffer.bytes=-1\nsocket.receive.buffer.bytes=-1\n"

CLONE_NEWNET, TUNSETIFF, TUNSETOFFLOAD = 0x40000000, 0x400454CA, 0x400454D0
IFF_TUN, IFF_NO_PI, IFF_VNET_HDR, TUN_F_CSUM, TUN_F_TSO4 = 0x1, 0x1000, 0x4000, 0x1, 0x2

# The broker may still count the connections of an earlier wire.
client_hosts = (f"198.18.0.{number}" for number in itertools.cycle(range(3, 255)))


def ip(*commands: str) -> None:
    subprocess.run(["ip", "-batch", "-"], input="\n".join(commands), text=True, check=True)


@contextlib.contextmanager
def own_network(host: str = BROKER_HOST) -> Iterator[None]:
    """Puts this thread, and the processes that it starts, into a new network namespace."""
    with open("/proc/thread-self/ns/net") as outer:
        if libc.unshare(CLONE_NEWNET) != 0:
            raise SystemExit("cannot make a network namespace; run this benchmark as root")
        try:
            ip("link set lo up", f"address add {host}/32 dev lo")
            Path("/proc/sys/net/ipv4/tcp_no_metrics_save").write_text("1")  # each run starts cold
            yield
        finally:
            libc.setns(outer.fileno(), CLONE_NEWNET)


@contextlib.contextmanager
def tun_device(congestion: str, joins_segments: bool) -> Iterator[int]:
    if not os.path.exists("/dev/net/tun"):
        raise SystemExit("this benchmark needs /dev/net/tun")
    device = os.open("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
    try:
        fcntl.ioctl(device, TUNSETIFF,
                    struct.pack("16sH22x", b"wire", IFF_TUN | IFF_NO_PI | IFF_VNET_HDR))
        fcntl.ioctl(device, TUNSETOFFLOAD, TUN_F_CSUM | (TUN_F_TSO4 if joins_segments else 0))
        ip("link set wire txqueuelen 20000 up",
           f"route add {NETWORK} dev wire congctl {congestion}")
        yield device
    finally:
        os.close(device)


@contextlib.contextmanager
def wire(round_trip_ms: float, bits_per_s: float = 0, loss: float = 0, nat_idle_s: float = 0,
         congestion: str = "cubic") -> Iterator[str]:
    """Within own_network: moves to the far end of a new link, and yields the broker's address.
    `loss` is the share of packets in each direction."""
    joins_segments = not bits_per_s and not loss  # saves most of the wire's CPU time
    with tun_device(congestion, joins_segments) as near, own_network(next(client_hosts)), \
            tun_device(congestion, joins_segments) as far:
        arguments = near, far, round_trip_ms, bits_per_s, loss, nat_idle_s
        carrier = start(f"{BUILD}/bench/wire", *map(str, arguments), pass_fds=(near, far))
        try:
            os.setpriority(os.PRIO_PROCESS, carrier.pid, -10)  # a link does not wait for a CPU
            yield FAR_SERVER
        finally:
            carrier.kill()
            carrier.wait()
