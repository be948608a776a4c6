"""The static command, in a root that has only it and its settings: TLS and SASL with a real broker.
`make check-static`, as root."""
import os
import shutil
import subprocess
import tempfile

from certificates import PASSWORD
from common import KRC, RUN_SECONDS, Done, check, krc
from kafka import Helper
from secure import TOPIC, Secure


def read_in(root, secure, listener, properties):
    """The files that the properties name have the same paths in the root."""
    _, address, *flags = secure.flags(listener, properties)
    certificates = f"{secure.folder}/certificates"
    shutil.copytree(certificates, root + certificates, dirs_exist_ok=True)
    arguments = ["read", "-q", "-b", address.replace("127.0.0.1", "localhost"), *flags, "-e", "-t",
                 TOPIC, "--digest"]
    done = subprocess.run(["chroot", root, "/krc", *arguments], capture_output=True,
                          env={"PATH": os.environ["PATH"]}, timeout=RUN_SECONDS, check=False)
    return Done(arguments, done.returncode, done.stdout, done.stderr)


def check_static():
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryDirectory() as root, \
            Secure(folder) as secure, Helper(secure.address("PLAINTEXT"), folder) as helper:
        shutil.copy(KRC, f"{root}/krc")
        helper("create", TOPIC, 1)
        helper("send", TOPIC, 0, 0, 3000, 500)
        digest = krc("read", "-q", "-b", secure.address("PLAINTEXT"), "-e", "-t", TOPIC, "--digest")
        for what, listener, properties in secure.ways():
            done = read_in(root, secure, listener, properties)
            if "sasl.oauthbearer.token.command" in properties:
                done.expect(1).expect_word("cannot run")  # the root has no shell
            elif what == "a token from a provider":
                done.expect(1, 2).expect_word("without libcurl")
            else:
                check(f"{what}, digest", None if done.expect(0).out == digest else f"{done.out}")

        secure.certificates.openssl("pkcs12", "-export", "-legacy", "-inkey", "client.key", "-in",
                                    "client.crt", "-out", "rc2.p12", "-passout", f"pass:{PASSWORD}")
        read_in(root, secure, "MUTUAL", secure.trusting(
            ssl_keystore_location=secure.certificates.path("rc2.p12"),
            ssl_keystore_password=PASSWORD)).expect(0)

        system = {"security.protocol": "SSL"}
        read_in(root, secure, "TLS", system).expect(1).expect_word("ssl.truststore.location")
        os.makedirs(f"{root}/etc/pki/tls/certs")  # as on Red Hat
        shutil.copy(secure.certificates.path("authority.crt"),
                    f"{root}/etc/pki/tls/certs/ca-bundle.crt")
        read_in(root, secure, "TLS", system).expect(0)
