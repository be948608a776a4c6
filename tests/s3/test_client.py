"""Formats, addresses, retries and errors."""

import json
import random
import signal
import ssl
import subprocess
import sys
import time
from calendar import timegm
from collections import Counter
from email.utils import formatdate

import boto3
import pyarrow.parquet
import pytest
from conftest import Prefix
from logs import FIXTURES, KRC, Record, contents, krc, write_log
from processes import start
from servers import NOBODY, SECRET, Proxy, error

ALL = list(range(200))
REAL = FIXTURES / "kafka-4.3.1"


def replay(log, to, *flags, status=0):
    return krc(
        "replay", "-d", log, "--to", to, "-X", "retry.backoff.ms=5", *flags, status=status
    ).stderr.decode()


def without_examples(said):
    """A warning that is given once names what the first thread has met."""
    lines = said.splitlines()
    return sorted(line[-40:] if line.startswith("krc: ") else line for line in lines)


@pytest.mark.parametrize(
    "flags",
    [
        "--format parquet --jobs 3",
        "--format parquet --partition-by hour --decode value=json",
        "--partition-by day --compress zstd",
        "--format raw -D <end> --partition-by hour --compress gzip --grep 1",
    ],
)
def test_objects_equal_local_files(minio, proxy, tmp_path, flags):
    prefix = Prefix(minio, "a b+c&d=é%20<'")
    proxy.answer = lambda r: (
        proxy.forward(r) if r.is_signed_with(SECRET) else error(403, "BotocoreDisagrees")
    )
    flags = [*flags.split(), "-t", "txns", "-t", "^codec.*"]
    status = 3 if "--decode" in flags else 0  # most values are not JSON
    local, remote = (replay(REAL, to, *flags, status=status) for to in (tmp_path, prefix))
    assert without_examples(remote) == without_examples(local)
    assert replay(REAL, prefix, *flags).count("\n") == replay(REAL, tmp_path, *flags).count("\n")
    assert prefix.contents() == contents(tmp_path) != {}
    listed = krc("files", tmp_path, "-J").stdout.decode().replace(str(tmp_path), prefix.url)
    assert prefix.files() == [json.loads(line) for line in listed.splitlines()]


@pytest.mark.parametrize("until", [[], ["--until", 7]])
def test_segments_read_like_local_ones(prefix, tmp_path, until):
    for to in (prefix, tmp_path / "local"):
        for topic in ("txns", "^codec.*"):
            replay(REAL, to, "--format", "segment", "-t", topic, *until * (topic == "txns"))
    # Without _krc/, nothing shows that the last offsets of txns were aborted.
    copy = krc("read", "-d", prefix.download(tmp_path / "copy"), "-J", status=0 if until else 3)
    assert copy.stdout == krc("read", "-d", tmp_path / "local", "-J").stdout != b""


@pytest.mark.parametrize("connections", [1, 32])
def test_parts_from_the_scratch_file_survive_damage(prefix, proxy, tmp_path, connections):
    values = [random.randbytes(100_003) for _ in range(120)]
    seen = set()

    def damage_once(request):
        if request.kind == "part" and request.path not in seen:
            seen.add(request.path)
            request.body = bytes([request.body[0] ^ 1]) + request.body[1:]
        return proxy.forward(request)

    proxy.answer = damage_once
    replay(
        write_log(tmp_path, list(map(Record, values)), per_batch=5),
        prefix,
        "--format",
        "raw",
        "--jobs",
        2,
        "-X",
        "spool.memory.bytes=500000",
        "-X",
        f"s3.connections={connections}",
        status=3,  # random values contain the delimiter
    )
    assert list(prefix.contents().values()) == [b"\n".join(values) + b"\n"]
    assert proxy.kinds.count("part") == 6


def test_python(prefix, log, tmp_path):
    code = f"import krc; krc.replay({{'log.dirs': '{log}'}}, 't', to='{prefix}', format='parquet')"
    subprocess.run([sys.executable, "-c", code], check=True)
    assert (
        pyarrow.parquet.read_table(prefix.download(tmp_path / "copy"))["offset"].to_pylist() == ALL
    )


def test_virtual_host_encryption_and_class(prefix, proxy, log, monkeypatch):
    monkeypatch.setenv("AWS_ENDPOINT_URL_S3", f"http://localhost:{proxy.server_port}/")
    monkeypatch.setenv("http_proxy", proxy.url)  # so no name is resolved
    hosts = set()

    def note_host(request):
        hosts.add(request.headers["Host"].split(":")[0])
        request.path = "/" + request.path.split("/", 3)[3]
        return proxy.forward(request)

    proxy.answer = note_host
    replay(
        log,
        prefix,
        "-X",
        "s3.addressing.style=virtual",
        "-X",
        "s3.sse.kms.key.id=tests",
        "-X",
        "s3.storage.class=REDUCED_REDUNDANCY",
    )
    assert hosts == {"lake.localhost"} and prefix.offsets() == ALL
    heads = [prefix.call("head_object", prefix.names(own)[0]) for own in (False, True)]
    assert [(h["ServerSideEncryption"], h.get("StorageClass")) for h in heads] == [
        ("aws:kms", "REDUCED_REDUNDANCY"),
        ("aws:kms", None),
    ]


def test_tls(minio, prefix, log, tmp_path, monkeypatch):
    pem, key = tmp_path / "server.pem", tmp_path / "key.pem"
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ed25519",
            "-nodes",
            "-subj",
            "/CN=s3",
            "-addext",
            "subjectAltName=IP:127.0.0.1",
            "-out",
            pem,
            "-keyout",
            key,
        ],
        check=True,
        capture_output=True,
    )
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(pem, key)
    with Proxy(minio.port, tls) as server:
        monkeypatch.setenv("AWS_ENDPOINT_URL", server.url)
        assert "AWS_CA_BUNDLE" in replay(log, prefix, status=1)
        monkeypatch.setenv("AWS_CA_BUNDLE", str(pem))
        replay(log, prefix, "-X", "s3.sse=AES256")
    assert prefix.offsets() == ALL


@pytest.mark.parametrize("has_effect", [False, True])
@pytest.mark.parametrize(
    "response",
    [
        None,
        error(500, "InternalError"),
        error(503, "SlowDown"),
        error(409, "ConditionalRequestConflict"),
        error(400, "RequestTimeout"),
        error(400, "ExpiredToken"),
        error(200, "InternalError"),
    ],
)
def test_every_request_fails_once(prefix, proxy, log, response, has_effect):
    attempts = Counter()

    def fail_once(request):
        attempts[request.command, request.path] += 1
        is_content = response and response[0] == 200 and request.kind in ("get", "head")
        if attempts[request.command, request.path] > (1 if response else 2) or is_content:
            return proxy.forward(request)
        if has_effect:
            proxy.forward(request)
        return response

    proxy.answer = fail_once
    replay(log, prefix, "--until", 100)
    replay(log, prefix)
    assert prefix.offsets() == ALL


def test_clock_and_region_are_corrected(prefix, proxy, log):
    def elsewhere(request):
        now = time.time() + 7200
        if abs(timegm(time.strptime(request.headers["X-Amz-Date"], "%Y%m%dT%H%M%SZ")) - now) > 900:
            return error(403, "RequestTimeTooSkewed", Date=formatdate(now, usegmt=True))
        if request.scope[2] != "eu-north-1":
            return error(301, "PermanentRedirect", **{"x-amz-bucket-region": "eu-north-1"})
        return proxy.forward_as_root(request)

    proxy.answer = elsewhere
    replay(log, prefix)
    assert prefix.offsets() == ALL


def test_listings_are_paged(prefix, proxy, log):
    replay(log, prefix, "--rotate", 1, "--partition-by", "hour")
    whole = prefix.files()

    def small_pages(request):
        if request.kind == "list" and "max-keys" not in request.path:
            request.path += "&max-keys=2"
        request.path = request.path.replace("max-keys=1000", "max-keys=2")
        return proxy.forward_as_root(request)

    proxy.answer = small_pages
    assert prefix.files() == whole and len(whole) == 8


@pytest.mark.parametrize(
    ("variables", "to", "status", "words"),
    [
        (
            {},
            "s3://absent/x",
            1,
            ["NoSuchBucket: The specified bucket does not exist; create the bucket"],
        ),
        (
            {"AWS_ACCESS_KEY_ID": "other"},
            None,
            1,
            ["InvalidAccessKeyId", "check AWS_ACCESS_KEY_ID"],
        ),
        (
            {"AWS_SECRET_ACCESS_KEY": "other"},
            None,
            1,
            ["SignatureDoesNotMatch", "check AWS_SECRET_ACCESS_KEY"],
        ),
        ({"AWS_ENDPOINT_URL": NOBODY}, None, 1, ["waiting for the bucket", "nothing is lost"]),
        ({"AWS_ENDPOINT_URL": NOBODY[7:]}, None, 2, ["invalid AWS endpoint"]),
        ({"AWS_REGION": "eu west"}, None, 2, ["invalid AWS region"]),
        ({}, "s3://", 2, ["s3://BUCKET/PREFIX"]),
        ({}, "s3://lake/a/../b", 2, ["invalid prefix"]),
    ],
)
def test_errors_say_what_to_do(prefix, log, monkeypatch, variables, to, status, words):
    for name, value in variables.items():
        monkeypatch.setenv(name, value)
    said = replay(log, to or prefix, "-X", "default.api.timeout.ms=2000", status=status)
    assert all(word in said for word in words) and SECRET not in said, said


@pytest.mark.parametrize("lacking", [None, "s3:PutObject", "s3:GetObject", "s3:ListBucket"])
@pytest.mark.parametrize("is_restart", [False, True])
def test_rights(minio, prefix, log, monkeypatch, lacking, is_restart):
    if is_restart:
        replay(log, prefix, "--until", 100)
    policy = {
        "Version": "2012-10-17",
        "Statement": [
            {
                "Effect": "Allow",
                "Resource": ["arn:aws:s3:::lake", f"arn:aws:s3:::lake/{prefix.key}*"],
                "Action": sorted({"s3:PutObject", "s3:GetObject", "s3:ListBucket"} - {lacking}),
            }
        ],
    }
    keys = boto3.client("sts", endpoint_url=minio.url, region_name="us-east-1").assume_role(
        RoleArn="arn:aws:iam::1:role/any", RoleSessionName="tests", Policy=json.dumps(policy)
    )["Credentials"]
    monkeypatch.setenv("AWS_ACCESS_KEY_ID", keys["AccessKeyId"])
    monkeypatch.setenv("AWS_SECRET_ACCESS_KEY", keys["SecretAccessKey"])
    monkeypatch.setenv("AWS_SESSION_TOKEN", keys["SessionToken"])
    if lacking:
        assert f"AccessDenied: Access Denied; allow {lacking}" in replay(log, prefix, status=1)
        assert prefix.offsets() == ALL[: 100 * is_restart]
    else:
        assert "spelling of the bucket" in replay(log, "s3://laek/x", status=1)
        replay(log, prefix)
        assert prefix.offsets() == ALL


@pytest.mark.parametrize("is_stopped", [False, True])
def test_an_outage_is_a_reported_wait(prefix, proxy, log, is_stopped):
    proxy.answer = lambda r: None if r.kind == "part" else proxy.forward(r)
    run = start(KRC, "replay", "-d", log, "--to", prefix.url, stderr=subprocess.PIPE, text=True)
    assert any("waiting for the bucket" in line for line in run.stderr)
    if is_stopped:
        run.send_signal(signal.SIGTERM)
        assert run.wait(60) != 0 and prefix.offsets() == []
    proxy.answer = proxy.forward
    assert replay(log, prefix) if is_stopped else run.wait(60) == 0
    assert prefix.offsets() == ALL
