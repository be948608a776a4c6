"""No message shows a secret that a slip has put in the wrong place."""

import os
import random
import re
import string
import subprocess

import krc
import krc.sql
import krc.testing
import pytest
from logs import BUILD

KRC = (BUILD / "krc").resolve()
LOGS = os.path.abspath("tests/data/fixtures/kafka-4.3.1")
HEAD, TAIL = ("".join(random.Random(seed).choices(string.ascii_letters, k=9)) for seed in (1, 2))
PASSWORDS = [f"{HEAD}{middle}{TAIL}" for middle in ("", *'/@, :"%#=')]
# Even if a URL is misread, and its user is taken for the host, the address is a closed local port.
LOGIN = "localhost:{}@127.0.0.1:1"
ENVIRONMENT = {
    "AWS_EC2_METADATA_DISABLED": "true",
    "AWS_ENDPOINT_URL": "http://127.0.0.1:1",
    "AWS_ACCESS_KEY_ID": "id",
    "AWS_SECRET_ACCESS_KEY": HEAD,
    "AWS_REGION": "us-east-1",
    "AWS_MAX_ATTEMPTS": "1",
}
SETTINGS = [
    "sasl.password={}",
    'sasl.jaas.config=PlainLoginModule required username="u" password="{}";',
    "basic.auth.user.info=u:{}",
    "sasl.oauthbearer.client.secret={}",
    "ssl.key.password = {}",
]
READ = "read", "-d", LOGS, "-t", "txns", "-c", "1"


def check(text):
    assert HEAD not in text and TAIL not in text


@pytest.fixture
def run(tmp_path):
    def checked(*arguments, **variables):
        done = subprocess.run(
            [KRC, *arguments], cwd=tmp_path, env=ENVIRONMENT | variables, timeout=60, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            errors="replace", check=False,
        )
        check(done.stdout)
        return done

    return checked


def test_joined_lines_are_refused(run, tmp_path):
    names = re.findall(r"^(\S+) = ", run("read", "-X", "list").stdout, re.M)
    assert len(names) > 100
    choose = random.Random(3).choice
    for name in names:
        joined = choose(["", " ", "\\\n", "\\n", ";"]) + choose(SETTINGS).format(choose(PASSWORDS))
        (tmp_path / "joined").write_text(f"{name}=http://127.0.0.1:1{joined}\n")
        run(*READ, "-F", "joined", "--log-format", choose(["text", "json"]))
    for name in "security.protocol", "group.id", "client.id", "sasl.username":
        (tmp_path / "joined").write_text(f"{name}=SSL sasl.password={HEAD}\n")
        done = run(*READ, "-F", "joined")
        assert done.returncode == 2
        assert f"line 1: the value of {name} contains the property sasl.password" in done.stdout


@pytest.mark.parametrize("command", ["", "help", "read", "status", "offsets", "offsets list"])
def test_a_forgotten_flag(run, command):
    for password in PASSWORDS:
        for word in *SETTINGS, f"https://{LOGIN}", "--sasl.password={}":
            assert run(*command.split(), word.format(password)).returncode in (1, 2)


def test_forgotten_quotes(run):
    for words in [
        ("-X", f"sasl.password={HEAD}", TAIL),
        ("-X", "sasl.password=", HEAD),
        ("-X", "sasl.password", HEAD),
        ("sasl.password", "=", HEAD),
        ("sasl.password", HEAD),
        (f"sasl.password:{HEAD}",),
        (LOGIN.format(HEAD),),
        ("-X", *SETTINGS[1].format(HEAD).split()),
    ]:
        assert run(*READ, *words).returncode == 2


@pytest.mark.parametrize("command", [READ, ("replay", *READ[1:5], "--to", "out"), ("verify",),
                                     ("offsets", "list"), ("offsets", "import", "--store", "db")])
def test_a_url_or_a_setting_as_the_value_of_any_flag(run, command):
    flags = re.findall(r"^ +(?:-\w, )?(--[a-z-]+) [A-Z@]", run(*command, "--help").stdout, re.M)
    assert len(flags) > 3
    choose = random.Random(4).choice
    # These take data or a list of types, and the last would look up a host.
    others = {"--format", "--key", "--header", "--grep", "--decode", "--metrics-listen"}
    for flag in sorted(set(flags) - others):
        for form in f"postgresql://{LOGIN}/db", f"s3://{LOGIN}/key", f"no/{choose(SETTINGS)}":
            run(*command, flag, form.format(choose(PASSWORDS)))


@pytest.mark.parametrize("flag", ["--columns", "--partition-by", "--drop"])
def test_a_url_in_a_list_of_paths(run, flag):
    for password in PASSWORDS:
        url = f"s3://{LOGIN.format(password)}/key"
        assert run("replay", *READ[1:5], "--to", "out", flag, url).returncode == 2


@pytest.mark.parametrize("password", PASSWORDS)
def test_a_url_with_a_password(run, password):
    login = LOGIN.format(password)
    for address in login, f"SASL_SSL://{login}", f"http://{login}":
        assert "must not contain credentials" in run("topics", "-b", address).stdout
        run(*READ, "-X", f"log.dirs=postgresql://{login}")
        run(*READ, "-X", f"schema.registry.url={address}", "--decode", "avro")
        run("files", "s3://bucket/key", "-X", "retries=0", AWS_ENDPOINT_URL=address)


@pytest.mark.parametrize("password", [*PASSWORDS, f"1/{TAIL}"])
@pytest.mark.parametrize("scheme", ["", "http://", "htp://"])
def test_a_failed_request_for_a_schema(tmp_path, monkeypatch, caplog, scheme, password):
    url, closed = scheme + LOGIN.format(password), "http://127.0.0.1:1"
    monkeypatch.setenv("no_proxy", "")
    monkeypatch.setenv("http_proxy", closed)
    krc.testing.write_log(tmp_path, "t", [b"\0\0\0\0\1\0"])
    common = {"log.dirs": tmp_path, "schema.registry.url": closed, "default.api.timeout.ms": 1}
    client = {"bearer.auth.credentials.source": "OAUTHBEARER", "bearer.auth.client.id": "a",
              "bearer.auth.client.secret": password}
    for properties in [
        {"schema.registry.url": url},
        {"schema.registry.proxy.host": url},
        {"bearer.auth.issuer.endpoint.url": url} | client,
        {"bearer.auth.issuer.endpoint.url": f"{closed}/?client_secret={HEAD}"} | client,
    ]:
        with pytest.raises(krc.Error) as raised:
            with krc.Consumer(common | properties) as consumer:
                consumer.assign("t", 0)
                for batch in consumer:
                    batch.decoded_values("avro")
        check(str(raised.value) + caplog.text)


def test_exceptions_and_resolved_properties():
    url = f"postgresql://{LOGIN.format(HEAD)}/db"
    for slip in [
        lambda: krc.Consumer({"bootstrap.servers": url}),
        lambda: krc.Consumer({"security.protocol": f"SSL sasl.password={HEAD}"}),
        lambda: krc.Consumer({f"sasl.password={HEAD}": ""}),
        lambda: krc.Consumer({}, config_file=f"client.id=a\nsasl.password={HEAD}"),
        lambda: krc.Consumer({}, config_file=f"-----BEGIN PRIVATE KEY-----\n{HEAD}"),
        lambda: krc.Consumer({"log.dirs": LOGS, "offset.store.file": url}),
        lambda: krc.Consumer({"log.dirs": LOGS}).assign([{"sasl.password": HEAD}]),
        lambda: krc.sql.schema(url),
    ]:
        with pytest.raises((krc.Error, TypeError)) as raised:
            slip()
        check(str(raised.value))
    urls = {
        "sasl.oauthbearer.token.endpoint.url": f"https://{LOGIN.format(HEAD)}",
        "bearer.auth.issuer.endpoint.url": f"https://localhost/?client_secret={HEAD}",
        "schema.registry.proxy.host": LOGIN.format(HEAD),
    }
    assert krc.resolve_properties(urls, urls) == dict.fromkeys(urls, "[hidden]")
