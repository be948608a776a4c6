"""GSSAPI with MIT's KDC and a real broker, both on loopback."""
import os
import subprocess
import tempfile
import time

from common import Running, attempt, check, differ, run
from kafka import Helper, Node, Server, free_ports
from processes import wait_until
from traces import check_secrets

REALM = "KRC.TEST"
MODULE = "com.sun.security.auth.module.Krb5LoginModule required"
CLIENT = """\
[libdefaults]
default_realm = {realm}
dns_lookup_kdc = false
dns_lookup_realm = false
dns_canonicalize_hostname = false
rdns = false
qualify_shortname = ""
udp_preference_limit = 1
[realms]
{realm} = {{
    kdc = 127.0.0.1:{port}
}}
"""
KDC = """\
[realms]
{realm} = {{
    kdc_listen = 127.0.0.1:{port}
    kdc_tcp_listen = 127.0.0.1:{port}
    database_name = {folder}/principals
    key_stash_file = {folder}/stash
    max_renewable_life = 1h
}}
"""


def tool(*command):
    subprocess.run(command, check=True, capture_output=True)


class Realm:
    def __init__(self, folder):
        self.folder = folder
        port, *ports = free_ports(4)
        self.ports = dict(zip(("PLAINTEXT", "CONTROLLER", "SASL"), ports, strict=True))
        self.environment = dict(os.environ)
        os.environ.update(
            KRB5_CONFIG=self.write("krb5.conf", CLIENT.format(realm=REALM, port=port)),
            KRB5_KDC_PROFILE=self.write("kdc.conf", KDC.format(realm=REALM, port=port,
                                                               folder=folder)),
            KRB5CCNAME=f"FILE:{folder}/default", PATH=os.environ["PATH"] + ":/usr/sbin")
        self.kdc = Server(folder, port, ["krb5kdc", "-n"])
        self.node = Node(f"{folder}/broker", 1, "broker,controller",
                         f"1@127.0.0.1:{self.ports['CONTROLLER']}", self.ports, 1, more=f"""\
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL:SASL_PLAINTEXT
sasl.kerberos.service.name=kafka
connections.max.reauth.ms=3000
listener.name.sasl.gssapi.sasl.jaas.config={MODULE} useKeyTab=true storeKey=true \
isInitiator=false keyTab="{folder}/kafka" principal="kafka/127.0.0.1@{REALM}";
""")
        self.node.command = list(self.node.command)
        self.node.command.insert(self.node.command.index("kafka.Kafka"),
                                 f"-Djava.security.krb5.conf={folder}/krb5.conf")

    def __enter__(self):
        tool("kdb5_util", "create", "-s", "-P", "master")
        for name in ("kafka/127.0.0.1", "alice", "brief"):
            life = "-maxlife 6s" if name == "brief" else ""
            tool("kadmin.local", "-q", f"addprinc -randkey {life} {name}")
            tool("kadmin.local", "-q", f"ktadd -k {self.folder}/{name.split('/')[0]} {name}")
        self.kdc.begin()
        self.node.begin()
        self.kdc.ready()
        self.node.ready()
        return self

    def __exit__(self, *_):
        self.node.kill()
        self.kdc.kill()
        os.environ.clear()
        os.environ.update(self.environment)

    def write(self, name, text):
        with open(f"{self.folder}/{name}", "w") as out:
            out.write(text)
        return out.name

    def kinit(self, name, cache, *flags):
        tool("kinit", *flags, "-c", f"{self.folder}/{cache}", "-kt", f"{self.folder}/{name}", name)

    def read(self, topic, *properties):
        return ("read", "-b", f"127.0.0.1:{self.ports['SASL']}", "-t", topic, "-f", "%o\n",
                "-Xsecurity.protocol=SASL_PLAINTEXT", *(f"-X{p}" for p in properties))

    def keytab(self, name, principal):
        return f"sasl.kerberos.keytab={self.folder}/{name}", f"sasl.kerberos.principal={principal}"

    def cache(self, name):
        return (f"sasl.jaas.config={MODULE} useTicketCache=true renewTGT=true "
                f'ticketCache="{self.folder}/{name}";',)

    def check_ways(self):
        self.kinit("alice", "default")
        self.kinit("alice", "named")
        for properties in (
                ("sasl.mechanism=GSSAPI",), ("sasl.kerberos.principal=alice",),
                self.cache("named"), self.keytab("alice", "alice"),
                (f"sasl.jaas.config={MODULE} useTicketCache=true useKeyTab=true storeKey=true "
                 f'ticketCache="{self.folder}/none" keyTab="file:{self.folder}/alice" '
                 f'principal="alice@{REALM}" serviceName=kafka;',)):
            done = run(*self.read("t", *properties), "-e").expect(0)
            check(f"{properties}", differ([b"0\n"], [done.out]))
            check_secrets(self.read("t", *properties), 0)

    def check_renewal(self, helper):
        """Tickets last six seconds, and sessions three."""
        self.kinit("brief", "renewable", "-r", "1h")
        self.kinit("brief", "expired")
        readers = [Running(self.folder, f"reader-{i}", *self.read("t", *properties),
                           "-Xsasl.kerberos.ticket.renew.window.factor=0.5")
                   for i, properties in enumerate((self.keytab("brief", "brief"),
                                                   self.cache("renewable")))]
        time.sleep(10)
        helper("send", "t", 0, 1, 1, 8)
        for reader in readers:
            wait_until("the second record",
                       lambda r=reader: r.lines() >= 2 or r.process.poll() is not None)
            check("renewal", differ([b"0\n1\n"], [reader.interrupt().expect(0).out]))

    def check_refused(self, word, *properties):
        run(*self.read("t", *properties), "-e").expect(1).expect_word(word)

    def check_refusals(self):
        alice = self.keytab("alice", "alice")
        self.check_refused("no Kerberos ticket", *self.cache("none"))
        self.check_refused("ticket has expired; run kinit", *self.cache("expired"))
        self.check_refused("no suitable keys for alice", *self.keytab("brief", "alice"))
        self.check_refused("check sasl.kerberos.service.name", *alice,
                           "sasl.kerberos.service.name=other")
        tool("kadmin.local", "-q", "cpw -randkey kafka/127.0.0.1")
        self.check_refused("invalid credentials (GSSAPI", *alice)
        tool("kadmin.local", "-q", "cpw -randkey alice")
        self.check_refused("the principal's current key", *alice)
        self.kdc.kill()
        self.check_refused("Cannot contact any KDC", *alice, "default.api.timeout.ms=4000")


def check_kerberos():
    with tempfile.TemporaryDirectory() as folder, Realm(folder) as realm, \
            Helper(f"127.0.0.1:{realm.ports['PLAINTEXT']}", folder) as helper:
        helper("create", "t", 1)
        helper("send", "t", 0, 0, 1, 8)
        attempt("kerberos: ways", realm.check_ways)
        attempt("kerberos: renewal", realm.check_renewal, helper)
        attempt("kerberos: refusals", realm.check_refusals)
