"""names.py ROOT: ROOT/krc resolves host names without libraries, whatever nsswitch.conf says.
It runs in a network namespace of its own, with a mock name server."""
import fcntl
import pathlib
import socket
import struct
import subprocess
import sys
import threading

ROOT = pathlib.Path(sys.argv[1])
SIOCSIFFLAGS, IFF_UP, TYPE_A = 0x8914, 1, b"\0\1"


def serve_names(server):
    """Each name has the address 127.0.0.1."""
    while True:
        query, client = server.recvfrom(512)
        question = query[12:query.index(0, 12) + 5]
        records = [struct.pack(">HHHIH4B", 0xC00C, 1, 1, 60, 4, 127, 0, 0, 1)]
        if question[-4:-2] != TYPE_A:
            records = []
        header = query[:2] + struct.pack(">5H", 0x8180, 1, len(records), 0, 0)
        server.sendto(header + question + b"".join(records), client)


def expect_connection(host):
    with socket.create_server(("127.0.0.1", 0)) as broker:
        broker.settimeout(120)
        address = f"{host}:{broker.getsockname()[1]}"
        with subprocess.Popen(["chroot", ROOT, "/krc", "topics", "-b", address]) as krc:
            try:
                broker.accept()[0].close()
            finally:
                krc.kill()


with socket.socket(type=socket.SOCK_DGRAM) as names:
    fcntl.ioctl(names, SIOCSIFFLAGS, struct.pack("16sH22x", b"lo", IFF_UP))
    expect_connection("localhost")

    (ROOT / "etc").mkdir()
    (ROOT / "etc/nsswitch.conf").write_text("hosts: myhostname [UNAVAIL=return] files dns\n")
    (ROOT / "etc/hosts").write_text("127.0.0.1 listed.test\n")
    (ROOT / "etc/resolv.conf").write_text("nameserver 127.0.0.1\n")
    expect_connection("listed.test")

    names.bind(("127.0.0.1", 53))
    threading.Thread(target=serve_names, args=[names], daemon=True).start()
    expect_connection("served.test")
