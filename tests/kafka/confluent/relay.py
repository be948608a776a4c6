"""A proxy of one program's own, so that the program can lose its broker and disturb no other."""

import contextlib
import socket
import threading
import time

HOST = "127.0.0.1"


class Relay:
    """It puts its own port into responses, so the client makes all its connections through it."""

    def __init__(self, bootstrap: str, delay: float = 0) -> None:
        self.listener, self.delay = socket.create_server((HOST, 0)), delay
        self.ports = int(bootstrap.split(":")[1]), self.listener.getsockname()[1]
        self.address = f"{HOST}:{self.ports[1]}"
        self.is_up = True
        self.clients: list[socket.socket] = []
        self.responses = bytearray()  # all that it has passed on
        threading.Thread(target=self.accept, daemon=True).start()

    def go_down(self) -> None:
        self.is_up = False
        while self.clients:
            with contextlib.suppress(OSError):
                self.clients.pop().shutdown(socket.SHUT_RDWR)

    def accept(self) -> None:
        while True:
            self.clients.append(client := self.listener.accept()[0])
            if not self.is_up:
                client.close()
                continue
            broker = socket.create_connection((HOST, self.ports[0]))
            for arguments in (client, broker, False), (broker, client, True):
                threading.Thread(target=self.carry, args=arguments, daemon=True).start()

    def carry(self, source: socket.socket, to: socket.socket, has_responses: bool) -> None:
        theirs, ours = (HOST.encode() + port.to_bytes(4, "big") for port in self.ports)
        with contextlib.suppress(OSError), source.makefile("rb") as stream:
            while size := stream.read(4):
                message = stream.read(int.from_bytes(size, "big"))
                if has_responses:
                    time.sleep(self.delay)
                    self.responses.extend(message)
                to.sendall(size + message.replace(theirs, ours))
        with contextlib.suppress(OSError):
            to.shutdown(socket.SHUT_RDWR)
