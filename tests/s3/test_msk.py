"""MSK IAM. A mock answers SASL before real brokers; botocore and AWS's signer are the judges."""

import base64
import json
import socket
import socketserver
import struct
import threading
from contextlib import suppress
from datetime import datetime
from unittest.mock import patch
from urllib.parse import parse_qsl, urlsplit

import pytest
from aws_msk_iam_sasl_signer import MSKAuthTokenProvider
from botocore.auth import SigV4QueryAuth
from botocore.awsrequest import AWSRequest
from botocore.credentials import CredentialProvider, Credentials
from logs import krc
from test_credentials import CONTAINER, ROLE, WEB, issuer  # noqa: F401
from traces import leaks, trace_of

pytestmark = pytest.mark.three_brokers
HANDSHAKE, AUTHENTICATE, REGION = 17, 36, "eu-west-1"
PACKAGE = "software.amazon.msk.auth.iam"
KAFKAS = "org.apache.kafka.common.security.oauthbearer"
PROPERTIES = {
    "AWS_MSK_IAM": f"""sasl.jaas.config = {PACKAGE}.IAMLoginModule required %s;
sasl.client.callback.handler.class = {PACKAGE}.IAMClientCallbackHandler""",
    "OAUTHBEARER": f"""sasl.jaas.config={KAFKAS}.OAuthBearerLoginModule required %s;
sasl.login.callback.handler.class={PACKAGE}.IAMOAuthBearerLoginCallbackHandler
sasl.client.callback.handler.class={PACKAGE}.IAMOAuthBearerLoginCallbackHandler""",
}


def frame(stream):
    return stream.read(struct.unpack(">i", stream.read(4))[0])


class Front(socketserver.StreamRequestHandler):
    def sasl(self, api, body):
        """Versions 1 and 2 of the two requests."""
        if api == HANDSHAKE:
            self.mechanism = body[2:].decode()
            return struct.pack(">hi", 0, 1) + body
        self.server.logins.append((self.mechanism, body[3:-1]))
        answer = b'{"version":"2020_10_22","request-id":"1"}' * (self.mechanism == "AWS_MSK_IAM")
        return b"\0\0\0\0" + bytes([len(answer) + 1]) + answer + bytes(9)

    def handle(self):
        with (
            suppress(OSError, struct.error),
            socket.create_connection(("127.0.0.1", self.server.broker)) as broker,
        ):
            responses = broker.makefile("rb")
            while request := frame(self.rfile):
                api, _, _, client = struct.unpack_from(">hhih", request)
                if api in (HANDSHAKE, AUTHENTICATE):
                    response = request[4:8] + self.sasl(api, request[10 + client :])
                else:
                    broker.sendall(struct.pack(">i", len(request)) + request)
                    response = frame(responses)
                self.wfile.write(struct.pack(">i", len(response)) + response)


@pytest.fixture(scope="module")
def logins(cluster):
    seen = []
    for port, broker in cluster.proxies.values():
        server = socketserver.ThreadingTCPServer(("127.0.0.1", port), Front)
        server.daemon_threads, server.broker, server.logins = True, broker, seen
        threading.Thread(target=server.serve_forever, daemon=True).start()
    cluster.helper("create", "msk", 1)
    cluster.helper("send", "msk", 0, 0, 3, 1)
    return seen


def at(date):
    return patch(
        "botocore.auth.get_current_datetime",
        lambda: datetime.strptime(date + "+0000", "%Y%m%dT%H%M%SZ%z"),
    )


def fields(url):
    parts = urlsplit(url)
    return {
        **{name.lower(): value for name, value in parse_qsl(parts.query)},
        "host": parts.netloc,
        "user-agent": "krc",
    }


def token_fields(token):
    assert not set(token) & set("+/=")
    return fields(base64.urlsafe_b64decode(token + "==").decode())


def check_payload(message, keys):
    payload = json.loads(message)
    request = AWSRequest("GET", "https://127.0.0.1/", params={"Action": "kafka-cluster:Connect"})
    with at(payload["x-amz-date"]):
        SigV4QueryAuth(keys, "kafka-cluster", REGION, expires=900).add_auth(request)
    assert payload == {**fields(request.url), "version": "2020_10_22"}


def check_token(message, keys):
    ours = token_fields(message.decode().split("auth=Bearer ")[1].rstrip("\1"))
    provider = type("Provider", (CredentialProvider,), {"load": lambda _: keys})()
    with at(ours["x-amz-date"]):
        assert ours == token_fields(
            MSKAuthTokenProvider.generate_auth_token_from_credentials_provider(REGION, provider)[0]
        )


@pytest.mark.parametrize(
    ("key", "options"),
    [
        ("container", ""),
        ("static", 'awsProfileName="static"'),
        ("static", f'awsProfileName="static" awsRoleArn="{ROLE}" awsShouldUseFips=true'),
        ("container", 'awsProfileName="default" awsAddDefaultProviders="true"'),
        ("role-of-container", f'awsRoleArn="{ROLE}" awsAddDefaultProviders="false"'),
        (
            "role-of-container",
            f'awsRoleArn="{ROLE}" awsRoleSessionName="me" awsStsRegion="us-west-2" awsMaxRetries=7',
        ),
    ],
)
@pytest.mark.parametrize("mechanism", PROPERTIES)
def test_javas_properties(cluster, logins, issuer, tmp_path, mechanism, key, options):  # noqa: F811
    file = tmp_path / "client.properties"
    file.write_text(
        f"security.protocol=SASL_PLAINTEXT\nsasl.mechanism={mechanism}\n"
        + PROPERTIES[mechanism] % options
    )
    read = ["read", "-F", file, "-b", cluster.proxied, "-t", "msk", "-e", "--log-level", "debug"]
    issuer.use(CONTAINER)
    assert b"set AWS_REGION" in krc(*read, status=1).stderr
    issuer.use({"AWS_REGION": REGION})
    logins.clear()
    run = krc(*read, "--trace", "all")
    assert f"authenticated with {mechanism}" in trace_of(run.stderr)
    assert not leaks(run.stderr, f"hush-{key}", f"hush+/={key}")
    assert (
        len(run.stdout.splitlines()) == 3
        and b"hush" not in run.stderr
        and b"handler" not in run.stderr
    )
    assert {name for name, _ in logins} == {mechanism}
    for _, message in logins:
        (check_payload if mechanism == "AWS_MSK_IAM" else check_token)(
            message, Credentials(key, f"hush-{key}", f"hush+/={key}")
        )


def test_javas_order_of_places(cluster, logins, issuer):  # noqa: F811
    read = ["read", "-b", cluster.proxied, "-t", "msk", "-e", "-Xsasl.mechanism=AWS_MSK_IAM"]
    read += ["-Xsecurity.protocol=SASL_PLAINTEXT"]
    module = "-Xsasl.jaas.config=software.amazon.msk.auth.iam.IAMLoginModule required"
    issuer.use({**WEB, "AWS_PROFILE": "role", "AWS_REGION": REGION})
    krc(*read, f'{module} awsRoleArn="{ROLE}" awsStsRegion="aws-global";')
    assert json.loads(logins[-1][1])["x-amz-credential"].startswith("role-of-role-of-web/")
    assert issuer.forms[-1]["RoleSessionName"] == "aws-msk-iam-auth"
    said = krc(*read, f"{module} awsAddDefaultProviders=false;", status=1).stderr
    assert b"no AWS credentials: with awsAddDefaultProviders=false" in said
