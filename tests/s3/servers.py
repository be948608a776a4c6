"""S3 servers, a proxy, and a base for mocks. Importing this removes the user's AWS settings
and proxies from the environment, so that no request can leave this machine."""

import os
import queue
import re
import socket
import threading
import time
from contextlib import suppress
from http.client import HTTPMessage
from http.server import ThreadingHTTPServer
from pathlib import Path
from socketserver import StreamRequestHandler

import boto3
from botocore.auth import S3SigV4Auth
from botocore.awsrequest import AWSRequest
from botocore.config import Config
from botocore.credentials import Credentials
from kafka import Server, free_ports
from processes import wait_until

KEY, SECRET, BUCKET = "krc-tests", "secret/of+krc-tests", "lake"
NOBODY = f"http://127.0.0.1:{free_ports(1)[0]}"

for name in [
    n
    for n in os.environ
    if n.startswith(("AWS_", "MINIO_", "WEED_")) or n.lower().endswith("_proxy")
]:
    del os.environ[name]
os.environ.update(
    AWS_EC2_METADATA_DISABLED="true",
    AWS_EC2_METADATA_SERVICE_ENDPOINT=NOBODY,
    AWS_ENDPOINT_URL=NOBODY,
    AWS_CONFIG_FILE=os.devnull,
    BOTO_CONFIG=os.devnull,
    AWS_SHARED_CREDENTIALS_FILE=os.devnull,
    AWS_ACCESS_KEY_ID=KEY,
    AWS_SECRET_ACCESS_KEY=SECRET,
)


class BucketServer(Server):
    def __init__(self, folder, port, command):
        super().__init__(folder, port, command)
        self.url = f"http://127.0.0.1:{port}"
        self.client = client(self.url)

    def is_ready(self):
        with suppress(self.client.exceptions.ClientError):
            return self.client.create_bucket(Bucket=BUCKET)
        return False

    def __enter__(self):
        self.begin()
        self.ready()
        wait_until("a bucket", self.is_ready)
        return self

    def __exit__(self, *_):
        self.kill()


class Minio(BucketServer):
    def __init__(self, folder, *variables):
        (port,) = free_ports(1)
        super().__init__(
            folder,
            port,
            [
                "env",
                *variables,
                "MINIO_UPDATE=off",
                "MINIO_BROWSER=off",
                "MINIO_DOMAIN=localhost",
                f"HOME={folder}",
                f"MINIO_ROOT_USER={KEY}",
                f"MINIO_ROOT_PASSWORD={SECRET}",
                f"MINIO_KMS_SECRET_KEY=tests:{'A' * 43}=",
                os.environ["MINIO"],
                "server",
                "--quiet",
                "--address",
                f"127.0.0.1:{port}",
                f"{folder}/data",
            ],
        )
        self.data = Path(folder, "data")


class Seaweed(BucketServer):
    def __init__(self, folder):
        ports = iter(free_ports(8))
        flags = {
            f"{part}.{kind}": next(ports)
            for part in ("master", "volume", "filer", "s3")
            for kind in ("port", "port.grpc")
        } | {
            "dir": folder,
            "ip": "127.0.0.1",
            "ip.bind": "127.0.0.1",
            "master.telemetry": "false",
            "master.peers": "none",
            "master.volumeSizeLimitMB": 256,
            "volume.max": 32,
            "filer.localSocket": f"{folder}/filer.sock",
            "s3.localSocket": f"{folder}/s3.sock",
            "s3.port.iceberg": 0,
        }
        command = ["env", f"HOME={folder}"]
        command += [os.environ["WEED"], "-logtostderr", "server", "-s3"]
        command += [f"-{name}={value}" for name, value in flags.items()]
        super().__init__(folder, flags["s3.port"], command)


def client(url):
    return boto3.client(
        "s3", endpoint_url=url, region_name="us-east-1", config=Config(max_pool_connections=32)
    )


def error(status, code, message="as the test wants", **headers):
    return (
        status,
        headers,
        f"<Error><Code>{code}</Code><Message>{message}</Message></Error>".encode(),
    )


def read_head(stream):
    """The first line's words, and the headers. Python's own parser takes longer than MinIO."""
    words, headers = stream.readline().decode().split(), HTTPMessage()
    while (line := stream.readline()) != b"\r\n":
        if not line.endswith(b"\n"):
            raise ConnectionResetError
        name, _, value = line.decode("latin-1").partition(":")
        headers.set_raw(name, value.strip())
    return words, headers


def read_body(stream, headers):
    def take(size):
        if len(data := stream.read(size)) < size:
            raise ConnectionResetError
        return data

    if "Transfer-Encoding" not in headers:
        return take(int(headers.get("Content-Length", 0)))
    chunks = []
    while chunk := take(int(stream.readline(), 16) + 2)[:-2]:
        chunks.append(chunk)
    del headers["Transfer-Encoding"]
    return b"".join(chunks)


def head_of(line, headers, size):
    fields = [f"{n}: {v}" for n, v in headers.items() if n.lower() != "content-length"]
    return "\r\n".join([line, *fields, f"Content-Length: {size}\r\n\r\n"]).encode("latin-1")


class Request(StreamRequestHandler):
    disable_nagle_algorithm = True

    def handle(self):
        with suppress(OSError):  # the client has ended
            while self.serve():
                pass

    def serve(self):
        (self.command, self.path, _), self.headers = read_head(self.rfile)
        if self.headers["Expect"]:
            self.wfile.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        self.body = read_body(self.rfile, self.headers)
        if (response := self.server.answer(self)) is None:
            return False
        status, headers, body = response
        size = headers.get("Content-Length", 0) if self.command == "HEAD" else len(body)
        head = head_of(f"HTTP/1.1 {status} ", headers, size)
        self.wfile.write(head + body * (self.command != "HEAD"))
        return self.headers["Connection"] != "close"

    @property
    def kind(self):
        if self.command == "POST":
            return "complete" if "uploadId=" in self.path else "create"
        if self.command == "PUT":
            return (
                "part"
                if "uploadId=" in self.path
                else "commit"
                if "/commits/" in self.path
                else "put"
            )
        return "list" if "list-type" in self.path else self.command.lower()

    @property
    def scope(self):
        """Key id, day, region and service."""
        return re.search("Credential=(.*)/aws4_request", self.headers["Authorization"])[1].split(
            "/"
        )

    def is_signed_with(self, secret):
        """As botocore would sign it."""
        names, signature = re.search(
            "SignedHeaders=(.*), Signature=(.*)", self.headers["Authorization"]
        ).groups()
        request = AWSRequest(
            self.command,
            f"http://{self.headers['Host']}{self.path}",
            data=self.body,
            headers={
                n: v
                for n, v in self.headers.items()
                if n in names.split(";") or n.startswith("x-amz-")
            },
        )
        request.context["timestamp"] = self.headers["X-Amz-Date"]
        key, _, region, service = self.scope
        signer = S3SigV4Auth(Credentials(key, secret), service, region)
        return signature == signer.signature(
            signer.string_to_sign(request, signer.canonical_request(request)), request
        )


class Mock(ThreadingHTTPServer):
    """`answer` returns status, headers and body, or None to drop the connection."""

    request_queue_size = 256

    def __init__(self, answer, tls=None):
        super().__init__(("127.0.0.1", 0), Request)
        self.answer = answer
        self.url = f"http{'s' * bool(tls)}://127.0.0.1:{self.server_port}"
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(None,), daemon=True).start()

    def __exit__(self, *_):
        self.socket.shutdown(socket.SHUT_RDWR)  # wakes the thread
        self.shutdown()
        self.server_close()


class Upstream:
    def __init__(self, port):
        self.socket, self.used = socket.create_connection(("127.0.0.1", port)), 0
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.stream = self.socket.makefile("rb")

    def ask(self, request):
        line = f"{request.command} {request.path} HTTP/1.1"
        self.socket.sendall(head_of(line, request.headers, len(request.body)) + request.body)
        status = "100"
        while status == "100":
            (_, status, *_), headers = read_head(self.stream)
        body = b"" if request.command == "HEAD" else read_body(self.stream, headers)
        self.used = time.monotonic()
        return int(status), dict(headers.items()), body

    def close(self):
        self.stream.close()
        self.socket.close()


class Proxy(Mock):
    """Replace `answer` to disturb requests."""

    def __init__(self, port, tls=None):
        self.port, self.kinds, self.idle = port, [], queue.SimpleQueue()
        super().__init__(self.forward, tls)

    def __exit__(self, *_):
        super().__exit__()
        while not self.idle.empty():
            self.idle.get().close()

    def connection(self):
        """The server ends idle connections, so only one that was just used is used again."""
        with suppress(queue.Empty):
            while True:
                if time.monotonic() - (server := self.idle.get_nowait()).used < 2:
                    return server
                server.close()
        return Upstream(self.port)

    def forward(self, request):
        self.kinds.append(request.kind)
        server = self.connection()
        status, headers, body = server.ask(request)
        if (status < 300 or status == 404 and not request.body) and "Connection" not in headers:
            self.idle.put(server)
        else:
            server.close()  # after a refusal MinIO does so, too, without saying it
        return status, headers, body

    def forward_as_root(self, request):
        """For a request that was changed, or has keys that MinIO does not know."""
        again = AWSRequest(
            request.command,
            f"http://{request.headers['Host']}{request.path}",
            data=request.body,
            headers={n: v for n, v in request.headers.items() if n != "x-amz-security-token"},
        )
        S3SigV4Auth(Credentials(KEY, SECRET), "s3", "us-east-1").add_auth(again)
        request.headers = again.headers
        return self.forward(request)
