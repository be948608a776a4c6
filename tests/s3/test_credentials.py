"""Each place that has AWS credentials. STS, the container and the instance are one mock."""

import json
import time
from datetime import datetime, timedelta, timezone
from urllib.parse import parse_qsl

import pytest
from servers import KEY, SECRET, Mock, error
from test_client import ALL, replay

ROLE = "arn:aws:iam::123456789012:role/archive"
ROLES = "/latest/meta-data/iam/security-credentials/"


class Issuer(Mock):
    """Its keys are named after their place, and only the proxy knows them."""

    def __init__(self, proxy):
        super().__init__(self.serve)
        self.proxy, self.seconds, self.used, self.forms, self.issued = proxy, 3600, [], [], 0
        proxy.answer = self.admit

    def keys(self, place, token="SessionToken"):
        self.issued += 1
        end = datetime.now(timezone(timedelta(hours=-7))) + timedelta(seconds=self.seconds)
        return {
            "Version": 1,
            "AccessKeyId": place,
            "SecretAccessKey": f"hush-{place}",
            token: f"hush+/={place}",
            "Expiration": end.isoformat(),
        }

    def admit(self, request):
        key = request.scope[0]
        self.used.append(key)
        if (
            request.is_signed_with(f"hush-{key}")
            and request.headers["X-Amz-Security-Token"] == f"hush+/={key}"
        ):
            return self.proxy.forward_as_root(request)
        return error(403, "SignatureDoesNotMatch")

    def sts(self, request):
        form = dict(parse_qsl(request.body.decode()))
        self.forms.append(form)
        source = "web" if form["Action"] == "AssumeRoleWithWebIdentity" else request.scope[0]
        if not (
            form["WebIdentityToken"] == "hush.jwt"
            if source == "web"
            else request.is_signed_with(f"hush-{source}")
        ):
            return error(
                400, "InvalidIdentityToken", f"cannot parse {form.get('WebIdentityToken')}"
            )
        return (
            200,
            {},
            "".join(f"<{n}>{v}</{n}>" for n, v in self.keys(f"role-of-{source}").items()).encode(),
        )

    def serve(self, request):
        if request.command == "POST":
            return self.sts(request)
        if request.path == "/container" and request.headers["Authorization"] == "hush.jwt":
            return 200, {}, json.dumps(self.keys("container", "Token")).encode()
        if request.command == "PUT" and request.headers["X-aws-ec2-metadata-token-ttl-seconds"]:
            return 200, {}, b"session"
        if request.headers["X-aws-ec2-metadata-token"] != "session":
            return 401, {}, b""
        return (
            200,
            {},
            {ROLES: "mine\n", ROLES + "mine": json.dumps(self.keys("instance", "Token"))}[
                request.path
            ].encode(),
        )


CONFIG = """\
# all profiles
[profile process]
s3 =
  credential_process = false
credential_process = cat "{home}/keys.json"
[profile role]  ; of a team
role_arn = {role}
source_profile = static
external_id = a&b
[profile "chain"]
role_arn={role}
source_profile=role
[profile web]
role_arn = {role}
web_identity_token_file = {home}/jwt
[profile on-instance]
role_arn = {role}
credential_source = Ec2InstanceMetadata
[profile circle]
role_arn = {role}
source_profile = circle
[profile sso]
sso_account_id = 1
[profile broken]
credential_process = echo hush
[profile failing]
credential_process = exit 7
"""
STATIC = "[static]\r\naws_access_key_id = static\r\naws_secret_access_key=hush-static\r\n"
STATIC += "aws_session_token: hush+/=static\r\n"
WEB = {"AWS_WEB_IDENTITY_TOKEN_FILE": "{home}/jwt", "AWS_ROLE_ARN": ROLE}
CONTAINER = {
    "AWS_CONTAINER_CREDENTIALS_FULL_URI": "{url}/container",
    "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "{home}/jwt",
}
INSTANCE = {"AWS_EC2_METADATA_SERVICE_ENDPOINT": "{url}/", "AWS_EC2_METADATA_DISABLED": "false"}


@pytest.fixture
def issuer(proxy, tmp_path, monkeypatch):
    with Issuer(proxy) as server:
        (tmp_path / ".aws").mkdir()
        for name, text in {
            ".aws/config": CONFIG.format(home=tmp_path, role=ROLE),
            ".aws/credentials": "\ufeff" + STATIC,
            "jwt": "hush.jwt\n",
            "other": "hush.other",
            "keys.json": json.dumps(server.keys("process")),
        }.items():
            (tmp_path / name).write_text(text)
        server.use = lambda variables: [
            monkeypatch.setenv(name, value.format(home=tmp_path, url=server.url))
            for name, value in variables.items()
        ]
        server.use(
            {
                "HOME": "{home}",
                "AWS_ENDPOINT_URL_STS": "{url}",
                "AWS_CONFIG_FILE": "",
                "AWS_SHARED_CREDENTIALS_FILE": "",
                "AWS_ACCESS_KEY_ID": "",
                "AWS_SECRET_ACCESS_KEY": "",
            }
        )
        yield server


@pytest.mark.parametrize(
    ("key", "variables"),
    [
        (
            "env",
            {
                "AWS_ACCESS_KEY_ID": "env",
                "AWS_SECRET_ACCESS_KEY": "hush-env\n",
                "AWS_SESSION_TOKEN": "hush+/=env",
                **WEB,
            },
        ),
        ("role-of-web", {**WEB, **CONTAINER}),
        ("static", {"AWS_PROFILE": "static", **CONTAINER}),
        ("process", {"AWS_PROFILE": "process"}),
        ("role-of-role-of-static", {"AWS_PROFILE": "chain"}),
        ("role-of-web", {"AWS_PROFILE": "web"}),
        ("role-of-instance", {"AWS_PROFILE": "on-instance", **INSTANCE}),
        ("container", {**CONTAINER, **INSTANCE}),
        ("instance", INSTANCE),
    ],
)
def test_places(issuer, prefix, log, key, variables):
    issuer.use(variables)
    assert "hush" not in replay(log, prefix, "--log-level", "debug")
    assert set(issuer.used) == {key} and prefix.offsets() == ALL
    assert [form["RoleArn"] for form in issuer.forms] == [ROLE] * key.count("role")


@pytest.mark.parametrize(
    ("words", "status", "variables"),
    [
        ("no AWS credentials: set", 1, {}),
        ("both an access key id and a secret", 1, {"AWS_SECRET_ACCESS_KEY": "hush"}),
        ('profile "absent" does not exist', 2, {"AWS_PROFILE": "absent"}),
        ("in a circle", 1, {"AWS_PROFILE": "circle"}),
        ("export-credentials", 1, {"AWS_PROFILE": "sso", **INSTANCE}),
        ("credential_process: not JSON", 1, {"AWS_PROFILE": "broken"}),
        ("credential_process failed with exit status 7", 1, {"AWS_PROFILE": "failing", **INSTANCE}),
        (
            "STS: status 400: InvalidIdentityToken",
            1,
            {**WEB, "AWS_WEB_IDENTITY_TOKEN_FILE": "{home}/other"},
        ),
        (
            "endpoint: status 401",
            1,
            {**CONTAINER, "AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE": "{home}/other"},
        ),
    ],
)
def test_failures(issuer, prefix, log, words, status, variables):
    issuer.use(variables)
    said = replay(log, prefix, status=status)
    assert words in said and "hush" not in said and not issuer.used


@pytest.mark.parametrize("code", ["InvalidIdentityToken", "IDPCommunicationError"])
def test_a_passing_refusal_of_a_web_identity(issuer, prefix, log, code):
    issuer.use(WEB)
    refusals = [error(400, code)] * 2
    issuer.answer = lambda r: refusals.pop() if refusals else issuer.serve(r)
    replay(log, prefix)
    assert not refusals and set(issuer.used) == {issuer.used[0]}


def test_renewal_before_expiry(issuer, proxy, prefix, log):
    issuer.use(CONTAINER)
    issuer.seconds, issuer.issued = 4, 0

    def slowly(request):
        issuer.seconds = 3600
        time.sleep(2.1 * (not issuer.used))
        return issuer.admit(request)

    proxy.answer = slowly
    replay(log, prefix)
    assert issuer.issued == 2


def test_an_expired_token_is_replaced_despite_an_outage(issuer, proxy, prefix, log):
    issuer.use(CONTAINER)
    issuer.issued, outage = 0, iter([False, True, True, False])
    issuer.answer = lambda r: error(503, "Down") if next(outage) else issuer.serve(r)
    proxy.answer = lambda r: (
        error(400, "ExpiredToken") if r.kind == "part" and issuer.issued < 2 else issuer.admit(r)
    )
    replay(log, prefix)
    assert issuer.issued == 2 and prefix.offsets() == ALL


def test_a_role_of_minios_own_sts(issuer, proxy, prefix, log, tmp_path):
    (tmp_path / ".aws/credentials").write_text(
        f"[static]\naws_access_key_id={KEY}\naws_secret_access_key={SECRET}"
    )
    issuer.use({"AWS_PROFILE": "role", "AWS_ENDPOINT_URL_STS": proxy.url})
    proxy.answer = lambda r: error(403, "Root") if r.scope[::3] == [KEY, "s3"] else proxy.forward(r)
    replay(log, prefix)
    assert prefix.offsets() == ALL
