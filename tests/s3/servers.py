"""S3 servers, a proxy, and a base for mocks. Importing this removes the user's AWS settings
and proxies from the environment, so that no request can leave this machine."""

import http.client
import os
import re
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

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
    def __init__(self, folder):
        (port,) = free_ports(1)
        super().__init__(
            folder,
            port,
            [
                "env",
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


class Request(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def serve(self):
        length = int(self.headers.get("Content-Length", 0))
        self.body = self.rfile.read(length)
        response = self.server.answer(self) if len(self.body) == length else None
        if response is None:
            self.close_connection = True
            return
        status, headers, body = response
        self.send_response_only(status)
        size = headers.get("Content-Length", 0) if self.command == "HEAD" else len(body)
        for name, value in {**headers, "Content-Length": size}.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(body * (self.command != "HEAD"))

    do_GET = do_PUT = do_POST = do_HEAD = do_DELETE = serve

    def handle(self):
        with suppress(OSError):  # the client was killed
            super().handle()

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
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


class Proxy(Mock):
    """Replace `answer` to disturb requests."""

    def __init__(self, port, tls=None):
        self.port, self.kinds = port, []
        super().__init__(self.forward, tls)

    def forward(self, request):
        self.kinds.append(request.kind)
        server = http.client.HTTPConnection("127.0.0.1", self.port)
        try:
            server.request(
                request.command, request.path, request.body or None, dict(request.headers)
            )
            response = server.getresponse()
            headers = {n: v for n, v in response.headers.items() if n != "Transfer-Encoding"}
            return response.status, headers, response.read()
        finally:
            server.close()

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
