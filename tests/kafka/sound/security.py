"""The listener and the users of a production cluster: SASL_SSL, and ACLs."""

from pathlib import Path

from certificates import Certificates

MODULE = "org.apache.kafka.common.security.plain.PlainLoginModule"
CONSUMERS = "app", "reader"  # they have what kafka-acls --consumer grants; "operator" may do all
LOG_DENIALS = "-Dorg.slf4j.simpleLogger.log.kafka.authorizer.logger=info"


class Security:
    def __init__(self, folder):
        self.folder, self.certificates = folder, Certificates(f"{folder}/certificates")

    def broker_settings(self):
        """Brokers, and the clients that fill the cluster, use a plain listener of their own."""
        users = " ".join(f'user_{name}="secret"' for name in (*CONSUMERS, "operator"))
        return f"""\
authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer
super.users=User:ANONYMOUS;User:operator
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,PROXIED:PLAINTEXT,\
SECURE:SASL_SSL
sasl.enabled.mechanisms=PLAIN
listener.name.secure.plain.sasl.jaas.config={MODULE} required {users};
listener.name.secure.ssl.keystore.type=PEM
listener.name.secure.ssl.keystore.location={self.certificates.path("server.pem")}
"""

    def grant(self, helper):
        acls = "Read,TOPIC", "Describe,TOPIC", "Read,GROUP"
        helper("acls", *(f"{user},ALLOW,{acl},*" for user in CONSUMERS for acl in acls))

    def properties(self, user):
        """Each is NAME=VALUE, without a blank."""
        return (
            "security.protocol=SASL_SSL",
            f"ssl.ca.location={self.certificates.path('authority.crt')}",
            "sasl.mechanism=PLAIN",
            f"sasl.username={user}",
            "sasl.password=secret",
        )

    def file(self, user):
        path = self.folder / f"{user}.properties"
        path.write_text("".join(f"{line}\n" for line in self.properties(user)))
        path.chmod(0o600)
        return path


def denials(nodes, user):
    """Returns the lines of the brokers' logs about requests of this user that they have denied."""
    lines = "".join(Path(node.folder, "output").read_text() for node in nodes).splitlines()
    return [line for line in lines if f"User:{user} is Denied" in line]
