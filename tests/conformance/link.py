"""The network between one run of krc and a broker, which can hold a request back, or fail."""

import contextlib
import queue
import socket
import threading

from kafka import free_ports
from proxy import Network
from stored import labels_in

APIS = {
    1: "Fetch",
    2: "ListOffsets",
    3: "Metadata",
    11: "JoinGroup",
    17: "SaslHandshake",
    18: "ApiVersions",
    36: "SaslAuthenticate",
    60: "DescribeCluster",
}

# A client keeps trying the port of a link that is cut, so no other server may get it meanwhile.
ports = queue.SimpleQueue()


def take_port():
    try:
        return ports.get_nowait()
    except queue.Empty:
        return free_ports(1)[0]


def address_bytes(port):
    """A broker's address, as it is in a response."""
    return b"127.0.0.1" + port.to_bytes(4)


def frames(connection):
    with connection.makefile("rb") as stream:
        while len(size := stream.read(4)) == 4:
            yield size + stream.read(int.from_bytes(size))


class Link(Network):
    """Passes whole messages on.  It replaces the broker's address in responses with its own, or
    with that of the link `advertised`, so that the client does not get around it."""

    def __init__(self, broker, advertised=None):
        self.port = take_port()
        super().__init__(self.port, broker)
        self.addresses = address_bytes(broker), address_bytes((advertised or self).port)
        self.requests = set()  # the names, or else the keys, of the APIs that were called
        self.delivered = set()  # the labels of the records that the client has got
        self.empty_fetches = 0  # since the last record
        self.holds_at = lambda api: False
        self.is_holding, self.is_released = threading.Event(), threading.Event()
        self.is_silent = False

    def begin(self, near, far):
        apis = queue.SimpleQueue()  # a broker responds in the order of the requests
        for ends in (near, far, self.on_request, apis), (far, near, self.on_response, apis):
            threading.Thread(target=self.carry, args=ends, daemon=True).start()

    def carry(self, source, to, inspect, apis):
        with contextlib.suppress(OSError, ValueError):  # an end has closed the connection
            to.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            for frame in frames(source):
                frame = inspect(frame, apis)
                if not self.is_silent:
                    to.sendall(frame)
        if not self.is_silent:
            shut(source, to)

    def on_request(self, frame, apis):
        key = int.from_bytes(frame[4:6])
        apis.put(api := APIS.get(key, key))
        self.requests.add(api)
        if not self.is_released.is_set() and (self.is_holding.is_set() or self.holds_at(api)):
            self.is_holding.set()
            self.is_released.wait()
        return frame

    def on_response(self, frame, apis):
        if apis.get() == "Fetch":
            labels = labels_in(frame)
            self.empty_fetches = 0 if labels else self.empty_fetches + 1
            self.delivered = self.delivered.union(labels)
        return frame.replace(*self.addresses)

    def disconnect(self):
        shut(*self.sockets)

    def switch_to(self, broker):
        """As when a port-forward is restarted with another target."""
        self.broker, self.addresses = broker, (address_bytes(broker), address_bytes(self.port))
        self.disconnect()

    def cut(self):
        """From now on, connections are refused."""
        shut(self.listener)
        self.disconnect()

    def __exit__(self, *_):
        self.cut()
        self.is_released.set()
        for each in self.listener, *self.sockets:
            each.close()
        ports.put(self.port)


def shut(*sockets):
    for each in sockets:
        with contextlib.suppress(OSError):  # it is shut already
            each.shutdown(socket.SHUT_RDWR)
