"""Registries and token servers that want a client certificate, and the stores of keytool."""
import os
import ssl
import subprocess
import sys
import tempfile
from pathlib import Path
from unittest import mock

import common
from common import run
from provider import CLIENT, SECRET, Provider
from registry import GOLDEN, Registry

STORES = Path("tests/data/keystores").resolve()
AUTHORITY, SERVER = STORES / "authority.pem", STORES / "server.pem"
MODULE = "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule"
TRUST, KEY = {"truststore.location": AUTHORITY}, {"keystore.location": SERVER}
JAVA = {"truststore.location": STORES / "trust.jks", "truststore.password": "store-secret",
        "keystore.location": STORES / "key-password.jks", "keystore.password": "store-secret",
        "key.password": "key-secret", "keystore.type": "JKS"}


def mutual(highest=ssl.TLSVersion.TLSv1_3):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(SERVER)
    context.load_verify_locations(AUTHORITY)
    context.verify_mode, context.maximum_version = ssl.CERT_REQUIRED, highest
    return context


def read(url, settings, *flags, host="localhost"):
    return run("read", "-d", GOLDEN / "logs", "-s", "value=avro", "-Xdefault.api.timeout.ms=0",
               "-r", url.replace("127.0.0.1", host), *flags,
               *(f"-Xschema.registry.ssl.{name}={value}" for name, value in settings.items()))


def forms(registry, folder):
    (folder / "ca.pem").write_text(AUTHORITY.read_text())
    for settings in (JAVA, {**KEY, "truststore.location": folder},
                     {**TRUST, "keystore.location": STORES / "rc2.p12",
                      "keystore.password": "store-secret"},
                     {"truststore.certificates": AUTHORITY.read_text().replace("\n", " "),
                      "keystore.key": SERVER.read_text(),
                      "keystore.certificate.chain": f"file:{SERVER}"},
                     {"ca.location": AUTHORITY, "key.location": SERVER,
                      "certificate.location": SERVER}):
        read(registry.url, settings).expect(0)
    file = folder / "client.properties"
    file.write_text("".join(f"schema.registry.ssl.{n}={v}\n" for n, v in JAVA.items()))
    read(registry.url, {}, "-F", file).expect(0)
    read(registry.url, {"key.password": "wrong"}, "-F", file).expect(1).expect_word("key.password")


def refusals(registry, _):
    read(registry.url, KEY).expect(1).expect_word("certificate")
    read(registry.url, TRUST).expect(1).expect_word("cannot get a schema")
    read(registry.url, {**JAVA, "keystore.location": "none"}).expect(1).expect_word(
        "schema.registry.ssl.keystore.location: cannot open none")
    read(registry.url, {**JAVA, "ca.pem": "x"}).expect(2).expect_word(
        "schema.registry.ssl.truststore.location and PEM text")
    read(registry.url, {"keystore.locaton": "x"}).expect(2).expect_word("ssl.keystore.location")
    any_host = {"endpoint.identification.algorithm": ""}
    read(registry.url, JAVA, host="127.0.0.1").expect(1).expect_word("host name")
    read(registry.url, {**JAVA, **any_host}, host="127.0.0.1").expect(0)
    read(registry.url, {**KEY, **any_host}).expect(1).expect_word("certificate")


def versions_and_suites(*_):
    context = mutual(ssl.TLSVersion.TLSv1_2)
    context.set_ciphers("ECDHE-ECDSA-AES128-GCM-SHA256")
    with Registry(context=context) as old:
        for name, value, status in (
                ("enabled.protocols", "TLSv1.3", 1), ("protocol", "TLSv1.2", 0),
                ("cipher.suites", "TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", 0),
                ("cipher.suites", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384", 1)):
            read(old.url, {**TRUST, **KEY, name: value}).expect(status)


def several_keys(*_):
    """Python's server does not name its CAs; OpenSSL's does, and then answers with a page."""
    with subprocess.Popen(["openssl", "s_server", "-www", "-accept", "127.0.0.1:0", "-cert", SERVER,
                           "-cert_chain", SERVER, "-CAfile", AUTHORITY, "-Verify", "3",
                           "-verify_return_error"], text=True, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL) as server:
        try:
            address = next(line.split()[1] for line in server.stdout if line.startswith("ACCEPT"))
            read(f"https://{address}", {**TRUST, "keystore.location": STORES / "several.jks",
                                        "keystore.password": "store-secret"}
                 ).expect(1).expect_word("HTTP status 200")
        finally:
            server.terminate()


def token_servers(registry, _):
    """SASL_OAUTHBEARER_INHERIT gets the token as a client of brokers does."""
    def by_jaas(settings, *flags):
        options = " ".join(f'ssl.{name}="{value}"' for name, value in settings.items())
        return read(registry.url, JAVA,
                    "-Xbearer.auth.credentials.source=SASL_OAUTHBEARER_INHERIT",
                    f"-Xsasl.jaas.config={MODULE} required {options};", *client, *flags)

    registry.authorization = "Bearer abc"
    with Provider(SERVER, lambda: "abc", mutual()) as provider:
        client = [f"-Xbearer.auth.{setting}" for setting in (
            f"issuer.endpoint.url={provider.url.replace('127.0.0.1', 'localhost')}",
            f"client.id={CLIENT}", f"client.secret={SECRET}", "scope=kafka read")]
        read(registry.url, JAVA, "-Xbearer.auth.credentials.source=OAUTHBEARER", *client).expect(0)
        by_jaas({**JAVA, "keymanager.algorithm": "SunX509"}).expect(0)
        by_jaas(KEY, f"-Xhttps.ca.location={AUTHORITY}").expect(0)
        by_jaas(KEY, f"-Xhttps.ca.pem={AUTHORITY.read_text()}").expect(0)
        by_jaas(KEY, "-Xhttps.ca.location=probe").expect(1).expect_word("cannot get a token")
        by_jaas(TRUST).expect(1).expect_word("cannot get a token")
        by_jaas({**JAVA, "key.password": "wrong"}).expect(1).expect_word("the token server's ssl.")
    registry.authorization = None


def libcurl_with_gnutls(registry, folder):
    """Debian's git needs this library."""
    library = next(Path("/usr/lib").glob("*/libcurl-gnutls.so.4"), None)
    if library is None:
        print("tests/cli/https.sh: not tested: libcurl with GnuTLS, which is not installed")
        return
    (folder / "libcurl.so.4").symlink_to(library)
    with mock.patch.dict(os.environ, LD_LIBRARY_PATH=str(folder)):
        read(registry.url, {**TRUST, **KEY}).expect(0)
        read(registry.url, JAVA).expect(1).expect_word("can only name PEM files")


def main():
    with Registry(context=mutual()) as registry:
        for test in (forms, refusals, versions_and_suites, several_keys, token_servers,
                     libcurl_with_gnutls):
            with tempfile.TemporaryDirectory() as folder:
                test(registry, Path(folder))
    print(f"tests/cli/https.sh: {common.passed} passed, {common.failed} failed")
    sys.exit(common.failed > 0)


main()
