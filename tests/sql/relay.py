"""A relay on loopback between members and their database, which can strike at a COMMIT."""

import contextlib
import re
import select
import socket
import socketserver
import threading

COMMIT = re.compile(rb"(?<!AUTO)COMMIT(?!TED)", re.IGNORECASE)


class Relay(socketserver.ThreadingTCPServer):
    """Each of `traps` gets one COMMIT instead of the server, with a function that delivers it and
    drops the response.  If the trap returns True, the connection stays open."""

    daemon_threads = True

    def __init__(self, target_port):
        super().__init__(("127.0.0.1", 0), None)
        self.target_port, self.port, self.traps = target_port, self.server_address[1], []
        self.connections = 0
        self.is_frozen = False  # like a server that accepts bytes, and never responds
        threading.Thread(target=self.serve_forever, args=[0.1], daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()

    def finish_request(self, client, _):
        self.connections += 1
        target = "127.0.0.1", self.target_port
        with contextlib.suppress(OSError), socket.create_connection(target) as server:
            for end in client, server:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while self.pass_on(client, server):
                pass

    def pass_on(self, client, server):
        source = select.select([client, server], [], [])[0][0]
        data = source.recv(65536)
        if source is client and self.traps and COMMIT.search(data):
            return self.traps.pop()(lambda: (server.sendall(data), server.recv(65536)))
        if not self.is_frozen:
            (server if source is client else client).sendall(data)
        return bool(data)
