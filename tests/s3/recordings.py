"""What a release wrote into a bucket, as its requests. Playing the first few of them leaves what a
kill would have left, open uploads included. To record: recordings.py COMMIT, with KRC set."""

import base64
import gzip
import json
import re
import sys
import tempfile
from pathlib import Path
from types import SimpleNamespace
from unittest import mock

from kafka import Broker, Helper
from logs import krc
from servers import BUCKET, Minio, Proxy
from topics import Registry, Topic, payments

RELEASES = Path("tests/data/releases")
ROOT = f"/{BUCKET}/recorded/"
SOURCE = "-d tests/data/fixtures/kafka-4.3.1 -t txns:0".split()
FORMATS = ("jsonl", "raw", "segment", "parquet")
KEPT_HEADERS = ("x-amz-meta-", "x-amz-checksum", "content-", "if-none-match")


def upload_id(body):
    found = re.search(b"<UploadId>(.*?)<", body)
    return found and found[1].decode()


def play(proxy, requests, prefix):
    """From now on, the proxy shows the server's uploads under their recorded ids."""
    ids = {}

    def translate(request):
        for old, new in ids.items():
            request.path = request.path.replace(old, new)
        status, headers, body = proxy.forward_as_root(request)
        for old, new in ids.items():
            body = body.replace(new.encode(), old.encode())
        return status, headers, body

    for recorded in requests:
        status, _, body = translate(
            SimpleNamespace(
                kind=recorded["kind"],
                command=recorded["method"],
                path=f"/{BUCKET}/{prefix.key}{recorded['path']}",
                headers=recorded["headers"] | {"Host": f"127.0.0.1:{proxy.port}"},
                body=base64.b64decode(recorded["body"]),
            )
        )
        assert status < 300, body
        if recorded["upload"]:
            ids[recorded["upload"]] = upload_id(body)
    proxy.answer = lambda r: translate(r) if "upload" in r.path else proxy.forward(r)


def record(*runs, verb="replay"):
    requests = []

    def keep(request):
        status, headers, body = proxy.forward(request)
        if status < 300 and request.command not in ("GET", "HEAD"):
            kept = {n: v for n, v in request.headers.items() if n.lower().startswith(KEPT_HEADERS)}
            requests.append(
                {
                    "kind": request.kind,
                    "method": request.command,
                    "path": request.path.removeprefix(ROOT),
                    "headers": kept,
                    "body": base64.b64encode(request.body).decode(),
                    "upload": upload_id(body),
                }
            )
        return status, headers, body

    with (
        tempfile.TemporaryDirectory() as folder,
        Minio(folder) as minio,
        Proxy(minio.port) as proxy,
        mock.patch.dict("os.environ", AWS_ENDPOINT_URL=proxy.url),
    ):
        proxy.answer = keep
        for flags in runs:
            command = ["prune"] if "--before" in flags else [verb, "--to"]
            done = krc(*command, f"s3:/{ROOT}", "-X", "s3.connections=1", *flags, status=None)
            is_incomplete = b"contains the delimiter" in done.stderr or b"no field" in done.stderr
            assert done.returncode == 3 * is_incomplete, done.stderr
    return requests


def record_backup():
    with (
        tempfile.TemporaryDirectory() as folder,
        Broker(folder) as broker,
        Helper(broker.bootstrap, folder) as helper,
    ):
        helper("create", "saved", 2, "segment.ms=123456")
        helper("send", "saved", 0, 0, 50, 10)
        helper("commit", "readers", "saved", 0, 23)
        flags = ["-b", broker.bootstrap, "-t", "saved"]
        return {
            "backup": record([*flags, "--format=segment", "--with-groups"]),
            "compressed": record(flags, verb="backup"),
        }


def record_schemas():
    with tempfile.TemporaryDirectory() as folder, Registry() as registry:
        topic = payments(Topic(Path(folder), registry))
        flags = ["-d", topic.logs, "--until", 1]
        return {
            "columns": record([*flags, "--format=parquet", *topic.decode]),
            "schemas": record([*flags, "--format=segment", "--registry", registry.url]),
        }


def main(commit):
    archives = {**record_backup(), **record_schemas()}
    segments = [*SOURCE, "--format=segment"]
    prune = ["--before", "@now", "--not-compacted", "--execute"]
    archives["pruned"] = record([*segments, "--until", 100], prune, [*segments, "--until", 150])
    for name in FORMATS:
        flags = [*SOURCE, "--format", name]
        archives[name] = record([*flags, "--until", 100], flags)
    text = json.dumps(archives, indent=1).encode()
    (RELEASES / f"{commit}-buckets.json.gz").write_bytes(gzip.compress(text, mtime=0))


if __name__ == "__main__":
    main(sys.argv[1])
